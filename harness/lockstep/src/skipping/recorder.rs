//! Records a thread's way to its next stop. The thread also stops at the calls that its filter
//! allows, but no handler learns of that, so the run stays the same.

use super::format::{Counters, Event, PassedCall, RecordedStop, StopKind};
use super::inputs::{self, Effect};
use super::omissions::Omissions;
use super::processor::SavedRegisters;
use super::shared::SharedMappings;
use super::{describe, give_up};
use crate::call::{Call, Failure, Result};
use crate::world::World;
use crate::{filter, footprint, procfs};
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::{Registers, Stop, Tracee};

#[derive(Default)]
pub struct Recorder {
    pub omissions: Omissions,
    pub shared: SharedMappings,
    /// The call that the kernel is making for the running thread.
    begun: Option<BegunCall>,
    /// Whether the scheduler has drawn where the loop of that thread ends.
    has_drawn: bool,
    /// The CPU time of the recorded processes that have exited, ns.
    pub exited_ns: u64,
}

struct BegunCall {
    call: Call,
    registers: Registers,
    effect: Effect,
}

impl World {
    pub(super) fn record_advance(&mut self, id: Tracee, signal: i32) -> Result<Option<Stop>> {
        self.decide_on_last_stop(Some(id));
        let thread = &self.threads[&id];
        if thread.is_at_entry && thread.registers.number() != -1 {
            // A handler has left its call to the kernel.
            let begun = self.begin_passed_call(id, thread.registers);
            self.end_recording_if_failed(begun);
        }
        self.skipping().tape.is_paused.set(true);
        let reached = self.advance(id, signal);
        self.skipping().tape.is_paused.set(false);
        let kind = match reached {
            Ok(Some(Stop::Entered)) => Some(StopKind::Entered),
            Ok(Some(Stop::Cloned)) => Some(StopKind::Cloned),
            Ok(Some(Stop::Loaded)) => Some(StopKind::Loaded),
            Ok(Some(Stop::Signal(signal))) => Some(StopKind::Signal(signal)),
            Ok(None) => self.threads[&id].spin.map(StopKind::Parked),
            Err(Failure::Gone) => Some(StopKind::Gone),
            _ => None,
        };
        if self.is_recorded(id) {
            let recorded = match kind {
                Some(kind) => self.record_stop(id, kind),
                None => give_up("a program did something that is not simulated"),
            };
            self.end_recording_if_failed(recorded);
        }
        reached
    }

    /// Takes a stop of a recorded thread at the start or the end of any call.
    pub fn record_edge_of_call(&mut self, id: Tracee) {
        if self.is_recorded(id) {
            let recorded = self.try_recording_edge(id);
            self.end_recording_if_failed(recorded);
        }
    }

    /// Takes a draw of the scheduler for a thread that goes on spinning.
    pub fn record_draw(&mut self, id: Tracee) {
        if self.is_recorded(id) {
            self.skipping().recorder.has_drawn = true;
        }
    }

    pub(super) fn record_served_call(&mut self, call: &Call) {
        if self.skipping().tape.is_paused.get() {
            return;
        }
        let inputs = match inputs::effect_of(call) {
            Effect::None => Default::default(),
            Effect::Repeatable(inputs) => inputs,
            Effect::Unknown => return self.end_recording_if_failed(unknown(call)),
        };
        self.skipping().tape.push(Event::Served { number: call.number, inputs });
    }

    fn try_recording_edge(&mut self, id: Tracee) -> Result<()> {
        let is_at_start = id.is_at_start_of_call()?;
        if !is_at_start && self.skipping().recorder.begun.is_none() {
            return Ok(());
        }
        let registers = id.registers()?;
        let call = self.call_with(id, registers);
        if !is_at_start && call.number == -1 {
            // The tracer has put the call off, and the thread will enter it again.
            self.skipping().recorder.begun = None;
        } else if !is_at_start {
            self.end_passed_call(Some(registers.result()))?;
        } else if footprint::usually_passes(&call) {
            self.begin_passed_call(id, registers)?;
        } else {
            // The filter will stop the call. If it did not, the recording would end.
            let effect = Effect::Unknown;
            self.skipping().recorder.begun = Some(BegunCall { call, registers, effect });
        }
        Ok(())
    }

    fn call_with(&self, id: Tracee, registers: Registers) -> Call {
        Call { number: registers.number(), args: registers.args(), ..self.call_of(id) }
    }

