//! Clusters in virtual time, on the backend of `scenarios`, which starts no process.

use super::scenarios::{SCENARIO, calls, in_modes, load, run, text_in_modes};
use crate::support::{SMALL, Scratch, aftermath};
use aftermath_harness::records::{CampaignFolder, CampaignPlan, Shard, named_programs};
use aftermath_harness::search::{Curve, Search, Until};
use aftermath_harness::shrink::{Limits, ShrinkError, Shrunk, shrink};
use aftermath_judge::record::RunId;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{DETERMINISTIC, REAL, Record, Status};
use aftermath_record::summary::Report;
use aftermath_runner::explore::campaign::Campaign;
use aftermath_scenario::config::Scenario;
use aftermath_scenario::parameter::Amount;
use aftermath_terminal::systems::Systems;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::{fs, slice};

/// The scenario as `--deterministic` changes it.
fn flagged(mut scenario: Scenario) -> Scenario {
    scenario.make_deterministic().expect("it is a cluster");
    scenario
}

/// The scenario in a mode of the backend, with these lines in the place of its fault.
fn with_faults(scratch: &Scratch, mode: &str, lines: &str) -> Scenario {
    let (rest, _) = SCENARIO.split_once("fault =").expect("it has a fault");
    flagged(load(scratch, &(rest.replace("safe", mode) + lines)))
}

fn repeated(record: &Record) -> Option<bool> {
    record.history.as_ref().expect("it has a history").repeated
}

/// The hash of the only run of a written scenario.
fn hash_of(file: &Path, original: &Scenario) -> String {
    let written = aftermath_scenario::load_file(file, &original.registry);
    let written = [written.unwrap_or_else(|errors| panic!("{errors}"))];
    Campaign::of(&written).run(&|_| ()).records.remove(0).trace_hash
}

fn shrunk(scenario: &Scenario, seed: u64, path: &Path) -> Result<Shrunk, ShrinkError> {
    let limits = Limits { budget: 500, path, stop: &AtomicBool::new(false), progress: &|_| () };
    shrink(scenario, &scenario.services[0], RunId { seed, stratum: None }, &limits)
}

#[test]
fn the_key_sets_the_mode_of_each_case_and_the_flag_that_of_all() {
    let scratch = Scratch::new("virtual-key");
    let cases = "deterministic = true\nsystem.name = 'pair'\n[[case]]\nname = 'virtual'\n\
                 [[case]]\nname = 'real'\nset = { deterministic = false }\n";
    let mixed = [load(&scratch, &format!("{SCENARIO}{cases}"))];
    let (outcome, _) = run(&scratch, &mixed[0]);
    let modes = [&outcome.records[0], &outcome.records[3]]
        .map(|record| (&*record.run.world, record.replay.ends_with(" --deterministic")));
    assert_eq!(modes, [(DETERMINISTIC, true), (REAL, false)]);
    let report = Report::of(&outcome.records, &outcome.cases);
    let systems = Systems::of(&report).expect("there are two forms");
    let titles = Vec::from_iter(systems.groups.iter().map(|group| group.title()));
    assert_eq!(titles, ["pair (real)", "pair (virtual-time)"]);

    let all = mixed.clone().map(flagged);
    let [mixed, all] = [&mixed, &all].map(|scenarios| Campaign::of(scenarios));
    assert_eq!((mixed.jobs, all.jobs), (1, std::thread::available_parallelism().unwrap().get()));
    let differences =
        CampaignPlan::of(&all.blocks()).differences(&CampaignPlan::of(&mixed.blocks()));
    assert_eq!(differences, ["--deterministic for pair: stored, but not requested now"]);
}

