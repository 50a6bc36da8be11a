//! Checks the expectations of a scenario about single runs.

use crate::judgement::{Expected, allows_loss};
use crate::limit::{Limit, resolve};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::reading::Reading;
use aftermath_record::record::{Check, Claimed, Computer, Record, Status};
use aftermath_record::words;
use aftermath_scenario::config::{AnyCase, Expect, Observed};
use std::collections::BTreeSet;

/// Checks a single run, which would have this status without expectations.
pub fn check_run(case: AnyCase, record: &Record, status: Status) -> Vec<Check> {
    if record.history.is_some() {
        return check_history(case, record, status);
    }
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
            let measured = exact(*quantity, record).map(|value| value as f64);
            let (expected, limit) = resolve(case, *quantity, bound);
            let check = limit.check(quantity.name(), *quantity, &expected, measured);
            Check { measured: unfinished(*quantity, record).unwrap_or(check.measured), ..check }
        })
        .collect();
    if !is_open {
        checks.extend(check_observed(case, record));
    }
    checks
}

/// What a run shows of a recovery time that it could not measure, if it also shows why.
fn unfinished(quantity: Quantity, record: &Record) -> Option<String> {
    let is_recovery_time = matches!(quantity, Quantity::NormalAgain | Quantity::CaughtUp);
    if !is_recovery_time {
        return None;
    }
    let Some(Number::MoreThan(bound)) = quantity.read(record) else {
        return None;
    };
    let bound = words::time(bound as f64);
    if exact(Quantity::CaughtUp, record).is_some() {
        return Some(format!("caught up after {bound}, but values stay wrong"));
    }
    let tuples = record.tuples_needed?;
    Some(format!("more than {bound} when the stream ended; raise `tuples` to about {tuples}"))
}

/// The value of a quantity, unless it is missing or a bound.
fn exact(quantity: Quantity, record: &Record) -> Option<u64> {
    Reading::of(quantity, record).number()?.exact()
}

/// Whether a check of a run had no number to compare. A run with a history has no such checks.
pub(super) fn lacks_number(check: &Check, record: &Record) -> bool {
    let is_missing = |quantity: Quantity| exact(quantity, record).is_none();
    record.history.is_none() && Quantity::named(&check.what).is_some_and(is_missing)
}

/// Whether a case expects its runs to be broken, and says more about them.
pub fn describes_a_break(case: AnyCase) -> bool {
    let expect = case.expect();
    expect.status == Some(Status::Broken)
        && *expect != Expect { status: expect.status, ..Expect::default() }
}

/// Whether a case accepts the loss of a run in which a quantity such as `lost` has this `count`. A sweep
/// asks this, because it checks no other bounds.
pub fn accepts_loss(case: AnyCase, count: impl Fn(Quantity) -> u64) -> bool {
    let mut expected = Expected::of(case);
    let of_runs = case
        .expect()
        .run
        .iter()
        .map(|(quantity, bound)| (*quantity, resolve(case, *quantity, bound).1));
    let of_all =
        std::mem::take(&mut expected.numbers).into_iter().map(|it| (it.quantity, it.limit));
    let mut is_accepted = expected.accepts_loss();
    for (quantity, limit) in
        of_runs.chain(of_all).filter(|(quantity, limit)| allows_loss(*quantity, limit))
    {
        if limit.upper().is_some_and(|max| count(quantity) > max) {
            return false;
        }
        is_accepted |= count(quantity) > 0;
    }
    is_accepted
}

/// The expectations of a case, less those that describe a failure which it expects. Under those, a
/// safe run would be the one that fails. Upper limits stay.
pub fn without_failure(case: AnyCase) -> Expect {
    let expect = case.expect();
    if expect.status.is_none_or(|status| status == Status::Held) && expect.broken_runs.is_none() {
        return expect.clone();
    }
    let mut run = expect.run.clone();
    run.retain(|(quantity, bound)| resolve(case, *quantity, bound).1.admits(0.0));
    Expect { run, ..Expect::default() }
}

fn check_observed(case: AnyCase, record: &Record) -> Option<Check> {
    if case.expect().observed != Some(Observed::Exactly) {
        return None;
    }
    let (expected, held) = match &record.claimed {
        Claimed::Guarantee(claimed) => {
            // Memory that was not judged is neither better nor worse.
            let mut observed = record.judged_guarantee();
            observed.memory_bounded = observed.memory_bounded.or(claimed.memory_bounded);
            (words::guarantee(claimed), observed == *claimed)
        }
        Claimed::NotCovered(why) => (format!("not covered: {why}"), false),
    };
    Some(Check {
        what: "observed".into(),
        expected,
        measured: words::guarantee(&record.judged_guarantee()),
        held,
    })
}

