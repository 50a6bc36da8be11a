//! Reference runs of services. Cases that differ in their faults alone share them: each run
//! of a service needs a process, and strategies do not.

use aftermath_core::hosts::{HostsPlan, RunError, RunResult};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::service_reference;
use aftermath_scenario::config::{Scenario, ServiceConfig};
use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

/// The most reference runs in the cache. All cases of a seed are run before the next seed, so
/// old ones are not needed.
const KEPT_MAX: usize = 32;

/// The result of the reference run, or why it has none.
pub type ReferenceRun = Result<RunResult, RunError>;

/// The name of a service or engine, its options, and its consumer with the folder of that.
type SystemKey = (&'static str, BTreeMap<String, String>, Option<(Vec<String>, PathBuf)>);

struct Known {
    service: SystemKey,
    plan: HostsPlan,
    reference: Arc<OnceLock<ReferenceRun>>,
}

#[derive(Default)]
pub struct ReferenceCache(Mutex<VecDeque<Known>>);

impl ReferenceCache {
    /// Calls `then` with the reference run of a seed. `make` runs it, unless another case has.
    pub(super) fn with<T>(
        &self,
        scenario: &Scenario,
        config: &ServiceConfig,
        seed: u64,
        make: impl FnOnce(&HostsPlan) -> ReferenceRun,
        then: impl FnOnce(&ReferenceRun) -> T,
    ) -> T {
        let consumer = config.engine().and_then(|engine| engine.consumer.clone());
        let consumer = consumer.map(|command| (command, scenario.folder().to_path_buf()));
        let service = (config.service.name, config.options.clone(), consumer);
        let plan = service_reference(config, Seed(seed));
        let mut known = self.0.lock().expect("no run panicked");
        let same = known.iter().find(|entry| entry.service == service && entry.plan == plan);
        let reference = match same {
            Some(own) => Arc::clone(&own.reference),
            None => {
                let reference = Arc::default();
                known.truncate(KEPT_MAX - 1);
                known.push_front(Known {
                    service,
                    plan: plan.clone(),
                    reference: Arc::clone(&reference),
                });
                reference
            }
        };
        drop(known);
        // Whoever wants a run that another thread makes waits for it here.
        then(reference.get_or_init(|| make(&plan)))
    }
}
