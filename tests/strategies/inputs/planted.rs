//! A harmless redelivery hides no planted bug that loses state.

use crate::support::{campaign, judge, parse, plan, text_of};
use aftermath_record::record::{Record, Status};
use aftermath_systems::planted_bugs::ALL;
use toml::{Table, Value};

/// The scenario with early redeliveries to its first operator with state.
fn with_redelivery(text: &str, path: &str) -> Table {
    let plan = plan(&parse(text, path).cases[0].config, 0, 0);
    let systems = &plan.systems;
    let mut ends =
        systems.edges.iter().map(|it| (systems.operator(it.from), systems.operator(it.to)));
    let found = ends.find(|(_, to)| to.operator().is_some_and(|task| task.has_aggregates()));
    let (from, to) = found.expect("the job has state");
    let fault = format!(
        "redelivery = {{ from = '{}', to = '{}', probability = '50%', within = '2ms' }}
        at = '5ms'
        for = '20ms'",
        from.name, to.name
    );
    let mut scenario: Table = text.parse().unwrap();
    let faults = scenario.entry("fault").or_insert(Value::Array(Vec::new()));
    faults.as_array_mut().unwrap().push(fault.parse::<Table>().unwrap().into());
    scenario
}

fn without_deduplication(text: &str) -> String {
    let mut scenario: Table = text.parse().unwrap();
    let protection = scenario.entry("protection").or_insert(Table::new().into());
    protection.as_table_mut().unwrap().insert("dedup".into(), "off".into());
    scenario.to_string()
}

fn loses_inputs(record: &Record) -> bool {
    record.status == Status::Broken && record.counts.inputs.is_some_and(|it| it.missing > 0)
}

/// This bug needs no fault, so the reference run has it too.
#[test]
fn keys_that_a_rescaling_leaves_behind_are_found_beside_a_redelivery() {
    let path = "scenarios/planted/keys-left-behind.toml";
    let text = with_redelivery(&without_deduplication(&text_of(path)), path).to_string();
    let scenario = parse(&text, path);
    assert_eq!(judge(&scenario, &scenario.cases[0], 0).status, Status::Broken);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn every_bug_that_loses_state_is_found_beside_a_redelivery() {
        let mut tried = Vec::new();
        let mut problems = Vec::new();
        for bug in ALL {
            let path = format!("scenarios/planted/{}.toml", bug.name);
            let text = text_of(&path);
            let records = |text: &str| campaign(&parse(text, &path)).records;
            if !records(&text).iter().any(loses_inputs) {
                continue;
            }
            tried.push(bug.name);
            // Some bugs lose inputs only because deduplication drops what they have reordered.
            let unprotected = without_deduplication(&text);
            let counts_copies = records(&unprotected).iter().any(loses_inputs);
            let mut scenario =
                with_redelivery(if counts_copies { &unprotected } else { &text }, &path);
            let buggy = records(&scenario.to_string());
            // A run that the bug leaves stuck has no account, and shows its loss in the outputs.
            let is_stuck = |it: &Record| {
                it.status == Status::Broken && !it.observed.settles && it.counts.lost > 0
            };
            if !buggy.iter().any(|it| loses_inputs(it) || is_stuck(it)) {
                let runs: Vec<_> = buggy
                    .iter()
                    .map(|it| (it.status, aftermath_record::words::happened(it)))
                    .collect();
                problems.push(format!("{} is hidden: {runs:?}", bug.name));
            }
            scenario.remove("plant");
            let honest = records(&scenario.to_string());
            if let Some(broken) = honest.iter().find(|it| it.claim_status() == Status::Broken) {
                problems.push(format!("{} breaks without its bug: {:?}", bug.name, broken.reasons));
            }
            if counts_copies
                && !honest
                    .iter()
                    .any(|it| it.counts.inputs.is_some_and(|inputs| inputs.repeated > 0))
            {
                problems.push(format!("{} had no repeats beside it", bug.name));
            }
        }
        println!("{} bugs lose state: {tried:?}", tried.len());
        assert!(problems.is_empty(), "{}", problems.join("\n"));
        assert!(tried.contains(&"delta-skipped") && tried.contains(&"no-state-copy"), "{tried:?}");
    }
}
