//! The value of one setting from which on something is no longer as it was: a coarse grid first, so
//! that a curve that goes up and down is noticed, then halving around the first crossing. The seeds
//! are the same at each value.

use aftermath_core::Registry;
use aftermath_core::claims::Claims;
use aftermath_judge::expect::without_failure;
use aftermath_judge::judgement::Expected;
use aftermath_judge::limit::{Limit, LimitError};
use aftermath_record::measure::Measure;
use aftermath_record::quantity::Number;
use aftermath_record::reading::Reading;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Spread;
use aftermath_record::words::plural;
use aftermath_runner::explore::campaign::{Campaign, Disagreement, KEPT_MAX};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_scenario as scenario;
use aftermath_scenario::config::{AnyCase, Quantity, Scenario, Worlds};
use aftermath_scenario::parameter::{Amount, Setting};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Halving ends after so many parts of the whole range, if its unit is finer.
const PARTS: u64 = 4096;

/// The property of a run that a search looks for.
#[derive(Clone, PartialEq, Debug)]
pub enum Until {
    /// The run is broken or misses a bound, whatever failure its case expects.
    Broken,
    /// A number of the run is within a limit; the text is as people wrote it.
    Number { quantity: Quantity, limit: Limit, text: String },
}

/// A text that no search can look for.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum UntilError {
    #[error(transparent)]
    Limit(#[from] LimitError),
    #[error(
        "cannot search for `{0}`; write `broken`, a quantity, or a quantity with a limit \
         (\"recovery > 500ms\"); `aftermath list quantities` lists the quantities"
    )]
    Form(String),
}

impl Until {
    /// Reads `broken`, `lost`, or `recovery.r2 > 500ms`.
    ///
    /// # Errors
    /// Any other text.
    pub fn parse(text: &str) -> Result<Until, UntilError> {
        Until::parse_for(text, false).or_else(|error| Until::parse_for(text, true).or(Err(error)))
    }

    /// As [`Until::parse`], with the short names of runs that have a history, or of other runs.
    ///
    /// # Errors
    /// Also a limit that is not in the unit of that quantity.
    pub fn parse_for(text: &str, has_history: bool) -> Result<Until, UntilError> {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        if text == "broken" {
            return Ok(Until::Broken);
        }
        let (name, limit) = text.split_at(text.find(['<', '>', '=']).unwrap_or(text.len()));
        let Some(measure) = Measure::named(name.trim()) else {
            return Err(UntilError::Form(text));
        };
        if limit.is_empty() {
            return Until::parse_for(&format!("{text} > 0"), has_history);
        }
        let quantity = measure.quantity(has_history);
        let limit = Limit::parse_for(quantity.name(), quantity.unit(), limit)?;
        Ok(Until::Number { quantity, limit, text })
    }

    pub fn quantity(&self) -> Option<Quantity> {
        match self {
            Until::Broken => None,
            Until::Number { quantity, .. } => Some(*quantity),
        }
    }

    fn found(&self, expected: &Expected, record: &Record) -> bool {
        match self {
            Until::Broken => expected.fails(record),
            // The limit of a run is no threshold of the system.
            Until::Number { .. } if record.was_stopped() => false,
            Until::Number { quantity, limit, .. } => {
                let number = Reading::of(*quantity, record).number();
                number.is_some_and(|number| limit.admits_number(number))
            }
        }
    }

    /// Whether this is an upper limit on a cost. With a stepped fault only the worst instant can
    /// show that such a limit is met, because the steps include the luckiest one.
    fn limits_a_cost(&self) -> bool {
        let Until::Number { quantity, limit, .. } = self else { return false };
        limit.upper().is_some() && limit.admits(0.0) && !quantity.is_benefit()
    }

    /// Whether the run's time may exceed a lower limit, although that was not measured. Such a time
    /// is below no upper limit.
    fn is_undecided(&self, record: &Record) -> bool {
        let Until::Number { quantity, limit, .. } = self else { return false };
        let reading = Reading::of(*quantity, record);
        limit.upper().is_none()
            && matches!(reading, Reading::Unknown | Reading::Measured(Number::MoreThan(_)))
    }
}

impl fmt::Display for Until {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Until::Broken => "broken",
            Until::Number { text, .. } => text,
        })
    }
}

