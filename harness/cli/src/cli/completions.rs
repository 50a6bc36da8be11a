//! `aftermath completions`: scripts that complete the command line in a shell.

use super::args::{Args, CompletionsArgs};
use super::exit::Exit;
use super::output::print_data;
use clap::CommandFactory;

/// Prints the completion script of a shell.
pub fn completions(args: &CompletionsArgs) -> Exit {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Args::command(), "aftermath", &mut script);
    print_data(&String::from_utf8_lossy(&script))
}
