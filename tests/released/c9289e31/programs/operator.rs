// A user's operator that says which inputs its results contain, which is new in c9289e31.

use aftermath::Scenario;
use aftermath::operator::*;
use std::collections::BTreeMap;

/// Emits the largest value of each key so far.
#[derive(Clone, Default)]
pub struct Maximum(BTreeMap<u32, i64>);

impl Operator for Maximum {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let largest = self.0.entry(key).or_insert(value);
        *largest = value.max(*largest);
        out.added(Aggregate::total(key), input, |before| {
            let before = before.and_then(Payload::value).unwrap_or(value);
            Payload::Pair { key, value: value.max(before) }
        });
        out.emit(input.semantic, Payload::Pair { key, value: *largest });
        out.reported(Aggregate::total(key));
    }

    fn has_aggregates(&self) -> bool {
        true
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

#[test]
fn the_operator_survives_the_loss_of_its_machine() {
    Scenario::load("tests/released/c9289e31/programs/operator.toml").with_operator(MAXIMUM).run().assert_held();
}
