use super::*;
use aftermath_core::check::Verdict;
use aftermath_core::hosts::{Exit, HostEnd};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::summary::Report;
use aftermath_record::{record, words};
use aftermath_terminal::history_summary;

#[test]
fn a_clean_failover_holds() {
    let record = judged(failover());
    assert_held(&record);
    let happened = words::happened(&record);
    assert_eq!(happened, "no acknowledged write lost, no duplicates; 421 writes acknowledged");
    let history = record.history.unwrap();
    assert_eq!((history.ok, history.failed, history.unknown), (422, 60, 0));
    assert_eq!((history.stale, history.split_brain_ns), (None, Some(0)));
}

#[test]
fn no_duplicates_are_named_only_where_one_could_have_shown() {
    let hiding = judged(Recorded { hides_duplicates: true, ..failover() });
    let declared = Test::new("kind = 'set', idempotent = true", "").judge(failover());
    let of_service = Test::new(SET, "").simulated().judge(failover());
    for record in [&hiding, &declared, &of_service] {
        assert_held(record);
        assert_eq!(words::observed(record), "no acknowledged write lost");
    }
    let measuring = judged(failover());
    let outcome = |records: &[Record]| history_summary::outcome(&Report::of(records, &[]).rows[0]);
    let expected = "no acknowledged write lost and no duplicates";
    assert_eq!(outcome(std::slice::from_ref(&measuring)), expected);
    let mut second = hiding;
    second.run.seed = 1;
    assert_eq!(outcome(&[measuring, second]), "no acknowledged write lost");
}

#[test]
fn a_sum_with_duplicates_does_not_show_that_nothing_was_lost() {
    let outcome = |claims: &str, sum: i64| {
        let mut recorded = with_final(|_| Outcome::Ok(sum.into()));
        for add in recorded.history.iter_mut().filter(|operation| operation.call.f == "add") {
            add.call.value = 1.into();
        }
        let test = Test::new(&format!("kind = 'counter', claims = '{claims}'"), "");
        history_summary::outcome(&Report::of(&[test.judge(recorded)], &[]).rows[0])
    };
    assert_eq!(outcome("exactly-once", 421), "no acknowledged write lost and no duplicates");
    assert_eq!(outcome("at-least-once", 421), "no acknowledged write lost");
    assert_eq!(outcome("at-least-once", 423), "serves after healing and 2 duplicates (allowed)");
    assert!(outcome("at-most-once", 419).starts_with("serves after healing and 2 acknowledged"));
}

#[test]
fn a_scenario_without_faults_may_hold() {
    let test = Test::of("workload = { kind = 'set' }");
    let record = test.judge(Recorded { faults: Vec::new(), ..run(|_, _| true) });
    assert_held(&record);
    assert_eq!(Quantity::Stopped.read(&record), None);
    assert_eq!(Quantity::ThroughputPerS.read(&record), Some(Number::Exactly(60)));
}

#[test]
fn a_lost_write_breaks_the_run_and_has_a_witness() {
    let record = judged(losing(3));
    assert_broken(&record, "3 acknowledged writes");
    assert_eq!((record.counts.lost, record.witnesses[0].checker), (3, record::Checker::Lost));
    let witness = &record.history.unwrap().anomalies[0].witness;
    assert_eq!((&*witness[0].client, &*witness[0].text), ("c1", "add(0) → ok"));
    assert!(witness.last().unwrap().text.starts_with("final()"));
}

#[test]
fn an_anomaly_that_the_claim_allows_is_counted_and_holds() {
    let record = Test::new("kind = 'set', claims = 'at-most-once'", "").judge(losing(3));
    assert_held(&record);
    assert!(words::happened(&record).starts_with("3 acknowledged writes lost (allowed)"));
    assert!(!record.history.unwrap().checked.join(",").contains("lost"));
}

#[test]
fn stale_reads_break_the_run_and_need_a_read_to_be_ruled_out() {
    let test = Test::new("kind = 'set', reads = true", "");
    assert_held(&test.judge(with_read(failover(), true)));
    let record = test.judge(with_read(failover(), false));
    assert_eq!((record.status, record.history.unwrap().stale), (Status::Broken, Some(1)));
    assert_inconclusive(&test.judge(failover()), Some(Unproven::Undecided), "no `has` succeeded");
}

