//! The speed of the event world: `cargo bench --bench speed`.
//!
//! 1. Each strategy on the job of `golden.toml`, beside a bare `BinaryHeap` loop that moves
//!    messages of the size of our frames over as many hops. A hop is one data frame, copies for
//!    standbys included. The time includes the judge's ledger. The aim is [`RATIO_MAX`].
//! 2. A minute, 100,000 tuples, 6 hosts, one crash, beside the same loop.
//! 3. The cost of an event with up to 1,002 nodes in one plan. The aim is [`GROWTH_MAX`] times the
//!    cost with 6 nodes.
//! 4. An hour with nothing but heartbeats, acknowledgements and checkpoints.
//! 5. The cost of a fork, by the age of the run.
//! 6. The parts of the time of one run of a campaign.
//! 7. The time of the judge by the number of take-overs. The aim is that each of many costs at most
//!    [`GROWTH_MAX`] times each of few.
//!
//! Programs run in turn in one process, and their fastest turns are compared: other load on the
//! computer can make a turn slower, but not faster.

mod figure;

use aftermath_core::Registry;
use aftermath_core::seed::Seed;
use aftermath_judge::ledger::Ledger;
use aftermath_judge::record::RunId;
use aftermath_scenario as scenario;
use aftermath_scenario::config::{Case, InputConfig, Pace, RunConfig, Scenario};
use aftermath_scenario::values::Span;
use aftermath_streams::judge::record::{Context, record};
use aftermath_streams::plan::RunPlan;
use aftermath_streams::world::EventWorld;
use aftermath_streams::world::machine::{Counters, Frame};
use aftermath_streams::world::run::{RunLog, run};
use aftermath_systems::protocol::{Cause, MILLISECOND, Nanos, SECOND};
use figure::print_figure;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hint::black_box;
use std::path::Path;
use std::rc::Rc;

/// Turns of each program; the fastest is taken.
const TURNS: usize = 25;
/// Most that a hop may cost, as a multiple of one through the bare heap.
const RATIO_MAX: f64 = 5.0;
/// Most that an event may cost among many nodes, as a multiple of its cost among 6.
const GROWTH_MAX: f64 = 2.0;
/// All figures are ratios of programs that take turns.
const MARGIN_PERCENT: u32 = 25;
/// The cases of golden that are measured: one for each strategy.
const CASES: [&str; 5] = [
    "amnesia",
    "passive, the secondary stores",
    "upstream, stateless",
    "active, the next operator fast",
    "checkpoint, full snapshots",
];

fn main() {
    let golden = golden();
    hops(&golden);
    minute(&golden);
    nodes(&golden);
    take_overs();
    idle_hour(&golden);
    forks(&golden);
    parts(&golden);
}

/// Seconds that something takes.
#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark measures")]
fn seconds(work: impl FnOnce()) -> f64 {
    let start = std::time::Instant::now();
    work();
    start.elapsed().as_secs_f64()
}

type Program<'a> = Box<dyn Fn() + 'a>;

/// Seconds of several programs in their fastest turns, measured turn by turn.
fn compare(programs: &[Program]) -> Vec<f64> {
    let mut fastest = vec![f64::INFINITY; programs.len()];
    for _ in 0..TURNS {
        for (program, fastest) in programs.iter().zip(&mut fastest) {
            *fastest = fastest.min(seconds(program));
        }
    }
    fastest
}

fn golden() -> Scenario {
    let path = Path::new("scenarios/golden.toml");
    scenario::load_file(path, &Registry::built_in()).expect("the scenario is right")
}

fn case<'a>(golden: &'a Scenario, name: &str) -> &'a Case {
    golden.cases.iter().find(|case| case.name == name).expect("golden has it")
}

fn plan(config: &RunConfig) -> Rc<RunPlan> {
    Rc::new(RunPlan::build(config, Seed(0), 0))
}

fn reference(config: &RunConfig) -> RunLog {
    run(&Rc::new(RunPlan::reference(config, Seed(0))), false)
}

