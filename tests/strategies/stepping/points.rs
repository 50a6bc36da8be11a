//! The steps of random jobs, against a fault just before and after every protocol point of their
//! cycle, at several offsets between checkpoints and windows. The points are those of a sweep, and
//! nothing here uses the code that chooses steps.
//!
//! `AFTERMATH_SEEDS` sets the number of jobs. `AFTERMATH_STEPPING_PROGRAM` names another program,
//! such as an earlier release, whose steps are then tested instead.

use super::run;
use crate::support::effort::seed_range;
use crate::support::{Scratch, command, finish, judge, parse, records_in};
use aftermath_core::seed::{Draw, Seed};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Record;
use aftermath_scenario::config::{FaultAt, FaultPlace, RunConfig};
use aftermath_scenario::values::Time;
use aftermath_streams::sweep::{Lengths, SweepContext};
use std::collections::BTreeSet;

const MS: u64 = 1_000_000;

/// The strategies, each with whether its sink is transactional.
const STRATEGIES: [(&str, bool); 6] = [
    ("checkpoint-rollback", true),
    ("checkpoint-rollback", false),
    ("checkpoint-rollback", true),
    ("passive-standby", false),
    ("checkpoint-rollback", true),
    ("uncoordinated", false),
];

/// A job whose operator `total` fails. Times are in ms.
struct Job {
    text: String,
    interval: u64,
    window: Option<u64>,
    storage: u64,
    from: u64,
    cycle: u64,
}

fn choose<T: Copy>(draw: &mut Draw, choices: &[T]) -> T {
    choices[draw.below(choices.len() as u64) as usize]
}

fn job(seed: u64) -> Job {
    let draw = &mut Seed(seed).stream("protocol points");
    let (strategy, commits) = STRATEGIES[seed as usize % STRATEGIES.len()];
    let interval = choose(draw, &[2_000, 3_000, 4_000]);
    let window = choose(
        draw,
        &[None, Some(interval / 2), Some(interval), Some(interval), Some(2 * interval)],
    );
    let kind =
        window.map_or("'count'".into(), |ms| format!("'tumbling-window', window = '{ms}ms'"));
    let cycle = interval.max(window.unwrap_or(0));
    let storage = choose(draw, &[3, 5, 8, 60, 200]);
    let heartbeat = 300 + draw.below(300);
    let redirect = 100 + draw.below(600);
    // A quarter of the timeouts outlast the interval and the slowest restart.
    let restart = 2 * heartbeat + redirect;
    let timeout = interval + 2 * storage + 100 + draw.below(restart * 4 / 3 - 100);
    let sink = if commits {
        format!("kind = 'transactional', transaction_timeout = '{timeout}ms'")
    } else {
        "kind = 'append'".into()
    };
    let fault = choose(draw, &["machine-loss", "machine-loss", "power-loss", "process-crash"]);
    let instances = choose(draw, &[1, 1, 2]);
    let rate = 20 * instances;
    let capacity = 60 + draw.below(140);
    let from = interval + 2 * storage + 100 + draw.below(interval);
    let tuples = rate * (from + 2 * cycle + 2 * interval + 2 * restart) / 1_000;
    let text = format!(
        "seeds = '{seed}..{}'
        strategies = ['{strategy}']
        input = {{ generated = {{ tuples = {tuples}, keys = 12 }}, rate_per_s = {rate} }}
        protection.dedup = 'off'
        source.watermark_every = '100ms'
        sink = {{ {sink}, reads = 'every-write' }}
        storage.latency = '{storage}ms'
        fault = [{{ {fault}.node = 'total', at.stepped_from = '{from}ms' }}]
        [timing]
        interval = '{interval}ms'
        heartbeat = '{heartbeat}ms'
        misses = 2
        redirect = '{redirect}ms'
        [pipeline]
        parallelism.total = {instances}
        capacity_per_s.total = {capacity}
        [pipeline.operators]
        in = {{ kind = 'source' }}
        total = {{ kind = {kind}, from = 'in' }}
        out = {{ kind = 'sink', from = 'total' }}",
        seed + 1
    );
    Job { text, interval, window, storage, from, cycle }
}

impl Job {
    /// The phases of checkpoints that are tried, ns. `None` is that of the seed. With the others, a
    /// window ends just before a checkpoint, during it, and anywhere.
    fn offsets(&self, seed: u64) -> Vec<Option<u64>> {
        if self.window.is_none() {
            return vec![None];
        }
        let draw = &mut Seed(seed).stream("offsets");
        let after = draw.below(100 * MS);
        let during = self.interval * MS - 1 - draw.below(2 * self.storage * MS);
        let anywhere = [(); 2].map(|()| draw.below(self.interval * MS));
        vec![None, Some(after), Some(during), Some(anywhere[0]), Some(anywhere[1])]
    }

