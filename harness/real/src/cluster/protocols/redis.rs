//! Redis and Valkey: RESP2, RESP3, inline commands, subscriptions and replication links.

use std::collections::VecDeque;
use std::mem;

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight};
use super::input::{Input, Stop, decimal, lossy};
use super::protocol::{Protocol, enqueue};

/// The first key of every command is among this many of its words.
const MAX_WORDS: usize = 16;
const MAX_WORD_LENGTH: usize = 512;
const MAX_DEPTH: usize = 64;

/// Tells whether a first line is a command that people and health checks send without a library.
pub fn is_inline_command(line: &str) -> bool {
    const COMMANDS: &str = "AUTH BLPOP BRPOP CLIENT CLUSTER CONFIG DBSIZE DECR DEL ECHO EXISTS \
        EXPIRE GET HELLO HGET HGETALL HSET INCR INCRBY INFO KEYS LLEN LPOP LPUSH LRANGE MGET MULTI \
        PING PSYNC PUBLISH REPLCONF ROLE RPOP RPUSH SADD SELECT SET SETNX SMEMBERS SUBSCRIBE SYNC \
        WATCH XACK XADD XREAD XREADGROUP ZADD";
    let word = line.split(' ').next().unwrap_or_default();
    COMMANDS.split(' ').any(|command| command.eq_ignore_ascii_case(word))
}

/// What is kept of a command or a reply.
#[derive(Default)]
struct Value {
    /// The first byte, which tells the type.
    kind: u8,
    /// The value itself if it is a scalar, and otherwise its first elements.
    words: Vec<String>,
    /// Number of scalars among the elements.
    length: usize,
    /// The number of aggregates around the deepest scalar that is not nil.
    depth: Option<usize>,
    has_error: bool,
}

impl Value {
    fn word(&self, index: usize) -> &str {
        self.words.get(index).map_or("", String::as_str)
    }

    fn keyword(&self, index: usize) -> String {
        self.word(index).to_ascii_uppercase()
    }
}

/// An array, map, set, push or attribute whose elements are arriving.
struct Aggregate {
    missing: usize,
    is_attribute: bool,
}

/// Reads values element by element, so that their size does not matter.
#[derive(Default)]
struct Reader {
    value: Value,
    open: Vec<Aggregate>,
    /// The length of the string that comes next, if its header has been read.
    string_length: Option<usize>,
}

impl Reader {
    fn is_between_values(&self) -> bool {
        self.open.is_empty() && self.string_length.is_none()
    }

    /// Reads one line or string, and returns the value that it completes.
    fn read(&mut self, input: &mut Input) -> Result<Option<Value>, Stop> {
        if let Some(length) = self.string_length {
            let string = input.frame(length + 2)?;
            if string.get(length).is_some_and(|&byte| byte != b'\r') {
                return Err(Stop::Unknown);
            }
            self.string_length = None;
            return Ok(self.scalar(&string[..length.min(MAX_WORD_LENGTH)]));
        }
        let line = input.line()?;
        // A primary sends empty lines while it prepares a snapshot.
        let Some(kind) = line.bytes().next() else { return Ok(None) };
        let rest = line.get(1..).ok_or(Stop::Unknown)?;
        if self.open.is_empty() {
            self.value = Value { kind, ..Value::default() };
        }
        self.value.has_error |= matches!(kind, b'-' | b'!');
        match (kind, rest) {
            (b'_', _) | (b'$' | b'*', "-1") | (b'*' | b'%' | b'~', "0") => Ok(self.end_element()),
            (b'+' | b'-' | b':' | b',' | b'#' | b'(', _) => Ok(self.scalar(rest.as_bytes())),
            (b'$' | b'=' | b'!', _) => {
                self.string_length = Some(decimal(rest)?);
                Ok(None)
            }
            (b'|', "0") => Ok(None),
            (b'*' | b'~' | b'>' | b'%' | b'|', _) => {
                let missing = decimal(rest)? * if matches!(kind, b'%' | b'|') { 2 } else { 1 };
                if missing == 0 || self.open.len() == MAX_DEPTH {
                    return Err(Stop::Unknown);
                }
                self.open.push(Aggregate { missing, is_attribute: kind == b'|' });
                Ok(None)
            }
            _ => Err(Stop::Unknown),
        }
    }

    fn scalar(&mut self, bytes: &[u8]) -> Option<Value> {
        let depth = self.open.len();
        self.value.depth = self.value.depth.max(Some(depth));
        if depth <= 1 {
            self.value.length += 1;
            if self.value.words.len() < MAX_WORDS {
                self.value.words.push(lossy(bytes));
            }
        }
        self.end_element()
    }

