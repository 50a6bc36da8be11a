//! The source: a log that emits the workload on schedule.
//!
//! The log outlives the process and the machine, unless `source.replayable` is off. A source that
//! has restarted does not know which tuples have arrived. It says hello, and sends a reader nothing
//! before that reader has said where it continues. Each restart begins a term, which a reader
//! learns before the first tuple: it refuses those of earlier terms and of earlier requests.
//!
//! A task that reads several channels gets the barriers of its checkpoints from its sources. A reader
//! refuses a barrier as it refuses tuples, so the source repeats it after each request.

use crate::blocks::Ports;
use crate::claim::{Answer, Claim, Delivery, Downstream, Situation};
use crate::context::Cx;
use crate::node::Node;
use crate::plan::{Dedup, Feed, Plan};
use crate::planted_bugs::Bug;
use crate::planted_nodes::{WrongVariant, plant};
use crate::points::{PAIR_COMPLETE, Point};
use crate::protocol::{
    ChannelId, DeliveryId, Effect, Effects, Event, Link, Nanos, NodeId, Payload, Position,
    Positions, Request, Resend, SemanticId, StreamId, Term, TimerId, Tuple,
};
use crate::strategy::Strategy;
use std::collections::{BTreeMap, BTreeSet};

const EMIT: TimerId = TimerId(0);

/// Emits each input at its scheduled instant, retains it if the contract says so, and sends it
/// again when a new primary requests it.
#[derive(Clone)]
pub struct Source {
    ports: Ports,
    stream: StreamId,
    /// Larger after each restart.
    term: Term,
    next: usize,
    done: bool,
    /// See [`SourceLog::paced`].
    paced: bool,
    /// The readers that have not said where they continue since the source has restarted.
    silent: BTreeSet<(ChannelId, NodeId)>,
    /// The newest checkpoint that was triggered on each channel, after the term of its reader.
    triggers: BTreeMap<ChannelId, (Term, u64)>,
}

impl Source {
    /// The points that a source marks.
    pub const POINTS: &[Point] = PAIR_COMPLETE;

    /// The source at `me`.
    pub fn new(cx: &Cx) -> Source {
        let (stream, _) = cx.plan.instance(cx.instance()).streams[0];
        let ports = Ports::new(cx);
        let (silent, triggers) = Default::default();
        Source { ports, stream, term: 1, next: 0, done: false, paced: false, silent, triggers }
    }

    fn start(&mut self, cx: &Cx, incarnation: u32, fx: &mut Effects) {
        self.term = incarnation;
        if incarnation > 1 {
            self.ports.outbox.forget_terms();
            for channel in &cx.plan.instance(cx.instance()).outputs {
                let readers = &cx.plan.instance(cx.plan.channel(*channel).to).replicas;
                self.silent.extend(readers.iter().map(|reader| (*channel, *reader)));
            }
            let workload = &cx.plan.workload;
            if !workload.replayable {
                // Nobody has noted the inputs that were due meanwhile.
                self.next = workload.inputs.partition_point(|input| input.scheduled < cx.now);
            }
            Ports::hello(cx, incarnation, fx);
            let instance = cx.instance();
            for coordinator in Source::coordinators(cx) {
                fx.link(coordinator, Link::Hello { instance, incarnation });
            }
        }
        self.skip_others(cx);
        self.emit(cx, fx);
    }

    /// The machines that may trigger the barriers of this source.
    fn coordinators(cx: &Cx) -> BTreeSet<NodeId> {
        let channels = cx.plan.instance(cx.instance()).outputs.iter();
        let with_barriers = channels.filter(|channel| cx.plan.contract(**channel).source_barriers);
        let readers = with_barriers.map(|channel| cx.plan.channel(*channel).to);
        readers.flat_map(|reader| cx.plan.coordinators(reader)).copied().collect()
    }

    /// Sends the barrier that was triggered on a channel, if its reader is ready for it.
    fn send_barrier(&self, cx: &Cx, channel: ChannelId, fx: &mut Effects) {
        let outbox = &self.ports.outbox;
        if let Some(&(term, number)) = self.triggers.get(&channel)
            && let Some((known, reader)) = outbox.known(cx.plan.channel(channel).to)
            && known == term
            && !self.silent.contains(&(channel, reader))
        {
            outbox.emit_barrier_on(|it| it == channel, self.term, number, fx);
        }
    }

