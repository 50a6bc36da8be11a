//! `[draw] all = true`: nothing that is registered is left out, what the scenario gives is kept,
//! and a drawn run can be pasted and shrunk. `AFTERMATH_SEEDS` is the number of seeds that are run.

use crate::support::effort::seeds;
use crate::support::{Scratch, aftermath, every_strategy, judge, parse, root};
use aftermath_core::Registry;
use aftermath_record::record::Status;
use aftermath_scenario::config::{Expect, RunConfig, Scenario};
use aftermath_scenario::{self as scenario, Heading};
use aftermath_streams::drawn::drawn_case;
use aftermath_systems::kinds::{OperatorKind, Role};
use aftermath_systems::operators::Map;
use aftermath_systems::options::{OptionDoc, OptionKind, Options};
use aftermath_systems::pipelines;
use aftermath_systems::strategies::{StrategyEntry, amnesia};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

const PATH: &str = "scenarios/drawn.toml";
const ALL: &str = "[draw]\nall = true\n";
const SWARM: &str = "[faults.swarm]\noverlap = true\nsources = true\n";
/// The pipeline `flights` needs a file, so it is drawn only where the scenario names one.
const CASES: &str = "[[case]]\nname = \"drawn\"\n[[case]]\nname = \"recorded\"\n\
                     set.input = { recorded = \"data/flights.csv\", take = 400 }\n";

const fn option(name: &'static str, kind: OptionKind, default: &'static str) -> OptionDoc {
    OptionDoc { name, kind, default, doc: "An option of a user." }
}

const OWN_OPTIONS: &[OptionDoc] = &[
    option("colour", OptionKind::Choice(&["red", "green", "blue"]), "red"),
    option("wait", OptionKind::Duration, "30s"),
    option("copies", OptionKind::Number(1, 9), "3"),
    option("share", OptionKind::Percent, "5%"),
];

/// The built-in entries, and a strategy and an operator of a user with each kind of option.
fn registry() -> Registry {
    let strategy = StrategyEntry { name: "own", options: OWN_OPTIONS, ..amnesia::ENTRY };
    let kind = OperatorKind::new("own-map", "a map", |_| Box::new(Map)).with_options(OWN_OPTIONS);
    Registry::built_in().with(strategy).with_operator(kind)
}

/// The configurations that the first seeds draw under each strategy.
static DRAWN: LazyLock<Vec<RunConfig>> = LazyLock::new(|| {
    let registry = registry();
    let names: Vec<_> = registry.iter().map(|entry| entry.name).collect();
    let text = format!("strategies = {names:?}\n{ALL}{CASES}");
    let scenario = scenario::parse(&text, PATH, &root().join("scenarios"), &registry);
    let scenario = scenario.unwrap_or_else(|errors| panic!("{errors}"));
    let cases = scenario.cases.iter().zip(0u64..).flat_map(|(case, number)| {
        let seeds = if case.name == "drawn" { 200 } else { 5 };
        (0..seeds).map(move |seed| drawn_case(case, 1_000 * number + seed).config.clone())
    });
    cases.collect()
});

/// The values that options take under `draw.all` if they, or some of their values, are newer than
/// it. Drawing the others would change the jobs that seeds have in stored results, so
/// `checkpoints/engines/swarm.toml` draws them.
const AS_RELEASED: &[(&str, &[&str])] = &[
    ("failover", &["full"]),
    ("overdue_checkpoint", &["skip"]),
    ("min_pause", &["0s"]),
    ("replacement", &["0s"]),
    ("slot_timeout", &[""]),
    ("changelog", &["no", "yes"]),
];

/// Asserts that each option takes two values, and a choice all of its values.
fn assert_drawn<'a>(owner: &str, docs: &[OptionDoc], drawn: impl Iterator<Item = &'a Options>) {
    let drawn: Vec<_> = drawn.collect();
    assert!(!drawn.is_empty(), "`{owner}` is never drawn");
    for doc in docs {
        let values: BTreeSet<_> = drawn.iter().map(|options| options.choice(doc.name)).collect();
        if let Some((_, released)) = AS_RELEASED.iter().find(|(name, _)| *name == doc.name) {
            assert_eq!(values, released.iter().copied().collect(), "`{}` of `{owner}`", doc.name);
            continue;
        }
        let least = if let OptionKind::Choice(words) = doc.kind { words.len() } else { 2 };
        assert!(values.len() >= least, "`{}` of `{owner}` only takes {values:?}", doc.name);
    }
}

