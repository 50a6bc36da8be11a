//! `report --strict` fails for broken and for missing runs, and no report counts a case with
//! missing runs as held.

use super::LOSS;
use crate::support::{Ran, SMALL, Scratch, aftermath, text_of};

/// The folders of the two shards of a campaign.
fn shards(scratch: &Scratch, text: &str) -> [String; 2] {
    let path = scratch.write("small.toml", text);
    [1, 2].map(|shard| {
        let out = scratch.at(&format!("part-{shard}"));
        let shard = format!("{shard}/2");
        let options = ["--seeds", "0..2", "--shrink", "0", "--shard", &shard, "--out", &out];
        aftermath(&[&["campaign", &path][..], &options].concat());
        out
    })
}

fn strict(scratch: &Scratch, records: &[&str]) -> Ran {
    aftermath(&[&["report", "--strict", "--out", &scratch.at("whole")], records].concat())
}

/// A file of the last report.
fn written(scratch: &Scratch, name: &str) -> String {
    text_of(&scratch.at(&format!("whole/{name}")))
}

#[test]
fn a_missing_shard_exits_with_3_and_nothing_is_held() {
    let scratch = Scratch::new("strict-missing");
    let [first, second] = shards(&scratch, &format!("strategies = ['amnesia']\n{SMALL}{LOSS}"));
    strict(&scratch, &[&first, &second]).exits(0);
    assert!(written(&scratch, "summary.md").contains(": 1 held\n"));
    let ran = strict(&scratch, &[&first]).exits(3);
    ran.complains("runs are missing");
    let summary = written(&scratch, "summary.md");
    assert!(summary.contains(": 1 incomplete, 1 run missing\n"), "{summary}");
    assert!(!summary.contains("held") && !ran.stdout.contains("held"), "{summary}{}", ran.stdout);
    let page = written(&scratch, "report.html");
    assert!(page.contains("incomplete: only 1 run done") && !page.contains(": held"));
    let counts =
        |failures| format!("tests=\"2\" skipped=\"{}\" failures=\"{failures}\"", 2 - failures);
    let xml = written(&scratch, "junit.xml");
    assert!(xml.contains(&counts(1)), "{xml}");
    let xml = text_of(&format!("{first}/junit.xml"));
    assert!(xml.contains(&counts(0)), "a shard has not failed: {xml}");
}

#[test]
#[ignore = "gate"]
fn a_broken_run_exits_with_1_unless_it_is_expected() {
    let scratch = Scratch::new("strict-broken");
    let text = format!("strategies = ['amnesia']\nexpect.lost = 0\n{SMALL}{LOSS}");
    let [first, second] = shards(&scratch, &text);
    strict(&scratch, &[&first, &second]).exits(1).complains("broken");
    strict(&scratch, &[&first]).exits(1);

    let scratch = Scratch::new("strict-expected");
    let head = "strategies = ['passive-standby']\nplant = 'resend-one-too-late'\n";
    let [first, second] =
        shards(&scratch, &format!("{head}expect.status = 'broken'\n{SMALL}{LOSS}"));
    strict(&scratch, &[&first, &second]).exits(0);
    strict(&scratch, &[&first]).exits(3);
}

#[test]
fn records_of_run_are_complete_only_if_their_verdicts_say_so() {
    let scratch = Scratch::new("strict-run");
    let text = format!("strategies = ['amnesia', 'active-standby']\n{SMALL}{LOSS}");
    let path = scratch.write("small.toml", text);
    let out = scratch.at("out");
    aftermath(&["run", &path, "--seeds", "0..2", "--out", &out]).exits(0);
    strict(&scratch, &[&out]).exits(0);
    let records = text_of(&format!("{out}/records.jsonl"));
    let first = |count| String::from_iter(records.split_inclusive('\n').take(count));
    strict(&scratch, &[&scratch.write("alone.jsonl", &records)]).exits(3).complains("cases.jsonl");
    strict(&scratch, &[&scratch.write("out/part.jsonl", first(2))]).exits(3);
    strict(&scratch, &[&scratch.write("out/part.jsonl", first(3))]).exits(3);
    assert!(written(&scratch, "summary.md").contains(": 1 incomplete, 1 held\n"));
    // Ctrl-C leaves no verdict for a case that it interrupts.
    scratch.write("out/cases.jsonl", "");
    strict(&scratch, &[&out]).exits(3);
    assert!(written(&scratch, "summary.md").contains(": 2 incomplete\n"));
}

#[test]
fn each_folder_of_run_must_have_the_runs_of_its_own_verdicts() {
    let scratch = Scratch::new("strict-folders");
    let path = scratch.write("small.toml", format!("strategies = ['amnesia']\n{SMALL}{LOSS}"));
    let [first, second] = [("a", "0..2"), ("b", "2..4")].map(|(name, seeds)| {
        aftermath(&["run", &path, "--seeds", seeds, "--out", &scratch.at(name)]).exits(0);
        scratch.at(name)
    });
    strict(&scratch, &[&first, &second, &first]).exits(0);
    let records = text_of(&format!("{second}/records.jsonl"));
    for kept in [1, 0] {
        let lines = records.split_inclusive('\n').take(kept);
        scratch.write("b/records.jsonl", String::from_iter(lines));
        strict(&scratch, &[&first, &second]).exits(3);
        assert!(written(&scratch, "summary.md").contains(": 1 incomplete\n"));
    }
}
