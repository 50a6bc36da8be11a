//! An epoll instance. An object that changes wakes its registrations, which join a queue, so a
//! wait looks at no idle descriptor.

use super::timer::Timer;
use super::{CLOSED, FAILED, check_owner, error, lock};
use crate::process::Process;
use aftermath_interpose::sockets::{Event, Fd};
use std::collections::{BTreeMap, VecDeque};
use std::io::Result;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Wake, Waker};
use std::time::Duration;

const REACTOR: &str = "reactor with a timerfd";

pub trait Watched: Send + Sync {
    /// The events that hold now. The waker is woken once, when the next one occurs.
    fn events(&self, waker: Option<&Waker>) -> u32;

    fn timer(&self) -> Option<&Timer> {
        None
    }
}

#[derive(Default)]
struct Queue {
    registrations: Mutex<VecDeque<Arc<Registration>>>,
    /// Their number. Most waits find none, and then take no lock.
    length: AtomicUsize,
    /// The process on whose clock the instance waits, once it has watched a timer.
    timed_by: OnceLock<Process>,
    /// Woken whenever one joins.
    watcher: Option<Waker>,
}

impl Queue {
    fn change<T>(&self, change: impl FnOnce(&mut VecDeque<Arc<Registration>>) -> T) -> T {
        let registrations = &mut *lock(&self.registrations);
        let result = change(registrations);
        self.length.store(registrations.len(), Relaxed);
        result
    }
}

#[derive(Default)]
pub struct Epoll {
    registrations: Mutex<BTreeMap<Fd, Arc<Registration>>>,
    /// The registrations that may have an event, in the order in which they were woken.
    woken: Arc<Queue>,
    timers: Mutex<BTreeMap<Fd, Weak<dyn Watched>>>,
}

struct Registration {
    target: Weak<dyn Watched>,
    interest: Event,
    queue: Weak<Queue>,
    is_queued: AtomicBool,
    /// False once it is deleted or replaced, or has fired with `EPOLLONESHOT`.
    is_armed: AtomicBool,
}

impl Wake for Registration {
    fn wake(self: Arc<Self>) {
        if self.is_armed.load(Relaxed)
            && !self.is_queued.swap(true, Relaxed)
            && let Some(queue) = self.queue.upgrade()
        {
            if let Some(owner) = queue.timed_by.get().filter(|owner| owner.is_dead()) {
                // A reactor in a `static` has lost its thread, so nobody would see the event.
                let _ = check_owner(owner, REACTOR);
            }
            queue.change(|queue| queue.push_back(self));
            queue.watcher.iter().for_each(Waker::wake_by_ref);
        }
    }
}

impl Epoll {
    /// An instance that wakes `watcher` whenever it may have a new event.
    pub fn watched_by(watcher: Waker) -> Epoll {
        let woken = Arc::new(Queue { watcher: Some(watcher), ..Queue::default() });
        Epoll { woken, ..Epoll::default() }
    }

    /// Whether a wait would report an event.
    pub fn has_events(&self) -> bool {
        while let Some(first) = self.woken.change(|queue| queue.front().cloned()) {
            if first.events(&Waker::from(Arc::clone(&first))) != 0 {
                return true;
            }
            self.woken.change(VecDeque::pop_front);
            first.is_queued.store(false, Relaxed);
        }
        false
    }

    pub fn control(
        &self,
        operation: i32,
        fd: Fd,
        target: Arc<dyn Watched>,
        interest: Event,
    ) -> Result<()> {
        if let Some(timer) = target.timer() {
            self.woken.timed_by.get_or_init(|| timer.owner.clone());
            lock(&self.timers).insert(fd, Arc::downgrade(&target));
        }
        self.woken.timed_by.get().map_or(Ok(()), |owner| check_owner(owner, REACTOR))?;
        let mut registrations = lock(&self.registrations);
        let target = Arc::downgrade(&target);
        // A descriptor that was closed without being deleted leaves an entry for another target.
        let known = registrations.get(&fd).filter(|known| known.target.ptr_eq(&target));
        match (operation, known) {
            (libc::EPOLL_CTL_ADD, None) => {}
            (libc::EPOLL_CTL_ADD, Some(_)) => return error(libc::EEXIST),
            (libc::EPOLL_CTL_MOD | libc::EPOLL_CTL_DEL, Some(known)) => {
                known.is_armed.store(false, Relaxed);
            }
            (libc::EPOLL_CTL_MOD | libc::EPOLL_CTL_DEL, None) => return error(libc::ENOENT),
            _ => return error(libc::EINVAL),
        }
        if operation == libc::EPOLL_CTL_DEL {
            registrations.remove(&fd);
            return Ok(());
        }
        let queue = Arc::downgrade(&self.woken);
        let is_queued = false.into();
        let is_armed = true.into();
        let new = Arc::new(Registration { target, interest, queue, is_queued, is_armed });
        registrations.insert(fd, Arc::clone(&new));
        new.wake();
        Ok(())
    }

    /// The time until the next of its timers expires. Queues those that have.
    pub fn time_left(&self) -> Option<Duration> {
        self.woken.timed_by.get()?;
        lock(&self.timers).values().filter_map(|timer| timer.upgrade()?.timer()?.time_left()).min()
    }

    pub fn may_have_events(&self) -> bool {
        self.woken.length.load(Relaxed) > 0
    }

    /// Reports up to `most` events, and returns their number.
    pub fn take_events(&self, most: usize, report: &mut dyn FnMut(Event)) -> usize {
        // A level-triggered registration joins the queue again, for the next call.
        let waiting = self.woken.length.load(Relaxed);
        let mut count = 0;
        for _ in 0..waiting {
            let next = (count < most).then(|| self.woken.change(VecDeque::pop_front));
            let Some(registration) = next.flatten() else { break };
            if let Some(event) = registration.take_event() {
                report(event);
                count += 1;
            }
        }
        count
    }
}

impl Registration {
    fn events(&self, waker: &Waker) -> u32 {
        let target = self.target.upgrade().filter(|_| self.is_armed.load(Relaxed));
        target.map_or(0, |it| it.events(Some(waker)) & (self.interest.mask | CLOSED | FAILED))
    }

    fn take_event(self: Arc<Self>) -> Option<Event> {
        self.is_queued.store(false, Relaxed);
        let Event { mask: interest, data } = self.interest;
        let waker = Waker::from(Arc::clone(&self));
        let mask = self.events(&waker);
        if mask == 0 {
            return None;
        }
        if interest & libc::EPOLLONESHOT as u32 != 0 {
            self.is_armed.store(false, Relaxed);
        } else if interest & libc::EPOLLET as u32 == 0 {
            waker.wake();
        }
        Some(Event { mask, data })
    }
}
