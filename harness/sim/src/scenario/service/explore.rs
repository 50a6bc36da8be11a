//! The builder's search for a failing fault schedule.

use super::super::values::{Keys, strings};
use super::{ServiceScenario, progress};
use crate::Explored;
use aftermath_core::faults;
use aftermath_runner::explore::fault_search::{Budget, CLIENT_VANISH, PREEMPTION, explore};
use aftermath_scenario::config::Swarm;
use aftermath_tables::diagnostic::nearest;

/// The largest budget. The records of all runs are kept in memory.
const RUNS_MAX: usize = 1_000_000;

/// The budget and the fault model of [`ServiceScenario::explore`].
///
/// By default, hosts crash, lose power, get SIGTERM, pause and slow down; links are cut, slow,
/// lossy and reset; and disks are slow or return errors. A correct service survives all of that.
/// Machine loss, disks that lie, clock faults and redelivery need [`with`](Self::with).
///
/// ```
/// # use aftermath_sim as aftermath;
/// let exploration = aftermath::Exploration::runs(1000).aimed().with(&["machine-loss"]);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Exploration {
    runs: usize,
    shrink_runs: u32,
    at_most_down: u32,
    at_most_faults: u32,
    kinds: Vec<&'static str>,
    /// As a scenario writes them.
    targets: Option<String>,
    threads: usize,
    is_aimed: bool,
    /// Whether the aimed order adds `preemption`, because no call has named or excluded it.
    adds_preemption: bool,
    /// The same for `client-vanish`.
    adds_vanishing: bool,
}

impl Exploration {
    /// Makes at most `runs` runs with faults for each case and variant.
    ///
    /// # Panics
    /// Unless `runs` is from 1 to 1,000,000.
    #[track_caller]
    pub fn runs(runs: usize) -> Exploration {
        assert!(
            (1..=RUNS_MAX).contains(&runs),
            "an exploration needs from 1 to {RUNS_MAX} runs, not {runs}; try `runs(1000)`"
        );
        Exploration {
            runs,
            shrink_runs: 200,
            at_most_down: 1,
            at_most_faults: Swarm::default().most,
            kinds: Swarm::SERVICE_KINDS.to_vec(),
            targets: None,
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            is_aimed: false,
            adds_preemption: true,
            adds_vanishing: true,
        }
    }

    /// Tries the likeliest faults first: just after an acknowledgement, between a write and its
    /// fsync, at a disk call, just after a reconnect, and during the recovery from an earlier fault.
    /// What a run reaches decides where later runs add a fault. A quarter of the runs stay random.
    /// Up to two runs in ten abort requests, let clients vanish or repeat one fault, to find
    /// leaks. `without(&["client-vanish"])` keeps all clients from vanishing.
    ///
    /// Disks also fail in more ways: `power-loss` has `independent_size`, and `storage-refuse` has
    /// `partial_writes` and `drops_pages`. If the threads of a host take locks, the last eighth of the
    /// runs has the fault `preemption`.
    pub fn aimed(self) -> Exploration {
        Exploration { is_aimed: true, ..self }
    }

    /// The most nodes that are crashed, stopped or paused at once; 1 by default. A node that has
    /// lost its disk counts for the rest of the run.
    ///
    /// # Panics
    /// If `nodes` is 0.
    #[track_caller]
    pub fn at_most_down(self, nodes: u32) -> Exploration {
        assert!(
            nodes > 0,
            "`at_most_down` must be at least 1; to keep all nodes up, name other faults with `only`"
        );
        Exploration { at_most_down: nodes, ..self }
    }

    /// The most faults in one run; 4 by default. A repeated fault counts as one, and a value below 4
    /// turns repetition off.
    ///
    /// # Panics
    /// If `faults` is 0.
    #[track_caller]
    pub fn at_most_faults(self, faults: u32) -> Exploration {
        assert!(faults > 0, "`at_most_faults` must be at least 1, or nothing is tested");
        Exploration { at_most_faults: faults, ..self }
    }

    /// Adds kinds of fault, named as by `aftermath list faults`: `["machine-loss"]`.
    ///
    /// # Panics
    /// If a kind is unknown.
    #[track_caller]
    pub fn with(self, kinds: &[&str]) -> Exploration {
        let mut own = self.without(kinds);
        for kind in kinds {
            own.kinds.push(known(kind));
        }
        own
    }

    /// Removes kinds of fault.
    ///
    /// # Panics
    /// If a kind is unknown.
    #[track_caller]
    pub fn without(mut self, kinds: &[&str]) -> Exploration {
        for kind in kinds {
            let kind = known(kind);
            self.kinds.retain(|other| *other != kind);
            self.adds_preemption &= kind != PREEMPTION;
            self.adds_vanishing &= kind != CLIENT_VANISH;
        }
        self
    }

