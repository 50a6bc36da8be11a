//! Placeholders such as `{n}`. A value is escaped for the place where it stands, in a URL, in JSON or
//! in SQL, so that a user's text stays text.

use super::blanks;
use super::rows::{Cell, InputRow, json_object};
use aftermath_tables::diagnostic::{Problem, suggest};
use serde::de::IgnoredAny;
use serde_json::{Map, Value};

enum Piece<'t> {
    Text(&'t str),
    Column(&'t str),
}

/// Splits a template. Only `{identifier}` is a placeholder, so the braces of JSON need no escape, and
/// `{{identifier}}` is that text in single braces.
fn pieces(template: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    let mut done = 0;
    for (open, _) in template.match_indices('{') {
        let Some(name) = identifier_before_brace(&template[open + 1..]) else { continue };
        let end = open + name.len() + 2;
        if template[done..open].ends_with('{') && template[end..].starts_with('}') {
            pieces.push(Piece::Text(&template[done..open - 1]));
            pieces.push(Piece::Text(&template[open..end]));
            done = end + 1;
        } else {
            pieces.push(Piece::Text(&template[done..open]));
            pieces.push(Piece::Column(name));
            done = end;
        }
    }
    pieces.push(Piece::Text(&template[done..]));
    pieces.retain(|piece| !matches!(piece, Piece::Text("")));
    pieces
}

fn identifier_before_brace(text: &str) -> Option<&str> {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_')?;
    let is_identifier = text.starts_with(|c: char| c.is_alphabetic() || c == '_');
    (is_identifier && text[end..].starts_with('}')).then(|| &text[..end])
}

fn cell<'r>(row: &'r InputRow, name: &str) -> Result<&'r Cell, Problem> {
    row.cells.get(name).ok_or_else(|| {
        let columns = row.cells.keys().filter(|it| !it.starts_with(blanks::COLUMN_START));
        let known = suggest(name, columns.map(String::as_str), "its columns");
        let help =
            format!("{} (for the text itself, write `{{{{{name}}}}}`)", known.unwrap_or_default());
        Problem::new(format!(
            "unknown placeholder `{{{name}}}`: row {} has no such column",
            row.number
        ))
        .help(help)
    })
}

/// Fills in plain text.
pub fn text(template: &str, row: &InputRow) -> Result<String, Problem> {
    let mut filled = String::new();
    for piece in pieces(template) {
        match piece {
            Piece::Text(text) => filled += text,
            Piece::Column(name) => filled += &cell(row, name)?.text(),
        }
    }
    Ok(filled)
}

/// The characters beside letters and digits that a value keeps in a URL.
const UNRESERVED: &str = "-._~";
/// Those that the written part of a URL keeps.
const ALLOWED_IN_URL: &str = "-._~!$&'()*+,;=:@/?%[]";

/// Fills in the path and the query of a URL.
pub fn path(template: &str, row: &InputRow) -> Result<String, Problem> {
    fill_path(template, |name| Ok(cell(row, name)?.text()))
}

/// The path of an output, which has no row.
pub fn path_without_placeholders(template: &str) -> Result<String, Problem> {
    fill_path(template, |name| {
        let problem = Problem::new(format!("an output has no placeholders such as `{{{name}}}`"));
        Err(problem.help("write a URL that returns all rows"))
    })
}

fn fill_path(
    template: &str,
    value: impl Fn(&str) -> Result<String, Problem>,
) -> Result<String, Problem> {
    let mut filled = String::new();
    for piece in pieces(template) {
        filled += &match piece {
            Piece::Text(text) => percent_encoded(text, ALLOWED_IN_URL),
            Piece::Column(name) => percent_encoded(&value(name)?, UNRESERVED),
        };
    }
    Ok(filled)
}

fn percent_encoded(text: &str, kept: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || kept.as_bytes().contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            encoded += &format!("%{byte:02X}");
        }
    }
    encoded
}

