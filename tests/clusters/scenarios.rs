//! Scenarios with `[[nodes]]`, from the file to the run folders, on a backend that starts no
//! process. `tests/clusters/recipes.rs` runs real ones.

use crate::support::{Scratch, aftermath, files_of};
use aftermath_core::Registry;
use aftermath_core::check::{Call, Operation, Outcome, Tenure, Value};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hash::TraceHash;
use aftermath_core::hosts::{
    Capabilities, Exit, HostAt, HostEnd, HostFault, Hosts, InjectedFault, Request, Response,
    RunError,
};
use aftermath_core::workload::{Client, Recorded};
use aftermath_harness::shrink::{Limits, shrink};
use aftermath_judge::record::RunId;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Report;
use aftermath_reports::own_files::{OwnFiles, RUNS};
use aftermath_runner::explore::campaign::{self, Campaign};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::explore::timelines::add_timelines;
use aftermath_scenario as scenario;
use aftermath_scenario::config::Scenario;
use std::fs;
use std::hash::{Hash, Hasher};
use std::io::Write;
use std::slice;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

const MS: u64 = 1_000_000;

pub const SCENARIO: &str = r#"
seeds = "0..3"
vars = { MODE = "safe" }
nodes = [{ count = 2, start = "serve" }]
client = { run = "client" }
workload = { kind = "set", length = "2s", after = "1s" }
fault = [{ process-crash = { node = "n1" }, at = "500ms", for = "500ms" }]
"#;

/// A set that behaves as `$MODE` says, and notes each of its runs in the file `calls`.
struct Mock(ClusterSpec);

impl Mock {
    fn mode(&self) -> &str {
        self.0.vars.get("MODE").map_or("safe", String::as_str)
    }
}

impl Hosts for Mock {
    fn capabilities(&self) -> Capabilities {
        if self.0.deterministic {
            return Capabilities::DETERMINISTIC_CLUSTERS;
        }
        let is_simulated = ["claims to repeat", "repeats"].contains(&self.mode());
        let mut capabilities = Capabilities::CLUSTERS;
        capabilities.deterministic = is_simulated;
        capabilities.supervises = !is_simulated;
        capabilities
    }

    fn check(&self, _: &Request) -> Result<(), RunError> {
        self.0.needs.values().next().map_or(Ok(()), |hint| Err(hint.as_str().into()))
    }

    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        let Request::Load(plan) = request else { panic!("a workload has no reference run") };
        let calls = self.0.folder.join("calls");
        let mut file = fs::File::options().create(true).append(true).open(calls).expect("it opens");
        file.write_all(b".").expect("it can be written");
        let logs = vec![("n1.log".to_string(), format!("seed {}", plan.seed).into_bytes())];
        let mode = self.mode();
        if mode == "never ready" || mode == "flaky" && plan.seed == 1 {
            let impossible = Some("n1 never became ready".to_string());
            return Ok(Response::Load(Recorded { impossible, logs, ..Recorded::default() }));
        }
        let operation = |call, at_ns, result| Operation {
            client: 0,
            call,
            invoked_ns: at_ns,
            completed_ns: at_ns + MS,
            outcome: Outcome::Ok(result),
        };
        let add = |n: u64| operation(Call::new("add", n), n * 50 * MS, ().into());
        let mut history: Vec<Operation> = (0..=41).map(add).collect();
        let calls = file.metadata().expect("it is open").len();
        let is_power_loss = |fault: &&HostFault| fault.settings.entry().name == "power-loss";
        let outages = || plan.faults.iter().filter(is_power_loss);
        let loses = match mode {
            "loses" | "repeats" | "drifts" | "still starting" => !plan.faults.is_empty(),
            "loses once" => calls == 1,
            "dies" => plan.faults.len() > 1,
            "no fsync" => outages().any(|a| outages().any(|b| a.at == b.at && a.place != b.place)),
            _ => false,
        };
        let kept: Vec<u64> = (0..=41).filter(|n| !loses || *n != 9).collect();
        history.push(operation(Call::new("final", ()), 2_100 * MS, Value::from(kept)));
        let inject = |fault: &HostFault| {
            let HostAt::Instant(at) = fault.at else { panic!("a cluster has no marks") };
            let effects = vec!["killed the node".to_string()];
            InjectedFault {
                at: Some(at),
                until: at + 500 * MS,
                place: "n1".into(),
                effects,
                left_out: None,
            }
        };
        let mut hash = TraceHash::default();
        let ClusterSpec { roles, client, vars, needs_leaders, .. } = &self.0;
        let here = self.0.folder.canonicalize().expect("$HERE exists");
        format!("{plan:?} {roles:?} {client:?} {vars:?} {needs_leaders} {here:?}").hash(&mut hash);
        (mode == "drifts").then_some(calls).hash(&mut hash);
        let leader = Tenure { node: "n1".into(), from_ns: 0, until_ns: 2_200 * MS };
        let at = 2_050 * MS;
        let host = "n1".to_string();
        let why = "exited".to_string();
        let dies = mode == "dies" && !plan.faults.is_empty();
        Ok(Response::Load(Recorded {
            ended: Vec::from_iter(dies.then_some(HostEnd { at, host, exit: Exit::Error, why })),
            nodes: self.0.nodes().map(|(name, _)| name).collect(),
            clients: vec![Client { name: "c1".into(), node: None, is_affected: false }],
            history,
            hash: self.0.deterministic.then(|| hash.finish()),
            leaders: needs_leaders.then(|| vec![leader]),
            not_ready: Vec::from_iter((mode == "still starting").then(|| "n1".to_string())),
            faults: plan.faults.iter().map(inject).collect(),
            load_end_ns: 2_000 * MS,
            length_ns: 2_200 * MS,
            startup_ns: if mode == "claims to repeat" { calls } else { 0 },
            logs,
            ..Recorded::default()
        }))
    }
}

