//! The operations on one key, and the tests for evidence that the checkers share.

use super::findings::{Findings, UNEXPECTED};
use crate::function::Functions;
use crate::history::{Call, Operation};
use crate::order::Order;
use crate::value::Value;
use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};

/// The operations on one key. In models without keys, that is the whole history.
pub(crate) struct Part<'a> {
    pub functions: &'static Functions,
    pub key: &'a Value,
    pub history: &'a [Operation],
    pub order: &'a Order,
    /// Indices in `history`, in the order of invocation.
    indices: Vec<usize>,
    /// The types of the values that were written.
    types: Vec<Discriminant<Value>>,
}

impl<'a> Part<'a> {
    /// Splits a history by `key_of`.
    pub fn by_key(
        functions: &'static Functions,
        history: &'a [Operation],
        order: &'a Order,
        key_of: fn(&Call) -> &Value,
    ) -> Vec<Part<'a>> {
        let mut parts: BTreeMap<&Value, Part> = BTreeMap::new();
        for (index, Operation { call, .. }) in history.iter().enumerate() {
            let key = key_of(call);
            let part = parts.entry(key).or_insert_with(|| Part {
                functions,
                key,
                history,
                order,
                indices: Vec::new(),
                types: Vec::new(),
            });
            part.indices.push(index);
            if let Some(write) = functions.named(&call.f).filter(|function| function.is_write()) {
                let written = discriminant(write.written(&call.value));
                if !part.types.contains(&written) {
                    part.types.push(written);
                }
            }
        }
        let mut parts: Vec<Part> = parts.into_values().collect();
        for part in &mut parts {
            part.indices.sort_by_cached_key(|index| order.invoked(*index));
        }
        parts
    }

    /// The operations with their indices, in the order of invocation.
    pub fn operations(&self) -> impl ExactSizeIterator<Item = (usize, &'a Operation)> {
        self.indices.iter().map(|index| (*index, &self.history[*index]))
    }

    /// The operations from the first final read on.
    pub fn since_first_final(&self) -> impl Iterator<Item = &'a Operation> {
        self.operations().map(|(_, it)| it).skip_while(|it| !is_whole_read(it))
    }

    /// Whether `value` has a type that was written. If not, the client probably forgot to convert
    /// it, as with "17" for 17, and the system is not to blame.
    pub fn has_written_type(&self, value: &Value) -> bool {
        self.types.is_empty() || self.types.contains(&discriminant(value))
    }

    /// The values that a final read returned, unless they have the wrong type.
    pub fn final_values(&self, index: usize, findings: &mut Findings) -> Option<&'a [Value]> {
        let values = self.history[index].result()?.as_collection();
        let values = values.filter(|values| values.iter().all(|it| self.has_written_type(it)));
        if values.is_none() {
            self.wrong_type(index, "a list of values of the type that was written", findings);
        }
        values
    }

    pub fn wrong_type(&self, index: usize, expected: &str, findings: &mut Findings) {
        let operation = &self.history[index];
        let call = &operation.call;
        let result = operation.result().unwrap_or(&Value::Null);
        findings.doubt(format!("{call} returned {result}, but must return {expected}"));
    }

    /// Those of these reads, which are in the order of invocation, that no later one follows.
    pub fn last_of(&self, mut reads: Vec<usize>) -> Vec<usize> {
        let latest = reads.last().copied();
        reads.retain(|read| latest.is_some_and(|latest| !self.order.precedes(*read, latest)));
        reads
    }

    /// Records a doubt unless the final read `last` began after every acknowledged write.
    pub fn require_final(&self, last: Option<usize>, findings: &mut Findings) {
        let Some(last) = last else {
            let place = if self.key.is_null() { "" } else { &format!(" of key {}", self.key) };
            return findings.incomplete(format!("no final read{place} succeeded"));
        };
        let late = self.operations().find(|(index, operation)| {
            self.functions.is_acknowledged_write(operation) && !self.order.precedes(*index, last)
        });
        if let Some((_, Operation { call, .. })) = late {
            findings.incomplete(format!("the final read began before {call} was acknowledged"));
        }
    }

    /// Keeps in `earliest` the operation that completed first.
    pub fn keep_earliest(&self, earliest: &mut Option<usize>, index: usize) {
        if earliest.is_none_or(|old| self.order.completed(index) < self.order.completed(old)) {
            *earliest = Some(index);
        }
    }
}

/// Whether an operation reads all of a set, a queue or a counter.
pub(crate) fn is_whole_read(operation: &Operation) -> bool {
    matches!(&*operation.call.f, "final" | "read")
}

/// The attempts to write one value to a set or a queue.
#[derive(Default)]
pub(crate) struct Writes {
    /// The number of those that did not fail.
    pub possible: u64,
    /// The first of those to be invoked.
    pub first: Option<usize>,
    /// The first to be acknowledged.
    pub acknowledged: Option<usize>,
    pub failed: Option<usize>,
}

impl Writes {
    pub fn push(&mut self, part: &Part, index: usize) {
        let operation = &part.history[index];
        if operation.is_fail() {
            self.failed.get_or_insert(index);
            return;
        }
        self.possible += 1;
        self.first.get_or_insert(index);
        if operation.is_ok() {
            part.keep_earliest(&mut self.acknowledged, index);
        }
    }

    /// The witness, if no write can have caused `read` to see the value.
    pub fn unexpected(&self, part: &Part, read: usize) -> Option<Vec<usize>> {
        let is_explained = self.first.is_some_and(|write| !part.order.precedes(read, write));
        (!is_explained).then(|| self.first.or(self.failed).into_iter().chain([read]).collect())
    }
}

/// The values that occur only in final reads. One read can have millions, so little is kept of each.
#[derive(Default)]
pub(crate) struct Unwritten<'a> {
    values: Vec<&'a Value>,
    /// The least value, and the first read to complete that saw it.
    least: Option<(&'a Value, Option<usize>)>,
}

impl<'a> Unwritten<'a> {
    pub fn push(&mut self, part: &Part, value: &'a Value, read: usize) {
        self.values.push(value);
        self.least.take_if(|(least, _)| value < *least);
        let (least, earliest) = self.least.get_or_insert((value, None));
        if value == *least {
            part.keep_earliest(earliest, read);
        }
    }

    pub fn report(mut self, findings: &mut Findings) {
        let Some((_, Some(read))) = self.least else { return };
        self.values.sort_unstable();
        self.values.dedup();
        for value in self.values {
            findings.add(UNEXPECTED, 1, value, &[read]);
        }
    }
}
