//! The questions that every data type answers.
//!
//! A wrong answer can let a broken system pass, so [`DataType`] has no defaults: the compiler asks
//! a new type for every field, and a new field of every type.

use crate::checkers::findings::Findings;
use crate::checkers::linearizable::Object;
use crate::checkers::part::Part;
use crate::checkers::transactions::Objects;
use crate::function::{Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::options::{CheckOptions, Rules};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Workload};

/// All that the harness knows about one [`Model`](crate::Model). Other crates ask this for a
/// property, and name no model.
pub struct DataType {
    /// The name in scenarios and on the command line.
    pub(crate) name: &'static str,
    /// The functions in one line, for `aftermath history --help`.
    pub summary: &'static str,
    pub(crate) functions: Functions,
    /// How the calls use keys.
    pub keys: Keys,
    /// The keys of `[workload]` and the flags of `aftermath history` that apply.
    pub settings: Settings,
    /// What `--initial` takes; `None` if the checker does not use it.
    pub initial: Option<Initial>,
    pub(crate) final_read: FinalRead,
    pub(crate) checker: Checker,
    /// Starts the workload of one run.
    pub(crate) workload: fn() -> Box<dyn Workload>,
    pub(crate) jepsen: Jepsen,
    /// The anomalies that the checker is sure to look for, apart from those of isolation. A run
    /// without them reports a count of 0 and names them as checked, in this order.
    pub anomalies: &'static [AnomalyKind],
    /// Finds the lost writes for the figures. `None` if a loss names no write, as in a counter.
    pub(crate) lost_writes: Option<LostWrites>,
    /// How a cluster finds a node that lacks writes which the others have.
    pub replicas: Replicas,
    /// Whether the final read must show that all data was wiped. If so, the self-test of a cluster
    /// wipes it, and reports a client that does not notice.
    pub shows_total_loss: bool,
}

/// How the calls of a data type use keys, and so what `workload.keys` counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Keys {
    /// The workload has one object, and its calls have no key.
    Unused,
    /// Every call has a key, and each key is checked by itself.
    OnePerCall,
    /// A write has a key, and a read returns the values of all keys. They are checked together.
    Partitions,
    /// An operation names some keys in its argument.
    Several,
    /// An operation names two different keys in its argument.
    Pairs {
        /// The error for a scenario that has only one key.
        too_few: &'static str,
    },
}

impl Keys {
    /// The default of `workload.keys`. Operations that span keys need several to show anything.
    pub fn default_count(self) -> u32 {
        match self {
            Keys::Unused | Keys::OnePerCall | Keys::Partitions => 1,
            Keys::Several | Keys::Pairs { .. } => 4,
        }
    }

    /// The number of keys that a workload uses if it is asked for `wanted`.
    pub(crate) fn in_use(self, wanted: u32) -> u32 {
        match self {
            Keys::Unused => 0,
            Keys::OnePerCall | Keys::Partitions | Keys::Several => wanted.max(1),
            Keys::Pairs { .. } => wanted.max(2),
        }
    }
}

/// The optional settings of a data type. One that is false is rejected, so it allows no anomaly.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Settings {
    /// `workload.reads`: the workload reads during the load only on request.
    pub reads: bool,
    /// `workload.guarantee` and `--guarantee`: a weaker guarantee can allow losses or duplicates.
    pub claims: bool,
    /// `workload.ordered` and `--unordered`: values can be allowed to come out of order.
    pub ordered: bool,
    /// `workload.idempotent`: a correct system may store a repeated write once.
    pub idempotent: bool,
    /// `--allow-stale` and `--deny-stale`.
    pub stale: bool,
    /// `--allow-negative`.
    pub negative: bool,
    /// `workload.consumers` and `--consumers`: polls can be declared not to skip records.
    pub consumers: bool,
}

