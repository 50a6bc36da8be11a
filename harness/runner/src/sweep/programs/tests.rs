//! Tests of the plan of a sweep, on models of workers whose outcomes can be computed.
//!
//! A worker takes orders from a queue, and runs a list of operations for each. An order that was
//! not acknowledged is delivered again after a crash. A request whose reply is lost is sent again.

use super::fault::{FaultForm, SweepScope, SweptFaultKind};
use super::plan::CaseSweepPlan;
use super::recovery::RecoveryRun;
use super::settings::ProgramSweepOptions;
use super::share::{SingleRuns, single_runs};
use super::survey::ObservedRun;
use aftermath_application::targets::inputs::RelatedInputs;
use aftermath_core::points::{Action, Content, FileChange, Message, Peer, Point, Points, Side};
use aftermath_judge::steps::Roles;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

const ORDERS: u64 = 20;

#[derive(Clone, Copy, PartialEq, Debug)]
enum Operation {
    Acknowledge,
    Insert,
    /// An insert that does nothing if the row exists. It has the name of a plain one.
    InsertOnce,
    /// Sets a marker, and skips the inserts if it was set before.
    Mark,
    Log,
}

impl Operation {
    /// The name and the size of its request.
    fn request(self) -> (&'static str, u64) {
        match self {
            Operation::Acknowledge => ("XACK orders", 60),
            Operation::Insert => ("INSERT payments", 40),
            Operation::InsertOnce => ("INSERT payments", 90),
            Operation::Mark => ("SETNX seen:N", 30),
            Operation::Log => ("INCR handled", 30),
        }
    }
}

#[derive(Clone, Debug)]
struct Worker {
    usual: Vec<Operation>,
    /// The operations for one order in ten.
    rare: Vec<Operation>,
    /// For each order, whether it is waiting when the worker asks for it.
    backlog: Vec<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Outcome {
    Held,
    Lost,
    Duplicated,
}

/// What the servers know of one order.
#[derive(Default)]
struct Order {
    rows: u32,
    is_marked: bool,
    is_acknowledged: bool,
}

impl Order {
    fn handle(&mut self, operations: &[Operation]) {
        let mut skips = false;
        for operation in operations {
            match operation {
                Operation::Acknowledge => self.is_acknowledged = true,
                Operation::Insert if !skips => self.rows += 1,
                Operation::InsertOnce if !skips => self.rows = self.rows.max(1),
                Operation::Mark => skips = std::mem::replace(&mut self.is_marked, true),
                Operation::Insert | Operation::InsertOnce | Operation::Log => {}
            }
        }
    }
}

/// The outcome of a fault after the first `done` operations of an order.
fn outcome(operations: &[Operation], done: usize, kind: SweptFaultKind) -> Outcome {
    let mut order = Order::default();
    if kind == SweptFaultKind::LostReply && done > 0 {
        order.handle(&[&operations[..done], &operations[done - 1..]].concat());
    } else {
        order.handle(&operations[..done]);
        if !order.is_acknowledged {
            order.handle(operations);
        }
    }
    match order.rows {
        0 => Outcome::Lost,
        1 => Outcome::Held,
        _ => Outcome::Duplicated,
    }
}

/// The points of a run, each with its order and the number of operations done for that order.
#[derive(Default)]
struct Run {
    points: Points,
    places: BTreeMap<Nanos, (u64, usize)>,
    now_ns: Nanos,
}

impl Run {
    fn pass(&mut self, node: &str, action: Action, peer: Option<Peer>) {
        self.now_ns += 10_000;
        let mut point = Point { at_ns: self.now_ns, node: node.into(), action, peer, nth: 0 };
        let is_same = |other: &&Point| other.node == node && other.name() == point.name();
        point.nth = 1 + self.points.list.iter().filter(is_same).count() as u64;
        self.points.list.push(point);
    }

    fn call(&mut self, (name, bytes): (&str, u64), wait_ns: Nanos, place: (u64, usize)) {
        let peer = |host: &str, side| Some(Peer { host: host.into(), side, bytes });
        let request = Message::Named(name.into());
        self.pass("worker1", Action::Send(request.clone()), peer("db1", Side::Server));
        self.places.insert(self.now_ns, place);
        self.now_ns += wait_ns;
        self.pass("db1", Action::Answer(name.into()), peer("worker1", Side::Client));
        self.pass("worker1", Action::Reply(request, Content::Data), peer("db1", Side::Server));
        self.places.insert(self.now_ns, place);
    }
}

impl Worker {
    fn operations(&self, order: u64) -> &[Operation] {
        if order % 10 == 7 { &self.rare } else { &self.usual }
    }

