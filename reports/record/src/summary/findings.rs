//! Groups the runs of a sweep that did not hold into findings, so that one bug is reported once.
//!
//! A bug usually has a *window*: a stretch of the program in which a fault does harm, such as the
//! calls between an early acknowledgement and the write. Runs are grouped in two steps, and only if
//! they have the same effects on the same outputs, with the same cause. Within a window, the same
//! effect on only some of those outputs counts too: a request that writes four tables without a
//! transaction loses three rows at its first gap, and one at its last.
//!
//! 1. The runs with one kind of fault at neighbouring positions form a window. A position in
//!    between at which the program held keeps two windows apart.
//! 2. A window joins a finding if it lies within the first window of that finding. Faults come in
//!    the order of their columns, so that first window is usually one of crashes.
//!
//! Runs at one [place](super::symptom::Symptom::place) are neighbours, since they would get one name.
//! So are those of one input in a sweep that was cut short, which may lack the runs between them.
//!
//! A window that reaches further stays a finding of its own. If a power loss also loses rows where
//! a crash does not, then a sync is missing, whatever else is wrong. In doubt, a bug is reported
//! twice.

use super::step_table::{StepCell, StepOutcome, StepRow, StepTable, column_rank, columns};
use super::symptom::Symptom;
use crate::format::history::kind;
use crate::format::program_steps::CallSource;
use crate::format::record::Status;
use crate::words::step_run::{Effect, OVERLAP, SLOW_CALL, open_reason};
use aftermath_units::sorting::sort_by_key;
use std::cmp::Reverse;

/// The runs of a sweep that did not hold for the same reason.
pub struct Finding<'a> {
    /// The outcome whose run is shown and replayed: in the first window, the earliest with the worst harm.
    pub example: &'a StepOutcome,
    /// The steps at which it was seen, in the order of the table.
    pub sightings: Vec<Sighting<'a>>,
    /// Whether its runs have two faults. The sightings are then those of the second.
    pub is_of_pairs: bool,
    outcomes: Vec<&'a StepOutcome>,
}

/// A step at which a finding was seen.
pub struct Sighting<'a> {
    pub role: &'a str,
    pub step: &'a str,
    /// The faults that showed it there, in the order of their columns.
    pub faults: Vec<&'a str>,
}

impl Finding<'_> {
    /// A name that stays the same as long as its example has the same place and harm:
    /// "lost-charges-3f2a".
    pub fn name(&self) -> String {
        if let Some(known) = self.example.known() {
            return known.name.clone();
        }
        let worst = self.example.effects.iter().min_by_key(|effect| Severity::of(effect));
        let texts =
            worst.into_iter().flat_map(|effect| [&effect.kind].into_iter().chain(&effect.output));
        let tag = Symptom::of(&self.example.record).map(|symptom| symptom.tag());
        let words = texts.chain(&tag).flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
        Vec::from_iter(words.filter(|word| !word.is_empty())).join("-")
    }

    /// The user's code around the fault of its example.
    pub fn source(&self) -> &[CallSource] {
        self.example.record.history.as_ref().map_or(&[], |history| &history.steps.source)
    }

    /// What each of its runs has shown.
    pub fn symptoms(&self) -> impl Iterator<Item = &Symptom> {
        self.outcomes.iter().flat_map(|outcome| &outcome.symptoms)
    }

    /// The number of its runs.
    pub fn runs(&self) -> u64 {
        self.outcomes.iter().map(|outcome| outcome.runs).sum()
    }

    /// Whether an outcome of the same table belongs to it.
    pub fn has(&self, outcome: &StepOutcome) -> bool {
        self.outcomes.iter().any(|own| std::ptr::eq(*own, outcome))
    }
}

impl<'a> StepTable<'a> {
    /// What did not hold: the broken runs, then the stuck ones, then the other inconclusive ones.
    /// Among those, the worse harm comes first, and then the order of the table counts. Findings that
    /// a baseline accepts come after all others.
    pub fn findings(&self) -> Vec<Finding<'a>> {
        let mut findings = findings_of(&self.singles, false);
        findings.extend(findings_of(&self.pairs, true));
        sort_by_key(&mut findings, |finding| {
            (
                finding.example.is_accepted(),
                finding.example.ending,
                finding.example.effects.iter().map(Severity::of).min(),
            )
        });
        findings
    }
}

/// How bad an effect is, from the worst on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Loss,
    /// Such as a wrong value, or a node that does not recover.
    Other,
    Duplicate,
}

impl Severity {
    fn of(effect: &Effect) -> Severity {
        match &*effect.kind {
            kind::LOST => Severity::Loss,
            kind::DUPLICATED => Severity::Duplicate,
            _ => Severity::Other,
        }
    }
}

