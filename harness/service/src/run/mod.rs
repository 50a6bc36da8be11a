//! The world in which a system runs, a millisecond of virtual time after the other.
//!
//! Each host has a tokio runtime whose clock stands still, and a kernel with its sockets. In each
//! millisecond faults begin and end, packets arrive, every process runs until all its tasks wait,
//! and the packets that it has sent go on their way. So a process can be dropped or left out, and a
//! packet can be late, while the sockets behave as those of any TCP.

mod abort;
mod clients;
mod control;
mod crash;
mod drain;
mod executor;
mod fault;
mod inject;
mod instance;
mod leaders;
mod machine;
mod order;
mod stop;
mod supervisor;
mod targets;
pub(crate) mod wire;
mod workload;

pub(crate) use control::{ControlPlan, ControlResult, Survivor, control};
pub(crate) use workload::{record, survey_workload};

use crate::kernel::{self, Kernel, Names};
use crate::log::{Inputs, Log};
use crate::process::{self, PointLog};
use crate::system::{Client, Main, Watch};
use crate::watch::Progress;
use crate::{Sink, System, panics};
use aftermath_core::hosts::{Exit, HostEnd, HostsPlan, Packet, RunResult, Sent, Survey};
use aftermath_core::seed::Seed;
use aftermath_core::workload::Event;
use aftermath_units::{MILLISECOND, Nanos};
use drain::Drain;
use executor::End;
use fault::Fault;
use leaders::Leaders;
use machine::{Machine, Role};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::time::Duration;
use targets::Targets;
use wire::Wire;

/// Whole milliseconds, rounded up: the world knows no shorter time.
fn ms(time: Nanos) -> u64 {
    time.div_ceil(MILLISECOND)
}

/// Runs a system once.
///
/// # Errors
/// When the system or the plan cannot be run, or the run tells nothing of the service: what is
/// wrong, and the hint.
pub(crate) fn run(
    system: System,
    plan: HostsPlan,
    progress: &Progress,
) -> Result<RunResult, String> {
    let mut world = simulate(system, plan, progress, None)?;
    let result = world.finish();
    let last = (0..).zip(&world.plan.inputs).last();
    let unserved = last.filter(|(id, _)| !result.accepted(*id)).map(|(_, input)| input.due);
    world.check_kept_locks(unserved).map(|()| result)
}

/// As [`run`], but returns what the hosts did.
pub(crate) fn survey(
    system: System,
    plan: HostsPlan,
    progress: &Progress,
) -> Result<Survey, String> {
    let points = PointLog::default();
    let mut world = simulate(system, plan, progress, Some(&points))?;
    let mut survey = world.survey(&points);
    let seen = world.finish();
    let end = seen.length_ns;
    survey.active_until = seen.over_at();
    survey.points.retain(|point| point.at < end);
    survey.packets.retain(|packet| packet.at < end);
    Ok(survey)
}

fn simulate<'p>(
    mut system: System,
    plan: HostsPlan,
    progress: &'p Progress,
    points: Option<&PointLog>,
) -> Result<ManuallyDrop<World<'p>>, String> {
    let must_reach = std::mem::take(&mut system.must_reach);
    let hosts = with_source_and_sink(system, BTreeSet::new())?;
    // The process ends with the run, so nothing has to be taken down.
    let mut world = ManuallyDrop::new(World::new(hosts, plan, progress, points)?);
    world.log.lock().must_reach.extend(must_reach);
    while !world.is_over() {
        let limit = world.last_ms();
        world.skip_idle_time(limit);
        world.step()?;
    }
    Ok(world)
}

/// The hosts of a system with inputs. The source sends each of the `repeats` again at its time.
fn with_source_and_sink(
    system: System,
    repeats: BTreeSet<(Nanos, usize)>,
) -> Result<Vec<HostSpec>, String> {
    if !system.clients.is_empty() {
        return Err("the system has clients, but the scenario has no workload for them: call \
                    `.workload(Model::Set)`, or add `[workload]` to the file"
            .into());
    }
    let missing = |what| format!("the system has no {what}: call `system.{what}(…)`");
    let (source, client): (_, Client) = system.source.ok_or_else(|| missing("source"))?;
    let (sink, watch): (_, Watch) = system.sink.ok_or_else(|| missing("sink"))?;
    let mut hosts = nodes(system.hosts);
    hosts.push((source, Role::Source, once(|log| client(Inputs::new(log.clone(), repeats)))));
    hosts.push((sink, Role::Sink, once(|log| watch(Sink(log.clone())))));
    Ok(hosts)
}

