//! Finds the line of a log that best says why its node has failed.
//!
//! The very last line is seldom that one: a stack trace, or a note on shutting down, follows the
//! error. So each line gets a [`Severity`], and the last of the most severe lines is taken.

use aftermath_core::log_lines::{is_continuation, without_colours, without_header};
use serde_json::Value;

/// Starts the lines that aftermath adds to a log.
const NOTE: &str = "[aftermath] ";
const RESTART: &str = "[aftermath] restarted\n";

/// An error is looked for among so many of the last lines of a running node, without stack traces.
const LINES_MAX: usize = 2_000;
/// The same for a node that has exited. An earlier error is one that it has survived.
const LINES_BEFORE_EXIT: usize = 10;

const FATAL_WORDS: [&str; 6] = ["panic", "panicked", "fatal", "ftl", "crit", "critical"];
const ROUTINE_WORDS: [&str; 6] = ["info", "inf", "notice", "debug", "dbg", "trace"];
const ERROR_WORDS: [&str; 11] = [
    "error",
    "err",
    "failed",
    "failure",
    "cannot",
    "can't",
    "unable",
    "corrupt",
    "corrupted",
    "refusing",
    "invalid",
];

/// What has become of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ending {
    /// Its last words count even if they do not look like an error, unless a signal has ended it.
    Exited,
    Running,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    /// The line itself says that it is no error.
    Routine,
    Plain,
    Error,
    /// A panic, a fatal message or an exception.
    Fatal,
}

/// The error of a node's last start.
pub fn last(log: &str, ending: Ending) -> Option<String> {
    let mut starts = log.rsplit(RESTART);
    // In a crash loop, the run may have ended before the last start got to its error.
    let ends = ["exited", "was killed by signal"].map(|end| format!("{NOTE}{end}"));
    let has_exit = |start: &&str| ends.iter().any(|end| start.contains(end));
    let start = match ending {
        Ending::Exited => starts.clone().take(2).find(has_exit).or_else(|| starts.next())?,
        Ending::Running => starts.next()?,
    };
    let mut lines: Vec<String> = Vec::new();
    for line in start.lines().map(without_colours) {
        if line.trim().is_empty() || line.starts_with(NOTE) || is_of_stack_trace(&line) {
            continue;
        }
        match lines.last_mut() {
            // Rust prints the message of a panic in the line after its place.
            Some(place) if place.contains("panicked at") && place.ends_with(':') => {
                *place += &format!(" {line}");
            }
            _ => lines.push(line.into_owned()),
        }
    }
    let lines_max = if ending == Ending::Exited { LINES_BEFORE_EXIT } else { LINES_MAX };
    let mut best: Option<(Severity, String)> = None;
    for line in lines.iter().rev().take(lines_max) {
        let (level, text) = level_and_text(line);
        let mut severity = severity(&format!("{level} {text}"));
        // Only the very last line can be a node's last words.
        if best.is_some() && severity == Severity::Plain {
            severity = Severity::Routine;
        }
        if best.as_ref().is_none_or(|(most, _)| severity > *most) {
            best = Some((severity, text));
        }
    }
    let (severity, text) = best?;
    let has_chosen_to_exit = ending == Ending::Exited && !start.contains(&ends[1]);
    (severity > Severity::Plain || (has_chosen_to_exit && severity == Severity::Plain))
        .then(|| printable(&text))
}

/// Go does not indent the functions of a stack trace: `main.serve({0xc000010000, 0x3})`.
fn is_of_stack_trace(line: &str) -> bool {
    let function = line.split_once('(').map(|(function, _)| function);
    let is_call = line.ends_with(')') && function.is_some_and(|name| !name.contains(' '));
    let starts = ["goroutine ", "created by ", "Traceback ", "note: run with `RUST_BACKTRACE"];
    is_continuation(line) || is_call || starts.iter().any(|start| line.starts_with(start))
}

/// The level of a structured line, and its message with its error. Any other line has no level of
/// its own, and loses only its timestamp.
fn level_and_text(line: &str) -> (String, String) {
    let json: Option<Value> = serde_json::from_str(line).ok();
    let field = |keys: &[&str]| {
        keys.iter().find_map(|key| match &json {
            Some(json) => json[key].as_str().map(str::to_string),
            None => logfmt_value(line, key),
        })
    };
    let Some(message) = field(&["msg", "message", "@message"]) else {
        return (String::new(), without_header(line.trim()).to_string());
    };
    let level = field(&["level", "lvl", "@level", "severity"]).unwrap_or_default();
    match field(&["error", "err"]) {
        Some(error) => (format!("{level} error"), format!("{message}: {error}")),
        None => (level, message),
    }
}

