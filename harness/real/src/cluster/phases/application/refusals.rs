//! Sends the inputs again that were refused after a fault, although the reference runs accept them.
//!
//! A status of 409 may mean "already done", "in progress until a lease expires" or "locked for good".
//! Only the outputs and later attempts can tell which. Other inputs do not wait for these attempts,
//! because that would count as downtime.

use super::inputs::Sender;
use super::progress::Progress;
use super::{flows, outputs, settle};
use crate::cluster::builtin::requests::Delivery;
use crate::cluster::phases::operator;
use crate::cluster::sandbox::{layout, trust};
use crate::error::{Error, Result};
use aftermath_connectors::refused_keys;
use aftermath_core::application::Sent;
use std::thread::sleep;
use std::time::Duration;

/// In virtual time, the last attempt comes this long after the faults have healed, however short the
/// drain time is. The usual leases are shorter.
const AMPLE: Duration = Duration::from_secs(130);

/// The pause before the first round of attempts. It doubles with each round.
const FIRST_PAUSE: Duration = Duration::from_millis(500);

pub fn send_again(progress: &Progress, sender: &Sender) -> Result<()> {
    let run = progress.run;
    let limit =
        if run.spec.deterministic { AMPLE } else { Duration::from_nanos(run.plan.drain_ns) };
    let time_left = || limit.saturating_sub(progress.healed_for(run.instant(0)));
    let mut pause = FIRST_PAUSE;
    loop {
        let refused = refused(progress);
        let mut is_any_open = false;
        for message in &refused {
            is_any_open |= flows::is_open(progress, *message)?;
        }
        if !is_any_open {
            return Ok(());
        }
        sleep(pause.min(time_left()));
        pause *= 2;
        outputs::read_all(progress)?;
        if settle::has_met_goals(progress) {
            return Ok(());
        }
        let is_last = time_left().is_zero();
        // A slow machine or a missing operator may be to blame for a refusal.
        let was_ample = is_last && run.spec.deterministic && operator::why_needed(run).is_none();
        for message in refused {
            // The rest of a flow follows as soon as its refused request has succeeded.
            if !flows::is_open(progress, message)? {
                continue;
            }
            let delivery = sender.attempt(message, false)?;
            let now_ns = run.now_ns();
            note(&mut run.recorded.lock().application.sent[message], delivery, now_ns, was_ample);
        }
        if is_last {
            return Ok(());
        }
    }
}

/// The messages to send again. There are none if the application does not even answer the probe.
fn refused(progress: &Progress) -> Vec<usize> {
    let Progress { application, plan, .. } = progress;
    let sent = &progress.run.recorded.lock().application.sent;
    let is_answered = |sent: &Sent| sent.acknowledged_ns.is_some() || sent.is_rejected;
    let answers_probe = progress.held_back().any(|send| is_answered(&sent[send.message]));
    if plan.is_reference || (plan.probe.is_some() && !answers_probe) {
        return Vec::new();
    }
    let is_refused = |message: &usize| {
        sent[*message].acknowledged_ns.is_none()
            && application.inputs[application.messages[*message].input].resends
            && !plan.rejected.contains(message)
    };
    (0..sent.len()).filter(is_refused).collect()
}

fn note(sent: &mut Sent, delivery: Delivery, now_ns: u64, was_ample: bool) {
    sent.is_late = true;
    sent.earlier_rejections += u32::from(sent.is_rejected);
    sent.is_rejected = matches!(delivery, Delivery::Rejected(_) | Delivery::Conflict(_));
    sent.unknown += u32::from(matches!(delivery, Delivery::Unknown(_)));
    sent.stays_refused =
        was_ample && !matches!(delivery, Delivery::Acknowledged | Delivery::Rejected(_));
    sent.error = match delivery {
        Delivery::Acknowledged => {
            sent.acknowledged_ns = Some(now_ns);
            None
        }
        Delivery::NotDelivered(why)
        | Delivery::Rejected(why)
        | Delivery::Conflict(why)
        | Delivery::Unknown(why) => Some(why),
    };
}

/// Fails if a program has refused the certificate of a stand-in. Its calls would be missing from
/// every run, so no comparison could show that.
pub fn check_trust(progress: &Progress) -> Result<()> {
    match trust::refusal(&progress.run.spec, !progress.plan.is_reference) {
        Some(why) => Err(Error::Setup(why)),
        None => Ok(()),
    }
}

/// Notes the calls that the stand-ins have refused in turn, because of their idempotency keys.
pub fn list_refused_keys(progress: &Progress) -> Result<()> {
    for node in &progress.run.nodes {
        if node.role.server.as_ref().is_some_and(|it| it.stand_in.idempotency_header.is_some()) {
            let refused = refused_keys(layout::outside(node.name()).as_ref(), &node.role.name)?;
            progress.run.recorded.lock().application.refused_keys.extend(refused);
        }
    }
    Ok(())
}
