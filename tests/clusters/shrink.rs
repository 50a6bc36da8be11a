//! Shrinking of deterministic clusters, on a backend that works out a run from its plan.

use crate::support::Scratch;
use aftermath_core::Registry;
use aftermath_core::check::{Call, Operation, Outcome, Value};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hash::TraceHash;
use aftermath_core::hosts::{
    Capabilities, HostAt, HostPlace, Hosts, InjectedFault, Request, Response, RunError,
};
use aftermath_core::workload::{Client, LoadPlan, Recorded};
use aftermath_harness::shrink::{Limits, ShrinkError, Shrunk};
use aftermath_judge::record::RunId;
use aftermath_record::record::Status;
use aftermath_runner::explore::campaign::Campaign;
use aftermath_runner::shrink::cluster::{Improvement, shrink};
use aftermath_scenario::config::{Scenario, ServiceConfig};
use std::cell::RefCell;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const MS: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MS;

/// The only step that ever comes. It does so this long after its window has opened.
const STEP: &str = "sync log";
const STEP_DELAY: u64 = 300 * MS;

/// A set that loses a write under the conditions that `$BUG` names.
struct Store(ClusterSpec);

/// A fault that has started.
#[derive(Hash)]
struct Started {
    kind: &'static str,
    node: String,
    from: u64,
    until: u64,
}

impl Hosts for Store {
    fn capabilities(&self) -> Capabilities {
        Capabilities::DETERMINISTIC_CLUSTERS
    }

    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        let Request::Load(plan) = request else { panic!("a workload has no reference run") };
        let faults = inject(plan);
        let mut started = Vec::new();
        for (planned, fault) in plan.faults.iter().zip(&faults) {
            let kind = planned.settings.entry().name;
            let node = fault.place.clone();
            started.extend(fault.at.map(|from| Started { kind, node, from, until: fault.until }));
        }
        let healed = started.iter().map(|fault| fault.until).max().unwrap_or(0);
        let load_end_ns = plan.workload().length_ns.max(healed + plan.workload().after_ns);
        let length_ns = load_end_ns + plan.drain_ns;

        let period = SECOND / u64::from(plan.workload().rate_per_s);
        let writes = load_end_ns / period + 1;
        let add = |value: u64| operation(Call::new("add", value), value * period, ().into());
        let mut history: Vec<Operation> = (0..=writes).map(add).collect();
        // The lost write is the last one before the fault that is to blame.
        let lost = self.loss(plan, &started, length_ns).map(|at_ns| at_ns / period);
        let kept: Vec<u64> = (0..=writes).filter(|value| Some(*value) != lost).collect();
        history.push(operation(Call::new("final", ()), length_ns + period, kept.into()));

        Ok(Response::Load(Recorded {
            nodes: self.0.nodes().map(|(name, _)| name).collect(),
            clients: vec![Client { name: "c1".into(), node: None, is_affected: false }],
            hash: Some(hash(format!("{plan:?}"))),
            history,
            faults,
            load_end_ns,
            length_ns,
            ..Recorded::default()
        }))
    }
}

impl Store {
    /// When a write is lost, if one is.
    fn loss(&self, plan: &LoadPlan, faults: &[Started], end_ns: u64) -> Option<u64> {
        let of_kind = |kind: &'static str| faults.iter().filter(move |fault| fault.kind == kind);
        let power_loss = of_kind("power-loss").next();
        match self.0.vars["BUG"].as_str() {
            // The power fails within a second of a restart that followed a long downtime.
            bug @ ("catch-up" | "race") => {
                let power_loss = power_loss?;
                let mut crashes = of_kind("process-crash");
                crashes.find(|crash| {
                    let is_long = crash.until - crash.from >= 400 * MS;
                    is_long && (crash.until..crash.until + SECOND).contains(&power_loss.from)
                })?;
                // The race also needs one schedule in three, which each earlier fault reshuffles.
                let earlier = faults.iter().filter(|fault| fault.from <= power_loss.from);
                let schedule = hash((plan.seed, earlier.collect::<Vec<_>>()));
                (bug != "race" || schedule.is_multiple_of(3)).then_some(power_loss.from)
            }
            // Any fault hides a write for 8 s. With the bug, a power loss hides it for good.
            bug @ ("slow" | "slow, fixed") => {
                let late = faults.iter().find(|fault| end_ns < fault.until + 8 * SECOND);
                power_loss.filter(|_| bug == "slow").or(late).map(|fault| fault.from)
            }
            // Even a correct store needs 4 s to fill a new disk. With the bug, it never does.
            bug @ ("no copy" | "no copy, fixed") => {
                let [first, second] = of_kind("machine-loss").collect::<Vec<_>>()[..] else {
                    return None;
                };
                let is_too_soon = second.from < first.until + 4 * SECOND;
                (bug == "no copy" || is_too_soon).then_some(second.from)
            }
            // After a crash during a pause, even a correct store needs 800 ms to catch up. With the
            // bug, it never does.
            bug @ ("behind" | "behind, fixed" | "two behind" | "two behind, fixed") => {
                of_kind("pause").next()?;
                if bug.starts_with("two") {
                    of_kind("process-stop").next()?;
                }
                let (crash, power_loss) = (of_kind("process-crash").next()?, power_loss?);
                let is_too_soon = power_loss.from < crash.until + 800 * MS;
                (bug.ends_with("behind") || is_too_soon).then_some(power_loss.from)
            }
            "overlap" => {
                let mut bursts =
                    plan.workload().bursts.iter().filter(|burst| burst.operations > 100);
                bursts.next().filter(|_| self.0.client.count > 1).map(|burst| burst.at_ns)
            }
            bug => panic!("the store has no bug `{bug}`"),
        }
    }
}

