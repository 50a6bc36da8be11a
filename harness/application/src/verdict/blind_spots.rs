//! Makes sure that the outputs would show the loss of each input.
//!
//! An input *shows* if a reference run has a compared row that names it, or that comes right after it
//! and stays. For the other inputs there is a *control*: a run without faults that lacks them.
//!
//! | without these inputs, the outputs are | and the stores are | then |
//! |---|---|---|
//! | different | | they show after all |
//! | the same | the same, apart from a list of all their ids | they are filtered out or overwritten |
//! | the same | different | their loss could not be seen: inconclusive |

use crate::compare::comparison::RunComparison;
use crate::expect::{places, stores};
use crate::plan::ReferenceVariation;
use crate::plan::references::final_rows;
use crate::rows::mentions::InputMentions;
use aftermath_core::application::{Application, Compare, Row, Source, Store, View, cells, counted};
use aftermath_core::workload::Recorded;
use aftermath_record::words::{list, plural};
use aftermath_systems::protocol::{Nanos, SECOND};
use std::collections::{BTreeMap, BTreeSet};

/// The inputs are spaced out only if that adds at most this much time, in virtual and in real time.
const SPACING_MAX_NS: Nanos = 300 * SECOND;
const REAL_SPACING_MAX_NS: Nanos = 30 * SECOND;

/// A column with fewer values could equal a field of the inputs by chance.
const TELLING_VALUES_MIN: usize = 3;

/// How well one run shows an input. The best comes last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Trace {
    None,
    /// It led to a row that is gone in the end, such as a sum so far or an entry of the latest ten.
    Passing,
    Lasting,
}

/// What a control has shown.
enum Control {
    Shows,
    Harmless,
    /// The reason why no run can hold.
    Blind(String),
}

/// Why no run can hold, if the outputs would not show the loss of some input.
pub fn blind_spot(comparison: &RunComparison, is_deterministic: bool) -> Option<String> {
    let views: Result<Vec<&View>, _> =
        comparison.expectation.shape.views.iter().map(Result::as_ref).collect();
    let check = Check { comparison, views: views.ok()? };
    let mut traces = check.traces(&comparison.expectation.plain);
    let with = |traces: &[Trace], wanted: Trace| {
        (0..traces.len()).filter(|message| traces[*message] == wanted).collect::<Vec<usize>>()
    };
    // The rows of a slow application come after later inputs, which they would be taken for.
    if let Some(gap_ns) = check.gap_for_slow_rows(is_deterministic)
        && traces.iter().any(|trace| *trace != Trace::Lasting)
        && let Ok(spaced) = (comparison.references)(&ReferenceVariation::Spaced(gap_ns))
    {
        traces = check.traces(&spaced);
    }
    let unseen = with(&traces, Trace::None);
    let mut control = check.control(&unseen);
    if let (Control::Shows, [_, .., last]) = (&control, &unseen[..]) {
        control = check.control(&[*last]);
        // Each request of a flow has its own route, so one that shows says nothing about the others.
        for message in last_of_each_request(comparison.application, &unseen) {
            if message != *last && !matches!(control, Control::Blind(_)) {
                control = check.control(&[message]);
            }
        }
    }
    if !matches!(control, Control::Blind(_)) {
        let passing = with(&traces, Trace::Passing);
        control = check.control(&passing[..passing.len().min(1)]);
    }
    match control {
        Control::Blind(why) => Some(why),
        Control::Shows | Control::Harmless => None,
    }
}

/// Of these messages, the last one for each request of a flow.
fn last_of_each_request(application: &Application, messages: &[usize]) -> Vec<usize> {
    let mut last = BTreeMap::new();
    for message in messages.iter().filter(|it| application.messages[**it].is_one_of_several()) {
        last.insert(application.messages[*message].input, *message);
    }
    last.into_values().collect()
}

struct Check<'a> {
    comparison: &'a RunComparison<'a>,
    views: Vec<&'a View>,
}

