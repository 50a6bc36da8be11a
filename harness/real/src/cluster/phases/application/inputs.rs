//! Sends the inputs of an application, one after the other.
//!
//! A message whose outcome is unknown is sent again, as a real client would, and later messages wait
//! for it. So the application gets its inputs in the same order in every run, except for those
//! that it [refuses](super::refusals), and those that [overlap](super::overlap).

use super::ask::{SENDER, ask_sender};
use super::flows::{self, Browser};
use super::progress::Progress;
use crate::cluster::builtin::requests::{Delivery, Request, TIMEOUT};
use crate::cluster::threads::sleep_until;
use crate::error::{Error, Result};
use aftermath_connectors::Reply;
use aftermath_core::application::{Input, PlannedSend, Sent};
use aftermath_core::check::{Call, Operation, Outcome, Value};
use aftermath_core::cluster::OTHERS;
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::hosts::HostPlace;
use aftermath_core::seed::{Draw, Seed};
use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The pause before a message is sent again. It grows to a twentieth of the time since the first
/// attempt, which is the most that it adds to a downtime.
const RETRY: Duration = Duration::from_millis(50);
const RETRY_DIVISOR: u32 = 20;

/// The pause before each message that a reference run sends after the probe.
const LATE_PAUSE: Duration = Duration::from_secs(1);

/// A reference run tries a message for this long while its connection is refused.
const REFERENCE_PATIENCE: Duration = Duration::from_secs(10);

pub struct Sender {
    progress: &'static Progress,
    /// Set while the last message was given up. Each further one then gets a single attempt.
    has_given_up: bool,
    /// The redeliveries to come, by their time, their message and their fault.
    redeliveries: BTreeSet<(Instant, usize, usize)>,
    /// The number of messages that each fault of the plan has chosen to redeliver.
    chosen: Vec<u64>,
    draw: Draw,
    /// Whether it uses the spare program of its client, beside the sender of the load.
    is_spare: bool,
    /// How much later than planned the messages come, because of overlaps.
    delay: Duration,
}

/// What becomes of a message that is due.
enum Turn {
    Now,
    /// An overlap has sent it early.
    Gone,
    /// It must be planned anew, since an overlap has ended at this time.
    AfterOverlap(Instant),
}

impl Sender {
    pub fn new(progress: &'static Progress) -> Sender {
        let plan = &progress.run.plan;
        Sender {
            progress,
            has_given_up: false,
            redeliveries: BTreeSet::new(),
            chosen: vec![0; plan.faults.len()],
            draw: Seed(plan.seed).stream("redeliveries"),
            is_spare: false,
            delay: Duration::ZERO,
        }
    }

    pub fn spare(progress: &'static Progress) -> Sender {
        Sender { is_spare: true, ..Sender::new(progress) }
    }

    /// Sends all messages but the probe.
    pub fn send_load(&mut self) -> Result<()> {
        let run = self.progress.run;
        let patience = Duration::from_nanos(self.progress.plan.quiet_ns);
        let mut previous_ns = 0;
        for send in self.progress.load() {
            let gap = Duration::from_nanos(send.due_ns.saturating_sub(previous_ns));
            previous_ns = send.due_ns;
            let planned = run.instant(send.due_ns);
            let is_unsent = loop {
                self.redeliver_until(Some(planned + self.delay))?;
                sleep_until(planned + self.delay);
                match self.take_turn(send.message) {
                    Turn::Now => break true,
                    Turn::Gone => break false,
                    // A burst of overdue messages would overlap too. Both messages get their usual
                    // time for what they still do in the background.
                    Turn::AfterOverlap(end) => self.delay = self.delay.max(end + 2 * gap - planned),
                }
            };
            if is_unsent {
                self.send(send, if self.has_given_up { Duration::ZERO } else { patience })?;
            }
        }
        self.redeliver_until(None)
    }

    /// Waits until no messages overlap, and then claims this one unless something is in the way.
    fn take_turn(&self, message: usize) -> Turn {
        let begun = Instant::now();
        loop {
            let mut turns = self.progress.turns.lock();
            if turns.is_overlapping {
                drop(turns);
                sleep(RETRY.max(begun.elapsed() / 100));
            } else if let Some(end) = turns.overlap_end.take() {
                return Turn::AfterOverlap(end);
            } else if turns.begun.insert(message) {
                turns.current = Some(message);
                turns.is_in_flight = true;
                return Turn::Now;
            } else {
                return Turn::Gone;
            }
        }
    }

