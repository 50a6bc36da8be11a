//! Lasting nuisances beside a failure: packet loss, reordered inputs and slow links.

use super::{Dice, MS, records};
use crate::support::effort::seed_range;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status, Time};
use aftermath_record::summary::Report;

/// It runs again 2 s after the loss, with 400 inputs to read, and gains 100 a second.
const COUNT: &str = "
    seeds = '0..1'
    input = { generated = { tuples = 3000, keys = 20 }, rate_per_s = 100 }
    source.dedup = 'id'
    sink.reads = 'every-write'
    timing = { interval = '2s', heartbeat = '500ms', misses = 4, redirect = '500ms', \
               phases = { checkpoint = '0ms', heartbeat = '1ms' } }
    pipeline.capacity_per_s.count = 200
    pipeline.operators.clicks = { kind = 'source' }
    pipeline.operators.count = { kind = 'count', from = 'clicks' }
    pipeline.operators.out = { kind = 'sink', from = 'count' }
";
const LOSS: &str = "{ machine-loss = { node = 'count' }, at = '10s' }";
const REORDER: &str = "{ redelivery = { from = 'clicks', to = 'count', probability = '1%', \
    within = '50ms', first_fails = '100%' }, at = '1s' }";
const LOSSY: &str =
    "{ message-loss = { between = ['clicks', 'count'], probability = '1%' }, at = '1s' }";

fn run(strategy: &str, faults: &[&str]) -> Record {
    records(&format!("strategies = ['{strategy}']\nfault = [{}]{COUNT}", faults.join(", ")))
        .remove(0)
}

fn recovery_ms(record: &Record) -> u64 {
    record.recovery_time().ns().expect("the job has recovered") / MS
}

#[test]
fn a_recovery_of_six_seconds_stays_one() {
    let slow = |to: &str, at: &str| {
        format!(
            "{{ slow-link = {{ from = 'clicks', to = '{to}', by = '1ms' }}, at = '{at}', for = '15s' }}"
        )
    };
    let slow_links = [slow("count", "8s"), slow("count", "11s"), slow("count/0/1", "8s")];
    for nuisance in [REORDER, LOSSY].into_iter().chain(slow_links.iter().map(String::as_str)) {
        let record = run("checkpoint-rollback", &[nuisance, LOSS]);
        assert_eq!(record.status, Status::Held, "{nuisance}");
        assert!((5_800..6_300).contains(&recovery_ms(&record)), "{nuisance}: {record:#?}");
        let r3 = Quantity::R3.read(&record).and_then(|it| it.exact()).expect("it was measured");
        assert!((5_800..6_300).contains(&(r3 / MS)), "{nuisance}: {r3}");
    }
}

#[test]
fn a_task_that_waits_for_a_distant_sink_does_not_replay_for_free() {
    let parsed = COUNT.replace("from = 'clicks' }", "from = 'parse' }");
    let slow = "{ slow-link = { between = ['count', 'out'], by = '20ms' }, at = '1s' }";
    let record = records(&format!(
        "strategies = ['checkpoint-rollback']
        pipeline.operators.parse = {{ kind = 'map', from = 'clicks' }}
        fault = [{slow}, {LOSS}]{parsed}"
    ));
    assert!((5_800..6_300).contains(&recovery_ms(&record[0])), "{record:#?}");
}

#[test]
fn a_backlog_that_comes_back_counts_beside_packet_loss() {
    // The coordinator restarts the job when it returns, 8 s after its loss.
    let returns = "{ machine-loss = { node = 'coordinator' }, at = '4s', for = '4s' }";
    let quiet = recovery_ms(&run("checkpoint-rollback", &[returns]));
    let noisy = recovery_ms(&run("checkpoint-rollback", &[LOSSY, returns]));
    assert!(quiet > 8_000 && noisy.abs_diff(quiet) < quiet / 10, "{quiet} and {noisy} ms");
}

#[test]
fn a_nuisance_that_overloads_the_job_is_a_fault_with_a_recovery() {
    let slow = "{ slow-node = { node = 'count', times = 4 }, at = '12s', for = '6s' }";
    let brief = "{ pause = { node = 'count' }, at = '2s', for = '100ms' }";
    let record = run("checkpoint-rollback", &[brief, slow]);
    // It falls 300 inputs behind, and needs 3 s for them.
    assert!((8_800..9_300).contains(&recovery_ms(&record)), "{record:#?}");
}

