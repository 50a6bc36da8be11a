//! The transactional sink. It writes outputs into transactions of the outside world, which outlive
//! its process and its machine. The barrier of a checkpoint ends a transaction. When the checkpoint
//! is complete, the writer commits the transaction, and readers see its outputs.
//!
//! A restarted sink does not know which outputs it has missed. It takes none until its writers have
//! gone back to their last complete checkpoint and say where they continue.
//!
//! A writer whose commits hold positions may continue from before its last commit. The sink drops
//! the outputs that it has committed already.

use super::sink::write_time;
use crate::blocks::Ports;
use crate::context::Cx;
use crate::node::Node;
use crate::plan::Dedup;
use crate::planted_bugs::Bug;
use crate::planted_nodes::{WrongVariant, plant};
use crate::points::Point;
use crate::protocol::{
    Blob, ChannelId, Effect, Effects, Event, InstanceId, Item, Link, Nanos, NodeId, Positions,
    SaveKey, Scope, SenderStamp, Term, TimerId, Transaction,
};
use std::collections::{BTreeMap, VecDeque};

/// A sink is never replaced, so its term never changes.
const TERM: Term = 1;
/// The oldest transaction may have expired: the timer of the first channel, one for each.
const EXPIRY: u16 = 0x100;

/// The sink at one node.
#[derive(Clone)]
pub struct Transactional {
    incarnation: u32,
    writers: BTreeMap<ChannelId, Writer>,
}

/// The writer of one channel, since it continued last.
#[derive(Clone)]
struct Writer {
    node: NodeId,
    term: Term,
    /// Whether outputs are taken. If not, the writer must say first where it continues.
    is_open: bool,
    /// Next wanted position of each stream.
    wanted: Positions,
    /// The last checkpoint whose barrier has arrived.
    barrier: u64,
    /// When the transaction began that takes outputs now, ns.
    begun: Option<Nanos>,
    /// Transactions that wait for their commit: the checkpoint, and when each began, ns.
    prepared: VecDeque<(u64, Nanos)>,
    /// If commits hold positions: the bounds of the outputs before each uncommitted barrier.
    bounds: VecDeque<(u64, Positions)>,
    /// The bounds of the committed outputs, of all terms.
    committed: Positions,
}

impl Writer {
    fn new(node: NodeId, term: Term, is_open: bool) -> Writer {
        Writer {
            node,
            term,
            is_open,
            wanted: Positions::default(),
            barrier: 0,
            begun: None,
            prepared: VecDeque::new(),
            bounds: VecDeque::new(),
            committed: Positions::default(),
        }
    }

    /// When the oldest transaction began that is not committed, ns.
    fn oldest(&self) -> Option<Nanos> {
        self.prepared.front().map(|(_, begun)| *begun).or(self.begun)
    }
}

impl Transactional {
    /// The points that a transactional sink marks.
    pub const POINTS: &[Point] = &[
        Point::of_replicas("output-prepared", "a sink has prepared the outputs of a checkpoint"),
        Point::of_replicas("output-committed", "a sink has committed the outputs of a checkpoint"),
        Point::of_replicas("output-expired", "a sink has aborted prepared outputs after a timeout"),
        Point::of_replicas("pair-complete", "all writers of a sink have resumed after a restart"),
    ];

    /// The sink at `me`.
    pub fn new(cx: &Cx) -> Transactional {
        let writer = |channel: &ChannelId| {
            let first = cx.plan.instance(cx.plan.channel(*channel).from).replicas[0];
            (*channel, Writer::new(first, 1, true))
        };
        let inputs = &cx.plan.instance(cx.instance()).inputs;
        Transactional { incarnation: 1, writers: inputs.iter().map(writer).collect() }
    }

    /// The sink at `me`, or the wrong variant of it that the plan asks for.
    pub fn node(cx: &Cx) -> Box<dyn Node> {
        plant(cx.plan, Transactional::new(cx), WRONG_VARIANTS)
    }

    fn start(&mut self, cx: &Cx, incarnation: u32, fx: &mut Effects) {
        self.incarnation = incarnation;
        if incarnation > 1 {
            for writer in self.writers.values_mut() {
                *writer = Writer::new(writer.node, 0, false);
            }
            Ports::hello(cx, incarnation, fx);
        }
    }

