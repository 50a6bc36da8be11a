//! Frames that arrive.

use super::agenda::{WorkClass, WorkKey};
use super::credits::may_redirect;
use super::process::Phase;
use super::{Body, BoxedFrame, Frame, Machine, Origin};
use crate::plan::Mutation;
use aftermath_systems::planted_bugs::Bug;
use aftermath_systems::protocol::{Event, Link, Nanos, NodeId};

/// Frames that a dead machine sent and that never arrive.
#[derive(Clone, Copy, Debug)]
pub struct LostFrames {
    pub from: NodeId,
    pub sent_until: Nanos,
    /// Only frames that are due at this instant or later, ns.
    pub due_from: Nanos,
    /// Only frames that had not left by this instant, ns.
    pub unsent_at: Option<Nanos>,
}

impl LostFrames {
    fn include(&self, frame: &Frame) -> bool {
        frame.from == self.from
            && frame.sent <= self.sent_until
            && frame.due >= self.due_from
            && self.unsent_at.is_none_or(|at| frame.left > at)
    }
}

impl Machine {
    /// Takes a frame from the wire. It waits in the agenda until it is due.
    ///
    /// # Panics
    /// When the frame is late: a world that carries frames too slowly is a bug of aftermath.
    #[inline]
    pub fn deliver(&mut self, frame: BoxedFrame) {
        assert!(frame.due >= self.clock, "a frame due at {} arrived at {}", frame.due, self.clock);
        let mut sender = frame.from;
        let mut count = frame.count;
        if self.plan.breaks(Mutation::ArrivalOrder) {
            self.count += 1;
            sender = self.id;
            count = self.count;
        }
        let key = WorkKey::new(frame.due, WorkClass::Receive, sender, count);
        self.agenda.insert_frame(key, frame);
    }

    /// Frames that another machine sent before it died are lost.
    pub fn lose(&mut self, frames: LostFrames) {
        self.lost_frames.push(frames);
    }

    /// Whether a frame was lost with its sender.
    #[inline]
    pub(super) fn is_lost(&self, frame: &Frame) -> bool {
        self.lost_frames.iter().any(|lost| lost.include(frame))
    }

    /// Counts a frame that is no longer in flight.
    #[inline]
    pub(super) fn note_arrival(&mut self, frame: &Frame) {
        self.relevant_done += u64::from(frame.may_cause_output());
        self.gauge.frames_done += 1;
        if let Body::Message(bytes) = &frame.body
            && !frame.is_copy
        {
            self.gauge.message_bytes -= bytes.len() as i64;
        }
    }

    pub(super) fn receive(&mut self, now: Nanos, frame: BoxedFrame) {
        self.note_arrival(&frame);
        if self.is_down() || self.is_lost(&frame) {
            self.log.frames_lost += 1;
            self.note_unflushed(now, &frame);
            self.note_passage(now, &frame, true);
            self.free_dropped(now, &frame);
            if self.process.refuses
                && self.plan.hears_refusals
                && matches!(frame.body, Body::Message(_))
            {
                self.refuse(now, frame.from);
            }
            if self.is_down()
                && let Some(hit) = self.latest_kill()
            {
                let is_message = frame.body.is_barrier() || matches!(frame.body, Body::Message(_));
                hit.items_lost += u64::from(frame.body.is_data() && !is_message);
                hit.messages_lost += u64::from(is_message);
            }
            return;
        }
        let unordered = self.plan.systems.bug == Some(Bug::SessionUnordered);
        if !frame.body.is_heartbeat() && !unordered {
            // The session drops a copy: its original has arrived, or was lost with a dead process.
            if frame.is_copy {
                self.log.copies_dropped += 1;
                return;
            }
            let session = self.connections.sessions.with(frame.from);
            assert!(frame.session > session.received, "links are FIFO: {frame:?}");
            session.received = frame.session;
        }
        if self.plan.redelivers {
            self.schedule_redelivery(now, &frame);
        }
        self.accept(now, frame);
    }

    pub(super) fn receive_again(&mut self, now: Nanos, frame: BoxedFrame) {
        self.relevant_done += 1;
        self.gauge.frames_done += 1;
        if !self.is_down() {
            self.accept(now, frame);
        }
    }

    pub(super) fn notice_reset(&mut self, now: Nanos, peer: NodeId) {
        if self.process.phase == Phase::Up {
            self.handle(now, Event::ConnectionLost(peer), Origin::default());
        }
    }

    /// Queues an item of the dataflow, or hands a message to the process at once.
    #[inline]
    fn accept(&mut self, now: Nanos, frame: BoxedFrame) {
        if frame.body.is_data() || self.waits_behind_backlog(now, &frame) {
            return self.enqueue(now, frame);
        }
        self.note_passage(now, &frame, false);
        if let Body::Link(Link::Hello { instance, .. }) = frame.body
            && self.plan.systems.is_source(instance)
        {
            self.note_queued(now, instance);
        }
        if let Body::Link(Link::Takeover { instance, term, .. }) = frame.body {
            self.drop_backlog(now, instance, term);
        }
        let from = frame.from;
        let origin = frame.origin;
        let redirects = self.plan.credits > 0 && may_redirect(&frame.body);
        let event = match Frame::unbox(frame) {
            Body::Data { .. } => unreachable!("items are queued"),
            Body::Link(link) => Event::Link { from, link },
            Body::Message(bytes) => Event::Message { from, bytes },
            Body::ConnectionLost => Event::ConnectionLost(from),
            Body::Credits { channel, total } => {
                return self.receive_credits(now, (channel, from), total);
            }
        };
        self.handle(now, event, origin);
        if self.process.incarnation > 1 {
            self.requeue_replay(now);
        }
        if redirects {
            self.review_receivers(now);
        }
    }
}
