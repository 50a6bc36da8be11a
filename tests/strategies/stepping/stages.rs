//! The steps try every stage of a checkpoint and the worst offsets from the windows, and drawn
//! instants say when they may have missed a loss.

use super::{SECOND, run};
use aftermath_record::quantity::Quantity;
use aftermath_record::summary::{Row, Stepping};

/// A job with 40 outputs in each transaction of 10 s. It is down for up to 7 s after a lost machine,
/// and a checkpoint takes 45 ms.
fn committing(timeout: &str, fault: &str) -> String {
    format!(
        "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        input = {{ generated = {{ tuples = 240, keys = 10 }}, rate_per_s = 4 }}
        timing = {{ heartbeat = '1s', misses = 5, redirect = '2s', interval = '10s' }}
        storage.latency = '20ms'
        sink = {{ kind = 'transactional', reads = 'every-write', transaction_timeout = '{timeout}' }}
        fault = [{{ {fault} }}]
        [pipeline.operators]
        in = {{ kind = 'source' }}
        total = {{ kind = 'count', from = 'in' }}
        out = {{ kind = 'sink', from = 'total' }}"
    )
}

const STEPPED: &str = "machine-loss.node = 'total', at.stepped_from = '20s'";
const DRAWN: &str = "machine-loss.node = 'total', at.between = ['20s', '30s']";

#[test]
fn a_fault_between_the_last_part_and_the_commit_loses_a_transaction_that_times_out() {
    // A transaction begins with its first output, up to 250 ms after the barrier.
    let (row, _) = run(&committing("16700ms", STEPPED));
    assert_eq!(row[Quantity::Lost].max, 40);
    assert_eq!(row.stepping, Some(Stepping::Whole));
}

#[test]
fn no_step_loses_a_transaction_that_outlasts_the_interval_and_the_restart() {
    assert_eq!(run(&committing("17200ms", STEPPED)).0[Quantity::Lost].max, 0);
}

#[test]
fn a_transaction_is_oldest_if_a_window_closes_just_after_a_barrier() {
    // Only a close in the first 500 ms of an interval makes the transaction old enough.
    let job =
        committing("16500ms", STEPPED).replace("'count'", "'tumbling-window', window = '10s'");
    let (row, _) = run(&format!("source.watermark_every = '250ms'\n{job}"));
    assert!((8..=10).contains(&row[Quantity::Lost].max), "{:?}", row[Quantity::Lost]);
}

#[test]
fn too_few_steps_for_all_stages_give_only_the_worst_found() {
    let job = committing("1m", &format!("{STEPPED}, at.steps = 8"));
    let (row, _) = run(&job.replace("'count'", "'tumbling-window', window = '10s'"));
    assert_eq!(row.stepping, Some(Stepping::Partial));
}

fn warns_of_the_timeout(row: Row) -> bool {
    let sentences = aftermath_terminal::remarks::decisive(&[row]);
    sentences.iter().any(|sentence| sentence.contains("just before a commit may lose outputs"))
}

#[test]
fn drawn_instants_that_lose_nothing_say_if_the_timeout_is_within_reach() {
    let (row, _) = run(&committing("16900ms", DRAWN));
    assert_eq!(row[Quantity::Lost].max, 0);
    let age = row.conditions.timeout_in_reach.expect("it is within reach").age_ns as f64 / SECOND;
    assert!((17.0..17.1).contains(&age), "{age}");
    assert!(warns_of_the_timeout(row));

    assert!(!warns_of_the_timeout(run(&committing("17200ms", DRAWN)).0));
    // A pause of 3 s is not detected, and makes a transaction 13 s old.
    let pause = DRAWN.replace("machine-loss", "for = '3s', pause");
    assert!(warns_of_the_timeout(run(&committing("12s", &pause)).0));
    assert!(!warns_of_the_timeout(run(&committing("14s", &pause)).0));
}