impl Settings {
    pub(super) const NONE: Settings = Settings {
        reads: false,
        claims: false,
        ordered: false,
        idempotent: false,
        stale: false,
        negative: false,
        consumers: false,
    };
}

/// The kind of value that an object may hold before the first write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Initial {
    /// An integer.
    Integer,
    /// A string, with or without quotes.
    Text,
    /// JSON, a word, or `nil` or a keyword as Jepsen writes them.
    Any,
}

impl Initial {
    /// Reads the text of `--initial`. The error is what it must be, such as "an integer".
    pub fn parse(self, text: &str) -> Result<Value, &'static str> {
        let json = serde_json::from_str(text).ok().map(|json| Value::from_json(&json));
        match (self, json) {
            (Initial::Integer, Some(integer @ Value::Int(_))) => Ok(integer),
            (Initial::Integer, _) => Err("an integer, such as 100"),
            (Initial::Text, Some(quoted @ Value::Text(_))) => Ok(quoted),
            (Initial::Text, _) => Ok(text.into()),
            (Initial::Any, Some(json)) => Ok(json),
            (Initial::Any, None) if text == "nil" => Ok(Value::Null),
            (Initial::Any, None) => Ok(text.trim_start_matches(':').into()),
        }
    }
}

/// How a run reads what is stored at its end. A lost write shows only if it is read.
pub(crate) enum FinalRead {
    /// Nothing can be read.
    None,
    /// One call of `final` without an argument returns everything.
    Whole(WholeRead),
    /// The run ends with the calls of the function `f` that `calls` returns.
    Calls { f: &'static str, calls: fn(&Draws, f: &str) -> Vec<Call> },
}

/// What the result of a `final` that returns everything means.
pub(crate) struct WholeRead {
    /// Whether it removes what it returns, so that the results of several calls add up.
    pub consumes: bool,
    /// Whether this result of the read `f` could not have come from an empty store.
    pub finds_a_write: fn(f: &str, result: &Value) -> bool,
    /// If the result is a list with an item for each write: the argument of the write of an item.
    pub written_value: Option<fn(item: &Value) -> Option<&Value>>,
}

/// How a history is checked.
pub(crate) enum Checker {
    /// The function is called for each key. It must record a doubt unless the history has the
    /// operations that could have shown a violation, because no finding means valid.
    Own(fn(&Part, &CheckOptions, &mut Findings)),
    /// Each key must be linearizable.
    Linearizable(Object),
    /// The transactions must be isolated as claimed.
    Transactions {
        objects: Objects,
        /// The data type to suggest for a history with the other kind of write.
        other: &'static str,
    },
}

/// How the other clients of a cluster read, after one client has made the final read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Replicas {
    /// All call `final` until they have the same writes, and the report names the nodes that are
    /// behind. It must return a list with an item for each write, or an integer that writes only
    /// raise.
    Converge,
    /// The same for results that cannot be compared write by write. All make the final calls until
    /// the checker misses no write in them, or they are equal. Every read goes into the history.
    CatchUp,
    /// Each makes the final calls once. This is only for a checker that judges every read: one that
    /// judges by the last would miss a node that is behind.
    ReadOnce,
}

/// Takes a history and its acknowledged writes, and returns those that are missing at its end.
type LostWrites = for<'a> fn(&[Operation], Vec<&'a Operation>) -> Vec<&'a Operation>;

/// How the files of Jepsen and Maelstrom differ from ours.
pub(crate) struct Jepsen {
    pub aliases: &'static [Alias],
    /// Whether an update completes with its argument, so that another value is an error in the file.
    pub repeats_updates: bool,
    /// Whether the last calls of `read` stand for `final`, although Jepsen does not mark them.
    pub ends_with_reads: bool,
}

/// Another name of the function `f`.
pub(crate) struct Alias {
    pub name: &'static str,
    pub f: &'static str,
    /// The shape of the events with this name, which are paired before they are renamed.
    pub shape: Shape,
}

