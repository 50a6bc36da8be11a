//! The sockets, pipes, eventfds, timerfds and epoll instances of simulated hosts.
//!
//! The descriptors of all hosts are in one table, because a library may keep one in a `static`:
//! tokio shares a socket pair among its runtimes. Any other socket belongs to the process that
//! opened it. Every object is nonblocking; this module adds the waiting.

mod address;
mod alarm;
mod control;
mod epoll;
mod ip;
mod options;
mod pipe;
mod table;
mod timer;
mod unix;

use crate::process::{Idle, Process};
use crate::unavailable;
use aftermath_interpose::Refusal;
use aftermath_interpose::sockets::{
    Address, Alarm, Control, DESCRIPTORS, Event, Fd, Inheritable, Received, Setting, Sockets,
    Status, errno,
};
pub use epoll::{Epoll, Watched};
pub use ip::IpSocket;
pub(crate) use ip::Owner;
use pipe::{Counter, End};
use std::io::{Error, ErrorKind, IoSlice, IoSliceMut, Result};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use table::{Object, Open};
use timer::Timer;
use unix::UnixSocket;

const READABLE: u32 = libc::EPOLLIN as u32;
const WRITABLE: u32 = libc::EPOLLOUT as u32;
const READ_CLOSED: u32 = libc::EPOLLRDHUP as u32;
const CLOSED: u32 = libc::EPOLLHUP as u32;
const FAILED: u32 = libc::EPOLLERR as u32;

/// `net.core.somaxconn`.
const BACKLOG_MAX: u32 = 4096;

const SEQPACKET: Refusal =
    Refusal { what: "a `SOCK_SEQPACKET` socket", hint: "Use a stream or datagram socket" };

/// The bits of a socket's type that are not flags.
const TYPE_MASK: i32 = 0xf;

pub(super) fn install() {
    aftermath_interpose::sockets::install(&Simulated);
}

struct Simulated;

impl Sockets for Simulated {
    fn host_name(&self) -> Option<String> {
        Process::here().map(|process| process.name().to_string())
    }

    fn resolve(&self, name: &str) -> Vec<IpAddr> {
        let Some(process) = Process::here() else { return Vec::new() };
        let names = &process.kernel().stack().names;
        // URL parsers write host names in lower case.
        let found = names.resolve(name).or_else(|| names.resolve_loosely(name)).map(IpAddr::V4);
        if found.is_none() {
            unavailable::note_unknown_name(name);
        }
        let ipv6 = found.filter(IpAddr::is_loopback).map(|_| Ipv6Addr::LOCALHOST.into());
        found.into_iter().chain(ipv6).collect()
    }

    fn has_threads(&self) -> bool {
        Process::here().is_some_and(|process| process.has_threads())
    }

    fn inheritable(&self) -> Vec<Inheritable> {
        table::inheritable()
    }

    fn socket(&self, domain: i32, kind: i32, protocol: i32) -> Result<Fd> {
        let object = match (domain, kind & TYPE_MASK, protocol) {
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP)
            | (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => {
                Object::Ip(IpSocket::new(Owner::Process(here()?), domain, kind & TYPE_MASK))
            }
            (libc::AF_UNIX, libc::SOCK_STREAM | libc::SOCK_DGRAM, _) => {
                Object::Unix(UnixSocket::new(here()?, kind & TYPE_MASK))
            }
            (libc::AF_UNIX, libc::SOCK_SEQPACKET, _) => Object::Unsupported(Arc::new(SEQPACKET)),
            (domain, kind, protocol) => {
                let what = match (domain, kind) {
                    (libc::AF_NETLINK, _) => "a netlink socket, as `getifaddrs` does,".into(),
                    (libc::AF_PACKET, _) | (_, libc::SOCK_RAW) => "a raw socket".into(),
                    (libc::AF_VSOCK, _) => "an `AF_VSOCK` socket".into(),
                    _ if protocol == libc::IPPROTO_SCTP => "an SCTP socket".into(),
                    _ if protocol == libc::IPPROTO_MPTCP => "an MPTCP socket".into(),
                    _ if protocol == libc::IPPROTO_ICMP => "an ICMP socket".into(),
                    _ => format!("a socket of family {domain}, type {kind}, protocol {protocol}"),
                };
                return unsupported(&what, "Only TCP, UDP and Unix sockets are simulated");
            }
        };
        Ok(table::open(object, kind))
    }