/// Fills in a body that is written as text. If that text is JSON, the result is JSON too.
pub fn body(template: &str, row: &InputRow) -> Result<String, Problem> {
    let pieces = pieces(template);
    if !is_json(&pieces) {
        return text(template, row);
    }
    let mut filled = String::new();
    let mut is_in_string = false;
    let mut is_escaped = false;
    for piece in pieces {
        match piece {
            Piece::Text(text) => {
                for c in text.chars() {
                    is_in_string ^= c == '"' && !is_escaped;
                    is_escaped = c == '\\' && !is_escaped;
                }
                filled += text;
            }
            Piece::Column(name) if is_in_string => {
                let quoted = Value::from(cell(row, name)?.text()).to_string();
                filled += &quoted[1..quoted.len() - 1];
            }
            Piece::Column(name) => filled += &cell(row, name)?.json,
        }
    }
    Ok(filled)
}

/// Whether a template is a JSON object or array if each placeholder is a number.
fn is_json(pieces: &[Piece]) -> bool {
    let sample = pieces.iter().map(|piece| match piece {
        Piece::Text(text) => *text,
        Piece::Column(_) => "1",
    });
    let sample: String = sample.collect();
    sample.trim_start().starts_with(['{', '['])
        && serde_json::from_str::<IgnoredAny>(&sample).is_ok()
}

/// Fills in a form, and encodes it. A list repeats its field, and a table gives fields such as
/// `card[number]`.
pub fn form(fields: &Map<String, Value>, row: &InputRow) -> Result<String, Problem> {
    let mut pairs = Vec::new();
    for (name, value) in fields {
        add_to_form(&mut pairs, name, value, row)?;
    }
    Ok(pairs.join("&"))
}

fn add_to_form(
    pairs: &mut Vec<String>,
    name: &str,
    value: &Value,
    row: &InputRow,
) -> Result<(), Problem> {
    let filled = match value {
        Value::Object(fields) => {
            let mut inner = fields.iter();
            return inner
                .try_for_each(|(key, it)| add_to_form(pairs, &format!("{name}[{key}]"), it, row));
        }
        Value::Array(values) => {
            return values.iter().try_for_each(|it| add_to_form(pairs, name, it, row));
        }
        Value::String(template) => text(template, row)?,
        other => other.to_string(),
    };
    let [name, value] = [name, &filled].map(|text| percent_encoded(text, UNRESERVED));
    pairs.push(format!("{name}={value}"));
    Ok(())
}

/// Fills in a body that is written as a table, and returns it as JSON.
pub fn object(fields: &Map<String, Value>, row: &InputRow) -> Result<String, Problem> {
    let mut filled = Vec::new();
    for (name, value) in fields {
        filled.push((name.as_str(), json(value, row)?));
    }
    Ok(json_object(filled))
}

fn json(value: &Value, row: &InputRow) -> Result<String, Problem> {
    match value {
        Value::Object(fields) => object(fields, row),
        Value::Array(values) => {
            let filled: Result<Vec<_>, _> = values.iter().map(|value| json(value, row)).collect();
            Ok(format!("[{}]", filled?.join(",")))
        }
        Value::String(template) => match pieces(template)[..] {
            [Piece::Column(name)] => Ok(cell(row, name)?.json.clone()),
            _ => Ok(Value::from(text(template, row)?).to_string()),
        },
        other => Ok(other.to_string()),
    }
}

/// The kind of text in which an SQL statement stands at some point.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SqlContext {
    Code,
    /// A string or a quoted name, which began at byte `start`.
    Quoted {
        quote: char,
        has_backslashes: bool,
        start: usize,
    },
    Comment,
}

/// Fills in an SQL statement. A placeholder becomes a whole literal, or a part of the string that it
/// is in.
pub fn sql(template: &str, row: &InputRow, is_mysql: bool) -> Result<String, Problem> {
    let mut filled = String::new();
    let mut pieces = pieces(template).into_iter().peekable();
    while let Some(piece) = pieces.next() {
        let name = match piece {
            Piece::Text(text) => {
                filled += text;
                continue;
            }
            Piece::Column(name) => name,
        };
        if let (Ok(cell), false) = (cell(row, name), is_mysql) {
            check_dollar_tags(template, name, &cell.text())?;
        }
        match sql_context(&filled, is_mysql) {
            SqlContext::Comment => filled += &format!("{{{name}}}"),
            SqlContext::Code => {
                // Two minus signs in a row would start a comment.
                if filled.ends_with('-') {
                    filled.push(' ');
                }
                filled += &sql_literal(cell(row, name)?, is_mysql);
            }
            SqlContext::Quoted { quote, has_backslashes, start } => {
                let cell = cell(row, name)?;
                if let Some(Piece::Text(rest)) = pieces.peek_mut()
                    && cell.is_null()
                    && &filled[start..] == "'"
                    && rest.starts_with('\'')
                    && !rest.starts_with("''")
                {
                    filled.replace_range(start.., "NULL");
                    *rest = &rest[1..];
                } else {
                    filled += &sql_escaped(&cell.text(), quote, has_backslashes);
                }
            }
        }
    }
    Ok(filled)
}

