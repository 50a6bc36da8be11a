//! What a user requires of a strategy, and whether the runs of one case meet it.

use super::measurable::why_unmeasurable;
use crate::baseline::{Budget, RunValue};
use aftermath_core::claims::Claims;
use aftermath_record::frontier::{Drift, Objection, Observed, is_of_replay};
use aftermath_record::measure::{Certainty, Extent, Measure, rounded_up, title};
use aftermath_record::outcome::Delivery;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::reading::Reading;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::{Report, Row, noise};
use aftermath_record::words;
use aftermath_runner::explore::campaign::Block;
use std::collections::BTreeMap;

pub struct Requirements {
    /// `None`: whatever the workload of a history claims.
    pub guarantee: Option<Claims>,
    /// Whether the user named no guarantee.
    is_default_guarantee: bool,
    pub limits: Vec<(Quantity, Budget)>,
    /// The cost to minimise.
    pub least: Quantity,
    /// Whether the user named the cost `network`, whose quantity depends on the kind of case.
    is_least_network: bool,
}

/// Whether the runs of a case meet the requirements.
#[derive(Clone, PartialEq, Debug)]
pub enum Fit {
    Meets,
    Misses(Miss),
    /// The runs are inconclusive, or did not measure a quantity; the text says which.
    Undecided(String),
    /// The case is no candidate, such as one without faults; the text says why.
    Excluded(String),
}

#[derive(Clone, PartialEq, Debug)]
pub struct Miss {
    pub reasons: Vec<String>,
    /// Whether the guarantee is missed, and not only limits.
    pub of_guarantee: bool,
    /// The largest distance from a limit, as a share of that limit.
    pub excess: f64,
}

impl Requirements {
    /// `limits` are written as budgets are, and can use short names. Without a history, the default
    /// guarantee is exactly once.
    ///
    /// # Errors
    /// A limit that cannot be read, or a `least` that is no cost; the text says what to write.
    pub fn new(
        guarantee: Option<Claims>,
        limits: &[String],
        least: Measure,
        has_history: bool,
    ) -> Result<Requirements, String> {
        let limit = |text: &String| {
            let place = format!("--require '{text}'");
            let budget = Budget::parse_for("*", text, has_history);
            let budget = budget.map_err(|error| format!("{place}: {}", error.reason()))?;
            let quantity = budget.quantity().ok_or_else(|| {
                format!("{place}: only `check` can limit the traffic of one cause; use `network`")
            })?;
            Ok((quantity, budget))
        };
        let limits = limits.iter().map(limit).collect::<Result<_, String>>()?;
        let is_least_network = Measure::named("network") == Some(least);
        let least = least.quantity(has_history);
        if least.is_benefit() {
            let name = least.name();
            return Err(format!(
                "--least {name}: more is better here; name a cost, and write --require '{name} >= N'"
            ));
        }
        let is_default_guarantee = guarantee.is_none();
        let guarantee = guarantee.or((!has_history).then_some(Claims::ExactlyOnce));
        Ok(Requirements { guarantee, is_default_guarantee, limits, least, is_least_network })
    }

    /// The requirements as they apply to a stream job, in which the cost `network` is the bytes per
    /// second of the whole job. A share of one hop cannot rank strategies: copying four hops is
    /// 100 %, and sends twice as much as checkpoints of 200 % at one operator.
    ///
    /// A limit on `network` remains that share, as in a budget.
    #[must_use]
    pub fn for_stream_jobs(self) -> Requirements {
        let least = if self.is_least_network { Quantity::OverheadBytesPerS } else { self.least };
        Requirements { least, ..self }
    }

    /// The quantities in the JSON of a trial: those that decide, and the share that scripts read
    /// under `--least network`.
    pub fn reported(&self) -> Vec<Quantity> {
        let mut all = self.quantities();
        let is_of_whole_job = self.is_least_network && self.least == Quantity::OverheadBytesPerS;
        if is_of_whole_job && !all.contains(&Quantity::BytesPerHopPpm) {
            all.push(Quantity::BytesPerHopPpm);
        }
        all
    }

