//! The words for a table of steps: its headline, its cells, its findings and what was not tried.
//! The terminal, Markdown, JUnit and the page all use them.

use crate::doubts;
use crate::history_summary::late_note;
use aftermath_record::format::history::kind;
use aftermath_record::format::program_steps::{CallSource, SourceLine};
use aftermath_record::format::record::Status;
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::row::Row;
use aftermath_record::summary::step_table::{StepCell, StepOutcome, StepRow, StepTable, columns};
use aftermath_record::words::step_run::{self, Ending, SLOW_CALL};
use aftermath_record::words::{self, distinct, list, plural};
use serde::Serialize;
use std::cmp::Reverse;
use std::fmt;

/// The title of the rows with two faults.
pub const PAIRS_TITLE: &str = "a second fault during the recovery, by the step of that fault";

/// The most notes of the runs with faults that a table shows.
const NOTES_MAX: usize = 6;

/// One line of a cell. The sign carries the meaning; a colour only repeats it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Mark {
    pub sign: char,
    /// "1 lost (1 of 2 runs)"; empty if the fault does not apply.
    pub words: String,
    /// As [`aftermath_record::words::outcome::Badge::class`].
    pub class: &'static str,
}

impl Mark {
    fn of_ending(ending: Ending, words: String) -> Mark {
        let (sign, class) = match ending {
            Ending::Broken => ('✕', "fewer"),
            Ending::Stuck => ('?', "wrong"),
            Ending::Inconclusive => ('?', "none"),
            Ending::Allowed => ('+', "more"),
            Ending::Held => ('=', "same"),
        };
        Mark { sign, words, class }
    }

    fn not_run(words: String) -> Mark {
        Mark { sign: '○', words, class: "none" }
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.words.is_empty() {
            write!(f, "{}", self.sign)
        } else {
            write!(f, "{}\u{a0}{}", self.sign, self.words)
        }
    }
}

/// The signs of cells, each with its meaning.
const SIGNS: [(char, &str); 6] = [
    ('✕', "broken"),
    ('?', "inconclusive"),
    ('+', "allowed by the claim"),
    ('=', "held"),
    ('○', "not run"),
    ('-', "does not apply"),
];

/// The places of a cell that ended alike.
pub(crate) struct Part<'a> {
    /// Its words are the effects alone: "1 lost".
    pub mark: Mark,
    pub places: u64,
    /// The outcomes that have this ending and these kinds of effect.
    pub outcomes: Vec<&'a StepOutcome>,
}

/// The parts of a cell that need a line. Beside a finding, the places that held go without saying,
/// unless others were not run.
pub(crate) fn parts<'a>(cell: &StepCell<'a>) -> Vec<Part<'a>> {
    let mut parts: Vec<Part> = Vec::new();
    for (outcome, places) in cell.results() {
        let known = parts.iter().position(|part| part.outcomes[0].is_like(outcome));
        let at = known.unwrap_or(parts.len());
        if known.is_none() {
            parts.push(Part { mark: mark_of(outcome), places: 0, outcomes: Vec::new() });
        }
        let part = &mut parts[at];
        if part.outcomes.iter().all(|other| other.sizes() < outcome.sizes()) {
            part.mark = mark_of(outcome);
        }
        part.places += places;
        part.outcomes.push(outcome);
    }
    if cell.missing_runs() > 0 {
        let mark = Mark::not_run("not\u{a0}run".to_owned());
        parts.push(Part { mark, places: cell.missing_runs(), outcomes: Vec::new() });
    } else if parts.len() > 1 {
        parts.retain(|part| part.outcomes[0].ending != Ending::Held);
    }
    parts
}

/// For each of the [`marks`] of a cell, the indices of its findings.
pub fn findings_of_marks(cell: &StepCell, findings: &[Finding]) -> Vec<Vec<usize>> {
    let mut all = Vec::new();
    for part in parts(cell) {
        let is_own = |at: &usize| part.outcomes.iter().any(|outcome| findings[*at].has(outcome));
        all.push((0..findings.len()).filter(is_own).collect());
    }
    all
}

fn mark_of(outcome: &StepOutcome) -> Mark {
    let words = match outcome.ending {
        Ending::Held => "held".to_owned(),
        _ => list(outcome.effects.iter().map(|effect| effect.short.clone()).collect()),
    };
    Mark::of_ending(outcome.ending, words)
}

/// The lines of a cell; `None` is a fault that does not apply to the step. A cell says only "held"
/// if all of its planned places did.
pub fn marks(cell: Option<&StepCell>) -> Vec<Mark> {
    let Some(cell) = cell else {
        return vec![Mark { sign: '-', words: String::new(), class: "none" }];
    };
    if cell.planned == 0 {
        return vec![Mark::not_run("not\u{a0}tried".to_owned())];
    }
    let mut marks = Vec::new();
    for Part { mut mark, places, .. } in parts(cell) {
        mark.words += &share(places, cell);
        marks.push(mark);
    }
    marks
}

