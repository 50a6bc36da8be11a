//! Plans the runs of a sweep from the points of a run without faults.

use super::choice::{Chosen, Circumstances};
use aftermath_core::points::{Action, Point, Points, Side};
use aftermath_record::program_steps::{PlannedFault, PlannedStep, SweepPlan};
use aftermath_record::words::{list, plural};
use aftermath_runner::steps::{Roles, Step, Steps, WAIT_NS};
use std::collections::BTreeSet;

/// A fault is tried at no more than so many points of a step.
const POINTS_OF_STEP_MAX: usize = 6;

/// The same for a second fault, whose runs multiply with those of the first.
const POINTS_OF_RECOVERY_MAX: usize = 2;

/// A list of steps in a sentence has at most so many names.
const NAMES_MAX: usize = 3;

/// A fault that a sweep can inject at a step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
    Crash,
    LostReply,
    PowerLoss,
    MachineLoss,
    Pause,
}

impl Kind {
    pub const ALL: [Kind; 5] =
        [Kind::Crash, Kind::LostReply, Kind::PowerLoss, Kind::MachineLoss, Kind::Pause];

    /// The kinds of a sweep without `--faults`.
    pub const DEFAULT: [Kind; 3] = [Kind::Crash, Kind::LostReply, Kind::PowerLoss];

    /// Its name in scenarios.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Crash => "process-crash",
            Kind::LostReply => "lost-reply",
            Kind::PowerLoss => "power-loss",
            Kind::MachineLoss => "machine-loss",
            Kind::Pause => "pause",
        }
    }

    pub fn kills(self) -> bool {
        matches!(self, Kind::Crash | Kind::PowerLoss | Kind::MachineLoss)
    }
}

/// What the user has chosen to sweep.
#[derive(Clone, Default)]
pub struct Scope {
    /// The nodes; if there are none, all but those of backing services.
    pub nodes: BTreeSet<String>,
    /// Parts of the names of steps; all steps if there are none.
    pub steps: Vec<String>,
    pub kinds: BTreeSet<Kind>,
    pub every_point: bool,
}

/// One fault at one point.
#[derive(Clone, Debug)]
pub struct Trial {
    pub kind: Kind,
    pub point: Point,
    pub role: String,
    /// The row of the table.
    pub step: String,
    /// What the node does next if the fault does not come.
    pub before: Option<String>,
    /// Its place among the trials of its step and kind, from 0.
    pub rank: usize,
    /// Whether the point is the reply to its step, and not the step itself.
    pub is_at_reply: bool,
}

/// The plan of one case.
pub struct Plan {
    pub table: SweepPlan,
    /// The first trial of every step and kind comes before the second of any.
    pub trials: Vec<Trial>,
    /// The nodes whose steps are tried.
    nodes: BTreeSet<String>,
    /// The names of the steps that each node made in the run without faults.
    known: BTreeSet<(String, String)>,
}

/// The steps of one run, as far as they are in scope.
struct Survey<'a> {
    steps: &'a Steps<'a>,
    circumstances: Circumstances<'a>,
    nodes: &'a BTreeSet<String>,
    /// The nodes that change a file on their disk.
    with_files: BTreeSet<&'a str>,
}

impl Plan {
    pub fn new(points: &Points, roles: &Roles, scope: &Scope) -> Plan {
        let steps = Steps::of(&points.list, roles);
        let is_chosen = !scope.nodes.is_empty();
        let nodes = if is_chosen { scope.nodes.clone() } else { own_programs(&points.list, roles) };
        let survey = Survey::new(&steps, &nodes);
        let middle_ns = points.list.last().map_or(0, |point| point.at_ns / 2);
        let (swept, others): (Vec<&Step>, Vec<&Step>) =
            steps.list.iter().partition(|step| !survey.in_scope(&step.points).is_empty());
        let (selected, unselected): (Vec<&Step>, Vec<&Step>) =
            swept.into_iter().partition(|step| scope.selects(step));

        let mut table = SweepPlan::default();
        let mut trials = Vec::new();
        let mut crowded = BTreeSet::new();
        for step in &selected {
            let mut faults = Vec::new();
            for kind in Kind::ALL {
                let candidates = survey.candidates(step, kind);
                let is_asked = scope.kinds.contains(&kind);
                if candidates.is_empty() || !is_asked && !Kind::DEFAULT.contains(&kind) {
                    continue;
                }
                let chosen = if !is_asked {
                    Chosen { points: Vec::new(), is_complete: true }
                } else if scope.every_point {
                    Chosen { points: candidates, is_complete: true }
                } else {
                    survey.circumstances.choose(&candidates, POINTS_OF_STEP_MAX, middle_ns)
                };
                if !chosen.is_complete {
                    crowded.insert(&step.name);
                }
                let runs = chosen.points.len() as u64;
                faults.push(PlannedFault { fault: kind.name().to_string(), runs });
                trials.extend(survey.trials(step, kind, &chosen.points));
            }
            let count = survey.in_scope(&step.points).len() as u64;
            let Step { role, name, .. } = step;
            table.steps.push(PlannedStep { role: role.clone(), name: name.clone(), count, faults });
        }
        trials.sort_by_key(|trial| trial.rank);

        table.not_tried.extend(other_roles(&others));
        if !unselected.is_empty() {
            let steps = plural(unselected.len() as u64, "step");
            table.not_tried.push(format!("{steps} that --step leaves out"));
        }
        table.not_tried.extend(other_kinds(&table.steps, scope));
        if !scope.every_point {
            table.not_tried.extend(other_points(&table.steps, &trials, crowded.len()));
        }
        table.not_tried.extend(beyond_the_load(points, &nodes));
        let known = points.list.iter().map(|point| (point.node.clone(), point.name())).collect();
        Plan { table, trials, nodes, known }
    }

