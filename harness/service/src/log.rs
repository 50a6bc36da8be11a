//! The log of a run, which client, sink and hosts write while it goes on.

use crate::Input;
use aftermath_core::hosts::{HostMark, HostsPlan, Output, Sent};
use aftermath_core::seed::Draw;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::sleep;

#[derive(Clone)]
pub(crate) struct Log(Arc<Mutex<Entries>>);

pub(crate) struct Entries {
    pub now: Nanos,
    plan: Arc<HostsPlan>,
    /// By number of the input.
    pub sent: Vec<Option<Sent>>,
    /// All inputs before this one have an answer.
    answered: usize,
    pub outputs: Vec<Output>,
    pub marks: Vec<HostMark>,
    /// The fault that makes the client send inputs again, if one is on.
    pub again: Option<Again>,
    draw: Draw,
}

pub(crate) struct Again {
    pub millionths: u32,
    pub within_ns: Nanos,
    pub inputs: u64,
}

impl Log {
    pub fn new(plan: Arc<HostsPlan>, draw: Draw) -> Log {
        let sent = vec![None; plan.inputs.len()];
        let (outputs, marks) = (Vec::new(), Vec::new());
        let entries =
            Entries { now: 0, plan, sent, answered: 0, outputs, marks, again: None, draw };
        Log(Arc::new(Mutex::new(entries)))
    }

    pub fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().expect("no panic while it was locked")
    }

    pub fn mark(&self, host: &str, name: &str) {
        let mut log = self.lock();
        let at = log.now;
        log.marks.push(HostMark { at, host: host.to_string(), name: name.to_string() });
    }
}

impl Entries {
    /// Gives up inputs that have waited for an answer too long. Returns whether all have one.
    pub fn all_answered(&mut self) -> bool {
        while let Some(input) = self.plan.inputs.get(self.answered) {
            if self.sent[self.answered].is_none() {
                if self.now < input.due + self.plan.patience_ns {
                    return false;
                }
                let why = "no answer in time".to_string();
                self.sent[self.answered] = Some(Sent::Refused { at: self.now, why });
            }
            self.answered += 1;
        }
        true
    }

    /// After which time an input is sent once more, if a fault decides so.
    fn sent_again(&mut self) -> Option<Nanos> {
        let again = self.again.as_mut()?;
        let chosen = self.draw.below(1_000_000) < again.millionths.into();
        again.inputs += u64::from(chosen);
        chosen.then(|| self.draw.below(again.within_ns))
    }

    /// Refuses all inputs that have no answer, since their client has ended.
    pub fn refuse_rest(&mut self, why: &str) {
        let at = self.now;
        for sent in self.sent.iter_mut().filter(|sent| sent.is_none()) {
            *sent = Some(Sent::Refused { at, why: why.to_string() });
        }
    }
}

/// The inputs of a run, for a client that hands them over itself.
pub struct Inputs {
    log: Log,
    next: usize,
    /// Inputs that are sent again because of a fault: when, and which.
    again: BTreeSet<(Nanos, usize)>,
    /// Where the client tells which inputs the service has accepted. A task that reads answers can
    /// have a clone.
    pub answers: Answers,
}

impl Inputs {
    pub(crate) fn new(log: Log) -> Inputs {
        Inputs { answers: Answers(log.clone()), log, next: 0, again: BTreeSet::new() }
    }

    /// Waits until the next input is due. `None` after the last. Under the fault `redelivery` some
    /// inputs come a second time.
    pub async fn next(&mut self) -> Option<Input> {
        let (plan, now) = {
            let log = self.log.lock();
            (Arc::clone(&log.plan), log.now)
        };
        let new = plan.inputs.get(self.next).map(|input| (input.due, self.next));
        let old = self.again.first().copied();
        let (at, id) = new.into_iter().chain(old).min()?;
        sleep(Duration::from_nanos(at.saturating_sub(now))).await;
        if Some((at, id)) == old {
            self.again.pop_first();
        } else {
            self.next += 1;
            self.again.extend(self.log.lock().sent_again().map(|pause| (at + pause, id)));
        }
        let input = &plan.inputs[id];
        let due = Duration::from_nanos(input.due);
        Some(Input { id: id as u64, due, key: input.key.clone(), value: input.value.clone() })
    }
}

/// Where a client tells what the service answered. The first answer to an input counts.
#[derive(Clone)]
pub struct Answers(Log);

impl Answers {
    /// The service has promised to process this input.
    pub fn accepted(&self, input: u64) {
        self.answer(input, |at| Sent::Accepted { at });
    }

    /// The service has promised nothing about this input, for this reason.
    pub fn refused(&self, input: u64, why: impl ToString) {
        self.answer(input, |at| Sent::Refused { at, why: why.to_string() });
    }

    fn answer(&self, input: u64, answer: impl FnOnce(Nanos) -> Sent) {
        let mut log = self.0.lock();
        let at = log.now;
        let inputs = log.sent.len();
        let Some(sent) = log.sent.get_mut(input as usize) else {
            drop(log);
            panic!("the client tells an answer to input {input}, but there are {inputs} inputs");
        };
        sent.get_or_insert_with(|| answer(at));
    }

    /// A client gives an input up after this time.
    pub(crate) fn patience(&self) -> Duration {
        Duration::from_nanos(self.0.lock().plan.patience_ns)
    }
}

/// Where a sink tells the outputs that it sees. Tasks can have clones.
#[derive(Clone)]
pub struct Sink(pub(crate) Log);

impl Sink {
    /// An output of this input has arrived.
    pub fn output(&self, input: u64, value: impl ToString) {
        self.output_as(input, "", value);
    }

    /// One of several outputs of this input has arrived; `what` tells them apart.
    pub fn output_as(&self, input: u64, what: &str, value: impl ToString) {
        let mut log = self.0.lock();
        let at = log.now;
        let (what, value) = (what.to_string(), value.to_string());
        log.outputs.push(Output { at, input, what, value });
    }
}
