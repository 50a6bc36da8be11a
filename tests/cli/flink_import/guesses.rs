//! The speed of a restore, the guesses below the results, and the totals of a job that is simulated
//! with fewer instances.

use super::cluster::Cluster;
use super::{Import, assert_near, orders};
use crate::support::{Scratch, aftermath, records_in, text_of};
use serde_json::json;

const GUESS: &str = "The speed of a restore is a guess";

/// `orders` with 24 instances on 12 TaskManagers. Each instance of its second vertex has 1 GB of
/// state, and a checkpoint takes 4 s to write so many MB of that.
fn incremental(written_mb: u64) -> Cluster {
    let mut cluster = orders();
    let size = json!({
        "state_size": 24_000_000_000_u64,
        "checkpointed_size": 24 * written_mb * 1_000_000,
        "end_to_end_duration": 4_000,
    });
    let stateful = cluster.at("JOB")["vertices"][1]["id"].as_str().unwrap().to_string();
    let latest = cluster.at("JOB/checkpoints")["latest"]["completed"]["id"].clone();
    cluster.at(&format!("JOB/checkpoints/details/{latest}"))["tasks"][stateful] = size.clone();
    for checkpoint in cluster.at("JOB/checkpoints")["history"].as_array_mut().unwrap() {
        checkpoint.as_object_mut().unwrap().extend(size.as_object().unwrap().clone());
    }
    cluster.at("JOB/checkpoints")["latest"]["restored"] = json!(null);
    for vertex in 0..3 {
        for metric in cluster.metrics(vertex) {
            metric["sum"] = json!(24.0 * metric["avg"].as_f64().unwrap());
        }
        let subtasks = cluster.of_vertex(vertex, "")["subtasks"].as_array_mut().unwrap();
        subtasks.resize(24, subtasks[0].clone());
        for (nth, subtask) in subtasks.iter_mut().enumerate() {
            subtask["taskmanager-id"] = json!(format!("worker-{}", nth / 2));
        }
    }
    cluster
}

#[test]
fn the_changes_that_a_checkpoint_writes_say_nothing_about_a_restore() {
    // Only the larger of the two writes shows the bandwidth of the store.
    for written_mb in [9, 11] {
        let import = Import::of(&incremental(written_mb), &[]);
        import.has(&[("storage.restore_bytes_per_s", "100MB")]);
        let scratch = Scratch::new("flink-guess");
        let (ran, record) = import.run_at("at least once, killed", "22s", &scratch);
        for text in [
            ran.unwrapped(),
            text_of(&scratch.at("out/summary.md")),
            text_of(&scratch.at("out/report.html")),
        ] {
            assert!(text.contains(&format!("{GUESS}: 100MB a second")), "{text}");
        }
        // These means include the first checkpoint after the outage, which has more changes.
        let checkpoints = record.back_pressure.unwrap();
        let duration = checkpoints.checkpoint_ns.unwrap() as f64;
        assert!((3.9e9..5e9).contains(&duration), "{duration}");

        // The totals are those of 24 instances, with a checkpoint every 8 s.
        let written = 24e6 * written_mb as f64;
        let mean = checkpoints.checkpoint_bytes.unwrap() as f64;
        assert!((0.95 * written..1.25 * written).contains(&mean), "{mean}");
        assert_near(record.overhead.bytes_per_s.unwrap() as f64, written / 8.0);
        assert_eq!(record.overhead.machines, Some(12));
    }
}

#[test]
fn the_last_restart_gives_the_speed_of_a_restore() {
    // The slower instance restored 20 MB in 2,148 ms.
    let import = Import::of(&Cluster::recorded("tables"), &[]);
    import.has(&[("storage.restore_bytes_per_s", "9.33MB")]).says("The last restart restored 20MB");
    assert!(!import.scenario.contains(GUESS), "{}", import.scenario);
}

