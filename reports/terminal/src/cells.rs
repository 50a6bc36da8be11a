//! Rows in words: the cells of tables, and the notes below them.

use crate::history_summary;
use crate::history_summary::Finding;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::{Checker, Claimed, Guarantee, Record, Status, ValueClass};
use aftermath_record::summary::Report;
use aftermath_record::summary::measure::{Certainty, Extent, byte_rate, byte_size};
use aftermath_record::summary::row::{Row, worse};
use aftermath_record::words;
use aftermath_record::words::outcome::Outcome;
use aftermath_record::words::{
    amount, guarantee, in_unit, of_outputs, percent, plural, status, time,
};

/// Five columns that every table of outputs has. [`crate::columns::of`] gives all columns of a
/// table.
pub const COLUMNS: [(Quantity, &str); 5] = [
    (Quantity::Lost, "lost"),
    (Quantity::Duplicates, "duplicates"),
    (Quantity::Wrong, "wrong"),
    (Quantity::Stopped, "downtime"),
    (Quantity::NormalAgain, "recovery time"),
];

/// The claim of a row; "not covered" when no run was covered.
pub fn claimed(row: &Row) -> String {
    if let Some(runs) = &row.history {
        return runs.checked.join(", ");
    }
    row.claimed.as_ref().map_or_else(|| "not covered".to_owned(), guarantee)
}

/// The outcome of a row of any kind: "at most once, wrong values", "28 stale reads".
pub fn outcome(row: &Row) -> String {
    if row.history.is_some() { history_summary::outcome(row) } else { row.outcome().words() }
}

/// The statuses of a row's runs, worst first: "broken 3, held 17". No line breaks before numbers.
pub fn statuses(row: &Row) -> String {
    let runs = row
        .by_status
        .iter()
        .rev()
        .map(|(verdict, count)| format!("{}\u{a0}{count}", status(*verdict)));
    let checks = match row.checks_broken {
        0 => None,
        1 => Some("1 check broken".to_owned()),
        n => Some(format!("{n} checks broken")),
    };
    runs.chain(checks).collect::<Vec<_>>().join(", ")
}

/// From this share of affected outputs on, an outage counts as complete, ppm.
const NEARLY_ALL_PPM: f64 = 950_000.0;

/// "affects 25 % of outputs due meanwhile"; `None` if the outage is complete, which is what downtime
/// means without a remark.
pub(crate) fn partial_outage(ppm: f64) -> Option<String> {
    (ppm < NEARLY_ALL_PPM).then(|| format!("affects {}", of_outputs(ppm)))
}

/// The same for a row; also `None` if no output was late or is missing.
pub fn affected(row: &Row) -> Option<String> {
    partial_outage(row[Quantity::Affected].mean()?)
}

/// The latencies of rows that stand in one line.
pub fn latency(line: &[&Row]) -> String {
    let mut all: Vec<String> = line.iter().map(|row| cell(row, Quantity::LagMean)).collect();
    all.dedup();
    all.join(" / ")
}

/// The recovery time of a row whose values stay wrong.
pub const NEVER: &str = "never";

/// Whether the values of a row stay wrong. Only the judge of strategies knows that; the judge of
/// services reports any wrong value as diverging.
pub fn stays_wrong(row: &Row) -> bool {
    row.shown.value == ValueClass::Diverges && !row.is_of_service()
}

/// "caught up after 400 ms", for a row that lost nothing and whose values stay wrong, as a count's
/// do that has seen inputs twice. It never recovers, which must not hide how soon it is on time.
pub(crate) fn caught_up_wrong(row: &Row) -> Option<String> {
    let quantity = Quantity::CaughtUp;
    if !stays_wrong(row) || row[Quantity::Lost].total > 0 || row[quantity].n == 0 {
        return None;
    }
    let mut text = format!("caught up after {}", cell(row, quantity));
    if worst(row, quantity).is_some() {
        text += &format!(" ({})", range(row, quantity));
    }
    Some(text)
}

/// The best, mean and worst value behind a cell; `None` if the cell has no mean.
pub fn extent(row: &Row, quantity: Quantity) -> Option<Extent> {
    let spread = row.reported(quantity);
    let has_mean = spread.n > 0 || !spread.is_incomplete();
    let mut extent = Extent::reported(row, quantity)?;
    if quantity == Quantity::Affected {
        // The mean of the share is that of the runs with an outage, so its range is too.
        extent.best = spread.min as f64;
    }
    (has_mean && extent.certainty != Certainty::Never).then_some(extent)
}

/// The mean over all runs, including those in which nothing was late.
pub fn mean(row: &Row, quantity: Quantity) -> Option<f64> {
    extent(row, quantity).map(|extent| extent.mean)
}

