//! Events that come behind the watermark.

use super::*;
use aftermath_record::conditions::Loss;
use aftermath_record::record::Status;
use aftermath_systems::protocol::Payload;
use std::collections::BTreeMap;

const TUMBLING: &str = "kind = 'tumbling-window', window = '50ms'";

/// Each event of one partition, with the watermark that it meets.
fn with_watermarks(events: &[Delivery], bound: u64) -> Vec<(&Delivery, u64)> {
    let newest_before = |nth| events[..nth].iter().map(|it: &Delivery| it.scheduled).max();
    let watermark = |nth| newest_before(nth).unwrap_or(0).saturating_sub(bound);
    events.iter().enumerate().map(|(nth, event)| (event, watermark(nth))).collect()
}

#[test]
fn a_window_drops_an_event_only_if_that_window_has_closed() {
    let events = delivered(&format!("source.dedup = 'id'\nfault = [{REORDER}]"));
    let hopping = "kind = 'hopping-window', size = '60ms', hop = '20ms'";
    for (operator, size, hop) in [(TUMBLING, 50 * MS, 50 * MS), (hopping, 60 * MS, 20 * MS)] {
        for bound in [0, 30, 100] {
            let mut sums = BTreeMap::new();
            let mut late = 0;
            for (event, watermark) in with_watermarks(&events, bound * MS) {
                let Payload::Pair { key, value } = event.payload else { unreachable!() };
                let first = event.scheduled / hop;
                let is_open = |window: &u64| (window + 1) * hop > watermark;
                late += u64::from(!is_open(&first));
                for window in (first..first + size / hop).filter(is_open) {
                    *sums.entry((key, window)).or_insert(0) += value;
                }
            }
            assert_eq!(late == 0, bound == 100);

            let source = format!("source = {{ dedup = 'id', max_disorder = '{bound}ms' }}");
            let job = text(operator, &format!("{source}\nfault = [{REORDER}, {CRASH}]"));
            let sum = |it: &Delivery| {
                ((it.semantic.key, it.semantic.index), it.payload.integer(1).unwrap())
            };
            assert_eq!(BTreeMap::from_iter(outputs(&job).iter().map(sum)), sums, "{job}");
            let record = record(&job);
            assert_eq!((record.status, miscounted(&record)), (Status::Held, (late, 0)), "{job}");
            assert_eq!(record.conditions.losses.contains(&Loss::LateEvents), late > 0, "{job}");
        }
    }
}

#[test]
fn a_join_misses_matches_unless_the_bound_covers_the_delay() {
    let lost = |bound: &str| {
        let source = format!("source = {{ dedup = 'id', max_disorder = '{bound}' }}");
        let job = text(
            "kind = 'join', window = '30ms'",
            &format!("{source}\nfault = [{REORDER}, {CRASH}]"),
        );
        let job = job.replace("from = 'in', kind", "from = ['in', 'other'], kind");
        let record = record(&format!("{job}\nother = {{ kind = 'source' }}"));
        assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
        assert_eq!(record.counts.wrong + record.counts.unexpected, 0);
        record.counts.lost
    };
    assert!(lost("0ms") > lost("50ms"));
    assert_eq!(lost("100ms"), 0);
}

#[test]
fn the_bound_adds_to_the_latency_of_a_window() {
    let first_lag = |keys| {
        let first = &outputs(&text(TUMBLING, keys))[0];
        first.at - first.scheduled
    };
    assert_eq!(first_lag("source.max_disorder = '30ms'") - first_lag(""), 30 * MS);
}

/// The keys of a job with two partitions.
fn partitioned(idle_timeout: &str, faults: &str) -> String {
    format!(
        "pipeline.parallelism = {{ in = 2 }}
        source = {{ watermark_every = '10ms', idle_timeout = '{idle_timeout}' }}
        fault = [{faults}]"
    )
}

