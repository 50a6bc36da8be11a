//! Faults of machines and of links. Each has a file with its settings and its effect. To add one,
//! write the file and its line below.

use crate::seed::Draw;
use crate::units::{Share, Time};
use aftermath_units::FaultKind;
use aftermath_units::Nanos;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};

/// One kind of fault. A value of the type holds its settings from the scenario.
trait Fault: Default + JsonSchema {
    /// Its name in scenarios and records.
    const NAME: &str;
    const PLACE: Place;
    /// Its noun in the middle of a sentence: "with a lost machine, two strategies …".
    const NOUN: &str;

    fn effect(&self) -> Effect;

    /// Draws settings for a swarm, never such that the fault does nothing.
    fn draw(draw: &mut Draw) -> Self;
}

/// A registered kind of fault.
pub struct FaultEntry {
    pub name: &'static str,
    pub kind: FaultKind,
    pub place: Place,
    pub noun: &'static str,
    /// The default settings.
    pub default: fn() -> FaultSettings,
    pub draw: fn(&mut Draw) -> FaultSettings,
    /// The schema of its settings.
    pub schema: fn(&mut SchemaGenerator) -> Schema,
}

macro_rules! faults { ($($file:ident::$Fault:ident,)*) => {
    $(mod $file;)*

    /// A fault with its settings.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum FaultSettings { $($Fault($file::$Fault)),* }

    impl FaultSettings {
        /// Its line in [`ALL`].
        pub fn entry(&self) -> &'static FaultEntry {
            let name = match self { $(FaultSettings::$Fault(_) => $file::$Fault::NAME),* };
            ALL.iter().find(|entry| entry.name == name).expect("both come from one list")
        }

        pub fn kind(&self) -> FaultKind {
            match self { $(FaultSettings::$Fault(_) => FaultKind::$Fault),* }
        }

        pub fn effect(&self) -> Effect {
            match self { $(FaultSettings::$Fault(fault) => fault.effect()),* }
        }
    }

    pub const ALL: &[FaultEntry] = &[$(FaultEntry {
        name: $file::$Fault::NAME,
        kind: FaultKind::$Fault,
        place: $file::$Fault::PLACE,
        noun: $file::$Fault::NOUN,
        default: || FaultSettings::$Fault(Default::default()),
        draw: |draw| FaultSettings::$Fault(Fault::draw(draw)),
        schema: $file::$Fault::json_schema,
    }),*];
} }

faults! {
    process_crash::ProcessCrash,
    machine_loss::MachineLoss,
    power_loss::PowerLoss,
    pause::Pause,
    slow_node::SlowNode,
    partition::Partition,
    slow_link::SlowLink,
    message_loss::MessageLoss,
    heartbeat_loss::HeartbeatLoss,
    connection_reset::ConnectionReset,
    duplicate::Duplicate,
    reorder::Reorder,
    redelivery::Redelivery,
    storage_slow::StorageSlow,
    storage_refuse::StorageRefuse,
    storage_lose::StorageLose,
    storage_tear::StorageTear,
    process_stop::ProcessStop,
    command::Command,
    clock_offset::ClockOffset,
    clock_jump::ClockJump,
    clock_drift::ClockDrift,
    storage_full::StorageFull,
    file_corrupt::FileCorrupt,
    file_truncate::FileTruncate,
    partition_bridge::PartitionBridge,
    partition_ring::PartitionRing,
    late_start::LateStart,
    lost_reply::LostReply,
    preemption::Preemption,
    thread_stall::ThreadStall,
    message_delay::MessageDelay,
    lost_request::LostRequest,
    error_reply::ErrorReply,
    overlap::Overlap,
    client_vanish::ClientVanish,
}

pub use overlap::Rival;
pub use power_loss::Keeps;

impl FaultSettings {
    /// The script of a `command` fault; `None` for other kinds.
    pub fn command(&self) -> Option<&str> {
        match self {
            FaultSettings::Command(command) => command.run.as_deref(),
            _ => None,
        }
    }

    /// The pattern of the file that the fault damages, if it has one.
    pub fn file(&self) -> Option<&str> {
        match self {
            FaultSettings::FileCorrupt(fault) => fault.file.as_deref(),
            FaultSettings::FileTruncate(fault) => fault.file.as_deref(),
            _ => None,
        }
    }

    /// The outcome of a `power-loss`, if it names one.
    pub fn keeps(&self) -> Option<Keeps> {
        match self {
            FaultSettings::PowerLoss(loss) => loss.keeps,
            _ => None,
        }
    }

