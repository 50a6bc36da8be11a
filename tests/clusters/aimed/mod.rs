//! Aimed searches of a small real server. `store.toml` has its designs.

use crate::support::{Ran, Scratch, aftermath, records_in};
use aftermath_record::record::{Record, Status};
use std::fs;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clusters/aimed");

/// Writes `store.toml` with one text replaced, and returns the file.
fn store(scratch: &Scratch, old: &str, new: &str) -> String {
    let text = fs::read_to_string(format!("{FOLDER}/store.toml")).unwrap();
    assert!(text.contains(old));
    scratch.write("store.toml", format!("here = {FOLDER:?}\n{}", text.replace(old, new)))
}

fn campaign(file: &str, case: &str, out: &str, options: &[&str]) -> Ran {
    aftermath(&[&["campaign", file, "--case", case, "--out", out], options].concat())
}

/// The records of a campaign, which follow the line with its plan.
fn by_seed(out: &str) -> Vec<Record> {
    let text = fs::read_to_string(format!("{out}/records.jsonl")).unwrap();
    let lines = text.lines().skip(1);
    let mut records: Vec<Record> = lines.map(|line| serde_json::from_str(line).unwrap()).collect();
    records.sort_by_key(|record| record.run.seed);
    records
}

#[test]
fn a_seed_of_an_aimed_search_is_not_replayed_without_its_scenario() {
    let file = format!("{FOLDER}/store.toml");
    for command in ["replay", "shrink"] {
        let ran = aftermath(&[command, &file, "--case", "rewrite", "--seed", "7"]);
        ran.exits(2).complains("runs/SCENARIO/CASE/7/scenario.toml");
    }
    let scratch = Scratch::new("aimed-sweep");
    let sweep = ["sweep", &file, "--case", "rewrite", "--keep-faults", "--out", &scratch.at("out")];
    aftermath(&sweep).exits(2).complains("sweep the scenario.toml");
}

#[test]
fn a_search_that_cannot_be_made_is_refused_before_any_run() {
    let scratch = Scratch::new("aimed-refused");
    let out = scratch.at("out");
    for (old, new, hint) in [
        ("deterministic = true", "", "set `deterministic = true`"),
        ("aimed = true", "aimed = true\nkinds = ['command']", "[[action]]"),
        ("aimed = true", "kinds = ['lost-reply']", "set `aimed = true`"),
    ] {
        campaign(&store(&scratch, old, new), "rewrite", &out, &[]).exits(2).complains(hint);
    }
}

#[test]
#[ignore = "gate"]
fn a_finding_repeats_from_its_own_scenario() {
    let scratch = Scratch::new("aimed-finding");
    let out = scratch.at("out");
    let options = ["--fail-fast", "--shrink", "0", "--jobs", "1"];
    let ran = campaign(&format!("{FOLDER}/store.toml"), "rewrite", &out, &options).exits(1);
    assert!(ran.unwrapped().contains("the aimed search injected"));
    let found = by_seed(&out).pop().unwrap();
    assert!(found.counts.lost > 0);

    let file = found.replay.strip_prefix("aftermath replay ").unwrap();
    let again = scratch.at("again");
    aftermath(&["run", file, "--out", &again]).exits(1);
    assert_eq!(records_in(&again)[0].trace_hash, found.trace_hash);
}

#[test]
#[ignore = "gate"]
fn a_power_loss_at_a_step_tears_a_write_in_its_turn_and_in_a_sweep() {
    let scratch = Scratch::new("aimed-torn");
    let at_the_end_of_a_page = "[[fault]]\npower-loss = { node = 'n1' }\nfor = '10ms'\n\
                                at = { step = 'write journal', nth = 40 }";
    let file = store(&scratch, "[faults.swarm]\naimed = true", at_the_end_of_a_page);
    // The other cases have settings for a swarm.
    let text = fs::read_to_string(&file).unwrap();
    let text = text.split("[[case]]").next().unwrap().replace("\"Rewrite\"", "\"TornTail\"");
    let file = scratch.write("buggy.toml", &text);
    let out = scratch.at("out");
    aftermath(&["run", &file, "--seeds", "0..2", "--out", &out]).exits(1);
    let [synced, torn] = &records_in(&out)[..] else { panic!("not two runs") };
    assert_eq!((synced.status, torn.counts.lost), (Status::Held, 1));
    assert!(torn.reasons[1].ends_with("a write to journal was torn"), "{:?}", torn.reasons);

    let correct = scratch.write("correct.toml", text.replace("BUG = 1", "BUG = 0"));
    for (file, code) in [(file, 1), (correct, 0)] {
        let options = ["--faults", "power-loss", "--step", "write", "--out", &scratch.at("sweep")];
        aftermath(&[&["sweep", &file], &options[..]].concat()).exits(code);
    }
}

mod wide {
    use super::*;

    const CASES: [&str; 5] = ["rewrite", "recovery", "torn tail", "two requests", "timer race"];

