//! Reads Jepsen's EDN. Keywords and symbols become strings, and tags are dropped.

use super::event::{DEEPEST, Event, ReadError};
use super::pairing::Pairing;
use crate::memory::{self, Allowance, Exhausted, SLOT_BYTES};
use crate::value::Value;

const HELP: &str = "write one EDN map for each event, and check that the file is complete";

/// Reads a file of maps, which may be enclosed in a vector or a list.
pub(super) fn read(text: &str, pairing: &mut Pairing) -> Result<(), ReadError> {
    let mut parser = Parser::new(text, 1, pairing.allowance(), HELP);
    let mut enclosing = None;
    loop {
        // Only what the history has kept of the earlier events still counts.
        parser.allowance = pairing.allowance();
        parser.skip(0)?;
        let line = parser.line;
        match (parser.next(), enclosing) {
            (None, None) => return Ok(()),
            (None, Some((_, line))) => return Err(parser.unclosed(line)),
            (Some('['), None) => enclosing = Some((']', line)),
            (Some('('), None) => enclosing = Some((')', line)),
            (Some(found), Some((close, _))) if found == close => enclosing = None,
            (Some('{'), _) => {
                let mut fields = parser.entries(0)?;
                let event = Event::new(line, |name| {
                    let mut entries = fields.as_chunks_mut::<2>().0.iter_mut();
                    let entry = entries.find(|entry| entry[0].as_text() == Some(name))?;
                    Some(std::mem::take(&mut entry[1]))
                })?;
                // Jepsen defines the order by position, and leaves out values that are nil.
                let event = event.map(|it| Event {
                    time: None,
                    value: it.value.or(Some(Value::Null)),
                    ..it
                });
                pairing.push(event)?;
            }
            (Some(found), _) => return Err(parser.error(format!("expected a map, not {found:?}"))),
        }
    }
}

pub(super) struct Parser<'a> {
    rest: &'a str,
    line: usize,
    allowance: Allowance,
    /// The hint for errors of syntax.
    help: &'static str,
}