    /// Sends the messages that were held back. Each gets the whole drain time.
    pub fn send_probe(&mut self) -> Result<()> {
        let Progress { run, application, plan, .. } = self.progress;
        if plan.probe.is_none() {
            return Ok(());
        }
        // After an overlap, the work on the other messages needs as long as it does in the load.
        if !self.delay.is_zero() {
            sleep_until(run.instant(run.plan.times().length_ns) + self.delay);
        }
        let [.., previous, last] = &application.messages[..] else { return Ok(()) };
        let gap = Duration::from_nanos(last.due_ns - previous.due_ns);
        let patience = Duration::from_nanos(run.plan.drain_ns);
        let mut is_first = true;
        for send in self.progress.held_back() {
            if !is_first {
                sleep(gap);
            }
            if !self.claim_held_back(send.message) {
                continue;
            }
            if is_first {
                run.recorded.lock().application.probe_ns = Some(run.now_ns());
                is_first = false;
            }
            self.send(send, patience)?;
        }
        for send in &self.progress.plan.late {
            sleep(LATE_PAUSE);
            self.send(send, patience)?;
        }
        Ok(())
    }

    /// Waits for the turn of a message that was held back; `false` if an overlap has sent it.
    fn claim_held_back(&self, message: usize) -> bool {
        let length_ns = self.progress.run.plan.times().length_ns;
        let last_ns = self.progress.load().last().map_or(0, |last| last.due_ns);
        loop {
            match self.take_turn(message) {
                Turn::Now => return true,
                Turn::Gone => return false,
                Turn::AfterOverlap(end) => {
                    sleep_until(end + Duration::from_nanos(length_ns.saturating_sub(last_ns)));
                }
            }
        }
    }

