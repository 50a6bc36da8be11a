//! The final read of every client whose node is up, so that a write which one replica lacks shows.
//! One client has read before, so that a read which consumes has returned everything.
//!
//! A replica that lags has lost nothing. So a client that lacks writes reads again until it has
//! them or the time is over, and only its last reads go into the history:
//!
//! ```text
//!  c1  {1, 2, 3}
//!  c2  {1}        {1, 2}   {1, 2, 3}            caught up
//!  c3  {1, 3}     {1, 3}   {1, 3}     {1, 3}    stays behind, so the checker finds 2 lost
//! ```
//!
//! Any client may know of pending work that the first has not reported. It then reads again too, and
//! if the counts still differ at the end, no missing write counts as lost.

use super::load::{self, perform_aside};
use super::reads::{self, final_call, values};
use crate::cluster::run::Run;
use crate::cluster::threads::in_parallel;
use crate::error::Result;
use aftermath_core::check::{Call, DataType, Operation, Outcome, Replicas, Value, is_complete};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// The most attempts at a last round of reads in which none fails.
const LAST_ROUNDS: usize = 3;

/// Makes the final reads of `others`. `first` is the client that has already made its own.
pub fn compare(run: &Run, first: usize, others: &[usize], deadline: Instant) -> Result<()> {
    let deadline = deadline.max(Instant::now() + Duration::from_nanos(run.plan.drain_ns / 3));
    match DataType::of(run.plan.workload.model).replicas {
        _ if others.is_empty() => Ok(()),
        Replicas::Converge => converge(run, first, others, deadline),
        Replicas::CatchUp => catch_up(run, others, deadline),
        Replicas::ReadOnce => {
            others.iter().try_for_each(|client| read_until(run, *client, deadline, || true))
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
    let served: &BTreeMap<usize, bool> =
        if first_reads.values().any(|is_ok| *is_ok) { &first_reads } else { &in_load };
    let mut serving = BTreeSet::new();
    let mut refusing = BTreeSet::new();
    for (reader, is_served) in served {
        let nodes = if *is_served { &mut serving } else { &mut refusing };
        nodes.insert(run.clients[*reader].node);
    }
    let has_one_server = serving.len() == 1 && !refusing.is_subset(&serving);
    let was_never_served =
        served.get(&client) == Some(&false) && in_load.get(&client) != Some(&true);
    has_one_server || was_never_served
}

/// Records a final read that has failed. It casts doubt on the run, unless it was to be expected.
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

/// Records the pending work in the last read of a client. If that differs from what the first reader
/// found stuck, the work has moved or each node has its own, and its amount is not known.
fn record_pending(run: &Run, client: usize, pending: u64) {
    let client = run.describe_client(client);
    let mut recorded = run.recorded.lock();
    let stuck = recorded.stuck;
    if pending != stuck && recorded.pending.is_none() {
        let why =
            format!("{client}, reported `pending` as {pending}, and another client as {stuck}");
        recorded.pending = Some(why);
        recorded.stuck = 0;
    }
}

/// Makes the final calls with one client, and repeats each until it succeeds. Returns the pending
/// work; `None` if a call has failed for good.
fn read_all(run: &Run, client: usize, calls: &[Call], deadline: Instant) -> Result<Option<u64>> {
    let may_fail = is_turned_away(run, client);
    let mut most_pending = 0;
    for call in calls {
        let read = reads::repeat(run, (client, call), deadline, |read, pending| {
            most_pending = most_pending.max(pending);
            // An unknown read of a queue may have consumed values.
            load::record(run, read.clone());
            read.is_ok() || may_fail
        })?;
        if !read.is_ok() {
            report_failure(run, &read);
            return Ok(None);
        }
    }
    Ok(Some(most_pending))
}

/// Lets a client read until `is_done`, and until it has no more work pending than is known to be
/// stuck.
fn read_until(
    run: &Run,
    client: usize,
    deadline: Instant,
    is_done: impl Fn() -> bool,
) -> Result<()> {
    let calls = run.workload.lock().generator.final_calls();
    let stuck = run.recorded.lock().stuck;
    let mut pause = FIRST_PAUSE;
    let mut pending = read_all(run, client, &calls, deadline)?;
    while (pending > Some(stuck) || !is_done()) && Instant::now() < deadline {
        std::thread::sleep(pause);
        pause = (2 * pause).min(LONGEST_PAUSE);
        pending = read_all(run, client, &calls, deadline)?.or(pending);
    }
    if let Some(pending) = pending {
        record_pending(run, client, pending);
    }
    Ok(())
}

fn has_all_writes(run: &Run) -> bool {
    is_complete(run.plan.workload.model, &run.workload.lock().history)
}

/// Lets one client after the other read until it has all writes. One that lacks some stays the last,
/// because the checker judges by that one.
fn catch_up(run: &Run, others: &[usize], deadline: Instant) -> Result<()> {
    for client in others {
        if !has_all_writes(run) {
            break;
        }
        read_until(run, *client, deadline, || has_all_writes(run))?;
    }
    Ok(())
}

/// The last final read of each client.
struct Readers<'r> {
    run: &'r Run,
    served: BTreeMap<usize, Operation>,
    /// The work that each client reported in that read.
    pending: BTreeMap<usize, u64>,
    /// Those whose last attempt failed.
    failed: BTreeMap<usize, Operation>,
    /// Values that were written aside, and that the history must not see.
    hidden: Vec<Value>,
    /// The reads that are in the history.
    recorded: Vec<Operation>,
    /// When it last changed which client lacks how many writes.
    changed: Instant,
}

impl Readers<'_> {
    /// Makes one round of reads.
    fn read(&mut self, clients: &[usize]) -> Result<()> {
        let begun_ns = self.run.now_ns();
        for read in in_parallel(clients, |client| perform_aside(self.run, *client, final_call())) {
            let (mut read, pending) = read?;
            // The reads of a round overlap, so that the checker takes none for merely late.
            read.invoked_ns = begun_ns;
            let client = read.client as usize;
            if let Outcome::Ok(Value::List(values)) = &mut read.outcome {
                values.retain(|value| !self.hidden.contains(value));
            }
            if !read.is_ok() {
                self.failed.insert(client, read);
                continue;
            }
            let before = self.lacks();
            self.failed.remove(&client);
            self.served.insert(client, read);
            self.pending.insert(client, pending);
            if self.lacks() != before {
                self.changed = Instant::now();
            }
        }
        Ok(())
    }

    /// The clients that have reported pending work.
    fn busy(&self) -> Vec<usize> {
        self.pending
            .iter()
            .filter(|(_, pending)| **pending > 0)
            .map(|(client, _)| *client)
            .collect()
    }

    /// Whether all clients have reported the work that the first one found stuck, and no other.
    fn agree_on_pending(&self) -> bool {
        let stuck = self.run.recorded.lock().stuck;
        self.pending.values().all(|pending| *pending == stuck)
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
        let model = self.run.plan.workload.model;
        let operations = workload.history.iter();
        let writes = operations
            .filter(|operation| model.is_write(&operation.call.f) && !operation.is_fail());
        let written: BTreeSet<&Value> = writes.map(|write| &write.call.value).collect();
        let shown = |read| &BTreeSet::from_iter(values(read)) & &written;
        let all: BTreeSet<&Value> = self.served.values().flat_map(shown).collect();
        let lacks = |read| (all.len() - shown(read).len()) as u64 + highest.abs_diff(sum(read));
        self.served.iter().map(|(client, read)| (*client, lacks(read))).collect()
    }

    /// The clients that lack a write.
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
    let stuck = run.recorded.lock().stuck;
    let mut readers = Readers {
        run,
        served: [(first, last.clone())].into(),
        pending: [(first, stuck)].into(),
        failed: BTreeMap::new(),
        hidden: Vec::new(),
        recorded: vec![last],
        changed: Instant::now(),
    };
    readers.read(others)?;
    // Reads that share no value suggest that the first one has taken the values away.
    let disjoint = readers.disjoint_from(first);
    if !disjoint.is_empty() {
        let (consumes, written) = reads::consumes(run, first, &disjoint)?;
        readers.hidden = written;
        if consumes {
            run.note("`final` consumes what it reads, so only one client's result counts".into());
            return Ok(());
        }
    }
    wait_for_agreement(&mut readers, deadline)?;
    readers.record();
    read_last_rounds(&mut readers)?;
    record_differences(&readers);
    // Work that seemed stuck may have been done since.
    if readers.busy().is_empty() && has_all_writes(run) {
        run.recorded.lock().stuck = 0;
    }
    for (client, pending) in &readers.pending {
        record_pending(run, *client, *pending);
    }
    for read in readers.failed.values() {
        report_failure(run, read);
    }
    Ok(())
}

