//! The self-test causes failures on purpose, which the recipe's client must notice. A client that
//! misses one of them would let a broken system hold.
//!
//! | control | what the client must show |
//! |---|---|
//! | one value is written twice | the final read has it twice |
//! | all nodes are powered off | no operation succeeds |
//! | all nodes start again on empty disks | the earlier writes are missing |
//! | all syncs are dropped, and all nodes lose power | the writes since then are missing |

use super::load::{self, perform_aside};
use super::reads::{self, final_call};
use super::{finish, startup};
use crate::cluster::node::traced_fault::TracedFault;
use crate::cluster::node::{Node, setup};
use crate::cluster::run::Run;
use crate::cluster::threads::in_parallel;
use crate::cluster::validity;
use crate::disk::{Model, Remains};
use crate::error::Result;
use aftermath_core::check::{self, Budget, DataType, Rules, Value, Verdict};
use aftermath_core::cluster::{Blindness, Control};
use aftermath_core::seed::Seed;
use std::time::{Duration, Instant};

/// The writes that are made before all nodes go down.
const WRITES: usize = 10;

/// The operations of each client while all nodes are dead.
const ATTEMPTS: usize = 2;

/// The number under which syncs are dropped: that of the power loss for which the plan of a self-test
/// has prepared the nodes.
const POWER_LOSS: usize = 0;

/// What a read shows of the writes that were made before all nodes went down.
enum EarlierWrites {
    Missing,
    Kept,
    /// The read failed with this error.
    Unreadable(String),
}

pub fn self_test(run: &Run) -> Result<()> {
    let model = run.plan.workload().model;
    // This client has made the write that ended the warm-up, so it is known to work.
    let client = run.workload.lock().history.last().map_or(0, |write| write.client as usize);
    if model.stores_values() {
        check_duplicates_show(run, client)?;
        startup::start_clients(run)?;
    }
    write_values(run, client)?;
    // The files of a node can be listed only while it runs.
    let outside =
        run.nodes.iter().find_map(|node| validity::file_outside(node, validity::Reach::Layer));
    check_downtime_shows(run)?;
    if !DataType::of(model).shows_total_loss {
        let text = "lost disks and dropped syncs were not tried, because this workload has no read \
                    that would show them";
        report(run, Some(Blindness::Reported), text);
        return Ok(());
    }
    let place = outside.unwrap_or_else(|| "$RUN, the client, or a folder of this machine".into());
    let serves_again = check_loss_shows(run, &place)?;
    if serves_again {
        check_dropped_syncs_show(run, &place)?;
    }
    Ok(())
}

/// Records the result of one control. `blindness` is `None` if the client has noticed the failure.
fn report(run: &Run, blindness: Option<Blindness>, text: &str) {
    run.controls.lock().push(Control { blindness, text: text.into() });
}

fn check_duplicates_show(run: &Run, client: usize) -> Result<()> {
    match reads::shows_duplicates(run, client)? {
        Some(true) => report(run, None, "a value that was written twice was read twice"),
        Some(false) => report(
            run,
            Some(Blindness::Reported),
            "a value that was written twice was read once, so duplicates are not measured; to \
             count them, append each value, or give it a key of its own",
        ),
        None => report(
            run,
            Some(Blindness::Reported),
            "a value could not be written twice and read, so duplicates are not measured",
        ),
    }
    Ok(())
}

/// Starts a new history with the writes that the cluster is about to lose.
fn write_values(run: &Run, client: usize) -> Result<()> {
    let model = run.plan.workload().model;
    run.workload.lock().history.clear();
    for _ in 0..WRITES {
        let call = run.workload.lock().generator().next_write(client as u64);
        load::perform(run, client, call)?;
    }
    // A job queue needs time to run them. Reading a queue would consume them.
    if model.stores_values() && !DataType::of(model).final_read_consumes() {
        let deadline = Instant::now() + Duration::from_nanos(run.plan.drain_ns);
        reads::repeat(run, (client, &final_call()), deadline, |read, pending| {
            pending == 0 && !read.is_ok() || kept(run, read) == acknowledged(run)
        })?;
    }
    Ok(())
}

