use super::*;
use crate::config::Case;
use aftermath_systems::protocol::MILLISECOND;
use std::collections::BTreeSet;

fn of_seed(case: &Case, seed: u64) -> Case {
    let Some(draws) = &case.draws else { return case.clone() };
    let (config, drawn) = draws.of_seed(seed, &|_| true);
    Case { config, drawn: Some(drawn), ..case.clone() }
}

/// What the seeds 0 to 49 draw for the first case.
fn drawn(text: &str) -> Vec<String> {
    let scenario = good(minimal(text));
    let drawn = |seed| of_seed(&scenario.cases[0], seed).drawn.clone().expect("settings are drawn");
    (0..50).map(drawn).collect()
}

#[test]
fn each_value_of_a_drawn_setting_is_taken_by_some_seed() {
    let all = drawn(
        "[draw]\n\"timing.misses\" = [2, 3]\n\"protection.dedup\" = [\"receiver\", \"off\"]\n",
    );
    let different: BTreeSet<&String> = all.iter().collect();
    assert_eq!(different.len(), 4, "{different:?}");
    assert!(different.contains(
        &"[draw]\n\"timing.misses\" = [2]\n\"protection.dedup\" = [\"off\"]\n".to_string()
    ));
}

#[test]
fn one_drawn_setting_more_changes_no_other() {
    let one = drawn("[draw]\n\"timing.misses\" = [2, 3, 4]\n");
    let two = drawn(
        "[draw]\n\"timing.misses\" = [2, 3, 4]\n\"protection.dedup\" = [\"receiver\", \"off\"]\n",
    );
    for (one, two) in one.iter().zip(&two) {
        assert!(two.starts_with(one), "{one}{two}");
    }
}

#[test]
fn drawn_settings_pasted_into_the_scenario_are_the_same_configuration() {
    let draw = "[draw]\n\"input.generated\" = [{ tuples = 10, keys = 1 }, { tuples = 20, keys = 5 }]\n\
                \"timing.interval\" = [\"250ms\", \"500ms\"]\n";
    let scenario = good(minimal(draw));
    for (seed, table) in drawn(draw).iter().enumerate() {
        let pasted = good(minimal(table));
        let config =
            |scenario: &Scenario| format!("{:?}", of_seed(&scenario.cases[0], seed as u64).config);
        assert_eq!(config(&scenario), config(&pasted), "{table}");
    }
}

#[test]
fn a_case_draws_more_and_what_it_sets_is_not_drawn() {
    let scenario = good(minimal(
        "[draw]\n\"timing.misses\" = [2, 3]\n\
         [[case]]\nname = \"set\"\nstrategies = [\"amnesia\"]\nset = { \"timing.misses\" = 5 }\n\
         [[case]]\nname = \"more\"\nstrategies = [\"amnesia\"]\n\
         draw = { \"protection.dedup\" = [\"off\", \"receiver\"] }\n",
    ));
    let [set, more] = &scenario.cases[..] else { panic!("two cases are expected") };
    assert!(set.draws.is_none());
    assert_eq!(of_seed(set, 7).config.cluster.timing.misses, 5);
    let lines = more.draws.as_ref().expect("it draws").lines();
    assert_eq!(
        lines,
        ["\"timing.misses\" = [2, 3]", "\"protection.dedup\" = [\"off\", \"receiver\"]"]
    );
}

#[test]
fn a_combination_that_the_reader_refuses_is_drawn_again() {
    let scenario = good(minimal(
        "[draw]\n\"network.tick\" = [\"1ms\", \"2ms\"]\n\"network.latency\" = [\"2ms\", \"1ms\"]\n",
    ));
    let drawn = |seed| {
        let case = of_seed(&scenario.cases[0], seed);
        let network = &case.config.cluster.network;
        (network.tick.ns() / MILLISECOND, network.latency.ns() / MILLISECOND)
    };
    let all: BTreeSet<_> = (0..50).map(drawn).collect();
    assert_eq!(all, BTreeSet::from([(1, 1), (1, 2), (2, 2)]));
}

#[test]
fn a_wrong_value_is_told_with_its_place_when_the_file_is_read() {
    let text = wrong(
        minimal(
            "[draw]\n\"timing.misses\" = [3, 0]\n\"protection.dedup\" = \"off\"\n\"timing.beat\" = [1]\n",
        ),
        &["test.toml:8:23", "needs an array of values", "timing.beat"],
    );
    assert!(text.contains("timing.misses"), "{text}");
}

/// Seeds that differ only in the options of another strategy share a configuration. In a mixture,
/// whether it is written or drawn, those options count.
#[test]
fn each_seed_has_the_configuration_that_its_drawn_values_give_in_a_file() {
    let options = "\"timing.misses\" = [2, 3]\n\
                   \"strategy.passive-standby.store_at\" = [\"secondary\", \"primary\"]\n";
    let plain = format!("[draw]\n{options}");
    let mixed = format!("[mixture]\ncount = \"passive-standby\"\n[draw]\n{options}");
    let may_mix = format!("[draw]\nmixture = [{{}}, {{ count = \"passive-standby\" }}]\n{options}");
    let file = |tables: &str| {
        let strategies = "strategies = [\"active-standby\", \"passive-standby\"]";
        good(read(&format!("{strategies}\n{MINIMAL}{tables}")))
    };
    for tables in [plain, mixed, may_mix] {
        let scenario = file(&tables);
        let (fixed, _) = tables.split_once("[draw]").expect("settings are drawn");
        for (number, case) in scenario.cases.iter().enumerate() {
            for seed in 0..16 {
                let own = of_seed(case, seed);
                let pasted = file(&format!("{fixed}{}", own.drawn.expect("settings are drawn")));
                let expected = &pasted.cases[number].config;
                assert_eq!(own.config.all_given(), expected.all_given(), "{tables}, seed {seed}");
                assert_eq!(own.config.cluster.timing.misses, expected.cluster.timing.misses);
            }
        }
    }
}
