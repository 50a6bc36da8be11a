//! The calls that wait for something that the kernel keeps: children, file locks, and System V
//! semaphores and message queues.
//!
//! No call may block in the kernel, so each attempt adds the flag that forbids waiting, such as
//! `WNOHANG`. If the kernel has nothing yet, the thread blocks here and tries again later.

use crate::call::{Call, MILLISECOND, NANOSECOND, OnSignal, Outcome, Result, fail, refuse};
use crate::world::World;
use libc::*;

/// Nothing tells when a lock is released, so a waiter tries again after this time.
const RETRY_NS: i64 = MILLISECOND;

/// The part of a `siginfo_t` that `waitid` fills in. It has seven `int`s: the signal, the error,
/// the code, padding, the pid, the user and the status.
const CHILD_INFO_BYTES: usize = 28;

impl World {
    /// Waits for a child to end, and returns its pid.
    ///
    /// ```c
    /// pid_t wait4(pid_t pid, int *wstatus, int options, struct rusage *rusage);
    /// ```
    pub(super) fn sys_wait4(&mut self, call: &Call) -> Result {
        const OPTIONS: usize = 2;
        const RUSAGE: usize = 3;
        let options = call.int(OPTIONS);
        let rusage = call.pointer(RUSAGE);

        let attempt = call.with_arg(OPTIONS, (options | WNOHANG) as u64).with_arg(RUSAGE, 0);
        let result = self.run_in_kernel(&attempt)?;
        if result > 0 {
            report_no_usage(call, rusage)?;
            return Ok(Outcome::Done(result));
        }
        self.await_child(call, options, result)
    }

    /// Waits for a child to end, and describes it in `infop`. The kernel returns 0 whether or not
    /// it has found one, and `infop` may be null, so each attempt brings a buffer of its own.
    ///
    /// ```c
    /// int waitid(idtype_t idtype, id_t id, siginfo_t *infop, int options, struct rusage *rusage);
    /// ```
    pub(super) fn sys_waitid(&mut self, call: &Call) -> Result {
        const INFOP: usize = 2;
        const OPTIONS: usize = 3;
        const RUSAGE: usize = 4;
        let infop = call.pointer(INFOP);
        let options = call.int(OPTIONS);
        let rusage = call.pointer(RUSAGE);

        let attempt = call.with_arg(OPTIONS, (options | WNOHANG) as u64).with_arg(RUSAGE, 0);
        let (result, info) = self.run_in_kernel_with(&attempt, INFOP, &[0; CHILD_INFO_BYTES])?;
        if result == 0 && infop != 0 {
            call.thread.write_bytes(infop, &info)?;
        }
        // The first field is `SIGCHLD` if there was a child, and 0 if not.
        if info[0] != 0 {
            report_no_usage(call, rusage)?;
            return Ok(Outcome::Done(result));
        }
        self.await_child(call, options, result)
    }

    /// Blocks a wait that has found no child, unless it has failed or the caller asked not to wait.
    fn await_child(&mut self, call: &Call, options: c_int, result: i64) -> Result {
        if result < 0 || options & WNOHANG != 0 {
            return Ok(Outcome::Done(result));
        }
        // `WUNTRACED` asks for stopped children too. The kernel would never report one, because a
        // paused process is only denied its turns.
        let mut children =
            self.processes.values().filter(|process| process.parent == Some(call.process));
        if options & WUNTRACED != 0 && children.any(|child| child.is_paused) {
            return refuse("a wait for a stopped child");
        }
        self.parents.add(Some(&self.threads[&call.thread].waker));
        Ok(Outcome::Blocked(OnSignal::Restarts))
    }

    /// Locks or unlocks a whole file. Without `LOCK_NB`, it waits for the holder of the lock.
    ///
    /// ```c
    /// int flock(int fd, int operation);
    /// ```
    pub(super) fn sys_flock(&mut self, call: &Call) -> Result {
        const OPERATION: usize = 1;
        let operation = call.int(OPERATION);

        let may_wait = operation & LOCK_NB == 0;
        // Other processes sometimes get to run first, so that they can win the race for the lock.
        if may_wait && self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        let result = self.run_in_kernel(&call.with_arg(OPERATION, (operation | LOCK_NB) as u64))?;
        if may_wait {
            Ok(self.retry_if_busy(call, result, OnSignal::Restarts))
        } else {
            Ok(Outcome::Done(result))
        }
    }

