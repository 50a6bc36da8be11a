//! Checks the order of the rows of an output with `ordered = true`.
//!
//! | the output is | its rows have an order |
//! |---|---|
//! | an HTTP response | yes: the application has chosen it |
//! | a topic, keys of Redis, several files, or a query without `ORDER BY` | no |
//! | anything else | if no role has several nodes, which would overtake each other |
//!
//! That order counts only if the runs without faults agree on it, also the one with a backlog.

use super::comparison::{OutputDiff, RunComparison};
use crate::plan::ReferenceVariation;
use crate::plan::references::final_rows;
use crate::rows::differences::MisplacedRow;
use crate::rows::wording;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{Channel, Compare, Row, Source, View};
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;

/// Enters the first row that is out of place, if the rows of an output are otherwise right. `right`
/// is the run without faults that has explained them.
pub fn check(
    comparison: &RunComparison,
    number: usize,
    right: &Recorded,
    compared: &mut OutputDiff,
) {
    let output = &comparison.outputs()[number];
    let view = &compared.view;
    if !output.is_ordered
        || !has_order(&output.source, comparison.has_parallel_nodes)
        || view.compare == Compare::Last
        || view.is_batched
        || compared.differences.violations(output) > 0
    {
        return;
    }
    let counts_copies = compared.differences.count() == 0;
    let order_of = |run: &Recorded| keys_in_order(view, final_rows(run, number), counts_copies);
    let Some((early, late)) = overtaking(&order_of(comparison.run), &order_of(right)) else {
        return;
    };
    let plain = order_of(&comparison.expectation.plain);
    let agrees = |run: &Recorded| overtaking(&order_of(run), &plain).is_none();
    let backlog = || (comparison.references)(&ReferenceVariation::Backlog);
    if agrees(&comparison.expectation.shifted) && backlog().ok().is_none_or(|run| agrees(&run)) {
        let text = format!("{} comes before {}", wording::row(&early), wording::row(&late));
        let remedy = format!(
            "if the order of the rows of {} does not matter, sort them when it is read, or remove \
             `ordered = true`",
            output.name
        );
        compared.differences.misplaced = Some(MisplacedRow { text, remedy });
    }
}

fn has_order(source: &Source, has_parallel_nodes: bool) -> bool {
    match source {
        Source::Http { .. } => true,
        Source::Channel(Channel::Topic(_)) | Source::Keys(_) => false,
        Source::Files(pattern) if pattern.contains('*') => false,
        Source::Sql(query) | Source::Sqlite { query, .. } => {
            let words = wording::words_in(query);
            !has_parallel_nodes && words.windows(2).any(|pair| pair == ["order", "by"])
        }
        Source::Channel(_)
        | Source::Files(_)
        | Source::Command(_)
        | Source::Calls(_)
        | Source::Mails(_) => !has_parallel_nodes,
    }
}

/// The keys of the rows in their order. If rows were lost or repeated, equal ones cannot be told apart,
/// and only the first of them counts.
fn keys_in_order(view: &View, rows: &[Row], counts_copies: bool) -> Vec<Row> {
    let mut seen = BTreeSet::new();
    let rows = view.reduce(rows);
    let keys = rows.iter().filter(|row| !is_beside(row)).map(|row| view.key_of(row));
    keys.filter(|key| counts_copies || seen.insert(key.clone())).collect()
}

/// The first key that comes too early, with the one that it has overtaken. Only the keys that both
/// lists have count.
fn overtaking(observed: &[Row], expected: &[Row]) -> Option<(Row, Row)> {
    let in_observed = BTreeSet::from_iter(observed);
    let in_expected = BTreeSet::from_iter(expected);
    let observed = observed.iter().filter(|key| in_expected.contains(key));
    let expected = expected.iter().filter(|key| in_observed.contains(key));
    let (early, late) = observed.zip(expected).find(|(own, right)| own != right)?;
    Some((early.clone(), late.clone()))
}
