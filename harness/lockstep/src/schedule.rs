//! Who runs next, and how virtual time passes.

use crate::call::{Call, Failure, MICROSECOND, MILLISECOND, Outcome, Result, SECOND};
use crate::cores;
use crate::supervisor::Ending;
use crate::time::Deadline;
use crate::watchers::lock;
use crate::world::World;
use aftermath_interpose::trace::step::{CounterTrap, Tracee};
use std::hash::Hasher;
use std::io;

/// The virtual time that a scheduled call takes. The code between two calls takes none, unless it
/// is [charged](crate::charging).
const CALL_NS: i64 = 2 * MICROSECOND;

/// Linux wakes a sleeper up to so much later, by default.
const SLACK_NS: i64 = 50 * MICROSECOND;

/// After a call, the next thread is drawn once in so many times. Otherwise the same one goes on.
const PREEMPTION: u64 = 8;

/// A thread is busy waiting after so many calls that neither wait nor move data. It then sleeps
/// after each, a nanosecond for every such call, so that it cannot hold time back.
const IDLE_CALLS: i64 = 1_000;

/// The first process has so long to exit after a refusal.
const EXITS_WITHIN: i64 = SECOND;

impl World {
    pub fn run(mut self) -> io::Result<Ending> {
        let mut last = self.first;
        let mut end = i64::MAX;
        let counter_trap = CounterTrap::install();
        self.begin_skipping();
        while self.status.is_none() && self.time.now < end && !self.has_replay_failed() {
            self.stop_if_due();
            self.obey_inspector()?;
            if self.supervisor.inspector().is_some_and(|inspector| inspector.is_done()) {
                break;
            }
            self.deliver_due()?;
            let Some(id) = self.pick(last) else {
                let Some(next) = self.next_event() else { break };
                self.time.now = next.max(self.time.now + 1);
                self.last_jump_ns = self.time.now;
                continue;
            };
            last = id;
            counter_trap.set();
            let process = self.thread(id).process;
            match self.take_turn(id) {
                Ok(()) => {}
                Err(Failure::Gone) => self.settle()?,
                Err(Failure::Refused(what)) => self.refuse(process, &what),
                Err(Failure::Errno(number)) => {
                    let error = io::Error::from_raw_os_error(number);
                    self.refuse(process, &format!("cannot be traced ({error})"));
                }
            }
            if self.refusal.is_some() {
                end = end.min(self.time.now + EXITS_WITHIN);
            }
        }
        self.watchdog.watch(None);
        self.hash.write_u64(self.network.hash);
        let hash = self.hash.finish();
        let has_succeeded = self.status == Some(0);
        for process in Vec::from_iter(self.processes.keys().copied()) {
            self.measure(process);
        }
        let usage = std::mem::take(&mut self.accounts).into_usage(self.time.now);
        self.end_all_processes()?;
        let start = self.finish_skipping();
        let notes = self.notes.into_sentences();
        let (calls, refusal) = (self.calls, self.refusal);
        Ok(Ending { hash, calls, refusal, notes, has_succeeded, usage, start })
    }

    fn deliver_due(&mut self) -> io::Result<()> {
        let now_ms = (self.time.now / MILLISECOND) as u64;
        if self.changes.take_network(now_ms) {
            self.network.advance(now_ms);
        }
        self.wake_changed_streams()?;
        self.expire_timers()?;
        self.finish_work();
        while self.alarms.first().is_some_and(|(at, _)| *at <= self.time.now) {
            lock(&self.ready).extend(self.alarms.pop_first().map(|(_, id)| id));
        }
        Ok(())
    }

    /// Wakes those that wait for a real descriptor which has changed.
    pub fn wake_changed_streams(&mut self) -> io::Result<()> {
        if self.changes.take_streams() {
            self.streams.wake_changed()?;
        }
        Ok(())
    }

    fn next_event(&mut self) -> Option<i64> {
        let inspection = self.supervisor.inspector().and_then(|inspector| inspector.next_ns());
        let packet = self.network.next_event().map(|ms| ms as i64 * MILLISECOND);
        let timers = self.timers.values().filter_map(|it| Some(self.time.due(it.host, it.next?)));
        let alarm = self.alarms.first().map(|(at, _)| *at);
        timers.chain(packet).chain(alarm).chain(inspection).chain(self.next_end_of_work()).min()
    }

    fn pick(&mut self, last: Tracee) -> Option<Tracee> {
        let ready = &mut *lock(&self.ready);
        ready.retain(|id| {
            self.threads.get(id).is_some_and(|thread| {
                let process = &self.processes[&thread.process];
                let stands_still = process.is_paused || process.is_halted || process.is_refused;
                thread.lent_to.is_none() && !stands_still
            })
        });
        let drawn = match ready.len() {
            0 | 1 => *ready.first()?,
            _ if ready.contains(&last) && self.schedule.below(PREEMPTION) > 0 => last,
            count => *ready.iter().nth(self.schedule.below(count as u64) as usize)?,
        };
        let signalled = self.processes.get_mut(&self.threads[&drawn].process)?.signalled.take();
        ready.take(&signalled.filter(|id| ready.contains(id)).unwrap_or(drawn))
    }

