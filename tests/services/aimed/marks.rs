//! `System::must_reach` and `Host::sometimes`.

use super::aimed;
use super::store::{TORN, store};
use aftermath::{Guarantee, Scenario, Sink, Status, System};
use std::cell::OnceCell;
use std::future::{pending, ready};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

#[track_caller]
fn assert_fails(action: impl FnOnce(), expected: &str) {
    let panic = catch_unwind(AssertUnwindSafe(action)).expect_err("it should fail");
    let message = panic.downcast_ref::<String>().expect("a message");
    assert!(message.contains(expected) && !message.contains("is broken"), "{message}");
}

#[test]
fn an_exploration_passes_only_if_some_run_reaches_the_mark() {
    let store = store(|system| _ = system.must_reach(TORN));
    let crashes = store.explore(aimed(6).only(&["process-crash"]));
    let case = &crashes.cases()[0];
    assert_eq!((case.status(), case.never_reached()), (Status::Inconclusive, vec![TORN]));
    assert_fails(|| crashes.assert_held(), "the mark `torn tail` is reached in 0 of 6 runs");

    let errors = store.explore(aimed(20).only(&["storage-refuse"]));
    errors.assert_held();
    assert!(errors.cases()[0].never_reached().is_empty());
    assert!(errors.to_string().contains("runs that reached a mark: `torn tail`"), "{errors}");
}

#[test]
fn a_mark_that_is_never_reached_hides_no_failure() {
    let store = store(|system| _ = system.must_reach("compacted"));
    let explored = store.variants(&["never-syncs"]).explore(aimed(5));
    assert_eq!(explored.cases()[0].status(), Status::Broken);
}

#[test]
fn written_faults_under_a_workload_must_reach_the_mark() {
    let store = store(|system| _ = system.must_reach(TORN)).seeds(0..2);
    let results = store.fault("process-crash", "a", "200ms", "10ms").run();
    assert!(results.records().iter().all(|record| record.status == Status::Held));
    assert_eq!(results.never_reached(), [TORN]);
    assert_fails(
        || results.assert_held(),
        "inconclusive: the mark `torn tail` is reached in 0 of 2",
    );
}

#[test]
fn a_condition_must_be_true_in_some_run_with_inputs() {
    let system = |system: &mut System| {
        let sink = Rc::new(OnceCell::<Sink>::new());
        let started = OnceCell::new();
        let outputs = Rc::clone(&sink);
        system.host("a", move |host| {
            let is_restart = started.set(()).is_err();
            async move {
                host.sometimes("restarted", is_restart);
                pending::<Result<(), ()>>().await
            }
        });
        system.source("client", move |input| {
            ready(outputs.get().map(|sink| sink.output(input.id, "")).ok_or("no sink"))
        });
        system.sink("sink", move |handle| {
            sink.get_or_init(|| handle);
            pending::<Result<(), ()>>()
        });
    };
    let scenario = Scenario::service("idle", system).claims(Guarantee::AtLeastOnce).inputs(20, 25);
    let under = |kind| scenario.clone().seeds(0..1).fault(kind, "a", "600ms", "10ms").run();
    under("process-crash").assert_held();
    assert_fails(|| under("pause").assert_held(), "the mark `restarted` is reached in 0 of 1 run");
}
