//! Finds out whether the keys that a run lacks at its end were only cached.
//!
//! Neither a name nor a time to live proves that. So the requests that only read are sent once more,
//! and a key that comes back with the rows of the reference run counts as present. That is tried only
//! for discovered keys of Redis, and only if some other request writes.

use super::ask::ask_patiently;
use super::inputs::Sender;
use super::outputs::read_request;
use super::progress::Progress;
use crate::error::Result;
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
    for message in reading {
        if run.recorded.lock().application.sent[message].acknowledged_ns.is_some() {
            sender.exchange(message, true)?;
        }
    }
    for (output, goal) in incomplete {
        let Ok(Reading { rows, .. }) =
            ask_patiently(run, run.readers[output], read_request(progress, output))?
        else {
            continue;
        };
        let present =
            BTreeSet::from_iter(rows_of(output).into_iter().filter_map(|mut row| row.remove(KEY)));
        let is_rebuilt = |row: &Row| {
            let shown = goal.view.reduce(std::slice::from_ref(row));
            row.get(KEY).is_some_and(|key| !present.contains(key))
                && shown.iter().all(|it| goal.rows.contains(it))
        };
        let rebuilt = Vec::from_iter(rows.into_iter().filter(is_rebuilt));
        if !rebuilt.is_empty() {
            let name = &application.outputs[output].name;
            run.note(format!(
                "{name} lacked keys at the end, and a GET of the inputs rebuilt them"
            ));
        }
        run.recorded.lock().application.outputs[output].rows.extend(rebuilt);
    }
    Ok(())
}
