//! Moves the heartbeats of a finished reference run to another phase, without simulating its
//! dataflow again. Each step of a stepped fault has a phase, and so a reference run, of its own.
//!
//! A heartbeat is no event of its sender, and has a connection of its own. If only coordinators
//! receive heartbeats, the phase can therefore reach the other machines only through the frames that
//! a coordinator sends. So each coordinator runs again alone, with the new heartbeats and the other
//! frames that it got before. If it sends the same frames at the same instants, all other machines
//! would have done the same as before. Otherwise the caller must simulate the whole run.
//!
//! The memory of the run is not measured again: the phase changes it by a few heartbeats at most.

use super::machine::{Frame, HeartbeatSender, Machine, WorldRequest};
use super::run::RunLog;
use super::{Ended, EventWorld};
use crate::plan::RunPlan;
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::protocol::{Cause, NodeId};
use std::rc::Rc;

/// The most frames that are kept, which take about 15 MB.
const FRAMES_MAX: usize = 100_000;

/// What the coordinators of a reference run have exchanged with its other machines.
pub struct CoordinatorTraffic {
    /// The frames to and from coordinators, without heartbeats, in the order of sending.
    frames: Vec<Frame>,
    senders: Vec<HeartbeatSender>,
}

fn is_coordinator(plan: &RunPlan, node: NodeId) -> bool {
    matches!(plan.systems.operator_of(node).role, OperatorRole::Coordinator)
}

/// Runs a plan without faults. Also returns its traffic, if its heartbeats can be moved.
pub fn run_with_traffic(plan: &Rc<RunPlan>) -> (RunLog, Option<CoordinatorTraffic>) {
    let mut frames = Vec::new();
    let finished = EventWorld::new(plan, false).finish_watching(|frame| {
        let is_wanted = is_coordinator(plan, frame.from) || is_coordinator(plan, frame.to);
        if is_wanted && frames.len() < FRAMES_MAX {
            frames.push(frame.clone());
        }
    });
    let senders: Option<Vec<_>> = finished.machines.iter().map(Machine::heartbeat_sender).collect();
    let log = RunLog::of(plan, finished, Vec::new());
    let Some(mut senders) = senders else { return (log, None) };
    senders.retain(|sender| !sender.receivers.is_empty());

    let only_coordinators_listen = senders.iter().all(|sender| {
        !is_coordinator(plan, sender.node)
            && sender.receivers.iter().all(|node| is_coordinator(plan, *node))
    });
    // Jitter is drawn from the number of a transmission, which counts heartbeats too.
    let has_jitter = plan.longest_jitter_ns() > 0;
    // In a shorter run, a machine might send no heartbeat at all at some phases.
    let lasts_a_period = log.length_ns >= plan.systems.settings.heartbeat_every;
    let is_complete = log.ended == Ended::Drained && frames.len() < FRAMES_MAX;
    if !only_coordinators_listen || has_jitter || !lasts_a_period || !is_complete {
        return (log, None);
    }
    frames.retain(|frame| !frame.body.is_heartbeat());
    (log, Some(CoordinatorTraffic { frames, senders }))
}

impl CoordinatorTraffic {
    /// Turns the log of the recorded run into that of `plan`, which must differ only in the phases
    /// of heartbeats. Returns false, and changes nothing, if the dataflow might notice them.
    pub fn rephase(&self, log: &mut RunLog, plan: &Rc<RunPlan>) -> bool {
        let senders: Vec<Machine> =
            self.senders.iter().map(|sender| sender.run_alone(plan, log.length_ns)).collect();
        let mut coordinators = Vec::new();
        let nodes = (0..).map(NodeId).take(log.nodes.len());
        for node in nodes.filter(|node| is_coordinator(plan, *node)) {
            match self.repeat_coordinator(node, &senders, log, plan) {
                Some(coordinator) => coordinators.push(coordinator),
                None => return false,
            }
        }

        for sender in &senders {
            let log = &mut log.nodes[sender.id.index()].log;
            log.frames_sent -= log.traffic.messages(Cause::Heartbeat);
            log.frames_sent += sender.log.frames_sent;
            log.traffic.replace(Cause::Heartbeat, &sender.log.traffic);
        }
        for coordinator in &coordinators {
            let node = &mut log.nodes[coordinator.id.index()];
            node.hash = coordinator.hash();
            node.handlers = coordinator.handlers();
        }
        log.hash = super::run::hash_of(&log.nodes);
        log.plan = Rc::clone(plan);
        true
    }

    /// Runs a coordinator alone, with the heartbeats of `senders`. Returns `None` unless it does the
    /// same as in `log`.
    fn repeat_coordinator(
        &self,
        node: NodeId,
        senders: &[Machine],
        log: &RunLog,
        plan: &Rc<RunPlan>,
    ) -> Option<Machine> {
        let heartbeats = senders.iter().flat_map(|sender| &sender.outbox).map(|frame| &**frame);
        let mut arriving: Vec<&Frame> =
            self.frames.iter().chain(heartbeats).filter(|frame| frame.to == node).collect();
        arriving.sort_by_key(|frame| (frame.due, frame.from));
        // Only the sender's whole run says in which order it sent a heartbeat and another frame.
        let mut simultaneous = arriving.chunk_by(|a, b| (a.due, a.from) == (b.due, b.from));
        if simultaneous.any(|tie| tie.len() > 1 && tie.iter().any(|it| it.body.is_heartbeat())) {
            return None;
        }

        let mut machine = Machine::unlimited(plan, node);
        for frame in arriving {
            machine.deliver(Box::new(frame.clone()));
        }
        machine.run_until(log.length_ns);
        machine.sample_until(log.length_ns);

        // No machine restarts, so none reads a save. But a lease would have needed an answer.
        let needs_answer = machine
            .requests
            .iter()
            .any(|request| matches!(request, WorldRequest::Lease(_) | WorldRequest::ReadSave(_)));
        let sent_before = self.frames.iter().filter(|frame| frame.from == node);
        let sent_before = sent_before.map(|frame| (frame.to, frame.sent, frame.due, &frame.body));
        let sent =
            machine.outbox.iter().map(|frame| (frame.to, frame.sent, frame.due, &frame.body));
        let does_the_same = sent.eq(sent_before) && machine.log == log.nodes[node.index()].log;
        (does_the_same && !needs_answer && machine.settled()).then_some(machine)
    }
}