    fn socket_pair(&self, domain: i32, kind: i32) -> Result<[Fd; 2]> {
        match (domain, kind & TYPE_MASK) {
            (libc::AF_UNIX, libc::SOCK_STREAM | libc::SOCK_DGRAM) => {
                let pair = UnixSocket::pair(&here()?, kind & TYPE_MASK);
                Ok(pair.map(|socket| table::open(Object::Unix(socket), kind)))
            }
            // std opens one before it forks.
            (libc::AF_UNIX, libc::SOCK_SEQPACKET) => {
                let pair = Arc::new(SEQPACKET);
                Ok([pair.clone(), pair].map(|end| table::open(Object::Unsupported(end), kind)))
            }
            (libc::AF_UNIX, _) => unsupported("a pair of raw sockets", SEQPACKET.hint),
            _ => error(libc::EOPNOTSUPP),
        }
    }

    fn pipe(&self, flags: i32) -> Result<[Fd; 2]> {
        Ok(End::pipe().map(|end| table::open(Object::End(end), flags)))
    }

    fn event_fd(&self, value: u32, flags: i32) -> Result<Fd> {
        let counter = Counter::new(value.into(), flags & libc::EFD_SEMAPHORE != 0);
        Ok(table::open(Object::Counter(counter), flags))
    }

    fn epoll_create(&self) -> Result<Fd> {
        Ok(table::open(Object::Epoll(Epoll::default()), 0))
    }

    fn unsupported(&self, refusal: Refusal) -> Fd {
        table::open(Object::Unsupported(Arc::new(refusal)), 0)
    }

    fn timer_create(&self, clock: i32, flags: i32) -> Result<Fd> {
        if flags & !(libc::TFD_NONBLOCK | libc::TFD_CLOEXEC) != 0 {
            return error(libc::EINVAL);
        }
        Ok(table::open(Object::Timer(Timer::new(here()?, clock)?), flags))
    }

    fn timer_set(&self, fd: Fd, flags: i32, new: Setting, uptime: Duration) -> Result<Setting> {
        table::get(fd)?.timer().ok_or(ErrorKind::InvalidInput)?.set(flags, new, uptime)
    }

    fn timer_get(&self, fd: Fd) -> Result<Setting> {
        Ok(table::get(fd)?.timer().ok_or(ErrorKind::InvalidInput)?.get())
    }

    fn set_alarm(&self, alarm: Alarm, time: Duration) -> Result<Duration> {
        Ok(alarm::set(&here()?, alarm, time))
    }

    fn duplicate(&self, fd: Fd) -> Result<Fd> {
        table::get(fd).map(table::insert)
    }

    fn close(&self, fd: Fd) -> Result<()> {
        table::remove(fd).map(drop)
    }

    fn status(&self, fd: Fd) -> Result<Status> {
        Ok(table::get(fd)?.status())
    }

    fn set_nonblocking(&self, fd: Fd, on: bool) -> Result<()> {
        table::get(fd).map(|open| open.set_nonblocking(on))
    }

    fn bind(&self, fd: Fd, address: Address) -> Result<()> {
        let open = table::get(fd)?;
        if let Some(socket) = open.unix()? {
            return socket.bind(&address);
        }
        open.ip()?.bind(address)
    }

    fn listen(&self, fd: Fd, backlog: i32) -> Result<()> {
        let open = table::get(fd)?;
        open.unix()?.map_or_else(|| open.ip()?.listen(backlog), |socket| socket.listen(backlog))
    }