pub struct Search<'a> {
    pub registry: &'a Registry,
    pub path: &'a Path,
    /// The setting, as in a case's `set`.
    pub parameter: String,
    pub from: Amount,
    /// Its last value, larger and of the same kind.
    pub to: Amount,
    /// How many parts the grid has.
    pub parts: u64,
    pub until: Until,
    /// Seeds, if not the scenario's own.
    pub seeds: Option<Range<u64>>,
    /// Only these strategies; all if empty.
    pub strategies: Vec<String>,
    pub case: Option<String>,
    /// How many runs at once.
    pub jobs: usize,
    /// Where they are run, if not where the scenario says.
    pub worlds: Option<Worlds>,
    /// Whether a cluster runs in virtual time, whatever its scenario says.
    pub deterministic: bool,
}

/// A case under a strategy.
pub type Name = (String, String);

/// Whether a run is inconclusive only because its schedule put nothing to the test.
fn tested_nothing(record: &Record) -> bool {
    record.status == Status::Inconclusive && !record.casts_doubt() && !record.was_stopped()
}

/// The runs at one value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Seen {
    pub runs: u64,
    /// Runs that have the property.
    pub found: u64,
    /// Runs that do not show the property, but failed or lack evidence.
    pub doubtful: u64,
    /// Runs that tested nothing, for example because their fault had no effect. They count neither
    /// for the property nor against it.
    pub untested: u64,
    /// The number that it is about, over the runs that have it.
    pub number: Spread,
    /// Broken runs of a deterministic cluster that were the same when they were made again.
    pub repeated: u64,
    /// Those that were not.
    pub unrepeated: u64,
}

impl Seen {
    /// Whether it was found in at least one run.
    pub fn any(&self) -> bool {
        self.found > 0
    }

    /// Whether the runs show neither that the property holds at this value nor that it does not.
    pub fn is_undecided(&self) -> bool {
        !self.any() && (self.doubtful > 0 || (self.runs > 0 && self.untested == self.runs))
    }
}

/// One case under one strategy, over all values that were tried.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Curve {
    /// The case and the strategy.
    pub name: Name,
    /// The runs at each value, in its unit.
    pub seen: BTreeMap<u64, Seen>,
    /// The two values between which the answer first changes. Undecided values have no answer.
    pub border: Option<(u64, u64)>,
    /// How often it changes along the grid.
    pub crossings: usize,
}

impl Curve {
    /// Says whether the broken runs repeated, if any were made again.
    pub fn repetition(&self) -> Option<String> {
        let repeated: u64 = self.seen.values().map(|seen| seen.repeated).sum();
        let unrepeated: u64 = self.seen.values().map(|seen| seen.unrepeated).sum();
        let broken = plural(repeated + unrepeated, "broken run");
        match (repeated, unrepeated) {
            (0, 0) => None,
            (_, 0) => Some(format!("{broken} repeated from the same seed")),
            _ => Some(format!(
                "{unrepeated} of {broken} did not repeat from the same seed, so another search \
                 may find another threshold"
            )),
        }
    }
}

/// The result of a search.
pub struct Found {
    /// The curves in the order of the scenario.
    pub curves: Vec<Curve>,
    /// It was stopped; values are missing, and borders may be wider than they could be.
    pub interrupted: bool,
    /// Runs in which two worlds differ.
    pub disagreements: Vec<Disagreement>,
}

/// A scenario, parameter or value that cannot be searched; the text says why.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct SearchError(String);

