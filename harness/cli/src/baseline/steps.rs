//! The rows of cases with a stepped fault.
//!
//! Each step is chosen from the results of those before it, so after a change the fifth step may
//! lie at another instant, and be worse although the job got better. Such rows are therefore
//! compared by the worst value of each seed, and by its weighted mean.

use super::effect::Effect;
use super::nature::Nature;
use super::value::{HASHES, MEAN, Value, WEIGHT};
use super::{Row, Values};
use aftermath_record::format::step::WHOLE_WEIGHT;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::summary::Spread;

/// The quantities whose means are compared, beside their worst values.
const AVERAGED: [Quantity; 4] =
    [Quantity::Lost, Quantity::Duplicates, Quantity::Stopped, Quantity::NormalAgain];

impl Row {
    /// The weight of the nth run in a mean, ppm.
    pub(super) fn weight_ppm(&self, nth: usize) -> u32 {
        let weight = self.values.get(WEIGHT).and_then(|weights| weights.get(nth)?.number());
        weight.map_or(WHOLE_WEIGHT, |weight| weight.at_least() as u32)
    }

    /// The row with one run for the steps of each seed; `None` if its fault is not stepped.
    pub(super) fn by_seed(&self) -> Option<Row> {
        let steps = self.strata.filter(|steps| *steps > 0 && self.values.contains_key(WEIGHT))?;
        let steps = steps as usize;
        let mut values = Values::new();
        for (name, of_runs) in self.values.iter().filter(|(name, _)| *name != WEIGHT) {
            let of_seeds = of_runs.chunks(steps).map(|of_steps| worst(name, of_steps));
            values.insert(name.clone(), of_seeds.collect());
        }
        for name in AVERAGED.map(Quantity::name) {
            let Some(of_runs) = self.values.get(name) else { continue };
            let of_seeds = of_runs.chunks(steps).enumerate();
            let means = of_seeds.map(|(seed, of_steps)| self.mean(seed * steps, of_steps));
            values.insert(format!("{MEAN}{name}"), means.collect());
        }
        Some(Row { strata: None, values, ..self.clone() })
    }

    /// The weighted mean of the values of consecutive runs, of which `first` is the first.
    fn mean(&self, first: usize, values: &[Value]) -> Value {
        let mut spread = Spread::default();
        for (nth, value) in (first..).zip(values) {
            if let Some(number) = value.number() {
                spread.add_weighted(number, self.weight_ppm(nth));
            }
        }
        match spread.least_mean().map(|mean| mean.round() as u64) {
            _ if values.contains(&Value::Unknown) => Value::Unknown,
            Some(mean) if spread.beyond > 0 => Value::Number(Number::MoreThan(mean)),
            Some(mean) => Value::Number(Number::Exactly(mean)),
            None => Value::Nothing,
        }
    }
}

/// The worst of the values of a seed's steps.
fn worst(name: &str, values: &[Value]) -> Value {
    let worst =
        values.iter().reduce(|worst, next| if is_worse(name, next, worst) { next } else { worst });
    worst.cloned().unwrap_or(Value::Nothing)
}

fn is_worse(name: &str, value: &Value, other: &Value) -> bool {
    match (value, other) {
        (_, Value::Unknown) | (Value::Nothing, _) => false,
        (Value::Unknown, _) | (_, Value::Nothing) => true,
        (Value::Number(value), Value::Number(other)) if Nature::of(name) == Nature::Benefit => {
            value < other
        }
        (Value::Number(value), Value::Number(other)) => value > other,
        // The hash of the last step depends on the results of all others.
        _ if HASHES.contains(&name) => true,
        _ => value != other && Effect::of(name, other, value, &[]) == Effect::Worse,
    }
}
