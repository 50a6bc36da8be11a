//! The threads and epoll instances that wait for an object.

use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Wake, Waker};

#[derive(Default)]
pub struct Watchers(Mutex<Vec<Waker>>);

impl Watchers {
    pub fn add(&self, waker: Option<&Waker>) {
        let all = &mut *lock(&self.0);
        let new = waker.filter(|waker| all.iter().all(|known| known.data() != waker.data()));
        all.extend(new.cloned());
    }

    pub fn wake_all(&self) {
        let all = std::mem::take(&mut *lock(&self.0));
        all.into_iter().for_each(Waker::wake);
    }
}

impl Wake for Watchers {
    fn wake(self: Arc<Self>) {
        self.wake_all();
    }
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no panic while it was locked")
}
