//! aftermath replaces only the files that it has written.

use super::LOSS;
use crate::support::{PROGRAM, Ran, SMALL, Scratch, command, files_of, finish, root, text_of};
use std::fs;

const LIST: &str = "aftermath-files.txt";

/// A folder with `job.toml`, whose run is broken, and the empty folder `out`.
fn project() -> Scratch {
    let scratch = Scratch::new("own-files");
    let head = "seeds = '0..1'\nstrategies = ['amnesia']\nexpect.lost = 0";
    scratch.write("job.toml", format!("{head}\n{SMALL}{LOSS}"));
    scratch.write("ids.csv", "id\n1\n");
    fs::create_dir(scratch.at("out")).unwrap();
    scratch
}

fn run(scratch: &Scratch, line: &str) -> Ran {
    let mut program = command(PROGRAM);
    program.current_dir(scratch.path()).args(line.split_whitespace());
    finish(program)
}

#[test]
fn a_file_of_the_user_is_refused_before_anything_changes() {
    let search = "search job.toml --parameter timing.misses --from 2 --to 3 --until broken";
    let stored = root().join("tests/released/f5b96282/records/strategies/records.jsonl");
    for (line, file) in [
        ("run job.toml", "summary.md"),
        ("run job.toml", "timeline.png"),
        ("run job.toml", "coverage.csv"),
        ("run job.toml", "records.jsonl"),
        ("run job.toml", LIST),
        ("pick job.toml", "confirmation.jsonl"),
        ("check job.toml --baseline b.toml --bless", "junit.xml"),
        ("campaign job.toml", "report.html"),
        ("campaign job.toml", "failures/1.txt"),
        ("sweep job.toml", "sweep.csv"),
        ("sweep job.toml", "points/amnesia-1.toml"),
        (search, "search.svg"),
        ("compare ids.csv ids.csv", "compare.md"),
        ("report stored.jsonl", "summary.csv"),
    ] {
        let scratch = project();
        fs::copy(&stored, scratch.at("stored.jsonl")).unwrap();
        let path = scratch.path().join("out").join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, "mine").unwrap();
        let ran = run(&scratch, &format!("{line} --out out")).exits(2);
        ran.complains(file.split('/').next().unwrap()).complains("aftermath did not write");
        assert_eq!(fs::read_to_string(path).unwrap(), "mine");
        assert_eq!(fs::read_dir(scratch.at("out")).unwrap().count(), 1, "{line}");
    }
}

#[test]
fn a_folder_lists_our_files_and_keeps_those_of_the_user_beside_them() {
    let scratch = project();
    scratch.write("out/notes.md", "mine");
    run(&scratch, "run job.toml --out out").exits(1);
    run(&scratch, "run job.toml --out out").exits(1);
    let mut ours = Vec::from_iter(files_of(&scratch.at("out")).into_iter().map(|(name, _)| name));
    ours.retain(|name| name != LIST && name != "notes.md");
    let list = text_of(&scratch.at(&format!("out/{LIST}")));
    assert_eq!(Vec::from_iter(list.lines().skip(1)), ours);
    assert_eq!(text_of(&scratch.at("out/notes.md")), "mine");

    // This report has no such figure, so the name is free for the user.
    scratch.write("out/history.svg", "mine");
    run(&scratch, "run job.toml --out out").exits(2).complains("history.svg");
    assert!(scratch.path().join("out/records.jsonl").exists(), "a refusal withdraws nothing");
}

#[test]
fn a_line_in_the_list_cannot_remove_a_file_elsewhere() {
    let scratch = project();
    run(&scratch, "run job.toml --out out").exits(1);
    let list = format!("out/{LIST}");
    scratch.write(&list, text_of(&scratch.at(&list)) + "../summary.md\n../job.toml\n");
    scratch.write("summary.md", "mine");
    run(&scratch, "run job.toml --out out").exits(1);
    assert_eq!(text_of(&scratch.at("summary.md")), "mine");
}

#[test]
fn a_recorded_input_is_not_replaced_even_under_a_listed_name() {
    let scratch = project();
    run(&scratch, "run job.toml --out .").exits(1);
    let rows = (0..50).map(|nth| format!("{{\"time\":{nth},\"key\":\"a\",\"value\":1}}\n"));
    let rows = String::from_iter(rows);
    scratch.write("records.jsonl", &rows);
    let generated = "generated = { tuples = 300, keys = 20 }";
    let job = text_of(&scratch.at("job.toml"))
        .replace(generated, "recorded = 'records.jsonl'\nkey = 'key'");
    scratch.write("job.toml", job);
    run(&scratch, "run job.toml --out .").exits(2).complains("records.jsonl is an input");
    assert_eq!(text_of(&scratch.at("records.jsonl")), rows);
}

#[test]
#[ignore = "gate"]
fn a_folder_without_a_list_is_reused_if_its_files_are_ours() {
    let search = "search job.toml --parameter timing.misses --from 2 --to 3 --until broken";
    for (line, code) in [
        ("run job.toml", 1),
        ("campaign job.toml --shrink 0", 1),
        ("sweep job.toml --limit 2 --guarantee exactly-once", 1),
        (search, 0),
        ("compare ids.csv ids.csv", 0),
    ] {
        let scratch = project();
        let line = format!("{line} --out out");
        let list = scratch.at(&format!("out/{LIST}"));
        run(&scratch, &line).exits(code);
        let listed = text_of(&list);
        fs::remove_file(&list).unwrap();
        run(&scratch, &line).exits(code);
        assert_eq!(text_of(&list), listed, "{line}");
    }

    // Records of ours do not make the files beside them ours.
    let scratch = project();
    run(&scratch, "run job.toml --out out").exits(1);
    fs::remove_file(scratch.at(&format!("out/{LIST}"))).unwrap();
    scratch.write("out/summary.md", "mine");
    run(&scratch, "run job.toml --out out").exits(2).complains("summary.md");
}

#[test]
fn shrink_replaces_only_a_file_that_it_has_written() {
    let scratch = project();
    let shrink = || run(&scratch, "shrink job.toml --budget 2 --out mine.toml");
    scratch.write("mine.toml", "# mine\n");
    shrink().exits(2).complains("`shrink` did not write it");
    assert_eq!(text_of(&scratch.at("mine.toml")), "# mine\n");
    scratch.write("mine.toml", text_of("tests/released/7a4027f5/campaign/failures/1.toml"));
    shrink().exits(0);
    shrink().exits(0);
}
