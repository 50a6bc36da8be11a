//! The lines of `c9289e31/README.md`. Its commands and programs are tested beside those of the
//! other releases.

use super::Release;
use super::kept::{assert_report_keeps, read_every_file_whole};

fn release() -> Release {
    Release::copy("c9289e31")
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn scenarios_load() {
    assert_eq!(release().load_every_scenario(&["scenarios", "init", "own", "records"]), 12);
}

#[test]
fn every_stored_run_case_and_story_is_read_whole() {
    assert_eq!(read_every_file_whole(&release()), 6);
}

#[test]
#[ignore = "gate"]
fn report_keeps_every_run_case_story_and_total() {
    let release = release();
    for folder in ["redelivery", "sweep"] {
        assert_report_keeps(&release, &format!("records/{folder}"));
    }
}

#[test]
#[ignore = "gate"]
fn the_baseline_with_missing_and_repeated_inputs_is_compared() {
    const FILE: &str = "redelivery-baseline.toml";
    let release = release();
    let check =
        format!("check init/redelivery/redelivery.toml --seeds 0..1 --baseline {FILE} --details");
    release.stop_flushing("init/redelivery/redelivery.toml");
    // Reordered inputs no longer prolong the recovery from the crash, and the ids of two cases are now
    // in their checkpoints. Nothing else has changed.
    let output = release.run(&check).exits(1).stdout;
    let changes =
        output.lines().filter(|line| line.contains(" → ") && !line.contains("sink.flush"));
    let changes = Vec::from_iter(changes.map(str::trim));
    let count = |names: &[&str]| {
        changes.iter().filter(|line| names.iter().any(|name| line.starts_with(name))).count()
    };
    let times = count(&["output.normal_again", "output.caught_up", "output.affected"]);
    let ids = count(&["overhead.bytes", "overhead.saved_bytes"]);
    assert_eq!((times, ids, changes.len()), (9, 12, 21), "{output}");
    let in_order = "--case amnesia --case replay --case transactions --case deduplication";
    release.run(&format!("{check} {in_order}")).exits(0);

    // The check would also have passed if it had not compared these counts.
    release.replace(FILE, "inputs.missing = 2325", "inputs.missing = 1");
    release.replace(FILE, "inputs.repeated = 162", "inputs.repeated = 1");
    let output = release.run(&format!("{check} --case amnesia")).exits(1).stdout;
    assert!(output.contains("inputs.missing") && output.contains("inputs.repeated"), "{output}");
}

/// These tests need user namespaces and `/usr/bin/python3`. Without them they fail, and show
/// aftermath's own error.
#[cfg(all(feature = "real", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod in_virtual_time {
    use super::super::applications::replay_findings;
    use super::release;

    const SWEEP: &str = "sweep init/app/shop.toml --case buggy --faults process-crash --step POST \
                         --baseline known.toml";

    #[test]
    #[ignore = "gate"]
    fn known_findings_accept_their_sweep() {
        let release = release();
        release.run(SWEEP).exits(0);

        // The sweep would also have passed if it had found nothing.
        let text = release.read("known.toml");
        let (without_last, _) = text.rsplit_once("[[finding]]").unwrap();
        release.0.write("known.toml", without_last);
        release.run(SWEEP).exits(1);
    }

    #[test]
    #[ignore = "gate"]
    fn blessing_keeps_the_names_and_reasons_of_known_findings() {
        let release = release();
        let findings = || toml::from_str::<serde_json::Value>(&release.read("known.toml")).unwrap();
        let old = findings();
        // Without a change, `--bless` might leave the file as it is.
        release.replace("known.toml", "\"lost in orders\" = 1", "\"lost in orders\" = 2");
        release.run(&format!("{SWEEP} --bless")).exits(0);
        super::super::kept::assert_kept(&old, &findings(), "known.toml");
    }

    #[test]
    #[ignore = "gate"]
    fn the_findings_with_discovered_outputs_break_with_the_same_anomalies() {
        assert_eq!(replay_findings(release, "records/sweep"), 2);
    }
}
