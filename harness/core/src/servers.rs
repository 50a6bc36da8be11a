//! A server that a scenario has asked for by name. Its recipe has become an ordinary
//! [`Role`](crate::cluster::Role), and this is what aftermath needs in order to talk to it.

use aftermath_units::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The `setup` of a server's role, which applies its schema and creates its topics.
pub const SETUP_SCRIPT: &str = r#""$AFTERMATH" server-setup"#;

/// The protocols in which aftermath can send inputs and read outputs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Protocol {
    Postgres,
    Mysql,
    Redis,
    Kafka,
    Amqp,
    Nats,
    // The built-in stand-in for a third party's HTTP API.
    StandIn,
    // The built-in stand-in for a mail server.
    Smtp,
}

impl Protocol {
    /// Whether the server is aftermath's own stand-in for a third party.
    pub fn is_stand_in(self) -> bool {
        matches!(self, Protocol::StandIn | Protocol::Smtp)
    }
}

/// One entry of `[servers]`, together with what its recipe says about connections.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Server {
    /// `None` for a server that is only started, and neither gets inputs nor has outputs.
    pub protocol: Option<Protocol>,
    pub port: u16,
    pub user: String,
    pub password: String,
    /// The SQL database, or the virtual host of AMQP.
    pub database: String,
    /// SQL statements, or Redis commands with one on each line. They run before the application.
    pub schema: Option<String>,
    /// The topics of Kafka with their numbers of partitions, the queues of RabbitMQ, or the streams
    /// of NATS.
    pub topics: BTreeMap<String, u32>,
    /// An SQL query or a Redis command that counts the application's pending work. It
    /// replaces what aftermath would otherwise look for in this server.
    pub pending: Option<String>,
    /// Patterns with `*` for the names of keys, tables, queues or groups that hold no work.
    pub not_pending: Vec<String>,
    /// Whether it runs from an image, and so with the user's settings in place of a recipe's.
    pub is_from_image: bool,
    pub stand_in: StandIn,
}

/// How the stand-in for a third party answers. One for mail has only `hosts`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct StandIn {
    /// The third party's real names, such as `api.stripe.com`.
    pub hosts: Vec<String>,
    /// A call that repeats the value of this header gets the first call's reply, and has no effect.
    pub idempotency_header: Option<String>,
    /// Whether that also goes for a call that differs from the first, or comes before the first has
    /// its reply. Otherwise such a call is refused.
    pub is_lenient: bool,
    pub status: u16,
    /// The body of each reply.
    pub reply: String,
    /// The calls that get another status or body.
    pub routes: Vec<Route>,
    /// The time between the effect of a call and its reply.
    pub delay_ns: Nanos,
}

/// The reply of a stand-in to some calls.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Route {
    /// A method and a path with `*`, such as "GET /v1/charges/*".
    pub pattern: String,
    pub status: u16,
    pub reply: String,
}

/// What the servers hold at one time, by phrases such as "unacknowledged entries of the group
/// `workers` of `orders`". Nothing has the count 0.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Holdings {
    /// What is certainly work: the messages that a consumer has not received or not acknowledged.
    pub backlog: BTreeMap<String, u64>,
    /// What may be work, because job libraries keep their queues in such places: the items of a
    /// Redis list, or the rows with a certain status in a table that looks like a queue.
    pub contents: BTreeMap<String, u64>,
    /// The same counts for all other tables. An order that is still new may be waiting for a retry,
    /// and may as well have lost its message. So these prolong a run, and never decide its verdict.
    pub data: BTreeMap<String, u64>,
}

impl Holdings {
    /// Adds the holdings of another server or run. Of two counts of one thing, the larger stays.
    pub fn merge(&mut self, other: Holdings) {
        keep_largest(&mut self.backlog, other.backlog);
        keep_largest(&mut self.contents, other.contents);
        keep_largest(&mut self.data, other.data);
    }

    /// Whether the servers hold work, or data of a kind that a run without faults does not leave.
    pub fn is_unusual(&self, normal: &Holdings) -> bool {
        !self.beyond(normal).is_empty()
            || self.data.keys().any(|what| !normal.data.contains_key(what))
    }

    /// The work that is left, given what the servers hold after a run without faults. Contents count
    /// only if that run leaves nothing of their kind, since logs and results grow with each retry.
    pub fn beyond(&self, normal: &Holdings) -> BTreeMap<String, u64> {
        let mut work = BTreeMap::new();
        for (what, count) in &self.backlog {
            let normal_count = normal.backlog.get(what).copied().unwrap_or(0);
            if *count > normal_count {
                work.insert(what.clone(), count - normal_count);
            }
        }
        for (what, count) in &self.contents {
            if !normal.contents.contains_key(what) {
                work.insert(what.clone(), *count);
            }
        }
        work
    }
}

fn keep_largest(counts: &mut BTreeMap<String, u64>, others: BTreeMap<String, u64>) {
    for (what, count) in others {
        let known = counts.entry(what).or_default();
        *known = count.max(*known);
    }
}
