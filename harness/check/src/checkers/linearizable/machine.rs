//! The operations on one key as transitions between numbered states.
//!
//! All values that no operation observes are one state. The search then need not tell apart the
//! orders of writes and appends whose results nobody saw.

use super::object::{Holds, Meaning, Object};
use crate::checkers::findings::Findings;
use crate::checkers::part::Part;
use crate::function::Function;
use crate::order::Moment;
use crate::value::Value;
use std::collections::BTreeMap;

/// A value of a register, or a prefix of a string that was read.
pub(super) type State = u32;

/// The initial value of a register, the empty string, or a lock that is free.
const INITIAL: State = 0;
const HELD: State = 1;
pub(super) const UNOBSERVED: State = State::MAX;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action<'a> {
    Read(State),
    /// A `cas` that found another value than this.
    Mismatch(State),
    Write(State),
    Cas(State, State),
    Append(&'a str),
}

impl Action<'_> {
    pub fn is_read_only(self) -> bool {
        matches!(self, Action::Read(_) | Action::Mismatch(_))
    }

    /// The only state in which the action is possible.
    pub fn needs(self) -> Option<State> {
        if let Action::Read(state) | Action::Cas(state, _) = self { Some(state) } else { None }
    }

    /// The state that the action always leads to.
    pub fn writes(self) -> Option<State> {
        if let Action::Write(state) | Action::Cas(_, state) = self { Some(state) } else { None }
    }
}

/// An operation that may have taken effect.
#[derive(Clone, Copy)]
pub(super) struct Step<'a> {
    /// The index in the history.
    pub index: usize,
    pub action: Action<'a>,
    pub invoked: Moment,
    /// [`Moment::NEVER`] if the outcome is unknown.
    pub completed: Moment,
    /// Whether every linearization includes it.
    pub is_required: bool,
}

/// A node of the trie of the strings that were read. 0 stands for no child or no sibling.
#[derive(Clone, Copy, Default)]
struct Prefix {
    byte: u8,
    child: State,
    sibling: State,
}

pub(super) struct Machine<'a> {
    /// In the order of invocation.
    pub steps: Vec<Step<'a>>,
    pub initial: State,
    prefixes: Vec<Prefix>,
}

