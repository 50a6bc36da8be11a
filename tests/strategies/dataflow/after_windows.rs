//! Operators read the results of windows, take new keys, and merge their channels where they must.

use crate::support::{campaign, parse, reference_of};
use aftermath_record::record::{Record, Status};
use aftermath_systems::protocol::Payload;

/// 100 inputs a second for 15 s, in two partitions, and their windows of a second in `total`.
fn job(operators: &str, last: &str, rest: &str) -> String {
    format!(
        "seeds = '0..1'
        source.watermark_every = '100ms'
        input = {{ generated = {{ tuples = 1500, keys = 20 }}, rate_per_s = 100 }}
        timing.phases.tuple = '0ms'
        {rest}
        [pipeline]
        parallelism = {{ events = 2, total = 2 }}
        [pipeline.operators]
        events = {{ kind = 'source' }}
        total = {{ kind = 'tumbling-window', from = 'events', window = '1s', result = 'count' }}
        out = {{ kind = 'sink', from = '{last}' }}
        {operators}"
    )
}

fn values(operators: &str, last: &str) -> Vec<i64> {
    let scenario = parse(&job(operators, last, ""), "windows.toml");
    let outputs = reference_of(&scenario.cases[0].config, 0, false).deliveries;
    outputs.iter().map(|output| &output.payload).filter_map(Payload::value).collect()
}

fn with_lost_window(strategy: &str, operators: &str, last: &str) -> Record {
    let rest = format!(
        "strategies = ['{strategy}']
        fault = [{{ machine-loss = {{ node = 'total' }}, at = '2500ms' }}]"
    );
    let record = campaign(&parse(&job(operators, last, &rest), "windows.toml")).records.remove(0);
    assert_eq!(record.status, Status::Held, "{last}: {:?}", record.reasons);
    record
}

const ROLLUP: &str = "all = { kind = 'rekey', from = 'total', keys = 1 }
    rollup = { kind = 'tumbling-window', from = 'all', window = '5s', result = 'sum' }";
const ALARM: &str = "alarm = { kind = 'filter', from = 'total', below = 4 }";
const BALANCE: &str = "balance = { kind = 'sum', from = 'total' }";

#[test]
fn a_result_belongs_to_the_window_in_which_its_own_ends() {
    assert_eq!(values(ROLLUP, "rollup"), [500, 500, 500]);
}

#[test]
fn a_session_that_ends_with_a_window_belongs_to_it() {
    // The session of the last input in each window ends with that window, as it does in Flink.
    let operators =
        "visit = { kind = 'session-window', from = 'events', gap = '10ms', result = 'count' }
        all = { kind = 'rekey', from = 'visit', keys = 1 }
        rollup = { kind = 'tumbling-window', from = 'all', window = '5s', result = 'sum' }
        other = { kind = 'sink', from = 'total' }";
    let text = job(operators, "rollup", "");
    let scenario = parse(&text, "windows.toml");
    let outputs = reference_of(&scenario.cases[0].config, 0, false).deliveries;
    let sums = outputs.iter().filter_map(|output| output.payload.value());
    assert_eq!(Vec::from_iter(sums.filter(|sum| *sum > 100)), [500, 500, 500]);
}

#[test]
fn a_rollback_is_exactly_once_behind_a_window() {
    for (operators, last) in [(ROLLUP, "rollup"), (ALARM, "alarm"), (BALANCE, "balance")] {
        let counts = with_lost_window("checkpoint-rollback", operators, last).counts;
        assert_eq!((counts.delivered, counts.wrong), (counts.expected, 0), "{last}");
    }
}

#[test]
fn the_account_follows_each_input_through_the_results_of_a_window() {
    let missing = |operators, last| {
        let inputs = with_lost_window("amnesia", operators, last).counts.inputs.unwrap();
        assert_eq!((inputs.repeated, inputs.is_partial), (0, false), "{last}");
        inputs.missing
    };
    let of_window = missing("", "total");
    assert!(of_window > 20, "{of_window}");
    for (operators, last) in [(ROLLUP, "rollup"), (ALARM, "alarm"), (BALANCE, "balance")] {
        assert_eq!(missing(operators, last), of_window, "{last}");
    }
}

#[test]
fn an_operator_merges_its_channels_if_a_later_one_needs_them_in_order() {
    let text = "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        source.watermark_every = '100ms'
        input = { generated = { tuples = 1500, keys = 20 }, rate_per_s = 100 }
        fault = [
            { slow-link = { from = 'events/1', to = 'parse', by = '300ms' }, at = '1s' },
            { machine-loss = { node = 'total' }, at = '5s' },
        ]
        pipeline.parallelism = { events = 2, total = 2 }
        pipeline.operators.events = { kind = 'source' }
        pipeline.operators.parse = { kind = 'map', from = 'events' }
        pipeline.operators.total = { kind = 'tumbling-window', from = 'parse', window = '1s' }
        pipeline.operators.out = { kind = 'sink', from = 'total' }";
    let scenario = parse(text, "parse.toml");
    let merging = scenario.cases[0].config.graph.operators.iter().filter(|spec| spec.merges);
    assert_eq!(Vec::from_iter(merging.map(|spec| spec.name)), ["parse"]);
    let record = campaign(&scenario).records.remove(0);
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    assert_eq!((record.counts.delivered, record.counts.wrong), (record.counts.expected, 0));
}
