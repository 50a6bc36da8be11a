//! The turmoil world: each machine is a host of a turmoil simulation, and frames are datagrams.
//!
//! Turmoil runs every host once a tick, carries frames, and drops and restarts tasks. All rules of
//! time and of crashes are the machine's own. Turmoil is a scheduler that we did not write, and it
//! shows that no record depends on the order of machines (its hosts run in the opposite order), on
//! frames that come early, on batches, or on the state of a task.
//!
//! Its links take one tick, not the modelled latency; a frame waits for the rest in the receiver's
//! agenda. Its random latencies, losses and partitions are not used. Contact with turmoil is
//! limited to this folder, and asynchronous code to [`host`].

mod host;
mod wire;

use super::{Ended, Finished, HOSTS_MAX, Machines};
use crate::plan::{Mutation, RunPlan};
use aftermath_systems::protocol::{Nanos, NodeId};
use std::cell::{Cell, RefCell};
use std::net::IpAddr;
use std::rc::Rc;
use std::time::{Duration, UNIX_EPOCH};
use tokio::task::JoinError;
use turmoil::net::UdpSocket;
use turmoil::{Builder, Sim};
use wire::Wire;

/// The state of the run, which the driver shares with the tasks of all hosts. A task has no state
/// of its own, so nothing is lost when turmoil drops it. Only one task runs at a time, and none
/// while the driver runs.
struct Shared {
    tick_ns: Nanos,
    addresses: Vec<IpAddr>,
    machines: RefCell<Machines>,
    /// By node. Sockets outlive the tasks, because turmoil drops datagrams to an unbound address.
    sockets: RefCell<Vec<Option<Rc<UdpSocket>>>>,
    wire: RefCell<Wire>,
    /// Hosts that have worked in this tick.
    polls: Cell<usize>,
}

pub struct TurmoilWorld {
    sim: Sim<'static>,
    shared: Rc<Shared>,
    /// By node: the incarnation for which the task was started.
    incarnations: Vec<u32>,
    next_tick_end: Nanos,
}

impl TurmoilWorld {
    /// # Panics
    /// When the plan has more than [`HOSTS_MAX`] machines.
    pub fn new(plan: &Rc<RunPlan>, traced: bool) -> TurmoilWorld {
        let count = plan.systems.nodes.len();
        assert!(count <= HOSTS_MAX, "{count} machines, turmoil supports at most {HOSTS_MAX}");
        let tick = Duration::from_nanos(plan.tick_ns);
        // Turmoil neither loses nor delays frames by chance here, so its seed and clock do not
        // matter.
        let link = if plan.breaks(Mutation::LinkTooLong) { 2 * tick } else { tick };
        let mut sim = Builder::new()
            .tick_duration(tick)
            .min_message_latency(link)
            .max_message_latency(link)
            .simulation_duration(Duration::MAX)
            .epoch(UNIX_EPOCH)
            .rng_seed(0)
            .build();
        let machines = Machines::new(plan, traced);
        let incarnations = machines.list.iter().map(|machine| machine.incarnation()).collect();
        let shared = Rc::new(Shared {
            tick_ns: plan.tick_ns,
            addresses: (0..count).map(|index| sim.lookup(name(index))).collect(),
            machines: RefCell::new(machines),
            sockets: RefCell::new(vec![None; count]),
            wire: RefCell::new(Wire::new(count)),
            polls: Cell::new(0),
        });
        // The opposite order of the event world, which must not matter.
        for index in (0..count).rev() {
            let shared = Rc::clone(&shared);
            let me = NodeId(index as u16);
            sim.host(shared.addresses[index], move || host::run(Rc::clone(&shared), me));
        }
        TurmoilWorld { sim, shared, incarnations, next_tick_end: 0 }
    }

    /// Runs one tick. Returns how the run ended, if it did.
    fn step(&mut self) -> Option<Ended> {
        let tick_end = self.next_tick_end;
        self.next_tick_end += self.shared.tick_ns;
        assert_eq!(self.sim.elapsed(), Duration::from_nanos(tick_end), "a step is a tick");
        if let Err(error) = self.sim.step() {
            match error.downcast::<JoinError>().map(|error| error.try_into_panic()) {
                // A machine has panicked inside its task.
                Ok(Ok(panic)) => std::panic::resume_unwind(panic),
                Ok(Err(error)) => panic!("a task was cancelled: {error}"),
                Err(error) => panic!("turmoil failed: {error}"),
            }
        }
        let polls = self.shared.polls.take();
        let hosts = self.shared.addresses.len();
        assert_eq!(polls, hosts, "every host works once a tick, at {tick_end} ns");
        let mut machines = self.shared.machines.borrow_mut();
        machines.sample_until(tick_end);
        machines.cross(tick_end);
        let ended = machines.ended(tick_end);
        let now = machines.list.iter().map(|machine| machine.incarnation());
        for (index, (incarnation, started)) in now.zip(&mut self.incarnations).enumerate() {
            if incarnation != *started {
                *started = incarnation;
                self.sim.crash(self.shared.addresses[index]);
                self.sim.bounce(self.shared.addresses[index]);
            }
        }
        ended
    }

    /// # Panics
    /// When turmoil loses a frame, delivers one late, or skips a host in a tick.
    pub fn finish(mut self) -> Finished {
        let ended = loop {
            if let Some(ended) = self.step() {
                break ended;
            }
        };
        // The tasks hold references to the shared state.
        drop(self.sim);
        let shared = Rc::into_inner(self.shared).expect("the tasks are gone");
        let machines = shared.machines.into_inner().list;
        let sent = machines.iter().map(|machine| machine.log.frames_sent).sum();
        shared.wire.into_inner().check(sent);
        Finished { ended, at: self.next_tick_end - shared.tick_ns, machines }
    }
}

fn name(index: usize) -> String {
    format!("node-{index}")
}
