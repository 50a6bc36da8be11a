//! The runs of one case and strategy together: one line of every table.

use crate::format::conditions::Conditions;
use crate::format::loss::names_transactional_sink;
use crate::format::quantity::Quantity;
use crate::format::reading::Reading;
use crate::format::record::{
    BOTH, CaseResult, Claimed, Computer, Guarantee, REAL, Record, RunIdentity, SERVICE, Status,
    Traffic,
};
use crate::format::step::{Step, Stepping};
use crate::summary::accounted::AccountedCounts;
use crate::summary::application_runs::{ApplicationRuns, has_long_fault};
use crate::summary::history_runs::HistoryRuns;
use crate::summary::spread::Spread;
use crate::summary::step_table::StepTable;
use crate::summary::success::Standing;
use crate::summary::swept_runs::{SweptRuns, is_swept};
use crate::summary::system_runs::SystemRuns;
use crate::summary::tried::Tried;
use crate::summary::worst_runs::{WorstRun, WorstRuns};
use crate::words::outcome::{NO_GUARANTEE, Outcome};
use crate::words::{self, guarantee, options_label};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Index;
use std::sync::Arc;

/// All runs of one scenario, case, strategy and set of options.
#[derive(Clone, PartialEq, Debug)]
pub struct Row {
    pub scenario: String,
    pub case: String,
    pub strategy: String,
    /// Its options that differ from the default: "m_ms=250, warm=true".
    pub options: String,
    /// The keys of the options that are the same in all rows of its strategy in the scenario.
    common_keys: BTreeSet<String>,
    /// The planted bug, if any.
    pub planted: Option<String>,
    /// The settings of the runs, by scenario section; `None` if they differ between runs.
    pub setting: Option<BTreeMap<String, Vec<String>>>,
    pub runs: u64,
    /// Number of runs by status.
    pub by_status: BTreeMap<Status, u64>,
    /// The runs' common status: broken if any is, inconclusive if all are or one casts doubt, not
    /// covered if any is, else held. Checks of the case are not in it: see [`Row::verdict`].
    pub status: Status,
    /// Expectations about the case as a whole that did not hold.
    pub checks_broken: u64,
    /// The checks over all runs that make the case inconclusive, as text.
    pub checks_open: Vec<String>,
    /// Runs that kept their guarantee, and are broken because they missed an expectation.
    pub only_unmet: u64,
    /// The verdict on its case, which takes expectations into account; `None` while runs are missing.
    pub case_verdict: Option<Status>,
    /// Whether runs of its case are known to be missing. It is then never counted as held.
    pub lacks_runs: bool,
    /// How the runs of a campaign stand while their case has no verdict.
    pub standing_so_far: Option<Standing>,
    /// The number of runs with a [loss to accept](Record::has_loss_to_accept).
    pub losses_to_accept: u64,
    /// Whether the verdict on its case is broken, and does not accept those losses.
    pub has_unaccepted_loss: bool,
    /// Whether a run that is not covered [has met an expectation](Record::has_met_expectation).
    pub has_met_expectation: bool,
    /// The worst that was claimed, over the covered runs; `None`: no run was covered.
    pub claimed: Option<Guarantee>,
    /// The replay command of the first run in which two worlds differ, if any.
    pub differ: Option<String>,
    /// Why runs were not covered.
    pub not_covered: BTreeSet<String>,
    /// The number of runs in which each excuse applied.
    pub excuses: BTreeMap<String, u64>,
    /// The conditions of any run, each with its worst numbers.
    pub conditions: Conditions,
    /// The demanded guarantee and the number of runs that were weaker, if any was.
    pub missed_demand: Option<(Guarantee, u64)>,
    /// The demanded guarantee, if any run met it.
    pub met_demand: Option<Guarantee>,
    /// Inputs of all runs; `None`: a record does not have that number.
    pub(crate) inputs: Option<u64>,
    /// Whether a swarm drew the faults of any run.
    pub has_drawn_faults: bool,
    /// Whether any run shows no guarantee.
    has_unproven: bool,
    /// Whether any run [casts doubt](Record::casts_doubt) on the others.
    in_doubt: bool,
    /// Whether any run is conclusive and shows a guarantee.
    has_proven: bool,
    /// Why a run is inconclusive: the first that casts doubt, or else the first of all.
    pub inconclusive: Option<String>,
    /// Runs in which a fault waited for a point that no machine reached.
    pub unreached: u64,
    /// Runs of real processes in which the machine was too busy to measure times.
    pub untimed: u64,
    /// Whether measured CPU time took virtual time in some run, so that its numbers vary.
    pub is_charged: bool,
    /// Runs without a history that recovered more than once. Their `recovery.*` times are those of
    /// the last fault.
    pub recovered_again: u64,
    has_merged_times: bool,
    /// Set if a fault is stepped through a cycle of the job. The runs then have unequal weights.
    pub stepping: Option<Stepping>,
    /// The number of runs that were cross-checked on turmoil.
    pub cross_checked: u64,
    /// The worst that was observed, over all runs, component by component.
    pub observed: Guarantee,
    /// The worst [`Record::shown_guarantee`] of all runs, component by component.
    pub shown: Guarantee,
    /// The faults of all runs, as nouns in a sentence: "a lost machine".
    pub faults: Vec<String>,
    /// The same faults by their role, with their places.
    pub tried: Tried,
    /// Set if the runs are judged by their histories. Then `aftermath_terminal::history_summary` has the
    /// words for the row, and [`Row::outcome`] and [`Row::harms`] do not apply.
    pub history: Option<Box<HistoryRuns>>,
    /// Set if the runs have a `[system]`; `aftermath_terminal::systems` compares such rows.
    pub system: Option<Box<SystemRuns>>,
    /// Set if the runs are those of the sweep of a cluster: see [`Row::step_table`].
    swept: Option<Box<SweptRuns>>,
    /// The identity of the first run.
    first: RunIdentity,
    /// The first runs, with the numbers by which the most typical one is chosen.
    candidates: Vec<Candidate>,
    /// Traffic of the reference runs by cause, summed over runs.
    pub traffic: BTreeMap<String, Traffic>,
    /// By [`Quantity`]: see [`Row::index`].
    numbers: [Spread; Quantity::ALL.len()],
    accounted: AccountedCounts,
    worst_runs: WorstRuns,
}