    fn end_element(&mut self) -> Option<Value> {
        while let Some(mut aggregate) = self.open.pop() {
            aggregate.missing -= 1;
            if aggregate.missing > 0 {
                self.open.push(aggregate);
                return None;
            }
            // An attribute only annotates the element that follows it.
            if aggregate.is_attribute {
                return None;
            }
        }
        Some(mem::take(&mut self.value))
    }
}

struct Request {
    ticket: Ticket,
    command: String,
    /// A subscription gets one confirmation for each of its channels.
    confirmations: usize,
}

/// What the server sends next.
#[derive(Default)]
enum Phase {
    #[default]
    Replies,
    /// The header of the snapshot for a replica.
    Snapshot,
    SnapshotOfLength(usize),
    SnapshotUntil(String),
    /// The commands that a replica must apply.
    Replication,
}

#[derive(Default)]
pub struct Redis {
    commands: Reader,
    replies: Reader,
    waiting: VecDeque<Request>,
    phase: Phase,
    subscribed: bool,
    /// Set by `CLIENT REPLY OFF`.
    replies_off: bool,
    /// Set by `CLIENT REPLY SKIP`.
    skip_reply: bool,
}

impl Protocol for Redis {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let command = if self.commands.is_between_values() && input.peek()? != *b"*" {
            let words: Vec<_> = input.line()?.split_whitespace().map(str::to_owned).collect();
            Value { length: words.len(), words, ..Value::default() }
        } else {
            self.commands.read(input)?.unwrap_or_default()
        };
        if command.words.is_empty() {
            return Ok(());
        }
        let name = name(&command)?;
        let verb = command.keyword(0);
        if verb == "SYNC" {
            self.phase = Phase::Snapshot;
        }
        if !self.gets_reply(&name, &command) {
            exchanges.message(name);
            return Ok(());
        }
        let ticket = exchanges.request(name);
        let confirmations = (command.length - 1).max(1);
        enqueue(&mut self.waiting, Request { ticket, command: verb, confirmations })
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        match &self.phase {
            Phase::Replies => {
                if let Some(value) = self.replies.read(input)? {
                    self.reply_or_push(&value, exchanges)?;
                }
                return Ok(());
            }
            Phase::Replication => {
                if let Some(command) = self.replies.read(input)? {
                    exchanges.message(name(&command)?);
                }
                return Ok(());
            }
            Phase::Snapshot => {
                let line = input.line()?;
                if let Some(marker) = line.strip_prefix("$EOF:").filter(|rest| rest.len() == 40) {
                    self.phase = Phase::SnapshotUntil(marker.to_owned());
                } else if !line.is_empty() {
                    let length = line.strip_prefix('$').ok_or(Stop::Unknown)?;
                    self.phase = Phase::SnapshotOfLength(decimal(length)?);
                }
                return Ok(());
            }
            Phase::SnapshotOfLength(length) => {
                input.frame(*length)?;
            }
            Phase::SnapshotUntil(marker) => input.skip_past(marker.as_bytes())?,
        }
        self.phase = Phase::Replication;
        exchanges.message(Name::new(Weight::Setup, "snapshot"));
        Ok(())
    }
}

impl Redis {
    fn gets_reply(&mut self, name: &Name, command: &Value) -> bool {
        if name.command() == "CLIENT REPLY" {
            let mode = command.keyword(2);
            self.replies_off = mode == "OFF" || (self.replies_off && mode != "ON");
            self.skip_reply = mode == "SKIP";
            return mode == "ON";
        }
        let skipped = mem::take(&mut self.skip_reply);
        !skipped && !self.replies_off && matches!(self.phase, Phase::Replies)
    }

    fn reply_or_push(&mut self, value: &Value, exchanges: &mut Exchanges) -> Result<(), Stop> {
        // In RESP2 a push is an ordinary array, which only the state of the connection tells apart.
        let subscribing =
            self.waiting.front().is_some_and(|next| next.command.ends_with("SUBSCRIBE"));
        if value.kind == b'>' || (value.kind == b'*' && (self.subscribed || subscribing)) {
            match value.word(0) {
                "message" | "smessage" | "pmessage" => {
                    exchanges.message(Name::work("message").on(value.word(1)));
                    return Ok(());
                }
                kind if kind.ends_with("subscribe") => {
                    self.confirm_subscription(value, exchanges);
                    return Ok(());
                }
                kind if value.kind == b'>' => {
                    exchanges.message(Name::new(Weight::Setup, "push").on(kind));
                    return Ok(());
                }
                _ => {}
            }
        }
        let request = self.waiting.pop_front().ok_or(Stop::Unknown)?;
        match (request.command.as_str(), value.word(0).split(' ').next()) {
            ("PSYNC", Some("FULLRESYNC")) => self.phase = Phase::Snapshot,
            ("PSYNC", Some("CONTINUE")) => self.phase = Phase::Replication,
            ("RESET", _) => self.subscribed = false,
            _ => {}
        }
        exchanges.reply(request.ticket, content(&request.command, value));
        Ok(())
    }

