//! The library `aftermath` in a `#[test]`: it passes, fails with evidence, or refuses a wrong file.

use crate::support::{SMALL, Scratch, root};
use aftermath::Scenario;
use aftermath::strategy::StrategyEntry;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The text of the panic of `assert_held`, if it panics.
fn complaint(scenario: &Scenario) -> Option<String> {
    let results = scenario.run();
    let panic = catch_unwind(AssertUnwindSafe(|| results.assert_held())).err()?;
    Some(panic.downcast_ref::<String>().expect("the panic has a text").clone())
}

#[test]
#[ignore = "gate"]
fn a_scenario_that_keeps_its_promises_passes_and_writes_a_report() {
    let results = Scenario::load(root().join("scenarios/honest.toml")).seeds(0..1).run();
    results.assert_held();
    assert!(!results.records().is_empty());
    let scratch = Scratch::new("library");
    results.write_report(scratch.path()).expect("the folder can be written");
    assert!(scratch.path().join("report.html").exists());
}

#[test]
fn a_broken_promise_panics_with_evidence_and_a_line_that_runs_it_again() {
    let planted = Scenario::load(root().join("scenarios/planted/static-role.toml")).seeds(3..4);
    let text = complaint(&planted).expect("the bug is found");
    assert!(text.contains("under passive-standby is broken"), "{text}");
    let line = "AFTERMATH_SEED=3 cargo test cli::library::a_broken_promise_panics";
    assert!(text.contains(line), "{text}");
}

#[test]
fn a_fault_without_effect_does_not_pass() {
    let scratch = Scratch::new("library-late");
    let late = r#"
        strategies = ["passive-standby"]
        pipeline = { name = "keyed-count", protect = ["count"] }
        input = { rate_per_s = 1000, generated = { tuples = 100, keys = 5 } }
        fault = [{ process-crash = { node = "count" }, at = "50s" }]
    "#;
    let file = scratch.write("late.toml", late);
    let text = complaint(&Scenario::load(file)).expect("nothing was tested");
    assert!(text.contains("is inconclusive: nothing was tested"), "{text}");
}

#[test]
fn a_problem_in_the_scenario_is_told_with_its_place() {
    let scratch = Scratch::new("library-mistake");
    let file = scratch.write("wrong.toml", "pipeline = { nam = \"window\" }");
    let run = || Scenario::load(&file).run();
    let panic = catch_unwind(run).expect_err("the scenario is wrong");
    let text = panic.downcast_ref::<String>().expect("the panic has a text");
    assert!(text.contains("wrong.toml:1:") && text.contains("did you mean"), "{text}");
}

#[test]
fn a_strategy_that_the_scenario_does_not_run_is_named() {
    let scratch = Scratch::new("library-unnamed");
    let other = r#"
        strategies = ["amnesia"]
        pipeline = { name = "keyed-count", protect = ["count"] }
        input = { rate_per_s = 1000, generated = { tuples = 100, keys = 5 } }
    "#;
    let file = scratch.write("other.toml", other);
    let mine = StrategyEntry { name: "mine", ..aftermath_systems::strategies::amnesia::ENTRY };
    let run = catch_unwind(|| Scenario::load(&file).with(mine).run());
    let panic = run.expect_err("`mine` does not run");
    let text = panic.downcast_ref::<String>().expect("the panic has a text");
    assert!(text.contains("mine did not run"), "{text}");
}

#[test]
fn a_strategy_that_does_not_run_by_default_can_be_selected() {
    let scratch = Scratch::new("library-selected");
    let file = scratch.write("small.toml", SMALL);
    let results = Scenario::load(&file).strategy("uncoordinated").run();
    let ran = Vec::from_iter(results.records().iter().map(|record| &record.run.strategy));
    assert_eq!(ran, ["uncoordinated"]);
    let panic = catch_unwind(|| Scenario::load(&file).strategy("none")).expect_err("unknown");
    let text = panic.downcast_ref::<String>().expect("the panic has a text");
    assert!(text.contains("there is no strategy `none`; there are: amnesia"), "{text}");
}
