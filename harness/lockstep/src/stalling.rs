//! Holds single threads up while the other threads of their hosts go on.
//!
//! A stalled thread stays stopped at a system call. Whatever wakes it, its turn is empty until the
//! stall is over. Nothing else knows about the stall, so signals, pauses and kills work as they do
//! for a thread that the scheduler has not picked yet.
//!
//! Each fault brings its own random numbers, and nothing here has an effect before one starts. A
//! run with a stall therefore equals the run without it up to that stall.

use crate::call::{Call, OnSignal, Outcome, SECOND};
use crate::delay::{Delay, StallOrder};
use crate::preemption::{Ending, Moment, Preemption};
use crate::stalls::{DrawnThread, Transaction};
use crate::thread::Origin;
use crate::watchers::lock;
use crate::world::World;
use aftermath_core::seed::Draw;
use aftermath_interpose::trace::step::Tracee;

/// Many threads of a server wait for hours. So a thread is drawn among those that have finished a
/// call within this time, ns.
const ACTIVE_WITHIN_NS: i64 = SECOND;

impl World {
    /// Carries out an order of the supervisor, and returns its answer.
    pub fn obey(&mut self, order: StallOrder) -> u64 {
        match order {
            StallOrder::DrawThread { fault, host, for_ns, gives_up_ns, mut draw } => {
                if let Some(thread) = self.draw_thread(host, &mut draw) {
                    self.stalls.drawn.insert(fault, DrawnThread { thread, for_ns, gives_up_ns });
                }
                0
            }
            StallOrder::Preempt { fault, host, millionths, up_to_ns, draw } => {
                let preemption = Preemption::new(host, millionths, up_to_ns, *draw);
                self.stalls.preemptions.insert(fault, preemption);
                0
            }
            StallOrder::End { fault } => match self.stalls.time_to_wait(fault, self.time.now) {
                Some((thread, ns)) if self.threads.contains_key(&thread) => ns as u64,
                _ => {
                    lock(&self.ready).extend(self.stalls.end(fault, self.time.now));
                    0
                }
            },
            StallOrder::Count { fault } => self.stalls.count(fault),
            StallOrder::HasObstructed { fault } => self.stalls.obstructions.contains(&fault).into(),
            StallOrder::SlowRediallers => {
                self.redialling.long_faults += 1;
                0
            }
            StallOrder::ReleaseRediallers => {
                self.redialling.long_faults -= 1;
                self.redialling.slowed_host.map_or(0, |host| host as u64 + 1)
            }
        }
    }

    /// Whether a thread must not run now. If so, it is woken when its stalls are over.
    pub fn stays_stalled(&mut self, thread: Tracee) -> bool {
        if matches!(self.stalls.transactions.get(&thread), Some(Transaction::MakingWay)) {
            return false;
        }
        let Some(end_ns) = self.stalls.end_ns(thread).filter(|end| *end > self.time.now) else {
            return false;
        };
        self.set_alarm(thread, (end_ns < i64::MAX).then_some(end_ns));
        true
    }

    /// Decides whether a thread is held up before the first attempt at a call. If so, this is the
    /// outcome of that attempt. A stalled call counts as blocked, and is attempted after the stall.
    pub fn hold_before(&mut self, call: &Call) -> Option<Outcome> {
        let stalled = Outcome::Blocked(OnSignal::KeepsWaiting);
        self.make_way_for(call);
        if let Some(outcome) = self.hold_transaction(call) {
            return Some(outcome);
        }
        if let Some(lock) = self.before_call(call) {
            let stalls = self.take_stalls();
            let has_threads = self.processes[&call.process].threads.len() > 1;
            let is_under_mutex =
                lock.is_of_wal_reader() || lock.is_of_journal_reader() && has_threads;
            if let (Some(stall), true) = (stalls.first(), is_under_mutex) {
                return self.stall_transaction(call, lock, *stall);
            }
            for (fault, for_ns) in &stalls {
                self.stall(*fault, call.thread, *for_ns);
            }
            if !stalls.is_empty() {
                return Some(stalled);
            }
        }
        self.is_preempted_before(call).then_some(stalled)
    }

    fn is_preempted_before(&mut self, call: &Call) -> bool {
        !self.stalls.preemptions.is_empty()
            && !self.threads[&call.thread].is_blocked
            && self.preempt(call, Moment::Before)
    }

    /// Stalls the thread of a call that was just attempted, or delays its message, if a fault wants
    /// that.
    pub fn delay_after(&mut self, call: &Call, outcome: &Outcome) {
        for (fault, for_ns) in self.take_stalls() {
            self.stall(fault, call.thread, for_ns);
        }
        let Outcome::Done(result) = *outcome else { return };
        let now_ns = self.time.now;
        self.thread(call.thread).last_call_ns = now_ns;
        while let Some((fault, drawn)) = self.stalls.take_drawn(call.thread, now_ns) {
            self.stall(fault, call.thread, drawn.for_ns);
        }
        if !self.stalls.preemptions.is_empty() {
            self.preempt(call, Moment::After(Ending::of(call, result)));
        }
    }

    /// Delays the messages that the supervisor wants delayed, for the points that it has just been
    /// shown. Returns the faults that want their thread stalled, each with the length.
    fn take_stalls(&mut self) -> Vec<(usize, Option<i64>)> {
        let mut stalls = Vec::new();
        for delay in self.supervisor.take_delays() {
            match delay {
                Delay::Thread { fault, for_ns } => stalls.push((fault, for_ns)),
                Delay::Message { message, by_ns } => self.network.delay(message, by_ns),
                Delay::Later => {}
            }
            // No host is halted for such a fault, but its start must be reported all the same.
            self.awaiting_halt.wake_all();
        }
        stalls
    }

    pub fn stall(&mut self, fault: usize, thread: Tracee, for_ns: Option<i64>) {
        self.stalls.begin(fault, thread, self.time.now, for_ns);
        // The thread's next turn sets the alarm for the end of the stall.
        self.thread(thread).waker.wake_by_ref();
    }

    /// Lets each preemption of the caller's host draw a stall. Returns whether one has.
    fn preempt(&mut self, call: &Call, moment: Moment) -> bool {
        let process = &self.processes[&call.process];
        if process.origin != Origin::Program {
            return false;
        }
        let mut lengths = Vec::new();
        for (fault, preemption) in &mut self.stalls.preemptions {
            if let Some(for_ns) = preemption.draw_stall(call, moment, process, self.time.now) {
                lengths.push((*fault, for_ns));
            }
        }
        for (fault, for_ns) in &lengths {
            self.stall(*fault, call.thread, Some(*for_ns));
        }
        !lengths.is_empty()
    }

    /// Draws a thread of the program of a host; `None` if the host is down.
    fn draw_thread(&self, host: usize, draw: &mut Draw) -> Option<Tracee> {
        let mut all: Vec<Tracee> = Vec::new();
        for process in self.processes.values() {
            if process.host == Some(host) && process.origin == Origin::Program {
                all.extend(&process.threads);
            }
        }
        let since_ns = self.time.now - ACTIVE_WITHIN_NS;
        let is_active = |thread: &Tracee| self.threads[thread].last_call_ns >= since_ns;
        let active: Vec<Tracee> = all.iter().copied().filter(is_active).collect();
        let candidates = if active.is_empty() { all } else { active };
        candidates.get(draw.below(candidates.len() as u64) as usize).copied()
    }
}
