//! Equal faults at the reads of PostgreSQL share one run, and that hides no bug.
//!
//! `.ci/wide merging` installs the server and its client for these tests.

mod wide {
    use super::super::project::{Project, findings};
    use std::collections::BTreeSet;

    const SCENARIO: &str = r#"
drain_within = "2s"
vars.BUG = "none"

[servers.db]
use = "postgres"
schema = """
create table orders (id text primary key, amount int);
create table state as select false as is_busy;
create table prices as select 7 as amount, repeat('x', 99) as about;
create table a as select; create table b as select;
create table c as select; create table d as select;
create function mark(bool) returns void language sql as 'update state set is_busy = $1'"""

[[nodes]]
role = "api"
start = 'exec /usr/bin/python3 "$HERE/reads.py"'

[inputs.orders]
http = "POST http://api:8000/"
count = 2

[outputs.orders]
sql = "select id, amount from orders"
key = ["id"]
"#;

    fn project(bug: &str) -> Project {
        Project::of_program("reads.py", &SCENARIO.replace("none", bug))
    }

    fn sweep(project: &Project, options: &[&str], code: i32) {
        let command = ["sweep", "app.toml", "--step", "SELECT"];
        project.aftermath(&[&command[..], options].concat()).exits(code);
    }

    /// The faults of the last sweep that had no run of their own.
    fn merged(project: &Project) -> BTreeSet<String> {
        let histories = project.records().into_iter().filter_map(|record| record.history);
        let cells = histories.flat_map(|history| history.steps.stands_for);
        cells.map(|cell| format!("{} at {}", cell.fault, cell.step)).collect()
    }

    const LOSSES: [&str; 2] = ["--faults", "lost-reply,lost-request"];

    #[test]
    #[ignore = "wide"]
    fn a_crash_between_reads_has_its_own_run_only_if_something_has_changed() {
        let correct = project("none");
        sweep(&correct, &["--faults", "process-crash"], 0);
        assert!(merged(&correct).contains("process-crash at SELECT b to db1"));
        for bug in ["writing select", "mapped flag"] {
            let buggy = project(bug);
            sweep(&buggy, &["--faults", "process-crash"], 1);
            assert!(findings(&buggy.records()).contains("SELECT b to db1: lost orders"), "{bug}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_lost_reply_stands_for_a_lost_request_unless_it_comes_in_pieces() {
        let project = project("none");
        let at_prices = "lost-request at SELECT prices to db1";
        sweep(&project, &LOSSES, 0);
        assert!(merged(&project).contains(at_prices));
        project.edit("reads.py", "amount from prices", "amount, repeat(about, 999) from prices");
        sweep(&project, &LOSSES, 0);
        assert!(!merged(&project).contains(at_prices) && !merged(&project).is_empty());
    }

    #[test]
    #[ignore = "wide"]
    fn a_known_finding_stays_known_when_its_faults_no_longer_share_a_run() {
        let project = project("swallowed read");
        let options = [&LOSSES[..], &["--baseline", "known.toml"]].concat();
        sweep(&project, &[&options[..], &["--bless"]].concat(), 0);
        project.edit("reads.py", "select 1 from a", "select 'create' from a");
        sweep(&project, &options, 0);
        assert!(merged(&project).is_empty() && !findings(&project.records()).is_empty());
    }
}
