//! The calls that wait for descriptors: epoll and `poll`. Their signal masks are ignored.

use super::memory::items;
use super::{error, is_simulated};
use crate::sockets::{Event, Fd, Sockets};
use libc::{c_int, c_long, epoll_event, pollfd, timespec};
use std::io::Result;
use std::time::Duration;

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn epoll(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    let [epoll, b, c, d, ..] = args;
    let timeout = match number {
        libc::SYS_epoll_pwait => milliseconds(d),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_epoll_wait => milliseconds(d),
        // SAFETY: the caller gives a timeout or null.
        libc::SYS_epoll_pwait2 => unsafe { duration(d) },
        libc::SYS_epoll_ctl => {
            // SAFETY: the caller gives an event or null.
            let event = unsafe { (d as *const epoll_event).as_ref() };
            let event = event.map(|event| Event { mask: event.events, data: event.u64 });
            let event = event.unwrap_or_default();
            return Some(
                sockets.epoll_control(epoll as Fd, b as c_int, c as Fd, event).map(|()| 0),
            );
        }
        _ => return None,
    };
    let Ok(most @ 1..) = usize::try_from(c as c_int) else { return Some(error(libc::EINVAL)) };
    let mut places = (0..most).map(|nth| (b as *mut epoll_event).wrapping_add(nth));
    Some(sockets.epoll_wait(epoll as Fd, most, timeout, &mut |event| {
        let place = places.next().expect("no more events than were asked for");
        // SAFETY: the caller gives room for `most` events.
        unsafe { place.write(epoll_event { events: event.mask, u64: event.data }) };
    }))
}

/// Leaves the call to the kernel if all its descriptors are real. Without any, it is a sleep.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn poll(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    let timeout = match number {
        #[cfg(target_arch = "x86_64")]
        libc::SYS_poll => milliseconds(args[2]),
        // SAFETY: the caller gives a timeout or null.
        libc::SYS_ppoll => unsafe { duration(args[2]) },
        _ => return None,
    };
    // SAFETY: the caller gives this many entries.
    let entries: &mut [pollfd] = unsafe { items(args[0], args[1] as u32 as usize) };
    let is_sleep = entries.iter().all(|entry| entry.fd < 0) && sockets.host_name().is_some();
    if !is_sleep && !entries.iter().any(|entry| is_simulated(entry.fd)) {
        return None;
    }
    let asked = entries.iter().map(|entry| (entry.fd, u32::from(entry.events as u16)));
    Some(sockets.poll(&asked.collect::<Vec<_>>(), timeout).map(|events| {
        entries.iter_mut().zip(&events).for_each(|(entry, events)| entry.revents = *events as i16);
        events.iter().filter(|events| **events != 0).count()
    }))
}

/// A negative number stands for no timeout.
fn milliseconds(argument: usize) -> Option<Duration> {
    u64::try_from(argument as c_int).ok().map(Duration::from_millis)
}

/// # Safety
/// `at` must be null or point to a `timespec`.
unsafe fn duration(at: usize) -> Option<Duration> {
    // SAFETY: the caller's promise.
    let time = unsafe { (at as *const timespec).as_ref() }?;
    Some(Duration::new(time.tv_sec.max(0) as u64, time.tv_nsec.clamp(0, 999_999_999) as u32))
}
