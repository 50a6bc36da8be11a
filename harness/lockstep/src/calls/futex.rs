//! Futexes, on which all locks and condition variables wait.

use crate::call::{Call, OnSignal, Outcome, Result, fail, refuse};
use crate::procfs;
use crate::thread::Futex;
use crate::time::Deadline;
use crate::world::World;
use aftermath_interpose::trace::step::Tracee;
use libc::*;

const PAGE: u64 = 4096;
const ANY_BITS: i32 = -1;

impl World {
    pub(super) fn futex(&mut self, call: &Call) -> Result {
        match call.int(1) & FUTEX_CMD_MASK {
            FUTEX_WAIT => self.await_futex(call, ANY_BITS, false),
            FUTEX_WAIT_BITSET => self.await_futex(call, call.int(5), true),
            FUTEX_WAKE => Ok(self.wake_futex(call, ANY_BITS, call.int(2).max(1), 0)),
            FUTEX_WAKE_BITSET => Ok(self.wake_futex(call, call.int(5), call.int(2).max(1), 0)),
            FUTEX_CMP_REQUEUE if call.read_int(call.args[0])? != call.int(5) => fail(EAGAIN),
            FUTEX_REQUEUE | FUTEX_CMP_REQUEUE => {
                Ok(self.wake_futex(call, ANY_BITS, call.int(2), call.int(3)))
            }
            // Nobody waits in the kernel, so these only change the word.
            FUTEX_UNLOCK_PI | FUTEX_TRYLOCK_PI => Ok(Outcome::Pass),
            FUTEX_LOCK_PI => {
                let command = call.int(1) & FUTEX_PRIVATE_FLAG | FUTEX_TRYLOCK_PI;
                let result = self.run_in_kernel(&call.with_arg(1, command as u64))?;
                let deadline =
                    call.read_time(call.args[3], 1)?.map(|ns| Deadline { is_wall: true, ns });
                if result == i64::from(-EAGAIN)
                    && deadline.is_some_and(|it| self.has_reached(call, it))
                {
                    return fail(ETIMEDOUT);
                }
                Ok(self.retry_if_busy(call, result, OnSignal::KeepsWaiting))
            }
            command => refuse(&format!("the futex operation {command}")),
        }
    }

    fn await_futex(&mut self, call: &Call, bits: i32, is_absolute: bool) -> Result {
        match self.wait_state(call).futex {
            Some(Futex { is_woken: true, .. }) => return Ok(Outcome::Done(0)),
            Some(_) => {}
            None => {
                let address = call.args[0];
                let value = call.int(2);
                let is_wall = call.int(1) & FUTEX_CLOCK_REALTIME != 0;
                self.wait_state(call).deadline = call.read_time(call.args[3], 1)?.map(|ns| {
                    if is_absolute {
                        Deadline { is_wall, ns }
                    } else {
                        self.time.after(call.host, ns)
                    }
                });
                if call.read_int(address)? != value {
                    return fail(EAGAIN);
                }
                let is_private = call.int(1) & FUTEX_PRIVATE_FLAG != 0;
                let serial = self.serial();
                self.wait_state(call).futex =
                    Some(Futex { address, value, bits, is_private, serial, is_woken: false });
            }
        }
        let deadline = self.wait_state(call).deadline;
        match deadline {
            Some(deadline) if self.has_reached(call, deadline) => fail(ETIMEDOUT),
            Some(_) => Ok(Outcome::Blocked(OnSignal::FailsWithEintr)),
            None => Ok(Outcome::Blocked(OnSignal::Restarts)),
        }
    }

    /// Wakes some waiters, and moves some more to the second address of the call.
    fn wake_futex(&mut self, call: &Call, bits: i32, woken: i32, moved: i32) -> Outcome {
        let address = call.args[0];
        let is_private = call.int(1) & FUTEX_PRIVATE_FLAG != 0;
        let shared = std::cell::LazyCell::new(|| backing(call.thread, address));
        let mut waiters = Vec::from_iter(self.threads.iter_mut().filter_map(|(id, thread)| {
            let futex =
                thread.wait.futex.as_mut().filter(|it| !it.is_woken && it.bits & bits != 0)?;
            let is_own = thread.process == call.process && futex.address == address;
            let may_share =
                !is_private && !futex.is_private && futex.address % PAGE == address % PAGE;
            let is_same =
                is_own || may_share && shared.is_some() && *shared == backing(*id, futex.address);
            is_same.then_some((futex, &thread.waker, is_own))
        }));
        waiters.sort_unstable_by_key(|(futex, ..)| futex.serial);
        waiters.truncate(woken.saturating_add(moved).max(0) as usize);
        for ((futex, waker, is_own), nth) in waiters.iter_mut().zip(0..) {
            if nth >= woken && *is_own {
                futex.address = call.args[4];
            } else {
                futex.is_woken = true;
                waker.wake_by_ref();
            }
        }
        Outcome::Done(waiters.len() as i64)
    }

    /// When a thread ends, the kernel changes the words of its joiners and of its robust locks.
    pub fn wake_changed_futexes(&mut self) {
        for (id, thread) in &mut self.threads {
            let mut word = [0; 4];
            if let Some(futex) = thread.wait.futex.as_mut().filter(|it| !it.is_private)
                && id.read_bytes(futex.address, &mut word).is_ok()
                && i32::from_ne_bytes(word) != futex.value
            {
                futex.is_woken = true;
                thread.waker.wake_by_ref();
            }
        }
    }
}

/// The file that is shared at an address, and the offset in it.
fn backing(thread: Tracee, address: u64) -> Option<(String, u64)> {
    procfs::read(thread, "maps").lines().find_map(|line| {
        let [range, access, offset, file] = Vec::from_iter(line.splitn(4, ' '))[..] else {
            return None;
        };
        let (start, end) = range.split_once('-').filter(|_| access.ends_with('s'))?;
        let [start, end, offset] = [start, end, offset].map(|it| u64::from_str_radix(it, 16).ok());
        let within = address.checked_sub(start?).filter(|_| Some(address) < end)?;
        Some((Vec::from_iter(file.split_whitespace()).join(" "), offset? + within))
    })
}