pub fn load(scratch: &Scratch, text: &str) -> Scenario {
    let registry = Registry::built_in().with_clusters(|spec| Arc::new(Mock(spec)));
    let scenario = scenario::parse(text, "pair.toml", scratch.path(), &registry);
    scenario.unwrap_or_else(|errors| panic!("{errors}"))
}

/// The scenario with one case for each mode, named after it.
pub fn in_modes(scratch: &Scratch, modes: &[&str]) -> Scenario {
    load(scratch, &text_in_modes(modes))
}

pub fn text_in_modes(modes: &[&str]) -> String {
    let case = |mode| format!("[[case]]\nname = '{mode}'\nset = {{ 'vars.MODE' = '{mode}' }}\n");
    SCENARIO.to_string() + &modes.iter().map(case).collect::<String>()
}

/// Runs a scenario into the scratch folder. Returns the outcome and the errors.
pub fn run(scratch: &Scratch, scenario: &Scenario) -> (campaign::Outcome, Vec<String>) {
    let campaign = Campaign::of(slice::from_ref(scenario));
    campaign.check().expect("it can be run");
    let real = RealRuns::in_folder(scratch.path());
    let is_on_disk = |record: &Record| {
        let folder = record.history.as_ref().and_then(|history| history.folder.as_ref());
        let file = scratch.path().join(folder.expect("it has a folder")).join("record.json");
        assert!(file.is_file() || real.cannot_write(), "{} is missing", file.display());
    };
    (campaign.run_with(Some(&real), &is_on_disk, &AtomicBool::new(false)), real.errors())
}

pub fn calls(scratch: &Scratch) -> usize {
    fs::read(scratch.at("calls")).map_or(0, |calls| calls.len())
}

#[test]
fn each_run_is_made_once_judged_and_written_to_its_folder() {
    let scratch = Scratch::new("cluster-runs");
    fs::create_dir_all(scratch.at("runs/pair/loses/2")).expect("it can be made");
    scratch.write("runs/pair/loses/2/n7.log", "from an earlier run");
    let scenario = in_modes(&scratch, &["safe", "loses"]);
    let (outcome, errors) = run(&scratch, &scenario);
    assert_eq!(errors, [""; 0]);
    let verdicts = Vec::from_iter(outcome.cases.iter().map(|case| (&*case.strategy, case.status)));
    assert_eq!(
        verdicts,
        [("set", Status::Held), ("set", Status::Broken)],
        "{:?}",
        outcome.records[0].reasons
    );
    let campaign = Campaign::of(slice::from_ref(&scenario));
    add_timelines(&mut Report::of(&outcome.records, &outcome.cases), &campaign.blocks(), 1);
    assert_eq!((calls(&scratch), campaign.jobs), (6, 1));

    let files = files_of(&scratch.at("runs/pair/loses/2"));
    let names = Vec::from_iter(files.iter().map(|(name, _)| name));
    assert_eq!(names, ["history.jsonl", "n1.log", "record.json", "scenario.toml"]);
    assert!(String::from_utf8_lossy(&files[3].1).contains("seeds = \"2..3\""));
    assert_eq!(files[1].1, b"seed 2");
    let record: Record = serde_json::from_slice(&files[2].1).expect("it is a record");
    assert_eq!(record, outcome.records[5]);
    let folder = scratch.at("runs/pair/loses/2");
    aftermath(&["history", &format!("{folder}/history.jsonl"), "--model", "set"]).exits(1);
    let report = ["report", &format!("{folder}/record.json"), "--out", &scratch.at("")];
    assert!(aftermath(&report).exits(0).stdout.contains("loses"));
}