/// A value of a quantity with its unit: "289 ms", "13,010", "122 MB/s".
pub fn value(quantity: Quantity, number: f64) -> String {
    match quantity {
        Quantity::OverheadBytesPerS | Quantity::SavedBytesPerS => byte_rate(number),
        Quantity::DedupBytes | Quantity::SinkIdsBytes => byte_size(number),
        Quantity::Availability => words::availability(number),
        _ => in_unit(quantity.unit(), number),
    }
}

/// A number of a row as a cell of a table: the mean over its runs. A star says that some runs ended
/// before the time was known; they are left out.
///
/// A row with histories has other rules: see [`history_summary::cell`].
pub fn cell(row: &Row, quantity: Quantity) -> String {
    if row.history.is_some() {
        return history_summary::cell(row, quantity);
    }
    let spread = row.reported(quantity);
    let is_undercounted = row.is_undercounted(quantity);
    if (row.is_unproven() || is_undercounted) && spread.total == 0 && spread.beyond == 0 {
        // A zero would read as a result.
        return "-".to_owned();
    }
    if quantity == Quantity::NormalAgain && stays_wrong(row) {
        return NEVER.to_owned();
    }
    if matches!(quantity, Quantity::Lost | Quantity::Duplicates | Quantity::Wrong)
        && row.is_of_service()
        && let Some((number, share)) = row.mean_of_harmed(quantity)
    {
        return number + &share;
    }
    let is_unnoticed = match quantity {
        Quantity::Stopped => row[Quantity::Delivered].total > 0,
        _ => quantity.is_time() && spread.undisturbed > 0,
    };
    match spread.mean() {
        Some(mean) if is_undercounted => format!("≥ {}", value(quantity, mean)),
        Some(mean) if spread.is_incomplete() && quantity != Quantity::Affected => {
            format!("{}*", value(quantity, mean))
        }
        Some(mean) => value(quantity, mean),
        None if spread.beyond_bound > 0 => {
            format!("> {}", value(quantity, spread.beyond_bound as f64))
        }
        None if spread.is_incomplete() => "unknown".to_owned(),
        None if is_unnoticed => "none".to_owned(),
        None => "-".to_owned(),
    }
}

/// The worst value of any run; `None` if the cell has no mean, or all runs have the same value.
pub fn worst(row: &Row, quantity: Quantity) -> Option<String> {
    let extent = extent(row, quantity)?;
    let text = value(quantity, extent.worst);
    match extent.certainty {
        Certainty::LowerBound => Some(format!("> {text}")),
        _ if text == value(quantity, extent.best) => None,
        // A time is rounded up, as where it is compared with a limit.
        _ if quantity.is_time() => Some(extent.worst_text()),
        _ => Some(text),
    }
}

/// "677 to 1,004": the best and the worst number of any run, or the one number that all have.
pub fn range(row: &Row, quantity: Quantity) -> String {
    match extent(row, quantity).zip(worst(row, quantity)) {
        Some((extent, worst)) => format!("{} to {worst}", value(quantity, extent.best)),
        None => cell(row, quantity),
    }
}

/// The verdict on a row in a word or three, with its sign.
pub fn verdict_badge(report: &Report, row: &Row) -> Finding {
    let (sign, words, class) = match (report.verdict_of(row), row.status) {
        (Status::Broken, _) => ('✕', "broken", "fewer"),
        _ if row.lacks_runs => ('?', words::INCOMPLETE, "none"),
        (Status::Held, Status::Broken) => ('✕', "broken, as expected", "more"),
        (Status::Inconclusive, _) | (_, Status::Inconclusive | Status::Broken) => {
            ('?', "inconclusive", "none")
        }
        (Status::NotCovered, _) | (_, Status::NotCovered) => ('○', "not covered", "none"),
        (Status::Held, _) => ('=', "held", "same"),
    };
    Finding { sign, words: words.to_owned(), class }
}

/// Whether a row's guarantee held, in a few words, with the share of rejected inputs.
pub fn claim(verdict: Status, row: &Row) -> String {
    if row.history.is_some() {
        return history_summary::verdict(row);
    }
    let rejected = row.rejected_share().map(|share| format!("; {share} of inputs rejected"));
    kept(verdict, row) + &rejected.unwrap_or_default()
}