/// Powers all nodes off, and leaves them off.
fn check_downtime_shows(run: &Run) -> Result<()> {
    in_parallel(&run.nodes, |node| (node.hold(), node.power_off()));
    let of_clients = in_parallel(0..run.clients.len(), |client| count_successes(run, client));
    match of_clients.into_iter().sum::<Result<usize>>()? {
        0 => report(run, None, "with all nodes dead, no operation succeeded"),
        count => {
            let text = format!(
                "with all nodes dead, {count} operations succeeded, so downtime and errors cannot \
                 show; let the client answer `ok` only when a server has"
            );
            report(run, Some(Blindness::Misleading), &text);
        }
    }
    Ok(())
}

/// `place` is where data outside the disks may be. Returns whether the cluster serves again.
fn check_loss_shows(run: &Run, place: &str) -> Result<bool> {
    match read_after_loss(run)? {
        EarlierWrites::Missing => {
            report(run, None, "with all machines lost, the writes were missing");
        }
        EarlierWrites::Kept => {
            let text = format!(
                "with all machines lost, writes were still read, so the loss of a disk cannot be \
                 detected; they may be in {place}; keep them in $DIR or a `private` folder"
            );
            report(run, Some(Blindness::Misleading), &text);
        }
        EarlierWrites::Unreadable(why) => {
            let text =
                format!("with all machines lost and set up again, the final read failed: {why}");
            report(run, Some(Blindness::Misleading), &text);
            return Ok(false);
        }
    }
    Ok(true)
}

/// `place` is where data outside the disks may be.
fn check_dropped_syncs_show(run: &Run, place: &str) -> Result<()> {
    if !run.nodes.iter().all(|node| node.disk.lock().has_copies) {
        let text = "no syncs were dropped, because this machine cannot inject `power-loss`";
        report(run, Some(Blindness::Reported), text);
        return Ok(());
    }
    let (blindness, result) = match read_after_dropped_syncs(run)? {
        EarlierWrites::Missing => (None, "the writes were missing".to_string()),
        EarlierWrites::Kept => (
            Some(Blindness::Misleading),
            format!(
                "writes were still read, so a missing sync cannot be detected; they may be in \
                 {place}; keep them in $DIR or a `private` folder"
            ),
        ),
        // A run in which that happens does not hold either.
        EarlierWrites::Unreadable(why) => {
            (Some(Blindness::Reported), format!("lost writes could not be counted: {why}"))
        }
    };
    report(run, blindness, &format!("with all syncs dropped and the power lost, {result}"));
    Ok(())
}

fn acknowledged(run: &Run) -> usize {
    run.workload.lock().history.iter().filter(|write| write.is_ok()).count()
}

/// The number of acknowledged writes that a final read has.
fn kept(run: &Run, read: &check::Operation) -> usize {
    let values = reads::written(run, read);
    let history = &run.workload.lock().history;
    history.iter().filter(|write| write.is_ok() && values.contains(&&write.call.value)).count()
}

/// Makes [`ATTEMPTS`] writes with one client, and returns how many of them succeeded.
fn count_successes(run: &Run, client: usize) -> Result<usize> {
    let mut successes = 0;
    for _ in 0..ATTEMPTS {
        let call = run.workload.lock().generator().recovery_write(client as u64);
        let (write, _) = perform_aside(run, client, call)?;
        successes += usize::from(write.is_ok());
    }
    Ok(successes)
}

/// Replaces all machines, sets them up, and reads. Returns what became of the earlier writes.
fn read_after_loss(run: &Run) -> Result<EarlierWrites> {
    for node in &run.nodes {
        let replaced = node.disk.lock().wipe().and_then(|_| Ok(node.release()?));
        replaced.map_err(|error| error.context(format!("cannot replace {}", node.name())))?;
    }
    let nodes: Vec<&Node> = run.nodes.iter().collect();
    startup::await_nodes(run, &nodes)?;
    startup::wait_for_leader(run)?;
    read_earlier_writes(run)
}

