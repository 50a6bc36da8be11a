//! The tables `[servers]`, `[inputs]`, `[outputs]` and `[discovered]`. They work like those of
//! [`super::sections`].

use crate::values::{Positive, Span};
use crate::workload_sections::Vars;
use aftermath_core::application::{Compare, MESSAGES_MAX};
use aftermath_core::claims::Claims;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use smart_default::SmartDefault;
use std::borrow::Cow;

/// The keys of `[inputs.NAME]`, of which exactly one says where the messages go.
pub const DESTINATIONS: &[&str] =
    &["http", "topic", "stream", "list", "queue", "sql", "command", "flow", "append"];

/// The keys of `[outputs.NAME]`, of which exactly one says where the rows are read.
pub const SOURCES: &[&str] = &[
    "sql", "topic", "stream", "list", "keys", "queue", "files", "command", "http", "calls", "mails",
];

/// The name of a recipe, or a table that has one.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum ServerEntry {
    Recipe(String),
    Table(Box<ServerTable>),
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ServerTable {
    /// A built-in recipe, see `aftermath list servers`, or the path of your own, which ends in
    /// `.toml`.
    #[serde(rename = "use")]
    #[schemars(required, example = &"postgres")]
    pub recipe: Option<String>,
    /// The container image that runs instead of the machine's package. aftermath logs in with the
    /// user and the password that its `vars` or its `start` give it.
    #[schemars(example = &"postgres:18")]
    pub image: Option<String>,
    /// Replaces the command of the `image`.
    pub start: Option<String>,
    /// Replaces the entrypoint of the `image`, and with it the image's command.
    pub entrypoint: Option<String>,
    /// Replaces the working directory of the `image`.
    pub workdir: Option<String>,
    /// Further volumes of the `image`, as in `[[nodes]]`.
    pub volumes: Vec<String>,
    /// Folders of the `image` that are in memory, and empty at each start.
    pub tmpfs: Vec<String>,
    /// Replaces the stop signal of the `image`.
    #[schemars(example = &"SIGQUIT")]
    pub stop_signal: Option<String>,
    /// The time between the stop signal of the `image` and SIGKILL, when a sweep stops a node. The
    /// default is 10s.
    pub grace: Option<Span>,
    /// Whether another process is process 1 of the `image`, as with `docker run --init`.
    pub init: bool,
    /// Keys of a Compose file that have no effect on the `image`. Each verdict names them.
    pub ignored: Vec<String>,
    /// Environment variables for the `image`.
    pub vars: Vars,
    /// Replaces the user of the `image`.
    #[schemars(range(min = 0, max = 65_534))]
    pub uid: Option<u32>,
    /// SQL statements, or Redis commands with one on each line. They run before the application
    /// starts.
    pub schema: Option<String>,
    /// A file that has the schema.
    pub schema_file: Option<String>,
    /// The topics to create in Kafka.
    #[schemars(extend("uniqueItems" = true))]
    pub topics: Vec<String>,
    /// The number of partitions of each of the `topics`.
    #[default = 1]
    #[schemars(range(min = 1, max = 1_000))]
    pub partitions: u32,
    /// The queues to create in RabbitMQ.
    #[schemars(extend("uniqueItems" = true))]
    pub queues: Vec<String>,
    /// The streams to create in NATS.
    #[schemars(extend("uniqueItems" = true))]
    pub streams: Vec<String>,
    /// The server's own settings. They replace those of the recipe that have the same name.
    pub settings: Fields,
    /// An SQL query or a Redis command that counts the application's pending work.
    pub pending: Option<String>,
    /// The keys, tables, queues or groups whose contents do not count as pending work. `*` matches
    /// any text.
    pub not_pending: Vec<String>,
    /// The timeout for becoming ready, and for applying the schema. Default: that of the recipe, or
    /// 60 s.
    pub ready_within: Option<Positive>,
    /// Further host names. For a stand-in they are the real names of the third party, such as
    /// "api.stripe.com". `http` then also answers over HTTPS, which needs the feature `https`.
    #[schemars(extend("uniqueItems" = true))]
    pub hosts: Vec<String>,
    /// For the stand-in `http`: a call that repeats the value of this header gets the first call's
    /// reply, and has no effect. Default: `Idempotency-Key` for the host api.stripe.com, and
    /// otherwise none.
    pub idempotency_header: Option<String>,
    /// For the stand-in `http`: whether a known idempotency key always gets the first reply.
    /// Otherwise it gets 422 with another request, and 409 while the first call is in flight.
    pub lenient: bool,
    /// For the stand-in `http`: the status of each reply.
    #[default = 200]
    #[schemars(range(min = 200, max = 599))]
    pub status: u16,
    /// For the stand-in `http`: the body of each reply, in which `{call}` is the number of the call.
    /// Default: a JSON object with that number as its `id`, and the `status` "ok".
    pub reply: Option<Body>,
    /// For the stand-in `http`: a table with another `status` or `reply` for each pattern of calls,
    /// such as "GET /v1/charges/*". The longest pattern that matches counts.
    pub routes: Fields,
    /// For the stand-in `http`: the time between the effect of a call and its reply.
    #[default(Span::ms(0))]
    pub delay: Span,
}

