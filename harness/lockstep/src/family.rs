//! Threads and processes start, load programs and end.
//!
//! Killed threads die side by side, in real time. Nothing else runs until all are gone, and they
//! are then buried in the order of their ids.

use crate::accounts::ProcessMeter;
use crate::call::{Call, Failure, Outcome, Result, refuse};
use crate::charging;
use crate::procfs;
use crate::thread::{Process, Thread};
use crate::timers::ALARM;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::{self, Stop, Tracee};
use std::{fs, io};

/// The `CLONE_` flags of a call that has created a thread or a process.
///
/// ```c
/// long clone(unsigned long flags, void *stack, int *parent_tid, int *child_tid, long tls);
/// long clone3(struct clone_args { uint64_t flags; ... } *cl_args, size_t size);
/// pid_t vfork(void);
/// pid_t fork(void);
/// ```
fn clone_flags(call: &Call) -> Result<c_int> {
    let flags = call.int(0);
    let cl_args = call.pointer(0);

    match call.number {
        SYS_clone => Ok(flags),
        SYS_clone3 => call.read_int(cl_args),
        SYS_vfork => Ok(CLONE_VFORK),
        _ => Ok(0),
    }
}

impl World {
    pub fn add_thread(&mut self, id: Tracee, process: Tracee) -> io::Result<()> {
        let thread = Thread::new(id, process, id.registers()?, &self.ready);
        thread.waker.wake_by_ref();
        self.threads.insert(id, thread);
        self.processes.entry(process).or_default().threads.insert(id);
        Ok(())
    }

    /// Lists the thread or process that the thread `id` has just created.
    pub fn adopt_child(&mut self, id: Tracee) -> Result<()> {
        let call = self.call_of(id);
        let child = id.child()?;
        let flags = clone_flags(&call)?;
        if self.newborn.take() != Some(child) {
            step::wait(Some(child))?;
        }
        let is_thread = flags & CLONE_THREAD != 0;
        if !is_thread {
            let Process {
                host,
                origin,
                runs_agent_code,
                containment,
                ids,
                ref files,
                has_signalfd,
                fault_handler,
                meter: ProcessMeter { is_serial, .. },
                ..
            } = self.processes[&call.process];
            let files = files.clone();
            let parent = Some(call.process);
            let origin = origin.of_child(call.thread == call.process);
            let process = Process {
                host,
                origin,
                runs_agent_code,
                containment: containment.of_child(),
                ids,
                files,
                parent,
                has_signalfd,
                fault_handler,
                meter: ProcessMeter { is_serial, ..ProcessMeter::default() },
                ..Process::default()
            };
            self.processes.insert(child, process);
        }
        self.add_thread(child, if is_thread { call.process } else { child })?;
        self.add_to_tape(id, child)?;
        if is_thread != (flags & CLONE_FILES != 0) {
            return refuse("`clone` with a descriptor table that is not that of one process");
        }
        self.thread(id).lent_to = (flags & CLONE_VFORK != 0).then_some(child);
        self.charge(&call, child.id().into());
        self.requeue(id);
        Ok(())
    }

    /// After `execve`, the calling thread is the only one, and has the id of its process.
    pub fn replace_program(&mut self, id: Tracee) -> Result<()> {
        // The watchdog's signal stays pending, and must not be taken for a pause.
        let interruption = self.thread(id).interruption;
        let id = self.thread(id).process;
        self.process(id).threads.clone().into_iter().for_each(|old| self.remove_thread(old));
        self.add_thread(id, id)?;
        self.thread(id).interruption = interruption;
        let is_serial = self.accounts.computing.is_some() && charging::is_serial(id);
        let process = self.process(id);
        process.meter.is_serial = is_serial;
        process.fault_handler = None;
        process.runs_agent_code = false;
        process.files.retain(|fd, _| fs::read_link(id.file(&format!("fd/{fd}"))).is_ok());
        for timer in process.timers.split_off(&(ALARM + 1)).values() {
            self.timers.remove(timer);
        }
        self.return_memory(id);
        self.report_program(id);
        self.add_program_to_tape(id);
        if !self.thread(id).registers.is_64_bit_program() {
            return Err(Failure::Refused("is a 32-bit program, which cannot be traced".into()));
        }
        self.load_hook(id).map_err(Failure::untraceable)?;
        self.prepare_program(id).and_then(|()| self.settle()).map_err(Failure::untraceable)
    }

    pub fn prepare_program(&mut self, id: Tracee) -> io::Result<()> {
        let random = [(); 2].map(|()| self.randomness.below(u64::MAX) as i64);
        let mut registers = self.thread(id).registers;
        self.loader.prepare(id, &mut registers, random)?;
        self.thread(id).registers = registers;
        Ok(())
    }

    fn return_memory(&mut self, child: Tracee) {
        for parent in self.threads.values_mut().filter(|it| it.lent_to == Some(child)) {
            parent.lent_to = None;
            parent.waker.wake_by_ref();
        }
    }

    /// Ends the calling thread. The kernel does not report the end of the first thread of a process
    /// while others live, so in that case the tracer watches it become a zombie.
    ///
    /// ```c
    /// void exit(int status);
    /// ```
    pub fn sys_exit(&mut self, call: &Call) -> Result {
        if call.thread != call.process || self.process(call.process).threads.len() == 1 {
            return Ok(Outcome::Pass);
        }
        call.thread.resume(0)?;
        while !procfs::status(call.thread, "State").starts_with('Z') {
            std::thread::yield_now();
        }
        self.remove_thread(call.thread);
        self.wake_changed_futexes();
        Err(Failure::Gone)
    }

    fn remove_thread(&mut self, id: Tracee) {
        self.stalls.transactions.remove(&id);
        self.remove_from_tape(id);
        if let Some(thread) = self.threads.remove(&id) {
            self.alarms.remove(&(thread.alarm.unwrap_or_default(), id));
            self.process(thread.process).threads.remove(&id);
        }
    }

    /// Takes in all that an exit or a signal has done to other threads.
    pub fn settle(&mut self) -> io::Result<()> {
        self.changes.suspect_all();
        while let dying @ [_, ..] = &self.dying()[..] {
            while !dying.iter().all(|id| self.ended.contains_key(id)) {
                if let (id, Stop::Ended(status)) = step::wait(None)? {
                    self.ended.insert(id, status);
                }
            }
        }
        let ended = std::mem::take(&mut self.ended);
        self.status = self.status.or(ended.get(&self.first).copied());
        ended.keys().for_each(|id| self.remove_thread(*id));
        for id in ended.keys() {
            if let Some(process) = self.processes.remove(id) {
                process.timers.values().for_each(|timer| _ = self.timers.remove(timer));
                self.return_memory(*id);
                self.parents.wake_all();
            }
        }
        if !ended.is_empty() {
            self.wake_changed_futexes();
            self.drop_passed_sockets();
        }
        Vec::from_iter(self.processes.keys().copied())
            .into_iter()
            .try_for_each(|id| self.notice_signals(id))
    }

    /// A thread that has been killed is no longer stopped, and so answers no request.
    fn dying(&self) -> Vec<Tracee> {
        let has_ended = |id: &Tracee| self.ended.contains_key(id);
        let killed = self.threads.keys().filter(|id| id.blocked_signals().is_err());
        let empty = self.processes.iter().filter(|(_, it)| it.threads.iter().all(has_ended));
        killed.chain(empty.map(|(id, _)| id)).filter(|id| !has_ended(id)).copied().collect()
    }
}
