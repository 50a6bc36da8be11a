//! The two tests of a buggy service and its corrected version.
//!
//! One injects the fault that shows the bug. The other is given no fault and must find one, which
//! is a long search, so it is ignored. [`written_and_explored`] makes both from one function:
//!
//! ```text
//! NAME::written          cargo test
//! NAME::gate::explored   the gate with 100 runs, and `.ci/wide explore` with up to 1,000
//! NAME::wide::explored   only `.ci/wide explore`
//! ```

use super::{assert_verdict, inject, with_inputs};
use crate::support::effort::{number, seed_range};
use aftermath::builder::Fault;
use aftermath::{
    Exploration, Guarantee, Record, Scenario, ServiceEntry, ServiceScenario, Status, System,
    service,
};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Exploration must find every bug within so many runs.
const BUDGET: usize = 1_000;
/// The budget of a buggy service that stays inconclusive, so that its exploration never stops early.
const QUICK: usize = 10;
/// The budget of a corrected service, unless `AFTERMATH_EXPLORE_RUNS` gives another.
const CORRECTED_BUDGET: u64 = 100;

/// Makes both tests of a function that takes a [`Check`]. The layer that explores is `gate` or
/// `wide`. Attributes apply to the test under the written fault.
macro_rules! written_and_explored {
    ($(#[$attribute:meta])* $name:ident, $layer:ident) => {
        mod $name {
            use $crate::verdicts::services::pair::Check;

            #[test]
            $(#[$attribute])*
            fn written() {
                super::$name(Check::Written);
            }

            mod $layer {
                #[test]
                #[ignore = "a long search"]
                fn explored() {
                    super::super::$name(super::Check::Explored);
                }
            }
        }
    };
}
pub(super) use written_and_explored;

/// Which of the two tests of a pair is running.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Check {
    /// Runs both variants under the fault that shows the bug.
    Written,
    /// Explores both variants without a written fault.
    Explored,
}

impl Check {
    /// Asserts that the corrected variant holds, and that the buggy one gets this status. Under
    /// the written fault, it must also get this reason.
    #[track_caller]
    pub fn assert(self, pair: Pair, status: Status, reason: &str) {
        self.assert_with(pair, status, reason, |_| ());
    }

    /// Like [`Check::assert`]. `assert_more` gets the buggy variant's run under the written fault.
    #[track_caller]
    pub fn assert_with(self, pair: Pair, status: Status, reason: &str, assert_more: fn(&Record)) {
        match self {
            Check::Written => assert_more(&check_written(&pair.written(), status, reason)),
            Check::Explored => {
                assert_found(&pair.unwritten(), pair.more_kinds, status);
                assert_not_accused(&pair.unwritten(), pair.more_kinds);
            }
        }
    }
}

pub(super) struct Pair {
    scenario: ServiceScenario,
    fault: Fault,
    /// What the corrected service guarantees under all faults, if that is less than under `fault`.
    in_general: Option<Guarantee>,
    /// The kinds of fault that it must survive beyond the default ones.
    more_kinds: &'static [&'static str],
}

/// A buggy and a corrected variant under a fault. `describe` gets whether it is the buggy one.
pub(super) fn pair(fault: Fault, describe: fn(&mut System, bool)) -> Pair {
    let entry = service("pair", move |system| describe(system, system.variant() == "buggy"));
    let scenario = Scenario::of(ServiceEntry { variants: &["buggy", "corrected"], ..entry });
    Pair { scenario: with_inputs(scenario), fault, in_general: None, more_kinds: &[] }
}

impl Pair {
    pub fn claims(self, claims: Guarantee) -> Pair {
        Pair { scenario: self.scenario.claims(claims), ..self }
    }

    pub fn filters(self) -> Pair {
        Pair { scenario: self.scenario.filters(), ..self }
    }

    pub fn aggregates(self) -> Pair {
        Pair { scenario: self.scenario.aggregates(), ..self }
    }

    /// For a service that retries without deduplication. It is exactly once under the written
    /// fault, which loses no acknowledgement.
    pub fn may_duplicate(self) -> Pair {
        Pair { in_general: Some(Guarantee::AtLeastOnce), ..self }
    }

    pub fn survives(self, more_kinds: &'static [&'static str]) -> Pair {
        Pair { more_kinds, ..self }
    }

    /// The pair under its fault.
    pub fn written(&self) -> ServiceScenario {
        inject(self.fault.clone(), self.scenario.clone())
    }

    /// The pair without a fault.
    pub fn unwritten(&self) -> ServiceScenario {
        self.in_general.into_iter().fold(self.scenario.clone(), ServiceScenario::claims)
    }
}

/// Checks that the corrected variant holds, and that the buggy one has this status and reason.
/// Returns the record of the buggy one.
#[track_caller]
pub(super) fn check_written(pair: &ServiceScenario, status: Status, reason: &str) -> Record {
    let results = pair.run();
    let [buggy, corrected] = results.records() else { panic!("not one run of each variant") };
    assert_eq!(corrected.status, Status::Held, "corrected: {:?}", corrected.reasons);
    assert_verdict(buggy, status, reason);
    assert!(catch_unwind(AssertUnwindSafe(|| results.assert_held())).is_err());
    buggy.clone()
}

/// Checks that exploring the buggy variant ends with this status. Prints the runs that it needed.
#[track_caller]
pub(super) fn assert_found(pair: &ServiceScenario, more_kinds: &[&str], status: Status) {
    explore_buggy(pair, |all| all.with(more_kinds), status);
}

/// Checks that the corrected variant holds under exploration.
#[track_caller]
pub(super) fn assert_not_accused(pair: &ServiceScenario, more_kinds: &[&str]) {
    explore_corrected(pair, |all| all.with(more_kinds));
}

/// Explores both variants of a service that is made to survive only these kinds of fault.
#[track_caller]
pub(super) fn assert_told_apart(pair: &ServiceScenario, kinds: &[&str]) {
    explore_buggy(pair, |all| all.only(kinds), Status::Broken);
    explore_corrected(pair, |all| all.only(kinds));
}

#[track_caller]
fn explore_buggy(pair: &ServiceScenario, kinds: impl Fn(Exploration) -> Exploration, to: Status) {
    let runs = if to == Status::Broken { BUDGET } else { QUICK };
    for (order, exploration) in orders(kinds(Exploration::runs(runs)).shrink_runs(0)) {
        let explored = pair.clone().variants(&["buggy"]).seeds(0..10).explore(exploration);
        let buggy = &explored.cases()[0];
        assert_eq!(buggy.status(), to, "{order}: {explored}");
        let thread = std::thread::current();
        let reason = &buggy.example().reasons[0];
        let test = thread.name().unwrap_or_default();
        println!("{test}: {to:?} in {} runs of the {order} order: {reason}", buggy.runs());
    }
}

fn orders(exploration: Exploration) -> [(&'static str, Exploration); 2] {
    [("default", exploration.clone()), ("aimed", exploration.aimed())]
}

#[track_caller]
fn explore_corrected(pair: &ServiceScenario, kinds: impl Fn(Exploration) -> Exploration) {
    let runs = number("AFTERMATH_EXPLORE_RUNS").unwrap_or(CORRECTED_BUDGET) as usize;
    for (_, exploration) in orders(kinds(Exploration::runs(runs)).shrink_runs(40)) {
        pair.clone()
            .variants(&["corrected"])
            .seeds(seed_range(10))
            .explore(exploration)
            .assert_held();
    }
}