    /// Sends or receives on a System V message queue. Without `IPC_NOWAIT`, it waits for room in
    /// the queue, or for a message.
    ///
    /// ```c
    /// int msgsnd(int msqid, const void *msgp, size_t msgsz, int msgflg);
    /// ssize_t msgrcv(int msqid, void *msgp, size_t msgsz, long msgtyp, int msgflg);
    /// ```
    pub(super) fn sys_msgsnd_or_msgrcv(&mut self, call: &Call) -> Result {
        let msgflg_index = if call.number == SYS_msgsnd { 3 } else { 4 };
        let msgflg = call.int(msgflg_index);

        let attempt = call.with_arg(msgflg_index, (msgflg | IPC_NOWAIT) as u64);
        let result = self.run_in_kernel(&attempt)?;
        if msgflg & IPC_NOWAIT == 0 {
            Ok(self.retry_if_busy(call, result, OnSignal::FailsWithEintr))
        } else {
            Ok(Outcome::Done(result))
        }
    }

    /// Applies `nsops` operations to a set of System V semaphores, all or none. It waits until
    /// that is possible, unless one of them has `IPC_NOWAIT` or the timeout passes.
    ///
    /// ```c
    /// int semop(int semid, struct sembuf *sops, size_t nsops);
    /// int semtimedop(int semid, struct sembuf *sops, size_t nsops,
    ///                const struct timespec *timeout);
    /// struct sembuf { unsigned short sem_num; short sem_op; short sem_flg; };
    /// ```
    pub(super) fn sys_semop(&mut self, call: &Call) -> Result {
        const SOPS: usize = 1;
        let sops = call.pointer(SOPS);
        let nsops = usize::from(call.uint(2) as u16);
        let timeout = if call.number == SYS_semtimedop { call.pointer(3) } else { 0 };

        let timeout_ns = call.read_time(timeout, NANOSECOND)?;
        // The kernel gets a copy of the operations, in which each has `IPC_NOWAIT`. That flag is
        // in the high byte of `sem_flg`, which is the last byte of an operation.
        let no_wait = (IPC_NOWAIT >> 8) as u8;
        let mut operations = call.read_bytes(sops, nsops * size_of::<sembuf>())?;
        let mut may_wait = true;
        for [.., high_flags] in operations.as_chunks_mut::<{ size_of::<sembuf>() }>().0 {
            may_wait &= *high_flags & no_wait == 0;
            *high_flags |= no_wait;
        }
        let (result, _) = self.run_in_kernel_with(call, SOPS, &operations)?;
        if result == i64::from(-EAGAIN) && (!may_wait || self.has_timed_out(call, timeout_ns)) {
            return fail(EAGAIN);
        }
        Ok(self.retry_if_busy(call, result, OnSignal::FailsWithEintr))
    }

    /// Ends a call with the kernel's `result`, unless that says that it would have had to wait.
    /// Then the call blocks, and is tried again after [`RETRY_NS`] at the latest.
    pub(super) fn retry_if_busy(
        &mut self,
        call: &Call,
        result: i64,
        on_signal: OnSignal,
    ) -> Outcome {
        let is_busy = matches!(-result as c_int, EAGAIN | ENOMSG);
        if !is_busy {
            return Outcome::Done(result);
        }
        self.contenders.add(Some(&self.threads[&call.thread].waker));
        self.set_alarm(call.thread, Some(self.time.now + RETRY_NS));
        Outcome::Blocked(on_signal)
    }
}

/// Fills a `struct rusage` with zeros, because what a child has really used differs between runs.
fn report_no_usage(call: &Call, at: u64) -> Result<()> {
    call.write_words(at, &[0; size_of::<rusage>() / size_of::<i64>()])
}
