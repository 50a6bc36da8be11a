//! Chooses the rows that compare at most once, at least once and exactly once.
//!
//! A difference between two rows is the cost of a guarantee only if nothing else differs. So all
//! chosen rows have the same job, load and faults, and those that are exactly once differ from the
//! one that is at least once only in their sink, or from the one that is at most once only in their
//! strategy.

use crate::format::quantity::Quantity;
use crate::format::record::Status;
use crate::summary::cost;
use crate::summary::design::Design;
use crate::summary::frontier::{Observed, conditions};
use crate::summary::row::Row;
use crate::words::outcome::Delivery;
use std::collections::BTreeSet;

/// A latency counts as raised if it is more than this many times that of a weaker guarantee.
pub const RAISED: f64 = 1.1;

/// One stream job under each guarantee. It has a transactional or a deduplicating row, or both.
pub struct ThreeGuarantees<'a> {
    pub at_most_once: &'a Row,
    pub at_least_once: &'a Row,
    /// Exactly once, because the sink commits its outputs.
    pub transactional: Option<&'a Row>,
    /// Exactly once, because the sink drops repeated outputs.
    pub deduplicating: Option<&'a Row>,
    /// Exactly once without the sink's help, by a strategy that raises the latency.
    pub delaying: Option<&'a Row>,
}

impl<'a> ThreeGuarantees<'a> {
    /// The comparison among the rows of one scenario; `None` if they lack a guarantee. Of several,
    /// it prefers one with transactions, then one with bounded memory, and then the cheapest.
    pub fn of(rows: &'a [Row]) -> Option<ThreeGuarantees<'a>> {
        let designs = Design::all(rows);
        let lossy = rows_with(Delivery::AtMostOnce, &designs);
        let exact = rows_with(Delivery::ExactlyOnce, &designs);
        let repeating = rows_with(Delivery::AtLeastOnce, &designs).into_iter();
        let all =
            repeating.filter_map(|row| ThreeGuarantees::around(row, &designs, &lossy, &exact));
        let overhead = cost::for_ranking(rows);
        all.min_by_key(|compared| {
            let row = compared.at_least_once;
            let cost = row[overhead].mean().map_or(u64::MAX, |mean| mean as u64);
            (compared.transactional.is_none(), row.conditions.unbounded_memory, cost)
        })
    }

    /// Finds the partners of a row that is at least once.
    fn around(
        row: &'a Row,
        designs: &[Design<'a>],
        lossy: &[&'a Row],
        exact: &[&'a Row],
    ) -> Option<ThreeGuarantees<'a>> {
        let of_design = |row: &Row| -> Option<BTreeSet<Vec<&String>>> {
            let design =
                designs.iter().find(|it| it.rows.iter().any(|own| std::ptr::eq(*own, row)))?;
            design.rows.iter().map(|row| Some(conditions(row.setting.as_ref()?))).collect()
        };
        let job = Some(of_design(row)?);
        let has_same_job = |other: &&Row| of_design(other) == job;
        let lossy = lossy.iter().copied().filter(has_same_job);
        let at_most_once = lossy.min_by_key(|other| other.case != row.case)?;

        let twins = || {
            exact
                .iter()
                .copied()
                .filter(|other| differ_only_in_sink(row, other))
                .filter(has_same_job)
        };
        let transactional = twins().find(|twin| twin.commits());
        let deduplicating =
            twins().find(|twin| !twin.commits() && twin.conditions.deduplicating_reader.is_some());
        if row.commits() || transactional.or(deduplicating).is_none() {
            return None;
        }
        let latency = |row: &Row| row[Quantity::LagMean].mean().unwrap_or(0.0);
        let delaying = exact.iter().copied().find(|other| {
            other.case == at_most_once.case
                && other.conditions.deduplicating_reader.is_none()
                && !other.commits()
                && latency(other) > RAISED * latency(at_most_once)
        });
        Some(ThreeGuarantees {
            at_most_once,
            at_least_once: row,
            transactional,
            deduplicating,
            delaying,
        })
    }

    /// The rows, from the weakest guarantee to the strongest.
    pub fn rows(&self) -> Vec<&'a Row> {
        let mut rows = vec![self.at_most_once, self.at_least_once];
        rows.extend(self.transactional);
        rows.extend(self.deduplicating);
        rows.extend(self.delaying);
        rows
    }
}

/// The rows of simulated stream jobs that held, and showed this guarantee.
fn rows_with<'a>(delivery: Delivery, designs: &[Design<'a>]) -> Vec<&'a Row> {
    let has_shown = |row: &&Row| {
        let is_stream_job = row.history.is_none() && !row.is_of_service();
        let has_held = row.case_verdict.is_none_or(|verdict| verdict == Status::Held);
        // A swarm draws other faults for each row.
        let is_comparable = is_stream_job && !row.has_drawn_faults;
        is_comparable
            && has_held
            && !Observed::is_lucky(row)
            && Observed::of(row) == Ok(Observed::Delivery(delivery))
    };
    // Of the rows of a design, the slowest of those with its weakest guarantee stands for it.
    let of_design = |design: &Design<'a>| {
        let rows: Vec<&Row> = design.rows.iter().copied().filter(has_shown).collect();
        let is_weakest = design.observed() == Ok(Observed::Delivery(delivery)) && !rows.is_empty();
        is_weakest.then(|| Design { rows }.worst_row(Quantity::NormalAgain))
    };
    designs.iter().filter_map(of_design).collect()
}

fn differ_only_in_sink(a: &Row, b: &Row) -> bool {
    let (Some(of_a), Some(of_b)) = (&a.setting, &b.setting) else { return false };
    let [of_a, of_b] = [of_a, of_b]
        .map(|all| all.iter().filter(|(section, _)| !matches!(section.as_str(), "sink" | "fault")));
    a.strategy == b.strategy && a.options == b.options && of_a.eq(of_b)
}