    fn take(&mut self, cx: &Cx, channel: ChannelId, term: Term, item: Item, fx: &mut Effects) {
        let Some(writer) = self.writers.get_mut(&channel) else { return };
        // The item was admitted, and has waited in the queue while its writer was replaced. It
        // belongs to a transaction that is aborted by now.
        if term < writer.term {
            return;
        }
        match item {
            Item::Tuple(tuple) => {
                let stream = tuple.id.stream;
                let position = tuple.id.position;
                let contract = cx.plan.contract(channel);
                let drops = contract.dedup != Dedup::Off || contract.commits_positions;
                let is_known = drops && writer.wanted.covers(stream, position);
                if tuple.is_end() || is_known || writer.committed.covers(stream, position) {
                    return;
                }
                writer.wanted.advance(stream, position.next());
                if writer.oldest().is_none() {
                    expire_after(cx, channel, cx.now, fx);
                }
                writer.begun.get_or_insert(cx.now);
                fx.transact(channel, Transaction::Write(tuple));
            }
            Item::Barrier(number) if number > writer.barrier => {
                writer.barrier = number;
                if let Some(begun) = writer.begun.take() {
                    writer.prepared.push_back((number, begun));
                }
                if cx.plan.contract(channel).commits_positions {
                    writer.bounds.push_back((number, writer.wanted.clone()));
                }
                fx.transact(channel, Transaction::Prepare(number));
                // The outputs are prepared when the device has written them.
                let key = SaveKey { slot: u32::from(channel.0), number };
                fx.save(key, Blob::default(), Scope::Local, Positions::default());
            }
            Item::Barrier(_) => {}
        }
    }

    /// The term and the primary of a writer whose replicas choose their terms themselves. They must
    /// learn the last one, because the sink refuses earlier ones.
    fn elected(&self, cx: &Cx, instance: InstanceId) -> Option<(Term, NodeId)> {
        let (_, writer) = self.writers.iter().find(|(channel, _)| {
            cx.plan.channel(**channel).from == instance
                && cx.plan.contract(**channel).commits_positions
        })?;
        Some((writer.term, writer.node))
    }

    fn vote(&self, key: SaveKey, prepared: bool, fx: &mut Effects) {
        let channel = ChannelId(key.slot as u16);
        let number = key.number;
        if prepared {
            fx.mark("output-prepared");
        }
        if let Some(writer) = self.writers.get(&channel) {
            fx.link(writer.node, Link::Vote { channel, number, prepared });
        }
    }

    fn commit(&mut self, channel: ChannelId, number: u64, fx: &mut Effects) {
        if let Some(writer) = self.writers.get_mut(&channel) {
            writer.prepared.retain(|(prepared, _)| *prepared > number);
            while let Some((_, bounds)) = writer.bounds.front().filter(|(of, _)| *of <= number) {
                bounds.iter().for_each(|(stream, bound)| writer.committed.advance(stream, bound));
                writer.bounds.pop_front();
            }
            // Also if none is known: this process may have restarted since.
            fx.transact(channel, Transaction::Commit(number));
            fx.mark("output-committed");
        }
    }

    /// The writer has restored checkpoint `number`, and continues from there in a new term.
    fn resume(
        &mut self,
        from: NodeId,
        channel: ChannelId,
        term: Term,
        number: u64,
        fx: &mut Effects,
    ) {
        self.commit(channel, number, fx);
        fx.transact(channel, Transaction::Abort);
        let committed = self.writers.remove(&channel).map(|old| old.committed).unwrap_or_default();
        self.writers.insert(channel, Writer { committed, ..Writer::new(from, term, true) });
        if self.writers.values().all(|writer| writer.is_open) {
            fx.mark("pair-complete");
        }
    }

