//! Runs a workload: the load with its faults, and then the final phase.

mod outage;

use super::clients::Clients;
use super::machine::Role;
use super::targets::Targets;
use super::{HostSpec, World, ms, nodes};
use crate::System;
use crate::process::PointLog;
use crate::watch::Progress;
use aftermath_core::check::{Call, Generator, Operation};
use aftermath_core::final_phase::{FinalPhase, Step};
use aftermath_core::hosts::{HostFault, HostPlace, HostsPlan, Survey};
use aftermath_core::seed::{Draw, Seed};
use aftermath_core::workload::{Client, LoadPlan, LongOutage, Recorded};
use aftermath_units::{MILLISECOND, Nanos, SECOND};
use std::mem::{ManuallyDrop, take};
use std::time::Duration;

/// The plan of the hosts under a workload, whose calls take the place of inputs.
pub(super) fn without_inputs(plan: &LoadPlan, faults: Vec<HostFault>) -> HostsPlan {
    HostsPlan {
        variant: plan.variant.clone(),
        seed: plan.seed,
        inputs: Vec::new(),
        latency_ns: plan.latency_ns,
        faults,
        patience_ns: plan.timeout_ns,
        quiet_ns: SECOND,
        default_drain: true,
        longest_ns: Nanos::MAX,
    }
}

/// Runs the workload of a plan once, and records its history.
///
/// # Errors
/// Returns why the system or the plan cannot be run, with a hint.
pub(crate) fn record(
    system: System,
    plan: LoadPlan,
    progress: &Progress,
) -> Result<Recorded, String> {
    // The process ends with the run, so nothing has to be taken down.
    let mut run = ManuallyDrop::new(Run::new(system, plan, progress, None)?);
    let impossible = match run.load().and_then(|()| run.after_load()) {
        Ok(()) => run.missing_leaders().or_else(|| run.unknown_target()),
        Err(Stop::Impossible(why)) => Some(why),
        Err(Stop::Error(why)) => return Err(why),
    };
    let recorded = run.finish(impossible);
    let unserved = recorded.history.last().filter(|last| !last.is_ok()).map(|last| last.invoked_ns);
    run.world.check_kept_locks(unserved).map(|()| recorded)
}

/// As [`record`], but returns what the hosts did during the load.
pub(crate) fn survey_workload(
    system: System,
    plan: LoadPlan,
    progress: &Progress,
) -> Result<Survey, String> {
    let points = PointLog::default();
    let mut run = ManuallyDrop::new(Run::new(system, plan, progress, Some(&points))?);
    if let Err(Stop::Error(why) | Stop::Impossible(why)) = run.load() {
        return Err(why);
    }
    let mut survey = run.world.survey(&points);
    // No fault starts after the load.
    survey.active_until = run.load_end_ns;
    survey.points.retain(|point| point.at < run.load_end_ns);
    Ok(survey)
}

/// Why a run ends early.
enum Stop {
    /// The service did something that cannot be simulated.
    Error(String),
    /// A client failed, which says nothing about the service.
    Impossible(String),
}

struct Run<'p> {
    world: World<'p>,
    plan: LoadPlan,
    /// The number of nodes. The hosts of the clients follow theirs.
    nodes: usize,
    clients: Clients,
    generator: Generator,
    load_end_ns: Nanos,
    pending: Option<String>,
    long_outage: Option<LongOutage>,
}

