//! The placeholders of a flow whose values are known only during a run, such as `{reply.id}`.
//!
//! Each becomes a further column of the row, whose value is a marker. The ordinary templates then put
//! that marker in its place, and the run replaces it.

use super::rows::{Cell, InputRow};
use aftermath_core::application::Blank;
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;

/// The blanks of one request.
pub struct Blanks {
    /// The number of requests before it.
    position: usize,
    has_login: bool,
    pub list: Vec<Blank>,
}

impl Blanks {
    pub fn new(position: usize, has_login: bool) -> Blanks {
        Blanks { position, has_login, list: Vec::new() }
    }

    /// Replaces these placeholders by columns, in each string of a value.
    pub fn extract_all(&mut self, value: &mut Value) -> Result<(), Problem> {
        match value {
            Value::String(template) => *template = self.extract(template)?,
            Value::Array(items) => items.iter_mut().try_for_each(|item| self.extract_all(item))?,
            Value::Object(fields) => fields.values_mut().try_for_each(|it| self.extract_all(it))?,
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
        Ok(())
    }

    /// The same in one text. As with columns, `{{reply.id}}` is that text in single braces.
    pub fn extract(&mut self, template: &str) -> Result<String, Problem> {
        let mut result = String::new();
        let mut rest = template;
        while let Some((before, after)) = rest.split_once('{') {
            result += before;
            let Some((source, name, following)) = dotted_placeholder(after) else {
                result.push('{');
                rest = after;
                continue;
            };
            if result.ends_with('{') && following.starts_with('}') {
                result += &format!("{source}.{name}");
            } else {
                let blank = self.blank(source, name)?;
                result += &format!("{{{}}}", column(self.list.len()));
                self.list.push(blank);
            }
            rest = following;
        }
        Ok(result + rest)
    }

    fn blank(&self, source: &str, name: &str) -> Result<Blank, Problem> {
        let written = format!("`{{{source}.{name}}}`");
        let number = match source.strip_prefix("reply").map(str::parse::<usize>) {
            None if source == "cookie" => return Ok(Blank::Cookie(name.to_string())),
            None if source == "login" && self.has_login => {
                return Ok(Blank::Login(name.to_string()));
            }
            None if source == "login" => {
                let problem =
                    Problem::new(format!("{written} needs a `login` before this request"));
                return Err(problem.help("add one; within a login, write `{reply.NAME}`"));
            }
            Some(_) if source == "reply" => self.position,
            Some(Ok(number)) => number,
            _ => {
                let help = format!(
                    "write `{{reply.NAME}}`, `{{reply1.NAME}}`, `{{login.NAME}}` or \
                     `{{cookie.NAME}}` (for the text itself, write `{{{{{source}.{name}}}}}`)"
                );
                return Err(Problem::new(format!("unknown placeholder {written}")).help(help));
            }
        };
        if !(1..=self.position).contains(&number) {
            let own = self.position + 1;
            let problem = Problem::new(format!("{written} names no request before request {own}"));
            return Err(problem.help(
                "`reply` is the reply to the previous request, `reply1` that to the first, and \
                 `login` that to the login",
            ));
        }
        Ok(Blank::Reply { position: number - 1, field: name.to_string() })
    }

    /// A row with the columns for these blanks.
    pub fn added_to(&self, row: &InputRow) -> InputRow {
        let mut row = row.clone();
        for index in 0..self.list.len() {
            row.cells.insert(column(index), Cell { json: Blank::marker(index) });
        }
        row
    }
}

/// How the names of these columns start.
pub const COLUMN_START: &str = "_blank";

fn column(index: usize) -> String {
    format!("{COLUMN_START}{index}")
}

/// The parts of a text that starts like `reply.cart.id}`, and what follows that brace.
fn dotted_placeholder(text: &str) -> Option<(&str, &str, &str)> {
    let (inside, following) = text.split_once('}')?;
    let (source, name) = inside.split_once('.')?;
    let is_source =
        source.starts_with(char::is_alphabetic) && source.chars().all(char::is_alphanumeric);
    let is_name = name.chars().all(|it| it.is_alphanumeric() || "_-.[]@$".contains(it));
    (is_source && is_name && !name.is_empty()).then_some((source, name, following))
}