/// Repeats the reads that have failed, lack writes or report other pending work. With the default
/// drain time, it gives up on missing writes once nothing has changed for a third of that time.
fn wait_for_agreement(readers: &mut Readers, deadline: Instant) -> Result<()> {
    let run = readers.run;
    let drain = Duration::from_nanos(run.plan.drain_ns);
    let mut pause = FIRST_PAUSE;
    loop {
        let has_pending = !readers.busy().is_empty();
        let is_stable =
            run.plan.default_drain && readers.changed.elapsed() >= drain / 3 && !has_pending;
        let mut again = BTreeSet::new();
        if !is_stable {
            again.extend(readers.behind());
        }
        if !readers.agree_on_pending() {
            again.extend(readers.busy());
        }
        again.extend(readers.failed.keys().filter(|client| !is_turned_away(run, **client)));
        if again.is_empty() || Instant::now() >= deadline {
            return Ok(());
        }
        std::thread::sleep(pause);
        pause = (2 * pause).min(LONGEST_PAUSE);
        let clients: Vec<usize> = again.into_iter().collect();
        readers.read(&clients)?;
    }
}

/// Lets the clients that are still behind read once more. The checker judges by the last reads of
/// the history, so those must be the incomplete ones. A write of unknown outcome is lost only if a
/// read has seen it before they began.
fn read_last_rounds(readers: &mut Readers) -> Result<()> {
    for _ in 0..LAST_ROUNDS {
        let behind = readers.behind();
        if behind.is_empty() {
            break;
        }
        std::thread::sleep(FIRST_PAUSE);
        readers.read(&behind)?;
        readers.record();
        if !readers.has_failed(&behind) {
            break;
        }
    }
    Ok(())
}

/// Records how many writes each client lacks, and whether they might still have arrived.
fn record_differences(readers: &Readers) {
    let run = readers.run;
    let behind = readers.behind();
    let Some(first_behind) = behind.first() else { return };
    let drain = Duration::from_nanos(run.plan.drain_ns);
    let is_unsettled = readers.changed.elapsed() < drain / 6 || readers.has_failed(&behind);
    let lacks = readers.lacks();
    let mut recorded = run.recorded.lock();
    recorded.replicas = lacks.into_iter().collect();
    if is_unsettled {
        let client = run.describe_client(*first_behind);
        recorded.pending = Some(format!("the final read of {client}, was still catching up"));
    }
}