#[test]
fn a_report_in_another_folder_links_only_to_its_own_copies_of_the_runs() {
    let scratch = Scratch::new("cluster-killed");
    let other = Scratch::new("cluster-rebuilt");
    let report = |from: &str, to: &str| aftermath(&["report", from, "--out", &other.at(to)]);
    let text = |file: &str| fs::read_to_string(other.at(file)).expect("it is there");
    let is_linked = |out: &str, seed: u64| {
        text(&format!("{out}/report.html")).contains(&format!("runs/pair/loses/{seed}/n1.log"))
    };
    report(&scratch.at(""), "none").exits(2).complains("has no records.jsonl");
    run(&scratch, &in_modes(&scratch, &["loses"]));
    assert_eq!(report(&scratch.at(""), "first").exits(0).stderr, "");
    assert_eq!(text("first/records.jsonl").lines().count(), 3);
    assert_eq!(text("first/runs/pair/loses/2/n1.log"), "seed 2");
    assert_eq!(report(&other.at("first"), "first").exits(0).stderr, "");

    for out in ["second", "foreign"] {
        fs::create_dir_all(other.at(&format!("{out}/runs"))).expect("it can be made");
        if out == "second" {
            let own = OwnFiles::read(other.at(out).as_ref());
            own.and_then(|mut own| own.claim(&[RUNS])).expect("it can be listed");
        }
        fs::create_dir_all(other.at(&format!("{out}/runs/pair/loses/0"))).expect("it can be made");
        other.write(&format!("{out}/runs/pair/loses/0/n1.log"), "mine");
    }
    report(&other.at("first"), "foreign").exits(2).complains("aftermath did not write");
    fs::remove_dir_all(other.at("first/runs/pair/loses/1")).expect("it can be removed");
    #[cfg(unix)]
    for (target, link) in [("runs/pair/loses/1", "1"), ("calls", "2/n9.log")] {
        let link = other.at(&format!("first/runs/pair/loses/{link}"));
        std::os::unix::fs::symlink(scratch.at(target), link).expect("it can be made");
    }
    report(&other.at("first"), "second").exits(0).complains("of 2 of 3 runs");
    assert_eq!([0, 1, 2].map(|seed| is_linked("second", seed)), [false, false, true]);
    assert_eq!(text("second/runs/pair/loses/0/n1.log"), "mine");
    let copied = files_of(&other.at("second/runs/pair/loses/2"));
    assert_eq!(copied, files_of(&scratch.at("runs/pair/loses/2")));
    assert_eq!(text("second/records.jsonl"), text("first/records.jsonl"));

    let outside = text("first/records.jsonl").replace("\"runs/", "\"runs/../../first/runs/");
    other.write("second/outside.jsonl", &outside);
    report(&other.at("second/outside.jsonl"), "third").exits(0).complains("of 3 of 3 runs");
}

#[test]
fn strata_and_odd_names_get_their_own_folders_inside_the_output() {
    let scratch = Scratch::new("cluster-names");
    let text =
        SCENARIO.replace("at = \"500ms\"", "at = { strata = 2, start = '400ms', span = '200ms' }");
    let cases = "name = '../..'\n[[case]]\nname = 'a/b'\n[[case]]\nname = 'a b'\n";
    let (outcome, errors) = run(&scratch, &load(&scratch, &format!("{text}{cases}")));
    assert_eq!(errors, [""; 0]);
    let folder = |record: &Record| record.history.as_ref()?.folder.clone();
    let mut folders: Vec<String> = outcome.records.iter().filter_map(folder).collect();
    folders.sort();
    folders.dedup();
    assert_eq!(folders.len(), 12);
    assert!(folders.iter().all(|name| name.split('/').count() == 4 && !name.contains("..")));
}

