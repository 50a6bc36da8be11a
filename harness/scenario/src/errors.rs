//! All problems of a file. The file is read once for each case and strategy, so a problem may be
//! found several times; it is reported once.

use crate::lookalikes::Lookalike;
use aftermath_tables::diagnostic::{Diagnostic, Problem, Source};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A file that is wrong in more places is not a scenario.
const PROBLEMS_MAX: usize = 1_000;

#[derive(Default)]
pub struct Errors {
    /// By the place in bytes, with the readings in which each was found.
    problems: RefCell<BTreeMap<(usize, usize, Problem), BTreeSet<usize>>>,
    /// Problems in recorded streams.
    elsewhere: RefCell<Vec<Diagnostic>>,
    /// The case and strategy of each reading.
    readings: RefCell<Vec<Reading>>,
}

struct Reading {
    /// Such as `case "base" under amnesia`.
    text: String,
    strategy: Option<&'static str>,
}

/// A problem, and those at its place that differ only in the strategy that they name.
struct Group {
    place: Range<usize>,
    problem: Problem,
    readings: BTreeSet<usize>,
    /// The strategy that the message names, and then those of the others.
    strategies: Vec<&'static str>,
}

impl Errors {
    /// Counts the problems from now on as found in this case.
    pub fn begin(&self, reading: String) {
        self.begin_under(reading, None);
    }

    /// The same under a strategy.
    pub fn begin_under(&self, text: String, strategy: Option<&'static str>) {
        self.readings.borrow_mut().push(Reading { text, strategy });
    }

    pub fn note(&self, place: &Range<usize>, problem: Problem) {
        let reading = self.readings.borrow().len();
        let mut problems = self.problems.borrow_mut();
        problems.entry((place.start, place.end, problem)).or_default().insert(reading);
    }

    pub fn elsewhere(&self, list: Vec<Diagnostic>) {
        self.elsewhere.borrow_mut().extend(list);
    }

    pub fn is_empty(&self) -> bool {
        self.problems.borrow().is_empty() && self.elsewhere.borrow().is_empty()
    }

    /// All of them. One that only some readings have names the first of these, unless its place is
    /// in a case anyway.
    pub fn into_list(self, source: &Source, cases: &[Range<usize>]) -> Vec<Diagnostic> {
        let readings = self.readings.into_inner();
        let mut list = self.elsewhere.into_inner();
        let problems = self.problems.into_inner().into_iter().take(PROBLEMS_MAX);
        for Group { place, problem, readings: found, strategies } in grouped(problems, &readings) {
            let start = place.start;
            let mut diagnostic = source.at(place, problem.message);
            let first = found.first().copied().unwrap_or(0);
            let inside = cases.iter().any(|case| case.contains(&start));
            if first > 0 && found.len() < readings.len() && !inside {
                let others = match found.len() - 1 {
                    0 => String::new(),
                    n => format!(" and {n} more"),
                };
                diagnostic.notes.push(format!("in {}{others}", readings[first - 1].text));
            }
            if strategies.len() > 1 {
                diagnostic.notes.push(format!("likewise for {}", strategies[1..].join(", ")));
            }
            diagnostic.help = problem.help;
            list.push(diagnostic);
        }
        for diagnostic in &mut list {
            note_lookalike(diagnostic);
        }
        list
    }
}

/// Names a lookalike in the text that an error points at, or just beside it. One elsewhere in the
/// line may well be meant.
fn note_lookalike(diagnostic: &mut Diagnostic) {
    let Some(place) = &diagnostic.place else { return };
    let marked: String = place.text.chars().skip(place.caret).take(place.width + 1).collect();
    let Some(lookalike) = Lookalike::in_line(&marked) else { return };
    if diagnostic.help.as_ref().is_none_or(|help| !help.contains(lookalike.fix)) {
        diagnostic.notes.push(lookalike.hint());
    }
}

fn grouped(
    problems: impl Iterator<Item = ((usize, usize, Problem), BTreeSet<usize>)>,
    readings: &[Reading],
) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for ((start, end, problem), found) in problems {
        let reading = found.first().and_then(|first| readings.get(first.checked_sub(1)?));
        let strategy = reading.and_then(|reading| reading.strategy);
        let strategy = strategy.filter(|name| problem.message.contains(name));
        let is_alike = |group: &&mut Group| {
            let names = strategy.zip(group.strategies.first());
            group.place == (start..end)
                && names.is_some_and(|(own, other)| {
                    !group.strategies.contains(&own)
                        && problem.message.replace(own, other) == group.problem.message
                })
        };
        if let Some(group) = groups.iter_mut().find(is_alike) {
            group.readings.extend(found);
            group.strategies.extend(strategy);
        } else {
            let strategies = strategy.into_iter().collect();
            groups.push(Group { place: start..end, problem, readings: found, strategies });
        }
    }
    groups
}