    /// The second faults for a run whose first fault came at `first`, given the points of that run.
    ///
    /// They come at each step that the run without faults did not have, and at each step of the
    /// failed node until it waits for work again. Those steps may have their usual names, and still
    /// belong to code that runs only after a restart.
    pub fn second_trials(
        &self,
        points: &Points,
        roles: &Roles,
        first: &Point,
        kinds: &BTreeSet<Kind>,
    ) -> Vec<Trial> {
        let steps = Steps::of(&points.list, roles);
        let mut survey = Survey::new(&steps, &self.nodes);
        survey.circumstances.ignore_backlogs();
        let is_known = |point: &Point| self.known.contains(&(point.node.clone(), point.name()));
        let later: Vec<usize> = (0..points.list.len())
            .filter(|index| points.list[*index].at_ns > first.at_ns)
            .collect();
        let mut recovery = BTreeSet::new();
        let mut previous_ns = None;
        for index in later.iter().filter(|index| points.list[**index].node == first.node) {
            let point = &points.list[*index];
            let is_input = steps.step_of(*index).is_some_and(|step| steps.list[step].is_input);
            let has_waited = previous_ns.is_some_and(|at_ns| point.at_ns - at_ns >= WAIT_NS);
            if is_input && has_waited && is_known(point) {
                break;
            }
            recovery.insert(*index);
            previous_ns = Some(point.at_ns);
        }
        recovery.extend(later.iter().filter(|index| !is_known(&points.list[**index])));

        let mut trials = Vec::new();
        for step in &steps.list {
            for kind in kinds {
                let mut candidates = survey.candidates(step, *kind);
                // A crash at the reply seldom differs from one at its request.
                let is_kept = |index: usize| !kind.kills() || steps.step_of(index).is_some();
                candidates.retain(|index| recovery.contains(index) && is_kept(*index));
                let Some(earliest) = candidates.first().copied() else { continue };
                // The earliest one finds what the first fault has left behind.
                let mut chosen =
                    survey.circumstances.choose(&candidates, POINTS_OF_RECOVERY_MAX, 0).points;
                chosen.retain(|index| *index != earliest);
                chosen.insert(0, earliest);
                chosen.truncate(POINTS_OF_RECOVERY_MAX);
                trials.extend(survey.trials(step, *kind, &chosen));
            }
        }
        trials.sort_by_key(|trial| trial.rank);
        trials
    }
}

impl Scope {
    fn selects(&self, step: &Step) -> bool {
        self.steps.is_empty() || self.steps.iter().any(|part| step.name.contains(part))
    }
}

