//! Injects and heals one fault.

use super::instance::Instance;
use super::node::Node;
use super::protocol::Exit;
use super::run::Run;
use super::switch::Rule;
use super::sync::{in_parallel, poll_until};
use super::targets::{self, Nodes};
use aftermath_core::faults::{Effect, Left, LinkEffect};
use aftermath_core::hosts::{HostFault, HostPlace};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A fault that has started.
pub struct Active<'r> {
    run: &'r Run,
    /// Its number in the plan.
    number: usize,
    fault: &'r HostFault,
    /// The nodes that it hit, each with the processes that it had then.
    nodes: Vec<(&'r Node, Option<Arc<Instance>>)>,
    pub started: Instant,
}

/// What the start of a fault did to one node.
struct Hit<'r> {
    node: &'r Node,
    instance: Option<Arc<Instance>>,
    effects: Vec<&'static str>,
}

/// The place of a fault as the scenario names it.
pub fn planned_place(place: &HostPlace) -> String {
    match place {
        HostPlace::Host(name) | HostPlace::Marked(name) => name.clone(),
        HostPlace::Link { from, to, both_ways } => {
            link(&from.join(", "), &to.join(", "), *both_ways)
        }
    }
}

fn link(from: &str, to: &str, both_ways: bool) -> String {
    format!("{from} {} {to}", if both_ways { "<->" } else { "->" })
}

