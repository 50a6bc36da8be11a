//! Random dataflows under drawn faults, with and without back-pressure: no strategy is broken or
//! deadlocked, and both worlds agree on the plans that turmoil can carry.
//!
//! `AFTERMATH_SEEDS` is the number of graphs, and `AFTERMATH_FIRST_SEED` the first of them.

use super::{PATH, SETTINGS};
use crate::support::effort::seed_range;
use crate::support::{judge_logs, parse, plan, reference_of};
use aftermath_core::Registry;
use aftermath_core::seed::{Draw, Seed};
use aftermath_record::record::Status;
use aftermath_scenario as scenario;
use aftermath_scenario::config::Worlds;
use aftermath_streams::world::{Ended, HOSTS_MAX, agreement};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

fn pick<T: Clone>(draw: &mut Draw, values: &[T]) -> T {
    values[draw.below(values.len() as u64) as usize].clone()
}

/// Kinds, each with its number of inputs.
const KINDS: [(&str, usize); 13] = [
    ("map", 1),
    ("map", 2),
    ("filter", 1),
    ("count", 1),
    ("sum", 1),
    ("sliding-window", 1),
    ("tumbling-window", 1),
    ("timeout-window", 1),
    ("union", 1),
    ("union", 2),
    ("union", 3),
    ("join", 2),
    ("join", 2),
];

/// The pipeline of one to three sources, two to six operators and their sinks. It may be invalid.
fn pipeline(draw: &mut Draw) -> String {
    let mut names: Vec<String> = (0..=draw.below(3)).map(|number| format!("s{number}")).collect();
    let mut unread = names.clone();
    let mut text = "[pipeline]\n".to_string();
    for source in &names {
        writeln!(text, "operators.{source} = {{ kind = \"source\" }}").unwrap();
    }
    let mut tapped = Vec::new();
    for name in (0..2 + draw.below(5)).map(|number| format!("o{number}")) {
        let (kind, inputs) = pick(draw, &KINDS);
        let mut from: Vec<String> = Vec::new();
        for _ in 0..inputs.min(names.len()) {
            let pool = if unread.is_empty() || draw.below(4) == 0 { &names } else { &unread };
            let free: Vec<_> = pool.iter().filter(|name| !from.contains(name)).cloned().collect();
            from.push(pick(draw, &free));
            unread.retain(|name| !from.contains(name));
        }
        let mut keys = format!("kind = \"{kind}\", from = {from:?}");
        if kind == "filter" {
            let keep = pick(draw, &["small-values", "even-keys", "odd-values"]);
            write!(keys, ", keep = \"{keep}\"").unwrap();
        } else if kind == "join" || kind.ends_with("window") {
            write!(keys, ", window = \"{}ms\"", pick(draw, &[5, 10, 20])).unwrap();
        }
        if draw.below(5) < 2 {
            let words = ["key", "key", "broadcast", "forward"];
            let words: Vec<_> = from.iter().map(|_| pick(draw, &words)).collect();
            write!(keys, ", partition = {words:?}").unwrap();
            writeln!(text, "parallelism.{name} = {}", 2 + draw.below(2)).unwrap();
        }
        writeln!(text, "service.{name} = \"{}us\"", pick(draw, &[0, 50, 100])).unwrap();
        writeln!(text, "operators.{name} = {{ {keys} }}").unwrap();
        tapped.extend((draw.below(8) == 0).then(|| name.clone()));
        unread.push(name.clone());
        names.push(name);
    }
    let some = names.iter().filter(|name| name.starts_with('o') && draw.below(2) == 0);
    let protected: Vec<_> = some.collect();
    if !protected.is_empty() && draw.below(4) == 0 {
        writeln!(text, "protect = {protected:?}").unwrap();
    }
    for (number, from) in unread.iter().chain(&tapped).enumerate() {
        writeln!(text, "operators.k{number} = {{ kind = \"sink\", from = \"{from}\" }}").unwrap();
    }
    text
}

/// A valid scenario of a random dataflow under every strategy, in two cases: without and with
/// back-pressure.
fn random_scenario(seed: u64) -> String {
    let draw = &mut Seed(seed).stream("dataflow");
    let registry = Registry::built_in();
    let strategies: Vec<_> = registry.iter().map(|entry| entry.name).collect();
    let settings = format!(
        "strategies = {strategies:?}\nseeds = \"{seed}..{}\"\nnetwork.jitter = \"{}us\"\n\
         protection.dedup = {:?}\nsink.reads = {:?}\nstrategy.barriers = {:?}\n\
         faults.swarm = {{ most = 3, overlap = {}, sources = {} }}\n\
         [[case]]\nmatrix.network.credits = [0, {}]\n{SETTINGS}",
        seed + 1,
        pick(draw, &[0, 200]),
        pick(draw, &["receiver", "receiver", "handshake", "off"]),
        pick(draw, &["idempotent", "every-write"]),
        pick(draw, &["aligned", "unaligned"]),
        pick(draw, &[false, true]),
        pick(draw, &[false, true]),
        pick(draw, &[4, 8, 32]),
    );
    let mut last_error = String::new();
    for _ in 0..200 {
        let pipeline = pipeline(draw);
        let one_case = format!("strategies = [\"amnesia\"]\n{SETTINGS}{pipeline}");
        match scenario::parse(&one_case, PATH, Path::new(""), &registry) {
            Ok(_) => return format!("{settings}{pipeline}"),
            Err(errors) => last_error = errors.to_string(),
        }
    }
    panic!("no valid dataflow for seed {seed}:\n{last_error}");
}

#[test]
#[ignore = "gate"]
fn no_strategy_is_broken_on_random_dataflows_and_the_worlds_agree() {
    let mut statuses: BTreeMap<Status, u64> = BTreeMap::new();
    let mut failures = String::new();
    let mut compared = 0;
    // These were false alarms: an index that changed the jitter of another branch, a union that
    // starts after the end, and a filter behind wrong values.
    for seed in seed_range(12).chain([93, 237, 255, 377]) {
        let text = random_scenario(seed);
        let scenario = parse(&text, PATH);
        let mut found = String::new();
        for (turn, case) in scenario.cases.iter().enumerate() {
            let plan = plan(&case.config, seed, 0);
            // Turmoil is slow, so the cases take turns on it.
            let is_compared = plan.systems.nodes.len() <= HOSTS_MAX
                && turn == seed as usize % scenario.cases.len();
            let worlds = if is_compared { Worlds::Both } else { Worlds::Events };
            let (run, difference) = agreement::run(worlds, &plan, false);
            let record =
                judge_logs(&scenario, case, seed, &run, &reference_of(&case.config, seed, false));
            if record.status == Status::Broken
                || run.ended != Ended::Drained
                || difference.is_some()
            {
                let name = &case.name;
                let strategy = &case.strategy;
                let ended = run.ended;
                let reasons = record.reasons;
                writeln!(found, "{name}, {strategy}: {ended:?} {reasons:?} {difference:?}")
                    .unwrap();
            }
            *statuses.entry(record.status).or_default() += 1;
            compared += u64::from(is_compared);
        }
        if !found.is_empty() {
            writeln!(failures, "seed {seed}:\n{found}{text}").unwrap();
        }
    }
    println!("{statuses:?}; {compared} runs in both worlds");
    assert!(failures.is_empty(), "{failures}");
    let held = statuses.get(&Status::Held).copied().unwrap_or(0);
    assert!(2 * held > statuses.values().sum(), "most runs must test something: {statuses:?}");
}