/// A run and its ledger.
fn judged(plan: &Rc<RunPlan>, reference: &RunLog) {
    let log = run(plan, false);
    black_box(Ledger::new((&log).into(), &reference.deliveries).counts());
}

/// Data frames that machines have sent to each other.
fn hops_of(log: &RunLog) -> u64 {
    let data = [Cause::Tuple, Cause::Copy, Cause::Resend, Cause::Marker];
    let of_node =
        |traffic: &Counters| -> u64 { data.iter().map(|cause| traffic.messages(*cause)).sum() };
    log.nodes.iter().map(|node| of_node(&node.log.traffic)).sum()
}

/// Words of a message that are neither its order nor its hop.
const WORDS: usize = size_of::<Frame>() / 8 - 3;

/// A message in the bare heap, of the size of our frames.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Message {
    due: Nanos,
    count: u64,
    hop: u64,
    content: [u64; WORDS],
}

/// Moves messages through a heap, over three hops of a tick each: as few are under way at any time
/// as in the run. Returns how many hops that were.
fn bare(tuples: u64, spacing: Nanos) -> u64 {
    let mut heap = BinaryHeap::new();
    let mut sent = 0;
    let mut count = 0;
    let mut hops = 0;
    let mut send = |heap: &mut BinaryHeap<_>, due| {
        if sent < tuples {
            sent += 1;
            heap.push(Reverse(Message { due, count: sent, hop: 0, content: [sent; WORDS] }));
        }
    };
    send(&mut heap, spacing);
    while let Some(Reverse(mut message)) = heap.pop() {
        if message.hop == 0 {
            send(&mut heap, message.due + spacing);
        }
        message.content[0] += message.count;
        let mut message = black_box(message);
        hops += 1;
        message.hop += 1;
        if message.hop < 3 {
            count += 1;
            message.due += MILLISECOND;
            message.count = count;
            heap.push(Reverse(message));
        }
    }
    hops
}

fn hops(golden: &Scenario) {
    println!("hop: world and ledger beside a bare heap, messages of {} bytes", size_of::<Frame>());
    let configs = CASES.map(|name| case(golden, name).config.clone());
    for (case, ratio) in CASES.iter().zip(beside_bare(&configs)) {
        let strategy = case.split(',').next().unwrap_or(case);
        print_figure(&format!("hop / heap, {strategy}"), ratio, RATIO_MAX, MARGIN_PERCENT);
    }
}

/// Measures runs beside the bare heap, all of them turn by turn, and prints their times. Returns
/// the cost of a hop in each run, as a multiple of one through the heap.
fn beside_bare(configs: &[RunConfig]) -> Vec<f64> {
    let runs: Vec<_> = configs.iter().map(|config| (plan(config), reference(config))).collect();
    let worlds =
        runs.iter().map(|(plan, reference)| -> Program { Box::new(|| judged(plan, reference)) });
    let loops = runs.iter().zip(configs).map(|((plan, _), config)| -> Program {
        let spacing = config.pace.spacing().expect("the rate is even");
        Box::new(move || _ = black_box(bare(tuples_of(plan), spacing)))
    });
    // Each beside its own.
    let programs: Vec<Program> = worlds.zip(loops).flat_map(<[Program; 2]>::from).collect();
    let took = compare(&programs);
    let mut ratios = Vec::new();
    for ((config, (plan, _)), took) in configs.iter().zip(&runs).zip(took.chunks(2)) {
        let log = run(plan, false);
        let hops = hops_of(&log);
        let tuples = tuples_of(plan);
        let of_world = took[0] / hops as f64;
        let of_heap = took[1] / (3 * tuples) as f64;
        ratios.push(of_world / of_heap);
        println!(
            "  {:<20} {} hosts, {tuples} tuples, {hops} hops, {} events\n    \
             {:.1} ms, {:.0} ns a hop, bare {:.1} ns",
            config.label(),
            plan.systems.nodes.len(),
            log.handlers(),
            took[0] * 1e3,
            of_world * 1e9,
            of_heap * 1e9,
        );
    }
    ratios
}

