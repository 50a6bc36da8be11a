//! Partitions that have no two sides.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Shape {
    /// Two halves reach each other only through the node in the middle.
    Bridge,
    /// Each node reaches a majority, and no two nodes reach the same one.
    Ring,
}

/// The pairs of groups between which a bridge or a ring of these nodes has no link.
pub fn cuts(shape: Shape, nodes: &[usize]) -> Vec<[Vec<usize>; 2]> {
    match shape {
        Shape::Bridge => {
            let middle = nodes.len() / 2;
            vec![[nodes[..middle].to_vec(), nodes[middle + 1..].to_vec()]]
        }
        Shape::Ring => ring_cuts(nodes),
    }
}

/// Cuts each node off from the later nodes that are too far away in both directions. For example,
/// the first of five nodes keeps the second and the fifth, and loses the third and the fourth.
fn ring_cuts(nodes: &[usize]) -> Vec<[Vec<usize>; 2]> {
    let count = nodes.len();
    // With this many neighbours on each side, a node is part of a majority.
    let reach = (count / 2).div_ceil(2);
    let mut cuts = Vec::new();
    for at in 0..count {
        let too_far = (at + reach + 1..count).filter(|other| at + count - other > reach);
        let unreached: Vec<usize> = too_far.map(|other| nodes[other]).collect();
        if !unreached.is_empty() {
            cuts.push([vec![nodes[at]], unreached]);
        }
    }
    cuts
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// The nodes that each node reaches, itself included.
    fn reached(shape: Shape, count: usize) -> Vec<BTreeSet<usize>> {
        let cuts = cuts(shape, &Vec::from_iter(0..count));
        let is_cut = |a, b| cuts.iter().any(|[one, other]| one.contains(&a) && other.contains(&b));
        (0..count)
            .map(|a| (0..count).filter(|b| !is_cut(a, *b) && !is_cut(*b, a)).collect())
            .collect()
    }

    #[test]
    fn in_a_ring_each_node_reaches_another_majority() {
        for count in 4..12 {
            let reached = reached(Shape::Ring, count);
            assert!(reached.iter().all(|nodes| (count / 2 + 1..count).contains(&nodes.len())));
            assert_eq!(BTreeSet::from_iter(&reached).len(), count);
        }
    }

    #[test]
    fn only_the_bridge_reaches_both_halves() {
        let sizes = |count| Vec::from_iter(reached(Shape::Bridge, count).iter().map(BTreeSet::len));
        assert_eq!((sizes(3), sizes(5)), (vec![2, 3, 2], vec![3, 3, 5, 3, 3]));
    }
}
