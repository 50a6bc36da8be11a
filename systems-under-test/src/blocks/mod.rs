//! Building blocks of replicas, sources and sinks. None of them knows a strategy.

pub mod alignment;
mod carried_replay;
mod downstream;
pub mod inbox;
mod log;
pub mod membership;
mod out_edge;
pub mod outbox;
pub mod ports;
pub mod task;
mod tracked;

pub use alignment::{Alignment, Step};
pub use carried_replay::{CarriedReplay, QueuedInput};
pub use inbox::{Inbox, InboxState};
pub use membership::{Change, Membership};
pub use outbox::Outbox;
pub use ports::Ports;
pub use task::Task;
pub use tracked::empty_journal;
