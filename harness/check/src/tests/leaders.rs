//! Only provable overlaps of different nodes are a split brain.

use crate::{Tenure, check_leaders, split_brain_ns};

/// The number of overlaps and their total length.
fn overlaps(tenures: &[(&str, u64, u64)]) -> (u64, u64) {
    let tenures: Vec<Tenure> = tenures
        .iter()
        .map(|&(node, from_ns, until_ns)| Tenure { node: node.to_owned(), from_ns, until_ns })
        .collect();
    (check_leaders(&tenures).map_or(0, |anomaly| anomaly.count), split_brain_ns(&tenures))
}

#[test]
fn a_handover_is_no_overlap() {
    assert_eq!(overlaps(&[]), (0, 0));
    assert_eq!(overlaps(&[("b", 5, 9), ("a", 0, 5), ("c", 9, 9)]), (0, 0));
    assert_eq!(overlaps(&[("a", 0, 5), ("a", 3, 9)]), (0, 0));
}

#[test]
fn overlapping_time_is_counted_once() {
    assert_eq!(overlaps(&[("a", 0, 10), ("b", 2, 6), ("c", 4, 8)]), (1, 6));
    assert_eq!(overlaps(&[("a", 0, 10), ("b", 2, 3), ("b", 8, 20)]), (2, 3));
}

#[test]
fn a_single_probe_within_another_tenure_is_an_overlap() {
    assert_eq!(overlaps(&[("a", 0, 10), ("b", 4, 4)]), (1, 0));
}