#[test]
#[ignore = "gate"]
fn every_option_of_every_registered_strategy_is_drawn() {
    for entry in registry().iter() {
        let own = DRAWN.iter().filter(|config| config.strategy.name == entry.name);
        assert_drawn(entry.name, entry.options, own.map(|config| &config.strategy_options));
        let mixed = DRAWN.iter().flat_map(|config| config.mixture.values());
        assert!(mixed.into_iter().any(|mixed| mixed.strategy.name == entry.name), "{}", entry.name);
    }
}

#[test]
#[ignore = "gate"]
fn every_pipeline_and_kind_of_operator_is_drawn_with_its_options() {
    for pipeline in pipelines::ALL {
        let own = DRAWN.iter().filter(|config| config.pipeline == pipeline.name);
        assert_drawn(pipeline.name, pipeline.options, own.map(|config| &config.pipeline_options));
    }
    for kind in registry().operators().iter().filter(|kind| matches!(kind.role, Role::Task(_))) {
        let custom = DRAWN.iter().filter(|config| config.pipeline == pipelines::CUSTOM.name);
        let specs = custom.flat_map(|config| &config.graph.operators);
        let own = specs.filter(|spec| spec.kind.name == kind.name);
        assert_drawn(kind.name, kind.options, own.map(|spec| &spec.options));
    }
}

/// The scenario that gives this configuration and nothing else.
fn written(config: &RunConfig) -> String {
    let expect = &Expect::default();
    let directory = &root().join("scenarios");
    let heading = Heading { about: "", seeds: 0..1, expect, directory };
    scenario::write(&heading, &RunConfig { swarm: None, ..config.clone() })
}

#[test]
#[ignore = "gate"]
fn every_key_about_the_dataflow_and_its_machines_is_drawn() {
    let kept = [
        // The plan draws them from the seed.
        "timing.phases",
        // It is another spelling of `pipeline.service`.
        "pipeline.capacity_per_s",
        // Durations are drawn in ticks.
        "network.tick",
    ];
    let mut found = BTreeSet::new();
    // These keys are newer than `draw.all`, like those of `AS_RELEASED`.
    let drawn_elsewhere = [
        "source.dedup",
        "source.dedup_retention",
        "source.max_disorder",
        "source.restore_watermarks",
        "sink.flush",
        "sink.commit_time",
        "sink.lookup_time",
        "sink.retention",
    ];
    let text_of =
        |folder| crate::support::text_of(&format!("tests/strategies/{folder}/swarm.toml"));
    let swarm = text_of("disorder") + &text_of("ends");
    for key in drawn_elsewhere {
        assert!(swarm.contains(&format!("{key:?} = [")), "{key}");
    }
    for config in DRAWN.iter() {
        let mut section = String::new();
        for line in written(config).lines() {
            match line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
                Some(name) => section = name.to_string(),
                None => {
                    let key = line.split([' ', '.']).next().unwrap_or_default();
                    found.insert(format!("{section}.{key}"));
                }
            }
        }
    }
    let schema: Value = serde_json::from_str(&scenario::schema(&registry())).unwrap();
    for section in ["pipeline", "source", "protection", "sink", "network", "timing", "storage"] {
        let mut table = &schema["properties"][section];
        if let Some(path) = table["$ref"].as_str() {
            table = schema.pointer(&path[1..]).unwrap();
        }
        for key in table["properties"].as_object().unwrap().keys() {
            let path = format!("{section}.{key}");
            let is_left_out = kept.iter().chain(&drawn_elsewhere).any(|key| *key == path);
            assert_ne!(found.contains(&path), is_left_out, "{path}");
        }
    }
}

