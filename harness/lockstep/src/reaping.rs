//! Ends hosts so that the CPU time of their processes counts for the command, as `time` shows it.
//!
//! The time of a process reaches its parent only if the parent waits for it. When the agent of a
//! host dies, the kernel kills the rest of its PID namespace, and discards those processes without
//! a wait. But it does wait for those that are zombies already. So the tracer kills the processes
//! of a host just before their agent, while nothing else runs. The same holds for process 1 of a
//! container.

use crate::call::{Call, Failure, Outcome, Result};
use crate::thread::{Containment, Origin, Process};
use crate::world::World;
use aftermath_interpose::trace::step::{self, Tracee};
use libc::{SIGKILL, SYS_kill};
use rustix::process::{Pid, Signal, kill_process};
use std::{fs, io};

impl World {
    /// Ends the calling process. If that is an agent or process 1 of a container, the others end first.
    ///
    /// ```c
    /// void exit_group(int status);
    /// ```
    pub fn sys_exit_group(&mut self, call: &Call) -> Result {
        let Process { origin, containment, host, .. } = self.processes[&call.process];
        if origin == Origin::Agent {
            self.empty_host(call.process).map_err(Failure::untraceable)?;
        } else if containment == Containment::First {
            self.kill_in_container(host, Containment::Inside).map_err(Failure::untraceable)?;
        }
        Ok(Outcome::Pass)
    }

    /// Ends the processes of a host if this call of the controller is about to kill its agent.
    pub fn empty_host_before_kill(&mut self, call: &Call) -> io::Result<()> {
        let pid = call.int(0);
        let sig = call.int(1);

        // Only outside the hosts does a process id mean the same as to the tracer.
        if call.number == SYS_kill && sig == SIGKILL && call.host.is_none() {
            let agent = self.agents().into_iter().find(|agent| agent.id() == pid);
            agent.map_or(Ok(()), |agent| self.empty_host(agent))?;
        }
        Ok(())
    }

    /// Kills all that is left at the end of a run, and waits for it.
    pub fn end_all_processes(&mut self) -> io::Result<()> {
        for agent in self.agents() {
            self.empty_host(agent)?;
        }
        let remaining: Vec<Tracee> = self.processes.keys().copied().collect();
        self.kill_all(&remaining)?;
        // The tracer is now the parent of all zombies. The wait fails when none is left.
        while step::wait(None).is_ok() {}
        Ok(())
    }

    fn agents(&self) -> Vec<Tracee> {
        let agents = self.processes.iter().filter(|(_, process)| process.origin == Origin::Agent);
        agents.map(|(id, _)| *id).collect()
    }

    /// Kills the processes that would die with an agent.
    fn empty_host(&mut self, agent: Tracee) -> io::Result<()> {
        let host = self.processes.get(&agent).and_then(|process| process.host);
        self.kill_in_container(host, Containment::Inside)?;
        self.kill_in_container(host, Containment::First)?;
        let namespace = |id: Tracee| fs::read_link(id.file("ns/pid")).ok();
        let Some(own) = namespace(agent) else { return Ok(()) };
        let others = self.processes.keys().copied().filter(|id| *id != agent);
        let members: Vec<Tracee> =
            others.filter(|id| namespace(*id).as_ref() == Some(&own)).collect();
        self.kill_all(&members)
    }

    fn kill_in_container(&mut self, host: Option<usize>, which: Containment) -> io::Result<()> {
        let chosen =
            self.processes.iter().filter(|(_, it)| (it.host, it.containment) == (host, which));
        match &Vec::from_iter(chosen.map(|(id, _)| *id))[..] {
            [] => Ok(()),
            members => self.kill_all(members),
        }
    }

    fn kill_all(&mut self, processes: &[Tracee]) -> io::Result<()> {
        for pid in processes.iter().filter_map(|id| Pid::from_raw(id.id())) {
            kill_process(pid, Signal::KILL)?;
        }
        self.settle()
    }
}