    fn run(&self) -> Run {
        let mut run = Run::default();
        for order in 0..ORDERS {
            let wait_ns = if self.backlog[order as usize] { 0 } else { 50 * MILLISECOND };
            run.call(("XREADGROUP orders", 100), wait_ns, (order, 0));
            for (operation, done) in self.operations(order).iter().zip(1..) {
                run.call(operation.request(), 0, (order, done));
            }
        }
        run
    }

    /// The kinds of outcome that a sweep finds for each kind of fault, and its number of runs.
    fn sweep(&self, every_point: bool) -> (BTreeSet<(SweptFaultKind, Outcome)>, usize) {
        let run = self.run();
        let plan = planned(&run.points, &SweepScope { every_point, ..default_scope() });
        let found = plan.trials.iter().map(|trial| {
            let (order, done) = run.places[&trial.point.at_ns];
            (trial.kind, outcome(self.operations(order), done, trial.kind))
        });
        (found.collect(), plan.trials.len())
    }
}

fn roles() -> Roles {
    let nodes = [("worker1", "worker"), ("db1", "db")];
    nodes.into_iter().map(|(node, role)| (node.to_string(), role.to_string())).collect()
}

/// The kinds of fault whose outcomes the model knows.
fn default_scope() -> SweepScope {
    SweepScope {
        kinds: [SweptFaultKind::Crash, SweptFaultKind::LostReply, SweptFaultKind::PowerLoss].into(),
        ..SweepScope::default()
    }
}

fn planned(points: &Points, scope: &SweepScope) -> CaseSweepPlan {
    let observed = ObservedRun { points, roles: &roles(), inputs: &RelatedInputs::default() };
    let mut plan = CaseSweepPlan::new(observed, scope);
    plan.finish(observed, scope);
    plan
}

fn steady(usual: &[Operation], rare: &[Operation]) -> Worker {
    Worker { usual: usual.to_vec(), rare: rare.to_vec(), backlog: vec![false; ORDERS as usize] }
}

/// Operations that write one row if nothing fails, in any order.
fn operations() -> impl Strategy<Value = Vec<Operation>> {
    let insert = prop_oneof![Just(Operation::Insert), Just(Operation::InsertOnce)];
    let parts = (insert, any::<bool>(), 0..4_usize);
    let listed = parts.prop_map(|(insert, has_marker, logs)| {
        let mut operations = vec![insert, Operation::Acknowledge];
        operations.extend(has_marker.then_some(Operation::Mark));
        operations.extend(vec![Operation::Log; logs]);
        operations
    });
    listed.prop_shuffle()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, failure_persistence: None, ..Default::default() })]

    #[test]
    fn the_default_sweep_finds_every_kind_of_outcome_that_all_points_have(
        usual in operations(),
        rare in operations(),
        backlog in proptest::collection::vec(proptest::bool::weighted(0.3), ORDERS as usize),
    ) {
        let worker = Worker { usual, rare, backlog };
        let (of_all_points, all_runs) = worker.sweep(true);
        let (of_default, runs) = worker.sweep(false);
        prop_assert_eq!(of_default, of_all_points);
        prop_assert!(3 * runs < all_runs, "{runs} of {all_runs} runs");
    }
}

#[test]
fn a_rare_path_is_tried_although_its_steps_have_the_usual_names() {
    use Operation::{Acknowledge, Insert, InsertOnce};
    let correct = [InsertOnce, Acknowledge];
    let after_crashes = |rare: &[Operation]| -> Vec<Outcome> {
        let found = steady(&correct, rare).sweep(false).0.into_iter();
        found
            .filter(|(kind, _)| *kind == SweptFaultKind::Crash)
            .map(|(_, outcome)| outcome)
            .collect()
    };
    assert_eq!(after_crashes(&correct), [Outcome::Held]);
    assert_eq!(after_crashes(&[Acknowledge, InsertOnce]), [Outcome::Held, Outcome::Lost]);
    assert_eq!(after_crashes(&[Insert, Acknowledge]), [Outcome::Held, Outcome::Duplicated]);
}

