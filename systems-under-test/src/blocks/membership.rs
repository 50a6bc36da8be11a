//! The role of a replica: primary, standby, or joining after a restart. The replicas of an instance
//! agree on it by these rules, the same for every strategy with spares.
//!
//! * A primary sends a heartbeat to its peers every H. A standby suspects the primary after K·H
//!   without one, when the connection closes, or when the primary says hello: a process that says
//!   hello has restarted and lost its memory.
//! * A standby that suspects activates (the world charges the redirect), takes its next own term
//!   and announces itself to every replica of every neighbour.
//! * A restarted process says hello to its peers and neighbours. It follows the primary that
//!   answers. Without an answer in time it leads itself.
//! * A primary that learns of a larger term than its own has been deposed. It restarts.
//! * If the state is in the shared store, a replica that would take over restarts from there
//!   instead, and leads as soon as it has started.
//!
//! In a region these rules do not apply. Its coordinator appoints the primaries.

use super::Ports;
use crate::context::Cx;
use crate::plan::InstancePlan;
use crate::points::Point;
use crate::protocol::{Effects, Event, Link, NodeId, Positions, RestartFrom, Term, TimerId};

/// The primary has been silent for too long.
const WATCH: TimerId = TimerId(0x7001);
/// No primary has answered the hello.
const JOIN: TimerId = TimerId(0x7002);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Role {
    Primary,
    Standby,
    /// Restarted, and waiting to learn its role.
    Joining,
}

/// How an event has changed the roles of an instance.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    /// The roles are unchanged.
    None,
    /// This replica leads from the start of the run.
    Leads,
    /// This replica has taken over in this term. Its neighbours do not know yet.
    TookOver(Term),
    /// This replica is now a standby of the given primary, and does not have its state.
    Follows(NodeId),
    /// This replica leads, and the given replica has become its standby.
    Joined(NodeId),
}

/// The role of one replica (primary, standby or joining), with failure detection and failover.
#[derive(Clone)]
pub struct Membership {
    role: Role,
    term: Term,
    joined_in: Term,
    primary: NodeId,
    /// The primary is suspected, and the activation is in flight.
    activating: bool,
    incarnation: u32,
    /// The newest incarnation of each peer that has said hello.
    heard: Vec<(NodeId, u32)>,
    /// Whether this replica restarts from the shared store to take over.
    pub(crate) loads_on_failover: bool,
}

impl Membership {
    /// The points that every replica with a membership can reach.
    pub const POINTS: &[Point] = &[
        Point::of_replicas("suspected", "the standby suspects its primary and begins the failover"),
        Point::of_replicas(
            "took-over",
            "a replica has become the primary and notifies its neighbours",
        ),
        Point::of_replicas("deposed", "a primary has learnt that it was replaced, and restarts"),
    ];

    /// The membership of a process that has not started yet.
    #[doc(hidden)]
    pub fn new(cx: &Cx) -> Membership {
        let InstancePlan { replicas, .. } = cx.plan.instance(cx.instance());
        Membership {
            role: Role::Joining,
            term: 1,
            joined_in: 1,
            primary: replicas[0],
            activating: false,
            incarnation: 0,
            heard: Vec::new(),
            loads_on_failover: false,
        }
    }

    /// The term in which this replica last became a standby.
    #[doc(hidden)]
    pub fn joined_in(&self) -> Term {
        self.joined_in
    }

    /// The term in which this replica leads, if it does.
    #[doc(hidden)]
    pub fn leads(&self) -> Option<Term> {
        (self.role == Role::Primary).then_some(self.term)
    }

    /// The primary of this instance, as far as this replica knows.
    #[doc(hidden)]
    pub fn primary(&self) -> NodeId {
        self.primary
    }

    /// The incarnation of this process; 0 before it has started.
    #[doc(hidden)]
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// The incarnation in the latest hello from `peer`; 0 if it has sent none.
    #[doc(hidden)]
    pub fn heard(&self, peer: NodeId) -> u32 {
        self.heard.iter().find(|(node, _)| *node == peer).map_or(0, |(_, newest)| *newest)
    }

    /// Whether this replica knows its role and is not about to change it.
    #[doc(hidden)]
    pub fn settled(&self) -> bool {
        self.role != Role::Joining && !self.activating
    }

