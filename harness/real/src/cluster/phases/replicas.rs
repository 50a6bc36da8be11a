//! The final read of every client whose node is up. One client has read before, so that a read which
//! consumes has returned everything.

use super::load::{self, perform_aside};
use super::reads::{self, final_call, values};
use crate::cluster::run::Run;
use crate::cluster::threads::in_parallel;
use crate::error::Result;
use aftermath_core::check::{Call, Model, Operation, Value, is_complete};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// The last round of reads is made up to so often, until none of them fails.
const LAST_ROUNDS: usize = 3;

/// `first` is the client that has read, and `others` are the rest.
pub fn compare(run: &Run, first: usize, others: &[usize], deadline: Instant) -> Result<()> {
    let deadline = deadline.max(Instant::now() + Duration::from_nanos(run.plan.drain_ns / 3));
    match run.plan.workload.model {
        _ if others.is_empty() => Ok(()),
        Model::Set | Model::Counter => converge(run, first, others, deadline),
        Model::ListAppend | Model::RwRegister | Model::Log => catch_up(run, others, deadline),
        // The checker takes all these reads together.
        _ => {
            let calls = run.workload.lock().generator.final_calls();
            others.iter().try_for_each(|client| read_all(run, *client, &calls, deadline))
        }
    }
}

/// Whether the system turns this client away even without a fault: its node serves nobody, or only
/// one node serves, which may be another one by now.
fn is_turned_away(run: &Run, client: usize) -> bool {
    let recorded = run.recorded.lock();
    let first_fault = recorded.faults.iter().filter_map(|fault| fault.at).min();
    let until = first_fault.unwrap_or(recorded.load_end_ns);
    let mut in_load: BTreeMap<usize, bool> = BTreeMap::new();
    for operation in run.workload.lock().history.iter().filter(|op| op.completed_ns < until) {
        *in_load.entry(operation.client as usize).or_default() |= operation.is_ok();
    }
    // A replica may refuse writes and serve reads, so reads are the better evidence.
    let first_reads = run.first_reads.lock();
    let served = if first_reads.values().any(|is_ok| *is_ok) { &first_reads } else { &in_load };
    let nodes = |is_served: bool| -> BTreeSet<usize> {
        let clients = served.iter().filter(|(_, is_ok)| **is_ok == is_served);
        clients.map(|(client, _)| run.clients[*client].node).collect()
    };
    nodes(true).len() == 1 && !nodes(false).is_subset(&nodes(true))
        || served.get(&client) == Some(&false) && in_load.get(&client) != Some(&true)
}

fn report_failure(run: &Run, read: &Operation) {
    let client = run.describe_client(read.client as usize);
    let error = reads::error(read);
    if is_turned_away(run, read.client as usize) {
        run.note(format!("{client}, made no final read: {error}"));
    } else {
        // For a node that served this read before the load, the hint would hide its failure.
        let hint = match run.first_reads.lock().get(&(read.client as usize)) {
            Some(true) => "",
            _ => "; if only one node serves that read, write `final = \"one\"` in [client]",
        };
        run.doubt(format!(
            "{client}, could not make the final read, so a write that this node lacks could not \
             show: {error}{hint}"
        ));
    }
}

fn read_all(run: &Run, client: usize, calls: &[Call], deadline: Instant) -> Result<()> {
    let may_fail = is_turned_away(run, client);
    for call in calls {
        let read = reads::repeat(run, (client, call), deadline, |read, _| {
            // An unknown read of a queue may have consumed values.
            load::record(run, read.clone());
            read.is_ok() || may_fail
        })?;
        if !read.is_ok() {
            report_failure(run, &read);
            break;
        }
    }
    Ok(())
}

/// Lets one client after the other read until it has all writes. One that lacks some stays the last,
/// because the checker judges by that one.
fn catch_up(run: &Run, others: &[usize], deadline: Instant) -> Result<()> {
    let calls = run.workload.lock().generator.final_calls();
    let is_complete = || is_complete(run.plan.workload.model, &run.workload.lock().history);
    for client in others {
        if !is_complete() {
            break;
        }
        let mut pause = FIRST_PAUSE;
        read_all(run, *client, &calls, deadline)?;
        while !is_complete() && Instant::now() < deadline {
            std::thread::sleep(pause);
            pause = (2 * pause).min(LONGEST_PAUSE);
            read_all(run, *client, &calls, deadline)?;
        }
    }
    Ok(())
}

/// The last final read of each client.
struct Readers<'r> {
    run: &'r Run,
    served: BTreeMap<usize, Operation>,
    /// Those whose last attempt failed.
    failed: BTreeMap<usize, Operation>,
    /// Values that were written aside, and that the history must not see.
    hidden: Vec<Value>,
    /// The reads that are in the history.
    recorded: Vec<Operation>,
    changed: Instant,
}

