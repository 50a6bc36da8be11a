//! A sample gives each instance the load that it has in the whole job, so it does not inflate times.

use super::{SECOND, assert_within, held, value};
use crate::support::effort::{Effort, quick_and_gate};
use crate::support::{parse, plan};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Record;
use aftermath_systems::rescale::partition;
use aftermath_terminal::caveats;
use std::collections::BTreeSet;

/// The inputs of all jobs, per second.
const RATE: u64 = 100_000;

/// A job in which the operator `slow` decides the recovery.
struct Shape {
    name: &'static str,
    /// The keys of `[pipeline]`, with an operator `slow`.
    pipeline: &'static str,
    /// Further keys of `input.generated`.
    input: &'static str,
    /// The tuples per second of the busiest instance of `slow`.
    busiest_rate: u64,
    /// The outputs per second of all instances.
    output_rate: u64,
    /// For how long the other instances still deliver after the loss: until it is detected after
    /// 10 s, or until an operator behind them waits for the barrier that is due after 5 s.
    others_deliver_s: u64,
}

const COUNT: Shape = Shape {
    name: "16 counts",
    pipeline: "parallelism.slow = 16
        operators.in = { kind = 'source' }
        operators.slow = { kind = 'count', from = 'in' }",
    input: "",
    busiest_rate: RATE / 16,
    output_rate: RATE,
    others_deliver_s: 10,
};

const SHAPES: [Shape; 5] = [
    COUNT,
    Shape {
        name: "the partitions of a source, and then a shuffle",
        pipeline: "parallelism = { in = 12, slow = 12, sum = 5 }
            operators.in = { kind = 'source' }
            operators.slow = { kind = 'map', from = 'in', partition = 'forward' }
            operators.sum = { kind = 'sum', from = 'slow' }
            operators.out.from = 'sum'",
        input: "",
        busiest_rate: RATE / 12,
        output_rate: RATE,
        others_deliver_s: 5,
    },
    Shape {
        name: "filters of values and of keys",
        pipeline: "parallelism.slow = 6
            operators.in = { kind = 'source' }
            operators.small = { kind = 'filter', from = 'in', below = 61 }
            operators.even = { kind = 'filter', from = 'small', keep = 'even-keys' }
            operators.slow = { kind = 'sum', from = 'even' }",
        input: "",
        busiest_rate: RATE * 3 / 10 / 6,
        output_rate: RATE * 3 / 10,
        others_deliver_s: 10,
    },
    Shape {
        name: "a hot key",
        pipeline: "parallelism.slow = 8
            operators.in = { kind = 'source' }
            operators.slow = { kind = 'count', from = 'in' }",
        input: ", hot = '20%'",
        busiest_rate: RATE / 5 + RATE * 4 / 5 / 8,
        output_rate: RATE,
        others_deliver_s: 10,
    },
    Shape {
        name: "a union of two uneven sources",
        pipeline: "parallelism = { a = 3, b = 2, slow = 7 }
            operators.a = { kind = 'source' }
            operators.b = { kind = 'source', rate_per_s = 10_000 }
            operators.slow = { kind = 'union', from = ['a', 'b'], partition = 'key' }",
        input: "",
        busiest_rate: RATE / 7,
        output_rate: RATE,
        others_deliver_s: 10,
    },
];

impl Shape {
    /// The machine is lost 55 s after a checkpoint, and the job restarts 30 s later.
    fn text(&self, load_percent: u64, scale: u64) -> String {
        let Shape { pipeline, input, .. } = self;
        let tuples = RATE * (200 + recovery_s(load_percent) * 5 / 4);
        let capacity = self.busiest_rate * 100 / load_percent;
        let last = if pipeline.contains("out.from") { "" } else { "operators.out.from = 'slow'" };
        format!(
            "input = {{ generated = {{ tuples = {tuples}, keys = 10_000_000{input} }}, rate_per_s = {RATE}, scale = {scale} }}
            timing = {{ heartbeat = '1s', misses = 10, redirect = '20s', interval = '60s', phases = {{ checkpoint = '0ms', heartbeat = '0ms' }} }}
            source.watermark_every = '1s'
            sink.reads = 'every-write'
            fault = [{{ machine-loss.node = 'slow', at = '115s' }}]
            [pipeline]
            capacity_per_s.slow = {capacity}
            {pipeline}
            {last}
            operators.out.kind = 'sink'"
        )
    }

    fn run(&self, load_percent: u64, scale: u64) -> Record {
        held("checkpoint-rollback", &self.text(load_percent, scale))
    }

    /// Compares a run with the calculation by hand.
    #[track_caller]
    fn assert_as_calculated(&self, record: &Record, load_percent: u64) {
        let what = format!("{} at {load_percent} %, {:?}", self.name, record.conditions.scale);
        let downtime = 30 * SECOND + 55 * SECOND * load_percent / 100;
        assert_within(5, value(record, Quantity::Stopped), downtime, &what);
        let recovery = recovery_s(load_percent) * SECOND;
        assert_within(5, value(record, Quantity::NormalAgain), recovery, &what);
        let others_rate = self.output_rate - self.busiest_rate;
        let duplicates = 55 * self.output_rate + self.others_deliver_s * others_rate;
        assert_within(5, value(record, Quantity::Duplicates), duplicates, &what);
        assert_eq!(record.conditions.time_error_ppm, None, "{what}");
    }
}

/// The restart takes 30 s, and the idle share of the processor works off a backlog of 85 s.
fn recovery_s(load_percent: u64) -> u64 {
    30 + 85 * load_percent / (100 - load_percent)
}

