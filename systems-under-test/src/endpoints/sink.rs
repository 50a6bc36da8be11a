//! The appending sink: records delivery and deduplication position in one durable step.

use crate::blocks::Ports;
use crate::context::Cx;
use crate::node::Node;
use crate::planted_bugs::Bug;
use crate::planted_nodes::{WrongVariant, plant};
use crate::protocol::{ChannelId, Effects, Event, Item, Link, Nanos, SenderStamp, Term};

/// The sink is at most out of reach for a while, so its term never changes.
const TERM: Term = 1;

/// Delivers every tuple to the outside world. A delivered tuple is safe, so the sink acknowledges
/// and trims at the same time.
#[derive(Clone)]
pub struct Sink {
    ports: Ports,
}

impl Sink {
    /// The sink at `me`.
    pub fn new(cx: &Cx) -> Sink {
        Sink { ports: Ports::new(cx) }
    }

    /// The sink at `me`, or the wrong variant of it that the plan asks for.
    pub fn node(cx: &Cx) -> Box<dyn Node> {
        plant(cx.plan, Sink::new(cx), WRONG_VARIANTS)
    }
}

impl Node for Sink {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        let inbox = &mut self.ports.inbox;
        match event {
            Event::Started { .. } => inbox.start_acks(cx, fx),
            Event::Timer(timer) => {
                if let Some(edge) = inbox.on_ack_timer(cx, timer, fx) {
                    inbox.acknowledge(cx, edge, inbox.received(), fx);
                    inbox.trim(cx, Some(edge), inbox.received(), fx);
                }
            }
            Event::Data { from, channel, item: Item::Barrier(number), .. }
                if cx.plan.contract(channel).flushes =>
            {
                fx.link(from, Link::Vote { channel, number, prepared: true });
            }
            Event::Data { channel, item, .. } if !inbox.is_duplicate(channel, &item) => {
                inbox.take(channel, &item);
                if let Item::Tuple(tuple) = item
                    && !tuple.is_end()
                {
                    fx.deliver(tuple);
                }
            }
            Event::Link { from, link } => self.ports.on_link(cx, Some(TERM), from, &link, fx),
            _ => {}
        }
    }

    fn admits(&self, _cx: &Cx, stamp: SenderStamp, channel: ChannelId) -> bool {
        self.ports.inbox.admits(stamp, channel)
    }

    fn cost(&self, cx: &Cx, _channel: ChannelId, item: &Item) -> Nanos {
        write_time(cx, item)
    }

    fn is_primary(&self) -> bool {
        true
    }
}

/// The CPU time that a sink needs for an item, ns. It must look at a duplicate too.
pub(super) fn write_time(cx: &Cx, item: &Item) -> Nanos {
    match item {
        Item::Tuple(tuple) if !tuple.is_marker() => cx.plan.operator_of(cx.me).service_ns,
        Item::Tuple(_) | Item::Barrier(_) => 0,
    }
}

const WRONG_VARIANTS: &[WrongVariant<Sink>] =
    &[WrongVariant::on(Bug::SinkPositionsPerTerm, |honest, cx, event, fx| {
        let inbox = &mut honest.ports.inbox;
        if let Event::Link { link: Link::Takeover { instance, term, .. }, .. } = &event
            && inbox.known(*instance).is_some_and(|(known, _)| known < *term)
        {
            let channels = inbox.channels().map(|(channel, _)| cx.plan.channel(channel));
            let written = channels.filter(|channel| channel.from == *instance);
            let streams: Vec<_> = written.flat_map(|channel| &channel.streams).collect();
            let mut state = inbox.state();
            state.wanted = state.wanted.only(|stream| !streams.contains(&&stream));
            inbox.restore(state);
        }
        honest.on(cx, event, fx);
    })];
