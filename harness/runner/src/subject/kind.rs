//! What differs between the cases whose runs are recorded: how a run is planned, made and judged.

use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_judge::record::RunId;
use aftermath_record::record::Record;

/// Takes the place of [`Hosts::record`](aftermath_core::hosts::Hosts::record).
#[cfg(feature = "applications")]
pub type RunMaker<'a> = dyn Fn(&LoadPlan) -> Result<Recorded, RunError> + Sync + 'a;

/// The part of a [`RecordedSubject`](super::recorded::RecordedSubject) that depends on its kind.
pub trait RecordedKind {
    fn plan(&self, seed: Seed, stratum: u32) -> LoadPlan;

    /// Makes a run and judges it. `folder` is where its files will be, relative to the report.
    fn run(
        &self,
        plan: &LoadPlan,
        id: RunId,
        folder: Option<String>,
    ) -> (Record, Result<Recorded, RunError>);

    /// The plan as [`RecordedKind::run`] passes it to the backend, with what reference runs have shown.
    fn informed(&self, plan: LoadPlan) -> LoadPlan {
        plan
    }

    /// Makes a reference run, if the kind has any. Whatever fails in it is a mistake in the scenario.
    ///
    /// # Errors
    /// Returns the cause, with the end of the log.
    fn try_without_faults(&self, _plan: &LoadPlan) -> Result<(), String> {
        Ok(())
    }
}