quick_and_gate!(samples_ten_times_apart_agree_with_each_other_and_with_the_calculation);
fn samples_ten_times_apart_agree_with_each_other_and_with_the_calculation(effort: Effort) {
    for shape in effort.pick(&SHAPES[..1], &SHAPES[..]) {
        for load in effort.pick(&[70][..], &[50, 70, 85][..]) {
            let coarse = shape.run(*load, 10_000);
            let fine = shape.run(*load, 1_000);
            shape.assert_as_calculated(&fine, *load);
            for quantity in [Quantity::Stopped, Quantity::NormalAgain, Quantity::Duplicates] {
                let what = format!("{} at {load} %, {}", shape.name, quantity.name());
                assert_within(10, value(&coarse, quantity), value(&fine, quantity), &what);
            }
        }
    }
}

#[test]
fn sixteen_counts_at_80_percent_recover_in_370_s() {
    let text = COUNT.text(80, 2_000).replace("keys = 10_000_000", "keys = 1_000_000");
    COUNT.assert_as_calculated(&held("checkpoint-rollback", &text), 80);
}

/// The keys of the sample of a job, in the order of their tuples.
fn sampled_keys(text: &str) -> Vec<u32> {
    let scenario = parse(&format!("strategies = ['checkpoint-rollback']\n{text}"), "sample.toml");
    let plan = plan(&scenario.cases[0].config, 0, 0);
    plan.systems.workload.tuples().filter_map(|input| input.payload.key(0)).collect()
}

#[test]
fn the_keys_of_an_instance_are_still_drawn_at_random() {
    // Of 1,000 keys, 1,000 random tuples have 1 - 1/e, and their 499,500 pairs match once in 1,000.
    let keys = sampled_keys(&COUNT.text(85, 10_000));
    let (windows, _) = keys.as_chunks::<1_000>();
    let mut different = 0;
    let mut matches = 0;
    for window in windows {
        different += window.iter().collect::<BTreeSet<_>>().len();
        for (index, key) in window.iter().enumerate() {
            matches += window[..index].iter().filter(|other| *other == key).count();
        }
    }
    assert_within(2, (different / windows.len()) as u64, 632, "different keys");
    assert_within(5, (matches / windows.len()) as u64, 500, "matches");
}

#[test]
fn key_groups_that_do_not_divide_evenly_keep_their_skew() {
    // Of three instances, the first two have two of the five groups each.
    let rescale = "parallelism.slow = 3
        rescale = { operator = 'slow', to = 5, groups = 5, at = '200s' }";
    let keys = sampled_keys(&COUNT.text(50, 10_000).replace("parallelism.slow = 16", rescale));
    for period in keys.as_chunks::<100>().0 {
        let of_third = period.iter().filter(|key| partition(**key, 5) == 4).count();
        assert!(of_third.abs_diff(20) <= 2, "{of_third}");
    }
}

#[test]
fn a_load_that_cannot_be_balanced_gets_its_error_stated() {
    // Each input finds 50,000 * 100 / 10,000,000 matches once the window of 100 s is full.
    let join = Shape {
        name: "behind a join",
        pipeline: "parallelism.slow = 4
            operators.a = { kind = 'source' }
            operators.b = { kind = 'source' }
            operators.join = { kind = 'join', from = ['a', 'b'], window = '100s' }
            operators.slow = { kind = 'count', from = 'join' }",
        input: "",
        busiest_rate: RATE / 2 / 4,
        output_rate: RATE / 2,
        others_deliver_s: 10,
    };
    let text = join.text(70, 5_000).replace("at = '115s'", "at = '175s'");
    let record = held("checkpoint-rollback", &text);
    let error = record.conditions.time_error_ppm.expect("the matches are random");
    let recovery = value(&record, Quantity::NormalAgain);
    let is_within_error =
        recovery.abs_diff(recovery_s(70) * SECOND) <= recovery / 1_000_000 * error;
    assert!(is_within_error && error < 1_000_000, "{recovery}, {error}");
    let said = caveats::of_run(&record.conditions).join("\n");
    assert!(said.contains("times may be off by up to"), "{said}");
}

#[test]
fn a_short_outage_in_a_coarse_sample_gets_its_error_stated() {
    // Each instance has a tuple every 1.6 s, and the standby takes over within about 3 s.
    let text = COUNT.text(50, 10_000).replace("misses = 10, redirect = '20s'", "misses = 3");
    let error = held("active-standby", &text).conditions.time_error_ppm;
    assert!(error.is_some_and(|ppm| ppm > 300_000), "{error:?}");
}

#[test]
fn a_join_of_a_source_with_itself_keeps_its_matches_in_a_short_window() {
    // The window holds the 7 tuples before each of 10,000. One pair in 400 has the same key, and
    // half of those are on different sides.
    let text =
        "input = { generated = { tuples = 100_000, keys = 4_000 }, rate_per_s = 1_000, scale = 10 }
        timing = { heartbeat = '1s', interval = '10s' }
        source.watermark_every = '1s'
        [pipeline]
        parallelism.join = 16
        operators.in = { kind = 'source' }
        operators.even = { kind = 'filter', from = 'in', keep = 'even-values' }
        operators.odd = { kind = 'filter', from = 'in', keep = 'odd-values' }
        operators.join = { kind = 'join', from = ['even', 'odd'], window = '80ms' }
        operators.out = { kind = 'sink', from = 'join' }";
    assert_within(25, held("amnesia", text).counts.expected, 875, "matches");
}
