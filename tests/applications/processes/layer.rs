//! Data beside the code is on the node's disk: it takes power losses, and is discovered.
//! `generated/check_moved.py` compares many more programs with their data in three places.

use super::project::Project;
use crate::support::{Ran, text_of};
use std::fs;

const STEP: &str = "{ step = 'answer POST / from c1', nth = 2 }";

const OUTPUT: &str = "[outputs.items]\nhttp = 'http://api:8000/'\nkey = ['id']\nevery = '1s'";

/// `item_store.py` with its data in the project. `top` and `end` are further lines of its scenario.
fn item_store(style: &str, sync: &str, top: &str, end: &str) -> Project {
    let project = Project::of_program(
        "item_store.py",
        &format!(
            "{top}\ndrain_within = '2s'\n\
             vars = {{ STYLE = '{style}', SYNC = '{sync}', ANSWER = 'last' }}\n\
             [[nodes]]\nrole = 'api'\nstart = 'DATA=$HERE/data exec python3 -S $HERE/item_store.py'\n\
             [inputs.items]\nhttp = 'POST http://api:8000/'\ncount = 3\n{end}"
        ),
    );
    fs::create_dir_all(project.folder.at("data/inbox")).unwrap();
    for item in ["items-1", "items-2", "items-3"] {
        project.folder.write(&format!("data/inbox/{item}"), item);
    }
    project.folder.write("data/log", "old\n");
    project
}

/// A fault right after the second answer. Real time has no steps, so there it comes a second later.
fn fault(kind: &str) -> String {
    format!("fault = [{{ {kind} = {{ node = 'api1' }}, at = {STEP}, for = '100ms' }}]")
}

fn run(project: &Project) -> Ran {
    project.aftermath(&["run", "app.toml", "--seeds", "0..1"])
}

#[test]
#[ignore = "gate"]
fn a_power_loss_takes_what_is_unsynced_and_leaves_what_the_machine_had() {
    for style in ["log", "inbox"] {
        run(&item_store(style, "yes", &fault("power-loss"), OUTPUT)).exits(0);
        let project = item_store(style, "no", &fault("power-loss"), OUTPUT);
        run(&project).exits(1);
        let records = text_of(&project.folder.at("aftermath-out/records.jsonl"));
        assert!(records.contains("lost unsynced changes to $HERE/data/"), "{records}");
        let history = project.records().remove(0).history.unwrap();
        assert!(!format!("{:?}", history.anomalies).contains("old"), "{:?}", history.anomalies);
    }
}

#[test]
#[ignore = "gate"]
fn the_loss_of_a_machine_takes_even_what_is_synced() {
    run(&item_store("log", "yes", &fault("machine-loss"), OUTPUT)).exits(1);
}

#[test]
#[ignore = "gate"]
fn runs_that_leave_rows_to_each_other_are_no_pass() {
    let top = format!("pass_through = ['data']\n{}", fault("process-crash"));
    let project = item_store("log", "yes", &top, OUTPUT);
    let printed = run(&project).exits(3).unwrapped();
    assert!(printed.contains("`pass_through` lets runs leave data to each other"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_fault_that_cannot_reach_the_data_is_no_pass() {
    let other_writer =
        format!("{OUTPUT}\n[[nodes]]\nrole = 'b'\nstart = 'exec sleep 999 >>$HERE/data/log'");
    let passed = format!("pass_through = ['data/audit']\n{}", fault("power-loss"));
    for (top, end, reason) in [
        (&*fault("power-loss"), &*other_writer, "and another host both write $HERE/data/log"),
        (&fault("storage-full"), OUTPUT, "writes to $HERE/data/log, which this fault"),
        (&passed, OUTPUT, "writes to $HERE/data/audit, which this fault"),
    ] {
        let project = item_store("log", "no", top, end);
        project.folder.write("data/audit", "");
        if top == passed {
            project.edit(
                "item_store.py",
                "DATA / \"log\", f",
                "DATA / \"audit\", name, \"a\"); write(DATA / \"log\", f",
            );
            project.edit("app.toml", "SYNC = 'no'", "SYNC = 'yes'");
        }
        let printed = run(&project).exits(3).unwrapped();
        assert!(printed.contains(reason), "{printed}");
    }
}

#[test]
#[ignore = "gate"]
fn a_power_loss_leaves_the_files_of_another_node_which_all_nodes_see() {
    let other = "[[nodes]]\nrole = 'b'\n\
        start = 'until grep -q items $HERE/data/log; do sleep .02; done; printf \"n\\nb\\n\" >$HERE/data/b.csv; exec sleep 999'\n\
        [outputs.of_b]\nfiles = '$HERE/data/b.csv'\nrows = [{ n = 'b' }]";
    run(&item_store("log", "yes", &fault("power-loss"), &format!("{OUTPUT}\n{other}"))).exits(0);
}

#[test]
#[ignore = "gate"]
fn synced_files_survive_the_undone_rename_of_a_folder_of_the_machine() {
    let project = item_store("files", "yes", &fault("power-loss"), OUTPUT);
    fs::create_dir_all(project.folder.at("data/done/new")).unwrap();
    let rotate = r#"write(done / ("old" if (done / "old").exists() else "new") / name, name)
        if name == "items-2" and not (done / "old").exists():
            (done / "new").rename(done / "old")"#;
    project.edit("item_store.py", r#"write(done / f"{name}.txt", name)"#, rotate);
    run(&project).exits(0);
    let records = text_of(&project.folder.at("aftermath-out/records.jsonl"));
    assert!(records.contains("lost unsynced changes to $HERE/data/done/"), "{records}");
}

#[test]
#[ignore = "gate"]
fn a_name_such_as_cache_does_not_excuse_data_that_a_fault_has_missed() {
    let project = item_store("files", "no", &fault("storage-full"), OUTPUT);
    fs::create_dir(project.folder.at(".cache")).unwrap();
    project.edit("app.toml", "DATA=$HERE/data", "DATA=$HERE/.cache");
    let printed = run(&project).exits(3).unwrapped();
    assert!(printed.contains("writes to $HERE/.cache/done/"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn files_beside_the_code_are_discovered_under_their_own_paths() {
    for (style, place) in
        [("files", "$HERE/data/done/items-*.txt"), ("sqlite", "$HERE/data/items.db")]
    {
        let project = item_store(style, "no", "", "");
        let sweep = ["sweep", "app.toml", "--faults", "power-loss", "--fail-fast", "--all"];
        let printed = project.aftermath(&sweep).exits(1).unwrapped();
        assert!(printed.contains(place) && !printed.contains("cover-of"), "{printed}");
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_power_loss_in_real_time_takes_only_what_is_unsynced() {
        let top = format!("deterministic = false\n{}", fault("power-loss")).replace(STEP, "'1s'");
        run(&item_store("inbox", "yes", &top, OUTPUT)).exits(0);
        run(&item_store("inbox", "no", &top, OUTPUT)).exits(1);
    }

    #[test]
    #[ignore = "wide"]
    fn no_other_host_makes_the_data_of_a_node_durable_by_naming_its_file() {
        for script in ["ln log copy", "mv log old; mv old log"] {
            let other = format!(
                "{OUTPUT}\n[[nodes]]\nrole = 'b'\nstart = 'cd $HERE/data; \
             until grep -q items log; do sleep .02; done; {script}; exec sleep 999'"
            );
            let project = item_store("log", "no", &fault("power-loss"), &other);
            run(&project).exits(1);
            let lost = format!("{:?}", project.records().remove(0).history.unwrap().anomalies);
            assert!(lost.contains("items-1"), "{script}: {lost}");
        }
    }
}
