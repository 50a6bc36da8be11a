//! Sends the other input of the fault `overlap`, while the simulator holds the current one up.
//!
//! ```text
//!  held    ──── step ······· held up ·······▶ ──── answer
//!  rival           ──── answer, or a wait for a lock ────▶
//!  losers                                                  sent again, one after the other
//!  others  ································ wait ········································▶
//! ```
//!
//! The hold ends by time and never by the rival's answer, because a correct program makes the rival
//! wait. Only these two overlap, so there are just two serial orders to compare with.
//!
//! During a long hold, a rival that is refused tries again, and so gets a lock as soon as that has expired.
//! A held request that times out is not sent again meanwhile: its copy would do its work, and hide that
//! the first one comes too late.
//!
//! A rival in a flow needs the requests before it. Those that have not been sent yet are its *lead*:
//! they come first, also during the hold, and each adds one serial order.

use super::ask::{SENDER, ask_program};
use super::flows;
use super::inputs::Sender;
use super::progress::Progress;
use crate::cluster::builtin::requests::{Delivery, Request, TIMEOUT};
use crate::cluster::threads::sleep_until;
use crate::error::{Error, Result};
use aftermath_core::application::{Destination, Overlapped, Sent};
use aftermath_core::faults::Rival;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

const POLL: Duration = Duration::from_millis(20);

/// Two runs of a script may share a temporary file. So the second waits for this long, by when the
/// first has either finished or is waiting for the application.
const SCRIPT_HEAD_START: Duration = Duration::from_millis(5);

/// The pause before a refused rival is sent again during the hold. It doubles each time.
const FIRST_PAUSE: Duration = Duration::from_secs(2);

/// Its last attempt comes this long before the hold ends, and that of the held request this long after.
const MARGIN: Duration = Duration::from_secs(1);

const TOO_LATE: &str = "a request was answered before the other flow had come to the same request, \
    so those two did not overlap at this step";

/// Starts the rival of the fault with this number, and returns when it is about to be sent.
pub fn start(progress: &'static Progress, fault: usize) -> Result<()> {
    let run = progress.run;
    let hold_end =
        Instant::now() + Duration::from_nanos(run.plan.faults[fault].for_ns.unwrap_or(0));
    let Some(pair) = claim(progress, fault) else { return Ok(()) };
    progress.turns.lock().no_resend_before = Some(hold_end + MARGIN);
    ask_program::<()>(run, &run.clients[SENDER].spare, Request::UseOtherNodes)?
        .map_err(Error::Harness)?;
    thread::spawn(move || {
        if let Err(error) = send_both(progress, pair, hold_end) {
            run.abort(error);
        }
        let mut turns = progress.turns.lock();
        turns.is_overlapping = false;
        turns.overlap_end = Some(Instant::now());
    });
    Ok(())
}

/// Chooses the two messages, and makes the others wait; `None` if there are no two.
fn claim(progress: &Progress, fault: usize) -> Option<Overlapped> {
    let Progress { run, application, plan, .. } = progress;
    let mut turns = progress.turns.lock();
    let held = turns.current?;
    let planned = plan.sends.iter().chain(&plan.probe).map(|send| send.message);
    let mut unsent = planned.filter(|message| !turns.begun.contains(message));
    let rival = match run.plan.faults[fault].settings.rival()? {
        Rival::Copy => Some(held),
        Rival::Next => unsent.find(|message| application.may_overlap(held, *message)),
        Rival::Named(id) => unsent.find(|message| application.messages[*message].id == id),
    };
    if rival.is_some_and(|rival| rival != held && application.is_same_flow(held, rival)) {
        run.doubt(format!(
            "the `overlap` of fault {} names a later request of the flow that it holds up, and no \
             client sends that before its reply; name one of another flow",
            fault + 1
        ));
        return None;
    }
    let Some(rival) = rival.filter(|_| !turns.is_overlapping) else {
        run.doubt(format!(
            "the `overlap` of fault {} sent no other input, because that had been sent before, or \
             two inputs were overlapping already",
            fault + 1
        ));
        return None;
    };
    turns.is_overlapping = true;
    turns.begun.insert(rival);
    let mut lead = 0;
    for earlier in application.earlier_in_flow(rival) {
        lead += usize::from(turns.begun.insert(earlier));
    }
    let was_answered = !turns.is_in_flight;
    let pair = Overlapped { fault, held, rival, lead, was_answered, is_put_off: false };
    let mut recorded = run.recorded.lock();
    recorded.application.overlaps.push(pair);
    if plan.probe.is_some_and(|probe| probe.message == rival) {
        recorded.application.probe_ns = Some(run.now_ns());
    }
    let [held, rival] = [held, rival].map(|message| &application.messages[message].id);
    let other = if held == rival { "its copy" } else { rival };
    recorded.faults[fault].effects.push(format!("{held} overlapped with {other}"));
    Some(pair)
}

