//! Repeats a run with a journal of provenance. Runs are deterministic and the journal has no
//! modelled cost, so the second run has the same events.

use crate::world::provenance::Provenance;
use crate::world::run::RunLog;
use crate::world::{Ended, EventWorld, Finished};
use aftermath_judge::outputs::Delivery;
use aftermath_systems::protocol::{NodeId, StreamId};
use aftermath_systems::provenance::{AdditionId, Aggregate, Emission, EmissionId, Journal};
use std::borrow::Cow;
use tracing::subscriber::{NoSubscriber, with_default};

/// Why the inputs of a run could not be counted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NoAccount {
    TooLarge,
    RerunDiffers,
    StateIsHidden,
    WrongDeclaration,
    Uncompared,
}

impl NoAccount {
    /// The cause and the remedy, as a sentence.
    pub fn reason(self) -> String {
        let why = match self {
            NoAccount::Uncompared => {
                "a filter or window has chosen them by wrong values; test the operators before and behind it separately"
            }
            NoAccount::TooLarge => {
                "their ids need too much memory; raise `memory_limit_mb`, or use fewer inputs"
            }
            NoAccount::RerunDiffers => {
                "the run changed when its snapshots held their ids; a strategy must not read the bytes of a state"
            }
            NoAccount::StateIsHidden => {
                "the nodes do not show their state; implement `Node::parts`"
            }
            NoAccount::WrongDeclaration => {
                "even without a fault, an output is not what its declared inputs give; check the operator's calls of `added` and `reported`"
            }
        };
        format!("missing and repeated inputs were not counted, because {why}")
    }
}

/// A run with the provenance of its results.
pub(super) struct Rerun<'a> {
    pub log: Cow<'a, RunLog>,
    pub journal: Journal,
    /// By node, the aggregates in its final state; `None` if it shows no tracked operator.
    pub final_states: Vec<Option<Vec<(Aggregate, AdditionId)>>>,
}

impl<'a> Rerun<'a> {
    /// Repeats a run, unless it has kept a journal the first time.
    pub fn of(run: &'a RunLog) -> Result<Rerun<'a>, NoAccount> {
        if let Some(kept) = run.provenance.as_ref().and_then(|kept| kept.take()) {
            let Provenance { journal, final_states } = kept;
            return Ok(Rerun { log: Cow::Borrowed(run), journal, final_states });
        }
        let plan = &run.plan;
        let (finished, Provenance { journal, final_states }) =
            Provenance::record(plan, plan.limits.results_bytes / 2, || simulate_again(run));
        let log = RunLog::of(plan, finished, Vec::new());
        if journal.is_full() || log.exceeded().is_some() {
            return Err(NoAccount::TooLarge);
        }
        let is_same =
            run.is_fork() || (log.handlers(), log.length_ns) == (run.handlers(), run.length_ns);
        if log.ended != Ended::Drained || !is_same {
            return Err(NoAccount::RerunDiffers);
        }
        Ok(Rerun { log: Cow::Owned(log), journal, final_states })
    }

    pub fn emission(&self, id: EmissionId) -> &Emission {
        &self.journal.emissions[id as usize]
    }

    /// Whether an output comes from an operator whose outputs are in the journal.
    pub fn tracks(&self, output: &Delivery) -> bool {
        self.journal.tracks(StreamId(output.route.stream))
    }

    /// The emission of an output by the last operator before its sink.
    pub fn emission_of(&self, output: &Delivery) -> Option<EmissionId> {
        let semantic = self.log.plan.systems.output_paths.untagged(output.semantic);
        self.journal.find(StreamId(output.route.stream), semantic, &output.payload, output.at)
    }

    /// The emission of the window whose result an output passes on, if it does.
    pub fn window_of(&self, output: &Delivery) -> Option<&Emission> {
        self.journal.window_behind(self.emission_of(output)?)
    }
}

fn simulate_again(run: &RunLog) -> Finished {
    let mut world = EventWorld::new(&run.plan, false);
    world.logs_mut().for_each(|log| log.skips_hash = true);
    for (node, machine) in (0..).map(NodeId).zip(&run.nodes) {
        for (fault, awaited) in &machine.log.armed {
            world.arm(*fault, node, awaited.clone());
        }
    }
    // `replay` has printed the debug messages of this run already.
    if tracing::enabled!(target: "aftermath", tracing::Level::INFO) {
        with_default(NoSubscriber::new(), || world.finish())
    } else {
        world.finish()
    }
}
