//! The kinds of fault about which a strategy makes a claim.

/// The kind of fault that was injected into the operator.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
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
}

impl FaultKind {
    /// Whether the fault kills a process, which loses its memory.
    pub fn kills(self) -> bool {
        matches!(self, FaultKind::ProcessCrash | FaultKind::MachineLoss | FaultKind::PowerLoss)
    }

    /// Whether the fault targets a storage device.
    pub fn is_of_storage(self) -> bool {
        matches!(self, FaultKind::StorageSlow | FaultKind::StorageRefuse) || self.loses_saves()
    }

    /// Whether durable saves may be lost.
    pub fn loses_saves(self) -> bool {
        matches!(self, FaultKind::StorageLose | FaultKind::StorageTear)
    }
}
