//! The calls that wait until one of several descriptors is ready: `poll`, `select` and epoll. They
//! treat simulated and real descriptors alike.
//!
//! Each attempt looks at the descriptors, and asks to be woken when one of them changes. The
//! variants with a `p` in their name take a signal mask that holds only during the call.

use crate::call::{
    Call, Failure, MICROSECOND, MILLISECOND, NANOSECOND, OnSignal, Outcome, Result, SECOND, fail,
};
use crate::file::Kind;
use crate::procfs;
use crate::watchers::Watchers;
use crate::world::World;
use aftermath_interpose::sockets::Event;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::arch::layouts;
use aftermath_service::network::{Epoll, Watched};
use std::mem::offset_of;
use std::sync::Arc;

/// The events that make a descriptor ready in `readfds`, `writefds` and `exceptfds` of `select`.
const SELECT_EVENTS: [c_short; 3] = [POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI];

impl World {
    /// Waits until one of `nfds` descriptors has an event, for at most `timeout` ms.
    ///
    /// ```c
    /// int poll(struct pollfd *fds, nfds_t nfds, int timeout);
    /// ```
    pub(super) fn sys_poll(&mut self, call: &Call) -> Result {
        let fds = call.pointer(0);
        let nfds = call.uint(1);
        let timeout = call.int(2);

        self.update_signalfds(call)?;
        self.poll_descriptors(call, fds, nfds, timeout_from_ms(timeout))
    }

    /// Works like `poll`, with a timeout in ns. It overwrites `timeout` with the time left.
    ///
    /// ```c
    /// int ppoll(struct pollfd *fds, nfds_t nfds, struct timespec *timeout,
    ///           const sigset_t *sigmask, size_t sigsetsize);
    /// ```
    pub(super) fn sys_ppoll(&mut self, call: &Call) -> Result {
        let fds = call.pointer(0);
        let nfds = call.uint(1);
        let timeout = call.pointer(2);
        let sigmask = call.pointer(3);

        self.update_signalfds(call)?;
        let wait = self.wait_state(call);
        wait.mask_at = sigmask;
        wait.left_at = Some((timeout, NANOSECOND));
        self.poll_descriptors(call, fds, nfds, call.read_time(timeout, NANOSECOND)?)
    }

    /// Fills in `revents` of each entry of `fds`, and returns how many entries have an event. If
    /// none has, the call blocks until its timeout.
    ///
    /// ```c
    /// struct pollfd { int fd; short events; short revents; };
    /// ```
    fn poll_descriptors(
        &mut self,
        call: &Call,
        fds: u64,
        nfds: u32,
        timeout_ns: Option<i64>,
    ) -> Result {
        let mut entries = call.read_bytes(fds, nfds as usize * size_of::<pollfd>())?;
        let mut ready = 0;
        for entry in entries.as_chunks_mut().0 {
            let word = u64::from_ne_bytes(*entry);
            let fd = word as c_int;
            let events = (word >> 32) as c_short;
            let revents = self.poll_descriptor(call, fd, events)?;
            entry[offset_of!(pollfd, revents)..].copy_from_slice(&revents.to_ne_bytes());
            if revents != 0 {
                ready += 1;
            }
        }
        call.thread.write_bytes(fds, &entries)?;
        if ready == 0 && !self.has_timed_out(call, timeout_ns) {
            return Ok(Outcome::Blocked(OnSignal::FailsWithEintr));
        }
        self.report_time_left(call)?;
        Ok(Outcome::Done(ready))
    }

    /// The events that `poll` reports for one entry: the `wanted` ones, and always hang-ups and
    /// errors. An entry with a negative descriptor is skipped.
    fn poll_descriptor(&mut self, call: &Call, fd: c_int, wanted: c_short) -> Result<c_short> {
        if fd < 0 {
            return Ok(0);
        }
        match self.watch_events(call, fd) {
            Ok(events) => Ok(events & (wanted | POLLHUP | POLLERR)),
            Err(Failure::Errno(EBADF)) => Ok(POLLNVAL),
            Err(failure) => Err(failure),
        }
    }

    /// The events that a descriptor has now. The calling thread is woken by its next one.
    fn watch_events(&mut self, call: &Call, fd: c_int) -> Result<c_short> {
        let file = self.file(call, fd)?;
        Ok(file.events(Some(&self.thread(call.thread).waker)) as c_short)
    }

