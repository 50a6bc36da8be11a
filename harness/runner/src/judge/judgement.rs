//! The judgement of a case over all of its runs, which are added one at a time. Expectations are
//! plain values with every formula worked out, so records can be judged without the scenario.

use crate::judge::limit::{Limit, resolve};
use aftermath_record::evidence::Unproven;
use aftermath_record::reading::Reading;
use aftermath_record::record::{
    CaseName, CaseResult, Check, FORMAT_VERSION, Record, Status, ValueClass,
};
use aftermath_record::summary::Spread;
use aftermath_record::words::{self, plural};
use aftermath_scenario::config::{AnyCase, Bound, DeliveryWord, MemoryWord, Quantity};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The expectations about all runs of a case together.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Expected {
    /// The status of each run, where it is not "held".
    pub status: Option<Status>,
    /// The least and the most broken runs, if runs may be broken or held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broken_runs: Option<(u64, Option<u64>)>,
    /// Whether outputs are missing, and whether outputs are repeated.
    pub delivery: Option<(bool, bool)>,
    pub value: Option<ValueClass>,
    /// Whether retained memory stays bounded.
    pub memory_bounded: Option<bool>,
    pub numbers: Vec<Number>,
}

/// The expectation about one number of all runs.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Number {
    /// Which of the runs' values.
    pub over: Over,
    pub quantity: Quantity,
    /// The limit, for people.
    pub expected: String,
    /// The same, to compare with.
    pub limit: Limit,
}

impl Number {
    /// Checks the smallest and the largest value of the runs.
    fn check_range(&self, spread: &Spread) -> Check {
        let what = format!("each {}", self.quantity.name());
        let [min, max] = [spread.min, spread.max].map(|value| {
            self.limit.check(&what, self.quantity, &self.expected, Some(value as f64))
        });
        let measured = if min.measured == max.measured {
            max.measured
        } else {
            format!("{} to {}", min.measured, max.measured)
        };
        Check { measured, held: min.held && max.held && spread.beyond == 0, ..min }
    }
}

/// How one number is made of many.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Over {
    Mean,
    Min,
    Max,
    /// The range of the runs that were checked one by one, to show it beside its formula.
    Each,
}

impl Expected {
    pub fn of<'a>(case: impl Into<AnyCase<'a>>) -> Expected {
        let case = case.into();
        let expect = case.expect();
        let lists =
            [(Over::Mean, &expect.mean), (Over::Min, &expect.min), (Over::Max, &expect.max)];
        let number = |over: Over, (quantity, bound): &(Quantity, Bound)| {
            let (expected, limit) = resolve(case, *quantity, bound);
            Number { over, quantity: *quantity, expected, limit }
        };
        let numbers = lists
            .into_iter()
            .flat_map(|(over, list)| list.iter().map(move |expected| number(over, expected)));
        let written = expect.run.iter().filter(|(_, bound)| matches!(bound, Bound::Written { .. }));
        let numbers = numbers.chain(written.map(|expected| number(Over::Each, expected)));
        let delivery = |word: DeliveryWord| {
            use DeliveryWord::{Both, Duplicates, Gap};
            (matches!(word, Gap | Both), matches!(word, Duplicates | Both))
        };
        Expected {
            status: expect.status,
            broken_runs: expect.broken_runs.map(|runs| (runs.min, runs.max)),
            delivery: expect.delivery.map(delivery),
            value: expect.value,
            memory_bounded: expect.memory.map(|word| word == MemoryWord::Bounded),
            numbers: numbers.collect(),
        }
    }

    /// Whether a run has the status that is expected ("held" or "not covered" unless it says
    /// otherwise). One in which two worlds differ has not, not even where a broken one is expected.
    pub fn as_expected(&self, record: &Record) -> bool {
        if record.grounds().worlds_differ {
            return false;
        }
        // A run that misses a bound is broken too, but not in the way that `status` asks for.
        if record.checks.iter().any(|check| !check.held) {
            return false;
        }
        match self.status {
            Some(expected) => record.status == expected,
            None if self.broken_runs.is_some() && record.status == Status::Broken => true,
            None => matches!(record.status, Status::Held | Status::NotCovered),
        }
    }

    /// Whether a run makes its case broken by itself.
    pub fn fails(&self, record: &Record) -> bool {
        record.status != Status::Inconclusive && !self.as_expected(record)
    }
}

