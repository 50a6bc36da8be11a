//! Finds the points of a run at which each kind of fault can come.

use super::choice::Circumstances;
use super::fault::{FaultForm, SweepScope, SweptFault, SweptFaultKind};
use super::impact::{CallImpact, READS, host_of, is_lock, lasts};
use super::place::Places;
use aftermath_application::targets::inputs::RelatedInputs;
use aftermath_application::targets::late::LoadTiming;
use aftermath_core::faults::Keeps;
use aftermath_core::points::{Action, DISCONNECT, FileChange, Message, Point, Points, Side};
use aftermath_core::source_lines::WantedCall;
use aftermath_judge::steps::{Roles, Step, Steps};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::{BTreeMap, BTreeSet};

/// A node that does nothing for this long before a step may be holding work in its memory, ns.
const WAIT_MIN_NS: Nanos = 20 * MILLISECOND;

/// A fault in such a wait comes this long before the step, ns.
const BEFORE_STEP_NS: Nanos = 10 * MILLISECOND;

/// These commands touch no data, so holding one up is no different from holding up the next.
const WITHOUT_DATA: [&str; 11] = [
    "connect",
    "HELLO",
    "CLIENT",
    "PING",
    "BEGIN",
    "START",
    "SAVEPOINT",
    "RELEASE",
    "MAIL",
    "RCPT",
    DISCONNECT,
];

/// What a run without a fault at a step has shown.
#[derive(Clone, Copy)]
pub struct ObservedRun<'a> {
    pub points: &'a Points,
    pub roles: &'a Roles,
    pub inputs: &'a RelatedInputs<'a>,
}

/// The steps of one run, as far as they are in scope.
pub struct PointSurvey<'a> {
    observed: ObservedRun<'a>,
    steps: &'a Steps<'a>,
    /// The circumstances of its points for all faults but overlaps, and those for overlaps.
    pub circumstances: Circumstances<'a>,
    of_overlaps: Circumstances<'a>,
    places: Places<'a>,
    /// For each point.
    impacts: Vec<CallImpact>,
    nodes: &'a BTreeSet<String>,
    /// The nodes that can lose power.
    with_disk: BTreeSet<&'a str>,
    /// Whether one of the user's programs gets requests from aftermath's client.
    gets_requests: bool,
}