struct World<'p> {
    plan: Arc<HostsPlan>,
    progress: &'p Progress,
    log: Log,
    /// Hosts of the service, then its source and its sink, or its clients.
    machines: Vec<Machine>,
    names: Vec<String>,
    addresses: Arc<Names>,
    wire: Wire,
    faults: Vec<Fault>,
    aborts: abort::Aborts,
    /// The clients' ends of the connections from which they have vanished.
    vanished: BTreeSet<kernel::EndId>,
    packets: Vec<Packet>,
    /// Empty; kept for its memory.
    leaving: Vec<kernel::Packet>,
    /// Faults without a duration last at least until this ms.
    load_until: u64,
    /// Whether faults may still begin.
    starts_faults: bool,
    ended: Vec<HostEnd>,
    /// The exits after which the supervisor started a host again.
    restarts: Vec<Event>,
    leaders: Leaders,
    now: u64,
    drain: Drain,
    /// By then TCP has repeated or probed for all packets that the faults so far have taken away.
    repaired_at: u64,
    /// When and how the sink returned, if it did after a fault.
    sink_exit: Option<HostEnd>,
    /// Why the run cannot be judged, if a fault could not be injected as planned.
    undecided: Option<String>,
}

type HostSpec = (String, Role, Main);

fn nodes(hosts: Vec<(String, Main)>) -> Vec<HostSpec> {
    hosts.into_iter().map(|(name, main)| (name, Role::Node, main)).collect()
}

/// `main` of a host that never starts again.
fn once(main: impl FnOnce(&Log) -> crate::task::Task + 'static) -> Main {
    let main = Cell::new(Some(main));
    Box::new(move |host| main.take().expect("client and sink start once")(&host.log))
}