#[test]
fn a_backlog_after_a_nuisance_counts_with_or_without_other_faults() {
    let brief = "{ pause = { node = 'count' }, at = '25s', for = '100ms' }";
    for fault in [
        "{ slow-link = { from = 'clicks', to = 'count', by = '5s' }, at = '5s', for = '2s' }",
        "{ message-loss = { from = 'clicks', to = 'count', probability = '95%' }, at = '5s', for = '5s' }",
        "{ slow-node = { node = 'count', times = 4 }, at = '5s', for = '5s' }",
    ] {
        let alone = recovery_ms(&run("checkpoint-rollback", &[fault]));
        assert!(alone > 6_000, "{fault}: {alone} ms");
        for other in [brief, REORDER] {
            let beside = recovery_ms(&run("checkpoint-rollback", &[fault, other]));
            assert!(
                beside.abs_diff(alone) < alone / 10,
                "{fault}, {other}: {alone} and {beside} ms"
            );
        }
    }
}

#[test]
fn the_outage_at_the_start_of_a_very_slow_link_counts() {
    let slow = "{ slow-link = { from = 'count', to = 'out', by = '5s' }, at = '12s' }";
    let brief = "{ pause = { node = 'count' }, at = '2s', for = '100ms' }";
    let record = run("checkpoint-rollback", &[brief, slow]);
    let downtime = record.downtime().ns().expect("outputs went on") / MS;
    assert!((4_900..5_100).contains(&downtime) && recovery_ms(&record) == downtime, "{record:#?}");
}

#[test]
fn reordering_does_not_hide_lost_outputs() {
    let record = run("amnesia", &[REORDER, LOSS]);
    let lost = Report::of(std::slice::from_ref(&record), &[]).rows[0].reported(Quantity::Lost).max;
    assert!((190..210).contains(&lost), "{record:#?}");
}

#[test]
fn events_that_are_late_all_day_get_a_verdict_and_are_counted_apart() {
    let windows = COUNT.replace("kind = 'count'", "kind = 'tumbling-window', window = '1s'");
    let late = "{ redelivery = { from = 'clicks', to = 'count', probability = '5%', within = '2s', \
                first_fails = '100%' }, at = '1s' }";
    let run = |strategy: &str, faults: &str| {
        records(&format!("strategies = ['{strategy}']\nfault = [{faults}]{windows}")).remove(0)
    };
    let missing = |record: &Record| record.counts.inputs.expect("it has an account").missing;
    let alone = run("checkpoint-rollback", late);
    assert_eq!(alone.status, Status::Held, "{:?}", alone.reasons);
    // Three quarters of 145 overtaken inputs come after their window has closed.
    assert!((85..130).contains(&missing(&alone)) && alone.shown_guarantee().gap, "{alone:#?}");
    assert!(!matches!(alone.recovery_time(), Time::MoreThanNs(_)));
    let commits =
        format!("strategies = ['checkpoint-rollback']\nsink.kind = 'transactional'{windows}");
    for faults in [late.to_string(), format!("{late}, {LOSS}")] {
        let record = records(&format!("fault = [{faults}]\n{commits}")).remove(0);
        assert!(record.shown_guarantee().gap && !record.has_loss_to_accept(), "{faults}");
    }
    for (strategy, loses_more) in [("checkpoint-rollback", false), ("amnesia", true)] {
        let record = run(strategy, &format!("{late}, {LOSS}"));
        assert_eq!(record.status, Status::Held, "{strategy}: {:?}", record.reasons);
        let apart = record.conditions.nuisances.expect("it has a background").inputs_missing;
        assert_eq!(apart, missing(&alone));
        assert_eq!(missing(&record) > apart + 100, loses_more, "{record:#?}");
    }
}

/// A random job that loses a machine, and a nuisance that causes no backlog in it.
struct Job {
    settings: String,
    rate: u64,
    failure: String,
    nuisance: String,
    /// The time between two commits, if the sink has any, ms.
    commit_ms: Option<u64>,
}

