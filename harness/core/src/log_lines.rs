//! Names the lines that a node logs. Lines from one logging statement should get the same name, so a
//! name is the line without its timestamp and with `N` in place of each value.
//!
//! ```text
//! 2027-01-01 00:00:03.127 I | raft: 8e9e05c52164694d became leader at term 2
//!                         I | raft: N became leader at term N
//! ```
//!
//! A value is a word with a digit, which covers the names of all hosts, or a hex id, an absolute
//! path, or anything in quotes, square brackets or braces. Values with only punctuation between them
//! are one, so addresses, UUIDs and lists of any length get a single `N`.

use crate::ids::{has_digit, is_hex, is_id_in_log};
use serde_json::{Map, Value};
use std::borrow::Cow;
use std::collections::BTreeMap;

const PLACEHOLDER: char = 'N';

/// A name has at most this many bytes.
const NAME_BYTES_MAX: usize = 120;

/// A write of at least this many bytes may be a full buffer, which ends in the middle of a line.
const BUFFER_BYTES_MIN: usize = 4096;

/// The timestamp of a line starts within this many bytes.
const TIMESTAMP_WITHIN: usize = 64;

/// The characters that join two values into one.
const JOINERS: [char; 9] = [' ', '.', ',', ':', '/', '-', '+', '_', '@'];

/// The words that may stand in front of the time of day in a timestamp.
const DATE_WORDS: [&str; 21] = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec", "Mon",
    "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "time", "ts",
];

/// These belong to the number in front of them, because they change with its size.
const UNITS: [&str; 12] = ["B", "kB", "KB", "MB", "GB", "KiB", "MiB", "GiB", "ns", "µs", "ms", "s"];

/// Splits what the nodes write to their logs into lines.
#[derive(Default)]
pub struct LogLines {
    /// For each node, the start of a line that a full buffer has cut off.
    unfinished: BTreeMap<usize, Vec<u8>>,
}

impl LogLines {
    /// The kinds of the lines in one write of a node. A short write needs no newline to be a line.
    pub fn kinds(&mut self, node: usize, written: &[u8]) -> Vec<String> {
        let mut bytes = self.unfinished.remove(&node).unwrap_or_default();
        bytes.extend(written);
        if written.len() >= BUFFER_BYTES_MIN
            && let Some(newline) = bytes.iter().rposition(|byte| *byte == b'\n')
        {
            self.unfinished.insert(node, bytes.split_off(newline + 1));
        }
        String::from_utf8_lossy(&bytes).lines().filter_map(kind_of).collect()
    }
}

/// The kind of a line; `None` if it is empty, or only continues the line before it.
pub fn kind_of(line: &str) -> Option<String> {
    let line = without_colours(line);
    if is_continuation(&line) {
        return None;
    }
    let message = message_of_json(&line);
    let mut kind = Kind::default();
    kind.push_text(message.as_deref().unwrap_or_else(|| without_header(line.trim())));
    let mut name = kind.text;
    while name.len() > NAME_BYTES_MAX || name.ends_with(' ') {
        name.pop();
    }
    Some(name).filter(|name| !name.is_empty())
}

/// The line without its escape sequences for a terminal.
pub fn without_colours(line: &str) -> Cow<'_, str> {
    let Some((start, rest)) = line.split_once("\x1b[") else { return Cow::Borrowed(line) };
    let mut plain = start.to_string();
    for part in rest.split("\x1b[") {
        plain +=
            part.split_once(|next: char| next.is_ascii_alphabetic()).map_or("", |(_, text)| text);
    }
    Cow::Owned(plain)
}

/// Whether a line is indented, as the frames of a stack trace are. A padded number is not.
pub fn is_continuation(line: &str) -> bool {
    let is_indented = line.starts_with('\t') || line.starts_with("  ");
    is_indented && !line.trim_start().starts_with(|first: char| first.is_ascii_digit())
}