    /// Gives a `power-loss` this outcome. Other kinds stay as they are.
    pub fn set_keeps(&mut self, keeps: Keeps) {
        if let FaultSettings::PowerLoss(loss) = self {
            loss.keeps = Some(keeps);
        }
    }

    /// The input that goes through during an `overlap`; `None` for other kinds.
    pub fn rival(&self) -> Option<Rival<'_>> {
        match self {
            FaultSettings::Overlap(overlap) => Some(Rival::parse(&overlap.with)),
            _ => None,
        }
    }

    /// An `overlap` with this input.
    pub fn overlap_with(rival: Rival) -> FaultSettings {
        FaultSettings::Overlap(overlap::Overlap { with: rival.text().to_string() })
    }

    /// An `error-reply` to a call that has taken effect.
    pub fn error_after_effect() -> FaultSettings {
        FaultSettings::ErrorReply(error_reply::ErrorReply { after_effect: true })
    }

    /// A `process-stop` with this grace period.
    pub fn stop_within(grace_ns: Nanos) -> FaultSettings {
        FaultSettings::ProcessStop(process_stop::ProcessStop { grace: Time(grace_ns) })
    }

    /// A slow link or a redelivery that hits every message, with this delay. Other kinds stay as they are.
    pub fn delaying_all(mut self, ns: Nanos) -> FaultSettings {
        match &mut self {
            FaultSettings::SlowLink(slow) => slow.by.0 = ns,
            FaultSettings::Redelivery(again) => {
                again.probability.0 = CERTAIN;
                again.within.0 = ns;
            }
            _ => {}
        }
        self
    }

    /// A `redelivery` of all old messages, within this time after a restart.
    pub fn redelivering_at_restart(within_ns: Nanos) -> FaultSettings {
        let settings = redelivery::Redelivery { at_restart: true, ..Default::default() };
        FaultSettings::Redelivery(settings).delaying_all(within_ns)
    }

    /// A `connection-reset` that aborts requests.
    pub fn aborting(abort: Abort) -> FaultSettings {
        FaultSettings::ConnectionReset(connection_reset::ConnectionReset::aborting(abort))
    }

    /// A `client-vanish`.
    pub fn vanishing() -> FaultSettings {
        FaultSettings::ClientVanish(client_vanish::ClientVanish {})
    }

    /// Turns on the options for the disk of a service. Kinds without any stay as they are.
    pub fn with_disk_options(mut self) -> FaultSettings {
        match &mut self {
            FaultSettings::PowerLoss(loss) => loss.independent_size = true,
            FaultSettings::StorageRefuse(refuse) => {
                refuse.partial_writes = true;
                refuse.drops_pages = true;
            }
            _ => {}
        }
        self
    }
}