impl<'p> World<'p> {
    fn new(
        hosts: Vec<HostSpec>,
        plan: HostsPlan,
        progress: &'p Progress,
        points: Option<&PointLog>,
    ) -> Result<World<'p>, String> {
        process::install(plan.seed, panics::note_if_hidden);
        let names: Vec<String> = hosts.iter().map(|(name, ..)| name.clone()).collect();
        let addresses = Arc::new(Names::new(&names)?);
        progress.begin(names.clone());
        let machines = hosts.into_iter().enumerate().map(|(host, (name, role, main))| {
            let kernel = Kernel::new(host, Arc::clone(&addresses));
            Machine::new(&name, role, kernel, main, plan.seed, points.cloned())
        });
        let machines: Vec<_> = machines.collect();
        let leaders = Leaders::default();
        let targets = Targets { machines: &machines, marks: &[], leaders: &leaders };
        let faults = plan.faults.iter().map(|fault| Fault::new(fault, &targets));
        let faults = faults.collect::<Result<Vec<_>, _>>()?;
        let seed = Seed(plan.seed);
        let inputs = plan.inputs.len();
        let plan = Arc::new(plan);
        let mut world = World {
            progress,
            log: Log::new(Arc::clone(&plan), seed.stream("redelivery")),
            names,
            addresses,
            machines,
            wire: Wire::new(ms(plan.latency_ns).max(1), seed.stream("loss")),
            faults,
            aborts: abort::Aborts::new(),
            vanished: BTreeSet::new(),
            // About as many as a connection for each input makes.
            packets: Vec::with_capacity(10 * inputs),
            leaving: Vec::new(),
            load_until: plan.inputs.last().map_or(0, |input| ms(input.due)),
            starts_faults: true,
            ended: Vec::new(),
            restarts: Vec::new(),
            leaders,
            now: 0,
            drain: Drain::new(inputs),
            repaired_at: 0,
            sink_exit: None,
            undecided: None,
            plan,
        };
        stop::prepare(&world.faults);
        crate::spans::begin_run();
        world.begin_initial_faults();
        world.announce_crashes();
        (0..world.machines.len()).for_each(|host| world.start(host));
        Ok(world)
    }

    fn time(&self) -> Duration {
        Duration::from_millis(self.now)
    }

    fn start(&mut self, host: usize) {
        let now = self.time();
        self.note_excused();
        self.progress.turn(host, self.now);
        self.machines[host].start(&self.log, now);
    }

    fn step(&mut self) -> Result<(), String> {
        self.log.lock().now = self.now * MILLISECOND;
        aftermath_interpose::set_now(self.now * MILLISECOND);
        if !self.looks_ahead() {
            self.begin_and_end_faults();
        }
        self.announce_crashes();
        self.restart_hosts();
        self.wire.repeat(self.now, &mut self.faults, |host, end| {
            self.machines[host].kernel.stack().tcp.is_open(end)
        });
        self.wire.arrive(self.now, |host, packet| {
            let machine = &mut self.machines[host];
            if !machine.silent {
                machine.has_packets = true;
                machine.kernel.stack().receive(packet);
            }
        });
        for host in 0..self.machines.len() {
            self.turn(host)?;
        }
        self.send();
        if self.abort_requests() {
            self.send();
        }
        self.crash_dead_processes();
        self.now += 1;
        process::refusal().map_or(Ok(()), |error| Err(error.to_string()))
    }

    fn turn(&mut self, host: usize) -> Result<(), String> {
        let now = self.time();
        let machine = &mut self.machines[host];
        if !machine.runs() || machine.is_blocked(self.now) {
            return Ok(());
        }
        if self.drain.may_skip(host, machine) > 0 {
            machine.skip(1);
            return Ok(());
        }
        self.progress.turn(host, self.now);
        if let Some(fault) = self.faults.iter_mut().find(|fault| fault.stops(host, self.now)) {
            fault.did("kept a running process waiting");
            machine.skip(1);
            return Ok(());
        }
        let ended = machine.turn(now);
        if let Some(leads) = machine.leads() {
            self.leaders.observe(host, &machine.name, leads, self.now);
        }
        self.begin_armed_faults();
        let mut panics = panics::take();
        if let Some(error) = process::refusal() {
            return Err(error.to_string());
        }
        let end = ended.map(|end| match end {
            End::Exited(exit) => exit,
            End::Panicked => panics::exit(panics.pop()),
        });
        for panics::Panic { site, text } in panics {
            self.record_end(host, Exit::TaskPanic { site }, format!("a task {text}"));
        }
        if let Some((exit, why)) = end {
            self.end_process(host, exit, why);
        }
        Ok(())
    }

    /// Packets that have left a host go on their way.
    fn send(&mut self) {
        let mut leaving = std::mem::take(&mut self.leaving);
        for from in 0..self.machines.len() {
            let machine = &self.machines[from];
            machine.state.send(&machine.kernel, self.now, |packet| leaving.push(packet));
            leaving.drain(..).for_each(|packet| self.transmit(from, packet));
        }
        self.leaving = leaving;
    }

    fn transmit(&mut self, from: usize, packet: kernel::Packet) {
        let Some(to) = self.addresses.host(*packet.to.ip()) else { return };
        let Some(packet) = self.unless_vanished(from, to, packet) else { return };
        self.packets.push(Packet {
            at: self.now * MILLISECOND,
            from: (from as u16, packet.from.port()),
            to: (to as u16, packet.to.port()),
            kind: packet.kind(),
            bytes: packet.size(),
            hash: packet.hash(),
        });
        self.plan_abort(from, to, &packet);
        self.wire.send(self.now, (from, to), packet, &mut self.faults);
    }

    fn survey(&self, points: &PointLog) -> Survey {
        Survey {
            hosts: self.names.clone(),
            nodes: self.machines.iter().filter(|machine| machine.role == Role::Node).count(),
            active_until: self.now * MILLISECOND,
            points: std::mem::take(&mut points.lock().expect("no panic while it was locked")),
            packets: self.packets.clone(),
        }
    }

    fn finish(&mut self) -> RunResult {
        let faults = self.injected_faults();
        let mut log = self.log.lock();
        let drained = log.all_answered();
        let sent = std::mem::take(&mut log.sent).into_iter();
        let mut seen = RunResult {
            impossible: None,
            computer: None,
            sent: sent.map(|sent| sent.unwrap_or(Sent::Unanswered)).collect(),
            outputs: std::mem::take(&mut log.outputs),
            faults,
            ended: std::mem::take(&mut self.ended),
            marks: std::mem::take(&mut log.marks),
            packets: std::mem::take(&mut self.packets),
            length_ns: self.now * MILLISECOND,
            drained,
            pending: None,
            cpu_ns: log.cpu_ns,
            must_reach: Default::default(),
            unstable_values: Default::default(),
            hosts: std::mem::take(&mut self.names),
        };
        self.drain.cut(&mut seen);
        seen.must_reach = log.reached(&seen.marks);
        seen.impossible = self.undecided.take().or_else(|| self.unobserved(&seen));
        seen
    }
}
