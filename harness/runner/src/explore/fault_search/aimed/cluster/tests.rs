//! Searches of a made-up cluster, whose restarted nodes rename a file 30 ms after they start.

use super::episode::{AT_ONCE, Episode};
use super::styles::Style;
use super::{Aimer, PlannedRun, Schedule, Sightings};
use aftermath_core::Registry;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::Keeps;
use aftermath_core::hosts::{Capabilities, Hosts, InjectedFault, Request, Response, RunError};
use aftermath_core::points::{Action, FileChange, Point};
use aftermath_core::workload::Recorded;
use aftermath_scenario::config::{FaultAt, FaultConfig, Swarm};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

const RENAME_AFTER_NS: Nanos = 30 * MILLISECOND;

struct Unused;

impl Hosts for Unused {
    fn execute(&self, _: &Request) -> Result<Response, RunError> {
        Err("the runs are made by hand".into())
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::DETERMINISTIC_CLUSTERS
    }
}

/// The swarm and the cluster of a scenario with these further keys of its swarm.
fn cluster(swarm_keys: &str) -> (Swarm, ClusterSpec) {
    let text = format!(
        "deterministic = true
         nodes = [{{ count = 3, start = 'serve' }}]
         client = {{ run = 'client' }}
         workload = {{ kind = 'set', length = '20s' }}
         [faults.swarm]
         aimed = true
         {swarm_keys}"
    );
    let registry = Registry::built_in().with_clusters(|_| Arc::new(Unused));
    let scenario = aftermath_scenario::parse(&text, "s.toml", Path::new("."), &registry);
    let config = scenario.unwrap_or_else(|errors| panic!("{errors}")).services.remove(0).config;
    let spec = config.cluster().expect("it is a cluster").clone();
    (config.swarm.expect("it has a swarm"), spec)
}

/// A run in which each timed fault starts, and no step that a fault waits for comes.
fn run_of(faults: &[FaultConfig]) -> Recorded {
    let mut run = Recorded::default();
    for fault in faults {
        let FaultAt::Instant(at) = fault.at else {
            run.faults.push(InjectedFault::default());
            continue;
        };
        let until = at.ns() + fault.for_ns.unwrap_or(0);
        run.faults.push(InjectedFault { at: Some(at.ns()), until, ..InjectedFault::default() });
        if fault.settings.entry().name == "process-crash" {
            run.points.list.push(Point {
                at_ns: until + RENAME_AFTER_NS,
                node: fault.place.targets()[0].operator.clone(),
                action: Action::File(FileChange::Rename, "epoch".to_string()),
                peer: None,
                nth: 1,
            });
        }
    }
    run
}

fn search(swarm: &Swarm, spec: &ClusterSpec, runs: u64) -> Vec<Schedule> {
    search_with_bug(swarm, spec, runs, |_| false).into_iter().map(|run| run.schedule).collect()
}

/// Those runs of a search that have a style, with their seeds.
fn of_style(style: Style, swarm: &Swarm, spec: &ClusterSpec, runs: u64) -> Vec<(u64, Schedule)> {
    let all = (0..).zip(search_with_bug(swarm, spec, runs, |_| false));
    let own: Vec<_> =
        all.filter(|(_, run)| run.style == style).map(|(seed, run)| (seed, run.schedule)).collect();
    assert!(!own.is_empty(), "no run has the style {style:?}");
    own
}

fn search_with_bug(
    swarm: &Swarm,
    spec: &ClusterSpec,
    runs: u64,
    breaks: fn(&Schedule) -> bool,
) -> Vec<PlannedRun> {
    let mut aimer = Aimer::new(swarm, spec);
    let mut schedules = Vec::new();
    for seed in 0..runs {
        let planned = aimer.plan(seed).expect("the targets exist");
        let schedule = &planned.schedule;
        let run = run_of(&schedule.faults());
        let signature = breaks(schedule).then(|| "lost".to_string());
        let sightings = Sightings::of(schedule, spec, &run, (seed, signature), &|_| false);
        aimer.study(seed, &planned, sightings);
        schedules.push(planned);
    }
    schedules
}