/// The level and the message of a line in JSON. Without a message, its keys tell its kind.
fn message_of_json(line: &str) -> Option<String> {
    if !line.starts_with('{') {
        return None;
    }
    let fields: Map<String, Value> = serde_json::from_str(line).ok()?;
    // The crate `tracing` puts the message one level down.
    let nested = fields.get("fields").and_then(|inner| inner["message"].as_str());
    let message = first_text(&fields, &["msg", "message", "@message", "event"]).or(nested);
    let Some(message) = message else {
        return Some(fields.keys().map(String::as_str).collect::<Vec<_>>().join(" "));
    };
    Some(match first_text(&fields, &["level", "@level", "severity"]) {
        Some(level) => format!("{level}: {message}"),
        None => message.to_string(),
    })
}

fn first_text<'a>(fields: &'a Map<String, Value>, keys: &[&str]) -> Option<&'a str> {
    keys.iter().find_map(|key| fields.get(*key)?.as_str())
}

/// The line without its timestamp and the ids around that. Redis, for one, starts a line with a
/// letter for its role, which would give one statement several names.
pub fn without_header(line: &str) -> &str {
    let Some(mut rest) = after_timestamp(line) else { return line };
    loop {
        rest = rest.trim_start_matches([' ', '\t', '"', ']', '|', '-', ':']);
        match group_length(rest, '[', ']') {
            Some(length) if label_of(&rest[..length]).is_none() => rest = &rest[length..],
            _ if rest.is_empty() => return line,
            _ => return rest,
        }
    }
}

/// What follows the timestamp at the start of a line; `None` if the line starts otherwise.
fn after_timestamp(line: &str) -> Option<&str> {
    let mut windows = line.as_bytes().windows("00:00:00".len()).take(TIMESTAMP_WITHIN);
    let (date, time) = line.split_at(windows.position(is_time_of_day)?);
    if !date.split(|next: char| !next.is_alphanumeric()).all(is_date_word) {
        return None;
    }
    let rest =
        time.trim_start_matches(|next: char| next.is_ascii_digit() || ":.,+-Z".contains(next));
    Some(rest.strip_prefix(" UTC").or_else(|| rest.strip_prefix(" +0000")).unwrap_or(rest))
}

fn is_time_of_day(bytes: &[u8]) -> bool {
    bytes.iter().zip(b"00:00:00").all(|(byte, shape)| match shape {
        b'0' => byte.is_ascii_digit(),
        _ => byte == shape,
    })
}

fn is_date_word(word: &str) -> bool {
    word.len() <= 1 || has_digit(word) || DATE_WORDS.contains(&word)
}

/// The length of the bracketed group that `text` starts with, if it starts with a whole one.
fn group_length(text: &str, open: char, close: char) -> Option<usize> {
    let mut depth = 1;
    for (index, next) in text.strip_prefix(open)?.char_indices() {
        depth += i32::from(next == open) - i32::from(next == close);
        if depth == 0 {
            return Some(index + 2);
        }
    }
    None
}

/// The part of a group in square brackets that does not vary, if it has one: a level or a component
/// as in `[INF]`, or the class in log4j's `[thread:Class@line]`.
fn label_of(group: &str) -> Option<&str> {
    let inside = group[1..group.len() - 1].trim();
    let class = (inside.rsplit_once('@'))
        .filter(|(_, line)| line.parse::<u32>().is_ok())
        .and_then(|(source, _)| source.rsplit([':', '.']).next());
    let label = class.unwrap_or(inside);
    let is_plain = label.chars().all(|next| next.is_alphabetic() || " .$".contains(next));
    Some(label).filter(|label| is_plain && !label.is_empty() && !is_id_in_log(label))
}

/// The length of the quotation that `text` starts with, if it starts with a whole one.
fn quotation_length(text: &str, quote: char) -> Option<usize> {
    let mut is_escaped = false;
    for (index, next) in text.char_indices().skip(1) {
        if next == quote && !is_escaped {
            return Some(index + 1);
        }
        is_escaped = next == '\\' && !is_escaped;
    }
    None
}

