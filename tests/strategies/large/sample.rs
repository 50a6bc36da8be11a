//! A sample of the keys stands for the whole job.

use super::{SECOND, held};
use crate::support::reader::{read, wrong};
use crate::support::{judge, parse, text_of};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Record;
use aftermath_scenario::Heading;
use std::path::Path;

#[track_caller]
fn assert_within_5_percent(quantities: &[Quantity], one: &Record, other: &Record) {
    for quantity in quantities {
        let [one, other] = [one, other].map(|it| quantity.read(it).and_then(|it| it.exact()));
        let (Some(one), Some(other)) = (one, other) else { panic!("no {}", quantity.name()) };
        assert!(one > 0 && one.abs_diff(other) * 20 <= one, "{}: {one}, {other}", quantity.name());
    }
}

fn job(scale: u64) -> String {
    format!(
        "input = {{ generated = {{ tuples = 20_000, keys = 5_000 }}, rate_per_s = 200, scale = {scale} }}
        timing = {{ heartbeat = '1s', interval = '20s' }}
        storage = {{ bandwidth_bytes_per_s = '100kB', restore_bytes_per_s = '50kB' }}
        network.credits = 10_000
        strategy.copy_time = '100us'
        sink.reads = 'every-write'
        pipeline = {{ name = 'keyed-count', capacity_per_s.count = 600 }}
        fault = [{{ machine-loss.node = 'count', at = '50s' }}]\n"
    )
}

#[test]
fn a_tenth_of_the_keys_has_the_times_counts_and_bytes_of_all() {
    let [whole, tenth] = [1, 10].map(|scale| held("checkpoint-rollback", &job(scale)));
    use Quantity::{Cpu, Duplicates, Expected, NormalAgain, RetainedMax, SavedBytes, Stopped};
    let quantities = [Stopped, NormalAgain, Expected, Duplicates, SavedBytes, Cpu, RetainedMax];
    assert_within_5_percent(&quantities, &whole, &tenth);
    assert_eq!((whole.conditions.scale, tenth.conditions.scale), (None, Some(10)));
    assert!(tenth.handlers * 5 < whole.handlers);
}

#[test]
fn a_sample_is_written_as_the_whole_job() {
    let scenario = parse(&format!("strategies = ['checkpoint-rollback']\n{}", job(10)), "t.toml");
    let case = &scenario.cases[0];
    let heading =
        Heading { about: "", seeds: 0..1, expect: &case.expect, directory: Path::new("") };
    let text = aftermath_scenario::write(&heading, &case.config);
    for part in ["tuples = 20000", "keys = 5000", "rate_per_s = 200\n", "credits = 10000"] {
        assert!(text.contains(part), "{text}");
    }
    let again = parse(&text, "t.toml");
    assert_eq!(judge(&again, &again.cases[0], 0).trace_hash, judge(&scenario, case, 0).trace_hash);
}

#[test]
fn a_sample_that_is_too_large_or_too_small_is_rejected() {
    let changed = |scale, from: &str, to: &str| read(&job(scale).replace(from, to));
    wrong(changed(1, "20_000", "90_000_000"), &["from 1 to 5000000", "write scale = 1000"]);
    wrong(read(&job(500)), &["at least 25 of the 5000 keys", "scale = 200 or less"]);
    wrong(changed(100, "10_000", "100"), &["at least 2 of the 100 credits", "scale = 50 or less"]);
    let hot = job(10).replace("keys = 5_000", "keys = 5_000, hot = '10%'");
    wrong(read(&hot.replace("'keyed-count', capacity_per_s.count = 600", "'join'")), &["hot key"]);
    let nexmark = "pipeline.name = 'nexmark-q1'
        input = { nexmark.events = 1000, rate_per_s = 100, scale = 10 }";
    wrong(read(nexmark), &["only to the generated input"]);
}