    /// Gives up transactions that were not committed in time. Their writer must go back: it
    /// computes again what no complete checkpoint covers.
    fn expire(&mut self, cx: &Cx, channel: ChannelId, fx: &mut Effects) {
        let Some(writer) = self.writers.get_mut(&channel) else { return };
        let Some(oldest) = writer.oldest().filter(|_| writer.is_open) else { return };
        let timeout = cx.plan.operator_of(cx.me).transactions.timeout;
        let is_over = |begun: Nanos| begun + timeout <= cx.now;
        if !is_over(oldest) {
            return expire_after(cx, channel, oldest, fx);
        }
        while let Some((number, _)) = writer.prepared.front().filter(|(_, begun)| is_over(*begun)) {
            fx.transact(channel, Transaction::Expire(*number));
            fx.mark("output-expired");
            writer.prepared.pop_front();
        }
        writer.is_open = false;
        fx.link(writer.node, Link::Expired { channel, term: writer.term });
    }
}

/// Sets the timer for a transaction that began at this instant.
fn expire_after(cx: &Cx, channel: ChannelId, begun: Nanos, fx: &mut Effects) {
    let timeout = cx.plan.operator_of(cx.me).transactions.timeout;
    if timeout > 0 {
        fx.timer(TimerId(EXPIRY + channel.0), begun + timeout);
    }
}

impl Node for Transactional {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        match event {
            Event::Started { incarnation, .. } => self.start(cx, incarnation, fx),
            Event::Data { channel, term, item, .. } => self.take(cx, channel, term, item, fx),
            Event::Timer(TimerId(id)) => self.expire(cx, ChannelId(id - EXPIRY), fx),
            Event::Saved(key) => self.vote(key, true, fx),
            Event::SaveRefused(key) => self.vote(key, false, fx),
            Event::Link { from, link } => match link {
                Link::Hello { instance: sender, incarnation: answers } => {
                    let instance = cx.instance();
                    let incarnation = self.incarnation;
                    let yours = self.elected(cx, sender).unwrap_or((TERM, from));
                    let next = Positions::default();
                    let welcome =
                        Link::Welcome { instance, term: TERM, answers, incarnation, yours, next };
                    fx.link(from, welcome);
                }
                Link::Commit { channel, number } => self.commit(channel, number, fx),
                Link::Resume { channel, term, number, answers } => {
                    let is_new = self.writers.get(&channel).is_some_and(|old| term > old.term);
                    if is_new && answers == self.incarnation {
                        self.resume(from, channel, term, number, fx);
                    }
                }
                _ => {}
            },
            _ => {}
        }
    }

    /// Refuses a replaced writer even if fencing is off: a transaction belongs to one writer.
    fn admits(&self, _cx: &Cx, stamp: SenderStamp, channel: ChannelId) -> bool {
        let writer = self.writers.get(&channel);
        writer.is_some_and(|writer| writer.is_open && stamp.term >= writer.term)
    }

    fn cost(&self, cx: &Cx, _channel: ChannelId, item: &Item) -> Nanos {
        write_time(cx, item)
    }

    fn is_primary(&self) -> bool {
        true
    }

    fn settled(&self) -> bool {
        self.writers.values().all(|writer| writer.is_open && writer.oldest().is_none())
    }
}

const WRONG_VARIANTS: &[WrongVariant<Transactional>] = &[
    WrongVariant::on(Bug::CommittedBoundsForgotten, |honest, cx, event, fx| {
        let Event::Link { link: Link::Resume { channel, term, .. }, .. } = event else {
            return honest.on(cx, event, fx);
        };
        let is_new = honest.writers.get(&channel).is_some_and(|old| term > old.term);
        honest.on(cx, event, fx);
        if let Some(writer) = honest.writers.get_mut(&channel).filter(|_| is_new) {
            writer.committed = Positions::default();
        }
    }),
    // Without a prepared transaction in memory, there seems to be nothing to commit.
    WrongVariant::on(Bug::UnknownCommitSkipped, |honest, cx, event, fx| {
        let idle = honest.writers.iter().filter(|(_, writer)| writer.prepared.is_empty());
        let idle: Vec<ChannelId> = idle.map(|(channel, _)| *channel).collect();
        honest.on(cx, event, fx);
        fx.list.retain(|effect| match effect {
            Effect::Transact { writer, step: Transaction::Commit(_) } => !idle.contains(writer),
            _ => true,
        });
    }),
];
