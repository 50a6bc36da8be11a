//! Finds an input that fails even without faults.
//!
//! The other inputs would fill the outputs and the runs would agree, although the code behind this one
//! was never tested. Each request of a flow counts as an input.

use aftermath_core::application::cells::{graphql_error, has_graphql_data};
use aftermath_core::application::{Application, Message, OutputLog};
use aftermath_core::workload::Recorded;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;

/// Why no run can hold, if the `plain` run accepts no message of some input, or if the last input
/// cannot show a recovery.
pub fn never_accepted(application: &Application, plain: &Recorded) -> Option<String> {
    let observation = &plain.application;
    let is_acknowledged = |message: usize| observation.sent[message].acknowledged_ns.is_some();
    let reply_to = |message: usize| observation.replies.get(&message)?.first();
    let error_in_reply = |message: usize| graphql_error(reply_to(message)?);
    let all = || application.messages.iter().enumerate().take(observation.sent.len());
    // A run without any acknowledged input has a reason of its own.
    all().find(|(number, _)| is_acknowledged(*number))?;
    let accepted: BTreeSet<usize> = all()
        .filter(|(number, _)| is_acknowledged(*number) && error_in_reply(*number).is_none())
        .map(|(_, message)| message.input)
        .collect();

    for (number, message) in all().filter(|(_, message)| !accepted.contains(&message.input)) {
        let sent = &observation.sent[number];
        let Some(why) = error_in_reply(number).or_else(|| sent.error.clone()) else { continue };
        let input = &application.inputs[message.input];
        let is_refused = sent.is_rejected || is_acknowledged(number);
        // The requests of a flow that come after a refused one are never tested.
        let ends_flow = message.flow.as_ref().is_none_or(|part| part.position + 1 == part.length);
        let may_be_intended =
            is_refused && (ends_flow || reply_to(number).is_some_and(has_graphql_data));
        if may_be_intended && input.may_be_refused {
            continue;
        }
        let has_others = all().filter(|(_, other)| other.input == message.input).count() > 1;
        let others = match (has_others, message.is_one_of_several()) {
            (false, _) => "",
            (true, true) => ", and so is that request of every other flow",
            (true, false) => ", and so is every other message of its input",
        };
        let alternative = if may_be_intended {
            how_to_allow_refusal(application, message)
        } else {
            "remove it".to_string()
        };
        return Some(format!(
            "even without a fault, {} is rejected{others} ({why}); correct it, or {alternative}",
            message.id
        ));
    }

    // A program can refuse a request although its workers or its connections are dead.
    let last = application.messages.last()?;
    let has_output = changes_after(plain, observation.probe_ns?);
    (application.inputs[last.input].may_be_refused && !has_output).then(|| {
        format!(
            "the last input, {}, may be refused and leads to no output, so it cannot show that the \
             application works again after a fault; give another input a later `start`",
            last.id
        )
    })
}

/// The advice for a user who intends that a message is never accepted.
pub fn how_to_allow_refusal(application: &Application, message: &Message) -> String {
    let request = match &message.flow {
        Some(part) if message.is_one_of_several() => format!("request {} of ", part.position + 1),
        _ => String::new(),
    };
    let input = &application.inputs[message.input].name;
    format!("write `may_be_refused = true` in {request}[inputs.{input}] if you intend that")
}

/// Whether any output of a run has changed after this time.
pub fn changes_after(run: &Recorded, at_ns: Nanos) -> bool {
    let has_changed = |log: &OutputLog| log.changes.last().is_some_and(|last| last.at_ns > at_ns);
    run.application.outputs.iter().any(has_changed)
}
