//! The clients with which aftermath sends the inputs of an application and reads its outputs.
//!
//! They are small blocking clients of our own. The client libraries of the feature `engines` would
//! lengthen the default build by minutes. The clients also run in virtual time, where each system
//! call is traced and an output is read hundreds of times in a run. So they keep their connections
//! open, buffer their reads, and start no threads.
//!
//! | module | contents |
//! |---|---|
//! | `connector` | what all connectors have in common |
//! | `sql` | PostgreSQL, MySQL and MariaDB, and SQLite files |
//! | `redis` | Redis and Valkey |
//! | `brokers` | Kafka, AMQP and NATS |
//! | `http` | HTTP inputs and outputs, and the stand-in for a third party |
//! | `cookies` | which cookies a request of a flow gets |
//! | `smtp` | the stand-in for a mail server |
//! | `stand_ins`, `listeners`, `journal` | the ports, the threads and the file of a stand-in |
//! | `tls` | the certificates and the encrypted connections of stand-ins |
//! | `command`, `append`, `files` | scripts, files as inputs, and files as outputs |
//! | `inventory` | the list of all places that have data |
//! | `libraries` | the places among those that belong to a known library |
//! | `rows`, `file_rows`, `file_contents`, `delimited` | how records, files and CSV become rows |
//! | `limits` | the most that is read of a file, a message or a query |
//! | `login` | the arithmetic of logins, and the advice for a refused one |
//! | `net`, `session` | sockets, and connections that stay open |
#![cfg(target_os = "linux")]

mod append;
mod brokers;
mod command;
pub mod compression;
mod connector;
mod cookies;
mod delimited;
mod file_contents;
mod file_list;
mod file_rows;
mod files;
mod http;
mod inventory;
mod journal;
mod libraries;
pub mod limits;
mod listeners;
mod login;
mod net;
mod redis;
mod rows;
mod session;
mod smtp;
mod sql;
mod stand_ins;
pub mod tls;

pub use append::open_input_file;
pub use connector::{Connector, Context, Cover, Mount, Reply, SendError, Skips};
pub use cookies::Cookie;
pub use http::blanks::Known;
pub use http::errors::{OrderedError, refused_keys};
pub use http::stand_in::serve_stand_in;
pub use inventory::inventory;
pub use listeners::Listener;
pub use smtp::stand_in::serve_mail;
pub use stand_ins::run_stand_in;

use aftermath_core::application::{Destination, Input, Output, Source};
use aftermath_core::pattern;
use aftermath_core::servers::{Protocol, Server};

/// A connector to the server on a host.
pub fn to_server(host: &str, server: &Server, context: &Context) -> Box<dyn Connector> {
    match server.protocol {
        Some(Protocol::Postgres) => Box::new(sql::postgres::Postgres::new(host, server, context)),
        Some(Protocol::Mysql) => Box::new(sql::mysql::Mysql::new(host, server, context)),
        Some(Protocol::Redis) => Box::new(redis::Redis::new(host, server, context)),
        Some(Protocol::Kafka) => Box::new(brokers::kafka::Kafka::new(host, server, context)),
        Some(Protocol::Amqp) => Box::new(brokers::amqp::Amqp::new(host, server, context)),
        Some(Protocol::Nats) => Box::new(brokers::nats::Nats::new(host, server, context)),
        Some(Protocol::StandIn) => Box::new(http::calls::Calls::new(host, server, context)),
        Some(Protocol::Smtp) => Box::new(smtp::mails::Mails::new(host, server, context)),
        None => Box::new(NoProtocol),
    }
}

/// The connector of an input. `server` is that of its nodes, if they are one.
pub fn for_input(input: &Input, server: Option<&Server>, context: &Context) -> Box<dyn Connector> {
    match &input.destination {
        Destination::Http { authority, port, .. } => {
            Box::new(http::client::Client::new(&input.nodes, authority, *port, context))
        }
        Destination::Command(_) => Box::new(command::Scripts::new(context)),
        Destination::File(_) => Box::new(append::Appender::new(context)),
        Destination::Channel(_) | Destination::Sql => to_first_node(&input.nodes, server, context),
    }
}

/// The connector of an output. `server` is that of its nodes, if they are one.
pub fn for_output(
    output: &Output,
    server: Option<&Server>,
    context: &Context,
) -> Box<dyn Connector> {
    let nodes = &output.nodes;
    match &output.source {
        Source::Http { authority, port, .. } => {
            Box::new(http::client::Client::new(nodes, authority, *port, context))
        }
        Source::Command(_) => Box::new(command::Scripts::new(context)),
        Source::Files(_) => Box::new(files::Files::new(output, context)),
        Source::Sqlite { file, .. } => Box::new(sql::sqlite::Sqlite::new(output, file, context)),
        Source::Sql(_)
        | Source::Channel(_)
        | Source::Keys(_)
        | Source::Calls(_)
        | Source::Mails(_) => to_first_node(nodes, server, context),
    }
}

fn to_first_node(
    nodes: &[String],
    server: Option<&Server>,
    context: &Context,
) -> Box<dyn Connector> {
    match (nodes.first(), server) {
        (Some(host), Some(server)) => to_server(host, server, context),
        _ => Box::new(NoProtocol),
    }
}

/// The connector of a server that is only started. It takes no input and shows no output.
struct NoProtocol;

impl Connector for NoProtocol {}
