//! A run can be forked at any step. The copy continues exactly as the original does, and neither
//! influences the other.

use crate::support::{SMALL, load, parse, plan, run_one};
use aftermath_core::seed::Seed;
use aftermath_judge::outputs::Delivery;
use aftermath_scenario::config::RunConfig;
use aftermath_streams::world::machine::{FaultHit, Machine};
use aftermath_streams::world::{Ended, EventWorld};

/// All results by which two runs can be told apart.
#[derive(PartialEq, Debug)]
struct End {
    how: Ended,
    at: u64,
    hashes: Vec<u64>,
    handlers: Vec<u64>,
    states: Vec<Option<u64>>,
    deliveries: Vec<Delivery>,
    retained: Vec<Vec<u64>>,
    frames: Vec<(u64, u64)>,
    hits: Vec<FaultHit>,
    durable: Vec<u64>,
}

/// More steps than any run here takes, so that a fork without its end event does not run for ever.
const STEPS_MAX: u64 = 100_000;

fn end(mut world: EventWorld) -> End {
    let how = (0..STEPS_MAX).find_map(|_| world.step()).expect("a run ends");
    let at = world.now();
    let machines = world.into_machines();
    let of = |machine: &Machine| machine.digest().map(|digest| digest.state);
    let logs = || machines.iter().map(|machine| &machine.log);
    End {
        how,
        at,
        hashes: machines.iter().map(Machine::hash).collect(),
        handlers: machines.iter().map(Machine::handlers).collect(),
        states: machines.iter().map(of).collect(),
        deliveries: logs().flat_map(|log| log.deliveries.clone()).collect(),
        retained: logs().map(|log| log.retained.clone()).collect(),
        frames: logs().map(|log| (log.frames_sent, log.frames_lost)).collect(),
        hits: logs().flat_map(|log| log.hits.clone()).collect(),
        durable: logs().flat_map(|log| log.durable.iter().map(|(at, _)| *at)).collect(),
    }
}

/// Runs to the end of step `steps` or of the run.
fn advanced(config: &RunConfig, seed: u64, steps: u64) -> EventWorld {
    let mut world = EventWorld::new(&plan(config, seed, 0), false);
    for _ in 0..steps {
        assert_eq!(world.step(), None, "the run has that many steps");
    }
    world
}

fn steps_of(config: &RunConfig, seed: u64) -> u64 {
    let mut world = EventWorld::new(&plan(config, seed, 0), false);
    let mut steps = 0;
    while world.step().is_none() {
        steps += 1;
    }
    steps
}

#[test]
#[ignore = "gate"]
fn a_fork_ends_as_the_run_that_was_never_forked() {
    let honest = load("scenarios/honest.toml");
    for (number, case) in honest.cases.iter().enumerate() {
        let config = &case.config;
        let seed = number as u64;
        let alone = end(EventWorld::new(&plan(config, seed, 0), false));
        assert!(!alone.deliveries.is_empty());
        let steps = steps_of(config, seed);
        let mut draw = Seed(seed).stream("tests/forking");
        for _ in 0..4 {
            let step = draw.below(steps);
            let context = format!("{}, {}, fork at step {step}", case.name, config.strategy.name);
            let original = advanced(config, seed, step);
            // The copy runs first. If it shared any state with the original, the original would end
            // differently.
            assert_eq!(end(original.clone()), alone, "the copy: {context}");
            assert_eq!(end(original), alone, "the original: {context}");
        }
    }
}

/// Every action takes time: links and disks have a bandwidth, messages on the wire are lost with a
/// machine, the machine returns, and its successor crashes.
const SLOW: &str = r#"
bandwidth_bytes_per_s = 40_000

[network]
latency = "4ms"
bandwidth_bytes_per_s = 1_000_000

[[fault]]
machine-loss = { node = "count", wire = "die" }
at = "103ms"
for = "40ms"

[[fault]]
process-crash = { node = "count" }
at = "202ms"
for = "20ms"
"#;

#[test]
fn a_run_can_be_forked_at_every_step_of_a_recovery() {
    // At every step from shortly before the failure until after the last repair: saves, frames,
    // activation, loading, parked frames, cuts.
    let scenario = parse(&format!("{SMALL}{SLOW}"), "scenarios/slow.toml");
    for case in &scenario.cases {
        let config = &case.config;
        let whole = end(EventWorld::new(&plan(config, 1, 0), false));
        assert_eq!(whole.hits.len(), 2, "{}", config.strategy.name);
        let mut world = EventWorld::new(&plan(config, 1, 0), false);
        let mut forks = 0;
        while world.step().is_none() {
            if (95_000_000..260_000_000).contains(&world.now()) {
                let context = format!("{}, fork at {} ns", config.strategy.name, world.now());
                assert_eq!(end(world.clone()), whole, "{context}");
                forks += 1;
            }
        }
        assert!(forks > 100, "{forks} forks");
    }
}

#[test]
fn forks_at_different_steps_have_different_hashes() {
    let honest = load("scenarios/honest.toml");
    let config = &honest.cases[0].config;
    let now = |steps| -> Vec<u64> {
        advanced(config, 0, steps).clone().machines().iter().map(Machine::hash).collect()
    };
    assert_ne!(now(100), now(400));
}

/// The judge reads the samples of a run or fork through these two shortcuts.
#[test]
fn a_log_finds_its_longest_wait_and_the_samples_between_two_instants() {
    let scenario = parse(&format!("{SMALL}{SLOW}"), "scenarios/slow.toml");
    let saves = scenario.cases.iter().find(|case| case.strategy == "checkpoint-rollback");
    let run = run_one(&saves.expect("all strategies run").config, 1, false);
    assert!(run.longest_wait_ns > 0);
    assert_eq!(run.waiting.iter().max(), Some(&run.longest_wait_ns));
    // Sample 0 is taken one interval after the start.
    let every = run.plan.sample_every_ns;
    assert_eq!(run.samples_within(0, every), 0..0);
    assert_eq!(run.samples_within(every, every + 1), 0..1);
    assert_eq!(run.samples_within(every + 1, 4 * every), 1..3);
    assert_eq!(run.samples_within(2 * every, u64::MAX), 1..run.retained.len());
    assert!(run.samples_within(4 * every, every).is_empty());
}