    /// Waits until a descriptor in one of three sets is ready: to be read, to be written, or with
    /// urgent data. It overwrites `timeout` with the time left.
    ///
    /// ```c
    /// int select(int nfds, fd_set *readfds, fd_set *writefds, fd_set *exceptfds,
    ///            struct timeval *timeout);
    /// ```
    pub(super) fn sys_select(&mut self, call: &Call) -> Result {
        let nfds = call.int(0);
        let readfds = call.pointer(1);
        let writefds = call.pointer(2);
        let exceptfds = call.pointer(3);
        let timeout = call.pointer(4);

        self.update_signalfds(call)?;
        let bits = bits_per_set(call, nfds)?;
        let timeout_ns = read_select_timeout(call, timeout)?;
        self.wait_state(call).left_at = Some((timeout, MICROSECOND));
        self.select_descriptors(call, bits, [readfds, writefds, exceptfds], timeout_ns)
    }

    /// Works like `select`, with a timeout in ns.
    ///
    /// ```c
    /// int pselect6(int nfds, fd_set *readfds, fd_set *writefds, fd_set *exceptfds,
    ///              struct timespec *timeout, struct { sigset_t *mask; size_t size; } *sigmask);
    /// ```
    pub(super) fn sys_pselect6(&mut self, call: &Call) -> Result {
        let nfds = call.int(0);
        let readfds = call.pointer(1);
        let writefds = call.pointer(2);
        let exceptfds = call.pointer(3);
        let timeout = call.pointer(4);
        let sigmask = call.pointer(5);

        self.update_signalfds(call)?;
        let bits = bits_per_set(call, nfds)?;
        let timeout_ns = call.read_time(timeout, NANOSECOND)?;
        self.wait_state(call).left_at = Some((timeout, NANOSECOND));
        if sigmask != 0 {
            self.wait_state(call).mask_at = call.read_word(sigmask)?;
        }
        self.select_descriptors(call, bits, [readfds, writefds, exceptfds], timeout_ns)
    }

    /// Leaves only the ready descriptors in the `sets`, and returns how many there are. If none is
    /// ready, the call blocks until its timeout. A set is null, or has one bit for each descriptor.
    fn select_descriptors(
        &mut self,
        call: &Call,
        bits: usize,
        sets: [u64; 3],
        timeout_ns: Option<i64>,
    ) -> Result {
        let mut results = Vec::new();
        let mut ready = 0;
        for (set, wanted) in sets.into_iter().zip(SELECT_EVENTS) {
            if set == 0 {
                continue;
            }
            // Linux reads and writes a set in whole words of 64 bits.
            let asked = call.read_bytes(set, bits.div_ceil(64) * 8)?;
            let mut found = vec![0; asked.len()];
            for fd in 0..bits {
                let byte = fd / 8;
                let bit = 1 << (fd % 8);
                if asked[byte] & bit != 0 && self.watch_events(call, fd as c_int)? & wanted != 0 {
                    found[byte] |= bit;
                    ready += 1;
                }
            }
            results.push((set, found));
        }
        if ready == 0 && !self.has_timed_out(call, timeout_ns) {
            return Ok(Outcome::Blocked(OnSignal::FailsWithEintr));
        }
        // The sets change only now, because a further attempt would have to read them again.
        for (set, found) in results {
            call.thread.write_bytes(set, &found)?;
        }
        self.report_time_left(call)?;
        Ok(Outcome::Done(ready))
    }

    /// Returns a descriptor for a new, simulated epoll instance. The kernel checks the argument.
    ///
    /// ```c
    /// int epoll_create(int size);
    /// int epoll_create1(int flags);
    /// ```
    pub(super) fn sys_epoll_create(&mut self, call: &Call) -> Result {
        let watchers = Arc::new(Watchers::default());
        let epoll = Epoll::watched_by(Arc::clone(&watchers).into());
        self.open_simulated(call, Kind::Epoll(epoll, watchers), 0)
    }

