//! Notices a turn that does not end: a thread spins, or waits in the kernel for one that cannot run.
//! It goes by CPU time and by the state of the thread, so a busy machine does not set it off.
//!
//! Long before it ends the run, it interrupts the thread with SIGSTOP, so that [`crate::spins`] can
//! try to preempt it.

#![allow(clippy::disallowed_methods, reason = "it runs in real time")]

use crate::cores::Cores;
use crate::stretch::{CpuTime, Stretch};
use crate::watchers::lock;
use crate::{filter, procfs};
use aftermath_interpose::trace::step::Tracee;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The time between two glances at the running thread. Most only find that it has stopped since.
const GLANCE: Duration = Duration::from_millis(10);

/// The glances in a period, at the end of which the turn and the choice of the core are checked.
const GLANCES_PER_PERIOD: u32 = 25;

/// The CPU time that one turn may take, s.
const SPINS_AFTER: u64 = 10;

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
    /// Whether that thread runs its own code, and is neither stopped nor made to do something.
    is_free: bool,
    report: Report,
    core: Option<usize>,
}

/// What the watchdog has done to the running thread since its last stop.
#[derive(Default)]
pub struct Report {
    /// What the thread did that ends the run.
    pub finding: Option<String>,
    /// Set if the thread was sent SIGSTOP for a look at its loop, to the most instructions of a
    /// round that the look should find. It may have stopped for another reason first, and then that
    /// signal is still pending.
    pub interruption: Option<usize>,
}

/// What is known of the present turn from earlier periods.
#[derive(Default)]
struct Turn {
    number: u64,
    cpu_ms_before: u64,
    /// The periods in a row at whose end its thread was asleep or dead.
    sleeps: u32,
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
        state.is_free = false;
        state.core
    }

    /// Learns that the running thread is about to go on with its own code. Only then may it be
    /// interrupted, because the tracer expects no signal while it has the thread make a call.
    pub fn before_free_run(&self) {
        lock(&self.0).is_free = true;
    }

    /// Learns that the running thread has stopped.
    pub fn after_stop(&self) -> Report {
        let state = &mut *lock(&self.0);
        state.stops += 1;
        state.is_free = false;
        std::mem::take(&mut state.report)
    }

    fn patrol(&self, mut cores: Cores) -> ! {
        let mut turn = Turn::default();
        let mut stretch = Stretch::default();
        loop {
            for _ in 0..GLANCES_PER_PERIOD {
                std::thread::sleep(GLANCE);
                lock(&self.0).interrupt_long_stretch(&mut stretch);
            }
            cores.reconsider();
            let state = &mut *lock(&self.0);
            state.core = Some(cores.chosen);
            state.end_endless_turn(&mut turn);
        }
    }
}

impl State {
    fn interrupt_long_stretch(&mut self, stretch: &mut Stretch) {
        if !stretch.goes_on(self.turns, self.stops) || !self.is_free {
            return;
        }
        let Some((thread, process)) = self.running else { return };
        let Some((_, cpu_time)) = state_and_time(thread) else { return };
        if let Some(round_max) = stretch.measure(cpu_time)
            && !would_lose_sigcont(thread)
        {
            self.report.interruption = Some(round_max);
            self.is_free = false;
            let _ = thread.signal(process, libc::SIGSTOP);
        }
    }

    fn end_endless_turn(&mut self, turn: &mut Turn) {
        let Some((thread, process)) = self.running else { return };
        let Some((state, cpu_time)) = state_and_time(thread) else { return };
        let cpu_ms = cpu_time.user_ms + cpu_time.system_ms;
        if turn.number != self.turns {
            *turn = Turn { number: self.turns, cpu_ms_before: cpu_ms, sleeps: 0 };
        }
        turn.sleeps = if matches!(state, 'S' | 'Z') { turn.sleeps + 1 } else { 0 };
        assert!(turn.sleeps < 20 * SLEEPS_MAX, "a traced process was killed from outside the run");
        if cpu_ms.saturating_sub(turn.cpu_ms_before) / 1000 >= SPINS_AFTER {
            self.report.finding = Some(format!(
                "spins: one thread used {SPINS_AFTER} s of CPU time without waiting or reading \
                 the clock, in a loop that cannot be preempted repeatably"
            ));
        } else if turn.sleeps >= SLEEPS_MAX
            && let Some(call) = blocking_call(thread)
        {
            self.report.finding = Some(format!("waits in {call}, where waiting is not simulated"));
        } else {
            return;
        }
        let _ = thread.signal(process, libc::SIGSTOP);
    }
}

/// The letter for the state of a thread, such as `S` if it sleeps, and its CPU time.
fn state_and_time(thread: Tracee) -> Option<(char, CpuTime)> {
    let stat = procfs::read(thread, "stat");
    let (_, fields) = stat.rsplit_once(") ")?;
    let ticks_per_s = rustix::param::clock_ticks_per_second();
    let ticks = fields.split(' ').skip(11).flat_map(str::parse::<u64>);
    let mut times = ticks.map(|ticks| ticks * 1000 / ticks_per_s);
    Some((fields.chars().next()?, CpuTime { user_ms: times.next()?, system_ms: times.next()? }))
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
