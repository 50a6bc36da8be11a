//! What an exploration tested.

use super::Run;
use crate::explore::crash_points::CrashPoint;
use aftermath_core::faults::FaultEntry;
use aftermath_record::record::Status;
use aftermath_record::words::plural;
use std::collections::BTreeSet;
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
    /// The crash points that were tried, and all of them.
    pub points: (usize, usize),
    /// The same for kinds of point.
    pub point_kinds: (usize, usize),
    /// For each kind of fault, the number of runs in which it had an effect.
    pub effective: Vec<(&'static str, usize)>,
}

impl Coverage {
    pub(super) fn of(runs: &[Run], points: &[CrashPoint], kinds: &[&FaultEntry]) -> Coverage {
        let count = |is: &dyn Fn(&Run) -> bool| runs.iter().filter(|run| is(run)).count();
        let inconclusive = count(&|run| run.record.status == Status::Inconclusive);
        let suspicious =
            count(&|run| run.record.status == Status::Inconclusive && run.record.casts_doubt());
        let tried = &points[..count(&|run| run.point.is_some())];
        let distinct = |some: &[CrashPoint]| {
            some.iter().map(|point| &point.kind).collect::<BTreeSet<_>>().len()
        };
        let effective = kinds.iter().map(|kind| {
            let has_effect = |run: &Run| {
                run.record
                    .faults
                    .iter()
                    .any(|fault| fault.kind == kind.name && !fault.met.is_empty())
            };
            (kind.name, count(&has_effect))
        });
        Coverage {
            runs: runs.len(),
            held: count(&|run| run.record.status == Status::Held),
            suspicious,
            untested: inconclusive - suspicious,
            points: (tried.len(), points.len()),
            point_kinds: (distinct(tried), distinct(points)),
            effective: effective.collect(),
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Coverage { runs, held, suspicious, untested, points, point_kinds, .. } = *self;
        writeln!(
            f,
            "{}: {held} held, {} inconclusive ({suspicious} may hide a violation, {untested} \
             tested nothing)",
            plural(runs as u64, "run"),
            suspicious + untested
        )?;
        writeln!(
            f,
            "{} of {} crashes at a send, file operation or mark, at {} of {} kinds of point; {}",
            points.0,
            points.1,
            point_kinds.0,
            point_kinds.1,
            plural((runs - points.0) as u64, "random schedule")
        )?;
        let (some, none): (Vec<_>, Vec<_>) = self.effective.iter().partition(|(_, runs)| *runs > 0);
        if !some.is_empty() {
            let some: Vec<_> = some.iter().map(|(kind, runs)| format!("{kind} {runs}")).collect();
            writeln!(f, "runs in which a fault had an effect: {}", some.join(", "))?;
        }
        if !none.is_empty() {
            let none: Vec<_> = none.iter().map(|(kind, _)| *kind).collect();
            writeln!(f, "not tested: {}", none.join(", "))?;
        }
        Ok(())
    }
}
