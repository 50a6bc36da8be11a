//! Two strategies on neighbouring operators: every pair keeps the claims that cover its failures.

use crate::support::{SMALL, assert_passed, campaign, load, parse};
use aftermath_record::record::Status;
use aftermath_systems::strategies::{ALL, DEFAULT};
use std::collections::BTreeSet;

/// The pairs that mixed.toml lacks, on a shorter stream.
#[test]
fn the_other_strategies_recover_exactly_beside_every_neighbour() {
    let names = Vec::from_iter(ALL.iter().map(|entry| entry.name));
    let mut text = format!("strategies = [\"amnesia\"]\nseeds = \"0..2\"\n{SMALL}")
        .replace("protect = [\"count\"]\n", "");
    for node in ["count", "format"] {
        text += &format!(
            "[[case]]\nname = '{node}'\n\
             matrix = {{ 'mixture.count' = {names:?}, 'mixture.format' = {names:?} }}\n\
             fault = [{{ machine-loss.node = '{node}', at.between = ['120ms', '170ms'] }}]\n"
        );
    }
    let mut scenario = parse(&text, "scenarios/pairs.toml");
    scenario.cases.retain(|case| {
        let is_default = |name| DEFAULT.iter().any(|entry| entry.name == name);
        !["count", "format"]
            .iter()
            .all(|operator| is_default(case.config.strategy_of(operator).0.name))
    });
    assert_eq!(scenario.cases.len(), 2 * (ALL.len().pow(2) - DEFAULT.len().pow(2)));
    let records = campaign(&scenario).records;
    assert_eq!(records.len(), 2 * scenario.cases.len());
    for record in records {
        assert_eq!(record.status, Status::Held, "{}: {:?}", record.replay, record.reasons);
        let failed = record.run.case.split(',').next().expect("the name of the case");
        let is_amnesia = record.run.case.contains(&format!("mixture.{failed}=amnesia"));
        let harm = record.counts.lost + record.counts.duplicates + record.counts.wrong;
        assert_eq!(harm > 0, is_amnesia, "{}: {:?}", record.replay, record.counts);
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn all_ordered_pairs_keep_their_claims_and_most_runs_are_covered() {
        let scenario = load("scenarios/mixed.toml");
        let pair = |case: &aftermath_scenario::config::Case| {
            let strategy = |operator| case.config.strategy_of(operator).0.name;
            (strategy("clean"), strategy("delays"))
        };
        let pairs: BTreeSet<_> = scenario.cases.iter().map(pair).collect();
        assert_eq!(pairs.len(), DEFAULT.len() * DEFAULT.len());
        let outcome = campaign(&scenario);
        assert_passed(&outcome.cases);
        assert_eq!(outcome.records.len(), 4 * pairs.len() * scenario.seeds.clone().count());
        for record in &outcome.records {
            let covered = record.status == Status::Held || record.status == Status::NotCovered;
            assert!(covered, "{}: {:?}", record.replay, record.reasons);
        }
        let held = outcome.records.iter().filter(|record| record.status == Status::Held).count();
        assert!(held >= outcome.records.len() * 9 / 10, "{held} of {} held", outcome.records.len());
    }
}