    /// The requirements as they apply to an application, in which `network` means bytes per input.
    #[must_use]
    pub fn for_applications(self) -> Requirements {
        let limits = self.limits.into_iter();
        let limits = limits
            .map(|(quantity, budget)| (quantity.for_applications(), budget.for_applications()));
        Requirements { limits: limits.collect(), least: self.least.for_applications(), ..self }
    }

    /// The quantities that decide, each once: those of the limits, and then the cost.
    pub fn quantities(&self) -> Vec<Quantity> {
        let mut all = Vec::new();
        for (quantity, _) in &self.limits {
            if *quantity != self.least && !all.contains(quantity) {
                all.push(*quantity);
            }
        }
        all.push(self.least);
        all
    }

    /// Whether a limit is on a time that can depend on when the fault comes.
    pub fn limits_recovery(&self) -> bool {
        let is_of_recovery = |quantity: Quantity| {
            is_of_replay(quantity)
                || matches!(quantity, Quantity::Restore | Quantity::ThroughputRecovery)
        };
        self.limits.iter().any(|(quantity, _)| is_of_recovery(*quantity))
    }

    /// Whether a limit depends on the fault.
    pub fn has_limit_on_fault(&self) -> bool {
        self.limits.iter().any(|(quantity, _)| depends_on_fault(*quantity))
    }

    /// Whether a limit or the cost depends on the fault.
    pub fn limits_fault(&self) -> bool {
        self.quantities().into_iter().any(depends_on_fault)
    }

    /// Checks that some case can measure each quantity.
    ///
    /// # Errors
    /// Names a quantity that none can, with the reason and a hint.
    pub fn check_measurable(&self, blocks: &[Block]) -> Result<(), String> {
        for quantity in self.quantities() {
            blocks.iter().try_for_each(|block| block.case.require_probes(quantity))?;
            let reasons: Option<Vec<&str>> =
                blocks.iter().map(|block| why_unmeasurable(quantity, block.case)).collect();
            if let Some([why, ..]) = reasons.as_deref() {
                let flag = if quantity == self.least { "--least" } else { "--require" };
                let path = &blocks[0].scenario.path;
                let name = quantity.name();
                return Err(format!("{flag}: {path} cannot measure `{name}`: {why}"));
            }
        }
        Ok(())
    }

