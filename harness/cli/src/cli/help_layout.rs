//! Fits the help to the terminal. clap wraps the options; it would tear the examples and lists below
//! them, so those are wrapped here and hidden from it.

use super::help_groups::grouped;
use aftermath_terminal::screen::{Screen, is_to_copy};
use clap::Command;

/// Longer lines are hard to read.
const WIDTH_MAX: usize = 100;
/// Stands for a space at which clap must not wrap. It is no character of any text.
const GLUE: &str = "\u{fdd0}";
/// A line with this indent continues the entry of a list.
const CONTINUED: &str = "          ";

/// The command with its help and that of its subcommands at this width. Pass what it renders through
/// [`released`].
pub fn fitted(command: Command, width: usize) -> Command {
    let screen = Screen { width: width.min(WIDTH_MAX), colour: false };
    let fit = |command: Command| match command.get_after_help() {
        Some(text) => {
            let fit = |line: &str| {
                let lines = screen.fit(line);
                if is_prose(line) { lines.replace("\n  ", "\n") } else { lines }
            };
            let lines = Vec::from_iter(unwrapped(&text.to_string()).lines().map(fit));
            command.after_help(lines.join("\n").replace(' ', GLUE))
        }
        None => command,
    };
    grouped(fit(command), screen).mut_subcommands(fit).term_width(screen.width)
}

/// A rendered help with its spaces.
pub fn released(text: &str) -> String {
    text.replace(GLUE, " ")
}

/// A text with one line for each paragraph and each entry of a list.
fn unwrapped(text: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for line in text.lines() {
        match lines.last_mut() {
            Some(last) if is_prose(last) && is_prose(line) => *last += &format!(" {line}"),
            Some(last) if line.starts_with(CONTINUED) && !is_to_copy(last) => {
                *last += &format!(" {}", line.trim_start());
            }
            _ => lines.push(line.to_owned()),
        }
    }
    lines.join("\n")
}

fn is_prose(line: &str) -> bool {
    !line.is_empty() && !line.starts_with(' ')
}
