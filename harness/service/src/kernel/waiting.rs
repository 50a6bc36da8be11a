//! The tasks that wait for a socket.

use std::task::{Context, Poll, Waker};

#[derive(Default)]
pub(super) struct Waiting(Vec<Waker>);

impl Waiting {
    pub fn wait<T>(&mut self, cx: &Context) -> Poll<T> {
        if !self.0.iter().any(|waker| waker.will_wake(cx.waker())) {
            self.0.push(cx.waker().clone());
        }
        Poll::Pending
    }

    pub fn wake(&mut self) {
        if !self.0.is_empty() {
            self.0.drain(..).for_each(Waker::wake);
        }
    }
}