    fn accept(&self, fd: Fd, flags: i32) -> Result<(Fd, Address)> {
        let open = table::get(fd)?;
        if let Some(listener) = open.unix()? {
            let socket = retry(&open, READABLE, 0, || listener.accept(open.blocks(0)))?;
            let peer = socket.peer_address()?;
            return Ok((table::open(Object::Unix(socket), flags), peer));
        }
        let (socket, peer) = retry(&open, READABLE, 0, || open.ip()?.accept())?;
        Ok((table::open(Object::Ip(socket), flags), peer))
    }

    fn connect(&self, fd: Fd, address: Address) -> Result<()> {
        let open = table::get(fd)?;
        if let Some(socket) = open.unix()? {
            let wait = || wait_for(&open, libc::SO_SNDTIMEO, 0, || socket.has_room(None));
            return retry_after(wait, || socket.connect(&address));
        }
        let connected = open.ip()?.connect(address);
        let has_begun = connected.as_ref().is_err_and(|error| errno(error) == libc::EINPROGRESS);
        if has_begun && wait(&open, WRITABLE, 0) {
            return open.ip()?.take_error();
        }
        connected
    }

    fn shutdown(&self, fd: Fd, how: i32) -> Result<()> {
        let (reads, writes) = match how {
            libc::SHUT_RD => (true, false),
            libc::SHUT_WR => (false, true),
            libc::SHUT_RDWR => (true, true),
            _ => return error(libc::EINVAL),
        };
        let open = table::get(fd)?;
        if let Some(socket) = open.unix()? {
            socket.shut_down(reads, writes);
            return Ok(());
        }
        open.ip()?.shut_down(reads, writes)
    }

    fn local_address(&self, fd: Fd) -> Result<Address> {
        let open = table::get(fd)?;
        open.unix()?.map_or_else(|| open.ip()?.local_address(), |socket| Ok(socket.local_address()))
    }

    fn peer_address(&self, fd: Fd) -> Result<Address> {
        let open = table::get(fd)?;
        open.unix()?.map_or_else(|| open.ip()?.peer_address(), UnixSocket::peer_address)
    }

    fn option(&self, fd: Fd, level: i32, name: i32) -> Result<Vec<u8>> {
        let open = table::get(fd)?;
        if let Some(socket) = open.unix()? {
            return socket.option(level, name);
        }
        open.ip()?.option(level, name)
    }

    fn set_option(&self, fd: Fd, level: i32, name: i32, value: &[u8]) -> Result<()> {
        let open = table::get(fd)?;
        if let Object::Ip(socket) = &open.object {
            return socket.set_option(level, name, value);
        }
        open.options()?.set(level, name, value)
    }

    fn send(
        &self,
        fd: Fd,
        mut parts: &mut [IoSlice],
        to: Option<Address>,
        flags: i32,
    ) -> Result<usize> {
        check_flags(flags)?;
        let open = table::get(fd)?;
        let mut total = 0;
        loop {
            match retry(&open, WRITABLE, flags, || open.send(parts, to.as_ref())) {
                Ok(count) => {
                    total += count;
                    IoSlice::advance_slices(&mut parts, count);
                }
                Err(error) if total == 0 => return Err(error),
                Err(_) => return Ok(total),
            }
            if parts.is_empty() || !open.blocks(flags) || matches!(open.object, Object::Counter(_))
            {
                return Ok(total);
            }
        }
    }

    fn send_with_controls(
        &self,
        fd: Fd,
        parts: &[IoSlice],
        to: Option<Address>,
        controls: &[Control],
    ) -> Result<usize> {
        let open = table::get(fd)?;
        if !matches!(&open.object, Object::Ip(socket) if !socket.is_tcp()) {
            return control::refuse(&controls[0]);
        }
        open.ip()?.send_with_controls(parts, to.as_ref(), controls)
    }

