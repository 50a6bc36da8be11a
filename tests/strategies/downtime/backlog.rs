//! A recovery ends when its backlog is gone, and never earlier. The bounds come from the fluid
//! model: a job that runs again after D with a backlog B recovers after D + B / (capacity − rate).

use super::{MS, assert_ms, exactly, run};
use crate::support::{Scratch, aftermath};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Record;
use aftermath_record::summary::Report;
use aftermath_terminal::phases::Phases;

/// The job runs again 1.05 s later, 3.06 s behind. At half load it has caught up after 4.1 s.
const LOSS: &str = "{ machine-loss.node = 'count', at = '12.01s' }";
const COPIES: &str = "{ redelivery = { from = 'clicks', to = 'count', probability = '2%', \
                      within = '10s' }, at = '5s', for = '40s' }";
const DISTANT_SPARE: &str = "network.edges = { 'clicks -> count/0/1' = '3ms' }";
const TIMEOUT_WINDOW: &str = "kind = 'timeout-window', window = '500ms'";

/// A count of 100 clicks a second, for 60 s.
fn job(capacity: u64, faults: &[&str], rest: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = 6000, keys = 40 }}, rate_per_s = 100 }}
        sink.reads = 'every-write'
        timing.interval = '5s'
        timing.heartbeat = '500ms'
        timing.misses = 2
        timing.phases = {{ checkpoint = '0ms', heartbeat = '0ms' }}
        pipeline.capacity_per_s.count = {capacity}
        pipeline.operators.clicks = {{ kind = 'source' }}
        pipeline.operators.count = {{ kind = 'count', from = 'clicks' }}
        pipeline.operators.out = {{ kind = 'sink', from = 'count' }}
        fault = [{}]
        {rest}",
        faults.join(", ")
    )
}

fn with_operator(job: &str, kind: &str) -> String {
    job.replace("kind = 'count'", kind)
}

fn rolled_back(job: &str) -> Record {
    run("checkpoint-rollback", job, 0)
}

#[track_caller]
fn assert_never_catches_up(job: &str) {
    let record = rolled_back(job);
    let time = Quantity::CaughtUp.read(&record);
    assert!(matches!(time, Some(Number::MoreThan(ns)) if ns > 40_000 * MS), "{time:?} in {job}");
    assert_eq!(record.conditions.latency_rise_ns, None, "{job}");
    assert_eq!(Quantity::LatencyRise.read(&record), None);
}

#[test]
fn a_distant_spare_raises_the_latency_and_not_the_recovery_time() {
    for (rest, rise) in [("", 0), (DISTANT_SPARE, 2 * MS)] {
        let record = rolled_back(&job(200, &[LOSS], rest));
        assert_ms(&record, Quantity::NormalAgain, 4_090..=4_130);
        assert_eq!(exactly(&record, Quantity::LatencyRise), rise);
        assert_eq!(record.tuples_needed, None);
    }
}

#[test]
fn a_note_reports_the_rise_and_an_expectation_can_limit_it() {
    let scratch = Scratch::new("latency-rise");
    let top = "seeds = '0..1'\nstrategies = ['checkpoint-rollback']";
    let case = "[[case]]\nexpect = { 'output.latency_rise' = { max = '1ms' } }";
    for (rest, code) in [("", 0), (DISTANT_SPARE, 1)] {
        scratch.write("job.toml", format!("{top}\n{}\n{case}", job(200, &[LOSS], rest)));
        let ran = aftermath(&["run", &scratch.at("job.toml"), "--out", &scratch.at("out")]);
        let said = ran.exits(code).stdout.replace('\u{a0}', " ");
        assert_eq!(said.contains("latency stays 2 ms higher"), code == 1, "{said}");
    }
}

#[test]
fn copies_that_delay_single_outputs_are_no_backlog() {
    let costly = "protection.duplicate_cost = 'service'";
    let record = rolled_back(&job(200, &[COPIES, LOSS], costly));
    assert_ms(&record, Quantity::NormalAgain, 4_100..=4_300);
    assert_ms(&rolled_back(&job(200, &[COPIES], costly)), Quantity::NormalAgain, 1..=20);
}

#[test]
fn copies_that_overload_the_job_are_a_backlog() {
    // 500 copies come in 5 s, and the job has room for 25 a second.
    let flood = COPIES.replace("2%", "100%").replace("10s", "10ms").replace("40s", "5s");
    let record = rolled_back(&job(125, &[&flood], "protection.duplicate_cost = 'service'"));
    assert_ms(&record, Quantity::NormalAgain, 19_500..=20_500);
}

