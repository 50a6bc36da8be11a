//! The coverage of aimed swarms: which kinds of fault began at which protocol points, by strategy.

pub use crate::format::coverage::{Covered, RunCoverage};
use crate::format::files::{csv, csv_text};
use crate::words::plural;
use std::collections::BTreeMap;

/// The coverage of one strategy by all runs of a scenario.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Coverage {
    pub scenario: String,
    pub strategy: String,
    pub runs: u64,
    /// In the order of the records, as are `kinds`.
    pub points: Vec<String>,
    pub kinds: Vec<String>,
    /// The number of runs that reached each point.
    reached: BTreeMap<String, u64>,
    /// The number of runs that covered each pair of point and kind.
    pairs: BTreeMap<Covered, u64>,
}

/// Adds a run to the coverage of its scenario and strategy.
pub fn add(all: &mut Vec<Coverage>, scenario: &str, run: &RunCoverage) {
    let strategy = &run.strategy;
    let known =
        all.iter().position(|known| known.scenario == scenario && known.strategy == *strategy);
    let at = known.unwrap_or_else(|| {
        let scenario = scenario.to_owned();
        let strategy = strategy.clone();
        all.push(Coverage { scenario, strategy, ..Coverage::default() });
        all.len() - 1
    });
    let coverage = &mut all[at];
    coverage.runs += 1;
    for (known, names) in [(&mut coverage.points, &run.points), (&mut coverage.kinds, &run.kinds)] {
        for name in names {
            if !known.contains(name) {
                known.push(name.clone());
            }
        }
    }
    for point in &run.reached {
        *coverage.reached.entry(point.clone()).or_default() += 1;
    }
    for pair in &run.pairs {
        *coverage.pairs.entry(pair.clone()).or_default() += 1;
    }
}

impl Coverage {
    /// The number of runs that reached a point.
    pub fn reaching(&self, point: &str) -> u64 {
        self.reached.get(point).copied().unwrap_or(0)
    }

    /// The number of runs that covered a pair.
    pub fn covering(&self, point: &str, kind: &str) -> u64 {
        self.pairs.get(&Covered { point: point.into(), kind: kind.into() }).copied().unwrap_or(0)
    }

    /// The kinds of fault that no run covered at a point.
    pub fn unseen(&self, point: &str) -> Vec<&str> {
        let kinds = self.kinds.iter().map(String::as_str);
        kinds.filter(|kind| self.covering(point, kind) == 0).collect()
    }
}

/// `coverage.csv`: a line for each pair, covered or not.
pub fn table(all: &[Coverage]) -> String {
    let mut lines = Vec::new();
    for coverage in all {
        for point in &coverage.points {
            lines.extend(coverage.kinds.iter().map(|kind| {
                let [scenario, strategy, at, fault] =
                    [&coverage.scenario, &coverage.strategy, point, kind]
                        .map(|name| csv_text(name));
                (
                    scenario,
                    strategy,
                    at,
                    fault,
                    coverage.reaching(point),
                    coverage.covering(point, kind),
                )
            }));
        }
    }
    csv(["scenario", "strategy", "point", "fault", "runs_reaching", "runs_covering"], lines)
}

impl Coverage {
    /// "amnesia: 50 of 52 pairs (4 points × 13 fault kinds) in 200 runs".
    pub fn headline(&self) -> String {
        let all = self.points.len() * self.kinds.len();
        let unseen: usize = self.points.iter().map(|point| self.unseen(point).len()).sum();
        format!(
            "{}: {} of {} ({} × {}) in {}",
            self.strategy,
            all - unseen,
            plural(all as u64, "pair"),
            plural(self.points.len() as u64, "point"),
            plural(self.kinds.len() as u64, "fault kind"),
            plural(self.runs, "run")
        )
    }

    /// What was covered at each point that lacks a kind of fault, and a line for all points that no
    /// run reached.
    pub fn gaps(&self) -> Vec<String> {
        let points = self.points.iter().map(String::as_str);
        let (unreached, reached): (Vec<_>, Vec<_>) =
            points.partition(|point| self.reaching(point) == 0);
        let mut gaps: Vec<String> =
            reached.into_iter().filter_map(|point| self.gap_at(point)).collect();
        if !unreached.is_empty() {
            gaps.push(format!("never reached: {}", unreached.join(", ")));
        }
        gaps
    }

    /// Names the covered or the missing kinds of fault at a point, whichever are fewer. `None` if
    /// no kind is missing.
    fn gap_at(&self, point: &str) -> Option<String> {
        let missing = self.unseen(point);
        let kinds = self.kinds.iter().map(String::as_str);
        let covered: Vec<&str> = kinds.filter(|kind| !missing.contains(kind)).collect();
        if missing.is_empty() {
            None
        } else if covered.is_empty() {
            Some(format!("{point}: reached, no fault covered"))
        } else if covered.len() < missing.len() {
            Some(format!("{point}: only {}", covered.join(", ")))
        } else {
            Some(format!("{point}: all except {}", missing.join(", ")))
        }
    }
}
