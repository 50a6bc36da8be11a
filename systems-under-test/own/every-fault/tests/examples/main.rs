//! The three example services, each in its correct variant.

mod outcomes;
mod same_seed;

#[path = "../../../replicated-log/tests/system/mod.rs"]
mod log_system;
#[path = "../../../queue/tests/system/mod.rs"]
mod queue_system;
#[path = "../../../shop/tests/system/mod.rs"]
mod shop_system;

use aftermath::{Guarantee, Scenario, ServiceEntry, ServiceScenario};

/// A service and its fault targets.
struct Example {
    service: ServiceEntry,
    claims: Guarantee,
    /// The host that serves clients.
    host: &'static str,
    /// The link between the client and a host.
    link: &'static str,
    /// A link between two hosts.
    inner_link: &'static str,
}

impl Example {
    fn scenario(&self) -> ServiceScenario {
        Scenario::of(self.service.clone()).claims(self.claims).inputs(300, 200)
    }
}

fn examples() -> [Example; 3] {
    [
        Example {
            service: ServiceEntry { variants: &["safe"], ..queue_system::queue() },
            claims: Guarantee::AtLeastOnce,
            host: "a",
            link: "client <-> a",
            inner_link: "a <-> b",
        },
        Example {
            service: ServiceEntry { variants: &["checked"], ..shop_system::shop() },
            claims: Guarantee::ExactlyOnce,
            host: "shop",
            link: "client <-> shop",
            inner_link: "shop <-> bank",
        },
        Example {
            service: log_system::replicated_log(),
            claims: Guarantee::ExactlyOnce,
            host: "leads",
            link: "writer <-> node-1",
            inner_link: "node-1 <-> node-2",
        },
    ]
}
