//! Judges a run in which two inputs overlapped. It must equal a run that gets them one after the
//! other, in either order, and one order must explain all outputs.
//!
//! Only those two can have changed places if the held one waited for its answer, or if the application
//! finishes each input before the next is due. A worker that lags behind may have been held up in an
//! earlier input, so there a difference that depends on the order is still [excused](crate::compare::excuses).

use crate::compare::comparison::{ExplainedOutputs, RunComparison};
use crate::plan::references::final_rows;
use crate::rows::differences::MisplacedRow;
use aftermath_core::application::{Application, Overlapped, Row};
use aftermath_core::check::Operation;
use aftermath_core::points::Action;
use aftermath_core::workload::Recorded;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;

/// Each pair doubles the orders, so only so many pairs of a run are also tried the other way round.
const SWAPPED_MAX: usize = 3;

const NO_COMMON_ROW: &str = "the outputs show no row that both overlapping inputs changed, and \
    inputs can race only if they share data, such as an account";

/// Explains the outputs with these indices, by whichever serial order fits.
///
/// # Errors
/// Returns why a reference run has no result, unless another order explains the run.
pub fn explain(comparison: &RunComparison, group: &[usize]) -> Result<ExplainedOutputs, String> {
    let pairs = &comparison.run.application.overlaps;
    let Some(first) = pairs.first() else { return comparison.explain(group) };
    // An order that the inputs were accepted in is the user's to demand.
    let is_ordered = group.iter().any(|number| comparison.outputs()[*number].is_ordered);
    let may_swap = |pair: &Overlapped| !(pair.was_answered && is_ordered);
    let has_known_order = pairs.len() == comparison.run.faults.len()
        && pairs.len() <= SWAPPED_MAX
        && pairs.iter().all(|pair| {
            may_swap(pair)
                && !pair.is_put_off
                && (has_waited(comparison, pair) || keeps_up(comparison))
        });
    let mut results = Vec::new();
    for order in serial_orders(comparison.application, pairs, may_swap) {
        let order = if order.is_sorted() { &[][..] } else { &order };
        let serial = RunComparison { order, has_known_order, ..*comparison };
        match serial.explain(group).and_then(|explained| with_answers(&serial, group, explained)) {
            Ok(explained)
                if comparison.is_right(group, &explained) && explained.doubt.is_none() =>
            {
                return Ok(explained);
            }
            result => results.push(result),
        }
    }
    let results: Vec<ExplainedOutputs> = results.into_iter().collect::<Result<_, _>>()?;
    let fits_some_order = |(place, number): (usize, &usize)| {
        let output = &comparison.outputs()[*number];
        results.iter().any(|result| result.outputs[place].differences.violations(output) == 0)
    };
    let is_mixed = group.iter().enumerate().all(fits_some_order);
    // An order that gives the right rows, and only other replies, says more about the bug.
    let has_wrong_rows =
        |it: &ExplainedOutputs| it.outputs.iter().all(|it| it.differences.misplaced.is_none());
    let nearest = results
        .into_iter()
        .min_by_key(|it| (comparison.violations_in(group, it), has_wrong_rows(it)));
    let mut nearest = nearest.expect("there is an order");
    if first.held != first.rival
        && pairs.len() == 1
        && comparison.violations_in(group, &nearest) > 0
    {
        let [held, rival] =
            [first.held, first.rival].map(|it| &comparison.application.messages[it].id);
        if is_mixed {
            nearest.causes.push(format!(
                "{held} came before {rival} in some outputs, and after it in others"
            ));
            let remedy = "if the outputs need not agree on that, write `independent = true` in one";
            nearest.remedies.push(remedy.to_string());
        } else if may_swap(first) {
            nearest.causes.push(format!("neither order of {held} and {rival} gives this"));
        }
    }
    Ok(nearest)
}

/// Adds a violation to right rows if both inputs of a pair were accepted, and this order rejects one.
/// Two guests who are both told that a seat is theirs leave the same row as one who is.
fn with_answers(
    serial: &RunComparison,
    group: &[usize],
    mut explained: ExplainedOutputs,
) -> Result<ExplainedOutputs, String> {
    let owes_rows = |number: &usize| !serial.outputs()[*number].claims.guarantee().gap;
    let Some(place) = group.iter().position(owes_rows) else { return Ok(explained) };
    if !serial.is_right(group, &explained) {
        return Ok(explained);
    }
    let observation = &serial.run.application;
    // A further attempt may be told no more than that its input is known.
    let is_accepted = |message: &usize| {
        let sent = &observation.sent[*message];
        sent.acknowledged_ns.is_some() && sent.attempts() == 1
    };
    let mut overlapping = Vec::new();
    for pair in observation.overlaps.iter().filter(|pair| pair.held != pair.rival) {
        let rivals = serial.application.rivals_in(pair);
        overlapping.extend(rivals.into_iter().map(|rival| [pair.held, rival]));
    }
    for both in overlapping {
        let reference = serial.with_copies(&vec![1; observation.sent.len()])?;
        let is_rejected = |message: &usize| reference.application.sent[*message].is_rejected;
        if both.iter().all(is_accepted) && both.iter().any(is_rejected) {
            let [held, rival] = both.map(|message| &serial.application.messages[message].id);
            let text = format!("{held} and {rival} were both accepted, and only one took effect");
            if serial.has_known_order {
                let remedy = String::new();
                explained.outputs[place].differences.misplaced =
                    Some(MisplacedRow { text, remedy });
            } else {
                explained.doubt = Some(format!("{text}, but other inputs may have come between"));
            }
        }
    }
    Ok(explained)
}

