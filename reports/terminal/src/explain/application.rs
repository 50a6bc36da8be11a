//! The numbers of one run of an application, as sentences.

use aftermath_record::format::application::{Application, Output};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::{Record, Status};
use aftermath_record::words::history::duration;
use aftermath_record::words::outcome::NO_GUARANTEE;
use aftermath_record::words::{
    amount, application as words, counted, guarantee, in_unit, list, title, untimed_work,
};

/// A line for each output, one for the cost, and the notes on both.
pub(super) fn measurements(record: &Record, application: &Application) -> Vec<String> {
    let mut lines: Vec<String> = application.outputs.iter().map(output).collect();
    let untimed_ns = record.history.as_ref().and_then(|history| history.untimed_work_ns);
    lines.extend(untimed_ns.map(|ns| untimed_work(ns, false)));
    lines.extend(cost(record));
    for output in application.outputs.iter().filter(|output| !output.left_out.is_empty()) {
        lines.push(words::left_out(&output.name, &output.left_out));
    }
    if !application.unwatched.is_empty() {
        lines.push(words::unwatched(&application.unwatched));
    }
    lines.extend(application.remedies.iter().cloned());
    if record.status == Status::Held && !record.faults.is_empty() {
        lines.push(format!("the run {}", words::waited(application.quiet_ns)));
    }
    lines
}

/// "payments: at most once; 10 rows expected, 1 lost; downtime 1.2 s, recovery time 1.3 s".
fn output(output: &Output) -> String {
    let observed = output.observed.as_ref().map_or_else(|| NO_GUARANTEE.to_owned(), guarantee);
    let mut parts = vec![observed, rows(output)];
    let times = [("downtime", output.downtime), ("recovery time", output.recovery_time)];
    let times =
        times.iter().filter_map(|(name, time)| Some(format!("{name} {}", duration(*time)?)));
    parts.extend(times.reduce(|a, b| format!("{a}, {b}")));
    format!("{}: {}", output.name, parts.join("; "))
}

fn rows(output: &Output) -> String {
    let Some(counts) = output.counts else { return "its rows were not compared".to_owned() };
    let mut text = format!("{} expected", counted(counts.expected as f64, "row"));
    for (count, fate) in [
        (counts.lost, "lost"),
        (counts.pending, "still pending"),
        (counts.duplicates, "duplicated"),
        (counts.wrong, "wrong"),
        (counts.unexpected, "unexpected"),
        (counts.reordered, "out of order"),
        (output.from_resends, "from resends"),
    ] {
        if count > 0 {
            text += &format!(", {} {fate}", amount(count as f64));
        }
    }
    text
}

/// "without faults: calls per input 4.2, syncs per input 2 and bytes per input 910".
fn cost(record: &Record) -> Option<String> {
    let mut costs = Vec::new();
    for quantity in Quantity::PER_INPUT.into_iter().chain(Quantity::FURTHER_COSTS) {
        let Some(number) = quantity.read(record) else { continue };
        let number = number.at_least();
        costs.push(format!("{} {}", title(quantity), in_unit(quantity.unit(), number as f64)));
    }
    (!costs.is_empty()).then(|| format!("without faults: {}", list(costs)))
}
