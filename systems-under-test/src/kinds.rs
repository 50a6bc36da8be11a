//! The kinds of operators that a dataflow is made of. To add one, write its constant and its line
//! in [`ALL`]. A kind that reads the columns of one pipeline only is in that pipeline's file.

use crate::operator::Operator;
use crate::operators::{
    Filter, HoppingWindow, Map, Predicate, Rekey, Running, RunningKind, SessionWindow,
    SlidingWindow, TimeoutWindow, TumblingWindow, Union, WindowResult, WindowedJoin,
};
use crate::options::{OptionDoc, OptionKind, Options};
use crate::protocol::Nanos;

/// The place of a kind in a dataflow.
#[derive(Clone, Copy, Debug)]
pub enum Role {
    /// Emits a share of the input.
    Source,
    /// Runs the operator that this function builds from its options.
    Task(fn(&Options) -> Box<dyn Operator>),
    /// Hands outputs to the outside world.
    Sink,
}

/// How many inputs a kind reads, and how it combines them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Inputs {
    /// Tuples are processed as they arrive, unless the graph needs them in order.
    AsTheyArrive,
    /// Any number of inputs, merged in event-time order.
    Merged,
    /// A left and a right input, merged in event-time order.
    Joined,
}

/// A kind of operator that scenarios can name in `[pipeline.operators]`.
///
/// ```
/// # use aftermath_systems::{kinds::OperatorKind, operator::*, protocol::*};
/// # fn count() -> Box<dyn Operator> { unimplemented!() }
/// const COUNT: OperatorKind =
///     OperatorKind::new("count", "the number of inputs per key", |_| count()).keyed();
/// ```
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct OperatorKind {
    /// The value of `kind` in scenarios.
    pub name: &'static str,
    /// A one-sentence description, shown by `aftermath list operators`.
    pub summary: &'static str,
    /// The options, which are keys of the operator's table.
    pub options: &'static [OptionDoc],
    /// Source, task or sink.
    #[doc(hidden)]
    pub role: Role,
    /// How inputs are combined.
    #[doc(hidden)]
    pub inputs: Inputs,
    /// Whether each output depends only on inputs with its own key.
    pub is_keyed: bool,
    /// Whether the operator drops every tuple that is not a key-value pair.
    #[doc(hidden)]
    pub reads_pairs: bool,
    /// Whether the outputs are records, unless the option `result` asks for pairs.
    #[doc(hidden)]
    pub emits_records: bool,
    /// Whether no value of an input decides whether it has an output.
    pub keeps_every_tuple: bool,
    /// Whether the operator merges its channels in event-time order, and so waits for watermarks.
    #[doc(hidden)]
    pub reads_watermarks: bool,
}

impl OperatorKind {
    /// The names that no option can have: the keys of every operator's table, and then the keys of
    /// `[pipeline]` that hold a value for each operator.
    pub const RESERVED_KEYS: [&str; 7] =
        ["kind", "from", "partition", "parallelism", "service", "capacity_per_s", "state_bytes"];

    /// A kind whose operator `build` returns in its empty state.
    pub const fn new(
        name: &'static str,
        summary: &'static str,
        build: fn(&Options) -> Box<dyn Operator>,
    ) -> OperatorKind {
        OperatorKind::with_role(name, summary, Role::Task(build))
    }

    const fn with_role(name: &'static str, summary: &'static str, role: Role) -> OperatorKind {
        OperatorKind {
            name,
            summary,
            options: &[],
            role,
            inputs: Inputs::AsTheyArrive,
            is_keyed: false,
            reads_pairs: false,
            emits_records: false,
            keeps_every_tuple: false,
            reads_watermarks: false,
        }
    }

    /// Declares the options that `build` reads.
    #[must_use]
    pub const fn with_options(self, options: &'static [OptionDoc]) -> OperatorKind {
        OperatorKind { options, ..self }
    }

    /// Declares that each output has the key of its inputs and depends on no input with another
    /// key. An operator with state must be keyed to have several instances.
    #[must_use]
    pub const fn keyed(self) -> OperatorKind {
        OperatorKind { is_keyed: true, ..self }
    }

