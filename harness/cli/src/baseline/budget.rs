//! Budgets: limits that people set on the numbers of the runs of a case.

use super::value::{Value, of_causes, title, unit, unmentioned};
use super::{Row, Run};
use aftermath_judge::limit::{Limit, LimitError};
use aftermath_record::format::step::WHOLE_WEIGHT;
use aftermath_record::measure::{Measure, SHORT_NAMES};
use aftermath_record::quantity::{Number, Quantity, Unit};
use aftermath_record::record::CaseName;
use aftermath_record::words::{decimals, plural, seed_name};
use aftermath_tables::diagnostic::nearest;
use std::fmt;

/// A limit on a quantity, for all cases and strategies of a pattern.
#[derive(Clone, PartialEq, Debug)]
pub struct Budget {
    /// "SCENARIO / CASE / STRATEGY", in which `*` stands for any characters.
    pub pattern: String,
    pub text: String,
    quantity: String,
    aggregate: Aggregate,
    limit: Limit,
}

/// The value of a quantity in one run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RunValue {
    pub run: Run,
    pub number: Number,
    /// The weight of the run in a mean or a percentile.
    pub weight_ppm: u32,
}

/// The number that is held against the limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Aggregate {
    /// That of every run.
    Each,
    Sum,
    Mean,
    Min,
    Max,
    Percentile(usize),
}

/// The ends that names of quantities may have.
const AGGREGATES: [(&str, Aggregate); 8] = [
    ("sum", Aggregate::Sum),
    ("mean", Aggregate::Mean),
    ("min", Aggregate::Min),
    ("max", Aggregate::Max),
    ("p50", Aggregate::Percentile(50)),
    ("p90", Aggregate::Percentile(90)),
    ("p95", Aggregate::Percentile(95)),
    ("p99", Aggregate::Percentile(99)),
];

/// A text that is no budget.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BudgetError {
    pattern: String,
    text: String,
    problem: Problem,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Problem {
    Limit(LimitError),
    Quantity { name: String, nearest: Option<String> },
}

const FORM: &str = "write a quantity, a comparison operator and a limit: \
                    \"recovery.r2.p99 <= 1s\", \"lost = 0\"; `aftermath list quantities` lists the \
                    quantities";

impl fmt::Display for BudgetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the budget \"{}\" of \"{}\": {}", self.text, self.pattern, self.reason())
    }
}

impl BudgetError {
    /// What is wrong with the text, and what to write.
    pub fn reason(&self) -> String {
        match &self.problem {
            Problem::Limit(LimitError::NoSign) => FORM.to_string(),
            Problem::Limit(error) => error.to_string(),
            Problem::Quantity { name, nearest } => {
                let help = nearest.as_ref().map(|near| format!("did you mean `{near}`?"));
                format!("unknown quantity `{name}`; {}", help.as_deref().unwrap_or(FORM))
            }
        }
    }
}

impl std::error::Error for BudgetError {}

impl Budget {
    /// Reads `recovery.r2.p99 <= 1s`, or `recovery_ms.r2.p99 <= 1000`, which is the same, or a
    /// limit on a short name, such as `downtime < 1s`.
    ///
    /// # Errors
    /// A text that is no budget for any kind of run.
    pub fn parse(pattern: &str, text: &str) -> Result<Budget, BudgetError> {
        Budget::parse_for(pattern, text, false)
            .or_else(|error| Budget::parse_for(pattern, text, true).map_err(|_| error))
    }

