use super::*;
use crate::config::{Bound, FaultAt, InputConfig, Observed, Quantity, Worlds};
use crate::sections::{DuplicateCost, Protection};
use crate::values::{Span, Time};
use aftermath_record::record::Status;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::Dedup;
use aftermath_systems::planted_bugs::Bug;
use aftermath_systems::protocol::{MILLISECOND, SECOND};
use std::collections::BTreeMap;

/// Every key, on a pipeline of generated tuples.
pub const FULL: &str = include_str!("full.toml");

#[test]
fn what_is_not_said_has_its_default() {
    let scenario = good(read(MINIMAL));
    assert_eq!((scenario.name.as_str(), scenario.path.as_str()), ("test", "test.toml"));
    assert_eq!(scenario.seeds, 0..1);
    let names: Vec<_> =
        scenario.cases.iter().map(|c| (c.name.as_str(), c.config.strategy.name)).collect();
    let all: Vec<_> = Registry::built_in().defaults().map(|e| ("base", e.name)).collect();
    assert_eq!(names, all);
    let config = &scenario.cases[0].config;
    assert_eq!(config.pipeline, "keyed-count");
    assert_eq!(config.protect, ["count", "format"]);
    assert!(config.parallelism.is_empty() && config.service_ns.is_empty());
    assert!(matches!(config.input, InputConfig::Generated { tuples: 1000, keys: 10, .. }));
    assert_eq!(config.cluster.protection, Protection::default());
    assert_eq!(
        (config.cluster.network.tick.ns(), config.cluster.network.latency.ns()),
        (MILLISECOND, MILLISECOND)
    );
    assert_eq!(config.cluster.timing.heartbeat.ns(), 100 * MILLISECOND);
    assert_eq!(
        (config.cluster.timing.misses, config.cluster.timing.redirect.ns()),
        (3, 50 * MILLISECOND)
    );
    assert_eq!(
        (config.cluster.timing.interval.ns(), config.cluster.timing.phases.ack.map(Span::ns)),
        (SECOND, None)
    );
    assert_eq!(config.cluster.storage.latency.ns(), 100 * MILLISECOND);
    assert_eq!(
        (config.cluster.sizes.tuple, config.cluster.sizes.ack, config.cluster.sizes.entry),
        (100, 32, 64)
    );
    assert!(config.faults.is_empty() && config.plant.is_none());
    assert_eq!(scenario.cases[0].expect, Default::default());
}

