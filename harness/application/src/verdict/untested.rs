//! Finds an input that fails even without faults.
//!
//! The other inputs would fill the outputs and the runs would agree, although the code behind this one
//! was never tested. Each request of a flow counts as an input.

use aftermath_core::application::Application;
use aftermath_core::application::cells::graphql_error;
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;

/// Why no run can hold, if the `plain` run accepts no message of some input.
pub fn never_accepted(application: &Application, plain: &Recorded) -> Option<String> {
    let observation = &plain.application;
    let is_acknowledged = |message: usize| observation.sent[message].acknowledged_ns.is_some();
    let error_in_reply =
        |message: usize| graphql_error(observation.replies.get(&message)?.first()?);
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
        if is_refused && input.may_be_refused {
            continue;
        }
        let others = if message.is_one_of_several() {
            "that request of every other flow"
        } else {
            "every other message of its input"
        };
        let ends_flow = message.flow.as_ref().is_none_or(|part| part.position + 1 == part.length);
        let alternative = if is_refused && ends_flow {
            format!("write `may_be_refused = true` in [inputs.{}] if you intend that", input.name)
        } else {
            "remove it".to_string()
        };
        return Some(format!(
            "even without a fault, {} is rejected, and so is {others} ({why}); correct it, or \
             {alternative}",
            message.id
        ));
    }
    None
}