#[test]
fn a_restart_that_may_have_had_another_state_gives_only_a_guess() {
    type Change = fn(&mut Cluster);
    let of_writes = "an instance restores its state as fast as it writes it";
    let cases: [(&str, Change); 6] = [
        ("9.33MB a second if the state was as large as today", |cluster| {
            cluster.at("JOB/checkpoints")["history"].as_array_mut().unwrap().pop();
        }),
        // The state has grown since.
        (of_writes, |cluster| {
            cluster.at("JOB/checkpoints")["history"][9]["state_size"] = json!(1_000);
        }),
        // No store delivers 20 MB in a millisecond.
        (of_writes, |cluster| {
            for subtask in cluster.of_vertex(1, "")["subtasks"].as_array_mut().unwrap() {
                subtask["status-duration"]["INITIALIZING"] = json!(1);
            }
        }),
        (of_writes, |cluster| {
            cluster.at("JOB/checkpoints")["latest"]["restored"]["is_savepoint"] = json!(true);
        }),
        (of_writes, |cluster| {
            let local = json!({"key": "execution.state-recovery.from-local", "value": "true"});
            cluster.at("jobmanager/config").as_array_mut().unwrap().push(local);
        }),
        // Only tasks of another region were restarted.
        (of_writes, |cluster| {
            for subtask in cluster.of_vertex(1, "")["subtasks"].as_array_mut().unwrap() {
                subtask["start-time"] = json!(1);
            }
        }),
    ];
    for (sentence, change) in cases {
        let mut cluster = Cluster::recorded("tables");
        change(&mut cluster);
        Import::of(&cluster, &[]).says(GUESS).says(sentence);
    }
}

#[test]
fn a_record_whose_size_the_metrics_lack_has_a_stated_guess() {
    let guess = "do not show the size of a record";
    assert!(!Import::of(&orders(), &[]).has(&[]).scenario.contains(guess));
    let mut cluster = orders();
    for vertex in 0..3 {
        cluster.metrics(vertex).retain(|metric| metric["id"] != "numBytesIn");
    }
    let import = Import::of(&cluster, &[]);
    import.has(&[("sizes.tuple", "100")]).says(guess);
    assert!(import.scenario.split_once("notes = [").unwrap().1.contains(guess));
}

#[test]
fn high_availability_is_recognised_by_the_name_of_its_class() {
    let mut cluster = orders();
    let class = "org.apache.flink.kubernetes.highavailability.KubernetesHaServicesFactory";
    let settings = cluster.at("jobmanager/config").as_array_mut().unwrap();
    settings.push(json!({"key": "high-availability", "value": class}));
    assert_eq!(Import::of(&cluster, &[]).cases()[2], "at least once, JobManager lost");
}

#[test]
fn the_mode_standalone_is_no_high_availability() {
    let mut cluster = orders();
    let settings = cluster.at("jobmanager/config").as_array_mut().unwrap();
    settings.push(json!({"key": "high-availability", "value": "standalone"}));
    assert_eq!(Import::of(&cluster, &[]).cases()[2], "at least once, JobManager, if HA");
}

#[test]
fn the_page_of_a_real_job_leads_with_its_downtime_and_says_things_once() {
    let scratch = Scratch::new("flink-page");
    let file = scratch.write(
        "job.toml",
        "strategies = ['checkpoint-rollback']
        real_job.notes = ['<b>a guess</b>']
        pipeline.name = 'keyed-count'
        input = { generated = { tuples = 100, keys = 5 }, rate_per_s = 10 }
        timing.interval = '1s'
        strategy.replacement = '3s'
        fault = [{ machine-loss = { node = 'count' }, at = { stepped_from = '2s' } }]",
    );
    aftermath(&["run", &file, "--out", &scratch.at("out")]).exits(0);
    let page = text_of(&scratch.at("out/report.html"));
    assert!(page.contains(">The worst downtime is 3."), "{page}");
    assert!(page.contains("&lt;b&gt;a guess") && !page.contains("<b>a guess"));
    assert!(page.contains("The spare of count") && !page.contains("standby"));
    assert!(page.contains("checkpoint-rollback runs with replacement=3s"));
    let example = page.lines().find(|line| line.contains("the most typical run")).unwrap();
    assert!(!example.contains("replacement"), "{example}");
}

#[test]
fn the_copies_of_another_strategy_grow_with_the_input_and_not_with_the_state() {
    let overhead = |real_job: &str| {
        let scratch = Scratch::new("real-job-copies");
        let job = "seeds = '0..1'
            strategies = ['active-standby']
            pipeline.name = 'keyed-count'
            input = { generated = { tuples = 500, keys = 5 }, rate_per_s = 1000 }
            timing = { heartbeat = '1s', interval = '1s' }";
        let file = scratch.write("job.toml", format!("{job}\n{real_job}"));
        aftermath(&["run", &file, "--out", &scratch.at("out")]);
        records_in(&scratch.at("out")).remove(0).overhead
    };
    let real = overhead("real_job = { state_percent = 300, machines = 12 }");
    assert_near(real.bytes_ppm as f64, overhead("").bytes_ppm as f64);
    assert_eq!(real.machines, None);
}
