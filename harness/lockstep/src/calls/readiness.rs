//! `poll`, `select` and epoll, over simulated and real descriptors alike.

use crate::call::{
    Call, Failure, MICROSECOND, MILLISECOND, OnSignal, Outcome, Result, SECOND, fail,
};
use crate::file::Kind;
use crate::procfs;
use crate::watchers::Watchers;
use crate::world::World;
use aftermath_interpose::sockets::Event;
use aftermath_service::network::{Epoll, Watched};
use libc::*;
use std::sync::Arc;

/// The events that count for each set of `select`.
const SELECTED: [c_short; 3] = [POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI];

fn millis(timeout: c_int) -> Option<i64> {
    (timeout >= 0).then(|| i64::from(timeout) * MILLISECOND)
}

impl World {
    fn events(&mut self, call: &Call, fd: c_int) -> Result<c_short> {
        Ok(self.file(call, fd)?.events(Some(&self.thread(call.thread).waker)) as c_short)
    }

    pub(super) fn poll(&mut self, call: &Call) -> Result {
        self.update_signalfds(call)?;
        let [at, count, time_at, mask_at, ..] = call.args;
        let timeout = if call.number == SYS_poll {
            millis(call.int(2))
        } else {
            let wait = self.wait_state(call);
            wait.mask_at = mask_at;
            wait.left_at = Some((time_at, 1));
            call.read_time(time_at, 1)?
        };
        let mut entries = call.read_bytes(at, count as u32 as usize * size_of::<pollfd>())?;
        let mut ready = 0;
        for entry in entries.as_chunks_mut().0 {
            let word = u64::from_ne_bytes(*entry);
            let events = match (word as c_int >= 0).then(|| self.events(call, word as c_int)) {
                None => 0,
                Some(Err(Failure::Errno(EBADF))) => POLLNVAL,
                Some(events) => events? & ((word >> 32) as c_short | POLLHUP | POLLERR),
            };
            entry[6..].copy_from_slice(&events.to_ne_bytes());
            ready += i64::from(events != 0);
        }
        call.thread.write_bytes(at, &entries)?;
        if ready == 0 && !self.has_timed_out(call, timeout) {
            return Ok(Outcome::Blocked(OnSignal::FailsWithEintr));
        }
        self.report_time_left(call).map(|()| Outcome::Done(ready))
    }

    pub(super) fn select(&mut self, call: &Call) -> Result {
        self.update_signalfds(call)?;
        let [_, sets @ .., time_at, mask_at] = call.args;
        let mut count = usize::try_from(call.int(0)).or(fail(EINVAL))?;
        if count > FD_SETSIZE {
            // Linux reads no more of the sets than the table of descriptors is long.
            count = count.min(procfs::status(call.thread, "FDSize").parse().unwrap_or(count));
        }
        let unit = if call.number == SYS_select { MICROSECOND } else { 1 };
        let timeout =
            match (call.number == SYS_select && time_at != 0).then(|| call.thread.read(time_at)) {
                // Only this call takes more than a second of microseconds.
                Some(Ok([seconds @ (0..), micros @ (0..)])) => {
                    Some(seconds.saturating_mul(SECOND).saturating_add(micros.saturating_mul(unit)))
                }
                _ => call.read_time(time_at, unit)?,
            };
        self.wait_state(call).left_at = Some((time_at, unit));
        if call.number == SYS_pselect6 && mask_at != 0 {
            self.wait_state(call).mask_at = call.thread.read::<1>(mask_at)?[0] as u64;
        }
        let mut results = Vec::new();
        let mut ready = 0;
        for (at, wanted) in sets.into_iter().zip(SELECTED).filter(|(at, _)| *at != 0) {
            let asked = call.read_bytes(at, count.div_ceil(64) * 8)?;
            let mut found = vec![0; asked.len()];
            for fd in (0..count).filter(|fd| asked[fd / 8] & 1 << (fd % 8) != 0) {
                if self.events(call, fd as c_int)? & wanted != 0 {
                    found[fd / 8] |= 1 << (fd % 8);
                    ready += 1;
                }
            }
            results.push((at, found));
        }
        if ready == 0 && !self.has_timed_out(call, timeout) {
            return Ok(Outcome::Blocked(OnSignal::FailsWithEintr));
        }
        results.iter().try_for_each(|(at, found)| call.thread.write_bytes(*at, found))?;
        self.report_time_left(call).map(|()| Outcome::Done(ready))
    }

    pub(super) fn open_epoll(&mut self, call: &Call) -> Result {
        let watchers = Arc::new(Watchers::default());
        self.open_simulated(
            call,
            Kind::Epoll(Epoll::watched_by(Arc::clone(&watchers).into()), watchers),
            0,
        )
    }

    pub(super) fn control_epoll(&mut self, call: &Call) -> Result {
        let file = self.held_file(call, call.int(0))?;
        let target = self.file(call, call.int(2))?;
        let Kind::Epoll(epoll, _) = &file.kind else { return fail(EINVAL) };
        if !target.can_block() {
            return fail(EPERM);
        }
        // The kernel finds the loops.
        if matches!(target.kind, Kind::Epoll(..))
            && let error @ ..0 = self.run_in_kernel(call)?
        {
            return Ok(Outcome::Done(error));
        }
        let mut event = Event::default();
        if call.int(1) != EPOLL_CTL_DEL {
            event.mask = call.read_int(call.args[3])? as u32;
            event.data = call.thread.read::<1>(call.args[3] + 4)?[0] as u64;
        }
        epoll.control(call.int(1), call.int(2), target, event)?;
        Ok(Outcome::Done(0))
    }

    pub(super) fn await_epoll(&mut self, call: &Call) -> Result {
        self.update_signalfds(call)?;
        let file = self.held_file(call, call.int(0))?;
        let (Kind::Epoll(epoll, watchers), most @ 1..) = (&file.kind, call.int(2)) else {
            return fail(EINVAL);
        };
        let is_precise = call.number == SYS_epoll_pwait2;
        let timeout =
            if is_precise { call.read_time(call.args[3], 1)? } else { millis(call.int(3)) };
        // Closing a pipe does not end a turn.
        self.streams.wake_changed()?;
        let mut bytes = Vec::new();
        let count = epoll.take_events(most as usize, &mut |Event { mask, data }| {
            bytes.extend(mask.to_ne_bytes().into_iter().chain(data.to_ne_bytes()));
        });
        if count > 0 {
            call.thread.write_bytes(call.args[1], &bytes)?;
        } else if !self.has_timed_out(call, timeout) {
            watchers.add(Some(&self.thread(call.thread).waker));
            self.wait_state(call).mask_at =
                if call.number == SYS_epoll_wait { 0 } else { call.args[4] };
            return Ok(Outcome::Blocked(OnSignal::FailsWithEintr));
        }
        Ok(Outcome::Done(count as i64))
    }
}
