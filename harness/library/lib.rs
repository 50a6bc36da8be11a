//! Tests how a stream processor recovers: runs a scenario under faults, compares every output with
//! the same run without faults, and fails a `#[test]` when a promise is broken.
//!
//! ```ignore
//! use aftermath::Scenario;
//!
//! #[test]
//! fn my_strategy_survives_the_loss_of_a_machine() {
//!     Scenario::load("tests/loss.toml").with(MY_STRATEGY).seeds(0..200).run().assert_held();
//! }
//! ```
//!
//! [`strategy`] has everything that a strategy is written with. [`cli::main`] is the whole command
//! `aftermath` with strategies and services of one's own.
//!
//! A service on tokio is tested in the same way. It takes its sockets from [`net`] and its files
//! from [`fs`]; outside a simulated run these are the ones of tokio. This part of the library is
//! there on Linux and macOS only.
//!
//! ```ignore
//! use aftermath::{Guarantee, Scenario, Sink, System};
//!
//! #[test]
//! fn accepted_messages_survive_a_crash() {
//!     let system = |system: &mut System| {
//!         system
//!             .host("a", |_| serve("a", "b"))
//!             .host("b", |_| serve("b", "a"))
//!             .source("client", |input| publish(input.id))
//!             .sink("consumer", |sink: Sink| consume(move |id| sink.output(id, "")));
//!     };
//!     Scenario::service("queue", system)
//!         .claims(Guarantee::AtLeastOnce)
//!         .fault("process-crash", "a", "700ms..2s", "1s")
//!         .run()
//!         .assert_held();
//! }
//! ```

#![warn(missing_docs)]

mod results;
mod scenario;

pub use aftermath_harness::scenario::claims::Claims as Guarantee;
pub use aftermath_harness::{Registry, ServiceEntry, cli};
pub use aftermath_reports::record::{Record, Status};
#[cfg(unix)]
pub use aftermath_service::{Answers, Host, Input, Inputs, Sink, System, fs, net};
pub use results::Results;
pub use scenario::Scenario;
#[cfg(unix)]
pub use scenario::{ServiceScenario, service};

/// The typed arguments of [`ServiceScenario`]: faults and expectations.
#[cfg(unix)]
pub mod builder {
    pub use crate::scenario::expect::{Amount, Expect};
    pub use crate::scenario::fault::{At, Fault, Link, Target};
    pub use aftermath_harness::scenario::config::DeliveryWord as Delivery;
    pub use aftermath_reports::quantity::Quantity;
    pub use aftermath_reports::record::ValueClass;
}

/// All that a recovery strategy is written with: `use aftermath::strategy::*;`.
pub mod strategy {
    pub use aftermath_systems::prelude::*;
}
