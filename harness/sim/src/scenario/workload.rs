//! Typed workloads for [`ServiceScenario::workload`](crate::ServiceScenario::workload).

use super::values::{Keys, duration, percent, string};
use aftermath_core::check::{Consumers, Isolation, Model};
use std::time::Duration;

/// The operations of the clients, and what the service claims about them. A [`Model`] converts to
/// its workload with the default settings.
///
/// ```
/// # use aftermath_sim as aftermath;
/// use aftermath::builder::Workload;
/// use aftermath::history::Model;
///
/// let workload = Workload::of(Model::Set).reads().rate_per_s(50).single_leader();
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Workload(pub(super) Keys);

impl Workload {
    /// The workload of a model, which decides the calls and the checker.
    pub fn of(model: Model) -> Workload {
        Workload(Keys::default().with("kind", string(model.name())))
    }

    /// The most operations that each client starts per second; 20 by default.
    pub fn rate_per_s(self, per_s: u32) -> Workload {
        Workload(self.0.with("rate_per_s", per_s))
    }

    /// Clients also read during the load, which reveals stale reads. For models in which that is
    /// optional, such as a set, a log or a counter.
    pub fn reads(self) -> Workload {
        Workload(self.0.with("reads", true))
    }

    /// For transactions: the level that the service claims; strict serializability by default.
    pub fn isolation(self, level: Isolation) -> Workload {
        Workload(self.0.with("isolation", string(level.name())))
    }

    /// The number of keys in use at a time, of the partitions of a log, or of the accounts of a bank.
    /// By default 1, and 4 for transactions and banks.
    pub fn keys(self, keys: u32) -> Workload {
        Workload(self.0.with("keys", keys))
    }

    /// Values may be delivered in any order (`ordered = false`). For models that have an order, such
    /// as a queue or a log.
    pub fn unordered(self) -> Workload {
        Workload(self.0.with("ordered", false))
    }

    /// For a log with [`reads`](Workload::reads): declares that its consumers do not seek, so that a
    /// record which is skipped between two polls breaks the run.
    pub fn consumers(self, consumers: Consumers) -> Workload {
        Workload(self.0.with("consumers", string(consumers.name())))
    }

    /// Claims that two hosts never [lead](crate::Host::set_leader) at the same time.
    pub fn single_leader(self) -> Workload {
        Workload(self.0.with("single_leader", true))
    }

    /// The minimum duration of the load; 5 s by default.
    pub fn length(self, length: Duration) -> Workload {
        Workload(self.0.with("length", duration(length)))
    }

    /// How long the load continues after the last fault has healed; 3 s by default.
    pub fn after(self, time: Duration) -> Workload {
        Workload(self.0.with("after", duration(time)))
    }

    /// The share of its level before the first fault at which throughput counts as recovered; 0.8
    /// by default.
    ///
    /// # Panics
    /// If the share is not from 0.0 to 1.0.
    pub fn steady(self, share: f64) -> Workload {
        Workload(self.0.with("steady", percent("share", share)))
    }
}

impl From<Model> for Workload {
    fn from(model: Model) -> Workload {
        Workload::of(model)
    }
}
