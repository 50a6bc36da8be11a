//! The lines of `7a4027f5/README.md`. Its commands are tested beside
//! those of the other releases.

use super::Release;
use super::kept::{assert_kept, assert_report_keeps};
use super::kept::{assert_run_folders_are_reported, read_every_file_whole};
use super::reruns::{Corrections, reads_files, rerun};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The files in `configurations/`, each with the template that reads it.
const CONFIGURATIONS: [(&str, &str); 6] = [
    ("config.yaml", "flink"),
    ("deployment.yaml", "flink"),
    ("flink-conf.yaml", "flink"),
    ("application.yml", "kafka-streams"),
    ("quarkus.properties", "kafka-streams"),
    ("streams.properties", "kafka-streams"),
];

/// The value of the passwords in `configurations/`.
const SECRET: &str = "NOT-TO-BE-COPIED";

fn release() -> Release {
    Release::copy("7a4027f5").with_flights()
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn scenarios_load() {
    assert_eq!(release().load_every_scenario(&["scenarios", "init", "records", "campaign"]), 70);
}

/// The parts of a scenario that come from an engine's configuration. The others describe the
/// stand-in job, or are fitted to measurements.
pub fn engine_settings(scenario: &str) -> Value {
    let scenario: Value = toml::from_str(scenario).unwrap();
    let instances = scenario["pipeline"]["parallelism"].as_object().unwrap().values();
    let parallelism: BTreeSet<_> = instances.map(Value::as_u64).collect();
    // Flink waits longer for a paused process than for a killed one, so a case may have its own number.
    let cases = scenario["case"].as_array().unwrap().iter();
    let misses_of_cases: BTreeSet<_> =
        cases.filter_map(|case| case["set"]["timing.misses"].as_u64()).collect();
    json!({
        "strategies": scenario["strategies"],
        "strategy": scenario["strategy"].as_object().cloned().unwrap_or_default(),
        "sink": scenario["sink"]["kind"],
        "interval": scenario["timing"]["interval"],
        "heartbeat": scenario["timing"]["heartbeat"],
        "misses": scenario["timing"]["misses"],
        "misses of cases": misses_of_cases,
        "parallelism": parallelism,
    })
}

#[test]
fn configurations_give_the_same_settings_and_no_secret() {
    let release = release();
    for (file, template) in CONFIGURATIONS {
        let init = format!("init {template} --from configurations/{file} --out new-{file}");
        let ran = release.run(&init).exits(0);
        let old = release.read(&format!("init/from-{file}/{template}.toml"));
        let new = release.read(&format!("new-{file}/{template}.toml"));
        assert_kept(&engine_settings(&old), &engine_settings(&new), file);
        for text in [new, ran.stdout, ran.stderr] {
            assert!(!text.contains(SECRET), "{file}: {text}");
        }
    }
}

#[test]
#[ignore = "gate"]
fn compare_and_history_give_the_same_results() {
    assert_eq!(rerun(&release(), &Corrections::NONE, reads_files), 33);
}

#[test]
#[ignore = "gate"]
fn simulations_and_checks_give_the_same_results() {
    let corrections = Corrections { undo: undo_the_account_of_inputs, ..Corrections::NONE };
    assert_eq!(rerun(&release(), &corrections, |command| !reads_files(command)), 8);
}

/// The Kafka Streams job counts 31 inputs twice. The release called its totals wrong, and so gave it
/// two more reasons and no recovery time.
fn undo_the_account_of_inputs(old: &Value, new: &mut Value) {
    let (Some(old), Some(new)) = (old.as_array(), new.as_array_mut()) else { return };
    for (old, new) in old.iter().zip(new) {
        if new["counts"]["inputs"]["repeated"] == 31 {
            assert_eq!(new["checks"][0]["measured"], "at least once");
            new["checks"][0]["measured"] = old["checks"][0]["measured"].clone();
            new["reasons"] = old["reasons"].clone();
        } else if new["normal_again_mean_ms"] == "6265.152653" {
            for ending in ["runs", "not_reached_runs", "mean_ms", "min_ms", "max_ms"] {
                let column = format!("normal_again_{ending}");
                new[&column] = old[&column].clone();
            }
        }
    }
}

#[test]
fn every_stored_run_case_and_story_is_read_whole() {
    assert_eq!(read_every_file_whole(&release()), 12);
}

#[test]
#[ignore = "gate"]
fn report_keeps_every_run_case_story_and_total() {
    for folder in ["campaign", "records/demanded", "records/deterministic", "records/flink"] {
        assert_report_keeps(&release(), folder);
    }
}

#[test]
#[ignore = "gate"]
fn the_run_folders_of_a_killed_command_are_reported() {
    assert_run_folders_are_reported(&release(), "records/deterministic");
}

#[test]
fn the_baseline_names_the_changed_setting() {
    let check = "check scenarios/small/slower/strategies.toml --baseline baseline.toml";
    let output = release().run(&format!("{check} --strategy amnesia")).exits(1).stdout;
    assert!(output.contains("timing.misses"), "{output}");
}

/// `reruns.tsv` expects these budgets to pass, which they also would if nothing read them.
#[test]
#[ignore = "gate"]
fn the_budgets_still_apply() {
    let release = release();
    let check = "check scenarios/small/strategies.toml --strategy passive-standby --fail-on budget";
    for file in ["baseline.toml", "budgets.toml"] {
        release.replace(file, "downtime.p99 <= 1s", "downtime.p99 <= 1ms");
        let output = release.run(&format!("{check} --baseline {file}")).exits(1).stdout;
        assert!(output.contains("downtime.p99"), "{file}: {output}");
    }
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn every_name_is_still_listed() {
    assert_eq!(release().find_names_in_lists(), 4);
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
#[ignore = "gate"]
fn the_python_client_of_a_cluster_still_runs() {
    release().assert_cluster_template_holds();
}

/// These tests need user namespaces. Without them they fail, and show aftermath's own error.
#[cfg(all(feature = "real", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod in_virtual_time {
    use super::super::kept::assert_campaign_is_refused_and_kept;
    use super::release;

    #[test]
    #[ignore = "gate"]
    fn another_build_leaves_the_campaign_unchanged() {
        let resume = "campaign init/cluster/swarm.toml --shard 1/2 --out campaign";
        assert_campaign_is_refused_and_kept(&release(), resume);
    }

    #[test]
    #[ignore = "gate"]
    fn the_shrunk_failure_still_loses_writes() {
        let release = release();
        release.run("run campaign/failures/1.toml --out new").exits(1);
        let record = &release.json_lines("new/records.jsonl")[0];
        assert_eq!(record["world"], "deterministic");
        assert!(record["counts"]["lost"].as_u64() > Some(0), "{record}");
    }

    mod wide {
        #[test]
        #[ignore = "wide"]
        fn the_cluster_keeps_the_budget_of_its_baseline() {
            let check = "check init/cluster/cluster.toml --deterministic --seeds 0..1";
            super::release()
                .run(&format!("{check} --baseline cluster-baseline.toml --fail-on budget"))
                .exits(0);
        }
    }
}
