//! The words for one run with a fault at a step: where the fault came, and what it did.
//!
//! Together they make a finding: "crashed after XACK orders, before INSERT payments: value 7 lost".

use super::history::{self, failure, finding_phrase};
use super::{amount, application, list};
use crate::format::evidence::Unproven;
use crate::format::history::{Anomaly, History, kind};
use crate::format::program_steps::{StepFault, TriedStep};
use crate::format::record::{Record, Status};

/// A finding with more faults at steps names only the last.
const NAMED_FAULTS_MAX: usize = 3;

/// The name of the fault that keeps a reply from its node.
pub const LOST_REPLY: &str = "lost-reply";
/// The name of the fault that keeps a request from its server.
pub const LOST_REQUEST: &str = "lost-request";
/// The name of the fault with which a stand-in answers a request with an error.
pub const ERROR_REPLY: &str = "error-reply";
/// The name of the fault that holds one request up while another goes through.
pub const OVERLAP: &str = "overlap";
/// The name that a sweep gives to an [`OVERLAP`] of minutes.
pub const SLOW_CALL: &str = "slow-call";
/// The name that a sweep gives to the absence of a server for minutes.
pub const OUTAGE: &str = "outage";
/// The name that a sweep gives to a crash that lasts for minutes.
pub const LONG_CRASH: &str = "long-crash";
/// The name that a sweep gives to a crash after which one call of the restart fails.
pub const RESTART_ERROR: &str = "restart-error";

/// The `manner` of a server's restart that comes when its clients have nothing to do.
pub const WHILE_IDLE: &str = "while idle";

/// The start of a reason that says what a power loss has done to a file.
pub const POSSIBLE_CAUSE: &str = "a possible cause";

/// Whether a fault hits one message. Every other fault hits a node between two of its points.
pub fn hits_message(fault: &str) -> bool {
    [LOST_REPLY, LOST_REQUEST, ERROR_REPLY, OVERLAP].contains(&fault)
}

/// How a run with a fault at a step ended. The worst ending comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Ending {
    Broken,
    /// The run is inconclusive, because the system still held work at its end.
    Stuck,
    /// The run is inconclusive for another reason.
    Inconclusive,
    /// The run held, with anomalies that the claimed guarantee allows.
    Allowed,
    Held,
}

impl Ending {
    pub(crate) fn of(record: &Record, history: &History) -> Ending {
        match record.status {
            Status::Broken => Ending::Broken,
            Status::Inconclusive if history.stuck.is_some() => Ending::Stuck,
            Status::Inconclusive | Status::NotCovered => Ending::Inconclusive,
            Status::Held if history.anomalies.is_empty() => Ending::Held,
            Status::Held => Ending::Allowed,
        }
    }

    /// The status of a run with this ending.
    pub fn status(self) -> Status {
        match self {
            Ending::Broken => Status::Broken,
            Ending::Stuck | Ending::Inconclusive => Status::Inconclusive,
            Ending::Allowed | Ending::Held => Status::Held,
        }
    }
}

/// One thing that a fault did to a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Effect {
    /// What effects that differ only in their size have in common.
    pub kind: String,
    /// The output of an application that has the effect.
    pub output: Option<String>,
    /// A count, or ns for split brain; 0 if the effect has no size.
    pub size: u64,
    /// The words for a cell of a table: "1 lost".
    pub short: String,
    /// The words for a sentence: "value 7 lost".
    pub full: String,
}

impl Effect {
    fn without_size(words: &str) -> Effect {
        Effect {
            kind: words.to_owned(),
            output: None,
            size: 0,
            short: words.to_owned(),
            full: words.to_owned(),
        }
    }

    fn of_anomaly(anomaly: &Anomaly, history: &History) -> Effect {
        let size = history.size_of(anomaly);
        if let Some((output, run)) = anomaly.output.as_ref().zip(history.application.as_ref()) {
            return Effect {
                kind: anomaly.kind.clone(),
                output: Some(output.clone()),
                size,
                short: application::short_phrase(output, anomaly, run),
                full: application::phrase_with_keys(output, anomaly),
            };
        }
        let phrase = finding_phrase(anomaly, size as f64);
        let short = match &*anomaly.kind {
            kind::LOST => format!("{} lost", amount(size as f64)),
            _ => phrase.clone(),
        };
        let full = with_values(anomaly, phrase);
        Effect { kind: anomaly.kind.clone(), output: None, size, short, full }
    }
}

