//! Judges a case by all of its runs.
//!
//! Each run has a [status](super::status) of its own, but a scenario can also expect something of
//! all runs together: that the mean recovery time stays below 500 ms, or that at least one of 100
//! runs breaks. A case is *held* if it is as expected, even if it expects its runs to break.
//!
//! [`Expected`] holds those expectations with every formula worked out, so that stored records can
//! be judged without their scenario. [`CaseVerdict`] takes the records one at a time and keeps only
//! totals, so that a campaign of any length fits into memory.

use crate::limit::{Limit, resolve};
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
    /// The status that each run must have; `None` accepts "held" and "not covered".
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
    /// Whether something other than these expectations has accepted a loss, such as a baseline.
    #[serde(skip)]
    pub is_loss_accepted: bool,
}

/// Whether a bound allows outputs or inputs to be missing.
pub fn allows_loss(quantity: Quantity, limit: &Limit) -> bool {
    matches!(quantity, Quantity::Lost | Quantity::InputsMissing) && limit.upper() != Some(0)
}

/// The expectation about one number of all runs.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Number {
    /// How the values of the runs are combined.
    pub over: Over,
    pub quantity: Quantity,
    /// The limit as text, for people.
    pub expected: String,
    /// The limit as numbers, to compare with.
    pub limit: Limit,
}

impl Number {
    fn new(case: AnyCase, over: Over, quantity: Quantity, bound: &Bound) -> Number {
        let (expected, limit) = resolve(case, quantity, bound);
        Number { over, quantity, expected, limit }
    }

    /// Whether the value of this run belongs into the number. The range of [`Over::Each`] covers
    /// only the runs in which the quantity was checked.
    fn includes(&self, record: &Record) -> bool {
        self.over != Over::Each
            || record.checks.iter().any(|check| check.what == self.quantity.name())
    }