/// The places within an order at which a sweep crashes a worker, if `handle` makes its points.
fn crashed_places(step: &str, handle: impl Fn(&mut Run, u64)) -> BTreeSet<usize> {
    let mut run = Run::default();
    for order in 0..ORDERS {
        run.call(("XREADGROUP orders", 100), 50 * MILLISECOND, (order, 0));
        handle(&mut run, order);
    }
    // Beside faults of the scenario, each chosen place has a run of its own.
    let plan = planned(&run.points, &SweepScope { has_own_faults: true, ..default_scope() });
    let crashes =
        plan.trials.iter().filter(|it| it.kind == SweptFaultKind::Crash && it.step == step);
    crashes.map(|trial| run.places[&trial.point.at_ns].1).collect()
}

#[test]
fn each_write_of_a_series_is_tried_unless_a_sync_marks_its_end() {
    let write = |run: &mut Run, order| {
        for place in 1..=8 {
            run.pass("worker1", Action::File(FileChange::Write, "db-wal".into()), None);
            run.places.insert(run.now_ns, (order, place));
        }
    };
    assert_eq!(crashed_places("write db-wal", write), BTreeSet::from_iter(1..=8));
    let synced = crashed_places("write db-wal", |run, order| {
        write(run, order);
        run.pass("worker1", Action::File(FileChange::Sync, "db-wal".into()), None);
    });
    assert!(synced.len() <= 4, "{synced:?}");
    let checkpointed = crashed_places("write db-wal", |run, order| {
        write(run, order);
        run.pass("worker1", Action::File(FileChange::Sync, "db-wal".into()), None);
        run.pass("worker1", Action::File(FileChange::Write, "db".into()), None);
    });
    assert_eq!(checkpointed, BTreeSet::from_iter(1..=8));
}

#[test]
fn each_request_of_a_series_is_tried_unless_their_number_varies() {
    let commit = |run: &mut Run, order, count| {
        for place in 1..=count {
            run.call(("COMMIT", 10), 0, (order, place));
        }
    };
    let steady = crashed_places("COMMIT to db1", |run, order| commit(run, order, 7));
    assert_eq!(steady, BTreeSet::from_iter(1..=7));
    let looped =
        crashed_places("COMMIT to db1", |run, order| commit(run, order, 7 + order as usize % 2));
    assert!(looped.len() <= 4, "{looped:?}");
}

#[test]
fn a_backing_service_is_left_out_unless_it_is_named() {
    let operations = [Operation::Insert, Operation::Acknowledge];
    let points = steady(&operations, &operations).run().points;
    let plan = planned(&points, &default_scope());
    assert!(plan.trials.iter().all(|trial| trial.role == "worker"));
    assert_eq!(plan.table.not_tried[0], "3 steps of db: sweep them with --role db");

    let scope = SweepScope { nodes: ["db1".to_string()].into(), ..default_scope() };
    let plan = planned(&points, &scope);
    let tried: BTreeSet<_> = plan.trials.iter().map(|trial| (&*trial.role, trial.kind)).collect();
    assert_eq!(tried, [("db", SweptFaultKind::Crash), ("db", SweptFaultKind::LostReply)].into());
}

#[test]
fn only_a_node_that_writes_to_its_disk_loses_power() {
    let loses_power = |path: &str| {
        let mut run = Run::default();
        run.call(("POP", 10), 0, (0, 0));
        run.pass("worker1", Action::File(FileChange::Write, path.into()), None);
        let plan = planned(&run.points, &default_scope());
        plan.trials.iter().any(|trial| trial.kind == SweptFaultKind::PowerLoss)
    };
    assert!(loses_power("journal"));
    assert!(loses_power("/tmp/state"));
    assert!(!loses_power("$RUN/lock"));
}

#[test]
fn second_faults_come_in_the_recovery_and_not_in_the_work_after_it() {
    let operations = [Operation::Insert, Operation::Acknowledge];
    let mut run = steady(&operations, &operations).run();
    let plan = planned(&run.points, &default_scope());
    let first = run.points.list.last().expect("a point").clone();
    let (roles, inputs) = (&roles(), &RelatedInputs::default());
    let observed = ObservedRun { points: &run.points, roles, inputs };
    assert!(RecoveryRun::new(&plan, observed, &first).outlasts_load());
    run.now_ns += SECOND;
    run.call(("XPENDING orders", 50), 0, (0, 0));
    run.call(Operation::Acknowledge.request(), 0, (0, 0));
    run.call(("XREADGROUP orders", 100), 50 * MILLISECOND, (0, 0));
    run.call(Operation::Insert.request(), 0, (0, 0));

    let recovery =
        RecoveryRun::new(&plan, ObservedRun { points: &run.points, roles, inputs }, &first);
    assert!(!recovery.outlasts_load());
    let seconds = recovery.trials(&default_scope(), &[SweptFaultKind::Crash].into());
    let steps: BTreeSet<&str> = seconds.iter().map(|trial| trial.step.as_str()).collect();
    let expected = ["XPENDING orders to db1", "XACK orders to db1", "XREADGROUP orders to db1"];
    assert_eq!(steps, expected.into());
    assert!(seconds.iter().all(|trial| trial.point.at_ns > first.at_ns));
}

