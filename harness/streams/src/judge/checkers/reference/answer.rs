//! The outputs of a pipeline by their identity, as numbers. An answer may have ten million of them,
//! so all are in two lists.

use std::ops::Range;

/// The identity of an output: kind, key, index.
pub type Identity = (u16, u32, u64);

#[derive(Default)]
pub struct Answer {
    /// Each output with its place among the numbers.
    outputs: Vec<(Identity, Range<u32>)>,
    numbers: Vec<i64>,
}

impl Answer {
    /// Adds an output. It replaces an earlier one with its identity.
    pub fn insert(&mut self, id: Identity, numbers: impl IntoIterator<Item = i64>) {
        let start = self.end();
        self.numbers.extend(numbers);
        self.outputs.push((id, start..self.end()));
    }

    fn end(&self) -> u32 {
        u32::try_from(self.numbers.len()).expect("a run has fewer outputs")
    }

    /// The outputs in the order of identities.
    pub fn sorted(&mut self) -> impl ExactSizeIterator<Item = (Identity, &[i64])> {
        self.outputs.shrink_to_fit();
        self.outputs.sort_unstable_by_key(|(id, place)| (*id, std::cmp::Reverse(place.start)));
        self.outputs.dedup_by_key(|(id, _)| *id);
        let outputs = self.outputs.iter();
        outputs.map(|(id, place)| (*id, &self.numbers[place.start as usize..place.end as usize]))
    }
}

impl<N: IntoIterator<Item = i64>> FromIterator<(Identity, N)> for Answer {
    fn from_iter<I: IntoIterator<Item = (Identity, N)>>(outputs: I) -> Answer {
        let mut answer = Answer::default();
        outputs.into_iter().for_each(|(id, numbers)| answer.insert(id, numbers));
        answer
    }
}