/// A run among those from which the most typical one is chosen.
#[derive(Clone, PartialEq, Debug)]
struct Candidate {
    seed: u64,
    stratum: Option<u32>,
    step: Option<Step>,
    numbers: [Option<f64>; TYPICAL.len()],
}

/// The most typical run is the one whose numbers are closest to the means.
const TYPICAL: [Quantity; 5] = [
    Quantity::Lost,
    Quantity::Duplicates,
    Quantity::Wrong,
    Quantity::Stopped,
    Quantity::NormalAgain,
];
/// The most typical run is chosen among this many first runs, so that memory is bounded.
const CANDIDATES_MAX: usize = 200;

/// The cause that is not overhead: the dataflow itself.
pub const TUPLE: &str = "tuple";

impl Row {
    /// The strategy with the options that tell this row from its others, and its planted bug, if
    /// any. `aftermath_terminal::caveats::of_rows` names the remaining options.
    pub fn label(&self) -> String {
        self.label_with(&self.options_label(|key| !self.common_keys.contains(key)))
    }

    /// The label with all options. It does not depend on other rows, so files identify a row by it.
    pub fn full_label(&self) -> String {
        self.label_with(&self.options)
    }

    /// The options that all rows of its strategy in the scenario have.
    pub fn common_options(&self) -> String {
        self.options_label(|key| self.common_keys.contains(key))
    }

    fn options_label(&self, is_wanted: impl Fn(&String) -> bool) -> String {
        let mut options = self.first.options.clone();
        options.retain(|key, _| is_wanted(key));
        options_label(&options)
    }

    /// Finds the common options of each strategy in each scenario.
    pub(crate) fn share_options(rows: &mut [Row]) {
        let name = |row: &Row| (row.scenario.clone(), row.strategy.clone());
        let mut common = BTreeMap::new();
        for row in rows.iter() {
            let options = &row.first.options;
            let shared = common.entry(name(row)).or_insert_with(|| options.clone());
            shared.retain(|key, value| options.get(key) == Some(value));
        }
        // The tables of services have no note for them.
        for row in rows.iter_mut().filter(|row| !row.is_of_service() && row.history.is_none()) {
            row.common_keys = common[&name(row)].keys().cloned().collect();
        }
    }