/// The steps at which a kind of fault gets a run of its own, if a worker makes these changes to a file.
fn steps_with_runs(kind: SweptFaultKind, file: &str, changes: &[FileChange]) -> Vec<String> {
    let mut run = Run::default();
    run.pass("worker1", Action::File(FileChange::Create, "own".into()), None);
    run.call(("POP", 10), 50 * MILLISECOND, (0, 0));
    for change in changes {
        run.pass("worker1", Action::File(*change, file.into()), None);
    }
    let plan = planned(&run.points, &SweepScope { kinds: [kind].into(), ..SweepScope::default() });
    let cells = plan.table.steps.iter().flat_map(|step| &step.faults);
    let places = plan.trials.iter().map(|trial| 1 + trial.stands_for.len() as u64);
    assert_eq!(places.sum::<u64>(), cells.map(|cell| cell.runs).sum::<u64>());
    plan.trials.into_iter().map(|trial| trial.step).filter(|step| step.ends_with(file)).collect()
}

#[test]
fn faults_that_leave_the_same_state_share_a_run() {
    use FileChange::{Sync, Write};
    assert_eq!(steps_with_runs(SweptFaultKind::Crash, "log", &[Write, Sync]), ["write log"]);
    assert_eq!(steps_with_runs(SweptFaultKind::PowerLoss, "log", &[Write, Sync]), ["sync log"]);
    // This write may be its own sync, and the next one is not on the node's disk.
    assert_eq!(steps_with_runs(SweptFaultKind::PowerLoss, "log", &[Write]), ["write log"]);
    assert_eq!(steps_with_runs(SweptFaultKind::PowerLoss, "$RUN/log", &[Write, Sync]).len(), 2);
    // A mapped file changes without a write.
    assert_eq!(steps_with_runs(SweptFaultKind::Crash, "log", &[Sync]), ["sync log"]);
}

#[test]
fn the_one_write_that_can_tear_gets_a_run_of_its_own() {
    let mut run = Run::default();
    for _ in 0..20 {
        run.pass("worker1", Action::File(FileChange::Write, "log".into()), None);
        run.pass("worker1", Action::File(FileChange::Sync, "log".into()), None);
    }
    let torn = aftermath_core::faults::Keeps::Torn;
    run.points.partial_outcomes.insert(34, vec![torn]);
    let plan = planned(
        &run.points,
        &SweepScope { kinds: [SweptFaultKind::PowerLoss].into(), ..SweepScope::default() },
    );
    let tearing = plan.trials.iter().filter(|trial| trial.form == FaultForm::Keeping(torn));
    assert_eq!(Vec::from_iter(tearing.map(|trial| &trial.point)), [&run.points.list[34]]);
}

#[test]
fn sigterm_is_sent_only_to_a_handler_and_also_in_the_wait_before_a_step() {
    let mut run = Run::default();
    run.call(("POP", 10), 0, (0, 0));
    run.now_ns += SECOND;
    run.call(("INSERT payments", 10), 0, (0, 0));
    let scope = SweepScope {
        kinds: [SweptFaultKind::Stop, SweptFaultKind::ErrorReply].into(),
        ..SweepScope::default()
    };
    let plan = planned(&run.points, &scope);
    assert!(plan.trials.is_empty());
    for start in ["process-stop of worker, where no handler", "error-reply, since no step"] {
        assert!(plan.table.not_tried.iter().any(|clause| clause.starts_with(start)), "{start}");
    }

    run.points.with_sigterm_handler.insert("worker1".into());
    let plan = planned(&run.points, &scope);
    let places = plan.trials.iter().map(|it| (&*it.step, matches!(it.form, FaultForm::InWait(_))));
    let insert = "INSERT payments to db1";
    assert_eq!(Vec::from_iter(places), [("POP to db1", false), (insert, false), (insert, true)]);
}

