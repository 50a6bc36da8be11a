//! The timeline of a run agrees with its record.

use crate::support::{Scratch, aftermath, json_lines, records_in, text_of};
use aftermath_record::record::Record;
use aftermath_record::timeline::{Fate, Timeline, TracedRun, What};
use aftermath_terminal::phases::{self, PHASES};

/// The checkpoint store is slow for 100 s, and transactions time out before their commit.
const SLOW_STORE: &str = r#"
pipeline = { name = "keyed-count", capacity_per_s = { count = 20 } }
input = { generated = { tuples = 4000, keys = 200 }, rate_per_s = 5 }
timing = { heartbeat = "5s", interval = "60s" }
sink = { kind = "transactional", reads = "every-write", transaction_timeout = "90s" }
fault = [{ storage-slow = { node = "count", by = "60s" }, at = "400s", for = "100s" }]
expect.lost = { max = 4000 }
"#;

/// A count loses its machine.
const LOSS: &str = r#"
pipeline = { name = "keyed-count", protect = ["count"], service = { count = "1ms" } }
input = { generated = { tuples = 400, keys = 5 }, rate_per_s = 100 }
fault = [{ machine-loss = { node = "count" }, at = "1500ms" }]
"#;

/// The record and the timeline of seed 0, and what `replay` prints about it.
fn run(name: &str, strategy: &str, text: &str) -> (Record, Timeline, String) {
    let scratch = Scratch::new(&format!("timeline-{name}-{strategy}"));
    let text = format!("seeds = '0..1'\nstrategies = ['{strategy}']\n{text}");
    let file = scratch.write("job.toml", text);
    let out = scratch.at("out");
    aftermath(&["run", &file, "--out", &out]).exits(0);
    let mut runs: Vec<TracedRun> = json_lines(&text_of(&format!("{out}/stories.jsonl")));
    let printed = aftermath(&["replay", &file, "--seed", "0"]).exits(0).stdout;
    (records_in(&out).remove(0), runs.remove(0).timeline, printed)
}

#[test]
fn aborted_outputs_are_no_duplicates_and_the_timeout_is_shown() {
    let (record, timeline, printed) = run("slow-store", "checkpoint-rollback", SLOW_STORE);
    let lost = timeline.moments.iter().map(|moment| match moment.what {
        What::TimesOut(lost) => lost,
        _ => 0,
    });
    assert!(record.counts.lost > 0);
    assert_eq!((lost.sum::<u64>(), record.counts.duplicates), (record.counts.lost, 0));
    let sink = timeline.lanes.len() - 1;
    assert!(!timeline.messages.iter().any(|group| group.to == sink && group.fate == Fate::Again));
    assert!(timeline.followed.is_none_or(|followed| followed.ways.len() == 1));
    assert!(printed.contains("sink aborts a transaction that timed out, losing"), "{printed}");
    assert!(!printed.contains("as duplicates"), "{printed}");
}

#[test]
fn copies_for_a_replaced_replica_do_not_count_as_dropped() {
    for strategy in ["active-standby", "passive-standby"] {
        let (_, timeline, _) = run("dropped", strategy, LOSS);
        let takeover = timeline.moments.iter().find(|moment| moment.what == What::TakesOver);
        // One input arrives every 10 ms, and 250 are left after the fault.
        let until_takeover = takeover.expect("the standby takes over").at as u64 / 10_000;
        let lost = timeline.messages.iter().filter(|group| group.fate == Fate::Lost);
        let dropped: u64 = lost.map(|group| group.count).sum();
        assert!(dropped.abs_diff(until_takeover) <= 2, "{strategy}: {dropped}, {until_takeover}");
    }
}

#[test]
fn only_a_strategy_that_replays_asks_for_inputs_and_recomputes() {
    for (strategy, replays) in
        [("amnesia", false), ("active-standby", false), ("passive-standby", true)]
    {
        let (_, timeline, printed) = run("loss", strategy, LOSS);
        assert_eq!(printed.contains("to resend"), replays, "{printed}");
        let recomputes = timeline.phases.iter().any(|phase| phase.name == "recomputing");
        assert_eq!(recomputes, replays, "{strategy}");
        for shown in timeline.phases.iter().map(phases::name) {
            let is_known = PHASES.iter().any(|(_, name)| shown.starts_with(name));
            assert!(is_known || shown == phases::REFILL, "no bar has {shown}");
        }
        assert!(!timeline.stays_wrong && !printed.contains("never recovered"), "{printed}");
        assert_eq!(printed.contains("inputs missing"), strategy == "amnesia", "{printed}");
    }
}

