//! The self-test causes failures on purpose, which the recipe's client must notice. A client that
//! misses one of them would let a broken system hold.
//!
//! | control | what the client must show |
//! |---|---|
//! | one value is written twice | the final read has it twice |
//! | all nodes are powered off | no operation succeeds |
//! | all nodes start again on empty disks | the earlier writes are missing |

use super::load::{self, perform_aside};
use super::reads::{self, final_call};
use super::{finish, startup};
use crate::cluster::node::Node;
use crate::cluster::run::Run;
use crate::cluster::threads::in_parallel;
use crate::cluster::validity;
use crate::error::Result;
use aftermath_core::check::{self, Budget, DataType, Rules, Verdict};
use aftermath_core::cluster::{Blindness, Control};
use std::time::{Duration, Instant};

/// The writes that are made before all machines are lost.
const WRITES: usize = 10;

/// The operations of each client while all nodes are dead.
const ATTEMPTS: usize = 2;

/// What a read shows of the writes that were made before all machines were lost.
enum EarlierWrites {
    Missing,
    Kept,
    /// The read failed with this error.
    Unreadable(String),
}

pub fn self_test(run: &Run) -> Result<()> {
    let model = run.plan.workload.model;
    // This client has made the write that ended the warm-up, so it is known to work.
    let client = run.workload.lock().history.last().map_or(0, |write| write.client as usize);
    if model.stores_values() {
        check_duplicates_show(run, client)?;
        startup::start_clients(run)?;
    }
    write_values(run, client)?;
    // The files of a node can be listed only while it runs.
    let outside = run.nodes.iter().find_map(|node| validity::file_outside(run, node));
    check_downtime_shows(run)?;
    if !DataType::of(model).shows_total_loss {
        return Ok(());
    }
    check_loss_shows(run, outside)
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
    let model = run.plan.workload.model;
    run.workload.lock().history.clear();
    for _ in 0..WRITES {
        let call = run.workload.lock().generator.next_write(client as u64);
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

/// `outside` is a file outside its disk that a node was writing, if there was one.
fn check_loss_shows(run: &Run, outside: Option<String>) -> Result<()> {
    match read_after_loss(run)? {
        EarlierWrites::Missing => {
            report(run, None, "with all machines lost, the writes were missing");
        }
        EarlierWrites::Kept => {
            let place =
                outside.unwrap_or_else(|| "$RUN, the client, or a folder of this machine".into());
            let text = format!(
                "with all machines lost, writes were still read, so the loss of a disk cannot show; \
                 they may be in {place}; keep them in $DIR or a `private` folder"
            );
            report(run, Some(Blindness::Misleading), &text);
        }
        EarlierWrites::Unreadable(why) => {
            let text =
                format!("with all machines lost and set up again, the final read failed: {why}");
            report(run, Some(Blindness::Misleading), &text);
        }
    }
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
        let call = run.workload.lock().generator.recovery_write(client as u64);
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
    let model = run.plan.workload.model;
    let deadline = Instant::now() + run.ready_within();
    // A table or a topic may exist only after a write.
    let client = finish::choose_client(run, 0);
    let write = run.workload.lock().generator.recovery_write(client as u64);
    reads::repeat(run, (client, &write), deadline, |write, _| write.is_ok())?;
    let (mut history, calls) = {
        let workload = run.workload.lock();
        (workload.history.clone(), workload.generator.final_calls())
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
