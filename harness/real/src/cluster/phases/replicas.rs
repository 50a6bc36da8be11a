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
//! All reads of transactions go into the history, because a late one may break their isolation.
//!
//! Any client may know of pending work that the first has not reported. It then reads again too, and
//! if the counts still differ at the end, no missing write counts as lost.

use super::load::{self, perform_aside};
use super::{missing_writes, reads};
use crate::cluster::run::Run;
use crate::cluster::threads::in_parallel;
use crate::error::Result;
use aftermath_core::check::{
    Call, DataType, Model, Operation, Outcome, Replicas, Value, is_complete,
};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// The most attempts at a last round of reads in which none fails.
const LAST_ROUNDS: usize = 3;

/// Makes the final reads of `others`. `first` is the client that has already made its own.
pub fn compare(run: &Run, first: usize, others: &[usize], deadline: Instant) -> Result<()> {
    let deadline = deadline.max(Instant::now() + Duration::from_nanos(run.plan.drain_ns / 3));
    match DataType::of(run.plan.workload().model).replicas {
        _ if others.is_empty() => Ok(()),
        Replicas::Converge | Replicas::CatchUp => converge(run, first, others, deadline),
        Replicas::ReadOnce => {
            others.iter().try_for_each(|client| read_once(run, *client, deadline))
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
             be detected: {error}{hint}"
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

/// Lets a client read until it has no more work pending than is known to be stuck.
fn read_once(run: &Run, client: usize, deadline: Instant) -> Result<()> {
    let calls = run.workload.lock().generator().final_calls();
    let stuck = run.recorded.lock().stuck;
    let mut pause = FIRST_PAUSE;
    let mut pending = read_all(run, client, &calls, deadline)?;
    while pending > Some(stuck) && Instant::now() < deadline {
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
    is_complete(run.plan.workload().model, &run.workload.lock().history)
}

/// The last final reads of each client.
struct Readers<'r> {
    run: &'r Run,
    /// The calls that together read everything.
    calls: Vec<Call>,
    /// For each client, a read for each of those calls.
    served: BTreeMap<usize, Vec<Operation>>,
    /// For each of those clients, the number of writes that it lacks.
    lacks: BTreeMap<usize, u64>,
    /// The work that each client reported in those reads.
    pending: BTreeMap<usize, u64>,
    /// Those whose last attempt failed.
    failed: BTreeMap<usize, Operation>,
    /// Values that were written aside, and that the history must not see.
    hidden: Vec<Value>,
    /// The clients whose last reads are not yet in the history.
    unrecorded: BTreeSet<usize>,
    /// When it last changed which client lacks how many writes.
    changed: Instant,
}

impl<'r> Readers<'r> {
    /// Starts with the reads that `first` has made; `None` if one of them has never succeeded.
    fn new(run: &'r Run, first: usize) -> Option<Readers<'r>> {
        let stuck = run.recorded.lock().stuck;
        let mut workload = run.workload.lock();
        let calls = workload.generator().final_calls();
        let last_read =
            |call: &Call| workload.history.iter().rfind(|read| read.is_ok() && read.call == *call);
        let reads = calls.iter().map(|call| last_read(call).cloned()).collect::<Option<_>>()?;
        Some(Readers {
            run,
            calls,
            served: [(first, reads)].into(),
            lacks: [(first, 0)].into(),
            pending: [(first, stuck)].into(),
            failed: BTreeMap::new(),
            hidden: Vec::new(),
            unrecorded: BTreeSet::new(),
            changed: Instant::now(),
        })
    }

    /// Makes one round of reads. A client whose read fails keeps those of its last whole round.
    fn read(&mut self, clients: &[usize]) -> Result<()> {
        let run = self.run;
        let model = run.plan.workload().model;
        let records_all = DataType::of(model).replicas == Replicas::CatchUp;
        let mut round: BTreeMap<usize, (Vec<Operation>, u64)> =
            clients.iter().map(|client| (*client, Default::default())).collect();
        for call in &self.calls {
            let begun_ns = run.now_ns();
            let perform = |client: &usize| perform_aside(run, *client, call.clone());
            for answer in in_parallel(round.keys(), perform) {
                let (mut read, pending) = answer?;
                // The reads of a round overlap, so that the checker takes none for merely late.
                read.invoked_ns = begun_ns;
                if let Outcome::Ok(Value::List(items)) = &mut read.outcome {
                    items.retain(|item| !is_hidden(model, &self.hidden, item));
                }
                if records_all {
                    load::record(run, read.clone());
                }
                let client = read.client as usize;
                if read.is_ok() {
                    let (reads, most_pending) = round.entry(client).or_default();
                    reads.push(read);
                    *most_pending = pending.max(*most_pending);
                } else {
                    round.remove(&client);
                    self.failed.insert(client, read);
                }
            }
        }
        for (client, (reads, pending)) in round {
            self.failed.remove(&client);
            self.served.insert(client, reads);
            // Records may appear a while after the work that held them back has ended.
            if self.pending.insert(client, pending).is_some_and(|before| before != pending) {
                self.changed = Instant::now();
            }
            if !records_all {
                self.unrecorded.insert(client);
            }
        }
        let lacks = missing_writes::count(model, &run.workload.lock().history, &self.served);
        if lacks != self.lacks {
            self.lacks = lacks;
            self.changed = Instant::now();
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

    /// Puts the last reads of each client into the history.
    fn record(&mut self) {
        for client in std::mem::take(&mut self.unrecorded) {
            for read in &self.served[&client] {
                load::record(self.run, read.clone());
            }
        }
    }

    /// The clients that lack a write.
    fn behind(&self) -> Vec<usize> {
        self.lacks.iter().filter(|(_, lacks)| **lacks > 0).map(|(client, _)| *client).collect()
    }

    fn has_failed(&self, clients: &[usize]) -> bool {
        clients.iter().any(|client| self.failed.contains_key(client))
    }

    /// The written values that a client has read.
    fn values(&self, client: usize) -> BTreeSet<&Value> {
        self.served[&client].iter().flat_map(|read| reads::written(self.run, read)).collect()
    }

    /// The clients that share no value with this one.
    fn disjoint_from(&self, first: usize) -> Vec<usize> {
        let own = self.values(first);
        let clients = self.served.keys().copied();
        clients.filter(|client| !own.is_empty() && own.is_disjoint(&self.values(*client))).collect()
    }
}

/// Whether an item of a final read stands for one of the `hidden` values.
fn is_hidden(model: Model, hidden: &[Value], item: &Value) -> bool {
    !hidden.is_empty()
        && model.values(&Value::List(vec![item.clone()])).any(|value| hidden.contains(value))
}

/// Reads until all clients have the same writes, or nothing changes any more.
fn converge(run: &Run, first: usize, others: &[usize], deadline: Instant) -> Result<()> {
    let Some(mut readers) = Readers::new(run, first) else {
        run.doubt("no client read everything, so the nodes could not be compared".into());
        return Ok(());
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
    let mut recorded = run.recorded.lock();
    recorded.replicas = readers.lacks.clone().into_iter().collect();
    if is_unsettled {
        let client = run.describe_client(*first_behind);
        recorded.pending = Some(format!("the final read of {client}, was still catching up"));
    }
}
