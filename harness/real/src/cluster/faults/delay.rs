//! Faults that delay a part of a node, while the rest of it goes on: one thread, threads at random,
//! or one message. The simulator of a deterministic run carries them out, and this file only tells
//! it when and where.

use super::names::{self, Hosts};
use super::target::Target;
use crate::cluster::virtual_time::orders::Order;
use crate::error::Result;
use std::thread;
use std::time::Duration;

const OBSTRUCTED: &str = "a race between two transactions of SQLite could not be tried, because \
    the other request does not wait for a busy database; set a busy timeout, or `journal_mode = wal`";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DelayFault {
    /// `thread-stall`.
    Thread,
    /// `preemption`.
    Preemption,
    /// `message-delay`.
    Message,
    /// `overlap`, which has delayed a thread or a message at its step.
    Overlap,
}

pub fn inject(fault: DelayFault, target: &Target) -> Result<()> {
    if fault == DelayFault::Overlap {
        let send_rival = target.run.send_rival.get().expect("the plan has been validated");
        send_rival(target.fault)?;
    } else {
        Order::StartDelay { fault: target.fault, node: target.node.host.number }.give();
    }
    target.node.host.log.note(&format!("{} starts", target.settings().entry().name));
    Ok(())
}

/// Ends the fault, and reports what it has hit. A stall or a delay that had to wait for its call
/// began after its fault, so this waits until it is over.
pub fn heal(fault: DelayFault, target: &Target) {
    while let wait_ns @ 1.. = Order::EndDelay(target.fault).give() {
        thread::sleep(Duration::from_nanos(wait_ns));
    }
    if let Some(effect) = effect(fault, target) {
        target.report(&effect);
    }
    if fault == DelayFault::Overlap && Order::HasObstructed(target.fault).give() == 1 {
        target.run.doubt(OBSTRUCTED.to_string());
    }
}

fn effect(fault: DelayFault, target: &Target) -> Option<String> {
    match fault {
        DelayFault::Thread | DelayFault::Preemption => match Order::Stalls(target.fault).give() {
            0 => None,
            1 => Some("had a thread stalled".to_string()),
            stalls => Some(format!("had threads stalled {stalls} times")),
        },
        DelayFault::Overlap => {
            effect(DelayFault::Message, target).or_else(|| effect(DelayFault::Thread, target))
        }
        DelayFault::Message => {
            let receiver = Order::ReceiverOfDelayed(target.fault).give().checked_sub(1)?;
            let receiver = names::describe(target.run, &Hosts::from([receiver as usize]));
            Some(format!("had a message to {receiver} delayed"))
        }
    }
}
