//! The `aftermath` command with the built-in strategies, engines and templates.

// The module belongs to the build script, whose tests Cargo does not run.
#[cfg(test)]
mod commit;
mod templates;

use aftermath::Registry;
use std::process::ExitCode;

/// The commit that `build.rs` has found. It is empty if the source names none.
const COMMIT: &str = env!("AFTERMATH_BUILD_COMMIT");

fn main() -> ExitCode {
    let registry = Registry::built_in();
    #[cfg(all(feature = "real", unix))]
    let registry = aftermath_queue::with_simulated_queue(registry);
    #[cfg(all(feature = "real", target_os = "linux"))]
    let registry = aftermath_real::with_engines(registry);
    #[cfg(all(feature = "models", target_os = "linux"))]
    let registry = aftermath_models::with_models(registry);
    let commit = Some(COMMIT).filter(|commit| !commit.is_empty());
    let run =
        |registry: &_| aftermath::cli::main_with_commit(registry, &templates::TEMPLATES, commit);
    #[cfg(feature = "saved-runs")]
    return aftermath_saved_runs::around(registry, run);
    #[cfg(not(feature = "saved-runs"))]
    run(&registry)
}
