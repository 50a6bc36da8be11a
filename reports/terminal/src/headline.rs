//! The sentences above the table of a scenario, such as "With a lost machine, three of four
//! strategies delivered every output at least once."

use crate::caveats::names;
use crate::{contrast, fault_phrase};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::overview::{Line, Overview};
use aftermath_record::summary::row::Row;
use aftermath_record::words::outcome::{Delivery, Outcome};
use aftermath_record::words::{self, distinct, list, plural};
use std::cmp::Reverse;

/// The most lines that a headline names, if each has an outcome of its own.
const NAMED_MAX: usize = 3;
/// An outcome that this share of the lines have does not tell them apart.
const NEARLY_ALL: f64 = 0.85;

/// The lines of an overview that have the same outcome in each column.
struct Group<'a> {
    outcomes: Vec<Outcome>,
    lines: Vec<&'a Line<'a>>,
}

/// One sentence about what differs between the rows of a scenario, and more about the rest: their
/// outcomes or numbers, the worst line, and rejected inputs.
pub fn headline(rows: &[Row]) -> (String, Option<String>) {
    if !rows.is_empty() && rows.iter().all(Row::is_swept) {
        return (crate::step_table::headline_of_cases(rows), None);
    }
    if rows.iter().any(|row| row.history.is_some()) {
        return crate::history_summary::headline(rows);
    }
    let (mut first, mut further) = outcome_sentences(rows);
    if let Some(downtime) = crate::real_job::headline(rows) {
        further.insert(0, std::mem::replace(&mut first, downtime));
    }
    let most = rows.iter().max_by_key(|row| row[Quantity::Refused].total);
    let rejected = most.and_then(|row| {
        Some(format!("{}: {} of inputs were rejected.", row.label(), row.rejected_share()?))
    });
    (first, further.into_iter().chain(rejected).reduce(|a, b| format!("{a} {b}")))
}

/// The sentences above the table of these rows, which are of one kind; the headline comes first.
pub fn sentences(rows: &[Row]) -> Vec<String> {
    let (first, worst) = headline(rows);
    let verdicts = drawn_verdicts(rows).filter(|_| rows[0].history.is_none());
    [first].into_iter().chain(worst).chain(verdicts).collect()
}

/// The verdicts of the simulated runs whose faults a swarm drew, if there are any. Each has a claim
/// of its own, so their worst outcome does not say whether a guarantee was broken.
pub fn drawn_verdicts(rows: &[Row]) -> Option<String> {
    let drawn = || rows.iter().filter(|row| row.has_drawn_faults && !row.is_real());
    let runs = drawn().map(|row| row.runs).reduce(|a, b| a + b)?;
    let count = |status| drawn().map(|row| row.count(status)).sum::<u64>();
    let all = [Status::Broken, Status::Held, Status::NotCovered, Status::Inconclusive];
    let occurring = all.into_iter().filter(|status| count(*status) > 0);
    let counts = occurring.map(|status| format!("{} {}", count(status), words::status(status)));
    let mut text = format!("{} with drawn faults: {}", plural(runs, "run"), list(counts.collect()));
    text += if count(Status::Broken) == 0 { "; none broke a guarantee." } else { "." };
    if count(Status::Held) > 0 {
        text += " In a run that held, any loss, duplicate or wrong value was within what was \
                 claimed for its settings and faults.";
    }
    if count(Status::NotCovered) > 0 {
        text += " No guarantee was claimed for a run that is not covered.";
    }
    Some(text)
}

