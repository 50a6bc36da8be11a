//! The faults `thread-stall`, `preemption` and `message-delay`, on small servers in Python.

use crate::support::{Scratch, aftermath, text_of};
use aftermath_record::record::{Record, Status};
use std::ops::Range;

const FOLDER: &str = "tests/clusters/stalls";

/// The sizes of the ticks of `ticks.py`: two connections, and datagrams.
const FIRST_TCP: u64 = 21;
const SECOND_TCP: u64 = 22;
const UDP: u64 = 23;

const PERIOD_MS: u64 = 10;

struct Run {
    record: Record,
    /// The lines of all hosts, with their times.
    log: String,
}

/// A message of `ticks.py`.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Tick {
    size: u64,
    sent_us: u64,
    received_us: u64,
}

fn run(scenario: &str, case: &str) -> Run {
    let scratch = Scratch::new("stalls");
    let out = scratch.at("out");
    let file = format!("{FOLDER}/{scenario}.toml");
    let ran = aftermath(&["replay", &file, "--case", case, "--out", &out, "--format", "json"]);
    let record: Record = serde_json::from_str(&ran.stdout).expect(&ran.stderr);
    let folder = record.history.as_ref().unwrap().folder.as_ref().unwrap();
    let log = text_of(&format!("{out}/{folder}/cluster.log"));
    Run { record, log }
}

impl Run {
    #[track_caller]
    fn assert_held(&self) {
        assert_eq!(self.record.status, Status::Held, "{:?}", self.record.reasons);
    }

    /// The number of acknowledged values that the final read lacks.
    fn lost(&self) -> u64 {
        self.record.counts.lost
    }

    fn effects(&self) -> Vec<&str> {
        self.record.faults.iter().flat_map(|fault| &fault.met).map(String::as_str).collect()
    }

    /// The ticks of one size, in the order of their arrival.
    fn ticks(&self, size: u64) -> Vec<Tick> {
        let all = self.log.lines().filter_map(parse_tick);
        all.filter(|tick| tick.size == size).collect()
    }

    /// For each tick that was sent late, by how many ms.
    fn stalls_ms(&self, size: u64) -> Vec<u64> {
        let ticks = self.ticks(size);
        let gaps = ticks.windows(2).map(|pair| (pair[1].sent_us - pair[0].sent_us) / 1_000);
        gaps.filter(|gap| *gap > PERIOD_MS).map(|gap| gap - PERIOD_MS).collect()
    }

    /// For each tick that was under way for more than a ms, for how many µs.
    fn delays_us(&self, size: u64) -> Vec<u64> {
        let delays = self.ticks(size).into_iter().map(|tick| tick.received_us - tick.sent_us);
        delays.filter(|delay| *delay > 1_000).collect()
    }
}

fn parse_tick(line: &str) -> Option<Tick> {
    let (_, numbers) = line.split_once("| tick ")?;
    let mut numbers = numbers.split(' ').map(|number| number.parse().expect(line));
    Some(Tick { size: numbers.next()?, sent_us: numbers.next()?, received_us: numbers.next()? })
}

/// The times that the network, which counts whole ms, makes of a delay, µs.
fn about(ms: u64) -> Range<u64> {
    ms * 1_000 - 1_500..ms * 1_000 + 500
}

#[track_caller]
fn assert_delays(found_us: &[u64], expected_ms: &[u64]) {
    let is_close = |(found, expected): (&u64, &u64)| about(*expected).contains(found);
    let are_close = found_us.iter().zip(expected_ms).all(is_close);
    assert!(found_us.len() == expected_ms.len() && are_close, "{found_us:?}");
}

#[test]
#[ignore = "gate"]
fn a_stall_at_a_step_shows_the_race_of_a_timer() {
    run("timer", "no fault").assert_held();
    let buggy = run("timer", "stall");
    // The clients add 400 values a second during the stall of 50 ms.
    assert!((18..=22).contains(&buggy.lost()), "{}", buggy.lost());
    assert_eq!(buggy.effects(), ["n1 had a thread stalled"]);
    run("timer", "stall, correct").assert_held();
}

#[test]
#[ignore = "gate"]
fn a_delayed_message_is_overtaken_as_none_on_a_slow_link_is() {
    assert_eq!(run("commit", "delay").lost(), 1);
    run("commit", "delay, correct").assert_held();
    run("commit", "slow link").assert_held();
}

#[test]
#[ignore = "gate"]
fn a_fault_at_a_time_waits_for_the_next_message_or_call() {
    let timed = run("ticks", "timed");
    timed.assert_held();
    let effects = ["sender1 had a message to receiver1 delayed", "receiver1 had a thread stalled"];
    assert_eq!(timed.effects(), effects);
    let delays = [FIRST_TCP, SECOND_TCP, UDP].map(|size| timed.delays_us(size)).concat();
    assert!(delays.iter().any(|delay| about(5).contains(delay)) && delays.len() <= 2, "{delays:?}");
}

