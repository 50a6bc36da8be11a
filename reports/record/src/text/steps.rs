//! A run as steps in words, in the order of time: for terminals, phones and screen readers.

use crate::format::timeline::{Fate, Messages, Micros, Timeline, What};
use crate::text::grid::clean;
use crate::words::{amount, list, plural, time};
use serde::Serialize;

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Step {
    /// "215 ms"; "−171 ms" is before the fault.
    pub when: String,
    pub what: String,
}

/// The steps of a run; none if no fault was injected.
pub fn steps(timeline: &Timeline) -> Vec<Step> {
    let name = |lane: usize| match &timeline.lanes[lane] {
        lane if lane.is_replica() => {
            format!("the {} of {}", lane.role(), lane.name)
        }
        lane => lane.name.clone(),
    };
    let missing = timeline.moments.iter().filter(|moment| moment.what == What::MissingHeartbeat);
    let missing = missing.count();
    // Of each step the instant, the subject and the rest of the sentence.
    let mut all: Vec<(Micros, String, String)> = Vec::new();
    for moment in &timeline.moments {
        let machine = name(moment.lane);
        let other = moment.to.map(|(lane, _)| match &*timeline.lanes[lane].part {
            "standby" => "its standby".to_owned(),
            _ => name(lane),
        });
        let said = match (&moment.what, other) {
            (What::Fault(noun), _) => {
                all.push((moment.at, format!("{noun}:"), machine));
                continue;
            }
            (What::MissingHeartbeat, _) => continue,
            (What::LastState(_), Some(other)) => format!("sends its state to {other}"),
            (What::LastState(_), None) => "saves its state".to_owned(),
            (What::Suspects, _) if missing > 0 => {
                format!("misses {} and suspects a failure", plural(missing as u64, "heartbeat"))
            }
            (What::Suspects, _) => "suspects a failure".to_owned(),
            (What::TakesOver, _) => "takes over".to_owned(),
            (What::StepsDown, _) => "learns of its successor and steps down".to_owned(),
            (What::Restarts, _) => "restarts".to_owned(),
            (What::TimesOut(0), _) => "aborts a transaction that timed out".to_owned(),
            (What::TimesOut(lost), _) => {
                format!("aborts a transaction that timed out, losing {}", plural(*lost, "output"))
            }
            (What::AsksAgain, other) => {
                format!("asks {} to resend", other.unwrap_or_default())
            }
        };
        all.push((moment.at, machine, said));
    }
    let sink = timeline.lanes.len().saturating_sub(1);
    for messages in
        timeline.messages.iter().filter(|group| group.to == sink || group.fate == Fate::Lost)
    {
        let number = amount(messages.count as f64);
        let (s, verb_s) = if messages.count == 1 { ("", "s") } else { ("s", "") };
        let are = if messages.count == 1 { "is" } else { "are" };
        let arrive = match messages.committed {
            Some(_) => format!("{are} committed"),
            None => format!("arrive{verb_s}"),
        };
        let (subject, said) = match messages.fate {
            Fate::Normal => continue,
            Fate::Lost => {
                let of = name(messages.from);
                (format!("{number} message{s} from {of}"), format!("{are} dropped"))
            }
            Fate::Again => (
                format!("{number} output{s}"),
                format!(
                    "{arrive} as {}",
                    if messages.count == 1 { "a duplicate" } else { "duplicates" }
                ),
            ),
            Fate::Late => (format!("{number} new output{s}"), format!("{arrive} late")),
            Fate::Wrong => (format!("{number} output{s}"), format!("{arrive} with a wrong value")),
        };
        all.push((messages.committed.unwrap_or_else(|| first(messages)), subject, said));
    }
    if let Some(values) = &timeline.values {
        let wrong = values.said.iter().find(|said| said.value != said.due);
        all.extend(wrong.map(|said| {
            let rest = format!("has the value {}, expected {}", said.value, said.due);
            (said.at, values.key.clone(), rest)
        }));
    }
    all.sort_by_key(|(at, ..)| *at);
    all.chunk_by(|a, b| a.0 == b.0).map(step).collect()
}

/// The events of one instant as one step; a subject that repeats is named once.
fn step(same: &[(Micros, String, String)]) -> Step {
    let mut parts = Vec::new();
    for of_one in same.chunk_by(|a, b| a.1 == b.1) {
        let said = list(of_one.iter().map(|(.., said)| said.clone()).collect());
        parts.push(format!("{} {said}", of_one[0].1));
    }
    Step { when: instant(same[0].0), what: parts.join("; ") }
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

fn first(messages: &Messages) -> Micros {
    messages.drawn.iter().map(|(_, arrived)| *arrived).min().unwrap_or_default()
}

fn instant(at: Micros) -> String {
    let sign = if at < 0 { "−" } else { "" };
    format!("{sign}{}", time(at.unsigned_abs() as f64 * 1e3))
}