/// The runs of one case under one strategy, as far as they were taken in.
#[derive(Clone, Debug, Default)]
pub struct CaseVerdict {
    by_status: BTreeMap<Status, u64>,
    fails: bool,
    /// Whether an inconclusive run may hide a violation.
    in_doubt: bool,
    /// Whether a run could not be made, or a bound not checked. No expectation makes that a pass.
    incomplete: bool,
    /// Whether the runs are judged by their histories.
    has_histories: bool,
    gap: bool,
    duplicates: bool,
    value: Option<ValueClass>,
    memory_bounded: Option<bool>,
    /// One for each expected number.
    numbers: Vec<Spread>,
    /// By mark that must be reached: the number of runs that did.
    reached: BTreeMap<String, u64>,
}

impl CaseVerdict {
    pub fn add(&mut self, expected: &Expected, record: &Record) {
        *self.by_status.entry(record.status).or_default() += 1;
        self.fails |= expected.fails(record);
        if record.status == Status::Inconclusive {
            self.in_doubt |= record.casts_doubt();
            self.incomplete |= record.unproven == Some(Unproven::Failed);
        }
        // No expected status excuses a run that does not show a demanded guarantee.
        if let Some(demanded) = record.demanded {
            self.incomplete |= demanded.met.is_none() || record.status == Status::Inconclusive;
            self.in_doubt |= demanded.met.is_none() && record.status == Status::Broken;
        }
        if let Some(history) = &record.history {
            self.has_histories = true;
            let mut of_all = expected.numbers.iter().filter(|number| number.over != Over::Each);
            let lacks_number = of_all.any(|number| number.quantity.read(record).is_none());
            let is_unchecked = lacks_number || !history.unchecked.is_empty();
            self.in_doubt |= is_unchecked;
            self.incomplete |= is_unchecked;
        }
        for (mark, is_reached) in &record.must_reach {
            *self.reached.entry(mark.clone()).or_default() += u64::from(*is_reached);
        }
        let seen = &record.observed;
        self.gap |= seen.gap;
        self.duplicates |= seen.duplicates;
        self.value = self.value.max(Some(seen.value));
        let memory = [self.memory_bounded, seen.memory_bounded];
        self.memory_bounded = memory.into_iter().flatten().min();
        self.numbers.resize(expected.numbers.len(), Spread::default());
        for (number, spread) in expected.numbers.iter().zip(&mut self.numbers) {
            let is_checked =
                || record.checks.iter().any(|check| check.what == number.quantity.name());
            if number.over != Over::Each || is_checked() {
                let value = Reading::of(number.quantity, record).number();
                value.into_iter().for_each(|value| spread.add(value));
            }
        }
    }

    /// Demands no mark, because the runs so far are only a part of their case.
    pub fn waive_marks(&mut self) {
        self.reached.clear();
    }

    /// How many runs were taken in.
    pub fn runs(&self) -> u64 {
        self.by_status.values().sum()
    }

    /// The judgement: broken if a run is not as expected or a check over all runs fails;
    /// inconclusive if no run was conclusive, if one may hide a violation, or if none has set a mark
    /// that must be reached.
    pub fn result(&self, expected: &Expected, name: CaseName) -> CaseResult {
        let is_unexpected = expected.status != Some(Status::Inconclusive) || self.incomplete;
        let has = |status: Status| self.by_status.contains_key(&status);
        let conclusive = has(Status::Held) || has(Status::NotCovered) || has(Status::Broken);
        // Numbers over all runs mean nothing while one of them is in doubt.
        let in_doubt = self.in_doubt && !self.has_broken_enough(expected);
        let is_open = in_doubt || (self.has_histories && !conclusive);
        let mut checks = if is_open && is_unexpected { Vec::new() } else { self.checks(expected) };
        let failed = checks.iter().any(|check| !check.held);
        let lacks_mark = self.reached.values().any(|runs| *runs == 0);
        let status = if failed || self.fails {
            Status::Broken
        } else if lacks_mark || ((!conclusive || in_doubt) && is_unexpected) {
            Status::Inconclusive
        } else if has(Status::NotCovered) {
            Status::NotCovered
        } else {
            Status::Held
        };
        // A failure may be what kept the runs from a mark.
        if status != Status::Broken {
            checks.extend(self.reached.iter().map(|(mark, runs)| self.check_mark(mark, *runs)));
        }
        let runs = self.by_status.iter();
        let CaseName { scenario, case, strategy } = name;
        let runs = runs.map(|(status, n)| (words::status(*status).to_string(), *n)).collect();
        CaseResult {
            format_version: FORMAT_VERSION,
            scenario,
            case,
            strategy,
            status,
            runs,
            checks,
        }
    }