    fn label_with(&self, options: &str) -> String {
        let mut text = self.strategy.clone();
        if !options.is_empty() {
            text.push_str(&format!(" {options}"));
        }
        if let Some(planted) = &self.planted {
            text.push_str(&format!(" (planted bug: {planted})"));
        }
        text
    }

    /// Whether its runs are of a service or an engine, which have variants in the place of
    /// strategies.
    pub fn is_of_service(&self) -> bool {
        self.first.world == SERVICE || self.is_real()
    }

    /// Whether some runs had several faults, and measured a quantity only for the last one.
    pub fn misses_earlier_faults(&self, quantity: Quantity) -> bool {
        use Quantity::{Affected, NormalAgain, Stopped};
        let is_of_all = matches!(quantity, Stopped | NormalAgain | Affected);
        quantity.is_of_last_fault()
            && self.recovered_again > 0
            && (self.has_merged_times || !is_of_all)
    }

    /// Whether its runs were real processes. These cannot prove a guarantee, so reports give the
    /// number of runs without a violation.
    pub fn is_real(&self) -> bool {
        self.first.is_real()
    }

    /// Whether its runs are those of the sweep of a cluster.
    pub fn is_swept(&self) -> bool {
        self.swept.is_some()
    }

    /// The number of its runs, without those of a sweep that only list the steps.
    pub(crate) fn trials(&self) -> u64 {
        self.runs - self.swept.as_ref().map_or(0, |swept| swept.count_first_runs())
    }

    /// The sums for each output, if its runs are those of an application.
    pub fn application(&self) -> Option<&ApplicationRuns> {
        self.history.as_ref()?.application.as_ref()
    }

