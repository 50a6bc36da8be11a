//! The dataflow of a scenario as lines of operators, in the order in which tuples flow.

use std::collections::BTreeSet;

/// Operators by their index.
type Group = BTreeSet<usize>;

/// "orders, payments → join ✕ → sink". Each edge occurs once, and every operator of a group feeds
/// every operator of the next. `operators`: their names, and whether a fault hit them.
pub(super) fn chains(operators: &[(&str, bool)], edges: &[(usize, usize)]) -> Vec<String> {
    let readers = |of: usize| -> Group {
        edges.iter().filter(|(from, _)| *from == of).map(|(_, to)| *to).collect()
    };
    let mut waiting: Group = (0..operators.len()).filter(|at| !readers(*at).is_empty()).collect();
    let mut chains: Vec<Vec<Group>> = Vec::new();
    while let Some(&any) = waiting.first() {
        let is_ready =
            |at: &usize| !edges.iter().any(|(from, to)| to == at && waiting.contains(from));
        let ready: Group = waiting.iter().copied().filter(is_ready).collect();
        // The end of the current chain comes first, so that the chain goes on.
        let end = chains.last().and_then(|chain| chain.last()).cloned().unwrap_or_default();
        let first = end.intersection(&ready).next().or(ready.first()).map_or(any, |at| *at);
        let next = readers(first);
        let group: Group =
            ready.into_iter().filter(|at| readers(*at) == next).chain([first]).collect();
        waiting.retain(|at| !group.contains(at));
        match chains.last_mut() {
            Some(chain) if end == group => chain.push(next),
            _ => chains.push(vec![group, next]),
        }
    }
    let mut named = Group::new();
    let mut name = |at: &usize| {
        let (name, is_hit) = operators[*at];
        if named.insert(*at) && is_hit { format!("{name} ✕") } else { name.to_owned() }
    };
    let mut group = |group: &Group| group.iter().map(&mut name).collect::<Vec<_>>().join(", ");
    let line = |chain: &Vec<Group>| chain.iter().map(&mut group).collect::<Vec<_>>().join(" → ");
    chains.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_edge_occurs_once_in_the_order_of_the_flow() {
        let names =
            ["out", "join", "a", "b", "sum", "log", "map"].map(|name| (name, name == "join"));
        let edges = [(4, 0), (1, 4), (1, 5), (6, 1), (3, 1), (2, 6)];
        assert_eq!(chains(&names, &edges), ["a → map", "b, map → join ✕ → sum, log", "sum → out"]);
        assert_eq!(chains(&names, &[(1, 0), (2, 1)]), ["a → join ✕ → out"]);
    }
}