#[derive(Clone, Debug, SmartDefault, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct InputTable {
    /// Sends each row as a request to a role or a node: "POST http://api:8000/orders/{n}".
    pub http: Option<String>,
    /// Sends each row as several requests, each a text like that of `http` or a table. After the
    /// first, a path is enough. They keep cookies, and can use `{reply.id}` from the previous reply,
    /// `{reply1.id}` from the first, and `{cookie.NAME}`.
    pub flow: Vec<RequestEntry>,
    /// Requests like those of a `flow`, which are made before the inputs and once for each user. The
    /// requests of `http` or `flow` get their cookies, and can use their fields as `{login.token}`.
    pub login: Vec<RequestEntry>,
    /// Sends each row to this topic of Kafka.
    pub topic: Option<String>,
    /// Sends each row to this stream of Redis, or to this subject of NATS.
    pub stream: Option<String>,
    /// Pushes each row to the right end of this list of Redis.
    pub list: Option<String>,
    /// Sends each row to this queue of RabbitMQ.
    pub queue: Option<String>,
    /// Runs this statement for each row. A placeholder such as `{n}` becomes an SQL literal.
    pub sql: Option<String>,
    /// Runs this script for each row, with the body on stdin and each column in a variable such as
    /// `INPUT_N`.
    pub command: Option<String>,
    /// Appends each row as a line to this file, whose path starts with `$RUN/`.
    pub append: Option<String>,
    /// The server that takes the input. Default: the only one that fits.
    pub on: Option<String>,
    /// A file of CSV or JSON Lines that has the rows. Default: the rows are generated.
    pub file: Option<String>,
    /// The number of rows. Default: 10, or all rows of the `file`.
    #[schemars(range(min = 1, max = MESSAGES_MAX))]
    pub count: Option<usize>,
    /// The columns of generated rows, each with a list of values that the rows take in turn.
    pub values: Fields,
    /// The body of each message: a text, or a table that is sent as JSON. Default: the row as a JSON
    /// object.
    pub body: Option<Body>,
    /// The fields of a form, which a request has instead of a `body`. It is URL-encoded, unless the
    /// header `Content-Type` is "multipart/form-data".
    pub form: Option<Fields>,
    /// The key of each Kafka record, such as "{customer}". Default: none.
    pub key: Option<String>,
    /// The headers of each request or record. A request has `Idempotency-Key` and `Content-Type` by
    /// default, and an empty value removes a header.
    pub headers: Fields,
    /// The time between two messages.
    #[default(Span::ms(100))]
    pub every: Span,
    /// The time of the first message.
    #[default(Span::ms(0))]
    pub start: Span,
    /// Whether a message is retried if its outcome is unknown, as after a timeout.
    #[default = true]
    pub resend: bool,
    /// The fields of its replies that are not compared, or ["*"] for all.
    #[schemars(extend("uniqueItems" = true))]
    pub ignore_reply: Vec<String>,
    /// Whether the application may refuse all these messages without faults, as it should if they lack
    /// a permission. Otherwise that makes runs inconclusive. Another input must be accepted, and the
    /// last message of all must still change an output. In a flow, it is about the last request.
    pub may_be_refused: bool,
}

