//! Finds out whether a store still has acknowledged data after all of its hosts and disks are lost.
//!
//! No real store has. One that does keeps its data where faults cannot reach it, so its histories
//! prove nothing. A store may start with data of its own, so each test compares with its first start.

use crate::data_types::{DataType, Model};
use crate::generator::Generator;
use crate::history::{Call, Operation};
use crate::value::Value;

/// The number of writes before the loss. With one more, their values still have one digit each.
const WRITES: usize = 8;

/// A running store that can lose everything.
pub trait LosableStore {
    /// Performs a call, beginning with this client. It is repeated, also by other clients, until it
    /// succeeds. Returns the last attempt, or `None` if the store cannot be run any more.
    fn perform(&mut self, client: usize, call: &Call) -> Option<Operation>;

    /// Loses every host with its disk, and starts it again.
    fn lose_everything(&mut self);
}

/// Whether the store has shown acknowledged data after it had lost everything. It is false if the
/// store did not answer.
///
/// With `varies_data`, the store gets equally many calls before the loss, but other data. A
/// comparison of the two tests shows who carries the data across the loss.
pub fn survives_total_loss(
    model: Model,
    keys: u32,
    varies_data: bool,
    store: &mut dyn LosableStore,
) -> bool {
    let mut generator = Generator::new(model, 0, false, keys);
    let mut writes: Vec<Call> = (0..WRITES).map(|_| generator.next_write(0)).collect();
    let other_write = generator.next_write(0);
    let reads = generator.final_calls();
    if varies_data && let Some(read) = reads.first() {
        // All writes of a counter are equal, so it gets one fewer.
        let last = &mut writes[WRITES - 1];
        *last = if other_write == *last { read.clone() } else { other_write };
    }
    let survives = match model {
        Model::Ping => None,
        Model::UniqueIds => ids_continue(store, &writes),
        Model::Mutex => lock_stays_held(store, &writes[0], &generator.recovery_write(1)),
        _ if model.has_final() => read_finds_a_write(store, model, &writes, &reads[0]),
        _ => keys_keep_their_values(store, &writes, &reads),
    };
    survives.unwrap_or(false)
}

/// For a data type whose final read returns everything. That read may remove what it returns, so
/// none is made between the writes and the loss.
fn read_finds_a_write(
    store: &mut dyn LosableStore,
    model: Model,
    writes: &[Call],
    read: &Call,
) -> Option<bool> {
    let at_first = store.perform(0, read);
    results(store, writes)?;
    store.lose_everything();
    let after = store.perform(0, read)?;
    let is_initial = at_first.is_some_and(|first| sorted_result(&first) == sorted_result(&after));
    Some(DataType::of(model).finds_a_write(&after) && !is_initial)
}

/// For a data type that is read key by key, or in a transaction.
fn keys_keep_their_values(
    store: &mut dyn LosableStore,
    writes: &[Call],
    reads: &[Call],
) -> Option<bool> {
    let at_first = results(store, reads)?;
    results(store, writes)?;
    let before = results(store, reads)?;
    store.lose_everything();
    let after = results(store, reads)?;
    Some((0..reads.len()).any(|nth| after[nth] == before[nth] && after[nth] != at_first[nth]))
}

/// Whether ids that count upwards go on where they had stopped. Ids that come from a clock or from
/// chance need no storage, and they do not count in even steps across an outage.
fn ids_continue(store: &mut dyn LosableStore, calls: &[Call]) -> Option<bool> {
    let mut ids = results(store, calls)?;
    store.lose_everything();
    ids.extend(results(store, &calls[..1])?);
    let numbers: Vec<i64> = ids.iter().map(last_number).collect::<Option<_>>()?;
    let step = numbers[1].checked_sub(numbers[0])?;
    let is_even = numbers.windows(2).all(|pair| pair[1].checked_sub(pair[0]) == Some(step));
    Some(step != 0 && is_even)
}

/// An integer id, or the number at the end of one such as `"order-17"`.
fn last_number(id: &Value) -> Option<i64> {
    match id {
        Value::Text(text) => {
            text.rsplit(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
        }
        other => other.as_int(),
    }
}

/// Whether a second client is refused a lock from before the loss, although it gets another one.
fn lock_stays_held(store: &mut dyn LosableStore, acquire: &Call, other: &Call) -> Option<bool> {
    let is_granted = |operation: Operation| Model::Mutex.is_acknowledged_write(&operation);
    let was_granted = is_granted(store.perform(0, acquire)?);
    store.lose_everything();
    let grants_locks = is_granted(store.perform(1, other)?);
    Some(was_granted && grants_locks && !is_granted(store.perform(1, acquire)?))
}

fn results(store: &mut dyn LosableStore, calls: &[Call]) -> Option<Vec<Value>> {
    calls.iter().map(|call| store.perform(0, call)?.result().cloned()).collect()
}

fn sorted_result(read: &Operation) -> Option<Value> {
    let mut result = read.result()?.clone();
    if let Value::List(values) = &mut result {
        values.sort();
    }
    Some(result)
}
