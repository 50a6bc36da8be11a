//! The numbers that the operator of a job watches: when it runs again, how far it lags, and what it
//! occupies. The bounds are worked out by hand.

use super::{MS, assert_ms, exactly, run};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Record;

const ROLLBACK: &str = "checkpoint-rollback";

/// A count of 10 inputs a second for 200 s, with checkpoints at multiples of 60 s. A failure just
/// after a heartbeat is noticed after 4.5 s, and the restart takes 2 s.
fn job(rest: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = 2000, keys = 400 }}, rate_per_s = 10 }}
        pipeline.operators.in = {{ kind = 'source' }}
        pipeline.operators.count = {{ kind = 'count', from = 'in' }}
        pipeline.operators.out = {{ kind = 'sink', from = 'count' }}
        timing.heartbeat = '1s'
        timing.misses = 5
        timing.redirect = '2s'
        timing.interval = '60s'
        timing.phases = {{ checkpoint = '0ms', heartbeat = '0ms' }}
        {rest}"
    )
}

const LOSS: &str = "fault = [{ machine-loss.node = 'count', at = '100500ms' }]";

#[track_caller]
fn assert_near(record: &Record, quantity: Quantity, expected: u64, percent: u64) {
    let value = exactly(record, quantity);
    let is_near = value.abs_diff(expected) * 100 <= expected * percent;
    assert!(is_near, "{} is {value}, and not about {expected}", quantity.name());
}

#[test]
fn a_job_runs_again_after_its_restart_whether_or_not_it_misses_a_commit() {
    for (at, downtime) in [("100500ms", None), ("117500ms", Some(60_000))] {
        let rest = format!("sink.kind = 'transactional'\n{}", LOSS.replace("100500ms", at));
        let record = run(ROLLBACK, &job(&rest), 0);
        assert_ms(&record, Quantity::RunningAgain, 6_500..=6_600);
        assert_eq!(record.stopped_ns().map(|ns| (ns / MS + 500) / 1_000 * 1_000), downtime);
    }
}

#[test]
fn without_a_failover_a_job_runs_again_when_the_fault_ends_or_never_stops() {
    for (fault, ms) in [
        ("pause.node = 'count', for = '3s'", 3_000),
        ("partition = { from = 'in', to = 'count' }, for = '8s'", 8_000),
        ("slow-link = { from = 'in', to = 'count', by = '20ms' }, for = '8s'", 0),
    ] {
        let record = run(ROLLBACK, &job(&format!("fault = [{{ {fault}, at = '100s' }}]")), 0);
        assert_ms(&record, Quantity::RunningAgain, ms..=ms);
    }
    let standby = run("active-standby", &job(&LOSS.replace("'count'", "'count/0/1'")), 0);
    assert_ms(&standby, Quantity::RunningAgain, 0..=0);
}

#[test]
fn a_job_without_a_spare_has_only_lower_bounds() {
    let record = run(ROLLBACK, &job(&format!("protection.spares = 0\n{LOSS}")), 0);
    for quantity in [Quantity::RunningAgain, Quantity::PeakSourceLag, Quantity::PeakSourceBacklog] {
        let number = quantity.read(&record);
        assert!(matches!(number, Some(Number::MoreThan(900..))), "{quantity:?}: {number:?}");
    }
    assert_eq!(record.tuples_needed, None, "a longer stream would not help");
}

#[test]
fn a_pause_has_the_downtime_of_a_kill_if_the_zombie_wakes_during_the_restart() {
    // The restart takes 6.5 s, and 40 s more to read the state.
    let state = "pipeline.state_bytes.count = '4GB'\nstorage.restore_bytes_per_s = '100MB'";
    for kind in ["machine-loss", "pause"] {
        let fault = format!("fault = [{{ {kind}.node = 'count', at = '100500ms', for = '23s' }}]");
        let record = run(ROLLBACK, &job(&format!("{state}\n{fault}")), 0);
        assert_ms(&record, Quantity::Stopped, 46_200..=46_700);
        assert_ms(&record, Quantity::RunningAgain, 46_500..=46_700);
    }
}

#[test]
fn the_lag_reaches_back_to_the_checkpoint_on_the_instances_that_roll_back() {
    // From the checkpoint at 60 s until the restart at 107 s, 470 inputs are due.
    let four = format!("pipeline.parallelism.count = 4\n{LOSS}");
    for (strategy, rest, backlog, percent) in [
        (ROLLBACK, four.clone(), 470, 1),
        (ROLLBACK, format!("{four}\nnetwork.credits = 10"), 470, 1),
        ("passive-standby", four.clone(), 470 / 4, 25),
    ] {
        let record = run(strategy, &job(&rest), 0);
        assert_near(&record, Quantity::PeakSourceLag, 47_000 * MS, 2);
        assert_near(&record, Quantity::PeakSourceBacklog, backlog, percent);
    }
    // Amnesia skips the inputs of the outage, and an active standby has read them.
    assert_ms(&run("amnesia", &job(LOSS), 0), Quantity::PeakSourceLag, 6_400..=6_600);
    assert_ms(&run("active-standby", &job(LOSS), 0), Quantity::PeakSourceLag, 0..=2_100);
}

#[test]
fn a_free_map_in_front_changes_no_lag() {
    let mapped = job(LOSS).replace("from = 'in'", "from = 'parse'")
        + "\npipeline.operators.parse = { kind = 'map', from = 'in' }";
    for strategy in [ROLLBACK, "passive-standby"] {
        let record = run(strategy, &mapped, 0);
        assert_near(&record, Quantity::PeakSourceLag, 47_000 * MS, 2);
        assert_near(&record, Quantity::PeakSourceBacklog, 470, 2);
    }
}

#[test]
fn standbys_count_for_each_instance_and_empty_spares_once() {
    let four = job("pipeline.parallelism.count = 4").replace("2000", "1300");
    for (strategy, machines) in
        [("upstream-backup", 5), (ROLLBACK, 6), ("passive-standby", 8), ("active-standby", 8)]
    {
        assert_eq!(exactly(&run(strategy, &four, 0), Quantity::Machines), machines, "{strategy}");
    }
}

#[test]
fn rates_are_those_of_the_whole_job_in_its_steady_state() {
    // A sample of 10,000 inputs a second, of 100 bytes each.
    let sampled = |rest: &str| {
        let whole = "tuples = 2_000_000, keys = 400_000 }, rate_per_s = 10_000, scale = 1000";
        job(rest).replace("tuples = 2000, keys = 400 }, rate_per_s = 10", whole)
    };
    let active = run("active-standby", &sampled(""), 0);
    assert_near(&active, Quantity::OverheadBytesPerS, 1_000_000, 1);
    assert_eq!(exactly(&active, Quantity::SavedBytesPerS), 0);

    // Two instances write 6 GB each every minute, or a tenth of that.
    let state = "pipeline.parallelism.count = 2\npipeline.state_bytes.count = '6GB'";
    let changes = "pipeline.state_changes.count = '10%'\nstrategy.snapshots = 'incremental'";
    for (rest, rate) in [("", 200_000_000), (changes, 20_000_000)] {
        let record = run(ROLLBACK, &sampled(&format!("{state}\n{rest}\n{LOSS}")), 0);
        assert_near(&record, Quantity::SavedBytesPerS, rate, 3);
        assert_near(&record, Quantity::OverheadBytesPerS, rate, 3);
        assert_near(&record, Quantity::PeakSourceBacklog, 470_000, 2);
    }
}