    /// Updates the role. The strategy handles the same event afterwards.
    #[doc(hidden)]
    pub fn on(&mut self, cx: &Cx, event: &Event, fx: &mut Effects) -> Change {
        if cx.plan.instance(cx.instance()).region.is_some() {
            return self.on_in_region(cx, event, fx);
        }
        match event {
            Event::Started { incarnation, from: RestartFrom::Shared { attempt, .. }, .. }
                if self.loads_on_failover =>
            {
                self.incarnation = *incarnation;
                Ports::hello_to_neighbours(cx, *incarnation, fx);
                self.lead(cx, *attempt, fx)
            }
            Event::Started { incarnation, .. } => self.start(cx, *incarnation, fx),
            Event::Activated => self.lead(cx, next_term(cx, self.term), fx),
            Event::ConnectionLost(node) if *node == self.primary => self.suspect(cx, fx),
            Event::Timer(WATCH) => self.suspect(cx, fx),
            Event::Timer(JOIN) if self.role == Role::Joining && self.loads_on_failover => {
                self.load(cx, fx)
            }
            Event::Timer(JOIN) if self.role == Role::Joining => {
                self.lead(cx, next_term(cx, self.term), fx)
            }
            Event::Link { from, link } => self.on_link(cx, *from, link, fx),
            _ => Change::None,
        }
    }

    /// In a region the first replicas lead from the start of the run. Later the coordinator
    /// decides, to which all replicas send heartbeats.
    fn on_in_region(&mut self, cx: &Cx, event: &Event, fx: &mut Effects) -> Change {
        let Event::Started { incarnation, .. } = event else { return Change::None };
        self.incarnation = *incarnation;
        fx.heartbeats(cx.plan.coordinators(cx.instance()).to_vec(), self.term);
        if *incarnation == 1 && cx.plan.node(cx.me).replica == 0 {
            self.role = Role::Primary;
            return Change::Leads;
        }
        self.role = Role::Standby;
        Change::None
    }

    /// The coordinator has appointed this replica as primary.
    pub(crate) fn appoint(&mut self, cx: &Cx, term: Term, fx: &mut Effects) {
        self.role = Role::Primary;
        self.term = term;
        fx.heartbeats(cx.plan.coordinators(cx.instance()).to_vec(), term);
        fx.mark("took-over");
    }

    fn start(&mut self, cx: &Cx, incarnation: u32, fx: &mut Effects) -> Change {
        self.incarnation = incarnation;
        let replica = cx.plan.node(cx.me).replica;
        if incarnation == 1 {
            self.role = if replica == 0 { Role::Primary } else { Role::Standby };
            if self.role == Role::Primary {
                fx.heartbeats(cx.peers().collect(), self.term);
                return Change::Leads;
            }
            fx.timer(WATCH, cx.now + cx.plan.settings.first_suspect_after());
            return Change::None;
        }
        if self.loads_on_failover && cx.peers().next().is_none() {
            return self.load(cx, fx);
        }
        // The world still sends heartbeats for a primary that has restarted itself.
        fx.heartbeats(Vec::new(), 0);
        Ports::hello(cx, incarnation, fx);
        self.wait_for_answer(cx, fx);
        Change::None
    }