    /// Runs a thread until it has made a scheduled call, or blocks.
    fn take_turn(&mut self, id: Tracee) -> Result<()> {
        let process = self.threads[&id].process;
        let core = self.watchdog.watch(Some((id, process)));
        cores::bind(0, &mut self.core, core);
        cores::bind(id.id(), &mut self.thread(id).core, core);
        self.set_alarm(id, None);
        if self.is_computing(id) || self.stays_stalled(id) {
            return Ok(());
        }
        self.start_meter(id, process);
        self.activity.note_turn(self.processes[&process].host);
        // A thread that was woken goes on in the same turn, or another might take its signal.
        if self.thread(id).is_blocked && matches!(self.attempt(id)?, Outcome::Blocked(_)) {
            return Ok(());
        }
        self.rouse_pollers(process);
        self.lend_time(id)?;
        while !self.is_halted(id) && !self.stays_stalled(id) && self.reach_call(id)? {
            if self.report_file_use(id) {
                continue;
            }
            match self.attempt(id)? {
                Outcome::Pass => {}
                Outcome::Unscheduled(_) => id.set_registers(&self.thread(id).registers)?,
                Outcome::Done(_) => {
                    self.requeue(id);
                    break;
                }
                Outcome::Blocked(_) => break,
            }
        }
        Ok(())
    }

    /// Returns whether a thread is at a call that can be attempted now.
    fn reach_call(&mut self, id: Tracee) -> Result<bool> {
        if std::mem::take(&mut self.thread(id).meter.is_held) {
            return Ok(true);
        }
        // The run for an archive must count the same calls as the one whose charges it has.
        Ok(self.run_to_call(id)? && (self.is_only_listed(id) || !self.starts_computing(id)))
    }

    /// Tries the call at which a thread has stopped. An interrupted call is `Unscheduled`.
    fn attempt(&mut self, id: Tracee) -> Result {
        let call = self.call_of(id);
        let answer = match self.inspect_call(&call).or_else(|| self.hold_before(&call)) {
            Some(outcome) => Ok(outcome),
            None => self.answer(&call),
        };
        let outcome = match answer {
            Err(Failure::Errno(number)) => Outcome::Done((-number).into()),
            outcome => outcome?,
        };
        let outcome = self.after_call(&call, outcome);
        self.delay_after(&call, &outcome);
        let mut outcome = self.schedule_if_polling(id, outcome);
        self.changes.note(&call, &self.threads[&id].wait, &outcome);
        self.note_pace(&call, &outcome);
        if let Outcome::Blocked(on_signal) = outcome {
            let Some(result) = self.interrupt(&call, on_signal)? else {
                let thread = self.thread(id);
                thread.is_blocked = true;
                thread.idle_calls = 0;
                // Or a thread that keeps being woken in vain would stop the clock.
                self.time.now += CALL_NS / 2;
                return Ok(outcome);
            };
            self.charge(&call, result);
            outcome = Outcome::Unscheduled(result);
        } else if let Outcome::Done(result) = outcome {
            self.charge(&call, result);
        }
        self.set_alarm(id, None);
        let thread = self.thread(id);
        thread.is_blocked = false;
        let wait = std::mem::take(&mut thread.wait);
        if let Outcome::Unscheduled(result) | Outcome::Done(result) = outcome {
            thread.registers.set_result(result);
            if thread.is_at_entry {
                thread.registers.skip_call();
            }
        }
        if let Some(futex) = wait.futex {
            self.process(call.process).futex_waits.remove(&(futex.address, futex.serial));
        }
        self.obey_inspector()?;
        Ok(outcome)
    }

    pub fn charge(&mut self, call: &Call, result: i64) {
        self.calls += 1;
        self.time.now += CALL_NS;
        self.process(call.process).cpu_ns += CALL_NS;
        let words = [call.thread.id().into(), call.number, result, self.time.now];
        words.into_iter().for_each(|word| self.hash.write_u64(word as u64));
    }

    /// Lets a thread compete for the next turn.
    pub fn requeue(&mut self, id: Tracee) {
        let thread = self.thread(id);
        thread.idle_calls += 1;
        if let Some(pause_ns) = thread.pace.take_pause() {
            return self.set_alarm(id, Some(self.time.now + pause_ns));
        }
        match thread.idle_calls {
            ..IDLE_CALLS => thread.waker.wake_by_ref(),
            calls => self.set_alarm(id, Some(self.time.now + calls.min(MILLISECOND))),
        }
    }

    /// Draws whether other threads may run before this call. If so, its handler must return
    /// `Blocked`; the thread is already woken, and its next attempt does not yield again.
    ///
    /// Without this, nothing could come between the call and the unscheduled calls before it. Two
    /// processes that read a file and then overwrite it would never race.
    pub fn yields_first(&mut self, call: &Call) -> bool {
        let yields_first = !self.thread(call.thread).is_blocked && self.schedule.below(2) == 0;
        if yields_first {
            self.contenders.wake_all();
            self.thread(call.thread).waker.wake_by_ref();
        }
        yields_first
    }

    /// Whether a call has reached the deadline of its first attempt. If not, it is woken then.
    pub fn has_reached(&mut self, call: &Call, deadline: Deadline) -> bool {
        let deadline = *self.wait_state(call).deadline.get_or_insert(deadline);
        let has_reached = self.time.left(call.host, deadline) <= 0;
        let due = self.time.due(call.host, deadline).saturating_add(SLACK_NS);
        self.set_alarm(call.thread, (!has_reached).then_some(due));
        has_reached
    }

    /// Whether a timeout in ns has passed since the first attempt at a call. If not, the thread is
    /// woken when it does. With `None`, the call never times out.
    pub fn has_timed_out(&mut self, call: &Call, timeout: Option<i64>) -> bool {
        timeout.is_some_and(|ns| self.has_reached(call, self.time.after(call.host, ns)))
    }
}