#[test]
fn a_window_with_a_wrong_count_is_shown_beside_the_value_that_was_due() {
    let job = r#"
        input = { generated = { tuples = 200, keys = 1 }, rate_per_s = 100 }
        timing = { heartbeat = "10ms", misses = 3, redirect = "190ms" }
        fault = [{ machine-loss = { node = "window" }, at = "365ms" }]
        [pipeline.operators]
        in = { kind = "source" }
        window = { kind = "tumbling-window", window = "200ms", from = "in" }
        out = { kind = "sink", from = "window" }
    "#;
    let (_, _, printed) = run("wrong-count", "amnesia", job);
    assert!(printed.contains(", expected (20, "), "{printed}");
}

#[test]
fn windows_of_other_keys_with_the_same_count_are_not_shown_beside_a_wrong_sum() {
    let job = r#"
        input = { generated = { tuples = 400, keys = 4 }, rate_per_s = 200 }
        timing = { heartbeat = "1ms", misses = 3, redirect = "1ms" }
        fault = [{ machine-loss = { node = "total" }, at = "380ms" }]
        [pipeline.operators]
        in = { kind = "source" }
        total = { kind = "sum", from = "in" }
        window = { kind = "tumbling-window", window = "20ms", from = "total" }
        out = { kind = "sink", from = "window" }
    "#;
    let (_, timeline, _) = run("wrong-sum", "amnesia", job);
    let said = timeline.values.expect("a sum is wrong").said;
    assert!(said.len() > 1);
    // The windows of one key close at different instants.
    assert!(said.is_sorted_by(|earlier, later| earlier.at < later.at));
}

#[test]
fn outputs_of_a_transactional_sink_are_late_at_their_commit() {
    let job = LOSS.replace(r#"protect = ["count"], "#, "")
        + "sink = { kind = 'transactional', reads = 'every-write' }";
    let (_, timeline, printed) = run("commit", "checkpoint-rollback", &job);
    let sink = timeline.lanes.len() - 1;
    let late = timeline.messages.iter().find(|group| group.to == sink && group.fate == Fate::Late);
    let late = late.expect("the failover delays outputs");
    assert!(late.committed > late.drawn.iter().map(|(_, arrived)| *arrived).min());
    assert!(printed.contains("new outputs are committed late"), "{printed}");
}

/// The lines of a replay in which a machine suspects a failure, without their times and subjects.
fn suspicions(printed: &str) -> Vec<&str> {
    let lines = printed.lines().filter(|line| line.contains("suspects a failure"));
    lines.map(|line| line.find("misses ").map_or("no heartbeat", |at| &line[at..])).collect()
}

#[test]
fn a_suspicion_follows_as_many_missed_heartbeats_as_the_scenario_sets() {
    // A coordinator hears other machines meanwhile, and 40 heartbeats are more than the moments of
    // a timeline.
    for (strategy, misses) in
        [("checkpoint-rollback", 5), ("passive-standby", 5), ("checkpoint-rollback", 40)]
    {
        let job = format!("{LOSS}timing = {{ heartbeat = '20ms', misses = {misses} }}");
        let (_, _, printed) = run("misses", strategy, &job);
        let expected = format!("misses {misses} heartbeats and suspects a failure");
        assert_eq!(suspicions(&printed), [expected], "{printed}");
    }
}

#[test]
fn machines_that_suspect_each_other_count_their_own_heartbeats() {
    let fault =
        "heartbeat-loss = { between = ['count', 'count'], probability = '100%' }, for = '2s'";
    let job = LOSS.replace(r#"machine-loss = { node = "count" }"#, fault);
    let (_, _, printed) = run("both", "upstream-backup", &job);
    assert_eq!(
        suspicions(&printed),
        ["misses 3 heartbeats and suspects a failure"; 2],
        "{printed}"
    );
}

#[test]
fn a_closed_connection_needs_no_missed_heartbeat() {
    let job = LOSS.replace("machine-loss", "process-crash");
    for strategy in ["checkpoint-rollback", "passive-standby"] {
        let (_, _, printed) = run("closed", strategy, &job);
        assert_eq!(suspicions(&printed), ["no heartbeat"], "{printed}");
    }
}
