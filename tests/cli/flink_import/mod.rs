//! `aftermath init flink --from` imports a running job. These tests read folders of responses, and
//! those in `over_http` a server. The comparison with real failures is tests/clusters/flink_import.

mod cluster;
mod guesses;
mod over_http;
mod sinks;

use crate::support::{Ran, Scratch, aftermath, parse, records_in};
use aftermath_record::record::{Record, Status, Time};
use cluster::{Cluster, SECRET};
use serde_json::json;

/// What `init` printed, and the scenario that it wrote.
struct Import {
    ran: Ran,
    scenario: String,
}

impl Import {
    /// Whatever else happens, no secret may appear, and a scenario must be valid.
    fn from(from: &str, options: &[&str]) -> Import {
        let scratch = Scratch::new("flink-import");
        let out = scratch.at("out");
        let ran = aftermath(&[&["init", "flink", "--from", from, "--out", &out], options].concat());
        let scenario = std::fs::read_to_string(format!("{out}/flink.toml")).unwrap_or_default();
        for text in [&ran.stdout, &ran.stderr, &scenario] {
            assert!(!text.contains(SECRET), "{text}");
        }
        if ran.code == Some(0) {
            parse(&scenario, "flink.toml");
        }
        Import { ran, scenario }
    }

    fn of(cluster: &Cluster, options: &[&str]) -> Import {
        Import::from(&cluster.save(&Scratch::new("flink-responses")), options)
    }

    /// Asserts the values at these dotted paths of the scenario, as TOML without quotes.
    #[track_caller]
    fn has(&self, values: &[(&str, &str)]) -> &Import {
        assert_eq!(self.ran.code, Some(0), "{}", self.ran.stderr);
        let table = toml::Value::Table(self.scenario.parse().unwrap());
        for (path, value) in values {
            let found = path.split('.').try_fold(&table, |value, key| value.get(key));
            let found = found.map(|found| found.to_string().replace('"', ""));
            assert_eq!(found.as_deref(), Some(*value), "{path} in\n{}", self.scenario);
        }
        self
    }

    #[track_caller]
    fn says(&self, sentence: &str) -> &Import {
        let printed: Vec<&str> = self.ran.stdout.split_whitespace().collect();
        assert!(printed.join(" ").contains(sentence), "{:?}", self.ran);
        self
    }

    #[track_caller]
    fn fails(self, message: &str) -> Ran {
        assert_eq!(self.scenario, "");
        let ran = self.ran.exits(2);
        ran.complains(message);
        ran
    }

    fn cases(&self) -> Vec<String> {
        let table: toml::Table = self.scenario.parse().unwrap();
        let cases = table["case"].as_array().unwrap().iter();
        cases.map(|case| case["name"].as_str().unwrap().to_string()).collect()
    }

    /// Runs a case with its fault at this time, and with checkpoints at the multiples of their
    /// interval. The run must hold, and its results are in the folder `out` of `scratch`.
    fn run_at(&self, case: &str, time: &str, scratch: &Scratch) -> (Ran, Record) {
        let pinned = self.scenario.replace("[timing]\n", "[timing]\nphases.checkpoint = '0s'\n");
        let fixed = format!("at = '{time}'");
        let lines =
            pinned.lines().map(|line| if line.starts_with("at = ") { &fixed } else { line });
        let file = scratch.write("flink.toml", lines.collect::<Vec<_>>().join("\n"));
        let out = scratch.at("out");
        let ran = aftermath(&["run", &file, "--case", case, "--out", &out]).exits(0);
        let record = records_in(&out).remove(0);
        assert_eq!(record.status, Status::Held);
        (ran, record)
    }

    /// Kills the TaskManager at this time. Returns the downtime in seconds, and the duplicates.
    fn killed_at(&self, time: &str) -> (f64, f64) {
        let scratch = Scratch::new("flink-import-run");
        let (_, record) = self.run_at("at least once, killed", time, &scratch);
        let disruption = record.faults[0].recovery.as_ref().unwrap().disruption.unwrap();
        assert!(
            matches!(disruption.recovery_time, Time::Ns(_)),
            "the stream outlasts the recovery"
        );
        let Time::Ns(downtime) = disruption.downtime else { panic!("{disruption:?}") };
        (downtime as f64 / 1e9, record.counts.duplicates as f64)
    }
}