impl DataType {
    /// Whether the history is checked against an isolation level.
    pub fn has_transactions(&self) -> bool {
        matches!(self.checker, Checker::Transactions { .. })
    }

    /// The part of `rules` that applies to this data type.
    pub fn applicable(&self, rules: Rules) -> Rules {
        Rules {
            may_lose: rules.may_lose && self.settings.claims,
            may_duplicate: rules.may_duplicate && self.settings.claims,
            may_reorder: rules.may_reorder && self.settings.ordered,
        }
    }

    /// The function that reads what is stored at the end; `None` if nothing can be read.
    pub fn final_function(&self) -> Option<&'static str> {
        match self.final_read {
            FinalRead::None => None,
            FinalRead::Whole(_) => Some("final"),
            FinalRead::Calls { f, .. } => Some(f),
        }
    }

    /// Whether the final read removes what it returns, as that of a queue does.
    pub fn final_read_consumes(&self) -> bool {
        self.whole_read().is_some_and(|read| read.consumes)
    }

    /// Whether `operation` is a read that found something. It is always false for a data type
    /// without [`Model::has_final`](crate::Model::has_final).
    pub fn finds_a_write(&self, operation: &Operation) -> bool {
        let f = &operation.call.f;
        let Some(read) = self.whole_read() else { return false };
        !self.functions.is_write(f)
            && operation.result().is_some_and(|result| (read.finds_a_write)(f, result))
    }

    /// The function with which the clients read during the load, if there is one.
    pub fn read_function(&self) -> Option<&'static str> {
        self.functions.with_role(Role::Read).or_else(|| self.functions.with_role(Role::Poll))
    }

    /// Whether `operation` is a successful read that could have been stale.
    pub fn is_successful_read(&self, operation: &Operation) -> bool {
        let role = self.functions.role(&operation.call.f);
        operation.is_ok() && matches!(role, Some(Role::Read | Role::Poll))
    }

    /// Whether a history has polls between which a consumer could have skipped records.
    pub fn could_skip_records(&self, history: &[Operation]) -> bool {
        self.settings.consumers && history.iter().any(|poll| self.is_successful_read(poll))
    }

    /// Whether `operation` may wait for new values, so that its duration shows no outage.
    pub fn may_wait_for_values(&self, operation: &Operation) -> bool {
        matches!(self.functions.role(&operation.call.f), Some(Role::Poll | Role::Take))
    }

    /// Whether `operation` is a failure that a healthy system gives too: a `cas` may have found
    /// another value.
    pub fn may_be_mismatch(&self, operation: &Operation) -> bool {
        operation.is_fail() && self.functions.role(&operation.call.f) == Some(Role::CompareAndSet)
    }

    /// The acknowledged writes that the end of the history lacks. Counters and registers name none.
    pub fn lost_writes<'a>(&self, history: &'a [Operation]) -> Vec<&'a Operation> {
        let Some(lost_writes) = self.lost_writes else { return Vec::new() };
        let writes = history.iter().filter(|write| self.functions.is_acknowledged_write(write));
        lost_writes(history, writes.collect())
    }

    /// Whether the final reads are repeated while acknowledged writes are missing.
    pub(crate) fn awaits_late_writes(&self) -> bool {
        self.functions.with_role(Role::Final).is_some()
    }

    pub(crate) fn alias(&self, name: &str) -> Option<&'static Alias> {
        self.jepsen.aliases.iter().find(|alias| alias.name == name)
    }

    /// The shape of the function or the alias with this name.
    pub(crate) fn shape(&self, name: &str) -> Option<Shape> {
        let own = self.functions.named(name).map(|function| function.shape);
        own.or_else(|| Some(self.alias(name)?.shape))
    }

    pub(crate) fn whole_read(&self) -> Option<&WholeRead> {
        if let FinalRead::Whole(read) = &self.final_read { Some(read) } else { None }
    }
}
