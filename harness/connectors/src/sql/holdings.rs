//! Counts the rows of a database that may be work.
//!
//! Outboxes and job libraries mark a row as done in one of three ways: they delete it, change a flag
//! or a status, or fill in a time. So each table is counted as a whole, by each flag and status, and
//! by each time that is missing. Only the counts of a table that looks like a queue can make a run
//! "stuck", because an order that is still new in any other table may as well have been lost.

use super::{Database, Table, quoted};
use crate::connector::pending_work;
use crate::pattern;
use aftermath_core::ids;
use aftermath_core::servers::Holdings;
use std::collections::BTreeMap;
use std::io;

/// A table looks like a queue if its name or that of its schema has one of these.
const QUEUE_NAMES: &[&str] = &[
    "deliver",
    "event",
    "execution",
    "inbox",
    "job",
    "message",
    "outbox",
    "queue",
    "retries",
    "retry",
    "task",
    "work",
];

/// A table also looks like a queue if it has a column for leases or retries. These are the starts of
/// such names, without underscores.
const QUEUE_COLUMNS: &[&str] = &[
    "attempt",
    "claim",
    "heartbeat",
    "lease",
    "locked",
    "lockuntil",
    "nextattempt",
    "nextretry",
    "nextrun",
    "nexttry",
    "retries",
    "retry",
    "runat",
    "scheduled",
    "visible",
];

/// The names of integer columns that are taken for flags, since SQLite has no boolean type.
const FLAG_NAMES: &[&str] =
    &["completed", "delivered", "dispatched", "done", "processed", "published", "sent"];

/// The endings of the types whose values are no markers, whatever the column is called.
const DOCUMENT_TYPES: &[&str] = &["[]", "blob", "bytea", "json", "jsonb", "xml"];

/// A status that is longer than this is data, such as the saved state of a workflow.
const STATUS_LENGTH_MAX: usize = 40;

/// How a kind of database describes its tables.
pub struct Dialect {
    /// A query with one record for each column of each table. Its cells are the table's name for
    /// people, the table as it is written after FROM, and the name and the type of the column.
    pub catalog: &'static str,
    /// The quote around the name of a column.
    pub quote: &'static str,
}

/// What a column can say about its row.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Flag,
    Status,
    Time,
}

struct Marker {
    column: String,
    kind: Kind,
}

struct CountedTable {
    from: String,
    markers: Vec<Marker>,
    is_queue: bool,
}

/// What a database holds. `pending` and `not_pending` are those of its server.
pub fn holdings(
    database: &mut impl Database,
    dialect: &Dialect,
    pending: Option<&str>,
    not_pending: &[String],
) -> io::Result<Holdings> {
    if let Some(query) = pending {
        return Ok(pending_work(query, count_pending(database, query)?));
    }
    let mut tables = list_tables(database, dialect)?;
    tables.retain(|name, _| {
        let without_schema = name.split_once('.').map_or(name.as_str(), |(_, table)| table);
        !pattern::matches_any(not_pending, name)
            && !pattern::matches_any(not_pending, without_schema)
    });
    let mut holdings = Holdings::default();
    if tables.is_empty() {
        return Ok(holdings);
    }
    let queries: Vec<String> = tables.values().map(|table| count_query(table, dialect)).collect();
    let results = database.execute(&queries.join(";"))?;
    for ((name, table), result) in tables.iter().zip(results) {
        let counts = if table.is_queue { &mut holdings.contents } else { &mut holdings.data };
        add_counts(counts, name, &table.markers, result)?;
    }
    Ok(holdings)
}

fn count_pending(database: &mut impl Database, query: &str) -> io::Result<u64> {
    let table = database.query(query)?;
    let count = match &table.records[..] {
        [] if table.columns.len() == 1 => Some(0),
        // The sum of no rows is NULL.
        [cells] if cells[..] == [None] => Some(0),
        [cells] if cells.len() == 1 => cells[0].as_ref().and_then(|text| text.parse().ok()),
        _ => None,
    };
    count.ok_or_else(|| {
        io::Error::other("`pending` must return one whole number, as `select count(*) …` does")
    })
}

