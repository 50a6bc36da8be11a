//! The file in which the stand-in keeps the calls that had an effect, and outputs that are read from
//! it. The file has one call on each line, as JSON.

use crate::connector::{Connector, Context, Skips, cannot_show};
use crate::{journal, net, pattern, rows};
use aftermath_core::application::cells::CALL_NUMBER;
use aftermath_core::application::{Row, Source, Store, counted};
use aftermath_core::ids;
use aftermath_core::servers::Server;
use percent_encoding::percent_decode;
use serde::{Deserialize, Serialize};
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

pub const FILE_NAME: &str = "calls.jsonl";

/// The method of the request that makes the stand-in skip the count in its path.
pub const SKIP_METHOD: &str = "AFTERMATH-SKIP";

#[derive(Serialize, Deserialize)]
pub struct Call {
    /// The numbers that the stand-in had skipped when it numbered this call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skipped: Option<u64>,
    pub method: String,
    /// The path with its query.
    pub target: String,
    pub idempotency_key: Option<String>,
    /// Whether the body is declared as a form. One that came in parts is kept URL-encoded.
    pub is_form: bool,
    pub body: String,
}

impl Call {
    pub fn only_reads(&self) -> bool {
        ["GET", "HEAD", "OPTIONS"].contains(&self.method.as_str())
    }

    pub fn path_and_query(&self) -> (&str, &str) {
        self.target.split_once('?').unwrap_or((&self.target, ""))
    }

    /// Whether the call matches a pattern such as "POST /charges". The pattern may have a query, and
    /// may lack the method.
    pub fn matches(&self, wanted: &str) -> bool {
        let target = if wanted.contains('?') { &self.target } else { self.path_and_query().0 };
        pattern::matches(wanted, &format!("{} {target}", self.method))
            || pattern::matches(wanted, target)
    }

    /// The pattern for the calls that differ from this one only in ids: "POST /v1/orders/*/ship".
    pub fn kind(&self) -> String {
        let segments = self.path_and_query().0.split('/').map(|segment| {
            let is_version =
                segment.strip_prefix('v').is_some_and(|rest| rest.parse::<u8>().is_ok());
            if is_version { segment.to_string() } else { ids::without_ids(segment) }
        });
        format!("{} {}", self.method, segments.collect::<Vec<_>>().join("/"))
    }

    /// `place` is its place in the file, from 1.
    fn row(&self, place: u64) -> Row {
        let number = place + self.skipped.unwrap_or(0);
        let (path, query) = self.path_and_query();
        let mut row = Row::from([(CALL_NUMBER.to_string(), number.to_string())]);
        rows::add_column(&mut row, "method", self.method.clone());
        rows::add_column(&mut row, "path", path.to_string());
        add_form(&mut row, query);
        // curl and urllib declare every body as a form unless they are told otherwise.
        if self.is_form
            && self.body.contains('=')
            && !self.body.trim_start().starts_with(['{', '['])
        {
            add_form(&mut row, &self.body);
        } else if !self.body.is_empty() {
            for (column, text) in rows::from_text(self.body.as_bytes()) {
                rows::add_column(&mut row, &column, text);
            }
        }
        row
    }
}

fn add_form(row: &mut Row, form: &str) {
    for field in form.split('&').filter(|field| !field.is_empty()) {
        let (name, value) = field.split_once('=').unwrap_or((field, ""));
        rows::add_cell(row, &decoded(name), decoded(value));
    }
}

fn decoded(text: &str) -> String {
    let bytes: Vec<u8> = percent_decode(text.replace('+', " ").as_bytes()).collect();
    rows::text_of(&bytes)
}

/// The connector of a stand-in.
pub struct Calls {
    host: String,
    port: u16,
    timeout: Duration,
    path: PathBuf,
}

impl Calls {
    pub fn new(host: &str, server: &Server, context: &Context) -> Calls {
        let path = context.nodes_folder.join(host).join(FILE_NAME);
        Calls { host: host.to_string(), port: server.port, timeout: context.timeout, path }
    }

    fn all(&self) -> io::Result<Vec<Call>> {
        journal::read(&self.path)
    }
}

impl Connector for Calls {
    fn ping(&mut self) -> io::Result<()> {
        net::connect(&self.host, self.port, self.timeout).map(drop)
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let mut calls = self.all()?;
        calls.retain(|call| !call.only_reads());
        let store_of =
            |(kind, size): (String, u64)| Store::of_size(&kind, Source::Calls(kind.clone()), size);
        Ok(counted(calls.iter().map(Call::kind)).into_iter().map(store_of).collect())
    }

    fn skip_sequences(&mut self, skips: &mut Skips) -> io::Result<()> {
        let mut stream = net::connect(&self.host, self.port, self.timeout)?;
        let request = format!("{SKIP_METHOD} /{} HTTP/1.0\r\n\r\n", skips.next_steps());
        stream.write_all(request.as_bytes())?;
        io::copy(&mut stream, &mut io::sink()).map(drop)
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Calls(wanted) = source else {
            return Err(cannot_show(source));
        };
        let calls = self.all()?;
        let matching = calls.iter().zip(1..).filter(|(call, _)| call.matches(wanted));
        Ok(matching.map(|(call, place)| call.row(place)).collect())
    }
}