#[test]
fn two_leaders_break_the_run_only_if_one_is_claimed() {
    let leaders = Some(vec![tenure("n1", 0, 5_000), tenure("n2", 3_000, 8_300)]);
    let split = Recorded { leaders, ..failover() };
    let record = judged(split.clone());
    assert_held(&record);
    assert_eq!(Quantity::SplitBrain.read(&record), Some(Number::Exactly(2_000 * MS)));
    let test = Test::new("kind = 'set', single_leader = true", "");
    assert_broken(&test.judge(split), "n1 and n2 led at the same time");
    assert_held(&test.judge(failover()));
    for leaders in [None, Some(Vec::new())] {
        let record = test.judge(Recorded { leaders, ..failover() });
        assert_inconclusive(&record, Some(Unproven::Undecided), "no node was ever seen to lead");
        assert_eq!(Quantity::SplitBrain.read(&record), None);
    }
}

#[test]
fn a_node_that_exits_breaks_the_run_and_one_that_is_not_ready_does_not() {
    let exit = |at_ms: u64| {
        let host = "n1".to_string();
        let why = "exited with status 2".to_string();
        let end = HostEnd { at: at_ms * MS, host, exit: Exit::Error, why };
        judged(Recorded { ended: vec![end], ..failover() })
    };
    assert_broken(&exit(1_000), "although no fault had targeted it");
    assert_broken(&exit(5_100), "node n1 failed to recover");
    assert!(words::happened(&exit(1_000)).starts_with("a node failed"));
    let record = judged(Recorded { not_ready: vec!["n1".to_string()], ..failover() });
    assert_inconclusive(
        &record,
        Some(Unproven::NoRecovery),
        "n1 did not get ready after the faults",
    );
}

#[test]
fn a_system_that_does_nothing_is_inconclusive() {
    let record = judged(run(|_, _| false));
    assert_inconclusive(&record, Some(Unproven::NoRecovery), "no write was acknowledged");
    for quantity in [Quantity::Lost, Quantity::Stopped, Quantity::ThroughputRecovery] {
        assert_eq!(quantity.read(&record), None, "{quantity:?}");
    }
    let record = judged(Recorded { history: Vec::new(), ..failover() });
    assert_inconclusive(&record, Some(Unproven::NoRecovery), "no client tried to write");
}

#[test]
fn only_ample_virtual_time_shows_that_a_system_never_recovers() {
    let real = Test::new(SET, "");
    let simulated = Test::new(SET, "").simulated();
    let record = simulated.judge(down_until(138));
    assert_broken(&record, "never recovered");
    assert!(words::happened(&record).starts_with("never recovered"));
    for record in [real.judge(down_until(138)), simulated.judge(down_until(38))] {
        assert_inconclusive(&record, Some(Unproven::NoRecovery), "raise `drain_within`");
    }
}

#[test]
fn a_system_that_recovers_only_after_the_load_holds() {
    assert_held(&judged(run(|_, at| !(2_000..LOAD_END_MS).contains(&at))));
}

#[test]
fn writes_just_after_healing_do_not_show_that_the_system_stays_up() {
    let mut recorded = run(|_, at| at < 6_000);
    recorded.history.iter_mut().for_each(|operation| operation.call = Call::new("ping", ()));
    let record = Test::new("kind = 'ping'", "").judge(recorded);
    assert_inconclusive(&record, Some(Unproven::NoRecovery), "no write was acknowledged in the");
}

#[test]
fn a_missing_final_read_is_inconclusive() {
    let record = judged(without_final_read());
    assert_inconclusive(&record, Some(Unproven::Undecided), "the final read did not succeed");
    assert_eq!(Quantity::Lost.read(&record), None);
}

#[test]
fn a_register_needs_a_read_after_the_load() {
    let ok = |value: Value| Outcome::Ok(value);
    let mut history = vec![
        operation(1, 100, Call::keyed("write", 0, 1), ok(Value::Null)),
        operation(1, 200, Call::keyed("read", 0, ()), ok(1.into())),
        operation(1, 8_100, Call::keyed("write", 1, 2), ok(Value::Null)),
        operation(1, 8_200, Call::keyed("read", 0, ()), Outcome::Fail("down".into())),
    ];
    let test = Test::new("kind = 'cas-register'", "");
    let judge =
        |history: &[Operation]| test.judge(Recorded { history: history.to_vec(), ..failover() });
    assert_inconclusive(&judge(&history), Some(Unproven::Undecided), "fix `read` in the client");
    history[3].outcome = ok(1.into());
    assert_held(&judge(&history));
    assert_eq!(words::observed(&judge(&history)), "linearizable");
    history[3].outcome = ok(Value::Null);
    assert_eq!(Quantity::Nonlinearizable.read(&judge(&history)), Some(Number::Exactly(1)));
    assert_eq!(judge(&history).status, Status::Broken);
}