fn send_both(progress: &'static Progress, pair: Overlapped, hold_end: Instant) -> Result<()> {
    let Progress { run, application, plan, .. } = progress;
    let sender = Sender::spare(progress);
    if matches!(sender.input_of(pair.rival).destination, Destination::Command(_)) {
        sleep(SCRIPT_HEAD_START);
    }
    let rivals = application.rivals_in(&pair);
    for earlier in &rivals[..pair.lead] {
        let sent = attempt(progress, &sender, *earlier)?;
        run.recorded.lock().application.sent[*earlier].add(sent);
    }
    note_if_too_late(progress, &pair);
    let during_hold = insist(progress, &sender, pair.rival, hold_end)?;
    let was_delivered = during_hold.attempts() > 0;
    sleep_until(hold_end);
    while progress.turns.lock().is_in_flight {
        sleep(POLL);
    }
    run.recorded.lock().application.sent[pair.rival].add(during_hold);

    let has_lost = |message: usize| {
        let sent = &run.recorded.lock().application.sent[message];
        let is_usual = sent.is_rejected && !sent.is_conflict && plan.rejected.contains(&message);
        sent.acknowledged_ns.is_none() && !is_usual
    };
    let resend = |message: usize| -> Result<()> {
        let further = sender.deliver(message, Duration::from_nanos(plan.quiet_ns))?;
        run.recorded.lock().application.sent[message].add(further);
        Ok(())
    };
    if has_lost(pair.held) && sender.may_resend(pair.held) {
        resend(pair.held)?;
    }
    if pair.rival != pair.held && application.messages[pair.rival].is_one_of_several() {
        // A flow is not put off, since that would tear it from the requests that it has made.
        for message in rivals {
            let is_untried = run.recorded.lock().application.sent[message].attempts() == 0;
            let may_send = is_untried || sender.may_resend(message);
            if has_lost(message) && may_send && flows::is_open(progress, message)? {
                resend(message)?;
            }
        }
        return Ok(());
    }
    let may_repeat = sender.may_resend(pair.rival) || !was_delivered;
    if pair.rival == pair.held || !has_lost(pair.rival) || !may_repeat {
        return Ok(());
    }
    if pair.rival == pair.held + 1 {
        return resend(pair.rival);
    }
    // It may depend on a message that it has overtaken.
    progress.turns.lock().begun.remove(&pair.rival);
    let overlaps = &mut run.recorded.lock().application.overlaps;
    overlaps.last_mut().expect("it was claimed").is_put_off = true;
    Ok(())
}

/// Sends the rival, and again for as long as the hold lasts and the application refuses it. One that has
/// timed out is probably waiting for a lock, and further copies would only wait behind it.
fn insist(progress: &Progress, sender: &Sender, rival: usize, hold_end: Instant) -> Result<Sent> {
    let mut all = Sent::default();
    let mut pause = FIRST_PAUSE;
    loop {
        let begun = Instant::now();
        let sent = attempt(progress, sender, rival)?;
        let is_refused = sent.error.is_some() && (sent.is_conflict || !sent.is_rejected);
        all.add(sent);
        let left = hold_end.saturating_duration_since(Instant::now() + MARGIN);
        if !is_refused || begun.elapsed() >= TIMEOUT || !sender.may_resend(rival) || left < MARGIN {
            return Ok(all);
        }
        sleep(pause.min(left));
        pause *= 2;
    }
}

/// A request that has only just arrived is not held up. It may then finish while the other flow is
/// still on its way to the same request, and a race between those two stays unseen.
fn note_if_too_late(progress: &Progress, pair: &Overlapped) {
    let [held, rival] = [pair.held, pair.rival].map(|it| &progress.application.messages[it]);
    let has_finished = !pair.was_answered && !progress.turns.lock().is_in_flight;
    if pair.lead > 0 && held.input == rival.input && has_finished {
        progress.run.note(TOO_LATE.to_string());
    }
}

/// Sends a message once, unless its flow has not come so far.
fn attempt(progress: &Progress, sender: &Sender, message: usize) -> Result<Sent> {
    if !flows::is_open(progress, message)? {
        return Ok(Sent::default());
    }
    let delivery = sender.attempt(message, false)?;
    Ok(outcome(delivery, progress.run.now_ns()))
}

/// What is known of a message after one attempt.
fn outcome(delivery: Delivery, now_ns: u64) -> Sent {
    let nothing = Sent::default();
    match delivery {
        Delivery::Acknowledged => Sent { acknowledged_ns: Some(now_ns), ..nothing },
        Delivery::NotDelivered(why) => Sent { error: Some(why), ..nothing },
        Delivery::Rejected(why) => Sent { is_rejected: true, error: Some(why), ..nothing },
        Delivery::Conflict(why) => {
            Sent { is_rejected: true, is_conflict: true, error: Some(why), ..nothing }
        }
        Delivery::Unknown(why) => Sent { unknown: 1, error: Some(why), ..nothing },
    }
}