/// Writes while no sync has an effect, takes the power of all nodes, and reads. Returns what became
/// of those writes.
fn read_after_dropped_syncs(run: &Run) -> Result<EarlierWrites> {
    for node in &run.nodes {
        node.add_traced_fault(POWER_LOSS, TracedFault::DroppedSyncs);
        // The agent obeys in order, so the end of the flush shows that it drops syncs.
        setup::flush(node)?;
    }
    let client = finish::choose_client(run, 0);
    write_values(run, client)?;
    if acknowledged(run) == 0 {
        return Ok(EarlierWrites::Unreadable("no write was acknowledged".into()));
    }
    // A store of keys or of a sum has no list of the writes, so its reads are compared instead.
    let stores_values = run.plan.workload().model.stores_values();
    let before = if stores_values { Ok(Vec::new()) } else { read_state(run, client)? };

    in_parallel(&run.nodes, |node| (node.hold(), node.power_off()));
    let mut draw = Seed(run.plan.seed).stream("self-test");
    for node in &run.nodes {
        node.remove_traced_fault(POWER_LOSS);
        node.disk.lock().lose_power(Model::Ext4, Remains::SYNCED, &mut draw)?;
        node.release()?;
    }
    let deadline = Instant::now() + run.ready_within();
    for node in &run.nodes {
        if setup::wait_until_ready(node, deadline).is_err() || node.running().is_none() {
            return Ok(EarlierWrites::Unreadable(format!("{} did not get ready", node.name())));
        }
    }
    if startup::wait_for_leader(run).is_err() {
        return Ok(EarlierWrites::Unreadable("no single node became the leader".into()));
    }
    if stores_values {
        return read_earlier_writes(run);
    }
    Ok(match (before, read_state(run, finish::choose_client(run, 0))?) {
        (Ok(before), Ok(after)) if before == after => EarlierWrites::Kept,
        (Ok(_), Ok(_)) => EarlierWrites::Missing,
        (Err(why), _) | (_, Err(why)) => EarlierWrites::Unreadable(why),
    })
}

/// The results of all final reads, or the error of one that keeps failing.
fn read_state(run: &Run, client: usize) -> Result<Result<Vec<Value>, String>> {
    let deadline = Instant::now() + run.ready_within();
    let calls = run.workload.lock().generator().final_calls();
    let mut results = Vec::new();
    for call in calls {
        let read = reads::repeat(run, (client, &call), deadline, |read, _| read.is_ok())?;
        match read.result() {
            Some(result) => results.push(result.clone()),
            None => return Ok(Err(reads::error(&read).to_string())),
        }
    }
    Ok(Ok(results))
}

/// Reads from a cluster that has just started again. Returns what became of the writes in the
/// history.
fn read_earlier_writes(run: &Run) -> Result<EarlierWrites> {
    let model = run.plan.workload().model;
    let deadline = Instant::now() + run.ready_within();
    // A table or a topic may exist only after a write.
    let client = finish::choose_client(run, 0);
    let write = run.workload.lock().generator().recovery_write(client as u64);
    reads::repeat(run, (client, &write), deadline, |write, _| write.is_ok())?;
    let (mut history, calls) = {
        let mut workload = run.workload.lock();
        (workload.history.clone(), workload.generator().final_calls())
    };
    for call in calls {
        let read = reads::repeat(run, (client, &call), deadline, |read, _| read.is_ok())?;
        if !read.is_ok() {
            return Ok(EarlierWrites::Unreadable(reads::error(&read).to_string()));
        }
        if model.stores_values() {
            let is_kept = kept(run, &read) > 0;
            return Ok(if is_kept { EarlierWrites::Kept } else { EarlierWrites::Missing });
        }
        history.push(read);
    }
    let rules = Rules { may_duplicate: true, ..Rules::default() };
    let verdict = check::check(model, rules, Budget::default(), &history).verdict;
    let is_lost = matches!(verdict, Verdict::Invalid(_));
    Ok(if is_lost { EarlierWrites::Missing } else { EarlierWrites::Kept })
}
