//! Futexes, on which all locks and condition variables wait.
//!
//! A futex is a 32-bit word in the memory of a process. If the word has an expected value, a thread
//! sleeps on its address until another thread wakes the sleepers of that address. The sleepers are
//! kept here and not in the kernel, so they are woken in the same order in every run. A blocked
//! call is attempted again whenever its thread is woken, as `mod.rs` explains.

use crate::call::{Call, NANOSECOND, OnSignal, Outcome, Result, fail, refuse};
use crate::procfs;
use crate::thread::Futex;
use crate::time::Deadline;
use crate::world::World;
use aftermath_interpose::trace::arch::layouts::page_bytes;
use aftermath_interpose::trace::step::Tracee;
use libc::*;
use std::cell::LazyCell;

/// The bitset that matches every other.
const ANY_BITS: i32 = -1;

/// The position of `futex_op` among the arguments.
const FUTEX_OP: usize = 1;

/// The arguments of `futex`. The meaning of most depends on the operation.
struct Arguments {
    /// The address of the futex.
    uaddr: u64,
    /// The operation, with the flags `FUTEX_PRIVATE_FLAG` and `FUTEX_CLOCK_REALTIME`.
    futex_op: c_int,
    /// For a wait, the value that the word must have. Otherwise, how many waiters to wake.
    val: i32,
    /// For a wait, the address of its timeout, or null.
    timeout: u64,
    /// For a requeue, how many waiters to move. It is passed in place of `timeout`.
    val2: i32,
    /// For a requeue, the futex to which waiters move.
    uaddr2: u64,
    /// The bitset of a `BITSET` operation, or the value that `FUTEX_CMP_REQUEUE` expects.
    val3: i32,
}

impl Arguments {
    /// Whether the caller promises that no other process uses the futex.
    fn is_private(&self) -> bool {
        self.futex_op & FUTEX_PRIVATE_FLAG != 0
    }
}

/// A thread that sleeps on the futex that is being woken.
struct Waiter {
    thread: Tracee,
    futex: Futex,
    /// Whether it sleeps on the very address, in the caller's process.
    is_local: bool,
}

/// The place in a file that a shared mapping shows at some address.
#[derive(PartialEq)]
struct Backing {
    /// The device, the inode and the path.
    file: String,
    offset: u64,
}

impl World {
    /// Sleeps on the futex at `uaddr`, or wakes those that do. [`Arguments`] explains the others.
    ///
    /// ```c
    /// long futex(uint32_t *uaddr, int futex_op, uint32_t val,
    ///            const struct timespec *timeout, /* or: uint32_t val2 */
    ///            uint32_t *uaddr2, uint32_t val3);
    /// ```
    pub(super) fn sys_futex(&mut self, call: &Call) -> Result {
        let args = Arguments {
            uaddr: call.pointer(0),
            futex_op: call.int(FUTEX_OP),
            val: call.int(2),
            timeout: call.pointer(3),
            val2: call.int(3),
            uaddr2: call.pointer(4),
            val3: call.int(5),
        };

        match args.futex_op & FUTEX_CMD_MASK {
            FUTEX_WAIT => self.futex_wait(call, &args, ANY_BITS),
            FUTEX_WAIT_BITSET => self.futex_wait(call, &args, args.val3),
            // Linux wakes one waiter even if it is asked for none.
            FUTEX_WAKE => self.futex_wake(call, &args, ANY_BITS, args.val.max(1), 0),
            FUTEX_WAKE_BITSET => self.futex_wake(call, &args, args.val3, args.val.max(1), 0),
            FUTEX_CMP_REQUEUE if call.read_int(args.uaddr)? != args.val3 => fail(EAGAIN),
            FUTEX_REQUEUE | FUTEX_CMP_REQUEUE => {
                self.futex_wake(call, &args, ANY_BITS, args.val, args.val2)
            }
            FUTEX_LOCK_PI => self.futex_lock_pi(call, &args),
            // Nobody waits in the kernel, so these only change the word.
            FUTEX_UNLOCK_PI | FUTEX_TRYLOCK_PI => Ok(Outcome::Pass),
            FUTEX_LOCK_PI2 => self.lack(call, "`FUTEX_LOCK_PI2`", ENOSYS),
            operation => refuse(&format!("the futex operation {operation}")),
        }
    }