/// Writes settings that end with flags. A text leaves out those that are off, so that stored
/// records stay the same. A plan for another process must have every field.
fn serialize_flags<S: Serializer>(
    serializer: S,
    name: &'static str,
    probability: Option<&Share>,
    flags: &[(&'static str, bool)],
) -> Result<S::Ok, S::Error> {
    let is_text = serializer.is_human_readable();
    let flags = flags.iter().filter(|(_, is_on)| *is_on || !is_text);
    let fields = usize::from(probability.is_some()) + flags.clone().count();
    let mut table = serializer.serialize_struct(name, fields)?;
    if let Some(probability) = probability {
        table.serialize_field("probability", probability)?;
    }
    for (key, is_on) in flags {
        table.serialize_field(key, is_on)?;
    }
    table.end()
}

/// One of some values, drawn.
pub(crate) fn pick<T: Copy>(draw: &mut Draw, values: &[T]) -> T {
    values[draw.below(values.len() as u64) as usize]
}

const CERTAIN: u32 = 1_000_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Place {
    /// One machine: `node = "count/0/1"`.
    Node,
    /// Links between machines: `between = ["a", "b"]`, or one way `from = "a", to = "b"`.
    Link,
}

/// The effect of a fault while it lasts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// The process dies at the start, and may come back at the end.
    Crash {
        /// Whether peers are notified immediately that the connection is closed.
        closes_connections: bool,
        leaves: Left,
        /// Whether its frames in flight are lost.
        wire_dies: bool,
    },
    Pause {
        /// How much later the process reads messages from replicas and coordinators, ns.
        reads_late_ns: Nanos,
    },
    SlowServices {
        /// The slowdown factor.
        times: u64,
    },
    Link(LinkEffect),
    Storage(StorageEffect),
    /// The process gets SIGTERM at the start, and comes back at the end.
    Terminate {
        /// The time until SIGKILL follows, ns.
        grace_ns: Nanos,
    },
    /// The script of [`FaultSettings::command`] runs on the node at the start.
    Command,
    Clock(ClockEffect),
    Cluster(ClusterEffect),
    /// A thread waits with this probability: in a service before it takes a lock, and in a cluster
    /// at a system call.
    Preempt {
        millionths: u32,
        /// The longest wait, ns.
        up_to_ns: Nanos,
    },
}

impl Effect {
    /// Whether the fault only slows, repeats or reorders what goes on, and stops nothing.
    pub fn is_nuisance(self) -> bool {
        match self {
            Effect::Link(LinkEffect::Lose { millionths }) => millionths < CERTAIN,
            Effect::Link(LinkEffect::Again { at_restart, .. }) => !at_restart,
            Effect::Link(LinkEffect::Slow { .. } | LinkEffect::Copy { .. })
            | Effect::Link(LinkEffect::Delay { .. })
            | Effect::SlowServices { .. }
            | Effect::Storage(StorageEffect::Slow { .. }) => true,
            _ => false,
        }
    }

    /// Whether the fault is a nuisance that lasts for a second or more. `None` is without end.
    pub fn is_lasting_nuisance(self, for_ns: Option<Nanos>) -> bool {
        self.is_nuisance() && for_ns.is_none_or(|length| length >= 1_000_000_000)
    }

    /// Whether the seed decides which messages or saves the fault hits, or by how much.
    pub fn is_of_chance(self) -> bool {
        match self {
            Effect::Link(LinkEffect::Slow { jitter_ns, .. }) => jitter_ns > 0,
            Effect::Link(LinkEffect::Again { .. }) | Effect::Preempt { .. } => true,
            Effect::Link(effect) => effect.millionths().is_some_and(|m| m < CERTAIN),
            Effect::Storage(
                StorageEffect::Refuse { millionths }
                | StorageEffect::FailMidway { millionths, .. }
                | StorageEffect::Lose { millionths },
            ) => millionths < CERTAIN,
            Effect::Storage(StorageEffect::Slow { .. } | StorageEffect::Tear) => false,
            Effect::Crash { .. } => false,
            Effect::Pause { .. } | Effect::SlowServices { .. } => false,
            Effect::Terminate { .. } | Effect::Command | Effect::Clock(_) => false,
            Effect::Cluster(
                ClusterEffect::Full
                | ClusterEffect::LateStart
                | ClusterEffect::LoseReply
                | ClusterEffect::DelayMessage
                | ClusterEffect::LoseRequest
                | ClusterEffect::ErrorReply { .. }
                | ClusterEffect::Overlap,
            ) => false,
            Effect::Cluster(
                ClusterEffect::Corrupt { .. }
                | ClusterEffect::Truncate { .. }
                | ClusterEffect::Bridge
                | ClusterEffect::Ring
                | ClusterEffect::StallThread,
            ) => true,
        }
    }

    /// Whether the fault is on from the start of the run, and therefore has no `at`.
    pub fn starts_with_run(self) -> bool {
        matches!(
            self,
            Effect::Clock(ClockEffect::Offset { .. }) | Effect::Cluster(ClusterEffect::LateStart)
        )
    }

    /// Whether it delays one call of a node, or what that call sends. At a step, such a fault takes
    /// the call of the step, and the rest of the node must not stand still.
    pub fn acts_on_call(self) -> bool {
        matches!(
            self,
            Effect::Cluster(
                ClusterEffect::StallThread
                    | ClusterEffect::DelayMessage
                    | ClusterEffect::ErrorReply { .. }
                    | ClusterEffect::Overlap
            )
        )
    }

    /// Whether it makes the request of its step fail.
    pub fn fails_request(self) -> bool {
        matches!(
            self,
            Effect::Cluster(
                ClusterEffect::LoseReply
                    | ClusterEffect::LoseRequest
                    | ClusterEffect::ErrorReply { .. }
            )
        )
    }

    /// Whether it can start only at a step of its own node.
    pub fn needs_step(self) -> bool {
        self.fails_request() || self == Effect::Cluster(ClusterEffect::Overlap)
    }

    /// Whether a cluster can have it only in virtual time, where its threads run one at a time.
    pub fn needs_virtual_time(self) -> bool {
        self.acts_on_call() || matches!(self, Effect::Preempt { .. })
    }

    /// Whether it cuts links among its nodes, which are therefore one target.
    pub fn splits_nodes(self) -> bool {
        matches!(self, Effect::Cluster(ClusterEffect::Bridge | ClusterEffect::Ring))
    }

    /// How much later a message may come, ns.
    pub fn late_ns(self) -> Nanos {
        match self {
            Effect::Link(LinkEffect::Slow { by_ns, jitter_ns }) => by_ns + jitter_ns,
            Effect::Link(LinkEffect::Delay { by_ns, .. }) => by_ns,
            Effect::Link(LinkEffect::Copy { after_ns, .. }) => after_ns,
            Effect::Link(LinkEffect::Again { within_ns, .. }) => within_ns,
            Effect::Pause { reads_late_ns } => reads_late_ns,
            Effect::Link(
                LinkEffect::Cut
                | LinkEffect::Hold
                | LinkEffect::Lose { .. }
                | LinkEffect::LoseHeartbeats { .. }
                | LinkEffect::Reset { .. }
                | LinkEffect::Vanish,
            )
            | Effect::Crash { .. }
            | Effect::SlowServices { .. }
            | Effect::Storage(_)
            | Effect::Terminate { .. }
            | Effect::Command
            | Effect::Clock(_)
            | Effect::Preempt { .. }
            | Effect::Cluster(_) => 0,
        }
    }
}

/// What survives a crash on the machine's local disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Left {
    /// Everything that was written: the operating system keeps running.
    Written,
    /// Only what was fsynced.
    Synced,
    /// As [`Left::Synced`], and a file may keep its new size without its new data, or the reverse.
    SizeOrData,
    /// What was fsynced, and the part of the rest that [`FaultSettings::keeps`] names.
    Chosen,
    Nothing,
}