    fn due(&self, cx: &Cx) -> Option<Nanos> {
        let workload = &cx.plan.workload;
        let end = (!self.done).then_some(workload.end_at);
        workload.inputs.get(self.next).map(|input| input.scheduled).or(end)
    }

    /// Whether the input with this number belongs to this source.
    fn emits(cx: &Cx, number: usize) -> bool {
        cx.plan.workload.is_emitted_at(number, cx.plan.instance(cx.instance()))
    }

    /// Moves past the inputs of other sources and partitions.
    fn skip_others(&mut self, cx: &Cx) {
        let instance = cx.plan.instance(cx.instance());
        self.next = cx.plan.workload.next_emitted_at(self.next, instance.operator, instance.index);
    }

    /// The tuple with this number; after the last one the end of the stream.
    fn tuple(&self, cx: &Cx, number: usize) -> Tuple {
        let workload = &cx.plan.workload;
        let original = workload.original(number);
        let payload = workload.inputs.get(number).map_or(Payload::End, |it| it.payload.clone());
        Tuple {
            id: DeliveryId { stream: self.stream, position: Position::of(number as u64) },
            semantic: SemanticId { kind: 0, key: 0, index: original.number },
            scheduled: original.event_time,
            payload,
        }
    }

    fn emit(&mut self, cx: &Cx, fx: &mut Effects) {
        while self.due(cx).is_some_and(|due| due <= cx.now) {
            let tuple = self.tuple(cx, self.next);
            self.done = tuple.is_end();
            self.next += usize::from(!self.done);
            self.skip_others(cx);
            let before = fx.list.len();
            self.ports.outbox.emit(cx, self.term, &tuple, fx, |_| {});
            if !self.silent.is_empty() {
                let emitted = fx.list.split_off(before);
                fx.list.extend(emitted.into_iter().filter(|effect| !self.is_early(effect)));
            }
            if self.paced && fx.list.len() > before {
                break;
            }
        }
        if let Some(due) = self.due(cx) {
            fx.timer(EMIT, due);
        }
    }

    /// Whether the reader of an emitted tuple has not said where it continues.
    fn is_early(&self, effect: &Effect) -> bool {
        matches!(effect, Effect::Emit { to, channel, .. } if self.silent.contains(&(*channel, *to)))
    }

    /// A reader continues. Returns whether it is the first time since the source has restarted.
    fn continues(&mut self, cx: &Cx, reader: NodeId, channel: ChannelId, fx: &mut Effects) -> bool {
        let is_read = |silent: &BTreeSet<_>, channel: ChannelId| {
            let readers = &cx.plan.instance(cx.plan.channel(channel).to).replicas;
            readers.iter().any(|reader| !silent.contains(&(channel, *reader)))
        };
        let was_read = is_read(&self.silent, channel);
        let is_first = self.silent.remove(&(channel, reader));
        let mut channels = cx.plan.instance(cx.instance()).outputs.iter();
        if !was_read && channels.all(|channel| is_read(&self.silent, *channel)) {
            fx.mark("pair-complete");
        }
        is_first
    }

    /// A reader has everything before `wanted`, and is sent the rest.
    fn read_on(
        &mut self,
        cx: &Cx,
        reader: NodeId,
        channel: ChannelId,
        wanted: &Positions,
        fx: &mut Effects,
    ) {
        if !self.continues(cx, reader, channel, fx) {
            return;
        }
        self.ports.outbox.forget_request(reader, channel);
        // Without a log nothing comes again but the end of the stream.
        let first = if cx.plan.workload.replayable {
            wanted.get(self.stream).sequence as usize
        } else {
            self.next
        };
        for number in first..self.next + usize::from(self.done) {
            let tuple = self.tuple(cx, number);
            if Source::emits(cx, number) && !wanted.covers(self.stream, tuple.id.position) {
                self.ports.outbox.send_to(reader, channel, self.term, &tuple, fx);
            }
        }
    }

    /// A welcome that answers no hello. It only tells the term.
    fn introduction(&self, cx: &Cx) -> Link {
        let instance = cx.instance();
        let term = self.term;
        let next = Positions::default();
        Link::Welcome { instance, term, answers: 0, incarnation: 0, yours: (0, cx.me), next }
    }

