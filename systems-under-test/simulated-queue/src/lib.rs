//! A simulated message queue, to compare with real ones: the same producer, consumer and faults,
//! in a deterministic simulation.
//!
//! ```text
//!  source ──▶ engine ──▶ consumer ──▶ sink
//! ```
//!
//! Its options model how Redis, PostgreSQL, NATS and others differ under faults.

#![cfg(unix)]
#![warn(missing_docs)]

mod broker;
mod clients;
mod protocol;
mod settings;
mod sink;
mod store;

use aftermath_core::claims::Claims;
use aftermath_core::hosts::{
    Capabilities, Hosts, HostsPlan, Request, Response, RunError, RunResult,
};
use aftermath_core::{EngineEntry, Registry};
use aftermath_service::{Service, System};
use settings::Settings;
use std::sync::{Arc, OnceLock};

static SERVICE: OnceLock<Service> = OnceLock::new();

/// Adds the simulated queue to a registry, as the engine `simulated`.
///
/// Call it first in `main`. Each run starts this program again as a subprocess, and there the
/// function does not return.
#[must_use]
pub fn with_simulated_queue(registry: Registry) -> Registry {
    SERVICE.get_or_init(|| Service::new("simulated", describe));
    registry.with_engine(EngineEntry {
        name: "simulated",
        summary: "a queue on the simulated network, with options that model the real engines",
        options: settings::OPTIONS,
        has_client: true,
        missing: || None,
        hosts: |options, _| Arc::new(Runs(Settings::of(&options))),
    })
}

fn service() -> &'static Service {
    SERVICE.get().expect("it was described before the engine was known")
}

/// The runs of a queue with these settings.
struct Runs(Settings);

impl Runs {
    /// A plan has a place for one text that tells variants apart.
    fn plan(&self, plan: &HostsPlan) -> HostsPlan {
        let variant = serde_json::to_string(&(&plan.variant, self.0)).expect("plain data");
        HostsPlan { variant, ..plan.clone() }
    }
}

impl Hosts for Runs {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        service().execute(&Request::Inputs(self.plan(request.inputs()?)))
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::SIMULATED_QUEUE
    }

    fn difference(&self, first: &RunResult, second: &RunResult) -> Option<String> {
        service().difference(first, second)
    }
}

fn describe(system: &mut System) {
    system.shared_globals();
    let (claim, settings): (String, Settings) =
        serde_json::from_str(system.variant()).expect("a plan of `Runs`");
    let claim = Claims::ALL.into_iter().find(|claims| claims.name() == claim);
    let claim = claim.unwrap_or_default();
    system
        .host("engine", move |_| broker::serve(settings))
        .host("consumer", move |_| clients::consume(claim))
        .source_stream("source", move |inputs| clients::produce(inputs, claim))
        .sink("sink", sink::watch);
}
