//! What all connectors have in common.

use crate::cookies::{Cookie, add_cookies};
use aftermath_core::application::{Destination, Message, Reading, Row, Source, Store, Table};
use aftermath_core::servers::Holdings;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, io};

/// The surroundings of a connector.
#[derive(Clone, Debug)]
pub struct Context {
    /// The folder that has the folder of each node, under the name of that node.
    pub nodes_folder: PathBuf,
    /// The folder that scripts know as `$RUN`.
    pub shared_folder: PathBuf,
    /// The other places in which the nodes write files.
    pub mounts: Vec<Mount>,
    /// The longest wait for a connection, a reply or a command.
    pub timeout: Duration,
}

/// A folder with the files that a node has written below an absolute path.
#[derive(Clone, Debug)]
pub struct Mount {
    pub node: String,
    /// That path, with a slash at its end. It may start with `$HERE` or `$HOME`.
    pub target: String,
    pub folder: PathBuf,
    /// Set for a folder of the machine, which all nodes share. `node` is then empty.
    pub cover: Option<Cover>,
}

/// What tells the files of a run from the other files in a folder of the machine.
#[derive(Clone, Debug)]
pub struct Cover {
    /// A folder with only what the run has changed. A device stands for a removed file.
    pub changes: PathBuf,
    /// The folders in which some nodes have files of their own instead of the machine's.
    pub hidden: Vec<PathBuf>,
}

/// Why a message was not acknowledged. Each text says what the other side did.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SendError {
    /// It certainly had no effect, and a later attempt may succeed: the connection was refused.
    NotDelivered(String),
    /// The other side refused the message itself, and would do so again: an HTTP status of 400.
    Rejected(String),
    /// The other side refused the message in its present state, which may pass: an HTTP status of 409.
    Conflict(String),
    /// It may have taken effect: a timeout, a broken connection, or an HTTP status of 500.
    Unknown(String),
}

impl fmt::Display for SendError {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let (Self::NotDelivered(text)
        | Self::Rejected(text)
        | Self::Conflict(text)
        | Self::Unknown(text)) = self;
        formatter.write_str(text)
    }
}

impl From<SendError> for io::Error {
    fn from(error: SendError) -> io::Error {
        io::Error::other(error.to_string())
    }
}

/// What later requests can use of a response. The default stands for a request that got no response.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Reply {
    pub status: u16,
    /// The header `Location`, without its scheme and host. An application often names its public ones.
    pub location: Option<String>,
    pub fields: BTreeMap<String, Value>,
    /// The cookies that it sets. One that it removes is empty.
    pub cookies: Vec<Cookie>,
    /// The response as it is compared with that of another run.
    pub row: Row,
    /// Whether its body has neither a length nor chunks, so that a cut would look like its end.
    pub is_unframed: bool,
}

impl Reply {
    /// The value of a cookie as a placeholder gives it.
    pub fn decoded(cookie: &str) -> String {
        percent_encoding::percent_decode_str(cookie).decode_utf8_lossy().into()
    }

    /// Adds a later reply, whose fields and cookies replace the earlier ones.
    pub fn add(&mut self, later: Reply) {
        self.fields.extend(later.fields);
        add_cookies(&mut self.cookies, later.cookies);
    }
}

/// The error of a connector that is given another kind of input than its own.
pub fn cannot_take(destination: &Destination) -> SendError {
    SendError::Rejected(format!("this server cannot take {destination:?}"))
}

/// The error of a connector that is given another kind of output than its own.
pub fn cannot_show(source: &Source) -> io::Error {
    io::Error::other(format!("this server cannot show {source:?}"))
}

/// The holdings of a server whose `pending` query or command has returned a count.
pub fn pending_work(pending: &str, count: u64) -> Holdings {
    let mut holdings = Holdings::default();
    if count > 0 {
        let words: Vec<&str> = pending.split_whitespace().collect();
        holdings.backlog.insert(format!("items counted by `{}`", words.join(" ")), count);
    }
    holdings
}

/// A client of one server, or of one kind of input or output that needs none.
///
/// A connector connects when it is first used, and again after an error. It never repeats a request
/// by itself, and no call blocks for much longer than the timeout that it was made with.
pub trait Connector {
    /// Succeeds if the server is ready for requests, or if the port of an HTTP input is open.
    fn ping(&mut self) -> io::Result<()> {
        Ok(())
    }

    /// Applies the schema of the server, and creates its topics.
    fn set_up(&mut self) -> io::Result<()> {
        Ok(())
    }

    /// Sends a message once, and waits for its acknowledgement.
    fn send(&mut self, destination: &Destination, _message: &Message) -> Result<(), SendError> {
        Err(cannot_take(destination))
    }

    /// As `send`, with the reply if it is a request.
    fn send_for_reply(
        &mut self,
        destination: &Destination,
        message: &Message,
    ) -> (Result<(), SendError>, Reply) {
        (self.send(destination, message), Reply::default())
    }

    /// Returns all rows that an output has now, in their order, and changes nothing that the
    /// application could miss.
    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        Err(cannot_show(source))
    }

    /// As `read`, for a query, whose records have not become rows yet.
    fn read_table(&mut self, source: &Source) -> io::Result<Table> {
        Err(cannot_show(source))
    }

    /// A text that stays the same for as long as no table changes in the database of a query; `None`
    /// if the database cannot tell.
    fn version(&mut self, _source: &Source) -> io::Result<Option<String>> {
        Ok(None)
    }

    /// As `read`, for several outputs of one database.
    fn read_each(&mut self, sources: &[&Source]) -> Vec<io::Result<Vec<Row>>> {
        sources.iter().map(|source| self.read(source)).collect()
    }

    /// As `read`, with what is too restless for polls: the fields beside the list of a response,
    /// which may have the time of that response.
    fn read_whole(&mut self, source: &Source) -> io::Result<Reading> {
        Ok(Reading { rows: self.read(source)?, omission: None })
    }

    /// Sets the headers with which an `http` output is read. Those that are `borrowed` are sent only
    /// once the application has refused a request without them.
    fn set_headers(&mut self, _headers: BTreeMap<String, String>, _are_borrowed: bool) {}

    /// Asks what the server holds. `outputs` are those that are read at it, and they are no work.
    fn holdings(&mut self, _outputs: &[&Source]) -> io::Result<Holdings> {
        Ok(Holdings::default())
    }

    /// The names through which a query may change something.
    fn names_with_effects(&mut self) -> io::Result<Vec<String>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Lists the places in which the server has data.
    fn stores(&mut self) -> io::Result<Vec<Store>> {
        Ok(Vec::new())
    }

    /// Moves each sequence ahead by the next of these numbers of steps, so that the columns which come
    /// from it differ from those of another run, and from those of every other sequence.
    fn skip_sequences(&mut self, _skips: &mut Skips) -> io::Result<()> {
        Ok(())
    }
}

/// The steps that one sequence after the other skips: 1,000, 2,000 and so on.
#[derive(Default)]
pub struct Skips(u64);

impl Skips {
    const STEP: u64 = 1_000;

    pub fn next_steps(&mut self) -> u64 {
        self.0 += Skips::STEP;
        self.0
    }
}