/// The effect of a fault on the frames of a link.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LinkEffect {
    /// Frames in flight during the fault are lost.
    Cut,
    /// Frames in flight during the fault are delivered when it ends.
    Hold,
    /// Frames that are sent during the fault take longer.
    Slow {
        by_ns: Nanos,
        /// The maximum additional random delay, ns.
        jitter_ns: Nanos,
    },
    /// A frame that is sent during the fault is lost with this probability.
    Lose { millionths: u32 },
    /// As [`LinkEffect::Lose`], but heartbeats only.
    LoseHeartbeats {
        millionths: u32,
        /// In a service, heartbeats are the packets from and to this port.
        port: Option<u16>,
    },
    /// A frame that is sent during the fault and arrives is duplicated with this probability.
    Copy {
        millionths: u32,
        /// The delay of the copy, ns.
        after_ns: Nanos,
    },
    /// A frame that is sent during the fault takes longer with this probability.
    Delay { millionths: u32, by_ns: Nanos },
    /// A message that arrives during the fault is redelivered with this probability. Heartbeats are
    /// not.
    Again {
        millionths: u32,
        /// The maximum delay of the redelivery, ns.
        within_ns: Nanos,
        /// The probability that a redelivered input of a stream job did not arrive the first time.
        first_fails_millionths: u32,
        /// Whether the copies go to each process that starts during the fault, and are of messages
        /// for its predecessors.
        at_restart: bool,
    },
    /// Frames in flight during the fault are lost. The ends may be notified when it starts.
    Reset {
        told: bool,
        /// If set, no frame is lost, and clients abort their requests instead. Services only.
        abort: Option<Abort>,
    },
    /// A client that sends during the fault loses that connection instead, and only it learns so.
    /// Services only.
    Vanish,
}

/// How a client gives up on a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Abort {
    /// The time from the last bytes that the client has sent, ns.
    pub after_ns: Nanos,
    /// Whether the client closes its connection with a FIN. Otherwise it resets it.
    pub closes: bool,
}

impl LinkEffect {
    /// The probability that it affects a frame, in ppm; `None`: it affects all.
    pub fn millionths(self) -> Option<u32> {
        match self {
            LinkEffect::Lose { millionths }
            | LinkEffect::LoseHeartbeats { millionths, .. }
            | LinkEffect::Copy { millionths, .. }
            | LinkEffect::Delay { millionths, .. }
            | LinkEffect::Again { millionths, .. } => Some(millionths),
            LinkEffect::Cut
            | LinkEffect::Hold
            | LinkEffect::Slow { .. }
            | LinkEffect::Reset { .. }
            | LinkEffect::Vanish => None,
        }
    }
}

