//! Draws the calls at which the fault `preemption` stalls the threads of a host.
//!
//! Races hide in code that runs seldom, such as a timer that fires ten times a second among
//! thousands of requests. With the same chance at every call, the requests would get nearly all
//! stalls, and the server would crawl. So calls are grouped into *sites*, and a site rests after each
//! draw. A site that comes more seldom than its rest gets a draw every time, and a common site gets
//! no more draws than that.
//!
//! A site must not contain anything that differs for each request, such as the id of a thread or an
//! address, because a new site has not rested yet.

use crate::call::Call;
use crate::file::Kind;
use crate::procfs;
use crate::socket::Socket;
use crate::thread::Process;
use aftermath_core::seed::Draw;
use aftermath_interpose::sockets::Address;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;
use std::collections::BTreeMap;
use std::rc::Rc;

const MILLION: u64 = 1_000_000;

/// On average, a site rests for at least this many times the longest stall.
const REST_FACTOR_MIN: u64 = 8;

/// The network gives the ports from this one on to sockets that ask for none.
const FIRST_EPHEMERAL_PORT: u16 = 49_152;

/// One such fault while it is on.
pub struct Preemption {
    host: usize,
    /// The chance of a stall in each draw.
    millionths: u32,
    up_to_ns: u64,
    draw: Draw,
    /// The sites that have had a draw, with the ends of their rests.
    resting: BTreeMap<Site, i64>,
    trails: BTreeMap<Tracee, Trail>,
}

/// The side of a call on which a thread is stalled.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    /// The thread has decided what to write, and another thread can write first.
    Before,
    /// The thread has yet to act on its result.
    After(Ending),
}

/// How a call has ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// A wait has got what it waited for.
    Woken,
    /// A sleep is over, or a wait has timed out.
    TimedOut,
    Failed,
    Succeeded,
}

/// Stands for a place in the code of a program, which cannot be seen in an interpreter.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Site {
    /// The name of the thread without its digits, so that the threads of a pool share their sites.
    thread: Rc<str>,
    /// Whether the thread's last wait ended by time. The thread of a timer often has the same name
    /// as those of the requests, and makes the same calls.
    is_on_timer: bool,
    previous: Option<CallKind>,
    call: CallKind,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct CallKind {
    number: c_long,
    object: Object,
    moment: Moment,
}

/// What tells calls with the same number apart.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Object {
    None,
    /// The operation of a `futex`.
    Futex(c_int),
    /// The port of the server, so that all clients are alike and differ from the peers.
    Socket(Option<u16>),
    /// Any other descriptor.
    Descriptor(c_int),
}

/// What a thread has done since the fault started.
#[derive(Default)]
struct Trail {
    name: Rc<str>,
    /// How often the thread was seen before or after a call.
    sightings: u64,
    is_on_timer: bool,
    previous: Option<CallKind>,
}

impl Preemption {
    /// A draw stalls a thread of `host` with a chance of `millionths`, for at most `up_to_ns`.
    pub fn new(host: usize, millionths: u32, up_to_ns: u64, draw: Draw) -> Preemption {
        let resting = BTreeMap::new();
        let trails = BTreeMap::new();
        Preemption { host, millionths, up_to_ns, draw, resting, trails }
    }

    /// The length of the stall at this moment of a call of `process`, if there is to be one.
    pub fn draw_stall(
        &mut self,
        call: &Call,
        moment: Moment,
        process: &Process,
        now_ns: i64,
    ) -> Option<i64> {
        if call.host != Some(self.host) || moment == Moment::Before && !is_visible(call.number) {
            return None;
        }
        let kind = CallKind { number: call.number, object: object_of(call, process), moment };
        let site = self.trails.entry(call.thread).or_default().advance(call.thread, kind);
        if self.resting.get(&site).is_some_and(|until_ns| now_ns < *until_ns) {
            return None;
        }
        self.resting.retain(|_, until_ns| now_ns < *until_ns);
        let rest_ns = self.draw_rest();
        self.resting.insert(site, now_ns.saturating_add(rest_ns));
        let is_stalled = self.draw.below(MILLION) < self.millionths.into() && self.up_to_ns > 0;
        is_stalled.then(|| 1 + self.draw.below(self.up_to_ns) as i64)
    }