    pub fn input_of(&self, message: usize) -> &'static Input {
        let application = self.progress.application;
        &application.inputs[application.messages[message].input]
    }

    /// Whether a message is sent again although it may have taken effect. The probe is in any case,
    /// since one error cannot tell a stale connection from an outage.
    pub fn may_resend(&self, message: usize) -> bool {
        self.input_of(message).resends
            || self.progress.held_back().any(|send| send.message == message)
    }

    fn send(&mut self, send: &PlannedSend, patience: Duration) -> Result<()> {
        if send.copies == 0 || !flows::is_open(self.progress, send.message)? {
            self.progress.turns.lock().is_in_flight = false;
            return Ok(());
        }
        let sent = self.deliver(send.message, patience)?;
        self.has_given_up = sent.acknowledged_ns.is_none() && !sent.is_rejected;
        if sent.acknowledged_ns.is_some() {
            self.plan_redeliveries(send.message);
        }
        self.progress.run.recorded.lock().application.sent[send.message].add(sent);
        self.progress.turns.lock().is_in_flight = false;
        // A further copy stands for an attempt whose outcome was unknown, so any answer will do.
        for _ in 1..send.copies {
            sleep(RETRY);
            self.attempt(send.message, false)?;
        }
        Ok(())
    }

    /// Tries a message until it is acknowledged or rejected, or has failed for as long as `patience`
    /// without a fault. If its input does not resend, only an attempt that had no effect is repeated.
    pub fn deliver(&self, message: usize, patience: Duration) -> Result<Sent> {
        let progress = self.progress;
        let begun = Instant::now();
        let mut sent = Sent::default();
        loop {
            let attempted = Instant::now();
            let (why, may_repeat) = match self.attempt(message, false)? {
                Delivery::Acknowledged => {
                    return Ok(Sent { acknowledged_ns: Some(progress.run.now_ns()), ..sent });
                }
                Delivery::Rejected(why) => {
                    return Ok(Sent { is_rejected: true, error: Some(why), ..sent });
                }
                Delivery::Conflict(why) => {
                    return Ok(Sent {
                        is_rejected: true,
                        is_conflict: true,
                        error: Some(why),
                        ..sent
                    });
                }
                Delivery::NotDelivered(why) => (why, true),
                Delivery::Unknown(why) => {
                    sent.unknown += 1;
                    (why, self.may_resend(message))
                }
            };
            if progress.plan.is_reference
                && (sent.unknown > 0 || begun.elapsed() > REFERENCE_PATIENCE)
            {
                return Err(self.failed_without_fault(message, &why));
            }
            let tried_for = progress.healed_for(begun);
            if !may_repeat || (!tried_for.is_zero() && tried_for >= patience) {
                if may_repeat && !self.has_given_up {
                    progress.run.note(format!(
                        "the input `{}` put off a message that still failed after the faults had \
                         healed; later inputs had waited for it, which counts as downtime; its \
                         error was: {why}",
                        self.input_of(message).name
                    ));
                }
                let tried_for_ns = tried_for.as_nanos() as u64;
                return Ok(Sent { error: Some(why), tried_for_ns, ..sent });
            }
            let no_resend_before = progress.turns.lock().no_resend_before;
            match no_resend_before.filter(|end| Instant::now() < *end) {
                Some(end) if attempted.elapsed() >= TIMEOUT => sleep_until(end),
                _ => sleep(RETRY.max(begun.elapsed() / RETRY_DIVISOR)),
            }
        }
    }

    /// Sends a message once, and adds the attempt to the history.
    pub fn attempt(&self, message: usize, is_redelivery: bool) -> Result<Delivery> {
        let run = self.progress.run;
        let invoked_ns = run.now_ns();
        let (delivery, reply) = self.exchange(message, is_redelivery)?;
        if delivery == Delivery::Acknowledged && !is_redelivery && !reply.row.is_empty() {
            let recorded = &mut run.recorded.lock().application;
            recorded.replies.entry(message).or_default().push(reply.row);
            if reply.is_unframed {
                recorded.unframed_replies.insert(message);
            }
        }
        let outcome = match &delivery {
            Delivery::Acknowledged => Outcome::Ok(Value::Null),
            Delivery::NotDelivered(why) | Delivery::Rejected(why) | Delivery::Conflict(why) => {
                Outcome::Fail(why.clone())
            }
            Delivery::Unknown(why) => Outcome::Unknown(why.clone()),
        };
        let call = Call {
            f: "send".to_string(),
            key: Value::Text(self.input_of(message).name.clone()),
            value: Value::Text(self.progress.application.messages[message].id.clone()),
        };
        let client = SENDER as u64;
        let operation = Operation { client, call, invoked_ns, completed_ns: run.now_ns(), outcome };
        let history = &mut run.workload.lock().history;
        history.insert(history.partition_point(|other| other.invoked_ns <= invoked_ns), operation);
        if !matches!(delivery, Delivery::NotDelivered(_)) {
            self.progress.note_activity();
        }
        Ok(delivery)
    }

    /// Sends a message once, and leaves no record of that. Also returns its reply, if it has one.
    pub fn exchange(&self, message: usize, is_redelivery: bool) -> Result<(Delivery, Reply)> {
        if self.progress.application.messages[message].flow.is_some() {
            let browser = Browser { progress: self.progress, is_spare: self.is_spare };
            return browser.send(message, is_redelivery);
        }
        let request = Request::Send { message, is_redelivery };
        let answer = ask_sender(self.progress.run, self.is_spare, request)?;
        let (delivery, reply) =
            answer.unwrap_or_else(|why| (Delivery::Unknown(why), Reply::default()));
        Ok((self.progress.interpret(message, delivery, &reply.row), reply))
    }

    fn failed_without_fault(&self, message: usize, why: &str) -> Error {
        let input = self.input_of(message);
        // The last lines of the log may still be on their way.
        sleep(10 * RETRY);
        Error::Setup(format!(
            "the message {} of the input `{}` failed without any fault: {why}{}",
            self.progress.application.messages[message].id,
            input.name,
            self.progress.log_endings(&input.nodes)
        ))
    }

    /// Lets each `redelivery` that is on choose a message that was just acknowledged. An application
    /// has few inputs, so a fault always takes the first that it meets, and would otherwise often
    /// take none.
    fn plan_redeliveries(&mut self, message: usize) {
        let run = self.progress.run;
        for (number, fault) in run.plan.faults.iter().enumerate() {
            let Effect::Link(LinkEffect::Again { millionths, within_ns, .. }) =
                fault.settings.effect()
            else {
                continue;
            };
            // The end of a fault equals its start until it has healed.
            let injected = run.recorded.lock().faults[number].clone();
            if injected.at != Some(injected.until) || !self.leads_to(&fault.place, message) {
                continue;
            }
            let is_drawn = self.draw.below(1_000_000) < u64::from(millionths);
            if is_drawn || (millionths > 0 && self.chosen[number] == 0) {
                self.chosen[number] += 1;
                let delay = Duration::from_nanos(self.draw.below(within_ns.max(1)));
                self.redeliveries.insert((Instant::now() + delay, message, number));
            }
        }
    }

    /// Whether a link has a node of the message's input at one of its ends.
    fn leads_to(&self, place: &HostPlace, message: usize) -> bool {
        let HostPlace::Link { from, to, .. } = place else { return true };
        let nodes = &self.input_of(message).nodes;
        let spec = &self.progress.run.spec;
        let mut named = from.iter().chain(to).flat_map(|name| spec.expand(name));
        named.any(|name| name == OTHERS || nodes.contains(&name))
    }

    /// Makes the redeliveries that are due before an instant, or else all.
    fn redeliver_until(&mut self, until: Option<Instant>) -> Result<()> {
        let run = self.progress.run;
        while let Some(&(due, message, fault)) = self.redeliveries.first()
            && until.is_none_or(|until| due < until)
        {
            self.redeliveries.pop_first();
            sleep_until(due);
            if matches!(self.attempt(message, true)?, Delivery::NotDelivered(_)) {
                continue;
            }
            let mut recorded = run.recorded.lock();
            recorded.application.sent[message].redelivered += 1;
            let id = &self.progress.application.messages[message].id;
            recorded.faults[fault].effects.push(format!("{id} was sent again"));
        }
        Ok(())
    }
}
