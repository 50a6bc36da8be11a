//! Reads Jepsen's EDN. Keywords and symbols become strings, and tags are dropped.

use super::event::{Event, ReadError};
use crate::value::Value;

/// The deepest nesting. It keeps recursion within the stack.
const DEEPEST: usize = 100;
const HELP: &str = "write one EDN map for each event, and check that the file is complete";

/// The events of a file of maps, which may be enclosed in a vector or a list.
pub(super) fn events(text: &str) -> Result<Vec<Event>, ReadError> {
    let mut parser = Parser::new(text, 1);
    let mut events = Vec::new();
    let mut enclosing = None;
    loop {
        parser.skip(0)?;
        let line = parser.line;
        match (parser.next(), enclosing) {
            (None, None) => return Ok(events),
            (None, Some((_, line))) => return Err(unclosed(line)),
            (Some('['), None) => enclosing = Some((']', line)),
            (Some('('), None) => enclosing = Some((')', line)),
            (Some(found), Some((close, _))) if found == close => enclosing = None,
            (Some('{'), _) => {
                let mut fields = parser.pairs(0)?;
                events.extend(Event::new(line, |name| {
                    let at = fields.iter().position(|(key, _)| key.as_text() == Some(name))?;
                    Some(fields.swap_remove(at).1)
                })?);
            }
            (Some(found), _) => return Err(parser.error(format!("expected a map, not {found:?}"))),
        }
    }
}

fn unclosed(line: usize) -> ReadError {
    ReadError::new(line, "a bracket or string that opens here is never closed", HELP)
}

pub(super) struct Parser<'a> {
    rest: &'a str,
    line: usize,
}

impl<'a> Parser<'a> {
    pub fn new(text: &'a str, line: usize) -> Parser<'a> {
        Parser { rest: text, line }
    }

    /// The text that has not been parsed.
    pub fn rest(&self) -> &'a str {
        self.rest
    }

    pub fn value(&mut self, depth: usize) -> Result<Value, ReadError> {
        self.skip(depth)?;
        if let Some(rest) = self.rest.strip_prefix("#{") {
            self.rest = rest;
            let mut members = self.items('}', depth)?;
            members.sort();
            return Ok(Value::List(members));
        }
        let token = self.token();
        if !token.is_empty() {
            return Ok(atom(token));
        }
        match self.next() {
            Some('"') => self.string(),
            Some('[') => self.items(']', depth).map(Value::List),
            Some('(') => self.items(')', depth).map(Value::List),
            Some('{') => Ok(Value::from_pairs(self.pairs(depth)?.into_iter())),
            Some('\\') => {
                let first = self.next();
                Ok(Value::Text(first.into_iter().chain(self.token().chars()).collect()))
            }
            Some(found) => Err(self.error(format!("unexpected {found:?}"))),
            None => Err(self.error("a value is missing at the end".to_owned())),
        }
    }

    fn error(&self, message: String) -> ReadError {
        ReadError::new(self.line, message, HELP)
    }

    fn next(&mut self) -> Option<char> {
        let next = self.rest.chars().next()?;
        self.rest = &self.rest[next.len_utf8()..];
        self.line += usize::from(next == '\n');
        Some(next)
    }

    fn token(&mut self) -> &'a str {
        let end = self.rest.find(|c: char| c.is_whitespace() || ",;\"\\()[]{}".contains(c));
        let (token, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        token
    }

    /// Skips white space, comments, discarded values and tags, but not the `#` of a set.
    fn skip(&mut self, depth: usize) -> Result<(), ReadError> {
        if depth > DEEPEST {
            let message = format!("values are nested more than {DEEPEST} deep");
            return Err(ReadError::new(self.line, message, "flatten or remove the value"));
        }
        loop {
            if let Some(rest) = self.rest.strip_prefix("#_") {
                self.rest = rest;
                self.value(depth + 1)?;
            } else if self.rest.starts_with(';') {
                self.rest = self.rest.trim_start_matches(|c| c != '\n');
            } else if self.rest.starts_with(|c: char| c.is_whitespace() || ",\u{feff}".contains(c))
            {
                self.next();
            } else if self.rest.starts_with('#') && !self.rest[1..].starts_with(['{', '#', '\'']) {
                self.token();
            } else {
                return Ok(());
            }
        }
    }

    fn items(&mut self, close: char, depth: usize) -> Result<Vec<Value>, ReadError> {
        let line = self.line;
        let mut items = Vec::new();
        loop {
            self.skip(depth + 1)?;
            if let Some(rest) = self.rest.strip_prefix(close) {
                self.rest = rest;
                return Ok(items);
            }
            if self.rest.is_empty() {
                return Err(unclosed(line));
            }
            items.push(self.value(depth + 1)?);
        }
    }

    fn pairs(&mut self, depth: usize) -> Result<Vec<(Value, Value)>, ReadError> {
        let line = self.line;
        let mut items = self.items('}', depth)?.into_iter();
        if items.len() % 2 == 1 {
            return Err(ReadError::new(line, "a key of this map has no value", HELP));
        }
        Ok(std::iter::from_fn(|| items.next().zip(items.next())).collect())
    }

    fn string(&mut self) -> Result<Value, ReadError> {
        let line = self.line;
        let mut units: Vec<u16> = Vec::new();
        loop {
            let character = match self.next().ok_or_else(|| unclosed(line))? {
                '"' => return Ok(Value::Text(String::from_utf16_lossy(&units))),
                '\\' => match self.next().ok_or_else(|| unclosed(line))? {
                    'n' => '\n',
                    'r' => '\r',
                    't' => '\t',
                    'b' => '\u{8}',
                    'f' => '\u{c}',
                    'u' => {
                        let unit =
                            self.rest.get(..4).and_then(|it| u16::from_str_radix(it, 16).ok());
                        units
                            .push(unit.ok_or_else(|| self.error("invalid \\u escape".to_owned()))?);
                        self.rest = &self.rest[4..];
                        continue;
                    }
                    other => other,
                },
                other => other,
            };
            units.extend_from_slice(character.encode_utf16(&mut [0; 2]));
        }
    }
}

fn atom(token: &str) -> Value {
    match token {
        "nil" => Value::Null,
        "true" => Value::Bool(true),
        "false" => Value::Bool(false),
        _ => match token.strip_suffix('N').unwrap_or(token).parse() {
            Ok(integer) => Value::Int(integer),
            Err(_) => token.strip_prefix(':').unwrap_or(token).into(),
        },
    }
}