#[test]
fn a_dropped_copy_is_no_source_lag() {
    let record = rolled_back(&job(200, &[COPIES], ""));
    assert_eq!(exactly(&record, Quantity::FaultsMet), 1);
    assert_eq!(record.source_lag, rolled_back(&job(200, &[], "")).source_lag);
}

#[test]
fn what_a_deposed_machine_reads_after_a_pause_is_no_source_lag() {
    let pause = "{ pause.node = 'count', at = '12.01s', for = '30s' }";
    for strategy in ["checkpoint-rollback", "passive-standby", "active-standby", "amnesia"] {
        let [paused, lost] = [pause, LOSS].map(|fault| {
            exactly(&run(strategy, &job(200, &[fault], ""), 0), Quantity::PeakSourceLag)
        });
        assert!(paused.abs_diff(lost) < 30 * MS, "{strategy}: {paused} against {lost}");
    }
    // A machine that nobody replaces is behind by the whole pause.
    let patient = job(200, &[pause], "").replace("misses = 2", "misses = 100");
    assert_ms(&rolled_back(&patient), Quantity::PeakSourceLag, 30_000..=30_020);
}

#[test]
fn the_phases_add_up_to_the_recovery_time_beside_a_redelivery() {
    for (strategy, rest, bounds) in [
        ("amnesia", "protection.duplicate_cost = 'service'", 1_000.0..1_100.0),
        ("checkpoint-rollback", DISTANT_SPARE, 4_090.0..4_130.0),
        // No commit is late, so only the failover is left.
        ("checkpoint-rollback", "sink.kind = 'transactional'", 1_000.0..1_100.0),
    ] {
        let capacity = if rest == DISTANT_SPARE { 200 } else { 1_000 };
        let record = run(strategy, &job(capacity, &[COPIES, LOSS], rest), 0);
        let phases = Phases::of(&Report::of(&[record], &[]).rows[0]).expect("a failover");
        assert!(bounds.contains(&(phases.total() / MS as f64)), "{rest}: {phases:?}");
    }
}

#[test]
fn a_backlog_that_stays_or_grows_is_no_recovery() {
    // The processor has no capacity to spare, too little, or none from the middle of the recovery.
    let slow = "{ slow-node = { node = 'count/0/1', times = 2 }, at = '16s' }";
    for rest in ["", "network.credits = 10", "sink.kind = 'transactional'"] {
        for capacity in [99, 100, 101] {
            assert_never_catches_up(&job(capacity, &[LOSS], rest));
        }
        assert_never_catches_up(&job(200, &[LOSS, slow], rest));
    }
    assert_never_catches_up(&with_operator(&job(100, &[LOSS], ""), TIMEOUT_WINDOW));

    // Even a backlog of three inputs counts.
    assert_never_catches_up(&job(100, &["{ pause.node = 'count', at = '12s', for = '30ms' }"], ""));

    // The link has no bandwidth to spare.
    let narrow = "network.bandwidth_bytes_per_s = 10000000\nsizes.tuple = 100000";
    assert_never_catches_up(&job(200, &[LOSS], narrow));
}

#[test]
fn a_stream_that_ends_near_the_end_of_the_backlog_gives_no_shorter_time() {
    for tuples in (1_500..=2_000).step_by(50) {
        let job = job(200, &[LOSS], DISTANT_SPARE).replace("6000", &tuples.to_string());
        match Quantity::NormalAgain.read(&rolled_back(&job)) {
            Some(Number::Exactly(ns)) => assert!((4_090..=4_130).contains(&(ns / MS)), "{ns}"),
            bound => assert!(bound.is_some() && tuples < 1_800, "{tuples}: {bound:?}"),
        }
    }
}

#[test]
fn a_slow_link_is_a_lasting_rise_only_if_it_never_heals() {
    let slow = |end: &str| {
        format!("{{ slow-link = {{ from = 'count', to = 'out', by = '400ms' }}, at = '18s'{end} }}")
    };
    let for_ever = rolled_back(&job(200, &[LOSS, &slow("")], ""));
    assert_ms(&for_ever, Quantity::LatencyRise, 400..=400);
    // The rise takes nothing off the recovery that came before it.
    assert_ms(&for_ever, Quantity::NormalAgain, 4_090..=4_130);

    let for_a_while = rolled_back(&job(200, &[&slow(", for = '20s'")], ""));
    assert_ms(&for_a_while, Quantity::NormalAgain, 20_000..=20_500);
    assert_never_catches_up(&job(200, &[&slow(", for = '100s'")], ""));
}