fn inject(plan: &LoadPlan) -> Vec<InjectedFault> {
    let mut faults: Vec<InjectedFault> = Vec::new();
    for fault in &plan.faults {
        let at = match &fault.at {
            HostAt::Instant(at) => Some(*at),
            HostAt::After(delay) => faults.last().and_then(|last| last.at).map(|at| at + delay),
            HostAt::Step { name, during: Some(window), .. } => {
                Some(window.start + STEP_DELAY).filter(|at| name == STEP && window.contains(at))
            }
            other => panic!("no test has a fault at {other:?}"),
        };
        let HostPlace::Host(place) = fault.place.clone() else { panic!("no test cuts a link") };
        let until = at.map_or(0, |at| at + fault.for_ns.expect("each fault has a length"));
        let effects = vec!["hit the node".to_string()];
        faults.push(InjectedFault { at, until, place, effects, ..InjectedFault::default() });
    }
    faults
}

fn operation(call: Call, at_ns: u64, result: Value) -> Operation {
    let outcome = Outcome::Ok(result);
    Operation { client: 0, call, invoked_ns: at_ns, completed_ns: at_ns + MS, outcome }
}

fn hash(value: impl Hash) -> u64 {
    let mut hash = TraceHash::default();
    value.hash(&mut hash);
    hash.finish()
}

fn parse(scratch: &Scratch, text: &str) -> Scenario {
    let registry = Registry::built_in().with_clusters(|spec| Arc::new(Store(spec)));
    let scenario = aftermath_scenario::parse(text, "store.toml", scratch.path(), &registry);
    scenario.unwrap_or_else(|errors| panic!("{errors}\n{text}"))
}

/// A cluster of three nodes with this bug and these further keys.
fn store(scratch: &Scratch, bug: &str, keys: &str) -> Scenario {
    let cluster = "deterministic = true\nseeds = '0..12'\nclient.run = 'client'\n\
                   nodes = [{ count = 3, start = 'serve' }]\nworkload.kind = 'set'";
    parse(scratch, &format!("{cluster}\nvars.BUG = '{bug}'\n{keys}"))
}

/// Eight episodes of 3 s with three faults each. Only the crash and the power loss of the sixth
/// matter, and the step of every other episode never comes.
fn episodes() -> String {
    let mut keys = "workload.length = '26s'\nworkload.rate_per_s = 4\n".to_string();
    for episode in 0..8 {
        let start = 1 + 3 * episode;
        let window = format!("['{}s', '{}s']", start + 1, start + 3);
        let step = if episode % 2 == 1 { STEP } else { "rename log" };
        let follower = if episode == 5 { "power-loss" } else { "pause" };
        keys += &format!(
            "[[fault]]\nprocess-crash.node = 'n1'\nat = '{start}s'\nfor = '1s'\noptional = true\n\
             [[fault]]\npause.node = 'n2'\nat = {{ step = '{step}', during = {window} }}\n\
             for = '50ms'\noptional = true\n\
             [[fault]]\n{follower}.node = 'n2'\nat.after = '100ms'\nfor = '700ms'\noptional = true\n"
        );
    }
    keys
}

/// Shrinks the first broken run of a scenario.
fn shrink_within(scenario: &Scenario, limits: &Limits, watch: &dyn Fn(&Improvement)) -> Shrunk {
    for seed in scenario.seeds.clone() {
        let id = RunId { seed, stratum: None };
        match shrink(scenario, &scenario.services[0], id, limits, watch) {
            Err(ShrinkError::NotBroken(_)) => {}
            result => return result.expect("it shrinks").0,
        }
    }
    panic!("no run is broken");
}

