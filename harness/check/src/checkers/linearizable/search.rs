//! The depth-first search of Wing and Gong, with Lowe's memoisation.
//!
//! Optional operations, those that may never have taken effect, are not left pending to the end as
//! in that algorithm. They are tried last, and only where they could matter:
//!
//! - One whose value no operation needs is dropped.
//! - A blind write never directly follows one, because it would erase the effect.
//! - Of equal ones, the earliest is used first.
//!
//! An operation that is possible and changes nothing is taken at once, without alternatives.

use super::machine::{Action, Machine, State, Step, UNOBSERVED};
use super::visited::{Bits, Visited};
use crate::options::Budget;
use crate::order::Moment;
use std::collections::BTreeMap;

/// So few optional operations are cheaper to try than to prune.
const FEW: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Answer {
    Linearizable,
    /// No linearization gets past the completion of the operation with this index in the history.
    Stuck(usize),
    OutOfSteps,
    OutOfMemory,
}

/// Searches for a linearization of `steps`, which are in the order of invocation. Also returns the
/// part of the budget's steps that it spent.
pub(super) fn search(machine: &Machine, steps: &[Step], budget: Budget) -> (Answer, u64) {
    let mut search = Search::new(machine, steps, budget.memory_bytes);
    (search.run(budget.steps), search.spent)
}

/// A doubly linked ring of the numbers below a size, which is also the number of its head.
/// Numbers must be restored in the reverse order of their removal.
struct Ring {
    next: Vec<usize>,
    previous: Vec<usize>,
}

impl Ring {
    fn new(size: usize, order: impl Iterator<Item = usize>) -> Ring {
        let mut ring = Ring { next: vec![size; size + 1], previous: vec![size; size + 1] };
        for number in order {
            ring.previous[number] = ring.previous[size];
            ring.restore(number);
        }
        ring
    }

    fn first(&self) -> usize {
        self.next[self.next.len() - 1]
    }

    fn remove(&mut self, number: usize) {
        let previous = self.previous[number];
        let next = self.next[number];
        self.next[previous] = next;
        self.previous[next] = previous;
    }

    fn restore(&mut self, number: usize) {
        let previous = self.previous[number];
        let next = self.next[number];
        self.next[previous] = number;
        self.previous[next] = number;
    }
}

/// A position among the required or the optional operations.
#[derive(Clone, Copy)]
enum Move {
    Required(usize),
    Optional(usize),
}

/// A configuration on the current path.
#[derive(Clone, Copy)]
struct Frame {
    state: State,
    /// The move that led here.
    arrival: Option<Move>,
    /// The latest invocation among the required operations on the path.
    now: Option<Moment>,
    /// The next alternative to try.
    cursor: Option<Move>,
}

impl Frame {
    fn follows_optional(&self) -> bool {
        matches!(self.arrival, Some(Move::Optional(_)))
    }
}

struct Search<'a> {
    machine: &'a Machine<'a>,
    required: Vec<&'a Step<'a>>,
    optional: Vec<&'a Step<'a>>,
    /// For each optional operation, the previous one that can always stand in for it.
    twins: Vec<Option<usize>>,
    /// Whether an operation can depend on an unobserved state, by failing to find its own.
    has_mismatch: bool,
    /// Whether an optional operation can expire. Then no move is free, because it lets time pass.
    has_deadlines: bool,
    /// The required operations that are not on the path, by invocation and by completion.
    by_invocation: Ring,
    by_completion: Ring,
    unused: Ring,
    taken: Bits,
    used: Bits,
    visited: Visited,
    spent: u64,
}

