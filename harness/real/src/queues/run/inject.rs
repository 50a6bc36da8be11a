//! Injects and heals the faults of a run, and records their effects.

use super::World;
use super::fault::{Action, Link, Part, State};
use crate::queues::engine::{Client, Engine};
use crate::queues::source::Source;
use aftermath_core::claims::Claims;
use rustix::process::Signal;
use std::io;

/// A consumer that is paused for this long is replaced by another one, ns.
const REPLACED: u64 = 300_000_000;

impl<E: Engine> World<'_, E> {
    /// Lets a fault begin or end, if it is time.
    pub(super) async fn turn(&mut self, number: usize, source: &Source<'_>) -> io::Result<()> {
        let now = self.now();
        let before = number.checked_sub(1).and_then(|before| self.faults[before].injected.at);
        let fault = &mut self.faults[number];
        match fault.state {
            State::Waiting if fault.begins(now, before) => self.begin(number, source).await,
            State::On(until) if until <= now => self.end(number, source).await,
            State::On(_) if fault.replaces(now, REPLACED) => {
                fault.is_replaced = true;
                self.processes.start_consumer()
            }
            State::Returning if self.processes.is_ready => {
                fault.state = State::Over;
                fault.injected.until = now;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    async fn begin(&mut self, number: usize, source: &Source<'_>) -> io::Result<()> {
        let action = self.faults[number].action;
        let target = action.part().and_then(|part| self.processes.process_of(part));
        let stop = || target.into_iter().for_each(|process| process.signal_family(Signal::STOP));
        if action.part() == Some(Part::Consumer) {
            // At once, so that the messages in its hands can be counted. First, the engine answers
            // to its last request.
            stop();
            self.count().await;
        }
        let effects = self.under_way(action, source).await?;
        let now = self.now();
        let last_due = self.plan.inputs.last().map_or(0, |input| input.due);
        let hits = action.link().map_or(0, |link| self.processes.proxy(link).hits());
        let fault = &mut self.faults[number];
        fault.begin(now, last_due);
        fault.injected.effects = effects;
        fault.process = target;
        fault.unconfirmed = source.failed();
        fault.hits = hits;
        match action {
            Action::Kill(Part::Engine) => self.processes.kill_engine(),
            Action::CutPower => self.processes.cut_power()?,
            Action::Kill(Part::Consumer) => self.processes.kill_consumer(),
            Action::Pause(_) => stop(),
            Action::Reset(_) | Action::Hold(..) => {}
        }
        self.connect().await?;
        if let Action::Reset(link) = action {
            self.processes.proxy(link).reset();
        }
        Ok(())
    }

    async fn end(&mut self, number: usize, source: &Source<'_>) -> io::Result<()> {
        let action = self.faults[number].action;
        // Bytes that were held back matter if there is a message among them.
        let held = match action {
            Action::Hold(..) => self.under_way(action, source).await?,
            Action::Kill(_) | Action::CutPower | Action::Pause(_) | Action::Reset(_) => Vec::new(),
        };
        let now = self.now();
        let fault = &mut self.faults[number];
        fault.state = State::Over;
        fault.injected.until = now;
        // Another kill may still be on. Then the process starts at its end.
        let is_down = self.faults.iter().any(|fault| {
            fault.is_on() && action.kills().is_some() && fault.action.kills() == action.kills()
        });
        let fault = &mut self.faults[number];
        match action {
            Action::Kill(_) | Action::CutPower if is_down => {}
            Action::Kill(Part::Engine) | Action::CutPower => {
                fault.state = State::Returning;
                self.processes.start_engine()?;
            }
            Action::Kill(Part::Consumer) => self.processes.start_consumer()?,
            Action::Pause(_) => {
                fault.process.into_iter().for_each(|process| process.signal_family(Signal::CONT));
            }
            Action::Hold(link, _) | Action::Reset(link) => {
                let hits = self.processes.proxy(link).hits() - fault.hits;
                let is_hit = hits > 0 && !(held.is_empty() && fault.injected.effects.is_empty());
                let what = if action == Action::Reset(link) {
                    "connections broken"
                } else {
                    "requests and answers held back"
                };
                fault.injected.effects.extend(is_hit.then(|| format!("{what}: {hits}")));
            }
        }
        Ok(())
    }

    /// Connections are as the engine and all faults together allow.
    pub(super) async fn connect(&mut self) -> io::Result<()> {
        let on = || self.faults.iter().filter(|fault| fault.is_on()).map(|fault| fault.action);
        let is_ready = self.processes.is_ready;
        let links = [Link::Source, Link::Consumer];
        let open = links.map(|link| is_ready && !on().any(|action| action == Action::Reset(link)));
        for link in links {
            let ways = on().filter_map(|action| match action {
                Action::Hold(own, ways) => (own == link).then_some(ways),
                Action::Kill(_) | Action::CutPower | Action::Pause(_) | Action::Reset(_) => None,
            });
            let held = ways.fold([false; 2], |a, b| [a[0] || b[0], a[1] || b[1]]);
            self.processes.proxy(link).hold(held);
        }
        self.processes.set_open(open).await
    }

    /// The messages that a fault hits: between the source and the engine, in the engine, or in the
    /// hands of the consumer.
    async fn under_way(&mut self, action: Action, source: &Source<'_>) -> io::Result<Vec<String>> {
        let count = self.count().await.unwrap_or_default();
        self.read_outputs(true).await?;
        // Each message that was sent again may be there twice, and is written once or twice.
        let copies = if self.claim == Claims::ExactlyOnce { source.failed() } else { 0 };
        let written = self.outputs.len() as u64 + self.never_written + copies;
        let unwritten = count.acknowledged.saturating_sub(written);
        if action == Action::Kill(Part::Consumer) {
            self.never_written += unwritten;
        }
        let (in_engine, with_source, with_consumer) = match action {
            Action::Kill(Part::Engine) | Action::CutPower | Action::Pause(Part::Engine) => {
                (true, true, true)
            }
            Action::Kill(Part::Consumer) | Action::Pause(Part::Consumer) => (false, false, true),
            Action::Reset(link) | Action::Hold(link, _) => {
                (false, link == Link::Source, link == Link::Consumer)
            }
        };
        // Outputs that go into the engine are also lost with it, or with the connection to it.
        let is_consumer = action.part() == Some(Part::Consumer)
            || (with_consumer && !self.engine_rows.is_empty());
        // Where they are is not known if the engine does not tell.
        let somewhere = if E::Client::COUNTS { 0 } else { self.missing(source) as u64 };
        let is_there = in_engine || with_consumer;
        let all = [
            (is_there, somewhere, "sent and not written"),
            (with_source, source.unconfirmed(), "sent and not confirmed"),
            (in_engine, count.waiting, "waiting in the engine"),
            (with_consumer, count.taken, "taken and not acknowledged"),
            (is_consumer, unwritten, "acknowledged and not written"),
        ];
        let hit = all.into_iter().filter(|(is_hit, number, _)| *is_hit && *number > 0);
        Ok(hit.map(|(_, number, what)| format!("{number} {what}")).collect())
    }
}
