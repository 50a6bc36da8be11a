//! The work that lies before a machine, in order.
//!
//! Work of one instant is ordered by class, then by the machine that made it, then by that
//! machine's own count. None of this depends on the order in which a world runs its machines, so
//! both worlds do the same work in the same order.

use super::footprint::SPARE_MAX;
use super::frame::BoxedFrame;
use aftermath_systems::protocol::{
    Blob, Event, Nanos, NodeId, Positions, RestartFrom, SaveKey, Scope, Stored, TimerId,
};
use std::cmp::Ordering;
use std::collections::{BinaryHeap, VecDeque};

/// Classes of work, in their order within one instant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum WorkClass {
    Start,
    FinishService,
    /// Tuples and control messages share one class: a trim or take-over must not pass the tuples
    /// that it is about.
    Receive,
    FinishSave,
    Timer,
    /// Faults are the last of an instant: a protocol point that is reached at the same instant came
    /// before the fault.
    Fault,
}

/// The place of a piece of work in the order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct WorkKey {
    pub time: Nanos,
    /// Class, machine and count in one word: a heap mostly compares keys.
    within_instant: u64,
}

/// Bits for the count.
const COUNT_BITS: u32 = 40;
/// Bits below the class.
const CLASS_SHIFT: u32 = COUNT_BITS + u16::BITS;

impl WorkKey {
    const NEVER: WorkKey = WorkKey { time: Nanos::MAX, within_instant: u64::MAX };

    /// # Panics
    /// When a machine has made 2^40 pieces of work.
    #[inline]
    pub fn new(time: Nanos, class: WorkClass, made_by: NodeId, count: u64) -> WorkKey {
        assert!(count < 1 << COUNT_BITS, "no run is that long");
        let class = (class as u64) << CLASS_SHIFT;
        WorkKey { time, within_instant: class | u64::from(made_by.0) << COUNT_BITS | count }
    }

    pub fn is_fault(self) -> bool {
        self.within_instant >> CLASS_SHIFT == WorkClass::Fault as u64
    }

    /// One number in the order of keys, which is compared without a branch.
    #[inline]
    fn rank(self) -> u128 {
        u128::from(self.time) << 64 | u128::from(self.within_instant)
    }

    #[inline]
    fn earlier(self, other: WorkKey) -> WorkKey {
        if other.rank() < self.rank() { other } else { self }
    }
}

/// The saves that a starting process reads, and the store that they come from.
#[derive(Clone, Debug)]
pub struct StartState {
    pub stored: Stored,
    pub from: RestartFrom,
}

/// A save under way to a store.
#[derive(Clone, Debug)]
pub struct PendingSave {
    pub key: SaveKey,
    pub blob: Blob,
    pub scope: Scope,
    /// The input positions that the save makes durable.
    pub covers: Positions,
    pub fate: SaveFate,
}

/// The outcome of a save. It is drawn when the save is asked for and takes effect when the device
/// is done.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SaveFate {
    Kept,
    /// This fault makes the save fail, and the process is told.
    Refused(usize),
    /// This fault loses the save, although the device reports it durable.
    Lost(usize),
}

/// One piece of work. Large contents are boxed, because a heap moves its entries around.
#[derive(Clone, Debug)]
pub enum Work {
    /// The fault that killed the machine is over.
    Boot,
    /// The saves are found; loading them takes time.
    Load(Box<StartState>),
    /// The saves are loaded.
    Start(Box<StartState>),
    /// The streams are redirected to this replica.
    Activate,
    FinishService,
    /// The process reads all its connections again.
    ReadAll,
    Receive(BoxedFrame),
    /// A fault delivers a message once more.
    ReceiveAgain(BoxedFrame),
    /// The process learns that a connection was reset.
    NoticeReset {
        peer: NodeId,
    },
    FinishSave(Box<PendingSave>),
    /// The shared store answers about a lease.
    HearStore(Box<Event>),
    /// Valid if this number is still that of the timer's latest setting.
    RingTimer(TimerId, u64),
    /// An output in the buffer may have waited long enough.
    SendBufferIfDue,
    /// Valid if the process still has this registration.
    SendHeartbeats {
        registration: u64,
    },
    /// The fault's number in the schedule, as everywhere.
    BeginFault {
        fault: usize,
    },
    EndFault {
        fault: usize,
    },
}

