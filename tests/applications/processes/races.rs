//! Requests that overlap, in threads, in several processes and in an event loop.

use super::project::{Project, findings};
use aftermath_record::record::{Record, Status};
use std::collections::BTreeSet;

const SCENARIO: &str = r#"
drain_within = "2s"
servers.checks = "http"
nodes = [{ role = "api", start = 'exec python3 -S "$HERE/tickets.py"' }]
inputs.buyers = { http = "POST http://api:8000/tickets", count = 4 }
outputs.sales = { sqlite = "app.db", sql = "select * from sales", key = ["buyer"] }
outputs.stock = { sqlite = "app.db", sql = "select * from stock", key = ["id"] }
"#;

fn project(server: &str, design: &str, lines: &str) -> Project {
    project_with_journal("wal", server, design, lines)
}

fn project_with_journal(journal: &str, server: &str, design: &str, lines: &str) -> Project {
    let vars =
        format!("vars = {{ SERVER = '{server}', DESIGN = '{design}', JOURNAL = '{journal}' }}");
    Project::of_program("tickets.py", &format!("{vars}{SCENARIO}{lines}"))
}

/// The run in which the second buyer, who gets the last ticket, is held up at a step.
fn overlap(server: &str, design: &str, rival: &str, step: &str) -> Record {
    let at = format!("{{ step = '{step}', during = ['50ms', '150ms'] }}");
    let fault = format!("overlap = {{ node = 'api1', with = '{rival}' }}, at = {at}, for = '1s'");
    project(server, design, &format!("fault = [{{ {fault} }}]")).run_once()
}

#[test]
#[ignore = "gate"]
fn a_copy_finds_check_then_act_and_only_the_next_input_finds_a_lost_update() {
    let run = |design, rival| overlap("threads", design, rival, "write app.db-wal");
    assert_eq!(run("check-then-act", "copy").counts.duplicates, 1);
    assert_eq!(run("check-then-act", "next").status, Status::Held);
    assert_eq!(run("read-modify-write", "copy").status, Status::Held);

    // Who gets the last ticket depends on the order, and no order sells it twice.
    let oversold = run("read-modify-write", "next");
    assert_eq!((oversold.status, oversold.counts.wrong), (Status::Broken, 1));
    let causes = &oversold.application().unwrap().causes;
    assert_eq!(causes, &["neither order of buyers-2 and buyers-3 gives this"]);
}

/// The statuses of a sweep that holds requests up at the locks of a database with a rollback journal.
fn statuses_with_journal(server: &str, design: &str) -> BTreeSet<Status> {
    let project = project_with_journal("delete", server, design, "");
    project.aftermath(&["sweep", "app.toml", "--faults", "overlap", "--step", "lock"]);
    project.records().iter().map(|run| run.status).collect()
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn with_a_rollback_journal_only_the_racy_designs_break() {
        for server in ["threads", "processes"] {
            for (design, worst) in [
                ("counts visits", Status::Broken),
                ("counts visits and waits", Status::Broken),
                ("two locks", Status::Broken),
                ("counts visits under a lock", Status::Held),
                ("try-lock", Status::Held),
            ] {
                let statuses = statuses_with_journal(server, design);
                assert_eq!(statuses, [Status::Held, worst].into(), "{server}, {design}");
            }
        }
        let impatient = statuses_with_journal("processes", "counts visits and never waits");
        assert!(impatient.contains(&Status::Broken), "{impatient:?}");
        let repeating = statuses_with_journal("threads", "counts visits and starts again");
        assert_eq!(repeating, [Status::Held, Status::Inconclusive].into());
    }

    #[test]
    #[ignore = "wide"]
    fn the_second_of_two_locks_in_a_row_is_held_up_too() {
        let project = project("processes", "two locks", "");
        project.aftermath(&["sweep", "app.toml", "--faults", "overlap", "--step", "lock"]).exits(1);
        assert!(findings(&project.records()).contains("lock app.db: wrong sales"));
    }

    #[test]
    #[ignore = "wide"]
    fn a_sweep_breaks_the_racy_designs_of_every_kind_of_server_and_no_other() {
        for server in ["threads", "processes", "event loop"] {
            for (design, worst) in [("read-modify-write", Status::Broken), ("lock", Status::Held)] {
                let project = project(server, design, "");
                project.aftermath(&["sweep", "app.toml", "--faults", "overlap"]);
                let statuses = BTreeSet::from_iter(project.records().iter().map(|run| run.status));
                assert_eq!(statuses, [Status::Held, worst].into(), "{server}, {design}");
            }
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_loser_is_sent_again_and_the_swapped_order_holds() {
        let refused = overlap("processes", "try-lock", "next", "write app.db-wal");
        assert_eq!(refused.status, Status::Held, "{:?}", refused.reasons);
        let inputs = refused.application().unwrap();
        assert_eq!((inputs.acknowledged, inputs.resent), (4, 1));

        // The last buyer overtakes one who has not taken the lock yet, and gets the last ticket.
        let swapped = overlap("threads", "lock", "buyers-4", "GET /fraud to checks1");
        assert_eq!(swapped.status, Status::Held, "{:?}", swapped.reasons);
    }

    #[test]
    #[ignore = "wide"]
    fn two_accepted_bookings_are_broken_although_the_rows_are_those_of_one() {
        let fault = "overlap = { node = 'api1', with = 'next' }, at.step = 'write app.db-wal'";
        let project =
            project("threads", "one seat", &format!("fault = [{{ {fault}, for = '1s' }}]"));
        let record = project.run_once();
        assert_eq!(record.status, Status::Broken, "{:?}", record.reasons);
        assert!(record.reasons[0].contains("buyers-1 and buyers-2 were both accepted"));

        let fault = "overlap = { node = 'api1', with = 'next' }, at.step = 'GET /fraud to checks1'";
        let lines = format!("fault = [{{ {fault}, for = '1s' }}]");
        let resent = self::project("threads", "one seat and a lock", &lines).run_once();
        assert_eq!(resent.status, Status::Held, "{:?}", resent.reasons);
    }

    /// After its first write, a request has the lock, and the other one waits before it has read.
    #[test]
    #[ignore = "wide"]
    fn a_request_is_also_held_up_before_it_takes_the_lock_of_sqlite() {
        let project = project("threads", "counts visits", "");
        project.aftermath(&["sweep", "app.toml", "--faults", "overlap", "--step", "lock"]).exits(1);
        let records = project.records();
        assert!(findings(&records).contains("lock app.db: wrong sales"));

        // Which inputs race may depend on data that only the program has, so each meets the next.
        let overlaps =
            records.iter().flat_map(|record| &record.faults).flat_map(|fault| &fault.met);
        let pairs = format!("{:?}", Vec::from_iter(overlaps));
        for held in 1..4 {
            let pair = format!("buyers-{held} overlapped with buyers-{}", held + 1);
            assert!(pairs.contains(&pair), "{pairs}");
        }
    }

    /// The other request must commit, wait and read while the held one has begun its transaction.
    #[test]
    #[ignore = "wide"]
    fn a_held_transaction_lets_other_threads_commit_without_a_write_ahead_log() {
        let statuses = statuses_with_journal("threads", "counts visits and waits");
        assert_eq!(statuses, [Status::Held, Status::Broken].into());
    }

    /// The other request fails at its first commit, so no run can show the race that this design has.
    #[test]
    #[ignore = "wide"]
    fn threads_that_never_wait_for_a_rollback_journal_are_inconclusive() {
        let statuses = statuses_with_journal("threads", "counts visits and never waits");
        assert_eq!(statuses, [Status::Held, Status::Inconclusive].into());
    }
}
