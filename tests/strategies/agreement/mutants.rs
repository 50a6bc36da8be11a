//! The comparison of the two worlds must notice if one of them breaks a rule. Each mutation breaks
//! one rule on purpose.

use crate::support::{SMALL, judge, parse, plan};
use aftermath_core::faults::{Effect, Left};
use aftermath_judge::judgement::Expected;
use aftermath_judge::status::mark_different;
use aftermath_record::record::Status;
use aftermath_scenario::config::{Case, Worlds};
use aftermath_streams::plan::{Mutation, PlannedFault, PlannedPlace, RunPlan};
use aftermath_streams::world::World;
use aftermath_streams::world::agreement::{self, differences};
use aftermath_streams::world::machine::TraceEvent;
use aftermath_streams::world::run::run_in;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::NodeId;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

/// Times with fractions, simultaneous events, jitter, and a machine that is lost with all messages
/// on its wire.
const BUSY: &str = r#"
[network]
latency = "1.3ms"
edges = { "source -> count" = "1ms" }

[[fault]]
machine-loss = { node = "count", wire = "die" }
at = { between = ["60ms", "200ms"] }
for = "40ms"
"#;

/// Less than one tuple per tick, and links so long that an effect some ticks late is still sent in
/// time. So no assertion within a world fails, and only the comparison can notice.
const PATIENT: &str = "\n[network]\nlatency = \"20.3ms\"\n";

/// The result of a plan in which a rule is broken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Noticed {
    /// The comparison finds a difference.
    Differs,
    /// An assertion within a world fails before the comparison.
    Panics,
    Nothing,
}

struct Trial {
    case: Case,
    seed: u64,
    /// A fault in addition to those of the scenario.
    extra: Option<PlannedFault>,
}

/// Every strategy under four seeds, with this service time, this rate, and `more` after [`SMALL`].
fn trials_of(service: &str, rate: &str, more: &str) -> Vec<Trial> {
    let text = SMALL.replace("500us", service).replace("rate_per_s = 1000", rate);
    let cases = parse(&format!("{text}{more}"), "scenarios/mutants.toml").cases;
    let of = |case: Case| (0..4).map(move |seed| Trial { case: case.clone(), seed, extra: None });
    cases.into_iter().flat_map(of).collect()
}

fn trials() -> Vec<Trial> {
    trials_of("300us", "rate_per_s = 2500", BUSY)
}

impl Trial {
    /// The plan, with this rule broken.
    fn plan(&self, rule: Option<Mutation>) -> Rc<RunPlan> {
        let plan = plan(&self.case.config, self.seed, 0);
        let mut plan = Rc::into_inner(plan).expect("the plan has one owner");
        plan.mutation = rule;
        plan.add_faults(self.extra.iter().cloned().collect());
        Rc::new(plan)
    }

    /// The result if these worlds break the rule.
    fn notices(&self, rule: Mutation, worlds: &[World]) -> Noticed {
        let run = |world: World| {
            run_in(world, &self.plan(worlds.contains(&world).then_some(rule)), false)
        };
        let differ = || differences(&run(World::Events), &run(World::Turmoil)).is_some();
        match catch_unwind(AssertUnwindSafe(differ)) {
            Ok(true) => Noticed::Differs,
            Ok(false) => Noticed::Nothing,
            Err(_) => Noticed::Panics,
        }
    }
}

/// Asserts that the comparison finds a difference in at least one of the plans if these worlds
/// break the rule.
#[track_caller]
fn noticed(rule: Mutation, worlds: &[World], trials: &[Trial]) {
    noticed_so(Noticed::Differs, rule, worlds, trials);
}

/// Asserts that at least one of the plans has this result if these worlds break the rule.
#[track_caller]
fn noticed_so(how: Noticed, rule: Mutation, worlds: &[World], trials: &[Trial]) {
    let found: Vec<_> = trials.iter().map(|trial| trial.notices(rule, worlds)).collect();
    let of = |how| found.iter().filter(|noticed| **noticed == how).count();
    let differ = of(Noticed::Differs);
    let panic = of(Noticed::Panics);
    let told = format!("{rule:?} in {worlds:?}: {differ} differ, {panic} panic of {}", found.len());
    println!("{told}");
    assert!(of(how) > 0, "{told}");
    let honest = trials.iter().all(|trial| trial.notices(rule, &[]) == Noticed::Nothing);
    assert!(honest, "the plans differ even if no rule is broken");
}

