//! The sweep of a service: one run from the start for each crash point.

use aftermath_core::faults::FaultEntry;
use aftermath_core::seed::Seed;
use aftermath_record::record::{Record, RunIdentity};
use aftermath_record::timeline::Timeline;
use aftermath_reports::sweep::{Crash, CrashTable};
use aftermath_runner::explore::crash_points::{CrashPoint, crash_points};
use aftermath_runner::judge::record::RunId;
use aftermath_runner::plan::settled_service;
use aftermath_runner::subject::activity::Activity;
use aftermath_runner::subject::generated::{of_seed, with_faults};
use aftermath_runner::subject::references::ReferenceCache;
use aftermath_runner::subject::{Subject, of_service};
use aftermath_runner::threads::in_order;
use aftermath_scenario::Heading;
use aftermath_scenario::config::{Expect, Scenario, ServiceCase};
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

    /// The table of the records that [`ServiceSweep::run`] returned.
    pub fn table(&self, records: &[Record]) -> CrashTable<'_> {
        let points = self.own.iter().map(|nth| &self.points[*nth]);
        let crashes = points.zip(records).map(|(point, record)| Crash {
            point: &point.kind,
            fault: point.fault.settings.entry().name,
            status: record.status,
        });
        CrashTable {
            variant: self.case.config.label(),
            case: &self.case.name,
            seed: self.seed,
            crashes: crashes.collect(),
            possible: self.all,
        }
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