    fn on_link(&mut self, cx: &Cx, from: NodeId, link: &Link, fx: &mut Effects) {
        match link {
            Link::Wanted { channel, term, from: wanted } if *term == self.term => {
                return self.read_on(cx, from, *channel, wanted, fx);
            }
            // A new primary. If it was a standby that is fed, it answers the hello as well.
            Link::Takeover { node, resend: Some(Request { channel, which, .. }), .. }
                if *which != Resend::Nothing
                    || cx.plan.contract(*channel).feed == Feed::Primary =>
            {
                self.continues(cx, *node, *channel, fx);
                if self.term > 1 {
                    // The reader may have started after the hello.
                    fx.link(*node, self.introduction(cx));
                }
            }
            Link::Trigger { channel, term, number } => {
                let newest = self.triggers.entry(*channel).or_default();
                *newest = (*term, *number).max(*newest);
            }
            // It has restarted, and did not hear that the source has.
            Link::Hello { .. } if self.silent.iter().any(|(_, reader)| *reader == from) => {
                let instance = cx.instance();
                let incarnation = self.term;
                fx.link(from, Link::Hello { instance, incarnation });
            }
            _ => {}
        }
        self.ports.on_link(cx, Some(self.term), from, link, fx);
    }
}

impl Node for Source {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        match event {
            Event::Started { incarnation, .. } => self.start(cx, incarnation, fx),
            Event::Timer(EMIT) => self.emit(cx, fx),
            Event::Link { from, link } => {
                self.on_link(cx, from, &link, fx);
                if let Link::Trigger { channel, .. }
                | Link::Wanted { channel, .. }
                | Link::Takeover { resend: Some(Request { channel, .. }), .. } = link
                {
                    self.send_barrier(cx, channel, fx);
                }
            }
            _ => {}
        }
    }

    fn is_primary(&self) -> bool {
        true
    }

    fn retained(&self) -> u64 {
        self.ports.outbox.retained()
    }

    fn settled(&self) -> bool {
        self.done
    }
}

const WRONG_VARIANTS: &[WrongVariant<Source>] = &[
    WrongVariant::on(Bug::MissedInputsSkipped, |honest, cx, event, fx| {
        if let Event::Started { incarnation: 2.., .. } = &event {
            let inputs = &cx.plan.workload.inputs;
            honest.next = inputs.partition_point(|input| input.scheduled < cx.now);
        }
        honest.on(cx, event, fx);
        honest.silent.clear();
    }),
    WrongVariant::on(Bug::HelloSaidOnce, |honest, cx, event, fx| {
        let starts = matches!(event, Event::Started { .. });
        honest.on(cx, event, fx);
        fx.list.retain(|it| starts || !matches!(it, Effect::Link { link: Link::Hello { .. }, .. }));
    }),
    // The replay stops before `next`, which is the number of the end marker.
    WrongVariant::on(Bug::EndNotResent, |honest, cx, event, fx| {
        let replays = matches!(event, Event::Link { link: Link::Wanted { .. }, .. });
        let was_done = replays && std::mem::take(&mut honest.done);
        honest.on(cx, event, fx);
        honest.done |= was_done;
    }),
    WrongVariant::on(Bug::SourceLogNotRebuilt, |honest, cx, event, fx| {
        let restarts = matches!(event, Event::Started { incarnation: 2.., .. });
        honest.on(cx, event, fx);
        if restarts {
            honest.ports.outbox.adopt_log(Vec::new());
        }
    }),
    WrongVariant::on(Bug::SourceTermReused, |honest, cx, mut event, fx| {
        if let Event::Started { incarnation, .. } = &mut event {
            *incarnation = (*incarnation).min(2);
        }
        honest.on(cx, event, fx);
    }),
];

/// What a source promises when its machine fails.
pub struct SourceLog {
    /// Whether its tuples can be read again.
    pub replayable: bool,
    /// Whether it sends one input for each timer event, so that flow control can stop it after any.
    pub paced: bool,
}

impl Strategy for SourceLog {
    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        let source = Source { paced: self.paced, ..Source::new(&Cx { now: 0, me, plan }) };
        plant(plan, source, WRONG_VARIANTS)
    }

    fn log_survives(&self) -> bool {
        self.replayable
    }

    fn claim(&self, situation: &Situation) -> Answer {
        let behind = situation.downstream;
        let spoilt = Claim {
            value: behind.value(),
            state_same: behind == Downstream::Stateless,
            ..Claim::PRECISE
        };
        Answer::Claim(match situation.dedup {
            _ if !self.replayable => Claim { delivery: Delivery::GAP, ..spoilt },
            // A reader does not count the tuples that still wait for its processor.
            Dedup::Off => Claim { delivery: Delivery::DUPLICATES, ..spoilt },
            Dedup::Receiver | Dedup::Handshake => Claim::PRECISE,
        })
    }
}