#[test]
fn missing_values_are_pending_while_the_system_has_work() {
    let pending = Some("the client reported 3 pending items".to_string());
    let record = judged(Recorded { pending: pending.clone(), ..losing(3) });
    assert_inconclusive(&record, Some(Unproven::Pending), "raise `drain_within`");
    assert_eq!((record.counts.pending, Quantity::Lost.read(&record)), (3, None));
    assert_eq!(judged(Recorded { pending, ..failover() }).status, Status::Inconclusive);
}

#[test]
fn missing_values_are_not_lost_while_work_is_stuck() {
    // One stuck job may be a batch of three writes.
    for (missing, stuck, pending) in [(3, 3, 3), (3, 1, 3), (1, 2, 1), (0, 1, 0)] {
        let record = judged(Recorded { stuck, ..losing(missing) });
        assert_inconclusive(&record, Some(Unproven::Pending), "stuck");
        assert_eq!((record.counts.lost, record.counts.pending), (0, pending));
        assert_eq!(record.history.unwrap().stuck, Some(stuck));
    }

    // A node that is still starting may have them too.
    let not_ready = vec!["n1".to_string()];
    let record = judged(Recorded { stuck: 1, not_ready, hash: Some(0), ..losing(3) });
    assert_eq!((record.status, record.counts.pending), (Status::Inconclusive, 3));
}

#[test]
fn stuck_values_meet_no_expectation_about_losses() {
    for expect in ["lost = 0", "status = 'broken', lost = { min = 1 }"] {
        let record = Test::new(SET, expect).judge(Recorded { stuck: 1, ..losing(1) });
        assert_inconclusive(&record, Some(Unproven::Pending), "1 write stuck");
        assert_eq!(Quantity::Lost.read(&record), None);
    }
}

#[test]
fn a_fault_must_be_injected_and_have_an_effect() {
    let mut recorded = failover();
    recorded.faults[0].effects.clear();
    assert_inconclusive(&judged(recorded.clone()), None, "no fault had an effect");
    recorded.faults[0].at = None;
    assert_inconclusive(&judged(recorded.clone()), None, "no node had that role");
    recorded.faults.clear();
    assert_inconclusive(&judged(recorded), None, "before every fault was injected");
}

#[test]
fn a_run_that_could_not_be_made_is_not_judged() {
    let record = judged(Recorded { impossible: Some("n2 was not ready".into()), ..losing(3) });
    assert_inconclusive(&record, Some(Unproven::Failed), "n2 was not ready");
    assert_eq!(record.history.unwrap().folder.as_deref(), Some("runs/0"));
    let result = Err("its process died".into());
    let record = Test::new(SET, "").judge_result(&result);
    assert_inconclusive(&record, Some(Unproven::Failed), "its process died");
    assert_broken(&Test::new(SET, "").simulated().judge_result(&result), "its process died");
}

#[test]
fn a_custom_checker_replaces_that_of_the_model() {
    let judge = |checker: fn(&[Operation]) -> Verdict, recorded| {
        Test { checker: Some(Arc::new(checker)), ..Test::new(SET, "") }.judge(recorded)
    };
    assert_held(&judge(|_| Verdict::Valid, losing(3)));
    assert_broken(&judge(|_| Verdict::invalid("overdrawn", vec![0, 99_999]), failover()), "overdr");
    assert_broken(&judge(|_| Verdict::Invalid(Vec::new()), failover()), "rejects the history");
    let undecided = Some(Unproven::Undecided);
    assert_inconclusive(&judge(|_| panic!("a bug"), failover()), undecided, "panicked: a bug");
    assert_inconclusive(&judge(|_| Verdict::Undecided("why".into()), failover()), undecided, "why");
    assert_inconclusive(&judge(|_| Verdict::Valid, without_final_read()), undecided, "final read");
}
