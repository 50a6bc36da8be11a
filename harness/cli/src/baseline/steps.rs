//! The rows of cases with a stepped fault.
//!
//! Each step is chosen from the results of those before it, so after a change the fifth step may
//! lie at another instant, and be worse although the job got better. Such rows are therefore
//! compared by the worst value of each seed, and by its weighted mean.
//!
//! A baseline of an earlier release lacks the second round of steps. More runs nearly always have a
//! higher maximum of something, so the steps that it lacks count only if they show that its worst
//! case was wrong.

use super::effect::Effect;
use super::nature::Nature;
use super::value::{HASHES, MEAN, PROBE, Value, WEIGHT};
use super::{Row, Values};
use aftermath_record::format::step::WHOLE_WEIGHT;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::summary::Spread;

/// The quantities whose means are compared, beside their worst values.
const AVERAGED: [Quantity; 4] =
    [Quantity::Lost, Quantity::Duplicates, Quantity::Stopped, Quantity::NormalAgain];

/// The quantities that make up the worst case, beside the status and the guarantee.
const WORST_CASE: [Quantity; 6] = [
    Quantity::Lost,
    Quantity::Duplicates,
    Quantity::Wrong,
    Quantity::Unexpected,
    Quantity::Stopped,
    Quantity::NormalAgain,
];

/// A stored worst value was wrong if a step that the baseline lacks exceeds it by more than this, %.
const ACCURACY_PERCENT: u64 = 5;

impl Row {
    /// The weight of the nth run in a mean, ppm.
    pub(super) fn weight_ppm(&self, nth: usize) -> u32 {
        let weight = self.values.get(WEIGHT).and_then(|weights| weights.get(nth)?.number());
        weight.map_or(WHOLE_WEIGHT, |weight| weight.at_least() as u32)
    }

    /// The number of steps of each seed; `None` if the row's fault is not stepped.
    fn steps(&self) -> Option<usize> {
        let steps = self.strata.filter(|steps| *steps > 0 && self.values.contains_key(WEIGHT))?;
        Some(steps as usize)
    }

    /// The number of steps in `stored`, if this row only adds steps without a weight to them.
    pub(super) fn extends_steps_of(&self, stored: &Row) -> Option<usize> {
        let steps = self.steps()?;
        let known = stored.steps().filter(|known| *known < steps)?;
        let mut added = (0..self.len() as usize).filter(|nth| nth % steps >= known);
        added.all(|nth| self.weight_ppm(nth) == 0).then_some(known)
    }

    /// The row with one run for the steps of each seed, as it is compared with the row `stored`;
    /// `None` if its fault is not stepped.
    pub(super) fn by_seed(&self, stored: &Row) -> Option<Row> {
        let steps = self.steps()?;
        let known = self.extends_steps_of(stored).unwrap_or(steps);
        let mut values = Values::new();
        for (name, of_runs) in self.values.iter().filter(|(name, _)| *name != WEIGHT) {
            let of_seeds =
                of_runs.chunks(steps).map(|of_steps| compared_worst(name, of_steps, known));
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

/// The worst value of a seed's first `known` steps, or that of all if it corrects the worst case.
fn compared_worst(name: &str, values: &[Value], known: usize) -> Value {
    // One slow moment must not excuse the times of all steps.
    if name == PROBE {
        return median(values);
    }
    let of_known = worst(name, &values[..known]);
    let of_all = worst(name, values);
    let is_verdict = ["status", "observed"].contains(&name);
    let is_worst_case = WORST_CASE.iter().any(|quantity| quantity.name() == name);
    let is_close = match (of_known.number(), of_all.number()) {
        (Some(known), Some(all)) => {
            u128::from(all.at_least()) * 100
                <= u128::from(known.at_least()) * u128::from(100 + ACCURACY_PERCENT)
        }
        _ => false,
    };
    if is_verdict || (is_worst_case && !is_close) { of_all } else { of_known }
}

fn median(values: &[Value]) -> Value {
    let mut sorted = values.to_vec();
    sorted.sort_by_key(Value::number);
    sorted.get(sorted.len() / 2).cloned().unwrap_or(Value::Nothing)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_speed_of_a_seeds_machine_is_that_of_its_usual_step() {
        let probe = |ns| Value::Number(Number::Exactly(ns));
        assert_eq!(compared_worst(PROBE, &[78, 116, 79].map(probe), 3), probe(79));
    }
}