/// The names of the cases for one kind of sink, in a cluster without high availability.
fn cases_for(kind: &str) -> [String; 3] {
    ["killed", "paused", "JobManager, if HA"].map(|fault| format!("{kind}, {fault}"))
}

fn orders() -> Cluster {
    Cluster::recorded("orders").relaxed(1, 1_050)
}

#[track_caller]
fn assert_near(found: f64, expected: f64) {
    assert!((found / expected - 1.0).abs() < 0.1, "{found} is not within 10 % of {expected}");
}

#[test]
fn a_keyed_job_with_a_filter_has_its_shape_size_and_settings() {
    let import = Import::of(&orders(), &[]);
    import.has(&[
        ("input.rate_per_s", "2720"),
        ("pipeline.parallelism.add-profile", "2"),
        ("pipeline.operators.add-profile.partition", "key"),
        // 1,076 of 2,720 records a second reach the sink.
        ("pipeline.operators.add-profile.below", "41"),
        ("pipeline.operators.totals.kind", "count"),
        // An instance needs half of its time for 1,360 records a second.
        ("pipeline.capacity_per_s.add-profile", "2720"),
        ("pipeline.state_bytes.add-profile", "120MB"),
        // The checkpoint takes 1 s after the latency.
        ("storage.bandwidth_bytes_per_s", "120MB"),
        ("timing.interval", "8s"),
        ("timing.heartbeat", "1s"),
        ("strategy.snapshots", "full"),
        ("strategy.replacement", "0ms"),
    ]);
    import.says("restores its state as fast as it writes it, at 120MB a second");
    assert_eq!(import.cases(), cases_for("at least once"));
    assert!(!import.ran.stdout.contains("WARNINGS"), "{}", import.ran.stdout);

    // The checkpoint is 5 s old. The restart waits for 2 s, deploys for 1 s, restores for 1 s, and
    // repeats those 5 s at twice the speed.
    let (downtime, duplicates) = import.killed_at("21s");
    assert_near(downtime, 6.5);
    assert_near(duplicates, 5.0 * 1_076.0);
}

#[test]
fn a_job_with_two_sources_and_no_shuffle_repeats_only_the_lost_pipeline() {
    let import = Import::of(&Cluster::recorded("sensors").relaxed(2, 20), &[]);
    import.has(&[
        ("pipeline.operators.calibrate.from", "[read-temperature, read-pressure]"),
        ("pipeline.operators.calibrate.partition", "[forward, forward]"),
        ("storage.latency", "20ms"),
    ]);
    let (_, duplicates) = import.killed_at("14s");
    assert_near(duplicates, 4.0 * 1_433.0 / 2.0);
}

#[test]
fn a_job_with_windows_and_transactions_has_the_settings_of_its_code() {
    let import = Import::of(&Cluster::recorded("clicks"), &[]);
    import.has(&[
        // The cluster's configuration has 2 s and 1,000 attempts.
        ("strategy.restart_delay", "7s"),
        ("strategy.restart_attempts", "4"),
        ("strategy.min_pause", "500ms"),
        ("strategy.snapshots", "incremental"),
        // The only TaskManager has no free slot.
        ("strategy.replacement", "30s"),
    ]);
    // The windows wrote 600 results in 122.9 s.
    import.says("4.88 to a sink").says("are simulated as a steady output");
    import.says("reads 48.8 inputs a second in the place of 500");
    assert_eq!(import.cases(), cases_for("exactly once"));
}

#[test]
fn a_sink_that_may_have_transactions_gets_cases_for_both() {
    let mut without_commits = Cluster::recorded("clicks");
    without_commits.set_metric(1, "successfulCommittables", 0.0);
    assert_eq!(Import::of(&without_commits, &[]).cases().len(), 6);

    let mut without_sink = orders();
    without_sink.metrics(2).retain(|metric| !metric["id"].as_str().unwrap().contains("Writer"));
    assert_eq!(
        Import::of(&without_sink, &[]).says("No sink was found in `totals`").cases().len(),
        6
    );
}

