//! Compares a run with the guarantee that `--guarantee` demands. Claims and excuses do not count:
//! only what the run showed, as far as its evidence makes that certain.

use crate::signature::{broken_claims, shortfall};
use crate::status::Evidence;
use aftermath_core::claims::Claims;
use aftermath_record::evidence::Unproven;
use aftermath_record::grounds::Property;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Check, Demanded, Guarantee, Record, Status, ValueClass};
use aftermath_record::words;

/// A demanded guarantee, with what the evidence of a run says about its counts.
pub(super) struct Demand {
    guarantee: Guarantee,
    /// The evidence that is missing, with its reason. A run that is not covered records none.
    missing: Vec<(Unproven, String)>,
    /// Whether the harness failed, so that no count means anything.
    is_unobserved: bool,
    /// Whether the reference run says which outputs and values are right.
    has_reference: bool,
}

impl Demand {
    pub fn new(claims: Claims, evidence: &Evidence) -> Demand {
        Demand {
            guarantee: claims.guarantee(),
            missing: evidence.clone().missing(),
            is_unobserved: evidence.harness_failure.is_some(),
            has_reference: !evidence.reference_is_partial && evidence.reference_problem.is_none(),
        }
    }

    /// Breaks a run that is weaker than demanded. One that would pass without showing the guarantee
    /// becomes inconclusive.
    ///
    /// | the run | `met` | its status |
    /// |---|---|---|
    /// | is certainly weaker than demanded | `Some(false)` | becomes broken |
    /// | has all evidence, and the final counts that the demand needs | `Some(true)` | stays |
    /// | is neither, and was held or not covered | `None` | becomes inconclusive |
    /// | is neither, and was broken or inconclusive | `None` | stays |
    ///
    /// When a weakness is certain depends on its property:
    ///
    /// | property | certain if |
    /// |---|---|
    /// | duplicates | the harness did not fail |
    /// | values | the counts are final, or the run is whole and has a wrong value |
    /// | any other | the counts are final |
    pub fn apply(self, record: &mut Record) {
        let guarantee = self.guarantee;
        let observed = observed(record);
        let demanded = words::guarantee(&guarantee);
        let mut gaps = self.missing.iter().map(|(gap, _)| *gap);
        let doubt = gaps.find(|gap| gap.may_hide_a_violation());
        // A run is whole if it was observed to its end and has a usable reference run. Its counts are
        // final if, besides, no output is pending and no gap in the evidence may hide a violation.
        let is_whole = !self.is_unobserved && self.has_reference && !record.was_stopped();
        let is_final = is_whole && doubt.is_none() && record.counts.pending == 0;
        // A missing output may still come. A duplicate or a wrong value stays. A duplicate is a second
        // output with the same id in this run, so it needs no usable reference run.
        let mut missed = broken_claims(&guarantee, &observed);
        missed.retain(|property| match property {
            Property::Duplicates => !self.is_unobserved,
            Property::Value => is_final || (is_whole && record.counts.wrong > 0),
            _ => is_final,
        });
        // To show a guarantee takes more than to miss nothing: a count that is absent misses nothing.
        let uncounted = uncounted(&guarantee, record);
        let is_shown = is_final && self.missing.is_empty() && uncounted.is_none();
        let met = if missed.is_empty() { is_shown.then_some(true) } else { Some(false) };
        // The record keeps the status that the claims alone gave, since the demand may replace it.
        let claim_status = Some(record.claim_status());
        record.demanded = Some(Demanded { guarantee, met, claim_status });
        if met == Some(false) {
            let reasons = missed.iter().map(|property| {
                format!("{}; {demanded} was demanded", shortfall(*property, &record.counts))
            });
            record.reasons = reasons.chain(record.reasons.iter().cloned()).collect();
            let what = "guarantee".to_string();
            let measured = words::guarantee(&observed);
            record.checks.push(Check { what, expected: demanded, measured, held: false });
            record.status = Status::Broken;
            record.unproven = doubt;
            record.grounds = Some(record.grounds());
        } else if met.is_none() && matches!(record.status, Status::Held | Status::NotCovered) {
            // The reason is a gap that may hide a violation if there is one, and else the first gap.
            let first = self.missing.into_iter().find(|(gap, _)| doubt.is_none_or(|it| it == *gap));
            let (gap, why) = first.unwrap_or_else(|| {
                let why = uncounted.unwrap_or("its counts are not final");
                (Unproven::Undecided, why.to_string())
            });
            record.grounds = Some(record.grounds());
            record.reasons.insert(0, format!("{demanded} was demanded and not shown: {why}"));
            record.status = Status::Inconclusive;
            record.unproven = Some(gap);
        }
    }
}

/// The observed guarantee. The stale reads of a history are a matter of its workload, and not of
/// delivery.
fn observed(record: &Record) -> Guarantee {
    let mut observed = Guarantee { memory_bounded: None, ..record.observed };
    if record.history.is_some() && record.counts.unexpected == 0 && record.counts.wrong == 0 {
        observed.value = ValueClass::Same;
    }
    observed
}

/// Why the history of a run cannot show a guarantee.
fn uncounted(guarantee: &Guarantee, record: &Record) -> Option<&'static str> {
    let lacks = |quantity: Quantity| quantity.read(record).is_none();
    let is_blind = (!guarantee.gap && lacks(Quantity::Lost))
        || (!guarantee.duplicates && lacks(Quantity::Duplicates));
    is_blind.then_some(
        "this workload does not count both lost and duplicated writes; use a set, queue, log or \
         counter",
    )
}