fn sql_literal(cell: &Cell, is_mysql: bool) -> String {
    if cell.is_null() {
        "NULL".to_string()
    } else if cell.is_bare() {
        cell.json.clone()
    } else {
        format!("'{}'", sql_escaped(&cell.text(), '\'', is_mysql))
    }
}

fn sql_escaped(text: &str, quote: char, has_backslashes: bool) -> String {
    let text = if has_backslashes { text.replace('\\', "\\\\") } else { text.to_string() };
    text.replace(quote, &format!("{quote}{quote}"))
}

/// The context at the end of the beginning of a statement.
fn sql_context(statement: &str, is_mysql: bool) -> SqlContext {
    let mut position = 0;
    while let Some(c) = statement[position..].chars().next() {
        let rest = &statement[position..];
        let comment_end = match c {
            '-' if rest.starts_with("--") => Some("\n"),
            '#' if is_mysql => Some("\n"),
            '/' if rest.starts_with("/*") => Some("*/"),
            _ => None,
        };
        if let Some(end) = comment_end {
            let Some(length) = rest.find(end) else { return SqlContext::Comment };
            position += length + end.len();
        } else if let Some(tag) = dollar_tag(rest).filter(|_| !is_mysql) {
            // A span that is still open is taken for code, as in `do $$ … $$`.
            let inside = rest[tag.len()..].find(tag).map_or(0, |length| length + tag.len());
            position += tag.len() + inside;
        } else if c == '\'' || c == '"' || (c == '`' && is_mysql) {
            let has_backslashes = if is_mysql {
                c != '`'
            } else {
                c == '\'' && is_escape_prefix(&statement[..position])
            };
            let Some(length) = quoted_length(rest, c, has_backslashes) else {
                return SqlContext::Quoted { quote: c, has_backslashes, start: position };
            };
            position += length;
        } else {
            position += c.len_utf8();
        }
    }
    SqlContext::Code
}

/// The `$tag$` with which a text begins, if it starts or ends a dollar-quoted string of PostgreSQL.
fn dollar_tag(text: &str) -> Option<&str> {
    let (name, _) = text.strip_prefix('$')?.split_once('$')?;
    let is_name = name.chars().all(|c| c.is_alphanumeric() || c == '_');
    (is_name && !name.starts_with(|c: char| c.is_ascii_digit())).then(|| &text[..name.len() + 2])
}

/// Rejects a value that would end a dollar-quoted string of the statement.
fn check_dollar_tags(template: &str, name: &str, value: &str) -> Result<(), Problem> {
    let mut tags =
        template.match_indices('$').filter_map(|(start, _)| dollar_tag(&template[start..]));
    match tags.find(|tag| value.contains(tag)) {
        Some(tag) => Err(Problem::new(format!("a value of `{name}` contains `{tag}`"))
            .help("it would end the statement's quoted text; choose another tag there")),
        None => Ok(()),
    }
}

/// Whether a text ends with the `E` of PostgreSQL's `E'…'`.
fn is_escape_prefix(before: &str) -> bool {
    let rest = before.strip_suffix(['E', 'e']);
    rest.is_some_and(|rest| !rest.ends_with(|c: char| c.is_alphanumeric() || c == '_'))
}

/// The length of the quoted text at the start of `text`; `None` if it does not end.
fn quoted_length(text: &str, quote: char, has_backslashes: bool) -> Option<usize> {
    let mut chars = text.char_indices().skip(1);
    while let Some((index, c)) = chars.next() {
        let is_doubled = c == quote && text[index + 1..].starts_with(quote);
        if is_doubled || (c == '\\' && has_backslashes) {
            chars.next();
        } else if c == quote {
            return Some(index + 1);
        }
    }
    None
}