    /// Checks the values of `runs` runs. Returns `None` for a range without values.
    fn check(&self, spread: &Spread, runs: u64) -> Option<Check> {
        let has_values = spread.n > 0;
        let (over, value) = match self.over {
            Over::Mean => ("mean", spread.mean()),
            Over::Min => ("min", has_values.then_some(spread.min as f64)),
            Over::Max => ("max", has_values.then_some(spread.max as f64)),
            Over::Each => return has_values.then(|| self.check_range(spread)),
        };
        // A limit must hold in all runs, so a run without the number breaks it.
        let missing = runs - spread.n;
        let value = if missing == 0 { value } else { None };
        let what = format!("{over} {}", self.quantity.name());
        let mut check = self.limit.check(&what, self.quantity, &self.expected, value);
        if missing > 0 {
            check.measured = format!("nothing in {missing} of {}", plural(runs, "run"));
        }
        Some(check)
    }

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

/// How the values of many runs are combined into one number.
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
    /// Reads the expectations of a case, and works out their formulas.
    pub fn of<'a>(case: impl Into<AnyCase<'a>>) -> Expected {
        let case = case.into();
        let expect = case.expect();
        let mut numbers = Vec::new();
        for (over, bounds) in
            [(Over::Mean, &expect.mean), (Over::Min, &expect.min), (Over::Max, &expect.max)]
        {
            for (quantity, bound) in bounds {
                numbers.push(Number::new(case, over, *quantity, bound));
            }
        }
        for (quantity, bound) in &expect.run {
            if matches!(bound, Bound::Written { .. }) {
                numbers.push(Number::new(case, Over::Each, *quantity, bound));
            }
        }
        Expected {
            status: expect.status,
            broken_runs: expect.broken_runs.map(|runs| (runs.min, runs.max)),
            delivery: expect.delivery.map(gap_and_duplicates),
            value: expect.value,
            memory_bounded: expect.memory.map(|word| word == MemoryWord::Bounded),
            numbers,
            is_loss_accepted: false,
        }
    }

    /// Whether the case accepts [a loss that breaks no claim](Record::has_loss_to_accept). It does
    /// so by expecting a gap or no claim, or by a bound that allows a loss.
    pub fn accepts_loss(&self) -> bool {
        self.status == Some(Status::NotCovered)
            || self.delivery.is_some_and(|(gap, _)| gap)
            || self.numbers.iter().any(|number| allows_loss(number.quantity, &number.limit))
            || self.is_loss_accepted
    }

    /// Whether a run has lost data, and the case does not accept that.
    pub fn rejects_loss(&self, record: &Record) -> bool {
        record.has_loss_to_accept() && !self.accepts_loss()
    }

    /// The expectations that some of the runs can be judged by. Those about the mean of all runs, or
    /// about the worst of them, need all seeds.
    pub fn of_some_runs(&self) -> Expected {
        Expected {
            status: self.status,
            broken_runs: self.broken_runs.map(|(_, most)| (0, most)),
            is_loss_accepted: self.accepts_loss(),
            ..Expected::default()
        }
    }

    /// Whether a run has the expected status, which by default is "held" or "not covered".
    pub fn as_expected(&self, record: &Record) -> bool {
        // If the two worlds differ, the harness is at fault, which no scenario can expect.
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

/// The totals of the runs of one case under one strategy that have been added so far.
#[derive(Clone, Debug, Default)]
pub struct CaseVerdict {
    /// The number of runs with each status.
    by_status: BTreeMap<Status, u64>,
    /// Whether a run makes the case broken by itself.
    has_failed_run: bool,
    /// Whether a run may hide a violation.
    in_doubt: bool,
    /// Whether a run could not be made, or a bound not checked. No expectation makes that a pass.
    incomplete: bool,
    /// Whether the runs are judged by their histories.
    has_histories: bool,
    /// The number of runs with a [loss to accept](Record::has_loss_to_accept), and the name of the
    /// first.
    losses: Option<(u64, String)>,
    /// Whether any run lost outputs.
    gap: bool,
    /// Whether any run repeated outputs.
    duplicates: bool,
    /// The worst class of values in any run.
    value: Option<ValueClass>,
    /// Whether memory stayed bounded in all runs that judged it.
    memory_bounded: Option<bool>,
    /// The values of the runs, for each of [`Expected::numbers`].
    numbers: Vec<Spread>,
    /// For each mark that must be reached, the number of runs that reached it.
    reached: BTreeMap<String, u64>,
}

impl CaseVerdict {
    /// The totals of these runs.
    pub fn of<'r>(
        expected: &Expected,
        records: impl IntoIterator<Item = &'r Record>,
    ) -> CaseVerdict {
        let mut verdict = CaseVerdict::default();
        for record in records {
            verdict.add(expected, record);
        }
        verdict
    }

    /// Adds one run to the totals.
    pub fn add(&mut self, expected: &Expected, record: &Record) {
        *self.by_status.entry(record.status).or_default() += 1;
        self.has_failed_run |= expected.fails(record);
        self.has_histories |= record.history.is_some();
        self.add_doubts(expected, record);
        if record.has_loss_to_accept() {
            let name = || words::seed_name((record.run.seed, record.run.stratum));
            self.losses.get_or_insert_with(|| (0, name())).0 += 1;
        }
        for (mark, is_reached) in &record.must_reach {
            *self.reached.entry(mark.clone()).or_default() += u64::from(*is_reached);
        }
        let observed = &record.observed;
        self.gap |= observed.gap;
        self.duplicates |= observed.duplicates;
        self.value = self.value.max(Some(observed.value));
        if let Some(is_bounded) = observed.memory_bounded {
            *self.memory_bounded.get_or_insert(true) &= is_bounded;
        }
        self.numbers.resize(expected.numbers.len(), Spread::default());
        for (number, spread) in expected.numbers.iter().zip(&mut self.numbers) {
            if number.includes(record)
                && let Some(value) = Reading::of(number.quantity, record).number()
            {
                spread.add_weighted(value, record.weight_ppm());
            }
        }
    }

    /// Notes what a run leaves unproven.
    fn add_doubts(&mut self, expected: &Expected, record: &Record) {
        // An inconclusive run that merely tested nothing is harmless: other runs make up for it.
        if record.status == Status::Inconclusive {
            self.in_doubt |= record.casts_doubt();
            self.incomplete |= record.unproven == Some(Unproven::Failed);
        }
        // No expected status excuses a run that does not show a demanded guarantee.
        if let Some(demanded) = record.demanded {
            self.incomplete |= demanded.met.is_none() || record.status == Status::Inconclusive;
            self.in_doubt |= demanded.met.is_none() && record.status == Status::Broken;
        }
        // A history that lacks a bounded number leaves that bound unchecked, which is no pass.
        if let Some(history) = &record.history {
            let lacks_number = expected
                .numbers
                .iter()
                .any(|number| number.over != Over::Each && number.quantity.read(record).is_none());
            if lacks_number || !history.unchecked.is_empty() {
                self.in_doubt = true;
                self.incomplete = true;
            }
        }
    }

    /// The number of runs that have been added.
    pub fn runs(&self) -> u64 {
        self.by_status.values().sum()
    }

    /// Judges the case.
    ///
    /// The first row that applies gives the status:
    ///
    /// | the runs | status |
    /// |---|---|
    /// | one [fails](Expected::fails) by itself, or a check over all of them fails | broken |
    /// | one has a loss to accept, and the case [does not](Expected::accepts_loss) | broken |
    /// | none reached a mark that must be reached | inconclusive |
    /// | none is conclusive, or one may hide a violation | inconclusive |
    /// | one is not covered | not covered |
    /// | none of these | held |
    ///
    /// The fourth row is skipped if the case expects inconclusive runs and none is incomplete. A run
    /// that may hide a violation does not count if the case expects only a least number of broken
    /// runs, has that many, and has no incomplete run.
    pub fn result(&self, expected: &Expected, name: CaseName) -> CaseResult {
        // A case may expect inconclusive runs, but that does not excuse a run that could not be made.
        let accepts_inconclusive =
            expected.status == Some(Status::Inconclusive) && !self.incomplete;
        let has_conclusive_run =
            self.has(Status::Held) || self.has(Status::NotCovered) || self.has(Status::Broken);
        let in_doubt = self.in_doubt && !self.has_broken_enough(expected);
        // Numbers over all runs mean nothing while one of the runs is in doubt.
        let can_be_checked = !in_doubt && (has_conclusive_run || !self.has_histories);
        let mut checks =
            if can_be_checked || accepts_inconclusive { self.checks(expected) } else { Vec::new() };
        if !expected.accepts_loss() {
            checks.extend(self.unaccepted_loss());
        }
        let lacks_mark = self.reached.values().any(|runs| *runs == 0);
        let lacks_evidence = !has_conclusive_run || in_doubt;
        // A failure comes first, because no missing evidence in another run undoes it.
        let status = if self.has_failed_run || checks.iter().any(|check| !check.held) {
            Status::Broken
        } else if lacks_mark || (lacks_evidence && !accepts_inconclusive) {
            Status::Inconclusive
        } else if self.has(Status::NotCovered) {
            Status::NotCovered
        } else {
            Status::Held
        };
        // A broken case lists no marks, because its failure may have kept the runs from them.
        if status != Status::Broken {
            checks.extend(self.reached.iter().map(|(mark, runs)| self.check_mark(mark, *runs)));
        }
        let runs = self
            .by_status
            .iter()
            .map(|(status, runs)| (words::status(*status).to_string(), *runs))
            .collect();
        let CaseName { scenario, case, strategy } = name;
        CaseResult {
            format_version: FORMAT_VERSION,
            scenario,
            case,
            strategy,
            status,
            runs,
            checks,
            accepts_loss: self.losses.is_some() && expected.accepts_loss(),
            is_expected_uncovered: expected.status == Some(Status::NotCovered),
        }
    }

    /// Judges a case of which these runs are only a part, by [what they can show](Expected::of_some_runs).
    pub fn result_so_far(mut self, expected: &Expected, name: CaseName) -> CaseResult {
        // Other runs may yet reach the marks.
        self.reached.clear();
        self.result(&expected.of_some_runs(), name)
    }

    /// Whether a run may hide a violation, so that no further run can make the case hold.
    pub fn is_in_doubt(&self) -> bool {
        self.in_doubt || self.incomplete
    }

    /// The failed check of a case that does not accept its losses, if it has any.
    fn unaccepted_loss(&self) -> Option<Check> {
        let (runs, first) = self.losses.as_ref()?;
        Some(Check {
            what: "data loss".into(),
            expected: "in no run".into(),
            measured: format!("in {runs} of {}, first {first}", plural(self.runs(), "run")),
            held: false,
        })
    }

    fn has(&self, status: Status) -> bool {
        self.by_status.contains_key(&status)
    }

    fn broken_runs(&self) -> u64 {
        self.by_status.get(&Status::Broken).copied().unwrap_or(0)
    }

    /// Whether the case expects nothing but a least number of broken runs, and has that many. A run
    /// that hides a further violation cannot change the verdict then.
    fn has_broken_enough(&self, expected: &Expected) -> bool {
        let Expected { broken_runs, is_loss_accepted, .. } = *expected;
        let only_that = Expected { broken_runs, is_loss_accepted, ..Expected::default() };
        matches!(expected.broken_runs, Some((min, None)) if self.broken_runs() >= min)
            && *expected == only_that
            && !self.incomplete
    }

    /// Checks every expectation about all runs together. Delivery, values and memory are those of
    /// the worst run.
    fn checks(&self, expected: &Expected) -> Vec<Check> {
        let mut checks = Vec::new();
        if let Some(delivery) = expected.delivery {
            let observed = (self.gap, self.duplicates);
            checks.push(check_class("delivery", delivery, observed, delivery_word));
        }
        if expected.value.is_some() {
            checks.push(check_class("values", expected.value, self.value, values_word));
        }
        if expected.memory_bounded.is_some() {
            let observed = self.memory_bounded;
            checks.push(check_class("memory", expected.memory_bounded, observed, memory_word));
        }
        if let Some((min, max)) = expected.broken_runs {
            checks.push(self.check_broken_runs(min, max));
        }
        let no_values = Spread::default();
        for (nth, number) in expected.numbers.iter().enumerate() {
            let spread = self.numbers.get(nth).unwrap_or(&no_values);
            checks.extend(number.check(spread, self.runs()));
        }
        checks
    }

    fn check_broken_runs(&self, min: u64, max: Option<u64>) -> Check {
        let expected = match max {
            None => format!("at least {min}"),
            Some(max) if min == 0 => format!("at most {max}"),
            Some(max) => format!("{min} to {max}"),
        };
        let measured = format!("{} of {}", self.broken_runs(), self.runs());
        let held = (min..=max.unwrap_or(u64::MAX)).contains(&self.broken_runs());
        Check { what: "broken runs".into(), expected, measured, held }
    }

    fn check_mark(&self, mark: &str, runs: u64) -> Check {
        Check {
            what: format!("the mark `{mark}`"),
            expected: "in at least 1".into(),
            measured: format!("reached in {runs} of {}", plural(self.runs(), "run")),
            held: runs > 0,
        }
    }
}

