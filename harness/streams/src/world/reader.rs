//! What a reader of the outputs sees of all writes.
//!
//! Readers of a table see the newest write of each row. Outputs that come again after a failure put
//! older values back for a while, so a table has no duplicates, but goes back in time.
//!
//! Other readers see the writes as they are: an idempotent sink drops repeated ones on arrival, and
//! a transactional sink decides when a write is seen.

use crate::plan::RunPlan;
use crate::plan::intake::Mishap;
use crate::plan::reach::{leads_to, may_stem_from, time_shift};
use aftermath_judge::outputs::Delivery;
use aftermath_scenario::sections::Reads;
use aftermath_systems::protocol::{Nanos, OperatorId, Payload, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

/// The outputs that a reader has seen, in order.
pub struct Observed {
    pub outputs: Vec<Delivery>,
    /// Other writes to a table. They are no duplicates, but readers saw their values.
    pub rewrites: Vec<Delivery>,
    /// The longest time for which a row of a table showed an older value than before, ns; `None`:
    /// it is no table.
    pub outdated_ns: Option<Nanos>,
}

/// Reads all writes, in their order. `end`: the end of the run, ns.
pub fn read(plan: &RunPlan, mut writes: Vec<Delivery>, end: Nanos) -> Observed {
    if plan.intake.reorders() && plan.has_reader(Reads::Idempotent) {
        // A sink knows a copy by its position, and an input that enters the job again has a new one.
        let may_be_of_copy = copies(plan);
        let mut seen = BTreeSet::new();
        writes.retain(|write| {
            plan.reader_of(write) != Reads::Idempotent
                || !may_be_of_copy(write)
                || seen.insert(write.semantic)
        });
    }
    if !plan.has_reader(Reads::Upsert) {
        return Observed { outputs: writes, rewrites: Vec::new(), outdated_ns: None };
    }
    let is_row = |write: &Delivery| plan.reader_of(write) == Reads::Upsert;
    if !plan.intake.reorders() {
        return table(writes, end, is_row, |write| write.semantic.index);
    }
    // The newest total is the one that was computed last, even if its input is old.
    let systems = &plan.systems;
    let may_be_of_copy = copies(plan);
    let total = |it: &Delivery| (it.semantic, may_be_of_copy(it).then(|| it.payload.clone()));
    let mut versions = BTreeMap::new();
    for (nth, write) in (0..).zip(&writes) {
        if let Some(sink) = systems.output_paths.sink(&write.semantic)
            && plan.intake.order_dependent.iter().any(|operator| leads_to(systems, *operator, sink))
        {
            versions.entry(total(write)).or_insert(nth);
        }
    }
    let version = |it: &Delivery| versions.get(&total(it)).copied().unwrap_or(it.semantic.index);
    table(writes, end, is_row, version)
}

/// Tells whether a write may stem from an input that has entered the job a second time.
fn copies(plan: &RunPlan) -> impl Fn(&Delivery) -> bool {
    let systems = &plan.systems;
    let shifts: Vec<Nanos> = (0..systems.graph.operators.len())
        .map(|id| time_shift(systems, OperatorId(id as u16)))
        .collect();
    move |write| {
        let sink = systems.output_paths.sink(&write.semantic);
        let shift = sink.map_or(0, |sink| shifts[sink.index()]);
        let mut repeated = plan.intake.with(Mishap::Repeated);
        // A window has one result, however often an input comes.
        !systems.output_paths.is_of_window(systems, &write.semantic)
            && repeated.any(|(_, times)| may_stem_from(times, write.scheduled, shift))
    }
}

/// A row of a table.
#[derive(Default)]
struct Row {
    /// The number of the newest output that it has shown.
    newest: u64,
    /// The number of the output that it shows.
    shown: u64,
    /// When it went back, ns.
    outdated_since: Option<Nanos>,
}

/// An output counts once, unless an older one has replaced it for good. Of two outputs in a row, the
/// newer one has the higher `version`. Writes that are no rows stay as they are.
fn table(
    mut writes: Vec<Delivery>,
    end: Nanos,
    is_row: impl Fn(&Delivery) -> bool,
    version: impl Fn(&Delivery) -> u64,
) -> Observed {
    let mut rows: BTreeMap<(u16, u32), Row> = BTreeMap::new();
    let mut longest = 0;
    for write in writes.iter().filter(|write| is_row(write)) {
        let index = version(write);
        let row = rows.entry(key(write)).or_default();
        row.shown = index;
        if index < row.newest {
            row.outdated_since.get_or_insert(write.at);
        } else {
            row.newest = index;
            longest =
                row.outdated_since.take().map_or(longest, |since| longest.max(write.at - since));
        }
    }
    let to_the_end = rows.values().filter_map(|row| row.outdated_since).map(|since| end - since);
    let outdated_ns = Some(to_the_end.fold(longest, Nanos::max));
    let mut seen: BTreeSet<SemanticId> = BTreeSet::new();
    let rewrites = writes.extract_if(.., |write| {
        is_row(write) && (version(write) > rows[&key(write)].shown || !seen.insert(write.semantic))
    });
    let rewrites = rewrites.collect();
    Observed { outputs: writes, rewrites, outdated_ns }
}

/// The row that an output belongs to. Most operators pass on the id of an input, which has no key.
/// The record of a window or a join has its key in its id, and its first column may be a count.
fn key(output: &Delivery) -> (u16, u32) {
    let SemanticId { kind, key, .. } = output.semantic;
    match output.payload {
        Payload::Record(_) if kind != 0 => (kind, key),
        _ => (kind, output.payload.key(0).unwrap_or(key)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_systems::protocol::Field;

    /// Outputs with these keys and numbers, one a nanosecond.
    fn writes(list: &[(u32, u64)]) -> Vec<Delivery> {
        let write = |(at, (key, index)): (Nanos, &(u32, u64))| Delivery {
            at,
            semantic: SemanticId { kind: 0, key: 0, index: *index },
            scheduled: at,
            lineage: 0,
            route: Default::default(),
            transaction_age_ms: 0,
            payload: Payload::Pair { key: *key, value: 1 },
        };
        (0..).zip(list).map(write).collect()
    }

    fn rows(writes: Vec<Delivery>) -> Observed {
        table(writes, 10, |_| true, |write| write.semantic.index)
    }

    fn seen(list: &[(u32, u64)]) -> (Vec<u64>, Option<Nanos>) {
        let seen = rows(writes(list));
        (seen.outputs.iter().map(|output| output.semantic.index).collect(), seen.outdated_ns)
    }

    #[test]
    fn a_table_shows_repeated_outputs_as_a_step_back_in_time() {
        assert_eq!(
            seen(&[(1, 1), (2, 2), (1, 3), (1, 1), (2, 2), (1, 3)]),
            (vec![1, 2, 3], Some(2))
        );
    }

    #[test]
    fn windows_of_different_keys_are_different_rows_even_if_their_counts_are_equal() {
        let window = |(key, index)| Delivery {
            at: 0,
            semantic: SemanticId { kind: 1, key, index },
            scheduled: 0,
            lineage: 0,
            route: Default::default(),
            transaction_age_ms: 0,
            payload: Payload::Record([Field::Integer(1), Field::Integer(50)].into()),
        };
        let seen = rows([(7, 3), (8, 2)].map(window).into());
        assert_eq!((seen.outputs.len(), seen.outdated_ns), (2, Some(0)));
    }

    #[test]
    fn a_table_that_stays_outdated_has_lost_the_newer_outputs() {
        assert_eq!(seen(&[(1, 1), (2, 2), (1, 3), (1, 1)]), (vec![1, 2], Some(7)));
    }
}
