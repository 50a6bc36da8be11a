//! Finds the inputs of an application that a later input of another kind refers to, as a cancellation
//! does to its booking. A fault in such an input can have another outcome than in its neighbours,
//! although the program takes the same path.

use aftermath_core::application::{Application, Message};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;
use std::ops::Range;

/// For each such message, the time from when it is due until the next one is, in their order.
pub fn followed_periods(application: &Application) -> Vec<Range<Nanos>> {
    let messages = &application.messages;
    let words: Vec<BTreeSet<&str>> = messages.iter().map(words_of).collect();
    let mut periods = Vec::new();
    for input in 0..application.inputs.len() {
        let own = messages.iter().zip(&words).filter(|(message, _)| message.input == input);
        // The names of the fields are in all messages of an input, and refer to none.
        let common = own.map(|(_, words)| words.clone()).reduce(|all, next| &all & &next);
        let common = common.unwrap_or_default();
        let mut later: BTreeSet<&str> = BTreeSet::new();
        for (number, message) in messages.iter().enumerate().rev() {
            if message.input != input {
                later.extend(&words[number]);
            } else if words[number].difference(&common).any(|word| later.contains(word)) {
                periods.push(message.due_ns..messages[number + 1].due_ns);
            }
        }
    }
    periods.sort_by_key(|period| (period.start, period.end));
    periods
}

fn words_of(message: &Message) -> BTreeSet<&str> {
    let is_separator = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
    let texts = [&message.id, &message.path, &message.body].into_iter().chain(&message.key);
    texts.flat_map(|text| text.split(is_separator)).filter(|word| !word.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::application::{Destination, Input};

    #[test]
    fn only_a_message_that_another_input_names_later_is_followed() {
        let input = Input {
            name: String::new(),
            nodes: Vec::new(),
            destination: Destination::Sql,
            resends: true,
        };
        let sends = [(0, "red"), (0, "green"), (1, "red"), (0, "green"), (0, "red")];
        let message = |(due_ns, (input, name)): (Nanos, (usize, &str))| Message {
            input,
            due_ns,
            body: format!(r#"{{"ref": "{name}"}}"#),
            ..Message::default()
        };
        let messages = (0..).zip(sends).map(message).collect();
        let application = Application { inputs: vec![input; 2], messages, outputs: Vec::new() };
        assert_eq!(followed_periods(&application), [Range { start: 0, end: 1 }]);
    }
}
