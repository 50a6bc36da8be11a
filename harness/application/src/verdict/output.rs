//! Judges one output of a run: its counts, its anomalies and its times.

use crate::compare::comparison::{OutputDiff, RunComparison};
use crate::expect::discovery::{definition, placed};
use crate::expect::expectation::omission;
use crate::expect::stated;
use crate::measure::timing::{OutputTimes, OutputTiming, as_lower_bound};
use crate::plan::references::final_rows;
use crate::rows::differences::{RowDifferences, differing_columns};
use crate::rows::wording;
use aftermath_core::application::cells::{BESIDE, TORN};
use aftermath_core::application::{self, Row, View};
use aftermath_judge::history::longest;
use aftermath_record::application::Output;
use aftermath_record::history::{Anomaly, kind};
use aftermath_record::record::{Counts, Fault, Guarantee, Time, ValueClass};
use aftermath_record::words::application::fate;
use aftermath_record::words::plural;
use std::collections::BTreeSet;

/// The most keys that an anomaly names.
const NAMED_MAX: usize = 5;

/// What a run showed at one output.
pub struct OutputVerdict {
    pub result: Output,
    pub anomalies: Vec<Anomaly>,
    /// For each fault of the run.
    pub times: Vec<OutputTimes>,
    /// Why the output has no verdict, or none on some of its rows.
    pub doubt: Option<String>,
}

impl OutputVerdict {
    /// The result of an output whose rows were not compared.
    pub fn empty(output: &application::Output, faults: &[Fault]) -> OutputVerdict {
        OutputVerdict {
            result: Output {
                name: output.name.clone(),
                claimed: output.claims.guarantee(),
                end_to_end: output.is_end_to_end,
                observed: None,
                counts: None,
                from_resends: 0,
                left_out: Vec::new(),
                wrong_columns: Vec::new(),
                downtime: Time::None,
                recovery_time: Time::None,
                period_ns: output.period_ns,
                definition: if output.is_discovered { definition(output) } else { Vec::new() },
            },
            anomalies: Vec::new(),
            times: vec![OutputTimes::default(); faults.len()],
            doubt: None,
        }
    }
}

/// The result of an output that lacks its stated rows in the plain reference run; `None` if it has
/// them. No fault is to blame then, and the judged run has nothing to be compared with.
pub fn wrong_without_faults(
    comparison: &RunComparison,
    number: usize,
    faults: &[Fault],
) -> Option<OutputVerdict> {
    let output = &comparison.outputs()[number];
    let plain = &comparison.expectation.plain.application;
    if plain.quiet_for_ns.is_none() || omission(output, &plain.outputs[number]).is_some() {
        return None;
    }
    let found = stated::without_faults(output, &plain.outputs[number].rows)?;
    let claimed = Guarantee { gap: false, ..output.claims.guarantee() };
    Some(OutputVerdict {
        anomalies: anomalies(&output.name, &found, &claimed),
        ..OutputVerdict::empty(output, faults)
    })
}

/// `compared` is the result of the output with this index, or why it has none.
pub fn judge(
    comparison: &RunComparison,
    number: usize,
    compared: Result<OutputDiff, String>,
    faults: &[Fault],
) -> OutputVerdict {
    let RunComparison { run, expectation, is_pending, .. } = *comparison;
    let output = &comparison.outputs()[number];
    let plain = &*expectation.plain;
    let claimed = output.claims.guarantee();
    let mut judged = OutputVerdict::empty(output, faults);
    let OutputDiff { view, mut differences, from_resends, doubt } = match compared {
        Ok(compared) => compared,
        Err(why) => return OutputVerdict { doubt: Some(why), ..judged },
    };
    // Neither another order of the inputs nor the passing of time excuses a torn file.
    if differences.unexpected.is_empty() {
        let torn = final_rows(run, number).iter().filter(|row| row.contains_key(TORN));
        differences.unexpected.extend(torn.cloned());
    }
    let mut counts = differences.counts();
    if is_pending {
        counts = Counts {
            pending: counts.lost + counts.wrong,
            lost: 0,
            wrong: 0,
            unexpected: 0,
            ..counts
        };
        differences = differences.while_pending();
    }
    let most_rows = final_rows(run, number).len().max(final_rows(plain, number).len());
    let period_ns = output.period_with(most_rows);
    let timing = OutputTiming { view: &view, number, period_ns, run, plain, is_pending };
    if !output.must_be_empty() {
        judged.times = timing.measure(faults);
    }
    // A sum that lacks a pending input goes on changing, but it has not caught up.
    if counts.pending > 0
        && let Some(last) = judged.times.last_mut()
    {
        last.recovery = as_lower_bound(last.recovery);
    }
    judged.anomalies = anomalies(&output.name, &differences, &claimed);
    judged.doubt = doubt.map(|why| format!("the output `{}` {}", output.name, placed(output, why)));
    let hidden = view.left_out.iter().chain(view.masks.keys());
    let hidden = hidden.filter(|column| !output.ignore.contains(column));
    let left_out: BTreeSet<&str> = hidden.map(|column| wording::column(column)).collect();
    judged.result = Output {
        observed: (!is_pending && judged.doubt.is_none()).then(|| observed(&counts, &claimed)),
        counts: Some(counts),
        from_resends,
        left_out: left_out.into_iter().map(String::from).collect(),
        wrong_columns: wrong_columns(&differences),
        downtime: longest(&judged.times.iter().map(|times| times.downtime).collect::<Vec<_>>()),
        recovery_time: longest(
            &judged.times.iter().map(|times| times.recovery).collect::<Vec<_>>(),
        ),
        period_ns: timing.resolution_ns(),
        ..judged.result
    };
    judged
}

