//! What a fault needs of its node, and what it does to the node's processes. Each family declares
//! both for its faults, so that the code which they share need not know any one fault.

/// What a node must have from its first start, so that a fault can hit it later.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Needs {
    /// A tracer stops the node's syncs.
    pub traced_syncs: bool,
    /// The tracer can make a sync fail, which it cannot on every architecture.
    pub failing_syncs: bool,
    /// A tracer answers the node's readings of the clock.
    pub traced_clocks: bool,
    /// The tracer also stretches or shortens the node's timeouts.
    pub traced_waits: bool,
    /// Whatever the node syncs is copied, so that its disk can lose power.
    pub durable_copies: bool,
    /// The disk lies in memory, where its size can be set.
    pub resizable_disk: bool,
    /// The node keeps its data on its disk. Otherwise the fault would test nothing.
    pub data_on_disk: bool,
    /// The fault chooses among the files that the node has written.
    pub own_files: bool,
}

impl Needs {
    /// The needs of a node that two faults may hit.
    pub fn union(self, other: Needs) -> Needs {
        Needs {
            traced_syncs: self.traced_syncs || other.traced_syncs,
            failing_syncs: self.failing_syncs || other.failing_syncs,
            traced_clocks: self.traced_clocks || other.traced_clocks,
            traced_waits: self.traced_waits || other.traced_waits,
            durable_copies: self.durable_copies || other.durable_copies,
            resizable_disk: self.resizable_disk || other.resizable_disk,
            data_on_disk: self.data_on_disk || other.data_on_disk,
            own_files: self.own_files || other.own_files,
        }
    }
}

/// What the start of a fault does to the processes of its node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outage {
    /// The processes are left alone.
    None,
    /// The processes are frozen.
    Paused,
    /// The processes are asked to exit.
    Stopped,
    /// The processes are killed, and their peers get resets.
    Killed,
    /// The processes are killed, and no further packet leaves the node.
    PoweredOff,
}

impl Outage {
    /// Whether the processes get SIGKILL when the fault starts.
    pub fn kills(self) -> bool {
        match self {
            Outage::Killed | Outage::PoweredOff => true,
            Outage::None | Outage::Paused | Outage::Stopped => false,
        }
    }

    /// Whether the node is held when the fault starts, so that its supervisor does not restart it.
    /// The healing of such a fault must release the node.
    pub fn keeps_down(self) -> bool {
        match self {
            Outage::Stopped | Outage::Killed | Outage::PoweredOff => true,
            Outage::None | Outage::Paused => false,
        }
    }
}
