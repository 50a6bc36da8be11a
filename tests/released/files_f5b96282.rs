//! The lines of `f5b96282/README.md`. Its commands are tested beside those of the
//! other releases.

use super::Release;
use super::kept::{assert_campaign_is_refused_and_kept, assert_report_keeps};
use super::kept::{assert_run_folders_are_reported, read_every_file_whole};
use super::reruns::{Corrections, reads_files, rerun};
use serde_json::Value;

/// The folders with runs, cases and a summary.
const RECORDED: [&str; 11] = [
    "campaign",
    "records/aimed",
    "records/cluster",
    "records/dataflow",
    "records/model",
    "records/pick",
    "records/queue",
    "records/real",
    "records/recorded",
    "records/strategies",
    "records/systems",
];

/// The results of which only the fields and columns must stay.
const MAY_CHANGE: [&str; 4] =
    ["records/aimed", "records/model", "records/sweep", "records/systems"];

fn release() -> Release {
    Release::copy("f5b96282").with_flights()
}

/// A number of a record, or of a cell of a CSV file.
fn number(value: &Value) -> Option<f64> {
    value.as_f64().or_else(|| value.as_str()?.parse().ok())
}

/// Downtime and recovery time were corrected after this release. These jobs are simple, so each
/// value may move by a few input periods, and a strategy with wrong values never recovers. It is then
/// set back, and all other values must be equal.
fn undo_corrected_times(old: &Value, new: &mut Value) {
    const COLUMNS: [&str; 3] = ["output_stopped_", "normal_again_", "mean_output.stopped_"];
    const MOVED_MAX_MS: f64 = 30.0;
    let undo = |old: &Value, new: &mut Value, per_ms: f64| {
        let moved = number(old).zip(number(new)).map(|(old, new)| (old - new).abs() / per_ms);
        if moved.is_some_and(|ms| ms <= MOVED_MAX_MS) {
            new.clone_from(old);
        }
    };
    for (old, new) in old.as_array().unwrap().iter().zip(new.as_array_mut().unwrap()) {
        if old["until"].as_str().is_some_and(|until| until.starts_with("output.stopped")) {
            for (index, point) in new["points"].as_array_mut().unwrap().iter_mut().enumerate() {
                undo(&old["points"][index]["mean"], &mut point["mean"], 1e6);
            }
        }
        let never_recovers = old["outcome"].as_str().is_some_and(|it| it.contains("wrong values"))
            && new["normal_again_not_reached_runs"] == old["normal_again_runs"];
        for (name, value) in new.as_object_mut().unwrap() {
            if never_recovers && name.starts_with("normal_again_") {
                value.clone_from(&old[name]);
            }
            if name.ends_with("_ms") && COLUMNS.iter().any(|column| name.starts_with(column)) {
                undo(&old[name], value, 1.0);
            }
        }
    }
}

/// The hops into free maps and filters no longer count for the network overhead. In `dataflow.toml`
/// they carried less than half of the data, so the overhead is now higher, but not twice as high.
fn undo_corrected_overhead(old: &Value, new: &mut Value) {
    for (old, new) in old.as_array().unwrap().iter().zip(new.as_array_mut().unwrap()) {
        if old["scenario"] != "dataflow" {
            continue;
        }
        for path in ["/overhead/bytes_per_hop_ppm", "/overhead_bytes_per_hop_percent"] {
            if let (Some(old), Some(new)) = (old.pointer(path), new.pointer_mut(path))
                && let Some((before, now)) = number(old).zip(number(new))
                && (before..2.0 * before).contains(&now)
            {
                new.clone_from(old);
            }
        }
    }
}

/// After a rollback, the join of `dataflow.toml` now replays both of its inputs side by side, and
/// not one after the other. Its first new output therefore comes up to 15 ms earlier.
fn undo_corrected_replay(old: &Value, new: &mut Value) {
    const MOVED_MAX_MS: f64 = 15.0;
    for (old, new) in old.as_array().unwrap().iter().zip(new.as_array_mut().unwrap()) {
        if old["scenario"] != "dataflow" || old["strategy"] != "checkpoint-rollback" {
            continue;
        }
        if let Some(recovery) = new.pointer_mut("/faults/0/recovery") {
            undo_moved_times(&old["faults"][0]["recovery"], recovery, "ns", MOVED_MAX_MS * 1e6);
        } else {
            undo_moved_times(old, new, "_ms", MOVED_MAX_MS);
        }
    }
}

