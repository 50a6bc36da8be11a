//! Sharing a reference run, or the time before the first fault, changes no record.

use crate::support::effort::seed_range;
use crate::support::{SMALL, campaign, load, parse, reference_of};
use aftermath_core::seed::Seed;
use aftermath_judge::record::RunId;
use aftermath_record::record::Record;
use aftermath_runner::dataflow::stepping::PlacedCase;
use aftermath_runner::dataflow::subject::StrategySubject;
use aftermath_runner::explore::campaign::Campaign;
use aftermath_scenario::config::{Case, RunConfig, Scenario, Worlds};
use aftermath_scenario::sections::Reads;
use aftermath_scenario::values::Time;
use aftermath_streams::drawn::drawn_case;
use aftermath_streams::judge::record::{Context, record};
use aftermath_streams::plan::RunPlan;
use aftermath_streams::sharing::{PhasedReference, SharedReference, key};
use aftermath_streams::world::run::run;
use aftermath_systems::strategies::{StrategyEntry, passive_standby};
use std::hint::black_box;
use std::rc::Rc;

/// The record of a run for which both runs are made from their start.
fn unshared(scenario: &Scenario, case: &Case, id: RunId) -> Record {
    let config = &case.config;
    let seed = Seed(id.seed);
    let reference = run(&Rc::new(RunPlan::reference(config, seed)), false);
    let log = run(&Rc::new(RunPlan::build(config, seed, id.stratum.unwrap_or(0))), false);
    record(&Context { scenario, case, worlds: Worlds::Events }, id, &log, &reference)
}

/// Each seed draws a job and its faults, and runs it with both readers. `AFTERMATH_SEEDS` gives more.
#[test]
fn random_jobs_have_the_same_records_with_and_without_sharing() {
    let scenario = load("scenarios/explore.toml");
    for seed in seed_range(14) {
        let case = &scenario.cases[seed as usize % scenario.cases.len()];
        let mut case = drawn_case(case, seed).into_owned();
        case.config.swarm.as_mut().expect("it draws faults").aimed = false;
        let own = case.config.cluster.sink.reads;
        let other = if own == Reads::EveryWrite { Reads::Idempotent } else { Reads::EveryWrite };
        let shared = SharedReference::default();
        let id = RunId { seed, stratum: None };
        for reads in [own, other] {
            case.config.cluster.sink.reads = reads;
            let subject = StrategySubject::sharing(&scenario, &case, Worlds::Events, &shared);
            let found = subject.run_and_log(id).0.record;
            assert_eq!(found, unshared(&scenario, &case, id), "{}", found.replay);
        }
    }
}

/// The cases differ in their readers, their faults and their intervals. Under `restarts`, a reference
/// run sends outputs twice, and the readers see different things.
const CASES: &str = "
[[fault]]
machine-loss.node = 'count'
at = '140ms'
[[case]]
name = 'alike'
matrix = { 'sink.reads' = ['every-write', 'idempotent'], 'timing.interval' = ['20ms', '30ms'] }
[[case]]
name = 'earlier'
fault = [{ partition = { from = 'source', to = 'count' }, at = '90ms', for = '20ms' }]
[[case]]
name = 'restarts'
strategies = ['checkpoint-rollback']
set = { 'strategy.checkpoint_timeout' = '1ms', 'strategy.tolerated_failures' = 3, drain_within = '20ms' }
matrix = { 'sink.reads' = ['every-write', 'idempotent'] }
";

fn scenario() -> Scenario {
    let job = SMALL.replace("protect = [\"count\"]", "");
    let strategies = "strategies = ['passive-standby', 'checkpoint-rollback']";
    parse(&format!("{strategies}\n{job}{CASES}"), "sharing.toml")
}

#[test]
fn a_campaign_has_the_records_of_its_single_runs() {
    let scenarios = [scenario()];
    let seeds = Some(0..3);
    let worlds = Some(Worlds::Events);
    let campaign = Campaign { seeds, worlds, jobs: 1, ..Campaign::of(&scenarios) };
    let records = campaign.run(&|_| ()).records;
    let [scenario] = &scenarios;
    let runs = scenario.cases.iter().flat_map(|case| (0..3).map(move |seed| (case, seed)));
    let single = runs.map(|(case, seed)| unshared(scenario, case, RunId { seed, stratum: None }));
    assert_eq!(records, Vec::from_iter(single));
}

