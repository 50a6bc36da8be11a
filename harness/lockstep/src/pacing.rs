//! Slows down the pollers, storms and rediallers that [`crate::pace`] describes.

use crate::call::{Call, MILLISECOND, Outcome};
use crate::changes::{Direction, is_passive};
use crate::file::Kind;
use crate::pace::SHORT_NS;
use crate::thread::Thread;
use crate::time::Deadline;
use crate::watchers::lock;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;
use libc::ECONNREFUSED;

/// A poller's sleep ends at most this late.
const OVERSLEEP_NS: i64 = MILLISECOND;

impl World {
    /// Follows an attempt at a call, to find those loops.
    pub fn note_pace(&mut self, call: &Call, outcome: &Outcome) {
        if is_passive(call.number) {
            return;
        }
        if matches!(outcome, Outcome::Done(result) if *result == -i64::from(ECONNREFUSED)) {
            self.note_refusal(call);
        }
        let now_ns = self.time.now;
        let last_jump_ns = self.last_jump_ns;
        let Thread { pace, wait, .. } = self.thread(call.thread);
        pace.note_work();
        let is_socket = wait.file.as_ref().is_some_and(|file| matches!(file.kind, Kind::Socket(_)));
        if !is_socket || !matches!(outcome, Outcome::Done(1..)) {
            return;
        }
        match Direction::of(call) {
            Some(Direction::In) => pace.note_receipt(),
            Some(Direction::Out) => pace.note_send(now_ns, last_jump_ns),
            None => {}
        }
    }

    /// Notes that this call tells its thread of a refused connection.
    pub fn note_refusal(&mut self, call: &Call) {
        let Some(host) = call.host.filter(|_| self.redialling.long_faults > 0) else { return };
        let (now_ns, last_jump_ns) = (self.time.now, self.last_jump_ns);
        if self.thread(call.thread).pace.note_refusal(now_ns, last_jump_ns) {
            self.redialling.slowed_host = Some(host);
        }
    }

    /// Whether a thread sleeps on although it has reached its deadline. If so, it is woken later.
    pub fn oversleeps(&mut self, call: &Call, deadline: Deadline) -> bool {
        let thread = &self.threads[&call.thread];
        let latest = Deadline { ns: deadline.ns.saturating_add(OVERSLEEP_NS), ..deadline };
        // A signal must not interrupt a sleep whose time is up.
        let has_signal = thread.pending | self.processes[&call.process].pending != 0;
        let oversleeps = thread.pace.is_poller()
            && !has_signal
            && self.time.left(call.host, latest) > 0
            && self.do_others_wait(call);
        if oversleeps {
            self.set_alarm(call.thread, Some(self.time.due(call.host, latest)));
            self.process(call.process).oversleepers.push(call.thread);
        }
        oversleeps
    }

    /// Lets the pollers of a process look again soon, because one of its threads is about to run.
    pub fn rouse_pollers(&mut self, process: Tracee) {
        let soon = self.time.now + SHORT_NS;
        while let Some(id) = self.process(process).oversleepers.pop() {
            if self.threads.get(&id).is_some_and(|thread| thread.alarm > Some(soon)) {
                self.set_alarm(id, Some(soon));
            }
        }
    }

    /// Whether the caller's process has other threads, and all of them wait for work. A thread that
    /// waits for its disk is at work: `sysmon` must see that, and let another thread take over.
    fn do_others_wait(&self, call: &Call) -> bool {
        let threads = &self.processes[&call.process].threads;
        let ready = lock(&self.ready);
        let mut others = threads.iter().filter(|id| **id != call.thread);
        threads.len() > 1 && others.all(|id| !ready.contains(id) && is_idle(&self.threads[id]))
    }
}

fn is_idle(thread: &Thread) -> bool {
    let waits_for_work = matches!(
        thread.registers.number(),
        SYS_futex | SYS_epoll_wait | SYS_epoll_pwait | SYS_epoll_pwait2
    );
    thread.is_blocked && waits_for_work
}
