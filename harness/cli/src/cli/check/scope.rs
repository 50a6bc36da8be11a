//! Which cases of a baseline a `check` is responsible for.
//!
//! Several commands can share one baseline, and each may run only a part of it. A case in the scope
//! must run: otherwise it is reported as gone, and `--bless` removes it. A case outside the scope is
//! neither compared nor changed.

use crate::baseline::Rows;
use crate::cli::args::CheckArgs;
use crate::cli::selection::CaseFilter;
use aftermath_record::record::CaseName;
use aftermath_record::words::plural;
use aftermath_scenario::config::Scenario;
use std::collections::BTreeSet;

/// The selection of one `check`.
pub struct Scope<'a> {
    pub args: &'a CheckArgs,
    /// The scenarios of the command line with all their cases, whether selected or not.
    pub scenarios: &'a [Scenario],
    pub cases: &'a CaseFilter,
}

impl Scope<'_> {
    /// Whether a case of the baseline is to be run, or would be if its scenario still had it.
    pub fn covers(&self, name: &CaseName) -> bool {
        if self.args.all {
            return true;
        }
        let scenario = self.scenarios.iter().find(|scenario| scenario.name == name.scenario);
        let Some(scenario) = scenario else { return false };
        let is_selected = if scenario.every_case().any(|case| case.name() == name.case) {
            self.cases.selects(&name.case)
        } else {
            self.cases.selects_former(&name.case)
        };
        is_selected && self.selects_strategy(scenario, name)
    }

    /// Whether `--strategy` selects the case.
    fn selects_strategy(&self, scenario: &Scenario, name: &CaseName) -> bool {
        let wanted = &self.args.selection.strategies.names;
        if wanted.is_empty() {
            return true;
        }
        let mut cases = scenario.every_case();
        match cases.find(|case| case.name() == name.case && case.label() == name.strategy) {
            Some(case) => wanted.iter().any(|strategy| case.uses(strategy)),
            // Only the label of a case that is gone still names its strategies: `a + b`.
            None => name.strategy.split(" + ").any(|part| wanted.iter().any(|name| name == part)),
        }
    }

    /// If `--case` leaves cases out, a line that says how much was checked. A check that passes is
    /// otherwise silent, and would look like one of the whole scenario.
    pub fn partial_note(&self, now: &Rows) -> Option<String> {
        if self.args.cases.names.is_empty() {
            return None;
        }
        let checked: BTreeSet<_> = now.keys().map(|name| (&name.scenario, &name.case)).collect();
        let mut all = BTreeSet::new();
        for scenario in self.scenarios {
            all.extend(scenario.every_case().map(|case| (&scenario.name, case.name())));
        }
        if checked.len() == all.len() {
            return None;
        }
        let all = plural(all.len() as u64, "case");
        Some(format!("partial check (--case): {} of {all} ran", checked.len()))
    }
}