impl<'a> PointSurvey<'a> {
    /// `steps` are those of the observed points, and `nodes` are the nodes that are swept.
    pub fn new(
        observed: ObservedRun<'a>,
        steps: &'a Steps<'a>,
        nodes: &'a BTreeSet<String>,
        scope: &SweepScope,
    ) -> PointSurvey<'a> {
        let ObservedRun { points, roles, inputs } = observed;
        let mut with_disk = BTreeSet::new();
        for index in steps.list.iter().flat_map(|step| &step.points) {
            let point = &points.list[*index];
            // No fault of a node touches the folder that all nodes share.
            let writes =
                matches!(&point.action, Action::File(_, path) if !path.starts_with("$RUN/"));
            if writes || scope.has_named_kinds && scope.kinds.contains(&SweptFaultKind::PowerLoss) {
                with_disk.insert(point.node.as_str());
            }
        }
        let all = Circumstances::of(steps, inputs);
        PointSurvey {
            observed,
            steps,
            circumstances: all.for_failures(),
            of_overlaps: all.for_overlaps(),
            places: Places::new(points, steps),
            impacts: CallImpact::of_all(steps.points, roles),
            nodes,
            with_disk,
            gets_requests: points.list.iter().any(|point| is_from_client(point, roles)),
        }
    }

    pub fn circumstances_for(&self, kind: SweptFaultKind) -> &Circumstances<'a> {
        if kind == SweptFaultKind::Overlap { &self.of_overlaps } else { &self.circumstances }
    }

    /// Those of some points that belong to swept nodes.
    pub fn in_scope(&self, indices: &[usize]) -> Vec<usize> {
        let is_swept = |index: &usize| self.nodes.contains(&self.steps.points[*index].node);
        indices.iter().copied().filter(is_swept).collect()
    }

    /// The points of a step at which a kind of fault can come, in the order of time.
    pub fn candidates(&self, step: &Step, kind: SweptFaultKind) -> Vec<usize> {
        let points = self.steps.points;
        let ObservedRun { roles, .. } = self.observed;
        let mut candidates = self.in_scope(&step.points);
        let mut replies = self.in_scope(&step.replies);
        match kind {
            SweptFaultKind::LostReply => candidates.retain(|index| self.has_own_loss(*index)),
            SweptFaultKind::Crash
            | SweptFaultKind::PowerLoss
            | SweptFaultKind::MachineLoss
            | SweptFaultKind::Pause => {
                replies.retain(|index| self.steps.step_of(*index).is_none());
            }
            SweptFaultKind::LostRequest
            | SweptFaultKind::ErrorReply
            | SweptFaultKind::Overlap
            | SweptFaultKind::Stop
            | SweptFaultKind::Outage
            | SweptFaultKind::SlowCall
            | SweptFaultKind::LongCrash
            | SweptFaultKind::RestartError => replies.clear(),
        }
        candidates.append(&mut replies);
        candidates.retain(|index| {
            let point = &points[*index];
            match kind {
                SweptFaultKind::Overlap => self.can_hold_up(*index),
                _ if is_lock(point) || kind.is_long() && !roles.is_application => false,
                SweptFaultKind::SlowCall => self.can_hold_up(*index) && point.action.has_effect(),
                SweptFaultKind::Outage => {
                    server_of(point).is_some_and(|server| roles.is_server(server))
                        && !point.is_disconnect()
                }
                SweptFaultKind::Crash
                | SweptFaultKind::LostReply
                | SweptFaultKind::MachineLoss
                | SweptFaultKind::Pause
                | SweptFaultKind::LongCrash
                | SweptFaultKind::RestartError => true,
                SweptFaultKind::PowerLoss => self.with_disk.contains(&*point.node),
                SweptFaultKind::LostRequest => server_of(point).is_some() && !point.is_disconnect(),
                SweptFaultKind::ErrorReply => {
                    server_of(point).is_some_and(|server| roles.is_stand_in(roles.role(server)))
                        && !point.is_disconnect()
                }
                SweptFaultKind::Stop => {
                    self.observed.points.with_sigterm_handler.contains(&point.node)
                }
            }
        });
        candidates.sort_unstable();
        candidates
    }

    /// Whether an overlap at a point could differ from those at the points around it. Of several
    /// changes to a file in a row, the first stands for all.
    fn can_hold_up(&self, index: usize) -> bool {
        let point = &self.steps.points[index];
        let is_telling = match &point.action {
            Action::File(FileChange::Sync, _) => false,
            Action::File(FileChange::Lock, _) => true,
            Action::File(..) => self.previous(index).is_none_or(|it| it.action != point.action),
            Action::Send(_) => server_of(point).is_some() && !point.sends_only(&WITHOUT_DATA),
            Action::Receive(_) => is_from_client(point, self.observed.roles),
            Action::Answer(_) | Action::Reply(..) | Action::Log(_) => false,
        };
        is_telling && self.observed.inputs.current(point.at_ns).is_some()
    }

    /// The point that the same node passed before this one.
    pub fn previous(&self, index: usize) -> Option<&Point> {
        let points = self.steps.points;
        points[..index].iter().rfind(|earlier| earlier.node == points[index].node)
    }

    /// Whether a point is a message from a server to its client, and no other step tries its loss.
    /// A reply that a swept node receives is lost at the step of its request.
    fn has_own_loss(&self, index: usize) -> bool {
        let point = &self.steps.points[index];
        let Some(peer) = &point.peer else { return false };
        match (&point.action, peer.side) {
            (Action::Receive(_), Side::Server) => true,
            (Action::Send(_) | Action::Answer(_), Side::Client) => {
                !self.nodes.contains(&peer.host) && !self.observed.points.unread.contains(&index)
            }
            _ => false,
        }
    }

    /// The next point after one of a step at which its node changes anything. A poll that is far
    /// more frequent than the step runs beside the work, and is passed over.
    fn next_effect(&self, step: &Step, index: usize) -> Option<&Point> {
        let Steps { points, list, .. } = self.steps;
        let is_work = |later: &usize| {
            let Some(other) = self.steps.step_of(*later).map(|other| &list[other]) else {
                return false;
            };
            let runs_beside = other.is_poll && other.points.len() > 3 * step.points.len();
            points[*later].node == points[index].node
                && points[*later].action.has_effect()
                && !runs_beside
        };
        (index + 1..points.len()).find(is_work).map(|later| &points[later])
    }

    /// The trials of a fault at the chosen points of a step.
    pub fn trials(&self, step: &Step, kind: SweptFaultKind, chosen: &[usize]) -> Vec<SweptFault> {
        let mut places: Vec<(usize, FaultForm)> = Vec::new();
        for index in chosen {
            places.extend(self.forms(kind, *index).into_iter().map(|form| (*index, form)));
        }
        let ranked = places.into_iter().enumerate();
        ranked.map(|(rank, (index, form))| self.trial(step, kind, index, form, rank)).collect()
    }

    pub fn trial(
        &self,
        step: &Step,
        kind: SweptFaultKind,
        index: usize,
        form: FaultForm,
        rank: usize,
    ) -> SweptFault {
        let point = &self.steps.points[index];
        let next = match form {
            FaultForm::InWait(_) => Some(point),
            _ => self.next_effect(step, index),
        };
        let has_effect = match (kind.basis(), &form) {
            (_, FaultForm::InWait(_) | FaultForm::Idle)
            | (SweptFaultKind::LostRequest, _)
            | (SweptFaultKind::ErrorReply, FaultForm::Usual) => false,
            (SweptFaultKind::Overlap, _) => server_of(point).is_none(),
            _ => true,
        };
        let run = self.observed.points;
        let is_at_call = !matches!(form, FaultForm::InWait(_) | FaultForm::Idle);
        let own_call = self.call_at(index).filter(|_| is_at_call);
        let calls = [own_call, if kind.interrupts() { next } else { None }];
        SweptFault {
            kind,
            place: match (&form, server_of(point)) {
                (FaultForm::Idle, Some(server)) => {
                    format!("idle, with a restart of {}", self.observed.roles.role(server))
                }
                _ => self.places.of(index, has_effect),
            },
            point: point.clone(),
            role: step.role.clone(),
            step: step.name.clone(),
            after: run.commit_at(point).map(|_| run.phrase(point)),
            before: if kind.interrupts() { next.map(|next| run.phrase(next)) } else { None },
            calls: calls.map(|call| Some(WantedCall::new(call?, &run.list))),
            rank,
            impact: self.impact(step, kind, index),
            is_at_reply: self.steps.step_of(index).is_none(),
            after_ns: 0,
            form,
            timing: LoadTiming::default(),
            stands_for: Vec::new(),
        }
    }

    /// The point itself, or the request of a reply. Another receipt is no call of the user's code.
    fn call_at(&self, index: usize) -> Option<&Point> {
        let point = &self.steps.points[index];
        let Action::Reply(message, _) = &point.action else {
            return point.action.has_effect().then_some(point);
        };
        let is_of_request = |it: &&Point| {
            (&it.node, host_of(it)) == (&point.node, host_of(point))
                && matches!(&it.action, Action::Send(own) | Action::Reply(own, _) if own == message)
        };
        let mut earlier = self.steps.points[..index].iter().rev().filter(is_of_request);
        // Of two such requests that are unanswered, it could be either.
        let request = earlier.next().filter(|it| it.action.has_effect())?;
        earlier.next().is_none_or(|it| !it.action.has_effect()).then_some(request)
    }

    /// How much is at stake for a kind of fault at a point.
    pub fn impact(&self, step: &Step, kind: SweptFaultKind, index: usize) -> CallImpact {
        let (points, roles) = (self.steps.points, self.observed.roles);
        // A reply counts as its request.
        let earlier = &step.points[..step.points.partition_point(|it| *it <= index)];
        let request = earlier.last().copied().unwrap_or(index);
        let impact = self.impacts[request];
        if kind == SweptFaultKind::Overlap {
            // A race needs a change that rests on an earlier read. Reads of files are no points.
            let may_race = match points[index].action {
                Action::File(FileChange::Lock, _) => self.follows_read(index),
                Action::File(..) => true,
                _ => impact != CallImpact::None && self.follows_read(index),
            };
            return if may_race {
                CallImpact::Changes
            } else {
                impact.max(CallImpact::Uncommitted)
            };
        }
        // A broker may have forgotten the work that it has just handed over.
        if step.is_input && !is_from_client(&points[request], roles) {
            return CallImpact::Changes;
        }
        impact
    }

    /// The points after which a role may have claimed its first work and not yet done it. One is its first
    /// lasting change for an input. The other is the arrival of that input from a server, which may itself
    /// be the claim, as with `BLMOVE`.
    pub fn claims(&self, role: &str) -> Vec<usize> {
        let ObservedRun { roles, inputs, .. } = self.observed;
        let Steps { points, list, .. } = self.steps;
        let has_inputs = inputs.current(Nanos::MAX).is_some();
        let own = list.iter().filter(|step| step.role == role);
        let mut own = Vec::from_iter(own.flat_map(|step| {
            self.in_scope(&step.points).into_iter().map(|index| (index, step.is_input))
        }));
        own.retain(|(index, _)| !has_inputs || inputs.current(points[*index].at_ns).is_some());
        own.sort_unstable();
        let start = own.iter().position(|(_, is_input)| *is_input);
        let mut later = own[start.unwrap_or(0)..].iter().map(|(index, _)| *index);
        let run = self.observed.points;
        let is_of_sqlite =
            |path: &str| ["-wal", "-shm", "-journal"].iter().any(|it| path.ends_with(it));
        let change =
            later.find(|index| match (run.commit_at(&points[*index]), &points[*index].action) {
                // Until then, SQLite would roll the transaction back.
                (Some(commit), _) => points[*index].at_ns == commit.decided_ns,
                (None, Action::File(_, path)) if is_of_sqlite(path) && !run.commits.is_empty() => {
                    false
                }
                (None, _) => lasts(points, *index, &self.impacts),
            });
        let is_from_server =
            |index: &usize| host_of(&points[*index]).is_some_and(|host| roles.is_server(host));
        let arrival = start.map(|start| own[start].0).filter(is_from_server);
        arrival.into_iter().chain(change.filter(|change| Some(*change) != arrival)).collect()
    }

    /// The forms in which a kind of fault is tried at a point.
    fn forms(&self, kind: SweptFaultKind, index: usize) -> Vec<FaultForm> {
        let ObservedRun { inputs, roles, .. } = self.observed;
        let point = &self.steps.points[index];
        let is_mail = server_of(point).is_some_and(|server| roles.is_mail_server(server));
        match (kind, inputs.current(point.at_ns)) {
            // A mail server that answers with an error has not taken the mail.
            (SweptFaultKind::ErrorReply, _) if is_mail => vec![FaultForm::Usual],
            (SweptFaultKind::ErrorReply, _) => vec![FaultForm::Usual, FaultForm::AfterEffect],
            (SweptFaultKind::Overlap | SweptFaultKind::SlowCall, Some(held)) => {
                let copy =
                    inputs.can_be_copied(held, self.gets_requests).then_some(FaultForm::Usual);
                let mut rivals = inputs.rivals(held);
                // A program has many transactions that only read.
                if kind.is_long() || is_lock(point) && !self.follows_read(index) {
                    rivals.truncate(1);
                }
                let others = rivals.into_iter().map(|id| FaultForm::With(id.to_string()));
                copy.into_iter().chain(others).collect()
            }
            (SweptFaultKind::Overlap | SweptFaultKind::SlowCall, None) => vec![FaultForm::Usual],
            (
                SweptFaultKind::Crash
                | SweptFaultKind::LostReply
                | SweptFaultKind::PowerLoss
                | SweptFaultKind::LostRequest
                | SweptFaultKind::Stop
                | SweptFaultKind::MachineLoss
                | SweptFaultKind::Pause
                | SweptFaultKind::Outage
                | SweptFaultKind::LongCrash
                | SweptFaultKind::RestartError,
                _,
            ) => vec![FaultForm::Usual],
        }
    }

    /// The power losses at a step that keep a part of what is unsynced. Each outcome is tried at the
    /// middle one of the points where it can occur, or at all of them. `rank` is that of the first trial.
    pub fn partial_losses(
        &self,
        step: &Step,
        candidates: &[usize],
        at_all: bool,
        rank: usize,
    ) -> Vec<SweptFault> {
        let mut by_outcome: BTreeMap<Keeps, Vec<usize>> = BTreeMap::new();
        for index in candidates {
            for keeps in self.observed.points.partial_outcomes.get(index).into_iter().flatten() {
                by_outcome.entry(*keeps).or_default().push(*index);
            }
        }
        let mut groups = Vec::from_iter(by_outcome);
        let mut overtaking = candidates.to_vec();
        overtaking.retain(|index| self.observed.points.overtaking_appends.contains(index));
        if !overtaking.is_empty() {
            groups.push((Keeps::Torn, overtaking));
        }
        let mut trials = Vec::new();
        for (keeps, indices) in groups {
            let middle = (indices.len() - 1) / 2;
            for index in if at_all { &indices[..] } else { &indices[middle..=middle] } {
                let form = FaultForm::Keeping(keeps);
                trials.push(self.trial(
                    step,
                    SweptFaultKind::PowerLoss,
                    *index,
                    form,
                    rank + trials.len(),
                ));
            }
        }
        trials
    }

    /// The overlaps at the other points of a step that act on what the program has just read: those
    /// with later inputs, and those with a copy. Whether two requests race can depend on data that
    /// only the program has, so each input meets its rivals there, and the next one first.
    pub fn other_overlaps(&self, step: &Step, chosen: &[usize]) -> [Vec<(usize, FaultForm)>; 2] {
        let inputs = self.observed.inputs;
        let (mut with_others, mut with_copy) = (Vec::new(), Vec::new());
        let mut earlier: BTreeMap<usize, usize> = BTreeMap::new();
        for index in self.candidates(step, SweptFaultKind::Overlap) {
            if !self.follows_read(index) {
                continue;
            }
            let Some(held) = inputs.current(self.steps.points[index].at_ns) else { continue };
            let round = earlier.entry(held).or_default();
            *round += 1;
            if chosen.contains(&index) {
                continue;
            }
            for (nth, id) in inputs.rivals(held).into_iter().enumerate() {
                with_others.push(((nth, *round), (index, FaultForm::With(id.to_string()))));
            }
            if inputs.can_be_copied(held, self.gets_requests) {
                with_copy.push(((0, *round), (index, FaultForm::Usual)));
            }
        }
        [with_others, with_copy].map(|mut places| {
            places.sort_by_key(|(order, _)| *order);
            places.into_iter().map(|(_, place)| place).collect()
        })
    }

    /// Whether a point is the first request after a read. The reads of a file are no points, so any
    /// lock under which a file changes may be.
    fn follows_read(&self, index: usize) -> bool {
        let points = self.steps.points;
        let point = &points[index];
        if is_lock(point) {
            let mut later = points[index + 1..].iter().filter(|later| later.node == point.node);
            return match (later.next(), later.next().map(|it| &it.action)) {
                // With a rollback journal, a transaction that is held up at its start has read by
                // the time the other request commits, and then fails. So the one before it is held too.
                (Some(next), Some(Action::File(_, path))) if is_lock(next) => {
                    path.ends_with("-journal")
                }
                (Some(next), _) => matches!(next.action, Action::File(..)) && !is_lock(next),
                (None, _) => false,
            };
        }
        let is_own_request = |it: &&Point| {
            it.node == point.node && server_of(it).is_some() && !it.sends_only(&WITHOUT_DATA)
        };
        !is_read(point) && points[..index].iter().rfind(is_own_request).is_some_and(is_read)
    }

    /// SIGTERM in a wait that ends with this step, as that for a batch does. A crash there leaves what one
    /// after the previous step leaves, but a handler of SIGTERM may save what is only in memory.
    pub fn stop_in_wait(&self, step: &Step, rank: usize) -> Option<SweptFault> {
        let points = self.steps.points;
        let follows_wait = |index: &usize| {
            let previous_ns = self.previous(*index).map_or(0, |previous| previous.at_ns);
            points[*index].action.has_effect() && points[*index].at_ns - previous_ns >= WAIT_MIN_NS
        };
        let waits: Vec<usize> =
            self.candidates(step, SweptFaultKind::Stop).into_iter().filter(follows_wait).collect();
        let index = *waits.get(waits.len() / 2)?;
        let form = FaultForm::InWait(points[index].at_ns - BEFORE_STEP_NS);
        Some(self.trial(step, SweptFaultKind::Stop, index, form, rank))
    }
}

/// The host to which a point sends a request.
fn server_of(point: &Point) -> Option<&str> {
    let peer = point.peer.as_ref().filter(|peer| peer.side == Side::Server)?;
    matches!(point.action, Action::Send(_)).then_some(&peer.host)
}

fn is_read(point: &Point) -> bool {
    let Action::Send(Message::Named(name)) = &point.action else { return false };
    name.split([' ', ',']).any(|word| READS.contains(&word))
}

/// Whether one of the user's programs receives something from aftermath's client at a point.
fn is_from_client(point: &Point, roles: &Roles) -> bool {
    matches!(point.action, Action::Receive(_))
        && !roles.is_server(&point.node)
        && point.peer.as_ref().is_some_and(|peer| !roles.is_node(&peer.host))
}
