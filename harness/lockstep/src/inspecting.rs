//! Shows the calls of a run to its [inspector](crate::inspector), and carries its orders out.

use crate::call::{Call, Outcome};
use crate::inspector::{Caller, FIRST_HOOK_FD, InspectorOrder};
use crate::thread::Origin;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;
use std::{fs, io};

/// The stalls of the inspector count as those of a fault with this number.
const NO_FAULT: usize = usize::MAX;

const WORD: usize = size_of::<i64>();

impl World {
    /// `None` unless the run has an inspector, and the thread belongs to a program.
    fn inspected(&mut self, thread: Tracee) -> Option<Caller> {
        self.supervisor.inspector()?;
        let id = self.threads[&thread].process;
        let process = &self.processes[&id];
        let caller = Caller { host: process.host?, process: id.id(), thread: thread.id() };
        (process.origin == Origin::Program).then_some(caller)
    }

    /// Returns the outcome of a call if it is the write of a hook.
    pub fn inspect_call(&mut self, call: &Call) -> Option<Outcome> {
        let caller = self.inspected(call.thread)?;
        let inspector = self.supervisor.inspector()?;
        inspector.begin_call(caller);
        let fd = call.int(0);
        let is_output = matches!(fd, STDOUT_FILENO | STDERR_FILENO | FIRST_HOOK_FD..);
        if call.number != SYS_write || !is_output || self.threads[&call.thread].is_blocked {
            return None;
        }
        inspector.take_output(caller, fd, &call.written_bytes(call.size(2)).ok()?);
        (fd >= FIRST_HOOK_FD).then_some(Outcome::Unscheduled(call.long(2)))
    }

    pub fn obey_inspector(&mut self) -> io::Result<()> {
        let Some(inspector) = self.supervisor.inspector() else { return Ok(()) };
        for order in inspector.take_orders(self.time.now) {
            let living = |id: i32| self.threads.keys().copied().find(|thread| thread.id() == id);
            match order {
                InspectorOrder::Signal { thread, signal } => {
                    let Some(thread) = living(thread) else { continue };
                    let process = self.threads[&thread].process;
                    thread.signal(process, signal)?;
                    self.notice_signals(process)?;
                }
                InspectorOrder::Stall { thread, for_ns } => {
                    let Some(thread) = living(thread) else { continue };
                    self.stall(NO_FAULT, thread, Some(for_ns));
                }
                InspectorOrder::Delay { message, by_ns } => {
                    self.network.delay(message, by_ns as u64)
                }
                InspectorOrder::Halt { host, is_halted } => self.set_halted(host, is_halted),
            }
        }
        Ok(())
    }

    /// Gives a program that has just been loaded the variable that the inspector wants. A start script
    /// can no longer overwrite it then.
    ///
    /// Its stack begins with the number of arguments, two lists of pointers that each end with 0, and the
    /// auxiliary vector. A changed copy of these goes below them.
    pub fn load_hook(&mut self, id: Tracee) -> io::Result<()> {
        let Some(caller) = self.inspected(id) else { return Ok(()) };
        let text = String::from_utf8_lossy(&fs::read(id.file("environ"))?).into_owned();
        let variables = Vec::from_iter(text.split_terminator('\0').map(String::from));
        let wanted = self.supervisor.inspector().and_then(|it| it.variable_for(caller, &variables));
        let Some(variable) = wanted else { return Ok(()) };

        let top = self.thread(id).registers.stack_pointer();
        let [arguments] = id.read(top)?;
        let first_variable = arguments as usize + 2;
        let count = first_variable + variables.len() + 1 + fs::read(id.file("auxv"))?.len() / WORD;
        let mut words = vec![[0; WORD]; count];
        id.read_bytes(top, words.as_flattened_mut())?;

        let text_at = top - variable.len() as u64 - 1;
        id.write_bytes(text_at, format!("{variable}\0").as_bytes())?;
        let name = variable.split('=').next();
        match variables.iter().position(|other| other.split('=').next() == name) {
            Some(index) => words[first_variable + index] = text_at.to_ne_bytes(),
            None => words.insert(first_variable + variables.len(), text_at.to_ne_bytes()),
        }
        let new_top = (text_at - (words.len() * WORD) as u64) & !15;
        id.write_bytes(new_top, words.as_flattened())?;
        self.thread(id).registers.set_stack_pointer(new_top);
        Ok(())
    }
}
