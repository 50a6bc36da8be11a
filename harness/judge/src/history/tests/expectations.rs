use super::*;
use crate::judgement::{CaseVerdict, Expected};
use aftermath_core::hosts::{Exit, HostEnd};

const READS: &str = "kind = 'set', reads = true";

/// The verdict on a case with these runs.
fn case(workload: &str, expect: &str, runs: Vec<Recorded>) -> Status {
    let test = Test::new(workload, expect);
    let expected = Expected::of(&test.scenario.services[0]);
    let records: Vec<Record> = runs.into_iter().map(|run| test.judge(run)).collect();
    let mut verdict = CaseVerdict::default();
    records.iter().for_each(|record| verdict.add(&expected, record));
    verdict.result(&expected, records[0].run.case_name()).status
}

#[test]
fn an_expected_break_must_meet_its_bounds() {
    let expect = "status = 'broken', lost = 0, stale = { min = 1 }";
    let verdict = |run| case(READS, expect, vec![run]);
    assert_eq!(verdict(with_read(failover(), false)), Status::Held);
    assert_eq!(verdict(with_read(failover(), true)), Status::Broken);
    assert_eq!(verdict(with_read(losing(3), true)), Status::Broken);
    assert_eq!(verdict(with_read(without_final_read(), false)), Status::Inconclusive);
}

#[test]
fn no_expectation_turns_a_run_without_evidence_into_a_pass_or_an_alarm() {
    let mut idle = with_read(failover(), true);
    idle.faults[0].effects.clear();
    let runs = [
        Recorded { impossible: Some("n2 was not ready".into()), ..Recorded::default() },
        with_read(without_final_read(), true),
        run(|_, _| false),
        idle,
    ];
    for expect in [
        "lost = 0",
        "lost = { min = 1 }",
        "stale = { min = 1 }",
        "acknowledged = { min = 9999 }",
        "status = 'broken'",
        "status = 'broken', lost = { min = 1 }",
        "delivery = 'gap'",
        "mean = { lost = { min = 1 } }",
    ] {
        for (nth, run) in runs.iter().enumerate() {
            let verdict = case(READS, expect, vec![run.clone()]);
            assert_eq!(verdict, Status::Inconclusive, "{expect}, run {nth}");
        }
    }
}

#[test]
fn one_run_without_a_final_read_makes_its_case_inconclusive() {
    assert_eq!(case(SET, "", vec![failover(), without_final_read()]), Status::Inconclusive);
}

#[test]
fn a_bound_on_a_quantity_that_the_workload_lacks_is_inconclusive() {
    for expect in ["stale = 0", "max = { stale = 0 }"] {
        let record = Test::new(SET, expect).judge(failover());
        assert_inconclusive(&record, Some(Unproven::Undecided), "`workload.reads = true`");
    }
}

#[test]
fn a_time_that_outlasts_the_load_decides_only_smaller_bounds() {
    let slow = || run(|_, at| !(2_000..LOAD_END_MS).contains(&at));
    let judge = |expect: &str, run| Test::new(SET, expect).judge(run);
    let at_most = "'throughput.recovery' = { max = '2s' }";
    assert_held(&judge(at_most, run(|_, _| true)));
    assert_held(&judge(at_most, failover()));
    assert_broken(&judge(at_most, slow()), "recovery time of throughput is more than 6 s");
    assert_broken(&judge(at_most, down_until(38)), "recovery time of throughput is more than 6 s");
    let record = judge("'throughput.recovery' = { max = '60s' }", slow());
    assert_inconclusive(&record, Some(Unproven::Undecided), "`throughput.recovery`");
    assert_held(&judge("'output.stopped' = { min = '2s' }", slow()));
    let record = judge("'output.stopped' = { min = '20s' }", slow());
    assert_inconclusive(&record, Some(Unproven::Undecided), "`output.stopped`");
}

#[test]
fn a_node_that_exits_before_the_fault_does_not_stand_in_for_an_expected_loss() {
    let mut recorded = without_final_read();
    recorded.faults[0].at = None;
    let host = "n1".to_string();
    let why = "exited with status 1".to_string();
    recorded.ended.push(HostEnd { at: 1_000 * MS, host, exit: Exit::Error, why });
    let expect = "status = 'broken', lost = { min = 1 }";
    assert_eq!(case(SET, expect, vec![recorded]), Status::Inconclusive);
}

#[test]
fn values_that_an_unknown_dequeue_may_have_taken_do_not_count_as_kept() {
    let ok = || Outcome::Ok(Value::Null);
    let history = vec![
        operation(1, 100, Call::new("enqueue", 1), ok()),
        operation(1, 200, Call::new("dequeue", ()), Outcome::Unknown("timeout".into())),
        operation(1, 8_100, Call::new("enqueue", 2), ok()),
        operation(1, 8_200, Call::new("final", ()), Outcome::Ok(vec![2].into())),
    ];
    let queue = "kind = 'queue', claims = 'at-most-once'";
    let run = Recorded { history, ..failover() };
    assert_eq!(case(queue, "", vec![run.clone()]), Status::Held);
    assert_eq!(case(queue, "lost = 0", vec![run]), Status::Inconclusive);
}

#[test]
fn expecting_no_verdict_does_not_excuse_a_bound_that_was_not_checked() {
    let verdict = |expect| case(SET, expect, vec![without_final_read()]);
    assert_eq!(verdict("status = 'inconclusive'"), Status::Held);
    assert_eq!(verdict("status = 'inconclusive', lost = 0"), Status::Inconclusive);
}

#[test]
fn a_busy_machine_leaves_a_missed_time_open_and_excuses_no_count() {
    let judge = |expect: &str, late_ns, run| {
        let engine = String::new();
        let cores = 2;
        let computer =
            aftermath_core::hosts::Computer { engine, cores, late_ns, cpu_ns: 0, outputs_per_s: 0 };
        Test::new(SET, expect).judge(Recorded { computer: Some(computer), ..run })
    };
    let quiet = MS;
    let busy = 30 * MS;
    for expect in ["'output.stopped' = { max = '1ms' }", "'throughput.per_s' = { min = 9999 }"] {
        assert_broken(&judge(expect, quiet, failover()), "expected");
        assert_inconclusive(
            &judge(expect, busy, failover()),
            Some(Unproven::Undecided),
            "too busy",
        );
    }
    assert_held(&judge("'output.stopped' = { max = '60s' }", busy, failover()));
    assert_broken(&judge("'output.stopped' = { min = '60s' }", busy, failover()), "downtime is");
    assert_broken(&judge("acknowledged = { max = 1 }", busy, failover()), "acknowledged");
    assert_broken(&judge("'output.stopped' = { max = '1ms' }", busy, losing(3)), "lost");
}
