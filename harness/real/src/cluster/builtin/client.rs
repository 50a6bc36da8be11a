//! The client of an application. It speaks the ordinary client protocol to the controller, which
//! decides what is sent and read when.

use super::description;
use super::requests::{Delivery, NewRows, Polled, Request, TIMEOUT};
use super::seeded::SeededOutput;
use crate::cluster::client::answer::GREETING;
use crate::os::text::LINE_MAX_MIB;
use aftermath_connectors::limits::ROWS;
use aftermath_connectors::{Connector, Reply, Skips, for_input, for_output, inventory, to_server};
use aftermath_core::application::masks::{Mask, Masked};
use aftermath_core::application::{Application, Output, Reading, Row, Source, View, counted};
use aftermath_core::cluster::{ClusterSpec, readers};
use aftermath_core::servers::{Holdings, Protocol, Server};
use serde::Deserialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

pub const PART: &str = "application-client";

/// A line of the client protocol.
#[derive(Deserialize)]
struct Line {
    id: u64,
    value: String,
}

struct Client<'a> {
    spec: &'a ClusterSpec,
    application: &'a Application,
    /// A connector to each server that aftermath can talk to, with the name of its node.
    servers: Vec<(String, Box<dyn Connector>)>,
    /// One connector for each input, and one for each output. None connects before it is used.
    inputs: Vec<Box<dyn Connector>>,
    outputs: Vec<Box<dyn Connector>>,
    /// For each output, the one whose connector it uses.
    connector_of: Vec<usize>,
    /// The outputs whose seeds are hidden.
    seeded: BTreeMap<usize, SeededOutput>,
    /// The rows of each output at its last poll.
    last_read: Vec<Vec<Row>>,
    /// The same without the columns that the scenario ignores.
    polled: Vec<BTreeMap<Row, u64>>,
}

pub fn main() -> io::Result<()> {
    let spec = description::read()?;
    let application =
        spec.application.as_ref().ok_or(io::Error::other("this is no application"))?;
    let mut client = Client::new(&spec, application);
    let mut stdout = io::stdout();
    stdout.write_all(format!("{GREETING}\n").as_bytes())?;
    for line in io::stdin().lines() {
        let Line { id, value } = serde_json::from_str(&line?)?;
        let answer = client.answer(serde_json::from_str(&value)?);
        let answer = answer.and_then(|value| line_of(id, &value)).unwrap_or_else(|error| {
            json!({ "id": id, "type": "fail", "error": error.to_string() }).to_string()
        });
        stdout.write_all((answer + "\n").as_bytes())?;
    }
    Ok(())
}

/// The line for an answer. The controller would blame a client for one that is too long.
fn line_of(id: u64, value: &str) -> io::Result<String> {
    let line = json!({ "id": id, "type": "ok", "value": value }).to_string();
    if line.len() > LINE_MAX_MIB << 20 {
        return Err(io::Error::other(format!(
            "it exceeds the limit of {LINE_MAX_MIB} MiB as JSON"
        )));
    }
    Ok(line)
}

