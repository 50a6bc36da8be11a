//! An operator of the user's, written and registered through the public API only.

use crate::support::Scratch;
use aftermath::operator::*;
use aftermath::{Scenario, Status};
use std::collections::BTreeMap;

/// Emits the largest value of each key so far.
#[derive(Clone, Default)]
struct Maximum(BTreeMap<u32, i64>);

impl Operator for Maximum {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let largest = self.0.entry(key).or_insert(value);
        *largest = value.max(*largest);
        out.emit(input.semantic, Payload::Pair { key, value: *largest });
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.0]
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Deterministic
    }

    fn digest(&self) -> u64 {
        self.0.iter().fold(0, |hash, (key, value)| mix(mix(hash, (*key).into()), *value as u64))
    }
}

const MAXIMUM: OperatorKind =
    OperatorKind::new("maximum", "the largest value per key", |_| Box::new(Maximum::default()))
        .keyed();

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
fn a_registered_operator_survives_the_loss_of_its_machine() {
    let scratch = Scratch::new("own-operator");
    let path = write(&scratch);
    Scenario::load(path).with_operator(MAXIMUM).run().assert_held();
}

#[test]
fn an_operator_that_does_not_save_its_state_is_broken() {
    let scratch = Scratch::new("forgetful-operator");
    let kind = OperatorKind::new("maximum", "forgets", |_| Box::new(Forgetful::default())).keyed();
    let results = Scenario::load(write(&scratch)).with_operator(kind).run();
    let wrong = results.records().iter().map(|record| (record.status, record.counts.wrong > 0));
    assert_eq!(wrong.collect::<Vec<_>>(), [(Status::Broken, true); 2]);
}