#[test]
#[ignore = "gate"]
fn a_stall_ends_during_a_pause_and_with_a_kill() {
    let run = run("ticks", "pause and kill");
    run.assert_held();
    let stalls = run.stalls_ms(FIRST_TCP);
    // The pause ends 100 ms after the first stall began. The new process is not stalled.
    assert!(stalls.len() == 2 && (99..=101).contains(&stalls[0]) && stalls[1] < 200, "{stalls:?}");
}

#[test]
fn what_cannot_work_is_rejected_before_any_run() {
    let scratch = Scratch::new("stalls-rejected");
    let cluster = "nodes = [{ count = 2, start = 'sleep 9' }]\n\
                   client.run = 'true'\nworkload.kind = 'set'\n";
    let in_real_time = "add `--deterministic`";
    let delay = "message-delay.node = 'n1', for = '5ms'";
    for (fault, expected) in [
        ("thread-stall.node = 'n1', at = '1s'".to_string(), in_real_time),
        ("preemption.node = 'n1', at = '1s'".to_string(), in_real_time),
        (format!("{delay}, at = '1s'"), in_real_time),
        (format!("{delay}, at.step = 'sync wal'"), "sends no message"),
        (format!("{delay}, at.step = 'reply to COMMIT from n2'"), "sends no message"),
        ("message-delay.node = 'n1', at = '1s'".to_string(), "needs the length of the delay"),
        ("thread-stall.node = 'n', at.step = 'sync wal'".to_string(), "hits one node"),
        ("thread-stall.node = 'c1', at = '1s'".to_string(), "cannot hit a client"),
    ] {
        let file = scratch.write("cluster.toml", format!("{cluster}fault = [{{ {fault} }}]\n"));
        aftermath(&["run", &file]).exits(2).complains(expected);
    }
    let three = cluster.replace("count = 2", "count = 3");
    for kind in ["thread-stall", "preemption", "message-delay"] {
        for group in ["majority", "minority"] {
            let fault = format!("{kind}.node = '{group}', at = '1s', for = '5ms'");
            let file = scratch.write("three.toml", format!("{three}fault = [{{ {fault} }}]\n"));
            let ran = aftermath(&["run", &file, "--deterministic"]).exits(2);
            ran.complains(&format!("`{kind}` cannot target `{group}`"));
        }
    }
    let alone = cluster.replace("count = 2", "count = 1");
    let file = scratch.write("alone.toml", format!("{alone}fault = [{{ {delay}, at = '1s' }}]\n"));
    aftermath(&["run", &file, "--deterministic"]).exits(2).complains("the cluster has only one");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn preemption_finds_the_race_of_a_timer_without_aim_and_repeats() {
        let buggy = run("timer", "preemption");
        assert!(buggy.lost() > 0, "{:?}", buggy.effects());
        assert_eq!(run("timer", "preemption").record.trace_hash, buggy.record.trace_hash);
        let correct = run("timer", "preemption, correct");
        correct.assert_held();
        // The load asks for 520 operations. A stall before and after every call would let under 200
        // through.
        let acknowledged = correct.record.history.as_ref().unwrap().ok;
        assert!(acknowledged > 350, "{acknowledged}");
    }

    #[test]
    #[ignore = "wide"]
    fn stalls_and_delays_hit_only_their_own_call_and_change_nothing_before_it() {
        let stalls = run("ticks", "stalls");
        assert_eq!(stalls.stalls_ms(FIRST_TCP), [50]);
        assert_eq!(stalls.stalls_ms(SECOND_TCP), [3]);
        assert_eq!(stalls.stalls_ms(UDP), [0; 0]);

        let delays = run("ticks", "delays");
        assert_delays(&delays.delays_us(FIRST_TCP), &[35, 25, 15, 5]);
        assert_delays(&delays.delays_us(SECOND_TCP), &[]);
        assert_delays(&delays.delays_us(UDP), &[25]);
        assert!(!delays.ticks(UDP).is_sorted_by_key(|tick| tick.sent_us));
        assert_eq!(delays.stalls_ms(SECOND_TCP), [0; 0]);
        assert_eq!(delays.effects(), ["sender1 had a message to receiver1 delayed"; 2]);

        // The faults of both runs start in the tenth round of the load.
        let is_in_load = |line: &&str| !line.trim_start().starts_with('-');
        let [one, other] = [&stalls, &delays].map(|run| run.log.lines().filter(is_in_load));
        let equal_lines = one.zip(other).take_while(|(one, other)| one == other).count();
        assert!(equal_lines >= 9 * 3, "{equal_lines}");
    }
}