    /// The same for runs with or without a history, which decides what a short name means.
    ///
    /// # Errors
    /// A text that is no budget for such runs.
    pub fn parse_for(pattern: &str, text: &str, has_history: bool) -> Result<Budget, BudgetError> {
        let pattern = pattern.to_string();
        let text = text.to_string();
        let wrong = |problem| BudgetError { pattern: pattern.clone(), text: text.clone(), problem };
        let Some(at) = text.find(['<', '>', '=']) else {
            return Err(wrong(Problem::Limit(LimitError::NoSign)));
        };
        let mut left = text[..at].trim().to_string();
        let mut right = text[at..].to_string();
        // Of the two spellings of a name, the one with the unit takes plain numbers.
        let in_ms = left.strip_prefix("recovery_ms.").map(|rest| format!("recovery.{rest}"));
        if let Some(name) = &in_ms {
            left.clone_from(name);
            right += "ms";
        }
        let aggregated = left.rsplit_once('.').and_then(|(name, end)| {
            let (_, aggregate) = AGGREGATES.iter().find(|(known, _)| *known == end)?;
            Some((name.to_string(), *aggregate))
        });
        // `latency.p99` is a quantity, not a percentile over runs.
        let aggregated = aggregated.filter(|_| Quantity::named(&left).is_none());
        let (mut quantity, aggregate) = aggregated.unwrap_or((left, Aggregate::Each));
        if let Some(measure) = Measure::named(&quantity) {
            quantity = measure.quantity(has_history).name().to_string();
        }
        let known: Vec<String> =
            Quantity::ALL.iter().map(|known| known.name().to_string()).chain(of_causes()).collect();
        if !known.contains(&quantity) {
            let names = known.iter().map(String::as_str).chain(SHORT_NAMES.map(|short| short.name));
            let nearest = nearest(&quantity, names);
            let nearest = nearest.map(str::to_string);
            return Err(wrong(Problem::Quantity { name: quantity, nearest }));
        }
        let limit = Limit::parse_for(&quantity, unit(&quantity), &right);
        let limit = limit.map_err(|error| match error {
            LimitError::NoNumber { text, .. } if in_ms.is_some() => LimitError::NoNumber {
                text: text.trim_end_matches("ms").to_string(),
                wanted: "a number of milliseconds",
            },
            error => error,
        });
        let limit = limit.map_err(|error| wrong(Problem::Limit(error)))?;
        Ok(Budget { pattern, text, quantity, aggregate, limit })
    }

    /// The budget as it applies to an application, in which `network` means bytes per input.
    #[must_use]
    pub fn for_applications(mut self) -> Budget {
        if let Some(quantity) = self.quantity() {
            self.quantity = quantity.for_applications().name().to_string();
        }
        self
    }

    /// Whether it is about a case under a strategy.
    pub fn is_about(&self, name: &CaseName) -> bool {
        matches(&self.pattern, &name.to_string())
    }

    /// By how much the runs of a case exceed it, for people; `None` if they keep it.
    pub fn exceeded(&self, name: &CaseName, row: &Row) -> Option<String> {
        self.exceeded_since(name, row, None)
    }

    /// The same, where `stored` is the case in the baseline for which the budget was written.
    pub fn exceeded_since(
        &self,
        name: &CaseName,
        row: &Row,
        stored: Option<&Row>,
    ) -> Option<String> {
        let known_steps = stored.and_then(|stored| row.extends_steps_of(stored));
        let what = match Budget::parse_for(&self.pattern, &self.text, row.has_history()) {
            Ok(budget) if row.is_application() => {
                budget.for_applications().violation(row, known_steps)?
            }
            Ok(budget) => budget.violation(row, known_steps)?,
            Err(error) => error.reason(),
        };
        Some(format!("{name}: over budget: {what} ({})", self.text))
    }