    /// Declares that each input has one output, whatever its value. Wrong values upstream then
    /// excuse no unexpected output behind the operator.
    #[must_use]
    pub const fn keeping_every_tuple(self) -> OperatorKind {
        OperatorKind { keeps_every_tuple: true, ..self }
    }

    const fn of_pairs(self) -> OperatorKind {
        OperatorKind { reads_pairs: true, ..self }
    }
}

/// Every kind that scenarios can name without registering it.
pub const ALL: &[OperatorKind] = &[
    SOURCE,
    MAP,
    FILTER,
    REKEY,
    COUNT,
    SUM,
    SLIDING_WINDOW,
    TUMBLING_WINDOW,
    HOPPING_WINDOW,
    SESSION_WINDOW,
    TIMEOUT_WINDOW,
    UNION,
    JOIN,
    SINK,
];

const SOURCE_SUMMARY: &str = "emits its share of the input";
pub(crate) const SOURCE: OperatorKind =
    OperatorKind::with_role("source", SOURCE_SUMMARY, Role::Source).with_options(RATE).keyed();

const RATE: &[OptionDoc] = &[
    OptionDoc {
        name: "rate_per_s",
        kind: OptionKind::Number(1, 1_000_000_000),
        default: "",
        doc: "This source's part of the input rate. Sources without one share the rest equally.",
    },
    OptionDoc {
        name: "every",
        kind: OptionKind::Duration,
        default: "",
        doc: "The time between two of its tuples, instead of `rate_per_s`.",
    },
];

pub(crate) const SINK: OperatorKind =
    OperatorKind::with_role("sink", "receives the outputs that are judged", Role::Sink).keyed();

pub(crate) const MAP: OperatorKind =
    OperatorKind::new("map", "stateless: doubles each value and adds one", |_| Box::new(Map))
        .keeping_every_tuple()
        .keyed();

pub(crate) const FILTER: OperatorKind = OperatorKind::new(
    "filter",
    "stateless: passes some tuples and drops the others",
    filter,
)
.with_options(&[
    OptionDoc {
        name: "keep",
        kind: OptionKind::Choice(&[
            "small-values",
            "even-values",
            "odd-values",
            "even-keys",
            "odd-keys",
        ]),
        default: "small-values",
        doc: "Which tuples pass.",
    },
    OptionDoc {
        name: "below",
        kind: OptionKind::Number(1, 1_000_000_000_000),
        default: "80",
        doc: "The limit of `small-values`, and of no other filter. Generated values are 1 to 100.",
    },
])
.keyed()
.of_pairs();

fn filter(options: &Options) -> Box<dyn Operator> {
    Box::new(Filter::new(match options.choice("keep") {
        "even-values" => Predicate::EvenValue,
        "odd-values" => Predicate::OddValue,
        "even-keys" => Predicate::EvenKey,
        "odd-keys" => Predicate::OddKey,
        _ => Predicate::EveryValueBelow(options.number("below") as i64),
    }))
}

const REKEY: OperatorKind =
    OperatorKind::new("rekey", "stateless: gives each tuple a new key", |options| {
        let by_value = options.choice("by") == "value";
        Box::new(Rekey::new(options.number("keys") as u32, by_value))
    })
    .with_options(&[
        OptionDoc {
            name: "keys",
            kind: OptionKind::Number(1, 1_000_000_000),
            default: "10",
            doc: "The number of new keys.",
        },
        OptionDoc {
            name: "by",
            kind: OptionKind::Choice(&["key", "value"]),
            default: "key",
            doc: "Whether the new key is the remainder of the old key, or of the value.",
        },
    ])
    .keeping_every_tuple()
    .of_pairs();

pub(crate) const COUNT: OperatorKind =
    OperatorKind::new("count", "a running count per key", |_| {
        Box::new(Running::new(RunningKind::Count))
    })
    .keeping_every_tuple()
    .keyed()
    .of_pairs();

const SUM: OperatorKind =
    OperatorKind::new("sum", "a running sum per key", |_| Box::new(Running::new(RunningKind::Sum)))
        .keeping_every_tuple()
        .keyed()
        .of_pairs();

/// The option of every kind with a window.
pub(crate) const WINDOW: &[OptionDoc] = &[OptionDoc {
    name: "window",
    kind: OptionKind::Duration,
    default: "200ms",
    doc: "The length of the window.",
}];