/// The value of a key in a line such as `lvl=error msg="Write failed"`.
fn logfmt_value(line: &str, key: &str) -> Option<String> {
    let line = format!(" {line}");
    let (_, rest) = line.split_once(&format!(" {key}="))?;
    if rest.starts_with('"') {
        return serde_json::Deserializer::from_str(rest).into_iter().next()?.ok();
    }
    rest.split(' ').next().map(str::to_string)
}

fn severity(text: &str) -> Severity {
    let lower = text.to_lowercase();
    let words: Vec<&str> = lower.split(|it: char| !it.is_alphabetic() && it != '\'').collect();
    if is_exception(text.trim()) || FATAL_WORDS.iter().any(|word| words.contains(word)) {
        Severity::Fatal
    } else if ERROR_WORDS.iter().any(|word| words.contains(word)) {
        Severity::Error
    } else if ROUTINE_WORDS.iter().any(|word| words.contains(word)) {
        Severity::Routine
    } else {
        Severity::Plain
    }
}

/// Whether a line starts with the name of an exception, as in Java and Python.
fn is_exception(line: &str) -> bool {
    let line = line.strip_prefix("Caused by: ").unwrap_or(line);
    let name = line.split([':', ' ']).next().unwrap_or_default();
    name != "Error" && (name.ends_with("Exception") || name.ends_with("Error"))
}

fn printable(text: &str) -> String {
    text.trim().replace(|character: char| character.is_control(), " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_is_found_above_a_stack_trace_and_the_last_words() {
        let go = "panic: tocommit(9) is out of range\n\ngoroutine 1 [running]:\n\
                  zap.(*Logger).Panic(0xc0, {0x1})\n\t/src/zap.go:5\npanic({0x1, 0x2})\n";
        let java = "ERROR Unexpected exception\njava.lang.RuntimeException: Unable to run\n\
                    \tat a.B.c(B.java:1)\nCaused by: java.io.EOFException\nERROR Exiting JVM\n";
        let nats = "[7] 2027/01/01 00:00:02.5 [FTL] Can't start: snapshot corrupt\nbye\n";
        let found = [go, java, nats].map(|log| last(log, Ending::Exited).unwrap_or_default());
        let expected = [
            "panic: tocommit(9) is out of range",
            "Caused by: java.io.EOFException",
            "[FTL] Can't start: snapshot corrupt",
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn a_panic_has_its_message_and_a_silent_crash_has_no_error() {
        let rust = "thread 'main' panicked at src/wal.rs:10:5:\nbad checksum\n";
        assert!(last(rust, Ending::Exited).unwrap().ends_with("wal.rs:10:5: bad checksum"));
        assert_eq!(last("Ready\n[aftermath] was killed by signal 11\n", Ending::Exited), None);
        assert_eq!(last("INFO listening\n[aftermath] exited\n", Ending::Exited), None);
    }

    #[test]
    fn a_structured_line_is_told_by_its_message_and_its_error() {
        let logfmt = "ts=1 lvl=info msg=\"Cannot open \\\"a\\\"\" id=3 error=\"short buffer\"\n";
        assert_eq!(last(logfmt, Ending::Running).unwrap(), "Cannot open \"a\": short buffer");
        let json =
            "{\"level\":\"fatal\",\"msg\":\"no WAL\"}\n{\"level\":\"info\",\"msg\":\"bye\"}\n";
        assert_eq!(last(json, Ending::Exited).unwrap(), "no WAL");
    }

    #[test]
    fn only_the_last_start_counts_unless_a_crash_loop_has_just_begun_another() {
        let log = "fatal: old\n[aftermath] restarted\nthe lock exists\n\
                   [aftermath] exited with status 1\n[aftermath] restarted\nstarting\n";
        assert_eq!(last(log, Ending::Exited).unwrap(), "the lock exists");
        assert_eq!(last(log, Ending::Running), None);
    }
}