impl Job {
    fn of(seed: u64) -> Job {
        let mut dice = Dice::new(seed);
        let strategy = dice.one_of(&[
            "amnesia",
            "active-standby",
            "passive-standby",
            "upstream-backup",
            "checkpoint-rollback",
        ]);
        let commits = strategy == "checkpoint-rollback" && dice.one_of(&[false, true]);
        let kind = if commits { "transactional" } else { "append" };
        let reads = dice.one_of(&["every-write", "idempotent"]);
        let operator = dice.one_of(&[
            "kind = 'count'",
            "kind = 'sum'",
            "kind = 'map'",
            "kind = 'tumbling-window', window = '500ms'",
        ]);
        let rate = dice.one_of(&[40, 100, 200]);
        let instances = dice.one_of(&[1, 1, 2, 3]);
        let capacity = rate * dice.one_of(&[18, 25, 40]) / 10 / instances;
        let interval_ms = dice.one_of(&[2_000, 3_000]);
        let misses = dice.one_of(&[4, 6, 8]);
        let retransmit = dice.one_of(&["20ms", "200ms"]);
        let settings = format!(
            "seeds = '{seed}..{}'
            strategies = ['{strategy}']
            network.retransmit = '{retransmit}'
            source = {{ dedup = 'id', max_disorder = '100ms' }}
            sink = {{ kind = '{kind}', reads = '{reads}' }}
            timing = {{ interval = '{interval_ms}ms', heartbeat = '500ms', misses = {misses}, \
                        redirect = '500ms', \
                        phases = {{ checkpoint = '0ms', ack = '0ms', heartbeat = '1ms' }} }}
            pipeline.parallelism.work = {instances}
            pipeline.capacity_per_s.work = {capacity}
            pipeline.operators.in = {{ kind = 'source' }}
            pipeline.operators.parse = {{ kind = 'map', from = 'in' }}
            pipeline.operators.work = {{ from = 'parse', partition = 'key', {operator} }}
            pipeline.operators.out = {{ kind = 'sink', from = 'work' }}",
            seed + 1
        );
        let node = dice.one_of(&["work", "work", "parse"]);
        let at = 6_000 + dice.one_of(&[1_250, 1_750]);
        let failure = format!("{{ machine-loss = {{ node = '{node}' }}, at = '{at}ms' }}");
        let link = dice.one_of(&["'in', 'parse'", "'parse', 'work'", "'work', 'out'"]);
        let share = dice.one_of(&["0.1%", "0.5%", "1%"]);
        let by = dice.one_of(&["1ms", "5ms", "20ms"]);
        let when = dice.one_of(&["at = '1s'", "at = '1s'", "at = '5s', for = '25s'", "at = '8s'"]);
        let nuisances = [
            format!(
                "redelivery = {{ from = 'in', to = 'parse', probability = '{share}', \
                 within = '50ms', first_fails = '100%' }}"
            ),
            format!("message-loss = {{ between = [{link}], probability = '{share}' }}"),
            format!("slow-link = {{ between = [{link}], by = '{by}' }}"),
        ];
        let nuisance = format!("{{ {}, {when} }}", nuisances[dice.one_of(&[0, 1, 1, 2])]);
        Job { settings, rate, failure, nuisance, commit_ms: commits.then_some(interval_ms) }
    }

    fn text(&self, seconds: u64, faults: &[&String]) -> String {
        let Job { settings, rate, .. } = self;
        let faults = Vec::from_iter(faults.iter().map(|fault| fault.as_str())).join(", ");
        format!(
            "input = {{ generated = {{ tuples = {}, keys = 60 }}, rate_per_s = {rate} }}
            fault = [{faults}]
            {settings}",
            seconds * rate
        )
    }

    /// How the nuisance has changed a result that it must not change.
    fn changes(&self) -> Option<String> {
        let noisy = [&self.nuisance, &self.failure];
        let texts = [self.text(45, &noisy[1..]), self.text(45, &noisy), self.text(90, &noisy)];
        let [quiet, short, long] = texts.each_ref().map(|text| records(text).remove(0));
        let verdict = |record: &Record| {
            let shown = record.shown_guarantee();
            (record.status, shown.gap, shown.duplicates, shown.value)
        };
        let recovery = |record: &Record| Quantity::CaughtUp.read(record)?.exact().map(|ns| ns / MS);
        let detection = |record: &Record| record.last_recovery().and_then(|it| it.detect.ns());
        // A lost heartbeat or commit moves the fault across that event.
        let has_other_detection =
            detection(&quiet).zip(detection(&short)).is_some_and(|(a, b)| a.abs_diff(b) > 400 * MS);
        let has_moved = |a: Option<u64>, b: Option<u64>| match (a, b) {
            (Some(a), Some(b)) => {
                let is_near = |gap: u64| a.abs_diff(b).abs_diff(gap) <= a.max(b) / 10;
                a.max(b) >= 2_000 && !is_near(0) && !self.commit_ms.is_some_and(is_near)
            }
            _ => a != b,
        };
        let [of_quiet, of_short, of_long] = [&quiet, &short, &long].map(recovery);
        let is_wrong = verdict(&quiet) != verdict(&short)
            || verdict(&short) != verdict(&long)
            || (!has_other_detection && has_moved(of_quiet, of_short))
            || has_moved(of_short, of_long);
        is_wrong.then(|| {
            let verdicts = [&quiet, &short, &long].map(verdict);
            format!("{of_quiet:?} {of_short:?} {of_long:?} ms\n{verdicts:?}\n{}", texts[1])
        })
    }
}

#[test]
#[ignore = "gate"]
fn a_nuisance_without_a_backlog_changes_no_verdict_and_no_recovery() {
    let changes = Vec::from_iter(seed_range(100).filter_map(|seed| Job::of(seed).changes()));
    assert!(changes.is_empty(), "{} jobs:\n\n{}", changes.len(), changes.join("\n\n"));
}