#[test]
fn a_failed_set_up_is_tried_once_and_gets_no_verdict() {
    let scratch = Scratch::new("cluster-set-up");
    let case =
        |name, mode| format!("[[case]]\nname = '{name}'\nset = {{ 'vars.MODE' = '{mode}' }}\n");
    let cases = case("first", "never ready") + &case("second", "never ready") + &case("ok", "safe");
    let (outcome, errors) = run(&scratch, &load(&scratch, &format!("{SCENARIO}{cases}")));
    assert_eq!(Vec::from_iter(outcome.cases.iter().map(|case| &case.case)), ["ok"]);
    assert_eq!((outcome.records.len(), calls(&scratch)), (3, 4));
    let [error] = &errors[..] else { panic!("{errors:?}") };
    let logs = scratch.at("runs/pair/first/0");
    for part in ["case \"first\"", "n1 never became ready", &logs, "\"second\""] {
        assert!(error.contains(part), "`{part}` is missing in: {error}");
    }
    assert_eq!(fs::read(format!("{logs}/n1.log")).expect("the log is kept"), b"seed 0");
}

#[test]
fn a_later_failed_set_up_is_an_inconclusive_run() {
    let scratch = Scratch::new("cluster-flaky");
    let (outcome, errors) = run(&scratch, &in_modes(&scratch, &["flaky"]));
    let statuses = Vec::from_iter(outcome.records.iter().map(|record| record.status));
    assert_eq!(statuses, [Status::Held, Status::Inconclusive, Status::Held]);
    assert_eq!(errors, [""; 0]);
}

#[test]
fn a_run_that_cannot_be_written_is_an_error_and_the_last() {
    let scratch = Scratch::new("cluster-unwritten");
    scratch.write("runs", "a file in the place of the folder");
    let (_, errors) = run(&scratch, &in_modes(&scratch, &["safe"]));
    assert!(errors[0].starts_with("cannot write to "), "{errors:?}");
    assert_eq!(calls(&scratch), 1);
}

#[test]
fn the_backend_is_checked_before_the_first_run() {
    let scratch = Scratch::new("cluster-check");
    let error = |scenario| Campaign::of(&[scenario]).check().expect_err("it fails").to_string();
    let needs = load(&scratch, &format!("{SCENARIO}needs = {{ etcd = 'install etcd' }}"));
    assert!(error(needs).contains("install etcd"));
    assert_eq!(calls(&scratch), 0);
    let differing = in_modes(&scratch, &["claims to repeat"]);
    assert!(error(differing).contains("two runs of one seed differ"));
}

#[test]
fn a_simulated_workload_is_traced_and_shrunk_and_gets_no_folder() {
    let scratch = Scratch::new("workload-shrink");
    let second = "for = \"500ms\" }, { pause = { node = \"n2\" }, at = \"1s\" }";
    let text = SCENARIO.replace("safe", "repeats").replace("for = \"500ms\" }", second);
    let scenario = load(&scratch, &text);
    let campaign = Campaign::of(slice::from_ref(&scenario));
    let real = RealRuns::in_folder(scratch.path());
    let stop = &AtomicBool::new(false);
    let records = campaign.run_with(Some(&real), &|_| (), stop).records;
    assert!(!scratch.path().join("runs").exists());
    let id = RunId { seed: 0, stratum: None };
    let (hash, trace) = campaign.blocks()[0].trace(id).expect("it has a result");
    assert_eq!(hash, records[0].trace_hash);
    assert!(trace.contains("c1  add(9)"), "{trace}");
    let path = &scratch.path().join("small.toml");
    let limits = Limits { budget: 200, path, stop, progress: &|_| () };
    let shrunk = shrink(&scenario, &scenario.services[0], id, &limits).expect("it is broken");
    assert_eq!((shrunk.before.faults, shrunk.after.faults), (2, 1), "{}", shrunk.text);
    assert_eq!(shrunk.record.status, Status::Broken);
}

#[test]
fn run_selects_cases_by_name_or_by_matrix() {
    let scratch = Scratch::new("run-case");
    let cases = "[[case]]\nname = 'a'\n[[case]]\nname = 'a, b'\n\
                 [[case]]\nname = 'm'\nmatrix = { 'timing.misses' = [2, 4] }\n";
    let small = crate::support::SMALL;
    let file = scratch.write("s.toml", format!("strategies = ['amnesia']\n{small}{cases}"));
    let out = scratch.at("out");
    let run = |cases: &[&str]| {
        aftermath(&[&["run", &file, "--format", "json", "--out", &out], cases].concat())
    };
    let case = |line| serde_json::from_str::<Record>(line).expect("it is a record").run.case;
    let stdout = run(&["--case", "a", "--case", "m"]).stdout;
    let names = Vec::from_iter(stdout.lines().map(case));
    assert_eq!(names, ["a", "m, timing.misses=2", "m, timing.misses=4"]);
    run(&["--case", "b"]).exits(2).complains("--case 'a, b'");
}
