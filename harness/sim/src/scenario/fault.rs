//! Typed faults for [`ServiceScenario::inject`](crate::ServiceScenario::inject).

use super::values::{Keys, duration, list, percent, signed_percent, string, strings};
use aftermath_core::faults;
use aftermath_systems::options::parse_duration;
use std::ops::Range;
use std::time::Duration;

/// A fault with its target and settings. Probabilities are from 0.0 to 1.0.
///
/// ```
/// # use aftermath_sim as aftermath;
/// use aftermath::builder::{Fault, Link};
/// use std::time::Duration;
///
/// let crash = Fault::process_crash("a").lasting(Duration::from_millis(300));
/// let loss = Fault::message_loss(Link::between("a", "b"), 0.2);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Fault {
    kind: &'static str,
    settings: Keys,
    timing: Keys,
}

impl Fault {
    fn new(kind: &'static str, settings: Keys) -> Fault {
        Fault { kind, settings, timing: Keys::default() }
    }

    /// Kills the process. Its connections are closed and its files stay.
    pub fn process_crash(host: impl Into<Target>) -> Fault {
        Fault::new("process-crash", host.into().0)
    }

    /// Sends SIGTERM, and SIGKILL if the process still runs after `grace`.
    pub fn process_stop(host: impl Into<Target>, grace: Duration) -> Fault {
        Fault::new("process-stop", host.into().0.with("grace", duration(grace)))
    }

    /// Destroys the machine and its disk. Peers are not notified.
    pub fn machine_loss(host: impl Into<Target>) -> Fault {
        Fault::new("machine-loss", host.into().0)
    }

    /// Cuts the power, which loses the writes that were not fsynced.
    pub fn power_loss(host: impl Into<Target>) -> Fault {
        Fault::new("power-loss", host.into().0)
    }

    /// Pauses the process.
    pub fn pause(host: impl Into<Target>) -> Fault {
        Fault::new("pause", host.into().0)
    }

    /// Slows the process down by the factor `times`.
    pub fn slow_node(host: impl Into<Target>, times: u64) -> Fault {
        Fault::new("slow-node", host.into().0.with("times", times))
    }

    /// Holds a thread up before it takes a lock, with this probability and for at most `up_to`.
    pub fn preemption(host: impl Into<Target>, probability: f64, up_to: Duration) -> Fault {
        let keys = host.into().0.with("probability", percent("probability", probability));
        Fault::new("preemption", keys.with("up_to", duration(up_to)))
    }

    /// Sets the wall clock ahead, or [behind](Self::backwards), from the start of the run. Inject it
    /// at `Duration::ZERO`.
    pub fn clock_offset(host: impl Into<Target>, by: Duration) -> Fault {
        Fault::new("clock-offset", host.into().0.with("by", duration(by)))
    }

    /// Steps the wall clock forwards, or [backwards](Self::backwards). Timers do not notice.
    pub fn clock_jump(host: impl Into<Target>, by: Duration) -> Fault {
        Fault::new("clock-jump", host.into().0.with("by", duration(by)))
    }

    /// Changes the rate of all clocks and timers: 0.1 is 10% fast, and -0.1 is 10% slow.
    pub fn clock_drift(host: impl Into<Target>, rate: f64) -> Fault {
        Fault::new("clock-drift", host.into().0.with("rate", signed_percent(rate)))
    }

    /// Delays writes to the disk.
    pub fn storage_slow(host: impl Into<Target>, by: Duration) -> Fault {
        Fault::new("storage-slow", host.into().0.with("by", duration(by)))
    }

    /// Makes writes to the disk fail.
    pub fn storage_refuse(host: impl Into<Target>, probability: f64) -> Fault {
        Fault::new(
            "storage-refuse",
            host.into().0.with("probability", percent("probability", probability)),
        )
    }

    /// Loses writes although fsync reports success.
    pub fn storage_lose(host: impl Into<Target>, probability: f64) -> Fault {
        Fault::new(
            "storage-lose",
            host.into().0.with("probability", percent("probability", probability)),
        )
    }

    /// Tears writes to the disk.
    pub fn storage_tear(host: impl Into<Target>) -> Fault {
        Fault::new("storage-tear", host.into().0)
    }

    /// Drops all packets of the link.
    pub fn partition(link: Link) -> Fault {
        Fault::new("partition", link.0)
    }

