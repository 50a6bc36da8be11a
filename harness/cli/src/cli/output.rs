//! Results to stdout, everything else to stderr. Neither may be there, and that is no panic.

use super::args::Format;
use super::exit::Exit;
use crate::records::CampaignPlan;
use aftermath_record::files::records_jsonl;
use aftermath_record::record::Record;
use aftermath_record::words::plural;
use aftermath_runner::explore::campaign::Disagreement;
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_terminal::screen::Screen;
use std::fmt::Display;
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, IsTerminal, Write};
use std::path::Path;
use terminal_size::{Height, Width, terminal_size_of};

/// A narrower terminal is treated as one of this width.
const WIDTH_MIN: usize = 40;

/// Standard output.
#[derive(Default)]
pub struct Output {
    /// It has no reader any more, or cannot be written.
    gone: bool,
    /// It could not be written, and the user has been told.
    failed: bool,
    /// It is for a program, so what is written for people is left out.
    is_json: bool,
}

impl Output {
    pub fn in_format(format: Format) -> Output {
        Output { is_json: format == Format::Json, ..Output::default() }
    }

    /// Prints these records, if the format is JSON.
    pub fn print_these(&mut self, records: &[Record]) {
        if self.is_json {
            self.print_verbatim(&records_jsonl(records));
        }
    }

    /// Prints the records in the folder of a report, if the format is JSON.
    pub fn print_records(&mut self, folder: &Path) -> Result<(), UsageError> {
        if !self.is_json {
            return Ok(());
        }
        let path = folder.join("records.jsonl");
        let unreadable = |error| wrong(format!("cannot read {}: {error}", path.display()));
        for line in BufReader::new(File::open(&path).map_err(unreadable)?).lines() {
            let line = line.map_err(unreadable)?;
            if CampaignPlan::read(&line).is_none() {
                self.print_verbatim(&(line + "\n"));
            }
        }
        Ok(())
    }

    /// Prints a result for people, wrapped to the width of the terminal.
    pub fn print(&mut self, text: &str) {
        if self.is_json {
            return;
        }
        self.print_verbatim(&fitted(escaped(text, is_coloured()), stdout_width()));
    }

    /// Prints a result for people that no record has. Beside JSON, it goes to stderr.
    pub fn tell(&mut self, text: &str) {
        if self.is_json { complain(text) } else { self.print(text) }
    }

    /// Prints a result in this format; JSON is never wrapped.
    pub fn print_as(&mut self, format: Format, text: &str) {
        match format {
            Format::Human => self.print(text),
            Format::Json => self.print_verbatim(text),
        }
    }

    /// Prints data, however long its lines are. A reader may close its end of the pipe; any other
    /// error, such as a full disk, is reported once.
    pub fn print_verbatim(&mut self, text: &str) {
        if self.gone {
            return;
        }
        let text = escaped(text, is_coloured());
        let mut stdout = io::stdout().lock();
        if let Err(error) = stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()) {
            self.gone = true;
            if error.kind() != ErrorKind::BrokenPipe {
                self.failed = true;
                complain(&format!("error: cannot write to standard output: {error}\n"));
            }
        }
    }

    /// The exit code: `otherwise`, unless results were lost.
    pub fn exit(&self, otherwise: Exit) -> Exit {
        if self.failed { Exit::Usage } else { otherwise }
    }
}

/// Prints the only result of a command.
pub fn print_all(text: &str) -> Exit {
    let mut output = Output::default();
    output.print(text);
    output.exit(Exit::Held)
}

/// Prints the only result of a command, which a program reads.
pub fn print_data(text: &str) -> Exit {
    let mut output = Output::default();
    output.print_verbatim(text);
    output.exit(Exit::Held)
}

/// Escapes control characters, but not the ends of lines.
pub fn harmless(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_control() && c != '\n' {
            shown.extend(c.escape_debug());
        } else {
            shown.push(c);
        }
    }
    shown
}

