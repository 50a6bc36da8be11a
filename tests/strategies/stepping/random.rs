//! The steps of random jobs, against a dense scan of their cycle. `AFTERMATH_SEEDS` sets the number
//! of jobs.

use super::run;
use crate::support::effort::{Effort, quick_and_gate, seed_range};
use crate::support::{judge, parse};
use aftermath_core::seed::Seed;
use aftermath_record::measure::Extent;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Record;
use aftermath_scenario::config::{FaultAt, FaultPlace};
use aftermath_scenario::values::Time;

const SCANNED: u64 = 200;
const COMPARED: [Quantity; 3] = [Quantity::Stopped, Quantity::NormalAgain, Quantity::Duplicates];

/// The strategies, each with whether it can write to a transactional sink.
const STRATEGIES: [(&str, bool); 5] = [
    ("checkpoint-rollback", true),
    ("passive-standby", false),
    ("checkpoint-rollback", false),
    ("uncoordinated", false),
    ("active-standby", false),
];

/// A keyed total or a tumbling window, whose machine fails in the second cycle.
fn job(seed: u64) -> String {
    let mut draw = Seed(seed).stream("stepping");
    let mut choose = |choices: &[&'static str]| choices[draw.below(choices.len() as u64) as usize];
    let kind = choose(&["'count'", "'sum'", "'tumbling-window'"]);
    let fault = choose(&["machine-loss", "machine-loss", "power-loss", "process-crash"]);
    let mut draw = Seed(seed).stream("sizes");
    let (strategy, commits) = STRATEGIES[seed as usize % STRATEGIES.len()];
    let sink = if commits { "transactional" } else { "append" };
    let interval_ms = 400 * (1 + draw.below(5));
    let window_ms = [interval_ms / 4, interval_ms, 2 * interval_ms][draw.below(3) as usize];
    let has_window = kind.contains("window");
    let window = if has_window { format!(", window = '{window_ms}ms'") } else { String::new() };
    let cycle_ms = if has_window { interval_ms.max(window_ms) } else { interval_ms };
    let instances = 1 + draw.below(3);
    let rate = 100 * instances;
    let capacity = 200 + draw.below(800);
    let heartbeat_ms = 50 + draw.below(150);
    let misses = 2 + draw.below(3);
    let redirect_ms = 50 + draw.below(400);
    let storage_ms = 1 + draw.below(interval_ms / 4);
    let from_ms = cycle_ms + draw.below(cycle_ms);
    let tuples = rate * (from_ms + 3 * cycle_ms + 4_000) / 1_000;
    format!(
        "seeds = '{seed}..{}'
        strategies = ['{strategy}']
        input = {{ generated = {{ tuples = {tuples}, keys = 60 }}, rate_per_s = {rate} }}
        protection.dedup = 'off'
        source.watermark_every = '20ms'
        sink = {{ kind = '{sink}', reads = 'every-write' }}
        storage.latency = '{storage_ms}ms'
        fault = [{{ {fault}.node = 'total', at.stepped_from = '{from_ms}ms' }}]
        [timing]
        interval = '{interval_ms}ms'
        heartbeat = '{heartbeat_ms}ms'
        misses = {misses}
        redirect = '{redirect_ms}ms'
        [pipeline]
        parallelism.total = {instances}
        capacity_per_s.total = {capacity}
        [pipeline.operators]
        in = {{ kind = 'source' }}
        total = {{ kind = {kind}, from = 'in'{window} }}
        out = {{ kind = 'sink', from = 'total' }}",
        seed + 1
    )
}

/// Runs the job with its fault at evenly spaced instants of the cycle. The instances take turns,
/// and the age of the last heartbeat goes through its period in steps of the golden ratio.
fn scan(text: &str, seed: u64) -> Vec<Record> {
    let scenario = parse(text, "scanned.toml");
    let written = &scenario.cases[0].config;
    let cycle = written.stepped_instants(&written.faults[0]).expect("the fault is stepped");
    let heartbeat = written.cluster.timing.heartbeat.ns();
    let instances = u64::from(written.instances("total"));
    let mut records = Vec::new();
    for nth in 0..SCANNED {
        let at = cycle.start + (cycle.end - cycle.start) * (2 * nth + 1) / (2 * SCANNED);
        let age = nth * 618_034 % 1_000_000 * heartbeat / 1_000_000;
        let mut target = written.faults[0].place.targets()[0].clone();
        target.instance = (nth % instances) as u16;
        let mut case = scenario.cases[0].clone();
        case.config.cluster.timing.phases.heartbeat = Some(Time((at - age) % heartbeat));
        case.config.faults[0].at = FaultAt::Instant(Time(at));
        case.config.faults[0].place = FaultPlace::nodes(vec![target]);
        records.push(judge(&scenario, &case, seed));
    }
    records
}

/// The reported worst case of a job is at most 5 %, or one step of the scan, below that of the
/// scan, and its mean within 10 % of the scan's. Returns what is not so.
fn disagreements(seed: u64) -> Vec<String> {
    let text = job(seed);
    let (row, _) = run(&text);
    let records = scan(&text, seed);
    let config = &parse(&text, "scanned.toml").cases[0].config;
    let step_ns = (config.cycle_ns() / SCANNED) as f64;
    let spacing_ns = config.pace.spacing().expect("the rate is even") as f64;
    let mut found = Vec::new();
    for quantity in COMPARED {
        let value = |record: &Record| quantity.read(record).map_or(0, Number::at_least) as f64;
        let worst = records.iter().map(value).fold(0.0, f64::max);
        let mean = records.iter().map(value).sum::<f64>() / SCANNED as f64;
        let reported = Extent::of(&row, quantity).expect("every run has the quantity");
        let one_step = if quantity.is_time() { step_ns } else { (step_ns / spacing_ns).ceil() };
        let name = quantity.name();
        println!(
            "job {seed}, {name}: worst {} of {worst}, mean {:.1} of {mean:.1}",
            reported.worst, reported.mean
        );
        if worst > (reported.worst * 1.05).max(reported.worst + one_step) {
            found.push(format!("job {seed}: worst {name} {}, scanned {worst}", reported.worst));
        }
        if (mean - reported.mean).abs() > 0.1 * reported.mean {
            found.push(format!("job {seed}: mean {name} {}, scanned {mean}", reported.mean));
        }
    }
    found
}

fn a_dense_scan_finds_nothing_worse_and_the_same_mean(effort: Effort) {
    let found: Vec<String> = seed_range(effort.pick(1, 5)).flat_map(disagreements).collect();
    assert!(found.is_empty(), "{found:#?}");
}
quick_and_gate!(a_dense_scan_finds_nothing_worse_and_the_same_mean);
