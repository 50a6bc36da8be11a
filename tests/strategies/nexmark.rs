//! Four queries of NEXMark: the stream of a seed, the answers computed from it, and the effect of a
//! lost machine on each.

use crate::support::effort::seed_range;
use crate::support::{campaign, case, judge, judge_logs, load, plan, reference_of, run_one};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{Case, Expect};
use aftermath_streams::world::run::RunLog;
use aftermath_systems::nexmark::{Event, STATES};
use aftermath_systems::operator::mix;
use aftermath_systems::protocol::{Field, Nanos, Payload, SECOND};
use std::collections::BTreeMap;

const PATH: &str = "scenarios/nexmark.toml";
const Q1: &str = "q1: currency conversion";
const Q3: &str = "q3: local item suggestion";
const Q8: &str = "q8: monitor new users";
const Q12: &str = "q12: bids by the clock";

#[test]
fn the_streams_of_two_seeds_have_not_changed() {
    let scenario = load(PATH);
    let config = &case(&scenario, Q1, "amnesia").config;
    let hash = |seed| {
        let inputs = &plan(config, seed, 0).systems.workload.inputs;
        let text = inputs[..1_000].iter().map(|input| format!("{:?}\n", input.payload));
        text.flat_map(String::into_bytes).fold(0, |hash, byte| mix(hash, byte.into()))
    };
    let label = "the generator makes other streams: has its version changed?";
    assert_eq!([hash(0), hash(1)], STREAMS, "{label}");
}

const STREAMS: [u64; 2] = [14_455_227_679_509_417_194, 11_687_713_278_755_648_213];

#[test]
#[ignore = "gate"]
fn a_reference_that_differs_from_the_direct_answer_is_reported() {
    let scenario = load(PATH);
    for name in [Q1, Q3, Q8, Q12] {
        // The expectations of the scenario are for runs with a fault, and these have none.
        let case = Case { expect: Expect::default(), ..case(&scenario, name, "amnesia").clone() };
        let run = reference_of(&case.config, 1, false);
        let status = |run: &RunLog, reference: &RunLog| {
            let record = judge_logs(&scenario, &case, 1, run, reference);
            (record.status, record.witnesses.iter().any(|w| w.checker.name() == "reference"))
        };
        let mut reference = reference_of(&case.config, 1, false);
        assert!(reference.deliveries.len() > 10, "{name}: {} answers", reference.deliveries.len());
        assert_eq!(status(&run, &reference), (Status::Held, false), "{name}");
        reference.deliveries.remove(7);
        assert_eq!(status(&run, &reference), (Status::Broken, true), "{name}");
    }
}

/// The records of two seeds.
fn records() -> Vec<Record> {
    let mut scenario = load(PATH);
    scenario.seeds = 0..2;
    campaign(&scenario).records
}

#[test]
#[ignore = "gate"]
fn only_amnesia_loses_answers_of_queries_without_a_clock() {
    let mut lost: BTreeMap<String, u64> = BTreeMap::new();
    for record in records().iter().filter(|record| record.run.case != Q12) {
        let label = format!("{}, {}", record.run.case, record.run.strategy);
        let counts = record.counts;
        assert_eq!(record.status, Status::Held, "{label}: {:?}", record.reasons);
        assert_eq!((counts.duplicates, counts.wrong, counts.unexpected), (0, 0, 0), "{label}");
        if record.run.strategy == "amnesia" {
            *lost.entry(record.run.case.clone()).or_default() += counts.lost;
        } else {
            assert_eq!(counts.lost, 0, "{label}");
        }
        let grows = record.run.case == Q3 && record.run.strategy == "upstream-backup";
        assert_eq!(record.observed.memory_bounded, Some(!grows), "{label}");
    }
    assert!(lost.len() == 3 && lost.values().all(|lost| *lost > 0), "{lost:?}");
}

