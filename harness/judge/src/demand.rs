//! Compares a run with the guarantee that `--guarantee` demands. Claims and excuses do not count:
//! only what the run showed, as far as its evidence makes that certain.

use crate::signature::{broken_claims, shortfall};
use crate::status::Evidence;
use aftermath_core::claims::Claims;
use aftermath_record::evidence::Unproven;
use aftermath_record::grounds::Property;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Check, Counts, Demanded, Guarantee, Record, Status, ValueClass};
use aftermath_record::words;

/// How far the evidence of a run makes its counts certain.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Certainty {
    /// False if the harness failed, so that no count means anything.
    is_observed: bool,
    /// Whether the run was observed to its end, and its reference run says which outputs are right.
    is_whole: bool,
    has_pending_outputs: bool,
    has_wrong_value: bool,
    has_uncounted_inputs: bool,
    /// The first gap in the evidence that may hide a violation.
    pub doubt: Option<Unproven>,
}

impl Certainty {
    pub fn of(evidence: &Evidence, counts: &Counts, was_stopped: bool) -> Certainty {
        let is_observed = evidence.harness_failure.is_none();
        let has_reference = !evidence.reference_is_partial && evidence.reference_problem.is_none();
        Certainty {
            is_observed,
            is_whole: is_observed && has_reference && !was_stopped,
            has_pending_outputs: counts.pending > 0,
            has_wrong_value: counts.wrong > 0,
            has_uncounted_inputs: evidence.uncounted_inputs.is_some(),
            doubt: evidence.doubt().map(|(gap, _)| gap),
        }
    }

    /// Whether no count could still change.
    pub fn is_final(self) -> bool {
        self.is_whole && self.doubt.is_none() && !self.has_pending_outputs
    }

    /// What a run lacks to show a guarantee, given its [worst gap](Evidence::worst_gap). Counts that
    /// are not final may hide a violation, so the runs that held cannot make up for them.
    pub fn lack(self, demanded: &Guarantee, worst_gap: Option<Unproven>) -> Option<Unproven> {
        if self.is_final() && !self.may_allow_values(demanded) {
            worst_gap
        } else {
            self.doubt.or(Some(Unproven::Undecided))
        }
    }

    /// Whether the wrong values of the run may come only from a loss or a repeat that is allowed.
    fn may_allow_values(self, demanded: &Guarantee) -> bool {
        self.has_uncounted_inputs && (demanded.gap || demanded.duplicates)
    }

    /// The properties of the demanded guarantee that the run has certainly missed:
    ///
    /// | property | certain if |
    /// |---|---|
    /// | duplicates | the harness did not fail |
    /// | values or state, with uncounted inputs | the guarantee allows neither a loss nor a repeat, and as below |
    /// | values | the counts are final, or the run is whole and has a wrong value |
    /// | any other | the counts are final |
    pub fn missed(self, demanded: &Guarantee, observed: &Guarantee) -> Vec<Property> {
        // A missing output may still come. A duplicate or a wrong value stays. A duplicate is a second
        // output with the same id in this run, so it needs no usable reference run.
        let mut missed = broken_claims(demanded, observed);
        missed.retain(|property| match property {
            Property::Duplicates => self.is_observed,
            Property::Value | Property::State if self.may_allow_values(demanded) => false,
            Property::Value => self.is_final() || (self.is_whole && self.has_wrong_value),
            _ => self.is_final(),
        });
        missed
    }
}

/// The reason of a run that would pass, but lacks the evidence for the demanded guarantee.
pub fn not_shown(demanded: &Guarantee, why: Option<&str>) -> String {
    let why = why.unwrap_or("its counts are not final");
    format!("{} was demanded and not shown: {why}", words::guarantee(demanded))
}

/// A demanded guarantee, with the evidence of a run. A run that is not covered records none of it.
pub(super) struct Demand {
    guarantee: Guarantee,
    evidence: Evidence,
}

impl Demand {
    pub fn new(claims: Claims, evidence: &Evidence) -> Demand {
        Demand { guarantee: claims.guarantee(), evidence: evidence.clone() }
    }

    /// Breaks a run that is weaker than demanded. One that would pass without showing the guarantee
    /// becomes inconclusive.
    ///
    /// | the run | `met` | its status |
    /// |---|---|---|
    /// | is certainly weaker than demanded | `Some(false)` | becomes broken |
    /// | has all evidence, and the final counts that the demand needs | `Some(true)` | stays |
    /// | is neither, and was held or not covered | `None` | becomes inconclusive |
    /// | is neither, and was inconclusive | `None` | stays, and casts doubt unless its counts are final |
    /// | is neither, and was broken | `None` | stays |
    pub fn apply(self, record: &mut Record) {
        let guarantee = self.guarantee;
        let observed = observed(record);
        let demanded = words::guarantee(&guarantee);
        let certainty = Certainty::of(&self.evidence, &record.counts, record.was_stopped());
        let doubt = certainty.doubt;
        let missed = certainty.missed(&guarantee, &observed);
        let (gap, why) = self.evidence.worst_gap().unzip();
        let why = why.or(self.evidence.uncounted_inputs.clone());
        // To show a guarantee takes more than to miss nothing: a count that is absent misses nothing.
        let uncounted = uncounted(&guarantee, record);
        let lack = certainty.lack(&guarantee, gap).or(uncounted.map(|_| Unproven::Undecided));
        let met = if missed.is_empty() { lack.is_none().then_some(true) } else { Some(false) };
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
            record.grounds = Some(record.grounds());
            record.reasons.insert(0, not_shown(&guarantee, why.as_deref().or(uncounted)));
            record.status = Status::Inconclusive;
            record.unproven = lack;
        } else if record.status == Status::Inconclusive
            && !certainty.is_final()
            && !record.casts_doubt()
        {
            record.unproven = lack;
        }
    }
}

/// The observed guarantee. The stale reads of a history are a matter of its workload, and not of
/// delivery.
fn observed(record: &Record) -> Guarantee {
    let mut observed = Guarantee { memory_bounded: None, ..record.shown_guarantee() };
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
