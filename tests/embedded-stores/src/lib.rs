//! SQLite, LMDB and sled, unchanged, as hosts of a set workload.

mod server;
pub mod stores;
#[cfg(test)]
mod tests;

use aftermath::builder::Workload;
use aftermath::history::Model;
use aftermath::{Scenario, ServiceEntry, ServiceScenario, System, service};
use server::{perform, serve};
use std::time::Duration;
use stores::Store;

/// Two clients add numbers to a store from 100 ms to 500 ms, and it must keep each one that it
/// acknowledged. The variant `durable` has the store's durable setting, and `control` lacks it.
pub fn scenario<S: Store>() -> ServiceScenario {
    let system = |system: &mut System| {
        let is_durable = system.variant() == "durable";
        system.fresh_globals();
        system.host("store", move |_| serve::<S>(is_durable)).clients("client", 2, |_| perform);
    };
    let ms = Duration::from_millis;
    let workload = Workload::of(Model::Set).rate_per_s(40).length(ms(400)).after(ms(50));
    Scenario::of(ServiceEntry { variants: &["durable", "control"], ..service(S::NAME, system) })
        .workload(workload)
        .warm_up(ms(100))
        .drain_within(ms(500))
}
