//! A run as steps in words, in the order of time: for terminals, phones and screen readers.

use crate::grid::clean;
use aftermath_record::format::timeline::{
    Fate, Lane, Messages, Micros, Moment, Timeline, Values, What,
};
use aftermath_record::words::{amount, list, plural, time};
use serde::Serialize;

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Step {
    /// "215 ms"; "−171 ms" is before the fault.
    pub when: String,
    pub what: String,
}

/// One thing that happened, as the two halves of a sentence.
struct Event {
    at: Micros,
    subject: String,
    predicate: String,
}

/// The steps of a run; none if no fault was injected.
pub fn steps(timeline: &Timeline) -> Vec<Step> {
    let of_machines = timeline.moments.iter().filter_map(|moment| of_moment(timeline, moment));
    let of_messages =
        timeline.messages.iter().filter_map(|messages| of_messages(timeline, messages));
    let wrong_value = timeline.values.as_ref().and_then(first_wrong_value);
    let mut events: Vec<Event> = of_machines.chain(of_messages).chain(wrong_value).collect();
    events.sort_by_key(|event| event.at);
    events.chunk_by(|a, b| a.at == b.at).map(step).collect()
}

/// The name of a machine: "the standby of count", "sink".
fn name(lane: &Lane) -> String {
    if lane.is_replica() {
        format!("the {} of {}", lane.role(), lane.name)
    } else {
        lane.name.clone()
    }
}

/// What a machine did. A missing heartbeat is no event: the suspicion that follows counts them.
fn of_moment(timeline: &Timeline, moment: &Moment) -> Option<Event> {
    let at = moment.at;
    let machine = name(&timeline.lanes[moment.lane]);
    let receiver = moment.to.map(|(lane, _)| match &timeline.lanes[lane] {
        lane if lane.part == "standby" => "its standby".to_owned(),
        lane => name(lane),
    });
    let predicate = match (&moment.what, receiver) {
        (What::Fault(noun), _) => {
            return Some(Event { at, subject: format!("{noun}:"), predicate: machine });
        }
        (What::MissingHeartbeat, _) => return None,
        (What::LastState(_), Some(receiver)) => format!("sends its state to {receiver}"),
        (What::LastState(_), None) => "saves its state".to_owned(),
        (What::Suspects, _) => match missing_heartbeats(timeline, moment.lane) {
            0 => "suspects a failure".to_owned(),
            missing => format!("misses {} and suspects a failure", plural(missing, "heartbeat")),
        },
        (What::TakesOver, _) => "takes over".to_owned(),
        (What::StepsDown, _) => "learns of its successor and steps down".to_owned(),
        (What::Restarts, _) => "restarts".to_owned(),
        (What::TimesOut(0), _) => "aborts a transaction that timed out".to_owned(),
        (What::TimesOut(lost), _) => {
            format!("aborts a transaction that timed out, losing {}", plural(*lost, "output"))
        }
        (What::AsksAgain, receiver) => format!("asks {} to resend", receiver.unwrap_or_default()),
    };
    Some(Event { at, subject: machine, predicate })
}

/// The heartbeats that one machine missed. Two machines can suspect each other.
fn missing_heartbeats(timeline: &Timeline, lane: usize) -> u64 {
    let own = timeline.moments.iter().filter(|moment| moment.lane == lane);
    own.filter(|moment| moment.what == What::MissingHeartbeat).count() as u64
}

/// What became of messages that were dropped, or that reached the sink other than normally.
fn of_messages(timeline: &Timeline, messages: &Messages) -> Option<Event> {
    let sink = timeline.lanes.len().saturating_sub(1);
    if messages.to != sink && messages.fate != Fate::Lost {
        return None;
    }
    let number = amount(messages.count as f64);
    let is_one = messages.count == 1;
    let s = if is_one { "" } else { "s" };
    let are = if is_one { "is" } else { "are" };
    let arrive = match messages.committed {
        Some(_) => format!("{are} committed"),
        None if is_one => "arrives".to_owned(),
        None => "arrive".to_owned(),
    };
    let (subject, predicate) = match messages.fate {
        Fate::Normal => return None,
        Fate::Lost => {
            let sender = name(&timeline.lanes[messages.from]);
            (format!("{number} message{s} from {sender}"), format!("{are} dropped"))
        }
        Fate::Again => {
            let duplicates = if is_one { "a duplicate" } else { "duplicates" };
            (format!("{number} output{s}"), format!("{arrive} as {duplicates}"))
        }
        Fate::Late => (format!("{number} new output{s}"), format!("{arrive} late")),
        Fate::Wrong => (
            format!("{number} output{s}"),
            format!("{arrive} with another value than without faults"),
        ),
    };
    let at = messages.committed.unwrap_or_else(|| first_arrival(messages));
    Some(Event { at, subject, predicate })
}

fn first_wrong_value(values: &Values) -> Option<Event> {
    let wrong = values.said.iter().find(|output| output.value != output.due)?;
    let predicate = format!("has the value {}, expected {}", wrong.value, wrong.due);
    Some(Event { at: wrong.at, subject: values.key.clone(), predicate })
}

/// The events of one instant as one step; a subject that repeats is named once.
fn step(events: &[Event]) -> Step {
    let mut parts = Vec::new();
    for of_subject in events.chunk_by(|a, b| a.subject == b.subject) {
        let predicates = list(of_subject.iter().map(|event| event.predicate.clone()).collect());
        parts.push(format!("{} {predicates}", of_subject[0].subject));
    }
    Step { when: instant(events[0].at), what: parts.join("; ") }
}

/// A run as steps, one a line.
pub fn as_text(timeline: &Timeline) -> String {
    let steps = steps(timeline);
    let widest = steps.iter().map(|step| step.when.chars().count()).max().unwrap_or(0);
    let mut text = String::new();
    for step in &steps {
        text += &format!("  {:>widest$}  {}\n", step.when, clean(&step.what));
    }
    text
}

fn first_arrival(messages: &Messages) -> Micros {
    messages.drawn.iter().map(|(_, arrived)| *arrived).min().unwrap_or_default()
}

fn instant(at: Micros) -> String {
    let sign = if at < 0 { "−" } else { "" };
    format!("{sign}{}", time(at.unsigned_abs() as f64 * 1e3))
}