/// What the faults of a run did, or why that is not known. The list is empty only if the run held
/// without an anomaly.
pub(crate) fn effects(record: &Record, history: &History) -> Vec<Effect> {
    let describe = |anomaly| Effect::of_anomaly(anomaly, history);
    match Ending::of(record, history) {
        Ending::Broken => {
            let mut effects: Vec<Effect> = history.violations().map(describe).collect();
            effects.extend(failure(record).map(Effect::without_size));
            if record.checks.iter().any(|check| !check.held) {
                effects.push(Effect::without_size("an expectation failed"));
            }
            if effects.is_empty() {
                effects.push(Effect::without_size("a guarantee was broken"));
            }
            effects.extend(stuck(history));
            effects
        }
        Ending::Stuck => stuck(history).into_iter().collect(),
        Ending::Inconclusive => vec![Effect::without_size(missing_evidence(record, history))],
        Ending::Allowed | Ending::Held => history.anomalies.iter().map(describe).collect(),
    }
}

/// One key for each effect of a run of a sweep. A run that adds no key to those of earlier runs has
/// probably met one of their bugs.
pub fn kinds_of_harm(record: &Record) -> Vec<String> {
    let Some(history) = record.history.as_deref() else { return Vec::new() };
    let Some(tried) = history.steps.trial.last() else { return Vec::new() };
    let origin = (record.status, &tried.role, [OVERLAP, SLOW_CALL].contains(&&*tried.fault));
    let key = |effect: &Effect| format!("{origin:?} {} {:?}", effect.kind, effect.output);
    effects(record, history).iter().map(key).collect()
}

/// The work that the system still held at the end, if any.
fn stuck(history: &History) -> Option<Effect> {
    let size = history.stuck?;
    let is_given_up = history.application.as_ref().is_some_and(|it| !it.given_up.is_empty());
    let short =
        if is_given_up { "given up".to_owned() } else { format!("{} stuck", amount(size as f64)) };
    let full = history::stuck(history)?;
    Some(Effect { kind: "stuck".to_owned(), output: None, size, short, full })
}

/// Why a run is inconclusive, in a few words. Its reasons say more.
fn missing_evidence(record: &Record, history: &History) -> &'static str {
    let lacks_fault = history.steps.faults.len() < history.steps.trial.len();
    match record.unproven {
        Some(Unproven::Failed) => "the run failed",
        _ if lacks_fault => "the step never came",
        Some(Unproven::Pending) => "work still pending",
        Some(Unproven::NoRecovery) => "no recovery seen",
        None if record.faults.iter().all(|fault| fault.met.is_empty()) => "no effect",
        _ => "inconclusive",
    }
}

/// "values 7 and 9 lost" if the record has all values of an anomaly, or else its `phrase` with
/// those that it has.
fn with_values(anomaly: &Anomaly, phrase: String) -> String {
    let verb = match &*anomaly.kind {
        kind::LOST => "lost",
        kind::DUPLICATED => "duplicated",
        _ => return phrase,
    };
    let values = list(anomaly.values.clone());
    let noun = if anomaly.values.len() == 1 { "value" } else { "values" };
    match anomaly.values.len() as u64 {
        0 => phrase,
        known if known == anomaly.count => format!("{noun} {values} {verb}"),
        _ => format!("{phrase} (including {noun} {values})"),
    }
}

/// Where the faults of a run came and what they did; `None` if it held or has no fault at a step.
pub fn finding(record: &Record) -> Option<String> {
    let history = record.history.as_deref().filter(|_| record.status != Status::Held)?;
    let cause = cause(&history.steps.faults, &history.steps.trial)?;
    let effects = effects(record, history).into_iter().map(|effect| effect.full);
    let meanings = history.application.iter().flat_map(|application| &application.causes);
    let setback = record.reasons.iter().find(|reason| reason.starts_with(POSSIBLE_CAUSE));
    let meanings: String = meanings.chain(setback).map(|meaning| format!("; {meaning}")).collect();
    Some(format!("{cause}: {}{meanings}", list(effects.collect())))
}

/// What the sentence of a finding leaves open: why a node failed, or else the first reason of a run
/// that has no anomaly to name. Of a log that it quotes, only the last error is kept.
pub fn open_reason(record: &Record) -> Option<String> {
    let history = record.history.as_deref()?;
    let has_violation = history.violations().next().is_some();
    if has_violation && failure(record).is_none() {
        return None;
    }
    let is_of_violation =
        |reason: &str| history.violations().any(|it| reason.starts_with(&it.text));
    record.reasons.iter().find(|reason| !is_of_violation(reason)).map(|it| from_last_error(it))
}

/// A sentence that quotes the end of a log, without the lines before the last one that names an
/// error. That is the last line in Python, and the first of the trace in Java or Node.js.
fn from_last_error(reason: &str) -> String {
    let lines: Vec<&str> = reason.lines().collect();
    let names_error = |line: &&str| {
        let line = line.trim_start().to_lowercase();
        let is_frame = line.starts_with("at ") || line.starts_with('/');
        !is_frame && ["error", "exception", "panic", "fatal"].iter().any(|word| line.contains(word))
    };
    match lines.iter().rposition(names_error) {
        Some(error) if error > 1 => [&lines[..1], &lines[error..]].concat().join("\n"),
        _ => reason.to_owned(),
    }
}

