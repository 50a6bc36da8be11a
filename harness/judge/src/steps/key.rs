//! What the points of one step have in common.

use aftermath_core::points::{Action, Content};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key<'a> {
    pub role: &'a str,
    /// The role of the peer.
    pub peer: Option<&'a str>,
    /// A size in it is the smallest of its class.
    pub action: Action,
}

impl<'a> Key<'a> {
    /// The key of the request, if this is that of a reply.
    pub fn request(&self) -> Option<Key<'a>> {
        let Action::Reply(request, _) = &self.action else { return None };
        Some(Key { action: Action::Send(request.clone()), ..*self })
    }

    /// Whether a step with this key brings work.
    pub fn is_input(&self) -> bool {
        matches!(self.action, Action::Receive(_) | Action::Reply(_, Content::Data))
    }

    /// The key of the empty replies to the same request, if this is that of a reply.
    pub fn empty_reply(&self) -> Option<Key<'a>> {
        let Action::Reply(request, _) = &self.action else { return None };
        Some(Key { action: Action::Reply(request.clone(), Content::Empty), ..*self })
    }
}