    /// Resets the open connections of the link.
    pub fn connection_reset(link: Link) -> Fault {
        Fault::new("connection-reset", link.0)
    }

    /// Lets each client that is about to send on the link abandon its connection, without telling
    /// its server.
    pub fn client_vanish(link: Link) -> Fault {
        Fault::new("client-vanish", link.0)
    }

    /// Delays each packet by `by`, plus up to `jitter`.
    pub fn slow_link(link: Link, by: Duration, jitter: Duration) -> Fault {
        Fault::new("slow-link", link.0.with("by", duration(by)).with("jitter", duration(jitter)))
    }

    /// Drops each packet with the given probability.
    pub fn message_loss(link: Link, probability: f64) -> Fault {
        Fault::new("message-loss", link.0.with("probability", percent("probability", probability)))
    }

    /// Drops each packet from or to `port` with the given probability.
    pub fn heartbeat_loss(link: Link, port: u16, probability: f64) -> Fault {
        Fault::new(
            "heartbeat-loss",
            link.0.with("port", port).with("probability", percent("probability", probability)),
        )
    }

    /// Duplicates each packet with the given probability; the copy arrives `after` the original.
    pub fn duplicate(link: Link, probability: f64, after: Duration) -> Fault {
        Fault::new(
            "duplicate",
            link.0
                .with("probability", percent("probability", probability))
                .with("after", duration(after)),
        )
    }

    /// Delays each packet by `by` with the given probability, so that others overtake them.
    pub fn reorder(link: Link, probability: f64, by: Duration) -> Fault {
        Fault::new(
            "reorder",
            link.0
                .with("probability", percent("probability", probability))
                .with("by", duration(by)),
        )
    }

    /// Makes the client resend each input with the given probability, at most `within` later.
    pub fn redelivery(link: Link, probability: f64, within: Duration) -> Fault {
        Fault::new(
            "redelivery",
            link.0
                .with("probability", percent("probability", probability))
                .with("within", duration(within)),
        )
    }

    /// For a partition: packets in flight arrive when it heals (`in_flight = "held"`).
    pub fn holding_packets(self) -> Fault {
        Fault { settings: self.settings.with("in_flight", string("held")), ..self }
    }

    /// For a connection reset: neither end is notified (`told = "nobody"`).
    pub fn silently(self) -> Fault {
        Fault { settings: self.settings.with("told", string("nobody")), ..self }
    }

    /// For a machine loss: the packets that it has in flight are lost too (`wire = "die"`).
    pub fn losing_packets(self) -> Fault {
        Fault { settings: self.settings.with("wire", string("die")), ..self }
    }

    /// For `storage_refuse`: a write may store its first blocks before the disk is full
    /// (`partial_writes = true`).
    pub fn partial_writes(self) -> Fault {
        Fault { settings: self.settings.with("partial_writes", true), ..self }
    }

    /// For `storage_refuse`: a failed fsync drops the unsynced data, so a retry succeeds without it
    /// (`drops_pages = true`).
    pub fn drops_pages(self) -> Fault {
        Fault { settings: self.settings.with("drops_pages", true), ..self }
    }

    /// For a power loss: a file's unsynced size and its unsynced data survive independently
    /// (`independent_size = true`).
    pub fn independent_size(self) -> Fault {
        Fault { settings: self.settings.with("independent_size", true), ..self }
    }

    /// For a clock offset or jump: the clock is set back (a negative `by`).
    ///
    /// # Panics
    /// If this is another kind of fault.
    #[track_caller]
    pub fn backwards(self) -> Fault {
        let by = self.settings.get("by").filter(|_| self.kind.starts_with("clock-"));
        let by = by.expect("`backwards` applies to `clock_offset` and `clock_jump`");
        let by = string(&format!("-{}", by.trim_matches(['"', '-'])));
        Fault { settings: self.settings.with("by", by), ..self }
    }

    /// Sets the fault's duration; by default it lasts until the last input is due.
    pub fn lasting(self, length: Duration) -> Fault {
        Fault { timing: self.timing.with("for", duration(length)), ..self }
    }

    /// Selects the stream of the fault's random choices; the default is its position in the
    /// schedule.
    pub fn draws(self, number: u64) -> Fault {
        Fault { timing: self.timing.with("draws", number), ..self }
    }