/// The length of the absolute path that `text` starts with, if it does. Java writes addresses in the
/// same way, as in `/10.0.0.1:2888`.
fn path_length(text: &str) -> Option<usize> {
    let length = text.find(|next: char| " \t,;)]\"'".contains(next)).unwrap_or(text.len());
    let path = text[..length].trim_end_matches([':', '.']);
    let rest = path.strip_prefix('/').filter(|rest| !rest.starts_with('/'))?;
    (rest.contains('/') || has_digit(rest)).then_some(path.len())
}

/// The kind of a line, while it is built.
#[derive(Default)]
struct Kind {
    text: String,
    /// The length that the text had after its last placeholder.
    value_end: Option<usize>,
}

impl Kind {
    fn push_text(&mut self, text: &str) {
        let mut rest = text;
        // The margin lets a placeholder near the end still take in the joiners behind it.
        while self.text.len() < 2 * NAME_BYTES_MAX
            && let Some(first) = rest.chars().next()
        {
            let length = self.push_token(first, rest);
            rest = &rest[length..];
        }
    }

    /// Appends the general form of what `text` starts with, and returns its length in `text`.
    fn push_token(&mut self, first: char, text: &str) -> usize {
        if first.is_alphanumeric() {
            let length = text.find(|next: char| !next.is_alphanumeric()).unwrap_or(text.len());
            self.push_word(&text[..length]);
            return length;
        }
        let group = match first {
            '[' => group_length(text, '[', ']'),
            '{' => group_length(text, '{', '}'),
            '"' | '\'' if self.is_between_words() => quotation_length(text, first),
            '/' if self.is_between_words() => path_length(text),
            _ => None,
        };
        if let Some(length) = group {
            self.push_group(first, &text[..length]);
            return length;
        }
        if !first.is_whitespace() && !first.is_control() {
            self.text.push(first);
        } else if !self.text.is_empty() && !self.text.ends_with(' ') {
            self.text.push(' ');
        }
        first.len_utf8()
    }

    fn is_between_words(&self) -> bool {
        self.text.is_empty() || self.text.ends_with([' ', '=', ':', ',', '('])
    }

    /// Appends a quotation, a path or a group in brackets, which starts with `first`.
    fn push_group(&mut self, first: char, group: &str) {
        if first == '"' && (self.text.ends_with("msg=") || self.text.ends_with("message=")) {
            self.push_text(&group[1..group.len() - 1].replace("\\\"", "\""));
        } else if first == '['
            && let Some(label) = label_of(group)
        {
            self.text += &format!("[{label}]");
        } else {
            self.push_value();
        }
    }

    fn push_word(&mut self, word: &str) {
        let continues_value = match self.since_value() {
            Some(" ") => UNITS.contains(&word),
            // A part of a UUID or of a position such as `0/FF` may happen to have no digit.
            Some("-" | "/") => is_hex(word),
            _ => false,
        };
        if continues_value || is_id_in_log(word) {
            self.push_value();
        } else {
            self.text += word;
        }
    }

    fn push_value(&mut self) {
        if let Some(gap) = self.since_value().filter(|gap| gap.trim_matches(JOINERS).is_empty()) {
            self.text.truncate(self.text.len() - gap.len());
            return;
        }
        if let Some(before_sign) = self.text.strip_suffix('-')
            && !before_sign.ends_with(char::is_alphanumeric)
        {
            self.text.pop();
        }
        self.text.push(PLACEHOLDER);
        self.value_end = Some(self.text.len());
    }

