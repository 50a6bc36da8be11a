//! The tasks that wait for a socket.

use std::task::{Context, Poll, Waker};

#[derive(Default)]
pub(crate) struct Waiting(Vec<Waker>);

impl Waiting {
    pub fn wait<T>(&mut self, cx: &Context) -> Poll<T> {
        self.add(cx.waker());
        Poll::Pending
    }

    pub fn add(&mut self, waker: &Waker) {
        if !self.0.iter().any(|known| known.will_wake(waker)) {
            self.0.push(waker.clone());
        }
    }

    pub fn wake(&mut self) {
        if !self.0.is_empty() {
            self.0.drain(..).for_each(Waker::wake);
        }
    }
}