/// For each answer of q3: when the first of its two events comes, and when the join can answer, ns.
/// The join orders its two streams, so the later event waits for the next one of the other stream.
fn spans_of_q3(case: &Case, seed: u64) -> Vec<(Nanos, Nanos)> {
    let mut people = BTreeMap::new();
    let mut auctions = Vec::new();
    for input in &plan(&case.config, seed, 0).systems.workload.inputs {
        match Event::read(&input.payload) {
            Some(Event::Person { id, state, .. })
                if ["or", "id", "ca"].contains(&STATES[state.0 as usize]) =>
            {
                people.insert(id, input.scheduled);
            }
            Some(Event::Auction { seller, category: 10, .. }) => {
                auctions.push((seller, input.scheduled));
            }
            _ => {}
        }
    }
    let registrations: Vec<Nanos> = people.values().copied().collect();
    let openings: Vec<Nanos> = auctions.iter().map(|(_, opened_ns)| *opened_ns).collect();
    let next_after = |times: &[Nanos], at_ns: Nanos| {
        times.iter().copied().filter(|time| *time > at_ns).min().unwrap_or(Nanos::MAX)
    };
    let span = |(seller, opened_ns): (u32, Nanos)| {
        let registered_ns = *people.get(&seller)?;
        Some(if registered_ns < opened_ns {
            (registered_ns, next_after(&registrations, opened_ns))
        } else {
            (opened_ns, next_after(&openings, registered_ns))
        })
    };
    auctions.into_iter().filter_map(span).collect()
}

#[test]
#[ignore = "gate"]
fn amnesia_loses_the_answers_of_q3_whose_events_span_the_outage() {
    let scenario = load(PATH);
    let case = case(&scenario, Q3, "amnesia");
    // An event takes less than this from the source to the join, and the standby less than 0.5 s
    // to take over.
    let travel_ns = SECOND / 20;
    for seed in seed_range(4) {
        let record = judge(&scenario, case, seed);
        let crash_ns = record.faults[0].at_ns;
        let spans = spans_of_q3(case, seed);
        let spanning = |first_before_ns: Nanos, last_after_ns: Nanos| {
            let is_around =
                |span: &&(Nanos, Nanos)| span.0 < first_before_ns && span.1 > last_after_ns;
            spans.iter().filter(is_around).count() as u64
        };
        let least = spanning(crash_ns - travel_ns, crash_ns);
        let most = spanning(crash_ns + SECOND / 2, crash_ns - travel_ns);
        let lost = record.counts.lost;
        assert!((least..=most).contains(&lost), "seed {seed}: {lost} is not in {least}..={most}");
    }
}

/// Adds up the counts of each bidder over all windows. Returns how many bids are counted too often,
/// and how many are missing.
fn over_and_under(strategy: &str, seed: u64) -> (i64, i64) {
    let scenario = load(PATH);
    let log = run_one(&case(&scenario, Q12, strategy).config, seed, false);
    let mut balance: BTreeMap<u32, i64> = BTreeMap::new();
    for input in &log.plan.systems.workload.inputs {
        if let Some(Event::Bid { bidder, .. }) = Event::read(&input.payload) {
            *balance.entry(bidder).or_default() -= 1;
        }
    }
    for delivery in &log.deliveries {
        let Payload::Record(fields) = &delivery.payload else { panic!("{delivery:?}") };
        let [Field::Integer(_), Field::Integer(count)] = fields[..] else { panic!("{delivery:?}") };
        *balance.entry(delivery.semantic.key).or_default() += count;
    }
    let over = balance.values().filter(|difference| **difference > 0).sum();
    let under = -balance.values().filter(|difference| **difference < 0).sum::<i64>();
    (over, under)
}

#[test]
#[ignore = "gate"]
fn a_rollback_loses_no_bid_but_counts_some_in_two_windows() {
    for seed in [0, 1] {
        assert_eq!(
            over_and_under("active-standby", seed),
            (0, 0),
            "both replicas count each bid once"
        );
        let (over, under) = over_and_under("amnesia", seed);
        assert!(over == 0 && under > 0, "amnesia: {over} over, {under} under");
    }
    for strategy in ["passive-standby", "upstream-backup", "checkpoint-rollback"] {
        // Under seed 0 no window ends between the restored state and the crash, so no bid is
        // counted twice.
        assert_eq!(over_and_under(strategy, 0), (0, 0), "{strategy}");
        let (over, under) = over_and_under(strategy, 1);
        assert!(over > 0 && under == 0, "{strategy}: {over} over, {under} under");
    }
}
