//! Both sides of a node, and its answers to link messages from neighbours. Sources, sinks and
//! operators under every strategy use it.

use super::{Inbox, Outbox};
use crate::context::Cx;
use crate::plan::{Dedup, Feed};
use crate::protocol::{
    ChannelId, Effects, InstanceId, Link, Nanos, NodeId, Position, Positions, Request, Resend, Term,
};

/// Inbox and outbox of one node.
#[derive(Clone)]
pub struct Ports {
    /// Receiving side.
    pub inbox: Inbox,
    /// Sending side.
    pub outbox: Outbox,
}

impl Ports {
    /// The ports of a node, as they are at the start of the run.
    pub fn new(cx: &Cx) -> Ports {
        Ports { inbox: Inbox::new(cx), outbox: Outbox::new(cx) }
    }

    /// Handles a link message. `leads` is the node's term if it leads its instance. Only a primary
    /// answers, but a standby listens too: it must know its neighbours when it takes over.
    pub fn on_link(
        &mut self,
        cx: &Cx,
        leads: Option<Term>,
        from: NodeId,
        link: &Link,
        fx: &mut Effects,
    ) {
        match link {
            // The receiver speaks of its own keys only. A later trim includes this one.
            Link::Trim { channel, .. } if self.outbox.may_have_missed_rescaling(cx, *channel) => {}
            Link::Trim { channel, safe } => self.outbox.trim(*channel, safe),
            Link::Takeover { instance, node, term, resend } => {
                let Some((known, _)) = self.known(*instance) else { return };
                if *term < known {
                    // An old announcement of a primary that has been replaced. An answer to its
                    // request would go to its successor.
                    return;
                }
                self.inbox.repoint(*instance, *node, *term);
                self.outbox.repoint(*instance, *node, *term);
                let request = resend.as_ref().filter(|request| self.outbox.is_new(request));
                let Some(mine) = leads else { return };
                if let Some(request) = request {
                    self.answer(cx, mine, *node, request, fx);
                }
                self.greet(cx, mine, *node, *term, fx);
                // The handshake was with its predecessor: begin it again.
                if known < *term && self.outbox.is_asking(*instance) {
                    fx.link(from, announcement(cx, mine, None));
                }
            }
            Link::Rewound { channel, request, until } => {
                let repeat = self.inbox.rewound(from, *channel, *request, until);
                if let (true, Some(mine)) = (repeat, leads) {
                    let received = Resend::From(self.inbox.received().clone());
                    self.request(cx, mine, from, *channel, &received, fx);
                }
            }
            Link::Wanted { channel, term, from: wanted } => {
                if leads == Some(*term) {
                    self.outbox.wanted(cx, *term, from, *channel, wanted, fx);
                }
            }
            Link::Hello { instance, incarnation } => {
                let sender = *instance;
                let answers = *incarnation;
                if let (Some(term), Some(yours)) = (leads, self.known(sender)) {
                    let instance = cx.instance();
                    let next = self.outbox.next(sender);
                    let incarnation = 0;
                    fx.link(
                        from,
                        Link::Welcome { instance, term, answers, incarnation, yours, next },
                    );
                }
                if cx.plan.is_source(sender) {
                    self.read_on(cx, leads, from, answers, fx);
                }
            }
            Link::Welcome { instance, term, .. } => {
                // A restarted process takes the first replica of each neighbour for its primary,
                // and may lead before the welcome of the real one arrives.
                let misdirected = self.outbox.is_misdirected(*instance, from, *term);
                self.inbox.repoint(*instance, from, *term);
                self.outbox.repoint(*instance, from, *term);
                if let (true, Some(mine)) = (misdirected, leads) {
                    self.outbox.start_over(cx, mine, *instance, fx);
                }
            }
            // Strategies use acknowledgements and commits, and `Membership` uses heartbeats.
            Link::Ack { .. }
            | Link::Heartbeat { .. }
            | Link::Vote { .. }
            | Link::Commit { .. }
            | Link::Resume { .. }
            | Link::Expired { .. }
            | Link::Trigger { .. } => {}
        }
    }

    /// Sends again the items that a new primary downstream requests.
    fn answer(&mut self, cx: &Cx, mine: Term, to: NodeId, request: &Request, fx: &mut Effects) {
        let request = &self.outbox.without_trimmed(request);
        let channel = request.channel;
        let id = request.id;
        if request.which != Resend::Nothing {
            let until = self.outbox.log_until(channel);
            fx.link(to, Link::Rewound { channel, request: id, until });
        }
        self.outbox.resend(cx, mine, request, fx);
    }

    /// A source has restarted. Tells it where this node continues, if it reads from it.
    fn read_on(
        &mut self,
        cx: &Cx,
        leads: Option<Term>,
        source: NodeId,
        term: Term,
        fx: &mut Effects,
    ) {
        let instance = cx.plan.node(source).instance;
        // Items of a term that this node does not know would pass as answers to any request.
        self.inbox.repoint(instance, source, term);
        for (channel, missing) in self.inbox.missing(cx, instance) {
            let from = match self.inbox.skipped_at(cx, channel) {
                Some(at) => after_skip(cx, channel, at),
                None => Some(self.inbox.on_channel(cx, channel, self.inbox.received())),
            };
            let is_fed = cx.plan.contract(channel).feed == Feed::AllReplicas;
            match (leads, missing, from) {
                (Some(mine), Some(which), _) => self.request(cx, mine, source, channel, &which, fx),
                (Some(mine), None, None) => {
                    self.request(cx, mine, source, channel, &Resend::Nothing, fx);
                }
                (_, _, Some(from)) if leads.is_some() || is_fed => {
                    fx.link(source, Link::Wanted { channel, term, from });
                }
                _ => {}
            }
        }
    }