    /// The table of steps of a swept case, which reports show in place of means over the runs.
    pub fn step_table(&self) -> Option<StepTable<'_>> {
        self.swept.as_ref().map(|runs| runs.table())
    }

    /// Notes whether runs of its case are missing. A sweep knows that from the plan in its records,
    /// whichever shards they come from.
    pub fn set_lacks_runs(&mut self, lacks_runs: bool) {
        self.lacks_runs = self.step_table().map_or(lacks_runs, |table| table.is_incomplete());
    }

    /// Whether its times are wall-clock times.
    pub fn is_in_real_time(&self) -> bool {
        self.first.world == REAL
    }

    /// Whether its outputs wait for checkpoints, because a sink commits them.
    pub fn commits(&self) -> bool {
        self.setting.as_ref().is_some_and(names_transactional_sink)
    }

    /// Whether a run is one of the row's.
    pub fn has(&self, run: &RunIdentity) -> bool {
        (&self.scenario, &self.case, &self.strategy) == (&run.scenario, &run.case, &run.strategy)
            && self.options == options_label(&run.options)
            && self.planted == run.planted
    }

    /// Whether a judgement is about the case and strategy of the row.
    pub fn is_of(&self, case: &CaseResult) -> bool {
        (&self.scenario, &self.case, &self.strategy) == (&case.scenario, &case.case, &case.strategy)
    }

    /// The status of the runs, or broken if a check of the case was.
    pub fn verdict(&self) -> Status {
        if self.checks_broken > 0 { Status::Broken } else { self.status }
    }

    /// The number of runs with this status.
    pub fn count(&self, status: Status) -> u64 {
        self.by_status.get(&status).copied().unwrap_or(0)
    }

    /// The worst of all runs.
    pub fn outcome(&self) -> Outcome {
        if self[Quantity::Unexplained].n > 0 {
            return Outcome::shown(&self.shown, self.without_effect()).unless(self.is_unproven());
        }
        Outcome::new(|quantity| self[quantity].above_zero > 0, self.without_effect())
            .unless(self.is_unproven())
    }

    /// A number as results show it. Unlike `row[quantity]`, it counts no output as lost or wrong
    /// that the account of inputs explains.
    pub fn reported(&self, quantity: Quantity) -> &Spread {
        self.accounted.get(quantity).unwrap_or(&self[quantity])
    }

    /// Whether a [reported](Row::reported) number may be too low, because an account is partial.
    pub fn is_undercounted(&self, quantity: Quantity) -> bool {
        self.accounted.is_partial
            && matches!(quantity, Quantity::InputsMissing | Quantity::InputsRepeated)
    }

    /// Makes the outcome and the observed guarantee those of the outputs alone.
    pub fn omit_account(&mut self) {
        self.shown = self.observed;
        self.numbers[Quantity::Unexplained as usize] = Spread::default();
    }

    /// Whether inputs are missing or count twice in some run.
    pub fn miscounts_inputs(&self) -> bool {
        let of_inputs = [Quantity::InputsMissing, Quantity::InputsRepeated];
        of_inputs.into_iter().any(|quantity| self.reported(quantity).above_zero > 0)
    }

    /// Whether the runs together show no guarantee.
    pub fn is_unproven(&self) -> bool {
        self.in_doubt || (self.has_unproven && !self.has_proven)
    }

    /// The observed guarantee in words, if the runs show one.
    pub fn observed_words(&self) -> String {
        if let Some(application) = self.application() {
            let outputs = application.outputs.iter().map(|(name, runs)| {
                // A guarantee that some runs lack is none, but a violation stays one.
                let is_shown = runs.judged == self.runs || runs.is_broken;
                (name.as_str(), runs.observed.filter(|_| is_shown))
            });
            return words::application::observed(outputs);
        }
        if let Some(runs) = &self.history {
            let kinds: Vec<&str> = runs.anomalies.iter().map(|total| &*total.kind).collect();
            return words::history::observed_kinds(&kinds, self.is_unproven(), runs.measured());
        }
        if self.is_unproven() { NO_GUARANTEE.to_owned() } else { guarantee(&self.shown) }
    }

    /// Whether there should have been faults, and none had an effect.
    fn without_effect(&self) -> bool {
        let is_idle = |status: &Status| *status == Status::Inconclusive;
        let planned = self[Quantity::FaultsStruck].total > 0 || self.unreached > 0;
        self[Quantity::FaultsMet].total == 0 && (planned || self.by_status.keys().any(is_idle))
    }

    /// The run whose numbers are closest to the means.
    pub fn typical(&self) -> RunIdentity {
        self.typical_among(CANDIDATES_MAX)
    }

    /// The most typical of the `first` runs.
    pub fn typical_among(&self, first: usize) -> RunIdentity {
        let runs: Vec<_> =
            self.candidates.iter().take(first).map(|run| (run.seed, run.stratum)).collect();
        let nearest = self.nearest(|seed, stratum| runs.contains(&(seed, stratum)));
        let (seed, stratum) = nearest.unwrap_or_default();
        RunIdentity { seed, stratum, ..self.first.clone() }
    }

    /// Of the runs that `may` be chosen, the one whose numbers are closest to the means.
    pub fn nearest(&self, may: impl Fn(u64, Option<u32>) -> bool) -> Option<(u64, Option<u32>)> {
        let candidates = self.candidates.iter().filter(|run| may(run.seed, run.stratum));
        let nearest = candidates.min_by(|a, b| self.distance(a).total_cmp(&self.distance(b)));
        nearest.map(|run| (run.seed, run.stratum))
    }

    /// How far a run is from the means: the sum of the squares of its relative deviations. A number
    /// that the run lacks counts as a deviation of 100 %.
    fn distance(&self, candidate: &Candidate) -> f64 {
        let mut sum = 0.0;
        for (quantity, number) in TYPICAL.iter().zip(candidate.numbers) {
            sum += match (number, self[*quantity].mean()) {
                (Some(number), Some(mean)) if mean > 0.0 => ((number - mean) / mean).powi(2),
                (None, Some(_)) => 1.0,
                _ => 0.0,
            };
        }
        sum
    }

    /// The step of one of the row's first runs, so that it can be repeated without the others.
    pub fn step_of(&self, run: &RunIdentity) -> Option<Step> {
        let is_the_run =
            |known: &&Candidate| known.seed == run.seed && known.stratum == run.stratum;
        self.candidates.iter().find(is_the_run).filter(|_| self.has(run))?.step
    }

    /// The replay command of the run with the worst value of a quantity. A value that is unknown or
    /// a lower bound is worse than any exact one.
    pub fn worst_replay(&self, quantity: Quantity) -> Option<&str> {
        Some(&self.worst_runs.get(quantity)?.replay)
    }

    /// The faults of that run.
    pub fn worst_faults(&self, quantity: Quantity) -> Option<&Tried> {
        Some(&self.worst_runs.get(quantity)?.tried)
    }

    /// Whether its case tries failures one by one.
    pub fn has_several_failures(&self) -> bool {
        self.tried.is_at_any_machine || self.has_rates()
    }

    /// Whether its case says how often its failures happen.
    pub fn has_rates(&self) -> bool {
        let mut faults = self.setting.iter().filter_map(|it| it.get("fault")).flatten();
        faults.any(|fault| fault.contains("per_month = "))
    }

    /// Whether some run has the `monthly.*` quantities.
    pub fn has_month(&self) -> bool {
        self[Quantity::MonthlyLost].n > 0
    }

    /// Bytes of one cause per tuple bytes, ppm; `None` when the cause does not occur or there are
    /// no tuples.
    pub fn cause_ppm(&self, cause: &str) -> Option<f64> {
        let tuples = self.traffic.get(TUPLE).map_or(0, |traffic| traffic.bytes);
        let bytes = self.traffic.get(cause)?.bytes;
        (tuples > 0).then(|| bytes as f64 * 1e6 / tuples as f64)
    }

    pub(crate) fn new(record: &Record) -> Row {
        Row {
            scenario: record.run.scenario.clone(),
            case: record.run.case.clone(),
            strategy: record.run.strategy.clone(),
            options: options_label(&record.run.options),
            common_keys: BTreeSet::new(),
            planted: record.run.planted.clone(),
            setting: Some(record.setting.clone()),
            runs: 0,
            by_status: BTreeMap::new(),
            status: record.status,
            checks_broken: 0,
            checks_open: Vec::new(),
            only_unmet: 0,
            case_verdict: None,
            lacks_runs: false,
            standing_so_far: None,
            losses_to_accept: 0,
            has_unaccepted_loss: false,
            has_met_expectation: false,
            claimed: None,
            differ: None,
            not_covered: BTreeSet::new(),
            excuses: BTreeMap::new(),
            conditions: Conditions::default(),
            missed_demand: None,
            met_demand: None,
            inputs: Some(0),
            has_drawn_faults: false,
            has_unproven: false,
            in_doubt: false,
            has_proven: false,
            inconclusive: None,
            unreached: 0,
            untimed: 0,
            is_charged: false,
            recovered_again: 0,
            has_merged_times: false,
            stepping: None,
            cross_checked: 0,
            observed: record.observed,
            shown: record.shown_guarantee(),
            faults: Vec::new(),
            tried: Tried::default(),
            history: None,
            system: None,
            swept: is_swept(record).then(Box::default),
            first: record.run.clone(),
            candidates: Vec::new(),
            traffic: BTreeMap::new(),
            numbers: [Spread::default(); Quantity::ALL.len()],
            accounted: AccountedCounts::default(),
            worst_runs: WorstRuns::new(),
        }
    }

    /// Adds a run of this row.
    pub(crate) fn add(&mut self, record: &Record) {
        self.runs += 1;
        self.add_status(record);
        self.add_guarantees(record);
        self.add_circumstances(record);
        self.add_faults(record);
        self.add_numbers(record);
        if let Some(history) = &record.history {
            self.history.get_or_insert_default().add(record, history);
            if let Some(swept) = &mut self.swept {
                swept.add(record, history);
            }
        }
        if let Some(system) = &record.system {
            self.system.get_or_insert_default().add(record, system);
        }
    }

    /// Adds the status of a run and its evidence, and updates the status of the row.
    fn add_status(&mut self, record: &Record) {
        *self.by_status.entry(record.status).or_default() += 1;
        if self.differ.is_none() && record.grounds().worlds_differ {
            self.differ = Some(record.replay.clone());
        }
        let is_first_doubt = record.casts_doubt() && !self.in_doubt;
        if record.status == Status::Inconclusive && (self.inconclusive.is_none() || is_first_doubt)
        {
            self.inconclusive = record.reasons.first().cloned();
        }
        self.losses_to_accept += u64::from(record.has_loss_to_accept());
        self.has_met_expectation |=
            record.status == Status::NotCovered && record.has_met_expectation();
        self.only_unmet += u64::from(record.is_only_unmet());
        self.in_doubt |= record.casts_doubt();
        self.has_unproven |= record.is_unproven();
        self.has_proven |= !record.is_unproven() && record.status != Status::Inconclusive;
        self.status = common(&self.by_status);
        if self.in_doubt {
            self.status = self.status.max(Status::Inconclusive);
        }
    }

    /// Adds what was claimed for a run, demanded of it and observed in it.
    fn add_guarantees(&mut self, record: &Record) {
        self.observed = worse(self.observed, record.observed);
        self.shown = worse(self.shown, record.shown_guarantee());
        for excuse in &record.excuses {
            *self.excuses.entry(excuse.clone()).or_default() += 1;
        }
        if let Some(demanded) = record.missed_demand() {
            let (_, weaker_runs) = self.missed_demand.get_or_insert((demanded, 0));
            *weaker_runs += 1;
        }
        if let Some(demanded) = record.demanded.filter(|demanded| demanded.met == Some(true)) {
            self.met_demand = Some(demanded.guarantee);
        }
        match &record.claimed {
            Claimed::Guarantee(claim) => {
                self.claimed = Some(self.claimed.map_or(*claim, |earlier| worse(earlier, *claim)));
            }
            Claimed::NotCovered(reason) => {
                self.not_covered.insert(reason.clone());
            }
        }
    }

    /// Adds the settings and conditions of a run, and how it was made.
    fn add_circumstances(&mut self, record: &Record) {
        self.setting.take_if(|setting| *setting != record.setting);
        self.conditions.merge(&record.conditions);
        // Records of earlier releases have no conditions.
        self.conditions.unbounded_memory |= record.observed.memory_bounded == Some(false);
        self.stepping = self.stepping.max(record.step.map(Step::stepping));
        self.has_merged_times |= record.has_merged_times();
        self.untimed += u64::from(record.computer.as_ref().is_some_and(Computer::is_busy));
        self.is_charged |= record.is_charged();
        self.cross_checked += u64::from(record.run.world == BOTH);
    }

    fn add_faults(&mut self, record: &Record) {
        self.has_drawn_faults |= record.has_drawn_faults();
        self.unreached += u64::from(!record.unreached.is_empty());
        self.recovered_again += u64::from(record.history.is_none() && recovers_again(record));
        for fault in &record.faults {
            if !self.faults.contains(&fault.noun) {
                self.faults.push(fault.noun.clone());
            }
        }
    }

    /// Adds every [`Quantity`] of a run, its inputs and its traffic.
    fn add_numbers(&mut self, record: &Record) {
        let run = Arc::new(WorstRun { replay: record.replay.clone(), tried: Tried::of(record) });
        self.tried.merge(&run.tried);
        let is_untimed = has_long_fault(record);
        for quantity in Quantity::ALL {
            if is_untimed && matches!(quantity, Quantity::Stopped | Quantity::NormalAgain) {
                continue;
            }
            let reading = Reading::of(*quantity, record);
            // The share of affected outputs describes an outage, and an undisturbed run has none.
            let has_no_outage = *quantity == Quantity::Affected && reading == Reading::Undisturbed;
            let weight_ppm = if has_no_outage { 0 } else { record.weight_ppm() };
            self.numbers[*quantity as usize].add_reading(reading, weight_ppm);
            self.worst_runs.add(*quantity, reading, record, &run);
        }
        self.accounted.add(record);
        if self.candidates.len() < CANDIDATES_MAX {
            self.candidates.push(Candidate {
                seed: record.run.seed,
                stratum: record.run.stratum,
                step: record.step,
                numbers: TYPICAL.map(|quantity| exact_value(quantity, record)),
            });
        }
        self.inputs =
            self.inputs.zip(record.inputs).map(|(sum, inputs)| sum.saturating_add(inputs));
        for (cause, traffic) in &record.overhead.traffic {
            let sum = self.traffic.entry(cause.clone()).or_default();
            sum.messages += traffic.messages;
            sum.bytes += traffic.bytes;
        }
    }
}

