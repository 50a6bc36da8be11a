//! Names the place of a fault in the program, in words that survive edits of unrelated code.
//!
//! The name of a step would not: a new `SELECT` within a bug's window is a new step with the old bug.
//! So a place is the input that the node is working on, and the last change that it has made for it:
//!
//! ```text
//! in POST /orders, before any change
//! in POST /orders, after COMMIT of UPDATE orders
//! in POST /orders, after commit of items, orders
//! in POST /orders, after sync orders.log #2
//! ```
//!
//! A heartbeat can come anywhere in between, so the steps of such timers do not count.
//!
//! Baselines store these words, so they must not change.

use super::impact::{changes_something, host_of, is_lock};
use aftermath_core::application::counted;
use aftermath_core::points::{Action, Message, Point, Points};
use aftermath_judge::steps::{Step, Steps};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::{BTreeMap, BTreeSet};

/// A node that has no step for its inputs begins a new piece of work after a pause this long, ns.
const PAUSE_NS: Nanos = 20 * MILLISECOND;

/// The places of the points of one run.
pub struct Places<'a> {
    run: &'a Points,
    steps: &'a Steps<'a>,
    /// For each point, whether it is a step of a timer.
    is_of_timer: Vec<bool>,
}

impl<'a> Places<'a> {
    pub fn new(run: &'a Points, steps: &'a Steps<'a>) -> Places<'a> {
        let nodes = BTreeSet::from_iter(steps.points.iter().map(|point| point.node.as_str()));
        let timers =
            BTreeMap::from_iter(nodes.into_iter().map(|it| (it, timer_steps(run, steps, it))));
        let is_of_timer = |point: &Point| timers[point.node.as_str()].contains(&point.name());
        Places { run, steps, is_of_timer: steps.points.iter().map(is_of_timer).collect() }
    }

    /// The place of the point with this index. `has_effect` says whether the fault lets its own call work.
    pub fn of(&self, index: usize, has_effect: bool) -> String {
        let Places { run, steps, is_of_timer } = self;
        let points = steps.points;
        let counts = |it: &usize| {
            points[*it].node == points[index].node && (is_of_timer[index] || !is_of_timer[*it])
        };
        let own = Vec::from_iter((0..=index).filter(counts));
        let is_input =
            |it: &usize| steps.step_of(*it).is_some_and(|step| steps.list[step].is_input);
        let input = own.iter().rposition(is_input);
        let is_pause = |pair: &[usize]| points[pair[1]].at_ns - points[pair[0]].at_ns >= PAUSE_NS;
        let start =
            input.unwrap_or_else(|| own.windows(2).rposition(is_pause).map_or(0, |at| at + 1));
        let changes = changes(run, steps, &own[start..own.len() - usize::from(!has_effect)]);
        let position = match changes.last() {
            None => "before any change".to_string(),
            Some(last) => match changes.iter().filter(|change| *change == last).count() {
                1 => format!("after {last}"),
                nth => format!("after {last} #{nth}"),
            },
        };
        match input {
            Some(input) => format!("in {}, {position}", name(steps, own[input])),
            None => position,
        }
    }
}

/// The names of the points that a node repeats when it is idle, and makes less often than it gets inputs.
fn timer_steps(run: &Points, steps: &Steps, node: &str) -> BTreeSet<String> {
    let count_of =
        |step: &Step| step.points.iter().filter(|it| steps.points[**it].node == node).count();
    let inputs = steps.list.iter().filter(|step| step.is_input).map(count_of).max().unwrap_or(0);
    let in_load = counted(steps.points.iter().filter(|it| it.node == node).map(Point::name));
    let late = run.after_break.iter().filter(|it| it.node == node && !ends_transaction(it));
    let mut late = counted(late.map(Point::name));
    // The last input also comes after a break, but only once.
    late.retain(|name, count| *count > 1 && in_load.get(name).map_or(0, |it| *it) < inputs as u64);
    late.into_keys().collect()
}

/// The names of the changes that a node makes at these points.
fn changes(run: &Points, steps: &Steps, indices: &[usize]) -> Vec<String> {
    let points = steps.points;
    let mut changes: Vec<String> = Vec::new();
    let mut previous: Option<usize> = None;
    let mut latest_at_server: BTreeMap<Option<&str>, usize> = BTreeMap::new();
    for index in indices.iter().copied().filter(|index| changes_something(&points[*index])) {
        let point = &points[index];
        let before = previous.replace(index);
        let write = latest_at_server.insert(host_of(point), index);
        if let Some(commit) = run.commit_at(point) {
            // Until then, SQLite would roll it back.
            if point.at_ns == commit.decided_ns {
                changes.push(commit.to_string());
            }
        } else if ends_transaction(point) {
            // A transaction that has only read changes nothing.
            if let Some(write) = write.filter(|it| !ends_transaction(&points[*it])) {
                changes.push(format!("{} of {}", name(steps, index), name(steps, write)));
            }
        } else if !before.is_some_and(|before| continues_write(run, before, index)) {
            changes.push(name(steps, index));
        }
    }
    changes
}

fn ends_transaction(point: &Point) -> bool {
    point.sends_only(&["COMMIT", "END", "ROLLBACK"])
}

/// Whether two points write one file under one lock. How many writes that takes depends on the data.
fn continues_write(run: &Points, earlier: usize, later: usize) -> bool {
    let points = &run.list;
    let (first, second) = (&points[earlier], &points[later]);
    let mut locks = run.locks.iter().chain(&points[earlier..later]).filter(|it| is_lock(it));
    matches!(second.action, Action::File(..))
        && first.action == second.action
        && !locks.any(|lock| {
            lock.node == first.node && (first.at_ns..=second.at_ns).contains(&lock.at_ns)
        })
}

fn name(steps: &Steps, index: usize) -> String {
    let action = &steps.points[index].action;
    let has_size =
        matches!(action, Action::Send(Message::Sized(_)) | Action::Reply(Message::Sized(_), _));
    match steps.step_of(index) {
        // The step stands for sizes that differ by a few bytes.
        Some(step) if has_size => steps.list[step].name.clone(),
        _ => action.to_string(),
    }
}