/// Whether a word of the scenario expects missing outputs, and whether it expects repeated ones.
fn gap_and_duplicates(word: DeliveryWord) -> (bool, bool) {
    use DeliveryWord::{Both, Duplicates, Gap};
    (matches!(word, Gap | Both), matches!(word, Duplicates | Both))
}

/// Checks that the runs are in the expected class. `word` names a class for people.
fn check_class<T: PartialEq + Copy>(
    what: &str,
    expected: T,
    observed: T,
    word: fn(T) -> &'static str,
) -> Check {
    Check {
        what: what.into(),
        expected: word(expected).into(),
        measured: word(observed).into(),
        held: expected == observed,
    }
}

fn delivery_word(gap_and_duplicates: (bool, bool)) -> &'static str {
    match gap_and_duplicates {
        (false, false) => "each once",
        (true, false) => "gap",
        (false, true) => "duplicates",
        (true, true) => "gap + duplicates",
    }
}

fn values_word(value: Option<ValueClass>) -> &'static str {
    match value {
        Some(ValueClass::Same) => "the same",
        Some(ValueClass::Converges) => "converge",
        Some(ValueClass::Diverges) => "diverge",
        None => "nothing",
    }
}

fn memory_word(is_bounded: Option<bool>) -> &'static str {
    match is_bounded {
        Some(true) => "bounded",
        Some(false) => "grows",
        None => "not judged",
    }
}
