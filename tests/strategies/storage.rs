//! Storage that is slow, refuses saves, loses them or tears them has exactly that effect. Slow or
//! refused saves cost no output, whenever a machine is killed. A lost save matters only to a
//! recovery that reads it.

use crate::support::effort::{Effort, quick_and_gate};
use crate::support::{SMALL, judge_logs, parse, plan, reference_of, run_one, standard_errors};
use aftermath_core::Registry;
use aftermath_record::record::{Claimed, Record, Status};
use aftermath_scenario::config::{Case, Worlds};
use aftermath_streams::world::agreement::run;
use aftermath_streams::world::machine::{Misread, SavesHit};
use aftermath_streams::world::run::RunLog;

/// Strategies that save state: options, and the machine that saves.
const SAVERS: [(&str, &str, &str); 5] = [
    ("passive-standby", "store_at = \"primary\"", "count/0/0"),
    ("passive-standby", "store_at = \"secondary\"", "count/0/1"),
    ("passive-standby", "ship_output_log = \"resend\"", "count/0/1"),
    ("checkpoint-rollback", "snapshots = \"full\"", "count/0/0"),
    ("checkpoint-rollback", "snapshots = \"incremental\"", "count/0/0"),
];

/// Faults of storage with options under which they have an effect.
const FAULTS: [(&str, &str); 4] = [
    ("storage-slow", ", by = \"40ms\""),
    ("storage-refuse", ", probability = \"70%\""),
    ("storage-lose", ", probability = \"70%\""),
    ("storage-tear", ""),
];

/// [`SMALL`] under one strategy, with these faults.
fn text(strategy: &str, options: &str, faults: &str) -> String {
    format!("strategies = [\"{strategy}\"]\n{SMALL}\n[strategy]\n{options}\n{faults}")
}

/// The TOML table of a fault; the stream takes 300 ms.
fn fault(name: &str, node: &str, options: &str, at: &str, length: &str) -> String {
    format!(
        "[[fault]]\n{name} = {{ node = \"{node}\"{options} }}\nat = \"{at}\"\nfor = \"{length}\"\n"
    )
}

struct Ran {
    run: RunLog,
    reference: RunLog,
    record: Record,
}

fn ran(text: &str, seed: u64) -> Ran {
    let scenario = parse(text, "scenarios/storage.toml");
    let case: &Case = &scenario.cases[0];
    let run = run_one(&case.config, seed, false);
    let reference = reference_of(&case.config, seed, false);
    let record = judge_logs(&scenario, case, seed, &run, &reference);
    Ran { run, reference, record }
}

impl Ran {
    /// Saves that were affected by the first fault.
    fn hit(&self) -> SavesHit {
        self.run.hits()[0].1.saves
    }

    /// Reads that found a lost or torn save.
    fn misreads(&self) -> Vec<Misread> {
        self.run.nodes.iter().flat_map(|node| node.log.misreads.clone()).collect()
    }

    /// How often this point was reached in [from, to), ms.
    fn marks(&self, name: &str, from_ms: u64, to_ms: u64) -> usize {
        let marks = self.run.nodes.iter().flat_map(|node| &node.log.marks);
        let within = |at: u64| (from_ms * 1_000_000..to_ms * 1_000_000).contains(&at);
        marks.filter(|mark| mark.name == name && within(mark.at)).count()
    }

    #[track_caller]
    fn is_exactly_once(&self) {
        let counts = self.record.counts;
        assert_eq!((counts.lost, counts.duplicates, counts.wrong), (0, 0, 0), "{counts:?}");
        assert_eq!(self.record.status, Status::Held, "{:?}", self.record.reasons);
    }
}

#[test]
fn a_fault_without_effect_changes_nothing_and_is_inconclusive() {
    for (strategy, options, node) in SAVERS {
        for (name, setting) in [
            ("storage-slow", ", by = \"0ms\""),
            ("storage-refuse", ", probability = \"0%\""),
            ("storage-lose", ", probability = \"0%\""),
            ("storage-tear", ""),
        ] {
            let ran =
                ran(&text(strategy, options, &fault(name, node, setting, "60ms", "150ms")), 0);
            assert_eq!(ran.run.hash, ran.reference.hash, "{strategy}: {name}");
            assert_eq!(ran.run.hits().len(), 1);
            assert_eq!(ran.record.status, Status::Inconclusive, "{strategy}: {name}");
        }
    }
}

