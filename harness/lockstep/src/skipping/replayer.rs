//! Moves a thread to its next recorded stop, without running any of its code.
//!
//! The thread executes only the instructions that make the recorded calls. It does not even enter a
//! call that the simulator answers. Signals stay real: they are sent as always, and the thread takes
//! each at its recorded place, but runs no handler.

use super::format::{Event, Inputs, PassedCall, RecordedStop, StopKind};
use super::processor::SavedRegisters;
use super::{give_up, inputs, pages};
use crate::call::{Call, Failure, Result};
use crate::filter;
use crate::signals::bit;
use crate::stops::may_end_threads;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::{Stop, Tracee};
use std::collections::BTreeSet;

const OTHER_ORDER: &str = "the threads ran in another order";

#[derive(Default)]
pub struct Replayer {
    /// The threads that have stopped inside `clone` or `execve`.
    in_unfinished_call: BTreeSet<Tracee>,
}

impl Replayer {
    pub fn note_unfinished_call(&mut self, id: Tracee) {
        self.in_unfinished_call.insert(id);
    }
}

impl World {
    pub(super) fn replay_advance(&mut self, id: Tracee, signal: i32) -> Result<Option<Stop>> {
        if self.skipping().replayer.in_unfinished_call.remove(&id) {
            id.finish_call()?;
            self.expect_stop(id, Stop::Returned)?;
        }
        // The stop to which the last call has led, if it has not returned.
        let mut reached = None;
        loop {
            match self.skipping().tape.take() {
                Some(Event::SharedPages(saved)) => {
                    pages::load_shared(id, &saved, &self.skipping().file)?;
                }
                Some(Event::Positions(positions)) => {
                    inputs::set_positions(&self.call_of(id), &positions)?;
                }
                Some(Event::Passed(call)) if call.thread == id.id() && reached.is_none() => {
                    reached = self.repeat_call(id, &call)?;
                }
                Some(Event::Stopped(stop)) if stop.thread == id.id() => {
                    return self.replay_stop(id, *stop, reached, signal);
                }
                _ => return give_up(OTHER_ORDER),
            }
        }
    }

    pub(super) fn replay_served_call(&mut self, call: &Call) -> Result<()> {
        match self.skipping().tape.take() {
            Some(Event::Served { number, inputs }) if number == call.number => {
                let registers = SavedRegisters::of(self.threads[&call.thread].registers);
                prepare_call(call, registers, &inputs)
            }
            _ => give_up(OTHER_ORDER),
        }
    }

    /// Has the kernel make a call. Returns the stop to which it has led, unless it has returned.
    fn repeat_call(&mut self, id: Tracee, passed: &PassedCall) -> Result<Option<Stop>> {
        let mut registers = passed.registers.get();
        let call = Call { number: registers.number(), args: registers.args(), ..self.call_of(id) };
        prepare_call(&call, passed.registers, &passed.inputs)?;
        registers.enter_again();
        id.set_registers(&registers)?;
        id.block_signals(u64::MAX)?;
        id.resume_to_any_call(0)?;
        self.expect_stop(id, Stop::Returned)?;
        let stop = loop {
            id.finish_call()?;
            match self.next_stop(id, may_end_threads(call.number)) {
                Ok(Stop::Entered) => {}
                Err(Failure::Gone) => return Ok(Some(Stop::Ended(0))),
                stop => break stop?,
            }
        };
        if stop != Stop::Returned {
            let thread = if stop == Stop::Loaded { call.process } else { id };
            thread.block_signals(passed.blocked_signals)?;
            return Ok(Some(stop));
        }
        if Some(id.registers()?.result()) != passed.result {
            return give_up(format!("{} had another result", filter::describe(call.number)));
        }
        Ok(None)
    }

