//! The terminal that text is laid out for, and the wrapping of its lines.

use unicode_width::UnicodeWidthStr;

/// The width of a terminal, and whether it shows colours.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Screen {
    pub width: usize,
    pub colour: bool,
}

impl Screen {
    /// The screen of output that goes to a pipe or a file.
    pub const PIPE: Screen = Screen { width: 80, colour: false };

    /// Wraps the lines that are too long, with a hanging indent. Lines to copy stay whole, and so
    /// does a word that is longer than a line.
    pub fn fit(self, text: &str) -> String {
        let mut fitted = String::with_capacity(text.len());
        for line in text.split_inclusive('\n') {
            let body = line.trim_end_matches('\n');
            if columns(body) <= self.width || is_to_copy(&unpainted(body)) {
                fitted += line;
            } else {
                fitted += &wrapped(body, self.width);
                fitted += &line[body.len()..];
            }
        }
        fitted
    }
}

/// The beginnings of commands, and of lines that end in a path.
const COPIED: [&str; 16] = [
    "aftermath ",
    "cargo ",
    "cd ",
    "AFTERMATH_",
    "--case ",
    "replay: ",
    "shrink: ",
    "smallest: ",
    "--> ",
    "report: ",
    "written: ",
    "baseline: ",
    "curves: ",
    "heat map: ",
    "created ",
    "logs  ",
];

/// Whether a line break would spoil a line: a command, a path, TOML, or a quoted line of a file.
pub fn is_to_copy(line: &str) -> bool {
    let line = line.trim_start();
    let is_quoted =
        line.trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ').starts_with('|');
    let is_toml = line.split_once(" = ").is_some_and(|(key, value)| {
        !key.contains(' ') && value.starts_with(['{', '[']) && value.ends_with(['}', ']'])
    });
    let is_query = line.starts_with("sql = ") || line.starts_with("calls = ");
    is_query
        || COPIED.iter().any(|start| line.starts_with(start))
        || is_quoted
        || is_toml
        || is_replay(line)
}

/// Whether a line repeats a run. A user's program may have any name.
fn is_replay(line: &str) -> bool {
    let Some((_, arguments)) = line.split_once(" -- ").or_else(|| line.split_once(' ')) else {
        return false;
    };
    ["run ", "replay ", "shrink ", "sweep "].iter().any(|command| arguments.starts_with(command))
        && (arguments.contains(".toml") || arguments.contains(" --seed "))
}

/// A text without its ANSI styles.
fn unpainted(text: &str) -> String {
    let mut parts = text.split('\u{1b}');
    let first = parts.next().unwrap_or_default();
    let rest = parts.map(|part| part.split_once('m').map_or(part, |(_, rest)| rest));
    [first].into_iter().chain(rest).collect()
}

fn columns(text: &str) -> usize {
    unpainted(text).width()
}

/// The indent of continuation lines: that of the last column of a list, if it begins in the left
/// half, or else two more than that of the line.
fn hanging_indent(line: &str, width: usize) -> usize {
    let start: Vec<char> = unpainted(line).chars().take(width / 2 + 1).collect();
    let indent = start.iter().take_while(|c| **c == ' ').count();
    let begins_column = |at: &usize| start[at - 2..*at] == [' ', ' '] && start[*at] != ' ';
    (indent + 2..start.len()).rfind(begins_column).unwrap_or(indent + 2)
}

/// The parts of a line that stay together, each with the spaces after it: words, numbers with their
/// units, and code in backticks of at most `code_max` columns.
fn parts(line: &str, code_max: usize) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut code_end = 0;
    let mut is_code = false;
    for (at, c) in line.char_indices() {
        let (before, rest) = line.split_at(at);
        if c != ' ' && before.ends_with(' ') && at > code_end {
            let word = rest.split([' ', ',', ';', ':', '.', ')', '\u{1b}']).next();
            let is_unit = matches!(word, Some("ns" | "ms" | "s" | "%"))
                && before.trim_end().ends_with(|c: char| c.is_ascii_digit());
            if !is_unit && !line[start..at].trim().is_empty() {
                parts.push(&line[start..at]);
                start = at;
            }
        }
        if c == '`' {
            is_code = !is_code;
            let length = rest[1..].find('`').filter(|length| is_code && *length <= code_max);
            code_end = length.map_or(code_end, |length| at + length);
        }
    }
    parts.push(&line[start..]);
    parts
}

fn wrapped(line: &str, width: usize) -> String {
    let indent = hanging_indent(line, width);
    let room = width.saturating_sub(indent);
    let mut text = String::new();
    let mut column = 0;
    for part in parts(line, room.saturating_sub(4)) {
        let needed = columns(part.trim_end());
        if column > indent && column + needed > width {
            text.truncate(text.trim_end().len());
            // A long word gives up the indent before it gives up the margin.
            column = if needed > room && needed <= width { width - needed } else { indent };
            text += &format!("\n{:column$}", "");
        }
        text += part;
        column += columns(part);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    const NARROW: Screen = Screen { width: 30, colour: true };

    #[test]
    fn lines_hang_below_their_text_or_their_last_column() {
        assert_eq!(
            NARROW.fit("short\n  ! the state of checkpoint-rollback is lost\n\n"),
            "short\n  ! the state of\n    checkpoint-rollback is\n    lost\n\n"
        );
        assert_eq!(
            NARROW.fit("  lost    outputs that never arrived"),
            "  lost    outputs that never\n          arrived"
        );
    }

    #[test]
    fn units_and_code_stay_together_and_styles_take_no_room() {
        let fit = |text| NARROW.fit(text);
        assert_eq!(
            fit("outputs were late after 317.25 ms"),
            "outputs were late after\n  317.25 ms"
        );
        assert_eq!(
            fit("for more, see `aftermath list keys`"),
            "for more, see\n  `aftermath list keys`"
        );
        let painted = "\u{1b}[1;31m✕ thirty columns, and no more.\u{1b}[0m";
        assert_eq!(fit(painted), painted);
    }

    #[test]
    fn lines_to_copy_stay_whole() {
        for line in [
            "    mine replay flights.toml --case 'plain sink' --seed 2",
            "  cargo run --quiet -- run 'out/a b/points/1.toml'",
            "report: a folder with spaces/in its name/report.html",
            "12 | about = \"a line of the user's file\"",
            "      machine-loss = { node = \"count\", wire = \"die\" }",
        ] {
            assert_eq!(NARROW.fit(line), line);
        }
        assert!(!is_to_copy("the run has more than 100 messages"));
    }
}
