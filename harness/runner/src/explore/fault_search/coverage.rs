//! What an exploration tested.

use super::Run;
use crate::explore::crash_points::CrashPoint;
use aftermath_core::faults::FaultEntry;
use aftermath_record::record::Status;
use aftermath_record::words::plural;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Counts of the runs with faults.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Coverage {
    pub runs: usize,
    pub held: usize,
    /// Inconclusive runs that may hide a violation.
    pub suspicious: usize,
    /// Inconclusive runs whose schedule tested nothing.
    pub untested: usize,
    pub tried: Tried,
    /// For each kind of fault, the number of runs in which it had an effect.
    pub effective: Vec<(&'static str, usize)>,
    /// For each mark that must be reached, the number of runs that did.
    pub marks: BTreeMap<String, usize>,
}

/// The runs whose schedule was not random. A pair has the number that were tried, and of all.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum Tried {
    #[default]
    Nothing,
    /// Crash points, and kinds of point.
    Points { points: (usize, usize), kinds: (usize, usize) },
    /// The runs of each aim, and the pairs of a situation and a kind of fault.
    Aims { runs: Vec<(&'static str, usize)>, situations: (usize, usize) },
}

impl Tried {
    /// The first `count` of these crash points.
    pub(super) fn of_points(points: &[CrashPoint], count: usize) -> Tried {
        let distinct = |some: &[CrashPoint]| {
            some.iter().map(|point| &point.kind).collect::<BTreeSet<_>>().len()
        };
        let kinds = (distinct(&points[..count]), distinct(points));
        Tried::Points { points: (count, points.len()), kinds }
    }

    /// Writes a line about so many runs.
    fn write(&self, all: usize, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let random = |others: usize| plural((all - others) as u64, "random schedule");
        match self {
            Tried::Nothing => Ok(()),
            Tried::Points { points, kinds } => writeln!(
                f,
                "{} of {} crashes at a send, file operation or mark, at {} of {} kinds of point; {}",
                points.0,
                points.1,
                kinds.0,
                kinds.1,
                random(points.0)
            ),
            Tried::Aims { runs, situations: (tried, seen) } => {
                write!(f, "aimed at {tried} of the {seen} situations seen: ")?;
                runs.iter().try_for_each(|(aim, runs)| write!(f, "{runs} {aim}, "))?;
                writeln!(f, "{}", random(runs.iter().map(|(_, runs)| runs).sum()))
            }
        }
    }
}

impl Coverage {
    pub(super) fn of(runs: &[Run], tried: Tried, kinds: &[&FaultEntry]) -> Coverage {
        let count = |is: &dyn Fn(&Run) -> bool| runs.iter().filter(|run| is(run)).count();
        let inconclusive = count(&|run| run.record.status == Status::Inconclusive);
        let suspicious =
            count(&|run| run.record.status == Status::Inconclusive && run.record.casts_doubt());
        let effective = kinds.iter().map(|kind| {
            let has_effect = |run: &Run| {
                run.record
                    .faults
                    .iter()
                    .any(|fault| fault.kind == kind.name && !fault.met.is_empty())
            };
            (kind.name, count(&has_effect))
        });
        let mut marks: BTreeMap<String, usize> = BTreeMap::new();
        for (mark, is_reached) in runs.iter().flat_map(|run| &run.record.must_reach) {
            *marks.entry(mark.clone()).or_default() += usize::from(*is_reached);
        }
        Coverage {
            marks,
            runs: runs.len(),
            held: count(&|run| run.record.status == Status::Held),
            suspicious,
            untested: inconclusive - suspicious,
            tried,
            effective: effective.collect(),
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Coverage { runs, held, suspicious, untested, .. } = *self;
        writeln!(
            f,
            "{}: {held} held, {} inconclusive ({suspicious} may hide a violation, {untested} \
             tested nothing)",
            plural(runs as u64, "run"),
            suspicious + untested
        )?;
        self.tried.write(runs, f)?;
        let (some, none): (Vec<_>, Vec<_>) = self.effective.iter().partition(|(_, runs)| *runs > 0);
        if !some.is_empty() {
            let some: Vec<_> = some.iter().map(|(kind, runs)| format!("{kind} {runs}")).collect();
            writeln!(f, "runs in which a fault had an effect: {}", some.join(", "))?;
        }
        if !none.is_empty() {
            let none: Vec<_> = none.iter().map(|(kind, _)| *kind).collect();
            writeln!(f, "not tested: {}", none.join(", "))?;
        }
        let reached = self.marks.iter().filter(|(_, runs)| **runs > 0);
        let reached = Vec::from_iter(reached.map(|(mark, runs)| format!("`{mark}` {runs}")));
        if !reached.is_empty() {
            writeln!(f, "runs that reached a mark: {}", reached.join(", "))?;
        }
        Ok(())
    }
}