impl<'p> Run<'p> {
    fn new(
        system: System,
        plan: LoadPlan,
        progress: &'p Progress,
        points: Option<&PointLog>,
    ) -> Result<Run<'p>, String> {
        check_shape(&system)?;
        let mut hosts = nodes(system.hosts);
        let nodes = hosts.len();
        let mut clients = Clients::default();
        for group in &system.clients {
            hosts.extend(clients.add(group, Duration::from_nanos(plan.timeout_ns)));
        }
        let faults = plan.faults.iter().map(|fault| with_marks(fault, &hosts)).collect();
        let mut world = World::new(hosts, without_inputs(&plan, faults), progress, points)?;
        world.load_until = u64::MAX;
        world.log.lock().must_reach.extend(system.must_reach);
        let workload = plan.workload();
        let generator = Generator::new(workload.model, plan.seed, workload.reads, workload.keys);
        Ok(Run {
            world,
            plan,
            nodes,
            clients,
            generator,
            load_end_ns: 0,
            pending: None,
            long_outage: None,
        })
    }

    fn now_ns(&self) -> Nanos {
        self.world.now * MILLISECOND
    }

    /// Simulates one ms.
    fn step(&mut self) -> Result<(), Stop> {
        let now_ns = self.now_ns();
        self.world.step().map_err(Stop::Error)?;
        self.clients.complete(now_ns, |operation| self.generator.observe(operation));
        let clients = &self.world.names[self.nodes..];
        match self.world.ended.iter().find(|end| clients.contains(&end.host)) {
            None => Ok(()),
            Some(end) => Err(Stop::Impossible(format!(
                "the client `{}` ended at {} ms: {}; return errors with `?`, and check results \
                 in a checker",
                end.host,
                ms(end.at),
                end.why
            ))),
        }
    }

    fn load(&mut self) -> Result<(), Stop> {
        let mut pace = Pace::new(&self.plan, self.clients.count());
        let workload = self.plan.workload();
        let shortest = ms(self.plan.start_ns.saturating_add(workload.length_ns));
        let after = ms(workload.after_ns);
        while self.world.now < shortest
            || self.world.last_fault_event().is_some_and(|last| self.world.now <= last + after)
        {
            let now_ns = self.now_ns();
            for client in 0..self.clients.count() {
                if self.clients.is_idle(client) && pace.starts(client, now_ns) {
                    self.clients.invoke(client, self.generator.next(client as u64), now_ns);
                }
            }
            self.step()?;
        }
        self.load_end_ns = self.now_ns();
        self.world.end_faults();
        self.step()?;
        self.await_clients()
    }

    fn await_clients(&mut self) -> Result<(), Stop> {
        while !self.clients.are_idle() {
            self.step()?;
        }
        Ok(())
    }

    /// Simulates at least one ms in which no operation is in flight, on the way to `until_ns`.
    fn idle(&mut self, until_ns: Nanos) -> Result<(), Stop> {
        self.world.relax();
        self.world.skip_idle_time(ms(until_ns));
        self.step()
    }

    fn wait_until(&mut self, until_ns: Nanos) -> Result<(), Stop> {
        while self.now_ns() < until_ns {
            self.idle(until_ns)?;
        }
        Ok(())
    }

    /// Lets a client perform a call while the others are idle, and waits for its outcome.
    fn perform(&mut self, client: usize, call: Call) -> Result<&Operation, Stop> {
        self.world.drain.be_exact();
        self.clients.invoke(client, call, self.now_ns());
        self.await_clients()?;
        Ok(self.clients.history.last().expect("it was just invoked"))
    }

    fn after_load(&mut self) -> Result<(), Stop> {
        if self.final_phase()? {
            return Ok(());
        }
        self.long_outage = self.wait_out()?;
        // A service that has recovered late may also have lost writes.
        if let Some(LongOutage::Ended { .. }) = self.long_outage {
            self.final_phase()?;
        }
        Ok(())
    }

    /// Makes the last write and the final reads. Returns whether that write has succeeded.
    fn final_phase(&mut self) -> Result<bool, Stop> {
        self.world.drain.wait_from(self.world.now);
        let give_up_ns = self.now_ns().saturating_add(self.plan.drain_ns);
        while self.world.leaders.count() > 1 && self.now_ns() < give_up_ns {
            self.idle(give_up_ns)?;
        }
        let mut phase = FinalPhase::new(&self.plan, self.now_ns())
            .thorough(super::drain::DUPLICATE_WAIT_MS * MILLISECOND);
        // Clients that keep to one node usually pick it by their number.
        let mut client = self.world.leaders.newest().unwrap_or(0) % self.clients.count();
        loop {
            let now_ns = self.now_ns();
            let history = &self.clients.history;
            match phase.next(now_ns, client as u64, &mut self.generator, history) {
                Step::Call(call) => {
                    let operation = self.perform(client, call)?;
                    phase.observe(operation, 0);
                    // The node of this client may be a follower that rejects the call.
                    if operation.result().is_none() {
                        client = (client + 1) % self.clients.count();
                    }
                }
                Step::WaitUntil(until_ns) => self.wait_until(until_ns)?,
                Step::Done => break,
            }
        }
        self.pending = phase.pending();
        Ok(phase.has_written())
    }

    fn missing_leaders(&self) -> Option<String> {
        (self.plan.workload().single_leader && !self.world.leaders.are_reported()).then(|| {
            "`single_leader` is set, but no host said whether it leads; call \
             `Host::set_leader` whenever a host gains or loses the leadership"
                .to_string()
        })
    }

    /// The error for a fault on a name that turned out to be neither a host nor a mark.
    fn unknown_target(&self) -> Option<String> {
        let world = &self.world;
        let log = self.world.log.lock();
        let targets =
            Targets { machines: &world.machines, marks: &log.marks, leaders: &world.leaders };
        let mut names = world.plan.faults.iter().flat_map(|fault| match &fault.place {
            HostPlace::Host(name) | HostPlace::Marked(name) => vec![name],
            HostPlace::Link { from, to, .. } => from.iter().chain(to).collect(),
        });
        names.find_map(|name| targets.why_unknown(name))
    }

    /// The bytes that nodes had sent to each other at the start of the load, at the start of each
    /// fault and at the end of the load.
    fn peer_bytes(&self) -> Vec<(Nanos, u64)> {
        let faults = self.world.faults.iter().filter_map(|fault| fault.started());
        let mut times: Vec<Nanos> = faults.map(|at| at * MILLISECOND).collect();
        times.extend([self.plan.start_ns, self.load_end_ns]);
        times.sort_unstable();
        times.dedup();
        let total = |until: Nanos| {
            let sent = self.world.packets.iter().take_while(|packet| packet.at < until);
            let between_nodes = sent.filter(|packet| {
                let from = usize::from(packet.from.0);
                let to = usize::from(packet.to.0);
                from != to && from.max(to) < self.nodes
            });
            between_nodes.map(|packet| u64::from(packet.bytes)).sum()
        };
        times.into_iter().map(|at| (at, total(at))).collect()
    }

    fn finish(&mut self, impossible: Option<String>) -> Recorded {
        let peer_bytes = self.peer_bytes();
        let length_ns = self.now_ns();
        let world = &mut self.world;
        let faults = world.injected_faults();
        let hosts = world.machines.iter().enumerate();
        let clients = hosts.filter(|(_, machine)| machine.role != Role::Node);
        let clients = clients.map(|(host, machine)| Client {
            node: None,
            name: machine.name.to_string(),
            is_affected: world.faults.iter().any(|fault| fault.has_hit(host)),
        });
        let log = world.log.lock();
        Recorded {
            must_reach: log.reached(&log.marks),
            impossible: world.undecided.take().or(impossible),
            nodes: world.names[..self.nodes].to_vec(),
            clients: clients.collect(),
            history: take(&mut self.clients.history),
            leaders: world.leaders.take_tenures(),
            faults,
            events: take(&mut world.restarts),
            ended: take(&mut world.ended),
            peer_bytes,
            pending: self.pending.take(),
            long_outage: self.long_outage.take(),
            load_end_ns: self.load_end_ns,
            length_ns,
            startup_ns: self.plan.start_ns,
            ..Recorded::default()
        }
    }
}