/// The result of shrinking, with the configuration in its file. That file must repeat its run.
fn shrunk(scratch: &Scratch, scenario: &Scenario, budget: u32) -> (Shrunk, ServiceConfig) {
    let path = &scratch.path().join("small.toml");
    let limits = Limits { budget, path, stop: &AtomicBool::new(false), progress: &|_| () };
    let shrunk = shrink_within(scenario, &limits, &|_| ());
    let written = [parse(scratch, &shrunk.text)];
    let record = Campaign::of(&written).run(&|_| ()).records.remove(0);
    assert_eq!((record.status, &record.trace_hash), (Status::Broken, &shrunk.record.trace_hash));
    (shrunk, written[0].services[0].config.clone())
}

fn status(scratch: &Scratch, text: &str) -> Status {
    Campaign::of(&[parse(scratch, text)]).run(&|_| ()).records[0].status
}

/// The faults of a run, each with its start and its length in ms.
fn faults(shrunk: &Shrunk, config: &ServiceConfig) -> Vec<(String, u64, u64)> {
    let both = shrunk.record.faults.iter().zip(&config.faults);
    both.map(|(fault, written)| {
        (fault.kind.clone(), fault.at_ns / MS, written.for_ns.unwrap_or(0) / MS)
    })
    .collect()
}

#[test]
fn a_row_of_episodes_becomes_one_short_episode_in_few_runs() {
    let scratch = Scratch::new("shrink-episodes");
    let (shrunk, config) = shrunk(&scratch, &store(&scratch, "catch-up", &episodes()), 500);
    // The crash must last 400 ms. The power loss follows the pause, which therefore stays.
    let expected = [("process-crash", 100, 500), ("pause", 900, 50), ("power-loss", 1_000, 100)];
    assert_eq!(faults(&shrunk, &config), expected.map(|(kind, at, ms)| (kind.into(), at, ms)));
    assert!(config.faults.iter().all(|fault| !fault.is_optional), "{}", shrunk.text);

    let workload = config.workload().expect("it has one");
    assert_eq!((workload.length_ns, workload.after_ns), (1_200 * MS, 100 * MS));
    assert_eq!((workload.rate_per_s, config.cluster().expect("it is one").client.count), (1, 1));
    assert!(shrunk.is_smallest && shrunk.evaluations <= 30, "{}", shrunk.evaluations);
    let comment = shrunk.text.replace("\n#   ", " ");
    assert!(comment.contains("workload.length: 1.2s instead of 26s"), "{comment}");
}

#[test]
fn a_fault_at_the_same_instant_takes_over_the_step_of_one_that_goes() {
    let scratch = Scratch::new("shrink-chain");
    let keys = episodes().replace("at.after = '100ms'", "at.after = '0s'");
    let (shrunk, config) = shrunk(&scratch, &store(&scratch, "catch-up", &keys), 500);
    let kinds: Vec<_> = config.faults.iter().map(|fault| fault.settings.entry().name).collect();
    assert_eq!(kinds, ["process-crash", "power-loss"], "{}", shrunk.text);
    assert!(shrunk.text.contains(STEP) && !shrunk.text.contains("optional = "), "{}", shrunk.text);
}

#[test]
fn a_race_that_most_changes_hide_is_shrunk_with_other_seeds() {
    let scratch = Scratch::new("shrink-race");
    let (shrunk, _) = shrunk(&scratch, &store(&scratch, "race", &episodes()), 500);
    assert_eq!(shrunk.after.faults, 3, "{}", shrunk.text);
    assert!(shrunk.evaluations <= 80, "{}", shrunk.evaluations);
}

#[test]
fn a_loss_is_not_shrunk_to_a_write_that_is_only_late() {
    let scratch = Scratch::new("shrink-late");
    let keys = "drain_within = '1s'\nworkload.after = '10s'\nworkload.rate_per_s = 2\nfault = [\n\
                { pause.node = 'n1', at = '1s', for = '1s' },\n\
                { power-loss.node = 'n1', at = '3s', for = '1s' }]";
    let (shrunk, config) = shrunk(&scratch, &store(&scratch, "slow", keys), 500);
    assert_eq!(faults(&shrunk, &config), [("power-loss".into(), 100, 100)]);
    let after_ns = config.workload().expect("it has one").after_ns;
    assert_eq!((after_ns, config.drain_within_ns), (100 * MS, Some(10_900 * MS)));
    let fixed = shrunk.text.replace("\"slow\"", "\"slow, fixed\"");
    assert_eq!(status(&scratch, &fixed), Status::Held, "{fixed}");
}