#[test]
#[ignore = "gate"]
fn delays_are_drawn_below_and_beyond_the_interval_and_the_timeout() {
    let mut found = BTreeSet::new();
    for config in DRAWN.iter() {
        let cluster = &config.cluster;
        let timing = &config.cluster.timing;
        let skews = cluster.network.latencies().into_values().map(|ns| ("skew", ns));
        let services = config.service_ns.values().map(|ns| ("service", *ns));
        for (delay, ns) in skews.chain(services).chain([("save", cluster.storage.latency.ns())]) {
            found.insert((delay, "interval", ns > timing.interval.ns()));
            found.insert((delay, "timeout", ns > timing.heartbeat.ns() * timing.misses));
        }
    }
    assert_eq!(found.len(), 3 * 2 * 2, "{found:?}");
}

#[test]
fn what_the_file_or_the_case_sets_or_draws_is_kept() {
    let scenario = parse(
        "strategies = [\"checkpoint-rollback\"]\nstrategy.barriers = \"unaligned\"\n\
         pipeline = { name = \"keyed-count\", parallelism = {} }\ntiming.interval = \"2s\"\n\
         input.rate_per_s = 10\n[draw]\nall = true\n\"timing.misses\" = [7, 8]\n\
         [[case]]\nname = \"drawn\"\nset = { \"storage.latency\" = \"7ms\" }\n\
         [[case]]\nname = \"listed\"\ndraw.all = false\n\
         set = { \"input.generated\" = { tuples = 9, keys = 2 } }\n",
        PATH,
    );
    let [drawn, listed] = &scenario.cases[..] else { panic!("two cases are expected") };
    let mut heartbeats = BTreeSet::new();
    for seed in 0..40 {
        let config = &drawn_case(drawn, seed).config;
        let timing = &config.cluster.timing;
        assert_eq!(config.pipeline, "keyed-count");
        assert!(config.parallelism.is_empty());
        assert_eq!(config.strategy_options.choice("barriers"), "unaligned");
        assert_eq!(config.cluster.storage.latency.ns(), 7_000_000);
        assert_eq!(timing.interval.ns(), 2_000_000_000);
        assert!([7, 8].contains(&timing.misses));
        heartbeats.insert(timing.heartbeat.ns() / 1_000_000);
        assert_eq!(drawn_case(listed, seed).config.cluster.timing.heartbeat.ns(), 100_000_000);
    }
    assert_eq!(heartbeats, BTreeSet::from([500, 1_000]), "they follow the given interval");
    let setting = scenario::case_setting(drawn, scenario.folder());
    assert_eq!(setting["timing"], ["misses = 7", "interval = \"2s\""]);
    assert_eq!(setting["draw"][0], "all = true");
}

#[test]
fn the_printed_settings_pasted_over_the_draws_give_the_same_configuration() {
    let file = "[draw]\nall = true\npipeline = [{ name = \"chain\" }, { name = \"join\" }]\n";
    let in_case = "[[case]]\nname = \"one\"\nset = { sink = { reads = \"every-write\" } }\n";
    for (draw, case) in [(ALL, ""), (file, ""), (ALL, in_case), (file, in_case)] {
        for strategy in ["passive-standby", "checkpoint-rollback"] {
            let top = format!("strategies = [\"{strategy}\"]\n");
            let scenario = parse(&format!("{top}{draw}{case}"), PATH);
            for seed in 0..8 {
                let drawn = drawn_case(&scenario.cases[0], seed);
                let tables = drawn.drawn.as_deref().expect("settings are drawn");
                assert!(tables.len() < 2_000, "every record has them: {tables}");
                let of_case = tables.find("[case.draw]").unwrap_or(tables.len());
                let (of_file, of_case) = tables.split_at(of_case);
                let of_file = if of_file.is_empty() { draw } else { of_file };
                let pasted = parse(&format!("{top}{of_file}{case}{of_case}"), PATH);
                let again = drawn_case(&pasted.cases[0], seed + 1);
                assert_eq!(written(&drawn.config), written(&again.config), "{tables}");
            }
        }
    }
}

