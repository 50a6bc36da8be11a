//! Tasks of installed programs. They run once, and again whenever a copy of their results could be
//! stale or incomplete.

use super::project::Project;
use crate::support::{Ran, text_of};
use std::fs;

/// The shop, which starts only if `condition` succeeds after a task with this script.
fn shop_with_task(script: &str, condition: &str) -> Project {
    let project = Project::impatient_shop();
    let roles = format!(
        "[[nodes]]\nrole = 'task'\nonce = true\nstart = '''{script}'''\n\
         [[nodes]]\nafter = ['task']\nsetup = '''{condition}'''"
    );
    project.edit("shop.toml", "[[nodes]]", &roles);
    fs::create_dir(project.folder.at("kept")).unwrap();
    project.pass_through("shop.toml", "kept");
    project
}

fn exit_of_sweep_is(project: &Project, code: i32) -> Ran {
    let options = ["--case", "correct", "--faults", "process-crash", "--limit", "1"];
    project.aftermath(&[&["sweep", "shop.toml"][..], &options].concat()).exits(code)
}

const NOTE: &str = "echo ran >>$HERE/kept/runs.txt";

/// Counts the runs of a task in one sweep, which must say so if the task is repeated.
fn runs_of_task(script: &str, condition: &str) -> usize {
    let project = shop_with_task(&format!("{NOTE}; {script}"), condition);
    let printed = exit_of_sweep_is(&project, 0).unwrapped();
    let runs = text_of(&project.folder.at("kept/runs.txt")).lines().count();
    assert_eq!(printed.contains("is repeated"), runs > 1, "{runs} runs of {script}:\n{printed}");
    runs
}

#[test]
#[ignore = "gate"]
fn a_task_runs_once_and_the_clock_goes_on_from_its_end() {
    let is_fresh = "age=$(($(date +%s) - $(cat $RUN/at))); test $age -ge 0 -a $age -le 3";
    assert_eq!(runs_of_task("sleep 9; date +%s >$RUN/at", is_fresh), 1);
}

#[test]
#[ignore = "gate"]
fn what_a_task_writes_beside_the_code_is_in_every_run() {
    let is_as_left = "test $(cat $HERE/made/state) = new; echo used >$HERE/made/state";
    assert_eq!(runs_of_task("mkdir $HERE/made; echo new >$HERE/made/state", is_as_left), 1);
}

#[test]
#[ignore = "gate"]
fn the_next_command_reuses_the_results_until_a_file_of_the_task_changes() {
    let project = shop_with_task("cat $HERE/*.sql >$RUN/schema", "! grep -q bad $RUN/schema");
    project.folder.write("1.sql", "good");
    let entries = || fs::read_dir(project.folder.at("cache/prepared")).unwrap().count();
    exit_of_sweep_is(&project, 0);
    exit_of_sweep_is(&project, 0);
    assert_eq!(entries(), 1);
    project.folder.write("2.sql", "bad");
    exit_of_sweep_is(&project, 2);
    project.folder.write("2.sql", "fit");
    exit_of_sweep_is(&project, 0);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn no_run_draws_the_random_bytes_of_a_task_again() {
        let random = |bytes| format!("python3 -c 'import os; print(os.urandom({bytes}).hex())'");
        let is_new = format!("! grep -q $({}) $RUN/drawn", random(8));
        assert_eq!(runs_of_task(&format!("{} >$RUN/drawn", random(200_000)), &is_new), 1);
    }

    #[test]
    #[ignore = "wide"]
    fn a_task_that_has_failed_runs_once_after_its_repair() {
        let project = shop_with_task(". $HERE/task.sh", "true");
        project.folder.write("task.sh", "exit 1");
        exit_of_sweep_is(&project, 2);
        project.folder.write("task.sh", NOTE);
        exit_of_sweep_is(&project, 0);
        assert_eq!(text_of(&project.folder.at("kept/runs.txt")), "ran\n");
    }

    #[test]
    #[ignore = "wide"]
    fn a_task_runs_again_if_a_folder_that_it_has_made_is_gone() {
        let project = shop_with_task("mkdir $HERE/kept/uploads", "test -d $HERE/kept/uploads");
        for _ in 0..2 {
            exit_of_sweep_is(&project, 0);
            fs::remove_dir(project.folder.at("kept/uploads")).unwrap();
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_task_whose_result_no_copy_keeps_runs_every_time() {
        for (script, condition) in [
            ("rm $HERE/shop.toml", "test ! -e $HERE/shop.toml"),
            ("mkfifo $RUN/pipe", "test -p $RUN/pipe"),
            ("(sleep 1; touch $RUN/late) &", "sleep 2; test -e $RUN/late"),
            ("touch -d '40 days ago' $RUN/old", "find $RUN/old -mtime +30 | grep -q old"),
            (": >$HERE/kept/state", "test ! -s $HERE/kept/state; echo used >$HERE/kept/state"),
        ] {
            assert!(runs_of_task(script, condition) > 3, "{script}");
        }
    }
}
