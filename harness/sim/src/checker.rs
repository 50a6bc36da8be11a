//! Attaches a custom checker to a service.

use aftermath_core::check::{Checker, Operation, Verdict};
use aftermath_core::hosts::{
    Capabilities, Hosts, LossControl, Request, Response, RunError, Survey,
};
use aftermath_core::{OptionDoc, Options, ServiceEntry};
use std::sync::Arc;

/// Returns the service with a checker that replaces that of the workload's model. Use this for
/// scenario files; the builder has [`checker`](crate::ServiceScenario::checker).
pub fn with_checker(
    service: ServiceEntry,
    checker: impl Fn(&[Operation]) -> Verdict + Send + Sync + 'static,
) -> ServiceEntry {
    let hosts = Arc::new(Checked { hosts: service.hosts, checker: Arc::new(checker) });
    ServiceEntry { hosts, ..service }
}

struct Checked {
    hosts: Arc<dyn Hosts>,
    checker: Checker,
}

/// Without a history the checker would never be called, and its test would pass.
const NO_WORKLOAD: &str = "the service has a checker, but the scenario has no workload to record a \
                           history: call `.workload(…)`, or add `[workload]` to the file";

impl Hosts for Checked {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        match request {
            Request::Inputs(_) => Err(NO_WORKLOAD.into()),
            Request::Load(_) => self.hosts.execute(request),
        }
    }

    fn check(&self, request: &Request) -> Result<(), RunError> {
        self.hosts.check(request)
    }

    fn survey(&self, request: &Request) -> Result<Survey, RunError> {
        self.hosts.survey(request)
    }

    fn outliving_state(&self, control: &LossControl) -> Option<String> {
        self.hosts.outliving_state(control)
    }

    fn note(&self) -> Option<String> {
        self.hosts.note()
    }

    fn options(&self) -> &'static [OptionDoc] {
        self.hosts.options()
    }

    fn with_options(&self, options: &Options) -> Option<Arc<dyn Hosts>> {
        let hosts = self.hosts.with_options(options)?;
        Some(Arc::new(Checked { hosts, checker: Arc::clone(&self.checker) }))
    }

    fn checker(&self) -> Option<Checker> {
        Some(Arc::clone(&self.checker))
    }

    fn capabilities(&self) -> Capabilities {
        self.hosts.capabilities()
    }
}