    /// The text since the last placeholder, if there is one.
    fn since_value(&self) -> Option<&str> {
        self.text.get(self.value_end?..)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each paragraph has the kind, and then lines of one statement of a real server.
    const SAMPLES: &str = r#"INFO: N became leader at term N
raft2027/01/01 00:00:01 INFO: 8e9e05c52164694d became leader at term 2
raft2027/01/01 00:10:41 INFO: fedcbaabcdefabc became leader at term 17

INFO: N switched to configuration voters=(N)
raft2027/01/01 00:00:00 INFO: 8e9e05c5 switched to configuration voters=(102766)
raft2027/01/01 00:00:00 INFO: 8e9e05c5 switched to configuration voters=(102766 93725 1050)

W | etcdserver: request N with result N took too long (N) to execute
2027-01-01 00:00:04.107 W | etcdserver: request "key:\"a\" " with result "size:5" took too long (1.2s) to execute
2027-01-01 00:00:09.000 W | etcdserver: request "key:\"b\" " with result "error:timeout" took too long (130µs) to execute

I | embed: advertise client URLs = http://N
2027-01-01 00:00:00.031 I | embed: advertise client URLs = http://n1:2379
2027-01-01 00:00:00.031 I | embed: advertise client URLs = http://10.0.0.2:2379

info: saved snapshot
{"level":"info","ts":"2027-01-01T00:00:05.1Z","caller":"etcdserver/server.go:2401","msg":"saved snapshot","snapshot-index":101}
{"level":"info","ts":1798761606.2,"msg":"saved snapshot","snapshot-index":202,"took":"1ms"}

INFO [Learner] - Getting a diff from the leader N
2027-01-01 00:00:02,410 [myid:] - INFO  [QuorumPeer[myid=1](plain=[0:0:0:0:0:0:0:0]:2181)(secure=disabled):o.a.z.s.q.Learner@565] - Getting a diff from the leader 0x0
2027-01-01 00:00:09,007 [myid:3] - INFO  [main:Learner@565] - Getting a diff from the leader 0x10000002f

WARN QuorumCnxManager - Cannot open channel to N at election address N
WARN QuorumCnxManager - Cannot open channel to 2 at election address n2/10.0.0.2:3888
WARN QuorumCnxManager - Cannot open channel to -1 at election address /10.0.0.3:3888

[INF] N - rid:N - Route connection created
[7] 2027/01/01 00:00:00.120044 [INF] 10.0.0.2:6222 - rid:8 - Route connection created
[12] 2027/01/01 00:00:03.000001 [INF] 10.0.0.3:41002 - rid:11 - Route connection created

* Connecting to MASTER N
7:S 01 Jan 2027 00:00:02.512 * Connecting to MASTER n1:6379
9:M 01 Jan 2027 00:00:12.000 * Connecting to MASTER 10.0.0.2:6379

LOG: redo starts at N
2027-01-01 00:00:03.207 UTC [41] LOG:  redo starts at 0/2000028
2027-01-01 00:00:08.001 UTC [7] LOG:  redo starts at 1/FF

level=info msg=opened N for N size=N
time="2027-01-01T00:00:01Z" level=info msg="opened /run/aftermath/n1/log for 550e8400-e29b-41d4-a716-446655440000" size=12 kB
time="2027-01-01T00:00:02Z" level=info msg="opened /tmp/a/b for 0a0e8400-abcd-41d4-aabb-446655440001" size=1.5 MB

the lease ends at N
the lease ends at 12:00:00

.
."#;

    #[test]
    fn the_lines_of_one_statement_have_one_kind() {
        for paragraph in SAMPLES.split("\n\n") {
            let (kind, lines) = paragraph.split_once('\n').expect("a kind and its lines");
            for line in lines.lines() {
                assert_eq!(kind_of(line).as_deref(), Some(kind), "{line}");
            }
        }
    }

    #[test]
    fn a_stack_trace_has_only_its_message_and_its_exception() {
        let trace = "\x1b[33mWARN\x1b[0m lost 3\njava.io.EOFException\n\tat a.B.c(B.java:7)\n\n";
        let kinds = LogLines::default().kinds(0, trace.as_bytes());
        assert_eq!(kinds, ["WARN lost N", "java.io.EOFException"]);
    }

    #[test]
    fn a_line_that_a_full_buffer_has_cut_is_one_line() {
        let mut lines = LogLines::default();
        let buffer = "long ".repeat(1_000) + "\nbecame lea";
        assert_eq!(lines.kinds(0, buffer.as_bytes()), ["long ".repeat(24).trim_end()]);
        assert_eq!(lines.kinds(1, b"other"), ["other"]);
        assert_eq!(lines.kinds(0, b"der\n"), ["became leader"]);
    }
}
