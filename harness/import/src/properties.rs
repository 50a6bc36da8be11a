//! Reads a file as `java.util.Properties` does.

use super::entries::{Entry, lines};
use std::str::Chars;

/// The characters that Java takes for spaces in this format.
const SPACES: [char; 3] = [' ', '\t', '\x0c'];

/// The entries of each document. Spring starts a new document at a line `#---`.
pub fn documents(text: &str) -> Vec<Vec<Entry>> {
    let separators = separators(text);
    let mut lines = lines(text);
    let mut documents = Vec::new();
    let mut entries = Vec::new();
    while let Some((start, first)) = lines.next() {
        let separator = separators.binary_search_by_key(&start, |separator| separator.start);
        if separator.is_ok_and(|index| separators[index].counts) {
            documents.push(std::mem::take(&mut entries));
        }
        let mut part = first.trim_start_matches(SPACES);
        if part.is_empty() || is_comment(part) {
            continue;
        }
        let mut line = String::new();
        while is_continued(part) {
            line += &part[..part.len() - 1];
            part = lines.next().map_or("", |(_, next)| next.trim_start_matches(SPACES));
        }
        line += part;
        let (key, rest) = line.split_at(key_length(&line));
        let rest = rest.trim_start_matches(SPACES);
        let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_matches(SPACES);
        let value_start = first.rfind(value).unwrap_or(0);
        let end = first.trim_end_matches(SPACES).len();
        let span = start + value_start.min(end)..start + end;
        entries.push(Entry::new(&unescaped(key), &unescaped(value), Some(span)));
    }
    documents.push(entries);
    documents
}

/// A line that is meant to start a document.
pub struct Separator {
    /// The offset of its line.
    pub start: usize,
    /// Spring takes it for a part of a comment if it is indented, if the line above it is a comment
    /// with the same sign, or if any comment follows it before the next key.
    pub counts: bool,
}

pub fn separators(text: &str) -> Vec<Separator> {
    let mut separators: Vec<Separator> = Vec::new();
    let mut previous = "";
    let mut awaits_key = false;
    for (start, line) in lines(text) {
        let content = line.trim_matches(SPACES);
        if matches!(content, "#---" | "!---") {
            let counts = line.starts_with(content) && !previous.starts_with(&content[..1]);
            separators.push(Separator { start, counts });
            awaits_key = true;
            if counts {
                previous = "";
                continue;
            }
        } else if is_comment(content) {
            if let Some(separator) = separators.last_mut().filter(|_| awaits_key) {
                separator.counts = false;
            }
        } else if !content.is_empty() {
            awaits_key = false;
        }
        previous = content;
    }
    separators
}

fn is_comment(content: &str) -> bool {
    content.starts_with(['#', '!'])
}

fn is_continued(line: &str) -> bool {
    (line.len() - line.trim_end_matches('\\').len()) % 2 == 1
}

/// A key ends at the first separator or space that has no backslash before it.
fn key_length(line: &str) -> usize {
    let mut characters = line.char_indices();
    while let Some((offset, character)) = characters.next() {
        if character == '\\' {
            characters.next();
        } else if matches!(character, '=' | ':') || SPACES.contains(&character) {
            return offset;
        }
    }
    line.len()
}

fn unescaped(text: &str) -> String {
    let mut plain = String::new();
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        plain.push(if character == '\\' { take_escape(&mut characters) } else { character });
    }
    plain
}

/// The character that the text after a backslash stands for. A backslash stays if a space that was
/// trimmed has kept it from continuing its line.
fn take_escape(characters: &mut Chars) -> char {
    match characters.next() {
        Some('u') => {
            let digits: String = characters.take(4).collect();
            let code = u32::from_str_radix(&digits, 16).ok();
            code.and_then(char::from_u32).unwrap_or(char::REPLACEMENT_CHARACTER)
        }
        Some('f') => '\x0c',
        Some('n') => '\n',
        Some('r') => '\r',
        Some('t') => '\t',
        other => other.unwrap_or('\\'),
    }
}