    fn receive(&self, fd: Fd, mut parts: &mut [IoSliceMut], flags: i32) -> Result<Received> {
        check_flags(flags)?;
        let open = table::get(fd)?;
        let peek = flags & libc::MSG_PEEK != 0;
        let mut received = retry(&open, READABLE, flags, || open.receive(parts, flags))?;
        let fills = flags & libc::MSG_WAITALL != 0 && !peek && received.from.is_none();
        let mut count = received.count;
        while fills && count > 0 {
            IoSliceMut::advance_slices(&mut parts, count);
            if parts.is_empty() {
                break;
            }
            let more = retry(&open, READABLE, flags, || open.receive(parts, flags));
            count = more.map_or(0, |more| more.count);
            received.count += count;
        }
        Ok(received)
    }

    fn epoll_control(&self, epoll: Fd, operation: i32, fd: Fd, event: Event) -> Result<()> {
        let epoll = table::get(epoll)?;
        let target = watched(fd)?;
        epoll.epoll()?.control(operation, fd, target, event)
    }

    fn epoll_wait(
        &self,
        epoll: Fd,
        most: usize,
        timeout: Option<Duration>,
        report: &mut dyn FnMut(Event),
    ) -> Result<usize> {
        let open = table::get(epoll)?;
        let epoll = open.epoll()?;
        let left = epoll.time_left();
        let mut count = epoll.take_events(most, report);
        if count == 0
            && timeout != Some(Duration::ZERO)
            && let Some(process) = Process::here()
        {
            if process.answer_probe(|| idle(&process, &open, timeout, left)) {
                return Ok(0);
            }
            let deadline = deadline(&process, timeout);
            while count == 0
                && timer::wait_until(
                    &process,
                    deadline,
                    || epoll.time_left(),
                    || epoll.may_have_events(),
                )
            {
                count = epoll.take_events(most, report);
            }
        }
        Ok(count)
    }

    fn poll(&self, fds: &[(Fd, u32)], timeout: Option<Duration>) -> Result<Vec<u32>> {
        let targets: Vec<_> = fds.iter().map(|(fd, _)| (*fd >= 0).then(|| watched(*fd))).collect();
        let events = || {
            targets.iter().zip(fds).map(|(target, (_, mask))| match target {
                Some(Ok(open)) => open.events(None) & (mask | CLOSED | FAILED),
                Some(Err(_)) => libc::POLLNVAL as u32,
                None => 0,
            })
        };
        let is_ready = || events().any(|events| events != 0);
        if timeout != Some(Duration::ZERO)
            && !is_ready()
            && let Some(process) = Process::here()
        {
            let timers = || targets.iter().flatten().flatten().filter_map(|open| open.timer());
            let time_left = || timers().filter_map(Timer::time_left).min();
            timer::wait_until(&process, deadline(&process, timeout), time_left, is_ready);
        }
        Ok(events().collect())
    }
}

/// The object that epoll or `poll` is asked to watch.
fn watched(fd: Fd) -> Result<Arc<Open>> {
    let hint = "Only sockets, pipes, eventfds and timerfds that a host has created can be watched";
    if !DESCRIPTORS.contains(&fd) {
        return unsupported("epoll or `poll` on a file or a real descriptor", hint);
    }
    let open = table::get(fd)?;
    match &open.object {
        Object::Epoll(_) => unsupported("epoll or `poll` on an epoll instance", hint),
        Object::Unsupported(refusal) => table::refuse(refusal),
        Object::Timer(timer) => check_owner(&timer.owner, "timerfd").map(|()| open),
        _ => Ok(open),
    }
}

/// What a runtime waits for that parks on this epoll instance, whose next timer has `left`.
fn idle(
    process: &Process,
    open: &Arc<Open>,
    timeout: Option<Duration>,
    left: Option<Duration>,
) -> Idle {
    let known = timer::expiry(process, left);
    let process = process.clone();
    let open = Arc::clone(open);
    let has_changed = move |epoll: &Epoll| {
        timer::expiry(&process, epoll.time_left()) != known || epoll.may_have_events()
    };
    let has_events = Box::new(move || open.epoll().is_ok_and(&has_changed));
    Idle { timeout: timeout.into_iter().chain(left).min(), has_events }
}

