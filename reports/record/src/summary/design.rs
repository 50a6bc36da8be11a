//! Designs: a job under one strategy and one setting, with all the faults that were tried on it.
//!
//! Cases of a stream job that differ only in their faults are one design. Its guarantee is the
//! weakest of theirs, and each of its numbers is the worst.

use crate::format::quantity::Quantity;
use crate::summary::measure::{Certainty, Extent};
use crate::summary::observed::{Objection, Observed};
use crate::summary::row::Row;
use crate::summary::tried::Tried;
use crate::words::matrix::MatrixCase;
use crate::words::outcome::Delivery;
use crate::words::{distinct, shown_case};
use std::collections::{BTreeMap, BTreeSet};

/// The sections of a scenario, each with its lines.
pub type Sections = BTreeMap<String, Vec<String>>;

const FAULT: &str = "fault";

/// The keys of `[timing]` that say how soon a fault is answered. An engine notices a killed worker
/// sooner than a paused one, so the cases of one design may differ in them.
const DETECTION: [&str; 3] = ["heartbeat =", "misses =", "redirect ="];

/// The rows of one design, in the order of the report.
#[derive(Clone, PartialEq, Debug)]
pub struct Design<'a> {
    pub rows: Vec<&'a Row>,
}

/// Sorts cases into designs, and returns the positions of the cases of each. A case is its strategy
/// with its options, and its setting, or `None` if it stands alone.
pub fn group(cases: &[Option<(String, &Sections)>]) -> Vec<Vec<usize>> {
    let by_key = |members: Vec<usize>, ignored: &[&str]| {
        let mut numbers = BTreeMap::new();
        let mut groups: Vec<Vec<usize>> = Vec::new();
        for at in members {
            let case = cases[at].as_ref().filter(|(_, setting)| setting.contains_key(FAULT));
            let key = case.map(|(strategy, setting)| (strategy, without_faults(setting, ignored)));
            let number = *numbers.entry(key.ok_or(at)).or_insert(groups.len());
            groups.resize_with(groups.len().max(number + 1), Vec::new);
            groups[number].push(at);
        }
        groups
    };
    let mut designs = Vec::new();
    for members in by_key((0..cases.len()).collect(), &DETECTION) {
        // Cases that answer the same faults in different times are alternatives.
        let faults = members.iter().map(|at| cases[*at].as_ref().map(|(_, it)| it.get(FAULT)));
        if faults.collect::<BTreeSet<_>>().len() == members.len() {
            designs.push(members);
        } else {
            designs.extend(by_key(members, &[]));
        }
    }
    designs.sort_unstable();
    designs
}

/// Each line of a setting with its section, apart from the faults and these keys of `[timing]`.
fn without_faults<'a>(setting: &'a Sections, ignored: &[&str]) -> Vec<(&'a String, &'a String)> {
    let sections = setting.iter().filter(|(section, _)| *section != FAULT);
    let lines = sections.flat_map(|(section, lines)| lines.iter().map(move |line| (section, line)));
    let is_ignored = |section: &str, line: &str| {
        section == "timing" && ignored.iter().any(|key| line.starts_with(key))
    };
    lines.filter(|(section, line)| !is_ignored(section, line)).collect()
}

/// The name of a design with these cases: their names without the keys of faults.
pub fn name<'a>(cases: impl Iterator<Item = &'a str>) -> String {
    let cases: Vec<MatrixCase> = cases.map(MatrixCase::of).collect();
    let mut name = distinct(cases.iter().map(|case| case.family.to_owned())).join(" + ");
    for setting @ (key, value) in cases.first().iter().flat_map(|case| &case.settings) {
        if cases.iter().all(|case| case.settings.contains(setting)) {
            name += &format!(", {key}={value}");
        }
    }
    name
}

impl<'a> Design<'a> {
    /// The designs among the rows of one scenario.
    pub fn all(rows: &'a [Row]) -> Vec<Design<'a>> {
        let case = |row: &'a Row| {
            let is_stream_job = row.history.is_none() && !row.is_of_service();
            Some((row.full_label(), row.setting.as_ref().filter(|_| is_stream_job)?))
        };
        let groups = group(&rows.iter().map(case).collect::<Vec<_>>());
        let design = |members: Vec<usize>| members.into_iter().map(|at| &rows[at]).collect();
        groups.into_iter().map(|members| Design { rows: design(members) }).collect()
    }

    /// The name of its cases, as tables show it.
    pub fn case(&self) -> String {
        shown_case(&name(self.rows.iter().map(|row| row.case.as_str()))).to_owned()
    }

    /// The weakest guarantee of its rows.
    ///
    /// # Errors
    /// The gravest reason why a row shows none, or that one loses what another duplicates.
    pub fn observed(&self) -> Result<Observed, Objection> {
        let all: Vec<_> = self.rows.iter().map(|row| Observed::of(row)).collect();
        if let Some(objection) = all.iter().filter_map(|it| it.as_ref().err()).min() {
            return Err(*objection);
        }
        let mut weakest = Observed::Delivery(Delivery::ExactlyOnce);
        for (nth, observed) in all.into_iter().flatten().enumerate() {
            if nth == 0 || weakest.implies(&observed) {
                weakest = observed;
            } else if !observed.implies(&weakest) {
                return Err(Objection::NoGuarantee);
            }
        }
        Ok(weakest)
    }

    /// The row with the worst value of a quantity. One that lacks the value is worst of all.
    pub fn worst_row(&self, quantity: Quantity) -> &'a Row {
        let rank = |row: &Row| match Extent::reported(row, quantity) {
            None => (3, 0.0),
            Some(extent) => match extent.certainty {
                Certainty::Never => (2, extent.cost()),
                Certainty::LowerBound => (1, extent.cost()),
                Certainty::Exact | Certainty::Partial => (0, extent.cost()),
            },
        };
        let rows = self.rows.iter().rev().copied();
        let worst = rows.max_by(|a, b| rank(a).partial_cmp(&rank(b)).expect("costs are numbers"));
        worst.expect("a design has a row")
    }

    /// The range of a quantity in its worst row; `None` if some row lacks it. It is exact only if all
    /// rows are. A month adds up the failures of one case, so a design has none if several have rates.
    pub fn extent(&self, quantity: Quantity) -> Option<Extent> {
        if quantity.is_monthly() {
            let mut rated = self.rows.iter().filter(|row| row.has_rates());
            return Extent::of(rated.next().filter(|_| rated.next().is_none())?, quantity);
        }
        let all: Option<Vec<Extent>> =
            self.rows.iter().map(|it| Extent::of(it, quantity)).collect();
        let all = all?;
        let worst = *all.iter().max_by(|a, b| a.cost().total_cmp(&b.cost()))?;
        Some(Extent { certainty: all.iter().map(|it| it.certainty).max()?, ..worst })
    }

    /// Whether its runs differ in what fails, so that a mean over them says little.
    pub fn has_several_failures(&self) -> bool {
        self.rows.len() > 1 || self.rows[0].has_several_failures()
    }
}

/// The faults of all these rows.
pub fn tried<'a>(rows: impl IntoIterator<Item = &'a Row>) -> Tried {
    let mut all = Tried::default();
    rows.into_iter().for_each(|row| all.merge(&row.tried));
    all
}
