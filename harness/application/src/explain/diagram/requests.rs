//! Finds the request with which aftermath's client sent the input of a row, and its answer.

use super::{Note, cells};
use aftermath_core::application::{Application, Message};
use aftermath_core::points::{Action, FileChange, Point};
use aftermath_core::workload::Recorded;
use aftermath_record::program_steps::StepFault;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use serde_json::Value;

/// The client that sends the inputs. The others read the outputs.
const SENDER: &str = "c1";

/// The client notes an acknowledgement within this time of the answer, ns.
const NOTED_WITHIN_NS: Nanos = MILLISECOND;

/// The notes on the request and the answer of the input that the row with this key belongs to.
pub(super) fn notes<'a>(
    application: &Application,
    recorded: &'a Recorded,
    key: &str,
    faults: &[StepFault],
    is_lost: bool,
) -> Vec<Note<'a>> {
    let points = &recorded.points.list;
    let Some(number) = message_of(application, key) else { return Vec::new() };
    let Some(answer) = answer_to(application, recorded, number) else { return Vec::new() };
    let id = &application.messages[number].id;
    let note = |at: usize, damage| Note { point: &points[at], about: id.clone(), damage };
    let Some(request) = request_of(points, answer) else { return vec![note(answer, None)] };
    let damage = match faults {
        [fault] if is_lost => haste(&points[request..=answer], fault),
        _ => None,
    };
    vec![note(request, None), note(answer, damage)]
}

/// The only message whose id is a value of the key, or else the only one that has all of its values
/// in fields of the same names.
fn message_of(application: &Application, key: &str) -> Option<usize> {
    let cells = cells(key)?;
    let has_id = |message: &Message| cells.iter().any(|(_, value)| *value == message.id);
    let has_fields = |message: &Message| {
        let body: Value = serde_json::from_str(&message.body).unwrap_or_default();
        cells.iter().all(|(name, value)| match body.get(name) {
            Some(Value::String(text)) => text == value,
            Some(other) => other.to_string().as_str() == *value,
            None => false,
        })
    };
    only_message(application, has_id).or_else(|| only_message(application, has_fields))
}

fn only_message(application: &Application, fits: impl Fn(&Message) -> bool) -> Option<usize> {
    let mut numbers = (0..application.messages.len()).filter(|at| fits(&application.messages[*at]));
    let first = numbers.next()?;
    if numbers.next().is_none() { Some(first) } else { None }
}

/// The index of the point at which a node acknowledged a message. It is unknown if the node
/// answered other kinds of request at that instant.
fn answer_to(application: &Application, recorded: &Recorded, number: usize) -> Option<usize> {
    let points = &recorded.points.list;
    let noted_ns = recorded.application.sent.get(number)?.acknowledged_ns?;
    let nodes = &application.inputs[application.messages[number].input].nodes;
    let is_answer = |at: &usize| {
        let Point { node, action, peer, .. } = &points[*at];
        let is_to_client = peer.as_ref().is_some_and(|peer| peer.host == SENDER);
        is_to_client && nodes.contains(node) && matches!(action, Action::Answer(_))
    };
    let start = points.partition_point(|point| point.at_ns + NOTED_WITHIN_NS < noted_ns);
    let end = points.partition_point(|point| point.at_ns <= noted_ns);
    let answers: Vec<usize> = (start..end).filter(is_answer).collect();
    let last = *answers.last()?;
    answers.iter().all(|at| points[*at].name() == points[last].name()).then_some(last)
}

/// The index of the request that an answer belongs to. It is unknown if the client had another
/// open.
fn request_of(points: &[Point], answer: usize) -> Option<usize> {
    let Point { node, action: Action::Answer(name), peer: Some(client), .. } = &points[answer]
    else {
        return None;
    };
    let mut earlier = (0..answer).rev().filter(|at| {
        let point = &points[*at];
        point.node == *node && point.peer.as_ref().is_some_and(|peer| peer.host == client.host)
    });
    let is_request = |at: usize| points[at].action == Action::Receive(Some(name.clone()));
    let request = earlier.next().filter(|at| is_request(*at))?;
    (!earlier.next().is_some_and(is_request)).then_some(request)
}

/// Why the answer to a request came too early for an input that was then lost; `None` if the node
/// may have stored the input first. `handling` goes from the request to the answer.
fn haste(handling: &[Point], fault: &StepFault) -> Option<String> {
    let [_, between @ .., answer] = handling else { return None };
    if fault.node != answer.node || fault.target.is_some() || fault.at_ns < answer.at_ns {
        return None;
    }
    let own = between.iter().filter(|point| point.node == answer.node);
    let effects: Vec<&Action> = own.map(|it| &it.action).filter(|it| it.has_effect()).collect();
    let is_unsynced =
        |action: &&Action| matches!(action, Action::File(change, _) if *change != FileChange::Sync);
    if effects.is_empty() {
        Some("acknowledged the input before any work on it".to_owned())
    } else if fault.fault == "power-loss" && effects.iter().all(is_unsynced) {
        Some("acknowledged the input before any sync".to_owned())
    } else {
        None
    }
}
