//! The one check of what this machine lacks for a cluster, with the remedy for each thing.
//!
//! It names all that is missing at once, because each remedy may cost a restart of a container or of
//! a CI job. Only a real attempt decides that something is missing. The settings of the machine
//! merely choose the remedy, so a setting that looks wrong and does no harm stops no run.
//!
//! | module | contents |
//! |---|---|
//! | `tracing` | the system calls of virtual time |
//! | `namespaces` | the namespaces of the sandbox |
//! | `folder` | the scenario's folder, as the nodes see it |
//! | `programs` | the programs in a scenario's `needs` |
//! | `settings` | what the machine says about its restrictions |
//! | `lack` | one thing that is missing, and the message about all of them |

pub mod folder;
mod lack;
mod namespaces;
mod programs;
mod settings;
pub mod tracing;

use super::preflight;
use crate::error::{Error, Result};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::workload::LoadPlan;
use lack::Lack;
use std::path::Path;

/// It says that a sweep cannot run, because a sweep in real time asks for `--deterministic`.
const ONLY_REAL_TIME: &str = "A sweep needs virtual time, so none can run here. `aftermath run` \
    can run in real time: write `deterministic = false` in the scenario, and pass no \
    `--deterministic`.";

const NOTHING_IS_MISSING: &str = "\
This machine can sweep applications and clusters:
  user namespaces  are allowed, with their own mounts and networks
  virtual time     has all its system calls, such as ptrace and personality
  this folder      is open to the nodes
";

const EXPERIMENTAL: &str = "Virtual time on aarch64 is experimental.\n";

/// What a scenario needs of the machine's files, and does not find.
pub struct MissingFiles(Vec<Lack>);

impl MissingFiles {
    pub fn of(spec: &ClusterSpec) -> MissingFiles {
        let mut lacks = Vec::from_iter(folder::lack_of_scenario(spec));
        lacks.extend(programs::lacks(spec));
        MissingFiles(lacks)
    }
}

/// Checks this machine for a run.
pub fn check(spec: &ClusterSpec, plan: &LoadPlan, files: &MissingFiles) -> Result<()> {
    let of_tracing = if spec.deterministic { tracing::lack()? } else { None };
    let lacks = Lacks { of_namespaces: namespaces::lack()?, of_tracing, of_files: files.0.clone() };
    match lacks.message("this scenario", || preflight::fits_real_time(spec, plan)) {
        Some(message) => Err(Error::Setup(message)),
        None => Ok(()),
    }
}

/// Checks this machine for a sweep of any scenario in a folder, and says what was found.
///
/// # Errors
/// Returns all that is missing, with the remedies.
pub fn check_for_sweep(folder: &Path) -> Result<String, String> {
    let lacks = Lacks {
        of_namespaces: namespaces::lack().map_err(|error| error.to_string())?,
        of_tracing: tracing::lack().map_err(|error| error.to_string())?,
        of_files: Vec::from_iter(folder::lack(folder, &[])),
    };
    let caveat = if cfg!(target_arch = "aarch64") { EXPERIMENTAL } else { "" };
    lacks.message("a sweep", || true).map_or(Ok(format!("{NOTHING_IS_MISSING}{caveat}")), Err)
}

/// The message for a machine on which the sandbox of an engine has failed with the error `why`.
pub fn explain_for_engine(why: &str) -> String {
    lack::listed("an engine", &[namespaces::explain(why, &settings::Settings::read())])
}

struct Lacks {
    of_namespaces: Option<Lack>,
    of_tracing: Option<Lack>,
    of_files: Vec<Lack>,
}

impl Lacks {
    /// `None` if nothing is missing. Real time is offered only where it would work, since its own
    /// error would otherwise lead back to this one.
    fn message(self, purpose: &str, fits_real_time: impl FnOnce() -> bool) -> Option<String> {
        let offers_real_time =
            self.of_tracing.is_some() && self.of_namespaces.is_none() && fits_real_time();
        let mut lacks = Vec::from_iter(self.of_namespaces);
        lacks.extend(self.of_tracing);
        lacks.extend(self.of_files);
        if lacks.is_empty() {
            return None;
        }
        let mut message = lack::listed(purpose, &lacks);
        if offers_real_time {
            message += &format!("\n\n{ONLY_REAL_TIME}");
        }
        Some(message)
    }
}
