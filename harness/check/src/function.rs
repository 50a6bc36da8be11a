//! The functions of a data type, such as `add` and `has`, and what the shared code must know of each.

use crate::history::{Call, Operation};
use crate::transaction::has_write;
use crate::value::Value;

/// The most functions of one data type.
const FUNCTIONS_MAX: usize = 8;

/// One function of a data type.
#[derive(Clone, Copy)]
pub(crate) struct Function {
    pub name: &'static str,
    pub role: Role,
    pub argument: Argument,
    pub shape: Shape,
}

/// What a function does. The success of a write shows that the system is up, so the roles also
/// decide how downtime is measured.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// It changes the state whenever it succeeds.
    Write,
    /// It is a write that returns false if it changed nothing.
    ConditionalWrite,
    /// It is a conditional write with the argument `[from, to]`. A client may also report a
    /// mismatch as a failure.
    CompareAndSet,
    /// It is a write if one of the accesses in its argument writes.
    Transaction,
    /// It stores nothing that can be read, but counts as a write, because its type has no other.
    Probe,
    /// It returns some of the state, and changes nothing.
    Read,
    /// It is a read that may wait for new values, however healthy the system is.
    Poll,
    /// It removes what it returns. That is no write, because it also succeeds if nothing is there.
    Take,
    /// It is the function `final`, which is repeated at the end while acknowledged writes are late.
    Final,
}

/// What the argument of a function must be. A history with another argument is undecided, so a
/// checker can rely on this for every operation that did not fail.
#[derive(Clone, Copy)]
pub(crate) enum Argument {
    /// Any argument will do, or none.
    Any,
    NotNull,
    Integer,
    Text,
    /// `[from, to]`.
    FromTo,
    /// The function returns what a call lacks, in words that follow "needs".
    Custom(fn(&Call) -> Option<&'static str>),
}

/// What the events of a function carry in a history file. Jepsen has one field `value` for the key,
/// the argument and the result, so the reader needs this to tell them apart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shape {
    /// It has no argument, and must complete with a result, as `read`.
    Query,
    /// It has an argument, and must complete with a result, as `has`.
    Lookup,
    /// It stores its argument, which the file may give only in the completion, as `write`.
    Update,
    /// It is an update whose argument is a pair, which must not be taken for `[key value]`.
    UpdateWithPair,
    /// It has no argument and needs no result, as `acquire`.
    Signal,
    /// The reader takes its events as they are.
    AsWritten,
}

impl Shape {
    pub fn is_update(self) -> bool {
        matches!(self, Shape::Update | Shape::UpdateWithPair)
    }
}

impl Function {
    pub fn is_write(&self) -> bool {
        match self.role {
            Role::Write
            | Role::ConditionalWrite
            | Role::CompareAndSet
            | Role::Transaction
            | Role::Probe => true,
            Role::Read | Role::Poll | Role::Take | Role::Final => false,
        }
    }

    /// Whether the result false means that nothing was written.
    pub fn is_conditional(&self) -> bool {
        matches!(self.role, Role::ConditionalWrite | Role::CompareAndSet)
    }

    /// The value that a write with this argument stores.
    pub fn written<'a>(&self, argument: &'a Value) -> &'a Value {
        match (self.role, argument.as_list()) {
            (Role::CompareAndSet, Some([_, to])) => to,
            _ => argument,
        }
    }

    /// What `call` needs as its argument, if it has another.
    pub fn needs(&self, call: &Call) -> Option<&'static str> {
        let value = &call.value;
        match self.argument {
            Argument::Any => None,
            Argument::NotNull => value.is_null().then_some("a value"),
            Argument::Integer => value.as_int().is_none().then_some("an integer"),
            Argument::Text => value.as_text().is_none().then_some("a string"),
            Argument::FromTo => (!matches!(value.as_list(), Some([_, _]))).then_some("[from, to]"),
            Argument::Custom(needs) => needs(call),
        }
    }
}

/// All functions of a data type.
pub(crate) struct Functions {
    all: &'static [Function],
    /// A copy of the names, because the public API returns them as a static slice.
    names: [&'static str; FUNCTIONS_MAX],
}

impl Functions {
    pub const fn new(all: &'static [Function]) -> Functions {
        assert!(all.len() <= FUNCTIONS_MAX, "raise FUNCTIONS_MAX");
        let mut names = [""; FUNCTIONS_MAX];
        let mut index = 0;
        while index < all.len() {
            names[index] = all[index].name;
            index += 1;
        }
        Functions { all, names }
    }

    pub fn names(&self) -> &[&'static str] {
        &self.names[..self.all.len()]
    }

    pub fn named(&self, f: &str) -> Option<&'static Function> {
        self.all.iter().find(|function| function.name == f)
    }

    pub fn role(&self, f: &str) -> Option<Role> {
        self.named(f).map(|function| function.role)
    }

    /// The name of the first function with this role.
    pub fn with_role(&self, role: Role) -> Option<&'static str> {
        self.all.iter().find(|function| function.role == role).map(|function| function.name)
    }

    pub fn is_write(&self, f: &str) -> bool {
        self.named(f).is_some_and(Function::is_write)
    }

    /// Whether `operation` is a write that succeeded and changed the state.
    pub fn is_acknowledged_write(&self, operation: &Operation) -> bool {
        let Some(result) = operation.result() else { return false };
        let Some(function) = self.named(&operation.call.f) else { return false };
        match function.role {
            Role::Transaction => has_write(operation.body()),
            _ if function.is_conditional() => *result != Value::Bool(false),
            _ => function.is_write(),
        }
    }
}
