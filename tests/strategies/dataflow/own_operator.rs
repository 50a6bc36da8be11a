//! The operator of the manual with a bug, registered through the public API only.

use crate::docs::examples::operator::Maximum;
use crate::support::{Scratch, text_of};
use aftermath::operator::*;
use aftermath::{Scenario, Status};

/// [`Maximum`] with a bug: it leaves its table out of checkpoints.
#[derive(Clone, Default)]
struct Forgetful(Maximum);

impl Operator for Forgetful {
    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        self.0.apply(now, input, out);
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        Vec::new()
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Deterministic
    }

    fn digest(&self) -> u64 {
        0
    }
}

fn write(scratch: &Scratch) -> String {
    let pipeline = r#"
        strategies = ["passive-standby", "checkpoint-rollback"]
        [pipeline]
        parallelism = { x = 2 }
        [pipeline.operators]
        in = { kind = "source" }
        x = { kind = "maximum", from = "in" }
        out = { kind = "sink", from = "x" }
    "#;
    scratch.write("own.toml", format!("{pipeline}{}{}", super::SETTINGS, super::LOSS))
}

#[test]
fn an_operator_that_does_not_save_its_state_is_broken() {
    let scratch = Scratch::new("forgetful-operator");
    let kind = OperatorKind::new("maximum", "forgets", |_| Box::new(Forgetful::default())).keyed();
    let results = Scenario::load(write(&scratch)).with_operator(kind).run();
    let wrong = results.records().iter().map(|record| (record.status, record.counts.wrong > 0));
    assert_eq!(wrong.collect::<Vec<_>>(), [(Status::Broken, true); 2]);
}

#[test]
fn the_inputs_that_an_own_operator_forgets_are_counted() {
    let scratch = Scratch::new("counted-operator");
    let text = text_of("tests/strategies/inputs/at-least-once.toml")
        .replace("kind = \"count\"", "kind = 'maximum'");
    let kind = OperatorKind::new("maximum", "correct", |_| Box::new(Maximum::default())).keyed();
    let results = Scenario::load(scratch.write("own.toml", text)).with_operator(kind).run();
    let amnesia = results.records().iter().find(|record| record.run.case == "amnesia").unwrap();
    let inputs = amnesia.counts.inputs.expect("the operator declares its aggregates");
    // The built-in count lacks as many inputs after this fault.
    assert_eq!((inputs.missing, inputs.repeated, inputs.unexplained), (1_805, 0, 0));
}
