//! The baseline of a sweep: a known finding passes, a new one fails, and a fixed one is reported.

use super::project::Project;
use crate::support::{Ran, finish, root, text_of};

const OPTIONS: [&str; 6] = ["--case", "buggy", "--faults", "process-crash", "--step", "POST"];

fn sweep(project: &Project, options: &[&str]) -> Ran {
    let command = ["sweep", "shop.toml", "--baseline", "known.toml"];
    project.aftermath(&[&command[..], &OPTIONS, options].concat())
}

fn blessed_shop() -> Project {
    let project = Project::impatient_shop();
    sweep(&project, &[]).exits(2).complains("add --bless");
    sweep(&project, &["--bless"]).exits(0);
    project
}

fn baseline(project: &Project) -> String {
    text_of(&project.folder.at("known.toml"))
}

#[test]
#[ignore = "gate"]
fn a_new_bug_fails_alone_beside_a_known_one_in_the_same_request_and_table() {
    let project = blessed_shop();
    assert!(!text_of(&project.folder.at("aftermath-out/junit.xml")).contains("<failure"));
    // An order that is still unpaid at a restart is now stored again.
    let start = "database.execute('insert into orders select id, amount, true from orders where not is_paid')";
    project.edit("shop.py", "has_new_orders = ", &format!("{start}\nhas_new_orders = "));
    let printed = sweep(&project, &[]).exits(1).unwrapped();
    assert!(printed.contains("accepts 1 of the 2 findings"), "{printed}");
    assert!(printed.contains("worse than the known duplicated-charges-"), "{printed}");
    assert!(text_of(&project.folder.at("aftermath-out/junit.xml")).contains("<failure"));
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn known_findings_pass_with_another_seed_in_shards_and_in_the_action() {
        let project = blessed_shop();
        for (shard, out) in [("1/2", "one"), ("2/2", "two")] {
            sweep(&project, &["--seed", "7", "--shard", shard, "--out", out]).exits(0);
        }
        project.aftermath(&["report", "one", "--strict", "--out", "half"]).exits(3);
        project.aftermath(&["report", "one", "two", "--strict", "--out", "whole"]).exits(0);

        let summary = project.folder.write("summary", "");
        let mut action = project.command("bash");
        action.arg(root().join(".github/actions/check/check.sh")).envs([
            ("GITHUB_STEP_SUMMARY", &*summary),
            ("GITHUB_OUTPUT", &project.folder.write("output", "")),
            ("INPUT_PROGRAM", "aftermath"),
            ("INPUT_SWEEP", "shop.toml"),
            ("INPUT_BASELINE", "known.toml"),
            ("INPUT_ARGUMENTS", &OPTIONS.join(" ")),
        ]);
        finish(action).exits(0);
        assert!(text_of(&summary).contains("accepts every finding"));
    }

    #[test]
    #[ignore = "wide"]
    fn the_place_between_two_commits_of_sqlite_is_the_same_in_every_journal_mode() {
        for journal in ["delete", "truncate", "persist", "wal"] {
            let scenario = format!(
                "drain_within = '2s'\nvars.JOURNAL = '{journal}'\n\
                 nodes = [{{ role = 'api', start = 'exec python3 $HERE/two_commits.py' }}]\n\
                 inputs.orders = {{ http = 'POST http://api:8000/', count = 2 }}\n\
                 outputs.mails = {{ sqlite = 'app.db', sql = 'select id from mails' }}"
            );
            let project = Project::of_program("two_commits.py", &scenario);
            let options = ["--faults", "process-crash", "--step", "sync", "--every-point"];
            project.aftermath(&[&["sweep", "app.toml"][..], &options].concat()).exits(1);
            let histories = project.records().into_iter().filter_map(|record| record.history);
            let mut places = Vec::from_iter(histories.flat_map(|history| history.steps.places));
            places.dedup();
            assert_eq!(places, ["in POST /, after commit of orders"], "{journal}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn only_a_whole_sweep_reports_and_removes_a_fixed_finding() {
        let project = blessed_shop();
        let before = baseline(&project);
        project.edit("shop.py", "if not IS_BUGGY:\n        headers", "if True:\n        headers");
        assert!(!sweep(&project, &["--limit", "1", "--bless"]).exits(0).stdout.contains("Fixed"));
        assert_eq!(baseline(&project), before);
        assert!(sweep(&project, &[]).exits(0).stdout.contains("Fixed: duplicated-charges-"));
        sweep(&project, &["--bless"]).exits(0).complains("resuming after");
        let after = baseline(&project);
        assert!(after.contains("lost-orders-") && !after.contains("duplicated"), "{after}");
    }
}