#[test]
fn faults_of_storage_are_inconclusive_for_strategies_that_save_nothing() {
    for strategy in ["amnesia", "active-standby", "upstream-backup"] {
        for (name, options) in FAULTS {
            let ran = ran(&text(strategy, "", &fault(name, "count", options, "60ms", "150ms")), 0);
            assert_eq!(ran.record.status, Status::Inconclusive, "{strategy}: {name}");
        }
    }
}

/// A save takes 45 instead of 5 ms, and the interval is 50 ms. So each checkpoint is late, and none
/// waits for another.
#[test]
fn slow_storage_delays_confirmations_and_no_outputs() {
    for (strategy, options, node) in SAVERS {
        let slow = fault("storage-slow", node, ", by = \"40ms\"", "60ms", "150ms");
        let ran = ran(&text(strategy, options, &slow), 0);
        assert!((2..=4).contains(&ran.hit().delayed), "{strategy}: {:?}", ran.hit());
        ran.is_exactly_once();
        let outputs = |log: &RunLog| log.deliveries.iter().map(|d| d.at).collect::<Vec<_>>();
        assert_eq!(outputs(&ran.run), outputs(&ran.reference), "{strategy}");
        let durable = |log: &RunLog| {
            let all = log.nodes.iter().flat_map(|node| &node.log.durable);
            let mut all: Vec<u64> = all.map(|(at, _)| *at).collect();
            all.sort_unstable();
            all
        };
        let slow = durable(&ran.run);
        let usual = durable(&ran.reference);
        let late = slow.iter().zip(&usual).filter(|(slow, usual)| *slow - *usual == 40_000_000);
        assert!(late.count() >= 2, "{strategy}: {slow:?} {usual:?}");
    }
}

/// Only the local copy of a checkpoint is slow. The part of the next checkpoint waits for it.
#[test]
fn no_save_overtakes_a_slow_one() {
    let slow = fault("storage-slow", "count/0/0", ", by = \"100ms\"", "160ms", "3ms");
    let text = text("checkpoint-rollback", "local_recovery = \"yes\"", &slow);
    let ran = ran(&text, 0);
    let log = &ran.run.nodes[1].log;
    assert_eq!(ran.hit().delayed, 1, "{:?}", ran.hit());
    // The save that waited for the slow one is durable at the same instant.
    let together = |at: u64| log.durable.iter().filter(|(other, _)| *other == at).count();
    let most = log.durable.iter().map(|(at, _)| together(*at)).max().unwrap_or(0);
    assert_eq!(most, 2, "{:?}", log.durable.iter().map(|(at, _)| *at).collect::<Vec<_>>());
    ran.is_exactly_once();
}

#[test]
fn a_refused_checkpoint_is_never_taken_and_the_next_one_counts() {
    for (strategy, options, node) in SAVERS {
        let ran =
            ran(&text(strategy, options, &fault("storage-refuse", node, "", "60ms", "130ms")), 0);
        let refused = ran.hit().refused;
        assert!((2..=4).contains(&refused), "{strategy}: {refused}");
        assert_eq!(ran.marks("checkpoint-refused", 0, 400), refused as usize, "{strategy}");
        ran.is_exactly_once();
        // One more tick, in which the confirmation of an earlier save can arrive. Checkpoints are
        // confirmed again after the fault.
        let confirmed = if strategy == "passive-standby" {
            "checkpoint-confirmed"
        } else {
            "checkpoint-complete"
        };
        assert_eq!(ran.marks(confirmed, 75, 190), 0, "{strategy}");
        assert!(ran.marks(confirmed, 190, 300) >= 1, "{strategy}");
        let names = ran.run.plan.systems.nodes.iter().map(|node| &node.name);
        let count = names.zip(&ran.run.nodes).filter(|(name, _)| name.starts_with("count/"));
        let trims = count.flat_map(|(_, node)| &node.log.trims);
        let before = trims.filter(|(at, _, _)| (75_000_000..190_000_000).contains(at)).count();
        assert_eq!(before, 0, "{strategy}: upstream trimmed inputs of a refused checkpoint");
    }
}

#[test]
fn a_region_survives_a_refused_save_of_its_coordinator() {
    for crash in ["process-crash", "machine-loss"] {
        for node in ["coordinator", "count"] {
            let refuse = fault("storage-refuse", "coordinator", "", "60ms", "130ms");
            let kill = fault(crash, node, "", "170ms", "30ms");
            let ran = ran(&text("checkpoint-rollback", "", &(refuse + &kill)), 0);
            assert!(ran.hit().refused >= 2, "{:?}", ran.hit());
            assert_eq!(ran.marks("checkpoint-complete", 75, 170), 0);
            assert_eq!(ran.record.status, Status::Held, "{crash} of {node}");
            ran.is_exactly_once();
        }
    }
}

