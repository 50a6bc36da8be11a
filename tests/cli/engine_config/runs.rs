//! Runs the scenarios that `init` writes, and compares the results with values worked out by hand.

use super::init;
use crate::support::{Ran, Scratch, aftermath, aftermath_at, assert_fits, records_in, text_of};
use aftermath::Record;
use aftermath_record::quantity::{Number, Quantity};

/// The scenario with its faults at the start of their cycle only, because all steps take long.
fn first_step(scenario: &str) -> String {
    let mut scenario: toml::Table = scenario.parse().unwrap();
    for case in scenario["case"].as_array_mut().unwrap() {
        case["fault"][0]["at"] = case["fault"][0]["at"]["stepped_from"].clone();
    }
    scenario.to_string()
}

fn run_first_step(scenario: &str, case: &str) -> (Ran, Record) {
    let scratch = Scratch::new("engine-run");
    let file = scratch.write("job.toml", first_step(scenario));
    let out = scratch.at("out");
    let ran = aftermath(&["run", &file, "--case", case, "--out", &out]);
    (ran, records_in(&out).remove(0))
}

/// The exact value of a time, which a stream that ends too early does not have.
#[track_caller]
fn seconds(record: &Record, quantity: Quantity) -> f64 {
    quantity.read(record).and_then(Number::exact).expect("an exact time") as f64 / 1e9
}

/// Flink notices the kill after 10 to 20 s, and three restarts onto the dead TaskManager take 3 s.
#[test]
fn a_job_that_gives_up_fails_the_command() {
    let text = "execution.checkpointing.interval: 5s\nparallelism.default: 2\n\
                restart-strategy.type: fixed-delay\nrestart-strategy.fixed-delay.attempts: 3\n";
    let scenario = init("flink", "config.yaml", text).1;
    for case in ["exactly once, killed", "at least once, killed"] {
        let (ran, record) = run_first_step(&scenario, case);
        ran.exits(1);
        assert!(record.counts.lost > 0);
    }
}

/// Detection takes 10 to 20 s, the restart delay 1 s and the deployment 1 s. A new TaskManager takes
/// 30 s, during which the delay passes.
#[test]
fn a_deployment_without_an_idle_task_manager_waits_for_a_new_one() {
    let keys = "execution.checkpointing.interval: 10s";
    let running_again = |text: &str| {
        let (ran, record) =
            run_first_step(&init("flink", "a.yaml", text).1, "at least once, killed");
        ran.exits(0);
        seconds(&record, Quantity::RunningAgain)
    };
    let with_idle = running_again(keys);
    let without = running_again(&format!("spec:\n  flinkConfiguration:\n    {keys}"));
    assert!((12.0..22.5).contains(&with_idle), "{with_idle}");
    assert!((without - with_idle - 29.0).abs() < 0.5, "{with_idle}, {without}");
}

#[test]
fn the_scenarios_of_the_defaults_run() {
    run_the_defaults(first_step);
}

fn run_the_defaults(changed: fn(&str) -> String) {
    for (engine, duplicating) in [("flink", "at least once, killed"), ("kafka-streams", "killed")] {
        let scratch = Scratch::new("engine-defaults");
        let folder = scratch.at("new");
        let out = scratch.at("out");
        let ran = aftermath_at(80, &["init", engine, "--out", &folder]).exits(0);
        assert_fits(&ran, 80);
        let file = format!("{folder}/{engine}.toml");
        let copy = scratch.write("copy.toml", changed(&text_of(&file)));
        aftermath(&["run", &copy, "--out", &out]).exits(0);
        let records = records_in(&out);
        assert!(records.iter().all(|run| run.counts.lost == 0));
        assert!(records.iter().any(|run| run.run.case == duplicating && run.counts.duplicates > 0));
        let before = text_of(&file);
        aftermath(&["init", engine, "--out", &folder]).exits(2).complains("already exists");
        assert_eq!(text_of(&file), before);
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_scenarios_of_the_defaults_keep_their_guarantees_at_every_step() {
        run_the_defaults(str::to_string);
    }

    /// The job runs again when a JobManager leads, after 2 s for heartbeats and three times 1 s to start
    /// the coordinator, to read the store and to deploy.
    #[test]
    #[ignore = "wide"]
    fn a_job_waits_for_the_start_and_the_lease_of_its_next_job_manager() {
        let with_standby = "high-availability.type: kubernetes\nkubernetes.jobmanager.replicas: 2";
        for (keys, case, gap) in [
            ("", "JobManager, if HA", 30.0),
            ("high-availability.type: kubernetes", "JobManager lost", 30.0),
            (with_standby, "JobManager lost", 15.0),
            ("high-availability.type: zookeeper", "JobManager lost", 60.0),
        ] {
            let text = format!("execution.checkpointing.interval: 10s\n{keys}");
            let scenario = init("flink", "config.yaml", text).1;
            let (ran, record) = run_first_step(&scenario, &format!("at least once, {case}"));
            let said = ran.exits(0).unwrapped();
            assert_eq!(
                said.contains("does not resume from its checkpoints"),
                keys.is_empty(),
                "{said}"
            );
            let caught_up = seconds(&record, Quantity::CaughtUp);
            assert!((gap + 4.0..gap + 6.0).contains(&caught_up), "{keys}: {caught_up}");
            assert!(record.counts.duplicates > 0);
        }
    }

    /// 20 GB take 200 s at 100 MB/s, and 1,000 s at 20 MB/s.
    #[test]
    #[ignore = "wide"]
    fn the_stream_that_the_comment_advises_outlasts_the_restore() {
        for (engine, text, case, restore_s) in [
            ("flink", "execution.checkpointing.interval: 10s", "exactly once, paused", 200.0),
            ("kafka-streams", "commit.interval.ms=10000", "killed", 1_000.0),
        ] {
            let scenario = init(engine, "job", text).1;
            let (before, _) = scenario.split_once(" for 20 GB").unwrap();
            let advised: i64 = before.rsplit(' ').next().unwrap().parse().unwrap();
            let scenario = scenario
                .replace(
                    "# state_bytes = { count = \"1GB\" }",
                    "state_bytes = { count = \"20GB\" }",
                )
                .replace("# restore_bytes_per_s", "restore_bytes_per_s");
            let mut scenario: toml::Table = scenario.parse().unwrap();
            scenario["input"]["generated"]["tuples"] = advised.into();
            let (ran, record) = run_first_step(&scenario.to_string(), case);
            ran.exits(0);
            let caught_up = seconds(&record, Quantity::CaughtUp);
            assert!(
                (restore_s + 40.0..restore_s + 70.0).contains(&caught_up),
                "{engine}: {caught_up}"
            );
        }
    }
}