#[test]
fn a_step_of_a_recovery_is_aimed_at_after_the_crash_that_leads_to_it() {
    let (swarm, spec) = cluster("kinds = ['process-crash']");
    let mut shots = 0;
    for schedule in search(&swarm, &spec, 12) {
        let faults = schedule.faults();
        let renames = run_of(&faults).points.list;
        let of_episodes = schedule.episodes.iter().map(|(_, episode)| episode.faults.len()).sum();
        for fault in &faults[..of_episodes] {
            let FaultAt::Step { step, during: Some([from, until]), .. } = &fault.at else {
                continue;
            };
            assert_eq!(step, "rename epoch");
            assert!(renames.iter().any(|point| (from.ns()..until.ns()).contains(&point.at_ns)));
            shots += 1;
        }
    }
    assert!(shots >= 3, "{shots}");
}

#[test]
fn some_runs_have_traps_whose_windows_span_several_episodes() {
    let (swarm, spec) = cluster("kinds = ['process-crash']\nat_most_down = 3");
    // The first such run knows only two points, and their traps may come too late for a long window.
    for (_, schedule) in of_style(Style::Traps, &swarm, &spec, 24).into_iter().skip(1) {
        let mut traps = 0;
        for fault in schedule.faults() {
            let FaultAt::Step { step, during: Some([from, until]), .. } = &fault.at else {
                continue;
            };
            assert_eq!(step, "rename epoch");
            assert!(swarm.span().contains(&from.ns()) && swarm.span().contains(&until.ns()));
            traps += u64::from(until.ns() - from.ns() > 2_000 * MILLISECOND);
        }
        assert!(traps > 0, "{schedule:?}");
    }
}

#[test]
fn a_third_of_the_runs_have_a_few_long_faults() {
    let (swarm, spec) = cluster("");
    let blind = of_style(Style::Blind, &swarm, &spec, 100);
    assert_eq!(blind.len(), 35);
    for (_, schedule) in blind {
        let faults = schedule.faults();
        assert!((1..=12).contains(&faults.len()), "{faults:?}");
        assert!(faults.iter().all(|fault| fault.for_ns >= Some(1_000 * MILLISECOND)), "{faults:?}");
    }
}

#[test]
fn the_first_ten_runs_silence_a_node_with_each_kind_that_can() {
    let (swarm, spec) = cluster("");
    let faults = search(&swarm, &spec, 10).into_iter().flat_map(|schedule| schedule.faults());
    let long = faults.filter(|fault| fault.for_ns >= Some(32_000 * MILLISECOND));
    let kinds = BTreeSet::from_iter(long.map(|fault| fault.settings.entry().name));
    for kind in ["process-crash", "power-loss", "process-stop", "pause", "partition"] {
        assert!(kinds.contains(kind), "{kind} is not among {kinds:?}");
    }
}

#[test]
fn in_a_relay_each_node_leaves_as_another_returns() {
    let (swarm, spec) = cluster("kinds = ['process-crash']");
    let is_relay = |(_, schedule): &&(u64, Schedule)| {
        let faults = schedule.faults();
        let times = run_of(&faults).faults;
        let nodes = BTreeSet::from_iter(faults.iter().map(|it| &it.place.targets()[0].operator));
        nodes.len() == 3
            && times.windows(2).all(|pair| Some(pair[0].until + MILLISECOND) == pair[1].at)
    };
    let relays = of_style(Style::Blind, &swarm, &spec, 100).iter().filter(is_relay).count();
    assert!((6..20).contains(&relays), "{relays}");
}

