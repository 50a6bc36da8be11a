//! The sentences below the table of a stream job. The terminal has only those that can change which
//! row a reader chooses. The page and Markdown have all of them.

use crate::caveats::{self, names};
use crate::{cells, excuses, operations};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::Row;
use aftermath_record::summary::measure::Extent;
use aftermath_record::summary::row::TUPLE;

/// An overhead depends on the seed if its largest value is this many times its mean.
const VARYING: f64 = 1.25;
/// An overhead below this share of the data does not matter, however much it varies, ppm.
const NEGLIGIBLE_PPM: f64 = 10_000.0;
/// An outage is partial if no run has this share of its outputs affected, ppm.
const PARTIAL_PPM: f64 = 500_000.0;

/// The overhead of sending every input twice, ppm.
const SECOND_COPY_PPM: f64 = 1_000_000.0;

/// The sentences that can change the choice among these rows, which are of one scenario.
pub fn decisive(rows: &[Row]) -> Vec<String> {
    let mut sentences = caveats::decisive(rows);
    sentences.extend(unclaimed_demand(rows));
    sentences.extend(varying_overhead(rows));
    sentences.extend(unstepped_commits(rows));
    sentences.extend(partial_outage(rows));
    sentences
}

/// All sentences about these rows, apart from what the columns of the page show.
pub fn all(rows: &[Row]) -> Vec<String> {
    let mut sentences = caveats::of_rows(rows);
    sentences.extend(costly_checkpoints(rows));
    sentences.extend(unclaimed_demand(rows));
    sentences.extend(varying_overhead(rows));
    sentences.extend(unstepped_commits(rows));
    sentences.extend(excuses::sentence(rows));
    sentences
}

/// A sentence after the names of the rows that it is about, or alone if it is about all.
pub(super) fn about(some: &[&Row], all: &[Row], sentence: &str) -> String {
    if some.len() == all.len() {
        sentence.to_owned()
    } else {
        format!("{}: {sentence}", names(some, all))
    }
}

/// Warns of rows whose runs all met the demanded guarantee, although their strategy does not claim
/// it. They may have been lucky.
fn unclaimed_demand(rows: &[Row]) -> Option<String> {
    let is_lucky = |row: &&Row| {
        let (Some(demanded), Some(claimed)) = (row.met_demand, row.claimed) else {
            return false;
        };
        let claims_less = (claimed.gap && !demanded.gap)
            || (claimed.duplicates && !demanded.duplicates)
            || claimed.value > demanded.value;
        claims_less && row.missed_demand.is_none()
    };
    let lucky: Vec<&Row> = rows.iter().filter(is_lucky).collect();
    let sentence = "these runs met the demanded guarantee, but the strategy does not claim it \
                    with these settings and faults, so other runs may miss it";
    (!lucky.is_empty()).then(|| about(&lucky, rows, sentence))
}

/// Whether the network overhead of a row differs much between its seeds. A seed draws the phases of
/// all timers, and they decide how many outputs are unacknowledged at a checkpoint.
pub fn overhead_varies(row: &Row) -> bool {
    Extent::of(row, Quantity::BytesPerHopPpm)
        .is_some_and(|extent| extent.worst > NEGLIGIBLE_PPM.max(VARYING * extent.mean))
}

/// The range of the overhead that depends most on the seed, if any does.
pub fn varying_overhead(rows: &[Row]) -> Option<String> {
    let quantity = operations::overhead(rows);
    let varying: Vec<&Row> = rows.iter().filter(|row| overhead_varies(row)).collect();
    let width = |row: &Row| row[quantity].max - row[quantity].min;
    let widest = varying.iter().copied().max_by_key(|row| width(row))?;
    let range = cells::range(widest, quantity);
    let is_common = varying.iter().all(|row| cells::range(row, quantity) == range);
    let place = if is_common { String::new() } else { format!(" in {}", names(&[widest], rows)) };
    let mean = cells::cell(widest, quantity);
    let sentence = format!("overhead varies by seed{place}, from {range} (mean {mean})");
    Some(about(&varying, rows, &sentence))
}

/// Says why checkpoints cost more than the second copy of every input that active standby sends,
/// which readers expect to be the upper limit.
pub fn costly_checkpoints(rows: &[Row]) -> Vec<String> {
    let mut with_outputs = Vec::new();
    let mut of_state = Vec::new();
    for row in rows {
        let bytes = |cause: &str| row.traffic.get(cause).map_or(0.0, |sent| sent.bytes as f64);
        let causes =
            row.traffic.keys().filter(|cause| !matches!(cause.as_str(), TUPLE | "heartbeat"));
        let extra: f64 = causes.map(|cause| bytes(cause)).sum();
        let overhead = row[Quantity::BytesPerHopPpm].mean().unwrap_or(0.0);
        let part = |cause: &str| overhead * bytes(cause) / extra.max(1.0);
        if part("state") > SECOND_COPY_PPM {
            of_state.push(row);
        } else if part("state") + part("log") > SECOND_COPY_PPM {
            with_outputs.push(row);
        }
    }
    let reasons = [
        (with_outputs, "beside the state they carry the outputs that downstream may still request"),
        (of_state, "the state in each is larger than the inputs since the one before"),
    ];
    let mut sentences = Vec::new();
    for (costly, reason) in reasons.iter().filter(|(costly, _)| !costly.is_empty()) {
        let sentence =
            format!("checkpoints cost more than sending every input twice, because {reason}");
        sentences.push(about(costly, rows, &sentence));
    }
    sentences
}

/// Warns that a few drawn or fixed instants say little about a job that commits its outputs.
fn unstepped_commits(rows: &[Row]) -> Option<String> {
    let is_lottery = |row: &&Row| {
        let has_few_instants =
            row.stepping.is_none() && !row.has_drawn_faults && !row.has_several_failures();
        let is_tested = !row.faults.is_empty() && row.status != Status::Inconclusive;
        row.commits() && has_few_instants && is_tested
    };
    let lotteries: Vec<&Row> = rows.iter().filter(is_lottery).collect();
    let sentence = "downtime depends on whether the fault delays a commit; to find the worst \
                    instant, give the fault `at = { stepped_from = TIME }`";
    (!lotteries.is_empty()).then(|| about(&lotteries, rows, sentence))
}

/// Names the rows in which most outputs go on during the downtime, which is that of one instance.
/// Commits and lost outputs make the share small for other reasons.
fn partial_outage(rows: &[Row]) -> Option<String> {
    let share = |row: &Row| row[Quantity::Affected].max as f64;
    let is_partial = |row: &&Row| {
        let is_complete = !row.is_unproven() && row[Quantity::Lost].total == 0;
        is_complete && !row.commits() && share(row) > 0.0 && share(row) < PARTIAL_PPM
    };
    let partial: Vec<&Row> = rows.iter().filter(is_partial).collect();
    let largest = partial.iter().map(|row| share(row)).reduce(f64::max)?;
    let sentence =
        format!("the outage affects at most {}", aftermath_record::words::of_outputs(largest));
    Some(about(&partial, rows, &sentence))
}