/// " (1 of 2 runs)"; nothing if it is all runs of the cell.
pub(crate) fn share(runs: u64, cell: &StepCell) -> String {
    if runs == cell.planned {
        return String::new();
    }
    format!(" ({runs}\u{a0}of\u{a0}{}\u{a0}runs)", cell.planned)
}

/// The lines of a cell as one text.
pub fn cell_text(cell: Option<&StepCell>) -> String {
    let lines: Vec<String> = marks(cell).iter().map(Mark::to_string).collect();
    lines.join("; ")
}

/// How often a step came without faults.
pub fn count_text(row: &StepRow) -> String {
    row.count.map_or_else(|| "-".to_owned(), |count| words::amount(count as f64))
}

/// The meanings of the signs that a table uses: "✕ broken, = held".
pub fn legend(table: &StepTable) -> String {
    let mut used = Vec::new();
    for rows in [&table.singles, &table.pairs] {
        for fault in columns(rows) {
            used.extend(rows.iter().flat_map(|row| marks(row.cell(fault))).map(|mark| mark.sign));
        }
    }
    let signs = SIGNS.iter().filter(|(sign, _)| used.contains(sign));
    let entries: Vec<String> =
        signs.map(|(sign, words)| format!("{sign} {words}").replace(' ', "\u{a0}")).collect();
    entries.join(", ")
}

/// The sentence about the swept cases of a scenario.
pub(crate) fn headline_of_cases(rows: &[Row]) -> String {
    let tables: Vec<StepTable> = rows.iter().filter_map(Row::step_table).collect();
    if let [table] = &tables[..] {
        return headline(table);
    }
    let verdicts: Vec<&str> = tables.iter().map(verdict).collect();
    let mut counts = Vec::new();
    for word in ["broken", "inconclusive", words::INCOMPLETE, "held"] {
        let count = verdicts.iter().filter(|verdict| **verdict == word).count();
        if count > 0 {
            counts.push(format!("{count} {word}"));
        }
    }
    format!("{} swept step by step: {}.", plural(tables.len() as u64, "case"), list(counts))
}

/// The swept cases among some rows with their tables, in the order in which a reader needs them:
/// broken, inconclusive, held.
pub fn worst_first(rows: &[Row]) -> Vec<(&Row, StepTable<'_>)> {
    let mut cases: Vec<_> = rows.iter().filter_map(|row| Some((row, row.step_table()?))).collect();
    cases.sort_by_key(|(_, table)| Reverse(table.status()));
    cases
}

/// The verdict on a swept case in one word.
fn verdict(table: &StepTable) -> &'static str {
    match table.status() {
        Status::Inconclusive if table.is_incomplete() => words::INCOMPLETE,
        status => words::status(status),
    }
}

