//! Decides from control runs whether the state of a service lives in its test, and words the advice.

use crate::globals::SHARED_NOTE;
use crate::run::{ControlPlan, ControlResult, Survivor};
use crate::subprocess::{Given, Wanted, Way};
use aftermath_core::hosts::LossControl;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock};

const IN_GLOBALS_NOTE: &str = "this service keeps acknowledged data in a global, so its crashes \
    proved nothing about durability: ";

const MAY_BE_SHARED_NOTE: &str = "acknowledged data survived the loss of every host with its disk. That is \
    as intended if the globals that the test shares hold it, and hides every loss if a captured \
    value does";

/// The findings of the control runs of one service, each of which is made once.
#[derive(Debug, Default)]
pub(crate) struct Controls {
    known: Mutex<Vec<Known>>,
    /// Whether data has survived that may be in globals which the test shares on purpose.
    may_be_shared: AtomicBool,
    /// Whether data has survived only because hosts share their globals.
    is_in_globals: AtomicBool,
}

#[derive(Debug)]
struct Known {
    options: Given,
    control: LossControl,
    reason: Arc<OnceLock<Option<String>>>,
}

impl Controls {
    /// Why no crash of this service proves anything; `None` if the control finds no reason.
    pub fn outliving_state(&self, way: &Way, control: &LossControl) -> Option<String> {
        let mut known = self.known.lock().expect("no run panicked");
        let same =
            known.iter().find(|entry| entry.options == way.options && entry.control == *control);
        let reason = match same {
            Some(entry) => Arc::clone(&entry.reason),
            None => {
                let reason = Arc::default();
                let options = way.options.clone();
                known.push(Known {
                    options,
                    control: control.clone(),
                    reason: Arc::clone(&reason),
                });
                reason
            }
        };
        drop(known);
        // Whoever wants a control that another thread makes waits for it here.
        reason.get_or_init(|| self.find(way, control)).clone()
    }

    /// What the runs so far cannot have shown about state that hosts share.
    pub fn note(&self, way: &Way) -> Option<String> {
        if !way.shares_globals.load(Relaxed) {
            return self.may_be_shared.load(Relaxed).then(|| MAY_BE_SHARED_NOTE.to_string());
        }
        let finding = if self.is_in_globals.load(Relaxed) { IN_GLOBALS_NOTE } else { "" };
        Some(format!("{finding}{SHARED_NOTE}"))
    }

    fn find(&self, way: &Way, control: &LossControl) -> Option<String> {
        let run = |plan| way.run::<ControlResult>(Wanted::Control(plan), &control.request);
        let plan =
            ControlPlan { forbids_duplicates: control.forbids_duplicates, ..Default::default() };
        let result = run(plan).ok()?;
        let survivor = result.survivor?;
        if !result.messages.is_empty() {
            let varied = run(ControlPlan { varies_data: true, ..plan });
            if varied.is_ok_and(|varied| was_sent_again(&result, &varied)) {
                return None;
            }
        }
        let shares_by_default = way.shares_globals.load(Relaxed);
        if result.shares_on_purpose || shares_by_default {
            // Data that is in shared globals is lost once they are no longer shared.
            match run(ControlPlan { ignores_sharing: true, ..plan }) {
                Ok(isolated) if isolated.survivor.is_none() => {
                    self.is_in_globals.store(true, Relaxed);
                    return None;
                }
                Err(_) if result.shares_on_purpose => {
                    self.may_be_shared.store(true, Relaxed);
                    return None;
                }
                Ok(_) | Err(_) => {}
            }
        }
        Some(reason(survivor, &result.hosts, shares_by_default))
    }
}

/// Whether the clients have carried the data across the loss. Two runs that differ only in their
/// data are equal after it, until someone who still has that data sends it.
fn was_sent_again(one: &ControlResult, other: &ControlResult) -> bool {
    let mut pairs = one.messages.iter().zip(&other.messages);
    let first_difference = pairs.find(|(one, other)| one != other);
    first_difference.is_some_and(|(one, other)| one.is_from_client || other.is_from_client)
}

fn reason(survivor: Survivor, hosts: &[String], shares_globals: bool) -> String {
    let what = match survivor {
        Survivor::Data => "acknowledged data",
        Survivor::ProcessedIds => "the service's record of processed inputs",
    };
    let globals = if shares_globals { ", and call `system.fresh_globals()`" } else { "" };
    let mock = match hosts {
        [only] => format!("`system.durable_mock({only:?})`"),
        _ => "`system.durable_mock` with the name of its host".to_string(),
    };
    format!(
        "{what} survived a control run that lost every host with its disk, so it lives in the test, \
         where no crash reaches it. Create the state and open its files inside the host's `main`\
         {globals}. If a captured value is a mock of a durable store, call {mock}"
    )
}
