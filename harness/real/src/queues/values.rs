//! Separates values that a fault changed from values that differ in every run, such as timestamps.

use aftermath_core::hosts::Output;
use std::collections::{BTreeMap, BTreeSet};

/// The inputs for which `run` has a value that `reference` does not have.
pub fn differing(reference: &[Output], run: &[Output]) -> BTreeSet<u64> {
    let mut expected: BTreeMap<u64, BTreeSet<&str>> = BTreeMap::new();
    for output in reference {
        expected.entry(output.input).or_default().insert(&output.value);
    }
    let changed = run.iter().filter(|output| {
        expected.get(&output.input).is_some_and(|values| !values.contains(output.value.as_str()))
    });
    changed.map(|output| output.input).collect()
}

/// The inputs whose values differ in `run`, unless the reference runs before and after it agree.
/// In that order, even a coarse timestamp that differs in `run` differs between them.
pub fn unstable(before: &[Output], run: &[Output], after: &[Output]) -> BTreeSet<u64> {
    if differing(before, after).is_empty() { BTreeSet::new() } else { differing(before, run) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outputs(values: &str) -> Vec<Output> {
        let values = (0..).zip(values.chars().map(String::from));
        values.map(|(input, value)| Output { at: 0, input, what: String::new(), value }).collect()
    }

    #[test]
    fn values_are_compared_only_if_the_reference_runs_agree() {
        let before = outputs("abc");
        assert_eq!(unstable(&before, &outputs("axc"), &before), [].into());
        assert_eq!(unstable(&before, &outputs("axc"), &outputs("ayc")), [1].into());
        assert_eq!(unstable(&before, &outputs("axx"), &outputs("ayc")), [1, 2].into());
    }
}