#[test]
fn the_mode_is_rejected_outside_clusters() {
    let scratch = Scratch::new("virtual-misplaced");
    let file = scratch.write("s.toml", SMALL);
    let out = scratch.at("out");
    let search = ["search", "--parameter", "timing.misses", "--from", "2", "--to", "4"];
    let check = ["check", "--baseline", &out];
    for command in
        [&["run"][..], &["campaign"], &["pick"], &["replay"], &["shrink"], &search, &check]
    {
        let ran = aftermath(&[command, &[&file, "--deterministic", "--out", &out]].concat());
        ran.exits(2).complains("--deterministic is for clusters");
    }
    let key = scratch.write("key.toml", format!("deterministic = true\n{SMALL}"));
    aftermath(&["run", &key, "--out", &out]).exits(2).complains("`deterministic` is for clusters");
}

#[test]
fn only_broken_runs_are_made_again_and_reports_say_whether_they_repeated() {
    let scratch = Scratch::new("virtual-repeat");
    let (outcome, _) = run(&scratch, &flagged(in_modes(&scratch, &["safe", "loses", "drifts"])));
    assert_eq!(calls(&scratch), 3 + 6 + 6);
    let first = [0, 3, 6].map(|nth| (outcome.records[nth].status, repeated(&outcome.records[nth])));
    assert_eq!(
        first,
        [(Status::Held, None), (Status::Broken, Some(true)), (Status::Broken, Some(false))]
    );
    // These two histories are equal.
    assert_ne!(outcome.records[0].trace_hash, outcome.records[1].trace_hash);
    let ran = aftermath(&["report", &scratch.at(""), "--out", &scratch.at("out")]).exits(0);
    let file = |name: &str| fs::read_to_string(scratch.at(name)).expect("it is written");
    for text in [ran.stdout, file("out/report.html"), file("out/summary.md")] {
        for part in ["the run repeated", "the run did not repeat", "3 of 3 broken runs did not"] {
            assert!(text.contains(part), "`{part}` is missing in: {text}");
        }
        assert!(!text.contains("wall-clock"));
    }
    assert!(file("out/report.html").contains("/0/cluster.log\">cluster.log</a>"));
}

#[test]
fn a_campaign_without_a_folder_makes_broken_runs_again_too() {
    let scratch = Scratch::new("virtual-no-folder");
    let scenario = [flagged(in_modes(&scratch, &["safe", "loses", "drifts"]))];
    let records = Campaign::of(&scenario).run(&|_| ()).records;
    assert_eq!([0, 3, 6].map(|nth| repeated(&records[nth])), [None, Some(true), Some(false)]);
}

/// The curves of a search for broken runs, with two and three nodes.
fn searched(scratch: &Scratch, text: &str) -> Vec<Curve> {
    let registry = load(scratch, SCENARIO).registry;
    let file = scratch.write("pair.toml", text);
    let search = Search {
        registry: &registry,
        path: Path::new(&file),
        parameter: "nodes.0.count".into(),
        from: Amount::Number(2),
        to: Amount::Number(3),
        parts: 1,
        until: Until::Broken,
        seeds: None,
        strategies: Vec::new(),
        case: None,
        jobs: 1,
        worlds: None,
        deterministic: true,
    };
    search.run(&AtomicBool::new(false)).expect("it can be searched").curves
}

#[test]
fn a_search_says_whether_its_broken_runs_repeated() {
    let scratch = Scratch::new("virtual-search");
    let curves = searched(&scratch, &text_in_modes(&["safe", "loses", "drifts"]));
    let [safe, loses, drifts] = [0, 1, 2].map(|nth| curves[nth].repetition());
    assert_eq!(safe, None);
    assert_eq!(loses.unwrap(), "6 broken runs repeated from the same seed");
    assert!(drifts.unwrap().starts_with("6 of 6 broken runs did not repeat"));
}

