//! Outages of some keys or clients. Each of three clients writes every 50 ms.

use super::*;
use aftermath_record::history::Availability;
use aftermath_record::record::Time;

const KV: &str = "kind = 'kv'";

fn times(test: &Test, recorded: Recorded) -> Availability {
    test.judge(recorded).history.unwrap().availability.unwrap()
}

fn of_set(recorded: Recorded) -> Availability {
    times(&Test::new(SET, ""), recorded)
}

#[track_caller]
fn assert_ms(time: Time, range: std::ops::RangeInclusive<u64>) {
    assert!(time.ns().is_some_and(|ns| range.contains(&(ns / MS))), "{time:?}");
}

/// A number below `bound` that is as good as random for each write.
fn draw(client: u64, at: u64, bound: u64) -> u64 {
    let mixed = (at * 3 + client + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    ((mixed ^ mixed >> 29).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 32) % bound
}

/// Writes to random keys. `is_up` says from the key and the time in ms whether one succeeds.
fn keyed(keys: u64, is_up: impl Fn(u64, u64) -> bool) -> Recorded {
    let mut recorded = run(|client, at| is_up(draw(client, at, keys), at));
    recorded.history.retain(|operation| operation.invoked_ns < LOAD_END_MS * MS);
    for write in &mut recorded.history {
        let key = draw(write.client, write.invoked_ns / MS, keys);
        write.call = Call::keyed("put", key, write.call.value.to_string());
    }
    recorded
}

#[test]
fn an_outage_of_the_whole_service_has_the_times_of_the_whole() {
    let found = of_set(failover());
    assert_eq!((found.downtime, found.recovery), (Time::Ns(1_002 * MS), Time::Ns(1_002 * MS)));
    assert!(found.part.is_none() && found.affected_ppm > Some(990_000), "{found:?}");
    let unnoticed = of_set(run(|_, _| true));
    assert_eq!((unnoticed.recovery, unnoticed.affected_ppm), (Time::Ns(0), None));
}

#[test]
fn a_burst_that_has_used_up_its_operations_changes_no_share_of_writes() {
    let shard = run(|client, at| draw(client, at, 3) > 0 || !(2_000..5_000).contains(&at));
    let test = Test::new("kind = 'set', bursts = [{ at = '1s', for = '5s', operations = 1 }]", "");
    let found = test.judge(shard).history.unwrap().availability.unwrap();
    assert!(found.affected_ppm.unwrap().abs_diff(333_333) < 80_000, "{found:?}");
}

#[test]
fn a_lost_shard_of_a_set_is_down_although_the_others_acknowledge() {
    for (shards, least) in [(3, 2_700), (8, 2_000)] {
        let shard = run(|client, at| draw(client, at, shards) > 0 || !(2_000..5_000).contains(&at));
        let history = judged(shard).history.unwrap();
        assert_ms(history.downtime, 50..=250);
        let found = history.availability.unwrap();
        assert_ms(found.downtime, least..=3_100);
        assert!(found.recovery.ns() >= found.downtime.ns(), "{found:?}");
        assert_eq!(found.part.as_deref(), Some("some writes"));
        assert!(found.affected_ppm.unwrap().abs_diff(1_000_000 / shards) < 80_000, "{found:?}");
    }
    let for_good = of_set(run(|client, at| draw(client, at, 3) > 0 || at < 2_000));
    assert!(matches!(for_good.downtime, Time::MoreThanNs(ns) if ns > 5_700 * MS), "{for_good:?}");
}

#[test]
fn a_lost_shard_is_down_however_often_its_keys_are_used() {
    for keys in [4, 40, 4_000] {
        let shard = keyed(keys, |key, at| key % 4 > 0 || !(2_000..5_000).contains(&at));
        assert_ms(times(&Test::new(KV, ""), shard).downtime, 2_500..=3_100);
    }
}

#[test]
fn shards_that_fail_in_turn_do_not_add_up() {
    let down = |key| if key == 0 { 2_000..3_500 } else { 3_500..5_000 };
    let found = times(&Test::new(KV, ""), keyed(3, |key, at| key == 2 || !down(key).contains(&at)));
    assert_ms(found.downtime, 1_300..=1_900);
    assert_ms(found.recovery, 2_700..=3_100);
}

#[test]
fn keys_that_are_rarely_used_are_not_down() {
    let test = Test::new(KV, "");
    for keys in [4, 100, 4_000] {
        assert_ms(times(&test, keyed(keys, |_, _| true)).downtime, 50..=50);
        let twice = keyed(keys, |_, at| {
            ![2_000..3_000, 4_500..4_800].iter().any(|down| down.contains(&at))
        });
        assert_ms(times(&test, twice).downtime, 1_002..=1_002);
    }
}

#[test]
fn writes_that_fail_by_chance_are_no_outage() {
    let lossy =
        |from| run(move |client, at| draw(client, at, 5) > 0 || !(from..5_000).contains(&at));
    let loss = "message-loss = { between = ['n1', 'n2'], probability = '20%' }";
    let test =
        Test::of(&format!("fault = [{{ {loss}, at = '2s', for = '3s' }}]\nworkload = {{ {SET} }}"));
    assert_ms(times(&test, lossy(2_000)).downtime, 50..=250);
    assert_ms(of_set(lossy(0)).downtime, 50..=250);
    assert_ms(of_set(run(|_, at| ![2_100, 3_300, 4_900].contains(&at))).downtime, 100..=100);
}

#[test]
fn the_slowest_client_counts_unless_its_node_failed() {
    let out_until =
        |ends: [u64; 3]| run(move |client, at| !(2_000..ends[client as usize]).contains(&at));
    let slow = of_set(out_until([2_000, 2_500, 4_000]));
    assert_eq!((slow.downtime, slow.part.as_deref()), (Time::Ns(2_002 * MS), Some("client c3")));
    let own_node = of_set(out_until([5_000, 2_000, 2_000]));
    assert_eq!(
        (own_node.downtime, own_node.worst_client),
        (Time::Ns(50 * MS), Time::Ns(3_002 * MS))
    );
    // A simulated client belongs to no node, and may still use only one.
    let simulated = Test::new(SET, "").simulated();
    assert_ms(times(&simulated, out_until([2_000, 2_500, 5_000])).downtime, 502..=502);
    assert_ms(times(&simulated, out_until([2_000, 2_500, 4_000])).downtime, 2_002..=2_002);
}

/// A run in which the first client's calls at these times, in ms, are reads that take `read_ms`.
fn with_slow_reads(times_ms: &[u64], read_ms: u64) -> Recorded {
    let mut recorded = run(|_, _| true);
    for at in times_ms {
        let during = at * MS + 1..(at + read_ms) * MS;
        let history = &mut recorded.history;
        history.retain(|call| call.client != 0 || !during.contains(&call.invoked_ns));
        let mut calls = history.iter_mut().filter(|call| call.client == 0);
        let read = calls.find(|call| call.invoked_ns == at * MS).unwrap();
        read.call = Call::new("has", 0);
        read.outcome = Outcome::Ok(true.into());
        read.completed_ns = during.end;
    }
    recorded
}

#[test]
fn a_client_that_waits_in_a_read_is_down() {
    assert_eq!(of_set(with_slow_reads(&[2_000], 400)).worst_client, Time::Ns(400 * MS));
}

#[test]
fn a_slow_read_before_the_fault_neither_counts_nor_hides_a_later_one() {
    assert_eq!(of_set(with_slow_reads(&[500], 400)).worst_client, Time::Ns(2 * MS));
    assert_eq!(of_set(with_slow_reads(&[500, 2_000], 400)).worst_client, Time::Ns(400 * MS));
}

/// The slow read of [`with_slow_reads`].
fn slow_read(recorded: &mut Recorded) -> &mut Operation {
    recorded.history.iter_mut().find(|operation| operation.call.f == "has").unwrap()
}

#[test]
fn a_client_that_is_killed_in_a_read_does_not_wait_while_it_is_dead() {
    let mut recorded = with_slow_reads(&[2_000], 3_000);
    let read = slow_read(&mut recorded);
    read.completed_ns = 2_001 * MS;
    read.outcome = Outcome::Unknown("killed".into());
    assert_eq!(of_set(recorded).worst_client, Time::Ns(53 * MS));
}

#[test]
fn waiting_for_the_next_value_of_a_queue_is_no_outage() {
    let mut recorded = with_slow_reads(&[2_000], 400);
    let read = slow_read(&mut recorded);
    read.call = Call::new("dequeue", ());
    read.outcome = Outcome::Ok(Value::Null);
    for write in recorded.history.iter_mut().filter(|operation| operation.call.f == "add") {
        write.call = Call::new("enqueue", write.call.value.clone());
    }
    let queue = Test::new("kind = 'queue'", "");
    assert_eq!(times(&queue, recorded).worst_client, Time::Ns(2 * MS));
}

#[test]
fn clients_of_followers_that_reject_writes_are_not_down() {
    let found =
        of_set(run(|client, at| if at < 2_000 { client == 0 } else { client == 1 && at >= 3_000 }));
    assert_eq!((found.downtime, found.worst_client), (Time::Ns(1_002 * MS), Time::None));
}

#[test]
fn a_later_fault_that_nobody_notices_hides_no_recovery() {
    let crash = |at| format!("{{ process-crash = {{ node = 'n1' }}, at = '{at}', for = '1s' }}");
    let test =
        Test::of(&format!("fault = [{}, {}]\nworkload = {{ {SET} }}", crash("2s"), crash("4s")));
    for (until, from_the_last, recovery) in [(3_000, 0, 1_002), (4_500, 502, 2_502)] {
        let mut recorded = run(|_, at| !(2_000..until).contains(&at));
        recorded.faults[0].until = 3_000 * MS;
        let at = Some(4_000 * MS);
        let until = 5_000 * MS;
        recorded.faults.push(InjectedFault { at, until, ..recorded.faults[0].clone() });
        let history = test.judge(recorded).history.unwrap();
        assert_eq!(history.throughput_recovery, Time::Ns(from_the_last * MS));
        assert_eq!(history.times().recovery, Time::Ns(recovery * MS));
    }
}
