//! The command line. Results go to stdout, everything else to stderr.

mod archive;
mod args;
mod axes;
mod cache;
mod campaign;
mod charges;
mod check;
mod choose;
mod compare;
mod completions;
mod conclusion;
mod cpu_time;
mod debug_log;
mod engines;
mod exit;
mod failures;
mod folder;
mod help_groups;
mod help_layout;
mod history;
mod init;
mod interrupt;
mod list;
mod output;
mod pick;
mod progress;
mod replay;
mod report;
mod run;
mod schema;
mod search;
mod selection;
mod self_test;
mod shrink;
mod stop_at;
mod sweep;
mod values;

pub use exit::Exit;
pub use init::{Template, Templates};

use aftermath_core::Registry;
use args::{Args, Command, INIT_AFTER_HELP, SchemaArgs};
use clap::{CommandFactory, FromArgMatches};
use output::{UsageError, complain};
use std::process::ExitCode;

/// Runs the command line with these strategies, services and engines, and without `init`.
///
/// ```no_run
/// # use aftermath_core::Registry;
/// # use aftermath_harness as aftermath;
/// # use aftermath_systems::strategies::amnesia::ENTRY as MY_STRATEGY;
/// fn main() -> std::process::ExitCode {
///     aftermath::cli::main(&Registry::built_in().with(MY_STRATEGY))
/// }
/// ```
pub fn main(registry: &Registry) -> ExitCode {
    main_with_templates(registry, &Templates::default())
}

/// Runs the command line like [`main`], and offers these templates through `init`.
pub fn main_with_templates(registry: &Registry, templates: &Templates) -> ExitCode {
    main_with_commit(registry, templates, None)
}

/// Runs the command line like [`main_with_templates`], and names the commit of the build in
/// `--version`: `aftermath 0.1.4 (1a2b3c4d)`. Without a commit, it prints the version alone.
#[doc(hidden)]
pub fn main_with_commit(
    registry: &Registry,
    templates: &Templates,
    commit: Option<&str>,
) -> ExitCode {
    let version = version(commit);
    let parser = command(templates).version(version);
    let matches = help_layout::fitted(parser, output::screen().width).try_get_matches();
    let args = match matches.and_then(|matches| Args::from_arg_matches(&matches)) {
        Ok(args) => args,
        Err(error) => {
            // Help and version are not errors.
            if error.use_stderr() {
                // clap colours the message, but quotes arguments as they are and does not wrap it.
                let original = error.to_string();
                let message = help_layout::released(&original);
                if output::for_stderr(&message) == original {
                    let _ = error.print();
                } else {
                    complain(&message);
                }
                return Exit::Usage.into();
            }
            return help(&error).into();
        }
    };
    aftermath_tables::progress::watch(progress::reading);
    let registry = &registry.clone().selecting(args.command.strategies());
    let exit = match args.command {
        Command::Init(args) => init::init(&args, templates),
        Command::Run(args) => run::run(&args, registry),
        Command::Check(args) => check::check(&args, registry),
        Command::Campaign(args) => campaign::campaign(&args, registry),
        Command::Search(args) => search::search(&args, registry),
        Command::Pick(args) => pick::pick(&args, registry),
        Command::Replay(args) => replay::replay(&args, registry, version),
        Command::Sweep(args) => sweep::sweep(&args, registry),
        Command::Shrink(args) => shrink::shrink(&args, registry, version),
        Command::Compare(args) => compare::compare(&args),
        Command::History(args) => history::history(&args),
        Command::Report(args) => report::report(&args),
        Command::List(args) => list::list(&args, registry),
        Command::Schema(SchemaArgs {}) => Ok(schema::schema(registry)),
        Command::Completions(args) => Ok(completions::completions(&args)),
    };
    let exit = exit.unwrap_or_else(|UsageError(message)| {
        complain(&message);
        Exit::Usage
    });
    exit.into()
}

/// The whole command line with its help, for example to generate a manual page.
///
/// `init` lists the templates, and is hidden if there are none. The texts are not fitted to a
/// terminal, so they are the same on every machine.
pub fn command(templates: &Templates) -> clap::Command {
    Args::command().mut_subcommand("init", |init| {
        let after_help = format!("Templates:{}\n\n{}", templates.table(), INIT_AFTER_HELP);
        init.hide(templates.all.is_empty()).after_help(after_help)
    })
}

/// What `--version` prints after the name of the program.
fn version(commit: Option<&str>) -> &'static str {
    const VERSION: &str = env!("CARGO_PKG_VERSION");
    match commit {
        // clap takes only a static string, and a process needs only one.
        Some(commit) => format!("{VERSION} ({commit})").leak(),
        None => VERSION,
    }
}

/// Prints help. clap could do that itself, but would ignore a write error.
fn help(error: &clap::Error) -> Exit {
    let text = error.render();
    let text = if output::screen().colour { text.ansi().to_string() } else { text.to_string() };
    output::print_all(&help_layout::released(&text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn init_is_listed_only_by_a_program_with_templates() {
        const ONE: Template =
            Template { name: "one", summary: "", files: &[], command: "", next_step: "" };
        let lists_init = |all| {
            let program = command(&Templates { all, checkout: None });
            let help = help_layout::fitted(program, 80).render_help().to_string();
            help.lines().any(|line| line.starts_with("  init "))
        };
        assert!(lists_init(&[ONE]));
        assert!(!lists_init(&[]));
    }

    #[test]
    fn the_version_names_the_commit_if_there_is_one() {
        let number = env!("CARGO_PKG_VERSION");
        assert_eq!(version(None), number);
        assert_eq!(version(Some("1a2b3c4d")), format!("{number} (1a2b3c4d)"));
    }
}