#[test]
fn saves_are_refused_and_lost_with_the_given_probability() {
    let long = SMALL.replace("tuples = 300", "tuples = 10000");
    let long = long.replace("interval = \"50ms\"", "interval = \"10ms\"");
    for percent in [10, 50, 90] {
        for name in ["storage-refuse", "storage-lose"] {
            let options = format!(", probability = \"{percent}%\"");
            let text = format!(
                "strategies = [\"passive-standby\"]\n{long}\n{}",
                fault(name, "count/0/1", &options, "1ms", "9990ms")
            );
            let ran = ran(&text, 0);
            let SavesHit { refused, lost, .. } = ran.hit();
            // All saves but the last few, which were incomplete at the end.
            let saves: u64 = ran.run.nodes.iter().map(|node| node.log.saves).sum();
            let errors = standard_errors(refused + lost, saves, f64::from(percent) / 100.0);
            println!("{name}, {percent} %: {} of {saves}, {errors:.2} errors", refused + lost);
            assert!(saves > 300, "{name}: {saves}");
            assert!(errors < 3.0, "{name}, {percent} %: {refused} + {lost} of {saves}");
            assert_eq!((refused > 0, lost > 0), (name == "storage-refuse", name == "storage-lose"));
        }
    }
}

#[test]
fn a_lost_save_without_a_read_does_no_harm() {
    for (strategy, options, node) in SAVERS {
        let lies = fault("storage-lose", node, "", "60ms", "130ms");
        let alone = ran(&text(strategy, options, &lies), 0);
        assert!(alone.hit().lost >= 2, "{strategy}: {:?}", alone.hit());
        assert_eq!(
            alone.run.hash, alone.reference.hash,
            "{strategy}: the run without reads is unchanged"
        );
        alone.is_exactly_once();
        // A later crash reads a newer checkpoint, which is complete.
        let crash = fault("process-crash", "count", "", "255ms", "20ms");
        let later = ran(&text(strategy, options, &(lies + &crash)), 0);
        assert_eq!(later.misreads(), [], "{strategy}");
        later.is_exactly_once();
    }
}

#[test]
fn a_recovery_from_a_lost_save_is_not_covered() {
    let mut spoilt = 0;
    for (strategy, options, node) in SAVERS {
        for seed in 0..5 {
            let lies = fault("storage-lose", node, "", "60ms", "130ms");
            let crash = fault("process-crash", node, "", "170ms", "30ms");
            let ran = ran(&text(strategy, options, &(lies + &crash)), seed);
            assert!(!ran.misreads().is_empty(), "{strategy}");
            assert!(ran.misreads().iter().all(|misread| misread.fault == 0), "{strategy}");
            let counts = ran.record.counts;
            if strategy == "checkpoint-rollback" {
                assert_eq!(ran.record.status, Status::NotCovered, "{:?}", ran.record.reasons);
                assert_eq!(ran.record.reasons, ["the storage had lost what it reported durable"]);
                spoilt += counts.wrong;
            } else {
                ran.is_exactly_once();
            }
        }
    }
    assert!(spoilt > 100, "a rollback to a lost checkpoint gave only {spoilt} wrong outputs");
}

#[test]
fn a_lost_save_of_the_coordinator_is_not_covered() {
    let lies = fault("storage-lose", "coordinator", "", "60ms", "130ms");
    let crash = fault("process-crash", "coordinator", "", "170ms", "20ms");
    let ran = ran(&text("checkpoint-rollback", "", &(lies + &crash)), 0);
    assert!(!ran.misreads().is_empty());
    assert_eq!(ran.record.status, Status::NotCovered);
    assert!(matches!(ran.record.claimed, Claimed::NotCovered(_)), "{:?}", ran.record.claimed);
    assert!(ran.record.counts.wrong > 0, "{:?}", ran.record.counts);
}

