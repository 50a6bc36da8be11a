//! Injects and heals faults.
//!
//! | module | contents |
//! |---|---|
//! | `names` | resolves names such as `leader` to hosts |
//! | `shapes` | the links that a bridge or a ring cuts |

pub mod names;
mod shapes;

use super::client::Handle;
use super::host::protocol::Exit;
use super::network::switch::Rule;
use super::node::Node;
use super::node::instance::{Instance, Life};
use super::node::setup;
use super::run::Run;
use super::threads::{in_parallel, poll_until};
use super::validity;
use super::virtual_time::orders::Order;
use crate::disk::Model;
use crate::os::identity::Identity;
use aftermath_core::faults::{ClockEffect, ClusterEffect, Effect, Left, LinkEffect, StorageEffect};
use aftermath_core::hosts::{HostFault, HostPlace};
use aftermath_core::seed::{Draw, Seed};
use names::Hosts;
use rustix::process::Signal;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// A fault that has found its target.
pub struct Active<'r> {
    run: &'r Run,
    /// Its number in the plan.
    number: usize,
    fault: &'r HostFault,
    effect: Effect,
    /// The links that it hits.
    rules: Vec<Rule>,
    nodes: Vec<Target<'r>>,
    clients: Hosts,
    /// Its place, with the names of hosts.
    place: String,
    /// The hosts that it fails or cuts off.
    affected: Hosts,
    pub started: Instant,
}

struct Target<'r> {
    node: &'r Node,
    /// The processes that it had when the fault started.
    instance: Option<Arc<Instance>>,
    /// The syncs that faults of this kind had hit by then.
    syncs_before: u64,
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

/// Applies the faults that are on before the nodes start.
pub fn prepare(run: &Run) {
    let early = run.plan.faults.iter().enumerate();
    for (number, fault) in early.filter(|(_, fault)| fault.settings.effect().starts_with_run()) {
        let name = planned_place(&fault.place);
        for node in run.nodes.iter().filter(|node| node.name() == name || node.role.name == name) {
            match fault.settings.effect() {
                Effect::Cluster(ClusterEffect::LateStart) => _ = node.hold(),
                effect => node.set_traced_fault(number, Some(effect)),
            }
        }
    }
}

/// Starts faults of one kind at one instant. Those whose target does not exist are left out.
pub fn start<'r>(run: &'r Run, numbers: &[usize]) -> Result<Vec<Active<'r>>, String> {
    let mut all: Vec<Active> =
        numbers.iter().filter_map(|number| Active::aim(run, *number)).collect();
    let victims: Vec<Identity> = all.iter_mut().flat_map(Active::take_hold).collect();
    all.iter_mut().for_each(Active::begin);
    // Nothing slow comes between the targets: one that outlived the others could save their data.
    for active in all.iter().filter(|active| is_silent(active.effect)) {
        active.nodes.iter().for_each(|target| target.node.unplug());
    }
    victims.into_iter().for_each(|process| _ = process.signal(Signal::KILL));
    let targets =
        all.iter().flat_map(|active| active.nodes.iter().map(move |target| (active, target)));
    let hit = in_parallel(targets, |(active, target)| {
        active.hit(target).map_err(|error| active.error("inject", target.node, &error))
    });
    hit.into_iter().collect::<Result<(), String>>()?;
    all.iter().for_each(Active::sort_effects);
    all.iter().for_each(Active::hit_clients);
    Ok(all)
}

