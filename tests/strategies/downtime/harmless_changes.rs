//! Changes to a random job that should not matter move neither its verdict nor its recovery time,
//! and simple jobs recover as the fluid model says. `AFTERMATH_SEEDS` sets the number of jobs.
//!
//! Faults keep 20 ms away from checkpoints, heartbeats and commits, so no change moves a fault across
//! one of them. It can still move the end of the backlog across a commit or the end of a window.

use super::{MS, exactly, run};
use crate::support::effort::{Effort, quick_and_gate, seed_range};
use aftermath_core::seed::Seed;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::{Guarantee, Record, Status};

const RATE_PER_S: u64 = 200;
const WINDOW_MS: u64 = 300;
const ROLLBACK: &str = "checkpoint-rollback";
const STRATEGIES: [&str; 7] = [
    ROLLBACK,
    "passive-standby",
    "active-standby",
    ROLLBACK,
    "upstream-backup",
    "uncoordinated",
    "amnesia",
];
const KINDS: [&str; 5] = ["count", "sum", "map", "tumbling-window", "timeout-window"];
const FAULTS: [&str; 5] = ["machine-loss", "power-loss", "process-crash", "pause", "partition"];

/// A source, an operator that fails, perhaps a map, and a sink.
#[derive(Clone, Copy, Debug)]
struct Job {
    seed: u64,
    strategy: &'static str,
    kind: &'static str,
    instances: u64,
    load_percent: u64,
    has_map: bool,
    commits: bool,
    /// A line of settings for the network.
    network: &'static str,
    interval_ms: u64,
    heartbeat_ms: u64,
    fault: &'static str,
    fault_at_ms: u64,
    fault_for_ms: u64,
    stream_s: u64,
    names: [&'static str; 4],
    /// The link that takes 1 ms more.
    longer_link: Option<&'static str>,
    has_copies: bool,
}

impl Job {
    fn draw(seed: u64) -> Job {
        let mut draw = Seed(seed).stream("harmless changes");
        let strategy = STRATEGIES[seed as usize % STRATEGIES.len()];
        let networks = ["", "", "credits = 50", "jitter = '2ms'", "buffer = '10ms'"];
        Job {
            seed,
            strategy,
            kind: KINDS[draw.below(5) as usize],
            instances: 1 + draw.below(3),
            load_percent: 20 + draw.below(45),
            has_map: draw.below(2) == 0,
            commits: strategy == ROLLBACK && draw.below(2) == 0,
            network: networks[draw.below(5) as usize],
            interval_ms: 100 * (10 + draw.below(20)),
            heartbeat_ms: 100 * (5 + draw.below(5)),
            fault: FAULTS[draw.below(5) as usize],
            fault_at_ms: 100 * (30 + draw.below(30)) + 40 + draw.below(20),
            fault_for_ms: 100 * (10 + draw.below(30)) + draw.below(20),
            stream_s: 45,
            names: ["events", "total", "format", "out"],
            longer_link: None,
            has_copies: false,
        }
    }

    fn capacity_per_s(&self) -> u64 {
        100 * RATE_PER_S / self.load_percent / self.instances
    }

    fn faults(&self) -> String {
        let Job { fault, fault_at_ms, fault_for_ms, names: [source, total, ..], .. } = self;
        let link = format!("from = '{source}', to = '{total}'");
        let place = if *fault == "partition" { link.clone() } else { format!("node = '{total}'") };
        let end = match *fault {
            "machine-loss" => String::new(),
            _ => format!(", for = '{fault_for_ms}ms'"),
        };
        let mut faults = format!("{{ {fault} = {{ {place} }}, at = '{fault_at_ms}ms'{end} }}");
        if self.has_copies {
            faults += &format!(
                ", {{ redelivery = {{ {link}, probability = '3%', within = '2s' }}, \
                 at = '1s', for = '30s' }}"
            );
        }
        faults
    }

    fn text(&self) -> String {
        let Job { kind, instances, interval_ms, heartbeat_ms, network, .. } = self;
        let [source, total, map, sink] = self.names;
        let tuples = self.stream_s * RATE_PER_S;
        let capacity = self.capacity_per_s();
        let faults = self.faults();
        let sink_kind = if self.commits { "transactional" } else { "append" };
        let window =
            if self.has_windows() { format!(", window = '{WINDOW_MS}ms'") } else { String::new() };
        let edges = self.longer_link.map(|link| format!("'{link}' = '2ms'")).unwrap_or_default();
        let mut text = format!(
            "input = {{ generated = {{ tuples = {tuples}, keys = 300 }}, rate_per_s = {RATE_PER_S} }}
            fault = [{faults}]
            sink.kind = '{sink_kind}'
            storage.latency = '2ms'
            [network]
            edges = {{ {edges} }}
            {network}
            [timing]
            interval = '{interval_ms}ms'
            heartbeat = '{heartbeat_ms}ms'
            misses = 3
            phases = {{ checkpoint = '0ms', heartbeat = '0ms', ack = '0ms', tuple = '0ms' }}
            [pipeline]
            parallelism.{total} = {instances}
            capacity_per_s.{total} = {capacity}
            [pipeline.operators]
            {source} = {{ kind = 'source' }}
            {total} = {{ kind = '{kind}', from = '{source}', partition = 'key'{window} }}\n"
        );
        let mut last = total;
        if self.has_map {
            text += &format!("{map} = {{ kind = 'map', from = '{total}' }}\n");
            last = map;
        }
        text + &format!("{sink} = {{ kind = 'sink', from = '{last}' }}\n")
    }