/// Checks a run that has a history. A quantity that it lacks neither meets a bound nor misses it:
/// see [`unmeasured`].
fn check_history(case: AnyCase, record: &Record, status: Status) -> Vec<Check> {
    // What an inconclusive run saw is a lower bound, which can only exceed a maximum.
    let is_partial = status == Status::Inconclusive && case.expect().status != Some(status);
    let mut checks = Vec::new();
    for (quantity, bound) in &case.expect().run {
        let (expected, limit) = resolve(case, *quantity, bound);
        let Some(number) = decisive(*quantity, &limit, record) else { continue };
        let exceeds = limit.upper().is_some_and(|max| number.at_least() > max);
        if exceeds || !is_partial {
            checks.push(limit.check_number(*quantity, &expected, number));
        }
    }
    if !is_partial {
        checks.extend(check_observed(case, record));
    }
    checks
}

/// The value of a quantity, unless it is missing, a lower bound that leaves the limit open, or too
/// slow on a busy machine.
fn decisive(quantity: Quantity, limit: &Limit, record: &Record) -> Option<Number> {
    quantity.read(record).filter(|number| {
        let exceeds = limit.upper().is_some_and(|max| number.at_least() >= max);
        let is_excused = is_distorted(quantity, record)
            && !limit.admits_number(*number)
            && exceeds != (quantity == Quantity::ThroughputPerS);
        !is_excused && (number.exact().is_some() || exceeds || limit.admits_number(*number))
    })
}

/// Whether the load of the machine may have made a quantity worse. Two leaders are never its fault.
fn is_distorted(quantity: Quantity, record: &Record) -> bool {
    let is_speed = quantity.is_time() && quantity != Quantity::SplitBrain
        || matches!(
            quantity,
            Quantity::ThroughputPerS | Quantity::ThroughputDrop | Quantity::BytesPerWrite
        );
    is_speed && record.computer.as_ref().is_some_and(Computer::is_busy)
}

/// The quantities that a case bounds and that a run with a history did not measure.
pub(super) fn unmeasured(case: AnyCase, record: &Record) -> Vec<Quantity> {
    if record.history.is_none() {
        return Vec::new();
    }
    let expect = case.expect();
    let of_run = expect.run.iter().filter(|(quantity, bound)| {
        decisive(*quantity, &resolve(case, *quantity, bound).1, record).is_none()
    });
    let of_case = expect.mean.iter().chain(&expect.min).chain(&expect.max);
    let of_case =
        of_case.filter(|(quantity, _)| quantity.read(record).and_then(Number::exact).is_none());
    let quantities: BTreeSet<Quantity> =
        of_run.chain(of_case).map(|(quantity, _)| *quantity).collect();
    quantities.into_iter().collect()
}

/// The reason that such a quantity gives a run, with a hint.
pub(super) fn why_unmeasured(quantity: Quantity, record: &Record) -> String {
    if is_distorted(quantity, record) && quantity.read(record).is_some() {
        return format!(
            "`expect` bounds `{}`, and the machine was too busy to measure it; lower `--jobs`, or \
             stop other work",
            quantity.name()
        );
    }
    let needs = match quantity {
        _ if record.application().is_some() && quantity.fits_applications() => {
            "outputs that can be compared, and for a time a fault that comes while rows are due"
        }
        _ if record.application().is_some() => {
            "a workload or a stream job instead of an application"
        }
        Quantity::Lost | Quantity::Unexpected | Quantity::Pending => {
            "the final read of a set, queue, log or counter"
        }
        Quantity::Duplicates => {
            "a counter or unique ids, or a set or queue that returns a value twice if it was written twice"
        }
        Quantity::Reordered => "a queue",
        Quantity::Stale => "a set or counter with `workload.reads = true`",
        Quantity::Nonlinearizable => "a cas-register, kv or mutex workload",
        Quantity::IsolationAnomalies => "a list-append, rw-register or bank workload",
        Quantity::WriteSkew => "a list-append or rw-register workload",
        Quantity::SplitBrain => "nodes that report that they lead (`leads`)",
        Quantity::Stopped | Quantity::DowntimeAfterHealing => {
            "a fault with `for`, and a `workload.after` that outlasts the downtime"
        }
        Quantity::ClientDowntime => "clients that are all served before the first fault",
        Quantity::ThroughputRecovery
        | Quantity::ThroughputDrop
        | Quantity::NormalAgain
        | Quantity::CaughtUp => "load before the first fault, and enough `workload.after` the last",
        Quantity::ThroughputPerS
        | Quantity::LatencyP50
        | Quantity::LatencyP99
        | Quantity::BytesPerWrite => "load before the first fault, so inject it later",
        _ => "an `[input]` instead of a workload",
    };
    format!("`expect` bounds `{}`, which was not measured; it needs {needs}", quantity.name())
}
