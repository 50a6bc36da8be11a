//! An application: a cluster with inputs and outputs instead of a client and a workload. aftermath
//! itself sends the inputs and reads the outputs, and runs without faults say which rows are right.
//!
//! | module | contents |
//! |---|---|
//! | this file | the inputs and outputs as a scenario describes them |
//! | `flows` | inputs that depend on a login and on earlier replies |
//! | `cells` | how a record becomes the cells of a row |
//! | `rows` | the rows of an output, and the part of them that is compared |
//! | `masks` | the generated parts of a cell |
//! | `lists` | the elements of a list as rows |
//! | `entries` | the entries of an object with generated keys as rows |
//! | `table` | the result of a query, and the seeded rows in it that need no comparing |
//! | `stores` | the places that have data, whether or not an output reads them |
//! | `run` | the plan of one run, and what it observed |

pub mod cells;
mod entries;
mod flows;
pub mod lists;
pub mod masks;
mod rows;
mod run;
mod stores;
mod table;

pub use cells::Row;
pub use flows::{Blank, FlowPart, Login, is_login_page, page};
pub use rows::{Generated, Rewritten, View, counted, sum};
pub use run::{
    ApplicationPlan, Change, Discovered, Goal, Observation, OutputLog, Overlapped, PlannedSend,
    Reading, RefusedKey, Sent,
};
pub use stores::{Inventory, Store};
pub use table::{Record, Seed, Table};

use crate::claims::Claims;
use crate::servers::Server;
use aftermath_units::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The most inputs of an application. Each poll reads a whole output, so more would be slow.
pub const MESSAGES_MAX: usize = 10_000;

/// The script of each client of an application. The first client sends the inputs, and each other
/// one reads an output.
pub const CLIENT_SCRIPT: &str = r#"exec "$AFTERMATH" application-client"#;

/// The tables `[inputs]` and `[outputs]`, with their defaults filled in.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Application {
    pub inputs: Vec<Input>,
    /// The messages of all inputs, in the order in which they are due. Only a
    /// [scheduler](Application::is_scheduler) has none.
    pub messages: Vec<Message>,
    pub logins: Vec<Login>,
    /// There are none if they are to be discovered.
    pub outputs: Vec<Output>,
    /// The outputs of given-up work, if there are no others. They join those that are discovered.
    pub beside_discovered: Vec<Output>,
    /// The entries of `[discovered]`, by the names of their places. `None` drops a place.
    pub adjustments: BTreeMap<String, Option<Adjustment>>,
    /// The [servers that a discovery has recognised](Discovered::servers).
    pub servers: BTreeMap<String, Server>,
}

/// What a scenario says about one discovered output.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Adjustment {
    pub key: Vec<String>,
    pub ignore: Vec<String>,
    /// With a guarantee, the output is judged like a written one.
    pub claims: Option<Claims>,
    pub is_end_to_end: bool,
    pub is_ordered: bool,
    pub is_independent: bool,
}

impl Application {
    /// Whether it has no inputs, so that the rows of its outputs are the ticks of periodic jobs.
    pub fn is_scheduler(&self) -> bool {
        self.messages.is_empty()
    }

    /// Whether `[discovered]` drops a place: by its name, or else by a pattern.
    pub fn drops(&self, place: &str) -> bool {
        let is_dropped_by = |(name, entry): (&String, &Option<Adjustment>)| {
            entry.is_none() && crate::pattern::matches(name, place)
        };
        match self.adjustments.get(place) {
            Some(entry) => entry.is_none(),
            None => self.adjustments.iter().any(is_dropped_by),
        }
    }

    /// About the time between two reads of the output that is read most often.
    pub fn shortest_poll_ns(&self) -> Nanos {
        let periods = self.outputs.iter().map(|output| output.period_with(self.messages.len()));
        periods.min().unwrap_or(Output::PERIOD_NS)
    }

    /// When the last message before the probe is due.
    pub fn last_input_ns(&self) -> Nanos {
        self.load().last().map_or(0, |message| message.due_ns)
    }

    /// The number of its clients.
    pub fn clients(&self) -> u32 {
        1 + self.outputs.len() as u32
    }

    /// The scripts of the inputs and outputs that are commands.
    pub fn scripts(&self) -> Vec<&String> {
        let mut scripts = Vec::new();
        for input in &self.inputs {
            if let Destination::Command(script) = &input.destination {
                scripts.push(script);
            }
        }
        for output in &self.outputs {
            if let Source::Command(script) = &output.source {
                scripts.push(script);
            }
        }
        scripts
    }
}

/// One table of `[inputs]`, or one request of its flow or its login.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Input {
    pub name: String,
    /// The nodes that take it. After an error, the next one is tried. A command has none.
    pub nodes: Vec<String>,
    pub destination: Destination,
    /// Whether a message is sent again until it is acknowledged or rejected.
    pub resends: bool,
    /// The fields of its replies that are not compared. `*` stands for all.
    pub ignored_in_reply: Vec<String>,
    /// Whether a run can hold although all its messages are refused without faults.
    pub may_be_refused: bool,
}

/// Where the messages of an input go.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Destination {
    Http {
        method: String,
        /// The host of the URL, with its port if that is written.
        authority: String,
        port: u16,
    },
    Channel(Channel),
    /// The body of each message is a statement.
    Sql,
    /// A script that gets the body on stdin, and succeeds if the message was accepted.
    Command(String),
    /// A file below `$RUN/`, to which each body is appended as a line.
    File(String),
}

/// In the body of a request, each pair of these encloses bytes in Base64, which are sent decoded.
pub const BYTES_MARKER: &str = "~aftermath-bytes~";

