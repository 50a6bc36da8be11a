//! Carries out the effects that a strategy asks for.

use super::agenda::{Work, WorkClass};
use super::output_buffer::{BufferedOutput, follows_outputs};
use super::outside::committed;
use super::process::Phase;
use super::{Body, Frame, LeaseRequest, Machine, Mark, Origin, WorldRequest};
use crate::world::narrator::narrate;
use aftermath_judge::outputs::{Delivery, Route};
use aftermath_systems::plan::{Plan, Transactions};
use aftermath_systems::protocol::{
    Cause, Effect, Item, Link, MILLISECOND, Nanos, NodeId, Transaction, Tuple,
};

impl Machine {
    /// Carries out one effect. It is read in its place, because moving it would copy it twice.
    pub(super) fn execute(&mut self, now: Nanos, effect: &Effect, origin: Origin) {
        if !self.buffer.outputs.is_empty() && follows_outputs(effect, &self.plan.systems) {
            self.send_buffer(now);
        }
        let systems = &self.plan.systems;
        match *effect {
            Effect::Emit { to, channel, stamp, ref item, cause } => {
                let edge = systems.edge(systems.channel(channel).edge);
                let piggyback = edge.contract.piggyback_bytes;
                let protects = self.plan.into_protected(channel);
                let (messages, mut bytes, is_output) = match item {
                    Item::Tuple(tuple) if !tuple.is_marker() => (1, edge.tuple_bytes, true),
                    // The piggybacked value changes. It is part of the tuples that follow.
                    Item::Barrier(_) if piggyback > 0 => (0, 0, true),
                    // A real writer only waits for the acknowledgements that it gets anyway.
                    Item::Barrier(_) if edge.contract.flushes => (0, 0, false),
                    _ => (1, systems.settings.control_bytes, false),
                };
                self.count_traffic(cause, messages, bytes, protects);
                if piggyback > 0 && messages > 0 {
                    self.count_traffic(Cause::Control, 0, piggyback, protects);
                    bytes += piggyback;
                }
                let wait = if is_output { self.buffers_for(to) } else { 0 };
                if self.plan.credits > 0
                    && let Item::Tuple(tuple) = item
                    && !tuple.payload.is_watermark()
                {
                    self.take_credit(now, (channel, to), tuple, cause);
                }
                let body = || Body::Data { channel, stamp, item: item.clone() };
                match wait {
                    0 => self.send_frame(now, to, Frame::holding(body), bytes, origin),
                    _ => self.buffer(now, wait, BufferedOutput { to, body: body(), bytes, origin }),
                }
                // No more outputs will join them.
                if self.credits.blocked {
                    self.send_buffer(now);
                }
            }
            Effect::Link { to, link: ref link @ Link::Vote { channel, .. } }
                if systems.contract(channel).flushes =>
            {
                self.send(now, to, Body::Link(link.clone()), 0, origin);
            }
            Effect::Link { to, ref link } => {
                let (cause, bytes) = self.link_cost(link);
                if let Link::Trim { channel, safe } = link {
                    self.log.trims.push((now, *channel, safe.clone()));
                }
                let protects = match link {
                    Link::Ack { channel, .. } | Link::Trim { channel, .. } => {
                        let is_peer = systems.node(to).instance == systems.node(self.id).instance;
                        is_peer || self.plan.into_protected(*channel)
                    }
                    Link::Trigger { .. } => true,
                    _ => false,
                };
                self.count_traffic(cause, 1, bytes, protects);
                self.send(now, to, Body::Link(link.clone()), bytes, origin);
            }
            Effect::Send { to, ref bytes, ref modelled_bytes } => {
                // One message may carry bytes of several causes; the first counts the message.
                for (index, (cause, bytes)) in modelled_bytes.iter().enumerate() {
                    self.count_traffic(*cause, u64::from(index == 0), *bytes, true);
                    self.meter_message(now, to, *cause, *bytes);
                }
                let total = modelled_bytes.iter().map(|(_, bytes)| bytes).sum();
                if modelled_bytes.iter().any(|(cause, _)| *cause == Cause::State) {
                    self.note_state(now, Some(to), total);
                    self.serialize(now, total);
                }
                self.gauge.message_bytes += bytes.len() as i64;
                self.gauge.note_bytes(bytes.len());
                self.send(now, to, Body::Message(bytes.clone()), total, origin);
            }
            Effect::Save { key, ref blob, scope, ref covers } => {
                self.save(now, key, blob.clone(), scope, covers.clone());
            }
            Effect::Timer { id, at } => self.set_timer(id, at.max(now)),
            Effect::Deliver(ref tuple) => {
                self.log.deliveries.push(delivery(systems, self.id, now, tuple, origin));
            }
            Effect::Transact { writer, step: Transaction::Write(ref tuple) } => {
                let output = delivery(systems, self.id, now, tuple, origin);
                if systems.operator_of(self.id).transactions.reads_uncommitted {
                    self.log.deliveries.push(output.clone());
                }
                self.outside.write(writer, output);
            }
            Effect::Transact { writer, ref step } => {
                let Transactions { timeout, reads_uncommitted, commit_ns } =
                    systems.operator_of(self.id).transactions;
                if timeout > 0 {
                    self.log.timeouts.extend(self.outside.time_out(writer, step, now, timeout));
                }
                let outputs = self.outside.change(writer, step, now).into_iter();
                if let Some(oldest) = outputs.as_slice().first()
                    && timeout > 0
                {
                    let length =
                        now - oldest.at + Nanos::from(oldest.transaction_age_ms) * MILLISECOND;
                    self.log.longest_transaction_ns = self.log.longest_transaction_ns.max(length);
                }
                if commit_ns > 0 && outputs.len() > 0 {
                    self.log.cpu_ns += commit_ns;
                    self.service.occupy(now, commit_ns);
                }
                if !reads_uncommitted {
                    let visible = outputs.map(|output| committed(output, now, origin.lineage));
                    self.log.deliveries.extend(visible);
                }
            }
            Effect::Mark(name) => {
                narrate!(DEBUG, now, "{}: {name}", self.name());
                self.log.marks.push(Mark { at: now, name });
                self.reach_point(now, name);
            }
            Effect::Busy(duration_ns) => {
                self.log.stalls.push((now, now + duration_ns));
                self.service.stall(now + duration_ns);
            }
            Effect::Activate => {
                self.process.phase = Phase::Activating;
                let at = now + systems.settings.redirect;
                self.schedule(at, WorkClass::Start, Work::Activate);
            }
            Effect::Restart(from) => self.restart(now, from),
            Effect::Discard { slot, number } => {
                self.requests.push(WorldRequest::DeleteSaves { slot, number });
            }
            Effect::Heartbeats { ref to, term } => self.register_heartbeats(now, to.clone(), term),
            Effect::Lease { slot, for_ns } => {
                let node = self.id;
                let incarnation = self.process.incarnation;
                let request = LeaseRequest { at: now, node, incarnation, slot, for_ns };
                self.requests.push(WorldRequest::Lease(request));
            }
        }
    }

