//! Decodes the system calls on sockets, pipes, eventfds, timers and epoll instances for [`Sockets`].

mod control;
mod descriptor;
mod memory;
mod names;
mod placeholder;
mod readiness;
mod timers;
mod transfer;

use super::gate::{call, fail, thin, to_libc};
use crate::sockets::{DESCRIPTORS, Fd, INSTALLED, Sockets, errno};
use libc::{c_int, c_long, c_void};
use memory::{bytes, read_address, write_address, write_sized};
use std::ffi::CStr;
use std::io::{Error, Result};

const SIGNALFD: crate::Refusal = crate::Refusal {
    what: "a `signalfd`",
    hint: "Signals reach only handlers. Use `tokio::signal` or `sigaction`",
};

/// The libc functions to replace.
pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    macro_rules! thin {
        ($number:ident, $count:literal) => {
            thin::<{ libc::$number }, $count> as *const c_void
        };
    }
    vec![
        (c"socket", on_any_thread::<{ libc::SYS_socket }> as *const c_void),
        (c"write", on_any_thread::<{ libc::SYS_write }> as *const c_void),
        (c"close", on_any_thread::<{ libc::SYS_close }> as *const c_void),
        (c"fcntl", on_any_thread::<{ libc::SYS_fcntl }> as *const c_void),
        (c"writev", thin!(SYS_writev, 3)),
        (c"socketpair", thin!(SYS_socketpair, 4)),
        (c"bind", thin!(SYS_bind, 3)),
        (c"listen", thin!(SYS_listen, 2)),
        (c"accept4", thin!(SYS_accept4, 4)),
        (c"connect", thin!(SYS_connect, 3)),
        (c"shutdown", thin!(SYS_shutdown, 2)),
        (c"getsockname", thin!(SYS_getsockname, 3)),
        (c"getpeername", thin!(SYS_getpeername, 3)),
        (c"getsockopt", thin!(SYS_getsockopt, 5)),
        (c"setsockopt", thin!(SYS_setsockopt, 5)),
        (c"send", thin!(SYS_sendto, 4)),
        (c"sendto", thin!(SYS_sendto, 6)),
        (c"sendmsg", thin!(SYS_sendmsg, 3)),
        (c"recv", thin!(SYS_recvfrom, 4)),
        (c"recvfrom", thin!(SYS_recvfrom, 6)),
        (c"recvmsg", thin!(SYS_recvmsg, 3)),
        (c"eventfd", thin!(SYS_eventfd2, 2)),
        (c"epoll_create1", thin!(SYS_epoll_create1, 1)),
        (c"epoll_ctl", thin!(SYS_epoll_ctl, 4)),
        (c"epoll_wait", thin!(SYS_epoll_pwait, 4)),
        (c"getaddrinfo", names::getaddrinfo as *const c_void),
    ]
}

/// A wrapper that also acts on threads outside the run. Such a thread must not open a real socket,
/// and may wake or drop a host's runtime, which writes to its eventfd or closes it.
unsafe extern "C" fn on_any_thread<const NUMBER: c_long>(a: usize, b: usize, c: usize) -> isize {
    let args = [a, b, c, 0, 0, 0];
    let is_ours = NUMBER == libc::SYS_socket || is_simulated(a as Fd);
    // SAFETY: the caller keeps the promises of the libc function, which are those of the call.
    to_libc(unsafe {
        is_ours.then(|| syscall(NUMBER, args)).flatten().unwrap_or_else(|| call(NUMBER, args))
    })
}

