//! Reads keys of Redis as rows, and lists them as stores.
//!
//! A pattern for another database of the server begins with a line such as `SELECT 1`.

use super::wire::{Reply, call, call_all, command};
use crate::connector::SendError;
use crate::session::Connection;
use crate::{libraries, pattern, rows};
use aftermath_core::application::cells::EXPIRES;
use aftermath_core::application::{Channel, Row, Source, Store};
use aftermath_core::ids;
use std::collections::BTreeMap;

const SELECT: &str = "SELECT ";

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
/// `home` is the database of the connection.
pub fn read(connection: &mut Connection, home: &str, wanted: &str) -> Result<Vec<Row>, SendError> {
    if let Some((number, wanted)) = wanted.strip_prefix(SELECT).and_then(|it| it.split_once('\n')) {
        return in_database(connection, number.trim(), home, |it| read(it, home, wanted.trim()));
    }
    let mut rows = Vec::new();
    for key in all_keys(connection)?.iter().filter(|key| pattern::matches(wanted, &key.name)) {
        rows.extend(rows_of(connection, key)?);
    }
    Ok(rows)
}

/// An error closes the connection, which therefore never stays in the other database.
fn in_database<T>(
    connection: &mut Connection,
    number: &str,
    home: &str,
    work: impl FnOnce(&mut Connection) -> Result<T, SendError>,
) -> Result<T, SendError> {
    call(connection, command(&[b"SELECT", number.as_bytes()]))?;
    let result = work(connection)?;
    call(connection, command(&[b"SELECT", home.as_bytes()]))?;
    Ok(result)
}

/// The numbers of the databases that have keys.
pub fn databases(connection: &mut Connection) -> Result<Vec<String>, SendError> {
    let keyspace = call(connection, command(&[b"INFO", b"keyspace"]))?.text();
    let lines = keyspace.lines().filter_map(|line| line.strip_prefix("db")?.split_once(':'));
    Ok(lines.map(|(number, _)| number.to_string()).collect())
}

fn rows_of(connection: &mut Connection, key: &Key) -> Result<Vec<Row>, SendError> {
    let name = &key.bytes[..];
    let (words, columns): (&[&[u8]], &[&str]) = match key.kind.as_str() {
        "string" => (&[b"MGET", name], &["value"]),
        "hash" => (&[b"HGETALL", name], &["field", "value"]),
        "list" => (&[b"LRANGE", name, b"0", b"-1"], &["value"]),
        "set" => (&[b"SMEMBERS", name], &["value"]),
        "zset" => (&[b"ZRANGE", name, b"0", b"-1", b"WITHSCORES"], &["value", "score"]),
        "none" => return Ok(Vec::new()),
        "stream" => {
            let entries = call(connection, command(&[b"XRANGE", name, b"-", b"+"]))?;
            let mut rows = Vec::from_iter(entries.items().iter().map(super::entry_row));
            rows.iter_mut().for_each(|row| rows::add_column(row, "key", key.name.clone()));
            return Ok(rows);
        }
        // A module has added this type, so only its serialised form can be compared.
        _ => {
            let value = call(connection, command(&[b"DUMP", name]))?.text();
            return Ok(vec![Row::from([
                ("key".into(), key.name.clone()),
                ("value".into(), value),
            ])]);
        }
    };
    // The time that is left changes with each poll, so only whether there is one can be compared.
    let expires = call(connection, command(&[b"PTTL", name]))?.count().is_some();
    let row_of = |cells: &[Reply]| {
        let mut row = Row::from([("key".to_string(), key.name.clone())]);
        if expires {
            row.insert(EXPIRES.to_string(), "true".to_string());
        }
        for (column, cell) in columns.iter().zip(cells) {
            rows::add_cell(&mut row, column, cell.text());
        }
        row
    };
    Ok(call(connection, command(words))?.items().chunks(columns.len()).map(row_of).collect())
}

/// The stores of all databases.
pub fn stores(connection: &mut Connection, home: &str) -> Result<Vec<Store>, SendError> {
    let mut all = Vec::new();
    for number in databases(connection)? {
        all.extend(if number == home {
            stores_of_database(connection, "")?
        } else {
            let start = format!("{SELECT}{number}\n");
            in_database(connection, &number, home, |it| stores_of_database(it, &start))?
        });
    }
    Ok(all)
}

/// Each stream is a store, and so is a list with a plain name. Other keys are grouped by the part of
/// their names before the first colon, or else by their names without ids. `start` is that of the
/// patterns for this database.
fn stores_of_database(connection: &mut Connection, start: &str) -> Result<Vec<Store>, SendError> {
    let keys = all_keys(connection)?;
    let of_libraries = libraries::key_patterns(&Vec::from_iter(keys.iter().map(|it| &*it.name)));
    let mut stores = Vec::new();
    let mut groups: BTreeMap<String, Store> = BTreeMap::new();
    for key in &keys {
        let Key { bytes, name, kind } = key;
        let prefix = name.split_once(':').map(|(prefix, _)| format!("{prefix}:*"));
        let group = ids::without_ids(prefix.as_ref().unwrap_or(name));
        let is_exempt = pattern::matches_any(&of_libraries, name);
        let source_of = |channel| match start {
            "" => Source::Channel(channel),
            _ => Source::Keys(format!("{start}{name}")),
        };
        if kind == "stream" {
            let size = call(connection, command(&[b"XLEN", bytes]))?.count().unwrap_or(0);
            let readers = call(connection, command(&[b"XINFO", b"GROUPS", bytes]))?;
            let store = Store::of_size(name, source_of(Channel::Stream(name.clone())), size);
            stores.push(Store { is_transit: !readers.items().is_empty(), is_exempt, ..store });
        } else if kind == "list" && group == *name {
            let source = source_of(Channel::List(name.clone()));
            let store = Store::of_rows(name, source, &rows_of(connection, key)?);
            stores.push(Store { is_exempt, ..store });
        } else {
            let empty = Store::of_size(&group, Source::Keys(format!("{start}{group}")), 0);
            let store = groups.entry(group).or_insert(Store { is_exempt: true, ..empty });
            store.is_exempt &= is_exempt;
            rows_of(connection, key)?.iter().for_each(|row| store.add_row(row));
        }
    }
    stores.extend(groups.into_values());
    Ok(stores)
}
