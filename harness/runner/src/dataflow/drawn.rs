//! The case of one seed. With `all = true`, settings under which a sink gets no output are drawn
//! again, since their runs could show nothing. Only a run can tell: it depends on the input.

use crate::dataflow::judge::metrics::idle::silent_sink;
use crate::dataflow::plan::RunPlan;
use crate::dataflow::world::Ended;
use crate::dataflow::world::run::run;
use aftermath_core::seed::Seed;
use aftermath_scenario::config::{Case, RunConfig};
use std::borrow::Cow;
use std::rc::Rc;

/// The case with the settings that this seed draws.
pub fn drawn_case(case: &Case, seed: u64) -> Cow<'_, Case> {
    let Some(draws) = &case.draws else { return Cow::Borrowed(case) };
    let useful = |config: &RunConfig| !draws.draws_all() || feeds_its_sinks(config, Seed(seed));
    let (config, drawn) = draws.of_seed(seed, &useful);
    Cow::Owned(Case { config, drawn: Some(drawn), ..case.clone() })
}

/// The dataflow runs without its strategies here. Otherwise a bug that loses all outputs would have
/// its settings drawn again. For the same reason a run that does not drain rejects nothing.
fn feeds_its_sinks(config: &RunConfig, seed: Seed) -> bool {
    let mut bare = RunConfig { protect: Vec::new(), rescale: None, plant: None, ..config.clone() };
    bare.cluster.sink = Default::default();
    let log = run(&Rc::new(RunPlan::twin(&bare, seed)), false);
    log.ended != Ended::Drained || (!log.deliveries.is_empty() && silent_sink(&log).is_none())
}
