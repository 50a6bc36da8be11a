//! Sweeps of a small real worker on Redis. `worker.toml` has its cases.

use crate::support::{Ran, Scratch, aftermath, records_in};
use aftermath_record::program_steps::ProgramSteps;
use aftermath_record::record::{Record, Status};

const WORKER: &str = "tests/clusters/sweep/worker.toml";

fn sweep(file: &str, out: &str, options: &[&str]) -> Ran {
    aftermath(&[&["sweep", file, "--out", out], options].concat())
}

fn steps(record: &Record) -> &ProgramSteps {
    &record.history.as_ref().unwrap().steps
}

/// The steps of the faults of each run with this status.
fn steps_with(records: &[Record], status: Status) -> Vec<Vec<&str>> {
    let with_status = records.iter().filter(|record| record.status == status);
    with_status
        .map(|record| steps(record).trial.iter().map(|tried| &*tried.step).collect())
        .collect()
}

#[test]
#[ignore = "gate"]
fn a_bug_on_a_rare_path_is_found_at_its_step_and_replays() {
    let scratch = Scratch::new("sweep-rare");
    let shards = [scratch.at("1"), scratch.at("2")];
    for (out, shard) in shards.iter().zip(["1/2", "2/2"]) {
        sweep(WORKER, out, &["--case", "rare path", "--shard", shard]);
    }
    let merged = scratch.at("merged");
    let ran = aftermath(&["report", &shards[0], &shards[1], "--out", &merged, "--strict"]).exits(1);
    assert!(!ran.stderr.contains("does not link"), "{}", ran.stderr);
    let printed = ran.unwrapped();
    assert!(
        printed.contains("crashed after LREM taken, before SADD paid: value 7 lost"),
        "{printed}"
    );
    assert!(printed.contains("with --role queue"), "{printed}");

    let records: Vec<Record> = shards.iter().flat_map(|out| records_in(out)).collect();
    // The worker exits after a lost reply or request, and is restarted although its role has no
    // `restart`.
    let mut broken = steps_with(&records, Status::Broken).concat();
    broken.sort_unstable();
    assert_eq!(broken, ["LREM taken to queue1", "LREM taken to queue1", "SADD paid to queue1"]);
    assert!(steps_with(&records, Status::Inconclusive).is_empty());
    // A trial that had differed from the first run before its fault would have a note.
    let mut trials = records.iter().filter(|record| !steps(record).trial.is_empty());
    assert!(trials.all(|record| record.history.as_ref().unwrap().notes.is_empty()));

    let found = records.iter().find(|record| record.status == Status::Broken).unwrap();
    let file = found.replay.strip_prefix("aftermath replay ").unwrap();
    let again = scratch.at("again");
    aftermath(&["run", file, "--out", &again]).exits(1);
    assert_eq!(records_in(&again)[0].trace_hash, found.trace_hash);
}

#[test]
#[ignore = "gate"]
fn a_run_says_that_its_crashes_met_an_idle_worker() {
    let scratch = Scratch::new("sweep-idle");
    let out = scratch.at("out");
    let ran = aftermath(&["run", WORKER, "--case", "rare path", "--seeds", "0..2", "--out", &out]);
    let printed = ran.exits(0).unwrapped();
    assert!(
        printed.contains("while it was idle") && printed.contains("aftermath sweep"),
        "{printed}"
    );
}

#[test]
#[ignore = "gate"]
fn a_step_that_never_comes_is_no_pass() {
    let scratch = Scratch::new("sweep-never");
    let fault =
        "fault = [{ process-crash = { node = 'worker1' }, at = { step = 'SADD payd to queue1' } }]";
    let file = variant(&scratch, fault);
    let ran = aftermath(&["run", &file, "--case", "variant", "--out", &scratch.at("out")]).exits(3);
    assert!(ran.unwrapped().contains("never injected"), "{}", ran.stdout);
    assert!(ran.unwrapped().contains("did you mean \"SADD paid to queue1\"?"), "{}", ran.stdout);
}

#[test]
#[ignore = "gate"]
fn a_step_of_one_node_starts_a_fault_of_another() {
    let scratch = Scratch::new("sweep-other");
    let at = "{ step = 'answer SADD paid from worker1', node = 'queue1', nth = 7 }";
    let fault =
        format!("fault = [{{ process-crash = {{ node = 'worker1' }}, at = {at}, for = '1s' }}]");
    let file = variant(&scratch, &fault);
    let out = scratch.at("out");
    aftermath(&["run", &file, "--case", "variant", "--out", &out]).exits(0);
    let records = records_in(&out);
    let fault = &steps(&records[0]).faults[0];
    assert_eq!((&*fault.node, fault.target.as_deref()), ("queue1", Some("worker1")));
    assert_eq!(records[0].faults[0].met, ["worker1 was killed"]);
}

