//! Sources and sinks, where a job wins or loses its guarantee.

mod costs;
mod sinks;
mod sources;

use crate::support::{campaign, parse};
use aftermath_record::record::{Claimed, Guarantee, Record, Status};

const MS: u64 = 1_000_000;

fn records(text: &str) -> Vec<Record> {
    campaign(&parse(text, "ends.toml")).records
}

/// The only run of a scenario, which must hold.
#[track_caller]
fn held(text: &str) -> Record {
    let [record] = records(&format!("seeds = '0..1'\n{text}")).try_into().expect("one run");
    assert_eq!(record.status, Status::Held, "{:?} {:?}", record.reasons, record.claimed);
    record
}

#[track_caller]
fn claim(record: &Record) -> Guarantee {
    let Claimed::Guarantee(claim) = record.claimed else { panic!("{:?}", record.claimed) };
    claim
}

fn counted_twice(record: &Record) -> u64 {
    record.counts.inputs.map_or(0, |inputs| inputs.repeated)
}

#[test]
#[ignore = "gate"]
fn no_setting_of_the_ends_breaks_a_claim() {
    let mut scenario = crate::support::load("tests/strategies/ends/swarm.toml");
    scenario.seeds = crate::support::effort::seed_range(100);
    let all = crate::support::campaign(&scenario).records;
    let broken = all.iter().find(|record| record.status == Status::Broken);
    assert!(broken.is_none(), "{:?}", broken.map(|record| (&record.replay, &record.reasons)));
    assert!(2 * all.iter().filter(|record| record.status == Status::Held).count() > all.len());
}

/// docs/flink-accuracy.md compares these numbers with those of real Kafka.
#[test]
#[ignore = "gate"]
fn a_broker_that_is_cut_off_beyond_the_timeout_loses_one_transaction() {
    let all = campaign(&crate::support::load("tests/strategies/ends/kafka-outage.toml")).records;
    let lost = |case: &str| {
        let of_case = all.iter().filter(|record| record.run.case == case);
        std::collections::BTreeSet::from_iter(of_case.map(|record| record.counts.lost))
    };
    // An interval of 2 s, which the slow link prolongs by 1.8 s if it delays only the later barrier.
    assert_eq!(lost("beyond"), [40, 76].into());
    assert_eq!(lost("within"), [0].into());
}