#[test]
fn only_the_reader_and_the_faults_are_left_out_of_the_key() {
    let scenario = scenario();
    let of = |name: &str| {
        let mut cases = scenario.cases.iter().filter(|it| it.strategy == "passive-standby");
        cases.find(|case| case.name.ends_with(name)).expect(name).config.clone()
    };
    let key = |config| key(&config, Worlds::Events);
    let plain = of("every-write, timing.interval=20ms");
    let idempotent = of("idempotent, timing.interval=20ms");
    assert_eq!(key(plain.clone()), key(RunConfig { faults: Vec::new(), ..idempotent.clone() }));
    assert_ne!(key(plain.clone()), key(of("every-write, timing.interval=30ms")));
    // A user's strategy may act on the reader.
    let strategy = StrategyEntry {
        build: |it| (passive_standby::ENTRY.build)(black_box(it)),
        ..plain.strategy
    };
    assert_ne!(key(RunConfig { strategy, ..plain }), key(RunConfig { strategy, ..idempotent }));
}

/// Moves the heartbeats of a reference run to evenly spread phases, and compares each result with a
/// whole simulation. Returns the number of phases that needed none.
fn phases_without_simulation(config: &RunConfig, seed: u64, phases: u64) -> u64 {
    let (_, Some(mut phased)) = PhasedReference::record(config, Seed(seed)) else { return 0 };
    let mut config = config.clone();
    let mut count = 0;
    for nth in 0..phases {
        let phase = config.cluster.timing.heartbeat.ns() * nth / phases;
        let Some(moved) = phased.at_phase(phase) else { continue };
        config.cluster.timing.phases.heartbeat = Some(Time(phase));
        let (moved, whole) = (&moved.log, reference_of(&config, seed, false));
        let place = format!("seed {seed}, phase {phase}");
        assert_eq!((moved.hash, moved.length_ns), (whole.hash, whole.length_ns), "{place}");
        assert!(moved.nodes == whole.nodes && moved.deliveries == whole.deliveries, "{place}");
        count += 1;
    }
    count
}

/// `AFTERMATH_SEEDS` gives more jobs.
#[test]
fn random_jobs_have_the_same_reference_run_with_moved_heartbeats() {
    let scenario = load("scenarios/explore.toml");
    let cases = scenario.cases.iter().filter(|case| case.strategy.contains("checkpoint-rollback"));
    let cases: Vec<_> = cases.collect();
    let mut count = 0;
    for seed in seed_range(12) {
        let case = drawn_case(cases[seed as usize % cases.len()], seed);
        count += phases_without_simulation(&case.config, seed, 3);
    }
    assert!(count > 0, "no job took the shortcut");
}

/// A job whose messages all leave at whole milliseconds, with these further lines.
fn coordinated_job(lines: &str) -> Scenario {
    let job = "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        pipeline.name = 'keyed-count'
        input = { generated = { tuples = 100, keys = 5 }, rate_per_s = 100 }
        storage.latency = '1ms'
        storage.bandwidth_bytes_per_s = 0
        timing.heartbeat = '10ms'
        timing.interval = '100ms'
        timing.phases = { checkpoint = '0ms', tuple = '5ms' }";
    parse(&format!("{job}\n{lines}"), "phases.toml")
}

#[test]
fn heartbeats_are_not_moved_where_the_job_might_notice() {
    let count = |lines| phases_without_simulation(&coordinated_job(lines).cases[0].config, 0, 10);
    // At some phases, a heartbeat arrives together with its sender's report of a checkpoint.
    assert!((5..10).contains(&count("")), "{}", count(""));
    assert_eq!(count("network.jitter = '1ms'"), 0);
    assert_eq!(count("strategy.coordinators = 2"), 0);
    let scenario = scenario();
    let standby = scenario.cases.iter().find(|case| case.strategy == "passive-standby").unwrap();
    assert_eq!(phases_without_simulation(&standby.config, 0, 10), 0);
}

#[test]
fn the_steps_of_a_fault_have_the_records_of_their_single_runs() {
    let scenario = coordinated_job(
        "network.credits = 20
        sink.kind = 'transactional'
        fault = [{ pause.node = 'count', at.stepped_from = '200ms', for = '300ms' }]",
    );
    let case = &scenario.cases[0];
    assert!(phases_without_simulation(&case.config, 0, 3) > 0);
    let records = campaign(&scenario).records;
    assert_eq!(records.len(), 42);
    for record in records {
        let placed = PlacedCase::at(case, record.step.unwrap());
        let id = RunId { seed: 0, stratum: record.run.stratum };
        let mut single = unshared(&scenario, &placed.case, id);
        placed.describe(&scenario, &mut single);
        assert_eq!(record, single);
    }
}
