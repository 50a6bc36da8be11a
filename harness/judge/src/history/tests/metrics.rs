use super::*;
use aftermath_record::history::History;
use aftermath_record::record::Time;

fn measured(recorded: Recorded) -> History {
    *judged(recorded).history.unwrap()
}

fn ms(ms: u64) -> Time {
    Time::Ns(ms * MS)
}

#[test]
fn a_failover_has_its_downtime_and_recovery_time() {
    let history = measured(failover());
    assert_eq!((history.downtime, &history.downtimes[..]), (ms(1_002), &[ms(1_002)][..]));
    assert_eq!((history.downtime_after_healing, history.throughput_recovery), (ms(50), ms(1_002)));
}

#[test]
fn a_fault_that_nobody_notices_has_no_recovery_time() {
    let history = measured(run(|_, _| true));
    assert_eq!((history.downtime, history.throughput_recovery), (ms(50), ms(0)));
}

#[test]
fn a_burst_changes_neither_the_level_of_throughput_nor_its_recovery() {
    let mut recorded = failover();
    for at in (1_002..1_200).step_by(2) {
        let add = Call::new("add", -(at as i64));
        recorded.history.push(operation(1, at, add, Outcome::Ok(Value::Null)));
    }
    recorded.history.sort_by_key(|operation| operation.invoked_ns);
    let test = Test::new("kind = 'set', bursts = [{ at = '1s', for = '200ms' }]", "");
    let with_burst = *test.judge(recorded).history.unwrap();
    let without = measured(failover());
    assert_eq!(with_burst.steady_per_s, Some(60));
    assert_eq!(with_burst.throughput_recovery, ms(1_002));
    assert_eq!(with_burst.availability, without.availability);
    assert_eq!(with_burst.ok, without.ok + 99);
}

#[test]
fn the_isolated_leader_hides_no_downtime() {
    let isolated = run(|client, at| client == 0 || !(2_000..3_500).contains(&at));
    assert_eq!(measured(isolated.clone()).downtime, ms(1_502));
    let mut all_affected = isolated;
    all_affected.clients.iter_mut().for_each(|client| client.is_affected = true);
    assert_eq!(measured(all_affected).downtime, ms(50));
}

#[test]
fn an_outage_after_healing_is_measured_separately() {
    let history = measured(run(|_, at| !(5_200..6_500).contains(&at)));
    assert_eq!((history.downtime, history.downtime_after_healing), (ms(50), ms(1_350)));
    assert_eq!(history.throughput_recovery, ms(4_502));
    let history = measured(run(|_, at| !(2_000..6_000).contains(&at)));
    assert_eq!((history.downtime, history.downtime_after_healing), (ms(4_002), ms(1_002)));
}

#[test]
fn times_that_outlast_the_load_are_lower_bounds() {
    let history = measured(down_until(38));
    let more_than = |ms: u64| Time::MoreThanNs(ms * MS);
    assert_eq!(history.downtime, more_than(6_000));
    assert_eq!(history.downtime_after_healing, more_than(3_000));
    assert_eq!(history.throughput_recovery, more_than(6_000));
    let last_moment = measured(run(|_, at| !(2_000..7_800).contains(&at)));
    assert_eq!(last_moment.throughput_recovery, more_than(5_802));
}

#[test]
fn a_fault_that_heals_with_the_load_has_no_downtime_after_healing() {
    let mut recorded = failover();
    recorded.faults[0].until = recorded.load_end_ns;
    let history = measured(recorded);
    assert_eq!((history.downtime, history.downtime_after_healing), (ms(1_002), Time::None));
}

#[test]
fn the_drop_of_throughput_is_that_of_the_worst_window() {
    let drop = |recorded| measured(recorded).throughput_drop_ppm.unwrap();
    let two_of_three = run(|client, at| client > 0 || !(2_000..5_000).contains(&at));
    assert!((320_000..350_000).contains(&drop(two_of_three)));
    assert!(drop(run(|_, _| true)) < 20_000);
    // The last half second belongs to no whole window that starts at the fault.
    let mut tail = run(|_, at| at < LOAD_END_MS - 500);
    tail.faults[0].at = Some(2_500 * MS);
    assert!((480_000..520_000).contains(&drop(tail)));
}

#[test]
fn throughput_must_reach_its_share() {
    let two_of_three = |until| run(move |client, at| client > 0 || !(2_000..until).contains(&at));
    assert_eq!(measured(two_of_three(5_000)).throughput_recovery, ms(3_002));
    let never = measured(two_of_three(LOAD_END_MS)).throughput_recovery;
    assert_eq!(never, Time::MoreThanNs(6_000 * MS));
    let half = Test::new("kind = 'set', steady = '50%'", "").judge(two_of_three(LOAD_END_MS));
    assert_eq!(half.history.unwrap().throughput_recovery, ms(0));
}