/// The value of a quantity in a run, unless it is unknown or only a bound.
fn exact_value(quantity: Quantity, record: &Record) -> Option<f64> {
    Some(Reading::of(quantity, record).number()?.exact()? as f64)
}

/// Whether a run recovered from faults that started at different times.
fn recovers_again(record: &Record) -> bool {
    let mut recovered =
        record.faults.iter().filter(|fault| fault.recovery.is_some_and(|it| !it.is_of_nuisance));
    recovered.next().is_some_and(|first| recovered.any(|fault| fault.at_ns != first.at_ns))
}

impl Index<Quantity> for Row {
    type Output = Spread;

    /// A number over all runs of the row.
    fn index(&self, quantity: Quantity) -> &Spread {
        &self.numbers[quantity as usize]
    }
}

/// The worse of two guarantees, component by component. Memory that was not judged says nothing.
pub fn worse(a: Guarantee, b: Guarantee) -> Guarantee {
    a.weaker(b)
}

/// The common status of several.
fn common(by_status: &BTreeMap<Status, u64>) -> Status {
    let has = |s: Status| by_status.contains_key(&s);
    if has(Status::Broken) {
        Status::Broken
    } else if has(Status::NotCovered) {
        Status::NotCovered
    } else if has(Status::Held) {
        Status::Held
    } else {
        Status::Inconclusive
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use crate::summary::Report;

    fn outcome(change: impl Fn(&mut Record)) -> (String, Vec<String>) {
        let mut records: Vec<_> = (0..20).map(|n| sample::record("s", "c", "a", n)).collect();
        records.iter_mut().for_each(|record| record.faults.push(sample::crash(300, Some(400))));
        records.iter_mut().take(3).for_each(change);
        let rows = Report::of(&records, &[]).rows;
        let harms = rows[0].harms().into_iter();
        let harms = harms.map(|harm| format!("{} {}", harm.number, harm.words)).collect();
        (rows[0].outcome().words(), harms)
    }

    #[test]
    fn the_worst_run_decides_and_its_share_is_told() {
        assert_eq!(outcome(|_| ()), ("exactly once".to_owned(), vec![]));
        let (words, harms) = outcome(|record| record.counts.lost = 40);
        assert_eq!(words, "at most once");
        assert_eq!(harms, ["40 lost, in 3 of 20 runs"]);
        let (words, harms) = outcome(|record| {
            record.counts.duplicates = 20;
            record.counts.lost = 20;
            record.counts.wrong = 200;
        });
        assert_eq!(words, "loss and duplicates, wrong values");
        assert_eq!(harms.len(), 3);
        let (_, harms) = outcome(|record| record.counts.duplicates = 1);
        assert_eq!(harms, ["1 duplicate, in 3 of 20 runs"]);
        assert_eq!(outcome(|record| record.counts.wrong = 1).0, "wrong values");
    }

    #[test]
    fn a_fault_without_effect_is_no_success() {
        let mut record = sample::record("s", "c", "a", 1);
        record.faults.push(sample::crash(300, None));
        record.faults[0].met.clear();
        let rows = Report::of(&[record], &[]).rows;
        assert_eq!(rows[0].outcome().words(), "no fault had an effect");
    }

    #[test]
    fn inconclusive_only_when_nothing_else_was_seen() {
        let status = |list: &[Status]| common(&list.iter().map(|s| (*s, 1)).collect());
        assert_eq!(status(&[Status::Inconclusive]), Status::Inconclusive);
        assert_eq!(status(&[Status::Inconclusive, Status::Held]), Status::Held);
        assert_eq!(status(&[Status::NotCovered, Status::Held]), Status::NotCovered);
        assert_eq!(status(&[Status::Broken, Status::Held]), Status::Broken);
    }
}
