//! The timeline of one run around its fault: the machines, and the messages between them.
//! Space-time diagrams and their steps in words are made from it. A strategy fills it from its
//! simulated messages; anything else that runs can fill it, too. Instants are microseconds from the
//! fault.

use crate::format::record::RunIdentity;
use serde::{Deserialize, Serialize};

/// An instant, or a span of time, in microseconds. Instants count from the fault.
pub type Micros = i64;

/// A line of `stories.jsonl`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TracedRun {
    #[serde(flatten)]
    pub run: RunIdentity,
    #[serde(rename = "story")]
    pub timeline: Timeline,
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Timeline {
    /// The idea of the strategy in a few words: `a spare starts empty`.
    pub strategy: String,
    pub dataflow: Dataflow,
    /// Outputs received minus those of the reference run, as a step function of time.
    pub surplus: Vec<(Micros, i64)>,
    /// The first and the last output with a wrong value.
    pub wrong: Option<(Micros, Micros)>,
    /// Whether values stay wrong, so that the end of the phases is no recovery.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_wrong: bool,
    /// The time range that `lanes` and the fields below cover.
    pub stretch: (Micros, Micros),
    /// The machines between which something changed, from the source to the sink; none if no fault
    /// was injected.
    pub lanes: Vec<Lane>,
    pub messages: Vec<Messages>,
    /// In the order of time.
    pub moments: Vec<Moment>,
    /// The phases of the recovery time.
    pub phases: Vec<Phase>,
    pub followed: Option<Followed>,
    /// Values of one key around the fault, if any was wrong.
    pub values: Option<Values>,
}

/// The operators of a run, and the connections between them by number.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Dataflow {
    pub operators: Vec<Operator>,
    pub edges: Vec<(usize, usize)>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Operator {
    pub name: String,
    /// Machines that take over if its own fails.
    pub spares: u16,
    /// Whether a fault targeted the operator.
    pub struck: bool,
}

/// One machine in a diagram.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Lane {
    /// The operator that it runs.
    pub name: String,
    /// Its part: `upstream`, `first machine`, `standby`, `spare`; empty for a source or sink.
    pub part: String,
    /// The time ranges in which the machine leads the targeted operator.
    pub leads: Vec<(Micros, Micros)>,
    /// The time ranges in which the machine is down.
    pub down: Vec<(Micros, Micros)>,
}

impl Lane {
    /// Whether the machine is a replica of the targeted operator.
    pub fn is_replica(&self) -> bool {
        matches!(&*self.part, "first machine" | "primary" | "standby" | "spare")
    }
}

/// A part of the time that a recovery takes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Phase {
    /// Its name: `detecting`, `catching up`.
    pub name: String,
    pub until: Micros,
}

/// The fate of a message of the dataflow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fate {
    Normal,
    /// It found no living machine. Copies for a dead replica are left out once another one leads.
    Lost,
    /// Its receiver, or the one before, had received the same before.
    Again,
    /// It is new, and later than any message without a fault.
    Late,
    /// Its value is wrong.
    Wrong,
}

/// The messages from one lane to another that had the same fate.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Messages {
    pub from: usize,
    pub to: usize,
    pub fate: Fate,
    /// The number of messages in the whole run, also outside the time range.
    pub count: u64,
    /// The number of messages that one line of a diagram stands for.
    pub each: u64,
    /// When those that are drawn were sent, and when they arrived.
    pub drawn: Vec<(Micros, Micros)>,
    /// At a transactional sink, when the first of them was committed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub committed: Option<Micros>,
}

/// Something that happened once.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Moment {
    pub at: Micros,
    pub lane: usize,
    pub what: What,
    /// The lane that a message goes to, and when it arrives there.
    pub to: Option<(usize, Micros)>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum What {
    /// A fault targeted the machine or its links; its display name: `lost machine`.
    Fault(String),
    /// The last state, in bytes, that reached its keeper before the fault.
    LastState(u64),
    /// A heartbeat should have come.
    MissingHeartbeat,
    Suspects,
    TakesOver,
    /// The new leader asks for inputs to be sent again.
    AsksAgain,
    /// A leader learns that another machine has taken over.
    StepsDown,
    /// The machine restarts.
    Restarts,
    /// A transaction of a sink times out, and this many outputs are lost with it.
    TimesOut(u64),
}

/// An output that is followed through the machines.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Followed {
    /// The output, for people: "flight 162 from DTW".
    pub name: String,
    /// The path of the output, and a second one if it was duplicated.
    pub ways: Vec<Vec<Leg>>,
}

/// A message on a followed way.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Leg {
    pub from: usize,
    pub sent: Micros,
    pub to: usize,
    pub arrived: Micros,
    pub lost: bool,
}

/// Values of one key: observed and expected.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Values {
    pub key: String,
    pub said: Vec<Said>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Said {
    pub at: Micros,
    pub value: String,
    pub due: String,
}