#[test]
fn a_search_finds_the_broken_runs_also_of_a_case_that_expects_them() {
    let scratch = Scratch::new("virtual-search-expected");
    for expect in [
        "{}",
        "{ status = 'broken' }",
        "{ status = 'broken', lost.min = 1 }",
        "{ broken_runs.min = 1 }",
        "{ broken_runs.min = 1, lost.min = 1 }",
        "{ status = 'inconclusive' }",
    ] {
        let text = format!("expect = {expect}{}", text_in_modes(&["safe", "loses"]));
        let found = |curve: &Curve| Vec::from_iter(curve.seen.values().map(|seen| seen.found));
        assert_eq!(Vec::from_iter(searched(&scratch, &text).iter().map(found)), [[0, 0], [3, 3]]);
    }
    let limited = format!("expect = {{ status = 'broken', downtime.max = '1ms' }}{SCENARIO}");
    assert!(searched(&scratch, &limited)[0].seen.values().all(|seen| seen.found == 3));
}

#[test]
fn a_campaign_is_not_resumed_after_a_program_of_its_cluster_has_changed() {
    let scratch = Scratch::new("virtual-resume");
    let text = SCENARIO.replace("\"serve\"", "'python3 \"$HERE/server.py\" >$HERE/server.log'");
    let file = scratch.write("pair.toml", &text);
    let out = scratch.path().join("out");
    let registry = load(&scratch, &text).registry;
    let scenario = [aftermath_scenario::load_file(Path::new(&file), &registry).expect("it loads")];
    let plan = CampaignPlan::of(&Campaign::of(&scenario).blocks());
    let open = |server: &str, log: &str| {
        scratch.write("server.py", server);
        scratch.write("server.log", log);
        CampaignFolder::open(&out, &plan, Shard::WHOLE, &named_programs(&scenario), |_| ())
    };
    open("correct", "").expect("it begins");
    open("correct", "started").expect("it resumes");
    let error = open("buggy", "started").expect_err("its runs are of another program").to_string();
    assert!(error.contains("server.py: changed since the stored runs"), "{error}");

    fs::create_dir(scratch.at("copy")).expect("it can be created");
    let copy = scratch.write("copy/pair.toml", format!("here = '..'{text}"));
    let copy = [aftermath_scenario::load_file(Path::new(&copy), &registry).expect("it loads")];
    assert!(named_programs(&copy).values().eq(named_programs(&scenario).values()));
}

#[test]
fn a_run_without_evidence_is_inconclusive_whatever_is_expected() {
    for mode in ["never ready", "still starting"] {
        for expect in ["{}", "{ lost = 0 }", "{ status = 'broken', lost = { min = 1 } }"] {
            let scratch = Scratch::new("virtual-impossible");
            let text = format!("{}expect = {expect}", SCENARIO.replace("safe", mode));
            let (outcome, errors) = run(&scratch, &flagged(load(&scratch, &text)));
            let statuses = Vec::from_iter(outcome.records.iter().map(|record| record.status));
            assert_eq!(statuses, [Status::Inconclusive; 3], "{mode}, {expect}: {errors:?}");
            assert_eq!(outcome.cases[0].status, Status::Inconclusive, "{mode}, {expect}");
            assert!(outcome.records[0].reasons.concat().contains("n1"));
        }
    }
}

#[test]
fn split_brain_is_measured_only_if_the_scenario_asks() {
    let scratch = Scratch::new("virtual-leaders");
    for (line, split_brain) in [
        ("expect = { lost = 0 }", None),
        ("expect = { split_brain = { max = '1s' } }", Some(0)),
        ("expect = { mean = { split_brain = { max = '1s' } } }", Some(0)),
        ("observe_leaders = true", Some(0)),
        ("[[case]]\nset = { 'workload.single_leader' = true }", Some(0)),
    ] {
        let text = SCENARIO.replace("count = 2", "count = 2, leads = 'true'") + line;
        let scenario = flagged(load(&scratch, &text));
        let history = run(&scratch, &scenario).0.records.remove(0).history.unwrap();
        assert_eq!(history.split_brain_ns, split_brain, "{line}");
        let limit = scenario.every_case().next().unwrap().require_probes(Quantity::SplitBrain);
        assert_eq!(limit.is_ok(), split_brain.is_some(), "{line}");
    }
}

