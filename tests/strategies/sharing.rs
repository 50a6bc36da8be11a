//! Sharing a reference run, or the time before the first fault, changes no record.

use crate::support::effort::seed_range;
use crate::support::{SMALL, load, parse};
use aftermath_core::seed::Seed;
use aftermath_record::record::Record;
use aftermath_runner::dataflow::drawn::drawn_case;
use aftermath_runner::dataflow::judge::record::{Context, record};
use aftermath_runner::dataflow::plan::RunPlan;
use aftermath_runner::dataflow::sharing::{SharedReference, key};
use aftermath_runner::dataflow::subject::StrategySubject;
use aftermath_runner::dataflow::world::run::run;
use aftermath_runner::explore::campaign::Campaign;
use aftermath_runner::judge::record::RunId;
use aftermath_scenario::config::{Case, RunConfig, Scenario, Worlds};
use aftermath_scenario::sections::Reads;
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
