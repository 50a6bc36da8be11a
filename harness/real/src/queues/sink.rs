//! Where outputs go: a table in a file of SQLite. Consumers in any language can write it, and
//! several processes at once.

use rusqlite::types::ValueRef;
use rusqlite::{Connection, Result};
use std::path::Path;
use std::time::Duration;

/// A process that stands still may keep others from writing for as long.
const PATIENCE: Duration = Duration::from_secs(60);

pub struct Sink(Connection);

/// An output, with its number in the order of arrival.
pub struct Row {
    pub number: i64,
    pub id: i64,
    pub value: String,
}

impl Sink {
    /// Makes the file with its table.
    pub fn create(path: &Path) -> Result<Sink> {
        let sink = Sink::open(path)?;
        sink.0.execute_batch(
            "pragma journal_mode = wal;
             create table outputs (n integer primary key, id integer not null, value text);
             create index by_id on outputs (id);",
        )?;
        Ok(sink)
    }

    pub fn open(path: &Path) -> Result<Sink> {
        let connection = Connection::open(path)?;
        connection.busy_timeout(PATIENCE)?;
        // The operating system has a write before the next one begins, which is enough if a process
        // dies.
        connection.execute_batch("pragma synchronous = normal")?;
        Ok(Sink(connection))
    }

    pub fn write(&self, id: u64, value: &str) -> Result<()> {
        let insert = "insert into outputs (id, value) values (?, ?)";
        self.0.execute(insert, (id, value)).map(drop)
    }

    /// Writes an output unless its id is there. This is one statement, so no other process comes
    /// between the question and the write, and no crash.
    pub fn write_once(&self, id: u64, value: &str) -> Result<()> {
        let insert = "insert into outputs (id, value) select ?1, ?2
                      where not exists (select 1 from outputs where id = ?1)";
        self.0.execute(insert, (id, value)).map(drop)
    }

    /// All outputs behind this number.
    pub fn after(&self, number: i64) -> Result<Vec<Row>> {
        let mut select =
            self.0.prepare("select n, id, value from outputs where n > ? order by n")?;
        let row = |row: &rusqlite::Row| {
            let number = row.get(0)?;
            let id = text(row.get_ref(1)?);
            let value = text(row.get_ref(2)?);
            Ok(match id.parse() {
                Ok(id @ 0..) => Row { number, id, value },
                _ => Row { number, id: -1, value: format!("{value} (with the invalid id `{id}`)") },
            })
        };
        select.query_map([number], row)?.collect()
    }
}

/// Any SQLite value as text. Bytes that are not UTF-8 become a hexadecimal literal.
fn text(value: ValueRef) -> String {
    match value {
        ValueRef::Null => String::new(),
        ValueRef::Integer(number) => number.to_string(),
        ValueRef::Real(number) => number.to_string(),
        ValueRef::Text(bytes) | ValueRef::Blob(bytes) => match str::from_utf8(bytes) {
            Ok(text) => text.to_string(),
            Err(_) => {
                let nibbles = bytes.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
                let digits = nibbles.filter_map(|nibble| char::from_digit(nibble.into(), 16));
                "x'".chars().chain(digits).chain(['\'']).collect()
            }
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_values_may_have_any_type() {
        let sink = Sink::create(Path::new(":memory:")).expect("it is new");
        let insert = "insert into outputs (id, value) values
                      (1, null), ('2', 7), (x'33', x'6f6b'), (4.0, x'ff00'), ('job', 1.5)";
        sink.0.execute_batch(insert).expect("SQLite takes them");
        let rows = sink.after(0).expect("they can be read");
        let rows: Vec<_> = rows.iter().map(|row| (row.id, row.value.as_str())).collect();
        let invalid = (-1, "1.5 (with the invalid id `job`)");
        assert_eq!(rows, [(1, ""), (2, "7"), (3, "ok"), (4, "x'ff00'"), invalid]);
    }
}