#[test]
fn a_node_that_lost_its_disk_keeps_the_time_to_catch_up() {
    let scratch = Scratch::new("shrink-disks");
    let keys = "workload.rate_per_s = 2\nfault = [\n\
                { machine-loss.node = 'n1', at = '2s', for = '2s' },\n\
                { machine-loss.node = 'n2', at = '10s', for = '2s' }]";
    let (shrunk, config) = shrunk(&scratch, &store(&scratch, "no copy", keys), 500);
    let expected = [("machine-loss".into(), 100, 100), ("machine-loss".into(), 6_200, 100)];
    assert_eq!(faults(&shrunk, &config), expected);
    let fixed = shrunk.text.replace("\"no copy\"", "\"no copy, fixed\"");
    assert_eq!(status(&scratch, &fixed), Status::Held, "{fixed}");
}

#[test]
fn a_restarted_node_keeps_its_second_although_another_fault_ends_in_it() {
    let scratch = Scratch::new("shrink-restart");
    let keys = "workload.rate_per_s = 2\nfault = [\n\
                { process-crash.node = 'n1', at = '1s', for = '1s' },\n\
                { pause.node = 'n2', at = '1s', for = '1050ms' },\n\
                { power-loss.node = 'n3', at = '7s', for = '1s' }]";
    let (shrunk, _) = shrunk(&scratch, &store(&scratch, "behind", keys), 500);
    let fixed = shrunk.text.replace("\"behind\"", "\"behind, fixed\"");
    assert_eq!(status(&scratch, &fixed), Status::Held, "{fixed}");
}

#[test]
fn an_overlap_of_two_crashes_does_not_cost_a_later_fault_its_distance() {
    let scratch = Scratch::new("shrink-overlap");
    let keys = "workload.rate_per_s = 2\nfault = [\n\
                { process-crash.node = 'n1', at = '1s', for = '1s' },\n\
                { process-stop.node = 'n3', at = '1s', for = '1s' },\n\
                { pause.node = 'n2', at = '1s', for = '1050ms' },\n\
                { power-loss.node = 'n3', at = '7s', for = '1s' }]";
    let (shrunk, _) = shrunk(&scratch, &store(&scratch, "two behind", keys), 500);
    let fixed = shrunk.text.replace("\"two behind\"", "\"two behind, fixed\"");
    assert_eq!(status(&scratch, &fixed), Status::Held, "{fixed}");
}

#[test]
fn only_the_burst_and_the_clients_that_matter_stay() {
    let scratch = Scratch::new("shrink-bursts");
    let keys = "workload.length = '9s'\nworkload.rate_per_s = 2\nworkload.bursts = [\n\
                { at = '1s', for = '1s', operations = 5 }, { at = '4s', for = '1s' },\n\
                { at = '7s', for = '1s', operations = 5 }]\n\
                fault = [{ pause.node = 'n1', at = '2s', for = '1s' }]";
    let (shrunk, config) = shrunk(&scratch, &store(&scratch, "overlap", keys), 500);
    let workload = config.workload().expect("it has one");
    let bursts: Vec<_> = workload.bursts.iter().map(|burst| (burst.at_ns, burst.for_ns)).collect();
    assert_eq!(bursts, [(100 * MS, 100 * MS)], "{}", shrunk.text);
    assert_eq!((config.faults.len(), workload.length_ns), (0, 300 * MS));
    assert_eq!(config.cluster().expect("it is one").client.count, 2);
}

#[test]
fn a_search_that_ends_early_keeps_its_best_scenario_without_optional_faults() {
    let scratch = Scratch::new("shrink-early");
    let scenario = store(&scratch, "catch-up", &episodes());
    let (shrunk, config) = shrunk(&scratch, &scenario, 1);
    assert_eq!((shrunk.evaluations, shrunk.is_smallest, shrunk.after.faults), (1, false, 16));
    assert!(config.faults.iter().all(|fault| !fault.is_optional), "{}", shrunk.text);

    let path = &scratch.path().join("small.toml");
    let stop = &AtomicBool::new(false);
    let progress = &|runs: u32| stop.store(runs == 4, Ordering::Relaxed);
    let saved = RefCell::new(String::new());
    let save = |smaller: &Improvement| _ = saved.replace(smaller.text.to_string());
    let stopped = shrink_within(&scenario, &Limits { budget: 500, path, stop, progress }, &save);
    assert_eq!((stopped.evaluations, stopped.is_smallest), (4, false));
    assert!(stopped.after.faults < 16 && stopped.text.ends_with(&*saved.borrow()));
    assert_eq!(status(&scratch, &saved.borrow()), Status::Broken);
}
