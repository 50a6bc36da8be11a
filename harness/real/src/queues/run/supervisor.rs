//! Restarts a consumer that exits after a fault, and reports processes that do not come back.

use super::World;
use super::drain::SECOND;
use super::fault::Part;
use crate::queues::engine::Engine;
use aftermath_core::hosts::{Exit, HostEnd};
use std::io;

/// The delay before a restart, ns. It doubles with each exit in a row, four times at most.
const RESTART_DELAY: u64 = SECOND / 10;
/// A crash loop has at least this many exits.
const CRASH_LOOP_EXITS: u32 = 5;

/// Instants are ns since the start of the run.
#[derive(Default)]
pub struct Supervisor {
    /// Exits of the consumer since the last fault and the last new output.
    exits: u32,
    first_exit: u64,
    /// Whether the consumer has exited with success after its last output.
    pub is_finished: bool,
    restart_at: u64,
    /// Since when each process has had the chance to become ready.
    engine_since: u64,
    consumer_since: u64,
}

impl Supervisor {
    pub fn progress(&mut self) {
        self.exits = 0;
    }

    /// Whether the consumer has exited again after a restart. One exit may be a late reaction to
    /// the fault.
    pub fn suspects_crash_loop(&self) -> bool {
        self.exits > 1
    }
}

impl<E: Engine> World<'_, E> {
    /// # Errors
    /// If the built-in consumer fails, which says nothing about the engine.
    pub(super) async fn supervise(&mut self) -> io::Result<()> {
        match self.processes.attend().await {
            Some((Part::Consumer, exit, how)) => {
                self.read_outputs(true).await?;
                self.consumer_exited(exit, &how)?;
            }
            Some((Part::Engine, exit, how)) => self.fail(Part::Engine, exit, how)?,
            None => {}
        }
        let now = self.now();
        let mut active = self.faults.iter().filter(|fault| fault.is_on()).peekable();
        let is_healed = active.peek().is_none();
        let is_killed = active.any(|fault| fault.action.kills() == Some(Part::Consumer));
        let supervisor = &mut self.supervisor;
        let processes = &mut self.processes;
        if !is_healed || processes.is_ready {
            supervisor.engine_since = now;
        }
        if !is_healed || !processes.is_ready {
            supervisor.consumer_since = now;
            supervisor.exits = 0;
        }
        if !processes.has_consumer() || processes.has_consumer_connected() {
            supervisor.consumer_since = now;
        }
        let is_due = now >= supervisor.restart_at && self.ended.is_empty();
        if !processes.has_consumer() && !is_killed && is_due {
            processes.start_consumer()?;
        }
        let since = [supervisor.engine_since, supervisor.consumer_since];
        for (part, since) in [Part::Engine, Part::Consumer].into_iter().zip(since) {
            if now - since >= self.timeouts.start {
                let why = self.processes.not_ready(part, self.timeouts.start);
                self.fail(part, Exit::Hang, format!("hangs after its restart: it {why}"))?;
            }
        }
        Ok(())
    }

    fn consumer_exited(&mut self, exit: Exit, how: &str) -> io::Result<()> {
        let now = self.now();
        let is_complete = (0..self.plan.inputs.len() as u64)
            .all(|id| self.written.contains(&id) || self.baseline.filtered.contains(&id));
        if is_complete && exit == Exit::Success && self.processes.has_custom_consumer() {
            self.supervisor =
                Supervisor { is_finished: true, restart_at: u64::MAX, ..Supervisor::default() };
            return Ok(());
        }
        let is_after_fault = self.faults.iter().any(|fault| fault.injected.at.is_some());
        if !is_after_fault || !self.processes.has_custom_consumer() {
            return self.fail(Part::Consumer, exit, how.to_string());
        }
        let supervisor = &mut self.supervisor;
        if supervisor.exits == 0 {
            supervisor.first_exit = now;
        }
        supervisor.restart_at = now + (RESTART_DELAY << supervisor.exits.min(4));
        supervisor.exits += 1;
        let exits = supervisor.exits;
        let length = now - supervisor.first_exit;
        if let Some(fault) = self.faults.iter_mut().max_by_key(|fault| fault.injected.at) {
            fault.consumer_exits += 1;
        }
        if exits >= CRASH_LOOP_EXITS && length >= self.timeouts.crash_loop {
            let why =
                format!("failed {exits} restarts in {} s, and finally {how}", length / SECOND);
            return self.fail(Part::Consumer, exit, why);
        }
        Ok(())
    }

    fn fail(&mut self, part: Part, exit: Exit, why: String) -> io::Result<()> {
        if part == Part::Consumer && !self.processes.has_custom_consumer() {
            return Err(io::Error::other(format!("{} {why}", self.processes.party(part))));
        }
        self.ended.push(HostEnd { at: self.now(), host: part.name().to_string(), exit, why });
        Ok(())
    }
}
