//! The file in which the stand-in keeps the mails that it has accepted, and outputs that are read
//! from it. Each recipient of a mail is one row, so it does not matter how a program groups them.

use crate::connector::{Connector, Context, cannot_show};
use crate::{journal, net, pattern};
use aftermath_core::application::{Row, Source, Store};
use aftermath_core::servers::Server;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

pub const FILE_NAME: &str = "mails.jsonl";

#[derive(Serialize, Deserialize)]
pub struct Mail {
    /// The addresses of its envelope, which include those of blind copies.
    pub recipients: Vec<String>,
    pub columns: Row,
}

/// The connector of a stand-in for a mail server.
pub struct Mails {
    host: String,
    port: u16,
    timeout: Duration,
    path: PathBuf,
}

impl Mails {
    pub fn new(host: &str, server: &Server, context: &Context) -> Mails {
        let path = context.nodes_folder.join(host).join(FILE_NAME);
        Mails { host: host.to_string(), port: server.port, timeout: context.timeout, path }
    }
}

impl Connector for Mails {
    fn ping(&mut self) -> io::Result<()> {
        net::connect(&self.host, self.port, self.timeout).map(drop)
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let all = Source::Mails("*".to_string());
        let size = self.read(&all)?.len() as u64;
        Ok(vec![Store::of_size("mails", all, size)])
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Mails(wanted) = source else {
            return Err(cannot_show(source));
        };
        let mut rows = Vec::new();
        for Mail { recipients, columns } in journal::read(&self.path)? {
            for recipient in recipients {
                if pattern::matches(&wanted.to_lowercase(), &recipient.to_lowercase()) {
                    let mut row = columns.clone();
                    row.insert("to".to_string(), recipient);
                    rows.push(row);
                }
            }
        }
        Ok(rows)
    }
}
