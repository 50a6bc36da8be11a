//! Partitions that have no two sides.

use aftermath_core::faults::ClusterEffect;

/// The pairs of groups between which a bridge or a ring of these nodes has no link.
pub fn cuts(shape: ClusterEffect, nodes: &[usize]) -> Vec<[Vec<usize>; 2]> {
    let count = nodes.len();
    if shape == ClusterEffect::Bridge {
        return vec![[nodes[..count / 2].to_vec(), nodes[count / 2 + 1..].to_vec()]];
    }
    // With so many neighbours on each side, a node is part of a majority.
    let reach = (count / 2).div_ceil(2);
    let unreached =
        |at: usize| (at + reach + 1..count).filter(move |other| at + count - other > reach);
    let cut = |at: usize| [vec![nodes[at]], unreached(at).map(|other| nodes[other]).collect()];
    (0..count).map(cut).filter(|[_, far]| !far.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// The nodes that each node reaches, itself included.
    fn reached(shape: ClusterEffect, count: usize) -> Vec<BTreeSet<usize>> {
        let cuts = cuts(shape, &Vec::from_iter(0..count));
        let is_cut = |a, b| cuts.iter().any(|[one, other]| one.contains(&a) && other.contains(&b));
        (0..count)
            .map(|a| (0..count).filter(|b| !is_cut(a, *b) && !is_cut(*b, a)).collect())
            .collect()
    }

    #[test]
    fn in_a_ring_each_node_reaches_another_majority() {
        for count in 4..12 {
            let reached = reached(ClusterEffect::Ring, count);
            assert!(reached.iter().all(|nodes| (count / 2 + 1..count).contains(&nodes.len())));
            assert_eq!(BTreeSet::from_iter(&reached).len(), count);
        }
    }

    #[test]
    fn only_the_bridge_reaches_both_halves() {
        let sizes =
            |count| Vec::from_iter(reached(ClusterEffect::Bridge, count).iter().map(BTreeSet::len));
        assert_eq!((sizes(3), sizes(5)), (vec![2, 3, 2], vec![3, 3, 5, 3, 3]));
    }
}