#[test]
fn the_scenario_in_the_folder_of_a_run_has_the_same_hash() {
    let scratch = Scratch::new("virtual-written");
    let lines = "expect = { split_brain = { max = '1s' } }\nfault = [\n\
                 { pause = { node = 'n2' }, at = { between = ['1s', '1200ms'] } },\n\
                 { process-crash = { node = 'n1' }, at = '500ms', for = '100ms' }]";
    let scenario = with_faults(&scratch, "loses", lines);
    let (outcome, _) = run(&scratch, &scenario);
    let file = scratch.path().join("runs/pair/base/2/scenario.toml");
    assert_eq!(hash_of(&file, &scenario), outcome.records[2].trace_hash);
}

#[test]
fn lost_writes_are_not_shrunk_away_because_a_node_failed_too() {
    let scratch = Scratch::new("virtual-dies");
    let fault = |at| format!("{{ process-crash.node = 'n1', at = '{at}ms', for = '100ms' }}");
    let faults = format!("fault = [{}]", [300, 800, 1300].map(fault).join(", "));
    let scenario = with_faults(&scratch, "dies", &faults);
    let record =
        shrunk(&scenario, 0, &scratch.path().join("small.toml")).expect("it shrinks").record;
    assert_eq!((record.faults.len(), record.counts.lost), (2, 1));
}

#[test]
fn a_swarm_finds_the_power_loss_of_all_nodes_and_it_shrinks_in_few_runs() {
    let scratch = Scratch::new("virtual-swarm");
    let swarm = |all_at_once: bool| {
        let keys =
            format!("kinds = ['power-loss', 'partition', 'pause'], all_at_once = {all_at_once}");
        let scenario = with_faults(&scratch, "no fsync", &format!("faults.swarm = {{ {keys} }}"));
        Scenario { seeds: 0..40, ..scenario }
    };
    let largest_failure = |scenario: &Scenario| {
        let records = Campaign::of(slice::from_ref(scenario)).run(&|_| ()).records;
        let broken = records.into_iter().filter(|record| record.status == Status::Broken);
        broken.max_by_key(|record| record.faults.len()).map(|record| record.run.seed)
    };
    assert_eq!(largest_failure(&swarm(false)), None);
    let scenario = swarm(true);
    let seed = largest_failure(&scenario).expect("a run is broken");
    fs::create_dir_all(scratch.at("far/away")).unwrap();
    let path = scratch.path().join("far/away/small.toml");
    let before = calls(&scratch);
    let small = shrunk(&scenario, seed, &path).expect("it is broken");
    assert_eq!((small.before.faults, small.after.faults), (3, 1), "{}", small.text);
    assert!(small.is_smallest && small.evaluations <= 14, "{}", small.evaluations);
    assert_eq!(calls(&scratch) - before, small.evaluations as usize + 2);
    assert_eq!(repeated(&small.record), Some(true));
    fs::write(&path, &small.text).unwrap();
    assert_eq!(hash_of(&path, &scenario), small.record.trace_hash);
}

#[test]
fn shrinking_says_if_a_run_does_not_repeat() {
    let scratch = Scratch::new("virtual-unrepeated");
    let path = scratch.path().join("small.toml");
    let of_mode = |mode| shrunk(&flagged(in_modes(&scratch, &[mode])), 0, &path);
    assert!(matches!(of_mode("loses once"), Err(ShrinkError::NotRepeated)));
    assert_eq!(repeated(&of_mode("drifts").expect("it stays broken").record), Some(false));
}

#[test]
fn a_report_rejects_a_case_in_both_real_and_virtual_time() {
    let real = Scratch::new("virtual-mixed-real");
    let other = Scratch::new("virtual-mixed");
    run(&real, &load(&real, SCENARIO));
    run(&other, &Scenario { seeds: 3..6, ..flagged(load(&other, SCENARIO)) });
    let ran = aftermath(&["report", &real.at(""), &other.at(""), "--out", &real.at("out")]);
    ran.exits(2).complains("both real and virtual time");
}
