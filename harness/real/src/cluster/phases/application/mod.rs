//! The course of a run of an application, in which aftermath's own clients take the place of a
//! workload. The first client sends the inputs, and the others poll the outputs.
//!
//! ```text
//!                           time 0          end of the load
//!  ───────── startup ─────────┼─────── load ───────┼──────────────── settle ────────────────▶
//!  start the servers          │ send all inputs    │ send the last input
//!  start the application      │ but the last       │ wait until the outputs are complete,
//!  let it get to work         │  ├─ fault ─┤       │ the servers hold no work, and all is quiet
//!  reach each input           │                    │ read each output
//!                             ├──────────── poll the outputs ────────────────────┤
//! ```
//!
//! The last input is held back, because only an input that comes after the faults shows that the
//! application works again. If it is a flow, all its requests are.
//!
//! | module | contents |
//! |---|---|
//! | `ask` | makes one request of a client |
//! | `progress` | what the threads of these phases share |
//! | `warm_up` | takes the application from its start until it can take inputs |
//! | `inputs` | sends the inputs, again and again if it must |
//! | `flows` | logs in, and sends the requests that depend on earlier replies |
//! | `overlap` | sends a second input while the work on one is held up |
//! | `refusals` | sends the refused ones again after the faults |
//! | `outputs` | polls and reads the outputs |
//! | `access` | gives an `http` output its headers and its login |
//! | `staleness` | leaves out the polls that can show nothing new |
//! | `settle` | decides when the run has waited long enough |
//! | `caches` | lets the application rebuild the keys that it lacks |
//! | `stores` | lists the places that have data |
//! | `ticks` | replaces the load and the wait, if there are no inputs |

mod access;
mod ask;
mod caches;
mod flows;
mod inputs;
mod outputs;
mod overlap;
mod progress;
mod refusals;
mod settle;
mod staleness;
mod stores;
mod ticks;
mod warm_up;

use super::{actions, schedule};
use crate::cluster::run::Run;
use crate::cluster::virtual_time::orders::Order;
use crate::error::Result;
use inputs::Sender;
use progress::Progress;
use std::sync::atomic::Ordering;
use std::thread;

/// Takes an application whose nodes have started until its inputs can be sent.
pub fn prepare(run: &'static Run) -> Result<&'static Progress> {
    // Like the run itself, this lives until the process ends.
    let progress: &Progress = Box::leak(Box::new(Progress::new(run)));
    run.send_rival.get_or_init(|| Box::new(move |fault| overlap::start(progress, fault)));
    warm_up::warm_up(progress)?;
    if run.spec.deterministic {
        Order::EndStart.give();
    }
    stores::list_before_load(progress)?;
    outputs::read_initial_rows(progress)?;
    Ok(progress)
}

/// Makes the rest of the run, from time 0 on.
pub fn execute(progress: &'static Progress) -> Result<()> {
    let run = progress.run;
    progress.note_activity();
    for group in outputs::watched_groups(progress) {
        thread::spawn(move || {
            if let Err(error) = outputs::watch(progress, &group) {
                run.abort(error);
            }
        });
    }
    if progress.application.is_scheduler() {
        ticks::execute(progress)?;
        return refusals::check_trust(progress);
    }
    let mut sender = Sender::new(progress);
    if progress.plan.is_reference {
        sender.send_load()?;
        settle::await_work(progress);
        if progress.plan.restarts_programs {
            warm_up::restart(progress)?;
        }
        schedule::inject_all(run)?;
        progress.note_healing();
    } else {
        load_with_faults(progress, &mut sender);
    }
    run.is_waiting_out.store(true, Ordering::SeqCst);
    sender.send_probe()?;
    refusals::send_again(progress, &sender)?;
    settle::settle(progress)?;
    caches::refill(progress, &sender)?;
    refusals::check_trust(progress)?;
    refusals::list_refused_keys(progress)?;
    stores::find_link_targets(progress)?;
    stores::read_catalogs(progress)?;
    stores::list_at_end(progress)
}

/// Sends the inputs beside the faults. An input may wait for a fault to heal, so the end of the load
/// does not wait for the inputs.
fn load_with_faults(progress: &'static Progress, sender: &mut Sender) {
    let run = progress.run;
    thread::scope(|scope| {
        scope.spawn(|| {
            if let Err(error) = sender.send_load() {
                run.abort(error);
            }
        });
        if let Err(error) = schedule::inject_all(run) {
            run.abort(error);
        }
        actions::repair(run);
        progress.note_healing();
    });
}
