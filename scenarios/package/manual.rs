//! Writes the manual pages of `aftermath` and of its commands into a folder, for `.ci/dist`.
//!
//! This is a program of its own behind the feature `manual`, so that no other build compiles the
//! generator. As an example it would be compiled by `cargo test`, with the tests' dependencies.

mod templates;

use std::process::ExitCode;

fn main() -> ExitCode {
    let Some(folder) = std::env::args_os().nth(1) else {
        eprintln!("usage: aftermath-manual FOLDER");
        return ExitCode::from(2);
    };
    let command = aftermath::cli::command(&templates::TEMPLATES);
    match clap_mangen::generate_to(command, &folder) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: cannot write into {}: {error}", folder.display());
            ExitCode::FAILURE
        }
    }
}