/// A save takes 45 ms, and one starts every 50 ms, so the crash interrupts one under most seeds.
#[test]
fn a_crash_tears_only_saves_that_overwrite_a_local_file() {
    let mut torn = [0; 3];
    let crashes = [("process-crash", ""), ("machine-loss", "")];
    for seed in 0..10 {
        for (strategy, options, node) in SAVERS {
            for (crash, setting) in crashes {
                let tears = fault("storage-tear", node, "", "60ms", "180ms");
                let kill = fault(crash, node, setting, "190ms", "30ms");
                let text = text(strategy, options, &(tears + &kill));
                let ran = ran(&text.replace("latency = \"5ms\"", "latency = \"45ms\""), seed);
                let hit = ran.hit().torn;
                assert_eq!(ran.misreads().len() as u64, hit, "{strategy}, {crash}");
                assert_eq!(ran.record.counts.lost + ran.record.counts.wrong, 0, "{strategy}");
                assert_ne!(ran.record.status, Status::Broken, "{:?}", ran.record.reasons);
                let kind = match (strategy, crash) {
                    ("checkpoint-rollback", _) => 0,
                    (_, "machine-loss") => 1,
                    _ => 2,
                };
                torn[kind] += hit;
            }
        }
    }
    assert_eq!(torn[..2], [0, 0], "shared storage and a lost disk have no torn saves");
    assert!(torn[2] >= 15, "{torn:?}");
}

/// An additional crash: its kind, machine and time. The fault of storage lasts from 60 to 180 ms.
const KILLS: [(&str, &str, &str); 5] = [
    ("", "", ""),
    ("process-crash", "count", "130ms"),
    ("machine-loss", "count", "130ms"),
    ("process-crash", "count", "200ms"),
    ("machine-loss", "count", "200ms"),
];

/// Runs every strategy, with every option that changes where state is saved. The two worlds must
/// agree, and no claim may be broken.
fn no_claim_is_broken_with(name: &str, effort: Effort) {
    let setting = FAULTS.iter().find(|(fault, _)| *fault == name).expect("a fault of storage").1;
    let savers = SAVERS.map(|(strategy, options, _)| (strategy, options));
    let all = [("amnesia", ""), ("active-standby", ""), ("upstream-backup", "")];
    let logging = [("uncoordinated", ""), ("communication-induced", "")];
    let all: Vec<_> = all.into_iter().chain(savers).chain(logging).collect();
    for entry in Registry::built_in().iter() {
        assert!(all.iter().any(|(strategy, _)| *strategy == entry.name), "{}", entry.name);
    }
    for (strategy, options) in all {
        let other = if strategy == "checkpoint-rollback" { "coordinator" } else { "count/0/1" };
        for (crash, node, at) in KILLS {
            for seed in 0..effort.seeds(1, 10) {
                let ill = if seed % 2 == 0 { "count" } else { other };
                let mut faults = fault(name, ill, setting, "60ms", "120ms");
                if !crash.is_empty() {
                    faults += &fault(crash, node, "", at, "30ms");
                }
                let text = text(strategy, options, &faults);
                let scenario = parse(&text, "scenarios/storage.toml");
                let case = &scenario.cases[0];
                let (log, told) = run(Worlds::Both, &plan(&case.config, seed, 0), false);
                assert_eq!(told, None, "seed {seed} of\n{text}");
                let reference = reference_of(&case.config, seed, false);
                let record = judge_logs(&scenario, case, seed, &log, &reference);
                let reasons = &record.reasons;
                assert_ne!(record.status, Status::Broken, "{reasons:?}, seed {seed} of\n{text}");
                let spared = strategy == "amnesia" || name == "storage-lose";
                let counts = record.counts;
                assert!(spared || counts.lost + counts.wrong == 0, "{counts:?}: {seed} of\n{text}");
            }
        }
    }
}

fn every_strategy_tolerates_slow_storage(effort: Effort) {
    no_claim_is_broken_with("storage-slow", effort);
}
quick_and_gate!(every_strategy_tolerates_slow_storage);

fn every_strategy_tolerates_refused_saves(effort: Effort) {
    no_claim_is_broken_with("storage-refuse", effort);
}
quick_and_gate!(every_strategy_tolerates_refused_saves);

fn every_strategy_tolerates_lost_saves_or_claims_nothing(effort: Effort) {
    no_claim_is_broken_with("storage-lose", effort);
}
quick_and_gate!(every_strategy_tolerates_lost_saves_or_claims_nothing);

fn every_strategy_tolerates_torn_saves(effort: Effort) {
    no_claim_is_broken_with("storage-tear", effort);
}
quick_and_gate!(every_strategy_tolerates_torn_saves);
