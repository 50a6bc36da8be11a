//! Stalls a thread at the start of a transaction of SQLite, in a way that lets other threads and
//! processes finish theirs.
//!
//! SQLite takes its [locks](crate::locks) under a mutex that all threads of a process share. So the
//! stall can begin in such a call only if the process has no other thread.
//!
//! With a write-ahead log, SQLite tries a busy lock for reading again without telling the program, and
//! soon sleeps between its attempts. So the lock is refused until that sleep.
//!
//! With a rollback journal, the program would see a refusal. So the thread gets its lock, and is
//! stalled at its next call. That lock keeps others from committing. Once a writer sleeps to wait for
//! it, the thread goes on, finds the database busy and gives its lock up. It is stalled again when it
//! sleeps or sends. A writer without a busy timeout fails instead, and so never overtakes the thread.
//! That is reported as an obstruction, because the run then shows nothing about a race.

use crate::call::{Call, OnSignal, Outcome};
use crate::locks::{Lock, ends_commit};
use crate::points::path_of;
use crate::stalls::{Reader, Transaction};
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;

const STALLED: Outcome = Outcome::Blocked(OnSignal::KeepsWaiting);
const BUSY: Outcome = Outcome::Done(-EAGAIN as i64);

const SLEEPS: [c_long; 4] = [SYS_nanosleep, SYS_clock_nanosleep, SYS_select, SYS_pselect6];
const SENDS: [c_long; 5] = [SYS_connect, SYS_sendto, SYS_sendmsg, SYS_write, SYS_writev];

impl World {
    /// Prepares the stall that a fault wants at a lock of SQLite. Returns the outcome of the call, unless
    /// the kernel is to answer it.
    pub fn stall_transaction(
        &mut self,
        call: &Call,
        lock: Lock,
        (fault, for_ns): (usize, Option<i64>),
    ) -> Option<Outcome> {
        let has_wal = lock.is_of_wal_reader();
        let database = if has_wal { None } else { path_of(call, call.int(0)) };
        let is_between_transactions = self.threads[&call.thread].transactions_in_a_row > 1;
        let journaled = database.map(|database| Reader {
            fault,
            is_between_transactions,
            database,
            writer: None,
        });
        let locking = Transaction::Locking { fault, for_ns, journaled };
        self.stalls.transactions.insert(call.thread, locking);
        has_wal.then_some(BUSY)
    }

    /// The outcome of a call, if the stall of its thread's transaction decides it.
    pub fn hold_transaction(&mut self, call: &Call) -> Option<Outcome> {
        match self.stalls.transactions.get(&call.thread)? {
            Transaction::Locking { .. } if call.number == SYS_fcntl => {
                Lock::of(call).filter(|lock| lock.is_of_wal_reader()).map(|_| BUSY)
            }
            // The thread waits for the mutex, or wakes another that does.
            Transaction::Locking { .. } if call.number == SYS_futex && is_at_mutex(call) => None,
            Transaction::Locking { fault, for_ns, journaled } => {
                let journaled = journaled.clone();
                self.stall(*fault, call.thread, *for_ns);
                if let Some(reader) = journaled {
                    self.stalls.transactions.insert(call.thread, Transaction::Reading(reader));
                }
                Some(STALLED)
            }
            Transaction::MakingWay
                if !SLEEPS.contains(&call.number) && !SENDS.contains(&call.number) =>
            {
                None
            }
            Transaction::MakingWay | Transaction::Reading(_) => {
                self.stalls.transactions.remove(&call.thread);
                self.stays_stalled(call.thread).then_some(STALLED)
            }
        }
    }

    /// Lets each stalled reader go on whose lock makes the caller wait.
    pub fn make_way_for(&mut self, call: &Call) {
        let mut woken = Vec::new();
        for (thread, transaction) in &mut self.stalls.transactions {
            let is_stalled = matches!(transaction, Transaction::Reading(_));
            let (Transaction::Reading(reader)
            | Transaction::Locking { journaled: Some(reader), .. }) = transaction
            else {
                continue;
            };
            if is_stalled && reader.writer == Some(call.thread) && SLEEPS.contains(&call.number) {
                self.stalls.obstructions.remove(&reader.fault);
                *transaction = Transaction::MakingWay;
                woken.push(*thread);
            } else if reader.writer == Some(call.thread) && ends_commit(call) {
                // Its commit has failed, so a later sleep is no wait for this reader.
                reader.writer = None;
            } else if Lock::of(call).is_some_and(Lock::is_of_commit)
                && path_of(call, call.int(0)).as_ref() == Some(&reader.database)
            {
                reader.writer = Some(call.thread);
                if reader.is_between_transactions {
                    self.stalls.obstructions.insert(reader.fault);
                }
            }
        }
        for reader in woken.iter().filter_map(|reader| self.threads.get(reader)) {
            reader.waker.wake_by_ref();
        }
    }
}

/// Whether a call of `futex` is one that a plain mutex makes. Go, for one, sleeps with a timeout.
fn is_at_mutex(call: &Call) -> bool {
    match call.int(1) & FUTEX_CMD_MASK {
        FUTEX_WAKE => true,
        FUTEX_WAIT => call.pointer(3) == 0,
        _ => false,
    }
}
