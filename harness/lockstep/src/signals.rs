//! Signals stay in the kernel, which delivers them when a thread next runs. The tracer looks which
//! are pending, and ends the calls that they would interrupt.

use crate::call::{Call, Failure, OnSignal, Result, refuse, time_words};
use crate::file::Kind;
use crate::procfs;
use crate::thread::Containment;
use crate::world::World;
use aftermath_interpose::trace::step::Tracee;
use libc::*;
use std::io;
use std::sync::atomic::Ordering::Relaxed;

/// The kernel turns it into `EINTR`, or restarts the call after the handler.
const ERESTARTSYS: i64 = 512;

const IGNORED_BY_DEFAULT: u64 = bit(SIGCHLD) | bit(SIGCONT) | bit(SIGURG) | bit(SIGWINCH);

pub const fn bit(signal: c_int) -> u64 {
    1 << (signal - 1)
}

/// The signals that a thread catches, and those that it ignores. A tracee is sent these too.
pub fn actions(id: Tracee) -> [u64; 2] {
    let status = procfs::read(id, "status");
    let [caught, ignored] = ["SigCgt", "SigIgn"]
        .map(|key| u64::from_str_radix(procfs::value_in(&status, key), 16).unwrap_or(0));
    [caught, ignored | IGNORED_BY_DEFAULT & !caught]
}

impl World {
    /// Looks which signals are pending for a process. Returns those for any of its threads too.
    pub fn refresh_signals(&mut self, id: Tracee) -> io::Result<u64> {
        let process = self.processes.get_mut(&id).ok_or(io::ErrorKind::NotFound)?;
        process.pending = process.threads.first().map_or(Ok(0), |any| any.pending_signals(true))?;
        let mut all = process.pending;
        for id in &process.threads {
            let Some(thread) = self.threads.get_mut(id) else { continue };
            thread.pending = id.pending_signals(false)?;
            // The watchdog's signal comes at no fixed time, so it must have no effect on the run.
            if thread.interruption.is_some() {
                thread.pending &= !bit(SIGSTOP);
            }
            all |= thread.pending;
        }
        Ok(all)
    }

    /// A signalfd has the signals of whichever thread looks at it.
    pub fn update_signalfds(&self, call: &Call) -> io::Result<()> {
        let process = &self.processes[&call.process];
        if process.has_signalfd {
            let pending =
                call.thread.pending_signals(true)? | call.thread.pending_signals(false)?;
            for file in process.files.values() {
                if let Kind::Signals(taken, level) = &file.kind {
                    level.set(pending & taken.load(Relaxed));
                }
            }
        }
        Ok(())
    }

    /// Pauses, resumes or wakes a process as its pending signals demand.
    pub fn notice_signals(&mut self, id: Tracee) -> io::Result<()> {
        let all = self.refresh_signals(id)?;
        let is_paused = all & bit(SIGSTOP) != 0;
        if std::mem::replace(&mut self.process(id).is_paused, is_paused) != is_paused {
            self.parents.wake_all();
        } else if all == 0 {
            return Ok(());
        }
        self.wake_process(id);
        let process = &self.processes[&id];
        let takes = |id: &Tracee| self.mask(*id).is_ok_and(|mask| process.pending & !mask != 0);
        self.process(id).signalled = process.threads.iter().copied().find(takes);
        Ok(())
    }

    fn is_first(&self, process: Tracee) -> bool {
        self.processes[&process].containment == Containment::First
    }

    fn mask(&self, id: Tracee) -> io::Result<u64> {
        match self.threads[&id].wait.mask_at {
            0 => id.blocked_signals(),
            at => id.read(at).map(|[mask]| mask as u64),
        }
    }

    /// The kernel is about to deliver this signal.
    pub fn take_signal(&mut self, id: Tracee, signal: c_int) -> Result<()> {
        let process = self.threads[&id].process;
        let may_stop = matches!(signal, SIGSTOP | SIGTSTP | SIGTTIN | SIGTTOU);
        if may_stop && actions(id).iter().all(|set| set & bit(signal) == 0) {
            return refuse("job control");
        }
        // The kernel lets no traced process 1 die of a bad instruction, which it would repeat forever.
        let is_fault = matches!(signal, SIGSEGV | SIGBUS | SIGILL | SIGFPE | SIGTRAP);
        if is_fault && self.is_first(process) && actions(id)[0] & bit(signal) == 0 {
            id.signal(process, SIGKILL)?;
            return Err(Failure::Gone);
        }
        self.refresh_signals(process)?;
        Ok(())
    }

    /// The result of a call that would block, if a signal ends it.
    pub fn interrupt(&mut self, call: &Call, on_signal: OnSignal) -> Result<Option<i64>> {
        let id = call.thread;
        let known = self.threads[&id].pending | self.processes[&call.process].pending;
        if known == 0 || on_signal == OnSignal::KeepsWaiting {
            return Ok(None);
        }
        let open = (id.pending_signals(false)? | id.pending_signals(true)?) & !self.mask(id)?;
        if open == 0 {
            return Ok(None);
        }
        let [caught, ignored] = actions(id);
        if open & if self.is_first(call.process) { caught } else { !ignored } == 0 {
            return Ok(None);
        }
        self.report_time_left(call)?;
        match self.wait_state(call).mask_at {
            // The kernel restarts only a call that it has made.
            0 => self.run_in_kernel(&call.replaced_by(SYS_getpid, &[]))?,
            // It returns at once, and restores the mask after the handler.
            at => self.run_in_kernel(&call.replaced_by(SYS_rt_sigsuspend, &[at, 8]))?,
        };
        Ok(Some(match self.wait_state(call).moved {
            0 if on_signal == OnSignal::Restarts => -ERESTARTSYS,
            0 => (-EINTR).into(),
            moved => moved as i64,
        }))
    }

    pub fn report_time_left(&self, call: &Call) -> Result<()> {
        let wait = &self.threads[&call.thread].wait;
        let Some(((at, unit), deadline)) = wait.left_at.zip(wait.deadline) else { return Ok(()) };
        match call.write_words(at, &time_words(self.time.left(call.host, deadline).max(0), unit)) {
            // A timeout may be a constant.
            Err(Failure::Errno(EFAULT)) => Ok(()),
            reported => reported,
        }
    }
}
