//! Every strategy with every fault, for several seeds.

use super::agreed;
use crate::support::effort::{Effort, quick_and_gate};
use crate::support::effort::{first_seed, seeds};
use crate::support::{SMALL, every_strategy, load, parse, plan};
use aftermath_core::Registry;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::strata;
use aftermath_scenario::config::{Case, FaultAt, InputConfig};
use aftermath_scenario::values::Time;
use aftermath_streams::plan::RunPlan;
use aftermath_streams::world::Ended;
use std::rc::Rc;

/// Faults: a name, and their TOML.
const FAULTS: [(&str, &str); 19] = [
    ("nothing", ""),
    (
        "process crash",
        "[[fault]]\nprocess-crash = { node = \"count\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "machine loss",
        "[[fault]]\nmachine-loss = { node = \"count\", wire = \"die\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"40ms\"\n",
    ),
    (
        "restart in place",
        "[[fault]]\nprocess-crash = { node = \"count\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"10ms\"\n",
    ),
    (
        "restart within a tick",
        "[[fault]]\nprocess-crash = { node = \"count\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"1ns\"\n",
    ),
    (
        "restart on a spare",
        "[[fault]]\nmachine-loss = { node = \"count\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\n",
    ),
    (
        "one after the other",
        "[[fault]]\nmachine-loss = { node = \"count/0/0\" }\n\
         at = { between = [\"60ms\", \"120ms\"] }\nfor = \"40ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count/0/1\" }\n\
         at = { after = \"90ms\" }\nfor = \"20ms\"\n",
    ),
    (
        "long pause",
        "[[fault]]\npause = { node = \"count\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "slow node",
        "[[fault]]\nslow-node = { node = \"count\", times = 3 }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "partition of a pair",
        "[[fault]]\npartition = { between = [\"count/0/0\", \"count/0/1\"] }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "slow link",
        "[[fault]]\nslow-link = { from = \"source\", to = \"count\", by = \"7.3ms\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "message loss",
        "[[fault]]\nmessage-loss = { between = [\"count\", \"format\"], probability = \"20%\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "heartbeat loss",
        "[[fault]]\nheartbeat-loss = { between = [\"count\", \"count\"], probability = \"60%\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"90ms\"\n",
    ),
    (
        "jitter of a link",
        "[[fault]]\nslow-link = { between = [\"source\", \"count\"], by = \"0ms\", jitter = \"6ms\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "connection reset",
        "[[fault]]\nconnection-reset = { between = [\"count\", \"count\"] }\n\
         at = { between = [\"60ms\", \"200ms\"] }\n",
    ),
    (
        "connection reset of an edge",
        "[[fault]]\nconnection-reset = { between = [\"source\", \"count\"] }\n\
         at = { between = [\"60ms\", \"200ms\"] }\n",
    ),
    (
        "duplicate",
        "[[fault]]\nduplicate = { between = [\"source\", \"count\"], probability = \"30%\", after = \"1700us\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "reorder",
        "[[fault]]\nreorder = { between = [\"source\", \"count\"], probability = \"30%\", by = \"5.3ms\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "redelivery, and a crash",
        "[[fault]]\nredelivery = { between = [\"source\", \"count\"], probability = \"40%\" }\n\
         at = \"60ms\"\nfor = \"150ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"10ms\"\n",
    ),
];

/// Faults of the coordinator, for strategies that have one.
const COORDINATOR_FAULTS: [(&str, &str); 2] = [
    (
        "crash of the coordinator",
        "[[fault]]\nprocess-crash = { node = \"coordinator\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"70ms\"\n",
    ),
    (
        "loss of the coordinator, then of a task",
        "[[fault]]\nmachine-loss = { node = \"coordinator\", wire = \"die\" }\n\
         at = { between = [\"60ms\", \"200ms\"] }\nfor = \"40ms\"\n\
         [[fault]]\nprocess-crash = { node = \"count\" }\n\
         at = { after = \"20ms\" }\nfor = \"30ms\"\n",
    ),
];

/// Networks: a name, and sections of a scenario that follow [`SMALL`].
const NETWORKS: [(&str, &str); 4] = [
    ("links of a tick", ""),
    ("links longer than an outage", "[network]\nlatency = \"20ms\"\n"),
    (
        "two instances, jitter",
        "[network]\nlatency = \"1300us\"\njitter = \"3ms\"\n\
         edges = { \"source -> count\" = { latency = \"5.3ms\", jitter = \"9ms\" } }\n",
    ),
    (
        "a tick of 5 ms, slow links",
        "[network]\ntick = \"5ms\"\nlatency = \"7.000001ms\"\nbandwidth_bytes_per_s = 400_000\n",
    ),
];

/// Runs all seeds of a case in both worlds, with and without its faults.
fn check(case: &Case, seeds: u64) {
    for seed in first_seed()..first_seed() + seeds {
        let context = || format!("{}, {}, seed {seed}", case.name, case.config.label());
        let reference = Rc::new(RunPlan::reference(&case.config, Seed(seed)));
        for plan in [reference, plan(&case.config, seed, 0)] {
            let log = agreed(&plan).unwrap_or_else(|told| panic!("{}:\n{told}", context()));
            assert_eq!(log.ended, Ended::Drained, "{}", context());
            assert_eq!(log.hits().len(), plan.faults.len(), "{}", context());
        }
    }
}

