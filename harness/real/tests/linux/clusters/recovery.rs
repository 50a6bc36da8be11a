//! Deterministic clusters that do not serve again after their faults, or that keep work to
//! themselves.

use super::deterministic::{Project, faults};
use serde_json::Value;

const MINUTE_NS: u64 = 60_000_000_000;

/// Replays one case of a scenario, and checks its status and a part of its reasons.
#[track_caller]
fn replay(scenario: &str, case: &str, status: &str, reason: &str) -> Value {
    let code = if status == "broken" { 1 } else { 3 };
    let project = Project::new(case, scenario);
    let record = project.record(&format!("replay {scenario} --case {case}"), code);
    assert_eq!(record["status"], status, "{case}: {}", record["reasons"]);
    assert!(record["reasons"].to_string().contains(reason), "{case}: {}", record["reasons"]);
    record
}

#[track_caller]
fn assert_never_recovers(case: &str) -> Value {
    let record = replay("outage.toml", case, "broken", "never recovered");
    assert_eq!(record["observed"]["settles"], false, "{case}");
    assert_eq!(record["unproven"], "no-recovery", "{case}");
    assert!(record["length_ns"].as_u64() > Some(15 * MINUTE_NS), "{case}");
    record
}

#[track_caller]
fn assert_inconclusive(case: &str, reason: &str) -> Value {
    let record = replay("outage.toml", case, "inconclusive", reason);
    assert_eq!(record["observed"]["settles"], true, "{case}");
    assert_eq!(record["unproven"], "no-recovery", "{case}");
    record
}

pub fn a_cluster_that_serves_no_new_client_for_15_minutes_is_broken() {
    let record = assert_never_recovers("locked");
    assert!(record["history"]["failed"].as_u64() < Some(60), "the attempts do not back off");
    let project = Project::new("correct", "outage.toml");
    assert_eq!(project.record("replay outage.toml --case correct", 0)["status"], "held");
}

pub fn a_late_recovery_is_inconclusive_unless_it_shows_a_loss() {
    assert_inconclusive("slow", "a new client was served 900 s after healing");
    assert_inconclusive("clock-step", "a new client was served");
    let record = replay("outage.toml", "slow-and-forgetful", "broken", "writes were lost");
    assert_eq!(record["observed"]["settles"], true);
}

pub fn a_cluster_that_may_need_an_operator_is_inconclusive() {
    for (case, cause) in [
        ("two-disks-of-three", "damaged the data of n1, n3"),
        ("fenced", "nothing restarts n2"),
        ("command", "does not undo the command on n1"),
        ("drift", "the clock of n1 is still wrong"),
        ("clock-step-of-a-day", "clocks stepped by more than an hour"),
        ("declared", "the scenario says so"),
        ("majority-down", "half of its nodes or more were down"),
    ] {
        let record = assert_inconclusive(case, cause);
        assert!(record["length_ns"].as_u64() < Some(MINUTE_NS), "{case} has waited in vain");
    }
}

pub fn a_node_that_is_not_back_after_15_minutes_is_broken() {
    for (case, reason) in [
        ("never-ready", "not ready; the last error in the log of n2 is \\\"ERROR cannot open"),
        ("crash-loop", "kept failing; the last error in the log of n2 is \\\"fatal: the lock"),
        ("ready-between-crashes", "kept failing"),
    ] {
        let record = replay("lost-node.toml", case, "broken", reason);
        assert!(record["reasons"].to_string().contains("node n2 never recovered"), "{record}");
        assert!(record["length_ns"].as_u64() > Some(15 * MINUTE_NS), "{case}");
    }
    for case in ["correct", "starts-at-the-fourth-try"] {
        let project = Project::new(case, "lost-node.toml");
        let record = project.record(&format!("replay lost-node.toml --case {case}"), 0);
        assert_eq!(record["status"], "held", "{case}");
    }
}

pub fn a_node_that_is_late_or_may_need_an_operator_is_inconclusive() {
    for (case, reason) in [
        ("slow", "n2 did not get ready within `drain_within`"),
        ("declared", "the scenario says so"),
        ("declared-crash-loop", "the scenario says so"),
        ("waits-for-a-write", "n2 did not get ready within `drain_within`"),
        ("lost-disk", "the disk of n2"),
        ("probe-with-a-limit", "without faults the same node"),
    ] {
        replay("lost-node.toml", case, "inconclusive", reason);
    }
}

pub fn work_that_the_system_holds_is_stuck_and_never_lost() {
    let record = replay("pending.toml", "one-stuck", "inconclusive", "1 write stuck");
    assert_eq!(record["history"]["stuck"], 1);
    assert_eq!(record["counts"]["lost"], 0);
    let record = replay("pending.toml", "one-stuck-batch", "inconclusive", "stuck");
    assert_eq!(record["history"]["stuck"], 1);
    assert_eq!(record["counts"]["lost"], 0);
    assert_eq!(record["counts"]["pending"], 3);
}

pub fn pending_work_counts_whichever_client_reports_it() {
    for case in ["only-the-second-client-knows", "the-second-replica-of-a-log-is-busy"] {
        let reason = "c2, the client of n1, reported `pending` as 2";
        let record = replay("pending.toml", case, "inconclusive", reason);
        assert_eq!(record["counts"]["lost"], 0, "{case}");
        assert_eq!(record["counts"]["pending"], 2, "{case}");
    }
}

/// The tests that wait out many outages, which the gate skips.
pub mod wide {
    use super::*;

    pub fn an_outage_is_a_failure_whatever_the_nodes_do_meanwhile() {
        let record = assert_never_recovers("never-ready");
        assert!(record["reasons"].to_string().contains("n1 did not get ready"), "{record}");
        let record = assert_never_recovers("restart-loop");
        assert!(record["history"]["exits"][0]["count"].as_u64() >= Some(15), "{record}");
        for case in ["observed-leader", "one-disk-of-three", "one-down-at-a-time"] {
            assert_never_recovers(case);
        }
    }

    pub fn a_campaign_counts_and_shrinks_a_run_that_never_recovers() {
        let project = Project::new("campaign", "outage.toml");
        let printed =
            project.command("campaign outage.toml --case one-down-at-a-time --out runs", 1);
        assert!(printed.contains("never recovered"), "{printed}");
        let record = project.record("replay runs/failures/1.toml", 1);
        assert_eq!(faults(&record).len(), 1);
        assert_eq!(record["observed"]["settles"], false);
        let shrunk = project.read("runs/failures/1.toml");
        assert!(shrunk.contains("needs_operator = \"after-majority-down\""), "{shrunk}");
    }

    pub fn a_broken_client_is_no_failure_of_the_cluster() {
        assert_inconclusive("dead-connection", "let the client reconnect");
        assert_inconclusive(
            "client-with-a-limit",
            "without faults a new client is not served either",
        );
        assert_inconclusive("client-that-cannot-start", "a new client could not try");
        assert_inconclusive("leader-without-a-client", "n2 leads and has no client");
    }
}
