//! Runs one thread to its next stop, and has the kernel make calls in its name.

use crate::call::{Call, Failure, Result, refuse};
use crate::signals::bit;
use crate::thread::Stepped;
use crate::world::World;
use aftermath_interpose::trace::Clock;
use aftermath_interpose::trace::step::{self, Registers, Stop, Tracee};
use libc::*;

/// Code may keep data this far below its stack pointer.
const RED_ZONE: u64 = 128;

/// Whether a call can end other threads. Then they must be waited for too: the kernel reports the
/// first thread of a process only after the others.
pub fn may_end_threads(number: c_long) -> bool {
    matches!(number, SYS_execve | SYS_execveat | SYS_exit | SYS_exit_group) || sends_signal(number)
}

pub fn sends_signal(number: c_long) -> bool {
    matches!(
        number,
        SYS_kill
            | SYS_tkill
            | SYS_tgkill
            | SYS_rt_sigqueueinfo
            | SYS_rt_tgsigqueueinfo
            | SYS_pidfd_send_signal
    )
}

impl World {
    pub fn call_of(&self, id: Tracee) -> Call {
        let thread = &self.threads[&id];
        let process = thread.process;
        Call {
            thread: id,
            process,
            host: self.processes[&process].host,
            number: thread.registers.number(),
            args: thread.registers.args(),
        }
    }

    /// Gives a thread its registers, with the time if its clocks are right and its work is free.
    pub fn lend_time(&mut self, id: Tracee) -> Result<()> {
        let host = self.processes[&self.threads[&id].process].host;
        let is_right = self.time.clock(host) == Clock::default() && !self.needs_fresh_time(id);
        let now = self.time.now;
        let is_observer = host.is_some_and(|host| self.activity.is_observer(host));
        let registers = &mut self.thread(id).registers;
        match host {
            // The tracer must see each time that an observer reads the date.
            Some(_) if is_observer && is_right => step::lend_monotonic_time(registers, now),
            Some(_) => step::lend_time(registers, is_right.then_some(now)),
            // The controller gets the real date, which the vDSO does not have.
            None => step::lend_monotonic_time(registers, now),
        }
        Ok(id.set_registers(registers)?)
    }

    /// Returns whether the thread has entered a call. If not, something else has ended its turn.
    pub fn run_to_call(&mut self, id: Tracee) -> Result<bool> {
        let mut signal = 0;
        loop {
            match self.advance_on_tape(id, signal)? {
                Some(Stop::Entered) => return Ok(true),
                Some(Stop::Loaded) => return self.replace_program(id).map(|()| false),
                Some(Stop::Cloned) => return self.adopt_child(id).map(|()| false),
                Some(Stop::Signal(SIGSEGV)) if self.read_counter(id)? => return Ok(false),
                Some(Stop::Signal(taken)) => {
                    self.take_signal(id, taken)?;
                    signal = taken;
                }
                _ => return Ok(false),
            }
        }
    }

    /// Runs a thread, with this signal or 0, to the next stop that every run of the seed has.
    /// Returns `None` if it has been parked in a loop.
    pub fn advance(&mut self, id: Tracee, mut signal: c_int) -> Result<Option<Stop>> {
        let may_end_others = signal != 0 || may_end_threads(self.thread(id).registers.number());
        let mut stepped = match self.thread(id).spin {
            Some(_) => self.step_unmetered(id, World::continue_spin)?,
            None => Stepped::Free,
        };
        loop {
            let stop = match std::mem::replace(&mut stepped, Stepped::Free) {
                Stepped::Parked => return Ok(None),
                Stepped::Stopped(stop) => stop,
                Stepped::Free => {
                    self.watchdog.before_free_run();
                    if self.is_recorded(id) {
                        id.resume_to_any_call(std::mem::take(&mut signal))?;
                    } else {
                        id.resume(std::mem::take(&mut signal))?;
                    }
                    self.next_stop(id, may_end_others)?
                }
            };
            match stop {
                Stop::Loaded => return Ok(Some(stop)),
                Stop::Returned => {
                    self.record_edge_of_call(id);
                    continue;
                }
                _ => {}
            }
            let registers = self.take_registers(id)?;
            self.thread(id).is_at_entry = stop == Stop::Entered;
            match stop {
                Stop::Entered if registers.is_64_bit_call() => {
                    if !self.postpone_if_interrupted(id)? && !self.restore_fault_handler(id)? {
                        return Ok(Some(stop));
                    }
                }
                Stop::Signal(SIGSTOP) if self.thread(id).interruption.is_some() => {
                    stepped = self.step_unmetered(id, World::look_for_spin)?;
                }
                Stop::Cloned | Stop::Signal(_) => return Ok(Some(stop)),
                _ => return refuse("a 32-bit system call"),
            }
        }
    }

