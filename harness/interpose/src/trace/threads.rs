//! The tracer's loop, which takes each stop of a traced thread and lets it go on.

use super::changes::{self, Cut, SynchronousWrite};
use super::clock::Clock;
use super::edits::{self, Edit};
use super::filter::Watch;
use super::syncs::{self, Begun, Entered, SyncCall};
use super::tracee::{Call, Tracee};
use super::vdso::Vdso;
use super::waits;
use crate::bpf::AUDIT_ARCH;
use libc::*;
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::mpsc::Receiver;
use std::time::Instant;

pub(super) const OPTIONS: c_int = PTRACE_O_TRACEEXEC
    | PTRACE_O_TRACEFORK
    | PTRACE_O_TRACEVFORK
    | PTRACE_O_TRACECLONE
    | PTRACE_O_TRACESECCOMP
    | PTRACE_O_TRACESYSGOOD
    | PTRACE_O_EXITKILL;

/// The signal of a stop at the end of a call.
pub(super) const RETURNED: c_int = SIGTRAP | 0x80;
const EVENT_STOP: c_int = 128;

/// An eventfd that ends the loop's sleep.
static ALARM: AtomicI32 = AtomicI32::new(-1);

/// Gets what the traced processes do. It runs on the tracer's thread, which waits for it.
pub trait Observer: Send + 'static {
    /// Takes the start of a sync, which covers what has been written until now.
    ///
    /// # Errors
    /// An error of its own, which is passed to [`Observer::failed`], as for the next three methods.
    fn begin_sync(&mut self, sync: &SyncCall) -> io::Result<Begun>;

    /// Takes the end of the sync with this [`Begun::ticket`], just before its call returns.
    fn end_sync(&mut self, ticket: u64) -> io::Result<()>;

    /// Takes a call that has set the length of a file.
    fn note_cut(&mut self, cut: &Cut) -> io::Result<()>;

    /// Takes a call that is about to change a file by its name, if [`Watch::edits`] is set.
    fn note_edit(&mut self, _edit: &Edit) -> io::Result<()> {
        Ok(())
    }

    /// A traced thread, or another child of this process, has ended.
    fn exited(&mut self, id: u32, status: ExitStatus);

    /// A call could not be followed, so the observations are incomplete.
    fn failed(&mut self, error: io::Error);
}

pub(super) enum Order {
    /// Trace the process whose id comes over this stream, and answer with an error number or 0.
    Adopt(UnixStream),
    SetClock(Clock),
}

/// Where a thread is.
enum State {
    Running,
    /// In a call that makes these syncs.
    Syncing(Vec<Begun>),
    /// At the end of such a call, where it stays until this time.
    Held(Instant, Vec<Begun>),
    /// In a write that must be durable when it returns.
    Writing(SynchronousWrite),
    /// In a call that opens a file with these flags.
    Opening(c_int),
    /// In a call that sets the length of a file.
    Cutting(Cut),
    /// In a call that takes or returns a time.
    Timed(Call),
}

pub(super) struct Threads<O> {
    all: BTreeMap<Tracee, State>,
    clock: Clock,
    /// Set if clocks are watched.
    vdso: Option<Vdso>,
    /// Whether a file has ever been opened with `O_DSYNC`. Until then, writes need no closer look.
    has_synchronous_files: bool,
    watches_edits: bool,
    observer: O,
}

/// Makes the loop look at its threads and orders. It is safe in a signal handler.
pub(super) fn wake() {
    // SAFETY: it writes eight bytes from a local to the eventfd, and keeps this thread's `errno`.
    unsafe {
        let one = 1u64;
        let errno = *__errno_location();
        write(ALARM.load(Ordering::Relaxed), (&raw const one).cast(), 8);
        *__errno_location() = errno;
    }
}

extern "C" fn on_child(_signal: c_int) {
    wake();
}