impl<'a> Search<'a> {
    fn new(machine: &'a Machine<'a>, steps: &'a [Step<'a>], memory_bytes: u64) -> Search<'a> {
        let [mut required, mut optional] =
            [(); 2].map(|()| Vec::<&Step>::with_capacity(steps.len()));
        for step in steps {
            if step.is_required { required.push(step) } else { optional.push(step) }
        }
        let has_mismatch = required.iter().any(|it| matches!(it.action, Action::Mismatch(_)));
        if optional.len() > FEW
            && !has_mismatch
            && !steps.iter().any(|it| matches!(it.action, Action::Append(_)))
        {
            optional = needed(&required, &optional);
        }
        let mut latest = BTreeMap::new();
        let twins = optional.iter().enumerate().map(|(position, step)| {
            (step.completed == Moment::NEVER).then(|| latest.insert(step.action, position))?
        });
        let mut by_completion: Vec<usize> = (0..required.len()).collect();
        by_completion.sort_by_cached_key(|position| required[*position].completed);
        Search {
            machine,
            twins: twins.collect(),
            has_mismatch,
            has_deadlines: optional.iter().any(|step| step.completed != Moment::NEVER),
            by_invocation: Ring::new(required.len(), 0..required.len()),
            by_completion: Ring::new(required.len(), by_completion.into_iter()),
            unused: Ring::new(optional.len(), 0..optional.len()),
            taken: Bits::new(required.len()),
            used: Bits::new(optional.len()),
            visited: Visited::new(memory_bytes),
            spent: steps.len() as u64,
            required,
            optional,
        }
    }

    fn run(&mut self, most_steps: u64) -> Answer {
        let mut path: Vec<Frame> = Vec::with_capacity(self.required.len() + FEW);
        let mut frame =
            Frame { state: self.machine.initial, arrival: None, now: None, cursor: None };
        let mut furthest = None;
        // `due` is the open operation that completes first. Only those invoked before can be next.
        while let Some(&due) = self.required.get(self.by_completion.first()) {
            let reached = (due.completed, due.index);
            let (_, culprit) = *furthest.insert(reached.max(furthest.unwrap_or(reached)));
            if self.spent > most_steps {
                return Answer::OutOfSteps;
            }
            if self.visited.is_full() {
                return Answer::OutOfMemory;
            }
            let mut next = self.free_move(frame.state).map(|free| (free, frame.state));
            let key = u64::from(frame.state) << 1 | u64::from(frame.follows_optional());
            if next.is_none() && self.visited.insert(key, &self.taken, &self.used, &mut self.spent)
            {
                frame.cursor = Some(Move::Required(self.by_invocation.first()));
            }
            let (arrival, state) = loop {
                if let Some(found) = next.take().or_else(|| self.alternative(&mut frame)) {
                    break found;
                }
                let Some((undone, parent)) = frame.arrival.zip(path.pop()) else {
                    return Answer::Stuck(culprit);
                };
                self.toggle(undone, Ring::restore);
                frame = parent;
            };
            self.toggle(arrival, Ring::remove);
            path.push(frame);
            let now = match arrival {
                Move::Required(position) => frame.now.max(Some(self.required[position].invoked)),
                Move::Optional(_) => frame.now,
            };
            frame = Frame { state, arrival: Some(arrival), now, cursor: None };
        }
        Answer::Linearizable
    }

    fn horizon(&self) -> Moment {
        self.required[self.by_completion.first()].completed
    }

    fn toggle(&mut self, chosen: Move, change: impl Fn(&mut Ring, usize)) {
        match chosen {
            Move::Required(position) => {
                change(&mut self.by_invocation, position);
                change(&mut self.by_completion, position);
                self.taken.flip(position);
            }
            // One that expires may be repeated until then, which saves tracking their subsets.
            Move::Optional(position) if self.optional[position].completed != Moment::NEVER => {}
            Move::Optional(position) => {
                change(&mut self.unused, position);
                self.used.flip(position);
            }
        }
    }

    /// A required operation that can be next, leaves `state` as it is, and is of no use later.
    fn free_move(&mut self, state: State) -> Option<Move> {
        if self.has_deadlines {
            return None;
        }
        let horizon = self.horizon();
        let mut position = self.by_invocation.first();
        loop {
            self.spent += 1;
            let step = self.required.get(position).filter(|step| step.invoked < horizon)?;
            let is_free = match step.action {
                Action::Read(seen) => state == seen,
                Action::Mismatch(from) => state != from,
                Action::Write(UNOBSERVED) => state == UNOBSERVED && !self.has_mismatch,
                _ => false,
            };
            if is_free {
                return Some(Move::Required(position));
            }
            position = self.by_invocation.next[position];
        }
    }

    /// The next untried move from `frame`, and the state that it leads to.
    fn alternative(&mut self, frame: &mut Frame) -> Option<(Move, State)> {
        let horizon = self.horizon();
        loop {
            self.spent += 1;
            let candidate = frame.cursor?;
            let (step, following, after_last) = match candidate {
                Move::Required(at) => (
                    self.required.get(at),
                    Move::Required(self.by_invocation.next[at]),
                    Some(Move::Optional(self.unused.first())),
                ),
                Move::Optional(at) => {
                    (self.optional.get(at), Move::Optional(self.unused.next[at]), None)
                }
            };
            let Some(step) = step.filter(|step| step.invoked < horizon) else {
                frame.cursor = after_last;
                continue;
            };
            frame.cursor = Some(following);
            let has_expired = !step.is_required && Some(step.completed) < frame.now;
            if has_expired || frame.follows_optional() && matches!(step.action, Action::Write(_)) {
                continue;
            }
            let Some(state) = self.machine.apply(frame.state, step.action) else { continue };
            let Move::Optional(at) = candidate else { return Some((candidate, state)) };
            if state != frame.state
                && (state != UNOBSERVED || self.has_mismatch)
                && self.twins[at].is_none_or(|reference| self.used.contains(reference))
            {
                return Some((candidate, state));
            }
        }
    }
}

/// The optional writes whose values a required operation needs, directly or through a `cas`.
fn needed<'a>(required: &[&Step], optional: &[&'a Step<'a>]) -> Vec<&'a Step<'a>> {
    let mut by_value = optional.to_vec();
    by_value.sort_unstable_by_key(|step| step.action.writes());
    let mut is_kept = vec![false; by_value.len()];
    let mut kept = Vec::with_capacity(optional.len());
    let mut wanted: Vec<State> = required.iter().filter_map(|step| step.action.needs()).collect();
    while let Some(state) = wanted.pop() {
        let mut at = by_value.partition_point(|step| step.action.writes() < Some(state));
        while by_value.get(at).is_some_and(|it| it.action.writes() == Some(state) && !is_kept[at]) {
            is_kept[at] = true;
            kept.push(by_value[at]);
            wanted.extend(by_value[at].action.needs());
            at += 1;
        }
    }
    kept.sort_unstable_by_key(|step| step.invoked);
    kept
}
