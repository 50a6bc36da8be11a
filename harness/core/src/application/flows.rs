//! Flows: inputs whose messages depend on what the application has answered before.
//!
//! Each request of a flow is a [`Message`] of its own, so it is resent, copied and judged like any
//! other. The first requests of all flows of a table belong to one [`Input`](super::Input), the
//! second ones to the next, and so on. A single request after a login is a flow of length 1.

use super::{Application, Message, Overlapped};
use serde::{Deserialize, Serialize};

/// A path with one of these words, once its signs are removed, is that of a login page.
const LOGIN_WORDS: [&str; 2] = ["login", "signin"];

/// The place of a message in its flow.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FlowPart {
    /// The id of the flow, such as `orders-3`.
    pub flow: String,
    /// The number of requests before this one.
    pub position: usize,
    /// The number of all requests of the flow.
    pub length: usize,
    /// The index of the login whose session it uses.
    pub login: Option<usize>,
    /// The values that the message still lacks. It has their [markers](Blank::marker) instead.
    pub blanks: Vec<Blank>,
}

/// A value that is known only during a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Blank {
    /// A field of the reply to the request at this position of the same flow.
    Reply {
        position: usize,
        field: String,
    },
    /// A field of a reply to the login.
    Login(String),
    Cookie(String),
}

impl Blank {
    /// How each marker starts.
    pub const MARKER_START: &str = "~blank";

    /// The text that stands for the blank with this index. Neither URLs nor JSON escape any of it.
    pub fn marker(index: usize) -> String {
        format!("{}{index}~", Blank::MARKER_START)
    }

    /// What comes before the first marker of a text, and after the last one.
    pub fn text_around(text: &str) -> Option<(&str, &str)> {
        let (start, _) = text.split_once(Blank::MARKER_START)?;
        let (_, last) = text.rsplit_once(Blank::MARKER_START)?;
        Some((start, last.split_once('~')?.1))
    }
}

/// The requests that open a session. They are a flow too, but no input: nothing judges them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Login {
    pub requests: Vec<Message>,
}

impl Message {
    /// Whether it is one of several requests of a flow.
    pub fn is_one_of_several(&self) -> bool {
        self.flow.as_ref().is_some_and(|part| part.length > 1)
    }
}

impl Application {
    /// Whether two messages are requests of one flow.
    pub fn is_same_flow(&self, one: usize, other: usize) -> bool {
        match (&self.messages[one].flow, &self.messages[other].flow) {
            (Some(one), Some(other)) => one.flow == other.flow,
            _ => false,
        }
    }

    /// The requests of its flow that come before a message, in their order.
    pub fn earlier_in_flow(&self, message: usize) -> Vec<usize> {
        let position = self.messages[message].flow.as_ref().map_or(0, |part| part.position);
        let backwards = (0..message).rev().filter(|other| self.is_same_flow(*other, message));
        let mut earlier: Vec<usize> = backwards.take(position).collect();
        earlier.reverse();
        earlier
    }

    /// The number of messages that are held back until the faults have healed: the last one, with the
    /// requests of its flow right before it. If that flow is all there is, faults need some of it.
    pub fn probe_length(&self) -> usize {
        let Some(last) = self.messages.len().checked_sub(1) else { return 0 };
        let of_flow = (0..last).rev().take_while(|other| self.is_same_flow(*other, last)).count();
        if of_flow == last { 1 } else { of_flow + 1 }
    }

    /// The messages before those.
    pub fn load(&self) -> &[Message] {
        &self.messages[..self.messages.len() - self.probe_length()]
    }

    /// Whether a later message is worth overlapping with this one. Of a flow, that is its last request,
    /// because the requests before it are then sent too.
    pub fn may_overlap(&self, held: usize, later: usize) -> bool {
        let part = self.messages[later].flow.as_ref();
        part.is_none_or(|part| part.position + 1 == part.length) && !self.is_same_flow(held, later)
    }

    /// The messages that an overlap has sent beside the held one, in their order.
    pub fn rivals_in(&self, pair: &Overlapped) -> Vec<usize> {
        let mut rivals = self.earlier_in_flow(pair.rival);
        rivals.drain(..rivals.len() - pair.lead);
        rivals.push(pair.rival);
        rivals
    }
}

/// A path without its query and its last slash.
pub fn page(path: &str) -> &str {
    path.split('?').next().unwrap_or_default().trim_end_matches('/')
}

/// Whether a path is named like a login page.
pub fn is_login_page(path: &str) -> bool {
    let letters = page(path).to_lowercase().replace(['-', '_'], "");
    letters.split(['/', '.']).any(|word| LOGIN_WORDS.contains(&word))
}
