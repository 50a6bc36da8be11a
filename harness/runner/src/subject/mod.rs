//! The [`Subject`] of a case: what the loop over seeds, searches and reports need of it.
//!
//! | subject | judged by | file |
//! |---|---|---|
//! | a service or an engine with inputs | its reference run | [`service`] |
//! | a service or a cluster under a workload | its history | [`recorded`], with [`workload`] |
//! | an application | its reference runs | [`recorded`], with `application.rs` |
//! | a recovery strategy | its reference run | `dataflow/subject.rs` |
//! | a recovery strategy with a stepped fault | a reference run for each step | `dataflow/stepping/` |
//!
//! `explore/choice.rs` chooses the subject of any case, and [`of_service`] among the first three.
//! Workloads and applications share one subject, which the sweep of real programs uses directly. What
//! differs between the two is behind the trait in `kind.rs`.

pub mod activity;
#[cfg(feature = "applications")]
mod application;
mod cause;
mod difference;
pub mod generated;
mod kind;
mod liveness;
pub mod masking;
mod outliving;
mod preflight;
pub mod recorded;
pub mod references;
pub mod service;
mod service_trace;
pub mod workload;

pub use aftermath_judge::judged_run::{JudgedRun, Size};

use aftermath_core::hosts::RunError;
use aftermath_judge::record::RunId;
use aftermath_record::timeline::Timeline;
use aftermath_scenario::Heading;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_systems::protocol::Nanos;
use recorded::RecordedSubject;
use references::ReferenceCache;
use service::ServiceSubject;
use std::ops::Range;
use std::sync::atomic::AtomicBool;

/// A case whose settings are drawn, with the means to run and judge it.
pub trait Subject {
    /// Checks, before the first run, that the case can be run and judged.
    ///
    /// # Errors
    /// Returns the reason with a hint.
    fn preflight(&self, id: RunId) -> Result<Cleared, RunError>;

    /// Makes a run and judges it.
    fn run(&self, id: RunId) -> JudgedRun;

    /// As [`Subject::run`]. A subject that makes all runs of a seed together gives up once `stop` is
    /// set.
    fn run_unless(&self, id: RunId, _stop: &AtomicBool) -> Option<JudgedRun> {
        Some(self.run(id))
    }

    /// Makes a run again. Returns its hash, and all of its events, one a line.
    ///
    /// # Errors
    /// Returns an error if the run has no result.
    fn trace(&self, id: RunId) -> Result<(String, String), RunError>;

    /// Makes a run again, and returns the messages between its machines around its faults, or in
    /// `stretch`. Returns `None` if the subject has no timelines.
    fn timeline(&self, id: RunId, stretch: Option<&Range<Nanos>>) -> Option<Timeline>;

    /// The case as a scenario file. The faults of a swarm must have been written out.
    fn to_toml(&self, heading: &Heading) -> String;

    /// The subject itself, if its runs have histories and logs that a caller can store.
    fn as_recorded(&self) -> Option<&RecordedSubject<'_>> {
        None
    }
}

/// The seeds of a case for which a preflight check holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cleared {
    AllSeeds,
    /// Each further seed needs its own check.
    ThisSeed,
}

/// The subject of a case of a service, an engine, a cluster or an application. What its seed draws must be written
/// out, as [`generated::of_seed`] does.
pub fn of_service<'a>(
    scenario: &'a Scenario,
    case: &'a ServiceCase,
    references: &'a ReferenceCache,
) -> Box<dyn Subject + 'a> {
    match RecordedSubject::of(scenario, case) {
        Some(subject) => Box::new(subject),
        None => Box::new(ServiceSubject { scenario, case, references }),
    }
}
