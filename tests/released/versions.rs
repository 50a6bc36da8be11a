//! Every stored format is written with a version, and readers reject unknown versions.

use super::Release;
use crate::support::{SMALL, files_of, parse};
use aftermath_record::record::FORMAT_VERSION;

#[test]
fn every_json_line_is_written_with_a_version() {
    let release = Release::copy("26e94f0");
    release.0.write("s.toml", format!("strategies = ['passive-standby']\n{SMALL}"));
    let orders = "scenarios/data/orders-expected.csv";
    for (command, files) in [
        ("campaign s.toml", "records.jsonl cases.jsonl stories.jsonl campaign.lock"),
        ("sweep s.toml --limit 2", "sweep.jsonl"),
        ("search s.toml --parameter timing.misses --from 2 --to 3", "search.jsonl"),
        (&format!("compare {orders} {orders}"), "compare.jsonl"),
    ] {
        let out = format!("new/{}", command.split(' ').next().unwrap());
        let ran = release.run(&format!("{command} --out {out}"));
        assert_ne!(ran.code, Some(2), "{ran:?}");
        for file in files.split(' ') {
            let lines = release.json_lines(&format!("{out}/{file}"));
            assert!(!lines.is_empty(), "{file}");
            assert!(lines.iter().all(|line| line["format_version"] == FORMAT_VERSION), "{file}");
        }
    }
}

#[test]
fn a_newer_file_is_rejected_by_name_and_a_campaign_stays_unchanged() {
    let report = "report records/simulated/records.jsonl --out new";
    let campaign = "campaign scenarios/campaign.toml --seeds 0..10 --out campaign";
    for (file, command) in [
        ("records/simulated/records.jsonl", report),
        ("records/simulated/cases.jsonl", report),
        ("records/simulated/stories.jsonl", report),
        ("campaign/campaign.lock", campaign),
    ] {
        let release = Release::copy("26e94f0");
        release.0.write(file, "{\"format_version\":99}\n");
        let before = files_of(&release.0.at("campaign"));
        release.run(command).exits(2).complains(file).complains("format version 99");
        assert!(files_of(&release.0.at("campaign")) == before);
    }
}

#[test]
fn a_scenario_may_name_its_version() {
    assert_eq!(parse(&format!("format_version = 1\n{SMALL}"), "s.toml").cases.len(), 5);
    let release = Release::copy("26e94f0");
    release.0.write("s.toml", format!("format_version = 2\nfuture_key = 1\n{SMALL}"));
    let ran = release.run("run s.toml").exits(2);
    ran.complains("s.toml:1:18").complains("format version 2").complains("upgrade aftermath");
    assert!(!ran.stderr.contains("future_key"), "{}", ran.stderr);
    for invalid in ["0", "-1", "'1'", "1.5"] {
        release.0.write("s.toml", format!("format_version = {invalid}\n{SMALL}"));
        release.run("run s.toml").exits(2).complains("s.toml:1:18");
    }
}

#[test]
#[cfg(all(feature = "real", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
#[ignore = "gate"]
fn charges_are_written_with_a_version_and_a_newer_one_is_rejected() {
    const FILE: &str = "new/runs/charged/base/0/charges.json";
    let release = Release::copy("2f82e5d7");
    release.run("run own/charged.toml --out new").exits(0);
    assert_eq!(release.json_lines(FILE)[0]["format_version"], 1);

    let replay = format!("replay own/charged.toml --seed 0 --charges {FILE}");
    release.0.write(FILE, format!("\u{feff}{}\r\n", release.read(FILE)));
    release.run(&replay).exits(0);

    release.0.write(FILE, r#"{"run":"of another shape","format_version":2}"#);
    let ran = release.run(&replay).exits(2);
    ran.complains(FILE).complains("format version 2").complains("upgrade aftermath");
    for invalid in ["0", "-1", "\"1\"", "1.5"] {
        release.0.write(FILE, format!(r#"{{"format_version":{invalid},"run":[],"reference":[]}}"#));
        release.run(&replay).exits(2).complains(FILE);
    }
}
