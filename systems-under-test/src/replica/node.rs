//! The node that runs a [`ReplicaProtocol`]. For each event it first updates the role of the
//! replica, and then calls the method of the protocol that the event concerns.

use super::view::ReplicaState;
use super::{Admission, Received, Replica, ReplicaProtocol};
use crate::blocks::task::WAKE;
use crate::blocks::{CarriedReplay, Change, Membership, Task};
use crate::context::Cx;
use crate::node::Node;
use crate::plan::Plan;
use crate::protocol::{
    ChannelId, Effects, Event, Item, Nanos, NodeId, SenderStamp, TimerId, decode,
};

/// The timer for the next checkpoint. A protocol that takes checkpoints must not use this id.
const CHECKPOINT: TimerId = TimerId(1);
/// The first timer id of the shared blocks, such as the failure detector and the inbox. Smaller ids
/// are the protocol's.
const BLOCK_TIMERS: TimerId = TimerId(0x7000);

/// One replica of an operator: a protocol, and the state that all protocols share.
#[derive(Clone)]
pub struct ReplicaNode<P> {
    pub(crate) protocol: P,
    pub(crate) state: ReplicaState,
}

impl<P: ReplicaProtocol> ReplicaNode<P> {
    /// A freshly started process.
    pub fn new(plan: &Plan, me: NodeId, protocol: &P) -> ReplicaNode<P> {
        let mut state = ReplicaState::new(&Cx { now: 0, me, plan });
        state.outputs = P::TRACKS_OUTPUTS.then(Vec::new);
        state.member.loads_on_failover = P::LOADS_ON_FAILOVER;
        ReplicaNode { protocol: protocol.clone(), state }
    }

    /// The view through which the protocol acts.
    pub(crate) fn replica<'a>(&'a mut self, cx: &'a Cx<'a>, fx: &'a mut Effects) -> Replica<'a> {
        Replica { cx, fx, state: &mut self.state }
    }
}

