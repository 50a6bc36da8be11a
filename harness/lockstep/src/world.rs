//! The state of a run. The other modules add their methods to it.

use crate::accounts::{Accounts, Metering};
use crate::activity::Activity;
use crate::call::Call;
use crate::changes::Changes;
use crate::file::{Inode, PassedSocket};
use crate::notes::Notes;
use crate::pace::Redialling;
use crate::procfs;
use crate::stalls::Stalls;
use crate::stream::Streams;
use crate::supervisor::{Host, Supervisor};
use crate::tap::Traffic;
use crate::thread::{Process, Ready, Thread, Timer, Wait};
use crate::time::{START_NS, Time, real_date};
use crate::watchdog::Watchdog;
use crate::watchers::{Watchers, lock};
use aftermath_core::hash::TraceHash;
use aftermath_core::seed::{Draw, Seed};
use aftermath_interpose::trace::Clock;
use aftermath_interpose::trace::step::{self, Loader, Tracee};
use aftermath_service::network::Network;
use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::process::Command;
use std::sync::Arc;

pub struct World {
    pub hosts: Vec<Host>,
    pub supervisor: Box<dyn Supervisor>,
    pub first: Tracee,
    pub threads: BTreeMap<Tracee, Thread>,
    pub processes: BTreeMap<Tracee, Process>,
    /// The threads that have ended and are still listed above, with their wait status.
    pub ended: BTreeMap<Tracee, i32>,
    /// A new thread that has reported before its parent.
    pub newborn: Option<Tracee>,
    /// The wait status of the first process.
    pub status: Option<i32>,
    pub ready: Ready,
    pub alarms: BTreeSet<(i64, Tracee)>,
    /// Woken when a process ends, is paused or is refused.
    pub parents: Watchers,
    /// The threads that wait for a lock of the kernel.
    pub contenders: Watchers,
    /// The threads that wait until a host is halted at a point.
    pub awaiting_halt: Watchers,
    pub traffic: Traffic,
    pub stalls: Stalls,
    pub accounts: Accounts,
    pub time: Time,
    pub timers: BTreeMap<u64, Timer>,
    pub network: Network,
    pub streams: Arc<Streams>,
    pub changes: Changes,
    pub activity: Activity,
    /// The virtual time at which all threads last waited.
    pub last_jump_ns: i64,
    pub redialling: Redialling,
    /// The simulated sockets that are on their way to another process.
    pub passed: Vec<PassedSocket>,
    /// The virtual date of the last write to each file.
    pub modified: BTreeMap<Inode, i64>,
    /// The real date of the start.
    pub begun: i64,
    pub loader: Loader,
    pub watchdog: Arc<Watchdog>,
    /// The real core to which the tracer is bound.
    pub core: Option<usize>,
    pub schedule: Draw,
    pub randomness: Draw,
    pub hash: TraceHash,
    /// The number of scheduled calls so far.
    pub calls: u64,
    pub refusal: Option<String>,
    pub notes: Notes,
    /// Set in a run that records or replays its start. Only `skipping/` knows its type.
    pub skipping: Option<Box<dyn Any>>,
    serial: u64,
}

impl World {
    pub fn start(
        command: &mut Command,
        hosts: Vec<Host>,
        seed: u64,
        supervisor: Box<dyn Supervisor>,
        metering: Metering,
    ) -> io::Result<World> {
        let seed = Seed(seed);
        let addresses = Vec::from_iter(hosts.iter().map(|it| it.address));
        let now = START_NS + supervisor.start_offset_ns();
        let mut world = World {
            time: Time { now, clocks: vec![Clock::default(); hosts.len()] },
            activity: Activity::new(hosts.len()),
            hosts,
            skipping: None,
            supervisor,
            threads: BTreeMap::new(),
            processes: BTreeMap::new(),
            ended: BTreeMap::new(),
            newborn: None,
            status: None,
            ready: Ready::default(),
            alarms: BTreeSet::new(),
            parents: Watchers::default(),
            contenders: Watchers::default(),
            awaiting_halt: Watchers::default(),
            traffic: Traffic::default(),
            stalls: Stalls::default(),
            accounts: Accounts::new(metering),
            timers: BTreeMap::new(),
            network: Network::new(&addresses, seed.stream("loss")).map_err(io::Error::other)?,
            streams: Streams::new()?,
            changes: Changes::default(),
            last_jump_ns: 0,
            redialling: Redialling::default(),
            passed: Vec::new(),
            modified: BTreeMap::new(),
            begun: real_date(),
            loader: Loader::new()?,
            watchdog: Watchdog::start(),
            core: None,
            schedule: seed.stream("schedule"),
            randomness: seed.stream("randomness"),
            hash: TraceHash::default(),
            calls: 0,
            refusal: None,
            notes: Notes::default(),
            serial: 0,
            first: step::spawn(command)?,
        };
        world.add_thread(world.first, world.first)?;
        world.prepare_program(world.first)?;
        Ok(world)
    }

    /// A number that is larger than all before.
    pub fn serial(&mut self) -> u64 {
        self.serial += 1;
        self.serial
    }

    pub fn thread(&mut self, id: Tracee) -> &mut Thread {
        self.threads.get_mut(&id).expect("a thread is listed until it is buried")
    }

    pub fn process(&mut self, id: Tracee) -> &mut Process {
        self.processes.get_mut(&id).expect("a process is listed as long as its threads")
    }

    /// What a call keeps from one attempt to the next. It is cleared when the call ends.
    pub fn wait_state(&mut self, call: &Call) -> &mut Wait {
        &mut self.thread(call.thread).wait
    }

    pub fn wake_process(&self, id: Tracee) {
        lock(&self.ready).extend(&self.processes[&id].threads);
    }

    pub fn set_alarm(&mut self, id: Tracee, at: Option<i64>) {
        if let Some(old) = std::mem::replace(&mut self.thread(id).alarm, at) {
            self.alarms.remove(&(old, id));
        }
        self.alarms.extend(at.map(|at| (at, id)));
    }

    /// Stops a process for good, because it did something that is not simulated.
    pub fn refuse(&mut self, id: Tracee, what: &str) {
        let host = self.processes.get_mut(&id).and_then(|process| {
            process.is_refused = true;
            process.host
        });
        let name = procfs::read(id, "comm");
        self.refusal.get_or_insert(match host.map(|host| &self.hosts[host].name) {
            Some(host) => format!("`{}` on {host} {what}", name.trim().escape_debug()),
            None => format!("aftermath's own process {what}"),
        });
        self.parents.wake_all();
    }
}