impl<'a> Machine<'a> {
    /// `None` if the strings that were read need more than `memory_bytes`.
    pub fn new(
        object: &Object,
        part: &Part<'a>,
        initial: &'a Value,
        memory_bytes: u64,
        findings: &mut Findings,
    ) -> Option<Machine<'a>> {
        let most = (memory_bytes / size_of::<Prefix>() as u64).min(UNOBSERVED.into()) as usize;
        let length = part.operations().len();
        let mut machine = Machine {
            steps: Vec::with_capacity(length),
            initial: INITIAL,
            prefixes: vec![Prefix::default()],
        };
        let mut states = BTreeMap::from([(initial, INITIAL)]);
        let mut observe = |value: &'a Value| {
            let next = states.len() as State;
            *states.entry(value).or_insert(next)
        };
        // Written values get their states below, when all observations are known.
        let mut written = Vec::with_capacity(length);
        for (index, operation) in part.operations().filter(|(_, it)| !it.is_fail()) {
            let argument = &operation.call.value;
            let result = operation.result();
            let Some(meaning) = (object.meaning)(operation) else { continue };
            let (action, value) = match (meaning, object.holds) {
                (Meaning::Write(value), _) => (Action::Write(UNOBSERVED), Some(value)),
                (Meaning::Append(text), _) => (Action::Append(text), None),
                (Meaning::Mismatch(from), _) => (Action::Mismatch(observe(from)), None),
                (Meaning::Cas { from, to }, _) => {
                    (Action::Cas(observe(from), UNOBSERVED), Some(to))
                }
                (Meaning::Acquire, _) => (Action::Cas(INITIAL, HELD), None),
                (Meaning::Release, _) => (Action::Cas(HELD, INITIAL), None),
                (Meaning::Read(Value::Null), Holds::Text) => (Action::Read(INITIAL), None),
                (Meaning::Read(Value::Text(text)), Holds::Text) => {
                    (Action::Read(machine.insert(text, most)?), None)
                }
                (Meaning::Read(value), Holds::Values)
                    if value.is_null() || value == initial || part.has_written_type(value) =>
                {
                    (Action::Read(observe(value)), None)
                }
                (Meaning::Read(_), _) => {
                    let expected = "null or a value of the type that was written";
                    part.wrong_type(index, expected, findings);
                    continue;
                }
            };
            // A client may have passed on 0 or "false" to say that the comparison failed.
            let function = part.functions.named(&operation.call.f);
            let is_clear = !function.is_some_and(Function::is_conditional)
                || result.is_none_or(|it| it.is_null() || it.as_bool().is_some() || it == argument);
            if !is_clear {
                part.wrong_type(index, "null, true or false", findings);
            }
            let is_required = result.is_some() && is_clear;
            let invoked = part.order.invoked(index);
            let completed = result.map_or(Moment::NEVER, |_| part.order.completed(index));
            machine.steps.push(Step { index, action, invoked, completed, is_required });
            written.push(value);
        }
        for (position, value) in written.into_iter().enumerate() {
            let Some(value) = value else { continue };
            let mut action = machine.steps[position].action;
            if let Action::Write(state) | Action::Cas(_, state) = &mut action {
                *state = match (object.holds, value) {
                    (Holds::Text, Value::Text(text)) => machine.extend(INITIAL, text),
                    _ => states.get(value).copied().unwrap_or(UNOBSERVED),
                };
            }
            machine.steps[position].action = action;
        }
        if let (Holds::Text, Value::Text(text)) = (object.holds, initial) {
            machine.initial = machine.extend(INITIAL, text);
        }
        machine.prefixes.shrink_to_fit();
        Some(machine)
    }

    /// The memory of the strings that were read.
    pub fn bytes(&self) -> u64 {
        size_of_val(&self.prefixes[1..]) as u64
    }

    /// The state after `action`, if the action is possible in `state`.
    pub fn apply(&self, state: State, action: Action) -> Option<State> {
        match action {
            Action::Read(seen) => (state == seen).then_some(state),
            Action::Mismatch(from) => (state != from).then_some(state),
            Action::Write(to) => Some(to),
            Action::Cas(from, to) => (state == from).then_some(to),
            Action::Append(text) => Some(self.extend(state, text)),
        }
    }

    /// Whether a read began after a write had been acknowledged, and so could have missed it.
    pub fn has_read_after_write(&self) -> bool {
        let writes = self.steps.iter().filter(|it| it.is_required && !it.action.is_read_only());
        let first = writes.map(|write| write.completed).min().unwrap_or(Moment::NEVER);
        self.steps.iter().any(|it| matches!(it.action, Action::Read(_)) && it.invoked > first)
    }

    fn child(&self, state: State, byte: u8) -> Option<State> {
        let mut child = self.prefixes.get(state as usize)?.child;
        while child != 0 && self.prefixes[child as usize].byte != byte {
            child = self.prefixes[child as usize].sibling;
        }
        (child != 0).then_some(child)
    }

    fn extend(&self, state: State, text: &str) -> State {
        text.bytes().try_fold(state, |state, byte| self.child(state, byte)).unwrap_or(UNOBSERVED)
    }

    /// The state of `text`, unless the trie would have more than `most` nodes.
    fn insert(&mut self, text: &str, most: usize) -> Option<State> {
        text.bytes().try_fold(INITIAL, |state, byte| {
            self.child(state, byte).or_else(|| {
                let new = self.prefixes.len();
                if new >= most {
                    return None;
                }
                if new == self.prefixes.capacity() {
                    self.prefixes.reserve_exact(new.max(16).min(most - new));
                }
                let parent = &mut self.prefixes[state as usize];
                let sibling = std::mem::replace(&mut parent.child, new as State);
                self.prefixes.push(Prefix { byte, child: 0, sibling });
                Some(new as State)
            })
        })
    }
}