/// In place of an incarnation: the work is for any process that runs by then.
pub const ANY_INCARNATION: u32 = 0;

#[derive(Clone, Debug)]
pub struct ScheduledWork {
    pub key: WorkKey,
    /// The process that the work is for.
    pub incarnation: u32,
    pub work: Work,
}

impl ScheduledWork {
    fn receive(key: WorkKey, frame: BoxedFrame) -> ScheduledWork {
        ScheduledWork { key, incarnation: ANY_INCARNATION, work: Work::Receive(frame) }
    }
}

impl Ord for ScheduledWork {
    /// Reversed, because the heap gives its largest entry first.
    fn cmp(&self, other: &Self) -> Ordering {
        other.key.rank().cmp(&self.key.rank())
    }
}

impl PartialOrd for ScheduledWork {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ScheduledWork {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key
    }
}

impl Eq for ScheduledWork {}

#[derive(Clone, Debug)]
pub struct Agenda {
    /// The smallest key of all work: it is read far more often than it changes.
    next: WorkKey,
    /// The smallest key of `service` and `heap`, so that taking a frame needs no look at them.
    next_other: WorkKey,
    /// Frames that came in the order of their keys, as nearly all do. A queue is faster than a
    /// heap.
    frames: VecDeque<(WorkKey, BoxedFrame)>,
    /// The end of the service in progress, with its incarnation: there is at most one.
    service: Option<(WorkKey, u32)>,
    heap: BinaryHeap<ScheduledWork>,
}

impl Default for Agenda {
    fn default() -> Self {
        let frames = VecDeque::new();
        let heap = BinaryHeap::new();
        Agenda { next: WorkKey::NEVER, next_other: WorkKey::NEVER, frames, service: None, heap }
    }
}

impl Agenda {
    #[inline(always)]
    pub fn insert(&mut self, scheduled: ScheduledWork) {
        let key = scheduled.key;
        match scheduled.work {
            Work::Receive(frame) => return self.insert_frame(key, frame),
            Work::FinishService if self.service.is_none() => {
                self.service = Some((key, scheduled.incarnation));
            }
            _ => self.heap.push(scheduled),
        }
        self.next = self.next.earlier(key);
        self.next_other = self.next_other.earlier(key);
    }

    /// A frame is for any process that runs when it is due.
    #[inline]
    pub fn insert_frame(&mut self, key: WorkKey, frame: BoxedFrame) {
        self.next = self.next.earlier(key);
        if self.frames.back().is_none_or(|(last, _)| last.rank() < key.rank()) {
            self.frames.push_back((key, frame));
        } else {
            self.next_other = self.next_other.earlier(key);
            self.heap.push(ScheduledWork::receive(key, frame));
        }
    }

    /// Forgets the resets of connections that faults were to cause.
    pub fn drop_resets(&mut self) {
        self.heap.retain(|scheduled| !matches!(scheduled.work, Work::NoticeReset { .. }));
        self.find_next_other();
        self.find_next();
    }

    /// Frees the room that a burst of frames has left.
    pub fn release_spare(&mut self) {
        if self.frames.capacity() > SPARE_MAX + 4 * self.frames.len() {
            self.frames.shrink_to_fit();
        }
        if self.heap.capacity() > SPARE_MAX + 4 * self.heap.len() {
            self.heap.shrink_to_fit();
        }
    }

    #[inline]
    pub fn next_due(&self) -> Option<Nanos> {
        Some(self.next.time).filter(|due| *due < Nanos::MAX)
    }

    /// The key of the next piece of work, if it is due at `until` or before.
    #[inline]
    pub fn next_until(&self, until: Nanos) -> Option<WorkKey> {
        Some(self.next).filter(|next| next.time <= until)
    }