    fn has_windows(&self) -> bool {
        self.kind.ends_with("window")
    }

    fn run(&self) -> Record {
        run(self.strategy, &self.text(), self.seed)
    }

    /// The status, and the guarantee that is judged. Windows of processing time have other contents
    /// after any change of timing, so whether a replay repeats one is chance.
    fn verdict(&self, record: &Record) -> (Status, Option<Guarantee>) {
        let is_chance =
            self.kind == "timeout-window" && !self.commits && self.strategy != "amnesia";
        (record.status, (!is_chance).then(|| record.judged_guarantee()))
    }

    fn harmless_changes(self) -> Vec<Job> {
        let onwards = if self.has_map { "total -> format" } else { "total -> out" };
        let links = ["events -> total", "events -> total/0/1", onwards];
        let mut changed = links.map(|link| Job { longer_link: Some(link), ..self }).to_vec();
        changed.push(Job { stream_s: 60, ..self });
        changed.push(Job { names: ["zulu", "mike", "bravo", "alfa"], ..self });
        // A machine that has forgotten its position cannot drop a copy.
        if self.strategy != "amnesia" {
            changed.push(Job { has_copies: true, ..self });
        }
        changed
    }

    /// Whether two recovery times end with consecutive commits or windows.
    fn end_in_adjacent_batches(&self, one: Number, other: Number) -> bool {
        let batch_ms = match self.kind {
            _ if self.commits => self.interval_ms,
            "tumbling-window" => WINDOW_MS,
            _ => return false,
        };
        let batch_of = |time: Number| (self.fault_at_ms + time.at_least() / MS) / batch_ms;
        batch_of(one).abs_diff(batch_of(other)) == 1
    }
}

fn recovery_time(record: &Record) -> Number {
    Quantity::CaughtUp.read(record).unwrap_or(Number::Exactly(0))
}

fn neither_the_verdict_nor_the_recovery_time_moves(effort: Effort) {
    let mut failures = Vec::new();
    let mut compared = 0;
    let mut crossed = 0;
    for job in seed_range(effort.pick(1, 21)).map(Job::draw) {
        let record = job.run();
        let before = recovery_time(&record);
        for changed in job.harmless_changes() {
            let other = changed.run();
            let verdicts = [&record, &other].map(|record| job.verdict(record));
            if verdicts[0] != verdicts[1] {
                failures.push(format!("{verdicts:?}: {changed:?}"));
            }
            let after = recovery_time(&other);
            let moved = before.at_least().abs_diff(after.at_least());
            let tolerance = before.at_least().max(2_000 * MS) / 50;
            let has_crossed = changed.longer_link.is_some()
                && moved > tolerance
                && job.end_in_adjacent_batches(before, after);
            let are_exact = before.exact().is_some() && after.exact().is_some();
            if !are_exact || (moved > tolerance && !has_crossed) {
                failures.push(format!("{before:?} became {after:?}: {changed:?}"));
            }
            compared += usize::from(before.at_least() >= 1_000 * MS);
            crossed += usize::from(has_crossed);
        }
    }
    println!("{compared} recoveries of seconds were compared, and {crossed} moved by one batch");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(compared > 0 && crossed <= compared / 20);
}
quick_and_gate!(neither_the_verdict_nor_the_recovery_time_moves);

#[test]
fn windows_that_are_a_millisecond_late_do_not_prolong_a_recovery() {
    let job = Job { longer_link: Some("events -> total/0/1"), stream_s: 20, ..Job::draw(1_321) };
    // The last window behind the backlog arrives at 6,182 ms, and the fault is at 4,253 ms.
    assert_eq!(recovery_time(&job.run()).exact().map(|ns| ns / MS), Some(1_929));
}

#[test]
fn the_old_windows_of_a_standby_are_not_put_down_to_an_earlier_redelivery() {
    let job = Job { stream_s: 35, ..Job::draw(1_381) };
    let with_copies = Job { has_copies: true, ..job };
    assert_eq!(recovery_time(&with_copies.run()), recovery_time(&job.run()));
}

fn simple_jobs_agree_with_the_fluid_model(effort: Effort) {
    let mut worst = 0.0;
    for drawn in seed_range(effort.pick(4, 28)).map(Job::draw) {
        let job = Job {
            strategy: [ROLLBACK, "passive-standby"][drawn.seed as usize % 2],
            kind: if drawn.kind == "tumbling-window" { "count" } else { drawn.kind },
            instances: 1,
            commits: false,
            network: "",
            fault: if drawn.fault == "partition" { "partition" } else { "machine-loss" },
            longer_link: Some("events -> total/0/1"),
            ..drawn
        };
        let record = job.run();
        let stopped = exactly(&record, Quantity::RunningAgain) as f64;
        let replayed = if job.fault == "partition" { 0 } else { job.fault_at_ms % job.interval_ms };
        let backlog = (stopped + (replayed * MS) as f64) * RATE_PER_S as f64;
        let model = stopped + backlog / (job.capacity_per_s() - RATE_PER_S) as f64;
        let measured = exactly(&record, Quantity::CaughtUp) as f64;
        let error = (measured / model - 1.0).abs();
        assert!(error <= 0.05, "{measured} against {model}: {job:?}");
        worst = error.max(worst);
    }
    println!("the largest error is {:.2} %", 100.0 * worst);
}
quick_and_gate!(simple_jobs_agree_with_the_fluid_model);
