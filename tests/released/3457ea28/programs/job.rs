// A stream job with an operator and a strategy of its own, and the new fields of its records.

use super::FOLDER;
use aftermath::operator::{Operator, OperatorKind, Outputs, StatePart, Tuple};
use aftermath::strategy::*;
use aftermath::{Record, Results, Scenario, Status};
use std::sync::LazyLock;

const MS: Nanos = 1_000_000;

/// Passes on every tuple, and declares a window that closes at 30 ms, 130 ms, 230 ms and so on.
#[derive(Clone)]
struct Periodic;

impl Operator for Periodic {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        out.emit(input.semantic, input.payload.clone());
    }

    fn closes_every(&self) -> Option<Nanos> {
        Some(100 * MS)
    }

    fn closing_phase(&self) -> Nanos {
        30 * MS
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        Vec::new()
    }

    fn span(&self) -> Span {
        Span::Stateless
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Repeatable
    }

    fn digest(&self) -> u64 {
        0
    }
}

const PERIODIC: OperatorKind = OperatorKind::new("periodic", "declares a window", |_| Box::new(Periodic));

/// A spare starts empty and requests all inputs again. It takes them only if `admits_inputs`.
#[derive(Clone)]
struct Replaying {
    admits_inputs: bool,
    has_taken_over: bool,
}

const REPLAYING: StrategyEntry = StrategyEntry {
    name: "replaying",
    summary: "a spare starts empty, and upstream sends everything again",
    options: &[],
    points: &[Membership::POINTS, PAIR_COMPLETE],
    build: |_| Box::new(Replaying { admits_inputs: true, has_taken_over: false }),
};

const DEAF: StrategyEntry = StrategyEntry {
    name: "deaf",
    build: |_| Box::new(Replaying { admits_inputs: false, has_taken_over: false }),
    ..REPLAYING
};

impl ReplicaProtocol for Replaying {
    type Message = ();

    fn on_takeover(&mut self, replica: &mut Replica) {
        self.has_taken_over = true;
        replica.resume(Resend::All);
    }

    // `Cx` and `Admission` now come with the prelude.
    fn admits(&self, _cx: &Cx, _is_primary: bool, _channel: ChannelId) -> Admission {
        if self.has_taken_over && !self.admits_inputs { Admission::None } else { Admission::Current }
    }
}

impl Strategy for Replaying {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        let instance = plan.node(me).instance;
        assert!(plan.pipelined_region(instance).contains(&instance));
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn spares_min(&self) -> u16 {
        1
    }

    // These three concern strategies with a coordinator, so this one gives the default answers.
    fn replacement_time(&self) -> Nanos {
        0
    }

    fn restarts_pipelined_regions(&self) -> Option<bool> {
        None
    }

    fn skips_overdue_checkpoints(&self) -> bool {
        false
    }

    fn claim(&self, situation: &Situation) -> Answer {
        Answer::Claim(Claim { memory_bounded: false, ..Claim::repeating(situation) })
    }
}

static RESULTS: LazyLock<Results> = LazyLock::new(|| Scenario::load(format!("{FOLDER}/job.toml")).with_operator(PERIODIC).run());

fn runs(case: &str) -> Vec<&'static Record> {
    RESULTS.records().iter().filter(|record| record.run.case == case).collect()
}

#[test]
fn a_replica_chooses_which_inputs_it_admits() {
    let results = Scenario::load(format!("{FOLDER}/strategy.toml")).with(REPLAYING).with(DEAF).run();
    let [replaying, deaf] = results.records() else { panic!("there are two strategies") };
    assert_eq!((replaying.status, replaying.counts.unique), (Status::Held, 600), "{replaying:?}");
    assert!(deaf.status != Status::Held && deaf.counts.unique < 600, "{deaf:?}");
}

#[test]
fn a_stepped_fault_is_tried_around_the_close_of_a_window() {
    let runs = runs("stepped");
    let steps: Vec<_> = runs.iter().map(|record| record.step.unwrap()).collect();
    assert!(steps.iter().all(|step| !step.is_partial && step.instance_shift == 0), "{steps:?}");
    assert!(steps.iter().any(|step| step.at_ns.abs_diff(130 * MS) <= 2 * MS), "{steps:?}");
    let weight: u32 = runs.iter().map(|record| record.weight_ppm()).sum();
    assert!(weight.abs_diff(1_000_000) < 100, "{steps:?}");
}

#[test]
fn a_record_has_the_lag_of_the_source_and_the_costs_of_the_job() {
    let record = runs("rollback")[0];
    let running_again = record.faults[0].recovery.unwrap().running_again.unwrap();
    let lag = record.source_lag.unwrap();
    assert!(running_again.ns() > Some(20 * MS) && lag.peak.ns() >= running_again.ns(), "{record:?}");
    assert!(lag.peak_backlog > 20 && record.tuples_needed.is_none(), "{record:?}");
    let overhead = &record.overhead;
    assert!(overhead.machines > Some(1) && overhead.bytes_per_s > Some(0) && overhead.saved_bytes_per_s > Some(0));
    assert!(record.step.is_none() && record.planned_stop.is_none() && record.weight_ppm() == 1_000_000);
    assert!(record.conditions.pipelined_regions.is_none() && !record.conditions.skipped_checkpoints);
}

#[test]
fn the_stop_for_a_rescaling_is_measured_like_a_fault() {
    let stop = runs("rescaling")[0].planned_stop.unwrap();
    assert!(stop.at_ns >= 100 * MS && stop.running_again.ns() > Some(0), "{stop:?}");
    assert!(stop.disruption.downtime.ns() > Some(0), "{stop:?}");
}
