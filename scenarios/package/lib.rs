//! Finds out what a system loses, duplicates or gets wrong when something fails: runs it under
//! injected faults, compares every output with a reference run, and fails a `#[test]` when a
//! guarantee is broken.
//!
//! A tokio service is tested with [`Scenario::service`], on Linux and macOS. Tests that need
//! nothing else build faster with the package `aftermath-sim`, which has the same API.
//!
//! A recovery strategy is written with [`strategy`], and tested with a scenario file:
//!
//! ```no_run
//! use aftermath::Scenario;
//! # use aftermath_systems::strategies::amnesia::ENTRY as MY_STRATEGY;
//!
//! Scenario::load("tests/loss.toml").with(MY_STRATEGY).seeds(0..200).run().assert_held();
//! ```
//!
//! [`cli::main`] is the whole `aftermath` command, with your strategies and services added.

#![warn(missing_docs)]

pub use aftermath_harness::cli;
pub use aftermath_sim::*;

/// Everything that a recovery strategy is written with: `use aftermath::strategy::*;`.
pub mod strategy {
    pub use aftermath_systems::blocks::InboxState;
    pub use aftermath_systems::claim::UnderRepair;
    pub use aftermath_systems::operator::State;
    pub use aftermath_systems::prelude::*;
    pub use aftermath_systems::protocol::{
        Bytes, InstanceId, OperatorId, Position, Request, RequestId, SaveKey, SenderStamp,
        StreamId, Transaction,
    };

    /// The parts of a [`Plan`].
    pub mod plan {
        pub use aftermath_systems::plan::{
            ChannelPlan, EdgeContract, EdgePlan, InstancePlan, NodePlan, OperatorPlan,
            OperatorRole, Partitioning, Settings,
        };
    }
}

/// Everything that an operator is written with: `use aftermath::operator::*;`.
pub mod operator {
    pub use aftermath_systems::kinds::OperatorKind;
    pub use aftermath_systems::operator::{
        Aggregate, Extent, InputChannel, Operator, OperatorClass, Output, Outputs, Release, Span,
        State, StatePart, StateReader, StateWriter, StatelessOperator, mix,
    };
    pub use aftermath_systems::options::{OptionDoc, OptionKind, Options};
    pub use aftermath_systems::protocol::{
        DeliveryId, Field, Nanos, Payload, Position, Positions, SemanticId, StreamId, Symbol, Tuple,
    };
}
