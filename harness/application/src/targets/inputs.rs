//! Finds the inputs of an application that are about the same thing, as a booking and its cancellation
//! are, or two payments from one account. They are recognised by the values that they share.
//!
//! A fault in an input that a later one refers to can have another outcome than in its neighbours,
//! although the program takes the same path. And only inputs that touch the same data can race.

use aftermath_core::application::{Application, Destination, Message};
use aftermath_core::check::Operation;
use aftermath_systems::protocol::Nanos;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// An input overlaps with the next one, and with at most so many later ones that share its values.
const RELATED_MAX: usize = 2;

/// A word of a message. A number also has the word before it, which is usually the name of its field.
type Word<'a> = (Option<&'a str>, &'a str);

/// Why a later input may refer to a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum LaterMention {
    /// A message of another table of `[inputs]` has one of its values.
    OtherTable,
    /// A message of its own table has one of the rarest values that any two of those share.
    SameTable,
}

/// The messages of one run. It has none if the cluster is no application.
#[derive(Default)]
pub struct RelatedInputs<'a> {
    application: Option<&'a Application>,
    /// When each message was first sent.
    sent_ns: Vec<Nanos>,
    /// The words of each message, without those that all messages of its table have.
    values: Vec<BTreeSet<Word<'a>>>,
    followers: Vec<Vec<LaterMention>>,
}

impl<'a> RelatedInputs<'a> {
    /// `history` has the attempts to send them, in the order of time.
    pub fn of(application: Option<&'a Application>, history: &[Operation]) -> RelatedInputs<'a> {
        let Some(own) = application else { return RelatedInputs::default() };
        let messages = &own.messages;
        let attempts = history.iter().rev();
        let first_ns: BTreeMap<Option<&str>, Nanos> =
            attempts.map(|attempt| (attempt.call.value.as_text(), attempt.invoked_ns)).collect();
        let sent_ns = |message: &Message| first_ns.get(&Some(&*message.id)).copied();
        let words: Vec<BTreeSet<Word>> =
            (0..messages.len()).map(|it| words_with_flow(own, it)).collect();
        let mut inputs = RelatedInputs {
            application,
            sent_ns: messages.iter().map(|it| sent_ns(it).unwrap_or(it.due_ns)).collect(),
            values: words.clone(),
            followers: vec![Vec::new(); messages.len()],
        };
        for table in 0..own.inputs.len() {
            inputs.add_table(messages, &words, table);
        }
        inputs
    }

    fn add_table(&mut self, messages: &[Message], words: &[BTreeSet<Word<'a>>], table: usize) {
        let own = Vec::from_iter((0..messages.len()).filter(|it| messages[*it].input == table));
        let mut counts: BTreeMap<Word, usize> = BTreeMap::new();
        for word in own.iter().flat_map(|number| &words[*number]) {
            *counts.entry(*word).or_default() += 1;
        }
        let rarest = counts.values().copied().filter(|count| *count > 1).min();
        let mut later_own: BTreeSet<Word> = BTreeSet::new();
        // Another table may have the same number in a field with another name.
        let mut later_others: BTreeSet<&str> = BTreeSet::new();
        for (number, message) in messages.iter().enumerate().rev() {
            if message.input != table {
                later_others.extend(words[number].iter().map(|(_, text)| text));
                continue;
            }
            let values = &mut self.values[number];
            values.retain(|word| counts[word] < own.len());
            if values.iter().any(|(_, text)| later_others.contains(text)) {
                self.followers[number].push(LaterMention::OtherTable);
            }
            if values.iter().any(|word| Some(counts[word]) == rarest && later_own.contains(word)) {
                self.followers[number].push(LaterMention::SameTable);
            }
            later_own.extend(&*values);
        }
    }

    /// The last message that had been sent at a time.
    pub fn current(&self, at_ns: Nanos) -> Option<usize> {
        self.sent_ns.partition_point(|sent_ns| *sent_ns <= at_ns).checked_sub(1)
    }

    /// Why later inputs may refer to the one that is handled at a time.
    pub fn followers(&self, at_ns: Nanos) -> &[LaterMention] {
        self.current(at_ns).map_or(&[], |message| &self.followers[message])
    }

    /// Whether a client may send this message twice at once. A script counts as a client only if it
    /// talks to the application itself.
    pub fn can_be_copied(&self, message: usize, gets_requests: bool) -> bool {
        let Some(application) = self.application else { return false };
        let input = &application.inputs[application.messages[message].input];
        input.resends
            && match input.destination {
                Destination::Http { .. } => true,
                Destination::Command(_) => gets_requests,
                Destination::Channel(_) | Destination::Sql | Destination::File(_) => false,
            }
    }

    /// The ids of the later messages that are to overlap with this one.
    pub fn rivals(&self, held: usize) -> Vec<&'a str> {
        let Some(application) = self.application else { return Vec::new() };
        let messages = &application.messages;
        let candidates =
            (held + 1..messages.len()).filter(|later| application.may_overlap(held, *later));
        let mut rivals = Vec::from_iter(candidates.clone().next());
        let mut unmet = self.values[held].clone();
        while rivals.len() <= RELATED_MAX
            && let Some(last) = rivals.last()
        {
            unmet.retain(|word| !self.has(*last, held, word));
            let shared = |later: usize| unmet.iter().filter(|it| self.has(later, held, it)).count();
            let later = candidates.clone().filter(|later| shared(*later) > 0);
            let Some(best) = later.max_by_key(|later| (shared(*later), Reverse(*later))) else {
                break;
            };
            rivals.push(best);
        }
        rivals.into_iter().map(|rival| messages[rival].id.as_str()).collect()
    }

    /// Whether a message has a value of the message `owner`.
    fn has(&self, message: usize, owner: usize, word: &Word) -> bool {
        let table = |number: usize| self.application.map(|it| it.messages[number].input);
        if table(message) == table(owner) {
            return self.values[message].contains(word);
        }
        // Every table numbers its own rows.
        word.0 != Some("n")
            && self.values[message].iter().any(|it| it.1 == word.1 && it.0 != Some("n"))
    }
}

/// The words of a message, with those of its login and of the requests before it. A request such as
/// `POST /carts/{reply.id}/pay` says nothing itself about its user or its items.
fn words_with_flow(application: &Application, message: usize) -> BTreeSet<Word<'_>> {
    let own = &application.messages[message];
    let mut words = words_of(own);
    for earlier in application.earlier_in_flow(message) {
        words.extend(words_of(&application.messages[earlier]));
    }
    if let Some(login) = own.flow.as_ref().and_then(|part| part.login) {
        words.extend(application.logins[login].requests.iter().flat_map(words_of));
    }
    words
}