#[test]
fn every_key_is_read() {
    let scenario = good(read(FULL));
    assert_eq!((scenario.name.as_str(), scenario.about.as_str()), ("everything", "all keys"));
    assert_eq!((scenario.seeds.clone(), scenario.cases.len()), (3..5, 3));
    let config = &scenario.cases[0].config;
    assert_eq!((config.strategy.name, config.pipeline), ("passive-standby", "window"));
    assert_eq!(config.pipeline_options.duration("span"), Some(2 * SECOND));
    assert!(config.parallelism.is_empty());
    assert_eq!(config.service_ns.get("window"), Some(&133_333));
    assert!(matches!(config.input, InputConfig::Generated { tuples: 20_000, keys: 16, .. }));
    let protection = &config.cluster.protection;
    assert_eq!((protection.dedup, protection.duplicate_cost), (Dedup::Off, DuplicateCost::Service));
    assert_eq!(config.cluster.network.tick.ns(), 2 * MILLISECOND);
    let edge = ("source".to_string(), "window".to_string());
    assert_eq!(config.cluster.network.latencies().get(&edge), Some(&(5 * MILLISECOND)));
    assert_eq!(config.cluster.network.jitter.ns(), 7_000);
    let edge = ("window".to_string(), "format".to_string());
    assert_eq!(config.cluster.network.jitters(), BTreeMap::from([(edge, MILLISECOND)]));
    assert_eq!(config.cluster.network.latencies().len(), 1);
    assert_eq!(scenario.worlds, Worlds::Both);
    assert_eq!(config.cluster.timing.phases.tuple.map(Span::ns), Some(499_000));
    assert_eq!(config.cluster.timing.phases.checkpoint.map(Span::ns), Some(3 * MILLISECOND));
    assert_eq!(
        (config.cluster.storage.bandwidth_bytes_per_s, config.cluster.storage.restore_bytes_per_s),
        (1, 2)
    );
    assert_eq!((config.cluster.sizes.tuple, config.cluster.sizes.control), (1, 4));
    assert_eq!(config.strategy_options.choice("store_at"), "primary");
    let given: Vec<_> =
        config.given_options.iter().map(|(k, v)| (k.as_str(), v.as_str())).collect();
    assert_eq!(given, [("ack_phase", "5ms"), ("store_at", "primary")]);
    assert_eq!(config.drain_within_ns, Some(30 * SECOND));
    assert_eq!(config.plant, Some(Bug::TrimOnReceipt));

    let [loss, crash, strata, between] = config.faults.as_slice() else { panic!() };
    assert_eq!(
        (loss.kind(), serde_json::to_string(&loss.settings).unwrap()),
        (FaultKind::MachineLoss, "{\"machine-loss\":{\"wire\":\"die\"}}".into())
    );
    assert_eq!((target(loss).instance, target(loss).replica), (0, None));
    assert_eq!((&loss.at, loss.for_ns), (&FaultAt::Instant(Time(2 * SECOND)), Some(SECOND)));
    assert_eq!((crash.kind(), target(crash).replica), (FaultKind::ProcessCrash, Some(1)));
    assert_eq!(crash.at, FaultAt::After { after: Time(8 * SECOND) });
    let expected = FaultAt::Strata { strata: 20, start: Time(3 * SECOND), span: Time(SECOND) };
    assert_eq!(strata.at, expected);
    assert_eq!(
        between.at,
        FaultAt::Between { between: [Time(1_500_000_000), Time(3_500_000_000)] }
    );

    let expect = &scenario.cases[0].expect;
    assert_eq!(expect.observed, Some(Observed::Exactly));
    assert_eq!(expect.status, Some(Status::Broken));
    let range = Bound::Range(Some(MILLISECOND), Some(2 * SECOND));
    assert!(expect.run.contains(&(Quantity::R2, range)));
    assert!(expect.run.contains(&(Quantity::R1, Bound::Exact(3 * MILLISECOND))));
    let formula = Bound::Formula {
        name: "passive.duplicates".to_string(),
        times: 1,
        within_ppm: 10_000,
        within_milli_tuples: 2_000,
    };
    assert_eq!(expect.mean, [(Quantity::Duplicates, formula)]);
    assert_eq!(expect.max, [(Quantity::RetainedMax, Bound::Range(None, Some(7)))]);

    let two = &scenario.cases[2];
    assert_eq!((two.name.as_str(), two.config.strategy.name), ("two", "upstream-backup"));
    assert_eq!(two.expect.run, [(Quantity::Lost, Bound::Exact(0))]);
    assert_eq!(two.config.cluster.timing.interval.ns(), 250 * MILLISECOND);
    assert_eq!(two.config.cluster.network.latency.ns(), 4 * MILLISECOND);
    assert_eq!(two.config.faults[0].at, FaultAt::Instant(Time(SECOND)));
    assert_eq!(two.config.strategy_options.choice("retention"), "bounded");
}

#[test]
fn a_file_is_named_after_itself_and_reads_beside_itself() {
    let directory = directory("load");
    let path = directory.join("two words.toml");
    std::fs::write(&path, MINIMAL).unwrap();
    let scenario = super::super::load_file(&path, &Registry::built_in()).unwrap();
    assert_eq!(scenario.name, "two words");
    assert_eq!(scenario.path, path.display().to_string());
}

#[test]
fn a_pipeline_of_nexmark_reads_its_events_and_nothing_else() {
    let pipeline = "[pipeline]\nname = \"nexmark-q3\"\n[input]\nrate_per_s = 100\n";
    let with = |input: &str| read(&format!("{pipeline}{input}\n"));
    let scenario = good(with("nexmark = { events = 7 }"));
    assert!(matches!(scenario.cases[0].config.input, InputConfig::Nexmark { events: 7 }));
    let reads = "pipeline `nexmark-q3` reads NEXMark events";
    wrong(with(""), &[reads, "write nexmark = { events = 20000 }"]);
    wrong(with("generated = { tuples = 7, keys = 1 }"), &[reads, "test.toml:5:1"]);
    wrong(with("recorded = \"x.csv\""), &[reads, "test.toml:5:1"]);
    wrong(with("nexmark = { tuples = 7 }"), &["`input.nexmark.events` is missing"]);
    wrong(
        with("nexmark = { events = 7 }\ntake = 3"),
        &["applies only to recorded streams", "`events`"],
    );
    let other =
        MINIMAL.replace("generated = { tuples = 1000, keys = 10 }", "nexmark = { events = 7 }");
    wrong(read(&other), &["pipeline `keyed-count` reads generated tuples"]);
}