    fn confirm_subscription(&mut self, value: &Value, exchanges: &mut Exchanges) {
        // The last element is the number of subscriptions that remain.
        self.subscribed =
            value.kind == b'*' && value.words.last().is_some_and(|count| count != "0");
        if let Some(request) = self.waiting.front_mut()
            && request.command == value.keyword(0)
        {
            request.confirmations -= 1;
            if request.confirmations == 0 {
                exchanges.reply(request.ticket, Content::Data);
                self.waiting.pop_front();
            }
        }
    }
}

fn content(command: &str, reply: &Value) -> Option<Content> {
    // These replies repeat a cursor or the name of a stream even if they bring nothing.
    let depth_of_data = match command {
        "XREAD" | "XREADGROUP" => 3,
        "XAUTOCLAIM" | "SCAN" | "HSCAN" | "SSCAN" | "ZSCAN" => 2,
        _ => 0,
    };
    if reply.has_error {
        Some(Content::Error)
    } else if command == "MULTI" || (reply.kind == b'+' && reply.word(0) == "QUEUED") {
        None
    } else if reply.depth >= Some(depth_of_data) {
        Some(Content::Data)
    } else {
        Some(Content::Empty)
    }
}

fn name(command: &Value) -> Result<Name, Stop> {
    let verb = command.keyword(0);
    if !is_keyword(&verb) {
        return Err(Stop::Unknown);
    }
    let subcommand = command.keyword(1);
    let with_subcommand =
        if is_keyword(&subcommand) { format!("{verb} {subcommand}") } else { verb.clone() };
    // Scripts and commands such as `LMPOP` have the number of their keys before the first key.
    let counted_key = |count| if command.word(count) == "0" { "" } else { command.word(count + 1) };
    Ok(match verb.as_str() {
        "PING" => Name::new(Weight::Heartbeat, &verb),
        "REPLCONF" if subcommand.ends_with("ACK") => Name::new(Weight::Heartbeat, &with_subcommand),
        "AUTH" | "HELLO" | "SELECT" | "REPLCONF" | "PSYNC" | "SYNC" | "QUIT" | "ASKING" => {
            Name::new(Weight::Setup, &verb)
        }
        "CLIENT" | "COMMAND" => Name::new(Weight::Setup, &with_subcommand),
        "ACL" | "CLUSTER" | "CONFIG" | "DEBUG" | "FUNCTION" | "LATENCY" | "MEMORY" | "MODULE"
        | "PUBSUB" | "SCRIPT" | "SENTINEL" | "SLOWLOG" => Name::work(&with_subcommand),
        "OBJECT" | "XGROUP" | "XINFO" => Name::work(&with_subcommand).on(command.word(2)),
        "ECHO" | "FAILOVER" | "MIGRATE" | "REPLICAOF" | "SCAN" | "SLAVEOF" | "SWAPDB" | "WAIT"
        | "WAITAOF" => Name::work(&verb),
        "EVALSHA" | "EVALSHA_RO" => {
            // The start of the digest tells apart scripts that work on the same key.
            let digest = command.word(1).chars().filter(char::is_ascii_hexdigit);
            Name::work(&format!("{verb} {}", digest.take(6).collect::<String>())).on(counted_key(2))
        }
        "FCALL" | "FCALL_RO" => Name::work(&verb).on(command.word(1)),
        "EVAL" | "EVAL_RO" | "BLMPOP" | "BZMPOP" => Name::work(&verb).on(counted_key(2)),
        "LMPOP" | "ZMPOP" | "SINTERCARD" | "ZDIFF" | "ZINTER" | "ZINTERCARD" | "ZUNION" => {
            Name::work(&verb).on(counted_key(1))
        }
        "BITOP" => Name::work(&verb).on(command.word(2)),
        "XREAD" | "XREADGROUP" => {
            // A group or a consumer may itself be called "streams".
            let options = if subcommand == "GROUP" { 4 } else { 1 };
            let streams = (options..MAX_WORDS).find(|&index| command.keyword(index) == "STREAMS");
            Name::work(&verb).on(streams.map_or("", |index| command.word(index + 1)))
        }
        _ => Name::work(&verb).on(command.word(1)),
    })
}

fn is_keyword(word: &str) -> bool {
    (1..=32).contains(&word.len())
        && word.bytes().all(|byte| byte.is_ascii_uppercase() || b"._-".contains(&byte))
}
