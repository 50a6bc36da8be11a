//! The tasks that wait for a socket.

use crate::repeat::Needs;
use aftermath_interpose::globals::{self, Owner};
use std::task::{Context, Poll, Waker};

/// A waker has an owner if it may look for its thread in the globals of its process.
#[derive(Default)]
pub(crate) struct Waiting(Vec<(Waker, Option<Owner>)>);

impl Waiting {
    pub fn wait<T>(&mut self, cx: &Context) -> Poll<T> {
        self.add(cx.waker());
        Poll::Pending
    }

    pub fn add(&mut self, waker: &Waker) {
        if !self.0.iter().any(|(known, _)| known.will_wake(waker)) {
            self.0.push((waker.clone(), Needs::known().own_parking_lot.then(globals::current)));
        }
    }

    pub fn wake(&mut self) {
        if !self.0.is_empty() {
            self.0.drain(..).for_each(|(waker, owner)| match owner {
                Some(owner) => owner.with(|| waker.wake()),
                None => waker.wake(),
            });
        }
    }
}