impl Check<'_> {
    /// The trace of each message in a run without faults. One that is rejected owes none.
    fn traces(&self, run: &Recorded) -> Vec<Trace> {
        let sent = &run.application.sent;
        let mut traces = vec![Trace::Lasting; sent.len()];
        // The instant at which each acknowledged message was sent.
        let mut starts: BTreeMap<Nanos, usize> = BTreeMap::new();
        for (message, at_ns) in
            sent.iter().enumerate().filter_map(|(at, it)| Some((at, it.acknowledged_ns?)))
        {
            let completed = run.history.partition_point(|attempt| attempt.completed_ns <= at_ns);
            starts.insert(run.history[completed.saturating_sub(1)].invoked_ns, message);
            traces[message] = Trace::None;
        }
        for (number, view) in self.views.iter().enumerate() {
            let rows = view.reduce(final_rows(run, number));
            for message in self.named_in(&rows) {
                traces[message] = Trace::Lasting;
            }
            for (at_ns, trace) in arrivals(view, run, number, &rows) {
                if let Some((_, message)) = starts.range(..at_ns).next_back() {
                    traces[*message] = trace.max(traces[*message]);
                }
            }
        }
        traces
    }

    /// The messages that these rows name: by their ids, or by a field whose values are all different
    /// and make up a whole column.
    fn named_in(&self, rows: &[Row]) -> BTreeSet<usize> {
        let application = self.comparison.application;
        let mut named = InputMentions::of(application).in_rows(rows);
        let columns = values_by_column(rows);
        for input in 0..application.inputs.len() {
            let own =
                (0..).zip(&application.messages).filter(|(_, message)| message.input == input);
            let (numbers, bodies): (Vec<usize>, Vec<Row>) = own
                .map(|(number, message)| (number, cells::from_text(message.body.as_bytes())))
                .unzip();
            let is_column = |values: &BTreeSet<&String>| {
                values.len() == bodies.len().max(TELLING_VALUES_MIN)
                    && columns.values().any(|column| column == values)
            };
            if values_by_column(&bodies).values().any(is_column) {
                named.extend(numbers);
            }
        }
        // All requests of a flow are about one row, so its values do not tell which of them shows.
        named.retain(|message| !application.messages[*message].is_one_of_several());
        named
    }

    /// The further time between two inputs with which the rows of each come before the next; `None`
    /// if they do so already, or if that would take too long.
    fn gap_for_slow_rows(&self, is_deterministic: bool) -> Option<Nanos> {
        let RunComparison { application, expectation, .. } = self.comparison;
        let load = application.load();
        let shortest_ns = load.windows(2).map(|pair| pair[1].due_ns - pair[0].due_ns).min()?;
        let plain = &expectation.plain;
        let probe_ns = plain.application.probe_ns?;
        let changes = plain.application.outputs.iter().flat_map(|log| &log.changes);
        let lag_of_probe_ns = changes.map(|change| change.at_ns.saturating_sub(probe_ns)).max()?;
        let period_ns = application.outputs.iter().map(|output| output.period_ns).max()?;
        let lag_ns = expectation.last_row_ns().saturating_sub(load.last()?.due_ns);
        let lag_ns = lag_ns.max(lag_of_probe_ns).max(period_ns);
        let gap_ns = 2 * (lag_ns + period_ns);
        let limit_ns = if is_deterministic { SPACING_MAX_NS } else { REAL_SPACING_MAX_NS };
        (lag_ns >= shortest_ns && gap_ns * load.len() as u64 <= limit_ns).then_some(gap_ns)
    }

    /// Whether a store only remembers which inputs have come, in order to drop repeats. No output has ever
    /// shown such an id, so it is not what an output reads a part of.
    fn is_inbox(&self, store: &Store, without: &Recorded) -> bool {
        let RunComparison { application, expectation, .. } = self.comparison;
        let mentions = InputMentions::of(application);
        let logs = &expectation.plain.application.outputs;
        let mut changes = logs.iter().flat_map(|log| &log.changes);
        let ids = Vec::from_iter(application.messages.iter().map(|message| &message.id));
        let others =
            [&*expectation.shifted, without].map(|run| store.among(&run.application.stores));
        store.readers.is_empty()
            && stores::has_only_ids(&ids, store, others)
            && changes.all(|change| mentions.in_rows(&change.rows).is_empty())
    }

    /// Makes the run without these messages. If it fails, other inputs depend on them.
    fn control(&self, messages: &[usize]) -> Control {
        let RunComparison { application, expectation, .. } = self.comparison;
        let Some(first) = messages.first() else { return Control::Harmless };
        let Ok(without) = self.comparison.run_without(messages) else { return Control::Shows };
        let shape = &expectation.shape;
        if shape.state_of(&without).rows != shape.state_of(&expectation.plain).rows {
            return Control::Shows;
        }
        // An output that compares the last row of each key has chosen to pass over the earlier ones.
        let is_overwritten = |store: &Store| {
            store.readers.iter().any(|output| application.outputs[*output].compare == Compare::Last)
        };
        let [plain, shifted] = [&expectation.plain, &expectation.shifted].map(|it| &it.application);
        let mut hidden = stores::depending_on_inputs(plain, shifted, &without.application);
        hidden.retain(|store| {
            !store.is_input && !is_overwritten(store) && !self.is_inbox(store, &without)
        });
        let mut hidden = places::of(hidden);
        hidden.retain(|place| !application.drops(&place.name));
        let id = &application.messages[*first].id;
        if hidden.is_empty() {
            let is_huge_file =
                |it: &&Store| stores::is_opaque(it) && matches!(it.source, Source::Files(_));
            let mut huge = places::of(plain.stores.iter().filter(is_huge_file).collect());
            huge.retain(|place| !application.drops(&place.name));
            let runs = [&expectation.plain, &without].into_iter();
            let mut unlisted = (runs.flat_map(|run| run.application.unlisted.clone()))
                .chain(huge.iter().map(|place| stores::describe(&place.store)));
            return unlisted.next().map_or(Control::Harmless, |place| {
                Control::Blind(format!(
                    "no output would show the loss of {id}, and whether it changes {place} is not known"
                ))
            });
        }
        let inputs = match messages.len() as u64 - 1 {
            0 => format!("{id}, although it changes"),
            more => format!("{id} and {}, although they change", plural(more, "further input")),
        };
        let unread = hidden.iter().filter(|place| place.store.readers.is_empty());
        let unread = Vec::from_iter(unread.map(|place| format!("`{} = false`", place.name)));
        let dropping = format!(
            ", or for a mere position or log write {} in [discovered]",
            list(unread.clone())
        );
        Control::Blind(format!(
            "no output would show the loss of {inputs} {}; let an output read those rows{}",
            list(hidden.iter().map(|place| stores::describe(&place.store)).collect()),
            if unread.is_empty() { String::new() } else { dropping }
        ))
    }
}