    fn violation(&self, row: &Row, known_steps: Option<usize>) -> Option<String> {
        let values = row.values.get(&self.quantity);
        let unmentioned = unmentioned(&self.quantity).number();
        let number = |nth: usize| {
            let value = values.and_then(|values| values.get(nth));
            value.and_then(Value::number).or(unmentioned)
        };
        let runs = row.runs().enumerate().filter_map(|(nth, run)| {
            Some(RunValue { run, number: number(nth)?, weight_ppm: row.weight_ppm(nth) })
        });
        let runs: Vec<RunValue> = runs.filter(|value| self.counts(value, known_steps)).collect();
        let quantity = title(&self.quantity);
        let mut of_runs = row.runs().zip(values.into_iter().flatten());
        let unknown = of_runs.find(|(_, value)| **value == Value::Unknown);
        let what = if let Some((run, _)) = unknown {
            format!("{quantity} is unknown, {}", seed_name(run))
        } else if let Some(facts) = self.values_stay_wrong(row, &runs) {
            facts
        } else if runs.is_empty() {
            format!("no run has a value of {quantity}")
        } else if self.aggregate == Aggregate::Each {
            let mut wrong = runs.iter().filter(|value| !self.limit.admits_number(value.number));
            let RunValue { run, number, .. } = wrong.next()?;
            let more = match wrong.count() {
                0 => String::new(),
                more => format!(" and {}", plural(more as u64, "more run")),
            };
            format!("{quantity} is {}, {}{more}", self.shown(*number), seed_name(*run))
        } else {
            let (number, run) = self.aggregated(&runs);
            if self.limit.admits_number(number) {
                return None;
            }
            let end = AGGREGATES.iter().find(|(_, aggregate)| *aggregate == self.aggregate);
            let end = end.map_or("", |(name, _)| name);
            let run = run.map_or(String::new(), |run| format!(", {}", seed_name(run)));
            format!("{end} of {quantity} is {}{run}", self.shown(number))
        };
        Some(what)
    }

    /// Whether a run counts. A limit on a sum was chosen for the steps that the baseline has, so a step
    /// that has been added since counts only if it exceeds that limit by itself.
    fn counts(&self, value: &RunValue, known_steps: Option<usize>) -> bool {
        let (_, step) = value.run;
        let is_added = step.zip(known_steps).is_some_and(|(step, known)| step as usize >= known);
        match self.limit {
            Limit::Range(_, Some(max)) if is_added && self.aggregate == Aggregate::Sum => {
                value.number.exact().is_none_or(|number| number > max)
            }
            _ => true,
        }
    }

    /// Why a budget on the recovery time is exceeded, if the job has caught up and only its values
    /// stay wrong. The recovery time is then a lower bound, which would read like a slow job.
    fn values_stay_wrong(&self, row: &Row, runs: &[RunValue]) -> Option<String> {
        if self.quantity() != Some(Quantity::NormalAgain) || runs.is_empty() {
            return None;
        }
        self.excess(runs)?;
        let name = Quantity::CaughtUp.name();
        let mut times = row.runs().zip(row.values.get(&self.quantity)?).zip(row.values.get(name)?);
        let ((run, _), caught_up) = times.find(|((_, recovery), caught_up)| {
            matches!(recovery, Value::Number(Number::MoreThan(_)))
                && matches!(caught_up, Value::Number(Number::Exactly(_)))
        })?;
        Some(format!(
            "the job caught up after {}, but its values stay wrong, {}; to limit only the time, \
             use `{name}`",
            caught_up.rounded(name),
            seed_name(run)
        ))
    }

    /// A number that exceeds it. A time is rounded, unless it would then seem to keep the budget.
    fn shown(&self, number: Number) -> String {
        let name = &self.quantity;
        let value = Value::Number(number);
        match (unit(name), number) {
            (Unit::Nanoseconds, Number::Exactly(ns)) => {
                // Rounding moves a time by less than 1 % and 5 µs.
                let margin = ns / 100 + 5_000;
                let around = [ns.saturating_sub(margin), ns.saturating_add(margin)];
                let is_near = |bound: &u64| (around[0]..=around[1]).contains(bound);
                match &self.limit {
                    Limit::Range(min, max) if !min.iter().chain(max).any(is_near) => {
                        value.rounded(name)
                    }
                    _ => value.shown(name),
                }
            }
            (Unit::Millionths, Number::Exactly(ppm)) => {
                format!("{} %", decimals(ppm as f64 / 1e4, 4))
            }
            (Unit::Thousandths, _) => value.shown(name),
            _ => value.rounded(name),
        }
    }