    fn on_link(&mut self, cx: &Cx, from: NodeId, link: &Link, fx: &mut Effects) -> Change {
        let mine = cx.instance();
        match link {
            Link::Heartbeat { term } if *term >= self.term => match self.role {
                Role::Primary if *term > self.term => self.deposed(fx),
                Role::Primary => Change::None,
                // The primary has heard this replica's hello and will answer it.
                Role::Joining => {
                    self.wait_for_answer(cx, fx);
                    Change::None
                }
                Role::Standby => {
                    self.term = *term;
                    self.watch(cx, fx);
                    Change::None
                }
            },
            Link::Takeover { instance, node, term, .. } if *instance == mine => match self.role {
                _ if *term <= self.term && self.role != Role::Joining => Change::None,
                Role::Primary => self.deposed(fx),
                Role::Standby | Role::Joining => self.join(cx, *node, *term, fx),
            },
            Link::Hello { instance, incarnation } if *instance == mine => {
                // An old hello may be delivered again.
                if *incarnation <= self.heard(from) {
                    return Change::None;
                }
                match self.role {
                    Role::Primary => {
                        self.note_incarnation(from, *incarnation);
                        let yours = (self.term, cx.me);
                        let term = self.term;
                        let next = Positions::default();
                        let instance = mine;
                        let answers = *incarnation;
                        let incarnation = self.incarnation;
                        let link =
                            Link::Welcome { instance, term, answers, incarnation, yours, next };
                        fx.link(from, link);
                        Change::Joined(from)
                    }
                    Role::Standby if from == self.primary => self.suspect(cx, fx),
                    Role::Standby | Role::Joining => Change::None,
                }
            }
            Link::Welcome { answers, .. } if *answers != self.incarnation => Change::None,
            Link::Welcome { instance, term, incarnation, .. } if *instance == mine => {
                // Already joined: ignore a second welcome.
                if self.role != Role::Joining || *term < self.term {
                    return Change::None;
                }
                self.role = Role::Standby;
                self.primary = from;
                self.term = *term;
                self.joined_in = *term;
                // From now on this primary's older hellos are out of date.
                self.note_incarnation(from, *incarnation);
                self.watch(cx, fx);
                Change::Follows(from)
            }
            // A neighbour knows a primary of this instance in a larger term. A primary here has
            // been replaced. Another replica must take an even larger term when it takes over.
            Link::Welcome { yours: (term, _), .. } if *term > self.term => match self.role {
                Role::Primary => self.deposed(fx),
                Role::Standby | Role::Joining => {
                    self.term = *term;
                    Change::None
                }
            },
            _ => Change::None,
        }
    }

    /// A new primary has announced itself. It does not know this replica yet: say hello.
    fn join(&mut self, cx: &Cx, primary: NodeId, term: Term, fx: &mut Effects) -> Change {
        self.role = Role::Joining;
        self.primary = primary;
        self.term = self.term.max(term);
        let hello = Link::Hello { instance: cx.instance(), incarnation: self.incarnation };
        fx.link(primary, hello);
        self.wait_for_answer(cx, fx);
        Change::None
    }

    fn note_incarnation(&mut self, peer: NodeId, incarnation: u32) {
        self.heard.retain(|(node, _)| *node != peer);
        self.heard.push((peer, incarnation));
    }

    /// Replicas that restart together must not all lead, so each waits longer than the one before.
    fn wait_for_answer(&self, cx: &Cx, fx: &mut Effects) {
        let rank = 1 + u64::from(cx.plan.node(cx.me).replica);
        fx.timer(JOIN, cx.now + cx.plan.settings.join_after() * rank);
    }

    fn watch(&self, cx: &Cx, fx: &mut Effects) {
        fx.timer(WATCH, cx.now + cx.plan.settings.suspect_after());
    }

    fn suspect(&mut self, cx: &Cx, fx: &mut Effects) -> Change {
        if self.role == Role::Standby && !self.activating {
            self.activating = true;
            fx.mark("suspected");
            if self.loads_on_failover {
                return self.load(cx, fx);
            }
            fx.activate();
        }
        Change::None
    }

    /// Restarts from the newest save in the shared store, and hands its next term to the new
    /// process. The heartbeats of that term keep a restarted peer from taking over meanwhile.
    fn load(&self, cx: &Cx, fx: &mut Effects) -> Change {
        // A replica without a peer has asked nobody for the term. Its incarnations only grow.
        let term = next_term(cx, self.term.max(self.incarnation));
        fx.heartbeats(cx.peers().collect(), term);
        fx.restart(RestartFrom::Shared { slot: cx.instance().slot(), number: None, attempt: term });
        Change::None
    }

    fn lead(&mut self, cx: &Cx, term: Term, fx: &mut Effects) -> Change {
        self.role = Role::Primary;
        self.activating = false;
        self.term = term;
        self.primary = cx.me;
        fx.heartbeats(cx.peers().collect(), self.term);
        fx.mark("took-over");
        Change::TookOver(self.term)
    }

    fn deposed(&mut self, fx: &mut Effects) -> Change {
        fx.mark("deposed");
        fx.restart(RestartFrom::Nothing);
        Change::None
    }
}

/// The next term of this replica. Replicas take turns, so two never lead in the same term. If they
/// did, neither would be deposed.
fn next_term(cx: &Cx, after: Term) -> Term {
    let replicas = cx.plan.instance(cx.instance()).replicas.len() as Term;
    let mine = Term::from(cx.plan.node(cx.me).replica);
    // The first leads in term 1.
    let is_mine = |term: &Term| (term - 1) % replicas == mine;
    (after + 1..=after + replicas).find(is_mine).expect("every replica has its turn")
}