/// Escapes what could steer a terminal, in everything that is printed: control characters but tabs
/// and the ends of lines, U+FFFE and U+FFFF. The escapes are those of JSON, whose meaning thus stays
/// the same. With `is_coloured`, sequences that only set a style remain.
pub fn escaped(text: &str, is_coloured: bool) -> String {
    let is_style = |rest: &str| {
        let codes = rest.strip_prefix("\u{1b}[").unwrap_or_default();
        codes.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').starts_with('m')
    };
    let mut shown = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        match c {
            '\t' | '\n' => shown.push(c),
            '\u{1b}' if is_coloured && is_style(&text[at..]) => shown.push(c),
            '\0'..' ' | '\u{7f}'..='\u{9f}' | '\u{fffe}' | '\u{ffff}' => {
                shown += &format!("\\u{:04x}", u32::from(c));
            }
            _ => shown.push(c),
        }
    }
    shown
}

/// Writes a message to stderr, if there is one.
pub fn complain(message: &str) {
    let _ = io::stderr().write_all(for_stderr(message).as_bytes());
}

/// A message as it is shown: escaped, and wrapped to the width of stderr.
pub fn for_stderr(message: &str) -> String {
    fitted(
        escaped(message, false),
        width(terminal_size_of(io::stderr()), io::stderr().is_terminal()),
    )
}

/// Wraps a text if the width is known. Scripts search a pipe for phrases, so it gets whole lines.
fn fitted(text: String, width: Option<usize>) -> String {
    match width {
        Some(width) => Screen { width, colour: false }.fit(&text),
        None => text,
    }
}

/// The message about a mistake of the user: in the command line, in a file or in a folder.
#[derive(Debug)]
pub struct UsageError(pub String);

/// A mistake whose error has no `error: ` in front yet.
pub fn wrong(error: impl Display) -> UsageError {
    UsageError(format!("error: {error}\n"))
}

/// Fails if a real run could not be set up or written.
pub fn check_real_runs(real: &RealRuns) -> Result<(), UsageError> {
    let errors: String = real.errors().iter().map(|error| wrong(harmless(error)).0).collect();
    if errors.is_empty() { Ok(()) } else { Err(UsageError(errors)) }
}

/// The width and the colours of stdout.
pub fn screen() -> Screen {
    let width = stdout_width().unwrap_or(Screen::PIPE.width);
    Screen { width, colour: is_coloured() }
}

fn stdout_width() -> Option<usize> {
    width(terminal_size_of(io::stdout()), io::stdout().is_terminal())
}

/// The width of a terminal of this size, or else `COLUMNS`. A terminal that tells neither, such as
/// one that `script` opens in CI, has the usual width.
fn width(size: Option<(Width, Height)>, is_terminal: bool) -> Option<usize> {
    let columns = || std::env::var("COLUMNS").ok()?.parse::<u16>().ok().filter(|width| *width > 0);
    let known = size.map(|(Width(width), _)| width).or_else(columns).map(usize::from);
    let width = known.or(is_terminal.then_some(Screen::PIPE.width))?;
    Some(width.max(WIDTH_MIN))
}

/// Whether stdout is to be coloured: it is a terminal, and `NO_COLOR`, `CLICOLOR` and
/// `CLICOLOR_FORCE` agree.
fn is_coloured() -> bool {
    anstream::AutoStream::choice(&std::io::stdout()) != anstream::ColorChoice::Never
}

/// Reports that two worlds differ in so many runs, with the first of them.
pub fn disagree(first: &Disagreement, count: u64) -> Exit {
    let Disagreement { replay, difference } = first;
    complain(&format!(
        "the two worlds differ in {}, which is a bug in aftermath:\n{replay}\n{difference}",
        plural(count, "run")
    ));
    Exit::Bug
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_without_a_size_has_a_width() {
        assert!(width(None, true).is_some());
        assert_eq!(width(Some((Width(120), Height(24))), true), Some(120));
    }

    #[test]
    fn only_styles_pass_and_only_in_colour() {
        let text = "\u{1b}[1;31mé\u{1b}[2J\r\u{9b}\u{ffff}\t\n";
        assert_eq!(escaped(text, true), "\u{1b}[1;31mé\\u001b[2J\\u000d\\u009b\\uffff\t\n");
        assert!(escaped(text, false).starts_with("\\u001b[1;31m"));
    }
}