    /// Its quantity; `None` for the traffic of one cause.
    pub fn quantity(&self) -> Option<Quantity> {
        Quantity::named(&self.quantity)
    }

    /// The number that is furthest outside the limit, with its distance as a share of the limit.
    /// The distance of a lower bound is infinite. `None` if the runs, at least one, keep the budget.
    pub fn excess(&self, runs: &[RunValue]) -> Option<(Number, f64)> {
        let numbers: Vec<Number> = match self.aggregate {
            Aggregate::Each => runs.iter().map(|value| value.number).collect(),
            _ => vec![self.aggregated(runs).0],
        };
        let outside = numbers.into_iter().filter(|number| !self.limit.admits_number(*number));
        let distances = outside.map(|number| match (number, &self.limit) {
            (Number::Exactly(value), Limit::Range(min, max)) => {
                let bound = max.filter(|max| value > *max).or(*min).unwrap_or(0);
                (number, value.abs_diff(bound) as f64 / bound.max(1) as f64)
            }
            _ => (number, f64::INFINITY),
        });
        distances.max_by(|a, b| a.1.total_cmp(&b.1))
    }

    /// The number that is held against the limit, and the run that has it.
    fn aggregated(&self, runs: &[RunValue]) -> (Number, Option<Run>) {
        let mut sorted = runs.to_vec();
        // A sum counts every run in full. So does a mean if only steps without a weight have the
        // quantity.
        if self.aggregate == Aggregate::Sum || runs.iter().all(|value| value.weight_ppm == 0) {
            for value in &mut sorted {
                value.weight_ppm = WHOLE_WEIGHT;
            }
        }
        // A run that ended early may have taken longer than any other: it comes last.
        sorted.sort_by_key(|value| value.number);
        let chosen = match self.aggregate {
            Aggregate::Min => sorted.first(),
            Aggregate::Max => sorted.last(),
            Aggregate::Percentile(percent) => percentile(&sorted, percent),
            Aggregate::Each | Aggregate::Sum | Aggregate::Mean => None,
        };
        if let Some(value) = chosen {
            return (value.number, Some(value.run));
        }
        let weighted = |value: &RunValue| u128::from(value.number.at_least()) * value.weight();
        let sum: u128 = sorted.iter().map(weighted).sum();
        let divisor = match self.aggregate {
            Aggregate::Mean => sorted.iter().map(RunValue::weight).sum::<u128>().max(1),
            _ => u128::from(WHOLE_WEIGHT),
        };
        // Rounded away from the side that would keep the budget.
        let made = match &self.limit {
            Limit::Range(_, None) => sum / divisor,
            _ => sum.div_ceil(divisor),
        };
        let made = u64::try_from(made).unwrap_or(u64::MAX);
        let is_exact = runs.iter().all(|value| value.number.exact().is_some());
        (if is_exact { Number::Exactly(made) } else { Number::MoreThan(made) }, None)
    }
}

impl RunValue {
    fn weight(&self) -> u128 {
        u128::from(self.weight_ppm)
    }
}

/// The smallest of the sorted values that so many percent of their weight do not exceed.
fn percentile(sorted: &[RunValue], percent: usize) -> Option<&RunValue> {
    let whole: u128 = sorted.iter().map(RunValue::weight).sum();
    let mut covered = 0;
    for value in sorted {
        covered += value.weight();
        if covered * 100 >= whole * percent as u128 {
            return Some(value);
        }
    }
    None
}

