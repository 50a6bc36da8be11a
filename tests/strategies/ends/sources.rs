//! Sources send barriers and fail, and a rollback may lose the watermark.

use super::{MS, claim, counted_twice, held, records};
use aftermath_record::record::{Record, Status};

/// 1,000 inputs a second in two partitions, of which one is 200 ms slower.
fn skewed(barriers: &str, faults: &str) -> String {
    format!(
        "strategies = ['checkpoint-rollback']
        strategy.barriers = '{barriers}'
        protection.dedup = 'off'
        sink = {{ kind = 'transactional', reads = 'every-write' }}
        input = {{ generated = {{ tuples = 5000, keys = 20 }}, rate_per_s = 1000 }}
        pipeline.parallelism = {{ clicks = 2, count = 2 }}
        pipeline.capacity_per_s.count = 5000
        pipeline.operators.clicks = {{ kind = 'source' }}
        pipeline.operators.count = {{ kind = 'count', from = 'clicks' }}
        pipeline.operators.out = {{ kind = 'sink', from = 'count' }}
        fault = [
            {{ slow-link = {{ from = 'clicks/1', to = 'count', by = '200ms' }}, at = '1ms' }},
            {faults}
        ]"
    )
}

const LOSS: &str = "{ machine-loss = { node = 'count' }, at = '3s' }";

#[test]
fn unaligned_partitions_count_twice_what_the_faster_one_sent_meanwhile() {
    let record = held(&skewed("at-least-once", LOSS));
    // The faster partition has a part of the 20 keys, and so of the 200 inputs in that time.
    assert!((40..=160).contains(&counted_twice(&record)), "{:?}", record.counts);
    assert!(claim(&record).duplicates);
    for barriers in ["aligned", "unaligned"] {
        let record = held(&skewed(barriers, LOSS));
        assert_eq!((counted_twice(&record), record.counts.duplicates), (0, 0), "{barriers}");
        assert!(!claim(&record).duplicates, "{barriers}");
    }
}

#[test]
fn alignment_holds_the_faster_partition_back() {
    let longest_lag = |barriers| {
        let text = skewed(barriers, "").replace("kind = 'transactional', ", "");
        let scenario = crate::support::parse(&text, "skewed.toml");
        let run = crate::support::run_one(&scenario.cases[0].config, 0, false);
        let slow = run.deliveries.iter().filter(|it| it.at - it.scheduled > 100 * MS);
        slow.count()
    };
    // Each of five checkpoints holds up about 100 inputs, half of them for more than 100 ms.
    let held_up = longest_lag("aligned") - longest_lag("at-least-once");
    assert!((120..=400).contains(&held_up), "{held_up}");
}

#[test]
fn a_source_that_fails_at_any_instant_loses_no_barrier_and_repeats_nothing() {
    for kind in ["process-crash", "machine-loss"] {
        let fault = format!(
            "{{ {kind} = {{ node = 'clicks' }}, at = {{ stepped_from = '1s' }}, for = '300ms' }}"
        );
        let text = skewed("aligned", &fault).replace("tuples = 5000", "tuples = 3000");
        for record in records(&format!("seeds = '0..1'\n{text}")) {
            assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
            assert_eq!(record.counts.delivered, 3000, "{:?}", record.step);
            assert!(!claim(&record).duplicates);
        }
    }
}

#[test]
fn any_machine_includes_sources_and_sinks_which_fail_over_by_themselves() {
    let all = records(
        "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        source.replayable = false
        pipeline.name = 'chain'
        input = { generated = { tuples = 600, keys = 20 }, rate_per_s = 100 }
        fault = [{ machine-loss = { node = 'any' }, at = '2s', for = '2s' }]",
    );
    let at = |name: &str| -> &Record {
        all.iter().find(|record| record.faults[0].node == name).expect("it is tried")
    };
    for name in ["source", "sink"] {
        assert_eq!(at(name).faults[0].healed_ns, 2_300 * MS, "{name}");
    }
    // The source has no log, and misses the inputs of 300 ms and of its start.
    assert!((30..=40).contains(&at("source").counts.lost), "{:?}", at("source").counts);
    assert_eq!(at("sink").counts.lost, 0);
}

#[test]
fn a_late_event_opens_its_window_again_only_if_the_watermark_is_not_restored() {
    let run = |restores: bool| {
        held(&format!(
            "strategies = ['checkpoint-rollback']
            input = {{ generated = {{ tuples = 2500, keys = 5 }}, rate_per_s = 100 }}
            source = {{ dedup = 'id', max_disorder = '200ms', restore_watermarks = {restores} }}
            sink = {{ kind = 'transactional', reads = 'every-write' }}
            pipeline.capacity_per_s.count = 500
            pipeline.operators.clicks = {{ kind = 'source' }}
            pipeline.operators.count = {{ kind = 'tumbling-window', from = 'clicks', window = '1s' }}
            pipeline.operators.out = {{ kind = 'sink', from = 'count' }}
            [[fault]]
            redelivery = {{ from = 'clicks', to = 'count', probability = '20%', within = '3s', first_fails = '100%' }}
            at = '1s'
            for = '15s'
            [[fault]]
            process-crash = {{ node = 'count' }}
            at = '10s'
            for = '100ms'"
        ))
    };
    let missing = |record: &Record| record.counts.inputs.expect("an account").missing;
    let saved = run(true);
    assert_eq!(saved.counts.duplicates, 0);
    assert!(!claim(&saved).duplicates);
    let lost = run(false);
    assert!(lost.counts.duplicates > 0, "{:?}", lost.counts);
    // The second result has only events that the first one lacks.
    assert_eq!(counted_twice(&lost), 0);
    assert!(missing(&lost) + lost.counts.duplicates <= missing(&saved));
}

#[test]
fn what_a_forgotten_watermark_changes_behind_a_window_is_no_violation() {
    let tumbling = "kind = 'tumbling-window', window = '200ms'";
    for (window, next) in [
        ("kind = 'session-window', gap = '80ms'", "kind = 'map', from = 'count'"),
        (tumbling, "kind = 'filter', keep = 'odd-values', from = 'count'"),
        (tumbling, "kind = 'join', window = '100ms', from = ['count', 'clicks']"),
    ] {
        let all = records(&format!(
            "seeds = '0..2'
            strategies = ['checkpoint-rollback']
            input = {{ generated = {{ tuples = 500, keys = 6 }}, every = '10ms' }}
            source = {{ dedup = 'id', restore_watermarks = false }}
            sink.reads = 'every-write'
            pipeline.operators.clicks = {{ kind = 'source' }}
            pipeline.operators.count = {{ {window}, from = 'clicks' }}
            pipeline.operators.next = {{ {next} }}
            pipeline.operators.out = {{ kind = 'sink', from = 'next' }}
            [[fault]]
            redelivery = {{ from = 'clicks', to = 'count', probability = '20%', within = '400ms', first_fails = '100%' }}
            at = '500ms'
            for = '2500ms'
            [[fault]]
            process-crash.node = 'count'
            at = {{ strata = 3, start = '1s', span = '1500ms' }}
            for = '100ms'"
        ));
        for record in all {
            assert_ne!(record.status, Status::Broken, "{next}: {:?}", record.reasons);
        }
    }
}