#[test]
fn a_committer_in_its_own_vertex_is_no_output() {
    let mut cluster = orders();
    for metric in cluster.metrics(1) {
        metric["id"] =
            json!(metric["id"].as_str().unwrap().replace("large_orders", "files__Writer"));
    }
    for metric in cluster.metrics(2) {
        metric["id"] = json!(metric["id"].as_str().unwrap().replace("__Writer", "__Committer"));
    }
    let import = Import::of(&cluster, &[]);
    import.has(&[("pipeline.operators.output.from", "add-profile")]).says("2,692 to a sink");
    assert!(!import.scenario.contains("kind = \"filter\""), "{}", import.scenario);
}

#[test]
fn an_overloaded_job_gets_a_warning_and_its_checkpoints_say_nothing_of_the_store() {
    let import = Import::of(&Cluster::recorded("orders"), &[]);
    import.has(&[("storage.bandwidth_bytes_per_s", "100MB"), ("storage.latency", "50ms")]);
    import.says("WARNINGS: The job has no time to spare in `add-profile`");
}

#[test]
fn a_job_of_production_size_becomes_a_valid_sample() {
    let mut cluster = orders();
    cluster.at("JOB/checkpoints/config")["interval"] = json!(300_000);
    for vertex in 0..3 {
        cluster.set_metric(vertex, "PerSecond", 20_000.0);
        cluster.set_metric(vertex, "busyTimeMsPerSecond", 600.0);
        for metric in cluster.metrics(vertex) {
            metric["sum"] = json!(200.0 * metric["avg"].as_f64().unwrap());
        }
        let subtasks = cluster.of_vertex(vertex, "")["subtasks"].as_array_mut().unwrap();
        subtasks.resize(200, subtasks[0].clone());
    }
    let import = Import::of(&cluster, &[]);
    import.has(&[("input.rate_per_s", "4000000"), ("pipeline.parallelism.totals", "6")]);
    import.says("Fewer instances stand for those of the job");
}

#[test]
fn a_slow_job_keeps_its_load() {
    let mut cluster = orders();
    for vertex in 0..3 {
        cluster.set_metric(vertex, "PerSecond", 1.0);
        cluster.set_metric(vertex, "busyTimeMsPerSecond", 800.0);
    }
    // Each of two instances gets one record a second, and is busy with it for 0.8 s.
    Import::of(&cluster, &[])
        .has(&[("input.every", "500000us"), ("pipeline.service.read-orders", "800000us")]);
}

#[test]
fn flink_1_is_read_with_its_own_words() {
    let mut cluster = orders();
    cluster.at("config")["flink-version"] = json!("1.16.3");
    *cluster.at("jobmanager/config") = json!([{"key": "heartbeat.interval", "value": "3000"}]);
    cluster.at("JOB/config")["execution-config"]["restart-strategy"] =
        json!("Restart with fixed delay (10000 ms). #3 restart attempts.");
    cluster.at("JOB/checkpoints/config")["unaligned_checkpoints"] = json!(true);
    cluster.metrics(0).retain(|metric| metric["id"] != "busyTimeMsPerSecond");
    cluster.metrics(0).push(json!({"id": "busyTimeMsPerSecond", "max": "NaN", "sum": "NaN"}));
    let import = Import::of(&cluster, &[]);
    import.has(&[("strategy.restart_delay", "10s"), ("strategy.barriers", "unaligned")]);
    import.says("Flink measures no busy time in `read-orders`");
    assert!(!import.ran.stdout.contains("WARNINGS"), "{}", import.ran.stdout);
}

#[test]
fn saved_responses_have_no_secret_and_give_the_same_scenario() {
    for job in ["orders", "clicks", "tables"] {
        let mut cluster = Cluster::recorded(job);
        cluster.at("config")["flink-version"] = json!(format!("2.3.0-{SECRET}"));
        cluster.at("jobs/overview")["jobs"][0]["name"] = json!(format!("load user:{SECRET}@db"));
        cluster.at("JOB")["vertices"][0]["name"] = json!(format!("Source: \"]\n{SECRET}"));
        cluster.at("JOB/config")["execution-config"]["restart-strategy"] = json!(SECRET);
        let scratch = Scratch::new("flink-saved");
        let saved = scratch.at("saved");
        let first = Import::of(&cluster, &["--save", &saved]);
        first.has(&[("pipeline.operators.stage.kind", "source")]);
        first.says("restart strategy could not be read");
        first.says(&format!("saved {} responses", cluster.0.len()));
        for request in cluster.0.keys() {
            let text = std::fs::read_to_string(format!("{saved}/{request}.json")).unwrap();
            assert!(!text.contains(SECRET) && !text.contains("127.0.0.1"), "{request}: {text}");
        }
        assert_eq!(Import::from(&saved, &[]).scenario, first.scenario);
        Import::of(&cluster, &["--save", &saved]).fails("is not empty");
    }
}