/// The option of every window that closes.
pub const RESULT: OptionDoc = OptionDoc {
    name: "result",
    kind: OptionKind::Choice(&["count-and-sum", "sum", "count", "max"]),
    default: "count-and-sum",
    doc: "What it emits for each key. An operator that reads values gets the sum by default.",
};

/// The value of the option [`RESULT`].
pub fn window_result(options: &Options) -> WindowResult {
    match options.choice(RESULT.name) {
        "sum" => WindowResult::Sum,
        "count" => WindowResult::Count,
        "max" => WindowResult::Max,
        _ => WindowResult::CountAndSum,
    }
}

/// The value of the option [`WINDOW`], ns.
pub(crate) fn window(options: &Options) -> Nanos {
    options.duration("window").expect("it has a default")
}

pub(crate) const SLIDING_WINDOW: OperatorKind = OperatorKind::new(
    "sliding-window",
    "for each tuple, the sum over all keys in the event-time window that ends at it",
    |options| Box::new(SlidingWindow::new(window(options))),
)
.keeping_every_tuple()
.with_options(WINDOW)
.of_pairs();

const CLOSING_WINDOW: &[OptionDoc] = &[WINDOW[0], RESULT];

const TUMBLING_WINDOW: OperatorKind = OperatorKind {
    reads_watermarks: true,
    emits_records: true,
    ..OperatorKind::new(
        "tumbling-window",
        "count and sum per key in consecutive windows of event time",
        |options| {
            Box::new(TumblingWindow::new(window(options)).with_result(window_result(options)))
        },
    )
    .with_options(CLOSING_WINDOW)
    .keyed()
    .of_pairs()
};

const HOPPING_WINDOW: OperatorKind = OperatorKind {
    name: "hopping-window",
    summary: "count and sum per key in overlapping windows of event time; Flink's sliding window",
    options: &[
        OptionDoc {
            name: "size",
            kind: OptionKind::Duration,
            default: "200ms",
            doc: "The length of each window.",
        },
        OptionDoc {
            name: "hop",
            kind: OptionKind::Duration,
            default: "100ms",
            doc: "The time between the starts of two windows, which Flink calls the slide.",
        },
        RESULT,
    ],
    role: Role::Task(hopping_window),
    ..TUMBLING_WINDOW
};

fn hopping_window(options: &Options) -> Box<dyn Operator> {
    let size = options.duration("size").expect("it has a default");
    let hop = options.duration("hop").expect("it has a default");
    Box::new(HoppingWindow::new(size, hop).with_result(window_result(options)))
}

const SESSION_WINDOW: OperatorKind = OperatorKind {
    name: "session-window",
    summary: "count and sum per key in sessions of event time, which end when the key pauses",
    options: &[
        OptionDoc {
            name: "gap",
            kind: OptionKind::Duration,
            default: "200ms",
            doc: "The longest pause of a key that does not end its session.",
        },
        RESULT,
    ],
    role: Role::Task(session_window),
    ..TUMBLING_WINDOW
};

fn session_window(options: &Options) -> Box<dyn Operator> {
    let gap = options.duration("gap").expect("it has a default");
    Box::new(SessionWindow::new(gap).with_result(window_result(options)))
}

pub(crate) const TIMEOUT_WINDOW: OperatorKind = OperatorKind {
    name: "timeout-window",
    summary: "count and sum per key in windows of processing time; nondeterministic",
    role: Role::Task(|options| {
        Box::new(TimeoutWindow::new(window(options)).with_result(window_result(options)))
    }),
    reads_watermarks: false,
    ..TUMBLING_WINDOW
};

const UNION: OperatorKind = OperatorKind {
    inputs: Inputs::Merged,
    reads_watermarks: true,
    ..OperatorKind::new("union", "merges its inputs in event-time order", |_| {
        Box::new(Union::default())
    })
    .keeping_every_tuple()
    .keyed()
};

pub(crate) const JOIN: OperatorKind = OperatorKind {
    inputs: Inputs::Joined,
    reads_watermarks: true,
    ..OperatorKind::new(
        "join",
        "pairs up tuples of two inputs that have one key and are less than a window apart",
        |options| Box::new(WindowedJoin::new(window(options))),
    )
    .with_options(WINDOW)
    .keyed()
    .of_pairs()
};