    /// Counts messages and modelled bytes. `protects`: they belong to a hop into a protected
    /// operator; that traffic is also counted apart.
    pub(super) fn count_traffic(
        &mut self,
        cause: Cause,
        messages: u64,
        bytes: u64,
        protects: bool,
    ) {
        self.log.traffic.add(cause, messages, bytes);
        if protects {
            self.log.hop_traffic.add(cause, messages, bytes);
        }
    }

    /// The cause and the modelled bytes of a control message.
    pub(super) fn link_cost(&self, link: &Link) -> (Cause, u64) {
        let settings = &self.plan.systems.settings;
        match link {
            Link::Heartbeat { .. } => (Cause::Heartbeat, settings.heartbeat_bytes),
            Link::Ack { .. } | Link::Vote { .. } | Link::Commit { .. } => {
                (Cause::Ack, settings.ack_bytes)
            }
            Link::Trigger { .. } => (Cause::Marker, settings.control_bytes),
            Link::Trim { .. } => (Cause::Trim, settings.ack_bytes),
            Link::Takeover { .. }
            | Link::Rewound { .. }
            | Link::Wanted { .. }
            | Link::Hello { .. }
            | Link::Welcome { .. }
            | Link::Resume { .. }
            | Link::Expired { .. } => (Cause::Control, settings.control_bytes),
        }
    }
}

fn delivery(plan: &Plan, sink: NodeId, at: Nanos, tuple: &Tuple, origin: Origin) -> Delivery {
    let Tuple { id, semantic, scheduled, payload } = tuple.clone();
    let semantic = plan.output_id(sink, id.stream, semantic);
    let route = Route { sink: plan.node(sink).instance.0, stream: id.stream.0 };
    let lineage = origin.lineage;
    // The end of the stream closes windows that would have ended later.
    let end = plan.workload.end_at;
    let has_windows = || plan.graph.operators.iter().any(|spec| spec.is_window_of_pairs());
    let scheduled = if scheduled > end && has_windows() { end } else { scheduled };
    Delivery { at, semantic, scheduled, lineage, payload, route, transaction_age_ms: 0 }
}