/// The headline, and the sentences after it. The outcomes lead, unless nearly all lines have the
/// same one and differ in their numbers.
fn outcome_sentences(rows: &[Row]) -> (String, Vec<String>) {
    let overview = &Overview::of(rows, usize::MAX);
    let groups = groups(overview);
    let Some(largest) = groups.first() else {
        return ("Nothing ran.".to_owned(), Vec::new());
    };
    let opening = faults(rows).map_or_else(String::new, |faults| format!("{faults}, "));
    let common = common_outcome(largest, overview);
    let harm = common.as_ref().and_then(|_| worst_harm(overview));
    let mut outcomes = common.unwrap_or_else(|| one_by_one(&groups));
    let compared: Vec<&Row> = largest.lines.iter().flat_map(|line| &line.rows).copied().collect();
    let is_comparable = |row: &&Row| !row.is_of_service() && !row.is_unproven();
    let can_compare = largest.lines.len() > 1 && compared.iter().all(is_comparable);
    let numbers = contrast::of(&compared, rows).filter(|_| can_compare);
    // The reader looks for the lines that did no harm, however few they are.
    if let Some(exact) = unnamed_exactly_once(&groups) {
        let exact: Vec<&Row> = exact.lines.iter().flat_map(|line| &line.rows).copied().collect();
        outcomes =
            format!("{} delivered every output exactly once; {outcomes}", names(&exact, rows));
    }
    let is_common = largest.lines.len() as f64 >= NEARLY_ALL * overview.lines.len() as f64;
    let all_held = rows.iter().all(|row| row.verdict() == Status::Held && !row.lacks_runs);
    let (first, second) = match numbers {
        Some(numbers) if is_common && all_held => {
            let first = format!("{}{}", numbers.range(), exceptions(&compared, rows));
            (first, Some(format!("{} {}.", numbers.details(), words::capital(&outcomes))))
        }
        Some(numbers) => (outcomes, Some(format!("Among these, {}.", numbers.in_full()))),
        None => (outcomes, None),
    };
    (words::capital(&format!("{opening}{first}.")), second.into_iter().chain(harm).collect())
}

/// The group that is exactly once in every column, unless the sentence on outcomes is about it
/// anyway. That sentence has the largest group, or the worst ones if each has a single line.
fn unnamed_exactly_once<'a>(groups: &'a [Group<'a>]) -> Option<&'a Group<'a>> {
    let exactly_once = Outcome { delivery: Delivery::ExactlyOnce, wrong: false };
    let unnamed = match groups[0].lines.len() {
        1 => &groups[..groups.len().saturating_sub(NAMED_MAX)],
        _ => &groups[1..],
    };
    unnamed.iter().find(|group| group.outcomes.iter().all(|outcome| *outcome == exactly_once))
}

/// ", except for amnesia", if a range of numbers leaves out the rows with another outcome.
fn exceptions(compared: &[&Row], all: &[Row]) -> String {
    let others: Vec<&Row> = all.iter().filter(|row| !compared.contains(row)).collect();
    if others.is_empty() { String::new() } else { format!(", except for {}", names(&others, all)) }
}

/// "four of five strategies delivered every output"; `None` if several lines all differ.
fn common_outcome(largest: &Group, overview: &Overview) -> Option<String> {
    let noun = noun(overview);
    let alike = count_lines_like(largest, overview);
    let subject = match (alike, overview.lines.len()) {
        (1, 1) => largest.lines[0].full_name(),
        (1, _) => return None,
        (2, 2) => format!("both {noun}"),
        (some, all) if some == all => format!("all {} {noun}", number(all)),
        (some, all) => format!("{} of {} {noun}", number(some), number(all)),
    };
    let of_inputs = if alike == largest.lines.len() { of_inputs(largest) } else { None };
    let predicate = of_inputs.unwrap_or_else(|| predicate(&overview.columns, &largest.outcomes));
    Some(format!("{subject} {predicate}"))
}

/// "counted inputs twice", if the account of inputs gives every row of the group its outcome. Such
/// a job need not have lost or duplicated any output.
fn of_inputs(group: &Group) -> Option<String> {
    let outcome = group.outcomes[0];
    if outcome.wrong || group.outcomes.iter().any(|other| *other != outcome) {
        return None;
    }
    let all_have = |quantity| {
        let mut rows = group.lines.iter().flat_map(|line| &line.rows);
        rows.all(|row| row.reported(quantity).above_zero > 0)
    };
    let lacks = all_have(Quantity::InputsMissing);
    let repeats = all_have(Quantity::InputsRepeated);
    let words = match outcome.delivery {
        Delivery::AtMostOnce if lacks => "lost inputs",
        Delivery::AtLeastOnce if repeats => "lost nothing but counted some inputs twice",
        Delivery::Neither if lacks && repeats => "lost inputs and counted others twice",
        Delivery::Neither if lacks => "lost inputs and duplicated outputs",
        _ => return None,
    };
    Some(words.to_owned())
}