    /// Rests grow with the number of sites in use, so that the stalls of all sites add up to about
    /// half of the time at most. They vary, or the sites of one request would all be due at once.
    fn draw_rest(&mut self) -> i64 {
        let stalls_in_a_round = self.resting.len() as u64 * u64::from(self.millionths) / MILLION;
        let mean_ns = self.up_to_ns.saturating_mul(stalls_in_a_round.max(REST_FACTOR_MIN));
        let rest_ns = (mean_ns / 2).saturating_add(self.draw.below(mean_ns));
        i64::try_from(rest_ns).unwrap_or(i64::MAX)
    }
}

impl Ending {
    /// How a call with this result has ended.
    pub fn of(call: &Call, result: i64) -> Ending {
        let waits_on_futex = matches!(futex_operation(call), Some(FUTEX_WAIT | FUTEX_WAIT_BITSET));
        let polls = matches!(
            call.number,
            SYS_poll
                | SYS_ppoll
                | SYS_select
                | SYS_pselect6
                | SYS_epoll_wait
                | SYS_epoll_pwait
                | SYS_epoll_pwait2
        );
        let sleeps = matches!(call.number, SYS_nanosleep | SYS_clock_nanosleep);
        match result {
            _ if result == i64::from(-ETIMEDOUT) => Ending::TimedOut,
            ..0 => Ending::Failed,
            0 if polls || sleeps => Ending::TimedOut,
            _ if polls || waits_on_futex || reads_from_descriptor(call.number) => Ending::Woken,
            _ => Ending::Succeeded,
        }
    }
}

impl Trail {
    /// Takes the next call of the thread, and returns its site.
    fn advance(&mut self, thread: Tracee, call: CallKind) -> Site {
        self.sightings += 1;
        // A thread gets its name soon after its start, in a call that does not stop.
        if self.sightings.is_power_of_two() {
            let name = procfs::read(thread, "comm");
            self.name = name.replace(|letter: char| letter.is_ascii_digit(), "").into();
        }
        let site = Site {
            thread: Rc::clone(&self.name),
            is_on_timer: self.is_on_timer,
            previous: self.previous,
            call,
        };
        if let Moment::After(ending @ (Ending::Woken | Ending::TimedOut)) = call.moment {
            self.is_on_timer = ending == Ending::TimedOut;
        }
        // Only some readings of the clock are calls, so they say nothing about the path taken.
        let reads_clock = matches!(call.number, SYS_clock_gettime | SYS_gettimeofday | SYS_time);
        if call.moment != Moment::Before && !reads_clock {
            self.previous = Some(call);
        }
        site
    }
}

/// Whether a call writes to a descriptor or changes a folder, so that others see its place in the
/// order of calls.
fn is_visible(number: c_long) -> bool {
    let changes_folder = matches!(
        number,
        SYS_open
            | SYS_openat
            | SYS_rename
            | SYS_renameat
            | SYS_renameat2
            | SYS_unlink
            | SYS_unlinkat
    );
    changes_folder || writes_to_descriptor(number)
}

fn writes_to_descriptor(number: c_long) -> bool {
    matches!(
        number,
        SYS_write
            | SYS_writev
            | SYS_pwrite64
            | SYS_pwritev
            | SYS_pwritev2
            | SYS_sendto
            | SYS_sendmsg
            | SYS_sendmmsg
            | SYS_sendfile
            | SYS_ftruncate
            | SYS_fsync
            | SYS_fdatasync
    )
}

fn reads_from_descriptor(number: c_long) -> bool {
    matches!(
        number,
        SYS_read | SYS_readv | SYS_recvfrom | SYS_recvmsg | SYS_recvmmsg | SYS_accept | SYS_accept4
    )
}

fn futex_operation(call: &Call) -> Option<c_int> {
    (call.number == SYS_futex).then(|| call.int(1) & FUTEX_CMD_MASK)
}

fn object_of(call: &Call, process: &Process) -> Object {
    if let Some(operation) = futex_operation(call) {
        return Object::Futex(operation);
    }
    if !writes_to_descriptor(call.number) && !reads_from_descriptor(call.number) {
        return Object::None;
    }
    let fd = call.int(0);
    match process.files.get(&fd).map(|file| &file.kind) {
        Some(Kind::Socket(socket)) => Object::Socket(server_port(socket)),
        _ => Object::Descriptor(fd),
    }
}

fn server_port(socket: &Socket) -> Option<u16> {
    for address in [socket.ip.peer_address(), socket.ip.local_address()] {
        if let Ok(Address::Ip(address)) = address
            && address.port() < FIRST_EPHEMERAL_PORT
        {
            return Some(address.port());
        }
    }
    None
}