/// What a run says about the cause of its effects. Ids, counts and times differ between the runs of
/// one bug, so all digits are left out.
pub(crate) fn cause_without_numbers(record: &Record, history: &History) -> String {
    let meanings = history.application.iter().flat_map(|application| &application.causes);
    let texts: Vec<String> = meanings.cloned().chain(open_reason(record)).collect();
    texts.join("\n").replace(|letter: char| letter.is_ascii_digit(), "")
}

/// "crashed after A, before B, and again after C". The faults of `trial` that never started follow
/// those that did.
fn cause(faults: &[StepFault], trial: &[TriedStep]) -> Option<String> {
    if let [earlier @ .., last] = faults
        && faults.len() > NAMED_FAULTS_MAX
    {
        let subject = if last.target.is_none() { format!("{} ", last.node) } else { String::new() };
        let count = earlier.len();
        return Some(format!("after {count} other faults at steps, {subject}{}", place(last)));
    }
    let mut clauses = Vec::new();
    let mut previous: Option<&StepFault> = None;
    for fault in faults {
        clauses.push(match previous {
            None => place(fault),
            Some(previous) => later_place(fault, previous),
        });
        previous = Some(fault);
    }
    for planned in trial.iter().skip(faults.len()) {
        clauses.push(format!("{} was planned at {}", planned.fault, planned.step));
    }
    (!clauses.is_empty()).then(|| clauses.join(", and "))
}

/// "crashed after XACK orders, before INSERT payments", "lost the reply to XREADGROUP orders".
fn place(fault: &StepFault) -> String {
    if let Some(target) = &fault.target {
        if fault.manner.as_deref() == Some(WHILE_IDLE) {
            return format!("{target} restarted while {} was idle", fault.node);
        }
        return format!("{} of {target} {} on {}", fault.fault, between(fault), fault.node);
    }
    let point = &fault.after;
    let place = match &*fault.fault {
        LOST_REPLY => format!("lost the reply to {point}"),
        LOST_REQUEST => format!("lost the request {point}"),
        ERROR_REPLY => format!("got an error reply to {point}"),
        // A message is held before its server sees it. Any other call has returned.
        OVERLAP if is_at_send(fault) => format!("held up at {point}"),
        OVERLAP => format!("held up after {point}"),
        other => format!("{} {}", verb(other), between(fault)),
    };
    place + &manner(fault)
}

/// Only a request has the same name in a sentence as in its step, unless its protocol is unknown.
fn is_at_send(fault: &StepFault) -> bool {
    fault.step.starts_with(&fault.after) || fault.after.starts_with("sending ")
}

/// How a fault was set, as the end of a clause: ", before its effect".
pub fn manner(fault: &StepFault) -> String {
    match &fault.manner {
        None => String::new(),
        Some(manner) if fault.fault == OVERLAP => format!(" {manner}"),
        Some(manner) => format!(", {manner}"),
    }
}

/// The place of a fault that follows another: "again after C", "then lost power after C".
fn later_place(fault: &StepFault, previous: &StepFault) -> String {
    if fault.target.is_some() || previous.target.is_some() && fault.node == previous.node {
        format!("then {}", place(fault))
    } else if fault.node != previous.node {
        format!("then {} {}", fault.node, place(fault))
    } else if fault.fault == previous.fault && !hits_message(&fault.fault) {
        format!("again {}", between(fault))
    } else {
        format!("then {}", place(fault))
    }
}

fn between(fault: &StepFault) -> String {
    match &fault.before {
        Some(before) => format!("after {}, before {before}", fault.after),
        None => format!("after {}", fault.after),
    }
}

/// What a fault does to its node, in the past tense.
pub fn verb(fault: &str) -> String {
    match fault {
        "process-crash" => "crashed".to_owned(),
        "power-loss" => "lost power".to_owned(),
        "machine-loss" => "lost its machine".to_owned(),
        "process-stop" => "got SIGTERM".to_owned(),
        "pause" => "paused".to_owned(),
        "thread-stall" => "stalled a thread".to_owned(),
        "message-delay" => "delayed a message".to_owned(),
        LOST_REPLY => "lost the reply".to_owned(),
        LOST_REQUEST => "lost the request".to_owned(),
        ERROR_REPLY => "got an error reply".to_owned(),
        OVERLAP => "was held up".to_owned(),
        other => format!("triggered {other}"),
    }
}