#[test]
fn after_a_handover_the_node_that_has_stayed_up_returns_last() {
    let (swarm, spec) = cluster("kinds = ['process-crash']\nall_at_once = true");
    let mut handovers = 0;
    for schedule in search(&swarm, &spec, 40) {
        for (_, episode) in &schedule.episodes {
            let is_handover =
                episode.aim.as_ref().is_some_and(|aim| aim.group.contains("handover"));
            let Some([first, others @ ..]) = episode.faults.last_chunk::<3>() else { continue };
            if is_handover && matches!(first.at, FaultAt::Step { .. }) {
                assert_eq!(others.iter().filter(|it| it.for_ns > first.for_ns).count(), 1);
                handovers += 1;
            }
        }
    }
    assert!(handovers >= 3, "{handovers}");
}

#[test]
fn a_step_that_no_fault_has_met_is_aimed_at_with_the_seed_and_the_faults_of_its_run() {
    let (swarm, spec) = cluster("kinds = ['process-crash']\nat_most_down = 3");
    let all = search(&swarm, &spec, 30);
    for (_, replay) in of_style(Style::Replay, &swarm, &spec, 30) {
        let seed = replay.replayed_seed.expect("the step is still open");
        let faults = replay.faults();
        let Some(FaultAt::Step { during: Some([from, until]), .. }) =
            faults.last().map(|it| &it.at)
        else {
            panic!("the last fault is the aimed one: {faults:?}");
        };
        let renames_before = |schedule: &Schedule| {
            let mut renames = run_of(&schedule.faults()).points.list;
            renames.retain(|point| point.at_ns <= from.ns() + RENAME_AFTER_NS);
            renames.sort_by_key(|point| point.at_ns);
            renames
        };
        let renames = run_of(&faults).points.list;
        assert!(renames.iter().any(|point| (from.ns()..until.ns()).contains(&point.at_ns)));
        let sharing =
            (0..).zip(&all).filter(|(own, run)| run.replayed_seed.unwrap_or(*own) == seed);
        let alike = sharing.filter(|(_, run)| renames_before(run) == renames_before(&replay));
        assert!(alike.count() >= 2, "no other run of seed {seed} starts as this one does");
    }
}

/// A run as [`run_of`] makes it, in which each node also writes to its log every 10 ms.
fn run_with_writes(faults: &[FaultConfig]) -> Recorded {
    let mut run = run_of(faults);
    for node in ["n1", "n2", "n3"] {
        run.points.list.extend((1..2_000).map(|nth| Point {
            at_ns: nth * 10 * MILLISECOND + 1,
            node: node.to_string(),
            action: Action::File(FileChange::Write, "log".to_string()),
            peer: None,
            nth,
        }));
    }
    run
}

/// The faults that the replays of a search add, which begin with the one at a step.
fn shots_of_replays(swarm_keys: &str, run_of: fn(&[FaultConfig]) -> Recorded) -> Vec<Episode> {
    let (swarm, spec) = cluster(swarm_keys);
    let mut aimer = Aimer::new(&swarm, &spec);
    let mut shots = Vec::new();
    for seed in 0..40 {
        let planned = aimer.plan(seed).expect("the targets exist");
        let schedule = &planned.schedule;
        let run = run_of(&schedule.faults());
        if schedule.replayed_seed.is_some() {
            shots.extend(schedule.parts().last().cloned());
        }
        aimer.study(seed, &planned, Sightings::of(schedule, &spec, &run, (seed, None), &|_| false));
    }
    shots
}

fn is_aimed_at(words: &str, shot: &Episode) -> bool {
    shot.aim.as_ref().is_some_and(|aim| aim.group.contains(words))
}

#[test]
fn of_thousands_of_writes_to_a_log_a_replay_hits_the_one_after_a_rename() {
    let shots = shots_of_replays("kinds = ['process-crash']\nat_most_down = 3", run_with_writes);
    let shot = shots.iter().find(|shot| is_aimed_at("after n: rename epoch", shot));
    let at = &shot.expect("a replay has that aim").faults[0].at;
    // The node has restarted 30 ms before its rename, and has written three times since.
    assert!(matches!(at, FaultAt::Step { step, nth: Some(..=4), .. } if step == "write log"));
}

