//! Uncoordinated and communication-induced checkpoints, and local recovery.

use crate::support::effort::seeds;
use crate::support::{
    SMALL, campaign, case, judge, judge_logs, load, parse, reference_of, run_one,
};
use aftermath_record::record::{Overhead, Record, Status, Traffic};
use aftermath_scenario::config::Scenario;
use aftermath_streams::sweep::{Lengths, Sweep};
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::Cause;
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

const COORDINATED: &str = "checkpoint-rollback";
const UNCOORDINATED: &str = "uncoordinated";
const INDUCED: &str = "communication-induced";

/// [`SMALL`] with both operators protected, under one strategy.
fn small(strategy: &str, rest: &str) -> Scenario {
    let both = SMALL.replace("protect = [\"count\"]\n", "");
    parse(&format!("strategies = [\"{strategy}\"]\n{both}\n{rest}"), "scenarios/small.toml")
}

/// A run that holds its guarantee without a lost, duplicated or wrong output.
#[track_caller]
fn exact(scenario: &Scenario, seed: u64) -> (RunLog, Record) {
    let case = &scenario.cases[0];
    let run = run_one(&case.config, seed, false);
    let record = judge_logs(scenario, case, seed, &run, &reference_of(&case.config, seed, false));
    assert_eq!(record.status, Status::Held, "seed {seed}: {:?}", record.reasons);
    let counts = record.counts;
    assert_eq!([counts.lost, counts.duplicates, counts.wrong], [0; 3], "seed {seed}");
    (run, record)
}

/// When the machines of an operator reached a point, ns.
fn marks(run: &RunLog, operator: &str, point: &str) -> Vec<u64> {
    let nodes = run.plan.systems.nodes.iter().zip(&run.nodes);
    let own = nodes.filter(|(node, _)| node.name.starts_with(operator));
    let marks = own.flat_map(|(_, node)| &node.log.marks);
    marks.filter(|mark| mark.name == point).map(|mark| mark.at).collect()
}

fn loss(node: &str) -> String {
    format!("[[fault]]\nmachine-loss = {{ node = \"{node}\" }}\nat = \"190ms\"\n")
}

#[test]
fn the_swarm_breaks_no_guarantee_and_most_runs_are_covered() {
    let scenario = Scenario { seeds: 0..seeds(5), ..load("scenarios/protocols-swarm.toml") };
    let records = campaign(&scenario).records;
    for record in &records {
        assert_ne!(record.status, Status::Broken, "{}: {:?}", record.replay, record.reasons);
    }
    let held = records.iter().filter(|record| record.status == Status::Held).count();
    assert!(held >= records.len() * 3 / 4, "{held} of {} held", records.len());
}

#[test]
fn the_sweep_breaks_no_guarantee() {
    for case in &load("scenarios/protocols-sweep.toml").cases {
        let sweep = Sweep {
            case,
            seed: 0,
            lengths: Lengths { first_ns: 40_000_000, last_ns: 40_000_000 },
            audit_millionths: 0,
            limit: Some(4 * seeds(5) as usize),
            pairs: None,
            jobs: 2,
            has_demand: true,
        };
        let found = sweep.run(&AtomicBool::new(false), &|| ()).found;
        let verdicts = found.iter().filter_map(|found| found.verdict.as_ref());
        let statuses: Vec<_> = verdicts.map(|verdict| verdict.status).collect();
        let sound = statuses.contains(&Status::Held) && !statuses.contains(&Status::Broken);
        assert!(sound, "{}, {}: {statuses:?}", case.name, case.config.label());
    }
}

#[test]
fn only_the_failed_instance_rolls_back() {
    for (strategy, rollbacks) in [(COORDINATED, 1), (UNCOORDINATED, 0), (INDUCED, 0)] {
        let (run, _) = exact(&small(strategy, &loss("count")), 0);
        assert_eq!(marks(&run, "count", "took-over").len(), 1, "{strategy}");
        assert_eq!(marks(&run, "format", "took-over").len(), rollbacks, "{strategy}");
    }
}