/// The lines by their outcomes. The largest group comes first, and of equally large groups the one
/// with the least harm.
fn groups<'a>(overview: &'a Overview<'a>) -> Vec<Group<'a>> {
    let mut groups: Vec<Group> = Vec::new();
    for line in &overview.lines {
        let outcomes = line.outcomes();
        match groups.iter_mut().find(|group| group.outcomes == outcomes) {
            Some(group) => group.lines.push(line),
            None => groups.push(Group { outcomes, lines: vec![line] }),
        }
    }
    groups.sort_by_key(|group| (Reverse(group.lines.len()), group.lines[0].harm()));
    groups
}

/// The number of lines of which the sentence about a group is true. "Lost outputs" is also true of
/// the lines that did further harm.
fn count_lines_like(group: &Group, overview: &Overview) -> usize {
    let only_loss = Outcome { delivery: Delivery::AtMostOnce, wrong: false };
    if group.lines.len() > 1 && group.outcomes.iter().all(|outcome| *outcome == only_loss) {
        overview.lines.iter().filter(|line| line.rows.iter().copied().all(loses_outputs)).count()
    } else {
        group.lines.len()
    }
}

fn loses_outputs(row: &Row) -> bool {
    matches!(row.outcome().delivery, Delivery::AtMostOnce | Delivery::Neither)
}

/// Names the worst lines when each is a group of its own: "amnesia lost outputs; upstream-backup
/// delivered every output at least once".
fn one_by_one(groups: &[Group]) -> String {
    let worst = groups.iter().rev().take(NAMED_MAX);
    let names: Vec<String> = worst.clone().map(|group| group.lines[0].full_name()).collect();
    let predicates: Vec<String> =
        worst.map(|group| of_inputs(group).unwrap_or_else(|| in_short(&group.outcomes))).collect();
    if predicates.iter().all(|predicate| *predicate == predicates[0]) {
        return format!("{} {}", list(names), predicates[0]);
    }
    let clauses =
        names.iter().zip(&predicates).map(|(name, predicate)| format!("{name} {predicate}"));
    clauses.collect::<Vec<_>>().join("; ")
}

/// The sentence about the row with the most harm, if any row has some.
fn worst_harm(overview: &Overview) -> Option<String> {
    // Losses weigh most, because nothing brings them back.
    const HARMS: [Quantity; 7] = [
        Quantity::InputsMissing,
        Quantity::Lost,
        Quantity::Wrong,
        Quantity::Unexpected,
        Quantity::InputsRepeated,
        Quantity::Duplicates,
        Quantity::Pending,
    ];
    let rows = overview.lines.iter().flat_map(|line| line.rows.iter().map(move |row| (line, row)));
    let (line, row) =
        rows.max_by_key(|(_, row)| HARMS.map(|quantity| row.reported(quantity).total))?;
    harm_sentence(line, row)
}

/// The worst of some outcomes, in a few words.
fn in_short(outcomes: &[Outcome]) -> String {
    match outcomes {
        [one] => verb(*one),
        several => {
            let worst = several.iter().max_by_key(|outcome| outcome.harm());
            match worst.map(|worst| (worst.delivery, worst.wrong)) {
                Some((Delivery::ExactlyOnce | Delivery::AtLeastOnce, true)) => {
                    "emitted wrong values"
                }
                Some((Delivery::AtMostOnce | Delivery::Neither, true)) => {
                    "lost outputs and emitted wrong values"
                }
                Some((Delivery::AtMostOnce | Delivery::Neither, false)) => "lost outputs",
                Some((Delivery::Unproven, _)) => "showed no guarantee",
                _ => "delivered every output",
            }
            .to_owned()
        }
    }
}

/// "with a lost machine"; `None` if the faults are not known.
pub fn faults(rows: &[Row]) -> Option<String> {
    let kinds = distinct(rows.iter().flat_map(|row| row.faults.iter().cloned()));
    match &kinds[..] {
        // A run that failed has no record of its faults.
        [] if rows.iter().any(Row::is_unproven) => None,
        [] => Some("without a fault".to_owned()),
        _ => Some(fault_phrase::of(rows)),
    }
}