/// A union of a fast source and one whose partitions have 10 tuples a second each.
fn uneven_sources(scale: u64, rest: &str) -> String {
    format!(
        "input = {{ generated = {{ tuples = 400_000, keys = 100_000 }}, rate_per_s = 2_000, scale = {scale} }}
        timing = {{ heartbeat = '2s', misses = 5, interval = '10s' }}
        fault = [{{ machine-loss.node = 'c', at = '100s' }}]
        {rest}
        [pipeline]
        parallelism = {{ a = 2, b = 4 }}
        [pipeline.operators]
        a = {{ kind = 'source' }}
        b = {{ kind = 'source', rate_per_s = 40 }}
        u = {{ kind = 'union', from = ['a', 'b'] }}
        c = {{ kind = 'count', from = 'u' }}
        out = {{ kind = 'sink', from = 'c' }}\n"
    )
}

#[test]
fn partitions_without_sampled_tuples_do_not_stop_event_time() {
    let job = uneven_sources(1_000, "source.watermark_every = '1s'");
    let record = held("checkpoint-rollback", &job);
    assert!(record.overhead.lag_max_ns < 2 * SECOND, "{}", record.overhead.lag_max_ns);
    let downtime = record.stopped_ns().expect("the failure is detected after 8 to 10 s");
    assert!((7 * SECOND..11 * SECOND).contains(&downtime), "{downtime}");
    wrong(read(&uneven_sources(1_000, "")), &["`u` would wait too long", "watermark_every"]);
}

#[test]
fn watermarks_are_not_scaled() {
    let [rare, frequent] = ["1s", "200ms"].map(|every| {
        let rest = format!("source.watermark_every = '{every}'\nnetwork.credits = 100_000");
        held("checkpoint-rollback", &uneven_sources(200, &rest))
    });
    let [rare, frequent] = [&rare, &frequent].map(|record| {
        let queue = record.back_pressure.expect("there are credits").queue;
        [record.overhead.retained_max, record.overhead.traffic["state"].bytes, queue]
    });
    for (rare, frequent) in rare.into_iter().zip(frequent) {
        assert!(frequent * 10 <= rare * 12, "{rare}, {frequent}");
    }
}

#[test]
fn no_new_output_comes_before_the_replay_of_all_partitions() {
    // 30 s of input are replayed at twice its rate, after a detection of 2 to 3 s.
    for seed in 0..4 {
        let job = "strategies = ['checkpoint-rollback']
            input = { generated = { tuples = 200_000, keys = 400_000 }, rate_per_s = 1_000, scale = 500 }
            timing = { heartbeat = '1s', interval = '1m', phases.checkpoint = '59999ms' }
            fault = [{ machine-loss.node = 'sum', at = '90s' }]
            [pipeline]
            parallelism.cards = 16
            capacity_per_s.sum = 2_000
            [pipeline.operators]
            cards = { kind = 'source' }
            sum = { kind = 'sum', from = 'cards' }
            out = { kind = 'sink', from = 'sum' }";
        let scenario = parse(job, "replay.toml");
        let downtime = judge(&scenario, &scenario.cases[0], seed).stopped_ns();
        assert!(
            downtime.is_some_and(|ns| (15 * SECOND..20 * SECOND).contains(&ns)),
            "{downtime:?}"
        );
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn two_samples_of_the_clickstream_agree() {
        let text = text_of("scenarios/clickstream.toml");
        assert!(text.lines().count() <= 45);
        let [small, large] =
            [text.clone(), text.replace("scale = 1_000", "scale = 100")].map(|text| {
                let scenario = parse(&text, "scenarios/clickstream.toml");
                judge(&scenario, &scenario.cases[1], 0)
            });
        assert_eq!((small.conditions.scale, large.conditions.scale), (Some(1_000), Some(100)));
        use Quantity::{BytesPerHopPpm, Expected, NormalAgain, SavedBytes, Stopped};
        let quantities = [Stopped, NormalAgain, Expected, SavedBytes, BytesPerHopPpm];
        assert_within_5_percent(&quantities, &large, &small);
    }
}
