//! Notices a turn that does not end: a thread spins, or waits in the kernel for one that cannot run.
//! It goes by CPU time and by the state of the thread, so a busy machine does not set it off.
//!
//! Long before it ends the run, it interrupts the thread with SIGSTOP, so that [`crate::spins`] can
//! try to preempt it.

#![allow(clippy::disallowed_methods, reason = "it runs in real time")]

use crate::cores::Cores;
use crate::watchers::lock;
use crate::{filter, procfs};
use aftermath_interpose::trace::step::Tracee;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const PERIOD: Duration = Duration::from_millis(250);

/// The CPU time that one turn may take, s.
const SPINS_AFTER: u64 = 10;

/// The CPU time that a thread may spend in its own code without a stop before it is interrupted,
/// ms. It doubles with each interruption in a turn, because looking for a spin takes time too.
const INTERRUPTS_AFTER: u64 = 100;

/// SIGCONT in a set of signals, as /proc lists them.
const SIGCONT_BIT: u64 = 1 << (libc::SIGCONT - 1);

/// The periods for which a thread may sleep, or be dead without being reported.
const SLEEPS_MAX: u32 = 12;

#[derive(Default)]
pub struct Watchdog(Mutex<State>);

#[derive(Default)]
struct State {
    turns: u64,
    stops: u64,
    /// The thread whose turn it is, and its process.
    running: Option<(Tracee, Tracee)>,
    report: Report,
    core: Option<usize>,
}

/// What the watchdog has done to the running thread since its last stop.
#[derive(Default)]
pub struct Report {
    /// What the thread did that ends the run.
    pub finding: Option<String>,
    /// Whether the thread was sent SIGSTOP for a look at its loop. It may have stopped for another
    /// reason first, and then that signal is still pending.
    pub has_interrupted: bool,
}

/// The time for which a thread has run since its last stop.
#[derive(Default)]
struct Stretch {
    /// The number of that stop.
    stop: u64,
    user_ms_before: u64,
    allowed_ms: u64,
}

impl Stretch {
    /// Takes the user time of the running thread, and returns whether it should be interrupted.
    fn is_too_long(&mut self, stop: u64, user_ms: u64) -> bool {
        if self.stop != stop {
            self.stop = stop;
            self.user_ms_before = user_ms;
        }
        let is_too_long = user_ms.saturating_sub(self.user_ms_before) >= self.allowed_ms;
        if is_too_long {
            self.allowed_ms *= 2;
        }
        is_too_long
    }
}

impl Watchdog {
    pub fn start() -> Arc<Watchdog> {
        let cores = Cores::new();
        let state = State { core: Some(cores.chosen), ..State::default() };
        let watchdog = Arc::new(Watchdog(Mutex::new(state)));
        let own = Arc::clone(&watchdog);
        std::thread::spawn(move || own.patrol(cores));
        watchdog
    }

    /// Starts a turn. Returns the core on which it should run.
    pub fn watch(&self, running: Option<(Tracee, Tracee)>) -> Option<usize> {
        let state = &mut *lock(&self.0);
        state.turns += 1;
        state.running = running;
        state.core
    }

    /// Learns that the running thread has stopped.
    pub fn after_stop(&self) -> Report {
        let state = &mut *lock(&self.0);
        state.stops += 1;
        std::mem::take(&mut state.report)
    }

    fn patrol(&self, mut cores: Cores) -> ! {
        let mut turn = 0;
        let mut ticks_before = 0;
        let mut sleeps = 0;
        let mut stretch = Stretch::default();
        loop {
            std::thread::sleep(PERIOD);
            cores.reconsider();
            let state = &mut *lock(&self.0);
            state.core = Some(cores.chosen);
            let Some((thread, process)) = state.running else { continue };
            let stat = procfs::read(thread, "stat");
            let Some((_, fields)) = stat.rsplit_once(") ") else { continue };
            let mut times = fields.split(' ').skip(11).flat_map(str::parse::<u64>);
            let user_ticks = times.next().unwrap_or(0);
            let ticks = user_ticks + times.next().unwrap_or(0);
            let ticks_per_s = rustix::param::clock_ticks_per_second();
            let user_ms = user_ticks * 1000 / ticks_per_s;
            if turn != state.turns {
                turn = state.turns;
                ticks_before = ticks;
                sleeps = 0;
                // Another thread may have the turn now, although none has stopped in between.
                stretch.user_ms_before = user_ms;
                stretch.allowed_ms = INTERRUPTS_AFTER;
            }
            sleeps = if fields.starts_with(['S', 'Z']) { sleeps + 1 } else { 0 };
            assert!(sleeps < 20 * SLEEPS_MAX, "a traced process was killed from outside the run");
            if ticks.saturating_sub(ticks_before) / ticks_per_s >= SPINS_AFTER {
                state.report.finding = Some(format!(
                    "spins: one thread used {SPINS_AFTER} s of CPU time without waiting or reading \
                     the clock, in a loop that cannot be preempted repeatably"
                ));
            } else if let Some(call) =
                (sleeps >= SLEEPS_MAX).then(|| blocking_call(thread)).flatten()
            {
                state.report.finding =
                    Some(format!("waits in {call}, where waiting is not simulated"));
            } else if stretch.is_too_long(state.stops, user_ms) && !would_lose_sigcont(thread) {
                state.report.has_interrupted = true;
            } else {
                continue;
            }
            let _ = thread.signal(process, libc::SIGSTOP);
        }
    }
}

/// Whether SIGCONT is pending for a thread or its process. Sending SIGSTOP would discard it.
fn would_lose_sigcont(thread: Tracee) -> bool {
    let pending = |key| u64::from_str_radix(&procfs::status(thread, key), 16).unwrap_or(0);
    (pending("SigPnd") | pending("ShdPnd")) & SIGCONT_BIT != 0
}

/// An exit may take long, and ends by itself.
fn blocking_call(thread: Tracee) -> Option<String> {
    let number = procfs::read(thread, "syscall").split(' ').next()?.parse().ok()?;
    (![-1, libc::SYS_exit, libc::SYS_exit_group].contains(&number))
        .then(|| filter::describe(number))
}
