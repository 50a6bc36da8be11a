//! The runs of a sweep, counted by kind of place.

use aftermath_core::faults;
use aftermath_record::record::Status;
use aftermath_record::swept::SweptOutcome;
use aftermath_reports::sweep::{SweepCell, Tally};
use aftermath_streams::sweep::{FAULTS, Faults, PointKind, Swept, SweptRun};
use std::collections::BTreeMap;

pub struct Gathered {
    /// Its replay line is still empty.
    pub cell: SweepCell,
    /// The first run that breaks its claim, by its number in [`Swept::found`].
    pub broken: Option<usize>,
}

/// The kind of place, and the kinds of the first and the second failure.
type CellKey = (usize, usize, Option<usize>);

/// The cells of a sweep, by kind of place and failure. The runs of a place also count for the
/// places after it that are equivalent to it.
pub fn cells(swept: &Swept, names: (&str, &str, &str)) -> Vec<Gathered> {
    cells_of(swept, &Faults::default(), names)
}

/// The same for a sweep with these faults. Unless they are the default, runs with a failure without
/// effect are left out, and pairs go by the kinds of both failures.
pub fn cells_of(
    swept: &Swept,
    chosen: &Faults,
    (scenario, case, strategy): (&str, &str, &str),
) -> Vec<Gathered> {
    let is_default = chosen.is_default();
    let mut of_point: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (nth, found) in swept.found.iter().enumerate() {
        if is_default || !found.is_void() {
            of_point.entry(found.point).or_default().push(nth);
        }
    }
    let mut gathered: BTreeMap<CellKey, (Tally, Option<usize>)> = BTreeMap::new();
    let mut runs: Vec<usize> = Vec::new();
    for (number, point) in swept.points.list.iter().enumerate() {
        let follows_kills = |nth: &usize| chosen.follows_kills(swept.found[*nth].failures[0].kind);
        runs.retain(|nth| point.same_as_before && follows_kills(nth));
        runs.extend(of_point.remove(&number).unwrap_or_default());
        for nth in &runs {
            let found = &swept.found[*nth];
            let second = found.failures.get(1).filter(|_| !is_default).map(|second| second.kind);
            let cell = gathered.entry((point.kind, found.failures[0].kind, second)).or_default();
            count(&mut cell.0, found);
            let broken = found.verdict.as_ref().is_some_and(|v| v.status == Status::Broken);
            if broken && cell.1.is_none() {
                cell.1 = Some(*nth);
            }
        }
    }
    let one = |((kind, first, second), (tally, broken)): (CellKey, (Tally, Option<usize>))| {
        let names = [first].into_iter().chain(second).map(|kind| faults::of(FAULTS[kind]).name);
        let kind: &PointKind = &swept.points.kinds[kind];
        let cell = SweepCell {
            scenario: scenario.to_string(),
            case: case.to_string(),
            strategy: strategy.to_string(),
            fault: Vec::from_iter(names).join(SweepCell::THEN),
            operator: kind.operator.clone(),
            role: kind.role.name().to_string(),
            event: kind.event.0.to_string(),
            place: kind.place(),
            tally,
            replay: None,
        };
        Gathered { cell, broken }
    };
    gathered.into_iter().map(one).collect()
}

fn count(tally: &mut Tally, found: &SweptRun) {
    let Some(verdict) = &found.verdict else { return };
    *match verdict.seen() {
        SweptOutcome::Nothing => &mut tally.nothing,
        SweptOutcome::Duplicated => &mut tally.duplicated,
        SweptOutcome::Lost => &mut tally.lost,
        SweptOutcome::Wrong => &mut tally.wrong,
        SweptOutcome::Stuck => &mut tally.stuck,
    } += 1;
    *match verdict.status {
        Status::Held => &mut tally.kept,
        Status::Inconclusive => &mut tally.idle,
        Status::NotCovered => &mut tally.not_covered,
        Status::Broken => &mut tally.broken,
    } += 1;
}
