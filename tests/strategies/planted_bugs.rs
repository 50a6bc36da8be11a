//! Every planted bug is found, with evidence and a command that reproduces it. Honest code passes
//! in the same situation.

use crate::support::{PROGRAM, campaign, command, finish, load, parse, root, text_of};
use aftermath_record::record::{Record, Status};
use aftermath_systems::planted_bugs::ALL;
use std::collections::BTreeSet;

const DIRECTORY: &str = "scenarios/planted";

fn path_of(bug: &str) -> String {
    format!("{DIRECTORY}/{bug}.toml")
}

#[test]
fn every_planted_bug_has_its_scenario_and_every_scenario_its_bug() {
    let names: BTreeSet<String> = ALL.iter().map(|bug| format!("{}.toml", bug.name)).collect();
    assert_eq!(names.len(), ALL.len(), "two bugs have one name");
    let kinds: BTreeSet<_> = ALL.iter().map(|bug| bug.bug).collect();
    assert_eq!(kinds.len(), ALL.len(), "one bug has two names");
    let entries = std::fs::read_dir(root().join(DIRECTORY)).expect("the directory is there");
    let files: BTreeSet<String> = entries
        .map(|entry| entry.expect("an entry").file_name().to_string_lossy().into_owned())
        .collect();
    assert_eq!(files, names);
    for bug in ALL {
        let planted = format!("plant = \"{}\"", bug.name);
        let text = text_of(&path_of(bug.name));
        assert!(text.lines().any(|line| line == planted), "{} does not plant it", bug.name);
    }
}

#[test]
#[ignore = "gate"]
fn every_planted_bug_is_found_with_evidence_and_a_line_that_reproduces_it() {
    for bug in ALL {
        let outcome = campaign(&load(&path_of(bug.name)));
        let fails = outcome.cases.iter().any(|case| case.status == Status::Broken);
        assert!(fails, "{}: no case is broken", bug.name);
        let records = outcome.records;
        let named = records.iter().all(|record| record.run.planted.as_deref() == Some(bug.name));
        assert!(named, "{}: a record does not name the planted bug", bug.name);
        let broken = records.iter().filter(|record| record.status == Status::Broken);
        let found = broken.filter(|record| !record.witnesses.is_empty()).collect::<Vec<_>>();
        // The last, because a replay without `--seed` takes the first.
        let record = found.last().unwrap_or_else(|| panic!("{} has no evidence", bug.name));
        assert!(!record.reasons.is_empty(), "{} is broken without a reason", bug.name);
        reproduces(record);
    }
}

/// Runs the replay command of a record in a shell: it must find the same run broken again.
fn reproduces(record: &Record) {
    let arguments =
        record.replay.strip_prefix("aftermath ").expect("the command begins with the program");
    let mut shell = command("sh");
    shell.arg("-c").arg(format!("exec \"$0\" {arguments}")).arg(PROGRAM);
    let ran = finish(shell).exits(1);
    let shown = |text: &str| assert!(ran.stdout.contains(text), "{text} is not in {}", ran.stdout);
    shown(&format!("trace hash {}", record.trace_hash));
    let witness = &record.witnesses[0];
    shown(witness.checker.name());
    shown(&witness.subject);
}

#[test]
#[ignore = "gate"]
fn honest_code_passes_in_the_same_situations() {
    for bug in ALL {
        let path = path_of(bug.name);
        let text = text_of(&path);
        let honest: Vec<&str> = text.lines().filter(|line| !line.starts_with("plant = ")).collect();
        assert_ne!(honest.len(), text.lines().count());
        let outcome = campaign(&parse(&honest.join("\n"), &path));
        let records = outcome.records;
        let why: Vec<_> = records
            .iter()
            .filter(|record| record.status != Status::Held)
            .map(|record| format!("seed {}: {:?}", record.run.seed, record.reasons))
            .collect();
        // What a strategy does not claim, honest code need not do.
        let passes = |status| matches!(status, Status::Held | Status::NotCovered);
        // Its case still fails if it then loses data, because the scenario does not accept that.
        let has_only_such_loss = records.iter().any(|record| record.has_loss_to_accept())
            && records.iter().all(|record| passes(record.status));
        let passed = has_only_such_loss || outcome.cases.iter().all(|case| passes(case.status));
        assert!(passed, "{}:\n{}", bug.name, why.join("\n"));
        assert!(!records.is_empty() && records.iter().all(|record| record.run.planted.is_none()));
    }
}

/// A coordinator that waits for a lost spare only delays outputs. The judge reports the missing
/// leader, unless another fault prevents the take-over.
#[test]
fn an_instance_without_a_leader_is_reported_unless_another_fault_excuses_it() {
    let path = path_of("restart-onto-dead-spare");
    let told = |change: &dyn Fn(String) -> String| {
        let scenario = parse(&change(text_of(&path)), &path);
        let records = campaign(&scenario).records;
        assert_eq!(records.len(), 5);
        let tells = |record: &&Record| record.reasons.iter().any(|why| why.starts_with("leader: "));
        records.iter().filter(tells).count()
    };
    assert_eq!(told(&|text| text), 5);
    let honest = |text: String| text.replace("plant = \"restart-onto-dead-spare\"\n", "");
    assert_eq!(told(&honest), 0, "the coordinator asks the live machine");
    let and = |fault: &'static str| move |text: String| format!("{text}\n[[fault]]\n{fault}");
    let cut = "partition = { between = [\"source\", \"count\"] }\nat = \"1s\"\nfor = \"0.2s\"\n";
    assert_eq!(told(&and(cut)), 0, "the source cannot be reached");
    let still = "pause = { node = \"coordinator\" }\nat = \"1s\"\nfor = \"20ms\"\n";
    assert_eq!(told(&and(still)), 0, "the coordinator is paused");
    let soon = |text: String| text.replace("after = \"400ms\"", "after = \"60ms\"");
    assert_eq!(told(&soon), 0, "the spare may still be needed when the leader dies");
    let gone = |text: String| text.replace("for = \"100ms\"\n", "");
    assert_eq!(told(&gone), 0, "no machine is up");
}