    /// Takes the next piece of work if it is a frame that came in order.
    #[inline(always)]
    pub fn pop_frame(&mut self) -> Option<BoxedFrame> {
        self.frames.front().filter(|(key, _)| *key == self.next)?;
        let (_, frame) = self.frames.pop_front()?;
        self.find_next();
        Some(frame)
    }

    /// Takes the next piece of work that is due at `until` or before.
    #[inline(always)]
    pub fn pop(&mut self, until: Nanos) -> Option<ScheduledWork> {
        let key = self.next_until(until)?;
        if let Some(frame) = self.pop_frame() {
            return Some(ScheduledWork::receive(key, frame));
        }
        let taken = match self.service.take_if(|(service, _)| *service == key) {
            Some((_, incarnation)) => ScheduledWork { key, incarnation, work: Work::FinishService },
            None => self.heap.pop()?,
        };
        self.find_next_other();
        self.find_next();
        Some(taken)
    }

    #[inline]
    fn find_next(&mut self) {
        let frame = self.frames.front().map_or(WorkKey::NEVER, |(key, _)| *key);
        self.next = frame.earlier(self.next_other);
    }

    #[inline]
    fn find_next_other(&mut self) {
        let first = self.heap.peek().map_or(WorkKey::NEVER, |first| first.key);
        let service = self.service.map_or(WorkKey::NEVER, |(key, _)| key);
        self.next_other = first.earlier(service);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::machine::Frame;
    use aftermath_systems::operator::mix;

    #[test]
    fn the_heap_moves_forty_bytes() {
        assert_eq!(size_of::<Work>(), 16);
        assert_eq!(size_of::<ScheduledWork>(), 40);
    }

    #[test]
    fn work_is_ordered_by_instant_then_class_then_machine_then_count() {
        let mut keys = Vec::new();
        for time in [0, Nanos::MAX] {
            for class in [WorkClass::Start, WorkClass::Receive, WorkClass::Fault] {
                for machine in [0, 1, u16::MAX].map(NodeId) {
                    let counts = [0, 1, (1 << COUNT_BITS) - 1];
                    keys.extend(counts.map(|count| WorkKey::new(time, class, machine, count)));
                }
            }
        }
        assert!(keys.is_sorted_by(|a, b| a < b));
    }

    /// Work of one machine at `time`.
    fn scheduled(time: Nanos, class: WorkClass, count: u64, work: Work) -> ScheduledWork {
        ScheduledWork { key: WorkKey::new(time, class, NodeId(0), count), incarnation: 0, work }
    }

    #[test]
    fn work_comes_out_in_order_whatever_order_it_went_in() {
        let mut agenda = Agenda::default();
        let mut inserted = Vec::new();
        let mut popped = Vec::new();
        for count in 0..2_000 {
            let word = mix(7, count);
            let work = if word >> 62 == 0 { Work::Boot } else { Work::Receive(Frame::blank()) };
            let work = scheduled(count / 4 + word % 20, WorkClass::Receive, count, work);
            inserted.push(work.key);
            agenda.insert(work);
            if word >> 61 == 7 {
                // All that is due until now is done, so later work is due later.
                popped.extend(std::iter::from_fn(|| agenda.pop(count / 4)).map(|work| work.key));
                assert!(agenda.next_due().is_none_or(|due| due > count / 4));
            }
        }
        popped.extend(std::iter::from_fn(|| agenda.pop(Nanos::MAX)).map(|work| work.key));
        assert!(popped.is_sorted_by_key(|key| key.time));
        inserted.sort_unstable();
        popped.sort_unstable();
        assert_eq!(inserted, popped);
    }

    #[test]
    fn an_instant_is_emptied_in_the_order_of_keys() {
        let mut agenda = Agenda::default();
        for count in [3, 1, 5, 2, 4] {
            let frame = Work::Receive(Frame::blank());
            agenda.insert(scheduled(1, WorkClass::Receive, count, frame));
        }
        agenda.insert(scheduled(1, WorkClass::FinishService, 6, Work::FinishService));
        let keys: Vec<_> = std::iter::from_fn(|| agenda.pop(1)).map(|work| work.key).collect();
        assert_eq!(keys.len(), 6);
        assert!(keys.is_sorted());
    }
}
