//! The lines of `3457ea28/README.md`. Its commands are tested beside those of the
//! other releases.

use super::Release;
use super::files_7a4027f5::engine_settings;
use super::kept::{assert_kept, assert_report_keeps, verdicts_and_counts};
use super::kept::{assert_run_folders_are_reported, read_every_file_whole};
use super::reruns::rerun_for_fields;
use serde_json::{Value, json};

fn release() -> Release {
    Release::copy("3457ea28")
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn scenarios_load() {
    let folders = ["scenarios", "init", "flink/scenario", "records", "aimed", "finding"];
    // The fourth TOML file of that folder is a recipe, which `own/app.toml` loads.
    let own = ["own/app.toml", "own/redis.toml", "own/stepped.toml"];
    assert_eq!(release().load_every_scenario(&[&folders[..], &own].concat()), 52);
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
fn copies_of_the_built_in_recipes_load() {
    assert_eq!(release().load_recipes(), 8);
}

#[test]
#[ignore = "gate"]
fn a_stepped_fault_keeps_its_instants_verdicts_and_counts() {
    let release = release();
    rerun_for_fields(&release, "records/stepped");
    let old = release.json_lines("records/stepped/records.jsonl");
    let mut new = release.json_lines("new/records.jsonl");
    // A stepped fault may gain instants after the stored ones.
    new.truncate(old.len());
    assert_kept(&verdicts_and_counts(&old), &verdicts_and_counts(&new), "records/stepped");
}

#[test]
fn every_stored_run_case_and_story_is_read_whole() {
    assert_eq!(read_every_file_whole(&release()), 16);
}

#[test]
#[ignore = "gate"]
fn report_keeps_every_run_case_story_and_total() {
    let release = release();
    for folder in ["application", "redis", "secret", "stepped", "sweep"] {
        assert_report_keeps(&release, &format!("records/{folder}"));
    }
}

#[test]
#[ignore = "gate"]
fn the_run_folders_of_a_killed_command_are_reported() {
    assert_run_folders_are_reported(&release(), "records/application");
}

/// This search was killed before it wrote its cases and its summary.
#[test]
#[ignore = "gate"]
fn report_keeps_the_runs_of_a_killed_search() {
    let release = release();
    release.run("report aimed/campaign --out new").exits(0);
    let [old, new] = ["aimed/campaign", "new"].map(|folder| {
        let mut runs = release.json_lines(&format!("{folder}/records.jsonl"));
        runs.retain(|line| line.get("campaign").is_none());
        runs.sort_by_key(|run| run["seed"].as_u64());
        runs
    });
    assert_eq!(old.len(), 3);
    assert_kept(&json!(old), &json!(new), "aimed/campaign");
}

#[test]
fn the_baseline_of_a_stepped_fault_passes_and_compares_the_new_quantities() {
    let release = release();
    let check = "check own/stepped.toml --baseline stepped-baseline.toml --details";
    release.assert_passes_without_flush(check, "own/stepped.toml");
    release.replace("stepped-baseline.toml", "overhead.machines = 4", "overhead.machines = 3");
    let output = release.run(check).exits(1).stdout;
    assert!(output.contains("overhead.machines"), "{output}");
}

#[test]
fn saved_flink_responses_give_the_same_settings_instances_and_state() {
    let release = release();
    release.run("init flink --from flink/responses --out new").exits(0);
    let [old, new] = ["flink/scenario", "new"].map(|folder| {
        let text = release.read(&format!("{folder}/flink.toml"));
        let scenario: Value = toml::from_str(&text).unwrap();
        json!({
            "engine": engine_settings(&text),
            "instances": scenario["pipeline"]["parallelism"],
            "state": scenario["pipeline"]["state_bytes"],
        })
    });
    assert_kept(&old, &new, "flink.toml");
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn every_name_is_still_listed() {
    assert_eq!(release().find_names_in_lists(), 5);
}

/// These tests need user namespaces and `/usr/bin/python3`, and one needs `redis-server`. Without
/// them they fail, and show aftermath's own error.
#[cfg(all(feature = "real", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod in_virtual_time {
    use super::super::Release;
    use super::super::applications::{assert_no_secret, assert_run_is_kept};
    use super::super::applications::{replay_findings, replayed_record};
    use super::super::kept::assert_campaign_is_refused_and_kept;
    use super::super::reruns::rerun_for_fields;
    use super::release;
    use std::fs;

    #[test]
    #[ignore = "gate"]
    fn an_application_keeps_its_verdicts_and_counts() {
        assert_run_is_kept(&release(), "records/application");
    }

    #[test]
    #[ignore = "gate"]
    fn a_copied_recipe_starts_redis_with_its_schema_file() {
        assert_run_is_kept(&release(), "records/redis");
    }

    #[test]
    #[ignore = "gate"]
    fn the_sweep_of_the_template_keeps_its_files_and_fields() {
        rerun_for_fields(&release(), "records/sweep");
    }

    #[test]
    #[ignore = "gate"]
    fn a_sweep_with_a_secret_keeps_its_files_and_fields() {
        let release = release();
        let ran = rerun_for_fields(&release, "records/secret");
        assert_no_secret(&release, &ran);
    }

    #[test]
    #[ignore = "gate"]
    fn the_findings_of_a_sweep_break_with_the_same_anomalies() {
        assert_eq!(replay_findings(release, "records/sweep"), 3);
    }

    /// The worker fails on a request that lacks the real token, so this finding repeats only if
    /// `secrets_from` is read.
    #[test]
    #[ignore = "gate"]
    fn a_finding_reads_its_secret_from_the_original_scenario() {
        assert_eq!(replay_findings(release, "records/secret"), 1);
    }

    fn assert_archive_loses_writes(release: &Release, archive: &str) {
        release.run(&format!("replay {archive} --trust --out new")).exits(1);
        let record = replayed_record(release);
        assert!(record["counts"]["lost"].as_u64() > Some(0), "{record}");
    }

    #[test]
    #[ignore = "gate"]
    fn the_archive_of_a_finding_still_loses_writes() {
        assert_archive_loses_writes(&release_without_sources(), "finding.tar.gz");
    }

    #[test]
    #[ignore = "gate"]
    fn the_unpacked_archive_still_loses_writes() {
        let release = release_without_sources();
        let mut tar = crate::support::command("tar");
        tar.args(["-xzf", "finding.tar.gz"]).current_dir(release.0.path());
        crate::support::finish(tar).exits(0);
        assert_archive_loses_writes(&release, "finding");
    }

    /// The receiver of an archive does not have the folder from which it was made.
    fn release_without_sources() -> Release {
        let release = release();
        fs::remove_dir_all(release.0.at("finding")).unwrap();
        release
    }

    /// One case of this application is broken, so `check` exits with 1 whatever the baseline says.
    /// The test therefore changes one stored value, and expects that no other one differs.
    #[test]
    #[ignore = "gate"]
    fn the_baseline_of_an_application_differs_only_in_hashes_and_times() {
        const FILE: &str = "application-baseline.toml";
        const OF_THE_MACHINE: [&str; 4] =
            ["hash.", "length =", "output.stopped =", "output.normal_again ="];
        let release = release();
        let baseline = release.read(FILE);
        let lines = baseline.split_inclusive('\n').filter(|line| {
            line.starts_with("setting.") || !OF_THE_MACHINE.iter().any(|key| line.contains(key))
        });
        release.0.write(FILE, lines.collect::<String>());
        release.replace(FILE, "outputs.charges.lost = 1", "outputs.charges.lost = 0");

        let check = format!("check own/app.toml --baseline {FILE} --details");
        let output = release.run(&check).exits(1).stdout;
        let changes: Vec<_> = output.lines().filter(|line| line.contains('→')).collect();
        assert!(changes.len() == 1 && changes[0].contains("outputs.charges.lost"), "{output}");
    }

    #[test]
    #[ignore = "gate"]
    fn another_build_leaves_the_aimed_search_unchanged() {
        let resume = "campaign aimed/search.toml --out aimed/campaign";
        assert_campaign_is_refused_and_kept(&release(), resume);
    }
}
