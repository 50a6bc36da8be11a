//! The kinds of fault.

/// A kind of fault. A strategy is asked for its claim only about those that stream jobs can have,
/// which `aftermath list faults` shows.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum FaultKind {
    /// The process crashed. Its disk is intact and its connections were closed.
    ProcessCrash,
    /// The machine stopped responding and its disk is lost.
    MachineLoss,
    /// The machine stopped responding and its disk kept only fsynced data.
    PowerLoss,
    /// The process was paused and resumed without noticing.
    Pause,
    /// The node took longer to process each item.
    SlowNode,
    /// A link delivered nothing for some time, and its messages arrived late.
    Partition,
    /// A link had extra latency.
    SlowLink,
    /// A link dropped messages, and the session retransmitted them.
    MessageLoss,
    /// Heartbeats were lost on a link.
    HeartbeatLoss,
    /// Connections between live processes were reset.
    ConnectionReset,
    /// A link duplicated messages, and the session dropped the duplicates.
    Duplicate,
    /// A link reordered messages, and the session restored their order.
    Reorder,
    /// Old messages were redelivered above the session layer, so the strategy received them.
    Redelivery,
    /// Saves took longer.
    StorageSlow,
    /// Saves failed, and the process was notified.
    StorageRefuse,
    /// Saves were reported durable and lost. The strategy is asked for its claim only after a
    /// replica has read the store and missed one.
    StorageLose,
    /// A kill destroyed the version that a save was overwriting. The strategy is asked for its
    /// claim only after a replica has read the store and missed that version.
    StorageTear,
    /// The process got SIGTERM, and SIGKILL after a grace period.
    ProcessStop,
    /// An operator ran a script in the node.
    Command,
    /// The wall clock was wrong from the start.
    ClockOffset,
    /// The wall clock made a step.
    ClockJump,
    /// The clocks ran at the wrong rate.
    ClockDrift,
    /// The disk had no free block.
    StorageFull,
    /// The process crashed, and bits of a file were flipped.
    FileCorrupt,
    /// The process crashed, and a file lost its end.
    FileTruncate,
    /// The nodes fell into two halves, and one node that reached both.
    PartitionBridge,
    /// Each node reached only as many neighbours as a majority needs.
    PartitionRing,
    /// The node was down while the others started.
    LateStart,
    /// A request took effect, and its reply never arrived.
    LostReply,
    /// A thread lost the processor just before it took a lock.
    Preemption,
    /// A thread lost the processor for a while.
    ThreadStall,
    /// One message was overtaken by those of other connections.
    MessageDelay,
    /// A request never reached its server.
    LostRequest,
    /// A third party answered with an error.
    ErrorReply,
    /// Two inputs were handled at the same time.
    Overlap,
    /// A client went away without closing its connection.
    ClientVanish,
}

impl FaultKind {
    /// Whether the fault kills a process, which loses its memory.
    pub fn kills(self) -> bool {
        matches!(
            self,
            FaultKind::ProcessCrash
                | FaultKind::MachineLoss
                | FaultKind::PowerLoss
                | FaultKind::ProcessStop
                | FaultKind::FileCorrupt
                | FaultKind::FileTruncate
                | FaultKind::LateStart
        )
    }

    /// Whether the fault targets a storage device.
    pub fn is_of_storage(self) -> bool {
        matches!(self, FaultKind::StorageSlow | FaultKind::StorageRefuse | FaultKind::StorageFull)
            || self.loses_saves()
    }

    /// Whether durable saves may be lost.
    pub fn loses_saves(self) -> bool {
        matches!(self, FaultKind::StorageLose | FaultKind::StorageTear)
    }
}
