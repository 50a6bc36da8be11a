//! The lines of `2f82e5d7/README.md`. Its commands are tested beside those of the
//! other releases.

use super::Release;
use super::kept::{assert_report_keeps, read_every_file_whole};

fn release() -> Release {
    Release::copy("2f82e5d7")
}

/// The release with the image of `compose/`, which consists of this machine's Python and shell.
#[cfg(all(feature = "real", target_os = "linux"))]
fn release_with_image() -> Release {
    let release = release();
    let mut python = crate::support::command("/usr/bin/python3");
    python.args(["-S", "make_image.py"]).current_dir(release.0.at("compose"));
    crate::support::finish(python).exits(0);
    release
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn scenarios_load() {
    let folders = ["scenarios", "init", "own", "compose", "records"];
    assert_eq!(release_with_image().load_every_scenario(&folders), 21);
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
fn copies_of_the_built_in_recipes_load() {
    assert_eq!(release().load_recipes(), 2);
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
#[ignore = "gate"]
fn a_compose_file_gives_the_same_servers_and_roles() {
    use serde_json::{Value, json};

    const SCENARIO: &str = "compose/notes.toml";
    let release = release_with_image();
    let servers_and_roles = || {
        let scenario: Value = toml::from_str(&release.read(SCENARIO)).unwrap();
        // The password is made up, and may change.
        let password = scenario["servers"]["db"]["vars"]["POSTGRES_PASSWORD"].as_str().unwrap();
        let text = json!([scenario["servers"], scenario["nodes"]]).to_string();
        serde_json::from_str::<Value>(&text.replace(password, "PASSWORD")).unwrap()
    };
    let old = servers_and_roles();
    std::fs::remove_file(release.0.at(SCENARIO)).unwrap();
    release.run("init app --from compose/compose.json --out compose").exits(0);
    super::kept::assert_kept(&old, &servers_and_roles(), SCENARIO);
}

#[test]
fn every_stored_run_case_and_story_is_read_whole() {
    assert_eq!(read_every_file_whole(&release()), 12);
}

#[test]
#[ignore = "gate"]
fn report_keeps_every_run_case_story_and_total() {
    let release = release();
    for folder in ["charged", "flow", "images", "sweep"] {
        assert_report_keeps(&release, &format!("records/{folder}"));
    }
}

#[test]
fn the_baseline_with_the_new_instants_of_a_stepped_fault_passes() {
    let release = release();
    let check = "check own/stepped.toml --baseline stepped-baseline.toml --details";
    release.assert_passes_without_flush(check, "own/stepped.toml");
    release.replace("stepped-baseline.toml", "overhead.machines = 4", "overhead.machines = 3");
    let output = release.run(check).exits(1).stdout;
    assert!(output.contains("overhead.machines"), "{output}");
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn every_name_is_still_listed() {
    assert_eq!(release().find_names_in_lists(), 4);
}

/// These tests need user namespaces and `/usr/bin/python3`. Without them they fail, and show
/// aftermath's own error.
#[cfg(all(feature = "real", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod in_virtual_time {
    use super::super::applications::{assert_no_secret, assert_run_is_kept};
    use super::super::applications::{replay_findings, replayed_record};
    use super::super::kept::assert_kept;
    use super::super::reruns::rerun_for_fields;
    use super::{release, release_with_image};
    use std::collections::BTreeSet;

    #[test]
    #[ignore = "gate"]
    fn a_flow_with_a_login_keeps_its_verdicts_and_counts() {
        assert_run_is_kept(&release(), "records/flow");
    }

    /// The counts of this run depend on the speed of the machine.
    #[test]
    #[ignore = "gate"]
    fn a_run_that_charges_computing_keeps_its_verdict() {
        let release = release();
        rerun_for_fields(&release, "records/charged");
        let [old, new] = ["records/charged", "new"]
            .map(|folder| release.json_lines(&format!("{folder}/records.jsonl")).remove(0));
        for field in ["status", "claimed"] {
            assert_kept(&old[field], &new[field], field);
        }
    }

    #[test]
    #[ignore = "gate"]
    fn charges_without_a_version_are_replayed() {
        let release = release();
        let record = &release.json_lines("records/charged/records.jsonl")[0];
        let replay = record["replay"].as_str().unwrap().strip_prefix("aftermath ").unwrap();
        assert!(replay.contains("--charges"), "{replay}");
        release.run(replay).exits(0);
    }

    #[test]
    #[ignore = "gate"]
    fn the_archive_of_a_finding_still_duplicates_rows() {
        let release = release();
        // The receiver of an archive does not have the folder from which it was made.
        std::fs::remove_dir_all(release.0.at("own")).unwrap();
        release.run("replay finding.tar.gz --trust --out new").exits(1);
        let record = replayed_record(&release);
        assert!(record["counts"]["duplicates"].as_u64() > Some(0), "{record}");
    }

    #[test]
    #[ignore = "gate"]
    fn the_baseline_of_a_charged_run_keeps_its_names() {
        const FILE: &str = "charged-baseline.toml";
        let release = release();
        let names = || -> BTreeSet<String> {
            let text = release.read(FILE);
            let lines = text.lines().filter(|line| !line.starts_with('#'));
            lines.map(|line| line.split(" = ").next().unwrap().to_string()).collect()
        };
        let old = names();
        // Without a change, `--bless` might leave the old measurements in the file.
        release.replace(FILE, "acknowledged = 4", "acknowledged = 3");
        release.run(&format!("check own/charged.toml --baseline {FILE} --bless")).exits(0);
        assert!(release.read(FILE).contains("acknowledged = 4"));
        let missing = &old - &names();
        assert!(missing.is_empty(), "{missing:?}");
    }

    mod wide {
        use super::*;

        #[test]
        #[ignore = "wide"]
        fn programs_from_an_image_keep_their_verdicts_and_counts() {
            assert_run_is_kept(&release_with_image(), "records/images");
        }

        #[test]
        #[ignore = "wide"]
        fn a_sweep_with_the_new_faults_keeps_its_files_and_fields() {
            let release = release();
            let ran = rerun_for_fields(&release, "records/sweep");
            assert_no_secret(&release, &ran);
        }

        #[test]
        #[ignore = "wide"]
        fn the_findings_of_the_new_faults_break_with_the_same_anomalies() {
            assert_eq!(replay_findings(release, "records/sweep"), 4);

            // The shop accepts any password, so only this shows that `secrets_from` is read.
            let release = release();
            std::fs::remove_file(release.0.at("own/flow.toml")).unwrap();
            release.run("replay records/sweep/points/1-1.toml").exits(2).complains("flow.toml");
        }
    }
}