    #[test]
    #[ignore = "wide"]
    fn each_defect_is_found_and_shrunk_without_a_written_fault() {
        let scratch = Scratch::new("aimed-defects");
        for case in CASES {
            let out = scratch.at(case);
            let options = ["--fail-fast", "--shrink", "30"];
            campaign(&format!("{FOLDER}/store.toml"), case, &out, &options).exits(1);
            let records = by_seed(&out);
            let found = records.iter().find(|record| record.status == Status::Broken).unwrap();
            assert!(found.counts.lost > 0, "{case}: {:?}", found.reasons);
            let smallest = format!("{out}/failures/1.toml");
            aftermath(&["run", &smallest, "--out", &scratch.at("again")]).exits(1);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_run_that_only_misses_a_demand_is_shrunk_too() {
        let scratch = Scratch::new("aimed-demand");
        let file = store(&scratch, "kind = \"set\"", "kind = 'set'\nguarantee = 'at-most-once'");
        let out = scratch.at("out");
        let options = ["--guarantee", "at-least-once", "--fail-fast", "--shrink", "2"];
        campaign(&file, "rewrite", &out, &options).exits(1);
        let smallest = ["run", &format!("{out}/failures/1.toml"), "--out", &scratch.at("again")];
        aftermath(&smallest).exits(0);
        aftermath(&[&smallest[..], &options[..2]].concat()).exits(1);
    }

    #[test]
    #[ignore = "wide"]
    fn the_correct_designs_hold_in_every_shard() {
        let scratch = Scratch::new("aimed-correct");
        let file = store(&scratch, "BUG = 1", "BUG = 0");
        for case in CASES {
            let shards = [scratch.at(&format!("{case} 1")), scratch.at(&format!("{case} 2"))];
            for (out, shard) in shards.iter().zip(["1/2", "2/2"]) {
                campaign(&file, case, out, &["--shard", shard]).exits(0);
                assert!(by_seed(out).iter().all(|record| record.status == Status::Held), "{case}");
            }
            let merged = scratch.at(&format!("{case} merged"));
            aftermath(&["report", &shards[0], &shards[1], "--out", &merged, "--strict"]).exits(0);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn neither_threads_nor_an_interruption_change_the_runs() {
        let scratch = Scratch::new("aimed-resumed");
        let file = store(&scratch, "BUG = 1", "BUG = 0");
        let hashes = |out: &str| -> Vec<String> {
            by_seed(out).into_iter().map(|record| record.trace_hash).collect()
        };
        let out = scratch.at("out");
        campaign(&file, "recovery", &out, &["--seeds", "0..8", "--jobs", "3"]).exits(0);
        let whole = hashes(&out);
        let is_aimed = |record: &Record| record.schedule.as_ref().unwrap().contains("step = ");
        assert!(is_aimed(&by_seed(&out)[7]));

        // The folder now looks as if the campaign had been killed during two of its runs.
        let records = format!("{out}/records.jsonl");
        let text = fs::read_to_string(&records).unwrap();
        let is_kept = |line: &&str| !line.contains(&whole[2]) && !line.contains(&whole[7]);
        let kept: Vec<&str> = text.lines().filter(is_kept).collect();
        fs::write(&records, kept.join("\n") + "\n").unwrap();
        let ran = campaign(&file, "recovery", &out, &["--seeds", "0..8", "--jobs", "1"]).exits(0);
        assert!(ran.unwrapped().contains("6 of them done before"));
        assert_eq!(hashes(&out), whole);
    }

    #[test]
    #[ignore = "wide"]
    fn a_sweep_lets_a_write_overtake_one_to_another_file() {
        let scratch = Scratch::new("aimed-two-files");
        let text = fs::read_to_string(format!("{FOLDER}/two_files.toml")).unwrap();
        // The disk takes the files in the order of their names, so `log` is once first and once last.
        for (log_is, size_is, size_file) in [
            ("overwritten", "overwritten", "count"),
            ("overwritten", "overwritten", "meta"),
            ("appended", "overwritten", "meta"),
            ("overwritten", "appended", "count"),
            ("appended", "appended", "meta"),
        ] {
            let buggy = text
                .replace("LOG_IS = \"overwritten\"", &format!("LOG_IS = {log_is:?}"))
                .replace("SIZE_IS = \"overwritten\"", &format!("SIZE_IS = {size_is:?}"))
                .replace("meta", size_file);
            let correct = buggy.replace("BUG = \"1\"", "BUG = \"0\"");
            for (text, code) in [(buggy, 1), (correct, 0)] {
                let file = scratch.write("store.toml", format!("here = {FOLDER:?}\n{text}"));
                let out = scratch.at(&format!("{log_is}-{size_is}-{size_file}-{code}"));
                let options = ["--faults", "power-loss", "--step", "write", "--out", &out];
                aftermath(&[&["sweep", &file], &options[..]].concat()).exits(code);
            }
        }
    }
}
