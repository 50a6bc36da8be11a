//! SQL databases: what their clients share.
//!
//! | module | contents |
//! |---|---|
//! | `postgres`, `mysql`, `sqlite` | the connectors |
//! | `postgres_wire`, `mysql_wire` | the protocols of the servers |
//! | `postgres_login`, `mysql_login` | how a session starts, with each kind of password |
//! | `postgres_dump` | makes the output of `pg_dump` into plain SQL |
//! | `holdings` | the counts of rows that may be work |
//! | `stores` | the list of all tables |

mod holdings;
pub mod mysql;
mod mysql_login;
mod mysql_wire;
pub mod postgres;
mod postgres_dump;
mod postgres_login;
mod postgres_wire;
pub mod sqlite;
mod stores;

use crate::connector::SendError;
use crate::limits::ROWS;
use aftermath_core::application::{Row, Table};
use std::io;

/// Something that runs SQL.
trait Database {
    /// Runs statements that are separated by semicolons, and returns the results of the queries.
    fn execute(&mut self, statements: &str) -> Result<Vec<Table>, SendError>;

    /// Runs the statements of a user's schema.
    fn apply(&mut self, schema: &str) -> io::Result<()> {
        let Err(error) = self.execute(schema) else { return Ok(()) };
        Err(match hidden_cause(schema).or_else(|| missing_role(schema, &error)) {
            Some(cause) => io::Error::other(format!("{error}. {cause}")),
            None => error.into(),
        })
    }

    /// The result of the last query among some statements.
    fn query(&mut self, statements: &str) -> io::Result<Table> {
        let last = self.execute(statements)?.pop();
        last.ok_or_else(|| io::Error::other("the statement is no query: write a SELECT"))
    }

    /// The rows of an output.
    fn rows(&mut self, query: &str) -> io::Result<Vec<Row>> {
        let table = self.query(query)?;
        ROWS.check(table.records.len())?;
        Ok(table.into_rows().collect())
    }

    /// The records of a query of our own, in which NULL is an empty text.
    fn records<const WIDTH: usize>(&mut self, query: &str) -> io::Result<Vec<[String; WIDTH]>> {
        let mut records = Vec::new();
        for cells in self.query(query)?.records {
            let texts: Vec<String> = cells.into_iter().map(Option::unwrap_or_default).collect();
            let wrong_width = |_| io::Error::other(format!("wrong number of columns for: {query}"));
            records.push(texts.try_into().map_err(wrong_width)?);
        }
        Ok(records)
    }
}

/// Something in a schema that a server reports only as a syntax error.
fn hidden_cause(schema: &str) -> Option<String> {
    schema.lines().zip(1..).find_map(|(line, number)| {
        let what = if line.starts_with('\\') && line[1..].starts_with(char::is_alphabetic) {
            "a backslash command, which only the server's own client knows"
        } else if line.contains('\u{a0}') {
            "a no-break space, which is no space in SQL"
        } else if line.contains(['“', '‘']) {
            "typographic quotes, which are no quotes in SQL"
        } else {
            return None;
        };
        Some(format!("Line {number} of the schema has {what}"))
    })
}

/// The advice for a dump that names the roles of the server that it came from.
fn missing_role(schema: &str, error: &SendError) -> Option<String> {
    let names_roles = schema.contains(" OWNER TO ") || schema.contains("\nGRANT ");
    (names_roles && error.to_string().starts_with("role "))
        .then(|| "Make the dump with `pg_dump --no-owner --no-privileges`".to_string())
}

/// Whether an SQLSTATE blames the statement or its data, so that another attempt would fail too.
/// Other errors, such as a full disk or a shutdown, can come after a part has been committed.
fn blames_statement(sqlstate: &str) -> bool {
    let classes = ["01", "0A", "21", "22", "23", "3D", "3F", "42", "44", "45", "P0"];
    classes.iter().any(|class| sqlstate.starts_with(class))
}

/// The error for statements that begin a transaction and do not end it. Closing the connection rolls
/// that transaction back.
fn left_open() -> SendError {
    SendError::Rejected("the statements leave a transaction open: end them with COMMIT".to_string())
}

/// A name between quotes, in which that quote is doubled.
fn quoted(name: &str, quote: &str) -> String {
    format!("{quote}{}{quote}", name.replace(quote, &quote.repeat(2)))
}
