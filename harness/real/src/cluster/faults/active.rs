//! Takes a fault from its injection to its healing, and records what it did. This file has the
//! order of the steps and all that the families share.

use super::disk::Loss;
use super::family::Family;
use super::link::LinkFault;
use super::names::{self, Hosts};
use super::needs::Outage;
use super::process::ProcessFault;
use super::target::Target;
use super::{action, disk, link};
use crate::cluster::client::Handle;
use crate::cluster::network::switch::Rule;
use crate::cluster::node::Node;
use crate::cluster::run::Run;
use crate::cluster::sandbox::disk_copies;
use crate::cluster::threads::in_parallel;
use crate::cluster::validity;
use crate::error::{Error, Result};
use crate::os::identity::Identity;
use aftermath_core::hosts::{HostFault, HostPlace, LeftOut};
use rustix::process::Signal;
use std::time::Instant;

/// A fault whose names have been resolved to hosts, until it is healed.
pub struct Active<'r> {
    run: &'r Run,
    /// The number of the fault in the plan.
    number: usize,
    /// The number of the first of the faults that start together with it.
    group: usize,
    family: Family,
    /// The nodes that the fault hits. A fault of links has none.
    targets: Vec<Target<'r>>,
    /// The clients that the fault hits, by their numbers as hosts.
    clients: Hosts,
    /// The rules of a fault of links, until the switch takes them over.
    rules: Vec<Rule>,
    /// The place of the fault with the names of hosts, such as "n2" for `leader`.
    place: String,
    /// The hosts that the fault fails or cuts off. Their clients are marked as affected.
    affected: Hosts,
    pub started: Instant,
}

/// Injects the faults with these numbers at one instant. A fault whose target does not exist is
/// left out, and so is an optional fault whose target is down.
///
/// The faults of a group usually kill all nodes of a role. A node that outlived the others by a few
/// milliseconds could save their data and hide a loss. So the slow work comes before or after the
/// kills, and never between them:
///
/// ```text
///  slow: resolve the names, and list the processes of each node
///  fast: record the start, add the rules, unplug the nodes, send SIGKILL to all processes
///  slow: for all nodes in parallel, wait for the exits and change the disk
/// ```
pub fn inject<'r>(run: &'r Run, numbers: &[usize]) -> Result<Vec<Active<'r>>> {
    let mut faults = Vec::new();
    for number in numbers {
        let left_out = match Active::resolve(run, *number, numbers[0]) {
            None => LeftOut::NoTarget,
            Some(fault) if fault.is_needless() => LeftOut::TargetDown,
            Some(fault) => {
                faults.push(fault);
                continue;
            }
        };
        run.recorded.lock().faults[*number].left_out = Some(left_out);
    }
    let mut doomed = Vec::new();
    for fault in &mut faults {
        doomed.extend(fault.take_hold());
    }

    for fault in &mut faults {
        fault.begin();
    }
    for fault in faults.iter().filter(|fault| fault.family.outage() == Outage::PoweredOff) {
        for target in &fault.targets {
            target.node.unplug();
        }
    }
    for process in doomed {
        process.signal(Signal::KILL);
    }
    if let Some(fault) = faults.first() {
        disk_copies::before_fault(&run.spec, fault.group)?;
    }

    let targets =
        faults.iter().flat_map(|fault| fault.targets.iter().map(|target| (fault.family, target)));
    let results = in_parallel(targets, |(family, target)| {
        family.inject(target).map_err(|error| cannot("inject", target, error))
    });
    results.into_iter().collect::<Result<()>>()?;
    for fault in &faults {
        fault.sort_effects();
    }
    for fault in &faults {
        fault.hit_clients();
    }
    Ok(faults)
}

