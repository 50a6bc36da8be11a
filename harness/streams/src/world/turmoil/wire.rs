//! Frames under way between hosts. A datagram carries only the number of a parcel; the frames wait
//! here.

use crate::world::machine::BoxedFrame;
use aftermath_systems::protocol::NodeId;

/// The content of a datagram: the number of a parcel.
pub type Handle = [u8; 8];

pub struct Wire {
    /// By receiver: the frames of one sender while they are packed.
    open: Vec<Vec<BoxedFrame>>,
    /// By number. Empty parcels are kept, and their memory is used again.
    parcels: Vec<Vec<BoxedFrame>>,
    /// The numbers of empty parcels.
    free: Vec<usize>,
    arrived: u64,
}

impl Wire {
    pub fn new(hosts: usize) -> Wire {
        let open = (0..hosts).map(|_| Vec::new()).collect();
        Wire { open, parcels: Vec::new(), free: Vec::new(), arrived: 0 }
    }

    /// Packs the frames of one host and tick, one parcel for each receiver.
    pub fn pack(&mut self, outbox: &mut Vec<BoxedFrame>) -> Vec<(NodeId, Handle)> {
        for frame in outbox.drain(..) {
            self.open[frame.to.index()].push(frame);
        }
        let mut packed = Vec::new();
        for (to, open) in self.open.iter_mut().enumerate().filter(|(_, open)| !open.is_empty()) {
            let number = self.free.pop().unwrap_or_else(|| {
                self.parcels.push(Vec::new());
                self.parcels.len() - 1
            });
            std::mem::swap(&mut self.parcels[number], open);
            packed.push((NodeId(to as u16), (number as u64).to_le_bytes()));
        }
        packed
    }

    /// # Panics
    /// When the parcel has been unpacked before, or is for another host than `to`.
    pub fn unpack(&mut self, handle: Handle, to: NodeId, mut take: impl FnMut(BoxedFrame)) {
        let number = u64::from_le_bytes(handle) as usize;
        let parcel = &mut self.parcels[number];
        let for_to = parcel.first().is_some_and(|frame| frame.to == to);
        assert!(for_to, "turmoil delivers a datagram once, and to its receiver");
        self.arrived += parcel.len() as u64;
        parcel.drain(..).for_each(&mut take);
        self.free.push(number);
    }

    /// # Panics
    /// When a frame that was sent has neither arrived nor is under way.
    pub fn check(&self, sent: u64) {
        let under_way: usize = self.parcels.iter().map(Vec::len).sum();
        assert_eq!(sent, self.arrived + under_way as u64, "sent = arrived + in flight");
    }
}