    fn check_mark(&self, mark: &str, runs: u64) -> Check {
        Check {
            what: format!("the mark `{mark}`"),
            expected: "in at least 1".into(),
            measured: format!("reached in {runs} of {}", plural(self.runs(), "run")),
            held: runs > 0,
        }
    }

    fn broken(&self) -> u64 {
        self.by_status.get(&Status::Broken).copied().unwrap_or(0)
    }

    /// Whether all that is expected has shown, so that no other run could change the verdict.
    fn has_broken_enough(&self, expected: &Expected) -> bool {
        let only_that = Expected { broken_runs: expected.broken_runs, ..Expected::default() };
        matches!(expected.broken_runs, Some((min, None)) if self.broken() >= min)
            && *expected == only_that
            && !self.incomplete
    }

    fn check_broken_runs(&self, (min, max): (u64, Option<u64>)) -> Check {
        let expected = match max {
            None => format!("at least {min}"),
            Some(max) if min == 0 => format!("at most {max}"),
            Some(max) => format!("{min} to {max}"),
        };
        let measured = format!("{} of {}", self.broken(), self.runs());
        let held = (min..=max.unwrap_or(u64::MAX)).contains(&self.broken());
        Check { what: "broken runs".into(), expected, measured, held }
    }

    fn checks(&self, expected: &Expected) -> Vec<Check> {
        let mut checks = self.classes(expected);
        checks.extend(expected.broken_runs.map(|bounds| self.check_broken_runs(bounds)));
        let runs = self.runs();
        let none = Spread::default();
        for (nth, number) in expected.numbers.iter().enumerate() {
            let spread = self.numbers.get(nth).unwrap_or(&none);
            let (over, value) = match number.over {
                Over::Mean => ("mean", spread.mean()),
                Over::Min => ("min", (spread.n > 0).then_some(spread.min as f64)),
                Over::Max => ("max", (spread.n > 0).then_some(spread.max as f64)),
                Over::Each => {
                    checks.extend((spread.n > 0).then(|| number.check_range(spread)));
                    continue;
                }
            };
            // A limit must hold in all runs, so a run without the number breaks it.
            let missing = runs - spread.n;
            let Number { quantity, expected, limit, .. } = number;
            let what = format!("{over} {}", quantity.name());
            let value = value.filter(|_| missing == 0);
            let mut check = limit.check(&what, *quantity, expected, value);
            if missing > 0 {
                check.measured = format!("nothing in {missing} of {}", plural(runs, "run"));
            }
            checks.push(check);
        }
        checks
    }

    /// Delivery, values and memory in the worst of all runs.
    fn classes(&self, expected: &Expected) -> Vec<Check> {
        let check = |what: &str, expected: &str, measured: &str, held| Check {
            what: what.into(),
            expected: expected.into(),
            measured: measured.into(),
            held,
        };
        let delivered = |delivery: (bool, bool)| match delivery {
            (false, false) => "each once",
            (true, false) => "gap",
            (false, true) => "duplicates",
            (true, true) => "gap + duplicates",
        };
        let values = |value| match value {
            Some(ValueClass::Same) => "the same",
            Some(ValueClass::Converges) => "converge",
            Some(ValueClass::Diverges) => "diverge",
            None => "nothing",
        };
        let memories = |memory| match memory {
            Some(true) => "bounded",
            Some(false) => "grows",
            None => "not judged",
        };
        let seen = (self.gap, self.duplicates);
        let delivery = expected
            .delivery
            .map(|wanted| check("delivery", delivered(wanted), delivered(seen), wanted == seen));
        let value = expected.value.map(Some).map(|wanted| {
            check("values", values(wanted), values(self.value), wanted == self.value)
        });
        let memory = expected.memory_bounded.map(Some).map(|wanted| {
            let seen = self.memory_bounded;
            check("memory", memories(wanted), memories(seen), wanted == seen)
        });
        [delivery, value, memory].into_iter().flatten().collect()
    }
}
