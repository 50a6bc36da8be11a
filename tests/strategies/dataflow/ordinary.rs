//! Generated jobs as users write them, with one fault and with or without disorder. Each is accepted,
//! none breaks, nine in ten get a verdict, and the two worlds agree.
//!
//! `AFTERMATH_SEEDS` is the number of jobs, and `AFTERMATH_FIRST_SEED` the first of them.

use crate::support::effort::seed_range;
use crate::support::{judge_logs, parse, plan, reference_of};
use aftermath_core::seed::{Draw, Seed};
use aftermath_record::record::{Claimed, Record, Status};
use aftermath_scenario::config::Worlds;
use aftermath_streams::world::{HOSTS_MAX, agreement};
use std::collections::BTreeMap;
use std::fmt::Write;

fn pick<T: Copy>(draw: &mut Draw, values: &[T]) -> T {
    values[draw.below(values.len() as u64) as usize]
}

const OPERATORS: [&str; 12] = [
    "kind = 'map'",
    "kind = 'filter', keep = 'odd-values'",
    "kind = 'filter', keep = 'even-keys'",
    "kind = 'rekey', keys = 5",
    "kind = 'count'",
    "kind = 'sum'",
    "kind = 'tumbling-window', window = '200ms'",
    "kind = 'tumbling-window', window = '500ms', result = 'count'",
    "kind = 'hopping-window', size = '400ms', hop = '200ms'",
    "kind = 'session-window', gap = '80ms'",
    "kind = 'timeout-window', window = '200ms'",
    "kind = 'join', window = '100ms'",
];

/// A chain of one to four operators, into which each join brings a further source. Returns its keys
/// and the names of the operators.
fn pipeline(draw: &mut Draw) -> (String, Vec<String>) {
    let mut text = format!(
        "pipeline.operators.events = {{ kind = 'source' }}\npipeline.parallelism.events = {}\n",
        1 + draw.below(2)
    );
    let mut names: Vec<String> = Vec::new();
    for number in 0..=draw.below(4) {
        let name = format!("o{number}");
        let keys = pick(draw, &OPERATORS);
        let mut from = vec![names.last().map_or("events", String::as_str).to_owned()];
        if keys.contains("join") {
            from.push(format!("s{number}"));
            writeln!(text, "pipeline.operators.s{number} = {{ kind = 'source' }}").unwrap();
        }
        writeln!(text, "pipeline.operators.{name} = {{ {keys}, from = {from:?} }}").unwrap();
        writeln!(text, "pipeline.parallelism.{name} = {}", 1 + draw.below(2)).unwrap();
        writeln!(text, "pipeline.capacity_per_s.{name} = 5000").unwrap();
        names.push(name);
    }
    let last = names.last().expect("there is an operator");
    writeln!(text, "pipeline.operators.out = {{ kind = 'sink', from = '{last}' }}").unwrap();
    (text, names)
}

/// One job under the five usual strategies, or under the two that can commit.
fn scenario(seed: u64) -> String {
    let draw = &mut Seed(seed).stream("ordinary job");
    let (pipeline, mut machines) = pipeline(draw);
    machines.extend(machines.clone().into_iter().chain(["events".into(), "out".into()]));
    let node = &machines[draw.below(machines.len() as u64) as usize];
    let kind = pick(draw, &["machine-loss", "process-crash", "pause"]);
    let mut faults = format!(
        "{{ {kind} = {{ node = '{node}' }}, at = {{ between = ['1s', '2s'] }}, for = '500ms' }}"
    );
    let mut source = "watermark_every = '50ms'".to_owned();
    if draw.below(2) == 0 {
        write!(source, ", dedup = 'id', max_disorder = '{}ms'", pick(draw, &[20, 100])).unwrap();
        faults += ", { redelivery = { from = 'events', to = 'o0', probability = '5%', \
                   within = '80ms', first_fails = '100%' }, at = '500ms', for = '2s' }";
    }
    let sink =
        pick(draw, &["reads = 'every-write'", "reads = 'idempotent'", "kind = 'transactional'"]);
    let others =
        if sink.contains("kind") { "" } else { ", 'amnesia', 'active-standby', 'upstream-backup'" };
    format!(
        "seeds = '{seed}..{}'\nstrategies = ['checkpoint-rollback', 'passive-standby'{others}]\n\
         input = {{ generated = {{ tuples = 1200, keys = 20 }}, rate_per_s = 200 }}\n\
         timing.interval = '300ms'\nstorage.latency = '10ms'\nsource = {{ {source} }}\n\
         sink = {{ {sink} }}\nfault = [{faults}]\n{pipeline}",
        seed + 1
    )
}

/// Why a run has no verdict, although its fault had an effect.
fn open_question(record: &Record) -> Option<String> {
    let why = match (&record.claimed, record.status) {
        (Claimed::NotCovered(why), Status::NotCovered) => why,
        (_, Status::Inconclusive) => &record.reasons[0],
        _ => return None,
    };
    (!why.starts_with("no fault had an effect")).then(|| why.chars().take(70).collect())
}

#[test]
#[ignore = "gate"]
fn ordinary_jobs_with_one_fault_get_a_verdict() {
    let mut runs = 0;
    let mut open: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    let mut failures = String::new();
    for seed in seed_range(250) {
        let text = scenario(seed);
        let scenario = parse(&text, "ordinary.toml");
        for (turn, case) in scenario.cases.iter().enumerate() {
            let plan = plan(&case.config, seed, 0);
            // Turmoil is slow, so it gets one run of every tenth job.
            let is_compared = plan.systems.nodes.len() <= HOSTS_MAX
                && seed % 10 == 0
                && turn == (seed / 10) as usize % scenario.cases.len();
            let worlds = if is_compared { Worlds::Both } else { Worlds::Events };
            let (run, difference) = agreement::run(worlds, &plan, false);
            let reference = reference_of(&case.config, seed, false);
            let record = judge_logs(&scenario, case, seed, &run, &reference);
            if record.status == Status::Broken || difference.is_some() {
                let (strategy, reasons) = (&case.strategy, &record.reasons);
                writeln!(failures, "{strategy}: {reasons:?} {difference:?}\n{text}").unwrap();
            }
            runs += 1;
            if let Some(why) = open_question(&record) {
                open.entry(format!("{}: {why}", case.strategy)).or_default().push(seed);
            }
        }
    }
    let count: usize = open.values().map(Vec::len).sum();
    let reasons = open.iter().map(|(why, seeds)| format!("\n{why}: seeds {seeds:?}"));
    println!("{count} of {runs} runs have no verdict{}", String::from_iter(reasons));
    assert!(failures.is_empty(), "{failures}");
    // docs/results-accuracy.md has the jobs that these are.
    assert!(count * 100 <= runs * 11, "{count} of {runs} runs have no verdict");
}
