//! Lists the tables of a database as stores.

use super::Database;
use super::holdings::Dialect;
use aftermath_core::application::{Source, Store};
use std::collections::BTreeMap;
use std::io;

/// Of a table with more rows, only their number is taken.
const ROWS_MAX: u64 = 20_000;

/// Words that cannot name a table without quotes, and that tables are often called.
const RESERVED: &[&str] = &["group", "index", "keys", "lines", "order", "references", "user"];

/// `source_of` makes the source of a query.
pub fn stores(
    database: &mut impl Database,
    dialect: &Dialect,
    source_of: impl Fn(String) -> Source,
) -> io::Result<Vec<Store>> {
    let catalog = database.records::<4>(dialect.catalog)?;
    let tables: BTreeMap<String, String> =
        catalog.into_iter().map(|[name, from, ..]| (name, from)).collect();
    let mut stores = Vec::new();
    for (name, from) in tables {
        // A table that aftermath may not read cannot be an output either.
        let Ok(counts) = database.records::<1>(&format!("select count(*) from {from}")) else {
            continue;
        };
        let size = counts.first().and_then(|[count]| count.parse().ok()).unwrap_or(0);
        let is_plain = name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
            && !RESERVED.contains(&name.as_str());
        let query = format!("select * from {}", if is_plain { &name } else { from.trim() });
        let rows = (size <= ROWS_MAX).then(|| database.rows(&format!("select * from {from}")));
        stores.push(match rows {
            Some(Ok(rows)) => Store::of_rows(&name, source_of(query), &rows),
            _ => Store::of_size(&name, source_of(query), size),
        });
    }
    Ok(stores)
}