    /// Adds `fd` to the descriptors that the instance `epfd` watches, changes its entry, or removes
    /// it. `event` has the events to watch for, and a token that is reported with them.
    ///
    /// ```c
    /// int epoll_ctl(int epfd, int op, int fd, struct epoll_event *event);
    /// struct epoll_event { uint32_t events; uint64_t data; };
    /// ```
    pub(super) fn sys_epoll_ctl(&mut self, call: &Call) -> Result {
        let epfd = call.int(0);
        let op = call.int(1);
        let fd = call.int(2);
        let event = call.pointer(3);

        let instance = self.held_file(call, epfd)?;
        let target = self.file(call, fd)?;
        let Kind::Epoll(epoll, _) = &instance.kind else { return fail(EINVAL) };
        // Linux does not watch what is always ready, such as a regular file.
        if !target.can_block() {
            return fail(EPERM);
        }
        // Instances must not watch each other in a loop. The kernel checks that on the real ones.
        if matches!(target.kind, Kind::Epoll(..)) {
            let result = self.run_in_kernel(call)?;
            if result < 0 {
                return Ok(Outcome::Done(result));
            }
        }
        let mut interest = Event::default();
        if op != EPOLL_CTL_DEL {
            interest.mask = call.read_int(event)? as u32;
            interest.data = call.read_word(event + layouts::epoll_event::DATA as u64)?;
        }
        epoll.control(op, fd, target, interest)?;
        Ok(Outcome::Done(0))
    }

    /// Waits until the instance `epfd` has events, stores up to `maxevents` of them in `events`,
    /// and returns their number. After the timeout it returns 0.
    ///
    /// ```c
    /// int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout_ms);
    /// int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout_ms,
    ///                 const sigset_t *sigmask, size_t sigsetsize);
    /// int epoll_pwait2(int epfd, struct epoll_event *events, int maxevents,
    ///                  const struct timespec *timeout, const sigset_t *sigmask,
    ///                  size_t sigsetsize);
    /// ```
    pub(super) fn sys_epoll_wait(&mut self, call: &Call) -> Result {
        let epfd = call.int(0);
        let events = call.pointer(1);
        let maxevents = call.int(2);
        let timeout_ms = call.int(3);
        let timeout = call.pointer(3);
        let sigmask = if call.number == SYS_epoll_wait { 0 } else { call.pointer(4) };

        self.update_signalfds(call)?;
        let instance = self.held_file(call, epfd)?;
        let Kind::Epoll(epoll, watchers) = &instance.kind else { return fail(EINVAL) };
        if maxevents < 1 {
            return fail(EINVAL);
        }
        let timeout_ns = match call.number {
            SYS_epoll_pwait2 => call.read_time(timeout, NANOSECOND)?,
            _ => timeout_from_ms(timeout_ms),
        };
        // Changes of real descriptors are collected between turns, but the thread may have closed
        // a pipe earlier in this turn.
        self.wake_changed_streams()?;
        let mut bytes = Vec::new();
        let count = epoll.take_events(maxevents as usize, &mut |event| {
            let mut entry = [0; layouts::epoll_event::SIZE];
            entry[..size_of::<u32>()].copy_from_slice(&event.mask.to_ne_bytes());
            entry[layouts::epoll_event::DATA..].copy_from_slice(&event.data.to_ne_bytes());
            bytes.extend(entry);
        });
        if count > 0 {
            call.thread.write_bytes(events, &bytes)?;
            return Ok(Outcome::Done(count as i64));
        }
        if self.has_timed_out(call, timeout_ns) {
            return Ok(Outcome::Done(0));
        }
        watchers.add(Some(&self.thread(call.thread).waker));
        self.wait_state(call).mask_at = sigmask;
        Ok(Outcome::Blocked(OnSignal::FailsWithEintr))
    }
}

/// Converts a timeout in ms to ns. A negative one means that the call waits without limit.
fn timeout_from_ms(ms: c_int) -> Option<i64> {
    (ms >= 0).then(|| i64::from(ms) * MILLISECOND)
}

/// How many bits of each set `select` looks at. `nfds` is the highest descriptor plus one.
fn bits_per_set(call: &Call, nfds: c_int) -> Result<usize> {
    let Ok(bits) = usize::try_from(nfds) else { return fail(EINVAL) };
    if bits <= FD_SETSIZE {
        return Ok(bits);
    }
    // Linux reads no more of the sets than the table of descriptors is long.
    let table_size = procfs::status(call.thread, "FDSize").parse().unwrap_or(bits);
    Ok(bits.min(table_size))
}

/// Reads the timeout of `select` in ns. Unlike other calls, it accepts a `timeval` whose
/// microseconds add up to more than a second.
fn read_select_timeout(call: &Call, timeout: u64) -> Result<Option<i64>> {
    if timeout == 0 {
        return Ok(None);
    }
    let [seconds, micros] = call.thread.read(timeout)?;
    if seconds < 0 || micros < 0 {
        return fail(EINVAL);
    }
    Ok(Some(seconds.saturating_mul(SECOND).saturating_add(micros.saturating_mul(MICROSECOND))))
}