fn wrong_columns(found: &RowDifferences) -> Vec<String> {
    let changed =
        found.wrong.iter().flat_map(|row| differing_columns(&row.observed, &row.expected));
    let columns = changed.chain(found.links.iter().map(|link| &link.slot.column));
    let names: BTreeSet<&str> = columns.map(|column| wording::column(column)).collect();
    names.into_iter().map(String::from).collect()
}

/// Why an output of a run cannot be compared, if it cannot.
pub fn obstacle(comparison: &RunComparison, number: usize) -> Option<String> {
    let name = &comparison.outputs()[number].name;
    let log = &comparison.run.application.outputs[number];
    if let Err(why) = &comparison.expectation.shape.views[number] {
        return Some(why.clone());
    }
    let heeds_paging = View::of(&comparison.outputs()[number]).shows(BESIDE);
    if heeds_paging && let Some(omission) = &log.omission {
        return Some(format!("the output `{name}` {omission}; {}", wording::READ_ALL_PAGES));
    }
    log.error.as_ref().map(|why| format!("the output `{name}` could not be read at the end: {why}"))
}

/// The guarantee that these counts amount to.
pub fn observed(counts: &Counts, claimed: &Guarantee) -> Guarantee {
    let is_same = counts.wrong == 0 && counts.unexpected == 0;
    Guarantee {
        gap: counts.lost > 0,
        duplicates: counts.duplicates > 0,
        value: if is_same { ValueClass::Same } else { ValueClass::Diverges },
        ..*claimed
    }
}

pub fn anomalies(name: &str, found: &RowDifferences, claimed: &Guarantee) -> Vec<Anomaly> {
    let of_keys = |kind, keys: &[Row]| anomaly(name, kind, keys.iter().map(wording::row).collect());
    let links = found.links.iter().map(|link| link.text.clone());
    let wrong = found
        .wrong
        .iter()
        .map(wording::wrong_row)
        .chain(links)
        .chain(found.misplaced.iter().map(|row| row.text.clone()));
    let all = [
        of_keys(kind::LOST, &found.lost).map(|lost| Anomaly { allowed: claimed.gap, ..lost }),
        of_keys(kind::DUPLICATED, &found.duplicates)
            .map(|duplicated| Anomaly { allowed: claimed.duplicates, ..duplicated }),
        anomaly(name, kind::WRONG, wrong.collect()),
        of_keys(kind::UNEXPECTED, &found.unexpected),
        of_keys(kind::GIVEN_UP, &found.given_up).map(|rows| Anomaly { allowed: true, ..rows }),
    ];
    all.into_iter().flatten().collect()
}

/// An anomaly with one text for each of its rows; `None` if it has no rows.
pub fn anomaly(name: &str, kind: &str, mut rows: Vec<String>) -> Option<Anomaly> {
    let count = u64::try_from(rows.len()).ok().filter(|count| *count > 0)?;
    rows.dedup();
    let verb = if count == 1 { "was" } else { "were" };
    let more = if rows.len() > NAMED_MAX { "; …" } else { "" };
    rows.truncate(NAMED_MAX);
    Some(Anomaly {
        kind: kind.to_string(),
        count,
        text: format!(
            "{} of {name} {verb} {}: {}{more}",
            plural(count, "row"),
            fate(kind),
            rows.join("; ")
        ),
        values: rows,
        allowed: false,
        witness: Vec::new(),
        cycle: Vec::new(),
        output: Some(name.to_string()),
    })
}