#[test]
fn neighbours_that_fail_together_recover_exactly() {
    for strategy in [UNCOORDINATED, INDUCED] {
        let scenario = small(strategy, &(loss("count") + &loss("format")));
        for seed in 0..4 {
            let (run, _) = exact(&scenario, seed);
            assert_eq!(marks(&run, "", "took-over").len(), 2, "{strategy}, seed {seed}");
        }
    }
}

#[test]
fn an_earlier_timer_upstream_forces_the_checkpoints_downstream() {
    let scenario = small(INDUCED, "");
    let mut orders = BTreeSet::new();
    for seed in 0..8 {
        let (run, record) = exact(&scenario, seed);
        assert_eq!(record.overhead.traffic["marker"].messages, 3, "only the end markers");
        assert_eq!(marks(&run, "count", "checkpoint-forced"), [0; 0]);
        let forced = marks(&run, "format", "checkpoint-forced");
        let upstream = marks(&run, "count", "checkpoint-cut");
        let own = marks(&run, "format", "checkpoint-cut");
        // The next tuple leaves within 1 ms and takes 1 ms. So the n-th checkpoint downstream is
        // never later than the first tuple after the n-th checkpoint upstream.
        for (upstream, own) in upstream.iter().zip(&own) {
            assert!(*own <= upstream + 2_000_000, "seed {seed}: {own} after {upstream}");
        }
        assert!(forced.is_empty() || forced == own, "seed {seed}: {forced:?} of {own:?}");
        orders.insert(forced.is_empty());
    }
    assert_eq!(orders.len(), 2, "either timer is the earlier one in some seed");
}

#[test]
fn the_index_costs_bytes_on_each_tuple_and_neither_messages_nor_latency() {
    let overhead = |strategy: &str, rest: &str| {
        // The timers fire together, so no checkpoint is forced.
        let rest =
            format!("[timing.phases]\ncheckpoint = \"0ms\"\n[network]\nbuffer = \"5ms\"\n{rest}");
        exact(&small(strategy, &rest), 0).1.overhead
    };
    let messages =
        |overhead: &Overhead| overhead.traffic.values().map(|sent| sent.messages).sum::<u64>();
    let plain = overhead(UNCOORDINATED, "");
    for (option, bytes) in [("", 8), ("[strategy]\nindex_bytes = 68\n", 68)] {
        let indexed = overhead(INDUCED, option);
        // On 300 tuples and the end marker into `format`; two hops carry 60,000 bytes of tuples.
        assert_eq!(indexed.traffic["control"], Traffic { messages: 0, bytes: 301 * bytes });
        let more = indexed.bytes_per_hop_ppm - plain.bytes_per_hop_ppm;
        assert!(more.abs_diff(301 * bytes * 1_000_000 / 60_000) <= 1, "{more}");
        assert_eq!(
            (messages(&indexed), indexed.lag_mean_ns),
            (messages(&plain), plain.lag_mean_ns)
        );
    }
    let mixed = overhead(INDUCED, "[mixture]\nformat = \"checkpoint-rollback\"\n");
    let control = mixed.traffic.get("control").copied().unwrap_or_default();
    assert_eq!(control.bytes, 32 * control.messages, "another strategy is sent no index");
}

