//! Saves what the real runs of a command observed, so that a changed judge can be tried on them
//! without starting a process.
//!
//! All runs pass through [`Hosts`], as a request and its answer. This
//! crate stands between the judge and the backend of clusters and applications. Only the program of
//! our own checks contains it, and two environment variables turn it on:
//!
//! | variable | effect |
//! |---|---|
//! | `AFTERMATH_SAVE_RUNS=DIR` | `run`, `sweep` and `pick` save themselves in a folder below `DIR` |
//! | `AFTERMATH_ANSWER_FROM=FOLDER` | requests are answered from that folder, or else run for real |
//!
//! `.ci/judge_again.py` repeats the saved commands with the second variable, and compares the records.
//! `AFTERMATH_SAVED_BY` names the commit whose judge has made those.
//! The files are valid only while requests keep their fields, so they are no stored format.

mod answers;
mod command;
mod hosts;

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::Hosts;
use aftermath_core::{ClusterBackend, Registry};

use answers::SavedAnswers;
use command::SavedCommand;
use hosts::SavedHosts;
use std::env;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, OnceLock};

/// The real backend and the answers of this command. A backend is a plain function, so it cannot
/// capture them.
static INSTALLED: OnceLock<(ClusterBackend, SavedAnswers)> = OnceLock::new();

/// Calls `main` with a registry whose real runs are saved or answered, as the environment asks.
///
/// # Panics
/// If a saved file cannot be written. A check must not go on as if it had been.
pub fn around(registry: Registry, main: impl FnOnce(&Registry) -> ExitCode) -> ExitCode {
    let Some(backend) = registry.clusters() else { return main(&registry) };
    let install = |answers| &INSTALLED.get_or_init(|| (backend, answers)).1;
    if let Some(folder) = env::var_os("AFTERMATH_ANSWER_FROM") {
        let answers = install(SavedAnswers::reading(Path::new(&folder)));
        let exit = main(&registry.with_clusters(saved_backend));
        answers.write_counts().expect("the counts of the answers can be written");
        return exit;
    }
    if let Some(parent) = env::var_os("AFTERMATH_SAVE_RUNS")
        && let Some(command) = SavedCommand::of_this_process(Path::new(&parent))
    {
        install(SavedAnswers::writing(command.unfinished_folder()));
        let exit = main(&registry.with_clusters(saved_backend));
        command.finish(exit).expect("the command can be saved");
        return exit;
    }
    main(&registry)
}

fn saved_backend(spec: ClusterSpec) -> Arc<dyn Hosts> {
    let (backend, answers) = INSTALLED.get().expect("`around` has installed them");
    Arc::new(SavedHosts::new(spec, *backend, answers))
}