/// What the lines of an overview are: "strategies", "variants", "cases".
fn noun(overview: &Overview) -> &'static str {
    let first = overview.lines.first().map(|line| line.rows[0]);
    let is_of_service = first.is_some_and(Row::is_of_service);
    if overview.lines.iter().any(|line| line.case.is_some()) {
        return "configurations";
    }
    let mut rows = overview.lines.iter().flat_map(|line| &line.rows);
    let case = first.map(|row| &row.case);
    match overview.columns.len() > 1 || rows.all(|row| Some(&row.case) == case) {
        true if is_of_service => "variants",
        true => "strategies",
        false => "cases",
    }
}

/// A number as a word, up to twelve.
fn number(n: usize) -> String {
    const WORDS: [&str; 13] = [
        "no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten",
        "eleven", "twelve",
    ];
    WORDS.get(n).map_or_else(|| n.to_string(), |word| (*word).to_owned())
}

/// "delivered every output: at least once (plain sink), exactly once (deduplicating sink)".
fn predicate(columns: &[&str], outcomes: &[Outcome]) -> String {
    let first = outcomes[0];
    if outcomes.iter().all(|outcome| *outcome == first) {
        return verb(first);
    }
    let complete = |outcome: &Outcome| {
        !outcome.wrong && matches!(outcome.delivery, Delivery::ExactlyOnce | Delivery::AtLeastOnce)
    };
    let each = columns.iter().zip(outcomes);
    if outcomes.iter().all(complete) {
        let each =
            each.map(|(case, outcome)| format!("{} ({case})", outcome.delivery.badge().words));
        return format!("delivered every output: {}", each.collect::<Vec<_>>().join(", "));
    }
    let each = each.map(|(case, outcome)| format!("{} ({case})", outcome.words()));
    format!("had an outcome that depends on the case: {}", each.collect::<Vec<_>>().join("; "))
}

/// An outcome as the predicate of a sentence: "lost outputs and duplicated others".
pub fn verb(outcome: Outcome) -> String {
    let delivery = match outcome.delivery {
        Delivery::NoEffect => "saw no effect of a fault",
        Delivery::Unproven => "showed no guarantee",
        Delivery::ExactlyOnce if outcome.wrong => "delivered every output, some with wrong values",
        Delivery::ExactlyOnce => "delivered every output exactly once",
        Delivery::AtLeastOnce => "delivered every output at least once",
        Delivery::AtMostOnce => "lost outputs",
        Delivery::Neither => "lost outputs and duplicated others",
    };
    match outcome.delivery {
        Delivery::AtMostOnce if outcome.wrong => format!("{delivery} and emitted wrong values"),
        Delivery::ExactlyOnce => delivery.to_owned(),
        _ if outcome.wrong => format!("{delivery}, and emitted wrong values"),
        _ => delivery.to_owned(),
    }
}

