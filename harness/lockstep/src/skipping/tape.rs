//! The events of the recorded threads, in their order.
//!
//! The tape also stands between the tracer and the memory of those threads. In a recording, it notes
//! each read. In a replay, it answers each read and drops each write, so no handler knows of it.

use super::format::{BYTES_MAX, Event, TOO_LARGE};
use crate::filter;
use aftermath_core::hash::TraceHash;
use aftermath_interpose::trace::step::{MemoryProxy, Tracee};
use std::cell::{Cell, RefCell, RefMut};
use std::collections::{BTreeSet, VecDeque};
use std::hash::Hash as _;
use std::hash::Hasher as _;
use std::{fs, io};

/// About what an event takes in memory, apart from the bytes that it has read.
const EVENT_BYTES: u64 = 256;

pub struct Tape {
    pub is_replay: bool,
    is_running: Cell<bool>,
    /// Set while a recorded thread is on its way to a stop. What the tracer does with it then
    /// depends on real time, and has no effect on the run.
    pub is_paused: Cell<bool>,
    threads: RefCell<BTreeSet<Tracee>>,
    /// A recording appends to them, and a replay takes them from the front.
    events: RefCell<VecDeque<Event>>,
    bytes: Cell<u64>,
    failure: RefCell<Option<String>>,
}

impl Tape {
    pub fn new(is_replay: bool) -> Tape {
        Tape {
            is_replay,
            is_running: Cell::new(true),
            is_paused: Cell::new(false),
            threads: RefCell::default(),
            events: RefCell::default(),
            bytes: Cell::new(0),
            failure: RefCell::default(),
        }
    }

    pub fn load(&self, events: Vec<Event>) {
        self.events.replace(events.into());
    }

    pub fn events(&self) -> RefMut<'_, VecDeque<Event>> {
        self.events.borrow_mut()
    }

    pub fn is_running(&self) -> bool {
        self.is_running.get()
    }

    pub fn has(&self, thread: Tracee) -> bool {
        self.threads.borrow().contains(&thread)
    }

    pub fn set_member(&self, thread: Tracee, is_member: bool) {
        if is_member {
            self.threads.borrow_mut().insert(thread);
        } else {
            self.threads.borrow_mut().remove(&thread);
        }
    }

    /// Lets all threads run as they do without a tape.
    pub fn stop(&self) {
        self.is_running.set(false);
        self.threads.take();
        self.events.take();
    }

    /// Keeps the first reason. A recorded run then goes on without its tape. The threads of a replay
    /// stay on it, because they must not run.
    pub fn fail(&self, why: &str) {
        self.failure.borrow_mut().get_or_insert_with(|| why.to_string());
        if !self.is_replay {
            self.stop();
        }
    }

    pub fn failure(&self) -> Option<String> {
        self.failure.borrow().clone()
    }

    /// Records an event, and returns its place.
    pub fn push(&self, event: Event) -> usize {
        let inputs = match &event {
            Event::Passed(call) => &call.inputs.memory[..],
            Event::Served { inputs, .. } => &inputs.memory[..],
            _ => &[],
        };
        let read = if let Event::Read { length, .. } = event { length } else { 0 };
        let bytes = read + inputs.iter().map(|(_, bytes)| bytes.len()).sum::<usize>();
        self.bytes.set(self.bytes.get() + EVENT_BYTES + bytes as u64);
        if self.bytes.get() > BYTES_MAX {
            self.fail(TOO_LARGE);
        }
        let mut events = self.events();
        let place = events.len();
        if self.is_running() {
            events.push_back(event);
        }
        place
    }

    /// The next event of a replay, if it is wanted. Reads are passed over, since the recorded run
    /// may have looked at more than this one does.
    pub fn take_if(&self, is_wanted: impl FnOnce(&Event) -> bool) -> Option<Event> {
        let mut events = self.events();
        let place = events.iter().position(|it| !matches!(it, Event::Read { .. }))?;
        is_wanted(&events[place]).then(|| events.drain(..=place).next_back())?
    }

    pub fn take(&self) -> Option<Event> {
        self.take_if(|_| true)
    }

    /// Records or compares the result of the call of an [`Event::Served`].
    pub fn pass_result(&self, number: i64, result: i64) {
        if !self.is_replay {
            if !self.is_paused.get() {
                self.push(Event::Result(result));
            }
        } else if !matches!(self.take(), Some(Event::Result(recorded)) if recorded == result) {
            self.fail(&format!("{} had another result", filter::describe(number)));
        }
    }

    /// Records or compares the arguments and variables of a program that has just been loaded.
    pub fn pass_program(&self, process: Tracee) {
        let mut hasher = TraceHash::default();
        ["cmdline", "environ"].map(|name| fs::read(process.file(name)).ok()).hash(&mut hasher);
        let own = (process.id(), hasher.finish());
        if !self.is_replay {
            self.push(Event::Program { process: own.0, hash: own.1 });
        } else if !matches!(self.take(), Some(Event::Program { process, hash }) if (process, hash) == own)
        {
            self.fail("a program had other arguments or variables");
        }
    }

    fn replay_read(&self, tracee: Tracee, at: u64, into: &mut [u8]) -> io::Result<()> {
        let wanted = (tracee.id(), at, into.len());
        let mut events = self.events();
        while let Some(Event::Read { thread, address, length, bytes }) = events.pop_front() {
            if (thread, address, length) == wanted {
                let bytes = bytes.ok_or(io::Error::from_raw_os_error(libc::EFAULT))?;
                into.copy_from_slice(&bytes);
                return Ok(());
            }
        }
        self.fail("the simulator needed memory that the recording lacks");
        Err(io::Error::from_raw_os_error(libc::EFAULT))
    }
}

impl MemoryProxy for Tape {
    fn read(&self, tracee: Tracee, address: u64, into: &mut [u8]) -> io::Result<()> {
        if !self.has(tracee) || self.is_paused.get() {
            return tracee.read_directly(address, into);
        }
        if self.is_replay {
            return self.replay_read(tracee, address, into);
        }
        let result = tracee.read_directly(address, into);
        let bytes = result.is_ok().then(|| into.to_vec());
        self.push(Event::Read { thread: tracee.id(), address, length: into.len(), bytes });
        result
    }

    fn write(&self, tracee: Tracee, address: u64, bytes: &[u8]) -> io::Result<()> {
        if self.is_replay && self.has(tracee) {
            return Ok(());
        }
        tracee.write_directly(address, bytes)
    }
}
