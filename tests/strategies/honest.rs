//! Honest strategies keep their claims under every seed. A second failure after a complete repair
//! has the same result as the first.

use crate::support::assert_passed;
use crate::support::effort::seed_range;
use crate::support::{campaign, every_strategy, parse, text_of};
use aftermath_record::record::{Guarantee, Record, Status, ValueClass};
use aftermath_runner::explore::campaign::Outcome;
use std::collections::{BTreeMap, BTreeSet};

const PATH: &str = "scenarios/honest.toml";

/// (case, strategy, seed).
type Key = (String, String, u64);

fn by_run(outcome: &Outcome) -> BTreeMap<Key, &Record> {
    let key = |r: &Record| (r.run.case.clone(), r.run.strategy.clone(), r.run.seed);
    outcome.records.iter().map(|record| (key(record), record)).collect()
}

/// The kinds of deviations in a run. Memory is left out, because short streams do not show its
/// growth.
fn class(observed: &Guarantee) -> (bool, bool, ValueClass, bool, bool) {
    let Guarantee { gap, duplicates, value, state_same, settles, .. } = *observed;
    (gap, duplicates, value, state_same, settles)
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn every_strategy_is_clean_and_a_second_failure_ends_as_the_first() {
        let mut scenario = parse(&(every_strategy() + &text_of(PATH)), PATH);
        scenario.seeds = seed_range(15);
        let both = campaign(&scenario);
        assert_passed(&both.cases);
        for record in &both.records {
            assert_ne!(record.status, Status::Broken, "{}: {:?}", record.replay, record.reasons);
        }
        let ran: BTreeSet<&str> =
            scenario.cases.iter().map(|case| case.config.strategy.name).collect();
        for entry in aftermath_core::Registry::built_in().iter() {
            assert!(ran.contains(entry.name), "{} does not take part", entry.name);
        }
        for result in &both.cases {
            let case = &result.case;
            let strategy = &result.strategy;
            let conclusive = |status: &str| result.runs.get(status).copied().unwrap_or(0);
            assert!(
                conclusive("held") > 0,
                "{case} is inconclusive for {strategy}: {:?}",
                result.runs
            );
            assert!(
                !result.runs.contains_key("inconclusive"),
                "{case}, {strategy}: {:?}",
                result.runs
            );
        }

        let mut first_only = scenario.clone();
        first_only.seeds.end = scenario.seeds.end.min(scenario.seeds.start + 15);
        first_only.cases.retain(|case| case.config.faults.len() == 2);
        assert!(first_only.cases.len() >= 12, "most cases have a second failure");
        for case in &mut first_only.cases {
            case.config.faults.truncate(1);
        }
        let first = campaign(&first_only);
        let both = by_run(&both);
        for (key, after_one) in by_run(&first) {
            let after_two = both[&key];
            assert_eq!(after_one.faults.len() + 1, after_two.faults.len(), "{key:?}");
            assert_eq!(after_one.claimed, after_two.claimed, "{key:?}");
            assert_eq!(class(&after_one.observed), class(&after_two.observed), "{key:?}");
        }
    }
}