#[test]
fn a_partition_that_is_down_beyond_its_idle_timeout_loses_the_events_of_closed_windows() {
    for fault in [
        "machine-loss = { node = 'in/1' }",
        "pause = { node = 'in/1' }",
        "partition = { between = ['in/1', 'op'] }",
    ] {
        let outage = format!("{{ {fault}, at = '310ms', for = '330ms' }}");
        // When the partition returns, the other one has closed the windows up to 600 ms.
        let pause = "{ pause = { node = 'in/1' }, at = '310ms', for = '330ms' }";
        let events = delivered(&partitioned("50ms", pause));
        let late = events.iter().filter(|it| it.at > 640 * MS && it.scheduled < 600 * MS).count();
        assert!(late > 20);

        let job = text(TUMBLING, &partitioned("50ms", &outage));
        let idle = record(&job);
        assert_eq!((idle.status, miscounted(&idle)), (Status::Held, (late as u64, 0)), "{fault}");
        assert!(idle.conditions.losses.contains(&Loss::LateEvents));
        assert!(fault.starts_with(&idle.faults[0].kind));
        assert!(outputs(&job).iter().any(|it| (450 * MS..600 * MS).contains(&it.at)), "{fault}");

        let patient = record(&text(TUMBLING, &partitioned("500ms", &outage)));
        assert_eq!((patient.status, miscounted(&patient)), (Status::Held, (0, 0)), "{fault}");
    }
}

#[test]
fn each_of_two_overlapping_outages_has_its_recovery() {
    let outages = "{ pause = { node = 'in/1' }, at = '310ms', for = '300ms' },
        { pause = { node = 'in/1' }, at = '600ms', for = '100ms' }";
    let record = record(&text(TUMBLING, &partitioned("50ms", outages)));
    assert!(record.faults.iter().all(|fault| fault.recovery.is_some()), "{:?}", record.faults);
}

#[test]
fn two_overlapping_outages_take_as_long_to_recover_from_as_one_of_their_joint_length() {
    let pause = |at: u32, length: u32| {
        format!("{{ pause = {{ node = 'in/1' }}, at = '{at}ms', for = '{length}ms' }}")
    };
    let time = |pauses: &[(u32, u32)]| {
        let faults = Vec::from_iter(pauses.iter().map(|(at, length)| pause(*at, *length)));
        record(&text(TUMBLING, &partitioned("50ms", &faults.join(", ")))).recovery_time()
    };
    let whole = time(&[(301, 524)]);
    assert!(whole.at_least_ns() > Some(500 * MS), "{whole:?}");
    assert_eq!(time(&[(301, 330), (625, 200)]), whole);
    assert_eq!(time(&[(301, 330), (420, 2), (625, 200)]), whole);
}

#[test]
fn nothing_is_late_if_all_partitions_are_down() {
    let outage = "{ pause = { node = ['in/0', 'in/1'] }, at = '310ms', for = '330ms' }";
    let record = record(&text(TUMBLING, &partitioned("50ms", outage)));
    assert_eq!((record.status, miscounted(&record)), (Status::Held, (0, 0)));
}

#[test]
fn an_outage_whose_late_events_cannot_be_planned_does_not_hold() {
    for fault in [
        "pause = { node = 'in/1' }, at = { point = 'checkpoint-cut', node = 'op', nth = 5 }",
        "slow-link = { from = 'in/1', to = 'op', by = '300ms' }, at = '310ms'",
        "message-loss = { from = 'in/1', to = 'op', probability = '99%' }, at = '310ms'",
    ] {
        let outage = format!("{{ {fault}, for = '330ms' }}");
        let idle = record(&text(TUMBLING, &partitioned("50ms", &outage)));
        assert_eq!(idle.status, Status::Inconclusive, "{fault}");
        assert!(idle.reasons[0].contains("source.idle_timeout"), "{:?}", idle.reasons);
        assert_eq!(record(&text(TUMBLING, &partitioned("500ms", &outage))).status, Status::Held);
    }
}

#[test]
fn the_wait_for_a_later_crash_does_not_count_for_a_light_loss_of_messages() {
    let faults = "
        { message-loss = { from = 'in/1', to = 'op', probability = '10%' }, at = '110ms', for = '250ms' },
        { process-crash = { node = 'op' }, at = '700ms', for = '300ms' }";
    let record = record(&text(TUMBLING, &partitioned("150ms", faults)));
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_stepped_fault_meets_the_short_time_in_which_it_makes_events_late() {
        let reorder = REORDER.replace("100ms", "20ms").replace("30%", "100%");
        let reorder =
            reorder.replace("'200ms', for = '400ms'", "{ stepped_from = '1s' }, for = '30ms'");
        let outage = "{ pause = { node = 'in/1' }, at = { stepped_from = '1s' }, for = '80ms' }";
        for keys in
            [format!("source.dedup = 'id'\nfault = [{reorder}]"), partitioned("20ms", outage)]
        {
            let job = text("kind = 'tumbling-window', window = '4s'", &keys).replace("800", "7000");
            let records = crate::support::campaign(&scenario(&job)).records;
            assert!(records.iter().any(|record| miscounted(record).0 > 0), "{keys}");
        }
    }
}