impl<'a> Survey<'a> {
    fn new(steps: &'a Steps<'a>, nodes: &'a BTreeSet<String>) -> Survey<'a> {
        let is_on_disk = |point: &&Point| match &point.action {
            Action::File(_, path) => !path.starts_with("/tmp/") && !path.starts_with("$RUN/"),
            _ => false,
        };
        let with_files = steps.points.iter().filter(is_on_disk).map(|point| &*point.node).collect();
        Survey { steps, circumstances: Circumstances::of(steps), nodes, with_files }
    }

    fn in_scope(&self, indices: &[usize]) -> Vec<usize> {
        let is_swept = |index: &usize| self.nodes.contains(&self.steps.points[*index].node);
        indices.iter().copied().filter(is_swept).collect()
    }

    /// The points of a step at which a kind of fault can come, in the order of time.
    fn candidates(&self, step: &Step, kind: Kind) -> Vec<usize> {
        let points = self.steps.points;
        let mut candidates = self.in_scope(&step.points);
        let mut replies = self.in_scope(&step.replies);
        if kind == Kind::LostReply {
            candidates.retain(|index| self.has_own_loss(*index));
        } else {
            replies.retain(|index| self.steps.step_of(*index).is_none());
        }
        candidates.append(&mut replies);
        if kind == Kind::PowerLoss {
            candidates.retain(|index| self.with_files.contains(&*points[*index].node));
        }
        candidates.sort_unstable();
        candidates
    }

    /// Whether a point is a message from a server to its client, and no other step tries its loss.
    /// A reply that a swept node receives is lost at the step of its request.
    fn has_own_loss(&self, index: usize) -> bool {
        let point = &self.steps.points[index];
        let Some(peer) = &point.peer else { return false };
        match (&point.action, peer.side) {
            (Action::Receive(_), Side::Server) => true,
            (Action::Send(_) | Action::Answer(_), Side::Client) => !self.nodes.contains(&peer.host),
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

    fn trials(&self, step: &Step, kind: Kind, chosen: &[usize]) -> Vec<Trial> {
        let points = self.steps.points;
        let mut trials = Vec::new();
        for (rank, index) in chosen.iter().enumerate() {
            let point = &points[*index];
            let next = self.next_effect(step, *index);
            trials.push(Trial {
                kind,
                point: point.clone(),
                role: step.role.clone(),
                step: step.name.clone(),
                before: next.filter(|_| kind != Kind::LostReply).map(|next| next.action.phrase()),
                rank,
                is_at_reply: self.steps.step_of(*index).is_none(),
            });
        }
        trials
    }
}

/// The nodes of all roles but backing services. A backing service, such as a worker's database,
/// answers the nodes of another role and sends requests to none.
fn own_programs(points: &[Point], roles: &Roles) -> BTreeSet<String> {
    let mut requesting = BTreeSet::new();
    let mut serving = BTreeSet::new();
    for point in points {
        let Some(peer) = point.peer.as_ref().filter(|peer| roles.is_node(&peer.host)) else {
            continue;
        };
        let roles_of_side = if peer.side == Side::Client { &mut serving } else { &mut requesting };
        roles_of_side.insert(roles.role(&point.node));
    }
    let is_own = |node: &&String| {
        requesting.contains(roles.role(node)) || !serving.contains(roles.role(node))
    };
    points.iter().map(|point| &point.node).filter(is_own).cloned().collect()
}

/// Says which roles have steps that are not tried. `steps` is sorted by role.
fn other_roles(steps: &[&Step]) -> Vec<String> {
    let of_roles = steps.chunk_by(|one, next| one.role == next.role);
    let clause = |steps: &[&Step]| {
        let role = &steps[0].role;
        format!("{} of {role}: add --role {role}", plural(steps.len() as u64, "step"))
    };
    of_roles.map(clause).collect()
}

/// Says which kinds of fault apply to some step and are not tried.
fn other_kinds(steps: &[PlannedStep], scope: &Scope) -> Vec<String> {
    let applies = |kind: &Kind| {
        steps.iter().flat_map(|step| &step.faults).any(|planned| planned.fault == kind.name())
    };
    let left_out = Kind::DEFAULT.into_iter().filter(|kind| !scope.kinds.contains(kind));
    let names: Vec<String> = left_out.filter(applies).map(|kind| kind.name().into()).collect();
    let mut clauses = Vec::new();
    if !names.is_empty() {
        clauses.push(format!("{}, which --faults leaves out", list(names)));
    }
    if !scope.kinds.contains(&Kind::Pause) {
        clauses.push("pauses that outlast a lease: add --pause 60s".to_string());
    }
    clauses
}

/// Says how many points have no trial. `crowded` is the number of steps with circumstances that no
/// trial meets.
fn other_points(steps: &[PlannedStep], trials: &[Trial], crowded: usize) -> Option<String> {
    let all: u64 = steps.iter().map(|step| step.count).sum();
    let at_steps = trials.iter().filter(|trial| !trial.is_at_reply);
    let tried: BTreeSet<_> = at_steps.map(|trial| (&trial.point.node, trial.point.at_ns)).collect();
    let left = all.checked_sub(tried.len() as u64).filter(|left| *left > 0)?;
    let paths = if crowded == 0 {
        String::new()
    } else {
        format!(", with other paths through {}", plural(crowded as u64, "step"))
    };
    Some(format!("{left} of the {all} times that these steps were made{paths}: add --every-point"))
}

/// Says which steps of the swept nodes lie outside the listed part of the load.
fn beyond_the_load(points: &Points, nodes: &BTreeSet<String>) -> Vec<String> {
    // What a node does for the final reads of the clients is no part of its work.
    let is_work = |point: &&Point| {
        let is_for_client = point.peer.as_ref().is_some_and(|peer| peer.side == Side::Client);
        nodes.contains(&point.node) && point.action.has_effect() && !is_for_client
    };
    let names: BTreeSet<String> =
        points.after_load.iter().filter(is_work).map(Point::name).collect();
    let mut clauses = Vec::new();
    if !names.is_empty() {
        let count = plural(names.len() as u64, "step");
        let mut shown: Vec<&str> = names.iter().take(NAMES_MAX).map(String::as_str).collect();
        shown.extend((names.len() > NAMES_MAX).then_some("…"));
        let shown = shown.join("; ");
        clauses
            .push(format!("{count} seen only after the load ({shown}): raise `workload.length`"));
    }
    if points.is_cut {
        let kept = points.list.len();
        clauses.push(format!("all that follows the first {kept} points: lower `workload.length`"));
    }
    clauses
}
