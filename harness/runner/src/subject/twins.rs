//! Reference runs of services. Cases that differ in their faults alone share them: each run
//! of a service needs a process, and strategies do not.

use crate::plan::service_twin;
use aftermath_core::hosts::{HostsPlan, NoRun, Seen};
use aftermath_core::seed::Seed;
use aftermath_scenario::config::{Scenario, ServiceConfig};
use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

/// So many are kept. All cases of a seed are run before the next seed, so old ones are not needed.
const KEPT_MAX: usize = 32;

/// The result of the reference run, or why it has none.
pub type Twin = Result<Seen, NoRun>;

/// The name of a service or engine, its options, and its consumer with the folder of that.
type SystemKey = (&'static str, BTreeMap<String, String>, Option<(Vec<String>, PathBuf)>);

struct Known {
    service: SystemKey,
    plan: HostsPlan,
    twin: Arc<OnceLock<Twin>>,
}

#[derive(Default)]
pub struct Twins(Mutex<VecDeque<Known>>);

impl Twins {
    /// Calls `then` with the reference run of a seed. `make` runs it, unless another case has.
    pub(super) fn with<T>(
        &self,
        scenario: &Scenario,
        config: &ServiceConfig,
        seed: u64,
        make: impl FnOnce(&HostsPlan) -> Twin,
        then: impl FnOnce(&Twin) -> T,
    ) -> T {
        let consumer = config.engine.as_ref().and_then(|engine| engine.consumer.clone());
        let consumer = consumer.map(|command| (command, scenario.folder().to_path_buf()));
        let service = (config.service.name, config.options.clone(), consumer);
        let plan = service_twin(config, Seed(seed));
        let mut known = self.0.lock().expect("no run panicked");
        let same = known.iter().find(|own| own.service == service && own.plan == plan);
        let twin = match same {
            Some(own) => Arc::clone(&own.twin),
            None => {
                let twin = Arc::default();
                known.truncate(KEPT_MAX - 1);
                known.push_front(Known { service, plan: plan.clone(), twin: Arc::clone(&twin) });
                twin
            }
        };
        drop(known);
        // Whoever wants a run that another thread makes waits for it here.
        then(twin.get_or_init(|| make(&plan)))
    }
}