    /// Requests a part of a channel's log from its sender.
    fn request(
        &mut self,
        cx: &Cx,
        mine: Term,
        to: NodeId,
        channel: ChannelId,
        which: &Resend,
        fx: &mut Effects,
    ) {
        let request = self.inbox.request(cx, mine, channel, which);
        fx.link(to, announcement(cx, mine, Some(request)));
    }

    /// A new primary upstream, `to`, leads in `term`. Repeats the requests that its predecessor has
    /// not answered in full. With deduplication by handshake, tells it what is wanted.
    fn greet(&mut self, cx: &Cx, mine: Term, to: NodeId, term: Term, fx: &mut Effects) {
        for (channel, missing) in self.inbox.missing(cx, cx.plan.node(to).instance) {
            if let Some(which) = missing {
                self.request(cx, mine, to, channel, &which, fx);
            } else if cx.plan.contract(channel).dedup == Dedup::Handshake {
                let from = self.inbox.on_channel(cx, channel, self.inbox.received());
                fx.link(to, Link::Wanted { channel, term, from });
            }
        }
    }

    /// Announces to this node's peers and to every replica of every neighbour that it leads now,
    /// and requests `inputs` on each input channel.
    pub fn announce(
        &mut self,
        cx: &Cx,
        term: Term,
        inputs: impl Fn(&Inbox, ChannelId) -> Resend,
        fx: &mut Effects,
    ) {
        for peer in cx.peers() {
            fx.link(peer, announcement(cx, term, None));
        }
        self.announce_to_each(cx, term, &cx.plan.neighbours(cx.instance()), inputs, fx);
    }

    /// As [`Ports::announce`], to these neighbours only.
    pub fn announce_to(
        &mut self,
        cx: &Cx,
        term: Term,
        neighbours: &[InstanceId],
        inputs: &Resend,
        fx: &mut Effects,
    ) {
        self.announce_to_each(cx, term, neighbours, |_, _| inputs.clone(), fx);
    }

    fn announce_to_each(
        &mut self,
        cx: &Cx,
        term: Term,
        neighbours: &[InstanceId],
        inputs: impl Fn(&Inbox, ChannelId) -> Resend,
        fx: &mut Effects,
    ) {
        for neighbour in neighbours.iter().copied() {
            self.outbox.ask_first(cx, neighbour);
            let mut requests = Vec::new();
            for (channel, _) in self.inbox.missing(cx, neighbour) {
                let which = inputs(&self.inbox, channel);
                requests.push(Some(self.inbox.request(cx, term, channel, &which)));
            }
            if requests.is_empty() {
                requests.push(None);
            }
            for replica in &cx.plan.instance(neighbour).replicas {
                for request in &requests {
                    fx.link(*replica, announcement(cx, term, request.clone()));
                }
            }
        }
    }

    /// Says hello to this node's peers and to every replica of every neighbour.
    pub fn hello(cx: &Cx, incarnation: u32, fx: &mut Effects) {
        let instance = cx.instance();
        for peer in cx.peers() {
            fx.link(peer, Link::Hello { instance, incarnation });
        }
        Ports::hello_to_neighbours(cx, incarnation, fx);
    }

    /// Says hello to every replica of every neighbour.
    pub(super) fn hello_to_neighbours(cx: &Cx, incarnation: u32, fx: &mut Effects) {
        let instance = cx.instance();
        for neighbour in cx.plan.neighbours(instance) {
            for node in &cx.plan.instance(neighbour).replicas {
                fx.link(*node, Link::Hello { instance, incarnation });
            }
        }
    }

    /// The term and the primary of a neighbour, as far as this node knows.
    pub fn known(&self, instance: InstanceId) -> Option<(Term, NodeId)> {
        self.inbox.known(instance).or_else(|| self.outbox.known(instance))
    }
}

/// Where a reader continues in the log of a source, if it gave up the earlier inputs at `at` and
/// has got none since. It seeks by time, to the first input that cannot have gone to its
/// predecessor. `None`: no such input has been due, and the reader still wants only what comes
/// next.
fn after_skip(cx: &Cx, channel: ChannelId, at: Nanos) -> Option<Positions> {
    let workload = &cx.plan.workload;
    let since = at + cx.plan.settings.join_after();
    let first = workload.inputs.partition_point(|input| input.scheduled < since);
    let streams = cx.plan.channel(channel).streams.iter();
    let from = streams.map(|stream| (*stream, Position::of(first as u64)));
    (since <= cx.now.min(workload.end_at)).then(|| from.collect())
}

/// "This node leads its instance", with a request for inputs.
fn announcement(cx: &Cx, term: Term, resend: Option<Request>) -> Link {
    Link::Takeover { instance: cx.instance(), node: cx.me, term, resend }
}