impl<'r> Active<'r> {
    /// Starts a fault; `None` if its target does not exist.
    pub fn start(run: &'r Run, number: usize) -> Result<Option<Active<'r>>, String> {
        let fault = &run.plan.faults[number];
        let mut active = Active { run, number, fault, nodes: Vec::new(), started: Instant::now() };
        match (&fault.place, fault.settings.effect()) {
            (HostPlace::Link { from, to, both_ways }, Effect::Link(effect)) => {
                let Some(ends) = targets::ends(run, from, to) else { return Ok(None) };
                let [a, b] = ends.each_ref().map(|end| targets::describe(run, end));
                active.begin(link(&a, &b, *both_ways), &ends[targets::affected_end(from, &ends)]);
                let [from, to] = ends;
                let rule = Rule { from, to, both_ways: *both_ways, effect };
                run.network.with_switch(|switch| switch.add_rule(number, rule));
            }
            (HostPlace::Host(name) | HostPlace::Marked(name), effect) => {
                let Some(nodes) = targets::nodes(run, name) else { return Ok(None) };
                // An operator's command usually repairs, so its node's clients count as usual.
                let affected = if effect == Effect::Command { &Nodes::new() } else { &nodes };
                active.begin(targets::describe(run, &nodes), affected);
                // All at once: a node that outlived the others could still save their data.
                let hits = in_parallel(&nodes, |node| active.hit(&run.nodes[*node]));
                for hit in hits {
                    let Hit { node, instance, effects } = hit?;
                    effects.into_iter().for_each(|what| active.report(node, what));
                    active.nodes.push((node, instance));
                }
            }
            (HostPlace::Link { .. }, _) => unreachable!("the plan has been validated"),
        }
        Ok(Some(active))
    }

    fn begin(&mut self, place: String, affected: &Nodes) {
        self.run.sample_peer_bytes();
        self.started = Instant::now();
        let at = self.run.ns(self.started);
        let mut recorded = self.run.recorded.lock();
        for (client, slot) in recorded.clients.iter_mut().zip(&self.run.clients) {
            client.is_affected |= affected.contains(&slot.node);
        }
        let struck = &mut recorded.faults[self.number];
        (struck.at, struck.until, struck.place) = (Some(at), at, place);
    }

    fn hit(&self, node: &'r Node) -> Result<Hit<'r>, String> {
        let effect = self.fault.settings.effect();
        let instance = if keeps_down(effect) { node.hold() } else { node.running() };
        let mut effects = Vec::new();
        match (effect, &instance) {
            (Effect::Crash { closes_connections, leaves, .. }, _) => {
                if closes_connections && node.kill() {
                    effects.push("was killed");
                } else if !closes_connections && node.power_off() {
                    effects.push("was powered off");
                }
                let cannot_wipe =
                    |error| format!("cannot wipe the disk of {}: {error}", node.name());
                if leaves == Left::Nothing && node.wipe().map_err(cannot_wipe)? {
                    effects.push("lost its disk");
                }
            }
            (Effect::Terminate { .. }, Some(instance)) => instance.terminate(),
            (Effect::Pause { .. }, Some(instance)) => {
                instance.pause();
                effects.push("was paused");
            }
            _ => {}
        }
        Ok(Hit { node, instance, effects })
    }

    /// Does the part of the fault that takes time: a graceful stop, or an operator's command.
    pub fn complete(&self) -> Result<(), String> {
        let results = in_parallel(&self.nodes, |(node, instance)| {
            match (self.fault.settings.effect(), instance) {
                (Effect::Terminate { grace_ns }, _) => {
                    self.wait_for_stop(node, instance.as_deref(), Duration::from_nanos(grace_ns));
                    Ok(())
                }
                (Effect::Command, Some(instance)) => self.run_command(node, instance),
                _ => Ok(()),
            }
        });
        results.into_iter().collect()
    }

    fn wait_for_stop(&self, node: &Node, instance: Option<&Instance>, grace: Duration) {
        let ended = instance.map(|up| poll_until(self.started + grace, || up.end()).is_some());
        node.kill();
        match ended {
            Some(true) => self.report(node, "stopped after SIGTERM"),
            Some(false) => self.report(node, &format!("was killed {grace:?} after SIGTERM")),
            None => {}
        }
    }

    fn run_command(&self, node: &Node, instance: &Instance) -> Result<(), String> {
        let script = self.fault.settings.command().unwrap_or_default();
        match instance.run_command(self.number, script, node.ready_within()) {
            Exit::SUCCESS => self.report(node, "ran the command"),
            // The command may well have stopped the node.
            Exit::NodeDown => self.report(node, "went down while it ran the command"),
            exit => {
                let (number, log) = (self.number + 1, node.host.settled_log_ending());
                return Err(format!(
                    "the command of fault {number} {exit} on {}; {log}",
                    node.name()
                ));
            }
        }
        Ok(())
    }

    pub fn heal(self) -> Result<(), String> {
        let effect = self.fault.settings.effect();
        if let Effect::Link(link) = effect {
            let frames = self.run.network.with_switch(|switch| switch.remove_rule(self.number));
            let verb = if matches!(link, LinkEffect::Slow { .. }) { "delayed" } else { "dropped" };
            let effects = &mut self.run.recorded.lock().faults[self.number].effects;
            effects.extend((frames > 0).then(|| format!("packets {verb}: {frames}")));
        }
        for (node, instance) in &self.nodes {
            if keeps_down(effect) {
                node.release()
                    .map_err(|error| format!("cannot restart {}: {error}", node.name()))?;
            } else if let (Effect::Pause { .. }, Some(instance)) = (effect, instance) {
                instance.resume();
            }
        }
        self.run.recorded.lock().faults[self.number].until = self.run.now_ns();
        Ok(())
    }

    /// Whether it is over once it is complete, whatever its duration.
    pub fn is_momentary(&self) -> bool {
        self.fault.settings.effect() == Effect::Command
    }

    fn report(&self, node: &Node, what: &str) {
        let text = format!("{} {what}", node.name());
        node.host.log.note(&format!("{:.3} s: {text}", self.run.now_ns() as f64 / 1e9));
        self.run.recorded.lock().faults[self.number].effects.push(text);
    }
}

fn keeps_down(effect: Effect) -> bool {
    matches!(effect, Effect::Crash { .. } | Effect::Terminate { .. })
}