impl<O: Observer> Threads<O> {
    pub fn new(watch: Watch, clock: Clock, observer: O) -> io::Result<Threads<O>> {
        let vdso = watch.clocks.then(Vdso::new).transpose()?;
        // SAFETY: zeros are a valid `sigaction`, and the handler is async-signal-safe.
        unsafe {
            ALARM.store(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), Ordering::Relaxed);
            let mut action: sigaction = std::mem::zeroed();
            action.sa_sigaction = on_child as extern "C" fn(c_int) as usize;
            action.sa_flags = SA_RESTART;
            if ALARM.load(Ordering::Relaxed) < 0
                || sigaction(SIGCHLD, &action, std::ptr::null_mut()) < 0
            {
                return Err(io::Error::last_os_error());
            }
        }
        Ok(Threads {
            all: BTreeMap::new(),
            clock,
            vdso,
            has_synchronous_files: false,
            watches_edits: watch.edits,
            observer,
        })
    }

    pub fn run(mut self, orders: &Receiver<Order>) -> ! {
        loop {
            orders.try_iter().for_each(|order| self.obey(order));
            let next_due = self.release_due();
            // The kernel reports the youngest thread first, so all are taken before any goes on.
            let stops = Vec::from_iter(std::iter::from_fn(next_stop));
            if stops.is_empty() {
                sleep_until(next_due);
            }
            stops.into_iter().for_each(|(tracee, status)| self.take(tracee, status));
        }
    }

    fn obey(&mut self, order: Order) {
        match order {
            Order::Adopt(mut stream) => {
                let mut id = [0; 4];
                if stream.read_exact(&mut id).is_ok() {
                    let tracee = Tracee(pid_t::from_ne_bytes(id));
                    let error = tracee.request(PTRACE_SEIZE, 0, OPTIONS as usize).err();
                    let number = error.and_then(|error| error.raw_os_error()).unwrap_or(0);
                    let _ = stream.write_all(&number.to_ne_bytes());
                }
            }
            Order::SetClock(clock) => {
                self.clock = clock;
                self.vdso.iter_mut().for_each(Vdso::switch_slot);
                for tracee in Vec::from_iter(self.all.keys().copied()) {
                    let set = self.vdso.iter().try_for_each(|vdso| vdso.set_clock(tracee, clock));
                    self.check(tracee, set);
                    if matches!(&self.all[&tracee], State::Timed(call) if waits::has_deadline(call))
                    {
                        let _ = tracee.request(PTRACE_INTERRUPT, 0, 0);
                    }
                }
            }
        }
    }

    /// Lets the held threads go whose time has come. Returns when the next one is due.
    fn release_due(&mut self) -> Option<Instant> {
        loop {
            let held = self.all.iter().filter_map(|(tracee, state)| match state {
                State::Held(due, _) => Some((*due, *tracee)),
                _ => None,
            });
            let (due, tracee) = held.min()?;
            if due > Instant::now() {
                return Some(due);
            }
            if let Some(State::Held(_, syncs)) = self.all.insert(tracee, State::Running) {
                let ended = self.end_syncs(tracee, &syncs);
                self.check(tracee, ended);
                let _ = tracee.request(PTRACE_CONT, 0, 0);
            }
        }
    }

    fn take(&mut self, tracee: Tracee, status: c_int) {
        if !WIFSTOPPED(status) {
            self.all.remove(&tracee);
            return self.observer.exited(tracee.0 as u32, ExitStatus::from_raw(status));
        }
        let event = status >> 16;
        let signal = WSTOPSIG(status);
        let before = self.all.remove(&tracee);
        let after = match (event, before) {
            (PTRACE_EVENT_EXEC, _) => self.give_clock(tracee, true),
            (PTRACE_EVENT_SECCOMP, _) => self.enter(tracee),
            (0, Some(state)) if signal == RETURNED => self.leave(tracee, state),
            (_, Some(state)) => Ok(state),
            // A fork may have copied the clock just before it changed.
            (_, None) => self.give_clock(tracee, false),
        };
        let state = self.check(tracee, after).unwrap_or(State::Running);
        let request = match state {
            State::Held(..) => None,
            // It was stopped by a signal, and stays so until SIGCONT.
            _ if event == EVENT_STOP && signal != SIGTRAP => Some(PTRACE_LISTEN),
            State::Running => Some(PTRACE_CONT),
            State::Syncing(_)
            | State::Writing(_)
            | State::Opening(_)
            | State::Cutting(_)
            | State::Timed(_) => Some(PTRACE_SYSCALL),
        };
        self.all.insert(tracee, state);
        let delivered = if event == 0 && signal != RETURNED { signal } else { 0 };
        request.into_iter().for_each(|request| _ = tracee.request(request, 0, delivered as usize));
    }

    fn give_clock(&self, tracee: Tracee, is_new_program: bool) -> io::Result<State> {
        if let Some(vdso) = &self.vdso {
            if is_new_program {
                vdso.install(tracee)?;
            }
            vdso.set_clock(tracee, self.clock)?;
        }
        Ok(State::Running)
    }

    fn enter(&mut self, tracee: Tracee) -> io::Result<State> {
        let call = tracee.call()?;
        if call.arch != AUDIT_ARCH {
            return Err(io::Error::other("a 32-bit program cannot be traced"));
        }
        let number = call.number as c_long;
        if changes::WRITES.contains(&number) {
            if !self.has_synchronous_files && number != SYS_pwritev2 {
                return Ok(State::Running);
            }
            let write = SynchronousWrite::enter(tracee, number, call.args)?;
            return Ok(write.map_or(State::Running, State::Writing));
        }
        if self.watches_edits {
            for edit in Edit::enter(tracee, number, call.args) {
                self.observer.note_edit(&edit)?;
            }
            if edits::OF_NAMES.contains(&number) {
                return Ok(State::Running);
            }
        }
        if let Some(cut) = Cut::enter(tracee, number, call.args)? {
            return Ok(State::Cutting(cut));
        }
        match syncs::enter(tracee, &call)? {
            Entered::Opens => Ok(State::Opening(changes::open_flags(tracee, &call)?)),
            Entered::Other => waits::enter(tracee, &call, self.clock).map(|()| State::Timed(call)),
            Entered::Syncs(syncs) => {
                let mut begun = Vec::new();
                for sync in &syncs {
                    begun.push(self.observer.begin_sync(sync)?);
                }
                if begun.iter().any(|sync| sync.fails) {
                    tracee.fail(EIO)?;
                }
                Ok(State::Syncing(begun))
            }
        }
    }

    fn leave(&mut self, tracee: Tracee, state: State) -> io::Result<State> {
        let result = tracee.call()?.number;
        match state {
            State::Syncing(syncs) if result >= 0 || syncs.iter().any(|sync| sync.fails) => {
                return self.hold(tracee, syncs);
            }
            State::Writing(write) if result > 0 => {
                let begun = self.observer.begin_sync(&write.leave(result as u64)?)?;
                return self.hold(tracee, vec![begun]);
            }
            State::Opening(flags) if result >= 0 => {
                self.has_synchronous_files |= flags & O_DSYNC != 0;
                if flags & O_TRUNC != 0 {
                    let path = syncs::descriptor(tracee, result);
                    self.observer.note_cut(&Cut { path, length: 0 })?;
                }
            }
            State::Cutting(cut) if result == 0 => self.observer.note_cut(&cut)?,
            State::Timed(call) => waits::leave(tracee, &call, result, self.clock)?,
            _ => {}
        }
        Ok(State::Running)
    }

    /// Keeps a thread at the end of its call for as long as a slow disk delays these syncs.
    fn hold(&mut self, tracee: Tracee, syncs: Vec<Begun>) -> io::Result<State> {
        let delay = syncs.iter().map(|sync| sync.delay).max().unwrap_or_default();
        if delay.is_zero() {
            self.end_syncs(tracee, &syncs)?;
            return Ok(State::Running);
        }
        Ok(State::Held(Instant::now() + delay, syncs))
    }

    fn end_syncs(&mut self, tracee: Tracee, syncs: &[Begun]) -> io::Result<()> {
        if syncs.iter().any(|sync| sync.fails) {
            return tracee.set_result((-EIO).into());
        }
        for ticket in syncs.iter().filter_map(|sync| sync.ticket) {
            self.observer.end_sync(ticket)?;
        }
        Ok(())
    }

    /// Reports an error, unless the thread has died meanwhile or has passed a bad pointer.
    fn check<T>(&mut self, tracee: Tracee, result: io::Result<T>) -> Option<T> {
        let is_harmless = |error: &io::Error| {
            matches!(error.raw_os_error(), Some(ESRCH | EFAULT))
                || error.kind() == io::ErrorKind::NotFound
                || !std::fs::read(tracee.file("cmdline")).is_ok_and(|words| !words.is_empty())
        };
        result.map_err(|error| (!is_harmless(&error)).then(|| self.observer.failed(error))).ok()
    }
}

/// A thread that has stopped or ended, with its status.
fn next_stop() -> Option<(Tracee, c_int)> {
    let mut status = 0;
    // SAFETY: it writes only to `status`.
    let id = unsafe { waitpid(-1, &mut status, WNOHANG | __WALL) };
    (id > 0).then_some((Tracee(id), status))
}

/// Sleeps until [`wake`] is called, or the time has come.
fn sleep_until(due: Option<Instant>) {
    let left = due.map(|due| due.saturating_duration_since(Instant::now()));
    let millis = left.map_or(-1, |left| left.as_micros().div_ceil(1000).min(60_000) as c_int);
    let mut alarm = pollfd { fd: ALARM.load(Ordering::Relaxed), events: POLLIN, revents: 0 };
    let mut count = 0u64;
    // SAFETY: both calls write only to these locals, within their sizes.
    unsafe {
        poll(&mut alarm, 1, millis);
        read(alarm.fd, (&raw mut count).cast(), 8);
    }
}
