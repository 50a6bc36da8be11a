//! Checks the expectations of a scenario about single runs.

use crate::judge::limit::resolve;
use crate::scenario::config::{AnyCase, Observed};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::{Check, Claimed, Record, Status};

/// Checks a single run, which would have this status without expectations.
pub fn check_run(case: AnyCase, record: &Record, status: Status) -> Vec<Check> {
    // Without an effective fault there is no recovery to measure.
    let idle = status == Status::Inconclusive;
    // While outputs are pending, no other count is final.
    let is_open = idle && record.counts.pending > 0 && case.expect().status != Some(status);
    let mut checks: Vec<_> = case
        .expect()
        .run
        .iter()
        .filter(|(quantity, _)| !(idle && quantity.is_time()))
        .filter(|(quantity, _)| !is_open || *quantity == Quantity::Pending)
        .map(|(quantity, bound)| {
            let measured = quantity.read(record).and_then(Number::exact).map(|value| value as f64);
            let (expected, limit) = resolve(case, *quantity, bound);
            limit.check(quantity.name(), *quantity, &expected, measured)
        })
        .collect();
    if case.expect().observed == Some(Observed::Exactly) && !is_open {
        let words = |g| aftermath_record::words::guarantee(g);
        let (expected, held) = match &record.claimed {
            Claimed::Guarantee(claimed) => {
                // Memory that was not judged is neither better nor worse.
                let mut observed = record.observed;
                observed.memory_bounded = observed.memory_bounded.or(claimed.memory_bounded);
                (words(claimed), observed == *claimed)
            }
            Claimed::NotCovered(why) => (format!("not covered: {why}"), false),
        };
        let measured = words(&record.observed);
        checks.push(Check { what: "observed".into(), expected, measured, held });
    }
    checks
}
