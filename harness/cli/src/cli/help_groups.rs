//! Lists the commands in `aftermath --help` by task. clap can only print them as one list, so this
//! file writes that part of the help itself.

use aftermath_terminal::screen::Screen;
use clap::Command;

/// The headings with their commands, in the order in which a new user needs them.
const GROUPS: [(&str, &[&str]); 7] = [
    ("Start", &["init", "run"]),
    ("Find a failure", &["campaign", "sweep"]),
    ("Understand a failure", &["replay", "shrink"]),
    ("Tune settings", &["search", "pick"]),
    ("Use in CI", &["check", "report"]),
    ("Check files from any system", &["compare", "history"]),
    ("Look up", &["list", "schema", "completions", "help"]),
];

/// The description of `help`, which clap adds to the commands only when it parses.
const HELP_SUMMARY: &str = "Print this message, or the help of a command";

/// The program with its commands grouped in its help, which is wrapped for this screen.
pub fn grouped(program: Command, screen: Screen) -> Command {
    let header = program.get_styles().get_header();
    let literal = program.get_styles().get_literal();
    let names = GROUPS.iter().flat_map(|(_, names)| names.iter());
    let name_width = names.map(|name| name.len()).max().unwrap_or(0);
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_string();
    for (heading, names) in GROUPS {
        template += &format!("{header}{heading}:{header:#}\n");
        for name in names {
            if let Some(summary) = summary(&program, name) {
                let padding = " ".repeat(name_width - name.len());
                template +=
                    &screen.fit(&format!("  {literal}{name}{literal:#}{padding}  {summary}\n"));
            }
        }
        template += "\n";
    }
    template += &format!("{header}Options:{header:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}

/// The description of a command; `None` if this program hides it.
fn summary(program: &Command, name: &str) -> Option<String> {
    if name == "help" {
        return Some(HELP_SUMMARY.to_string());
    }
    let command = program.find_subcommand(name).filter(|command| !command.is_hide_set())?;
    command.get_about().map(ToString::to_string)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::Args;
    use clap::CommandFactory;

    #[test]
    fn the_groups_have_every_command_once_and_in_its_order() {
        let mut program = Args::command();
        program.build();
        let declared: Vec<&str> = program.get_subcommands().map(Command::get_name).collect();
        assert_eq!(GROUPS.map(|(_, names)| names).concat(), declared);
    }
}
