//! The effect of each strategy on each class of operator, against theory.

use crate::support::{assert_passed, campaign, load};

/// Asserts that every case of the file compares some quantity and meets all its expectations.
fn all_as_expected(path: &str, cases_min: usize) {
    let scenario = load(path);
    assert!(scenario.cases.len() >= cases_min, "{} cases", scenario.cases.len());
    let outcome = campaign(&scenario);
    for case in &outcome.cases {
        let checks: Vec<_> = case.checks.iter().filter(|check| !check.held).collect();
        assert!(checks.is_empty(), "{}, {}: {checks:?}", case.case, case.strategy);
    }
    assert_passed(&outcome.cases);
    let compared = outcome.cases.iter().map(|case| case.checks.len()).sum::<usize>();
    assert!(compared >= cases_min, "{compared} comparisons");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn measurements_follow_the_relations_of_theory() {
        all_as_expected("scenarios/relations.toml", 1);
    }

    #[test]
    #[ignore = "wide"]
    fn every_strategy_affects_every_operator_class_as_theory_says() {
        all_as_expected("scenarios/semantics.toml", 5);
    }
}
