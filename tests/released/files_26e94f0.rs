//! One test for each line of `26e94f0/README.md`. The last line is tested in the parent module.

use super::Release;
use super::kept::{assert_kept, assert_report_keeps};
use crate::support::files_of;
use serde_json::json;

fn release() -> Release {
    Release::copy("26e94f0")
}

fn assert_same_counts(release: &Release, old: &str, new: &str) {
    let [old, new] = [old, new].map(|file| {
        let fields = ["case", "strategy", "seed", "status", "counts", "refused"];
        release.json_lines(file).iter().map(|run| json!(fields.map(|key| &run[key]))).collect()
    });
    assert_kept(&old, &new, "runs");
}

#[test]
#[cfg(all(feature = "real", target_os = "linux"))]
fn scenarios_load() {
    let release = release();
    let folders = ["scenarios", "scenarios/faults", "scenarios/real"];
    assert_eq!(folders.map(|folder| release.load_scenarios(folder)), [14, 16, 7]);
}

#[test]
#[cfg(unix)]
fn the_service_scenario_needs_only_its_service() {
    use aftermath::{Registry, ServiceEntry, Sink, System, service};
    use std::future::pending;
    type Never = std::io::Result<()>;

    let system = |system: &mut System| {
        system
            .host("a", |_| pending::<Never>())
            .host("b", |_| pending::<Never>())
            .source("client", |_| pending::<Never>())
            .sink("consumer", |_: Sink| pending::<Never>());
    };
    let variants = &["safe", "answers-early", "never-steps-down"];
    let registry =
        Registry::built_in().with_service(ServiceEntry { variants, ..service("queue", system) });
    let (release, file) = (release(), "scenarios/service/queue.toml");
    let scenario = aftermath_scenario::load_file(&release.0.path().join(file), &registry);
    assert_eq!(scenario.unwrap().services.len(), 6);

    let errors = release.run(&format!("run {file}")).exits(2).stderr;
    for error in errors.lines().filter(|line| line.starts_with("error")) {
        assert!(variants.iter().chain(&["queue"]).any(|name| error.contains(name)), "{errors}");
    }
}

#[test]
fn report_keeps_every_run_case_timeline_and_total() {
    let release = release();
    for folder in ["records/simulated", "records/service", "records/real"] {
        assert_report_keeps(&release, folder);
    }
}

#[test]
fn simulated_runs_give_the_same_counts() {
    let release = release();
    release.run("run scenarios/recorded.toml --seeds 0..2 --out new").exits(0);
    assert_same_counts(&release, "records/simulated/records.jsonl", "new/records.jsonl");
}

#[test]
#[ignore = "gate"]
#[cfg(all(feature = "real", target_os = "linux"))]
fn service_runs_give_the_same_counts() {
    let release = release();
    release.run("run scenarios/real/queue.toml --engine simulated --seeds 0..1 --out new").exits(0);
    assert_same_counts(&release, "records/service/records.jsonl", "new/records.jsonl");
}

#[test]
fn compare_finds_the_same_differences() {
    let release = release();
    let files = "scenarios/data/orders-expected.csv scenarios/data/orders-observed.csv";
    // The release passed any difference unless a guarantee was named.
    release.run(&format!("compare {files} --out new")).exits(1);
    assert_eq!(release.read("new/compare.csv"), release.read("records/compare/compare.csv"));
    assert_same_counts(&release, "records/compare/compare.jsonl", "new/compare.jsonl");
    let old = aftermath_record::load::record(&release.read("records/compare/compare.jsonl"));
    assert_eq!(old.unwrap().counts.duplicates, 2);
}

#[test]
fn the_baseline_notices_a_changed_value_and_passes_after_one_bless() {
    let release = release();
    let check = "check scenarios/recorded.toml --seeds 0..2 --baseline baseline.toml";
    release.assert_asks_only_for_bless(check);
    release.replace("baseline.toml", "\nrecovery.r1 =", "\n# recovery.r1 =");
    let output = release.run(&format!("{check} --strategy amnesia --details")).exits(1).unwrapped();
    assert!(output.contains("recovery.r1") && output.contains("nothing → "), "{output}");
    release.run(&format!("{check} --bless")).exits(0);
    release.run(check).exits(0);
}

#[test]
fn the_campaign_is_reported_and_another_build_leaves_it_unchanged() {
    let release = release();
    assert_report_keeps(&release, "campaign");
    assert!(release.read("new/summary.md").contains("9 of 50"));
    let before = files_of(&release.0.at("campaign"));
    let resumed = release.run("campaign scenarios/campaign.toml --seeds 0..10 --out campaign");
    resumed.exits(2).complains("another build");
    assert!(files_of(&release.0.at("campaign")) == before);
}
