//! The `aftermath` command with the built-in strategies, engines and templates.

mod templates;

use aftermath::Registry;
use std::process::ExitCode;

fn main() -> ExitCode {
    let registry = Registry::built_in();
    #[cfg(all(feature = "real", unix))]
    let registry = aftermath_queue::with_simulated_queue(registry);
    #[cfg(all(feature = "real", target_os = "linux"))]
    let registry = aftermath_real::with_engines(registry);
    #[cfg(all(feature = "models", target_os = "linux"))]
    let registry = aftermath_models::with_models(registry);
    aftermath::cli::main_with_templates(&registry, &templates::TEMPLATES)
}
