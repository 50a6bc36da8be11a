//! Scenarios, flags and baselines of ab02119, and the warning about its meaning of `dedup = "off"`.

use super::Release;
use crate::support::{SMALL, parse};

fn release() -> Release {
    Release::copy("ab02119").with_flights()
}

#[test]
fn scenarios_load() {
    assert_eq!(release().load_scenarios("scenarios"), 7);
}

#[test]
fn keep_going_runs_every_seed_of_a_broken_case() {
    let release = release();
    release
        .0
        .write("broken.toml", format!("strategies = ['amnesia']\nexpect.lost = 0\n{SMALL}{LOSS}"));
    let campaign = "campaign broken.toml --seeds 0..3 --jobs 1 --shrink 0 --out out --keep-going";
    release.run(campaign).exits(1);
    assert_eq!(release.json_lines("out/cases.jsonl")[0]["runs"]["broken"], 3);
    release.run(&format!("{campaign} --fail-fast")).exits(2).complains("cannot be used with");
}

const BASELINE: &str = "scenarios/baselines/flights.toml";
const CHECK: &str = "check scenarios/flights.toml --seeds 0..2 --world events --baseline";

#[test]
#[ignore = "gate"]
fn the_baseline_passes_even_after_a_part_of_it_is_blessed() {
    let release = release();
    release.assert_passes_without_flush(&format!("{CHECK} {BASELINE}"), "scenarios/flights.toml");
    release.run(&format!("{CHECK} {BASELINE} --strategy active-standby --bless")).exits(0);
    let output =
        release.run(&format!("{CHECK} {BASELINE} --strategy amnesia")).exits(0).unwrapped();
    let skipped = "not compared until --bless: inputs.missing, inputs.repeated, inputs.unexplained, \
         output.affected, output.caught_up, output.latency_rise, output.normal_again";
    assert!(output.contains(skipped), "{output}");
}

#[test]
fn the_baseline_fails_for_real_changes() {
    let release = release();
    release.replace(BASELINE, "lost = [794, 797]", "lost = [793, 797]");
    release.replace(BASELINE, "observed = \"gap, values diverge", "observed = \"gap");
    release.replace(BASELINE, "\nrecovery.r1 =", "\n# recovery.r1 =");
    let output = release
        .run(&format!("{CHECK} {BASELINE} --strategy amnesia --details"))
        .exits(1)
        .unwrapped();
    for change in [
        "lost 793 → 794 (seed 0)",
        "observed at most once; state differs → at most once, wrong values; state differs",
        "recovery.r1 all 2 runs (seed 0: nothing → ",
    ] {
        assert!(output.contains(change), "{change}:\n{output}");
    }
}

const LOSS: &str = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '150ms'\n";

#[test]
fn dedup_off_warns_with_the_line_that_shows_duplicates_again() {
    let release = release();
    let old = format!("strategies = ['upstream-backup']\nprotection.dedup = 'off'\n{SMALL}{LOSS}");
    let line = "reads = \"every-write\"";
    release.0.write("old.toml", &old);
    release.run("run old.toml --out old").exits(0).complains("warning: old.toml").complains(line);
    assert_eq!(release.json_lines("old/records.jsonl")[0]["counts"]["duplicates"], 0);
    release.run("report old/records.jsonl --out again").exits(0).complains(line);
    for file in ["old/report.html", "old/summary.md", "again/report.html"] {
        let text = release.read(file);
        assert!(text.contains("Warning:") && text.contains("every-write"), "{file}");
    }
    let search = "search old.toml --parameter timing.misses --from 2 --to 3 --until duplicates";
    release.run(search).complains(line);

    release.0.write("new.toml", format!("{old}[sink]\n{line}\n"));
    assert_eq!(release.run("run new.toml --out new").exits(0).stderr, "");
    assert!(release.json_lines("new/records.jsonl")[0]["counts"]["duplicates"].as_u64() > Some(0));
    assert!(!release.read("new/report.html").contains("Warning:"));
}

#[test]
fn dedup_off_warns_wherever_it_is_set_without_reads() {
    for (settings, warned_cases) in [
        ("", 0),
        ("[[case]]\nset = { 'protection.dedup' = 'off' }", 1),
        ("[[case]]\nmatrix = { 'protection.dedup' = ['receiver', 'off'] }", 1),
        ("[draw]\n'protection.dedup' = ['receiver', 'off']", 1),
        ("[protection]\ndedup = 'off'\n[sink]\nreads = 'idempotent'", 0),
        ("[protection]\ndedup = 'off'\n[draw]\n'sink.reads' = ['idempotent', 'upsert']", 0),
    ] {
        let scenario = parse(&format!("strategies = ['amnesia']\n{SMALL}{settings}"), "s.toml");
        let warned = scenario.cases.iter().filter(|case| !case.warnings.is_empty());
        assert_eq!(warned.count(), warned_cases, "{settings}");
    }
}