impl<P: ReplicaProtocol> Node for ReplicaNode<P> {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        if let Event::Started { incarnation: 2.., .. } = event {
            self.state.task.ports.outbox.forget_terms();
        }
        let change = self.state.member.on(cx, &event, fx);
        let ReplicaNode { protocol, state } = self;
        let replica = &mut Replica { cx, fx, state };
        // With `LOADS_ON_FAILOVER`, a process takes over as it starts. It must restore first.
        if let Change::TookOver(_) = change
            && let Event::Started { stored, from, .. } = &event
        {
            protocol.on_restart(replica, stored, *from);
        }
        act_on_role(protocol, replica, change);
        match event {
            Event::Started { incarnation, stored, from } => {
                let is_standby = !replica.is_primary();
                let has_restarted = incarnation > 1;
                if is_standby && has_restarted {
                    protocol.on_restart(replica, &stored, from);
                } else if is_standby && protocol.computes(false) {
                    replica.start_task_timers();
                }
            }
            Event::Data { term, channel, item, .. } => {
                protocol.on_input(replica, &Received { term, channel, item });
                report_outputs(protocol, replica);
            }
            Event::BarrierPasses { term, channel, number, passed } => {
                let barrier = Received { term, channel, item: Item::Barrier(number) };
                protocol.on_passing_barrier(replica, &barrier, passed);
            }
            Event::Timer(CHECKPOINT) if P::TAKES_CHECKPOINTS => {
                if replica.is_primary() {
                    schedule_checkpoint::<P>(replica);
                    protocol.on_checkpoint_due(replica);
                }
            }
            Event::Timer(timer) if timer < BLOCK_TIMERS => protocol.on_timer(replica, timer),
            Event::Timer(WAKE) if !protocol.wakes_operator() => {}
            Event::Timer(timer) => {
                if protocol.computes(replica.is_primary()) {
                    let edge_to_acknowledge = replica.on_block_timer(timer);
                    report_outputs(protocol, replica);
                    if let Some(edge) = edge_to_acknowledge {
                        protocol.on_ack_due(replica, edge);
                    }
                }
            }
            Event::Link { from, link } => {
                let ReplicaState { member, task, .. } = &mut *replica.state;
                task.ports.on_link(cx, member.leads(), from, &link, replica.fx);
                protocol.on_link(replica, from, &link);
            }
            Event::Message { from, bytes } => protocol.on_message(replica, from, decode(&bytes)),
            Event::Saved(key) => protocol.on_saved(replica, key.number),
            Event::SaveRefused(key) => protocol.on_save_refused(replica, key.number),
            // The membership has handled the first two, and only coordinators ask for leases.
            Event::Activated
            | Event::ConnectionLost(_)
            | Event::Leased { .. }
            | Event::LeaseRefused => {}
        }
    }

    fn parts(&self) -> Option<(&Membership, &Task)> {
        Some((&self.state.member, &self.state.task))
    }

    fn admits(&self, cx: &Cx, stamp: SenderStamp, channel: ChannelId) -> bool {
        match self.protocol.admits(cx, self.is_primary(), channel) {
            Admission::Current => self.state.task.ports.inbox.admits(stamp, channel),
            Admission::All => true,
            Admission::None => false,
        }
    }

    fn lets_barriers_pass(&self) -> bool {
        self.is_primary() && self.protocol.lets_barriers_pass()
    }

    fn carried_replay(&mut self) -> Option<&mut CarriedReplay> {
        self.protocol.carried_replay()
    }

    fn waits_behind_inputs(&self, cx: &Cx, message: &[u8]) -> bool {
        self.is_primary() && self.protocol.waits_behind_inputs(cx, message)
    }

    fn holds_back(&self, channel: ChannelId) -> bool {
        self.protocol.holds_back(channel)
    }

    fn cost(&self, cx: &Cx, channel: ChannelId, item: &Item) -> Nanos {
        let computes = self.protocol.computes(self.is_primary()) || self.protocol.defers_inputs();
        if computes { self.state.task.cost(cx, channel, item) } else { 0 }
    }

    fn retained(&self) -> u64 {
        self.state.task.ports.outbox.retained() + self.protocol.held()
    }

    fn settled(&self) -> bool {
        self.state.member.settled() && self.protocol.settled()
    }
}

/// Acts on a change of roles, and tells the protocol about it.
fn act_on_role<P: ReplicaProtocol>(protocol: &mut P, replica: &mut Replica, change: Change) {
    match change {
        Change::Leads => {
            let ports = &mut replica.state.task.ports;
            ports.outbox.muted = false;
            ports.inbox.start_acks(replica.cx, replica.fx);
            schedule_checkpoint::<P>(replica);
        }
        Change::TookOver(_) => {
            replica.state.task.ports.outbox.muted = false;
            replica.state.standby = None;
            protocol.on_takeover(replica);
            schedule_checkpoint::<P>(replica);
        }
        Change::Joined(standby) => {
            replica.state.standby = Some(standby);
            protocol.on_standby_back(replica, standby);
        }
        Change::Follows(_) => protocol.on_new_primary(replica),
        Change::None => {}
    }
}

/// Sets the timer for the next checkpoint, if the protocol takes any.
fn schedule_checkpoint<P: ReplicaProtocol>(replica: &mut Replica) {
    if P::TAKES_CHECKPOINTS {
        let cx = replica.cx;
        let phase = cx.plan.instance(cx.instance()).checkpoint_phase;
        replica.fx.timer(CHECKPOINT, cx.next_on_grid(cx.plan.settings.interval, phase));
    }
}

/// Hands the protocol the outputs of the input, or of the timer, that has just been handled.
fn report_outputs<P: ReplicaProtocol>(protocol: &mut P, replica: &mut Replica) {
    if let Some(mut outputs) = replica.state.outputs.take() {
        if !outputs.is_empty() {
            protocol.on_outputs(replica, &outputs);
            outputs.clear();
        }
        // The emptied list is put back, so that the next input allocates nothing.
        replica.state.outputs = Some(outputs);
    }
}