impl<'r> Active<'r> {
    /// Finds the hosts or the links of a fault; `None` if one of its names stands for no host.
    fn resolve(run: &'r Run, number: usize, group: usize) -> Option<Active<'r>> {
        let planned = &run.plan.faults[number];
        let family = Family::of(planned);
        let mut hosts = Hosts::new();
        let mut rules = Vec::new();
        let place;
        let affected;
        if let Some(fault) = family.link() {
            let links = link::resolve(fault, run, number)?;
            place = match fault {
                LinkFault::Redeliver { .. } => "the inputs".to_string(),
                LinkFault::Cut
                | LinkFault::Slow { .. }
                | LinkFault::Lose { .. }
                | LinkFault::Split(_) => link::describe_rules(run, &links.rules),
            };
            rules = links.rules;
            affected = links.cut_off;
        } else if run.spec.action_of(&planned.settings).is_some() {
            // An action finds its node in `complete`, so that a missing leader delays no other fault.
            place = String::new();
            affected = Hosts::new();
        } else {
            let (HostPlace::Host(name) | HostPlace::Marked(name)) = &planned.place else {
                unreachable!("the plan has been validated")
            };
            [hosts] = names::resolve(run, number, [std::slice::from_ref(name)])?;
            place = names::describe(run, &hosts);
            // Such a fault leaves its node running, so the node's clients count as usual.
            affected = if is_momentary(planned) { Hosts::new() } else { hosts.clone() };
        }
        let clients = hosts.split_off(&run.nodes.len());
        // The peer of a step may turn out to be a client.
        if !clients.is_empty() && !can_hit_client(family) {
            return None;
        }
        let targets = (hosts.into_iter().map(|node| &run.nodes[node]))
            .map(|node| Target { run, fault: number, node, instance: None, syncs_before: 0 })
            .collect();
        let started = Instant::now();
        Some(Active {
            run,
            number,
            group,
            family,
            targets,
            clients,
            rules,
            place,
            affected,
            started,
        })
    }

    /// Whether the fault is optional, and all that it would hit is already down.
    fn is_needless(&self) -> bool {
        let planned = &self.run.plan.faults[self.number];
        // These faults have had their effect before they are injected.
        let is_under_way =
            planned.settings.effect().starts_with_run() || matches!(self.family, Family::Call(_));
        planned.is_optional
            && !is_under_way
            && self.clients.is_empty()
            && !self.targets.is_empty()
            && self.targets.iter().all(|target| target.node.running().is_none())
    }

    /// Notes the state of each target, and keeps its supervisor from restarting it if the fault
    /// takes it down. Returns the processes to kill.
    fn take_hold(&mut self) -> Vec<Identity> {
        let outage = self.family.outage();
        let mut doomed = Vec::new();
        for target in &mut self.targets {
            let node = target.node;
            if self.family.needs().data_on_disk {
                let fills = self.family.needs().resizable_disk;
                let reach =
                    if fills { validity::Reach::OwnFolders } else { validity::Reach::Layer };
                validity::rely_on_disk(self.run, node, reach);
            }
            if let Family::Disk(fault) = self.family {
                target.syncs_before = disk::syncs_hit(fault, node);
            }
            target.instance = if outage.keeps_down() { node.hold() } else { node.running() };
            if outage.kills()
                && let Some(instance) = &target.instance
            {
                // The instance remembers this reading, which is impossible after the kill.
                instance.cpu_ns();
                doomed.extend(instance.processes());
            }
        }
        doomed
    }

    /// Records the start of the fault, and gives its rules to the switch.
    fn begin(&mut self) {
        let run = self.run;
        run.sample_peer_bytes();
        self.started = Instant::now();
        self.log_links("starts");
        self.nodes_that_back_off().iter().for_each(Node::begin_long_fault);
        run.network.add_rules(self.number, std::mem::take(&mut self.rules));
        let mut recorded = run.recorded.lock();
        for (client, slot) in run.clients.iter().enumerate() {
            let own_host = run.nodes.len() + client;
            if self.affected.contains(&slot.node) || self.affected.contains(&own_host) {
                recorded.clients[client].is_affected = true;
            }
        }
        let at = run.ns(self.started);
        let injected = &mut recorded.faults[self.number];
        injected.at = Some(at);
        injected.until = at;
        injected.place = self.place.clone();
    }

    /// The nodes that are restarted ever later while this fault is on.
    fn nodes_that_back_off(&self) -> &'r [Node] {
        let is_long = self.run.plan.faults[self.number].is_long();
        if is_long && self.run.spec.application.is_some() { &self.run.nodes } else { &[] }
    }