/// Sets back each time whose name ends with `unit`, if it has moved by at most `moved_max`.
fn undo_moved_times(old: &Value, new: &mut Value, unit: &str, moved_max: f64) {
    for (name, value) in new.as_object_mut().into_iter().flatten() {
        let moved = number(&old[name]).zip(number(value)).map(|(old, new)| (old - new).abs());
        if name.ends_with(unit) && moved.is_some_and(|moved| moved <= moved_max) {
            value.clone_from(&old[name]);
        } else {
            undo_moved_times(&old[name], value, unit, moved_max);
        }
    }
}

fn undo_corrections(old: &Value, new: &mut Value) {
    undo_corrected_times(old, new);
    undo_corrected_overhead(old, new);
    undo_corrected_replay(old, new);
}

const CORRECTIONS: Corrections = Corrections {
    may_change: &MAY_CHANGE,
    now_broken: &[
        // As in a real Artemis, the primary of that model returns empty and serves beside its backup.
        "records/model",
        // The release passed any difference unless a guarantee was named.
        "printed/compare-console.json",
        "printed/compare-nested.json",
        "printed/compare-parts.json",
        "printed/compare-psql.json",
        "printed/compare-rows.json",
        "printed/compare-semicolons.json",
        "printed/compare-utf16.json",
    ],
    undo: undo_corrections,
};

#[test]
fn compare_and_history_give_the_same_results() {
    assert_eq!(rerun(&release(), &CORRECTIONS, reads_files), 23);
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn simulations_give_the_same_results() {
    assert_eq!(rerun(&release(), &CORRECTIONS, |command| !reads_files(command)), 11);
}

#[test]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
#[ignore = "gate"]
fn scenarios_load() {
    assert_eq!(release().load_every_scenario(&["scenarios", "init"]), 81);
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
#[ignore = "gate"]
fn the_python_consumer_still_runs() {
    let release = release();
    release.run("run init/consumer/consumer.toml --seeds 0..1 --out new").exits(0);
    assert_eq!(release.json_lines("new/records.jsonl")[0]["status"], "held");
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
#[ignore = "gate"]
fn the_python_client_of_a_cluster_still_runs() {
    release().assert_cluster_template_holds();
}

#[test]
fn every_stored_run_case_and_story_is_read_whole() {
    assert_eq!(read_every_file_whole(&release()), 34);
}

#[test]
#[ignore = "gate"]
fn report_keeps_every_run_case_story_and_total() {
    for folder in RECORDED {
        let release = release();
        // This folder was stored without stories, so its report must have none.
        release.0.write("records/systems/stories.jsonl", "");
        assert_report_keeps(&release, folder);
    }
}

#[test]
fn the_run_folders_of_a_killed_command_are_reported() {
    assert_run_folders_are_reported(&release(), "records/cluster");
}

#[test]
fn the_baseline_has_no_changed_value_and_its_budget_still_applies() {
    let release = release();
    let check = "check scenarios/small/strategies.toml --baseline baseline.toml";
    release.assert_asks_only_for_bless(check);
    release.replace("baseline.toml", "output.stopped.p99 <= 1s", "output.stopped.p99 <= 1ms");
    let output = release.run(&format!("{check} --strategy active-standby")).exits(1).stdout;
    assert!(output.contains("output.stopped.p99"), "{output}");
}

#[test]
fn another_build_leaves_the_campaign_unchanged() {
    let resume = "campaign scenarios/campaign.toml --seeds 0..4 --shard 1/2 --out campaign";
    assert_campaign_is_refused_and_kept(&release(), resume);
}

#[test]
#[ignore = "gate"]
#[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
fn every_name_is_still_listed() {
    assert_eq!(release().find_names_in_lists(), 10);
}
