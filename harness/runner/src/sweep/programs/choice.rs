//! Chooses a few points of a step that stand for all of them.
//!
//! A program makes the same step for every input, and a fault there mostly has the same outcome.
//! It can have another if the program has come by another path, or if more work is waiting. So each
//! point gets a list of such circumstances, and points are chosen until every circumstance of the
//! step has been met once.

use aftermath_application::targets::inputs::{LaterMention, RelatedInputs};
use aftermath_core::points::{Action, Content, FileChange};
use aftermath_judge::steps::sizes::SizeClasses;
use aftermath_judge::steps::{Steps, WAIT_NS};
use aftermath_systems::protocol::Nanos;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// If the messages of a step have more classes of sizes, the sizes come from the data and do not
/// tell the paths of the program apart.
const SIZE_CLASSES_MAX: usize = 3;

/// Calls with one name may do different things, as the debit and the credit of a transfer do. So
/// many of them after one input are always told apart, and any more may be a loop.
const ROUNDS_MAX: usize = 3;

/// A step gets so many further points for the calls of a series that is no loop.
const SERIES_POINTS_MAX: usize = 24;

/// So many locks of a file after one input are told apart.
const LOCKS_MAX: usize = 8;

/// Something about a point that may change the outcome of a fault there. Steps are given by their
/// indices.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Circumstance<'a> {
    Node(&'a str),
    /// The point is the step itself, or the reply to it with this content.
    Position(Option<Content>),
    Previous(usize),
    Next(usize),
    /// The number of the path that its node takes from one input to the next, and how often the
    /// node has made the same step on it so far.
    Place(usize, usize),
    /// Its place in a longer series of calls with one name, each of which may end a transaction.
    InSeries {
        path: usize,
        length: usize,
        place: usize,
    },
    /// Whether the next input is there without a wait.
    Backlog(bool),
    /// A later input refers to the one that is being handled.
    Followed(LaterMention),
    /// The number of the path that the next input takes, as one does that finds the stock empty.
    NextPath(usize),
    /// The class of its size: two statements with one name usually differ in length.
    Size(u64),
}

/// The circumstances of all points of a run.
#[derive(Clone)]
pub struct Circumstances<'a> {
    steps: &'a Steps<'a>,
    of_point: Vec<Vec<Circumstance<'a>>>,
}

/// The points that were chosen among some candidates.
pub struct ChosenPoints {
    /// The most telling one comes first.
    pub points: Vec<usize>,
    /// Whether they meet every circumstance of the candidates.
    pub is_complete: bool,
}

