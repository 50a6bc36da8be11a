//! The candidates of `pick`. Cases of a stream job that differ only in their faults are one
//! [design](aftermath_record::summary::design), and their runs are judged together.

use aftermath_record::frontier::conditions;
use aftermath_record::record::RunIdentity;
use aftermath_record::summary::Row;
use aftermath_record::summary::design::{self, Sections};
use aftermath_runner::explore::campaign::{Block, Outcome};
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_scenario::{case_setting, service_setting};
use std::collections::{BTreeMap, BTreeSet};

/// The name of the design of each case, by the case and its strategy.
pub struct Designs(BTreeMap<(String, String), String>);

impl Designs {
    /// Sorts the cases of one scenario into designs.
    ///
    /// # Errors
    /// Names two designs that are no alternatives, with a hint. The pick of one could otherwise be a
    /// strategy that loses data under the faults of the other. If the requirements `needs_month`, also
    /// names a design whose rates are in several cases.
    pub fn of(blocks: &[Block], needs_month: bool) -> Result<Designs, String> {
        reject_drawn_jobs(blocks)?;
        let settings: Vec<Sections> = blocks.iter().map(setting).collect();
        let cases = blocks.iter().zip(&settings).map(|(block, setting)| match block.case {
            AnyCase::Strategy(case) if case.draws.is_none() => {
                let (options, bug) = (case.fixed_options(), case.config.plant);
                Some((format!("{} {options:?} {bug:?}", case.strategy), setting))
            }
            _ => None,
        });
        let mut names = BTreeMap::new();
        let mut first = None;
        for members in design::group(&cases.collect::<Vec<_>>()) {
            let cases = members.iter().map(|at| blocks[*at].case);
            let name = design::name(cases.clone().map(AnyCase::name));
            let key = |case: AnyCase| (case.name().to_owned(), case.label().to_owned());
            names.extend(cases.map(|case| (key(case), name.clone())));
            let mut rated = members.iter().filter(|at| {
                blocks[**at].case.faults().iter().any(|fault| fault.per_month.is_some())
            });
            if needs_month && rated.nth(1).is_some() {
                return Err(format!(
                    "several cases of \"{name}\" have rates, and a month adds up those of one case; \
                     put all failures into one case, or select one with --case"
                ));
            }
            if !has_faults(&settings[members[0]]) {
                continue;
            }
            let tried: BTreeSet<_> = members.iter().map(|at| conditions(&settings[*at])).collect();
            let (one, of_first) = first.get_or_insert((name.clone(), tried.clone()));
            if *of_first != tried {
                return Err(format!(
                    "the cases \"{one}\" and \"{name}\" differ in their job, load or faults, so they \
                     are no alternatives; select the cases of one comparison with --case"
                ));
            }
        }
        Ok(Designs(names))
    }

    fn name_of(&self, case: &str, strategy: &str) -> &str {
        &self.0[&(case.to_owned(), strategy.to_owned())]
    }

    /// The runs of the scenario, with the name of its design in the place of each case.
    pub fn join(&self, outcome: &Outcome) -> Outcome {
        renamed(outcome, |case, strategy| self.name_of(case, strategy).to_owned())
    }

    /// The scenario with only the cases of the design of a row.
    pub fn only(&self, scenario: &Scenario, row: &Row) -> Scenario {
        let is_its = |case: AnyCase| {
            case.label() == row.strategy
                && self.0.get(&(case.name().to_owned(), row.strategy.clone())) == Some(&row.case)
        };
        let mut only = scenario.clone();
        only.cases.retain(|case| is_its(case.into()));
        only.services.retain(|case| is_its(case.into()));
        only
    }
}

/// The records and verdicts of an outcome, each with the case that `name` gives for its case and
/// strategy. Of the verdicts that then share a name, the worst comes first.
pub(super) fn renamed(outcome: &Outcome, name: impl Fn(&str, &str) -> String) -> Outcome {
    let (mut records, mut cases) = (outcome.records.clone(), outcome.cases.clone());
    for run in records.iter_mut().map(|record| &mut record.run) {
        run.case = name(&run.case, &run.strategy);
    }
    // The month of the case with rates is that of its whole design.
    let key = |run: &RunIdentity| (run.case.clone(), run.strategy.clone(), run.seed);
    let months = records.iter().filter_map(|record| Some((key(&record.run), record.monthly?)));
    let months: BTreeMap<_, _> = months.collect();
    for record in records.iter_mut().filter(|record| record.monthly.is_none()) {
        record.monthly = months.get(&key(&record.run)).copied();
    }
    for case in &mut cases {
        case.case = name(&case.case, &case.strategy);
    }
    cases.sort_by_key(|case| std::cmp::Reverse(case.status));
    Outcome { records, cases, ..Outcome::default() }
}

fn setting(block: &Block) -> Sections {
    let folder = block.scenario.folder();
    match block.case {
        AnyCase::Strategy(case) => case_setting(case, folder),
        AnyCase::Service(case) => service_setting(case, folder),
    }
}

fn has_faults(setting: &Sections) -> bool {
    let drawn = setting.get("draw").into_iter().flatten();
    setting.keys().chain(drawn).any(|key| key.trim_start_matches('"').starts_with("fault"))
}

fn reject_drawn_jobs(blocks: &[Block]) -> Result<(), String> {
    let draws_all = |block: &&Block| match block.case {
        AnyCase::Strategy(case) => case.draws.as_ref().is_some_and(|draws| draws.draws_all()),
        AnyCase::Service(_) => false,
    };
    blocks.iter().find(draws_all).map_or(Ok(()), |block| {
        Err(format!(
            "the case \"{}\" has `all = true`, which draws another job for each strategy, so they \
             are no alternatives; remove it, and describe your job in [pipeline] and [input]",
            block.case.name()
        ))
    })
}
