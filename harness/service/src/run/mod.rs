//! The world in which a system runs, a millisecond of virtual time after the other.
//!
//! Each host has a tokio runtime whose clock stands still, and a kernel with its sockets. In each
//! millisecond faults begin and end, packets arrive, every process runs until all its tasks wait,
//! and the packets that it has sent go on their way. So a process can be dropped or left out, and a
//! packet can be late, while the sockets behave as those of any TCP.

mod clients;
mod drain;
mod fault;
mod leaders;
mod machine;
mod order;
mod strike;
mod supervisor;
mod targets;
mod wire;
mod workload;

pub(crate) use workload::record;

use crate::kernel::{Kernel, Names};
use crate::log::{Inputs, Log};
use crate::system::{Client, Main, Watch};
use crate::watch::Progress;
use crate::{Sink, System, panics};
use aftermath_core::hosts::{HostEnd, HostsPlan, NoRun, Packet, Seen, Sent};
use aftermath_core::seed::Seed;
use aftermath_core::workload::Event;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use drain::Drain;
use fault::Fault;
use leaders::Leaders;
use machine::{Machine, Role};
use std::cell::Cell;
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
pub(crate) fn run(system: System, plan: HostsPlan, progress: &Progress) -> Result<Seen, NoRun> {
    if !system.clients.is_empty() {
        return Err("the system has clients, but the scenario has no workload for them: call \
                    `.workload(Model::Set)`, or add `[workload]` to the file"
            .into());
    }
    let missing = |what| format!("the system has no {what}: call `system.{what}(…)`");
    let (source, client): (_, Client) = system.source.ok_or_else(|| missing("source"))?;
    let (sink, watch): (_, Watch) = system.sink.ok_or_else(|| missing("sink"))?;
    let mut hosts = nodes(system.hosts);
    hosts.push((source, Role::Source, once(|log| client(Inputs::new(log.clone())))));
    hosts.push((sink, Role::Sink, once(|log| watch(Sink(log.clone())))));
    // The process ends with the run, so nothing has to be taken down.
    let mut world = ManuallyDrop::new(World::new(hosts, plan, progress)?);
    while !world.is_over() {
        world.skip_idle_time();
        world.step()?;
    }
    Ok(world.finish())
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
    packets: Vec<Packet>,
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
    sink_exit: Option<(Nanos, String)>,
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
    ) -> Result<World<'p>, String> {
        let names: Vec<String> = hosts.iter().map(|(name, ..)| name.clone()).collect();
        let addresses = Arc::new(Names::new(&names)?);
        progress.begin(names.clone());
        let machines = hosts.into_iter().enumerate().map(|(host, (name, role, main))| {
            Machine::new(&name, role, Kernel::new(host, Arc::clone(&addresses)), main, plan.seed)
        });
        let (machines, leaders): (Vec<_>, _) = (machines.collect(), Leaders::default());
        let targets = Targets { machines: &machines, marks: &[], leaders: &leaders };
        let faults = plan.faults.iter().map(|fault| Fault::new(fault, &targets));
        let faults = faults.collect::<Result<Vec<_>, _>>()?;
        let (seed, inputs) = (Seed(plan.seed), plan.inputs.len());
        let plan = Arc::new(plan);
        let mut world = World {
            progress,
            log: Log::new(Arc::clone(&plan), seed.stream("redelivery")),
            names,
            addresses,
            machines,
            wire: Wire::new(ms(plan.latency_ns).max(1), seed.stream("loss")),
            faults,
            // About as many as a connection for each input makes.
            packets: Vec::with_capacity(10 * inputs),
            load_until: plan.inputs.last().map_or(0, |input| ms(input.due)),
            starts_faults: true,
            ended: Vec::new(),
            restarts: Vec::new(),
            leaders,
            now: 0,
            drain: Drain::new(inputs),
            repaired_at: 0,
            sink_exit: None,
            plan,
        };
        (0..world.machines.len()).for_each(|host| world.start(host));
        Ok(world)
    }

    fn time(&self) -> Duration {
        Duration::from_millis(self.now)
    }

    fn start(&mut self, host: usize) {
        let now = self.time();
        self.machines[host].start(&self.log, now);
    }

    fn step(&mut self) -> Result<(), String> {
        self.log.lock().now = self.now * MILLISECOND;
        aftermath_still::set_now(self.now * MILLISECOND);
        if !self.looks_ahead() {
            self.begin_and_end_faults();
        }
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
        self.now += 1;
        Ok(())
    }

    fn turn(&mut self, host: usize) -> Result<(), String> {
        let (now, machine) = (self.time(), &mut self.machines[host]);
        if !machine.runs() {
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
        let mut panics = panics::take();
        self.check_calls(host, &panics)?;
        let end = match ended {
            None => None,
            Some(Ok(Ok(()))) => Some("returned".to_string()),
            Some(Ok(Err(why))) => Some(format!("returned Err({why})")),
            Some(Err(_)) => panics.pop(),
        };
        panics.into_iter().for_each(|panic| self.record_end(host, format!("a task {panic}")));
        if let Some(why) = end {
            self.end_process(host, why);
        }
        Ok(())
    }

    /// # Errors
    /// When the process has made a call that does not work in a simulated run.
    fn check_calls(&self, host: usize, panics: &[String]) -> Result<(), String> {
        // Tokio panics this way when it is asked for a socket.
        let tokio_socket = panics.iter().any(|panic| panic.contains("IO is disabled"));
        let call = aftermath_still::refused().or(tokio_socket.then_some("a socket of tokio"));
        let Some(call) = call else { return Ok(()) };
        let hint = if call.ends_with("sleep") {
            "It would block the whole simulation. Await `tokio::time::sleep`"
        } else {
            "Simulated hosts reach each other only through `aftermath_net::net`. Use it instead \
             of `tokio::net`; a library that opens sockets itself cannot run here"
        };
        let (host, now) = (&self.names[host], self.now);
        Err(format!("host `{host}` used {call} at {now} ms of virtual time. {hint}"))
    }

    /// Packets that have left a host go on their way.
    fn send(&mut self) {
        for (from, machine) in self.machines.iter().enumerate() {
            machine.kernel.stack().send(self.now, |packet| {
                let Some(to) = self.addresses.host(*packet.to.ip()) else { return };
                self.packets.push(Packet {
                    at: self.now * MILLISECOND,
                    from: (from as u16, packet.from.port()),
                    to: (to as u16, packet.to.port()),
                    kind: packet.kind(),
                    bytes: packet.size(),
                    hash: packet.hash(),
                });
                self.wire.send(self.now, (from, to), packet, &mut self.faults);
            });
        }
    }

    fn finish(&mut self) -> Seen {
        let faults = self.injected_faults();
        let mut log = self.log.lock();
        let drained = log.all_answered();
        let sent = std::mem::take(&mut log.sent).into_iter();
        let mut seen = Seen {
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
            unstable_values: Default::default(),
            hosts: std::mem::take(&mut self.names),
        };
        self.drain.cut(&mut seen);
        seen.impossible = self.unobserved(&seen);
        seen
    }
}