impl<'a> Circumstances<'a> {
    pub fn of(steps: &'a Steps<'a>, inputs: &RelatedInputs) -> Circumstances<'a> {
        let mut all = Circumstances { steps, of_point: vec![Vec::new(); steps.points.len()] };
        let mut by_node: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (index, point) in steps.points.iter().enumerate() {
            by_node.entry(&point.node).or_default().push(index);
        }
        let sizes = size_classes(steps);
        let mut paths = BTreeMap::new();
        for (node, indices) in by_node {
            let own: Vec<(usize, usize)> =
                indices.iter().filter_map(|index| Some((*index, steps.step_of(*index)?))).collect();
            all.add_neighbours(&own, &sizes);
            all.add_paths(&own, &all.starts_of_inputs(&own, inputs), &sizes, &mut paths);
            all.add_backlogs(&indices);
            all.add_positions(node, &indices);
        }
        for (point, circumstances) in steps.points.iter().zip(&mut all.of_point) {
            circumstances
                .extend(inputs.followers(point.at_ns).iter().copied().map(Circumstance::Followed));
        }
        all
    }

    /// The circumstances that matter for an overlap, which brings its own backlog and second input.
    pub fn for_overlaps(&self) -> Circumstances<'a> {
        use Circumstance::{Backlog, Followed, Next, Node, Previous};
        self.without(|one| {
            matches!(
                one,
                Node(_) | Previous(_) | Next(_) | Backlog(_) | Followed(LaterMention::SameTable)
            )
        })
    }

    /// Those that matter for all other faults.
    pub fn for_failures(&self) -> Circumstances<'a> {
        self.without(|one| matches!(one, Circumstance::NextPath(_)))
    }

    fn without(&self, is_left_out: impl Fn(&Circumstance) -> bool) -> Circumstances<'a> {
        let mut rest = self.clone();
        for circumstances in &mut rest.of_point {
            circumstances.retain(|one| !is_left_out(one));
        }
        rest
    }

    /// Stops telling points apart by their backlog. A node that restarts always has one, until it has caught up.
    pub fn ignore_backlogs(&mut self) {
        *self = self.without(|one| matches!(one, Circumstance::Backlog(_)));
    }

    /// How many points the candidates need for their series, beyond the usual number.
    pub fn series_points(&self, candidates: &[usize]) -> usize {
        let all = candidates.iter().flat_map(|index| &self.of_point[*index]);
        let in_series: BTreeSet<&Circumstance> =
            all.filter(|one| matches!(one, Circumstance::InSeries { .. })).collect();
        in_series.len().min(SERIES_POINTS_MAX)
    }

    /// Chooses at most `most` of the candidates, one at a time, until every circumstance is met.
    ///
    /// A later row decides only among candidates that are equal in the earlier ones:
    ///
    /// | | the next point is the one that |
    /// |---|---|
    /// | 1 | meets the most circumstances that no chosen point has met |
    /// | 2 | is the step itself, and not the reply to it |
    /// | 3 | is nearest to `near_ns` |
    /// | 4 | comes last in `candidates` |
    pub fn choose(&self, candidates: &[usize], most: usize, near_ns: Nanos) -> ChosenPoints {
        let points = self.steps.points;
        let mut unmet: BTreeSet<&Circumstance> =
            candidates.iter().flat_map(|index| &self.of_point[*index]).collect();
        let mut chosen = Vec::new();
        while chosen.len() < most && !unmet.is_empty() {
            let merit = |index: &usize| {
                let gain = self.of_point[*index].iter().filter(|one| unmet.contains(one)).count();
                let is_own = self.steps.step_of(*index).is_some();
                (gain, is_own, Reverse(points[*index].at_ns.abs_diff(near_ns)))
            };
            let Some(best) = candidates.iter().copied().max_by_key(merit) else { break };
            for circumstance in &self.of_point[best] {
                unmet.remove(circumstance);
            }
            chosen.push(best);
        }
        ChosenPoints { points: chosen, is_complete: unmet.is_empty() }
    }

    /// `own` has the points of one node that belong to a step, each with that step.
    fn add_neighbours(&mut self, own: &[(usize, usize)], sizes: &BTreeMap<usize, u64>) {
        for pair in own.windows(2) {
            let (earlier, earlier_step) = pair[0];
            let (later, later_step) = pair[1];
            self.of_point[earlier].push(Circumstance::Next(later_step));
            self.of_point[later].push(Circumstance::Previous(earlier_step));
        }
        for (index, _) in own {
            self.of_point[*index].extend(sizes.get(index).copied().map(Circumstance::Size));
        }
    }

    /// The places in `own` at which the work on an input begins. A node that reads its inputs from
    /// files has no step for that, so the times at which they were sent take its place.
    fn starts_of_inputs(&self, own: &[(usize, usize)], inputs: &RelatedInputs) -> Vec<usize> {
        let places = 0..own.len();
        let is_input = |place: &usize| self.steps.list[own[*place].1].is_input;
        let current = |place: usize| inputs.current(self.steps.points[own[place].0].at_ns);
        if places.clone().any(|place| is_input(&place))
            || places.clone().all(|it| current(it).is_none())
        {
            return places.filter(is_input).collect();
        }
        let is_first = |place: &usize| *place == 0 || current(*place) != current(place - 1);
        places.filter(is_first).chain([own.len()]).collect()
    }

    /// A path has each of its steps once, so that the size of a batch does not matter. The points
    /// before the first input and after the last lie on no whole path.
    fn add_paths(
        &mut self,
        own: &[(usize, usize)],
        starts: &[usize],
        sizes: &BTreeMap<usize, u64>,
        numbers: &mut BTreeMap<Vec<(usize, Option<u64>)>, usize>,
    ) {
        let mut series: BTreeMap<(usize, usize), Vec<Vec<usize>>> = BTreeMap::new();
        let mut previous: &[(usize, usize)] = &[];
        for ends in starts.windows(2) {
            let stretch = &own[ends[0]..ends[1]];
            let mut path = Vec::new();
            for (index, step) in stretch {
                let stop = (*step, sizes.get(index).copied());
                if !path.contains(&stop) {
                    path.push(stop);
                }
            }
            // Equal paths get one number on all nodes, so that they are one circumstance.
            let unused = numbers.len();
            let number = *numbers.entry(path).or_insert(unused);
            for (index, _) in std::mem::replace(&mut previous, stretch) {
                self.of_point[*index].push(Circumstance::NextPath(number));
            }
            // The first calls of a step on a path may differ in effect, so each has a place.
            let mut rounds: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
            for (index, step) in stretch {
                let calls = rounds.entry(*step).or_default();
                calls.push(*index);
                let round = calls.len().min(ROUNDS_MAX);
                self.of_point[*index].push(Circumstance::Place(number, round));
            }
            // A write that a sync follows ends no transaction, so it needs no place in a series.
            let synced = self.synced_writes(stretch);
            for (step, mut calls) in rounds {
                calls.retain(|index| !synced.contains(index));
                series.entry((number, step)).or_default().push(calls);
            }
        }
        for ((path, _), each_time) in series {
            self.add_series(path, &each_time);
        }
    }

    /// The writes of a stretch whose file is synced later in it. That sync marks the end of their
    /// transaction. Without one, as in SQLite with `synchronous = NORMAL`, any write may be the end.
    /// SQLite also syncs its log before it copies that to the database, which marks no transaction.
    fn synced_writes(&self, stretch: &[(usize, usize)]) -> BTreeSet<usize> {
        let mut synced_files = BTreeSet::new();
        let mut synced = BTreeSet::new();
        let mut written_next = None;
        for (index, _) in stretch.iter().rev() {
            let action = &self.steps.points[*index].action;
            let next = written_next.take();
            match action {
                Action::File(FileChange::Write, file) => {
                    synced.extend(synced_files.contains(file).then_some(*index));
                    written_next = Some(file.as_str());
                }
                Action::File(FileChange::Sync, file) => {
                    let is_checkpoint = next.is_some() && file.strip_suffix("-wal") == next;
                    synced_files.extend((!is_checkpoint).then_some(file));
                }
                _ => {}
            }
        }
        synced
    }

    /// `each_time` has the calls of one step for each input that took the same path through the
    /// program. Messages whose number varies are a loop. The writes of a transaction vary with the
    /// pages that it touches.
    ///
    /// If an input has more than [`ROUNDS_MAX`] calls, these get a place in a series:
    ///
    /// | the calls are | those with a place |
    /// |---|---|
    /// | locks of a file | the first [`LOCKS_MAX`] |
    /// | other operations on a file | all |
    /// | sends, equally many for each input and at most [`SERIES_POINTS_MAX`] | all |
    /// | anything else | none |
    fn add_series(&mut self, path: usize, each_time: &[Vec<usize>]) {
        let is_steady = each_time.iter().all(|calls| calls.len() == each_time[0].len());
        for calls in each_time.iter().filter(|calls| calls.len() > ROUNDS_MAX) {
            let action = &self.steps.points[calls[0]].action;
            // The last locks may be the polls of a worker that waits for the next input.
            let is_lock = matches!(action, Action::File(FileChange::Lock, _));
            let length = if is_lock { LOCKS_MAX } else { calls.len() };
            let is_series = match action {
                Action::File(..) => true,
                Action::Send(_) => is_steady && length <= SERIES_POINTS_MAX,
                _ => false,
            };
            if is_series {
                for (place, index) in calls.iter().take(length).enumerate() {
                    self.of_point[*index].push(Circumstance::InSeries { path, length, place });
                }
            }
        }
    }

    /// `indices` has all points of one node.
    fn add_backlogs(&mut self, indices: &[usize]) {
        let Steps { points, list, .. } = self.steps;
        let mut has_backlog = None;
        for pair in indices.windows(2).rev() {
            let (earlier, later) = (pair[0], pair[1]);
            if self.steps.step_of(later).is_some_and(|step| list[step].is_input) {
                has_backlog = Some(points[later].at_ns - points[earlier].at_ns < WAIT_NS);
            }
            if self.steps.step_of(earlier).is_some() {
                self.of_point[earlier].extend(has_backlog.map(Circumstance::Backlog));
            }
        }
    }

    /// A reply that came at once has the circumstances of the point before it.
    fn add_positions(&mut self, node: &'a str, indices: &[usize]) {
        let mut inherited = Vec::new();
        for index in indices {
            let own = &mut self.of_point[*index];
            if self.steps.step_of(*index).is_some() {
                inherited.clone_from(own);
            } else {
                own.clone_from(&inherited);
            }
            let content = match self.steps.points[*index].action {
                Action::Reply(_, content) => Some(content),
                _ => None,
            };
            own.extend([Circumstance::Node(node), Circumstance::Position(content)]);
        }
    }
}

/// The class of the size of each send, for the steps whose sends have a few classes.
fn size_classes(steps: &Steps) -> BTreeMap<usize, u64> {
    let size_of = |index: &usize| {
        let point = &steps.points[*index];
        if !point.action.has_effect() {
            return None;
        }
        let peer = point.peer.as_ref()?;
        Some((*index, peer.bytes))
    };
    let mut of_point = BTreeMap::new();
    for step in &steps.list {
        let sizes: Vec<(usize, u64)> = step.points.iter().filter_map(size_of).collect();
        let classes = SizeClasses::of(sizes.iter().map(|(_, size)| *size).collect());
        if classes.count() <= SIZE_CLASSES_MAX {
            of_point.extend(sizes.iter().map(|(index, size)| (*index, classes.smallest(*size))));
        }
    }
    of_point
}