    /// Sleeps until the timeout, or until a wake-up whose bitset shares a bit with `bits`. Fails
    /// with `EAGAIN` if the word no longer has the expected value when the call begins.
    fn futex_wait(&mut self, call: &Call, args: &Arguments, bits: i32) -> Result {
        match self.wait_state(call).futex {
            Some(Futex { is_woken: true, .. }) => return Ok(Outcome::Done(0)),
            // Something else caused this attempt, such as the deadline or a signal.
            Some(_) => {}
            // This is the first attempt.
            None => {
                self.wait_state(call).deadline = self.futex_deadline(call, args)?;
                if call.read_int(args.uaddr)? != args.val {
                    return fail(EAGAIN);
                }
                let futex = Futex {
                    address: args.uaddr,
                    value: args.val,
                    bits,
                    is_private: args.is_private(),
                    serial: self.serial(),
                    is_woken: false,
                };
                self.set_futex(call.thread, futex);
            }
        }
        let deadline = self.wait_state(call).deadline;
        match deadline {
            Some(deadline) if self.has_reached(call, deadline) => fail(ETIMEDOUT),
            Some(_) => Ok(Outcome::Blocked(OnSignal::FailsWithEintr)),
            None => Ok(Outcome::Blocked(OnSignal::Restarts)),
        }
    }

    /// The timeout of `FUTEX_WAIT` is a duration, and that of `FUTEX_WAIT_BITSET` a point in time.
    fn futex_deadline(&self, call: &Call, args: &Arguments) -> Result<Option<Deadline>> {
        let Some(ns) = call.read_time(args.timeout, NANOSECOND)? else { return Ok(None) };
        if args.futex_op & FUTEX_CMD_MASK == FUTEX_WAIT {
            return Ok(Some(self.time.after(call.host, ns)));
        }
        Ok(Some(Deadline { is_wall: args.futex_op & FUTEX_CLOCK_REALTIME != 0, ns }))
    }

    /// Wakes the `to_wake` oldest waiters whose bitset shares a bit with `bits`, and lets the next
    /// `to_move` sleep on `uaddr2` instead. Returns how many it has woken or moved.
    fn futex_wake(
        &mut self,
        call: &Call,
        args: &Arguments,
        bits: i32,
        to_wake: i32,
        to_move: i32,
    ) -> Result {
        let mut waiters = self.local_waiters(call, args.uaddr);
        if !args.is_private() {
            waiters.extend(self.shared_waiters(call, args.uaddr));
            waiters.sort_unstable_by_key(|waiter| waiter.futex.serial);
        }
        waiters.retain(|waiter| waiter.futex.bits & bits != 0);
        waiters.truncate(to_wake.saturating_add(to_move).max(0) as usize);
        for (waiter, position) in waiters.iter().zip(0..) {
            // `uaddr2` means nothing in another process, so a waiter there is woken instead.
            // Programs must expect such spurious wake-ups.
            if position >= to_wake && waiter.is_local {
                self.set_futex(waiter.thread, Futex { address: args.uaddr2, ..waiter.futex });
            } else {
                let thread = self.thread(waiter.thread);
                thread.wait.futex = Some(Futex { is_woken: true, ..waiter.futex });
                thread.waker.wake_by_ref();
            }
        }
        Ok(Outcome::Done(waiters.len() as i64))
    }

    /// Lets a thread sleep on a futex, in place of the one on which it may have slept.
    fn set_futex(&mut self, id: Tracee, futex: Futex) {
        let thread = self.thread(id);
        let earlier = thread.wait.futex.replace(futex);
        let process = thread.process;
        let waits = &mut self.process(process).futex_waits;
        if let Some(earlier) = earlier {
            waits.remove(&(earlier.address, earlier.serial));
        }
        waits.insert((futex.address, futex.serial), id);
    }

