//! The processor: items of the dataflow wait in a queue and are served one after the other.
//!
//! Control messages, timers and finished saves do not wait in this queue. Otherwise heartbeats
//! would queue behind a backlog, and every recovery would make a standby suspect its primary again.
//! The exception is a message that stands for a barrier: see `Node::waits_behind_inputs`.

mod replay;

use super::agenda::{Work, WorkClass};
use super::backlog::Backlog;
use super::process::Phase;
use super::{Body, BoxedFrame, Frame, Machine};
use crate::plan::{FOREVER, transfer};
use aftermath_systems::context::Cx;
use aftermath_systems::protocol::{ChannelId, Event, InstanceId, Item, Nanos, Term, Tuple};
use replay::Replay;
use std::rc::Rc;

#[derive(Clone, Debug, Default)]
pub(super) struct ServiceQueue {
    waiting: Backlog,
    serving: Option<BoxedFrame>,
    /// Whether the process has finished a service and found no item waiting, or the queue has held
    /// all credits of a channel. From then on it stands for the buffers of the network.
    is_buffer: bool,
    /// The next service starts at this instant or later, ns.
    stalled_until: Nanos,
    /// When the latest service ends, ns.
    served_at: Nanos,
    replay: Replay,
}

impl ServiceQueue {
    pub fn is_idle(&self) -> bool {
        self.serving.is_none() && self.waiting.is_empty()
    }

    pub fn is_serving(&self) -> bool {
        self.serving.is_some()
    }

    /// The frames that wait or are served, in order.
    pub fn frames(&self) -> impl Iterator<Item = &BoxedFrame> {
        self.serving.iter().chain(self.waiting.iter())
    }

    /// Items that wait or are served.
    pub fn items(&self) -> u64 {
        self.waiting.len() as u64 + u64::from(self.serving.is_some())
    }

    /// The tuples of a channel that wait or are served, in order.
    fn tuples_of(&self, channel: ChannelId, term: Term) -> Vec<Tuple> {
        tuples_among(self.frames(), channel, term)
    }

    /// Keeps the processor busy for a time, after the work that it has begun. Returns when that
    /// starts, ns.
    pub fn occupy(&mut self, now: Nanos, duration: Nanos) -> Nanos {
        let start = now.max(self.stalled_until).max(self.served_at).min(FOREVER);
        self.stall(start + duration);
        start
    }

    /// Delays the next service. The service in progress ends as planned.
    pub fn stall(&mut self, until: Nanos) {
        self.stalled_until = self.stalled_until.max(until);
    }
}

/// The tuples of a channel among these frames. Those of a replaced sender, which led in a term
/// before `term`, do not count.
fn tuples_among<'f>(
    frames: impl Iterator<Item = &'f BoxedFrame>,
    channel: ChannelId,
    term: Term,
) -> Vec<Tuple> {
    let tuples = frames.filter_map(|frame| match &frame.body {
        Body::Data { channel: of, stamp, item: Item::Tuple(tuple) }
            if *of == channel && stamp.term >= term =>
        {
            Some(tuple)
        }
        _ => None,
    });
    tuples.cloned().collect()
}

impl Machine {
    /// The number of items that wait for the processor or are served.
    pub fn queued(&self) -> u64 {
        self.service.items()
    }

    /// Charges the processor for serializing state, after the work that it has begun. Returns the
    /// time that this takes, ns.
    pub(super) fn serialize(&mut self, now: Nanos, bytes: u64) -> Nanos {
        let cost = transfer(bytes, self.plan.storage.serialize_bytes_per_s);
        if cost > 0 {
            let start = self.service.occupy(now, cost);
            self.log.stalls.push((start, start + cost));
            self.log.serializing_ns = (self.log.serializing_ns + cost).min(FOREVER);
        }
        cost
    }

    /// Records the queued inputs of a source that has restarted.
    pub(super) fn note_queued(&mut self, now: Nanos, source: InstanceId) {
        let channels = self.plan.systems.instance(source).outputs.iter();
        let queued = channels.flat_map(|channel| self.service.tuples_of(*channel, 0));
        let keys = queued.filter_map(|tuple| tuple.payload.key(0));
        self.log.queued_at_hello.extend(keys.map(|key| (now, key)));
    }

