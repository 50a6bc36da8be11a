//! A storage crate, unchanged, as the host of a set workload.

mod server;
mod store;

use aftermath::builder::Workload;
use aftermath::history::Model;
use aftermath::{Scenario, ServiceEntry, ServiceScenario, System, service};
use server::{Settings, host, perform};
use std::time::Duration;
pub use store::{Error, Result, Store, decode, encode};

/// Two clients add about 50 numbers to a store, which must keep each one that it acknowledged.
///
/// | Variant | The host |
/// |---|---|
/// | `durable` | acknowledges after the durable call, and creates the store atomically |
/// | `in-place` | the same, but the crate creates the store in its final directory |
/// | `control` | as `durable`, without the durable call |
pub fn scenario<S: Store>() -> ServiceScenario {
    let system = |system: &mut System| {
        let settings = Settings {
            is_durable: system.variant() != "control",
            creates_in_place: system.variant() == "in-place",
        };
        system.fresh_globals();
        system.host("store", move |_| host::<S>(settings)).clients("client", 2, |_| perform);
    };
    let ms = Duration::from_millis;
    let variants = &["durable", "in-place", "control"];
    let workload = Workload::of(Model::Set).rate_per_s(50).length(ms(500)).after(ms(50));
    Scenario::of(ServiceEntry { variants, ..service(S::NAME, system) })
        .workload(workload)
        .warm_up(ms(100))
        .drain_within(ms(500))
}