/// A place in a broker that takes and holds records.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Channel {
    /// A topic of Kafka.
    Topic(String),
    /// A stream of Redis. In NATS, an input names a subject and an output names a stream.
    Stream(String),
    /// A list of Redis, to whose right end inputs are pushed.
    List(String),
    /// A queue of RabbitMQ.
    Queue(String),
}

/// One request or record of an input, with its placeholders filled in.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Message {
    /// The index of its input.
    pub input: usize,
    /// It is unique in the application, and stays the same when the message is sent again.
    pub id: String,
    /// When it is sent, from the start of the load.
    pub due_ns: Nanos,
    /// The path and the query of an HTTP request.
    pub path: String,
    /// The key of a Kafka record.
    pub key: Option<String>,
    /// The headers of a request or a record. A command gets them as environment variables.
    pub headers: BTreeMap<String, String>,
    pub body: String,
    /// It is set for a request that has a login, or is part of a flow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow: Option<FlowPart>,
}

/// One table of `[outputs]`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Output {
    pub name: String,
    /// The nodes at which it is read: one server, or the nodes in whose folders files are looked for.
    /// A command has none.
    pub nodes: Vec<String>,
    pub source: Source,
    /// How an `http` output is read, if that needs more than its URL.
    pub access: Option<Access>,
    /// The columns that identify a row; none for a multiset.
    pub key: Vec<String>,
    pub compare: Compare,
    /// The columns that the scenario leaves out of the comparison.
    pub ignore: Vec<String>,
    /// The right rows, if the scenario states them. Only the columns that they name are checked.
    pub rows: Option<Vec<Row>>,
    pub claims: Claims,
    /// Whether the guarantee also covers the inputs that a client had to send again.
    pub is_end_to_end: bool,
    /// Whether the order of the rows, and values that depend on the order of the inputs, must also
    /// match the reference run.
    pub is_ordered: bool,
    /// Whether a doubtful input may have taken effect more or less often here than in other outputs.
    pub is_independent: bool,
    /// Whether its rows are the work that the program has given up. A run without faults has none.
    pub lists_given_up: bool,
    /// Whether the scenario does not have it.
    pub is_discovered: bool,
    /// Whether it is discovered, and no entry of `[discovered]` gives its guarantee.
    pub lacks_guarantee: bool,
    /// Patterns with `*` for the tables of an SQLite file that hold no work.
    pub not_pending: Vec<String>,
    /// The time between two reads while the output changes.
    pub period_ns: Nanos,
    /// Whether that time is a default, which grows with the output.
    pub has_default_period: bool,
}

impl Output {
    /// The time between two reads of an output, unless it says otherwise, ns.
    pub const PERIOD_NS: Nanos = 50_000_000;

    /// Each read takes all rows, so its default period is at least this long for each, ns. The
    /// cost of a run would otherwise grow with the square of its inputs.
    const PERIOD_PER_ROW_NS: Nanos = 500_000;

    /// An output with all defaults.
    pub fn new(name: &str, nodes: &[String], source: Source) -> Output {
        Output {
            name: name.to_string(),
            nodes: nodes.to_vec(),
            source,
            access: None,
            key: Vec::new(),
            compare: Compare::Multiset,
            ignore: Vec::new(),
            rows: None,
            claims: Claims::ExactlyOnce,
            is_end_to_end: false,
            is_ordered: false,
            is_independent: false,
            lists_given_up: false,
            is_discovered: false,
            lacks_guarantee: false,
            not_pending: Vec::new(),
            period_ns: Output::PERIOD_NS,
            has_default_period: true,
        }
    }

    /// The time between two reads while it changes and has so many rows.
    pub fn period_with(&self, rows: usize) -> Nanos {
        let per_row_ns = if self.has_default_period { Output::PERIOD_PER_ROW_NS } else { 0 };
        self.period_ns.max(per_row_ns * rows as u64)
    }

    /// Whether the rows of a [seed](Seed) can be hidden without changing what is compared.
    pub fn may_hide_seed(&self) -> bool {
        matches!(self.source, Source::Sql(_) | Source::Sqlite { .. })
            && self.rows.is_none()
            && !self.is_ordered
            && self.compare != Compare::Last
    }

    /// Whether it looks for rows that no run may have.
    pub fn must_be_empty(&self) -> bool {
        self.rows.as_ref().is_some_and(Vec::is_empty)
    }
}

/// The headers and the session with which an `http` output is read.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Access {
    /// A request that has them, with its login and its blanks.
    pub request: Message,
    /// Whether they are those of an input, and are used only once the application has asked for a
    /// login. What it shows without one may be something else.
    pub is_borrowed: bool,
}

/// Where the rows of an output are read.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Source {
    /// A query to an SQL server.
    Sql(String),
    /// A query to an SQLite file, whose path is written like a pattern of `Files`.
    Sqlite {
        file: String,
        query: String,
    },
    Channel(Channel),
    /// The keys of Redis that match a pattern with `*`.
    Keys(String),
    /// A pattern with `*`. It is relative to the folder of each node, or starts with `$RUN/`.
    Files(String),
    /// A script that prints the rows.
    Command(String),
    /// A `GET` that returns the rows.
    Http {
        authority: String,
        port: u16,
        path: String,
    },
    /// The calls that had an effect at a stand-in, and that match a pattern with `*`, such as
    /// "POST /charges".
    Calls(String),
    /// The mails that a stand-in has accepted, for the recipients that match a pattern with `*`.
    Mails(String),
}

/// How the rows of an output are matched with those of the reference run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Compare {
    // Each key has one row.
    Key,
    // Only the last row of each key counts. Without a key, only the last row of all does.
    Last,
    // Whole rows are counted, in any order.
    Multiset,
}