fn words_of(message: &Message) -> BTreeSet<Word<'_>> {
    let is_separator = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
    let texts = [&message.id, &message.path, &message.body].into_iter().chain(&message.key);
    let mut field = None;
    let mut words = BTreeSet::new();
    for text in texts.flat_map(|text| text.split(is_separator)).filter(|word| !word.is_empty()) {
        if text.parse::<i64>().is_ok() {
            words.insert((field, text));
        } else {
            words.insert((None, text));
            field = Some(text);
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::application::Input;

    /// One message for each pair of a table and a body, 1 ns apart.
    fn application(sends: &[(usize, &str)]) -> Application {
        let input = Input {
            name: String::new(),
            nodes: Vec::new(),
            destination: Destination::Sql,
            resends: true,
            ignored_in_reply: Vec::new(),
            may_be_refused: false,
        };
        let message = |(due_ns, (input, body)): (Nanos, &(usize, &str))| Message {
            input: *input,
            id: format!("m{due_ns}"),
            due_ns,
            body: format!("ref: {body}"),
            ..Message::default()
        };
        let messages = (0..).zip(sends).map(message).collect();
        Application { inputs: vec![input; 2], messages, ..Application::default() }
    }

    fn followed(application: &Application, by: LaterMention) -> Vec<Nanos> {
        let inputs = RelatedInputs::of(Some(application), &[]);
        let times = 0..application.messages.len() as Nanos;
        times.filter(|at_ns| inputs.followers(*at_ns).contains(&by)).collect()
    }

    #[test]
    fn a_message_that_another_table_names_later_is_followed() {
        let sends = [(0, "red"), (0, "green"), (1, "red"), (0, "green"), (0, "red")];
        assert_eq!(followed(&application(&sends), LaterMention::OtherTable), [0]);
    }

    #[test]
    fn within_a_table_only_the_rarest_shared_value_counts() {
        let sends = ["book red", "book green", "book blue", "cancel red", "book grey"];
        assert_eq!(
            followed(&application(&sends.map(|body| (0, body))), LaterMention::SameTable),
            [0]
        );
    }

    #[test]
    fn an_input_overlaps_with_the_next_and_with_those_that_share_its_values() {
        let sends = ["ann sum 5", "bob sum 7 item 5", "ann sum 9", "bob sum 5", "ann sum 7"];
        let application = application(&sends.map(|body| (0, body)));
        let inputs = RelatedInputs::of(Some(&application), &[]);
        assert_eq!(inputs.rivals(0), ["m1", "m2", "m3"]);
        assert_eq!(inputs.rivals(3), ["m4"]);
        assert!(inputs.rivals(4).is_empty());
    }
}
