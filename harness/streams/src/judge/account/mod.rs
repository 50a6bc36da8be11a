//! The account of inputs: which inputs are missing from the results of a job with state, and which
//! count twice.
//!
//! The ledger compares outputs, so to it a total that is too high and one that is too low are both
//! just wrong. The guarantees differ in exactly that. When a run differs from its reference run,
//! both are therefore repeated with a [journal](aftermath_systems::provenance), and the inputs of
//! their aggregates are compared by id. A repeat can never cancel a loss.
//!
//! | question | file |
//! |---|---|
//! | Which operators and sinks does the account cover? | `scope` |
//! | How is a run repeated? | `rerun` |
//! | Which inputs are in the results that a reader saw? | `contents` |
//! | Which of them are missing, or count twice? | `miscounts` |

mod contents;
mod miscounts;
mod rerun;
mod scope;

pub use contents::ExpectedInputs;
pub use miscounts::{Miscount, Miscounts};
pub use rerun::NoAccount;
pub use scope::AccountScope;

use crate::plan::reach::leads_to;
use crate::world::run::RunLog;
use aftermath_judge::ledger::Ledger;
use aftermath_judge::outputs::Delivery;
use aftermath_systems::protocol::{OperatorId, SemanticId};
use contents::Contents;
use rerun::Rerun;
use std::collections::{BTreeMap, BTreeSet};

/// What became of the inputs of one run. The default is that each counts once.
#[derive(Default)]
pub struct InputAccount {
    pub miscounts: Miscounts,
    /// Outputs that differ from the reference run, or from an earlier output, although no missing
    /// or repeated input explains that.
    pub unexplained: u64,
    /// The outputs whose value is not what their own inputs give, each with its sink. Only a damaged
    /// state or message causes them.
    pub corrupt: Vec<(OperatorId, SemanticId)>,
    /// Whether a sink whose ids depend on time has seen one id twice.
    pub has_copies: bool,
    /// Whether values differ behind an aggregate whose inputs could not be compared.
    pub has_uncompared: bool,
}

impl InputAccount {
    /// Repeats a run, and compares its inputs with the expected ones.
    pub fn of(
        run: &RunLog,
        ledger: &Ledger,
        scope: &AccountScope,
        expected: &ExpectedInputs,
    ) -> Result<InputAccount, NoAccount> {
        let rerun = Rerun::of(run)?;
        // A fork of a sweep has only a part of its outputs.
        let seen = if run.is_fork() { &*rerun.log } else { run };
        let contents = Contents::of(&rerun, seen, scope)?;
        let miscounts = Miscounts::of(&contents, expected);
        let mut account = InputAccount { miscounts, ..InputAccount::default() };
        account.check_copies(seen, scope);

        let systems = &run.plan.systems;
        let is_timed = |output: &&Delivery| scope.at_sink(output).depends_on_time;
        let all = seen.deliveries.iter().chain(&seen.rewrites);
        let differing = ledger.wrong().filter(|output| !is_timed(output));
        let can_explain = !account.miscounts.is_empty() && !account.miscounts.has_strangers;
        let behind = |operators: &BTreeSet<OperatorId>| -> Vec<bool> {
            let all = (0..).map(OperatorId).take(systems.operators.len());
            all.map(|to| operators.iter().any(|from| leads_to(systems, *from, to))).collect()
        };
        let is_behind_miscount = behind(&account.miscounts.miscounting);
        let is_behind_skipped = behind(&account.miscounts.skipped);
        let mut unexplained = BTreeSet::new();
        for output in differing.chain(all.filter(is_timed)) {
            let reach = scope.at_sink(output);
            let emission = rerun.emission_of(output).map(|id| rerun.emission(id));
            if !reach.is_covered() || !rerun.tracks(output) {
                unexplained.insert(output.semantic);
            } else if emission.is_none_or(|emission| !emission.is_explained) {
                if unexplained.insert(output.semantic) {
                    account.corrupt.push((scope::sink_of(systems, output), output.semantic));
                }
            } else if !reach.depends_on_time {
                let has_aggregate = emission.is_some_and(|emission| emission.has_aggregate);
                let sink = scope::sink_of(systems, output).index();
                let is_uncompared = reach.skips_an_aggregate() || is_behind_skipped[sink];
                account.has_uncompared |= is_uncompared;
                if !can_explain || !has_aggregate || !is_behind_miscount[sink] || is_uncompared {
                    unexplained.insert(output.semantic);
                }
            }
        }
        // The inputs of a window explain why it exists. Those of a total do not.
        for output in ledger.unexpected().iter().filter(|output| !is_timed(output)) {
            if rerun.window_of(output).is_none() {
                unexplained.insert(output.semantic);
            }
        }
        // A table does not add up two results of one window: the second replaces the first.
        unexplained.extend(contents.revised_windows.iter().copied());
        account.unexplained = unexplained.len() as u64;
        // A replay that is visible as duplicates may well take another order.
        let has_duplicates = account.has_copies || !ledger.duplicates().is_empty();
        if account.miscounts.is_empty() && !has_duplicates {
            account.unexplained += account.miscounts.contradicted.len() as u64;
        }
        if account.miscounts.has_strangers {
            account.unexplained = account.unexplained.max(1);
        }
        Ok(account)
    }

    /// Finds the ids that came twice, at the sinks whose ids the reference run cannot predict.
    fn check_copies(&mut self, run: &RunLog, scope: &AccountScope) {
        let mut values = BTreeMap::new();
        let deliveries = run.deliveries.iter().map(|output| (output, true));
        for (output, is_copy) in deliveries.chain(run.rewrites.iter().map(|write| (write, false))) {
            if scope.at_sink(output).has_timed_ids
                && let Some(earlier) = values.insert(output.semantic, &output.payload)
            {
                self.has_copies |= is_copy;
                if *earlier != output.payload {
                    self.miscounts.contradicted.push(scope::sink_of(&run.plan.systems, output));
                }
            }
        }
    }
}
