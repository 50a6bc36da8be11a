//! Inputs that come out of order. The tests read the sequence that a broker delivers from a job that
//! passes everything on, and work out from it what deduplication and windows must do.

mod dedup;
mod late_events;
mod recovery;
mod settings;

use crate::support::effort::seed_range;
use crate::support::{campaign, judge, load, parse, run_one};
use aftermath_judge::outputs::Delivery;
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::Scenario;

const MS: u64 = 1_000_000;

const REORDER: &str = "{ redelivery = { from = 'in', to = 'op', probability = '30%', \
    within = '100ms', first_fails = '50%' }, at = '200ms', for = '400ms' }";
const CRASH: &str = "{ machine-loss = { node = 'op' }, at = '400ms', for = '50ms' }";

/// A job of 1.6 s with one operator. `rest` has further keys, and the faults.
fn text(operator: &str, rest: &str) -> String {
    format!(
        "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        input = {{ every = '2ms', generated = {{ tuples = 800, keys = 6 }} }}
        timing = {{ heartbeat = '5ms', redirect = '3ms', interval = '40ms' }}
        storage.latency = '2ms'
        {rest}
        [pipeline.operators]
        in = {{ kind = 'source' }}
        out = {{ kind = 'sink', from = 'op' }}
        op = {{ from = 'in', {operator} }}"
    )
}

fn scenario(text: &str) -> Scenario {
    parse(text, "disorder.toml")
}

fn record(text: &str) -> Record {
    let scenario = scenario(text);
    judge(&scenario, &scenario.cases[0], 0)
}

fn outputs(text: &str) -> Vec<Delivery> {
    run_one(&scenario(text).cases[0].config, 0, false).deliveries
}

/// The inputs in the order in which they enter a job with these keys.
fn delivered(rest: &str) -> Vec<Delivery> {
    outputs(&text("kind = 'filter', below = 1000", &format!("sink.reads = 'every-write'\n{rest}")))
}

/// The inputs that are missing, and those that count twice.
fn miscounted(record: &Record) -> (u64, u64) {
    let inputs = record.counts.inputs.expect("the job has an account");
    (inputs.missing, inputs.repeated)
}

#[test]
fn every_claim_holds_under_random_settings() {
    let scenario =
        Scenario { seeds: seed_range(2), ..load("tests/strategies/disorder/swarm.toml") };
    let records = campaign(&scenario).records;
    assert!(!records.is_empty());
    for record in records {
        assert_eq!(record.status, Status::Held, "{}: {:?}", record.replay, record.reasons);
    }
}
