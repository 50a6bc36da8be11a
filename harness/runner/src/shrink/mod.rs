//! Makes a broken run the smallest scenario that still shows the same violation, with its story.
//!
//! The search changes the TOML text of the scenario: it removes tables, keys and elements of lists,
//! and makes numbers smaller. Each candidate is written as a scenario, read and run with the same
//! seed, and kept if the run has the same [`Signature`] and a planted bug is still the cause. So
//! the result is always a valid scenario, and its file shows the same violation.
//!
//! `trials` does this for every subject. A `Reducer` proposes the candidates for one kind of case:
//! [`service`], or `dataflow/shrink`. Runs of a [`cluster`] are so slow that it has a search of its
//! own, which makes few trials.

pub mod cluster;
pub(crate) mod explanation;
pub mod service;
pub(crate) mod tree;
pub(crate) mod trials;

pub use explanation::{ADVICE, input_noun};
pub use tree::{TreeShrinker, document};

use crate::subject::{JudgedRun, Size};
use aftermath_judge::signature::Signature;
use aftermath_record::record::Record;
use aftermath_record::words::clean;
use aftermath_record::words::status;
use aftermath_scenario::Diagnostics;
use explanation::Description;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use trials::Trials;

pub struct Limits<'a> {
    /// Most runs.
    pub budget: u32,
    /// The file that the caller will write. Recorded streams are named from its folder, which must
    /// exist.
    pub path: &'a Path,
    /// Ends the search.
    pub stop: &'a AtomicBool,
    /// Called after each run with their number.
    pub progress: &'a dyn Fn(u32),
}

impl Limits<'_> {
    fn directory(&self) -> &Path {
        let parent = self.path.parent().filter(|parent| !parent.as_os_str().is_empty());
        parent.unwrap_or(Path::new("."))
    }
}

/// A small scenario that shows a violation.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The file: the story as a comment, and the scenario.
    pub text: String,
    pub signature: Signature,
    pub before: Size,
    pub after: Size,
    pub evaluations: u32,
    /// Whether nothing more can be left out. Otherwise the budget was used up, or the search was
    /// stopped.
    pub is_smallest: bool,
    /// The record of the file's run.
    pub record: Record,
}

impl Shrunk {
    /// Whether the search ended by itself or by its budget.
    pub fn is_done(&self, budget: u32) -> bool {
        self.is_smallest || self.evaluations >= budget
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ShrinkError {
    #[error("the run is {}, so there is nothing to shrink{}", status(.0.status), first_reason(.0))]
    NotBroken(Box<Record>),
    /// The reader refuses the scenario with the drawn faults.
    #[error("the faults generated from this seed cannot be written as a scenario:\n{0}")]
    Refused(Diagnostics),
    /// The written scenario does not show the violation: a bug of aftermath.
    #[error(
        "the scenario written from the broken run does not reproduce its violation, which is a \
         bug in aftermath:\n{0}"
    )]
    Different(String),
    /// The same for a cluster, whose programs may depend on something that is not simulated.
    #[error(
        "the run did not repeat, so it cannot be shrunk: the same seed and faults no longer show \
         the violation; docs/deterministic-clusters.md says what a seed depends on"
    )]
    NotRepeated,
}

fn first_reason(record: &Record) -> String {
    record.reasons.first().map_or_else(String::new, |reason| format!(": {}", clean(reason)))
}

/// Searches for the smallest scenario that is broken like the run `found`, and writes its file.
pub(crate) fn smallest(mut trials: Trials, found: &JudgedRun) -> Result<Shrunk, ShrinkError> {
    let is_smallest = trials.search();
    let text = trials.best_text("");
    let read = trials.read(&text).map_err(ShrinkError::Refused)?;
    let (run, description) = trials.reducer.describe(&read, trials.id);
    trials.violation(&run.record).ok_or(ShrinkError::Different(text))?;
    write_up(&trials, found, &run, description, is_smallest)
}

/// Writes the file of the best scenario of a search, whose run is `run`, and runs that file.
fn write_up(
    trials: &Trials,
    found: &JudgedRun,
    run: &JudgedRun,
    description: Description,
    is_smallest: bool,
) -> Result<Shrunk, ShrinkError> {
    let before = found.size;
    let after = run.size;
    let evaluations = trials.used;
    let origin = explanation::Origin {
        expect: &trials.expect,
        record: &found.record,
        before,
        after,
        evaluations,
        is_smallest,
    };
    let explanation = explanation::explanation(&origin, &run.record, description);
    let text = format!("{explanation}\n{}", trials.best_text(&explanation::headline(&run.record)));
    // The text that the caller gets is read and run once more.
    let mut record = trials.repeat(&text)?;
    if let Some(history) = record.history.as_mut().filter(|_| record.run.is_real()) {
        history.repeated = Some(record.trace_hash == run.record.trace_hash);
    }
    let Some(signature) = trials.violation(&record) else {
        return Err(ShrinkError::Different(text));
    };
    Ok(Shrunk { text, signature, before, after, evaluations, is_smallest, record })
}