    /// Single-steps a thread. The steps are no work of its own, and neither is the time for which it has
    /// spun.
    fn step_unmetered(
        &mut self,
        id: Tracee,
        steps: fn(&mut World, Tracee) -> Result<Stepped>,
    ) -> Result<Stepped> {
        let process = self.thread(id).process;
        let work_ns = self.read_meter(process);
        let stepped = steps(self, id)?;
        self.process(process).meter.stops = 0;
        self.read_meter(process);
        if !matches!(stepped, Stepped::Parked) {
            self.book(process, work_ns);
        }
        Ok(stepped)
    }

    /// Stores the registers of a thread that has run, and counts its readings of the clock.
    pub fn take_registers(&mut self, id: Tracee) -> Result<Registers> {
        self.store_registers(id, id.registers()?)
    }

    /// The same for registers that are known.
    pub fn store_registers(&mut self, id: Tracee, registers: Registers) -> Result<Registers> {
        let thread = self.thread(id);
        let Some(read) = step::lent_time(&thread.registers, &registers) else {
            return refuse(step::LENDING_PLACE);
        };
        thread.registers = registers;
        self.time.now = self.time.now.max(read);
        Ok(registers)
    }

    /// Keeps the watchdog's signal from interrupting the call that a thread has entered meanwhile.
    /// Returns whether that was needed. The thread then takes the signal, and enters the call again.
    fn postpone_if_interrupted(&mut self, id: Tracee) -> Result<bool> {
        let thread = self.thread(id);
        // SIGCONT discards a pending SIGSTOP.
        if thread.interruption.is_none() || id.pending_signals(false)? & bit(SIGSTOP) == 0 {
            thread.interruption = None;
            return Ok(false);
        }
        thread.registers.enter_again();
        id.set_registers(&thread.registers)?;
        Ok(true)
    }

    /// Waits until a thread that runs has stopped.
    pub fn next_stop(&mut self, id: Tracee, may_end_others: bool) -> Result<Stop> {
        loop {
            let (stopped, stop) =
                step::wait((!may_end_others).then_some(id)).map_err(Failure::untraceable)?;
            if stopped != id && stop == Stop::Signal(SIGSTOP) {
                self.newborn = Some(stopped);
                continue;
            }
            let Stop::Ended(status) = stop else {
                let report = self.watchdog.after_stop();
                let process = self.threads.get(&id).map(|thread| thread.process);
                if let Some(process) = process.and_then(|id| self.processes.get_mut(&id)) {
                    process.meter.stops += 1;
                }
                if report.interruption.is_some() {
                    self.thread(id).interruption = report.interruption;
                }
                return report.finding.map_or(Ok(stop), |what| Err(Failure::Refused(what)));
            };
            self.ended.insert(stopped, status);
            if stopped == id {
                // The watchdog's report must not be taken for one about the next thread.
                self.watchdog.after_stop();
                return Err(Failure::Gone);
            }
        }
    }

    /// Has the kernel make a call that does not block, and returns its result or negated error.
    pub fn run_in_kernel(&mut self, call: &Call) -> Result<i64> {
        self.before_kernel_call(call)?;
        let id = call.thread;
        let entry = self.thread(id).registers;
        let own = self.call_of(id);
        let is_at_entry = std::mem::take(&mut self.thread(id).is_at_entry);
        if !is_at_entry {
            // The thread enters its call again, and runs no signal handler on the way.
            let blocked = id.blocked_signals()?;
            id.block_signals(u64::MAX)?;
            let mut before_call = entry;
            before_call.enter_again();
            id.set_registers(&before_call)?;
            id.resume(0)?;
            self.expect(call, Stop::Entered)?;
            id.block_signals(blocked)?;
        }
        if !is_at_entry || call.number != own.number || call.args != own.args {
            id.set_registers(&entry.with_call(call.number, call.args))?;
        }
        id.finish_call()?;
        self.expect(call, Stop::Returned)?;
        let result = id.registers()?.result();
        self.after_kernel_call(call, result);
        Ok(result)
    }

    /// Works like [`World::run_in_kernel`], with the argument at `index` pointing to a copy of
    /// `bytes` on the stack of the thread. It also returns that copy as the kernel has left it.
    pub fn run_in_kernel_with(
        &mut self,
        call: &Call,
        index: usize,
        bytes: &[u8],
    ) -> Result<(i64, Vec<u8>)> {
        let at =
            (self.thread(call.thread).registers.stack_pointer() - RED_ZONE - bytes.len() as u64)
                & !15;
        // Below the stack of a goroutine lies another.
        let saved = call.read_bytes(at, bytes.len()).or_else(|_| refuse("a full stack"))?;
        call.thread.write_bytes(at, bytes)?;
        let result =
            (self.run_in_kernel(&call.with_arg(index, at))?, call.read_bytes(at, bytes.len())?);
        call.thread.write_bytes(at, &saved)?;
        Ok(result)
    }

    fn expect(&mut self, call: &Call, expected: Stop) -> Result<()> {
        match self.next_stop(call.thread, may_end_threads(call.number))? {
            stop if stop == expected => Ok(()),
            stop => Err(Failure::Refused(format!("cannot be traced (it stopped with {stop:?})"))),
        }
    }
}