fn kept(verdict: Status, row: &Row) -> String {
    let broken = row.count(Status::Broken);
    let held = row.count(Status::Held);
    let promised = promised(row);
    let runs = plural(row.runs, "run");
    if let Some((demanded, missed)) = &row.missed_demand {
        return format!("{} was demanded: missed in {missed} of {runs}", guarantee(demanded));
    }
    match verdict {
        Status::Broken if broken > row.only_unmet => {
            format!("{promised}: broken in {} of {runs}", broken - row.only_unmet)
        }
        Status::Broken if broken > 0 => format!("an expectation fails in {broken} of {runs}"),
        Status::Broken if row.has_unaccepted_loss => {
            format!("data lost in {} of {runs}, and not accepted", row.losses_to_accept)
        }
        Status::Broken => "an expectation does not hold".to_owned(),
        _ if row.lacks_runs => words::incomplete(row.runs),
        _ if !row.checks_open.is_empty() => format!("inconclusive: {}", row.checks_open[0]),
        Status::Inconclusive if !row.is_unproven() => {
            let had_effect = row[Quantity::FaultsMet].total > 0;
            let why = if had_effect { "see the notes" } else { "no fault had an effect" };
            format!("not tested: {why}")
        }
        _ if row.status == Status::Inconclusive && row.is_unproven() => {
            format!("inconclusive in {} of {runs}", row.count(Status::Inconclusive))
        }
        _ if broken > 0 => format!("{promised}: broken in {broken} of {runs}, as expected"),
        _ if held > 0 && row.is_real() => {
            format!("{promised}: broken in 0 of {}", plural(held, "run"))
        }
        _ if held == row.runs => format!("{promised}: held"),
        _ if held > 0 => format!("{promised}: held in {held} of {runs}"),
        _ => "no guarantee is claimed for these faults".to_owned(),
    }
}

/// "exactly once".
fn promised(row: &Row) -> String {
    let Some(claimed) = &row.claimed else { return "nothing".to_owned() };
    let promised = Outcome::promised(claimed);
    // A claim allows values to differ where inputs may be miscounted. If the account explains all
    // of them, what held is the plain guarantee.
    let plain = Outcome { wrong: false, ..promised };
    if row.miscounts_inputs() && row.outcome() == plain { plain.words() } else { promised.words() }
}

/// The bytes of one cause as a percentage of all tuple bytes; "-" when nothing was sent at all,
/// or there are no tuples to compare with.
pub fn cause_percent(row: &Row, cause: &str) -> String {
    row.cause_ppm(cause).map_or_else(|| "-".to_owned(), percent)
}

/// How many runs are still to come, if it is known that there are any.
pub fn missing(report: &Report) -> Option<String> {
    let count = match report.planned.filter(|planned| *planned > report.runs) {
        Some(planned) => format!("{} of {planned} runs are done", report.runs),
        None if report.lacks_runs() => "not all runs are done".to_owned(),
        None => return None,
    };
    if report.rows.iter().any(|row| row.count(Status::Broken) > 0) {
        return Some(format!("{count}; the broken ones stand, and the missing ones may break too"));
    }
    Some(format!("{count}; cases with missing runs have no overall verdict"))
}

/// "10 of 200 runs were cross-checked on turmoil."; `None` if no run was.
pub fn cross_checked(report: &Report) -> Option<String> {
    let checked: u64 = report.rows.iter().map(|row| row.cross_checked).sum();
    let runs = plural(report.runs, "run");
    let verb = if checked == 1 { "was" } else { "were" };
    (checked > 0).then(|| format!("{checked} of {runs} {verb} cross-checked on turmoil."))
}

/// Notes without which the numbers of a row would mislead.
pub fn notes(row: &Row) -> Vec<String> {
    if row.history.is_some() {
        return history_summary::notes(row);
    }
    let mut notes = Vec::new();
    notes.extend(still_late(row));
    if let Some(caught_up) = caught_up_wrong(row) {
        notes.push(format!("{caught_up}, but values stay wrong"));
    }
    if row.untimed > 0 {
        let runs = plural(row.runs, "run");
        notes.push(format!(
            "the machine was too busy to measure times in {} of {runs}",
            row.untimed
        ));
    }
    for quantity in [Quantity::Pending, Quantity::Unexpected, Quantity::Reordered] {
        let total = row.reported(quantity).total as u64;
        if total > 0 {
            notes.push(format!("{} {}", plural(total, "output"), quantity.name()));
        }
    }
    let outdated = &row[Quantity::Outdated];
    if outdated.above_zero > 0 {
        let longest = time(outdated.max as f64);
        notes.push(format!("table rows went back to stale values for up to {longest}"));
    }
    let refused = row[Quantity::Refused].total as u64;
    if refused > 0 {
        let runs = plural(row.runs, "run");
        notes.push(format!("{} rejected in {runs}", plural(refused, "input")));
    }
    let is_unexpected =
        row.status == Status::Broken && !history_summary::is_broken_as_expected(row);
    // A simulated service is watched for minutes beyond `drain_within`, so its loss is certain.
    if row.is_real() && is_unexpected && row[Quantity::Lost].total > 0 {
        notes.push("if lost outputs would be retried after the run, raise `drain_within`".into());
    }
    for reason in &row.not_covered {
        notes.push(format!("not covered: {reason}"));
    }
    if let Some(why) = &row.inconclusive {
        let runs = row.count(Status::Inconclusive);
        let first = if runs > 1 { ", for example because " } else { ": " };
        notes.push(format!("inconclusive in {runs} of {}{first}{why}", plural(row.runs, "run")));
    }
    if row.unreached > 0 {
        let runs = plural(row.runs, "run");
        notes.push(format!(
            "a fault's trigger point was never reached in {} of {runs}",
            row.unreached
        ));
    }
    if row.setting.is_none() {
        notes.push("the settings differ between these runs".to_owned());
    }
    notes
}

