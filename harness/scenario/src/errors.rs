//! All problems of a file. The file is read once for each case and strategy, so a problem may be
//! found several times; it is reported once.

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
    /// The case and strategy of each reading: `case "base" under amnesia`.
    readings: RefCell<Vec<String>>,
}

impl Errors {
    /// Counts the problems from now on as found in this case under this strategy.
    pub fn begin(&self, reading: String) {
        self.readings.borrow_mut().push(reading);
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
        for ((start, end, problem), found) in
            self.problems.into_inner().into_iter().take(PROBLEMS_MAX)
        {
            let mut diagnostic = source.at(start..end, problem.message);
            let first = found.first().copied().unwrap_or(0);
            let inside = cases.iter().any(|case| case.contains(&start));
            if first > 0 && found.len() < readings.len() && !inside {
                let others = match found.len() - 1 {
                    0 => String::new(),
                    n => format!(" and {n} more"),
                };
                diagnostic.notes.push(format!("in {}{others}", readings[first - 1]));
            }
            diagnostic.help = problem.help;
            list.push(diagnostic);
        }
        list
    }
}
