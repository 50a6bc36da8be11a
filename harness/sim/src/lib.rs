//! Tests a tokio service under crashes, partitions and disk faults, in a deterministic simulation.
//!
//! On Linux, the service runs unmodified. On macOS, it takes its sockets and files from
//! `aftermath-net`. A test declares its hosts, the client that sends inputs and the sink that
//! observes outputs. Each run is compared with a reference run without faults.
//!
//! ```no_run
//! # use aftermath_sim as aftermath;
//! use aftermath::{Guarantee, Scenario, Sink, System};
//! # use std::io::Result;
//! # async fn serve(_peer: &str) -> Result<()> { Ok(()) }
//! # async fn publish(_id: u64) -> Result<()> { Ok(()) }
//! # async fn consume(_each: impl Fn(u64)) -> Result<()> { Ok(()) }
//!
//! let system = |system: &mut System| {
//!     system
//!         .fresh_globals()
//!         .host("a", |_| serve("b"))
//!         .host("b", |_| serve("a"))
//!         .source("client", |input| publish(input.id))
//!         .sink("consumer", |sink: Sink| consume(move |id| sink.output(id, "")));
//! };
//! Scenario::service("queue", system)
//!     .claims(Guarantee::AtLeastOnce)
//!     .fault("process-crash", "a", "700ms..2s", "1s")
//!     .run()
//!     .assert_held();
//! ```
//!
//! [`ServiceScenario::explore`] searches for a failing schedule, so that you write no fault.
//!
//! A store, a counter or a lock is judged by the [`history`] of its clients instead.
//!
//! Services run on Linux and macOS. The package `aftermath-test` has the same API, and adds
//! recovery strategies, HTML reports and the command line.

#![warn(missing_docs)]

#[cfg(unix)]
mod checker;
mod error;
#[cfg(unix)]
mod explored;
mod results;
mod scenario;

// The dependency switches the sockets and files of the service under test to the simulation.
use aftermath_net as _;

pub use aftermath_core::claims::Claims as Guarantee;
pub use aftermath_core::{OptionDoc, OptionKind, Options, Registry, ServiceEntry};
pub use aftermath_record::record::{Record, Status};
#[cfg(unix)]
pub use aftermath_service::{Answers, Host, Input, Inputs, Sink, System, fs, net};
pub use error::Error;
#[cfg(unix)]
pub use explored::{Explored, ExploredCase};
pub use results::Results;
pub use scenario::Scenario;
#[cfg(unix)]
pub use scenario::{
    Exploration, ServiceScenario, service, service_with_options, service_with_warning,
};

/// The parts of a [`Record`]. Later versions can add fields to them.
pub mod record {
    pub use aftermath_record::application::{Application, Cost, Output};
    pub use aftermath_record::conditions::{
        Checkpoints, Conditions, HeldBack, Loss, NuisanceCost, Overload, Reader, Restarts,
        SinkErrors, TimeoutInReach,
    };
    pub use aftermath_record::evidence::Unproven;
    pub use aftermath_record::format::coverage::{Covered, RunCoverage};
    pub use aftermath_record::format::monthly::Monthly;
    pub use aftermath_record::format::step::{Step, Stepping};
    pub use aftermath_record::grounds::{Grounds, Property, Violation};
    pub use aftermath_record::history::{
        Anomaly, Availability, ClientTally, Dependency, Event, History, Interval, LastError,
        LeftOutFault, NodeExits, Operation, Tenure, WhyLeftOut,
    };
    pub use aftermath_record::program_steps::{
        CallSource, KnownAs, PlannedFault, PlannedStep, PointAction, ProgramSteps, ShownPoint,
        SourceLine, StepFault, SweepPlan, TimedCrash, TriedStep,
    };
    pub use aftermath_record::quantity::Number;
    pub use aftermath_record::record::{
        BackPressure, CaseName, Check, Checker, Claimed, Computer, Counts, Demanded, Disruption,
        Fault, Guarantee, InputCounts, Overhead, PlannedStop, Rate, Recovery, Rescaling,
        RunIdentity, SourceLag, Time, Traffic, Unreached, ValueClass, Witness,
    };
    pub use aftermath_record::system::System;
}

/// The typed arguments of [`ServiceScenario`]: faults, workloads and expectations.
#[cfg(unix)]
pub mod builder {
    pub use crate::scenario::expect::{Amount, Expect};
    pub use crate::scenario::fault::{At, Fault, Link, Target};
    pub use crate::scenario::workload::Workload;
    pub use aftermath_record::quantity::Quantity;
    pub use aftermath_record::record::ValueClass;
    /// Whether outputs are lost, duplicated, both or neither.
    pub use aftermath_scenario::config::DeliveryWord as Delivery;
}

/// Testing by history: the calls that [`System::clients`] perform, and checkers of their outcomes.
#[cfg(unix)]
pub mod history {
    pub use crate::checker::with_checker;
    pub use aftermath_core::check::{
        Anomaly, AnomalyKind, Budget, Call, CheckOptions, Consumers, Dependency, DependencyKind,
        Explained, Isolation, Model, Operation, Outcome, Report, Rules, StaleReads, Value, Verdict,
        check, check_with,
    };
    pub use aftermath_service::ClientError;
}