#[test]
fn a_second_crash_of_a_node_with_a_torn_write_counts_as_no_second_node() {
    fn run_with_late_tear(faults: &[FaultConfig]) -> Recorded {
        let mut run = run_with_writes(faults);
        let index = run.points.list.iter().position(|point| point.nth == 1_000);
        run.points.partial_outcomes.insert(index.expect("it has that write"), vec![Keeps::Torn]);
        run
    }
    let (swarm, spec) = cluster("kinds = ['power-loss']");
    let mut aimer = Aimer::new(&swarm, &spec);
    // After a run without faults, the write lies 9 s behind the last edge.
    let mut calm = aimer.plan(0).expect("the targets exist");
    calm.schedule = Schedule::new(&swarm);
    calm.schedule.episodes.push((swarm.span().start, Episode::default()));
    let run = run_with_late_tear(&[]);
    aimer.study(0, &calm, Sightings::of(&calm.schedule, &spec, &run, (0, None), &|_| false));

    let later = (1..10).map(|seed| aimer.plan(seed).expect("the targets exist").schedule);
    let shots = Vec::from_iter(later.filter_map(|schedule| schedule.parts().last().cloned()));
    let shot = shots.iter().find(|shot| is_aimed_at("Torn", shot));
    assert_eq!(shot.expect("a replay tears the write").faults.len(), 2);
}

#[test]
fn a_write_before_the_time_for_faults_takes_no_turn_from_one_that_a_replay_can_tear() {
    let (swarm, spec) = cluster("kinds = ['power-loss']");
    let mut aimer = Aimer::new(&swarm, &spec);
    let mut calm = aimer.plan(0).expect("the targets exist");
    calm.schedule = Schedule::new(&swarm);
    calm.schedule.episodes.push((swarm.span().start, Episode::default()));
    for (seed, nth) in (0..).zip([1; 50].into_iter().chain([1_000])) {
        let mut run = run_with_writes(&[]);
        let index = run.points.list.iter().position(|point| point.nth == nth);
        run.points.partial_outcomes.insert(index.expect("it has that write"), vec![Keeps::Torn]);
        aimer.study(seed, &calm, Sightings::of(&calm.schedule, &spec, &run, (0, None), &|_| false));
    }

    let mut later = (51..200).map(|seed| aimer.plan(seed).expect("the targets exist").schedule);
    let first = later.find(|schedule| schedule.replayed_seed.is_some()).expect("one is a replay");
    assert_eq!(first.replayed_seed, Some(50));
}

#[test]
fn a_crash_of_all_nodes_stays_whole_although_one_of_them_was_down() {
    let (swarm, spec) = cluster("kinds = ['process-crash']");
    let crash = search(&swarm, &spec, 1)[0].faults().remove(0);
    let further = FaultConfig { at: AT_ONCE, ..crash.clone() };
    let faults = vec![crash, further.clone(), further];
    let episode = Episode { faults, ..Episode::default() };
    assert_eq!(episode.with_only(&[true, false, true]), episode);
}

#[test]
fn some_runs_keep_a_node_away_while_other_faults_come_and_go() {
    let (swarm, spec) = cluster("kinds = ['pause']\nat_most_down = 3");
    let runs = of_style(Style::Traps, &swarm, &spec, 80);
    let faults = Vec::from_iter(runs.iter().flat_map(|(_, schedule)| schedule.faults()));
    let span = swarm.span();
    // No fault of an episode is longer than a quarter of the span.
    let longest_ns = faults.iter().filter_map(|fault| fault.for_ns).max().unwrap_or(0);
    assert!(longest_ns > (span.end - span.start) / 4, "{longest_ns}");
}