impl<'r> Active<'r> {
    fn aim(run: &'r Run, number: usize) -> Option<Active<'r>> {
        let fault = &run.plan.faults[number];
        let effect = fault.settings.effect();
        let describe = |hosts: &Hosts| names::describe(run, hosts);
        let mut rules = Vec::new();
        let mut hosts = Hosts::new();
        let affected = match (&fault.place, effect) {
            (HostPlace::Link { from, to, both_ways }, Effect::Link(effect)) => {
                let ends = names::resolve(run, number, [from, to])?;
                let affected = ends[names::affected_end(run, from, &ends)].clone();
                let [from, to] = ends;
                rules.push(Rule { from, to, both_ways: *both_ways, effect });
                affected
            }
            (HostPlace::Link { from, .. }, Effect::Cluster(shape)) => {
                let [nodes] = names::resolve(run, number, [from])?;
                let order = names::shuffled(run, &format!("fault {number}"), nodes);
                rules.extend(shapes::cuts(shape, &order).into_iter().map(|ends| {
                    let [from, to] = ends.map(Hosts::from_iter);
                    Rule { from, to, both_ways: true, effect: LinkEffect::Cut }
                }));
                Hosts::new()
            }
            (HostPlace::Host(name) | HostPlace::Marked(name), _) => {
                [hosts] = names::resolve(run, number, [std::slice::from_ref(name)])?;
                // An operator's command usually repairs, so its node's clients count as usual.
                if effect == Effect::Command { Hosts::new() } else { hosts.clone() }
            }
            (HostPlace::Link { .. }, _) => unreachable!("the plan has been validated"),
        };
        let links = rules
            .iter()
            .map(|rule| link(&describe(&rule.from), &describe(&rule.to), rule.both_ways));
        let place = links.reduce(|a, b| format!("{a} and {b}")).unwrap_or_else(|| describe(&hosts));
        let clients = hosts.split_off(&run.nodes.len());
        let target =
            |node: usize| Target { node: &run.nodes[node], instance: None, syncs_before: 0 };
        let nodes = hosts.into_iter().map(target).collect();
        let started = Instant::now();
        Some(Active { run, number, fault, effect, rules, nodes, clients, place, affected, started })
    }

    /// Does what takes time before the fault can start. Returns the processes to kill.
    fn take_hold(&mut self) -> Vec<Identity> {
        let mut victims = Vec::new();
        for target in &mut self.nodes {
            let node = target.node;
            if needs_all_files(self.effect) {
                validity::rely_on_disk(self.run, node);
            }
            target.syncs_before = syncs_hit(node, self.effect);
            target.instance = if keeps_down(self.effect) { node.hold() } else { node.running() };
            if let Some(instance) = target.instance.as_ref().filter(|_| kills(self.effect)) {
                instance.cpu_ns();
                victims.extend(instance.processes());
            }
        }
        victims
    }

    fn begin(&mut self) {
        let run = self.run;
        run.sample_peer_bytes();
        self.started = Instant::now();
        self.note_links("starts");
        run.network.add_rules(self.number, std::mem::take(&mut self.rules));
        let mut recorded = run.recorded.lock();
        for (nth, (client, slot)) in recorded.clients.iter_mut().zip(&run.clients).enumerate() {
            let hosts = [slot.node, run.nodes.len() + nth];
            client.is_affected |= hosts.iter().any(|host| self.affected.contains(host));
        }
        let at = run.ns(self.started);
        let struck = &mut recorded.faults[self.number];
        struck.at = Some(at);
        struck.until = at;
        struck.place = self.place.clone();
    }

    fn hit(&self, Target { node, instance, .. }: &Target) -> io::Result<()> {
        let report_if_up = |what| instance.iter().for_each(|_| self.report(node, what));
        match (self.effect, instance) {
            (Effect::Crash { closes_connections, leaves, .. }, _) => {
                if closes_connections {
                    node.kill()
                } else {
                    node.power_off()
                };
                report_if_up(if closes_connections { "was killed" } else { "was powered off" });
                self.leave_disk(node, leaves)?;
            }
            (Effect::Cluster(how), _) if kills(self.effect) => {
                node.kill();
                report_if_up("was killed");
                let pattern = self.fault.settings.file().unwrap_or("*");
                self.report(node, &node.disk.lock().damage(how, pattern, &mut self.draw(node))?);
                // It is right to stop at damaged data, which may be read at any later time.
                node.add_reason_to_exit(self.number);
            }
            (Effect::Terminate { .. }, Some(instance)) => instance.terminate(),
            (Effect::Pause { .. }, Some(instance)) => {
                instance.pause();
                self.report(node, "was paused");
            }
            (Effect::Clock(change), _) => {
                node.set_traced_fault(self.number, Some(self.effect));
                self.report(
                    node,
                    match change {
                        ClockEffect::Offset { by_ns: 1.. } | ClockEffect::Jump { by_ns: 1.. } => {
                            "had its clock ahead"
                        }
                        ClockEffect::Offset { .. } | ClockEffect::Jump { .. } => {
                            "had its clock behind"
                        }
                        ClockEffect::Drift { ppm: 1.. } => "had a fast clock",
                        ClockEffect::Drift { .. } => "had a slow clock",
                    },
                );
            }
            (Effect::Storage(_), _) => {
                if may_stop_server(self.effect) {
                    node.add_reason_to_exit(self.number);
                }
                node.set_traced_fault(self.number, Some(self.effect));
            }
            (Effect::Cluster(ClusterEffect::Full), _) => {
                node.add_reason_to_exit(self.number);
                node.disk.lock().fill(true)?;
                self.report(node, "had a full disk");
            }
            (Effect::Cluster(ClusterEffect::LateStart), _) => self.report(node, "had not started"),
            _ => {}
        }
        Ok(())
    }

    /// Takes from the disk of a killed node what the crash does not leave.
    fn leave_disk(&self, node: &Node, leaves: Left) -> io::Result<()> {
        let tears = node.tearing_faults();
        let disk = node.disk.lock();
        if leaves == Left::Nothing {
            disk.wipe()?.then(|| self.report(node, "lost its disk"));
        } else if leaves == Left::Synced || !tears.is_empty() {
            let model = if tears.is_empty() { Model::Ext4 } else { Model::Harsh };
            let changed = disk.lose_power(model, &mut self.draw(node))?;
            let what = match &changed[..] {
                [] => "had nothing unsynced".to_string(),
                [file] => format!("lost unsynced changes to {}", file.display()),
                [file, more @ ..] => {
                    format!("lost unsynced changes to {} and {} more", file.display(), more.len())
                }
            };
            self.report(node, &what);
            let faults = &mut self.run.recorded.lock().faults;
            tears.into_iter().for_each(|tear| {
                faults[tear].effects.push(format!("applied to a crash of {}", node.name()))
            });
        }
        Ok(())
    }

    /// The nodes are hit side by side, and listed in their order.
    fn sort_effects(&self) {
        self.run.recorded.lock().faults[self.number].effects.sort_by_key(|effect| {
            self.run.nodes.iter().position(|node| effect.split(' ').next() == Some(node.name()))
        });
    }

    fn handles(&self) -> impl Iterator<Item = &Handle> {
        self.clients.iter().map(|host| &*self.run.clients[host - self.run.nodes.len()].handle)
    }

    fn hit_clients(&self) {
        let is_pause = matches!(self.effect, Effect::Pause { .. });
        self.handles()
            .for_each(|client| client.hold(if is_pause { Signal::STOP } else { Signal::KILL }));
        if !self.clients.is_empty() {
            let names = names::describe(self.run, &self.clients);
            let effect = format!("{} {names}", if is_pause { "paused" } else { "killed" });
            self.run.recorded.lock().faults[self.number].effects.push(effect);
        }
    }

    /// Does the part of the fault that takes time: a graceful stop, or an operator's command.
    pub fn complete(&self) -> Result<(), String> {
        let results = in_parallel(&self.nodes, |Target { node, instance, .. }| {
            match (self.effect, instance) {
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
                let number = self.number + 1;
                let log = node.host.settled_log_ending();
                return Err(format!(
                    "the command of fault {number} {exit} on {}; {log}",
                    node.name()
                ));
            }
        }
        Ok(())
    }

    pub fn heal(self) -> Result<(), String> {
        let frames = self.run.network.remove_rules(self.number);
        self.note_links("heals");
        let is_slow = matches!(self.effect, Effect::Link(LinkEffect::Slow { .. }));
        let verb = if is_slow { "delayed" } else { "dropped" };
        self.handles().for_each(Handle::release);
        for target in &self.nodes {
            self.heal_node(target).map_err(|error| self.error("heal", target.node, &error))?;
        }
        {
            let struck = &mut self.run.recorded.lock().faults[self.number];
            struck.effects.extend((frames > 0).then(|| format!("packets {verb}: {frames}")));
            struck.until = self.run.now_ns();
        }
        let started = in_parallel(&self.nodes, |Target { node, .. }| match self.effect {
            Effect::Cluster(ClusterEffect::LateStart) => setup::join(node),
            Effect::Crash { leaves: Left::Nothing, .. } => setup::flush_when_ready(node),
            _ => Ok(()),
        });
        started.into_iter().collect()
    }

    fn heal_node(&self, Target { node, instance, syncs_before }: &Target) -> io::Result<()> {
        match self.effect {
            Effect::Pause { .. } => instance.iter().for_each(|instance| instance.resume()),
            Effect::Clock(_) | Effect::Storage(_) => node.set_traced_fault(self.number, None),
            Effect::Cluster(ClusterEffect::Full) => node.disk.lock().fill(false)?,
            Effect::Cluster(ClusterEffect::LateStart) => node.release()?,
            effect if keeps_down(effect) => node.release()?,
            _ => {}
        }
        if let hit @ 1.. = syncs_hit(node, self.effect) - syncs_before {
            let how = if may_stop_server(self.effect) { "failed" } else { "delayed" };
            self.report(node, &format!("had syncs {how}: {hit}"));
        }
        if may_stop_server(self.effect) { node.revive(self.number) } else { Ok(()) }
    }

    /// Whether it is over once it is complete, whatever its duration.
    pub fn is_momentary(&self) -> bool {
        self.effect == Effect::Command
    }

    /// A fault of links has no node of its own, so the first one's log has it, for the merged log.
    fn note_links(&self, what: &str) {
        if self.run.spec.deterministic && matches!(self.fault.place, HostPlace::Link { .. }) {
            let name = self.fault.settings.entry().name;
            self.run.nodes[0].host.log.note(&format!("{name} of {} {what}", self.place));
        }
    }

    fn draw(&self, node: &Node) -> Draw {
        Seed(self.run.plan.seed).stream(&format!("fault {}/disk of {}", self.number, node.name()))
    }

    fn error(&self, action: &str, node: &Node, error: &io::Error) -> String {
        format!(
            "cannot {action} `{}` on {}: {error}",
            self.fault.settings.entry().name,
            node.name()
        )
    }

    fn report(&self, node: &Node, what: &str) {
        let text = format!("{} {what}", node.name());
        node.host.log.note(&format!("{:.3} s: {text}", self.run.now_ns() as f64 / 1e9));
        self.run.recorded.lock().faults[self.number].effects.push(text);
    }
}

/// The syncs of a node that faults with this effect have hit so far.
fn syncs_hit(node: &Node, effect: Effect) -> u64 {
    let host = node.host.number;
    let (order, count): (_, fn(&Life) -> &AtomicU64) = match effect {
        Effect::Storage(StorageEffect::Slow { .. }) => {
            (Order::DelayedSyncs(host), |life| &life.delayed_syncs)
        }
        Effect::Storage(StorageEffect::Refuse { .. }) => {
            (Order::FailedSyncs(host), |life| &life.failed_syncs)
        }
        _ => return 0,
    };
    if node.host.config.is_simulated {
        return order.give();
    }
    node.lives().iter().map(|life| count(life).load(Ordering::SeqCst)).sum()
}

fn kills(effect: Effect) -> bool {
    use ClusterEffect::{Corrupt, Truncate};
    matches!(effect, Effect::Crash { .. } | Effect::Cluster(Corrupt { .. } | Truncate { .. }))
}

fn is_silent(effect: Effect) -> bool {
    matches!(effect, Effect::Crash { closes_connections: false, .. })
}

fn keeps_down(effect: Effect) -> bool {
    kills(effect) || matches!(effect, Effect::Terminate { .. })
}

/// Whether a correct server may exit because of it. It is then started again at the healing.
fn may_stop_server(effect: Effect) -> bool {
    matches!(
        effect,
        Effect::Storage(StorageEffect::Refuse { .. }) | Effect::Cluster(ClusterEffect::Full)
    )
}

/// Whether it tests nothing if the node keeps its data outside its disk.
fn needs_all_files(effect: Effect) -> bool {
    matches!(
        effect,
        Effect::Crash { leaves: Left::Synced | Left::Nothing, .. }
            | Effect::Storage(_)
            | Effect::Cluster(ClusterEffect::Full)
    )
}