impl<'a> Parser<'a> {
    pub fn new(text: &'a str, line: usize, allowance: Allowance, help: &'static str) -> Parser<'a> {
        Parser { rest: text, line, allowance, help }
    }

    /// The text that has not been parsed.
    pub fn rest(&self) -> &'a str {
        self.rest
    }

    /// The next value, which lies inside `depth` others.
    pub fn value(&mut self, depth: usize) -> Result<Value, ReadError> {
        self.skip(depth)?;
        if let Some(rest) = self.rest.strip_prefix("#{") {
            self.rest = rest;
            let mut members = self.items('}', depth + 1)?;
            members.sort_unstable();
            return Ok(memory::list(members));
        }
        let token = self.token();
        if !token.is_empty() {
            return self.atom(token);
        }
        match self.next() {
            Some('"') => self.string(),
            Some('[') => self.items(']', depth + 1).map(memory::list),
            Some('(') => self.items(')', depth + 1).map(memory::list),
            Some('{') => {
                let mut entries = self.entries(depth + 1)?.into_iter();
                // Each pair becomes a list in a growing list, while the entries are still there.
                self.count(|allowance| allowance.take(entries.len() * 5 * SLOT_BYTES))?;
                Ok(Value::from_pairs(std::iter::from_fn(|| entries.next().zip(entries.next()))))
            }
            Some('\\') => {
                let start = self.rest;
                self.next();
                self.token();
                self.copy(&start[..start.len() - self.rest.len()]).map(Value::Text)
            }
            Some(found) => Err(self.error(format!("unexpected {found:?}"))),
            None => Err(self.error("a value is missing at the end".to_owned())),
        }
    }

    /// Copies a text, if the memory allows it.
    pub fn copy(&mut self, text: &str) -> Result<String, ReadError> {
        self.count(|allowance| allowance.take_text(text.len()))?;
        Ok(text.to_owned())
    }

    fn count(
        &mut self,
        take: impl FnOnce(&mut Allowance) -> Result<(), Exhausted>,
    ) -> Result<(), ReadError> {
        take(&mut self.allowance).map_err(|exhausted| ReadError::too_large(self.line, exhausted))
    }

    fn error(&self, message: String) -> ReadError {
        ReadError::new(self.line, message, self.help)
    }

    fn unclosed(&self, line: usize) -> ReadError {
        ReadError::new(line, "a bracket or string that opens here is never closed", self.help)
    }

    fn next(&mut self) -> Option<char> {
        let next = self.rest.chars().next()?;
        self.rest = &self.rest[next.len_utf8()..];
        self.line += usize::from(next == '\n');
        Some(next)
    }

    fn token(&mut self) -> &'a str {
        let is_mark = |c| matches!(c, ',' | ';' | '"' | '\\' | '(' | ')' | '[' | ']' | '{' | '}');
        let end = self.rest.find(|c: char| c.is_whitespace() || is_mark(c));
        let (token, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        token
    }

    /// Skips white space, comments, discarded values and tags, but not the `#` of a set.
    fn skip(&mut self, depth: usize) -> Result<(), ReadError> {
        if depth > DEEPEST {
            return Err(ReadError::too_deep(self.line));
        }
        loop {
            if let Some(rest) = self.rest.strip_prefix("#_") {
                self.rest = rest;
                self.value(depth + 1)?;
            } else if self.rest.starts_with(';') {
                self.rest = self.rest.trim_start_matches(|c| c != '\n');
            } else if self
                .rest
                .starts_with(|c: char| c.is_whitespace() || matches!(c, ',' | '\u{feff}'))
            {
                self.next();
            } else if self.rest.starts_with('#') && !self.rest[1..].starts_with(['{', '#', '\'']) {
                self.token();
            } else {
                return Ok(());
            }
        }
    }

    /// The values up to `close`, which lie inside `depth` others.
    fn items(&mut self, close: char, depth: usize) -> Result<Vec<Value>, ReadError> {
        let line = self.line;
        self.count(Allowance::take_list)?;
        let mut items = Vec::new();
        loop {
            self.skip(depth)?;
            if let Some(rest) = self.rest.strip_prefix(close) {
                self.rest = rest;
                return Ok(items);
            }
            if self.rest.is_empty() {
                return Err(self.unclosed(line));
            }
            memory::push(&mut items, self.value(depth)?);
        }
    }

    /// The keys and values of a map, in turns.
    fn entries(&mut self, depth: usize) -> Result<Vec<Value>, ReadError> {
        let line = self.line;
        let entries = self.items('}', depth)?;
        if entries.len() % 2 == 1 {
            return Err(ReadError::new(line, "a key of this map has no value", self.help));
        }
        Ok(entries)
    }

    fn string(&mut self) -> Result<Value, ReadError> {
        let line = self.line;
        let mut is_escaped = false;
        let length = self.rest.bytes().position(|byte| {
            let is_end = byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            is_end
        });
        let length = length.ok_or_else(|| self.unclosed(line))?;
        self.count(|allowance| allowance.take_text(length))?;
        let mut text = String::with_capacity(length);
        loop {
            text.push(match self.next().ok_or_else(|| self.unclosed(line))? {
                '"' => break,
                '\\' => match self.next().ok_or_else(|| self.unclosed(line))? {
                    'n' => '\n',
                    'r' => '\r',
                    't' => '\t',
                    'b' => '\u{8}',
                    'f' => '\u{c}',
                    'u' => self.unicode_escape()?,
                    other => other,
                },
                other => other,
            });
        }
        // Escapes are longer than their characters.
        text.shrink_to_fit();
        Ok(Value::Text(text))
    }

    /// The character after `\u`. A surrogate takes the next escape too, or becomes U+FFFD.
    fn unicode_escape(&mut self) -> Result<char, ReadError> {
        fn unit(text: &str) -> Option<u16> {
            let digits = text.get(..4).filter(|digits| !digits.starts_with('+'))?;
            u16::from_str_radix(digits, 16).ok()
        }
        let first = unit(self.rest).ok_or_else(|| self.error("invalid \\u escape".to_owned()))?;
        self.rest = &self.rest[4..];
        let second = self.rest.strip_prefix("\\u").and_then(unit);
        let decoded = char::decode_utf16([first].into_iter().chain(second)).next();
        let character = decoded.and_then(Result::ok).unwrap_or(char::REPLACEMENT_CHARACTER);
        if character.len_utf16() == 2 {
            self.rest = &self.rest[6..];
        }
        Ok(character)
    }

    fn atom(&mut self, token: &str) -> Result<Value, ReadError> {
        let value = match token {
            "nil" => Value::Null,
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            _ => match token.strip_suffix('N').unwrap_or(token).parse() {
                Ok(integer) => Value::Int(integer),
                Err(_) => {
                    return self.copy(token.strip_prefix(':').unwrap_or(token)).map(Value::Text);
                }
            },
        };
        self.count(|allowance| allowance.take(SLOT_BYTES))?;
        Ok(value)
    }
}