/// A method and a URL, or a table that has them.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum RequestEntry {
    Url(String),
    Table(Box<RequestTable>),
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RequestTable {
    /// The method and the URL. A mere path is at the host of the request before it.
    #[schemars(required, example = &"POST http://api:8000/carts")]
    pub http: Option<String>,
    /// A text, or a table that is sent as JSON. Default: the row as a JSON object, and nothing in a
    /// login.
    pub body: Option<Body>,
    /// The fields of a form, instead of a `body`.
    pub form: Option<Fields>,
    /// Its headers. Those of a flow also have the `headers` of their input.
    pub headers: Fields,
    /// Not for a login. Whether this request may always be redirected without effect, or get `errors`
    /// beside some `data`. The last request of a flow may then be refused in any way. A cookie is no
    /// effect, and neither is an edit that stores none of its texts and is later overwritten.
    pub may_be_refused: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct OutputTable {
    /// Reads the rows of this query.
    pub sql: Option<String>,
    /// The SQLite file that `sql` queries instead of a server, relative to the folder of a node or
    /// starting with `$RUN/`, `$HERE/` or `$HOME/`.
    pub sqlite: Option<String>,
    /// Reads this topic of Kafka.
    pub topic: Option<String>,
    /// Reads this stream of Redis or NATS.
    pub stream: Option<String>,
    /// Reads this list of Redis.
    pub list: Option<String>,
    /// Reads the keys of Redis that match this pattern, such as "balance:*". A string is one row, and
    /// so is each field of a hash and each member of a set or a list. The columns are `key`,
    /// `field`, `value`, `score` and `expires`; the field `id` of a JSON value is `value.id`. For
    /// another database, begin with a line such as `SELECT 1`.
    pub keys: Option<String>,
    /// Reads this queue of RabbitMQ.
    pub queue: Option<String>,
    /// Reads the files that match this pattern, relative to the folder of a node or starting with
    /// `$RUN/`, `$HERE/` or `$HOME/`: "out/*.jsonl".
    pub files: Option<String>,
    /// Reads the rows that this script prints.
    pub command: Option<String>,
    /// Reads the rows that a GET of this URL returns: "http://api:8000/orders".
    pub http: Option<String>,
    /// The headers of that GET, which may have placeholders such as {login.token}. Default: after a
    /// 401, a 403 or a redirect, the headers and the login of the first request to that host.
    pub headers: Fields,
    /// Reads the calls that had an effect at a stand-in and match this pattern: "POST /charges".
    pub calls: Option<String>,
    /// Reads the mails that the stand-in `smtp` has accepted for the recipients that match this
    /// pattern: "*". Each recipient is a row, with columns such as `to`, `from`, `subject` and `body`.
    pub mails: Option<String>,
    /// The server to read, or for `files` and `sqlite` the role or node. Default: the only server
    /// that fits, or all nodes of the application.
    pub on: Option<String>,
    /// The columns that identify a row.
    #[schemars(extend("uniqueItems" = true))]
    pub key: Vec<String>,
    /// How rows are matched with those of the reference run: by their key, by the last row of each
    /// key, or as whole rows. Default: "key" if there is a `key`, and otherwise "multiset".
    pub compare: Option<Compare>,
    /// The columns that are not compared.
    #[schemars(extend("uniqueItems" = true))]
    pub ignore: Vec<String>,
    /// The right rows, each as a table of columns. Runs without faults must have them too. `[]` is
    /// for a query that looks for mistakes, and must return nothing. Default: those of the reference
    /// run.
    pub rows: Option<Vec<Fields>>,
    /// The guarantee that the application claims for this output.
    pub guarantee: Claims,
    /// Whether the guarantee also covers the inputs that had to be sent again.
    pub end_to_end: bool,
    /// Whether the order of the rows, and values that depend on the order of the inputs, must also
    /// match the reference run.
    pub ordered: bool,
    /// Whether an input with an unknown outcome may take effect here and not in the other outputs, as
    /// in a log of attempts. Its generated values need not match theirs either.
    pub independent: bool,
    /// Whether this output lists the work that the program has given up, as a dead-letter queue or a
    /// query for failed jobs does. The rows of those inputs may then be missing from the other outputs.
    /// Such an output does not turn the discovery off.
    pub given_up: bool,
    /// The tables of the `sqlite` file whose rows do not count as pending work. `*` matches any
    /// text.
    pub not_pending: Vec<String>,
    /// The time between two reads. Default: 50 ms, or 500 ms for a `command`, and at least 0.5 ms for
    /// each row.
    pub every: Option<Positive>,
}

/// `false`, which leaves a place out, or a table that adjusts its output.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum DiscoveredEntry {
    IsWatched(bool),
    Table(DiscoveredTable),
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct DiscoveredTable {
    /// The columns that identify a row.
    #[schemars(extend("uniqueItems" = true))]
    pub key: Vec<String>,
    /// The columns that are not compared.
    #[schemars(extend("uniqueItems" = true))]
    pub ignore: Vec<String>,
    /// The guarantee that the application claims for this output. Default: a lost row breaks a run,
    /// and a repeated one makes it inconclusive.
    pub guarantee: Option<Claims>,
    /// Whether the guarantee also covers the inputs that had to be sent again.
    pub end_to_end: bool,
    /// Whether values that depend on the order of the inputs must also match the reference run.
    pub ordered: bool,
    /// Whether an input with an unknown outcome may take effect here and not in the other outputs.
    pub independent: bool,
}

/// A text, or a table that is sent as JSON.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub enum Body {
    Text(String),
    Json(Fields),
}

/// A table with any keys and values. Its reader checks it, because the schema knows no floats.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Fields(pub Map<String, Value>);

impl JsonSchema for Fields {
    fn schema_name() -> Cow<'static, str> {
        "Fields".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "object", "additionalProperties": { "title": "a value" } })
    }
}
