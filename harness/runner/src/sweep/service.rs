//! The sweep of a service: one run from the start for each crash point.

use crate::explore::crash_points::{CrashPoint, DOWN_NS, crash_points};
use crate::subject::activity::Activity;
use crate::subject::generated::{of_seed, with_faults};
use crate::subject::references::ReferenceCache;
use crate::subject::{Subject, of_service};
use aftermath_core::faults::{self, FaultEntry};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::settled_service;
use aftermath_judge::record::RunId;
use aftermath_judge::threads::in_order;
use aftermath_record::record::{Record, RunIdentity};
use aftermath_record::timeline::Timeline;
use aftermath_scenario::Heading;
use aftermath_scenario::config::{Expect, Scenario, ServiceCase};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Which crashes a sweep injects.
pub struct Crashes {
    pub kinds: Vec<&'static FaultEntry>,
    /// How long a host stays down, ns.
    pub down_ns: Nanos,
    /// The most points; all if not set.
    pub limit: Option<usize>,
}

/// The kinds of crashes that a sweep has unless the user names others.
const DEFAULT_KINDS: [FaultKind; 2] = [FaultKind::ProcessCrash, FaultKind::PowerLoss];

impl Crashes {
    /// The crashes of the `named` kinds, each once; the default ones if none is named.
    pub fn new(named: &[FaultKind], down_ns: Option<Nanos>, limit: Option<usize>) -> Crashes {
        let chosen = if named.is_empty() { &DEFAULT_KINDS[..] } else { named };
        let all = DEFAULT_KINDS.into_iter().chain([FaultKind::MachineLoss]);
        let kinds = all.filter(|kind| chosen.contains(kind)).map(faults::of).collect();
        Crashes { kinds, down_ns: down_ns.unwrap_or(DOWN_NS), limit }
    }
}

/// The sweep of one case under one variant.
pub struct ServiceSweep<'a> {
    scenario: &'a Scenario,
    /// Its written faults have fixed times, and no expectation: that is about the written run.
    case: ServiceCase,
    seed: u64,
    references: ReferenceCache,
    points: Vec<CrashPoint>,
    /// The numbers of the points that this shard runs.
    own: Vec<usize>,
    /// The number of crash points before the limit.
    all: usize,
}

impl<'a> ServiceSweep<'a> {
    /// Runs the case as it is written, to find its crash points.
    ///
    /// # Errors
    /// Returns why the case cannot be run, or that it has no point.
    pub fn new(
        scenario: &'a Scenario,
        case: &ServiceCase,
        seed: u64,
        &Crashes { ref kinds, down_ns, limit }: &Crashes,
    ) -> Result<Self, String> {
        let references = ReferenceCache::default();
        let mut case = of_seed(scenario, case, seed, &references).into_owned();
        case.config.faults = settled_service(&case.config, Seed(seed), 0);
        case.expect = Expect::default();
        let id = RunId { seed, stratum: None };
        of_service(scenario, &case, &references).preflight(id).map_err(|why| why.to_string())?;
        let place = format!("{}: case {} under {}", scenario.path, case.name, case.config.label());
        let activity = Activity::of(scenario, &case, seed, &references);
        let activity = activity.map_err(|why| format!("{place}: {why}"))?;
        let mut points = crash_points(&activity, kinds, down_ns);
        let all = points.len();
        if all == 0 {
            return Err(format!("{place}: no host sends, writes a file or sets a mark"));
        }
        points.truncate(limit.map_or(all, |limit| limit.saturating_mul(kinds.len())));
        let own = (0..points.len()).collect();
        Ok(ServiceSweep { scenario, case, seed, references, points, own, all })
    }

    /// Only the runs of one shard, which is given by its index and the number of shards.
    #[must_use]
    pub fn in_shard(self, (index, shards): (usize, usize)) -> Self {
        ServiceSweep { own: (index..self.points.len()).step_by(shards).collect(), ..self }
    }

    /// The number of runs of the sweep, or of its shard.
    pub fn runs(&self) -> usize {
        self.own.len()
    }

    /// Makes the runs in the order of their points, until `stop` is set. Calls `done` after each.
    pub fn run(&self, jobs: usize, stop: &AtomicBool, done: &(dyn Fn() + Sync)) -> Vec<Record> {
        let run = |place: usize| {
            let record = self.with_subject(self.own[place], |subject, id| subject.run(id).record);
            done();
            record
        };
        in_order(self.own.len(), jobs, run, |_| stop.load(Ordering::Relaxed))
    }

    /// The timeline of a run, if it is of this sweep and has one.
    pub fn timeline(&self, run: &RunIdentity) -> Option<Timeline> {
        if self.case.name != run.case || self.case.config.label() != run.strategy {
            return None;
        }
        self.with_subject(run.stratum? as usize, |subject, id| subject.timeline(id, None))
    }

    /// A scenario that repeats the nth run, for a file in `directory`.
    pub fn to_toml(&self, nth: usize, directory: &Path) -> String {
        let seeds = self.seed..self.seed.saturating_add(1);
        let expect = &Expect::default();
        let heading = Heading { about: "", seeds, expect, directory };
        self.with_subject(nth, |subject, _| subject.to_toml(&heading))
    }

    pub fn case(&self) -> &ServiceCase {
        &self.case
    }

    /// The points of the runs that [`ServiceSweep::run`] makes, in their order.
    pub fn points(&self) -> impl Iterator<Item = &CrashPoint> {
        self.own.iter().map(|nth| &self.points[*nth])
    }

    /// The number of crash points, those that the limit and the shard leave out included.
    pub fn possible_runs(&self) -> usize {
        self.all
    }

    /// Calls `then` with the subject and the id of the nth run, whose stratum is that number.
    fn with_subject<T>(&self, nth: usize, then: impl FnOnce(&dyn Subject, RunId) -> T) -> T {
        let mut faults = self.case.config.faults.clone();
        faults.push(self.points[nth].fault.clone());
        let case = with_faults(self.scenario, &self.case, faults);
        let id = RunId { seed: self.seed, stratum: Some(nth as u32) };
        then(&*of_service(self.scenario, &case, &self.references), id)
    }
}