/// An outcome with its place in the table.
struct Seen<'a> {
    outcome: &'a StepOutcome,
    role: &'a str,
    fault: &'a str,
    /// The index of its row.
    row: usize,
    /// The steps of the further places that its runs stand for.
    further_steps: Vec<&'a str>,
    /// Whether planned runs with its fault at its role are missing.
    has_gaps: bool,
    /// The faults with which some run at its step has held.
    held_faults: Vec<&'a str>,
}

impl Seen<'_> {
    /// "in POST /orders, after COMMIT of INSERT orders". Records of earlier releases have none.
    fn places(&self) -> &[String] {
        self.outcome.record.history.as_ref().map_or(&[], |history| &history.steps.places)
    }

    /// The first part of its last place: "in POST /orders".
    fn input(&self) -> Option<&str> {
        let place = self.places().last()?;
        place.split_once(", after ").or_else(|| place.split_once(", before ")).map(|parts| parts.0)
    }

    /// Whether missing runs with its fault may lie between it and another run.
    fn has_gap_to(&self, other: &Seen) -> bool {
        self.has_gaps && self.input().is_some() && self.input() == other.input()
    }
}

type Window<'a> = Vec<Seen<'a>>;

fn findings_of<'a>(rows: &[StepRow<'a>], is_of_pairs: bool) -> Vec<Finding<'a>> {
    let mut windows = windows(not_held(rows));
    sort_by_key(&mut windows, |window| (column_rank(window[0].fault), Reverse(window.len())));
    let mut groups: Vec<Vec<Window>> = Vec::new();
    for window in windows {
        match groups.iter_mut().find(|group| lies_within(&window, &group[0])) {
            Some(group) => group.push(window),
            None => groups.push(vec![window]),
        }
    }
    sort_by_key(&mut groups, |group| start(&group[0]).row);
    let mut findings = Vec::new();
    for group in groups {
        let example = start(&group[0]).outcome;
        let outcomes = group.iter().flatten().map(|seen| seen.outcome).collect();
        let mut finding = Finding { example, sightings: Vec::new(), is_of_pairs, outcomes };
        finding.sightings = sightings(&finding, rows);
        findings.push(finding);
    }
    findings
}

fn not_held<'a>(rows: &[StepRow<'a>]) -> Vec<Seen<'a>> {
    let mut all = Vec::new();
    for (row, step) in rows.iter().enumerate() {
        let has_held = |cell: &&StepCell| {
            cell.results().iter().any(|(outcome, _)| outcome.ending.status() == Status::Held)
        };
        let held_faults = Vec::from_iter(step.cells.iter().filter(has_held).map(|cell| cell.fault));
        for cell in &step.cells {
            let own_rows = rows.iter().filter(|other| other.role == step.role);
            let has_gaps =
                own_rows.filter_map(|it| it.cell(cell.fault)).any(|it| it.missing_runs() > 0);
            for outcome in cell.outcomes.iter().filter(|it| it.ending.status() != Status::Held) {
                let stands_in = |other: &&StepRow| {
                    let mut places = other.cells.iter().flat_map(|cell| &cell.stood_for);
                    places.any(|(standing, _)| std::ptr::eq(*standing, *outcome))
                };
                let further_steps = rows.iter().filter(stands_in).map(|it| it.name).collect();
                all.push(Seen {
                    outcome,
                    role: step.role,
                    fault: cell.fault,
                    row,
                    further_steps,
                    has_gaps,
                    held_faults: held_faults.clone(),
                });
            }
        }
    }
    all
}