/// Simulates a system call, if it creates or uses one of these descriptors.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    let installed = INSTALLED.get().copied();
    if number == libc::SYS_socket && installed.and_then(Sockets::host_name).is_none() {
        return Some(placeholder::open());
    }
    // SAFETY: the arguments are valid for this system call.
    if let Some(result) = unsafe { placeholder::syscall(number, args) } {
        return Some(result);
    }
    let sockets = installed?;
    // SAFETY: the caller's promise.
    let result = unsafe {
        if let Some(result) = super::children::pipes::syscall(sockets, number, args) {
            Some(result)
        } else if is_simulated(args[0] as Fd) {
            readiness::epoll(sockets, number, args)
                .or_else(|| transfer::call(sockets, number, args))
                .or_else(|| socket_call(sockets, number, args))
                .or_else(|| descriptor::call(sockets, number, args))
                .or_else(|| timers::call(sockets, number, args))
        } else {
            None
        }
        .or_else(|| create(sockets, number, args))
        .or_else(|| readiness::poll(sockets, number, args))
        .or_else(|| names::uname(sockets, number, args))
        .or_else(|| transfer::copy(number, args))
        .or_else(|| timers::alarm(sockets, number, args))
    };
    Some(result?.map_or_else(|error| fail(errno(&error)), |value| value as isize))
}

fn is_simulated(fd: Fd) -> bool {
    DESCRIPTORS.contains(&fd)
}

fn error<T>(number: c_int) -> Result<T> {
    Err(Error::from_raw_os_error(number))
}

/// The calls that create descriptors. Outside a host they are the kernel's.
///
/// # Safety
/// The arguments must be valid for this system call.
unsafe fn create(sockets: &dyn Sockets, number: c_long, args: [usize; 6]) -> Option<Result<usize>> {
    let [a, b, c, ..] = args.map(|argument| argument as c_int);
    let host = || sockets.host_name().map(|_| sockets);
    let store = |pair: Result<[Fd; 2]>, place: usize| {
        // SAFETY: the caller gives a place for two descriptors.
        pair.map(|pair| unsafe { (place as *mut [Fd; 2]).write(pair) }).map(|()| 0)
    };
    let fd = match number {
        libc::SYS_socket => sockets.socket(a, b, c),
        libc::SYS_socketpair => store(host()?.socket_pair(a, b), args[3]),
        libc::SYS_pipe2 => store(host()?.pipe(b), args[0]),
        libc::SYS_eventfd2 => host()?.event_fd(a as u32, b),
        libc::SYS_timerfd_create => host()?.timer_create(a, b),
        libc::SYS_signalfd4 if crate::globals::current().is_isolated => {
            Ok(if a < 0 { host()?.unsupported(SIGNALFD) } else { a })
        }
        libc::SYS_epoll_create1 => host()?.epoll_create(),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_pipe => store(host()?.pipe(0), args[0]),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_eventfd => host()?.event_fd(a as u32, 0),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_epoll_create => host()?.epoll_create(),
        _ => return None,
    };
    Some(fd.map(|fd| fd as usize))
}

/// The calls on a socket that move no bytes.
///
/// # Safety
/// The arguments must be valid for this system call.
unsafe fn socket_call(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    let [fd, b, c, d, e, _] = args;
    let fd = fd as Fd;
    let level = b as c_int;
    let name = c as c_int;
    // SAFETY: each pointer has the type and length that its system call prescribes.
    let done = unsafe {
        match number {
            libc::SYS_accept | libc::SYS_accept4 => {
                let flags = if number == libc::SYS_accept4 { d as c_int } else { 0 };
                return Some(sockets.accept(fd, flags).map(|(accepted, peer)| {
                    write_address(&peer, b, c);
                    accepted as usize
                }));
            }
            libc::SYS_bind => read_address(b, c).and_then(|address| sockets.bind(fd, address)),
            libc::SYS_connect => read_address(b, c).and_then(|peer| sockets.connect(fd, peer)),
            libc::SYS_listen => sockets.listen(fd, b as c_int),
            libc::SYS_shutdown => sockets.shutdown(fd, b as c_int),
            libc::SYS_getsockname => {
                sockets.local_address(fd).map(|address| write_address(&address, b, c))
            }
            libc::SYS_getpeername => sockets.peer_address(fd).map(|to| write_address(&to, b, c)),
            libc::SYS_setsockopt => {
                sockets.set_option(fd, level, name, bytes(d, e as u32 as usize))
            }
            libc::SYS_getsockopt => sockets.option(fd, level, name).map(|value| {
                let room = *(e as *const libc::socklen_t) as usize;
                write_sized(&value[..value.len().min(room)], d, e);
            }),
            _ => return None,
        }
    };
    Some(done.map(|()| 0))
}
