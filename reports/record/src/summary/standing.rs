//! What the rows of a report contribute to [the rule for success](super::success).

use crate::format::record::{CaseResult, Status};
use crate::summary::report::Report;
use crate::summary::row::Row;
use crate::summary::step_table::{StepTable, SweepOutcome};
use crate::summary::success::{Completeness, PassDecision, Standing, decide};

impl Report {
    /// Whether the result passes.
    ///
    /// # Errors
    /// Why it does not.
    pub fn decide(&self) -> PassDecision {
        if let Some(own) = self.own_decision {
            return own;
        }
        let is_cut = self.requires_all_runs && self.lacks_runs();
        decide(if is_cut { Completeness::Cut } else { Completeness::Whole }, self.standings())
    }

    /// How each row stands, and each case that has none.
    pub fn standings(&self) -> impl Iterator<Item = Standing> {
        let has_no_row = |case: &&CaseResult| !self.rows.iter().any(|row| row.is_of(case));
        let without_rows = self.cases.iter().filter(has_no_row);
        let without_rows = without_rows.map(|case| case.status.max(Status::Inconclusive).into());
        self.rows.iter().map(|row| self.standing_of(row)).chain(without_rows)
    }

    /// Whether runs are known to be missing.
    pub fn lacks_runs(&self) -> bool {
        self.lacks_runs_if(|row| row.lacks_runs)
    }

    /// The same without the runs that an option such as `--limit` or `--step` leaves out of a sweep.
    pub fn lacks_asked_runs(&self) -> bool {
        self.lacks_runs_if(|row| {
            row.step_table().map_or(row.lacks_runs, |it| it.lacks_asked_runs())
        })
    }

    fn lacks_runs_if(&self, is_incomplete: impl Fn(&Row) -> bool) -> bool {
        let has_no_row = |case: &CaseResult| {
            case.runs.values().any(|runs| *runs > 0) && !self.rows.iter().any(|row| row.is_of(case))
        };
        self.planned.is_some_and(|planned| planned > self.runs)
            || self.rows.iter().any(is_incomplete)
            || self.cases.iter().any(has_no_row)
    }

    /// How a row stands by the runs that it has.
    pub fn standing_of(&self, row: &Row) -> Standing {
        if let Some(table) = row.step_table() {
            return of_sweep(&table);
        }
        let verdicts = Vec::from_iter(self.cases.iter().filter(|case| row.is_of(case)));
        // Without a verdict, nothing says what the case expects, so only a failure counts.
        let unjudged =
            if row.status == Status::Broken { Standing::Broken } else { Standing::Inconclusive };
        of_verdicts(row, &verdicts).or(row.standing_so_far).unwrap_or(unjudged)
    }
}

fn of_sweep(table: &StepTable) -> Standing {
    match table.outcome_beyond_baseline() {
        SweepOutcome::Broken => Standing::Broken,
        SweepOutcome::Inconclusive => Standing::Inconclusive,
        SweepOutcome::Untested => Standing::Untested,
        // Other shards have the runs of this case.
        SweepOutcome::HeldSoFar if table.runs() == 0 => Standing::Neutral,
        SweepOutcome::HeldSoFar | SweepOutcome::Held => Standing::Held,
    }
}

/// How a row stands by the verdicts on its case. Merged records have one for each folder.
pub fn of_verdicts(row: &Row, verdicts: &[&CaseResult]) -> Option<Standing> {
    let has_open_loss = row.losses_to_accept > 0 && !verdicts.iter().any(|it| it.accepts_loss);
    verdicts.iter().map(|case| of_verdict(row, case, has_open_loss)).max()
}

fn of_verdict(row: &Row, case: &CaseResult, has_open_loss: bool) -> Standing {
    match case.status {
        Status::Broken if has_open_loss && row.status != Status::Broken => Standing::UnacceptedLoss,
        Status::Broken => Standing::Broken,
        // An earlier release has not recorded whether the scenario accepts the loss.
        _ if has_open_loss => Standing::Inconclusive,
        Status::NotCovered
            if row.count(Status::Held) > 0
                || row.has_met_expectation
                || case.is_expected_uncovered
                || case.accepts_loss
                || case.checks.iter().any(|check| check.held) =>
        {
            Standing::Held
        }
        status => status.into(),
    }
}