/// The effect of a fault on a storage device.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StorageEffect {
    /// Saves that start during the fault take longer.
    Slow { by_ns: Nanos },
    /// A save that starts during the fault fails with this probability, and the process gets an
    /// error.
    Refuse { millionths: u32 },
    /// As [`StorageEffect::Refuse`], but a call that fails may have changed the file.
    FailMidway { millionths: u32, partial_writes: bool, drops_pages: bool },
    /// A save that starts during the fault is reported durable and lost with this probability.
    Lose { millionths: u32 },
    /// A kill during the fault that interrupts a save to the local disk destroys the old version.
    Tear,
}

/// The effect of a fault on the clocks of a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClockEffect {
    /// As [`ClockEffect::Jump`], but before the host's first process starts.
    Offset { by_ns: i64 },
    /// The wall clock is ahead by this much during the fault; behind if negative.
    Jump { by_ns: i64 },
    /// All clocks and timers run faster by this rate during the fault; slower if negative.
    Drift { ppm: i32 },
}

/// The effect of a fault that only real clusters have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClusterEffect {
    /// The disk has no free space.
    Full,
    /// The node is killed, and so many bytes of [`FaultSettings::file`] change.
    Corrupt { bytes: u64 },
    /// The node is killed, and that file loses so many bytes.
    Truncate { bytes: u64 },
    /// Two halves of the nodes reach each other through one node only.
    Bridge,
    /// Each node reaches its neighbours in a ring only.
    Ring,
    /// The node first starts at the end.
    LateStart,
    /// The reply of the step that triggers the fault is lost, and its connection is reset.
    LoseReply,
    /// One thread is held up after a call: that of the fault's step, or else one that is drawn.
    StallThread,
    /// One message arrives later: that of the fault's step, or else the next one to another node.
    DelayMessage,
    /// The request of the fault's step never leaves its node, and its connection is reset.
    LoseRequest,
    /// The stand-in that gets the call of the fault's step answers with an error.
    ErrorReply { after_effect: bool },
    /// The work at the fault's step is held up, while [`FaultSettings::rival`] is sent.
    Overlap,
}

impl ClusterEffect {
    /// The fewest nodes that the fault needs.
    pub fn nodes_min(self) -> usize {
        match self {
            ClusterEffect::Bridge => 3,
            ClusterEffect::Ring => 4,
            ClusterEffect::Full
            | ClusterEffect::Corrupt { .. }
            | ClusterEffect::Truncate { .. }
            | ClusterEffect::LateStart
            | ClusterEffect::LoseReply
            | ClusterEffect::StallThread
            | ClusterEffect::DelayMessage
            | ClusterEffect::LoseRequest
            | ClusterEffect::ErrorReply { .. }
            | ClusterEffect::Overlap => 1,
        }
    }
}

/// The entry of a kind of fault.
pub fn of(kind: FaultKind) -> &'static FaultEntry {
    ALL.iter().find(|entry| entry.kind == kind).expect("every kind has its line in the list")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::seed::Seed;

    #[test]
    fn disk_options_are_written_only_if_they_are_on() {
        let plain =
            [FaultKind::PowerLoss, FaultKind::StorageRefuse].map(|kind| (of(kind).default)());
        let text = serde_json::to_string(&plain).unwrap();
        assert_eq!(text, r#"[{"power-loss":{}},{"storage-refuse":{"probability":"100%"}}]"#);
        for settings in plain.map(FaultSettings::with_disk_options) {
            let text = serde_json::to_string(&settings).unwrap();
            assert_eq!(serde_json::from_str::<FaultSettings>(&text).unwrap(), settings);
        }
    }

    #[test]
    fn drawn_settings_do_something_and_not_always_the_same() {
        for entry in ALL.iter().filter(|entry| entry.name != "command") {
            let mut draw = Seed(1).stream("test");
            let drawn: Vec<_> = (0..100).map(|_| (entry.draw)(&mut draw)).collect();
            for settings in &drawn {
                let text = serde_json::to_string(settings).unwrap();
                assert!(!text.contains("\"0"), "{}: {text}", entry.name);
            }
            let different = drawn.iter().any(|settings| *settings != drawn[0]);
            let has_settings =
                serde_json::to_value(&drawn[0]).unwrap()[entry.name] != serde_json::json!({});
            assert_eq!(different, has_settings, "{}", entry.name);
        }
    }
}
