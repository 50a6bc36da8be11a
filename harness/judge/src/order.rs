//! The outputs of a reference run in the order of their ids. Sorting them takes longer than all
//! that a ledger does with them, so it is done once for all runs that are compared with it.

use crate::outputs::Delivery;

pub struct Order {
    /// The places of the outputs in the run, by id. Outputs with one id are in the order of arrival.
    by_id: Vec<u32>,
}

impl Order {
    pub fn of(outputs: &[Delivery]) -> Order {
        let mut ids: Vec<_> = outputs.iter().map(|output| output.semantic).zip(0..).collect();
        ids.sort_unstable();
        Order { by_id: ids.into_iter().map(|(_, place)| place).collect() }
    }

    /// Whether it is the order of these outputs too.
    pub fn fits(&self, outputs: &[Delivery]) -> bool {
        let key = |place: &u32| (outputs[*place as usize].semantic, *place);
        self.by_id.len() == outputs.len() && self.by_id.iter().map(key).is_sorted()
    }

    /// The places of the outputs in the run, by id.
    pub fn places(&self) -> impl ExactSizeIterator<Item = usize> + '_ {
        self.by_id.iter().map(|place| *place as usize)
    }
}
