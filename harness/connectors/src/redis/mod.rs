//! The connector of Redis and Valkey, for streams, lists and other keys.
//!
//! It sends only commands and options that Redis 6.0 has, which is the version of Ubuntu 22.04.

mod holdings;
mod keys;
mod script;
mod wire;

use crate::connector::{Connector, Context, SendError, cannot_show, cannot_take, pending_work};
use crate::rows;
use crate::session::Session;
use aftermath_core::application::{Channel, Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::io;
use wire::{Command, Reply, command};

pub struct Redis {
    session: Session,
}

impl Redis {
    pub fn new(host: &str, server: &Server, context: &Context) -> Redis {
        Redis { session: Session::new(host, server, context.timeout, wire::log_in) }
    }

    fn call(&mut self, command: Command) -> Result<Reply, SendError> {
        self.session.request(|connection| wire::call(connection, command))
    }

    /// Runs commands that a user has written, and returns their replies.
    fn run_script(&mut self, script: &str) -> io::Result<Vec<Reply>> {
        let mut replies = Vec::new();
        for (line, command) in script::commands(script)? {
            let reply = self.call(command);
            replies.push(reply.map_err(|error| io::Error::other(format!("`{line}`: {error}")))?);
        }
        Ok(replies)
    }
}

impl Connector for Redis {
    fn ping(&mut self) -> io::Result<()> {
        self.call(command(&[b"PING"]))?;
        Ok(())
    }

    fn set_up(&mut self) -> io::Result<()> {
        if let Some(schema) = self.session.server.schema.clone() {
            self.run_script(&schema)?;
            // The commands may have selected another database.
            self.session.detach();
        }
        Ok(())
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let command = match destination {
            Destination::Channel(Channel::Stream(key)) => {
                [command(&[b"XADD", key.as_bytes(), b"*"]), entry_fields(&message.body)].concat()
            }
            Destination::Channel(Channel::List(key)) => {
                command(&[b"RPUSH", key.as_bytes(), message.body.as_bytes()])
            }
            _ => return Err(cannot_take(destination)),
        };
        self.call(command).map(drop)
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        match source {
            Source::Channel(Channel::Stream(key)) => {
                let entries = self.call(command(&[b"XRANGE", key.as_bytes(), b"-", b"+"]))?;
                Ok(entries.items().iter().map(entry_row).collect())
            }
            Source::Channel(Channel::List(key)) => {
                let list = self.call(command(&[b"LRANGE", key.as_bytes(), b"0", b"-1"]))?;
                Ok(list.items().iter().map(|item| rows::from_text(item.bytes())).collect())
            }
            Source::Keys(wanted) => {
                let home = wire::database_of(&self.session.server).to_string();
                Ok(self.session.request(|connection| keys::read(connection, &home, wanted))?)
            }
            _ => Err(cannot_show(source)),
        }
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let home = wire::database_of(&self.session.server).to_string();
        Ok(self.session.request(|connection| keys::stores(connection, &home))?)
    }

    fn holdings(&mut self, outputs: &[&Source]) -> io::Result<Holdings> {
        let server = self.session.server.clone();
        if let Some(pending) = &server.pending {
            let replies = self.run_script(pending)?;
            let count: Option<u64> = replies.iter().map(Reply::count).sum();
            let advice = "each command of `pending` must return one whole number, as LLEN does";
            return Ok(pending_work(pending, count.ok_or_else(|| io::Error::other(advice))?));
        }
        let keys: Vec<&str> = outputs.iter().filter_map(|source| key_of(source)).collect();
        Ok(self.session.request(|connection| holdings::holdings(connection, &server, &keys))?)
    }
}

fn key_of(source: &Source) -> Option<&str> {
    match source {
        Source::Channel(Channel::Stream(key) | Channel::List(key)) | Source::Keys(key) => Some(key),
        _ => None,
    }
}

/// The names and values of a stream's entry: the fields of a JSON object, or else the whole body.
fn entry_fields(body: &str) -> Command {
    let object: BTreeMap<String, &RawValue> = serde_json::from_str(body).unwrap_or_default();
    let mut fields: Vec<_> =
        object.into_iter().filter(|(_, value)| value.get() != "null").collect();
    if fields.is_empty() {
        return command(&[rows::VALUE.as_bytes(), body.as_bytes()]);
    }
    // Some consumers take fields by position. Each value points into the body, which gives its order.
    fields.sort_by_key(|(_, value)| value.get().as_ptr());
    let words = fields.into_iter().flat_map(|(name, value)| [name, rows::unquoted(value)]);
    words.map(String::into_bytes).collect()
}

/// The row of an entry, which is a pair of its id and its fields.
fn entry_row(entry: &Reply) -> Row {
    let mut row = Row::new();
    if let [_id, fields] = entry.items() {
        for [name, value] in fields.items().as_chunks().0 {
            rows::add_cell(&mut row, &name.text(), value.text());
        }
    }
    row
}