#[test]
fn noise_is_no_dip_even_with_one_client() {
    let mut recorded = run(|_, at| {
        let is_noise = (at > 3_000 && at % 650 == 0) || (6_000..6_300).contains(&at);
        !(2_000..3_000).contains(&at) && !is_noise
    });
    recorded.history.retain(|operation| operation.client == 1);
    recorded.clients.truncate(2);
    assert_eq!(measured(recorded.clone()).throughput_recovery, ms(1_002));
    let exact = Test::new(SET, "").simulated().judge(recorded);
    assert_eq!(exact.history.unwrap().throughput_recovery, ms(4_302));
}

#[test]
fn a_cas_that_does_not_match_is_no_dip() {
    let mut recorded = run(|_, _| true);
    for add in recorded.history.iter_mut().filter(|operation| operation.call.f == "add") {
        add.call.f = "write".to_owned();
    }
    let later = recorded.history.iter_mut().filter(|operation| operation.invoked_ns > 4_000 * MS);
    for operation in later.step_by(2) {
        operation.call = Call::new("cas", vec![1, 2]);
        operation.outcome = Outcome::Fail("mismatch".into());
    }
    let record = Test::new("kind = 'cas-register'", "").judge(recorded);
    assert_eq!(record.history.unwrap().throughput_recovery, ms(0));
}

#[test]
fn the_level_is_that_before_the_first_fault() {
    let mut recorded = failover();
    recorded.history[7..9].iter_mut().for_each(|slow| slow.completed_ns += 30 * MS);
    recorded.history[400].completed_ns += 45 * MS;
    let history = measured(recorded);
    assert_eq!((history.steady_per_s, history.bytes_per_write), (Some(60), Some(1_000)));
    assert_eq!((history.latency_p50_ns, history.latency_p99_ns), (Some(2 * MS), Some(32 * MS)));
}

#[test]
fn a_fault_at_the_start_leaves_no_level() {
    let mut recorded = failover();
    recorded.faults[0].at = Some(0);
    recorded.peer_bytes[1] = (0, 500);
    let history = measured(recorded);
    assert_eq!((history.steady_per_s, history.latency_p50_ns), (None, None));
    assert_eq!((history.bytes_per_write, history.throughput_recovery), (None, Time::None));
    assert_eq!(history.downtime, ms(1_050));
}

#[test]
fn intervals_cover_the_load_and_are_few() {
    let history = measured(failover());
    assert_eq!((history.interval_ns, history.intervals.len()), (200 * MS, 40));
    let [up, down] = [0, 10].map(|at| history.intervals[at]);
    assert_eq!((up.ok, up.errors, up.p50_ns, up.max_ns), (12, 0, 2 * MS, 2 * MS));
    assert_eq!((down.ok, down.errors, down.max_ns), (0, 12, 0));
    let long = measured(Recorded { load_end_ns: 3_600_000 * MS, ..failover() });
    assert_eq!((long.interval_ns, long.intervals.len()), (50_000 * MS, 72));
}

#[test]
fn the_warm_up_is_no_part_of_the_load() {
    let mut recorded = failover();
    recorded.history.iter_mut().for_each(|operation| operation.invoked_ns += 4);
    let without = measured(recorded.clone());
    for (at, outcome) in
        [Outcome::Fail("down".into()), Outcome::Ok(Value::Null)].into_iter().enumerate()
    {
        let call = Call::new("add", -1);
        let invoked_ns = 2 * at as u64;
        let write =
            Operation { client: 0, call, invoked_ns, completed_ns: invoked_ns + 1, outcome };
        recorded.history.insert(at, write);
    }
    let mut with = measured(recorded.clone());
    // The final read lacks this write, and the timeline marks every loss.
    assert_eq!(std::mem::take(&mut with.intervals[0].lost), 1);
    assert_eq!(
        (with.intervals, with.bytes_per_write),
        (without.intervals, without.bytes_per_write)
    );
    recorded.faults[0].at = Some(MS);
    assert_eq!(measured(recorded).latency_p50_ns, None);
}

#[test]
fn a_slow_load_that_is_never_served_again_has_not_recovered() {
    let mut recorded = run(|_, at| at < 6_000);
    recorded.history.retain(|operation| operation.invoked_ns % (1_000 * MS) == 0);
    recorded.faults[0].at = Some(6_000 * MS);
    recorded.faults[0].until = 7_000 * MS;
    let test = Test::new("kind = 'set', rate_per_s = 1, steady = '50%'", "");
    let history = test.judge(recorded).history.unwrap();
    assert_eq!(history.throughput_recovery, Time::MoreThanNs(2_000 * MS));
}

#[test]
fn an_outage_that_begins_after_a_command_has_returned_is_its_downtime() {
    let fault = "fault = [{ command = { node = 'n1', run = 'upgrade &' }, at = '2s' }]";
    let test = Test::of(&format!("{fault}\nworkload = {{ {SET} }}"));
    let mut recorded = run(|_, at| !(2_300..3_800).contains(&at));
    recorded.faults[0].until = 2_010 * MS;
    assert_eq!(test.judge(recorded).history.unwrap().downtime, ms(1_550));
}
