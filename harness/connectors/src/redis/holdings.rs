//! Counts what Redis holds: the backlog of each consumer group, and the size of each collection.

use super::wire::{Reply, call, call_all, command, database_of};
use crate::connector::SendError;
use crate::session::Connection;
use crate::{libraries, pattern, rows};
use aftermath_core::ids;
use aftermath_core::servers::{Holdings, Server};
use std::collections::BTreeMap;

/// A type of key that can hold work.
struct Collection {
    type_name: &'static str,
    size_command: &'static str,
    phrase: &'static str,
}

const STREAM: &str = "stream";

const COLLECTIONS: &[Collection] = &[
    Collection { type_name: "list", size_command: "LLEN", phrase: "items in the list" },
    Collection { type_name: "hash", size_command: "HLEN", phrase: "fields in the hash" },
    Collection { type_name: "set", size_command: "SCARD", phrase: "members of the set" },
    Collection { type_name: "zset", size_command: "ZCARD", phrase: "members of the sorted set" },
    Collection { type_name: STREAM, size_command: "XLEN", phrase: "entries in the stream" },
];

/// What all databases of a server hold. `output_keys` are in the server's own database.
pub fn holdings(
    connection: &mut Connection,
    server: &Server,
    output_keys: &[&str],
) -> Result<Holdings, SendError> {
    let mut holdings = Holdings::default();
    let home = database_of(server);
    for number in super::keys::databases(connection)? {
        let not_pending = &server.not_pending;
        if number == home {
            Census { not_pending, output_keys, place: "" }.take(connection, &mut holdings)?;
            continue;
        }
        let place = &format!(" in database {number}");
        call(connection, command(&[b"SELECT", number.as_bytes()]))?;
        Census { not_pending, output_keys: &[], place }.take(connection, &mut holdings)?;
        call(connection, command(&[b"SELECT", home.as_bytes()]))?;
    }
    Ok(holdings)
}

/// The count of one database.
struct Census<'a> {
    not_pending: &'a [String],
    output_keys: &'a [&'a str],
    /// The end of each phrase.
    place: &'a str,
}

impl Census<'_> {
    fn take(&self, connection: &mut Connection, holdings: &mut Holdings) -> Result<(), SendError> {
        let listing = call(connection, command(&[b"KEYS", b"*"]))?;
        let mut keys: Vec<&[u8]> = listing.items().iter().map(Reply::bytes).collect();
        keys.retain(|key| !pattern::matches_any(self.not_pending, &rows::text_of(key)));
        keys.retain(|key| !pattern::matches(libraries::ROUTING_KEYS, &rows::text_of(key)));
        let type_commands: Vec<_> = keys.iter().map(|key| command(&[b"TYPE", key])).collect();
        let types = call_all(connection, &type_commands)?;

        let mut phrases = Vec::new();
        let mut size_commands = Vec::new();
        for (key, key_type) in keys.into_iter().zip(types) {
            let type_name = key_type.text();
            let Some(collection) = COLLECTIONS.iter().find(|kind| kind.type_name == type_name)
            else {
                continue;
            };
            if type_name == STREAM {
                let groups = call(connection, command(&[b"XINFO", b"GROUPS", key]))?;
                for group in groups.items() {
                    self.add_backlog(connection, key, group, &mut holdings.backlog)?;
                }
                // The groups of a stream say exactly which of its entries are work.
                if !groups.items().is_empty() {
                    continue;
                }
            }
            if !self.is_output(key) {
                let name = ids::without_ids(&rows::text_of(key));
                phrases.push(format!("{} `{name}`{}", collection.phrase, self.place));
                size_commands.push(command(&[collection.size_command.as_bytes(), key]));
            }
        }
        for (phrase, size) in phrases.into_iter().zip(call_all(connection, &size_commands)?) {
            add(&mut holdings.contents, phrase, size.count().unwrap_or(0));
        }
        Ok(())
    }

    fn is_output(&self, key: &[u8]) -> bool {
        self.output_keys.iter().any(|output| pattern::matches(output, &rows::text_of(key)))
    }

    fn add_backlog(
        &self,
        connection: &mut Connection,
        stream: &[u8],
        group: &Reply,
        backlog: &mut BTreeMap<String, u64>,
    ) -> Result<(), SendError> {
        let name = group.field("name").text();
        // An output is work only if the application also consumes it, to write another output.
        let is_only_output = self.is_output(stream) && group.field("consumers").count() == Some(0);
        if is_only_output || pattern::matches_any(self.not_pending, &name) {
            return Ok(());
        }
        let owner = format!("the group `{name}` of `{}`{}", rows::text_of(stream), self.place);
        let unacknowledged = group.field("pending").count().unwrap_or(0);
        add(backlog, format!("unacknowledged entries of {owner}"), unacknowledged);
        // The field `lag` is missing or wrong after entries have been deleted, so they are counted.
        let undelivered =
            count_after(connection, stream, group.field("last-delivered-id").bytes())?;
        add(backlog, format!("undelivered entries of {owner}"), undelivered);
        Ok(())
    }
}

/// The number of a stream's entries after an id. Before 6.2, Redis has no range that leaves out its
/// start, so the entry with that id is left out here. It may also have been deleted.
fn count_after(connection: &mut Connection, stream: &[u8], id: &[u8]) -> Result<u64, SendError> {
    let entries = call(connection, command(&[b"XRANGE", stream, id, b"+"]))?;
    let ids = entries.items().iter().filter_map(|entry| entry.items().first());
    Ok(ids.filter(|other| other.bytes() != id).count() as u64)
}

fn add(counts: &mut BTreeMap<String, u64>, phrase: String, count: u64) {
    if count > 0 {
        *counts.entry(phrase).or_default() += count;
    }
}
