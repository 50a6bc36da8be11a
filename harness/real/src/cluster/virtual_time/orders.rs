//! What the controller and the agents of a deterministic run ask of the simulator around them.

use crate::cluster::host::protocol::Trace;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::Effect;
use aftermath_core::workload::LoadPlan;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::PathBuf;

#[derive(Serialize, Deserialize)]
pub enum Order {
    /// The caller is the agent of the host with this name.
    Enter(String),
    /// From an agent: follow the syncs in these folders of its node.
    Watch(Vec<PathBuf>, Trace),
    /// From an agent: a fault of the clock or the disk has started or healed.
    Retrace(Trace),
    /// From an agent: make all files durable.
    Flush,
    Plug(usize),
    Unplug(usize),
    /// A fault starts on the links from one host to another.
    AddRule(usize, BTreeSet<(usize, usize)>),
    /// Answers with the packets that the fault has hit.
    RemoveRule(usize),
    /// Answers with the bytes that a host has sent and been sent.
    HostBytes(usize),
    /// Answers with the bytes that nodes have sent to nodes.
    PeerBytes,
    DelayedSyncs(usize),
    FailedSyncs(usize),
    /// Answers with the lowest id above `after` of a process of this host, or else with 0.
    NextProcess {
        host: usize,
        after: u32,
    },
    /// This host does nothing but read files from now on.
    Observer(usize),
    /// Answers with a count that grows whenever a fault or this host may have changed a file, or
    /// without a host, whenever any may have. It also grows when an observer reads the date.
    /// The answer waits for as long as the count is the known one.
    Activity {
        host: Option<usize>,
        known: Option<u64>,
    },
    /// Answers once a process has done something that is not simulated.
    AwaitRefusal,
    /// The load has started, and the clock of the plan stands at so many ns.
    StartLoad(u64),
    /// Ends the load, unless more than so many faults have started at steps. Answers 1 if it has.
    EndLoad(usize),
    /// Answers with the number of a fault, once its step has come.
    AwaitStep,
    /// Answers with the node that has made the step of this fault.
    NodeOfStep(usize),
    /// Answers with the host at the other end of that step's socket, or with the node itself if the
    /// step has no socket.
    PeerOfStep(usize),
    /// The program that was halted at the step of this fault goes on.
    Resume(usize),
    /// A `thread-stall`, a `preemption` or a `message-delay` starts on a node.
    StartDelay {
        fault: usize,
        node: usize,
    },
    /// Ends such a fault and answers 0, or else answers with the ns after which to try again.
    EndDelay(usize),
    /// Answers with the number of times that this fault has stalled a thread.
    Stalls(usize),
    /// Answers 1 if the thread that this fault has stalled made the commit of another one fail.
    HasObstructed(usize),
    /// Answers 0 if this fault has delayed no message, and else with its receiver plus one.
    ReceiverOfDelayed(usize),
    /// Answers with the node's own port at the step of this fault, or with 0 if that has no socket.
    PortOfStep(usize),
    /// The programs of an application have started, and nothing has read their files yet. This order
    /// takes no virtual time.
    EndStart,
    /// A long fault starts, during which a thread that reconnects without a pause is slowed down.
    SlowRediallers,
    /// That fault is over. Answers with the host of a thread that was slowed plus one, or with 0.
    ReleaseRediallers,
}

/// Whether the simulator looks at the points of every run with this plan, and so must be told when
/// its load ends. A run with timed crashes needs them to tell what the nodes were doing.
pub fn watches_points(spec: &ClusterSpec, plan: &LoadPlan) -> bool {
    let mut effects = plan.faults.iter().map(|fault| fault.settings.effect());
    let has_crash = effects.any(|effect| matches!(effect, Effect::Crash { .. }));
    spec.deterministic && (plan.follows_steps || has_crash)
}

impl Order {
    pub fn give(&self) -> u64 {
        let message = postcard::to_vec(self).expect("an order is plain data");
        aftermath_interpose::trace::ask(&message).expect("the simulator ends the run at an error")
    }
}