/// Whether a pattern fits a name; `*` stands for any characters, also none.
fn matches(pattern: &str, name: &str) -> bool {
    let mut parts = pattern.split('*');
    let first = parts.next().unwrap_or_default();
    let Some(mut rest) = name.strip_prefix(first) else { return false };
    let mut parts = parts.peekable();
    if parts.peek().is_none() {
        return rest.is_empty();
    }
    while let Some(part) = parts.next() {
        if parts.peek().is_none() {
            return rest.ends_with(part);
        }
        match rest.find(part) {
            Some(at) => rest = &rest[at + part.len()..],
            None => return false,
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_that_the_baseline_lacks_counts_in_a_sum_only_if_it_exceeds_the_limit() {
        let counts = |text, nth, lost| {
            let step =
                RunValue { run: (0, Some(nth)), number: Number::Exactly(lost), weight_ppm: 0 };
            Budget::parse("*", text).unwrap().counts(&step, Some(24))
        };
        assert!(counts("lost.sum <= 100", 23, 10) && !counts("lost.sum <= 100", 24, 10));
        assert!(counts("lost.sum = 0", 24, 10) && counts("lost.max <= 100", 24, 10));
    }

    #[test]
    fn a_step_without_a_weight_counts_in_a_sum_but_not_in_a_mean() {
        let step = |nth, lost, weight_ppm| RunValue {
            run: (0, Some(nth)),
            number: Number::Exactly(lost),
            weight_ppm,
        };
        let is_kept =
            |text, runs: &[RunValue]| Budget::parse("*", text).unwrap().excess(runs).is_none();
        let steps = [step(0, 0, 750_000), step(1, 8, 250_000), step(2, 100, 0)];
        assert!(is_kept("lost.sum = 108", &steps));
        assert!(is_kept("lost.mean = 2", &steps));
        assert!(is_kept("lost.p50 = 0", &steps) && is_kept("lost.p90 = 8", &steps));
        assert!(is_kept("lost.mean = 100", &steps[2..]));
    }
    use crate::baseline::{Definitions, Settings};
    use std::collections::BTreeMap;

    fn name() -> CaseName {
        CaseName { scenario: "flights".into(), case: "base".into(), strategy: "amnesia".into() }
    }

    fn exactly(number: u64) -> Value {
        Value::Number(Number::Exactly(number))
    }

    fn judged(budget: &str, quantity: &str, values: &[Value]) -> Result<(), String> {
        let values = BTreeMap::from([(quantity.to_string(), values.to_vec())]);
        let seeds = 0..values[quantity].len() as u64;
        let definitions = Definitions::default();
        let settings = Settings::new();
        let row =
            Row { seeds, strata: None, values, definitions, settings, noise: Default::default() };
        let budget = Budget::parse("*", budget).expect("a budget");
        budget.exceeded(&name(), &row).map_or(Ok(()), Err)
    }

    #[test]
    fn a_budget_is_kept_or_says_by_how_much_it_is_not() {
        let ms = |list: &[u64]| -> Vec<Value> {
            list.iter().map(|ms| exactly(ms * 1_000_000)).collect()
        };
        let times = ms(&[900, 1000, 800]);
        for kept in [
            "recovery.r2 <= 1s",
            "recovery.r2<=1000ms",
            "recovery.r2.max = 1s",
            "recovery.r2.p99 <= 1000ms",
            "recovery_ms.r2.p99 <= 1000",
            "recovery_ms.r2.p50 == 900",
            "recovery.r2.mean <= 900ms",
            "recovery.r2.sum <= 2.7s",
            "recovery.r2 > 799.999ms",
            "recovery.r2.min >= 800ms",
        ] {
            assert_eq!(judged(kept, "recovery.r2", &times), Ok(()), "{kept}");
        }
        for (broken, words) in [
            ("recovery.r2 < 1s", "R2 is 1s, seed 1"),
            ("recovery.r2 < 900.001ms", "R2 is 1 s, seed 1"),
            ("recovery.r2 <= 850ms", "R2 is 900 ms, seed 0 and 1 more run"),
            ("recovery.r2.p99 < 1s", "p99 of R2 is 1s, seed 1"),
            ("recovery_ms.r2.mean <= 899.9", "mean of R2 is 900ms"),
            ("recovery.r2.min > 800ms", "min of R2 is 800ms, seed 2"),
            ("recovery.r3 <= 1s", "no run has a value of recovery.r3"),
        ] {
            let said = judged(broken, "recovery.r2", &times).expect_err(broken);
            let words = words.replace("R2", &title("recovery.r2"));
            let whole = format!("flights / base / amnesia: over budget: {words} ({broken})");
            assert_eq!(said, whole);
        }
    }

    #[test]
    fn a_run_that_ended_too_early_keeps_no_budget_from_above() {
        let values = [exactly(5), Value::Number(Number::MoreThan(7)), Value::Nothing];
        for broken in ["recovery.r3.max <= 1s", "recovery.r3.mean <= 1s", "recovery.r3 <= 1s"] {
            let said = judged(broken, "recovery.r3", &values).expect_err(broken);
            assert!(said.contains("> "), "{said}");
        }
        assert_eq!(judged("recovery.r3.max > 6ns", "recovery.r3", &values), Ok(()));
        assert_eq!(judged("recovery.r3.min <= 5ns", "recovery.r3", &values), Ok(()));
    }

    #[test]
    fn a_cause_of_which_nothing_was_sent_counts_as_zero() {
        let name = "overhead.messages.state";
        let values = [Value::Nothing, exactly(2)];
        for kept in ["overhead.messages.state.mean <= 1", "overhead.messages.state.min = 0"] {
            assert_eq!(judged(kept, name, &values), Ok(()), "{kept}");
        }
        assert_eq!(judged("overhead.bytes.state = 0", name, &values), Ok(()), "in no run");
        let said = judged("overhead.messages.state = 0", name, &values);
        assert!(said.expect_err("2 were sent").contains(" is 2, seed 1 ("));
    }

    #[test]
    fn every_unit_is_read() {
        let milli = [exactly(12_500)];
        let per_checkpoint = "overhead.messages_per_checkpoint";
        assert_eq!(judged(&format!("{per_checkpoint} <= 12.5"), per_checkpoint, &milli), Ok(()));
        let said = judged(&format!("{per_checkpoint}.mean <= 12"), per_checkpoint, &milli);
        assert!(said.expect_err("too many").contains(" is 12.5 ("));
        assert_eq!(judged("latency.p99 <= 5ns", "latency.p99", &[exactly(5)]), Ok(()));
        assert!(judged("latency.p99.max < 5ns", "latency.p99", &[exactly(5)]).is_err());
        let ppm = [exactly(40_000)];
        let bytes = "overhead.bytes_per_hop_ppm";
        assert_eq!(judged(&format!("{bytes} <= 4%"), bytes, &ppm), Ok(()));
        assert!(judged(&format!("{bytes} <= 39999"), bytes, &ppm).is_err());
    }

    #[test]
    fn what_is_no_budget_is_told_with_what_was_meant() {
        for (text, words) in [
            ("recovery.r2", "write a quantity, a comparison operator and a limit"),
            ("recovery.r4 <= 1s", "did you mean `recovery.r1`?"),
            ("recovery.r2.p98 <= 1s", "unknown quantity `recovery.r2.p98`"),
            ("overhead.messages.stat = 1", "did you mean `overhead.messages.state`?"),
            ("recovery.r2 <= 1000", "\"1000\" is not a duration"),
            ("recovery_ms.r2 <= 1s", "\"1s\" is not a number of milliseconds"),
            ("lost <= -1", "\"-1\" is not a whole number"),
            ("overhead.messages_per_checkpoint < 1.2345", "three decimals"),
        ] {
            let said = Budget::parse("*", text).expect_err(text).to_string();
            assert!(said.contains(words), "{said}");
        }
    }

    #[test]
    fn patterns_stand_for_cases_and_strategies() {
        for (pattern, fits) in [
            ("*", true),
            ("flights / base / amnesia", true),
            ("flights / * / amnesia", true),
            ("* / amnesia", true),
            ("flights*", true),
            ("*base*", true),
            ("flights", false),
            ("* / amnesi", false),
            ("flights / * / *standby", false),
            ("", false),
        ] {
            assert_eq!(matches(pattern, "flights / base / amnesia"), fits, "{pattern}");
        }
        assert!(!matches("aa*aa", "aaa"), "no character counts twice");
    }
}
