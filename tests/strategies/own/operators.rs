//! Operators that see watermarks or keep every tuple, and the grounds of a verdict.

use super::FOLDER;
use aftermath::operator::{Nanos, Operator, OperatorClass, OperatorKind, Outputs, Payload, Span};
use aftermath::operator::{StatePart, StatelessOperator, Tuple};
use aftermath::{Results, Scenario, Status};

/// Passes on the pairs with an even value.
#[derive(Clone)]
struct Even;

impl StatelessOperator for Even {
    fn apply(&self, input: &Tuple, out: &mut Outputs) {
        if matches!(input.payload, Payload::Pair { value, .. } if value % 2 == 0) {
            out.emit(input.semantic, input.payload.clone());
        }
    }
}

const EVEN: OperatorKind =
    OperatorKind::new("even", "drops odd values", |_| Box::new(Even)).keyed();

fn forget_the_counts(even: OperatorKind) -> Results {
    Scenario::load(format!("{FOLDER}/filter.toml")).with_operator(even).run()
}

#[test]
fn wrong_values_excuse_other_outputs_only_behind_a_filter() {
    let results = forget_the_counts(EVEN);
    results.assert_held();
    let held = &results.records()[0];
    assert!(held.counts.unexpected > 0 && !held.excuses.is_empty(), "{held:?}");
    assert!(!held.conditions.losses.is_empty() && !held.conditions.is_empty());

    // This declaration is false, so the same outputs now break the claim.
    let keeping = EVEN.keeping_every_tuple();
    assert!(keeping.keeps_every_tuple && !EVEN.keeps_every_tuple && !EVEN.reads_watermarks);
    let results = forget_the_counts(keeping);
    let broken = &results.records()[0];
    assert_eq!(broken.status, Status::Broken);
    let grounds = broken.grounds();
    assert!(
        broken.grounds.as_ref() == Some(&grounds) && !grounds.cut_short && !grounds.worlds_differ
    );
    let is_of_values = |property: Option<String>| property.as_deref() == Some("value");
    let mut violations = grounds.violations.iter();
    let violation =
        violations.find(|found| is_of_values(found.property.map(|name| name.to_string())));
    assert!(grounds.has_violation(violation.unwrap().checker));
}

/// Passes on all tuples, and the watermarks if it is told to.
#[derive(Clone)]
struct Relay {
    passes_watermarks: bool,
}

impl Operator for Relay {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        assert!(!input.is_marker() && !input.payload.is_watermark());
        out.emit(input.semantic, input.payload.clone());
    }

    fn watermark(&mut self, _now: Nanos, watermark: &Tuple, out: &mut Outputs) {
        assert!(watermark.is_marker() && watermark.payload.is_watermark());
        if self.passes_watermarks {
            out.emit(watermark.semantic, Payload::Watermark);
        }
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

fn markers_sent(relay: OperatorKind) -> u64 {
    let results =
        Scenario::load(format!("{FOLDER}/watermarks.toml")).with_operator(relay.keyed()).run();
    let record = &results.records()[0];
    assert_eq!(record.counts.unique, 10, "{record:?}");
    record.overhead.traffic["marker"].messages
}

#[test]
fn an_operator_decides_whether_watermarks_go_on() {
    let with = markers_sent(OperatorKind::new("relay", "", |_| {
        Box::new(Relay { passes_watermarks: true })
    }));
    let without = markers_sent(OperatorKind::new("relay", "", |_| {
        Box::new(Relay { passes_watermarks: false })
    }));
    assert!(with > without && without > 0, "{with} and {without}");
}