    /// The threads of the caller's process that sleep on an address, oldest first.
    fn local_waiters(&self, call: &Call, address: u64) -> Vec<Waiter> {
        let waits = &self.processes[&call.process].futex_waits;
        let mut waiters = Vec::new();
        for ((_, serial), id) in waits.range((address, 0)..=(address, u64::MAX)) {
            if let Some(futex) = self.threads.get(id).and_then(|thread| thread.wait.futex)
                && futex.serial == *serial
                && !futex.is_woken
            {
                waiters.push(Waiter { thread: *id, futex, is_local: true });
            }
        }
        waiters
    }

    /// The threads that know the caller's word in shared memory by another address, or in another
    /// process, and sleep on it.
    fn shared_waiters(&self, call: &Call, address: u64) -> Vec<Waiter> {
        // Reading the mappings of a process is slow, so cheaper tests come first.
        let own_backing = LazyCell::new(|| backing(call.thread, address));
        let mut waiters = Vec::new();
        for (id, thread) in &self.threads {
            if let Some(futex) = thread.wait.futex
                && !futex.is_woken
                && !futex.is_private
                && (thread.process != call.process || futex.address != address)
                && futex.address % page_bytes() == address % page_bytes()
                && own_backing.is_some()
                && *own_backing == backing(*id, futex.address)
            {
                waiters.push(Waiter { thread: *id, futex, is_local: false });
            }
        }
        waiters
    }

    /// Takes a lock with priority inheritance, whose word the kernel manages. Each attempt asks
    /// the kernel with `FUTEX_TRYLOCK_PI`. The timeout is a date on the wall clock.
    fn futex_lock_pi(&mut self, call: &Call, args: &Arguments) -> Result {
        let try_lock = FUTEX_TRYLOCK_PI | (args.futex_op & FUTEX_PRIVATE_FLAG);
        let result = self.run_in_kernel(&call.with_arg(FUTEX_OP, try_lock as u64))?;
        if let Some(ns) = call.read_time(args.timeout, NANOSECOND)?
            && result == i64::from(-EAGAIN)
            && self.has_reached(call, Deadline { is_wall: true, ns })
        {
            return fail(ETIMEDOUT);
        }
        Ok(self.retry_if_busy(call, result, OnSignal::KeepsWaiting))
    }

    /// Wakes the waiters whose word the kernel has changed because a thread ended: those that join
    /// the thread, and those that wait for one of its robust locks. No system call announces that,
    /// so every waiter on a shared futex whose word has changed is woken. Linux also allows such
    /// spurious wake-ups.
    pub fn wake_changed_futexes(&mut self) {
        for (id, thread) in &mut self.threads {
            let mut word = [0; 4];
            if let Some(futex) = &mut thread.wait.futex
                && !futex.is_private
                && id.read_bytes(futex.address, &mut word).is_ok()
                && i32::from_ne_bytes(word) != futex.value
            {
                futex.is_woken = true;
                thread.waker.wake_by_ref();
            }
        }
    }
}

/// What a thread has mapped at an address, or `None` if that memory is not shared.
fn backing(thread: Tracee, address: u64) -> Option<Backing> {
    procfs::read(thread, "maps").lines().find_map(|line| backing_in(line, address))
}

/// Looks an address up in one line of /proc/PID/maps. The `s` marks a shared mapping:
///
/// ```text
/// 7f00a000-7f00c000 rw-s 00001000 00:01 1234    /dev/shm/locks
/// ```
fn backing_in(line: &str, address: u64) -> Option<Backing> {
    let mut columns = line.splitn(4, ' ');
    let (start, end) = columns.next()?.split_once('-')?;
    let permissions = columns.next()?;
    let offset = columns.next()?;
    let file = columns.next()?;
    if !permissions.ends_with('s') {
        return None;
    }
    let range = hexadecimal(start)?..hexadecimal(end)?;
    if !range.contains(&address) {
        return None;
    }
    Some(Backing {
        file: file.split_whitespace().collect::<Vec<_>>().join(" "),
        offset: hexadecimal(offset)? + (address - range.start),
    })
}

fn hexadecimal(digits: &str) -> Option<u64> {
    u64::from_str_radix(digits, 16).ok()
}