#[test]
fn a_successor_replays_only_the_inputs_since_its_latest_checkpoint() {
    // Checkpoints are cut at 100 and 150 ms, and a tuple is due every millisecond.
    for strategy in [UNCOORDINATED, INDUCED] {
        let resent = |at: &str| {
            let phases = "[timing.phases]\ncheckpoint = \"0ms\"\nheartbeat = \"0ms\"\n";
            let rest = format!("{phases}{}", loss("count").replace("190ms", at));
            let (run, _) = exact(&small(strategy, &rest), 0);
            let took_over = marks(&run, "count", "took-over")[0] / 1_000_000;
            let mut nodes = run.plan.systems.nodes.iter().zip(&run.nodes);
            let (_, source) = nodes.find(|(node, _)| node.name.starts_with("source")).expect("one");
            // The instant from which the source sends again, ms.
            took_over - source.log.traffic.messages(Cause::Resend)
        };
        // At 152 ms, the checkpoint of 150 ms is not durable yet.
        for (at, checkpoint) in [("152ms", 100), ("160ms", 150), ("195ms", 150)] {
            let from = resent(at);
            assert!(from.abs_diff(checkpoint) <= 4, "{strategy}, lost at {at}: from {from} ms");
        }
    }
}

/// The time from the command to restart until `count` has restored its 20 entries of 64 bytes, ns.
fn restore_time(local_recovery: &str, faults: &str) -> u64 {
    let rest = format!(
        "restore_bytes_per_s = 32000\n[strategy]\nlocal_recovery = \"{local_recovery}\"\n\
         [timing.phases]\ncheckpoint = \"0ms\"\n{faults}"
    );
    let (run, _) = exact(&small(COORDINATED, &rest), 0);
    marks(&run, "count", "restored")[0] - marks(&run, "coordinator", "restart")[0]
}

#[test]
fn local_recovery_saves_a_surviving_task_the_download() {
    let neighbour = loss("format");
    let remote = restore_time("no", &neighbour);
    // One hop and the redirect. The shared store adds a tick, and 40 ms for the state.
    assert_eq!(restore_time("yes", &neighbour), 6_000_000);
    assert_eq!(remote, 6_000_000 + 41_000_000);
    assert_eq!(restore_time("yes", &loss("count")), remote, "the spare has no copy");
}

#[test]
fn a_task_whose_local_copy_is_old_reads_the_shared_store() {
    // The part of 150 ms is written, and its copy is refused.
    let refused = "[[fault]]\nstorage-refuse = { node = \"count/0/0\" }\nat = \"155ms\"\n\
                   for = \"20ms\"\n";
    assert_eq!(restore_time("yes", &loss("format")), 6_000_000);
    assert_eq!(restore_time("yes", &format!("{refused}{}", loss("format"))), 47_000_000);
}

#[test]
fn coordinated_checkpoints_win_under_uniform_load_and_uncoordinated_ones_under_skew() {
    let scenario = load("scenarios/protocols.toml");
    let records = |name| {
        [COORDINATED, UNCOORDINATED, INDUCED].map(|strategy| {
            let record = judge(&scenario, case(&scenario, name, strategy), 0);
            assert_eq!(record.status, Status::Held, "{name}, {strategy}: {:?}", record.reasons);
            record
        })
    };
    let bytes = |record: &Record| record.overhead.bytes_ppm;
    let lag = |record: &Record| record.overhead.lag_mean_ns;
    let duration = |record: &Record| {
        record.back_pressure.as_ref().and_then(|it| it.checkpoint_ns).expect("it has checkpoints")
    };

    let [coordinated, uncoordinated, induced] = &records("uniform");
    assert!(2 * bytes(coordinated) < bytes(uncoordinated));
    assert!(lag(coordinated) < lag(uncoordinated) * 11 / 10);
    assert!(bytes(induced) > bytes(uncoordinated) && lag(induced) >= lag(uncoordinated));

    let [coordinated, uncoordinated, induced] = &records("skew");
    assert!(duration(coordinated) > 10 * duration(uncoordinated));
    assert!(lag(coordinated) > lag(uncoordinated) * 11 / 10);
    assert!(bytes(induced) > bytes(uncoordinated) && lag(induced) >= lag(uncoordinated));

    let [coordinated, uncoordinated, _] = &records("skew, small buffers");
    assert!(lag(coordinated) < lag(uncoordinated) * 11 / 10, "all keys wait for the source");
}