/// One instance handles 60 of 100 clicks a second, so 400 wait at 10 s. Two instances work off at
/// most 20 a second, which takes at least 20 s.
fn scale_out(rest: &str) -> String {
    let rescale =
        "network.credits = 10\npipeline.rescale = { operator = 'count', to = 2, at = '8s' }";
    job(60, &[], &format!("{rescale}\n{rest}")).replace("6000, keys = 40", "9000, keys = 4000")
}

#[test]
fn a_scale_out_has_recovered_when_the_earlier_backlog_is_gone() {
    for job in ["", "sink.kind = 'transactional'"].map(scale_out) {
        let record = rolled_back(&job);
        assert_ms(&record, Quantity::CaughtUp, 20_000..=40_000);
        assert_eq!(record.conditions.latency_rise_ns, None);
        assert_never_catches_up(&job.replace("count = 60", "count = 50"));
    }

    // After 60 s, 2,400 clicks wait.
    let later = rolled_back(&scale_out("").replace("'8s'", "'58s'").replace("9000", "30000"));
    assert_ms(&later, Quantity::NormalAgain, 175_000..=200_000);
    assert_ms(&later, Quantity::RescaleCatchUp, 175_000..=200_000);
}

#[test]
fn a_rescaling_waits_for_the_backlog_of_a_window() {
    // The whole job stops for 4.2 s, and the window gains 25 of 100 inputs a second.
    for kind in ["kind = 'tumbling-window', window = '2s'", TIMEOUT_WINDOW] {
        let branch = format!(
            "timing.redirect = '4s'
            pipeline.rescale = {{ operator = 'count', to = 2, at = '8s' }}
            pipeline.capacity_per_s.window = 125
            pipeline.operators.parse = {{ kind = 'map', from = 'clicks' }}
            pipeline.operators.window = {{ {kind}, from = 'parse' }}
            pipeline.operators.report = {{ kind = 'sink', from = 'window' }}"
        );
        let job = job(1_000, &[], &branch).replacen("from = 'clicks'", "from = 'parse'", 1);
        let record = rolled_back(&job);
        assert_ms(&record, Quantity::CaughtUp, 19_500..=23_000);
        assert_eq!(record.conditions.latency_rise_ns, None, "the window was always slower");
    }
}

#[test]
fn shifted_windows_of_processing_time_are_not_late() {
    let windows = |rest: &str| with_operator(&job(200, &[LOSS], rest), TIMEOUT_WINDOW);
    for rest in ["", DISTANT_SPARE] {
        let record = rolled_back(&windows(rest));
        assert_ms(&record, Quantity::CaughtUp, 4_090..=4_130);
        assert_ms(&record, Quantity::Stopped, 500..=1_600);
    }

    // The job runs again before the next commit, unless the failover takes 5 s longer.
    let transactional = windows("sink.kind = 'transactional'");
    let in_time = rolled_back(&transactional);
    assert_ms(&in_time, Quantity::CaughtUp, 4_090..=4_130);
    assert_ms(&in_time, Quantity::Stopped, 0..=0);
    let too_late = rolled_back(&transactional.replace("misses = 2", "misses = 12"));
    assert_ms(&too_late, Quantity::CaughtUp, 14_090..=14_130);
    assert_ms(&too_late, Quantity::Stopped, 4_900..=5_100);
}

#[test]
fn shifted_windows_hide_no_outage_before_or_behind_their_operator() {
    for link in ["from = 'clicks', to = 'count'", "from = 'count', to = 'out'"] {
        let cut = format!("{{ partition = {{ {link} }}, at = '22s', for = '8s' }}");
        let record = rolled_back(&with_operator(&job(200, &[LOSS, &cut], ""), TIMEOUT_WINDOW));
        assert_ms(&record, Quantity::Stopped, 7_400..=8_700);
        let catching_up = if link.contains("clicks") { 8_000 } else { 0 };
        assert_ms(&record, Quantity::CaughtUp, 7_950 + catching_up..=8_500 + catching_up);
    }
    let alone = with_operator(&job(200, &[LOSS], "protection.spares = 0"), TIMEOUT_WINDOW);
    let downtime = Quantity::Stopped.read(&run("amnesia", &alone, 0));
    assert!(matches!(downtime, Some(Number::MoreThan(ns)) if ns > 45_000 * MS), "{downtime:?}");
}