    /// Judges a row of the report of `records`.
    pub fn fit(&self, report: &Report, row: &Row, records: &[Record]) -> Fit {
        let mut miss = Miss { reasons: Vec::new(), of_guarantee: false, excess: 0.0 };
        let mut undecided = None;
        let unmeasured = |quantity| unmeasured(row, quantity);
        match Observed::of(row) {
            Err(Objection::Broken) => miss.reasons.push(broken(report, row)),
            Err(Objection::Inconclusive) => {
                let why = row.inconclusive.as_deref().unwrap_or("evidence is missing");
                return Fit::Undecided(format!("inconclusive: {why}"));
            }
            Err(Objection::NoGuarantee) if Observed::is_lucky(row) => {
                miss.reasons.push(self.too_weak("neither loss nor duplicates are ruled out"));
            }
            Err(Objection::NotCovered) => {
                let why = row.not_covered.first().map_or(String::new(), |why| format!(": {why}"));
                return Fit::Excluded(format!("{}{why}", Objection::NotCovered.words()));
            }
            Err(Objection::NoGuarantee) => miss.reasons.push(self.too_weak(&row.observed_words())),
            Err(objection) => return Fit::Excluded(objection.words().to_owned()),
            Ok(_) if report.verdict_of(row) == Status::Broken => {
                miss.reasons.push(broken(report, row));
            }
            Ok(_) if report.verdict_of(row) == Status::Inconclusive => {
                return Fit::Undecided("inconclusive: an expectation was not checked".to_owned());
            }
            Ok(observed) => {
                let mut forbidden = self.forbidden().iter().copied();
                if forbidden.clone().any(|quantity| has_any(row, quantity)) {
                    miss.reasons.push(self.too_weak(observed.words()));
                } else if Observed::is_lucky(row)
                    && forbidden.clone().any(|it| allows(&observed, it))
                {
                    miss.reasons.push(self.too_weak(&format!("claims only {}", observed.words())));
                }
                undecided = forbidden.find(|quantity| row[*quantity].n < row.runs).map(unmeasured);
            }
        }
        miss.of_guarantee = !miss.reasons.is_empty();
        for quantity in self.quantities() {
            match Drift::of(row, quantity) {
                Some(drift @ Drift::Grows) => {
                    miss.reasons.push(drift.words(quantity));
                    miss.excess = f64::INFINITY;
                }
                Some(drift) => undecided = Some(drift.words(quantity)),
                None => {}
            }
        }
        for (quantity, budget) in &self.limits {
            match Extent::of(row, *quantity).map(|extent| extent.certainty) {
                None | Some(Certainty::Partial) => undecided = Some(unmeasured(*quantity)),
                Some(Certainty::Never) => {
                    miss.reasons.push("never recovers".to_owned());
                    miss.excess = f64::INFINITY;
                }
                Some(certainty) => {
                    let numbers = numbers(row, *quantity, records);
                    let excess = budget.excess(&numbers);
                    // The last steps of a cycle have the least of the stream left for a recovery.
                    let is_open =
                        row.stepping.is_some() && budget.excess(&at_least(&numbers)).is_none();
                    if row.is_charged && quantity.is_time() && is_within_noise(budget, &numbers) {
                        // An earlier reason says more, since the number itself is then in doubt.
                        undecided.get_or_insert(format!(
                            "too close to {} to tell, because measured CPU time varies",
                            budget.text
                        ));
                    } else if excess.is_some() && is_open {
                        undecided = Some(
                            "the stream ends before a recovery does; make the input longer"
                                .to_owned(),
                        );
                    } else if let Some((number, excess)) = excess {
                        let value = number.exact().map_or_else(
                            || "a run that ended too early".to_owned(),
                            |value| rounded_up(*quantity, value as f64),
                        );
                        miss.reasons.push(format!("{value} misses {}", budget.text));
                        miss.excess = miss.excess.max(excess);
                    } else if certainty == Certainty::LowerBound {
                        undecided = Some(unmeasured(*quantity));
                    } else if row.stepping.is_some() && is_within_reach_of_seeds(budget, &numbers) {
                        undecided = Some(format!(
                            "too close to {} to tell, because the worst case differs between seeds",
                            budget.text
                        ));
                    }
                }
            }
        }
        if Extent::of(row, self.least).is_none_or(|cost| cost.certainty != Certainty::Exact) {
            undecided = Some(unmeasured(self.least));
        }
        if miss.reasons.is_empty() {
            undecided.map_or(Fit::Meets, Fit::Undecided)
        } else {
            Fit::Misses(miss)
        }
    }

    /// The sentence that names the required guarantee; `None` if each workload has its own.
    pub fn guarantee_sentence(&self) -> Option<String> {
        let required = words::guarantee(&self.guarantee?.guarantee());
        let source = if self.is_default_guarantee { ", the default of --guarantee" } else { "" };
        Some(format!("Every run must show {required}{source}."))
    }

    /// The reason why an `observed` guarantee is not enough.
    fn too_weak(&self, observed: &str) -> String {
        match self.guarantee {
            Some(required) => {
                format!("{observed}, but {} is required", words::guarantee(&required.guarantee()))
            }
            None => observed.to_owned(),
        }
    }

    /// The counts that the guarantee needs to be zero.
    fn forbidden(&self) -> &'static [Quantity] {
        match self.guarantee {
            None => &[],
            Some(Claims::AtLeastOnce) => &[Quantity::Lost],
            Some(Claims::AtMostOnce) => &[Quantity::Duplicates],
            Some(Claims::ExactlyOnce) => &[Quantity::Lost, Quantity::Duplicates],
        }
    }
}

