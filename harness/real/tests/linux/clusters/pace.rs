//! When the clients of a deterministic cluster start their operations.

use super::deterministic::Project;
use super::fixture::{Fixture, MS, node};
use aftermath_core::hosts::HostAt;
use aftermath_core::workload::{Burst, Recorded};
use serde_json::{Value, json};
use std::ops::Range;

const PERIOD_NS: u64 = 50 * MS;

/// Replays a case of the server with a buffer, which must end with this exit code.
#[track_caller]
pub fn replay_buffered(case: &str, code: i32) -> Value {
    let project = Project::new(&format!("buffered-{case}"), "buffered.toml");
    project.copy("buffered.py");
    project.record(&format!("replay buffered.toml --case {case}"), code)
}

/// Three clients of one idle node, for 20 rounds.
fn fixture() -> Fixture {
    let mut fixture = Fixture::new();
    fixture.spec.deterministic = true;
    fixture.spec.needs_leaders = false;
    let role = fixture.role();
    role.count = 1;
    role.start = ": >> \"$RUN/set\"; exec sleep 600".into();
    role.ready = None;
    role.leads = None;
    role.setup = None;
    fixture.plan.set_length(20 * PERIOD_NS - MS);
    fixture
}

/// The starts of the operations of the load within these times. The warm-up is in the first µs.
fn starts(recorded: &Recorded, times: Range<u64>) -> Vec<u64> {
    let load = 1_000..recorded.load_end_ns;
    let all = recorded.history.iter().map(|operation| operation.invoked_ns);
    all.filter(|at_ns| load.contains(at_ns) && times.contains(at_ns)).collect()
}

/// The rounds in which the three clients started within 3 ms. Each round must have three operations.
#[track_caller]
fn overlaps(recorded: &Recorded, rounds: Range<u64>) -> Vec<u64> {
    let mut overlaps = Vec::new();
    for round in rounds {
        let starts = starts(recorded, round * PERIOD_NS..(round + 1) * PERIOD_NS);
        assert_eq!(starts.len(), 3, "round {round}: {starts:?}");
        if starts[2] - starts[0] < 3 * MS {
            overlaps.push(round);
        } else {
            assert!(starts.windows(2).all(|pair| pair[1] - pair[0] > 16 * MS), "{starts:?}");
        }
    }
    overlaps
}

pub fn operations_overlap_at_the_same_mean_rate() {
    assert_eq!(overlaps(&fixture().record(), 0..20).len(), 5);
}

pub fn turns_stay_even_where_results_depend_on_them() {
    let mut sweep = fixture();
    sweep.plan.follows_steps = true;
    assert_eq!(overlaps(&sweep.record(), 0..20), [0; 0]);

    let mut paused = fixture();
    let pause = paused.fault(json!({ "pause": {} }), node("n1"));
    pause.at = HostAt::Instant(6 * PERIOD_NS);
    pause.for_ns = Some(8 * PERIOD_NS);
    let recorded = paused.record();
    assert_eq!(overlaps(&recorded, 5..15), [0; 0]);
    assert_eq!(overlaps(&recorded, 16..20).len(), 1);

    paused.workload().overlap_ppm = Some(500_000);
    assert_eq!(overlaps(&paused.record(), 0..20).len(), 10);
}

pub fn a_burst_has_its_time_and_bound_and_is_no_fault() {
    let mut fixture = fixture();
    fixture.workload().overlap_ppm = Some(0);
    fixture.workload().bursts = vec![
        Burst { at_ns: 501 * MS, for_ns: 2 * MS, operations: 1_000 },
        Burst { at_ns: 201 * MS, for_ns: 200 * MS, operations: 5 },
        Burst { at_ns: 2_000 * MS, for_ns: MS, operations: 5 },
    ];
    let recorded = fixture.record();
    assert_eq!(starts(&recorded, 201 * MS..216 * MS).len(), 3 * 5);
    assert!(starts(&recorded, 501 * MS..503 * MS).len() > 3 * 2);
    assert_eq!(starts(&recorded, 504 * MS..516 * MS), [0; 0]);
    // The clients return to their turns.
    assert_eq!(overlaps(&recorded, 5..10), [0; 0]);
    assert_eq!(overlaps(&recorded, 11..20), [0; 0]);
    assert!(recorded.faults.is_empty());
    let note = "the load ended before the burst at 2.000 s; raise `workload.length`";
    assert_eq!(recorded.notes, [note]);
}

/// The tests with a server in Python, which the gate skips.
pub mod wide {
    use super::*;

    pub fn overlaps_and_bursts_find_defects_that_even_turns_miss() {
        for case in ["no-lock", "overflow"] {
            assert!(replay_buffered(case, 1)["counts"]["lost"].as_u64() > Some(0), "{case}");
        }
        for case in ["no-lock-in-turns", "overflow-without-a-burst", "correct"] {
            let record = replay_buffered(case, 0);
            let per_s = record["history"]["steady_per_s"].as_u64().expect("it is measured");
            assert!((59..=61).contains(&per_s), "{case}: {per_s}");
        }
    }
}
