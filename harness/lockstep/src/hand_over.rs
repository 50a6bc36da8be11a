//! Stops a run for good, and hands the processes of its hosts over to the user's debugger.
//!
//! A thread can have only one tracer, so a debugger can attach only after this one has detached.
//! A detached thread would run on in real time, so each gets SIGSTOP first. It takes that signal
//! before it executes another instruction. aftermath's own processes stay traced, and so stand
//! still too.

use crate::procfs;
use crate::supervisor::HostProcess;
use crate::thread::{Containment, Origin, Thread};
use crate::world::World;
use aftermath_interpose::trace::step::Tracee;
use libc::{EINTR, SIGSTOP};
use std::io;

impl World {
    /// Returns at once, unless the time has come at which the supervisor wants the run to stop.
    pub fn stop_if_due(&mut self) {
        if self.supervisor.stop_ns().is_some_and(|stop_ns| self.time.now >= stop_ns) {
            self.watchdog.watch(None);
            let processes = self.hand_over();
            self.supervisor.stay_stopped(processes);
        }
    }

    fn hand_over(&self) -> io::Result<Vec<HostProcess>> {
        let mut handed_over = Vec::new();
        for (id, process) in &self.processes {
            let Some(host) = process.host else { continue };
            if process.origin == Origin::Agent
                || matches!(process.containment, Containment::Relay { .. })
            {
                continue;
            }
            for thread in &process.threads {
                detach_stopped(*thread, &self.threads[thread])?;
            }
            let is_script = process.origin == Origin::Script;
            handed_over.push(HostProcess { host, id: id.id(), is_script });
        }
        Ok(handed_over)
    }
}

fn detach_stopped(id: Tracee, thread: &Thread) -> io::Result<()> {
    // The kernel must neither make the call that the thread has entered, nor restart it. To a
    // debugger, a thread that waits then looks like one whose call was just interrupted.
    let mut registers = thread.registers;
    registers.skip_call();
    if thread.is_blocked {
        registers.set_result((-EINTR).into());
    }
    id.set_registers(&registers)?;

    // Another pending signal could end the process, or put the frame of its handler on the stack.
    id.block_signals(u64::MAX)?;
    id.signal(thread.process, SIGSTOP)?;
    id.detach()?;

    // A thread in `vfork` waits for its child in the kernel, and takes no signal until then.
    while thread.lent_to.is_none() && procfs::status(id, "State").starts_with('R') {
        std::thread::yield_now();
    }
    Ok(())
}
