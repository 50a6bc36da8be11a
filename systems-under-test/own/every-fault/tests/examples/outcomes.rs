//! What each fault does to the examples, checked against the table in `docs/results.md`.

use super::{Example, examples};
use aftermath::{Record, Status};
use std::panic::{AssertUnwindSafe, catch_unwind};

const OF_HOSTS: [&str; 13] = [
    "process-crash",
    "machine-loss",
    "power-loss",
    "pause",
    "slow-node",
    "storage-slow",
    "storage-refuse",
    "storage-lose",
    "storage-tear",
    "process-stop",
    "clock-offset",
    "clock-jump",
    "clock-drift",
];

const OF_LINKS: [&str; 8] = [
    "partition",
    "slow-link",
    "message-loss",
    "connection-reset",
    "duplicate",
    "reorder",
    "redelivery",
    "heartbeat-loss",
];

/// The worst outcome of these runs, in bold if it breaks the guarantee.
fn outcome(records: &[Record]) -> String {
    let any = |is: fn(&Record) -> bool| records.iter().any(is);
    let outcome = if any(|record| record.counts.lost > 0) {
        "lost"
    } else if any(|record| record.counts.duplicates > 0) {
        "duplicated"
    } else if records.iter().all(|record| record.status == Status::Inconclusive) {
        "no effect"
    } else {
        "held"
    };
    let breaks = any(|record| record.status == Status::Broken);
    if breaks { format!("**{outcome}**") } else { outcome.to_string() }
}

fn row(fault: &str, place: &str, examples: &[Example], at: fn(&Example) -> &str) -> String {
    let outcomes = examples.iter().map(|example| {
        let start = if fault == "clock-offset" { "0s" } else { "700ms..1200ms" };
        let scenario = example.scenario().fault(fault, at(example), start, "800ms");
        let results = catch_unwind(AssertUnwindSafe(|| scenario.seeds(0..3).run()));
        results.map_or("rejected".to_string(), |results| outcome(results.records()))
    });
    format!("| `{fault}` | {place} | {} |", outcomes.collect::<Vec<_>>().join(" | "))
}

#[test]
fn each_fault_does_to_the_examples_what_the_documentation_says() {
    // All services are described before the first of them runs.
    let examples = examples();
    let hosts = OF_HOSTS.map(|fault| row(fault, "host", &examples, |example| example.host));
    let links = OF_LINKS.map(|fault| {
        [
            row(fault, "client and host", &examples, |example| example.link),
            row(fault, "host and host", &examples, |example| example.inner_link),
        ]
    });
    let rows = [&hosts[..], links.as_flattened()].concat();

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/results.md");
    let document = std::fs::read_to_string(path).expect("the document is there");
    let table = document.lines().skip_while(|line| !line.starts_with("| fault | where |"));
    let table: Vec<&str> = table.skip(2).take_while(|line| line.starts_with('|')).collect();
    assert!(table == rows, "docs/results.md must say:\n{}", rows.join("\n"));
}