/// Windows and checkpoints of 10 s each, at half the capacity. A restart takes up to 2 s.
fn windowed(seed: u64, phases: &str) -> String {
    format!(
        "seeds = '{seed}..{}'
        strategies = ['checkpoint-rollback']
        input = {{ generated = {{ tuples = 550, keys = 5 }}, rate_per_s = 10 }}
        timing = {{ heartbeat = '500ms', misses = 2, redirect = '1s', interval = '10s'{phases} }}
        storage.latency = '10ms'
        sink.reads = 'every-write'
        fault = [{{ machine-loss.node = 'total', at.stepped_from = '20s' }}]
        pipeline.capacity_per_s.total = 20
        [pipeline.operators]
        in = {{ kind = 'source' }}
        total = {{ kind = 'tumbling-window', from = 'in', window = '10s' }}
        out = {{ kind = 'sink', from = 'total' }}",
        seed + 1
    )
}

#[test]
fn an_offset_that_the_scenario_fixes_stays_as_it_is() {
    let (row, records) = run(&windowed(0, ", phases.checkpoint = '5s'"));
    assert!(records.iter().all(|run| run.step.is_some_and(|it| it.checkpoint_phase_ns.is_none())));
    // A window closes 5 s after a checkpoint, and their replay takes 2.5 s.
    let downtime = row[Quantity::Stopped].max as f64 / SECOND;
    assert!((4.3..4.7).contains(&downtime), "{downtime}");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn every_seed_finds_the_worst_offset_between_checkpoints_and_windows() {
        for seed in 0..3 {
            let (row, _) = run(&windowed(seed, ""));
            // The window that closes at the fault waits for the restart and for 10 s of input, which
            // take 5 s. The backlog of 12 s shrinks by a second each second, so a window that closes
            // nearly 14 s after the fault is still late.
            let worst =
                [Quantity::Stopped, Quantity::NormalAgain].map(|it| row[it].max as f64 / SECOND);
            assert!(
                (6.8..7.2).contains(&worst[0]) && (13.6..14.2).contains(&worst[1]),
                "{seed}: {worst:?}"
            );
        }
    }

    #[test]
    #[ignore = "wide"]
    fn the_results_of_a_window_that_closes_just_before_a_barrier_miss_their_commit_soonest() {
        let (row, _) =
            run(&windowed(0, "").replace("sink.reads", "sink.kind = 'transactional'\nsink.reads"));
        // The restart and the replay of two intervals take 12 s. So after a fault 2 s before a barrier,
        // the results that are due at the next barrier miss it, and are committed 10 s later.
        let recovery = row[Quantity::NormalAgain].max as f64 / SECOND;
        assert!((21.2..22.2).contains(&recovery), "{recovery}");
        assert_eq!(row.stepping, Some(Stepping::Whole));
    }

    /// The first window closes just after the steps begin, so the faults before a close lie in the second
    /// one. A single fault at 53,899.27 ms, with checkpoints at the phase 230.27 ms, needs 8.353 s.
    #[test]
    #[ignore = "wide"]
    fn checkpoints_move_with_a_fault_that_goes_to_the_next_window() {
        let job = "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        input = { generated = { tuples = 1522, keys = 4 }, rate_per_s = 20 }
        source.watermark_every = '100ms'
        sink = { kind = 'transactional', reads = 'every-write' }
        storage.latency = '8ms'
        timing = { heartbeat = '400ms', misses = 2, redirect = '2600ms', interval = '1s' }
        fault = [{ machine-loss.node = 'total', at.stepped_from = '40440ms' }]
        [pipeline]
        capacity_per_s.total = 40
        [pipeline.operators]
        in = { kind = 'source' }
        total = { kind = 'tumbling-window', window = '20370ms', from = 'in' }
        out = { kind = 'sink', from = 'total' }";
        let with_longer_span = job.replace("'40440ms'", "'40440ms', at.span = '25s'");
        for job in [job, &with_longer_span] {
            let (row, _) = run(job);
            let worst = row[Quantity::NormalAgain].max as f64 / SECOND;
            assert!((8.353 / 1.02..=8.5).contains(&worst), "{worst} in {job}");
        }
    }
}