    /// Queues an item, unless the strategy rejects its sender. A replaced primary is rejected here,
    /// on arrival, and not when the item is served: an item that arrived before the replacement is
    /// valid however long it waits.
    pub(super) fn enqueue(&mut self, now: Nanos, frame: BoxedFrame) {
        if let (Body::Data { channel, stamp, .. }, Some(node)) = (&frame.body, &self.process.node) {
            let cx = Cx { now, me: self.id, plan: &self.plan.systems };
            if !node.admits(&cx, *stamp, *channel) {
                self.log.frames_fenced += 1;
                return self.free_rejected(now, &frame);
            }
        }
        self.begin_replay(now);
        let interleaves = self.interleaves();
        let passing = self.passing_barrier(now, &frame);
        if self.service.is_idle() && !self.credits.blocked {
            if interleaves && self.is_overdue(now, &frame) {
                // Other partitions may replay older tuples at the same instant.
                self.service.waiting.push(frame, interleaves);
                self.schedule(now + 1, WorkClass::FinishService, Work::FinishService);
            } else {
                self.serve(now, frame);
            }
        } else if let Body::Data { channel, stamp, item: Item::Barrier(number) } = &frame.body
            && self.process.node.as_ref().is_some_and(|node| node.lets_barriers_pass())
        {
            let term = stamp.term;
            let channel = *channel;
            let number = *number;
            let mut passed = self.service.tuples_of(channel, term);
            if let Some(barrier) = passing {
                self.carry(barrier, channel, std::mem::take(&mut passed));
            }
            self.note_passage(now, &frame, false);
            let origin = frame.origin;
            self.handle(now, Event::BarrierPasses { term, channel, number, passed }, origin);
        } else if let Some(behind) = self.place_of_marker(&frame) {
            self.service.waiting.insert(behind, frame, interleaves);
        } else {
            self.service.waiting.push(frame, interleaves);
            if let Some(barrier) = passing.filter(|barrier| barrier.is_last) {
                self.pass_replay(barrier);
            }
        }
        if self.plan.credits > 0 {
            let load = self.service.waiting.load() as u64 + u64::from(self.service.is_serving());
            self.service.is_buffer |= load >= self.plan.credits;
            self.log.flow.queue = self.log.flow.queue.max(load);
            self.note_blocked(now);
        }
    }

    /// Behind how many items a trigger or the barrier of a source waits, if it passes any. A replay
    /// lands in the queue at once, and overdraws the credits. A real source would still have those
    /// inputs in its log, behind its next barrier.
    fn place_of_marker(&self, frame: &Frame) -> Option<usize> {
        let systems = &self.plan.systems;
        let is_of_source = match &frame.body {
            Body::Data { item: Item::Tuple(_), .. } => return None,
            Body::Data { channel, .. } if !systems.contract(*channel).source_barriers => {
                return None;
            }
            body => body.is_data(),
        };
        if is_of_source && self.is_replaying() {
            return Some(0);
        }
        let channels = systems.instance(systems.node(self.id).instance).inputs.len();
        let buffered = channels * self.plan.credits as usize;
        (buffered > 0 && (!is_of_source || buffered < self.service.waiting.len()))
            .then_some(buffered)
    }

    fn is_replaying(&self) -> bool {
        self.incarnation() > 1 && !self.service.is_buffer
    }

    /// Records a frame that will never be served, if it is a write that nothing repeats.
    pub(super) fn note_unflushed(&mut self, now: Nanos, frame: &Frame) {
        if frame.body.tuple_channel().is_some_and(|channel| self.plan.may_lose_writes(channel))
            && self.log.unflushed.last() != Some(&now)
        {
            self.log.unflushed.push(now);
        }
    }

    /// A writer of this sink has been rolled back. The backlog of a real sink waits in the buffer of
    /// its writer, and so is gone.
    pub(super) fn drop_backlog(&mut self, now: Nanos, writer: InstanceId, term: Term) {
        let plan = Rc::clone(&self.plan);
        let systems = &plan.systems;
        let is_sink = systems.instance(systems.node(self.id).instance).outputs.is_empty();
        // A job that stops for a savepoint closes its sinks in good order.
        if !is_sink || systems.instance(writer).region.is_none() || systems.rescale.is_some() {
            return;
        }
        let interleaves = self.interleaves();
        let mut backlog = std::mem::take(&mut self.service.waiting);
        while let Some(frame) = backlog.pop() {
            match &frame.body {
                Body::Data { channel, stamp, .. }
                    if systems.channel(*channel).from == writer
                        && stamp.term < term
                        && systems.contract(*channel).fences =>
                {
                    self.note_unflushed(now, &frame);
                    self.free_dropped(now, &frame);
                }
                _ => self.service.waiting.push(frame, interleaves),
            }
        }
    }

    /// Whether the tuples of different channels are served in the order of their schedules. This
    /// changes only while no frame waits.
    #[inline]
    fn interleaves(&self) -> bool {
        let systems = &self.plan.systems;
        !systems.workload.partitions.is_empty()
            || (self.service.replay.is_running()
                && systems.instance(systems.node(self.id).instance).inputs.len() > 1)
    }

