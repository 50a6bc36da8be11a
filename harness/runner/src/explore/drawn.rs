//! The case of one seed. With `all = true`, settings under which a sink gets no output are drawn
//! again, since their runs could show nothing. Only a run can tell: it depends on the input.

use crate::judge::metrics::idle::silent_sink;
use crate::plan::RunPlan;
use crate::scenario::config::{Case, RunConfig};
use crate::seed::Seed;
use crate::world::Ended;
use crate::world::run::run;
use std::borrow::Cow;
use std::rc::Rc;

impl Case {
    /// The case with the settings that this seed draws.
    pub fn of_seed(&self, seed: u64) -> Cow<'_, Case> {
        let Some(draws) = &self.draws else { return Cow::Borrowed(self) };
        let useful = |config: &RunConfig| !draws.draws_all() || feeds_its_sinks(config, Seed(seed));
        let (config, drawn) = draws.of_seed(seed, &useful);
        Cow::Owned(Case { config, drawn: Some(drawn), ..self.clone() })
    }
}

/// The dataflow runs without its strategies here. Otherwise a bug that loses all outputs would have
/// its settings drawn again. For the same reason a run that does not drain rejects nothing.
fn feeds_its_sinks(config: &RunConfig, seed: Seed) -> bool {
    let mut bare = RunConfig { protect: Vec::new(), rescale: None, plant: None, ..config.clone() };
    bare.cluster.sink = Default::default();
    let log = run(&Rc::new(RunPlan::twin(&bare, seed)), false);
    log.ended != Ended::Drained || (!log.deliveries.is_empty() && silent_sink(&log).is_none())
}
