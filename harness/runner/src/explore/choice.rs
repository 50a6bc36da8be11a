//! Chooses the code for a case of any kind: its [`Subject`], and the steps that shrink it.

#[cfg(feature = "dataflows")]
use crate::dataflow::{
    self,
    failures::FailuresSubject,
    stepping::{PlacedCase, SteppedSubject},
    subject::StrategySubject,
};
use crate::shrink::{self, Limits, ShrinkError, Shrunk};
use crate::subject::generated::of_seed;
use crate::subject::references::ReferenceCache;
use crate::subject::{Subject, of_service};
use aftermath_judge::record::RunId;
use aftermath_record::format::step::Step;
use aftermath_record::timeline::Timeline;
use aftermath_scenario::config::{AnyCase, Scenario, Worlds};
#[cfg(feature = "dataflows")]
use aftermath_streams::{drawn::drawn_case, sharing};

/// Calls `then` with the subject of a case, under the settings that a seed draws. `worlds` is for
/// strategies, and `references` for services.
///
/// # Panics
/// If the case is of a strategy, and the feature `dataflows` is off.
pub fn with_subject<T>(
    scenario: &Scenario,
    case: AnyCase,
    seed: u64,
    worlds: Worlds,
    references: &ReferenceCache,
    then: impl FnOnce(&dyn Subject) -> T,
) -> T {
    with_sharing(scenario, case, (seed, worlds), (references, None), then)
}

/// The reference run that consecutive cases of strategies share on one thread.
#[derive(Default)]
pub(super) struct Shared(#[cfg(feature = "dataflows")] sharing::SharedReference);

/// Equal for the cases of a scenario that are likely to share their reference runs.
pub(super) fn family(case: AnyCase, worlds: Worlds) -> Option<String> {
    match (case, worlds) {
        #[cfg(feature = "dataflows")]
        (AnyCase::Strategy(case), worlds) if case.draws.is_none() => {
            Some(sharing::key(&case.config, worlds))
        }
        _ => None,
    }
}

/// As [`with_subject`], for one of several cases that may share a reference run.
#[cfg_attr(not(feature = "dataflows"), expect(unused_variables))]
pub(super) fn with_sharing<T>(
    scenario: &Scenario,
    case: AnyCase,
    (seed, worlds): (u64, Worlds),
    (references, shared): (&ReferenceCache, Option<&Shared>),
    then: impl FnOnce(&dyn Subject) -> T,
) -> T {
    match case {
        AnyCase::Service(case) => {
            then(&*of_service(scenario, &of_seed(scenario, case, seed, references), references))
        }
        #[cfg(feature = "dataflows")]
        AnyCase::Strategy(case) => {
            let case = &drawn_case(case, seed);
            let own = Shared::default();
            if let Some(subject) =
                FailuresSubject::of(scenario, case, worlds, &shared.unwrap_or(&own).0)
            {
                return then(&subject);
            }
            if case.config.stepped_fault().is_some() {
                return then(&SteppedSubject::new(scenario, case, worlds));
            }
            then(&match shared {
                Some(shared) => StrategySubject::sharing(scenario, case, worlds, &shared.0),
                None => StrategySubject::new(scenario, case, worlds),
            })
        }
        #[cfg(not(feature = "dataflows"))]
        AnyCase::Strategy(_) => {
            panic!("the world `{}` needs the feature `dataflows`", worlds.name())
        }
    }
}

/// Makes a run again, in the event world, and returns its timeline if it has one. If the run is a
/// step, knowing that `step` saves making all the others to find it.
pub(super) fn timeline(
    scenario: &Scenario,
    case: AnyCase,
    id: RunId,
    step: Option<Step>,
) -> Option<Timeline> {
    match (case, step) {
        #[cfg(feature = "dataflows")]
        (AnyCase::Strategy(case), Some(step)) => {
            let case = drawn_case(case, id.seed);
            let placed =
                match FailuresSubject::of(scenario, &case, Worlds::Events, &Default::default()) {
                    Some(failures) => failures.placed(id, Some(step)),
                    None => PlacedCase::at(&case, step).case.into_owned(),
                };
            StrategySubject::new(scenario, &placed, Worlds::Events).timeline(id, None)
        }
        _ => {
            let references = &ReferenceCache::default();
            with_subject(scenario, case, id.seed, Worlds::Events, references, |subject| {
                subject.timeline(id, None)
            })
        }
    }
}

/// Shrinks a run; of a strategy, in the event world.
///
/// # Errors
/// When it is not broken, or cannot be written out.
///
/// # Panics
/// As [`with_subject`].
pub fn shrink<'a>(
    scenario: &Scenario,
    case: impl Into<AnyCase<'a>>,
    id: RunId,
    limits: &Limits,
) -> Result<Shrunk, ShrinkError> {
    match case.into() {
        AnyCase::Service(case) if case.config.cluster().is_some() => {
            shrink::cluster::shrink(scenario, case, id, limits, &|_| ()).map(|(shrunk, _)| shrunk)
        }
        AnyCase::Service(case) => shrink::service::shrink(scenario, case, id, limits),
        #[cfg(feature = "dataflows")]
        AnyCase::Strategy(case) => dataflow::shrink::shrink(scenario, case, id, limits),
        #[cfg(not(feature = "dataflows"))]
        AnyCase::Strategy(_) => panic!("strategies need the feature `dataflows`"),
    }
}