/// Says that runs ended before they had caught up, and how long the stream has to be.
fn still_late(row: &Row) -> Option<String> {
    let late = &row[Quantity::CaughtUp];
    if late.beyond == 0 {
        return None;
    }
    let mut note = format!(
        "outputs were still late at the end of {} of {}, after at least {}",
        late.beyond,
        plural(row.runs, "run"),
        time(late.beyond_bound as f64)
    );
    if late.n > 0 {
        note += "; these are left out of the mean";
    }
    let needed = &row[Quantity::TuplesNeeded];
    if needed.n > 0 {
        note += &format!("; raise `tuples` to about {}", amount(needed.max as f64));
    }
    Some(note)
}

/// What kind of failure a broken run is.
pub fn failure_title(record: &Record) -> &'static str {
    if violated_only_an_invariant(record) {
        "Invariant violated"
    } else if broke_claim(record) {
        "Guarantee broken"
    } else if record.missed_demand().is_some() {
        "Weaker than demanded"
    } else if record.checks.iter().any(|check| !check.held) {
        "Unmet expectation"
    } else {
        "Failed run"
    }
}

/// Whether a run is broken although no guarantee is claimed for its faults: it violated an
/// invariant that no fault excuses.
pub(crate) fn violated_only_an_invariant(record: &Record) -> bool {
    matches!(record.claimed, Claimed::NotCovered(_)) && broke_claim(record)
}

/// Whether a broken run broke a guarantee, and not only an expectation of the scenario.
pub fn broke_claim(record: &Record) -> bool {
    if let Some(history) = &record.history {
        return history.violations().next().is_some();
    }
    let unkept = match &record.claimed {
        Claimed::Guarantee(claim) => {
            let memory_bounded = claim.memory_bounded.and(record.observed.memory_bounded);
            // A claim can allow an error in general, but not the one that this run has.
            record.grounds().violations.iter().any(|violation| violation.property.is_some())
                || worse(*claim, Guarantee { memory_bounded, ..record.judged_guarantee() })
                    != *claim
        }
        Claimed::NotCovered(_) => false,
    };
    let grounds = record.grounds();
    let is_unexcused = Checker::UNEXCUSED.iter().any(|checker| grounds.has_violation(*checker));
    unkept || is_unexcused || grounds.worlds_differ
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use aftermath_record::format::grounds::{Grounds, Violation};
    use aftermath_record::format::record::Time;

    #[test]
    fn a_violation_outside_the_fault_model_is_explained() {
        let mut record = sample::record("s", "c", "a", 1);
        record.status = Status::Broken;
        record.claimed = Claimed::NotCovered("no spare".to_owned());
        let violations = vec![Violation { checker: Checker::Pair, property: None }];
        record.grounds = Some(Grounds { violations, ..Grounds::default() });
        assert_eq!(failure_title(&record), "Invariant violated");
        record.claimed = sample::record("s", "c", "a", 1).claimed;
        assert_eq!(failure_title(&record), "Guarantee broken");
    }

    #[test]
    fn wrong_values_of_a_service_do_not_hide_its_recovery_time() {
        let mut record = sample::record("s", "c", "a", 1);
        record.faults.push(sample::crash(300, Some(400)));
        record.counts.wrong = 2;
        record.observed.value = ValueClass::Diverges;
        let recovery = |record: &Record| {
            cell(&Report::of(std::slice::from_ref(record), &[]).rows[0], Quantity::NormalAgain)
        };
        assert_eq!(recovery(&record), NEVER);
        record.counts.lost = 1;
        assert_eq!(recovery(&record), NEVER);
        record.run.world = aftermath_record::format::record::SERVICE.to_owned();
        assert_eq!(recovery(&record), "400 ms");
    }

    #[test]
    fn an_unknown_time_is_not_shown_as_zero() {
        let mut records = [900, 901].map(|recovery_ms| {
            let mut record = sample::record("s", "c", "a", recovery_ms);
            record.faults.push(sample::crash(300, Some(recovery_ms)));
            record
        });
        records[0].faults[0].recovery.as_mut().unwrap().late = Some(false);
        records[1].faults[0].recovery.as_mut().unwrap().r3 = Time::None;
        let rows = Report::of(&records, &[]).rows;
        assert_eq!(cell(&rows[0], Quantity::NormalAgain), "unknown");
    }
}