    /// `signal` is the one that the thread was to get, or 0.
    fn replay_stop(
        &mut self,
        id: Tracee,
        stop: RecordedStop,
        reached: Option<Stop>,
        signal: i32,
    ) -> Result<Option<Stop>> {
        let thread = self.thread(id);
        thread.idle_calls = stop.counters.idle_calls;
        thread.unscheduled_calls = stop.counters.unscheduled_calls;
        thread.pace = stop.counters.pace;
        thread.is_at_entry = false;
        if let Some(spin) = thread.spin.take()
            && stop.has_drawn
        {
            self.schedule.below(spin.instructions as u64);
        }
        self.changes = stop.counters.changes;
        let reached = match (stop.kind, reached) {
            (StopKind::Gone, Some(Stop::Ended(_))) => return Err(Failure::Gone),
            (StopKind::Gone, None) => return self.die_of(id, signal),
            (StopKind::Loaded, Some(Stop::Loaded)) => return Ok(reached),
            (StopKind::Cloned, Some(Stop::Cloned)) => {
                self.skipping().replayer.note_unfinished_call(id);
                reached
            }
            (StopKind::Signal(taken), None) => {
                self.dequeue_signal(id, taken)?;
                Some(Stop::Signal(taken))
            }
            (StopKind::Entered, None) => Some(Stop::Entered),
            (StopKind::Parked(_), None) => None,
            _ => return give_up(OTHER_ORDER),
        };
        let Some((registers, blocked_signals)) = stop.state else { return give_up(OTHER_ORDER) };
        self.store_registers(id, registers.get())?;
        if let StopKind::Parked(spin) = stop.kind {
            self.park(id, spin);
        }
        // Only its handler lets the first thread of a process make this call.
        let process = self.threads[&id].process;
        let has_siblings = self.processes[&process].threads.len() > 1;
        let exits = reached == Some(Stop::Entered) && registers.get().number() == SYS_exit;
        if exits && id == process && has_siblings {
            self.enter_call(id, registers)?;
        }
        id.block_signals(blocked_signals)?;
        Ok(reached)
    }

    /// Lets a thread really enter the call that it has these registers for. It blocks all signals.
    pub(super) fn enter_call(&mut self, id: Tracee, registers: SavedRegisters) -> Result<()> {
        let (address, instruction) = registers.call_instruction();
        pages::write_if_different(id, address, instruction)?;
        let mut before_call = registers.get();
        before_call.enter_again();
        id.set_registers(&before_call)?;
        id.block_signals(u64::MAX)?;
        id.resume(0)?;
        self.expect_stop(id, Stop::Entered)?;
        self.thread(id).is_at_entry = true;
        Ok(())
    }

    /// Lets a thread take a pending signal, which the next resumption discards.
    fn dequeue_signal(&mut self, id: Tracee, signal: i32) -> Result<()> {
        if (id.pending_signals(false)? | id.pending_signals(true)?) & bit(signal) == 0 {
            // An instruction has raised it, and none is executed now.
            let is_fault = matches!(signal, SIGSEGV | SIGBUS | SIGILL | SIGFPE | SIGTRAP);
            return if is_fault {
                Ok(())
            } else {
                give_up(format!("signal {signal} did not come"))
            };
        }
        id.block_signals(!bit(signal))?;
        id.resume(0)?;
        self.expect_stop(id, Stop::Signal(signal))
    }

    fn die_of(&mut self, id: Tracee, signal: i32) -> Result<Option<Stop>> {
        let is_fault = matches!(signal, SIGSEGV | SIGBUS | SIGILL | SIGFPE | SIGTRAP);
        let [caught, ignored] = crate::signals::actions(id);
        if signal == 0 || is_fault || (caught | ignored) & bit(signal) != 0 {
            return give_up("a process crashed during the start");
        }
        id.block_signals(!bit(signal))?;
        id.resume(signal)?;
        self.next_stop(id, true)?;
        give_up(format!("a process survived signal {signal}"))
    }

    fn expect_stop(&mut self, id: Tracee, expected: Stop) -> Result<()> {
        match self.next_stop(id, false) {
            Ok(stop) if stop == expected => Ok(()),
            _ => give_up("a thread stopped at another place"),
        }
    }
}

/// Gives a thread all that its call reads. The instruction itself may be in generated code.
fn prepare_call(call: &Call, registers: SavedRegisters, inputs: &Inputs) -> Result<()> {
    let (address, instruction) = registers.call_instruction();
    pages::write_if_different(call.thread, address, instruction)?;
    for (address, bytes) in &inputs.memory {
        if call.thread.write_directly(*address, bytes).is_err() {
            pages::write_if_different(call.thread, *address, bytes)?;
        }
    }
    inputs::set_positions(call, &inputs.positions)
}
