//! The source: it sends the inputs of a run to the engine, and notes the fate of each. As producers
//! do, it collects messages for some time and sends them together.

use super::engine::{ANSWER, Client, Engine, Message, SLOW_ANSWER, connect};
use aftermath_core::Options;
use aftermath_core::claims::Claims;
use aftermath_core::hosts::{HostsPlan, Sent};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// Messages are collected for so long, ns.
const LINGER: u64 = 40_000_000;
/// So many are sent together at most.
const BATCH: usize = 200;
const RETRY: Duration = Duration::from_millis(20);

/// When an input that is due at this instant leaves, ns.
pub fn leaves(due: u64) -> u64 {
    (due / LINGER + 1) * LINGER
}

pub struct Source<'p> {
    plan: &'p HostsPlan,
    options: &'p Options,
    /// Whether it sends messages again that were not confirmed: a pipeline that must not repeat
    /// anything cannot do that.
    insists: bool,
    /// Whether a fault targets the engine or the link to it. If not, a late answer is no failure,
    /// and a retry would add duplicates of the harness's making.
    is_exposed: bool,
    sent: RefCell<Vec<Sent>>,
    unconfirmed: Cell<u64>,
    failed: Cell<u64>,
}

impl<'p> Source<'p> {
    pub fn new(
        plan: &'p HostsPlan,
        options: &'p Options,
        claim: Claims,
        is_exposed: bool,
    ) -> Source<'p> {
        let insists = claim != Claims::AtMostOnce;
        let (sent, unconfirmed, failed) = Default::default();
        Source { plan, options, insists, is_exposed, sent, unconfirmed, failed }
    }

    /// The fate of each input. The engine has not answered to those that are missing.
    pub fn sent(&self) -> Vec<Sent> {
        self.sent.borrow().clone()
    }

    /// Messages that were confirmed, or are being sent, and are not among those that came out.
    pub fn missing(&self, written: &BTreeSet<u64>) -> Vec<u64> {
        let sent = self.sent.borrow();
        let is_accepted =
            |(id, sent): (u64, &Sent)| matches!(sent, Sent::Accepted { .. }).then_some(id);
        let now = sent.len() as u64..sent.len() as u64 + self.unconfirmed();
        let known = (0..).zip(sent.iter()).filter_map(is_accepted).chain(now);
        known.filter(|id| !written.contains(id)).collect()
    }

    pub fn is_done(&self) -> bool {
        self.sent.borrow().len() == self.plan.inputs.len()
    }

    /// Messages that are sent and not confirmed now.
    pub fn unconfirmed(&self) -> u64 {
        self.unconfirmed.get()
    }

    /// Messages that were sent until now and never confirmed. They were sent again, or given up.
    pub fn failed(&self) -> u64 {
        self.failed.get()
    }

    /// Sends each input at its instant after `start`.
    pub async fn send<E: Engine>(&self, port: u16, start: Instant) -> Infallible {
        let inputs = &self.plan.inputs;
        let mut engine = None;
        let mut next = 0;
        while next < inputs.len() {
            sleep_until(start + Duration::from_nanos(leaves(inputs[next].due))).await;
            let now = start.elapsed().as_nanos() as u64;
            let due = inputs[next..].iter().take_while(|input| leaves(input.due) <= now).count();
            let end = next + due.clamp(1, BATCH);
            let message = |id: usize| Message {
                id: id as u64,
                key: inputs[id].key.clone(),
                value: inputs[id].value.clone(),
            };
            let batch: Vec<Message> = (next..end).map(message).collect();
            let answer = self.hand_over::<E>(&mut engine, port, &batch).await;
            let at = start.elapsed().as_nanos() as u64;
            let sent = match answer {
                Ok(()) => Sent::Accepted { at },
                Err(why) => Sent::Refused { at, why },
            };
            self.sent.borrow_mut().extend(vec![sent; batch.len()]);
            next = end;
        }
        pending().await
    }

    /// Sends messages until the engine has confirmed them.
    async fn hand_over<E: Engine>(
        &self,
        engine: &mut Option<E::Client>,
        port: u16,
        batch: &[Message],
    ) -> Result<(), String> {
        let gives_up = Instant::now() + Duration::from_nanos(self.plan.patience_ns);
        let mut limit = if self.is_exposed { ANSWER } else { SLOW_ANSWER };
        loop {
            let error = if let Some(open) = engine {
                self.unconfirmed.set(batch.len() as u64);
                let published = timeout(limit, open.publish(batch)).await;
                // Retries at a fixed timeout would swamp an engine that is merely slow.
                limit *= if published.is_err() { 2 } else { 1 };
                let published = published.unwrap_or_else(|elapsed| Err(elapsed.into()));
                self.unconfirmed.set(0);
                let Err(error) = published else { return Ok(()) };
                *engine = None;
                self.failed.set(self.failed.get() + batch.len() as u64);
                if !self.insists {
                    return Err(format!("sent once, and not confirmed by {}: {error}", E::NAME));
                }
                error
            } else {
                match connect(port, self.options).await {
                    Ok(open) => {
                        *engine = Some(open);
                        continue;
                    }
                    // Nothing was sent, so it may try again under every promise.
                    Err(error) => error,
                }
            };
            if Instant::now() >= gives_up {
                return Err(format!(
                    "aftermath's client could not publish to {}: {error}",
                    E::NAME
                ));
            }
            sleep(RETRY).await;
        }
    }
}
