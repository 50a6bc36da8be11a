//! The stalls of a run: those that have begun, and those that faults still want.
//! [`crate::stalling`] holds the threads up.

use crate::call::MILLISECOND;
use crate::preemption::Preemption;
use aftermath_interpose::trace::step::Tracee;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

#[derive(Default)]
pub struct Stalls {
    /// Those that are over are removed when the next one begins.
    begun: Vec<Stall>,
    /// By fault, the threads that are to be stalled after their next call.
    pub drawn: BTreeMap<usize, DrawnThread>,
    /// The threads that a fault stalls at the start of a [transaction](crate::transactions).
    pub transactions: BTreeMap<Tracee, Transaction>,
    /// The faults whose thread, stalled between two transactions, has not made way for a commit.
    pub obstructions: BTreeSet<usize>,
    pub preemptions: BTreeMap<usize, Preemption>,
    /// By fault, the number of its stalls.
    counts: BTreeMap<usize, u64>,
}

struct Stall {
    fault: usize,
    thread: Tracee,
    /// `None` if it lasts until its fault ends.
    until_ns: Option<i64>,
}

/// How far the stall of a transaction has come.
pub enum Transaction {
    /// The thread is still under SQLite's mutex. `journaled` is set if the database has a rollback
    /// journal.
    Locking { fault: usize, for_ns: Option<i64>, journaled: Option<Reader> },
    /// It is stalled with a lock for reading.
    Reading(Reader),
    /// It runs in spite of its stall, to give that lock up.
    MakingWay,
}

#[derive(Clone)]
pub struct Reader {
    pub fault: usize,
    /// Whether it comes straight from another transaction, so that no earlier step has its effect.
    pub is_between_transactions: bool,
    pub database: PathBuf,
    /// The thread that has begun a commit in this database, and so waits for the reader.
    pub writer: Option<Tracee>,
}

pub struct DrawnThread {
    pub thread: Tracee,
    pub for_ns: Option<i64>,
    pub gives_up_ns: i64,
}

impl Stalls {
    /// Begins a stall. Without a length, it lasts until its fault ends.
    pub fn begin(&mut self, fault: usize, thread: Tracee, now_ns: i64, for_ns: Option<i64>) {
        self.begun.retain(|stall| stall.end_ns() > now_ns);
        self.transactions.remove(&thread);
        let until_ns = for_ns.map(|ns| now_ns.saturating_add(ns));
        self.begun.push(Stall { fault, thread, until_ns });
        *self.counts.entry(fault).or_default() += 1;
    }

    /// When the last stall of a thread ends, which may be in the past, or `i64::MAX`.
    pub fn end_ns(&self, thread: Tracee) -> Option<i64> {
        self.begun.iter().filter(|stall| stall.thread == thread).map(Stall::end_ns).max()
    }

    /// Removes a fault that has drawn this thread and still waits for its call.
    pub fn take_drawn(&mut self, thread: Tracee, now_ns: i64) -> Option<(usize, DrawnThread)> {
        let mut all = self.drawn.iter();
        let (&fault, _) =
            all.find(|(_, drawn)| drawn.thread == thread && now_ns < drawn.gives_up_ns)?;
        self.drawn.remove_entry(&fault)
    }

    pub fn count(&self, fault: usize) -> u64 {
        self.counts.get(&fault).copied().unwrap_or(0)
    }

    /// The thread of a fault that has one stall, and the least ns for which that fault must still
    /// last so that the stall gets its whole length. `None` if the fault can end now.
    pub fn time_to_wait(&self, fault: usize, now_ns: i64) -> Option<(Tracee, i64)> {
        if self.preemptions.contains_key(&fault) {
            return None;
        }
        let wait = if let Some(drawn) = self.drawn.get(&fault) {
            (drawn.thread, drawn.for_ns?.max(MILLISECOND).min(drawn.gives_up_ns - now_ns))
        } else {
            let stall = self.begun.iter().find(|stall| stall.fault == fault)?;
            (stall.thread, stall.until_ns? - now_ns)
        };
        Some(wait).filter(|(_, ns)| *ns > 0)
    }

    /// Ends a fault, and returns the threads whose stalls that cuts short.
    pub fn end(&mut self, fault: usize, now_ns: i64) -> Vec<Tracee> {
        self.drawn.remove(&fault);
        self.preemptions.remove(&fault);
        let own = self.begun.extract_if(.., |stall| stall.fault == fault);
        own.filter(|stall| stall.end_ns() > now_ns).map(|stall| stall.thread).collect()
    }
}

impl Stall {
    fn end_ns(&self) -> i64 {
        self.until_ns.unwrap_or(i64::MAX)
    }
}