impl Search<'_> {
    /// Searches, until it is done or told to stop.
    ///
    /// # Errors
    /// A scenario, parameter or value that is wrong.
    pub fn run(&self, stop: &AtomicBool) -> Result<Found, SearchError> {
        self.run_demanding(None, stop, &mut |_, _| ())
    }

    /// As [`Search::run`], and a run that shows less than the `demanded` guarantee is broken.
    /// After each value of the grid, `progress` gets its number of runs and the number of those values.
    ///
    /// # Errors
    /// The same.
    pub fn run_demanding(
        &self,
        demanded: Option<Claims>,
        stop: &AtomicBool,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<Found, SearchError> {
        self.search(demanded, stop, progress).map_err(SearchError)
    }

    fn search(
        &self,
        demanded: Option<Claims>,
        stop: &AtomicBool,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<Found, String> {
        let mut curves = Vec::<Curve>::new();
        let mut interrupted = false;
        let mut disagreements = Vec::new();
        // Before hours of work, not after.
        for units in self.grid() {
            self.check(&self.scenario(units, None)?)?;
        }
        let mut at = |units, only| self.at(units, only, demanded, stop, &mut disagreements);
        for units in self.grid() {
            let Some(all) = at(units, None)? else {
                interrupted = true;
                break;
            };
            progress(all.iter().map(|(_, seen)| seen.runs).sum(), self.grid().len() as u64);
            for (name, seen) in all {
                let at = curves.iter().position(|curve| curve.name == name);
                let at = at.unwrap_or_else(|| {
                    let seen = BTreeMap::new();
                    curves.push(Curve { name, seen, border: None, crossings: 0 });
                    curves.len() - 1
                });
                curves[at].seen.insert(units, seen);
            }
        }
        for curve in &mut curves {
            let decided = curve.seen.iter().filter(|(_, seen)| !seen.is_undecided());
            let grid: Vec<(u64, bool)> = decided.map(|(at, seen)| (*at, seen.any())).collect();
            let mut crossed = grid.windows(2).filter(|pair| pair[0].1 != pair[1].1);
            let Some(&[(mut low, before), (mut high, _)]) = crossed.next() else { continue };
            curve.crossings = 1 + crossed.count();
            while !interrupted && let Some(middle) = self.between(low, high) {
                let Some(seen) = at(middle, Some(&curve.name))? else {
                    interrupted = true;
                    break;
                };
                let Some((_, seen)) = seen.into_iter().next() else { break };
                curve.seen.insert(middle, seen);
                if seen.is_undecided() {
                    break;
                } else if seen.any() == before {
                    low = middle;
                } else {
                    high = middle;
                }
            }
            curve.border = Some((low, high));
        }
        Ok(Found { curves, interrupted, disagreements })
    }

    fn grain(&self) -> u64 {
        self.from.grain(self.to)
    }

    /// The values that are tried first: whole multiples of the grain, the ends among them.
    fn grid(&self) -> Vec<u64> {
        let from = self.from.units();
        let to = self.to.units();
        let grain = self.grain();
        let steps = (to - from) / grain;
        let parts = self.parts.clamp(1, steps.max(1));
        let at = |nth: u64| {
            from + (u128::from(steps) * u128::from(nth) / u128::from(parts)) as u64 * grain
        };
        (0..=parts).map(at).collect()
    }

    /// The value in the middle, if the two are far enough apart.
    fn between(&self, low: u64, high: u64) -> Option<u64> {
        let grain = self.grain();
        let whole = (self.to.units() - self.from.units()) / PARTS;
        let middle = low + (high - low) / grain / 2 * grain;
        (high - low > whole.max(grain) && middle > low).then_some(middle)
    }

    /// What is seen at one value, of all or of one; nothing if it was told to stop before all runs
    /// were done.
    fn at(
        &self,
        units: u64,
        only: Option<&Name>,
        demanded: Option<Claims>,
        stop: &AtomicBool,
        disagreements: &mut Vec<Disagreement>,
    ) -> Result<Option<Vec<(Name, Seen)>>, String> {
        let mut scenario = self.scenario(units, only)?;
        scenario.demanded = demanded;
        let campaign = self.campaign(&scenario);
        let real = RealRuns::default();
        let outcome = campaign.run_with(Some(&real), &|_| (), stop);
        disagreements.extend(outcome.disagreements);
        if stop.load(Ordering::Relaxed) && (outcome.records.len() as u64) < campaign.runs() {
            return Ok(None);
        }
        if let Some(error) = real.errors().first() {
            let parameter = &self.parameter;
            let value = self.from.with(units);
            return Err(format!("with {parameter} = {value}: {error}"));
        }
        let mut list = Vec::new();
        for case in scenario.every_case() {
            let name = case.name().to_string();
            let label = case.label().to_string();
            let expected = Expected::of(case);
            let mut seen = Seen::default();
            let own = |record: &&Record| record.run.case == name && record.run.strategy == label;
            for record in outcome.records.iter().filter(own) {
                seen.runs += 1;
                if tested_nothing(record) {
                    seen.untested += 1;
                    continue;
                }
                let found = self.until.found(&expected, record);
                seen.found += u64::from(found);
                let is_open = record.casts_doubt() || record.was_stopped();
                seen.doubtful += u64::from(!found && (is_open || self.until.is_undecided(record)));
                let repeated = record.history.as_ref().and_then(|history| history.repeated);
                seen.repeated += u64::from(repeated == Some(true));
                seen.unrepeated += u64::from(repeated == Some(false));
                if let Some(quantity) = self.until.quantity() {
                    let reading = Reading::of(quantity, record);
                    let reading = reading.number().map_or(reading, Reading::Measured);
                    seen.number.add_reading(reading, record.weight_ppm());
                }
            }
            let is_stepped = outcome.records.iter().filter(own).any(|record| record.step.is_some());
            if is_stepped && self.until.limits_a_cost() && seen.found + seen.untested < seen.runs {
                seen.found = 0;
            }
            if outcome.records.iter().filter(own).all(Record::is_unproven) {
                seen.doubtful = seen.runs - seen.found;
            }
            list.push(((name, label), seen));
        }
        Ok(Some(list))
    }

    fn campaign<'a>(&self, scenario: &'a Scenario) -> Campaign<'a> {
        Campaign {
            scenarios: std::slice::from_ref(scenario),
            seeds: self.seeds.clone(),
            strategies: Vec::new(),
            jobs: self.jobs,
            worlds: self.worlds,
        }
    }

    /// Whether it can be run.
    fn check(&self, scenario: &Scenario) -> Result<(), String> {
        if let Some(quantity) = self.until.quantity() {
            scenario.every_case().try_for_each(|case| case.require_probes(quantity))?;
        }
        let campaign = self.campaign(scenario);
        campaign.check().map_err(|error| error.to_string())?;
        let runs = campaign.runs();
        if runs > KEPT_MAX {
            return Err(format!(
                "{runs} runs per value exceed the limit of {KEPT_MAX}; select fewer seeds with \
                 --seeds"
            ));
        }
        Ok(())
    }

    /// The scenario with the parameter at one value, and only the cases that are searched.
    fn scenario(&self, units: u64, only: Option<&Name>) -> Result<Scenario, String> {
        let mut scenario = self.whole(units)?;
        if self.deterministic {
            scenario.make_deterministic()?;
        }
        let is_wanted = |case: AnyCase| {
            let named =
                self.strategies.is_empty() || self.strategies.iter().any(|name| case.uses(name));
            let of_case = self.case.as_ref().is_none_or(|name| *name == case.name());
            let of_name =
                only.is_none_or(|(name, label)| *name == case.name() && *label == case.label());
            named && of_case && of_name
        };
        scenario.cases.retain(|case| is_wanted(case.into()));
        scenario.services.retain(|case| is_wanted(case.into()));
        if self.until == Until::Broken {
            for case in &mut scenario.cases {
                case.expect = without_failure((&*case).into());
            }
            for case in &mut scenario.services {
                case.expect = without_failure((&*case).into());
            }
        }
        Ok(scenario)
    }

    /// The scenario with the parameter at one value.
    fn whole(&self, units: u64) -> Result<Scenario, String> {
        let path = self.parameter.clone();
        let case = self.case.clone();
        let amount = self.from.with(units);
        let setting = Setting { path, value: amount.value(), case };
        let path = self.path;
        scenario::load_with(path, self.registry, Some(&setting)).map_err(|problems| {
            // A scenario with its own problems fails without the parameter, too.
            if let Err(own) = scenario::load_cases(path, self.registry, None, self.case.as_slice())
            {
                return own.to_string();
            }
            let paths = scenario::parameters(path, self.case.as_deref()).unwrap_or_default();
            format!(
                "cannot set `{}` to {}:\n{problems}\nthe parameters in {} are {}; keys with a \
                 default (`timing.redirect`) also work: see docs/exploration.md",
                self.parameter,
                amount,
                path.display(),
                paths.join(", ")
            )
        })
    }
}