fn values_by_column(rows: &[Row]) -> BTreeMap<&String, BTreeSet<&String>> {
    let mut columns: BTreeMap<&String, BTreeSet<&String>> = BTreeMap::new();
    for (column, text) in rows.iter().flatten() {
        columns.entry(column).or_default().insert(text);
    }
    columns
}

/// When the compared rows of an output changed, and whether each change lasted until `final_rows`.
fn arrivals(view: &View, run: &Recorded, number: usize, final_rows: &[Row]) -> Vec<(Nanos, Trace)> {
    let lasting = counted(final_rows.iter().map(|row| view.key_of(row)));
    let mut seen: BTreeMap<Row, Vec<Row>> = BTreeMap::new();
    let mut arrivals = Vec::new();
    for change in &run.application.outputs[number].changes {
        for row in view.reduce(&change.rows).into_iter().filter(|row| !cells::is_beside(row)) {
            let key = view.key_of(&row);
            let in_the_end = lasting.get(&key).copied().unwrap_or(0) as usize;
            let earlier = seen.entry(key).or_default();
            let is_new = if view.is_keyless(&row) {
                earlier.len() < in_the_end.max(1)
            } else {
                earlier.last() != Some(&row)
            };
            if is_new {
                arrivals.push((
                    change.at_ns,
                    if in_the_end > 0 { Trace::Lasting } else { Trace::Passing },
                ));
                earlier.push(row);
            }
        }
    }
    arrivals
}