impl Readers<'_> {
    /// Returns whether a client has reported pending work.
    fn read(&mut self, clients: &[usize]) -> Result<bool> {
        let mut has_pending = false;
        let begun_ns = self.run.now_ns();
        for read in in_parallel(clients, |client| perform_aside(self.run, *client, final_call())) {
            let (mut read, pending) = read?;
            // The reads of a round overlap, so that the checker takes none for merely late.
            read.invoked_ns = begun_ns;
            let client = read.client as usize;
            has_pending |= pending > 0;
            if let aftermath_core::check::Outcome::Ok(Value::List(values)) = &mut read.outcome {
                values.retain(|value| !self.hidden.contains(value));
            }
            if !read.is_ok() {
                self.failed.insert(client, read);
                continue;
            }
            let before = self.lacks();
            self.failed.remove(&client);
            self.served.insert(client, read);
            if self.lacks() != before {
                self.changed = Instant::now();
            }
        }
        Ok(has_pending)
    }

    /// Puts the last read of each client into the history.
    fn record(&mut self) {
        for read in self.served.values() {
            if !self.recorded.contains(read) {
                load::record(self.run, read.clone());
                self.recorded.push(read.clone());
            }
        }
    }

    /// For each client, the writes that another has read and it has not.
    fn lacks(&self) -> BTreeMap<usize, u64> {
        let sum = |read: &Operation| read.result().and_then(Value::as_int).unwrap_or(0);
        let highest = self.served.values().map(sum).max().unwrap_or(0);
        let workload = self.run.workload.lock();
        let writes = workload.history.iter().filter(|op| op.call.f == "add" && !op.is_fail());
        let written: BTreeSet<&Value> = writes.map(|write| &write.call.value).collect();
        let shown = |read| &BTreeSet::from_iter(values(read)) & &written;
        let all: BTreeSet<&Value> = self.served.values().flat_map(shown).collect();
        let lacks = |read| (all.len() - shown(read).len()) as u64 + highest.abs_diff(sum(read));
        self.served.iter().map(|(client, read)| (*client, lacks(read))).collect()
    }

    fn behind(&self) -> Vec<usize> {
        self.lacks().into_iter().filter(|(_, lacks)| *lacks > 0).map(|(client, _)| client).collect()
    }

    fn has_failed(&self, clients: &[usize]) -> bool {
        clients.iter().any(|client| self.failed.contains_key(client))
    }

    /// The clients that share no value with this one.
    fn disjoint_from(&self, first: usize) -> Vec<usize> {
        let own = BTreeSet::from_iter(values(&self.served[&first]));
        let is_disjoint =
            |read| !own.is_empty() && !values(read).iter().any(|value| own.contains(value));
        self.served
            .iter()
            .filter(|(_, read)| is_disjoint(read))
            .map(|(client, _)| *client)
            .collect()
    }
}

/// Reads until all clients have the same writes, or nothing changes any more.
fn converge(run: &Run, first: usize, others: &[usize], deadline: Instant) -> Result<()> {
    let last =
        run.workload.lock().history.iter().rfind(|op| op.is_ok() && op.call.f == "final").cloned();
    let Some(last) = last else { return Ok(()) };
    let mut readers = Readers {
        run,
        served: [(first, last.clone())].into(),
        failed: BTreeMap::new(),
        hidden: Vec::new(),
        recorded: vec![last],
        changed: Instant::now(),
    };
    let mut has_pending = readers.read(others)?;
    if let disjoint @ [_, ..] = &readers.disjoint_from(first)[..] {
        let consumes;
        (consumes, readers.hidden) = reads::consumes(run, first, disjoint)?;
        if consumes {
            run.note("`final` consumes what it reads, so only one client's result counts".into());
            return Ok(());
        }
    }
    let drain = Duration::from_nanos(run.plan.drain_ns);
    let mut pause = FIRST_PAUSE;
    loop {
        let mut open = BTreeSet::from_iter(readers.behind());
        let is_stable =
            run.plan.default_drain && readers.changed.elapsed() >= drain / 3 && !has_pending;
        open.retain(|_| !is_stable);
        open.extend(readers.failed.keys().filter(|client| !is_turned_away(run, **client)));
        if open.is_empty() || Instant::now() >= deadline {
            break;
        }
        std::thread::sleep(pause);
        pause = (2 * pause).min(LONGEST_PAUSE);
        has_pending = readers.read(&Vec::from_iter(open))?;
    }
    readers.record();
    // The checker judges by the last reads of the history, so those must be the incomplete ones. A
    // write of unknown outcome is lost only if a read has seen it before they began.
    for _ in 0..LAST_ROUNDS {
        let behind @ [_, ..] = &readers.behind()[..] else { break };
        std::thread::sleep(FIRST_PAUSE);
        has_pending |= readers.read(behind)?;
        readers.record();
        if !readers.has_failed(behind) {
            break;
        }
    }
    if let behind @ [_, ..] = &readers.behind()[..] {
        let is_unsettled =
            has_pending || readers.changed.elapsed() < drain / 6 || readers.has_failed(behind);
        let lacks = readers.lacks();
        let mut recorded = run.recorded.lock();
        recorded.replicas = lacks.into_iter().collect();
        if is_unsettled {
            let client = run.describe_client(behind[0]);
            recorded.pending = Some(format!("the final read of {client}, was still catching up"));
        }
    }
    readers.failed.values().for_each(|read| report_failure(run, read));
    Ok(())
}
