//! A read of the processor's counter faults, so that the tracer can answer it. It runs at 1 GHz.
//!
//! If the thread blocks SIGSEGV at that moment, the kernel unblocks it and removes its handler. Go
//! and Java need that handler, so it is put back at the next call.

use crate::call::{Call, Outcome, Result, refuse};
use crate::signals::bit;
use crate::thread::FaultHandler;
use crate::world::World;
use aftermath_interpose::trace::step::{COUNTER_READ, Tracee, answer_counter_read};
use libc::{SIGSEGV, SYS_rt_sigaction};
use std::fs::File;
use std::os::unix::fs::FileExt;

/// The place of the caught signals among the fields of `stat` that follow the name.
const CAUGHT_FIELD: usize = 31;

impl World {
    /// MySQL reads the counter for each row, so the file that tells this stays open.
    fn catches_faults(&mut self, id: Tracee) -> Result<bool> {
        let file = match &mut self.thread(id).stat_file {
            Some(file) => file,
            none => none.insert(File::open(id.file(&format!("task/{}/stat", id.id())))?),
        };
        let mut stat = [0; 1024];
        let length = file.read_at(&mut stat, 0)?;
        let stat = String::from_utf8_lossy(&stat[..length]);
        let field = stat.rsplit_once(") ").and_then(|(_, rest)| rest.split(' ').nth(CAUGHT_FIELD));
        Ok(field.and_then(|set| set.parse::<u64>().ok()).is_some_and(|set| set & bit(SIGSEGV) != 0))
    }

    /// Returns whether the thread has faulted at a read of the counter, and answers that.
    pub fn read_counter(&mut self, id: Tracee) -> Result<bool> {
        let call = self.call_of(id);
        let ticks = self.time.shown(call.host, false) as u64;
        let is_lost = self.process(call.process).fault_handler.is_some_and(|it| it.is_lost);
        if !answer_counter_read(id, &mut self.thread(id).registers, ticks) {
            if !is_lost {
                return Ok(false);
            }
            return refuse(&format!(
                "a SIGSEGV handler right after `{COUNTER_READ}` with that signal blocked"
            ));
        }
        if let Some(handler) = self.process(call.process).fault_handler
            && !is_lost
            && !self.catches_faults(id)?
        {
            self.process(call.process).fault_handler =
                Some(FaultHandler { is_lost: true, ..handler });
            id.block_signals(id.blocked_signals()? | bit(SIGSEGV))?;
        }
        self.charge(&call, 0);
        self.requeue(id);
        Ok(true)
    }

    /// Lets the kernel set the action for SIGSEGV, and keeps a copy with which to restore it. The
    /// filter stops this call for no other signal.
    ///
    /// ```c
    /// int rt_sigaction(int signum, const struct sigaction *act,
    ///                  struct sigaction *oldact, size_t sigsetsize);
    /// ```
    pub fn sys_rt_sigaction(&mut self, call: &Call) -> Result {
        let act = call.pointer(1);

        let mut action = [0; 32];
        // With a null or invalid pointer, the call changes nothing.
        if call.thread.read_bytes(act, &mut action).is_err() {
            return Ok(Outcome::Pass);
        }
        let result = self.run_in_kernel(call)?;
        let handler =
            self.catches_faults(call.thread)?.then_some(FaultHandler { action, is_lost: false });
        self.process(call.process).fault_handler = handler;
        Ok(Outcome::Unscheduled(result))
    }

    /// Returns whether that was needed. The thread then enters its call again.
    pub fn restore_fault_handler(&mut self, id: Tracee) -> Result<bool> {
        let call = self.call_of(id);
        let handler = &mut self.process(call.process).fault_handler;
        let Some(FaultHandler { action, is_lost: true }) = *handler else { return Ok(false) };
        *handler = Some(FaultHandler { action, is_lost: false });
        self.run_in_kernel_with(
            &call.replaced_by(SYS_rt_sigaction, &[SIGSEGV as u64, 0, 0, 8]),
            1,
            &action,
        )?;
        let registers = &mut self.thread(id).registers;
        registers.enter_again();
        id.set_registers(registers)?;
        Ok(true)
    }
}
