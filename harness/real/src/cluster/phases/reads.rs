//! Reads that stay out of the history: whether the store starts empty, and what the client's `final`
//! can show at all.

use super::load::perform_aside;
use crate::cluster::run::Run;
use crate::cluster::threads::in_parallel;
use crate::error::{Error, Result};
use aftermath_core::check::{Call, DataType, Operation, Outcome, Value};
use aftermath_core::cluster::FinalRead;
use std::thread::sleep;
use std::time::{Duration, Instant};

const RETRY: Duration = Duration::from_millis(100);

/// A client gets this long for its first read.
const FIRST_READ_WITHIN: Duration = Duration::from_secs(1);

/// The longest wait for a value that was written to show.
const SHOWS_WITHIN: Duration = Duration::from_secs(10);

/// A client that is dealt none of some new values is asked for this long.
const DEALT_WITHIN: Duration = Duration::from_secs(2);

const VALUES_TRIED: u32 = 3;

pub fn final_call() -> Call {
    Call::new("final", ())
}

/// The values that a final read has returned, without what surrounds them, such as their offsets.
pub fn written<'r>(run: &Run, read: &'r Operation) -> Vec<&'r Value> {
    read.result().into_iter().flat_map(|all| run.plan.workload().model.values(all)).collect()
}

pub fn error(operation: &Operation) -> &str {
    match &operation.outcome {
        Outcome::Ok(_) => "",
        Outcome::Fail(error) | Outcome::Unknown(error) => error,
    }
}

/// Repeats a call until `is_done` accepts its outcome and its pending work, or the deadline passes.
/// Returns the last attempt.
pub fn repeat(
    run: &Run,
    (client, call): (usize, &Call),
    deadline: Instant,
    mut is_done: impl FnMut(&Operation, u64) -> bool,
) -> Result<Operation> {
    loop {
        let (operation, pending) = perform_aside(run, client, call.clone())?;
        if is_done(&operation, pending) || Instant::now() >= deadline {
            return Ok(operation);
        }
        sleep(RETRY);
    }
}

/// Reads with all clients before the first write. Each run writes the same values, so those of an
/// earlier one would hide a loss.
pub fn check_empty(run: &Run) -> Result<()> {
    if !run.plan.workload().model.has_final() || run.spec.client.final_read == FinalRead::One {
        return Ok(());
    }
    let deadline = Instant::now() + FIRST_READ_WITHIN;
    let reads = in_parallel(run.clients_up(), |client| {
        let read = repeat(run, (client, &final_call()), deadline, |read, _| read.is_ok());
        // It may have subscribed to a queue.
        run.clients[client].client.lock().stop();
        read
    });
    let reads = reads.into_iter().collect::<Result<Vec<_>, _>>()?;
    let (served, failed): (Vec<_>, Vec<_>) = reads.iter().partition(|read| read.is_ok());
    run.first_reads.lock().extend(reads.iter().map(|read| (read.client as usize, read.is_ok())));
    let data_type = DataType::of(run.plan.workload().model);
    if let Some(read) = served.iter().find(|read| data_type.finds_a_write(read)) {
        return Err(Error::Setup(format!(
            "the store had values before the load, which would hide a loss: {} got {read}; keep the \
             data in $DIR or a `private` folder, which are empty in each run",
            run.describe_client(read.client as usize) + ","
        )));
    }
    if let Some(read) = failed.first().filter(|_| served.is_empty()) {
        run.note(format!(
            "the store was not seen to start empty, because `final` failed: {}",
            error(read)
        ));
    }
    Ok(())
}

fn shows_within(run: &Run) -> Duration {
    SHOWS_WITHIN.min(Duration::from_nanos(run.plan.drain_ns))
}

/// Writes a new value so many times. Returns it, and whether each write was acknowledged. A value
/// that is turned down is replaced, since a client may abort some on purpose.
fn write_new(run: &Run, client: usize, times: usize) -> Result<(Value, bool)> {
    let mut values_left = VALUES_TRIED;
    let (call, mut is_acknowledged) = loop {
        let call = run.workload.lock().generator().next_write(client as u64);
        let (write, _) = perform_aside(run, client, call.clone())?;
        values_left -= 1;
        if !write.is_fail() || values_left == 0 {
            break (call, write.is_ok());
        }
    };
    for _ in 1..times {
        is_acknowledged &= perform_aside(run, client, call.clone())?.0.is_ok();
    }
    Ok((call.value, is_acknowledged))
}

/// Whether a value that is written twice is read twice; `None` if the writes or the reads failed.
/// It leaves only this client running.
pub fn shows_duplicates(run: &Run, client: usize) -> Result<Option<bool>> {
    let consumes = DataType::of(run.plan.workload().model).final_read_consumes();
    let others = run.clients.iter().enumerate().filter(|(other, _)| *other != client);
    in_parallel(others, |(_, slot)| slot.client.lock().stop());
    // A third write shows when the first two have arrived.
    let ((twice, true), (marker, true)) = (write_new(run, client, 2)?, write_new(run, client, 1)?)
    else {
        return Ok(None);
    };
    let mut copies = 0;
    let mut rounds_after = 0;
    repeat(run, (client, &final_call()), Instant::now() + shows_within(run), |read, pending| {
        let values = written(run, read);
        let found = values.iter().filter(|value| ***value == twice).count();
        copies = if consumes { copies + found } else { copies.max(found) };
        rounds_after += u32::from(rounds_after > 0 || values.contains(&&marker));
        copies > 1 || rounds_after > 1 && pending == 0
    })?;
    Ok((copies > 1 || rounds_after > 0).then_some(copies > 1))
}

/// Whether a final read takes values away from the other clients: `first` writes some, and never
/// sees one that another has read. Also returns the values that were written.
pub fn consumes(run: &Run, first: usize, others: &[usize]) -> Result<(bool, Vec<Value>)> {
    // A broker may deal them out to all subscribers in turn.
    let new = (0..2 * run.clients.len()).map(|_| Ok(write_new(run, first, 1)?.0));
    let new = new.collect::<Result<Vec<_>>>()?;
    let deadline = Instant::now() + DEALT_WITHIN;
    let is_new = |value: &&Value| new.contains(value);
    let mut taken = Vec::new();
    for client in others {
        let has_new = |read: &Operation, _| written(run, read).iter().any(is_new);
        let read = repeat(run, (*client, &final_call()), deadline, has_new)?;
        taken.extend(written(run, &read).into_iter().filter(is_new).cloned());
    }
    let sees = |read: &Operation| written(run, read).iter().any(|value| taken.contains(value));
    let deadline = Instant::now() + shows_within(run);
    let read =
        repeat(run, (first, &final_call()), deadline, |read, _| taken.is_empty() || sees(read))?;
    Ok((!taken.is_empty() && read.is_ok() && !sees(&read), new))
}