/// Every strategy with every fault, on the network of that name.
fn every_fault_on(name: &str, seeds: u64) {
    let network = NETWORKS.iter().find(|(found, _)| *found == name).expect("a network's name").1;
    let every = every_strategy();
    let all_strategies = FAULTS.map(|fault| (fault, &*every));
    let coordinated = "strategies = [\"checkpoint-rollback\"]\n";
    let coordinators = COORDINATOR_FAULTS.map(|fault| (fault, coordinated));
    for ((fault, faults), strategies) in all_strategies.into_iter().chain(coordinators) {
        let mut text = format!("{strategies}{SMALL}");
        if name.starts_with("two instances") {
            text = text.replace("[input]", "parallelism = { count = 2 }\n\n[input]");
        }
        let scenario = parse(&format!("{text}{network}{faults}"), "scenarios/agreement.toml");
        let all = Registry::built_in().iter().count();
        assert_eq!(scenario.cases.len(), if strategies == every { all } else { 1 });
        for case in &scenario.cases {
            let mut case = case.clone();
            case.name = format!("{name}, {fault}");
            check(&case, seeds);
        }
    }
}

/// Options that change where state is saved and which messages replicas exchange.
fn the_worlds_agree_with_other_options(effort: Effort) {
    let fault = FAULTS[2].1;
    for (strategy, options) in [
        ("passive-standby", "store_at = \"primary\""),
        ("passive-standby", "ship_output_log = \"resend\""),
        ("upstream-backup", "retention = \"bounded\""),
        ("checkpoint-rollback", "snapshots = \"incremental\""),
    ] {
        for dedup in ["receiver", "off", "handshake"] {
            let text = format!(
                "strategies = [\"{strategy}\"]\n{SMALL}[strategy]\n{options}\n\
                 [protection]\ndedup = \"{dedup}\"\n{fault}"
            );
            check(&parse(&text, "scenarios/agreement.toml").cases[0], effort.seeds(1, 10));
        }
    }
}
quick_and_gate!(the_worlds_agree_with_other_options);

/// The event world skips the many ticks without an event. Both worlds must still give up the run at
/// the same tick, here 1.5 ms after all faults have ended.
#[test]
fn both_worlds_give_up_a_stuck_run_at_the_same_tick() {
    let slow = SMALL.replace("500us", "80ms").replace("rate_per_s = 1000", "rate_per_s = 20");
    let quiet = slow.replace("tuples = 300", "tuples = 30").replace("\"10ms\"", "\"90ms\"");
    let text = format!("drain_within = \"1500us\"\n{quiet}{}", FAULTS[2].1);
    for case in &parse(&text, "scenarios/stuck.toml").cases {
        let label = case.config.label();
        let log =
            agreed(&plan(&case.config, 0, 0)).unwrap_or_else(|told| panic!("{label}\n{told}"));
        assert_eq!(log.ended, Ended::Stuck, "{label}");
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_worlds_agree_on_links_of_a_tick() {
        every_fault_on("links of a tick", seeds(10));
    }

    #[test]
    #[ignore = "wide"]
    fn the_worlds_agree_on_links_longer_than_an_outage() {
        every_fault_on("links longer than an outage", seeds(10));
    }

    #[test]
    #[ignore = "wide"]
    fn the_worlds_agree_with_two_instances_and_jitter() {
        every_fault_on("two instances, jitter", seeds(10));
    }

    #[test]
    #[ignore = "wide"]
    fn the_worlds_agree_with_a_tick_of_5_ms_and_slow_links() {
        every_fault_on("a tick of 5 ms, slow links", seeds(10));
    }

    /// Runs on turmoil are the same to the nanosecond, so the closed formulas hold there too. These are
    /// the basic cases of the golden scenario, on a shorter stream.
    #[test]
    #[ignore = "wide"]
    fn the_worlds_agree_on_golden_cases_at_five_phases() {
        let golden = load("scenarios/golden.toml");
        let base = golden.cases.iter().filter(|case| {
            let config = &case.config;
            config.faults.len() == 1 && config.service_ns.values().any(|ns| ns % 1_000 != 0)
        });
        let mut rows = 0;
        for case in base {
            let mut case = case.clone();
            let InputConfig::Generated { tuples, .. } = &mut case.config.input else {
                panic!("golden rows are generated");
            };
            *tuples = 3_000;
            let start = Time(1_000_000_000);
            let span = Time(1_000_000_000);
            case.config.faults[0].at = FaultAt::Strata { strata: 5, start, span };
            assert_eq!(strata(&case.config.faults), Some(5));
            for stratum in 0..5 {
                let told = agreed(&plan(&case.config, 0, stratum)).err();
                assert_eq!(told, None, "{}, stratum {stratum}", case.name);
            }
            rows += 1;
        }
        assert!(rows >= 5, "{rows} rows");
    }
}