impl<'a> Client<'a> {
    fn new(spec: &'a ClusterSpec, application: &'a Application) -> Client<'a> {
        let context = description::context_with_mounts(spec, TIMEOUT);
        let mut inputs = Vec::new();
        for input in &application.inputs {
            inputs.push(for_input(input, server_of(spec, &input.nodes), &context));
        }
        let mut outputs = Vec::new();
        for output in &application.outputs {
            outputs.push(for_output(output, server_of(spec, &output.nodes), &context));
        }
        let mut servers = Vec::new();
        for (node, _) in spec.nodes() {
            if let Some(server) =
                spec.any_server_at(&node).filter(|server| server.protocol.is_some())
            {
                servers.push((node.clone(), to_server(&node, server, &context)));
            }
        }
        let polled = vec![BTreeMap::new(); outputs.len()];
        let last_read = vec![Vec::new(); outputs.len()];
        let connector_of = readers::first_of_each(spec);
        Client {
            spec,
            application,
            servers,
            inputs,
            outputs,
            connector_of,
            seeded: BTreeMap::new(),
            last_read,
            polled,
        }
    }

    /// Performs a request, and returns its answer as JSON.
    fn answer(&mut self, request: Request) -> io::Result<String> {
        Ok(match request {
            Request::Ping { input } => serde_json::to_string(&self.inputs[input].ping()?)?,
            Request::Send { message, is_redelivery } => {
                serde_json::to_string(&self.send(message, is_redelivery))?
            }
            Request::Exchange(message) => {
                let destination = &self.application.inputs[message.input].destination;
                let (outcome, reply) =
                    self.inputs[message.input].send_for_reply(destination, &message);
                serde_json::to_string(&(Delivery::from(outcome), reply))?
            }
            Request::UseOtherNodes => {
                self.use_other_nodes();
                serde_json::to_string(&())?
            }
            Request::Poll { outputs } => serde_json::to_string(&self.poll(&outputs))?,
            Request::WithHeaders { output, headers, request } => {
                let access = self.application.outputs[output].access.as_ref();
                self.outputs[output].set_headers(headers, access.is_some_and(|it| it.is_borrowed));
                self.answer(*request)?
            }
            Request::HideSeed { output, touched } => {
                let source = &self.application.outputs[output].source;
                let connector = &mut *self.outputs[self.connector_of[output]];
                self.seeded
                    .extend(SeededOutput::of(connector, source, &touched).map(|it| (output, it)));
                serde_json::to_string(&self.seeded.contains_key(&output))?
            }
            Request::Read { output, has_seed } => {
                let reading = self.read(output, has_seed)?;
                ROWS.check(reading.rows.len())?;
                serde_json::to_string(&reading)?
            }
            Request::SeedRowsWith { output, values } => {
                let seeded = self.seeded.get(&output).ok_or(io::Error::other("it has no seed"))?;
                serde_json::to_string(&seeded.seed.rows_with(&values))?
            }
            Request::Holdings => serde_json::to_string(&self.holdings()?)?,
            Request::Stores => {
                let context = description::context_with_mounts(self.spec, TIMEOUT);
                let stores = inventory(self.spec, self.application, &mut self.servers, &context);
                serde_json::to_string(&stores)?
            }
            Request::NamesWithEffects => {
                let servers = self.servers.iter_mut();
                let known =
                    servers.filter_map(|(node, it)| Some((node, it.names_with_effects().ok()?)));
                serde_json::to_string(&BTreeMap::from_iter(known))?
            }
            Request::SkipSequences => serde_json::to_string(&self.skip_sequences()?)?,
        })
    }

    fn send(&mut self, message: usize, is_redelivery: bool) -> (Delivery, Reply) {
        let mut message = self.application.messages[message].clone();
        let input = &self.application.inputs[message.input];
        // A stream of NATS drops an id that it knows, so the application would never see the fault.
        let protocol = server_of(self.spec, &input.nodes).and_then(|server| server.protocol);
        if is_redelivery && protocol == Some(Protocol::Nats) {
            message.id += "-again";
        }
        let (outcome, reply) =
            self.inputs[message.input].send_for_reply(&input.destination, &message);
        (
            outcome.into(),
            Reply { row: reply.row, is_unframed: reply.is_unframed, ..Reply::default() },
        )
    }

    fn use_other_nodes(&mut self) {
        let context = description::context(TIMEOUT);
        for (input, connector) in self.application.inputs.iter().zip(&mut self.inputs) {
            let mut input = input.clone();
            if input.nodes.len() > 1 {
                input.nodes.rotate_left(1);
                *connector = for_input(&input, server_of(self.spec, &input.nodes), &context);
            }
        }
    }

    fn read(&mut self, output: usize, has_seed: bool) -> io::Result<Reading> {
        let Output { source, is_discovered, .. } = &self.application.outputs[output];
        let connector = &mut *self.outputs[self.connector_of[output]];
        match self.seeded.get_mut(&output) {
            // A discovered output is a table, which no time changes.
            Some(seeded) => Ok(Reading {
                rows: seeded.read(connector, source, *is_discovered)?,
                omission: None,
            }),
            None if has_seed => {
                Err(io::Error::other("its reader has timed out, and lost its first rows"))
            }
            None => connector.read_whole(source),
        }
    }

    fn poll(&mut self, outputs: &[usize]) -> Vec<Polled> {
        let source_of = |output: &usize| &self.application.outputs[*output].source;
        let connector = &mut *self.outputs[self.connector_of[outputs[0]]];
        let small = outputs.iter().filter(|output| !self.seeded.contains_key(output));
        let mut of_small = connector.read_each(&Vec::from_iter(small.map(source_of))).into_iter();
        let read = |output: &usize| match self.seeded.get_mut(output) {
            Some(seeded) => seeded.read(connector, source_of(output), true),
            None => of_small.next().expect("each has been read"),
        };
        let readings = Vec::from_iter(outputs.iter().map(read));
        let compare = |(output, read): (&usize, io::Result<Vec<Row>>)| {
            let read = read.and_then(|rows| ROWS.check(rows.len()).map(|()| rows));
            Ok(self.new_rows(*output, read.map_err(|error| error.to_string())?))
        };
        outputs.iter().zip(readings).map(compare).collect()
    }

    fn new_rows(&mut self, output: usize, read: Vec<Row>) -> Option<NewRows> {
        // Most polls find nothing new, and this is the cheapest way to see that.
        if read == self.last_read[output] {
            return None;
        }
        let is_discovered = self.application.outputs[output].is_discovered;
        let view = View::of(&self.application.outputs[output]);
        let mut rows: Vec<Row> = read.iter().map(|row| view.project(row)).collect();
        let total = self.seeded.get(&output).and_then(|it| it.polled_rows).unwrap_or(rows.len());
        self.last_read[output] = read;
        // A heartbeat in a discovered table is no change, or the run would never get quiet.
        let compared = |row: &Row| if is_discovered { without_times(row) } else { row.clone() };
        let present = counted(rows.iter().map(compared));
        if present == self.polled[output] {
            return None;
        }
        let mut earlier = std::mem::replace(&mut self.polled[output], present);
        rows.retain(|row| match earlier.get_mut(&compared(row)) {
            Some(count @ 1..) => {
                *count -= 1;
                false
            }
            _ => true,
        });
        Some(NewRows { rows, total })
    }

    fn holdings(&mut self) -> io::Result<Holdings> {
        let outputs = &self.application.outputs;
        let mut all = Holdings::default();
        for (node, connector) in &mut self.servers {
            let read_here = outputs.iter().filter(|output| output.nodes.contains(node));
            let sources: Vec<&Source> = read_here.map(|output| &output.source).collect();
            let held = connector.holdings(&sources).map_err(|error| at(node, &error))?;
            all.merge(located(held, node));
        }
        for first in BTreeSet::from_iter(&self.connector_of) {
            let (output, connector) = (&outputs[*first], &mut self.outputs[*first]);
            if let Source::Sqlite { file, .. } = &output.source {
                let held =
                    connector.holdings(&[&output.source]).map_err(|error| at(file, &error))?;
                all.merge(located(held, file));
            }
        }
        Ok(all)
    }

    fn skip_sequences(&mut self) -> io::Result<()> {
        let mut skips = Skips::default();
        for (node, connector) in &mut self.servers {
            connector.skip_sequences(&mut skips).map_err(|error| at(node, &error))?;
        }
        Ok(())
    }
}

fn without_times(row: &Row) -> Row {
    let mut row = row.clone();
    for cell in row.values_mut() {
        let Masked { text, values, .. } = Mask::Ids.apply(cell);
        *cell = text + &values.concat();
    }
    row
}

/// The server that an input or an output is at, if it is at one.
fn server_of<'a>(spec: &'a ClusterSpec, nodes: &[String]) -> Option<&'a Server> {
    spec.any_server_at(nodes.first()?)
}

fn at(place: &str, error: &io::Error) -> io::Error {
    io::Error::other(format!("{place}: {error}"))
}

/// Adds to each phrase where its items are.
fn located(holdings: Holdings, place: &str) -> Holdings {
    let add_place = |counts: BTreeMap<String, u64>| {
        counts.into_iter().map(|(what, count)| (format!("{what} at {place}"), count)).collect()
    };
    Holdings {
        backlog: add_place(holdings.backlog),
        contents: add_place(holdings.contents),
        data: add_place(holdings.data),
    }
}
