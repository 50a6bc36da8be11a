//! Reads keys of Redis as rows, and lists them as stores.

use super::wire::{Reply, call, call_all, command};
use crate::connector::SendError;
use crate::session::Connection;
use crate::{pattern, rows};
use aftermath_core::application::{Channel, Row, Source, Store};
use aftermath_core::ids;
use std::collections::BTreeMap;

/// A key, with the name of its type.
struct Key {
    bytes: Vec<u8>,
    name: String,
    kind: String,
}

fn all_keys(connection: &mut Connection) -> Result<Vec<Key>, SendError> {
    let listing = call(connection, command(&[b"KEYS", b"*"]))?;
    let mut names: Vec<&[u8]> = listing.items().iter().map(Reply::bytes).collect();
    names.sort_unstable();
    let commands: Vec<_> = names.iter().map(|name| command(&[b"TYPE", name])).collect();
    let typed = names.into_iter().zip(call_all(connection, &commands)?);
    let key = |(name, kind): (&[u8], Reply)| Key {
        bytes: name.to_vec(),
        name: rows::text_of(name),
        kind: kind.text(),
    };
    Ok(typed.map(key).collect())
}

/// The rows of the keys that match a pattern. Each has the columns `key` and `value`, and that of a
/// hash or a sorted set also `field` or `score`. A key with a time to live has `expires`.
pub fn read(connection: &mut Connection, wanted: &str) -> Result<Vec<Row>, SendError> {
    let mut rows = Vec::new();
    for key in all_keys(connection)?.iter().filter(|key| pattern::matches(wanted, &key.name)) {
        rows.extend(rows_of(connection, key)?);
    }
    Ok(rows)
}

fn rows_of(connection: &mut Connection, key: &Key) -> Result<Vec<Row>, SendError> {
    let name = &key.bytes[..];
    let (words, columns): (&[&[u8]], &[&str]) = match key.kind.as_str() {
        "string" => (&[b"MGET", name], &["value"]),
        "hash" => (&[b"HGETALL", name], &["field", "value"]),
        "list" => (&[b"LRANGE", name, b"0", b"-1"], &["value"]),
        "set" => (&[b"SMEMBERS", name], &["value"]),
        "zset" => (&[b"ZRANGE", name, b"0", b"-1", b"WITHSCORES"], &["value", "score"]),
        _ => return Ok(Vec::new()),
    };
    // The time that is left changes with each poll, so only whether there is one can be compared.
    let expires = call(connection, command(&[b"PTTL", name]))?.count().is_some();
    let row_of = |cells: &[Reply]| {
        let mut row = Row::from([("key".to_string(), key.name.clone())]);
        if expires {
            row.insert("expires".to_string(), "true".to_string());
        }
        for (column, cell) in columns.iter().zip(cells) {
            rows::add_cell(&mut row, column, cell.text());
        }
        row
    };
    Ok(call(connection, command(words))?.items().chunks(columns.len()).map(row_of).collect())
}

/// Each stream is a store, and so is a list with a plain name. Other keys are grouped by the part of
/// their names before the first colon, or else by their names without ids.
pub fn stores(connection: &mut Connection) -> Result<Vec<Store>, SendError> {
    let mut stores = Vec::new();
    let mut groups: BTreeMap<String, Vec<Row>> = BTreeMap::new();
    for key in all_keys(connection)? {
        let Key { bytes, name, kind } = &key;
        let prefix = name.split_once(':').map(|(prefix, _)| format!("{prefix}:*"));
        let group = ids::without_ids(prefix.as_ref().unwrap_or(name));
        if kind == "stream" {
            let size = call(connection, command(&[b"XLEN", bytes]))?.count().unwrap_or(0);
            let readers = call(connection, command(&[b"XINFO", b"GROUPS", bytes]))?;
            let store = Store::of_size(name, Source::Channel(Channel::Stream(name.clone())), size);
            stores.push(Store { is_transit: !readers.items().is_empty(), ..store });
        } else if kind == "list" && group == *name {
            let source = Source::Channel(Channel::List(name.clone()));
            stores.push(Store::of_rows(name, source, &rows_of(connection, &key)?));
        } else {
            groups.entry(group).or_default().extend(rows_of(connection, &key)?);
        }
    }
    for (group, rows) in groups {
        stores.push(Store::of_rows(&group, Source::Keys(group.clone()), &rows));
    }
    Ok(stores)
}
