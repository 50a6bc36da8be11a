//! Turns the messages that one call completes into one name, and matches replies with requests.
//!
//! The requests of one call form a pipeline. It has one name, and one reply, which is complete when
//! all its requests are answered.

use aftermath_core::points::OPERATION_MARK;
use std::collections::BTreeMap;
use std::mem;

use super::text::{generalize, shorten};

/// Only this many pipelines wait for their replies. Older ones are forgotten, to bound memory.
const MAX_PIPELINES: usize = 4096;
/// Only this many commands of a pipeline, after repetitions are folded, count for its name.
const MAX_COMMANDS: usize = 64;

/// What a reply brought.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Content {
    Data,
    /// A poll brought nothing.
    Empty,
    Error,
}

impl Content {
    /// In a reply of several parts, an error outweighs data, and data outweighs nothing.
    fn rank(self) -> u8 {
        match self {
            Self::Empty => 0,
            Self::Data => 1,
            Self::Error => 2,
        }
    }

    /// Adds this part to the earlier parts of a reply.
    pub(super) fn add_to(self, earlier: &mut Option<Self>) {
        if earlier.is_none_or(|earlier| earlier.rank() < self.rank()) {
            *earlier = Some(self);
        }
    }
}

/// What the bytes of one call complete.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Meaning {
    /// No message that is worth a name.
    Partial,
    /// A request, or a message that nobody asked for, such as a delivery or a heartbeat.
    Message(String),
    /// The reply to the request with this name.
    Reply { request: String, content: Content },
    /// The protocol is not recognised, is encrypted, or could not be followed.
    Unknown,
}

/// Only the heaviest messages of a call name it, because timing decides what else shares the call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Weight {
    #[default]
    Heartbeat,
    Setup,
    Work,
}

/// The name of one message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Name {
    command: String,
    /// The key, table, path or topic. It is empty if the message has none.
    subject: String,
    weight: Weight,
}

impl Name {
    pub fn new(weight: Weight, command: &str) -> Self {
        Self { command: command.to_owned(), subject: String::new(), weight }
    }

    pub fn work(command: &str) -> Self {
        Self::new(Weight::Work, command)
    }

    /// The name of every message of a handshake or login.
    pub fn connect() -> Self {
        Self::new(Weight::Setup, "connect")
    }

    pub fn disconnect() -> Self {
        Self::new(Weight::Setup, "disconnect")
    }

    /// Adds the key, table, path or topic, without what differs between inputs.
    pub fn on(self, subject: &str) -> Self {
        Self { subject: generalize(subject), ..self }
    }

    /// Adds a path in the same way, except that a segment such as `v1` stays as it is.
    pub fn on_versioned(self, path: &str) -> Self {
        let general = |segment: &str| match segment.strip_prefix('v').map(str::parse::<u8>) {
            Some(Ok(_)) => segment.to_string(),
            _ => generalize(segment),
        };
        let segments: Vec<String> = path.split('/').map(general).collect();
        Self { subject: shorten(&segments.join("/")), ..self }
    }

    /// Adds the operation to a path. A name that would have to be shortened stays without it, because
    /// the name that all operations share must follow from the longer one.
    pub fn with_operation(self, operation: &str) -> Self {
        let subject = format!("{}{OPERATION_MARK}{}", self.subject, generalize(operation));
        let longer = Self { subject, ..self.clone() };
        if shorten(&longer.text()) == longer.text() { longer } else { self }
    }

    /// The name of the request that only prepares this statement.
    pub fn prepare(&self) -> Self {
        Self { weight: Weight::Setup, ..self.clone().with_prefix("prepare") }
    }

    pub fn with_prefix(self, prefix: &str) -> Self {
        Self { command: format!("{prefix} {}", self.command), ..self }
    }

    pub fn command(&self) -> &str {
        &self.command
    }

    fn text(&self) -> String {
        if self.subject.is_empty() {
            return self.command.clone();
        }
        format!("{} {}", self.command, self.subject)
    }
}

/// Adds an item to a list, and folds a repetition that it completes: `a, b, a, b` becomes `a, b`.
pub fn push_folded<T: PartialEq>(items: &mut Vec<T>, item: T) {
    if items.len() == MAX_COMMANDS {
        return;
    }
    items.push(item);
    let end = items.len();
    for period in 1..=end / 2 {
        if items[end - period..] == items[end - 2 * period..end - period] {
            items.truncate(end - period);
            return;
        }
    }
}

/// The heaviest messages of one call.
#[derive(Default)]
struct Batch {
    weight: Weight,
    commands: Vec<String>,
    /// The first two different messages that have a subject.
    with_subject: Vec<Name>,
}