fn tuples_of(plan: &RunPlan) -> u64 {
    plan.systems.workload.inputs.len() as u64
}

/// The case of golden under amnesia with other inputs.
fn chain(golden: &Scenario, tuples: u64, rate_per_s: u64) -> RunConfig {
    let mut config = case(golden, "amnesia").config.clone();
    config.input = InputConfig::Generated { tuples, keys: 1000, hot: Default::default() };
    config.pace = Pace::per_s(rate_per_s);
    config.service_ns.insert("map".into(), SECOND / (2 * rate_per_s.max(1)));
    config.protect = vec!["map".into(), "format".into()];
    config
}

fn minute(golden: &Scenario) {
    println!("60 simulated seconds, one crash");
    let ratios = beside_bare(&[chain(golden, 100_000, 1_667)]);
    print_figure("hop / heap, a minute", ratios[0], RATIO_MAX, MARGIN_PERCENT);
}

/// Seconds for an event with so many chains of 6 nodes in one plan.
fn nodes(golden: &Scenario) {
    const CHAINS: [u16; 3] = [1, 17, 167];
    println!("event: chains of 6 nodes side by side");
    let plans = CHAINS.map(|chains| {
        // The sources share the inputs. Each chain has the same rate, and each plan as many events.
        let mut config = chain(golden, 200_000, 1_000);
        config.pace = Pace::per_s(1_000 * u64::from(chains));
        config.faults.clear();
        config.cluster.timing.phases.heartbeat = None;
        for operator in ["source", "map", "format", "sink"] {
            config.parallelism.insert(operator.into(), chains);
        }
        plan(&config)
    });
    let events = [0, 1, 2].map(|index| run(&plans[index], false).handlers() as f64);
    let of = |index: usize| drop(black_box(EventWorld::new(&plans[index], false).finish()));
    let took = compare(&[0, 1, 2].map(|index| -> Program { Box::new(move || of(index)) }));
    let each = |index: usize| took[index] / events[index];
    for (index, plan) in plans.iter().enumerate() {
        let nodes = plan.systems.nodes.len();
        println!("  {nodes:>5} nodes, {} events: {:.0} ns each", events[index], each(index) * 1e9);
        if index > 0 {
            let name = format!("event, {} chains / 1 chain", CHAINS[index]);
            print_figure(&name, each(index) / each(0), GROWTH_MAX, MARGIN_PERCENT);
        }
    }
}

fn take_overs() {
    println!("the judge, by the number of take-overs");
    take_overs_of("passive-standby", "count", [20, 160], false);
    // After a fault that ends, the judge also checks that each pair is complete again.
    take_overs_of("passive-standby", "count", [10, 80], true);
    take_overs_of("active-standby", "count", [10, 80], true);
    take_overs_of("upstream-backup", "count", [10, 80], true);
    take_overs_of("checkpoint-rollback", "coordinator", [10, 80], true);
}

