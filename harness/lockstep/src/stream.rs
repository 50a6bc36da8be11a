//! Real descriptors that can block: pipes, Unix sockets, eventfds and the like. The tracer has a
//! copy of each for as long as a process does, and learns of changes through one epoll instance.

use crate::watchers::{Watchers, lock};
use rustix::buffer::spare_capacity;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{OFlags, fcntl_getfl};
use rustix::io::{Result, ioctl_fionbio};
use std::collections::BTreeMap;
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::{Arc, Mutex};
use std::task::Waker;

const NO_WAIT: Option<&Timespec> = Some(&Timespec { tv_sec: 0, tv_nsec: 0 });

pub struct Streams {
    epoll: OwnedFd,
    /// By the tracer's descriptor.
    watchers: Mutex<BTreeMap<u64, Arc<Watchers>>>,
}

impl Streams {
    pub fn new() -> Result<Arc<Streams>> {
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        Ok(Arc::new(Streams { epoll, watchers: Mutex::default() }))
    }

    /// `serial` tells it from all other streams of the run.
    pub fn add(self: &Arc<Self>, fd: OwnedFd, serial: u64) -> Result<Stream> {
        let key = fd.as_raw_fd() as u64;
        let events = EventFlags::IN | EventFlags::OUT | EventFlags::RDHUP | EventFlags::ET;
        epoll::add(&self.epoll, &fd, EventData::new_u64(serial << 32 | key), events)?;
        let watchers = Arc::clone(lock(&self.watchers).entry(key).or_default());
        self.wake_changed()?;
        Ok(Stream { fd, watchers, all: Arc::clone(self) })
    }

    pub fn wake_changed(&self) -> Result<()> {
        let watchers = lock(&self.watchers);
        let mut events = Vec::with_capacity(watchers.len() + 1);
        epoll::wait(&self.epoll, spare_capacity(&mut events), NO_WAIT)?;
        // Processes that are killed together close their descriptors in any order.
        events.sort_unstable_by_key(|event| event.data.u64());
        events.iter().for_each(|it| watchers[&(it.data.u64() & 0xffff_ffff)].wake_all());
        Ok(())
    }
}

pub struct Stream {
    pub fd: OwnedFd,
    watchers: Arc<Watchers>,
    all: Arc<Streams>,
}

impl Stream {
    pub fn events(&self, waker: Option<&Waker>) -> u32 {
        self.watchers.add(waker);
        let wanted = PollFlags::IN | PollFlags::OUT | PollFlags::PRI | PollFlags::RDHUP;
        let mut polled = [PollFd::new(&self.fd, wanted)];
        poll(&mut polled, NO_WAIT).map_or(0, |_| polled[0].revents().bits().into())
    }

    pub fn blocks(&self) -> bool {
        fcntl_getfl(&self.fd).is_ok_and(|flags| !flags.contains(OFlags::NONBLOCK))
    }

    /// Makes it nonblocking for one call. No other thread runs meanwhile, so none can notice.
    pub fn without_blocking<T>(&self, call: impl FnOnce() -> T) -> Result<T> {
        if !self.blocks() {
            return Ok(call());
        }
        ioctl_fionbio(&self.fd, true)?;
        let result = call();
        ioctl_fionbio(&self.fd, false).map(|()| result)
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        // Closing would not remove it while a process has the same file open.
        let _ = epoll::delete(&self.all.epoll, &self.fd);
        lock(&self.all.watchers).remove(&(self.fd.as_raw_fd() as u64));
    }
}
