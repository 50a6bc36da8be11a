//! Faults that make one request of a node fail. They start at a step, where the simulator has already
//! reset the connection or kept the call back. Only an `error-reply` can have a duration, for which the
//! further calls at its stand-in fail too.

use super::names::{self, Hosts};
use super::target::Target;
use crate::cluster::sandbox::layout;
use crate::cluster::threads::poll_until;
use crate::cluster::virtual_time::orders::Order;
use crate::error::Result;
use aftermath_connectors::OrderedError;
use std::time::{Duration, Instant};

/// A stand-in that is up gets a call that was kept back within this time.
const ARRIVES_WITHIN: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CallFault {
    /// `lost-reply`.
    LostReply,
    /// `lost-request`.
    LostRequest,
    /// `error-reply`.
    ErrorReply { after_effect: bool },
}

pub fn inject(fault: CallFault, target: &Target) -> Result<()> {
    let run = target.run;
    let peer = Order::PeerOfStep(target.fault).give() as usize;
    // Many programs exit when a call fails, and rely on being restarted. But a server has no reason
    // to exit when it loses one of the workload's clients.
    if let Some(other) = run.nodes.get(peer) {
        target.node.restart_after_exit(target.fault);
        other.restart_after_exit(target.fault);
    }
    let peer_name = names::describe(run, &Hosts::from([peer]));
    let report_loss = |lost: &str| {
        target.report(&format!(
            "had its connection with {peer_name} reset, and a {lost} on it was lost"
        ));
    };
    match fault {
        CallFault::LostReply => report_loss("reply"),
        CallFault::LostRequest => report_loss("request"),
        CallFault::ErrorReply { after_effect } => {
            let error = ordered_error(target);
            error.give(after_effect)?;
            if lasts(target) {
                error.set_outage(true)?;
            }
            poll_until(Instant::now() + ARRIVES_WITHIN, || (!error.is_open()).then_some(()));
            if error.take().is_none() {
                let when = if after_effect { "after" } else { "before" };
                target
                    .report(&format!("got an error from {peer_name} {when} its call took effect"));
            }
        }
    }
    Ok(())
}

pub fn heal(target: &Target) -> Result<()> {
    if lasts(target) {
        let error = ordered_error(target);
        error.set_outage(false)?;
        if error.has_slowed_calls() {
            target.run.doubt_slowed_retries("a failed call was repeated");
        }
    }
    Ok(())
}

fn lasts(target: &Target) -> bool {
    target.run.plan.faults[target.fault].for_ns.is_some()
}

/// The error for the connection of the fault's step.
fn ordered_error(target: &Target) -> OrderedError {
    let peer = Order::PeerOfStep(target.fault).give() as usize;
    let port = Order::PortOfStep(target.fault).give() as u16;
    let stand_in = names::describe(target.run, &Hosts::from([peer]));
    OrderedError::at(layout::outside(&stand_in).as_ref(), port)
}