#[test]
fn a_step_is_selected_by_its_name_with_or_without_its_operation() {
    let selects = |part: &str| {
        SweepScope { steps: vec![part.into()], ..SweepScope::default() }
            .selects("POST /rpc#charge to bank1")
    };
    assert!(selects("POST /rpc to bank1") && selects("#charge") && !selects("#refund"));
}

/// The plan for a worker that makes these calls for each order.
fn plan_of_calls(calls: &[&str]) -> CaseSweepPlan {
    let mut run = Run::default();
    for order in 0..4 {
        run.call(("BLPOP orders", 100), 50 * MILLISECOND, (order, 0));
        for name in calls {
            run.call((name, 50), 0, (order, 0));
        }
    }
    planned(&run.points, &default_scope())
}

const CHECKOUT: [&str; 6] =
    ["SET", "SELECT users", "BEGIN", "INSERT orders", "COMMIT", "UPDATE points"];

fn shard_of(plan: &CaseSweepPlan, shard: (usize, usize)) -> SingleRuns {
    single_runs(plan, &ProgramSweepOptions { shard, ..ProgramSweepOptions::default() })
}

#[test]
fn the_first_pass_begins_with_a_crash_at_the_commit_and_has_no_reads() {
    let runs = shard_of(&plan_of_calls(&CHECKOUT), (0, 1)).first_pass;
    let first = &runs[0].faults[0];
    assert_eq!((first.kind, &*first.step), (SweptFaultKind::Crash, "COMMIT to db1"));
    let steps: BTreeSet<&str> = runs.iter().map(|run| &*run.faults[0].step).collect();
    let expected = [
        "BLPOP orders to db1",
        "reply to BLPOP orders from db1",
        "COMMIT to db1",
        "UPDATE points to db1",
    ];
    assert_eq!(steps, expected.into());
}

#[test]
fn shards_have_every_run_once_and_each_has_every_kind_in_its_first_pass() {
    let plan = plan_of_calls(&CHECKOUT);
    let mut strata = Vec::new();
    for shard in 0..2 {
        let SingleRuns { first_pass, others } = shard_of(&plan, (shard, 2));
        let kinds: BTreeSet<_> = first_pass.iter().map(|run| run.faults[0].kind).collect();
        assert_eq!(kinds, [SweptFaultKind::Crash, SweptFaultKind::LostReply].into());
        strata.extend(first_pass.iter().chain(&others).map(|run| run.stratum as usize));
    }
    strata.sort_unstable();
    assert_eq!(strata, Vec::from_iter(1..=plan.trials.len()));
}

#[test]
fn places_are_named_by_changes_so_that_further_reads_add_none() {
    let places = |calls: &[&str]| {
        BTreeSet::from_iter(plan_of_calls(calls).trials.into_iter().map(|it| it.place))
    };
    let usual = places(&CHECKOUT);
    assert!(usual.contains("in reply to BLPOP orders, after COMMIT of INSERT orders"), "{usual:?}");
    let with_reads =
        [&CHECKOUT[..5], &["BEGIN", "SELECT flags", "COMMIT"], &CHECKOUT[5..]].concat();
    assert_eq!(places(&with_reads), usual);
    let twice = places(&[&CHECKOUT[..], &["UPDATE points"]].concat());
    assert_eq!(
        Vec::from_iter(twice.difference(&usual)),
        ["in reply to BLPOP orders, after UPDATE points #2"]
    );
}

#[test]
fn a_heartbeat_between_the_calls_of_an_input_changes_no_place() {
    let mut run = Run::default();
    for order in 0..4 {
        run.call(("BLPOP orders", 100), 50 * MILLISECOND, (order, 0));
        for name in CHECKOUT {
            run.call((name, 50), 0, (order, 0));
            if (order, name) == (0, "COMMIT") {
                run.call(("PUBLISH heartbeat", 50), 0, (order, 0));
                run.call(("SELECT flags", 50), 0, (order, 0));
            }
        }
    }
    let beat = run.points.list.iter().find(|point| point.name().starts_with("PUBLISH")).unwrap();
    run.points.after_break = vec![beat.clone(); 2];
    let trials = planned(&run.points, &SweepScope { every_point: true, ..default_scope() }).trials;
    let place = &trials.iter().find(|trial| trial.step == "SELECT flags to db1").unwrap().place;
    assert_eq!(place, "in reply to BLPOP orders, after COMMIT of INSERT orders");
}