/// A workload has no reference run to tell hosts from marks, so every other name is a mark.
fn with_marks(fault: &HostFault, hosts: &[HostSpec]) -> HostFault {
    match &fault.place {
        HostPlace::Host(name) if !hosts.iter().any(|(host, ..)| host == name) => {
            HostFault { place: HostPlace::Marked(name.clone()), ..fault.clone() }
        }
        _ => fault.clone(),
    }
}

fn check_shape(system: &System) -> Result<(), String> {
    if system.clients.is_empty() {
        return Err("the scenario has a workload, but the system has no clients: call \
                    `system.clients(…)`, or remove the workload to use a source and a sink"
            .to_string());
    }
    let outside = [("source", system.source.is_some()), ("sink", system.sink.is_some())];
    if let Some((what, _)) = outside.iter().find(|(_, exists)| *exists) {
        return Err(format!(
            "the system has both clients and a {what}; a workload uses only clients, so remove \
             the {what}, or add it with `system.host(…)` if the service calls it"
        ));
    }
    match system.clients.iter().find(|group| group.count == 0) {
        Some(group) => {
            Err(format!("`clients(\"{}\", 0, …)` adds no client; add at least 1", group.name))
        }
        None => Ok(()),
    }
}

/// When clients start operations: each at a random instant of each period, so that operations of
/// different clients sometimes overlap, and a fault can meet them at any stage.
struct Pace {
    start_ns: Nanos,
    period_ns: Nanos,
    /// By client.
    due_ns: Vec<Nanos>,
    draw: Draw,
}

impl Pace {
    fn new(plan: &LoadPlan, clients: usize) -> Pace {
        let period_ns = SECOND.div_ceil(plan.workload().rate_per_s.max(1).into());
        let mut draw = Seed(plan.seed).stream("pace");
        let due_ns = (0..clients).map(|_| plan.start_ns + draw.below(period_ns)).collect();
        Pace { start_ns: plan.start_ns, period_ns, due_ns, draw }
    }

    /// Whether an idle client starts an operation in this ms.
    fn starts(&mut self, client: usize, now_ns: Nanos) -> bool {
        let due_ns = self.due_ns[client];
        if due_ns >= now_ns + MILLISECOND {
            return false;
        }
        let period = (due_ns.max(now_ns) - self.start_ns) / self.period_ns + 1;
        self.due_ns[client] =
            self.start_ns + period * self.period_ns + self.draw.below(self.period_ns);
        true
    }
}