/// The harm of one line: "amnesia: of 21,989 outputs, 805 lost and 13,010 wrong."
fn harm_sentence(line: &Line, row: &Row) -> Option<String> {
    let harms = row.harms().into_iter().filter(|harm| !matches!(harm.class, "same" | "none"));
    let harms: Vec<_> = harms.map(|harm| format!("{} {}", harm.number, harm.words)).collect();
    if row.miscounts_inputs() {
        return Some(format!("{}: {}.", line.full_name(), list(harms)));
    }
    let of = words::outputs(row[Quantity::Expected].mean().unwrap_or_default());
    (!harms.is_empty()).then(|| format!("{}: of {of}, {}.", line.full_name(), list(harms)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use aftermath_record::format::record::Record;
    use aftermath_record::summary::Report;

    /// Runs of two cases: outputs come again in the first, and never arrive under the first
    /// strategy.
    fn records(strategies: usize) -> Vec<Record> {
        let mut records = Vec::new();
        for case in ["appends", "drops"] {
            for nth in 0..strategies {
                let mut record = sample::record("s", case, &format!("strategy-{nth}"), 1);
                record.faults.push(sample::crash(300, Some(400)));
                record.counts.duplicates = if case == "appends" && nth > 0 { 60 } else { 0 };
                record.counts.lost = if nth == 0 { 7 } else { 0 };
                records.push(record);
            }
        }
        records
    }

    fn said(records: &[Record]) -> (usize, String, Option<String>) {
        let rows = Report::of(records, &[]).rows;
        let (said, worst) = headline(&rows);
        (Overview::of(&rows, 12).columns.len(), said, worst)
    }

    #[test]
    fn cases_stand_side_by_side_and_the_largest_group_is_told() {
        let (columns, told, worst) = said(&records(4));
        assert_eq!(columns, 2);
        assert_eq!(
            told,
            "With a crashed process at count, three of four strategies delivered every output: at least \
             once (appends), exactly once (drops)."
        );
        assert_eq!(worst.as_deref(), Some("strategy-0: of 800 outputs, 7 lost."));
    }

    #[test]
    fn one_strategy_and_strategies_that_all_differ_are_told_by_name() {
        let one = &records(2)[1..2];
        assert_eq!(
            said(one).1,
            "With a crashed process at count, strategy-1 delivered every output at least once."
        );
        let two = &records(2)[..2];
        assert_eq!(
            said(two).1,
            "With a crashed process at count, strategy-0 lost outputs; strategy-1 delivered every output at \
             least once."
        );
    }

    #[test]
    fn the_largest_loss_is_told_even_if_another_case_has_more_wrong_values() {
        let runs =
            [("own times", 0, 250), ("own times", 2, 250), ("steady", 30, 1), ("steady", 29, 1)];
        let runs = runs.into_iter().zip(0..).map(|((case, lost, wrong), seed)| {
            let mut record = sample::record("s", case, "amnesia", seed);
            record.counts.lost = lost;
            record.counts.wrong = wrong;
            record
        });
        let runs: Vec<Record> = runs.collect();
        let worst = |runs: &[Record]| said(runs).2.unwrap();
        assert_eq!(worst(&runs), "steady: of 800 outputs, 29.5 lost and 1 wrong.");
        let share = "amnesia: of 800 outputs, 2 lost, in 1 of 2 runs, and 250 wrong.";
        assert_eq!(worst(&runs[..2]), share);
    }

    #[test]
    fn the_only_case_that_is_exactly_once_comes_first() {
        let mut records = ["a", "b", "c", "exact"].map(|case| sample::record("s", case, "x", 1));
        for record in &mut records {
            record.faults.push(sample::crash(300, Some(400)));
            record.counts.duplicates = u64::from(record.run.case != "exact");
        }
        let opening =
            "With a crashed process at count, exact delivered every output exactly once; ";
        assert!(said(&records).1.starts_with(&format!("{opening}three of four cases")));
        records[0].counts.lost = 1;
        records[1].counts.wrong = 1;
        assert!(said(&records).1.starts_with(&format!("{opening}b delivered")));
    }

    #[test]
    fn cases_with_different_harm_are_listed_one_by_one() {
        let mut records = records(3);
        records.retain(|record| record.counts.lost == 0);
        records[..2].iter_mut().for_each(|record| record.counts.wrong = 1);
        assert_eq!(
            said(&records).1,
            "With a crashed process at count, both strategies had an outcome that depends on the case: at \
             least once, wrong values (appends); exactly once (drops)."
        );
    }

    #[test]
    fn only_options_that_differ_are_in_the_names() {
        let mut records = records(1);
        for (record, interval) in records.iter_mut().zip(["1s", "2s"]) {
            let options = [("log", "once"), ("interval", interval)];
            record.run.options = options.map(|(key, value)| (key.into(), value.into())).into();
        }
        let rows = Report::of(&records, &[]).rows;
        assert_eq!(rows[1].label(), "strategy-0 interval=2s");
        assert_eq!(rows[1].full_label(), "strategy-0 interval=2s, log=once");
        assert_eq!(crate::caveats::of_rows(&rows), ["strategy-0 runs with log=once"]);
    }
}