    /// Whether a frame is a tuple that is old enough to be part of a replay.
    fn is_overdue(&self, now: Nanos, frame: &Frame) -> bool {
        let Body::Data { item: Item::Tuple(tuple), .. } = &frame.body else { return false };
        now.saturating_sub(tuple.scheduled) > self.plan.systems.settings.redirect
    }

    /// Whether a frame is a message that must not pass the items which wait. The item in service
    /// is no backlog. Neither is the replay after a restart, unless credits run out: it lands in the
    /// queue at once, while a real source would still have it in its log, behind the next barrier.
    pub(super) fn waits_behind_backlog(&self, now: Nanos, frame: &Frame) -> bool {
        let (Body::Message(bytes), Some(node)) = (&frame.body, &self.process.node) else {
            return false;
        };
        let cx = Cx { now, me: self.id, plan: &self.plan.systems };
        !self.service.waiting.is_empty()
            && !self.is_replaying()
            && node.waits_behind_inputs(&cx, bytes)
    }

    /// Records that an item waits for credits, and not for the processor.
    fn note_blocked(&mut self, now: Nanos) {
        if self.credits.blocked && !self.service.is_serving() && !self.service.is_idle() {
            self.log.flow.begin_wait(now);
        }
    }

    pub(super) fn finish_service(&mut self, now: Nanos) {
        let is_over = self.service.served_at <= now;
        if let Some(frame) = self.service.serving.take_if(|_| is_over) {
            self.service.is_buffer |= self.service.waiting.is_empty();
            self.handle_item(now, frame);
        }
        self.serve_queue(now);
    }

    /// Serves items until one takes time, while the process is up and neither paused nor blocked.
    pub(super) fn serve_queue(&mut self, now: Nanos) {
        while self.process.phase == Phase::Up
            && self.faults.pauses.is_empty()
            && !self.credits.blocked
            && self.service.serving.is_none()
            && let Some(frame) = self.service.waiting.pop()
        {
            self.serve(now, frame);
        }
        self.note_blocked(now);
    }

    /// Charges the processor time of an item first, and lets the strategy handle it at the end of
    /// that time. State changes and outputs then are one instant.
    fn serve(&mut self, now: Nanos, frame: BoxedFrame) {
        let Body::Data { channel, item, .. } = &frame.body else {
            return self.handle_item(now, frame);
        };
        let Some(node) = &self.process.node else { return };
        let cx = Cx { now, me: self.id, plan: &self.plan.systems };
        let mut cost = node.cost(&cx, *channel, item);
        if let Item::Tuple(tuple) = item
            && self.service.waiting.is_empty()
        {
            self.service.replay.note_empty_queue(tuple.scheduled);
        }
        if cost > 0 {
            for (fault, times) in self.faults.slow.iter().filter(|(_, times)| *times > 1) {
                cost = cost.saturating_mul(*times);
                self.log.hit(*fault).stretched += 1;
            }
        }
        self.log.cpu_ns += cost;
        let start = now.max(self.service.stalled_until);
        if start + cost == now {
            self.handle_item(now, frame);
        } else {
            self.service.serving = Some(frame);
            self.service.served_at = start + cost;
            self.schedule(start + cost, WorkClass::FinishService, Work::FinishService);
        }
    }

    fn handle_item(&mut self, now: Nanos, mut frame: BoxedFrame) {
        self.note_passage(now, &frame, false);
        self.note_input_wait(now, &frame);
        if let (Some(sunk), Body::Data { item: Item::Tuple(tuple), .. }) =
            (&mut self.sunk, &frame.body)
        {
            let stream = tuple.id.stream;
            let position = tuple.id.position;
            self.log.sink_got_an_id_twice |= !tuple.is_end() && sunk.covers(stream, position);
            sunk.advance(stream, position.next());
        }
        let from = frame.from;
        let origin = frame.origin;
        let lane = if self.plan.credits > 0 { frame.lane() } else { None };
        // Straight from the box: moving the whole body first costs two more copies.
        let event = match &mut frame.body {
            Body::Data { channel, stamp, item } => {
                let item = std::mem::replace(item, Item::Barrier(0));
                Event::Data { from, term: stamp.term, channel: *channel, item }
            }
            Body::Message(bytes) => Event::Message { from, bytes: std::mem::take(bytes) },
            _ => unreachable!("only items and messages are queued"),
        };
        Frame::keep(frame);
        self.handle(now, event, origin);
        if let Some(lane) = lane {
            self.free_or_withhold(now, lane);
        }
    }
}