    /// The instants around the protocol points of the cycle. Of the points of tuples and watermarks,
    /// it has only the first after the end of each window.
    fn instants(&self, config: &RunConfig, seed: u64) -> BTreeSet<u64> {
        let bare = RunConfig { faults: Vec::new(), ..config.clone() };
        let points = SweepContext::new(&bare, seed, Lengths { first_ns: MS, last_ns: MS }).points;
        let cycle = self.from * MS + 1..(self.from + self.cycle) * MS;
        let mut windows = BTreeSet::new();
        let mut instants = BTreeSet::new();
        for point in points.list.iter().filter(|point| cycle.contains(&point.at)) {
            let is_tried = match points.kinds[point.kind].event.0 {
                "heartbeat" => false,
                "tuple" | "watermark" => {
                    self.window.is_some_and(|ms| windows.insert(point.at / (ms * MS)))
                }
                _ => true,
            };
            if is_tried {
                instants.extend([point.at - 1, point.at]);
            }
        }
        instants
    }

    /// One run for each offset and instant. The instances take turns, and the last heartbeat has
    /// only just arrived.
    fn at_every_point(&self, seed: u64) -> Vec<Record> {
        let scenario = parse(&self.text, "points.toml");
        let mut records = Vec::new();
        for offset in self.offsets(seed) {
            let mut case = scenario.cases[0].clone();
            case.config.cluster.timing.phases.checkpoint = offset.map(Time);
            let heartbeat = case.config.cluster.timing.heartbeat.ns();
            let mut target = case.config.faults[0].place.targets()[0].clone();
            for (nth, at) in self.instants(&case.config, seed).into_iter().enumerate() {
                target.instance = (nth / 2) as u16 % case.config.instances("total");
                case.config.cluster.timing.phases.heartbeat = Some(Time((at - 3 * MS) % heartbeat));
                case.config.faults[0].at = FaultAt::Instant(Time(at));
                case.config.faults[0].place = FaultPlace::nodes(vec![target.clone()]);
                records.push(judge(&scenario, &case, seed));
            }
        }
        records
    }

    fn steps(&self) -> Vec<Record> {
        let Ok(program) = std::env::var("AFTERMATH_STEPPING_PROGRAM") else {
            return run(&self.text).1;
        };
        let scratch = Scratch::new("stepping-program");
        let mut stepping = command(&program);
        stepping.args(["run", &scratch.write("job.toml", &self.text), "--out", &scratch.at("out")]);
        finish(stepping);
        records_in(&scratch.at("out"))
    }
}

/// The highest value of a quantity, with its run.
fn worst(records: &[Record], quantity: Quantity) -> (u64, &Record) {
    let values = records.iter().map(|run| (quantity.read(run).map_or(0, Number::at_least), run));
    values.max_by_key(|(value, _)| *value).expect("there are runs")
}

/// What the faults at the protocol points of a job find, and its steps miss.
fn missed(seed: u64) -> Vec<String> {
    let job = job(seed);
    let steps = job.steps();
    let at_points = job.at_every_point(seed);
    let mut missed = Vec::new();
    for quantity in [Quantity::Lost, Quantity::Stopped, Quantity::NormalAgain] {
        let (stepped, _) = worst(&steps, quantity);
        let (found, run) = worst(&at_points, quantity);
        let name = quantity.name();
        println!(
            "job {seed}, {name}: {stepped} in {} steps, {found} at {} points",
            steps.len(),
            at_points.len()
        );
        let is_missed = if quantity.is_time() {
            found * 100 > stepped * 105
        } else {
            found > 0 && stepped == 0
        };
        if is_missed {
            let fault = &run.faults[0];
            missed.push(format!(
                "job {seed}: {name} {stepped}, but {found} with {} at {} ns",
                fault.node, fault.at_ns
            ));
        }
    }
    if !missed.is_empty() {
        println!("job {seed}, with the offsets {:?}:\n{}", job.offsets(seed), job.text);
    }
    missed
}

/// These jobs have windows of two intervals, and a recovery that outlasts one. In the last job, it
/// does so only after a fault at the end of a checkpoint's saving.
#[test]
#[ignore = "gate"]
fn a_fault_at_an_earlier_checkpoint_of_a_window_is_tried() {
    let missed: Vec<String> = [140, 148, 356].into_iter().flat_map(missed).collect();
    assert!(missed.is_empty(), "{missed:#?}");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn no_protocol_point_has_a_loss_or_a_time_that_the_steps_miss() {
        let missed: Vec<String> = seed_range(6).flat_map(missed).collect();
        assert!(missed.is_empty(), "{missed:#?}");
    }
}