/// "21 runs at 4 steps of worker: 2 broken, 1 stuck and 18 held."
pub fn headline(table: &StepTable) -> String {
    let planned = table.runs().saturating_add(table.missing_runs());
    if planned == 0 {
        return "No fault was tried at any step, so the sweep has tested nothing.".to_owned();
    }
    let held = table.count(Ending::Held) + table.count(Ending::Allowed);
    let counts = [
        (table.count(Ending::Broken), "broken"),
        (table.count(Ending::Stuck), "stuck"),
        (table.count(Ending::Inconclusive), "inconclusive"),
        (table.missing_runs(), "not run"),
        (held, "held"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let mut endings = list(counts.map(|(count, word)| format!("{count} {word}")).collect());
    if table.status() == Status::Held && planned > 1 {
        endings = "all held".to_owned();
    }
    let opening = if table.is_incomplete() { "Incomplete. " } else { "" };
    let runs = plural(planned, "run");
    let doubt = doubt(table).map_or(String::new(), |why| format!(" This is inconclusive: {why}."));
    format!(
        "{opening}{runs} at {}: {endings}{}.{doubt}{}",
        scope(table),
        allowed(table),
        against_baseline(table)
    )
}

/// " The baseline accepts 2 of 3 findings."; nothing if no baseline has a part in the result.
fn against_baseline(table: &StepTable) -> String {
    let findings = table.findings();
    let accepted = findings.iter().filter(|finding| finding.example.is_accepted()).count();
    let mut text = match (accepted, findings.len()) {
        (0, _) => String::new(),
        (some, all) if some == all => " The baseline accepts every finding.".to_owned(),
        (some, all) => format!(" The baseline accepts {some} of the {all} findings."),
    };
    let unseen = Vec::from_iter(table.unseen_findings().into_iter().map(str::to_owned));
    if !unseen.is_empty() {
        // Beside a new finding, the old bug may only have moved.
        let state = if accepted == findings.len() { "Fixed" } else { "No longer seen" };
        text += &format!(" {state}: {}; --bless updates the baseline.", list(unseen));
    }
    text
}

/// The name of a finding, with what the baseline says about it.
pub fn standing(finding: &Finding) -> String {
    match finding.example.known() {
        None => finding.name(),
        Some(known) if known.is_worse => format!("worse than the known {}", known.name),
        Some(known) if known.reason.is_empty() => {
            format!("known as {}, with no reason given", known.name)
        }
        Some(known) => format!("known as {}: {}", known.name, known.reason),
    }
}

/// Why a sweep has not held although none of its runs shows that, as a clause.
pub fn doubt(table: &StepTable) -> Option<String> {
    if table.outcome_beyond_baseline().status() != Status::Inconclusive {
        None
    } else if let Some(file) = table.edited_file {
        Some(format!(
            "{file} was edited during the sweep, so its runs may have tested different programs; \
             run it again"
        ))
    } else if table.has_failed_survey {
        Some("the run that lists the steps of a timer has failed".to_owned())
    } else if table.missed_recoveries > 0 {
        let runs = plural(table.missed_recoveries, "run");
        Some(format!("in {runs}, no second fault could try the end of the recovery"))
    } else if table.lacks_pairs() {
        Some("no run had a second fault".to_owned())
    } else {
        None
    }
}

/// "4 steps of worker and 7 steps of a recovery".
fn scope(table: &StepTable) -> String {
    let singles = (!table.singles.is_empty()).then(|| steps_of_roles(&table.singles));
    let pairs = (!table.pairs.is_empty())
        .then(|| format!("{} of a recovery", plural(table.pairs.len() as u64, "step")));
    list(singles.into_iter().chain(pairs).collect())
}

/// "4 steps of worker", or "3 of the 4 steps of worker" if an option has left some out.
fn steps_of_roles(rows: &[StepRow]) -> String {
    let tried = rows.iter().filter(|row| row.cells.iter().any(|cell| cell.planned > 0)).count();
    let steps = plural(rows.len() as u64, "step");
    let roles = list(distinct(rows.iter().map(|row| row.role.to_owned())));
    if tried < rows.len() {
        format!("{tried} of the {steps} of {roles}")
    } else {
        format!("{steps} of {roles}")
    }
}

/// " (3 with duplicates that the claim allows)"; nothing if no run is such.
fn allowed(table: &StepTable) -> String {
    let outcomes = table.cells().flat_map(|cell| &cell.outcomes);
    let outcomes = outcomes.filter(|outcome| outcome.ending == Ending::Allowed);
    let mut effects = outcomes.flat_map(|outcome| &outcome.effects);
    let only_duplicates = effects.all(|effect| effect.kind == kind::DUPLICATED);
    let noun = if only_duplicates { "duplicates" } else { "anomalies" };
    match table.count(Ending::Allowed) {
        0 => String::new(),
        runs => format!(" ({runs} with {noun} that the claim allows)"),
    }
}

/// A finding: "✕ crashed after XACK orders, before INSERT payments: value 7 lost".
pub fn finding(outcome: &StepOutcome) -> Mark {
    Mark::of_ending(outcome.ending, step_run::finding(&outcome.record).unwrap_or_default())
}

/// One line for each call beside the fault of a finding: "after  shop/views.py:17  order.save()".
/// If both calls go through one helper, their callers are named, which differ.
pub fn source_lines(calls: &[CallSource]) -> Vec<String> {
    let depth = match calls {
        [one, other] => one.lines.iter().zip(&other.lines).position(|(one, other)| one != other),
        _ => None,
    };
    let width = calls.iter().map(|call| call.relation.len()).max().unwrap_or(0);
    let line_of = |call: &CallSource| {
        let SourceLine { file, line, code } = call.lines.get(depth.unwrap_or(0))?;
        Some(format!("{:width$} {file}:{line}  {code}", call.relation).trim_end().to_owned())
    };
    calls.iter().filter_map(line_of).collect()
}

/// The name of the finding with this index, by which cells refer to it: "#1".
pub fn number(index: usize) -> String {
    format!("#{}", index + 1)
}

/// Where else a finding was seen.
#[derive(Serialize)]
pub struct Sightings {
    /// "seen in 5 runs, with a fault at:".
    pub title: String,
    /// One for each step: "XACK orders to queue1: process-crash, lost-reply". A finding in a single
    /// cell has none.
    pub lines: Vec<String>,
}

/// Where a finding was seen; `None` if its sentence says all of that.
pub fn sightings(finding: &Finding) -> Option<Sightings> {
    let cells: usize = finding.sightings.iter().map(|sighting| sighting.faults.len()).sum();
    let runs = plural(finding.runs(), "run");
    if cells == 1 {
        let title = format!("seen in {runs} at this step");
        return (finding.runs() > 1).then_some(Sightings { title, lines: Vec::new() });
    }
    let fault = if finding.is_of_pairs { "the second fault" } else { "a fault" };
    let title = format!("seen in {runs}, with {fault} at:");
    let steps = finding.sightings.iter();
    let lines = steps.map(|seen| format!("{}: {}", seen.step, seen.faults.join(", "))).collect();
    Some(Sightings { title, lines })
}

/// What "held" means in a table, and what else its reader should know.
pub fn notes(row: &Row, table: &StepTable) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(record) = table.first_run
        && let Some(history) = record.history.as_deref()
    {
        let measured = words::history::measured_guarantees(record, history);
        notes.push(format!("checked in each run: {}", measured.join(", ")));
    }
    notes.extend(caveats(row, table));
    if table.places_stood_for() > 0 {
        let places = plural(table.places_stood_for(), "more place");
        notes.push(format!(
            "the cells also count {places} at which a fault leaves the same state as in one of \
             the runs"
        ));
    }
    notes
}

/// Those of the [`notes`] that say what the runs themselves have met.
pub fn caveats(row: &Row, table: &StepTable) -> Vec<String> {
    let mut notes = doubts::further(table);
    notes.extend(repeated_work(table));
    if let Some(history) = table.first_run.and_then(|record| record.history.as_deref()) {
        let of_first_run = words::history::notes(history).into_iter();
        notes.extend(of_first_run.map(|note| format!("without faults: {note}")));
    }
    for (note, runs) in table.notes.iter().take(NOTES_MAX) {
        notes.push(format!("in {}: {note}", plural(*runs, "run")));
    }
    notes.extend(late_note(row));
    if table.unrepeated > 0 {
        let runs = plural(table.unrepeated, "run");
        notes.push(format!("{runs} did not repeat from the same seed, so a replay may differ"));
    }
    notes
}

/// A line for each everyday event that has led to duplicates which the claim allows. A deployment or a slow
/// reply comes far more often than a crash.
fn repeated_work(table: &StepTable) -> Vec<String> {
    let mut lines = Vec::new();
    for (fault, event) in [("process-stop", "a graceful stop"), (SLOW_CALL, "a slow call")] {
        let cells = table.singles.iter().filter_map(|row| row.cell(fault));
        let allowed =
            cells.flat_map(|cell| &cell.outcomes).filter(|it| it.ending == Ending::Allowed);
        let mut runs = 0;
        let mut outputs = Vec::new();
        for outcome in allowed {
            let duplicates = outcome.effects.iter().filter(|it| it.kind == kind::DUPLICATED);
            runs += if duplicates.clone().count() > 0 { outcome.runs } else { 0 };
            outputs.extend(duplicates.filter_map(|effect| effect.output.clone()));
        }
        if !outputs.is_empty() {
            lines.push(format!(
                "{event} repeats work: {} had duplicates in {}, which the claim allows",
                plural(runs, "run"),
                list(distinct(outputs.into_iter()))
            ));
        }
    }
    lines
}

/// Everything that a sweep did not try, as clauses: the runs that its table lacks, and then what
/// it [left out](left_out).
pub fn not_tried(table: &StepTable) -> Vec<String> {
    let mut clauses = Vec::new();
    let missing = table.missing_runs() - table.missing_pairs;
    if missing > 0 {
        let runs = plural(missing, "planned run");
        clauses.push(format!("{runs} without a record (○): {WHY_MISSING}"));
    }
    if table.untried_cells() > 0 {
        let cells = plural(table.untried_cells(), "cell");
        clauses.push(format!("{cells} of the table (○), for which the options left no run"));
    }
    clauses.extend(left_out(table));
    clauses
}

const WHY_MISSING: &str = "the sweep was interrupted, limited, or split into shards";

/// What a sweep did not try and no cell shows, as clauses.
pub fn left_out(table: &StepTable) -> Vec<String> {
    let mut clauses = Vec::new();
    if table.missing_pairs > 0 {
        let runs = plural(table.missing_pairs, "planned run");
        clauses.push(format!("{runs} with a second fault: {WHY_MISSING}"));
    }
    if table.unsurveyed_timers > 0 {
        let timers = plural(table.unsurveyed_timers, "timer");
        clauses.push(format!("the steps of {timers}, which the sweep has not listed yet"));
    }
    if table.lacks_plan {
        clauses.push(
            "an unknown number of runs: the records lack the sweep's first run, which has its plan"
                .to_owned(),
        );
    }
    clauses.extend(table.left_out.iter().cloned());
    clauses
}

/// The rows of each role, in their order.
pub fn by_role<'r, 'a>(rows: &'r [StepRow<'a>]) -> impl Iterator<Item = &'r [StepRow<'a>]> {
    rows.chunk_by(|row, next| row.role == next.role)
}