/// Repeats a call that would block whenever the event occurs, unless the caller does not wait.
fn retry<T>(open: &Open, event: u32, flags: i32, call: impl FnMut() -> Result<T>) -> Result<T> {
    retry_after(|| wait(open, event, flags), call)
}

fn retry_after<T>(wait: impl Fn() -> bool, mut call: impl FnMut() -> Result<T>) -> Result<T> {
    loop {
        match call() {
            Err(error) if error.kind() == ErrorKind::WouldBlock && wait() => {}
            result => return result,
        }
    }
}

/// Waits for the event if the descriptor is blocking. Returns whether it has occurred.
fn wait(open: &Open, event: u32, flags: i32) -> bool {
    if let Some(timer) = open.timer() {
        return open.blocks(flags) && timer.wait();
    }
    let option = if event == READABLE { libc::SO_RCVTIMEO } else { libc::SO_SNDTIMEO };
    wait_for(open, option, flags, || open.events(None) & (event | CLOSED | FAILED) != 0)
}

/// Waits if the descriptor is blocking, for as long as this socket option allows.
fn wait_for(open: &Open, option: i32, flags: i32, is_ready: impl Fn() -> bool + Sync) -> bool {
    let Some(process) = open.blocks(flags).then(Process::here).flatten() else { return false };
    let timeout = open.options().ok().and_then(|options| options.timeout(option));
    process.wait_until(deadline(&process, timeout), is_ready)
}

fn deadline(process: &Process, timeout: Option<Duration>) -> Option<Duration> {
    process.now().checked_add(timeout?)
}

fn check_flags(flags: i32) -> Result<()> {
    if flags & libc::MSG_OOB != 0 {
        return unsupported("urgent data (`MSG_OOB`)", "Send it in the stream");
    }
    if flags & libc::MSG_FASTOPEN != 0 {
        return unsupported("TCP Fast Open (`MSG_FASTOPEN`)", "Connect first");
    }
    if flags & libc::MSG_ERRQUEUE != 0 { error(libc::EAGAIN) } else { Ok(()) }
}

fn here() -> Result<Process> {
    Ok(Process::here().ok_or(ErrorKind::PermissionDenied)?)
}

/// Fails the run if a live process uses an object of another.
fn check_owner(owner: &Process, object: &str) -> Result<()> {
    if Process::here().is_none_or(|caller| caller.id() == owner.id() || caller.is_dead()) {
        return Ok(());
    }
    unsupported(
        &format!("a {object} that another process of host `{}` opened", owner.name()),
        "A `static` or a captured value is shared between hosts and survives crashes. Open it in \
         `main`, or call `System::fresh_globals`",
    )
}

fn error<T>(number: i32) -> Result<T> {
    Err(Error::from_raw_os_error(number))
}

/// Fails the run, and the call. Outside a service, the error says what was used.
fn unsupported<T>(what: &str, hint: &str) -> Result<T> {
    let process = Process::here().ok_or_else(|| Error::new(ErrorKind::Unsupported, what))?;
    process.refuse(what, hint);
    error(libc::EOPNOTSUPP)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no panic while it was locked")
}

/// `mask` if the condition holds.
fn when(condition: bool, mask: u32) -> u32 {
    if condition { mask } else { 0 }
}

/// Copies as many of the bytes as fit, and returns their number.
fn scatter(bytes: &[u8], parts: &mut [IoSliceMut]) -> usize {
    parts.iter_mut().fold(0, |done, part| {
        let count = part.len().min(bytes.len() - done);
        part[..count].copy_from_slice(&bytes[done..done + count]);
        done + count
    })
}