const BOTH: [World; 2] = [World::Events, World::Turmoil];

#[test]
fn a_sorted_batch_instead_of_a_heap_is_noticed() {
    let patient = trials_of("300us", "rate_per_s = 400", PATIENT);
    noticed(Mutation::SortedBatch, &[World::Turmoil], &patient);
}

#[test]
fn ties_broken_by_arrival_are_noticed() {
    noticed(Mutation::ArrivalOrder, &BOTH, &trials());
}

#[test]
fn an_effect_on_another_machine_without_delay_is_noticed() {
    noticed(Mutation::ActsAtOnce, &BOTH, &trials());
}

#[test]
fn messages_lost_too_early_with_their_machine_are_noticed() {
    noticed(Mutation::WireCutAtOnce, &BOTH, &trials());
}

#[test]
fn a_run_that_ends_too_early_is_noticed() {
    noticed(Mutation::StopsAtDrained, &[World::Events], &trials());
}

#[test]
fn links_that_are_a_tick_too_long_are_noticed() {
    // The receiving machine asserts that no message is late.
    noticed_so(Noticed::Panics, Mutation::LinkTooLong, &[World::Turmoil], &trials());
}

/// If the worlds differ, the run is broken and unexpected, even if its case expects a broken run.
#[test]
fn a_run_that_differs_between_the_worlds_is_broken() {
    let scenario = parse(SMALL, "scenarios/mutants.toml");
    let mut case = scenario.cases[0].clone();
    let mut record = judge(&scenario, &case, 0);
    assert!(record.status == Status::Held && Expected::of(&case).as_expected(&record));
    mark_different(&mut record);
    assert_eq!(record.status, Status::Broken);
    assert_eq!(record.reasons, ["the two worlds differ"]);
    for expected in [None, Some(Status::Held), Some(Status::Broken)] {
        case.expect.status = expected;
        assert!(!Expected::of(&case).as_expected(&record), "{expected:?}");
    }
}

#[test]
fn a_difference_is_reported_with_its_first_event() {
    let plan = trials()[0].plan(Some(Mutation::ArrivalOrder));
    let (log, told) = agreement::run(Worlds::Both, &plan, false);
    assert_eq!(log.hash, run_in(World::Events, &plan, false).hash);
    let told = told.expect("the worlds differ");
    let (numbers, events) = told.split_once("first event that differs\nevents:\n").expect(&told);
    assert!(numbers.contains("in the event world") && numbers.contains("hash"), "{told}");
    let (left, right) = events.split_once("\nturmoil:\n").expect(&told);
    assert!(left.contains(" ms  ") && right.contains(" ms  ") && left != right.trim(), "{told}");
    let (log, told) = agreement::run(Worlds::Both, &trials()[0].plan(None), false);
    assert_eq!(told, None);
    assert!(!log.deliveries.is_empty());
}

/// The process that reads from the shared storage crashes before the answer arrives. Its successor
/// must not receive the answer.
#[test]
fn an_answer_of_the_storage_to_the_wrong_process_is_noticed() {
    let mut trials = trials();
    trials.retain(|trial| trial.case.config.strategy.name == "checkpoint-rollback");
    for trial in &mut trials {
        let log = run_in(World::Events, &trial.plan(None), true);
        let traces = log.nodes.iter().filter_map(|node| node.log.trace.as_ref());
        let asks = |event: &&TraceEvent| {
            event.effects.iter().any(|effect| effect.starts_with("Restart(Shared"))
        };
        let asker = traces.flatten().find(asks).expect("a region restarts from the store");
        let node = log.plan.systems.node(NodeId(asker.handler.node));
        trial.extra = Some(PlannedFault {
            is_tried: false,
            outage_of_sink: None,
            draws: None,
            kind: FaultKind::ProcessCrash,
            effect: Effect::Crash {
                closes_connections: true,
                leaves: Left::Written,
                wire_dies: false,
            },
            place: PlannedPlace::Node { instance: node.instance, replica: Some(node.replica) },
            at: asker.at + log.plan.tick_ns / 2,
            for_ns: Some(1),
            trigger: None,
        });
    }
    noticed(Mutation::AnswersAnybody, &[World::Turmoil], &trials);
}