fn list_tables(
    database: &mut impl Database,
    dialect: &Dialect,
) -> io::Result<BTreeMap<String, CountedTable>> {
    let mut tables = BTreeMap::new();
    for [name, from, column, column_type] in database.records(dialect.catalog)? {
        let is_queue = QUEUE_NAMES.iter().any(|word| name.to_lowercase().contains(word));
        let table =
            tables.entry(name).or_insert(CountedTable { from, markers: Vec::new(), is_queue });
        let plain_name = column.to_lowercase().replace('_', "");
        table.is_queue |= QUEUE_COLUMNS.iter().any(|start| plain_name.starts_with(start));
        if let Some(kind) = kind_of(&column, &column_type.to_lowercase()) {
            table.markers.push(Marker { column, kind });
        }
    }
    Ok(tables)
}

fn kind_of(column: &str, column_type: &str) -> Option<Kind> {
    let name = column.to_lowercase();
    let has_flag_name = name.starts_with("is_") || FLAG_NAMES.contains(&name.as_str());
    let is_integer = column_type.contains("int") || column_type.is_empty();
    let is_document = DOCUMENT_TYPES.iter().any(|ending| column_type.ends_with(ending));
    if is_document {
        None
    } else if ["bool", "boolean", "tinyint(1)", "bit(1)"].contains(&column_type) {
        Some(Kind::Flag)
    } else if column_type.starts_with("timestamp") || column_type.starts_with("datetime") {
        Some(Kind::Time)
    } else if name.ends_with("state") || name.ends_with("status") {
        Some(Kind::Status)
    } else if name.ends_with("_at") || column.ends_with("At") {
        Some(Kind::Time)
    } else {
        (has_flag_name && is_integer).then_some(Kind::Flag)
    }
}

/// The query that counts the rows of a table for each combination of its markers.
fn count_query(table: &CountedTable, dialect: &Dialect) -> String {
    let mut selected = String::new();
    let mut positions = Vec::new();
    for marker in &table.markers {
        let column = quoted(&marker.column, dialect.quote);
        let expression = match marker.kind {
            Kind::Flag | Kind::Status => column,
            Kind::Time => format!("case when {column} is not null then 1 end"),
        };
        selected.push_str(&format!(", {expression}"));
        positions.push((positions.len() + 2).to_string());
    }
    let query = format!("select count(*){selected} from {}", table.from);
    if positions.is_empty() { query } else { format!("{query} group by {}", positions.join(", ")) }
}

fn add_counts(
    counts: &mut BTreeMap<String, u64>,
    table: &str,
    markers: &[Marker],
    result: Table,
) -> io::Result<()> {
    for cells in result.records {
        let count = cells.first().and_then(|cell| cell.as_ref()?.parse::<u64>().ok());
        let count = count.ok_or_else(|| io::Error::other(format!("cannot count `{table}`")))?;
        if count == 0 {
            continue;
        }
        *counts.entry(format!("rows of `{table}`")).or_default() += count;
        for (marker, value) in markers.iter().zip(&cells[1..]) {
            if let Some(condition) = condition(marker, value.as_deref()) {
                *counts.entry(format!("rows of `{table}` with {condition}")).or_default() += count;
            }
        }
    }
    Ok(())
}

/// What a value says about its rows, such as "sent = false". A time that is present says nothing.
fn condition(marker: &Marker, value: Option<&str>) -> Option<String> {
    let column = &marker.column;
    let Some(value) = value else {
        return Some(format!("no {column}"));
    };
    let shown = match (marker.kind, value) {
        (Kind::Time, _) => return None,
        (Kind::Flag, "f" | "0" | "\0") => "false".to_string(),
        (Kind::Flag, "t" | "1" | "\u{1}") => "true".to_string(),
        _ if value.parse::<i16>().is_ok() => value.to_string(),
        _ if value.len() > STATUS_LENGTH_MAX => "'*'".to_string(),
        _ => format!("'{}'", ids::without_ids(value)),
    };
    Some(format!("{column} = {shown}"))
}