/// Replicas are deposed again and again, because `monitor` hears none of their heartbeats. That
/// lasts as long as the stream, or `ends` a second before it.
fn take_overs_of(strategy: &str, monitor: &str, tuples: [u64; 2], ends: bool) {
    let scenarios = tuples.map(|tuples| {
        let length = if ends { format!("for = \"{}s\"", tuples / 2 - 2) } else { String::new() };
        let text = format!(
            r#"
            strategies = ["{strategy}"]
            pipeline = {{ name = "keyed-count", protect = ["count"] }}
            input = {{ generated = {{ tuples = {tuples}, keys = 5 }}, rate_per_s = 2 }}
            timing = {{ heartbeat = "1ms", misses = 2, redirect = "1ms", interval = "100ms" }}
            [[fault]]
            heartbeat-loss = {{ between = ["count", "{monitor}"] }}
            at = "1s"
            {length}
            "#
        );
        scenario::parse(&text, "take-overs.toml", Path::new("."), &Registry::built_in())
            .expect("the scenario is right")
    });
    let logs = scenarios.each_ref().map(|scenario| {
        let config = &scenario.cases[0].config;
        (run(&plan(config), false), reference(config))
    });
    let counts = logs.each_ref().map(|(log, _)| {
        let marks = log.nodes.iter().flat_map(|node| &node.log.marks);
        marks.filter(|mark| mark.name == "took-over").count() as f64
    });
    let judge = |nth: usize| {
        let scenario = &scenarios[nth];
        let (log, reference) = &logs[nth];
        let context = Context { scenario, case: &scenario.cases[0], worlds: scenario.worlds };
        drop(black_box(record(&context, RunId { seed: 0, stratum: None }, log, reference)));
    };
    let took = compare(&[Box::new(|| judge(0)), Box::new(|| judge(1))]);
    let growth = took[1] / counts[1] / (took[0] / counts[0]);
    println!(
        "  {strategy:<20} {} take-overs: {:.2} ms, {}: {:.2} ms",
        counts[0],
        took[0] * 1e3,
        counts[1],
        took[1] * 1e3,
    );
    let fault = if ends { "" } else { ", endless" };
    print_figure(&format!("judge growth, {strategy}{fault}"), growth, GROWTH_MAX, MARGIN_PERCENT);
}

fn idle_hour(golden: &Scenario) {
    println!("an idle hour");
    for name in CASES {
        let mut config = case(golden, name).config.clone();
        config.faults.clear();
        config.input = InputConfig::Generated { tuples: 2, keys: 1, hot: Default::default() };
        config.cluster.timing.phases.tuple = Some(Span::ms(0));
        let mut plan = RunPlan::build(&config, Seed(0), 0);
        plan.systems.workload.inputs[1].scheduled = 3_600 * SECOND;
        plan.systems.workload.end_at = 3_600 * SECOND + MILLISECOND;
        let plan = Rc::new(plan);
        let events = run(&plan, false).handlers();
        let alone = || drop(black_box(EventWorld::new(&plan, false).finish()));
        let took = compare(&[Box::new(alone)]);
        println!("  {:<20} {events} events: {:.1} ms", config.label(), took[0] * 1e3);
    }
}

fn forks(golden: &Scenario) {
    println!("forking a run");
    for name in CASES {
        let config = &case(golden, name).config;
        let mut world = EventWorld::new(&plan(config), false);
        let ages = [1, 4, 9, 20].map(|age| {
            while world.now() < age * SECOND {
                assert_eq!(world.step(), None, "the run is longer");
            }
            let often = || (0..50).for_each(|_| drop(black_box(world.clone())));
            let took = compare(&[Box::new(often)]);
            format!("{:.1} us at {age} s", took[0] / 50.0 * 1e6)
        });
        println!("  {:<20} {}", config.label(), ages.join(", "));
    }
}

/// Prints the parts of the time of one run of a campaign.
fn parts(golden: &Scenario) {
    println!("a campaign's run, ms: plan, world, ledger, record");
    for name in CASES {
        let case = case(golden, name);
        let plan = plan(&case.config);
        let reference = reference(&case.config);
        let log = run(&plan, false);
        let context = Context { scenario: golden, case, worlds: golden.worlds };
        let id = RunId { seed: 0, stratum: Some(0) };
        let took = compare(&[
            Box::new(|| drop(black_box(RunPlan::build(&case.config, Seed(0), 0)))),
            Box::new(|| drop(black_box(EventWorld::new(&plan, false).finish()))),
            Box::new(|| drop(black_box(Ledger::new((&log).into(), &reference.deliveries)))),
            Box::new(|| drop(black_box(record(&context, id, &log, &reference)))),
        ]);
        let took: Vec<_> = took.iter().map(|seconds| format!("{:.2}", seconds * 1e3)).collect();
        println!("  {:<20} {}", case.config.label(), took.join(", "));
    }
}