    /// The keys of its `[[fault]]` table.
    pub(super) fn text(&self, at: &At) -> String {
        let kind = self.kind;
        let start = start_line(self.kind, &at.0);
        format!("{kind} = {}\n{start}{}", self.settings.inline(), self.timing.lines())
    }
}

/// The line `at = …` of a fault. One that starts with the run has none, if its time is 0.
pub(super) fn start_line(kind: &str, at: &str) -> String {
    let entry = faults::ALL.iter().find(|entry| entry.name == kind);
    let starts_with_run = entry.is_some_and(|entry| (entry.default)().effect().starts_with_run());
    let is_zero = matches!(parse_duration(at.trim_matches('"')), Ok(0));
    if starts_with_run && is_zero { String::new() } else { format!("at = {at}\n") }
}

/// The hosts that a fault targets: `"a"` or `["a", "b"]`. The name of a mark stands for the host
/// that set it last.
#[derive(Clone, Debug)]
pub struct Target(Keys);

impl From<&str> for Target {
    fn from(host: &str) -> Target {
        Target(Keys::default().with("node", string(host)))
    }
}

impl<const N: usize> From<[&str; N]> for Target {
    fn from(hosts: [&str; N]) -> Target {
        Target(Keys::default().with("node", list(hosts.map(string))))
    }
}

/// The link that a fault targets. An end is a host, a group of clients, `"leader"`, `"follower"`,
/// or `"others"` for the service's hosts that are not at the other end.
#[derive(Clone, Debug)]
pub struct Link(Keys);

impl Link {
    /// Both directions between two hosts.
    pub fn between(a: &str, b: &str) -> Link {
        Link(Keys::default().with("between", list([a, b].map(string))))
    }

    /// One direction.
    pub fn one_way(from: &str, to: &str) -> Link {
        Link(Keys::default().with("from", string(from)).with("to", string(to)))
    }

    /// Both directions between each host of one group and each of another.
    pub fn between_groups(a: &[&str], b: &[&str]) -> Link {
        Link(Keys::default().with("between", list([a, b].map(strings))))
    }

    /// One direction, from each host of one group to each of another.
    pub fn one_way_groups(from: &[&str], to: &[&str]) -> Link {
        Link(Keys::default().with("from", strings(from)).with("to", strings(to)))
    }
}

/// When a fault starts. A `Duration` converts to that instant since the start of the hosts, and a
/// range to a random instant that depends on the seed.
#[derive(Clone, Debug)]
pub struct At(String);

impl At {
    /// Starts the fault `delay` after the start of the previous one.
    pub fn after_previous(delay: Duration) -> At {
        At(Keys::default().with("after", duration(delay)).inline())
    }

    /// Starts the fault when any host sets `mark` for the `nth` time, counted from 1.
    pub fn mark(mark: &str, nth: u64) -> At {
        At(Keys::default().with("mark", string(mark)).with("nth", nth).inline())
    }

    /// Starts the fault when `host` sets `mark` for the `nth` time.
    pub fn mark_of(host: &str, mark: &str, nth: u64) -> At {
        At(Target::from(host).0.with("mark", string(mark)).with("nth", nth).inline())
    }

    /// Starts the fault right after the `nth` write to a socket by the host that it targets,
    /// counted from 1 over all restarts.
    pub fn send(nth: u64) -> At {
        At(Keys::default().with("send", nth).inline())
    }

    /// Starts the fault right after the `nth` file operation that changes or syncs something on the
    /// host that it targets, counted from 1 over all restarts.
    pub fn file_operation(nth: u64) -> At {
        At(Keys::default().with("file_operation", nth).inline())
    }

    /// Splits `range` into `parts` equal parts, and makes one run with the fault in the middle of
    /// each.
    pub fn strata(parts: u32, range: Range<Duration>) -> At {
        let keys = Keys::default().with("strata", parts).with("start", duration(range.start));
        At(keys.with("span", duration(range.end.saturating_sub(range.start))).inline())
    }
}

impl From<Duration> for At {
    fn from(instant: Duration) -> At {
        At(duration(instant))
    }
}

impl From<Range<Duration>> for At {
    fn from(range: Range<Duration>) -> At {
        At(Keys::default().with("between", list([range.start, range.end].map(duration))).inline())
    }
}
