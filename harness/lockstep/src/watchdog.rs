//! Notices a turn that does not end: a thread spins, or waits in the kernel for one that cannot run.
//! It goes by CPU time and by the state of the thread, so a busy machine does not set it off.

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

/// The periods for which a thread may sleep, or be dead without being reported.
const SLEEPS_MAX: u32 = 12;

#[derive(Default)]
pub struct Watchdog(Mutex<State>);

#[derive(Default)]
struct State {
    turns: u64,
    /// The thread whose turn it is, and its process.
    running: Option<(Tracee, Tracee)>,
    finding: Option<String>,
    core: Option<usize>,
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

    /// What the running thread did, if the watchdog has stopped it.
    pub fn finding(&self) -> Option<String> {
        lock(&self.0).finding.take()
    }

    fn patrol(&self, mut cores: Cores) -> ! {
        let mut turn = 0;
        let mut ticks_before = 0;
        let mut sleeps = 0;
        loop {
            std::thread::sleep(PERIOD);
            cores.reconsider();
            let state = &mut *lock(&self.0);
            state.core = Some(cores.chosen);
            let Some((thread, process)) = state.running else { continue };
            let stat = procfs::read(thread, "stat");
            let Some((_, fields)) = stat.rsplit_once(") ") else { continue };
            let ticks: u64 = fields.split(' ').skip(11).take(2).flat_map(str::parse::<u64>).sum();
            if turn != state.turns {
                turn = state.turns;
                ticks_before = ticks;
                sleeps = 0;
            }
            sleeps = if fields.starts_with(['S', 'Z']) { sleeps + 1 } else { 0 };
            assert!(sleeps < 20 * SLEEPS_MAX, "a traced process was killed from outside the run");
            let seconds =
                ticks.saturating_sub(ticks_before) / rustix::param::clock_ticks_per_second();
            state.finding = if seconds >= SPINS_AFTER {
                Some(format!(
                    "spins: one thread used {SPINS_AFTER} s of CPU time without waiting or reading the clock"
                ))
            } else if let Some(call) =
                (sleeps >= SLEEPS_MAX).then(|| blocking_call(thread)).flatten()
            {
                Some(format!("waits in {call}, where waiting is not simulated"))
            } else {
                continue;
            };
            let _ = thread.signal(process, libc::SIGSTOP);
        }
    }
}

/// An exit may take long, and ends by itself.
fn blocking_call(thread: Tracee) -> Option<String> {
    let number = procfs::read(thread, "syscall").split(' ').next()?.parse().ok()?;
    (![-1, libc::SYS_exit, libc::SYS_exit_group].contains(&number))
        .then(|| filter::describe(number))
}
