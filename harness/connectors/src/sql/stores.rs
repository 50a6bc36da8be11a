//! Lists the tables of a database as stores.

use super::Database;
use super::holdings::Dialect;
use crate::libraries;
use aftermath_core::application::{Source, Store};
use std::collections::BTreeMap;
use std::io;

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
        let is_plain = name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
            && !RESERVED.contains(&name.as_str());
        let query = format!("select * from {}", if is_plain { &name } else { from.trim() });
        let store = match database.query(&format!("select * from {from}")) {
            Ok(table) => Store::of_table(&name, source_of(query), table),
            Err(error) => Store {
                error: Some(error.to_string()),
                ..Store::of_size(&name, source_of(query), 0)
            },
        };
        stores.push(Store { is_exempt: libraries::has_table(&name), ..store });
    }
    Ok(stores)
}