/// Whether a guarantee allows losses, or duplicates.
fn allows(guarantee: &Observed, harm: Quantity) -> bool {
    let delivery =
        if harm == Quantity::Lost { Delivery::AtMostOnce } else { Delivery::AtLeastOnce };
    *guarantee == Observed::Delivery(delivery)
}

/// Whether a row has losses or duplicates. Inputs that are missing or count twice are such, even if
/// every output arrives once.
fn has_any(row: &Row, harm: Quantity) -> bool {
    let has_account = row[Quantity::Unexplained].n > 0;
    let is_shown = if harm == Quantity::Lost { row.shown.gap } else { row.shown.duplicates };
    row.reported(harm).above_zero > 0 || (has_account && is_shown)
}

/// Whether a quantity is about what a fault costs, and not about the steady state.
pub(super) fn depends_on_fault(quantity: Quantity) -> bool {
    !quantity.name().starts_with("overhead.")
}

/// The values of the runs of a row that have one.
fn numbers(row: &Row, quantity: Quantity, records: &[Record]) -> Vec<RunValue> {
    let number = |record: &Record| {
        let number = Reading::of(quantity, record).number()?;
        let run = (record.run.seed, record.run.stratum);
        Some(RunValue { run, number, weight_ppm: record.weight_ppm() })
    };
    records.iter().filter(|record| row.has(&record.run)).filter_map(number).collect()
}

/// Whether a limit would be met if the values were a little lower, and missed if they were a little
/// higher.
fn is_within_noise(budget: &Budget, values: &[RunValue]) -> bool {
    let is_met = |change: fn(u64, u64) -> u64| {
        let changed = |value: &RunValue| match value.number {
            Number::Exactly(ns) => {
                RunValue { number: Number::Exactly(change(ns, noise::of_time(ns))), ..*value }
            }
            Number::MoreThan(_) => RunValue { ..*value },
        };
        budget.excess(&Vec::from_iter(values.iter().map(changed))).is_none()
    };
    is_met(u64::saturating_sub) != is_met(u64::saturating_add)
}

/// Whether a further seed may well miss a limit: one whose worst run exceeds that of all these seeds
/// by as much as that exceeds the worst run of the median seed.
fn is_within_reach_of_seeds(budget: &Budget, values: &[RunValue]) -> bool {
    let mut of_seeds = BTreeMap::<u64, u64>::new();
    for value in values {
        let worst = of_seeds.entry(value.run.0).or_default();
        *worst = value.number.at_least().max(*worst);
    }
    let mut worsts = Vec::from_iter(of_seeds.into_values());
    worsts.sort_unstable();
    let Some(highest) = worsts.last().copied() else { return false };
    let further = highest.saturating_add(highest - worsts[worsts.len() / 2]);
    let raised = |value: &RunValue| match value.number {
        Number::Exactly(it) if it == highest => {
            RunValue { number: Number::Exactly(further), ..*value }
        }
        _ => *value,
    };
    budget.excess(&Vec::from_iter(values.iter().map(raised))).is_some()
}

/// The same values, with each lower bound taken for the value itself.
fn at_least(values: &[RunValue]) -> Vec<RunValue> {
    let exact = |value: &RunValue| Number::Exactly(value.number.at_least());
    values.iter().map(|value| RunValue { number: exact(value), ..*value }).collect()
}

fn broken(report: &Report, row: &Row) -> String {
    let reason = report.broken_in(row).next().and_then(|record| record.reasons.first());
    reason.map_or_else(|| "misses its `expect`".to_owned(), |reason| format!("broken: {reason}"))
}

fn unmeasured(row: &Row, quantity: Quantity) -> String {
    if row.misses_earlier_faults(quantity) {
        return format!("{} is measured only for the last of several faults", title(quantity));
    }
    format!("{} was not measured in every run", title(quantity))
}