#[test]
fn options_that_do_not_fit_are_rejected_before_any_run() {
    let scratch = Scratch::new("sweep-options");
    let out = scratch.at("out");
    for (file, options, expected) in [
        (WORKER, ["--role", "wroker"], "did you mean `worker`?"),
        (WORKER, ["--faults", "redelivery"], "cannot inject redelivery"),
        (WORKER, ["--pause", "0s"], "--pause must be above 0"),
        ("scenarios/sweep.toml", ["--role", "count"], "--role is for clusters"),
        ("scenarios/sweep.toml", ["--faults", "lost-reply"], "lost-reply is for clusters"),
        ("scenarios/clusters/embedded.toml", ["--jobs", "1"], "does not see their steps"),
    ] {
        sweep(file, &out, &options).exits(2).complains(expected);
    }
}

/// Writes a copy of the worker with one more case, which is called `variant` and has these lines.
fn variant(scratch: &Scratch, lines: &str) -> String {
    let text_of = |name: &str| crate::support::text_of(&WORKER.replace("worker.toml", name));
    for name in ["client.py", "resp.py", "worker.py"] {
        scratch.write(name, text_of(name));
    }
    let case = format!("\n[[case]]\nname = 'variant'\n{lines}\n");
    scratch.write("worker.toml", text_of("worker.toml") + &case)
}

mod wide {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    #[test]
    #[ignore = "wide"]
    fn each_wrong_design_of_the_recipe_breaks_at_its_step_in_few_runs() {
        let scratch = Scratch::new("sweep-orders");
        for (case, expected) in [
            ("acknowledge first", Some("XACK orders to queue1")),
            ("marker first", Some("SETNX seen:N to queue1")),
            ("plain insert", Some("INSERT payments to db1")),
            ("idempotent insert", None),
        ] {
            let out = scratch.at(case);
            let ran = sweep("scenarios/clusters/orders.toml", &out, &["--case", case]);
            ran.exits(expected.is_some().into());
            // A lost request is a fault before its step, so it shows the same bug a step later.
            let mut records = records_in(&out);
            records
                .retain(|record| steps(record).trial.iter().all(|it| it.fault != "lost-request"));
            let broken: BTreeSet<&str> =
                steps_with(&records, Status::Broken).concat().into_iter().collect();
            assert_eq!(broken, expected.into_iter().collect(), "{case}");
            assert!(records.len() <= 25, "{case}: {} runs", records.len());
        }
    }

    /// The operations of a worker that writes one row for each order if nothing fails.
    fn program() -> impl Strategy<Value = String> {
        let insert = prop_oneof![Just("insert"), Just("insert-once")];
        let listed = (insert, any::<bool>(), any::<bool>()).prop_map(|(insert, marks, logs)| {
            let optional = [marks.then_some("mark"), logs.then_some("log")];
            [insert, "acknowledge"].into_iter().chain(optional.into_iter().flatten()).collect()
        });
        listed.prop_shuffle().prop_map(|operations: Vec<&str>| operations.join(" "))
    }

    /// Each fault of a sweep with what it has led to: the status, a loss, a duplicate, stuck work.
    fn outcomes(file: &str, out: &str, options: &[&str]) -> BTreeSet<String> {
        sweep(file, out, &[&["--case", "variant"], options].concat());
        let outcome = |record: &Record| {
            let fault = &steps(record).trial.first()?.fault;
            let counts = [record.counts.lost, record.counts.duplicates, record.counts.pending];
            Some(format!("{fault} {:?} {:?}", record.status, counts.map(|count| count > 0)))
        };
        records_in(out).iter().filter_map(outcome).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 4,
            max_shrink_iters: 0,
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        #[ignore = "wide"]
        fn the_default_sweep_finds_every_kind_of_outcome(usual in program(), rare in program()) {
            let scratch = Scratch::new("sweep-generated");
            let set = format!("set = {{ 'vars.USUAL' = '{usual}', 'vars.RARE' = '{rare}' }}");
            let file = variant(&scratch, &set);
            let of_default = outcomes(&file, &scratch.at("default"), &[]);
            let of_all_points = outcomes(&file, &scratch.at("all"), &["--every-point"]);
            println!("{usual} | {rare}: {of_default:?}");
            prop_assert!(!of_default.is_empty());
            prop_assert_eq!(of_default, of_all_points);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_bug_in_the_recovery_needs_a_second_crash() {
        let scratch = Scratch::new("sweep-second");
        let out = scratch.at("out");
        let options = ["--step", "reply to BLMOVE", "--faults", "process-crash", "--second"];
        sweep(WORKER, &out, &[&["--case", "recovery"], &options[..]].concat()).exits(1);
        let records = records_in(&out);
        let first = "reply to BLMOVE orders from queue1";
        let expected =
            [[first, "LPOP taken to queue1"], [first, "reply to LPOP taken from queue1"]];
        assert_eq!(steps_with(&records, Status::Broken), expected);
    }
}