    /// Puts the effects into the order of the nodes, whose threads have reported in any order.
    fn sort_effects(&self) {
        let nodes = &self.run.nodes;
        self.run.recorded.lock().faults[self.number].effects.sort_by_key(|effect| {
            let subject = effect.split(' ').next();
            nodes.iter().position(|node| subject == Some(node.name()))
        });
    }

    fn client_handles(&self) -> impl Iterator<Item = &Handle> {
        self.clients.iter().map(|host| &*self.run.clients[host - self.run.nodes.len()].handle)
    }

    /// A client has no disk and no clock of its own, so a fault either pauses it or kills it.
    fn hit_clients(&self) {
        if self.clients.is_empty() {
            return;
        }
        let is_pause = self.family.outage() == Outage::Paused;
        for client in self.client_handles() {
            client.hold(if is_pause { Signal::STOP } else { Signal::KILL });
        }
        let verb = if is_pause { "paused" } else { "killed" };
        let effect = format!("{verb} {}", names::describe(self.run, &self.clients));
        self.run.recorded.lock().faults[self.number].effects.push(effect);
    }

    /// Does the part of the fault that takes time: a graceful stop, or an operator's command.
    pub fn complete(&self) -> Result<()> {
        if let Some(action) = self.run.spec.action_of(&self.run.plan.faults[self.number].settings) {
            return action::perform(self.run, self.number, action);
        }
        let results =
            in_parallel(&self.targets, |target| self.family.complete(target, self.started));
        results.into_iter().collect()
    }

    /// Whether the fault is over once it is complete, whatever its duration.
    pub fn is_momentary(&self) -> bool {
        is_momentary(&self.run.plan.faults[self.number])
    }

    /// Ends the fault and records its end. Then waits until the nodes that start on an empty disk
    /// are set up, which does not count for the duration of the fault.
    pub fn heal(self) -> Result<()> {
        disk_copies::after_fault(&self.run.spec, self.group)?;
        let packets = self.run.network.remove_rules(self.number);
        self.log_links("heals");
        self.nodes_that_back_off().iter().for_each(Node::end_long_fault);
        for client in self.client_handles() {
            client.release();
        }
        for target in &self.targets {
            self.family.heal(target).map_err(|error| cannot("heal", target, error))?;
        }
        self.record_end(packets);
        in_parallel(&self.targets, |target| self.family.recover(target)).into_iter().collect()
    }

    /// `packets` is the number of packets that the rules of the fault have hit.
    fn record_end(&self, packets: u64) {
        let mut recorded = self.run.recorded.lock();
        let injected = &mut recorded.faults[self.number];
        if let Some(fault) = self.family.link()
            && packets > 0
        {
            injected.effects.push(link::describe_packets(fault, packets));
        }
        injected.until = self.run.now_ns();
    }

    /// Shows a fault of links in the merged log of a deterministic run. Such a fault has no node of
    /// its own, so the line goes into the log of the first node.
    fn log_links(&self, what: &str) {
        if self.run.spec.deterministic && self.family.link().is_some() {
            let name = self.run.plan.faults[self.number].settings.entry().name;
            self.run.nodes[0].host.log.note(&format!("{name} of {} {what}", self.place));
        }
    }
}

/// A client has no disk and no clock of its own, so it can only be killed or paused.
fn can_hit_client(family: Family) -> bool {
    matches!(
        family,
        Family::Process(ProcessFault::Pause | ProcessFault::Crash { loss: Loss::Nothing, .. })
    )
}

fn is_momentary(fault: &HostFault) -> bool {
    let family = Family::of(fault);
    family == Family::Process(ProcessFault::Command)
        || matches!(family, Family::Call(_)) && fault.for_ns.is_none()
}

/// The error of a step that has failed on a node.
fn cannot(step: &str, target: &Target, error: Error) -> Error {
    let fault = target.settings().entry().name;
    error.context(format!("cannot {step} `{fault}` on {}", target.node.name()))
}
