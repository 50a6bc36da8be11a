//! What one run of a sweep has shown, without the ids and times that differ between two sweeps.
//!
//! Baselines store symptoms, so their words must not change.

use crate::format::evidence::Unproven;
use crate::format::history::{History, kind};
use crate::format::record::{Record, Status};
use crate::words::step_run::{effects, open_reason};
use serde::Deserialize;
use std::collections::BTreeMap;

/// A fault at a place in the program, and the harm that it has done.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Symptom {
    /// "process-crash", or "process-crash, then power-loss".
    pub fault: String,
    /// "web: in POST /orders, after COMMIT of INSERT orders".
    pub place: String,
    /// The size of each kind of harm, such as 1 for "lost in charges". It is never empty.
    pub harm: BTreeMap<String, u64>,
}

impl Symptom {
    /// `None` unless the run is one of a sweep that has a fault and has not held.
    pub fn of(record: &Record) -> Option<Symptom> {
        if record.status == Status::Held {
            return None;
        }
        let history = record.history.as_deref()?;
        let steps = &history.steps;
        let mut faults = Vec::new();
        let mut places = Vec::new();
        for (nth, tried) in steps.trial.iter().enumerate() {
            faults.push(tried.fault.as_str());
            // Records of earlier releases have only the step.
            places.push(format!(
                "{}: {}",
                tried.role,
                steps.places.get(nth).unwrap_or(&tried.step)
            ));
        }
        (!faults.is_empty()).then(|| Symptom {
            fault: faults.join(", then "),
            place: places.join("; then "),
            harm: harm(record, history),
        })
    }

    /// The symptom of a lost request that this run stands for. An unrelated edit can give that fault a
    /// run of its own, which must not look like a new finding.
    pub(crate) fn of_merged_request(record: &Record) -> Option<Symptom> {
        let merged = &record.history.as_deref()?.steps.stands_for;
        let request = merged.iter().find(|cell| cell.fault == "lost-request")?;
        Some(Symptom { fault: request.fault.clone(), ..Symptom::of(record)? })
    }

    /// Whether a run has shown anything about the program. One that could not be made has not, and
    /// neither has one whose fault never came.
    pub fn is_evidence(record: &Record) -> bool {
        let has_faults =
            |history: &History| history.steps.faults.len() >= history.steps.trial.len();
        record.status != Status::Inconclusive
            || (record.unproven != Some(Unproven::Failed)
                && record.unreached.is_empty()
                && !record.faults.is_empty()
                && record.history.as_deref().is_some_and(has_faults))
    }

    /// Four hexadecimal digits that stand for all but the sizes.
    pub(crate) fn tag(&self) -> String {
        let texts = [&self.fault, &self.place].into_iter().chain(self.harm.keys());
        let fnv_1a = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        format!("{:04x}", texts.flat_map(|text| text.bytes()).fold(0x811c_9dc5, fnv_1a) >> 16)
    }
}

fn harm(record: &Record, history: &History) -> BTreeMap<String, u64> {
    let outputs = history.application.as_ref().map_or(&[][..], |run| &run.outputs);
    let mut harm = BTreeMap::new();
    // An anomaly that the claim allows can still miss what `--guarantee` demands.
    let counts_all = record.missed_demand().is_some() || history.violations().next().is_none();
    for anomaly in history.anomalies.iter().filter(|it| !it.allowed || counts_all) {
        let size = history.size_of(anomaly);
        match outputs.iter().find(|output| Some(&output.name) == anomaly.output.as_ref()) {
            Some(output) if anomaly.kind == kind::WRONG && !output.wrong_columns.is_empty() => {
                let columns = output.wrong_columns.iter();
                harm.extend(
                    columns.map(|column| (format!("wrong {column} in {}", output.name), size)),
                );
            }
            Some(output) => _ = harm.insert(format!("{} in {}", anomaly.kind, output.name), size),
            None => _ = harm.insert(anomaly.kind.clone(), size),
        }
    }
    // A known bug must not hide that an output can no longer be judged.
    for output in outputs {
        let pending = output.counts.map_or(0, |counts| counts.pending);
        if pending > 0 {
            harm.insert(format!("pending in {}", output.name), pending);
        } else if output.observed.is_none() {
            harm.insert(format!("no verdict on {}", output.name), 1);
        }
    }
    if record.status == Status::Broken
        && let Some(doubt) = record.unproven
    {
        harm.insert(format!("unproven: {doubt:?}").to_lowercase(), 1);
    }
    let reason = match &history.last_error {
        Some(error) => error.kind.clone(),
        None => {
            without_numbers(open_reason(record).unwrap_or_default().lines().next().unwrap_or(""))
        }
    };
    for effect in effects(record, history) {
        if history.anomalies.iter().all(|anomaly| anomaly.kind != effect.kind) {
            harm.insert(format!("{}: {reason}", effect.kind), effect.size.max(1));
        }
    }
    harm
}

/// The first clause of a reason, with `N` for each word that has a digit. The others give advice.
fn without_numbers(reason: &str) -> String {
    let words = reason.split("; ").next().unwrap_or(reason).split(' ');
    let words =
        words.map(|word| if word.contains(|c: char| c.is_ascii_digit()) { "N" } else { word });
    Vec::from_iter(words).join(" ")
}
