//! The stop for a rescaling as a downtime. The bounds are worked out by hand.

use super::{assert_ms, run};
use crate::support::{Scratch, aftermath};
use aftermath_record::quantity::Quantity;
use aftermath_record::reading::Reading;
use aftermath_record::record::{Disruption, Record};

/// Two instances become three with the checkpoint at 60 s. The savepoint takes 5 s and the restart
/// 20 s. Then the job is 25 s behind at a third of its capacity, and catches up in 12.5 s.
fn job(rest: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = 2400, keys = 400 }}, rate_per_s = 10 }}
        pipeline.operators.in = {{ kind = 'source' }}
        pipeline.operators.total = {{ kind = 'count', from = 'in' }}
        pipeline.operators.out = {{ kind = 'sink', from = 'total' }}
        pipeline.parallelism.total = 2
        pipeline.capacity_per_s.total = 10
        pipeline.rescale = {{ operator = 'total', to = 3, at = '50s' }}
        storage.latency = '2500ms'
        timing = {{ heartbeat = '1s', redirect = '20s', interval = '30s', phases.checkpoint = '0ms' }}
        {rest}"
    )
}

fn rescaled(rest: &str) -> Record {
    run("checkpoint-rollback", &job(rest), 0)
}

#[test]
fn the_stop_is_a_downtime_and_has_a_recovery_time() {
    let record = rescaled("");
    assert_ms(&record, Quantity::RunningAgain, 25_000..=28_000);
    assert_ms(&record, Quantity::Stopped, 24_000..=28_500);
    assert_ms(&record, Quantity::NormalAgain, 36_000..=50_000);
}

#[test]
fn behind_a_transactional_sink_it_begins_when_the_next_commit_is_due() {
    // The job runs again at 70 s, and has caught up before the checkpoint at 90 s.
    let transactional = job("sink.kind = 'transactional'");
    let in_time = run("checkpoint-rollback", &transactional.replace("'20s'", "'5s'"), 0);
    assert_eq!(Reading::of(Quantity::Stopped, &in_time), Reading::Undisturbed);

    // It runs again at 85 s, but catches up only at 97.5 s, so some outputs miss that checkpoint.
    let behind = run("checkpoint-rollback", &transactional, 0);
    assert_ms(&behind, Quantity::Stopped, 29_500..=30_500);

    // It runs again at 105 s, so the commit that is due at 95 s comes at 125 s. It catches up
    // only at 127.5 s, so the last late outputs come at 155 s.
    let too_late = run("checkpoint-rollback", &transactional.replace("'20s'", "'40s'"), 0);
    assert_ms(&too_late, Quantity::Stopped, 29_500..=30_500);
    assert_ms(&too_late, Quantity::NormalAgain, 94_500..=95_500);
}

#[test]
fn a_fault_elsewhere_in_the_run_keeps_its_own_times() {
    for at in ["5s", "180s"] {
        let fault = format!("fault = [{{ pause.node = 'total/0', at = '{at}', for = '1s' }}]");
        let record = rescaled(&fault);
        let Disruption { recovery_time, .. } =
            record.last_recovery().and_then(|recovery| recovery.disruption).expect("a pause");
        assert!(recovery_time.ns().is_some_and(|ns| ns < 4_000_000_000), "{recovery_time:?}");
        assert_ms(&record, Quantity::Stopped, 24_000..=28_500);
        assert_ms(&record, Quantity::NormalAgain, 36_000..=50_000);
    }
}

#[test]
fn expectations_and_pick_judge_the_stop() {
    let scratch = Scratch::new("planned-stop");
    let top = "seeds = '0..1'\nstrategies = ['checkpoint-rollback']";
    let file = scratch.at("stop.toml");
    for (limit, code) in [("30s", 0), ("20s", 1)] {
        let case = format!("[[case]]\nexpect = {{ 'output.stopped' = {{ max = '{limit}' }} }}");
        scratch.write("stop.toml", format!("{top}\n{}", job(&case)));
        aftermath(&["run", &file, "--out", &scratch.at("out")]).exits(code);

        scratch.write("stop.toml", format!("{top}\n{}", job("")));
        let require = format!("downtime < {limit}");
        let out = scratch.at("pick");
        aftermath(&["pick", &file, "--require", &require, "--least", "storage", "--out", &out])
            .exits(code);
    }
}
