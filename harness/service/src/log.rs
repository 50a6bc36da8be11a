//! The log of a run, which client, sink and hosts write while it goes on.

use crate::process::{HostState, Process};
use aftermath_core::hosts::{HostMark, HostsPlan, Output, Sent};
use aftermath_core::seed::Draw;
use aftermath_units::{MILLISECOND, Nanos};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::sleep;

/// One input of the scenario.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Input {
    /// The input's number, counted from 0. Outputs refer to their input by this id.
    pub id: u64,
    /// When the input is sent, measured from the start of the run.
    pub due: Duration,
    /// Inputs with the same key belong together; empty if the scenario has no keys.
    pub key: String,
    /// The payload; empty if the scenario has none.
    pub value: String,
}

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
    /// The marks that some run must reach.
    pub must_reach: BTreeSet<String>,
    /// The CPU time that hosts have booked until the last output.
    pub cpu_ns: Nanos,
    /// All of it so far. The wait at the end of a run counts in no metric.
    spent_ns: Nanos,
    /// The crashes that wait for a mark in this ms.
    pub mark_crashes: Vec<MarkCrash>,
    /// The fault that makes the client send inputs again, if one is on.
    pub again: Option<Again>,
    draw: Draw,
}

/// A crash that begins in the ms after a mark. Its target must not run ahead of that.
pub(crate) struct MarkCrash {
    pub fault: usize,
    pub name: String,
    /// The only host whose marks count, if there is one.
    pub host: Option<String>,
    /// How many more marks it waits for.
    pub left: u64,
    /// `None` stands for the host that sets the last of them, until it has.
    pub target: Option<Arc<HostState>>,
}

pub(crate) struct Again {
    pub millionths: u32,
    pub within_ns: Nanos,
    pub inputs: u64,
}

impl Log {
    pub fn new(plan: Arc<HostsPlan>, draw: Draw) -> Log {
        let sent = vec![None; plan.inputs.len()];
        let (outputs, marks, mark_crashes) = Default::default();
        let entries = Entries {
            now: 0,
            plan,
            sent,
            answered: 0,
            outputs,
            marks,
            must_reach: BTreeSet::new(),
            cpu_ns: 0,
            spent_ns: 0,
            mark_crashes,
            again: None,
            draw,
        };
        Log(Arc::new(Mutex::new(entries)))
    }

    pub fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().expect("no panic while it was locked")
    }

    pub fn spend(&self, cpu_ns: Nanos) {
        let mut log = self.lock();
        log.spent_ns = log.spent_ns.saturating_add(cpu_ns);
    }

    pub fn mark(&self, host: &Arc<HostState>, name: &str) {
        let mut log = self.lock();
        let at = log.now;
        log.marks.push(HostMark { at, host: host.name.to_string(), name: name.to_string() });
        for crash in &mut log.mark_crashes {
            if crash.name == name && crash.host.as_ref().is_none_or(|only| **only == *host.name) {
                crash.left = crash.left.saturating_sub(1);
                if crash.left == 0 {
                    let target = crash.target.get_or_insert_with(|| Arc::clone(host));
                    target.expect_crash_at(at / MILLISECOND + 1);
                }
            }
        }
    }
}

impl Entries {
    /// For each mark that some run must reach, whether it is among these.
    pub fn reached(&self, marks: &[HostMark]) -> BTreeMap<String, bool> {
        let is_set = |name: &str| marks.iter().any(|mark| mark.name == name);
        self.must_reach.iter().map(|name| (name.clone(), is_set(name))).collect()
    }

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

    /// Gives up all inputs that have no answer, since their client has ended.
    pub fn client_exited(&mut self, why: &str) {
        let at = self.now;
        for sent in self.sent.iter_mut().filter(|sent| sent.is_none()) {
            *sent = Some(Sent::ClientExited { at, why: why.to_string() });
        }
    }
}

/// The inputs of a run, for a client that sends them itself.
pub struct Inputs {
    log: Log,
    next: usize,
    /// Inputs that are sent again, because of a fault or in the control run: when, and which.
    again: BTreeSet<(Nanos, usize)>,
    /// The handle for reporting which inputs the service accepted. Clone it for a task that reads
    /// responses.
    pub answers: Answers,
}

impl Inputs {
    pub(crate) fn new(log: Log, again: BTreeSet<(Nanos, usize)>) -> Inputs {
        Inputs { answers: Answers(log.clone()), log, next: 0, again }
    }

    /// Waits until the next input is due. `None` after the last. Under the fault `redelivery` some
    /// inputs are returned twice.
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

/// A client's handle for reporting the service's responses. Only the first response to an input
/// counts.
#[derive(Clone)]
pub struct Answers(Log);

impl Answers {
    /// Reports that the service accepted this input, so its guarantee applies.
    pub fn accepted(&self, input: u64) {
        self.answer(input, |at| Sent::Accepted { at });
    }

    /// Reports that this input was rejected or failed, and why. The service need not process it.
    pub fn refused(&self, input: u64, why: impl ToString) {
        self.answer(input, |at| Sent::Refused { at, why: why.to_string() });
    }

    fn answer(&self, input: u64, answer: impl FnOnce(Nanos) -> Sent) {
        if Process::is_dead_here() {
            return;
        }
        let mut log = self.0.lock();
        let at = log.now;
        let inputs = log.sent.len();
        let Some(sent) = log.sent.get_mut(input as usize) else {
            drop(log);
            panic!(
                "the client reported a response to input {input}, but there are {inputs} inputs"
            );
        };
        sent.get_or_insert_with(|| answer(at));
    }

    /// The timeout for the response to an input.
    pub(crate) fn patience(&self) -> Duration {
        Duration::from_nanos(self.0.lock().plan.patience_ns)
    }
}

/// A sink's handle for reporting the outputs that it observes. Tasks can share clones.
///
/// ```
/// # use aftermath_service::Sink;
/// # use std::io::Result;
/// # async fn next_order() -> Result<(u64, String)> { unimplemented!() }
/// async fn observe(sink: Sink) -> Result<()> {
///     loop {
///         let (input_id, order) = next_order().await?;
///         sink.output(input_id, order);
///     }
/// }
/// ```
#[derive(Clone)]
pub struct Sink(pub(crate) Log);

impl Sink {
    /// Reports an output for the input with this id.
    pub fn output(&self, input: u64, value: impl ToString) {
        self.output_as(input, "", value);
    }

    /// Reports one of several outputs for the input with this id; `what` distinguishes them.
    pub fn output_as(&self, input: u64, what: &str, value: impl ToString) {
        if Process::is_dead_here() {
            return;
        }
        let mut log = self.0.lock();
        let at = log.now;
        let what = what.to_string();
        let value = value.to_string();
        log.outputs.push(Output { at, input, what, value });
        log.cpu_ns = log.spent_ns;
    }
}