    fn begin_passed_call(&mut self, id: Tracee, registers: Registers) -> Result<()> {
        let call = self.call_with(id, registers);
        let is_last_thread = self.processes[&call.process].threads.len() == 1;
        let exits = call.number == SYS_exit_group || call.number == SYS_exit && is_last_thread;
        let skipping = self.skipping();
        if exits {
            skipping.recorder.exited_ns += call.process.cpu_ns().unwrap_or(0) as u64;
        }
        let pages = skipping.recorder.shared.save_before(&call, exits, &mut skipping.file)?;
        if !pages.is_empty() {
            skipping.tape.push(Event::SharedPages(pages));
        }
        let effect = inputs::effect_of(&call);
        skipping.recorder.begun = Some(BegunCall { call, registers, effect });
        Ok(())
    }

    /// `result` is `None` if the call has led to a stop.
    fn end_passed_call(&mut self, result: Option<i64>) -> Result<()> {
        let skipping = self.skipping();
        let Some(BegunCall { call, registers, effect }) = skipping.recorder.begun.take() else {
            return Ok(());
        };
        if result.is_some_and(|result| inputs::has_failed_without_effect(&call, result)) {
            return Ok(());
        }
        let inputs = match effect {
            Effect::None => return Ok(()),
            Effect::Repeatable(inputs) => inputs,
            Effect::Unknown => return unknown(&call),
        };
        skipping.recorder.shared.note_call(&call, result);
        if skipping.recorder.omissions.omits_close(&call) {
            return Ok(());
        }
        // A thread that has exited has no signals, and `execve` may have given it another id.
        let blocked_signals =
            call.thread.blocked_signals().or_else(|_| call.process.blocked_signals()).unwrap_or(0);
        let registers = SavedRegisters::of(registers);
        let thread = call.thread.id();
        let passed = PassedCall { thread, registers, blocked_signals, inputs, result };
        let place = skipping.tape.push(Event::Passed(Box::new(passed)));
        skipping.recorder.omissions.note_passed(&call, result, place);
        Ok(())
    }

    fn record_stop(&mut self, id: Tracee, kind: StopKind) -> Result<()> {
        let state = match kind {
            StopKind::Loaded | StopKind::Gone => None,
            _ => Some((SavedRegisters::of(self.threads[&id].registers), id.blocked_signals()?)),
        };
        match kind {
            StopKind::Cloned | StopKind::Loaded | StopKind::Gone => self.end_passed_call(None)?,
            // The filter has stopped the call, and its handler may yet leave it to the kernel.
            _ => self.skipping().recorder.begun = None,
        }
        if matches!(kind, StopKind::Entered) {
            self.record_source_of_copy(&self.call_of(id))?;
        }
        let thread = &self.threads[&id];
        let counters = Counters {
            idle_calls: thread.idle_calls,
            unscheduled_calls: thread.unscheduled_calls,
            pace: thread.pace.clone(),
            changes: self.changes.clone(),
        };
        let has_drawn = std::mem::take(&mut self.skipping().recorder.has_drawn);
        let stop = RecordedStop { thread: id.id(), kind, state, has_drawn, counters };
        let place = self.skipping().tape.push(Event::Stopped(Box::new(stop)));
        // Without its stop, a replay would not make the draw.
        if matches!(kind, StopKind::Entered) {
            self.note_stop_at_call(id, place, has_drawn);
        }
        Ok(())
    }

    /// Takes a call that may copy from a file, and whose bytes the recording then lacks.
    fn record_source_of_copy(&mut self, call: &Call) -> Result<()> {
        let source = match call.number {
            SYS_sendfile => call.int(1),
            SYS_splice | SYS_copy_file_range => call.int(0),
            _ => return Ok(()),
        };
        let skipping = self.skipping();
        if skipping.recorder.shared.has_mapped(call, source) {
            return give_up("a program copied from a file that it had mapped for writing");
        }
        skipping.tape.push(Event::Positions(Vec::from_iter(inputs::position(call, source))));
        Ok(())
    }

    fn end_recording_if_failed(&mut self, result: Result<()>) {
        if let Err(failure) = result {
            self.skipping().tape.fail(&describe(failure));
        }
    }
}

fn unknown(call: &Call) -> Result<()> {
    let name = procfs::read(call.process, "comm");
    let what = filter::describe(call.number);
    give_up(format!("`{}` made {what}, which cannot be repeated", name.trim().escape_debug()))
}