fn windows(all: Vec<Seen<'_>>) -> Vec<Window<'_>> {
    let mut windows: Vec<Window> = Vec::new();
    for seen in all {
        // A run can lie between two windows, which then become one.
        let (joined, others): (Vec<Window>, Vec<Window>) = windows
            .into_iter()
            .partition(|window| window.iter().any(|other| are_neighbours(&seen, other)));
        let mut window: Window = joined.into_iter().flatten().collect();
        window.push(seen);
        windows = others;
        windows.push(window);
    }
    windows
}

/// If the baseline accepts either run, it alone decides whether both are one finding.
fn grouping_of_baseline(one: &Seen, other: &Seen) -> Option<bool> {
    let (one, other) = (one.outcome, other.outcome);
    (one.is_accepted() || other.is_accepted()).then(|| one.known() == other.known())
}

fn are_neighbours(one: &Seen, other: &Seen) -> bool {
    if let Some(is_same) = grouping_of_baseline(one, other) {
        return is_same && one.fault == other.fault;
    }
    let is_near = is_at_same_position(one, other)
        || follows(one, other)
        || follows(other, one)
        || (!one.places().is_empty() && one.places() == other.places())
        || one.has_gap_to(other);
    is_near && one.fault == other.fault && (has_harm_of(one, other) || has_harm_of(other, one))
}

fn is_at_same_position(one: &Seen, other: &Seen) -> bool {
    let position = &one.outcome.progress.at;
    position.is_some() && *position == other.outcome.progress.at
}

/// Whether the program comes to the position of `later` right after that of `earlier`, or after a
/// step for which `earlier` stands.
fn follows(later: &Seen, earlier: &Seen) -> bool {
    let Some(previous) = &later.outcome.progress.previous else {
        // The receipt of the first input has no position, and comes right before the first one.
        return earlier.outcome.ending.status() == Status::Broken
            && earlier.outcome.progress.at.is_none()
            && later.outcome.progress.at.is_some();
    };
    let is_previous = |step: &&str| {
        let peer = step.strip_prefix(&previous.point);
        peer.is_some_and(|peer| peer.is_empty() || peer.starts_with(" to "))
    };
    earlier.outcome.progress.at.as_ref() == Some(previous)
        || earlier.further_steps.iter().any(is_previous)
}

/// Whether each run of a window has one in `outer` at its step, or after the same message.
fn lies_within(window: &Window, outer: &Window) -> bool {
    if let Some(is_same) = grouping_of_baseline(&window[0], &outer[0]) {
        return is_same;
    }
    let is_beside = |one: &Seen, other: &Seen| {
        let message = one.outcome.progress.message();
        one.row == other.row
            || is_at_same_position(one, other)
            || message.is_some() && message == other.outcome.progress.message()
            || other.has_gap_to(one) && !one.held_faults.contains(&other.fault)
    };
    // Two windows of one fault have a position between them at which the program held.
    let is_same_fault = window[0].fault == outer[0].fault;
    let is_covered = |seen: &Seen| {
        let mut others = outer.iter();
        others
            .any(|other| if is_same_fault { seen.row == other.row } else { is_beside(seen, other) })
    };
    window.iter().all(|seen| outer.iter().any(|other| has_same_harm(seen, other)))
        && window.iter().all(is_covered)
}

fn has_same_harm(one: &Seen, other: &Seen) -> bool {
    one.role == other.role
        && shows_race(one.fault) == shows_race(other.fault)
        && one.outcome.is_like(other.outcome)
        && one.outcome.cause == other.outcome.cause
}

/// Whether `part` has the harm of `whole`, or the same kinds of effect on only some of its outputs.
fn has_harm_of(part: &Seen, whole: &Seen) -> bool {
    let (few, all) = (&part.outcome.effects, &whole.outcome.effects);
    let is_part = few.len() < all.len()
        && few
            .iter()
            .all(|one| all.iter().any(|it| (&it.kind, &it.output) == (&one.kind, &one.output)))
        && all.iter().all(|one| few.iter().any(|it| it.kind == one.kind))
        && (part.role, part.outcome.ending) == (whole.role, whole.outcome.ending)
        && open_reason(&whole.outcome.record).is_none();
    is_part || has_same_harm(part, whole)
}

/// Whether a fault lets other work overtake the node. It then shows a race, which is another bug
/// than a faulty recovery, even if it has the same effect at the same step.
fn shows_race(fault: &str) -> bool {
    [OVERLAP, SLOW_CALL, "pause"].contains(&fault)
}

/// Of the runs that harm the most outputs, the one at which a window begins. If several could, it is
/// the first in the table, and of those the one with the largest effects.
fn start<'w, 'a>(window: &'w Window<'a>) -> &'w Seen<'a> {
    let rank = |seen: &&Seen| {
        let mut others = window.iter().filter(|other| !is_at_same_position(seen, other));
        let is_inside = others.any(|other| follows(seen, other));
        (Reverse(seen.outcome.effects.len()), is_inside, seen.row, Reverse(seen.outcome.sizes()))
    };
    window.iter().min_by_key(rank).expect("a window has a run")
}

fn sightings<'a>(finding: &Finding, rows: &[StepRow<'a>]) -> Vec<Sighting<'a>> {
    let columns = columns(rows);
    let mut sightings = Vec::new();
    for row in rows {
        let mut faults = columns.clone();
        faults.retain(|fault| {
            let results = row.cell(fault).map(|cell| cell.results()).unwrap_or_default();
            results.iter().any(|(outcome, _)| finding.has(outcome))
        });
        if !faults.is_empty() {
            sightings.push(Sighting { role: row.role, step: row.name, faults });
        }
    }
    sightings
}
