//! The course of a run. It is the same in real and in virtual time.
//!
//! ```text
//!                             time 0                  end of the load
//!  ────────── startup ──────────┼───────── load ──────────┼─────────── finish ───────────▶
//!  start the nodes              │ each client performs    │ let the links settle
//!  wait for one leader          │ one operation after     │ wait for the nodes and a leader
//!  read: is the store empty?    │ the other               │ write: does the cluster serve?
//!  write until one succeeds     │                         │ read with one client
//!  make the files durable       │  ├─ fault ─┤  ├─ fault ─┤ read with all the others
//! ```
//!
//! Startup shows that the cluster works without faults, so whatever goes wrong in it is a failed
//! set-up. The load lasts for `workload.length`, and for at least `workload.after` beyond the last
//! fault. A fault without a duration heals when the load ends. Finish gathers the evidence: a write
//! is lost only if the final reads lack it after the cluster has had time to recover.
//!
//! No phase gives a verdict. They fill the history and the result, which the judge reads later.
//!
//! | module | contents |
//! |---|---|
//! | `startup` | takes the cluster from nothing to its first acknowledged write |
//! | `load` | performs the operations of the clients, and keeps the history |
//! | `pace` | decides when each client starts an operation |
//! | `schedule` | decides when faults start and heal, and when the load ends |
//! | `actions` | repairs the operator's actions after the load, and says what became of them |
//! | `finish` | lets the cluster recover, and makes the first of the final reads |
//! | `outage` | waits for 15 virtual minutes if the cluster does not serve again |
//! | `absence` | waits as long for a node that is not ready, or keeps failing |
//! | `operator` | decides whether a correct system could need an operator after these faults |
//! | `replicas` | makes the final reads of the other clients, and compares them |
//! | `missing_writes` | counts the writes that each of them lacks |
//! | `reads` | makes the reads that stay out of the history |
//! | `first_start` | takes the place of all phases, to make the snapshot that other runs start from |
//! | `self_test` | takes the place of the load and of finish, to test the recipe's client |
//! | `application/` | takes the place of the workload and of finish, with inputs and outputs |

mod absence;
mod actions;
mod application;
mod finish;
mod first_start;
mod load;
mod missing_writes;
mod operator;
mod outage;
mod pace;
mod reads;
mod replicas;
mod schedule;
mod self_test;
mod startup;

use super::run::Run;
use super::sandbox::exchange::Purpose;
use super::{faults, validity};
use crate::error::Result;
use std::thread;
use std::time::Instant;

/// Takes a cluster that was built at `begun` through all phases.
pub fn execute(run: &'static Run, purpose: Purpose, begun: Instant) -> Result<()> {
    faults::prepare(run);
    if purpose == Purpose::PrepareData {
        return startup::start_nodes(run);
    }
    if let Purpose::Snapshot { has_programs } = purpose {
        return first_start::start_and_stop(run, has_programs);
    }
    startup::start_cluster(run)?;
    if run.spec.application.is_some() {
        let progress = application::prepare(run)?;
        end_startup(run, begun)?;
        application::execute(progress)?;
        actions::conclude(run);
        // A step shows that its node is at work, even if that works only with files.
        if !run.plan.has_fault_at_step() {
            validity::check_isolated_targets(run);
        }
        return Ok(());
    }
    startup::prepare_workload(run)?;
    end_startup(run, begun)?;
    if purpose == Purpose::SelfTest {
        return self_test::self_test(run);
    }
    load_with_faults(run)?;
    if purpose == Purpose::Reference {
        return finish::finish_reference(run);
    }

    load::note_late_bursts(run);
    actions::repair(run);
    finish::finish(run)?;
    actions::conclude(run);
    validity::check_successes_while_down(run);
    validity::check_isolated_targets(run);
    Ok(())
}

/// Makes the files of the startup durable, and starts the clock of the plan.
fn end_startup(run: &Run, begun: Instant) -> Result<()> {
    startup::flush_nodes(run)?;
    let relies_on_disks =
        run.plan.faults.iter().any(|fault| super::faults::Family::of(fault).needs().data_on_disk);
    validity::note_files_outside(run, relies_on_disks)?;
    validity::note_ignored_keys(run);
    run.recorded.lock().startup_ns = begun.elapsed().as_nanos() as u64;

    // The costs of the startup do not count, so these are the values from which they are measured.
    run.cpu_before_load_ns.get_or_init(|| run.cpu_ns());
    run.sample_peer_bytes();
    load::start_clock(run);
    Ok(())
}

/// Runs each client in a thread, and the faults beside them. Returns when all faults have healed
/// and all clients have completed their last operation.
fn load_with_faults(run: &'static Run) -> Result<()> {
    thread::scope(|scope| {
        for client in 0..run.clients.len() {
            scope.spawn(move || {
                if let Err(error) = load::drive(run, client) {
                    run.abort(error);
                }
            });
        }
        schedule::inject_all(run)
    })
}
