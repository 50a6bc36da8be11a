//! The evidence that a run of a strategy needs to be held.
//!
//! Reports nodes that panicked, in the run or in its reference run.

use super::Comparison;
use crate::judge::failed_checkpoints::{self, ADVICE};
use crate::judge::stopped;
use crate::judge::timeouts::{keeps_timing_out, starved};
use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_judge::status::{AfterHealing, Evidence};
use aftermath_record::record::{Claimed, Counts, ValueClass};
use aftermath_record::words;

/// `ends_wrong` is whether the stream ended before wrong values had to be right again, and with a wrong
/// state or wrong last outputs.
pub fn collect(
    case: &Comparison,
    counts: &Counts,
    ends_wrong: bool,
    claimed: &Claimed,
) -> Evidence {
    let mut system_failures = panics(case.reference, " in the reference run");
    if system_failures.is_empty() {
        system_failures = panics(case.run, "");
    }
    let may_hang = matches!(claimed, Claimed::Guarantee(claim) if !claim.settles);
    let pending = if case.reference_facts.out_of_time {
        Some("the reference run had not drained".to_string())
    } else if case.out_of_time && counts.pending > 0 {
        Some(words::plural(counts.pending, "output"))
    } else if case.out_of_time || (may_hang && case.run.ended != Ended::Drained) {
        Some("the stream had not drained".to_string())
    } else {
        None
    };
    let reference_hangs =
        case.reference.ended != Ended::Drained && !case.reference_facts.out_of_time;
    let stuck = [case.reference, case.run].into_iter().filter(|run| run.ended == Ended::Stuck);
    let starved = stuck.filter_map(starved).next().map(|node| {
        format!(
            "{node} spends all its time on checkpoints and none on tuples; raise `timing.interval`, \
             or make checkpoints cheaper"
        )
    });
    let cause = starved.or_else(|| {
        [case.reference, case.run].into_iter().any(keeps_timing_out).then(|| {
            "transactions timed out until the run ended, from a backlog or a bug; raise \
             `sink.transaction_timeout`"
                .to_string()
        })
    });
    let cause = cause.or_else(|| {
        let fail = [case.reference, case.run].into_iter().any(failed_checkpoints::keep_failing);
        let advice = fail.then(|| failed_checkpoints::advice(case.run, case.reference))?;
        Some(format!("checkpoints timed out until the run ended; {advice}"))
    });
    let is_spoilt = case.reference_facts.spoilt_by_restarts;
    let expired = case.reference_facts.lost_to_timeouts;
    let reference_restarts = (is_spoilt && expired == 0).then(|| {
        let (what, advice) = match failed_checkpoints::rollbacks(case.reference).next() {
            Some(_) => ("checkpoints", ADVICE),
            None => ("transactions", "raise `sink.transaction_timeout`"),
        };
        format!(
            "even without a fault, {what} time out, and the restarts change the outputs; {advice}"
        )
    });
    let reference_expires = (expired > 0).then(|| {
        format!(
            "even without a fault, {} lost to transactions that timed out; raise \
             `sink.transaction_timeout`",
            if expired == 1 { "1 output is".to_string() } else { format!("{expired} outputs are") }
        )
    });
    // A sweep omits the outputs that a fork shares with the reference run.
    let omitted = case.reference_facts.outputs - case.reference.deliveries.len() as u64;
    Evidence {
        cut_at_limit: stopped::reason(case.run, case.reference),
        system_failures,
        reference_problem: reference_restarts
            .or_else(|| reference_hangs.then(|| "the reference run does not drain".to_string()))
            .or(reference_expires)
            .or_else(|| case.reference_facts.silent_sink.clone()),
        reference_is_partial: case.reference_facts.out_of_time
            || expired > 0
            || is_spoilt
            || matches!(case.reference.ended, Ended::Panicked | Ended::Limit(_)),
        accepted: case.reference_facts.outputs,
        delivered: counts.delivered + omitted,
        after_healing: after_healing(case, ends_wrong, claimed),
        pending: if cause.is_some() { None } else { pending },
        undecided: cause.into_iter().collect(),
        ..Evidence::of_stream(counts)
    }
}

fn panics(run: &RunLog, place: &str) -> Vec<String> {
    let nodes = run.plan.systems.nodes.iter().zip(&run.nodes);
    let panics = nodes.filter_map(|(node, machine)| {
        let (at, message) = machine.log.panic.as_ref()?;
        Some(format!("{} panicked at {}{place}: {message}", node.name, words::seconds(*at)))
    });
    panics.collect()
}

fn after_healing(case: &Comparison, ends_wrong: bool, claimed: &Claimed) -> AfterHealing {
    let must_converge =
        matches!(claimed, Claimed::Guarantee(claim) if claim.value == ValueClass::Converges);
    match after_losses(case) {
        AfterHealing::Served if must_converge && ends_wrong => AfterHealing::Untested(
            "values were wrong, and the stream ended before they had to be right again; move \
                 the fault earlier or lengthen the input"
                .to_string(),
        ),
        seen => seen,
    }
}

/// A run that lost outputs must deliver one that is newer than the last loss or the last failover.
/// Losses beyond the outage are violations, so only a stream that ends within it remains untested.
fn after_losses(case: &Comparison) -> AfterHealing {
    let last_lost = case.ledger.lost().map(|output| output.scheduled).max();
    let (Some(last_lost), Some(failover)) = (last_lost, case.failovers.last()) else {
        return AfterHealing::Served;
    };
    let since = last_lost.min(failover.at);
    if case.run.deliveries.iter().any(|output| output.scheduled > since) {
        return AfterHealing::Served;
    }
    AfterHealing::Untested(format!(
        "no input after {} had an output, so no recovery was observed; end the fault earlier or \
         lengthen the input",
        words::seconds(since)
    ))
}