#[test]
fn of_several_jobs_one_must_be_named() {
    let mut cluster = orders();
    let other = "0123456789abcdef0123456789abcdef";
    let jobs = cluster.at("jobs/overview")["jobs"].as_array_mut().unwrap();
    let id = jobs[0]["jid"].as_str().unwrap().to_string();
    jobs.push(json!({"jid": other, "name": format!("copy pw={SECRET}"), "state": "RUNNING"}));
    jobs.push(json!({"jid": "f".repeat(32), "name": "orders", "state": "CANCELED"}));
    let ran = Import::of(&cluster, &[]).fails("several running jobs");
    ran.complains("--job").complains(&id).complains(other);
    Import::of(&cluster, &["--job", "order"]).fails("no job with that id or name");
    Import::of(&cluster, &["--job", &"f".repeat(32)]).fails("that job is not running");
    for job in ["orders", &id] {
        Import::of(&cluster, &["--job", job]).has(&[("timing.interval", "8s")]);
    }
}

#[test]
fn a_job_that_cannot_be_measured_is_refused_with_the_reason() {
    type Change = fn(&mut Cluster);
    let cases: [(&str, Change); 14] = [
        ("no running job", |cluster| {
            cluster.at("jobs/overview")["jobs"][0]["state"] = json!("FAILED")
        }),
        ("this is a batch job", |cluster| cluster.at("JOB")["plan"]["type"] = json!("BATCH")),
        ("takes no checkpoints", |cluster| {
            cluster.at("JOB/checkpoints/config")["interval"] = json!(i64::MAX);
        }),
        ("takes no checkpoints", |cluster| {
            let refusal = json!({"errors": ["Checkpointing is not enabled for this job (1)."]});
            *cluster.at("JOB/checkpoints/config") = refusal;
        }),
        ("taskmanagers.json has an error of Flink", |cluster| {
            *cluster.at("taskmanagers") = json!({"errors": [format!("Not found: /{SECRET}")]});
        }),
        ("has not completed a checkpoint", |cluster| {
            cluster.at("JOB/checkpoints")["latest"]["completed"] = json!(null);
        }),
        ("are not running", |cluster| {
            cluster.of_vertex(1, "")["subtasks"][1]["status"] = json!("DEPLOYING");
        }),
        ("try again in 55 s", |cluster| {
            cluster.of_vertex(1, "")["subtasks"][1]["status-duration"]["RUNNING"] = json!(20_000);
        }),
        ("metrics of some tasks are missing", |cluster| cluster.metrics(2).clear()),
        ("metrics of some tasks are missing", |cluster| {
            for metric in cluster.metrics(2) {
                metric["sum"] = metric["avg"].clone();
            }
        }),
        ("the job is idle", |cluster| cluster.set_metric(0, "PerSecond", 0.0)),
        ("less than one record a minute", |cluster| {
            cluster.set_metric(2, "Writer.numRecordsIn", 0.0)
        }),
        ("jobs/overview.json is not a response of Flink", |cluster| {
            cluster.at("jobs/overview")["jobs"][0]["jid"] = json!(format!("../{SECRET}"));
        }),
        ("the folder has no taskmanagers.json", |cluster| drop(cluster.0.remove("taskmanagers"))),
    ];
    for (message, change) in cases {
        let mut cluster = orders();
        // With a rate of 0, the count of the sink decides.
        cluster.set_metric(2, "Writer.numRecordsInPerSecond", 0.0);
        change(&mut cluster);
        Import::of(&cluster, &[]).fails(message);
    }
}