impl Batch {
    fn add(&mut self, name: Name) {
        if name.weight < self.weight {
            return;
        }
        if name.weight > self.weight {
            *self = Self { weight: name.weight, ..Self::default() };
        }
        push_folded(&mut self.commands, name.command.clone());
        let is_new = !name.subject.is_empty() && !self.with_subject.contains(&name);
        if is_new && self.with_subject.len() < 2 {
            self.with_subject.push(name);
        }
    }

    /// Lists the commands. A subject stays if it is the only one, as in `BEGIN, INSERT payments`.
    fn text(&self) -> String {
        let mut parts = Vec::new();
        for command in &self.commands {
            match &self.with_subject[..] {
                [only] if only.command == *command => parts.push(only.text()),
                _ => parts.push(command.clone()),
            }
        }
        shorten(&parts.join(", "))
    }
}

/// Identifies a request when its reply comes.
#[derive(Clone, Copy)]
pub struct Ticket {
    call: u64,
    weight: Weight,
}

/// The requests of an earlier call, of which some are unanswered.
struct Pipeline {
    name: String,
    weight: Weight,
    unanswered: usize,
    content: Option<Content>,
}

/// A complete reply, or the messages of a call, as a candidate for the meaning of that call.
struct Candidate {
    weight: Weight,
    content: Content,
    meaning: Meaning,
}

/// Collects what a protocol finds in the current call, and remembers the open pipelines.
#[derive(Default)]
pub struct Exchanges {
    call: u64,
    batch: Batch,
    /// Number of messages in the current call that expect a reply.
    requests: usize,
    best: Option<Candidate>,
    pipelines: BTreeMap<u64, Pipeline>,
}

impl Exchanges {
    /// Reports a message that gets no reply.
    pub fn message(&mut self, name: Name) {
        self.batch.add(name);
    }

    /// Reports a message that gets one reply.
    pub fn request(&mut self, name: Name) -> Ticket {
        self.request_of(vec![name])
    }

    /// Reports one or more statements that get one reply together.
    pub fn request_of(&mut self, names: Vec<Name>) -> Ticket {
        let weight = names.iter().map(|name| name.weight).max().unwrap_or_default();
        self.requests += 1;
        for name in names {
            self.batch.add(name);
        }
        Ticket { call: self.call, weight }
    }

    /// Reports a reply. One that only confirms, like that to `BEGIN`, has no content, so that a
    /// poll within a transaction can still be empty.
    pub fn reply(&mut self, ticket: Ticket, content: impl Into<Option<Content>>) {
        let Some(mut pipeline) = self.pipelines.remove(&ticket.call) else { return };
        if let Some(content) = content.into()
            && (ticket.weight == pipeline.weight || content == Content::Error)
        {
            content.add_to(&mut pipeline.content);
        }
        pipeline.unanswered -= 1;
        if pipeline.unanswered > 0 {
            self.pipelines.insert(ticket.call, pipeline);
            return;
        }
        let content = pipeline.content.unwrap_or(Content::Data);
        let meaning = Meaning::Reply { request: pipeline.name, content };
        self.offer(Candidate { weight: pipeline.weight, content, meaning });
    }

    /// Reports a reply to a request without a ticket, for which no pipeline waits.
    pub fn reply_by_name(&mut self, name: &Name, content: Content) {
        let meaning = Meaning::Reply { request: shorten(&name.text()), content };
        self.offer(Candidate { weight: name.weight, content, meaning });
    }

    /// Returns the most significant thing that the current call completed, and starts the next.
    pub fn end_call(&mut self) -> Meaning {
        let batch = mem::take(&mut self.batch);
        if !batch.commands.is_empty() {
            let name = batch.text();
            let weight = batch.weight;
            let unanswered = mem::take(&mut self.requests);
            if unanswered > 0 {
                let pipeline = Pipeline { name: name.clone(), weight, unanswered, content: None };
                self.pipelines.insert(self.call, pipeline);
            }
            if self.pipelines.len() > MAX_PIPELINES {
                self.pipelines.pop_first();
            }
            self.offer(Candidate {
                weight,
                content: Content::Data,
                meaning: Meaning::Message(name),
            });
        }
        self.call += 1;
        self.best.take().map_or(Meaning::Partial, |best| best.meaning)
    }

    /// Keeps the most significant candidate, and the first among equals.
    fn offer(&mut self, candidate: Candidate) {
        let significance = |candidate: &Candidate| (candidate.weight, candidate.content.rank());
        if self.best.as_ref().is_none_or(|best| significance(best) < significance(&candidate)) {
            self.best = Some(candidate);
        }
    }
}