/// The orders of all messages in which each rival comes right after its held message, or right before.
/// If a rival has brought earlier requests of its flow, the held message may also come between them.
fn serial_orders(
    application: &Application,
    pairs: &[Overlapped],
    may_swap: impl Fn(&Overlapped) -> bool,
) -> Vec<Vec<usize>> {
    let mut orders = vec![Vec::from_iter(0..application.messages.len())];
    let moving = pairs.iter().filter(|pair| pair.held != pair.rival && !pair.is_put_off);
    for (number, pair) in moving.enumerate() {
        let rivals = application.rivals_in(pair);
        let most_overtaking = if may_swap(pair) && number < SWAPPED_MAX { rivals.len() } else { 0 };
        let mut moved = Vec::new();
        for mut order in orders {
            order.retain(|message| !rivals.contains(message));
            let held = order.iter().position(|message| *message == pair.held);
            let (before, from_held) = order.split_at(held.expect("it was sent"));
            for overtaking in 0..=most_overtaking {
                let (early, late) = rivals.split_at(overtaking);
                moved.push([before, early, &[pair.held], late, &from_held[1..]].concat());
            }
        }
        orders = moved;
    }
    orders
}

/// The attempts of a run to send a message.
fn attempts<'r>(
    comparison: &RunComparison<'r>,
    run: &'r Recorded,
    message: usize,
) -> impl Iterator<Item = &'r Operation> {
    let id = comparison.application.messages.get(message).map(|message| message.id.as_str());
    run.history.iter().filter(move |attempt| id.is_some() && attempt.call.value.as_text() == id)
}

/// When the plain run sent a message; `None` if there is no such message.
fn sent_ns(comparison: &RunComparison, message: usize) -> Option<Nanos> {
    attempts(comparison, &comparison.expectation.plain, message).next().map(|it| it.invoked_ns)
}

/// The rows of an output that the plain run showed after one message, and before the next.
fn rows_after<'c>(comparison: &'c RunComparison, output: usize, message: usize) -> Vec<&'c Row> {
    let start_ns = sent_ns(comparison, message).unwrap_or(0) + 1;
    let period = start_ns..sent_ns(comparison, message + 1).unwrap_or(Nanos::MAX);
    let changes = comparison.expectation.plain.application.outputs[output].changes.iter();
    changes
        .filter(|change| period.contains(&change.at_ns))
        .flat_map(|change| &change.rows)
        .collect()
}

/// Whether it was the request of the held message that the fault held up, and no work beside it.
fn has_waited(comparison: &RunComparison, pair: &Overlapped) -> bool {
    let run = comparison.run;
    let fault = &run.faults[pair.fault];
    let middle_ns = fault.at.unwrap_or(0).midpoint(fault.until);
    let is_at_arrival = run.points.triggers.get(&pair.fault).is_some_and(|point| {
        matches!(point.action, Action::Receive(_))
            && point.peer.as_ref().is_some_and(|peer| !run.nodes.contains(&peer.host))
    });
    let first = attempts(comparison, run, pair.held).next();
    !pair.was_answered && (is_at_arrival || first.is_some_and(|it| it.completed_ns > middle_ns))
}

/// Whether the plain run has finished each message before it sent the next. Each accepted one shows in
/// all outputs by then, and nothing follows later than that after the last one before the probe.
fn keeps_up(comparison: &RunComparison) -> bool {
    let load = 0..comparison.application.load().len();
    let times: Vec<Nanos> =
        load.clone().filter_map(|message| sent_ns(comparison, message)).collect();
    let gap_ns = times.windows(2).map(|pair| pair[1] - pair[0]).min().unwrap_or(0);
    let sent = &comparison.expectation.plain.application.sent;
    let load = load.filter(|message| !sent[*message].is_rejected);
    let mut outputs = comparison.outputs().iter().enumerate();
    comparison.expectation.last_row_ns() < times.last().unwrap_or(&0) + gap_ns
        && outputs.all(|(number, output)| {
            output.must_be_empty()
                || load.clone().all(|message| !rows_after(comparison, number, message).is_empty())
        })
}

/// Says so if two different inputs overlapped, and the outputs show no data that both have touched.
pub fn note(comparison: &RunComparison) -> Option<String> {
    let pair = comparison.run.application.overlaps.iter().find(|pair| pair.held != pair.rival)?;
    let mut views = comparison.expectation.shape.views.iter().enumerate();
    let has_common_row = views.any(|(number, view)| {
        let Ok(view) = view else { return false };
        let keys = |rows: Vec<Row>| BTreeSet::from_iter(rows.iter().map(|row| view.key_of(row)));
        let [held, rival] = [pair.held, pair.rival].map(|message| {
            let rows: Vec<Row> =
                rows_after(comparison, number, message).into_iter().cloned().collect();
            keys(view.reduce(&rows))
        });
        // Without a key, a row that a later input changes is one that does not stay.
        let lasting = keys(view.reduce(final_rows(&comparison.expectation.plain, number)));
        !held.is_disjoint(&rival) || !held.is_subset(&lasting)
    });
    (!has_common_row).then(|| NO_COMMON_ROW.to_string())
}
