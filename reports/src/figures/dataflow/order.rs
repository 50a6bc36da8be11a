//! Orders the boxes of each column so that few edges cross: the barycentre method of Sugiyama, Tagawa
//! and Toda, "Methods for Visual Understanding of Hierarchical System Structures" (1981).

/// How often the columns are sorted from left to right and back.
const ROUNDS: usize = 4;

/// The nodes of each column from top to bottom. `depths` has the column of each node, and every
/// link joins neighbouring columns. The order of the nodes stays unless another has fewer crossings.
pub(super) fn columns(depths: &[usize], links: &[(usize, usize)]) -> Vec<Vec<usize>> {
    let count = depths.iter().max().map_or(0, |deepest| deepest + 1);
    let mut columns = vec![Vec::new(); count];
    for (node, depth) in depths.iter().enumerate() {
        columns[*depth].push(node);
    }
    let reversed: Vec<_> = links.iter().map(|(from, to)| (*to, *from)).collect();
    let mut best = (crossings(&columns, links), columns.clone());
    for round in 0..2 * ROUNDS {
        for step in 0..count {
            let (column, links) =
                if round % 2 == 0 { (step, links) } else { (count - 1 - step, &reversed[..]) };
            let places = places(&columns);
            let centre = |node: &usize| {
                let before = links.iter().filter(|(_, to)| to == node);
                let (sum, n) =
                    before.fold((0.0, 0.0), |(sum, n), (from, _)| (sum + places[*from].1, n + 1.0));
                if n > 0.0 { sum / n } else { places[*node].1 }
            };
            columns[column].sort_by(|a, b| centre(a).total_cmp(&centre(b)));
        }
        let found = crossings(&columns, links);
        if found < best.0 {
            best = (found, columns.clone());
        }
    }
    best.1
}

/// The column of each node, and its distance from the middle of that column.
fn places(columns: &[Vec<usize>]) -> Vec<(usize, f64)> {
    let mut places = vec![(0, 0.0); columns.iter().map(Vec::len).sum()];
    for (column, nodes) in columns.iter().enumerate() {
        for (row, node) in nodes.iter().enumerate() {
            places[*node] = (column, row as f64 - (nodes.len() - 1) as f64 / 2.0);
        }
    }
    places
}

fn crossings(columns: &[Vec<usize>], links: &[(usize, usize)]) -> usize {
    let places = places(columns);
    let cross = |a: &(usize, usize), b: &(usize, usize)| {
        let start = places[a.0].1 - places[b.0].1;
        let end = places[a.1].1 - places[b.1].1;
        places[a.0].0 == places[b.0].0 && start < 0.0 && end > 0.0
    };
    links.iter().map(|a| links.iter().filter(|b| cross(a, b)).count()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn avoidable_crossings_go_and_an_order_without_any_stays() {
        let depths = [0, 0, 1, 1, 2, 3, 3, 4, 4];
        let tangled = [(0, 3), (1, 2), (2, 4), (3, 4), (4, 5), (4, 6), (5, 8), (6, 7)];
        let declared = [vec![0, 1], vec![2, 3], vec![4], vec![5, 6], vec![7, 8]];
        assert_eq!(crossings(&declared, &tangled), 2);
        assert_eq!(crossings(&columns(&depths, &tangled), &tangled), 0);
        let straight = [(0, 2), (1, 3), (2, 4), (3, 4), (4, 5), (4, 6), (5, 7), (6, 8)];
        assert_eq!(columns(&depths, &straight), declared);
    }

    #[test]
    fn a_source_moves_beside_the_only_reader_that_it_shares() {
        let links = [(0, 3), (1, 4), (2, 3), (2, 4)];
        assert_eq!(crossings(&columns(&[0, 0, 0, 1, 1], &links), &links), 0);
    }
}
