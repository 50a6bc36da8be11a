//! Separates values that a fault changed from values that differ in every run, such as timestamps.

use aftermath_harness::hosts::{NoRun, Output};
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

/// The inputs whose values differ between the reference runs made before and after `run`. In that
/// order, even a coarse timestamp that differs in `run` differs between them.
///
/// # Errors
/// If some values are unstable and others differ only in `run`: that may be chance or the fault.
pub fn unstable(
    before: &[Output],
    run: &[Output],
    after: &[Output],
) -> Result<BTreeSet<u64>, NoRun> {
    let unstable = differing(before, after);
    match differing(before, run).difference(&unstable).next() {
        Some(input) if !unstable.is_empty() => Err(NoRun::from(format!(
            "the value for input {input} differs from the reference run, but the consumer also \
             writes different values without a fault: write only the reproducible part into `value`"
        ))),
        _ => Ok(unstable),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outputs(values: &str) -> Vec<Output> {
        let values = (0..).zip(values.chars().map(String::from));
        values.map(|(input, value)| Output { at: 0, input, what: String::new(), value }).collect()
    }

    #[test]
    fn only_values_that_differ_without_a_fault_are_excused() {
        let before = outputs("abc");
        assert_eq!(unstable(&before, &outputs("axc"), &before), Ok([].into()));
        assert_eq!(unstable(&before, &outputs("axc"), &outputs("ayc")), Ok([1].into()));
        assert!(unstable(&before, &outputs("axx"), &outputs("ayc")).is_err());
    }
}