#[test]
fn a_wrong_use_is_an_error_with_its_place() {
    let scratch = Scratch::new("draw-all");
    let input = "[input]\ngenerated = { tuples = 9, keys = 2 }\nrate_per_s = 10\n";
    for (text, error) in [
        ("[draw]\nall = \"yes\"\n".to_string(), "`all` must be true or false"),
        (
            format!("{ALL}[pipeline]\nprotect = [\"count\"]\n"),
            "`pipeline.protect` needs a dataflow",
        ),
        (format!("{ALL}[service]\nname = \"queue\"\n{input}"), "and this is a service"),
        (format!("{ALL}[engine]\nname = \"simulated\"\n{input}"), "[draw]"),
        (format!("{ALL}[[nodes]]\nstart = \"true\"\n"), "[draw]"),
        (format!("{ALL}[timing]\ninterval = 5\n"), "timing.interval"),
        (format!("{ALL}[input]\nrate_per_s = 0\n"), "input.rate_per_s"),
        (format!("pipeline = 3\n{ALL}"), "`pipeline` must be a table"),
    ] {
        let path = scratch.write("wrong.toml", text);
        aftermath(&["run", &path]).exits(2).complains(error).complains("wrong.toml:");
    }
}

/// The statuses of the runs of the first seeds, with the strategy and seed of each.
fn statuses(scenario: &Scenario, seeds: u64) -> BTreeMap<Status, Vec<(&str, u64)>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (case, number) in scenario.cases.iter().zip(0..) {
        for seed in number * seeds..(number + 1) * seeds {
            let status = judge(scenario, &drawn_case(case, seed), seed).status;
            all.entry(status).or_default().push((case.strategy.as_str(), seed));
        }
    }
    all
}

#[test]
fn no_strategy_is_broken_and_most_runs_are_held() {
    let scenario = parse(&format!("{}{ALL}{SWARM}", every_strategy()), PATH);
    let all = statuses(&scenario, seeds(12));
    assert_eq!(all.get(&Status::Broken), None);
    let runs: usize = all.values().map(Vec::len).sum();
    assert!(3 * all[&Status::Held].len() > 2 * runs, "{all:?}");
}

#[test]
fn a_bug_behind_an_option_is_found_replayed_and_shrunk() {
    let top = "strategies = [\"checkpoint-rollback\"]\nplant = \"open-transaction-kept\"\n";
    let text = format!("{top}{ALL}{SWARM}");
    let scenario = parse(&text, PATH);
    let is_broken = |seed: &u64| {
        judge(&scenario, &drawn_case(&scenario.cases[0], *seed), *seed).status == Status::Broken
    };
    let seed = (0..200).find(is_broken).expect("a seed finds the bug").to_string();
    let scratch = Scratch::new("draw-all");
    let path = scratch.write("drawn.toml", text);
    let small = scratch.at("small.toml");
    let replayed = aftermath(&["replay", &path, "--seed", &seed]).exits(1).stdout;
    assert!(replayed.contains("\"sink.kind\" = [\"transactional\"]"), "{replayed}");
    aftermath(&["shrink", &path, "--seed", &seed, "--budget", "40", "--out", &small]).exits(0);
    aftermath(&["run", &small, "--out", &scratch.at("out")]).exits(1);
}

/// The first draws of these seeds have a filter that passes nothing, or a join without a match.
#[test]
fn settings_under_which_a_sink_gets_no_output_are_drawn_again() {
    let scenario = crate::support::load("scenarios/explore.toml");
    for seed in [26, 29, 78, 170] {
        let reference =
            crate::support::reference_of(&drawn_case(&scenario.cases[0], seed).config, seed, false);
        assert!(!reference.deliveries.is_empty(), "seed {seed}");
        assert_eq!(aftermath_streams::judge::metrics::idle::silent_sink(&reference), None);
    }
}

/// In the first draws of these seeds, a backlog makes transactions time out: in the reference run,
/// or long after a fault.
#[test]
fn a_transaction_timeout_that_a_backlog_outlasts_is_drawn_again() {
    let scenario = crate::support::load("scenarios/explore.toml");
    let case = crate::support::case(&scenario, "base", "checkpoint-rollback");
    for seed in [31167, 2259] {
        let draws = case.draws.as_ref().expect("it draws");
        let first = draws.of_seed(seed, &|_| true).0;
        assert_ne!(first.cluster.sink.transaction_timeout.ns(), 0, "seed {seed}");
        let record = judge(&scenario, &drawn_case(case, seed), seed);
        assert!(!record.unproven.is_some_and(|why| why.may_hide_a_violation()), "seed {seed}");
        assert_ne!(record.status, Status::Broken, "seed {seed}");
    }
}
