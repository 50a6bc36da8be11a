//! Real runs that are saved, and judged again by `.ci/judge_again.py`.

use super::project::Project;
use crate::support::{PROGRAM, Scratch, command, finish, text_of};
use std::fs;
use std::path::{Path, PathBuf};

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

#[test]
#[ignore = "gate"]
fn a_saved_sweep_gives_the_same_records_and_a_missing_run_is_no_pass() {
    let scratch = Scratch::new("saved-runs");
    let saved = scratch.at("saved");
    let project = Project::impatient_shop();
    let mut sweep = project.command(PROGRAM);
    sweep.args(["sweep", "shop.toml", "--case", "buggy", "--step", "POST /charges"]);
    sweep.args(["--faults", "process-crash", "--limit", "1"]).env("AFTERMATH_SAVE_RUNS", &saved);
    finish(sweep).exits(1);
    let records = text_of(&project.folder.at("aftermath-out/records.jsonl"));
    drop(project);

    let judge_again = || {
        let mut script = command("python3");
        script.args(["-B", ".ci/judge_again.py", PROGRAM, &saved, &scratch.at("results")]);
        finish(script)
    };
    let printed = judge_again().exits(0).stdout;
    assert!(printed.contains(", 0 not saved"), "{printed}");
    for file in ["results/before.jsonl", "results/after.jsonl"] {
        assert_eq!(text_of(&scratch.at(file)), records);
    }

    let answers = entries(&entries(Path::new(&saved))[0].join("answers"));
    let is_run = |file: &&PathBuf| file.file_name().unwrap().to_string_lossy().starts_with("run-");
    fs::remove_file(answers.iter().find(is_run).unwrap()).unwrap();
    let printed = judge_again().exits(1).stdout;
    assert!(printed.contains(", 1 not saved"), "{printed}");
}
