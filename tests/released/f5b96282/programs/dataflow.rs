// Custom operators in a graph.

use super::FOLDER;
use aftermath::operator::{Field, Nanos, Operator, OperatorClass, OperatorKind, OptionDoc};
use aftermath::operator::{OptionKind, Options, Outputs, Payload, Positions, SemanticId, Span};
use aftermath::operator::{StatePart, StatelessOperator, Tuple, mix};
use aftermath::{Registry, Scenario, Status};
use std::collections::BTreeMap;

#[derive(Clone)]
struct Scale(i64);

impl StatelessOperator for Scale {
    fn apply(&self, input: &Tuple, out: &mut Outputs) {
        if let Payload::Pair { key, value } = input.payload {
            out.emit(input.semantic, Payload::Pair { key, value: value * self.0 });
        }
    }
}

const SCALE: OperatorKind = OperatorKind::new("scale", "multiplies", |options: &Options| {
    Box::new(Scale(options.number("times") as i64))
})
.with_options(&[OptionDoc { name: "times", kind: OptionKind::Number(1, 9), default: "2", doc: "" }])
.keyed();

/// The largest value of each key so far. With `saves` off, checkpoints lack it.
#[derive(Clone, Default)]
struct Maximum {
    largest: BTreeMap<u32, i64>,
    saves: bool,
}

impl Operator for Maximum {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let largest = self.largest.entry(key).or_insert(value);
        *largest = value.max(*largest);
        out.emit(input.semantic, Payload::Pair { key, value: *largest });
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        if self.saves { vec![&mut self.largest] } else { Vec::new() }
    }

    fn entries_held(&self) -> usize {
        self.largest.len()
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Deterministic
    }

    fn digest(&self) -> u64 {
        self.largest.iter().fold(0, |hash, (key, value)| mix(mix(hash, (*key).into()), *value as u64))
    }
}

const MAXIMUM: OperatorKind = OperatorKind::new("maximum", "the largest value per key", |_| {
    Box::new(Maximum { saves: true, ..Maximum::default() })
})
.keyed();

/// Two records for each input.
#[derive(Clone)]
struct Split;

impl Operator for Split {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        assert!(!input.is_end());
        let fields = [Field::Integer(key.into()), Field::Fixed { units: value, decimals: 2 }];
        for (kind, field) in (1..).zip(fields) {
            let semantic = SemanticId { kind, key, index: input.semantic.index };
            out.emit(semantic, Payload::Record([field].into()));
        }
    }

    fn wakes_at(&self) -> Option<Nanos> {
        None
    }

    fn wake(&mut self, _now: Nanos, _out: &mut Outputs) {}

    fn end(&mut self, _out: &mut Outputs) {}

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        Vec::new()
    }

    fn needs(&self, received: &Positions) -> Positions {
        received.clone()
    }

    fn span(&self) -> Span {
        Span::Stateless
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Repeatable
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        0
    }
}

const SPLIT: OperatorKind = OperatorKind::new("split", "a record per column", |_| Box::new(Split));

fn graph(maximum: OperatorKind) -> Scenario {
    let scenario = Scenario::load(format!("{FOLDER}/dataflow.toml"));
    scenario.with_operator(SCALE).with_operator(SPLIT).with_operator(maximum)
}

#[test]
fn the_graph_survives_under_selected_strategies() {
    let results = graph(MAXIMUM).strategy("checkpoint-rollback").strategy("uncoordinated").run();
    results.assert_held();
    let runs = results.records().iter().map(|run| (&*run.run.strategy, run.status, run.counts.unique));
    let expected = [("checkpoint-rollback", Status::Held, 900), ("uncoordinated", Status::Held, 900)];
    assert_eq!(Vec::from_iter(runs), expected);
}

#[test]
fn an_operator_that_saves_nothing_is_broken() {
    let forgetful = OperatorKind::new("maximum", "forgets", |_| Box::new(Maximum::default())).keyed();
    let results = graph(forgetful).strategy("passive-standby").run();
    let record = &results.records()[0];
    assert!(record.status == Status::Broken && record.counts.wrong > 0, "{record:?}");
}

#[test]
fn a_registry_lists_its_operators() {
    let registry = Registry::built_in().with_operator(SCALE);
    let OperatorKind { name, summary, options, is_keyed, .. } = registry.operator("scale").unwrap();
    assert_eq!((*name, *summary, options.len(), *is_keyed), ("scale", "multiplies", 1, true));
    assert!(registry.operators().iter().any(|kind| kind.name == "join"));
    assert!(registry.find("uncoordinated").is_some());
}
