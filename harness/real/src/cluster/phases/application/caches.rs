//! Finds out whether the keys that a run lacks at its end were only cached.
//!
//! Neither a name nor a time to live proves that. So the requests that only read are sent again, and a
//! key that comes back with the rows of the reference run counts as present. A `GET` may also write data,
//! as one that counts views does. So a second round must leave the key as it is, and a key that never
//! expires keeps the run from holding. This is tried only for discovered keys of Redis.

use super::ask::ask_patiently;
use super::inputs::Sender;
use super::outputs::read_request;
use super::progress::Progress;
use crate::error::Result;
use aftermath_core::application::cells::EXPIRES;
use aftermath_core::application::{Destination, Goal, Reading, Row, Source};
use std::collections::BTreeSet;

/// The column that has the name of a key.
const KEY: &str = "key";

/// Adds the keys that the application rebuilds to the result. All other outputs must have been read.
pub fn refill(progress: &Progress, sender: &Sender) -> Result<()> {
    let Progress { run, application, plan, .. } = progress;
    let rows_of = |output: usize| run.recorded.lock().application.outputs[output].rows.clone();
    let mut incomplete: Vec<(usize, &Goal)> = Vec::new();
    for (number, (output, goal)) in application.outputs.iter().zip(&plan.goals).enumerate() {
        if output.lacks_guarantee && matches!(output.source, Source::Keys(_)) {
            incomplete.extend(
                goal.iter().filter(|it| !it.is_met(&rows_of(number))).map(|it| (number, it)),
            );
        }
    }
    let only_reads = |message: &usize| matches!(&sender.input_of(*message).destination, Destination::Http { method, .. } if method == "GET");
    let reading = Vec::from_iter((0..application.messages.len()).filter(only_reads));
    if incomplete.is_empty() || [0, application.messages.len()].contains(&reading.len()) {
        return Ok(());
    }
    let first_round = read_after(progress, sender, &reading, &incomplete)?;
    let second_round = read_after(progress, sender, &reading, &incomplete)?;
    for ((output, goal), (rows, again)) in
        incomplete.into_iter().zip(first_round.into_iter().zip(second_round))
    {
        let present =
            BTreeSet::from_iter(rows_of(output).into_iter().filter_map(|mut row| row.remove(KEY)));
        let is_rebuilt = |row: &Row| {
            let shown = goal.view.reduce(std::slice::from_ref(row));
            row.get(KEY).is_some_and(|key| !present.contains(key))
                && again.contains(row)
                && shown.iter().all(|it| goal.rows.contains(it))
        };
        let rebuilt = Vec::from_iter(rows.into_iter().filter(is_rebuilt));
        if !rebuilt.is_empty() {
            let name = &application.outputs[output].name;
            run.note(format!(
                "{name} lacked keys at the end, and a GET of the inputs rebuilt them"
            ));
        }
        let log = &mut run.recorded.lock().application.outputs[output];
        log.has_rebuilt_lasting_key = rebuilt.iter().any(|row| !row.contains_key(EXPIRES));
        log.rows.extend(rebuilt);
    }
    Ok(())
}

/// Sends these messages again, and returns the rows of these outputs. One that cannot be read has none.
fn read_after(
    progress: &Progress,
    sender: &Sender,
    messages: &[usize],
    outputs: &[(usize, &Goal)],
) -> Result<Vec<Vec<Row>>> {
    let run = progress.run;
    for message in messages {
        if run.recorded.lock().application.sent[*message].acknowledged_ns.is_some() {
            sender.exchange(*message, true)?;
        }
    }
    let read = |(output, _): &(usize, &Goal)| {
        let reading =
            ask_patiently::<Reading>(run, run.readers[*output], read_request(progress, *output))?;
        Ok(reading.unwrap_or_default().rows)
    };
    outputs.iter().map(read).collect()
}
