//! What a run says if it has no recovery time: values stay wrong, the stream is too short, or the
//! job restarts for ever.

use super::{assert_ms, run};
use crate::support::{Scratch, aftermath};
use aftermath_record::quantity::{Number, Quantity};

/// A count at half load that fails at 25 s.
fn job(tuples: u64, rest: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = {tuples}, keys = 20 }}, rate_per_s = 10 }}
        pipeline.operators.in = {{ kind = 'source' }}
        pipeline.operators.count = {{ kind = 'count', from = 'in' }}
        pipeline.operators.out = {{ kind = 'sink', from = 'count' }}
        pipeline.capacity_per_s.count = 20
        fault = [{{ machine-loss.node = 'count', at = '25s' }}]
        timing.heartbeat = '1s'
        timing.interval = '10s'
        timing.phases = {{ checkpoint = '0ms', heartbeat = '0ms' }}
        {rest}"
    )
}

const CHANGELOG: &str = "strategy.changelog = 'yes'\nprotection.dedup = 'off'";

/// A job whose counts stay too high. They pass a filter, so the sums behind it are just wrong.
fn job_with_wrong_sums() -> String {
    job(600, CHANGELOG).replace(
        "kind = 'sink', from = 'count' }",
        "kind = 'sink', from = 'sum' }
        pipeline.operators.small = { kind = 'filter', from = 'count' }
        pipeline.operators.sum = { kind = 'sum', from = 'small' }",
    )
}

#[test]
fn a_job_that_has_counted_inputs_twice_recovers() {
    let record = run("uncoordinated", &job(600, CHANGELOG), 0);
    assert!(record.counts.inputs.is_some_and(|inputs| inputs.repeated > 0));
    assert_ms(&record, Quantity::NormalAgain, 8_000..=12_000);
}

#[test]
fn a_job_whose_sums_stay_wrong_catches_up_and_never_recovers() {
    let record = run("uncoordinated", &job_with_wrong_sums(), 0);
    assert_ms(&record, Quantity::CaughtUp, 8_000..=12_000);
    assert!(matches!(Quantity::NormalAgain.read(&record), Some(Number::MoreThan(_))));
    assert_eq!(record.tuples_needed, None);
}

#[test]
fn a_budget_on_the_recovery_time_names_both_facts() {
    let scratch = Scratch::new("two-facts");
    let top = "seeds = '0..1'\nstrategies = ['uncoordinated']";
    scratch.write("job.toml", format!("{top}\n{}", job_with_wrong_sums()));
    let file = scratch.at("job.toml");
    let baseline = scratch.at("baseline.toml");
    let out = scratch.at("out");
    let check = ["check", &file, "--baseline", &baseline, "--out", &out];
    aftermath(&[&check[..], &["--bless"]].concat()).exits(0);
    let blessed = std::fs::read_to_string(&baseline).expect("it was written");
    for (quantity, code) in [("output.caught_up", 0), ("recovery", 1)] {
        let budgets = format!("[budget]\n'*' = ['{quantity} < 90s']\n");
        scratch.write("baseline.toml", format!("{budgets}{blessed}"));
        let ran = aftermath(&check).exits(code);
        let said = ran.unwrapped();
        assert_eq!(said.contains("but its values stay wrong"), code == 1, "{said}");
    }
}

#[test]
fn the_hinted_number_of_tuples_is_enough_and_not_far_too_many() {
    // The job runs again at 88 s and is 68 s behind, so it catches up at 156 s.
    let restore = "pipeline.state_bytes.count = '6GB'\nstorage.restore_bytes_per_s = '100MB'";
    for sink in ["", "sink.kind = 'transactional'"] {
        let rest = format!("{restore}\n{sink}");
        for too_few in [500, 1_200] {
            let short = run("checkpoint-rollback", &job(too_few, &rest), 0);
            assert!(matches!(Quantity::CaughtUp.read(&short), Some(Number::MoreThan(_))));
            let needed = short.tuples_needed.expect("the stream is too short");
            assert!((1_900..3_000).contains(&needed), "{needed}");
            let long = run("checkpoint-rollback", &job(needed, &rest), 0);
            assert_ms(&long, Quantity::NormalAgain, 125_000..=150_000);
            assert_eq!(long.tuples_needed, None);
        }
    }
}

#[test]
fn a_restart_loop_is_put_down_to_its_timeout() {
    let transactions = "sink = { kind = 'transactional', transaction_timeout = '12s' }";
    let checkpoints = "strategy.checkpoint_timeout = '2s'";
    for (timeout, hint) in [
        (transactions, "raise `sink.transaction_timeout`"),
        (checkpoints, "their barriers wait behind the backlog; lower `network.credits`"),
    ] {
        // After the restart, a barrier waits 25 s behind a full buffer.
        let rest = "memory_limit_mb = 16\ntiming.redirect = '40s'\nnetwork.credits = 300";
        let slow = job(3_000, &format!("{rest}\n{timeout}")).replace("count = 20", "count = 12");
        let reasons = run("checkpoint-rollback", &slow, 0).reasons.join("\n");
        assert!(reasons.contains(hint) && !reasons.contains("shorter `for`"), "{reasons}");
    }
}