#[test]
fn a_kind_that_breaks_every_run_leaves_most_runs_to_the_others() {
    fn has(kind: &str, schedule: &Schedule) -> bool {
        schedule.faults().iter().any(|fault| fault.settings.entry().name == kind)
    }
    let (swarm, spec) = cluster("kinds = ['process-crash', 'power-loss', 'pause']");
    let schedules = search_with_bug(&swarm, &spec, 60, |schedule| has("power-loss", schedule));
    let runs_with = |kind| schedules.iter().filter(|run| has(kind, &run.schedule)).count();
    assert!((2..20).contains(&runs_with("power-loss")), "{}", runs_with("power-loss"));
    // A blind run has only some kinds, also where nothing is suspect.
    let unbroken = search(&swarm, &spec, 60);
    let usual = unbroken.iter().filter(|schedule| has("process-crash", schedule)).count();
    assert!(runs_with("process-crash") > usual / 2, "{} of {usual}", runs_with("process-crash"));
}

#[test]
fn runs_have_many_short_faults_within_the_limits_of_the_swarm() {
    let (swarm, spec) = cluster("most = 25");
    let schedules = search(&swarm, &spec, 120);
    let counts: Vec<usize> = schedules.iter().map(|schedule| schedule.faults().len()).collect();
    assert_eq!(counts.iter().max(), Some(&25));
    assert!(counts.iter().sum::<usize>() > 120 * 10, "{counts:?}");
    for schedule in &schedules {
        for (start_ns, episode) in &schedule.episodes {
            for start in episode.starts() {
                assert!(swarm.span().contains(&(start_ns + start.earliest_ns)));
                assert!(swarm.span().contains(&(start_ns + start.latest_ns)));
            }
        }
    }
}

#[test]
fn as_many_nodes_are_down_at_once_as_the_swarm_allows_and_no_more() {
    for limit in 1..=2 {
        let (swarm, spec) = cluster(&format!("kinds = ['pause']\nat_most_down = {limit}"));
        let mut most_down = 0;
        for schedule in search(&swarm, &spec, 30) {
            let faults = schedule.faults();
            let injected = run_of(&faults).faults;
            for at_ns in injected.iter().filter_map(|fault| fault.at) {
                let mut down = Vec::new();
                for (fault, hit) in faults.iter().zip(&injected) {
                    if hit.at.is_some_and(|from| (from..hit.until).contains(&at_ns)) {
                        down.push(&fault.place.targets()[0].operator);
                    }
                }
                down.sort();
                down.dedup();
                most_down = most_down.max(down.len());
            }
        }
        assert_eq!(most_down, limit);
    }
}

#[test]
fn only_the_targets_of_the_swarm_are_hit_or_watched() {
    let (swarm, spec) = cluster("kinds = ['process-crash', 'thread-stall']\ntargets = ['n2']");
    let faults: Vec<_> = search(&swarm, &spec, 10).iter().flat_map(Schedule::faults).collect();
    assert!(faults.iter().any(|fault| matches!(fault.at, FaultAt::Step { .. })));
    for fault in faults {
        let node = match &fault.at {
            FaultAt::Step { node, .. } => &node.0[0].operator,
            FaultAt::After { .. } => continue,
            _ => &fault.place.targets()[0].operator,
        };
        assert_eq!(node, "n2");
    }
}

#[test]
fn a_step_whose_name_has_a_secret_is_not_stored() {
    let (swarm, spec) = cluster("kinds = ['process-crash']");
    let schedule = search(&swarm, &spec, 1).remove(0);
    let run = run_of(&schedule.faults());
    let stored = |is_secret: &dyn Fn(&str) -> bool| {
        let sightings = Sightings::of(&schedule, &spec, &run, (0, None), is_secret);
        serde_json::to_string(&sightings).expect("it is plain data")
    };
    assert!(stored(&|_| false).contains("epoch"));
    assert!(!stored(&|name| name.contains("epoch")).contains("epoch"));
}