    /// Injects only these kinds of fault.
    ///
    /// # Panics
    /// If a kind is unknown.
    #[track_caller]
    pub fn only(self, kinds: &[&str]) -> Exploration {
        Exploration { kinds: Vec::new(), adds_preemption: false, adds_vanishing: false, ..self }
            .with(kinds)
    }

    /// Limits faults to these hosts and links: `["a", "a <-> b", "b -> c"]`, or `"a <-> *"` for all
    /// links of a host. By default all can fail.
    pub fn targets(self, targets: &[&str]) -> Exploration {
        Exploration { targets: Some(strings(targets)), ..self }
    }

    /// Spends at most `runs` more runs on shrinking a failure; 200 by default.
    pub fn shrink_runs(self, runs: u32) -> Exploration {
        Exploration { shrink_runs: runs, ..self }
    }

    /// Makes so many runs at once; by default one for each core. The result does not depend on it.
    ///
    /// # Panics
    /// If `threads` is 0.
    #[track_caller]
    pub fn threads(self, threads: usize) -> Exploration {
        assert!(threads > 0, "an exploration needs at least 1 thread");
        Exploration { threads, ..self }
    }
}

#[track_caller]
fn known(kind: &str) -> &'static str {
    let names = faults::ALL.iter().map(|fault| fault.name);
    let Some(name) = names.clone().find(|name| *name == kind) else {
        let hint = match nearest(kind, names.clone()) {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("there are {}", names.collect::<Vec<_>>().join(", ")),
        };
        panic!("unknown fault `{kind}`; {hint}");
    };
    name
}

impl ServiceScenario {
    /// Searches for faults that break the claimed guarantee, instead of running written ones.
    ///
    /// Prefer an [aimed](Exploration::aimed) search. Otherwise half of the runs crash a host right
    /// after one of its sends, file operations or marks, and the others have a random schedule. The
    /// search stops at the first failure and shrinks it. The result is the same each time. It uses
    /// the first 16 [seeds](Self::seeds). A long search prints its progress to stderr every 10 s.
    ///
    /// ```no_run
    /// # use aftermath_sim as aftermath;
    /// use aftermath::{Exploration, Guarantee, Scenario};
    /// # fn system(_: &mut aftermath::System) {}
    ///
    /// Scenario::service("queue", system)
    ///     .claims(Guarantee::AtLeastOnce)
    ///     .inputs(50, 25)
    ///     .explore(Exploration::runs(1000).aimed())
    ///     .assert_held();
    /// ```
    ///
    /// # Panics
    /// As [`run`](Self::run), if the scenario has written faults, or if no kind of fault has a
    /// target.
    #[track_caller]
    pub fn explore(&self, exploration: Exploration) -> Explored {
        let Exploration {
            runs,
            shrink_runs,
            at_most_down,
            at_most_faults,
            mut kinds,
            targets,
            threads,
            is_aimed,
            adds_preemption,
            adds_vanishing,
        } = exploration;
        assert!(!kinds.is_empty(), "the exploration has no kind of fault left; name one in `only`");
        assert!(
            self.faults.is_empty(),
            "`explore` generates all faults; remove `fault` and `inject`, or call `run` instead"
        );
        if is_aimed && adds_preemption {
            kinds.push(PREEMPTION);
        }
        let mut swarm = Keys::default()
            .with("kinds", strings(&kinds))
            .with("most", at_most_faults)
            .with("at_most_down", at_most_down);
        if let Some(targets) = targets {
            swarm.set("targets", targets);
        }
        let mut own = self.clone();
        own.run.set("faults", Keys::default().with("swarm", swarm.inline()).inline());
        let scenario = match own.scenario().read() {
            Ok(scenario) => scenario,
            Err(error) => error.panic(),
        };
        let lets_clients_vanish = is_aimed && (adds_vanishing || kinds.contains(&CLIENT_VANISH));
        let seeds = self.seeds.clone();
        let budget =
            Budget { runs, shrink_runs, seeds, jobs: threads, is_aimed, lets_clients_vanish };
        let mut findings = Vec::new();
        for case in &scenario.services {
            let search = |on_run: &(dyn Fn() + Sync)| explore(&scenario, case, &budget, on_run);
            match progress::shown(case.config.label(), runs, search) {
                Ok(found) => findings.push(found),
                Err(why) => panic!("cannot explore {}: {why}", case.config.label()),
            }
        }
        Explored::new(scenario, findings)
    }
}
