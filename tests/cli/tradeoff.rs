//! The trade-off figure and `aftermath pick`.

use crate::support::bless::committed;
use crate::support::{
    Ran, SMALL, Scratch, aftermath, aftermath_at, assert_fits, parse, root, text_of,
};
use aftermath_core::claims::Claims;
use aftermath_harness::pick::{Fit, Ranking, Requirements};
use aftermath_record::load::read_records;
use aftermath_record::measure::{Extent, Measure};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status, Time, ValueClass};
use aftermath_record::summary::guarantees::ThreeGuarantees;
use aftermath_record::summary::{Report, Row};
use aftermath_runner::explore::campaign::{Campaign, Outcome};
use serde_json::Value;
use std::ops::Range;
use std::sync::LazyLock;

const SCENARIO: &str = "scenarios/tradeoff.toml";
const FIGURE: &str = "reports/pictures/tradeoff.svg";

const LOSS: &str = r#"
[[fault]]
machine-loss = { node = "count" }
at = { between = ["100ms", "150ms"] }
"#;

fn small(rest: &str) -> String {
    let strategies = r#"["amnesia", "active-standby", "passive-standby", "upstream-backup"]"#;
    format!("seeds = \"0..2\"\nstrategies = {strategies}\n{SMALL}{rest}")
}

fn run(text: &str, seeds: Range<u64>) -> Outcome {
    let scenarios = [parse(text, "small.toml")];
    Campaign { seeds: Some(seeds), ..Campaign::of(&scenarios) }.run(&|_| ())
}

/// Recovery takes longer, and the overhead falls, from active standby to upstream backup. The tests
/// of the ranking need three candidates, so these records omit that the log of upstream backup grows;
/// `late_fault.rs` tests that.
static FIRST: LazyLock<Outcome> = LazyLock::new(|| {
    let mut outcome = run(&small(LOSS), 0..2);
    outcome.records.iter_mut().for_each(|record| record.conditions.unbounded_memory = false);
    outcome
});

fn requirements(guarantee: Claims, limits: &[&str]) -> Requirements {
    let limits: Vec<String> = limits.iter().map(|limit| limit.to_string()).collect();
    let least = Measure::named("network").expect("a short name");
    Requirements::new(Some(guarantee), &limits, least, false).expect("valid limits")
}

fn rank(requirements: &Requirements, records: &[Record]) -> Ranking {
    Ranking::of(requirements, &Report::of(records, &FIRST.cases), records, &(0..2))
}

/// The first runs of a row's strategy, standing in for fresh ones.
fn again(row: &Row) -> Outcome {
    let records = FIRST.records.iter().filter(|record| row.has(&record.run)).cloned().collect();
    Outcome { records, cases: FIRST.cases.clone(), ..Outcome::default() }
}

fn set_recovery(record: &mut Record, time: Time) {
    let recovery = record.faults[0].recovery.as_mut().expect("the fault had an effect");
    recovery.disruption.as_mut().expect("the outputs were compared").recovery_time = time;
}

fn picked(ranking: &Ranking) -> Option<&str> {
    ranking.pick().map(|pick| &*pick.first.row.strategy)
}

#[test]
fn a_candidate_that_fails_on_fresh_seeds_gives_way_to_the_next() {
    let requirements = requirements(Claims::ExactlyOnce, &["recovery < 10s"]);
    let mut ranking = rank(&requirements, &FIRST.records);
    assert_eq!(picked(&ranking), None, "nothing is picked before it is confirmed");
    let mut tried = Vec::new();
    ranking.confirm(&requirements, (2, 2), |row, seeds| {
        tried.push(format!("{} {seeds:?}", row.strategy));
        let mut outcome = again(row);
        match &*row.strategy {
            "upstream-backup" => set_recovery(&mut outcome.records[1], Time::Ns(10_000_000_000)),
            "passive-standby" => outcome.records[1].status = Status::Inconclusive,
            _ => {}
        }
        Some(outcome)
    });
    assert_eq!(tried, ["upstream-backup 2..4", "passive-standby 4..6", "active-standby 6..8"]);
    assert_eq!(picked(&ranking), Some("active-standby"));
}

#[test]
fn one_doubtful_run_rules_a_candidate_out() {
    let changes: [fn(&mut Record); 9] = [
        |run| run.status = Status::Inconclusive,
        |run| run.status = Status::Broken,
        |run| run.status = Status::NotCovered,
        |run| (run.counts.wrong, run.observed.value) = (1, ValueClass::Converges),
        |run| (run.counts.lost, run.observed.gap) = (1, true),
        |run| (run.counts.duplicates, run.observed.duplicates) = (1, true),
        |run| run.faults[0].met.clear(),
        |run| set_recovery(run, Time::MoreThanNs(1)),
        |run| set_recovery(run, Time::None),
    ];
    let pick = |requirements: &Requirements, change: fn(&mut Record)| {
        let mut records = FIRST.records.clone();
        // Amnesia would be the pick for at most once, whatever the others do.
        records.retain(|run| run.run.strategy != "amnesia");
        let cheapest = records.iter_mut().find(|run| run.run.strategy == "upstream-backup");
        change(cheapest.expect("it ran"));
        let mut ranking = rank(requirements, &records);
        ranking.confirm(requirements, (2, 2), |row, _| Some(again(row)));
        picked(&ranking).expect("a pick").to_owned()
    };
    for limit in ["recovery < 10s", "recovery.min < 10s", "recovery.p50 < 10s"] {
        let exactly_once = requirements(Claims::ExactlyOnce, &[limit]);
        assert_eq!(pick(&exactly_once, |_| ()), "upstream-backup");
        for (nth, change) in changes.into_iter().enumerate() {
            assert_eq!(pick(&exactly_once, change), "passive-standby", "{limit}, change {nth}");
        }
    }
    let lose = changes[4];
    let duplicate = changes[5];
    let [at_least, at_most] =
        [Claims::AtLeastOnce, Claims::AtMostOnce].map(|claims| requirements(claims, &[]));
    assert_eq!(pick(&at_least, duplicate), "upstream-backup");
    assert_eq!(pick(&at_least, lose), "passive-standby");
    assert_eq!(pick(&at_most, lose), "upstream-backup");
    assert_eq!(pick(&at_most, duplicate), "passive-standby");
}

#[test]
fn a_confirmation_with_missing_runs_confirms_nothing() {
    let requirements = requirements(Claims::ExactlyOnce, &[]);
    let mut ranking = rank(&requirements, &FIRST.records);
    ranking.confirm(&requirements, (2, 2), |row, _| Some(Outcome { cases: vec![], ..again(row) }));
    assert_eq!((picked(&ranking), ranking.undecided().count()), (None, 3));
    assert!(matches!(ranking.candidates[0].first.fit, Fit::Misses(_)), "amnesia");
}

fn pick(scratch: &Scratch, text: &str, args: &[&str]) -> Ran {
    let path = scratch.write("small.toml", text);
    let out = scratch.at("out");
    aftermath(&[&["pick", &path, "--out", &out], args].concat())
}

#[test]
fn pick_confirms_on_fresh_seeds_and_report_redraws_with_other_axes() {
    let scratch = Scratch::new("pick");
    let args = ["--require", "memory < 250", "--confirm", "3", "--format", "json"];
    let ran = pick(&scratch, &small(LOSS), &args).exits(0);
    let result: Value = serde_json::from_str(&ran.stdout).expect("one JSON object");
    assert_eq!(result["pick"]["strategy"], "passive-standby", "{result:#}");
    assert_eq!(result["pick"]["confirmation"]["seeds"], "2..5");
    let read = |name: &str| std::fs::read_to_string(scratch.at(name)).expect("it was written");
    let seed = |line| serde_json::from_str::<Record>(line).expect("a record").run.seed;
    assert_eq!(read("out/confirmation.jsonl").lines().map(seed).collect::<Vec<_>>(), [2, 3, 4]);
    let records = scratch.at("out/records.jsonl");
    let again = scratch.at("again");
    aftermath(&["report", &records, "--x", "memory", "--y", "overhead_per_s", "--out", &again])
        .exits(0);
    assert_eq!(read("again/tradeoff.svg"), read("out/tradeoff.svg"));
    assert!(read("again/report.html").contains("bytes per second against peak tuples retained"));
}

/// Active standby copies 10 kB a second on each of four hops, which is 100 % of one hop. The
/// checkpoints send 20 kB a second, which is 200 %.
#[test]
fn the_least_network_is_that_of_the_whole_job_and_a_limit_is_that_of_one_hop() {
    const JOB: &str = r#"
        seeds = "0..1"
        strategies = ["active-standby", "checkpoint-rollback"]
        timing = { interval = "1s", heartbeat = "500ms", misses = 2 }
        input = { generated = { tuples = 800, keys = 10 }, rate_per_s = 100 }
        fault = [{ machine-loss = { node = "count" }, at = "2.01s" }]
        [pipeline]
        capacity_per_s = { count = 400 }
        state_bytes = { count = "20kB" }
        [pipeline.operators]
        clicks = { kind = "source" }
        parse = { kind = "map", from = "clicks" }
        clean = { kind = "map", from = "parse" }
        enrich = { kind = "map", from = "clean" }
        count = { kind = "count", from = "enrich" }
        out = { kind = "sink", from = "count" }
    "#;
    let scratch = Scratch::new("whole-job");
    let picked = |args: &[&str]| {
        let ran = pick(&scratch, JOB, &[args, &["--format", "json"]].concat()).exits(0);
        serde_json::from_str::<Value>(&ran.stdout).expect("one JSON object")["pick"].clone()
    };
    let cheapest = picked(&["--least", "network"]);
    assert_eq!(cheapest["strategy"], "checkpoint-rollback");
    let worst = |name: &str| cheapest["first"]["worst"][name].as_u64().expect("it is reported");
    assert!((20_000..25_000).contains(&worst("overhead.bytes_per_s")), "{cheapest}");
    assert!(worst("overhead.bytes_per_hop_ppm") > 1_500_000, "{cheapest}");
    assert_eq!(picked(&["--require", "network < 1500000"])["strategy"], "active-standby");

    let records = read_records(&scratch.path().join("out/records.jsonl")).expect("records");
    let report = Report::of(&records, &[]);
    assert_eq!(report.axes.quantities(&report.rows)[1], Quantity::OverheadBytesPerS);
}

#[test]
fn a_job_that_forgets_inputs_is_picked_only_for_at_most_once_and_the_pick_says_so() {
    let scratch = Scratch::new("forgetful");
    let demand = |guarantee| {
        pick(&scratch, &small(LOSS), &["--strategy", "amnesia", "--guarantee", guarantee])
    };
    let printed = demand("at-most-once").exits(0).unwrapped();
    assert!(printed.contains(" inputs missing)") && !printed.contains("wrong"), "{printed}");
    demand("at-least-once").exits(1);
}

#[test]
fn pick_names_the_nearest_miss() {
    let ran = pick(&Scratch::new("miss"), &small(LOSS), &["--require", "recovery < 1ms"]).exits(1);
    assert!(ran.stdout.contains("nearest miss: active-standby"), "{}", ran.stdout);
    assert!(ran.stdout.contains("misses recovery < 1ms"), "{}", ran.stdout);
}

#[test]
fn pick_names_the_guarantee_that_it_requires() {
    let scratch = Scratch::new("required");
    let log = small(&format!("[protection]\ndedup = 'off'\n[sink]\nreads = 'every-write'\n{LOSS}"));
    let printed = pick(&scratch, &log, &["--strategy", "passive-standby"]).exits(1).unwrapped();
    for part in [
        "Every run must show exactly once, the default of --guarantee.",
        "at least once, but exactly once is required",
    ] {
        assert!(printed.contains(part), "{printed}");
    }
    let named = ["--strategy", "amnesia", "--guarantee", "at-least-once"];
    let printed = pick(&scratch, &log, &named).exits(1).unwrapped();
    for part in ["Every run must show at least once.", ", but at least once is required"] {
        assert!(printed.contains(part), "{printed}");
    }
}

#[test]
fn pick_is_inconclusive_without_a_fault_or_a_measurement() {
    let unmeasured =
        ["--least", "overhead.messages_per_checkpoint", "--strategy", "upstream-backup"];
    for (faults, args, why) in
        [("", &[][..], "not tested by a fault"), (LOSS, &unmeasured, "was not measured")]
    {
        let ran = pick(&Scratch::new("undecided"), &small(faults), args).exits(3);
        assert!(ran.stdout.contains(why) && ran.stdout.contains("no pick"), "{}", ran.stdout);
    }
}

#[test]
fn wrong_requirements_are_rejected_before_any_run() {
    let scratch = Scratch::new("usage");
    for (args, hint) in [
        (["--require", "recovry < 1s"], "did you mean `recovery`?"),
        (["--require", "recovery < 1"], "is not a duration"),
        (["--require", "recovery"], "a comparison operator"),
        (["--require", "overhead.bytes.state < 5"], "use `network`"),
        (["--least", "netwrk"], "did you mean `network`?"),
        (["--least", "throughput.per_s"], "more is better"),
        (["--require", "latency.p99 < 1s"], "measures it; use `latency`"),
        (["--least", "checkpoint.barrier_delay"], "set `network.credits`"),
        (["--confirm", "0"], "not a positive integer"),
        (["--confirm", "99999999"], "exceed the limit"),
        (["--seeds", "18446744073709551614"], "no fresh seeds"),
    ] {
        pick(&scratch, &small(LOSS), &args).exits(2).complains(hint);
        assert!(!scratch.path().join("out").exists(), "{args:?}");
    }
}

/// The shapes are those of Hwang et al. `AFTERMATH_BLESS=1` writes the figure again.
#[test]
#[ignore = "gate"]
fn the_scenario_has_the_shapes_of_the_theory_and_the_results_of_the_manual() {
    let scratch = Scratch::new("tradeoff");
    let limit = ["--guarantee", "exactly-once", "--require", "recovery < 1s", "--least", "network"];
    let ran =
        aftermath_at(80, &[&["pick", SCENARIO, "--out", &scratch.at("out")], &limit[..]].concat());
    assert_fits(&ran, 80);
    let stdout = ran.exits(0).stdout;
    let result = stdout.split("\n\n").find(|part| part.starts_with("pick: ")).expect("a pick");
    let page = "docs/tradeoffs.md";
    assert!(text_of(page).contains(result), "{page} should show:\n{result}");
    assert!(!stdout.contains("meets the") && stdout.contains("not confirmed"), "{stdout}");
    let records = read_records(&scratch.path().join("out/records.jsonl")).expect("records");
    assert!(records.iter().all(|record| record.status == Status::Held));
    let rows = Report::of(&records, &[]).rows;
    let curve = |strategy: &str, quantity: Quantity| -> Vec<f64> {
        let own = rows.iter().filter(|row| row.strategy == strategy && !row.case.ends_with("sink"));
        own.map(|row| quantity.unit().shown(row[quantity].mean().expect("measured"))).collect()
    };
    let time = Quantity::NormalAgain;
    let percent = Quantity::BytesPerHopPpm;
    for strategy in ["passive-standby", "upstream-backup", "checkpoint-rollback"] {
        assert!(curve(strategy, time).is_sorted_by(|a, b| a < b), "{strategy}");
        assert!(curve(strategy, percent).is_sorted_by(|a, b| a > b), "{strategy}");
    }
    // Beyond the window's span, twice the interval halves the bytes of state.
    let state = |interval: &str| -> f64 {
        let own = records.iter().filter(|record| {
            record.run.strategy == "passive-standby" && record.run.case.ends_with(interval)
        });
        own.map(|record| record.overhead.traffic["state"].bytes as f64).sum()
    };
    let ratio = state("=1s") / state("=2s");
    assert!((1.9..2.2).contains(&ratio), "{ratio}");
    assert!(curve("upstream-backup", percent).iter().all(|share| *share < 2.0));
    assert!(curve("active-standby", percent).iter().all(|share| (100.0..101.0).contains(share)));
    let active = curve("active-standby", time);
    assert!(active.iter().all(|time| (time - active[0]).abs() < 5.0), "{active:?}");
    assert_eq!(curve("amnesia", percent), [0.0]);
    // On average an output waits for half an interval of 1 s, and then for two saves of 100 ms.
    let compared = ThreeGuarantees::of(&rows).expect("the scenario has all three");
    let latency = |row: &Row| row[Quantity::LagMean].mean().expect("measured") / 1e6;
    let wait =
        latency(compared.transactional.expect("it commits")) - latency(compared.at_least_once);
    assert!((690.0..720.0).contains(&wait), "{wait} ms");
    let drawn = std::fs::read_to_string(scratch.at("out/tradeoff.svg")).expect("the figure");
    committed(FIGURE, &drawn);
}

#[test]
fn pick_refuses_jobs_that_are_drawn_for_each_strategy() {
    let text = "[draw]\nall = true\n[faults.swarm]\n";
    pick(&Scratch::new("drawn"), text, &[]).exits(2).complains("`all = true`");
}

#[test]
fn pick_refuses_designs_with_different_faults() {
    let cases = "[[case]]\nname = 'hiccup'\n\
                 fault = [{ pause = { node = 'count' }, at = '100ms', for = '2ms' }]\n\
                 [[case]]\nname = 'loss'\nset.'timing.interval' = '20ms'\n\
                 fault = [{ machine-loss = { node = 'count' }, at = '100ms' }]\n";
    let scratch = Scratch::new("mixed");
    let ran = pick(&scratch, &small(cases), &["--strategy", "amnesia"]).exits(2);
    assert!(!scratch.path().join("out").exists(), "nothing has run");
    ran.complains("the cases \"hiccup\" and \"loss\" differ");
}

#[test]
#[cfg(all(feature = "real", unix))]
fn no_quantity_is_refused_that_a_run_measures() {
    use aftermath_core::Registry;
    use aftermath_harness::pick::why_unmeasurable;
    use aftermath_scenario::load_file;

    let registry = aftermath_queue::with_simulated_queue(Registry::built_in());
    let mut queues = load_file(&root().join("scenarios/queues.toml"), &registry).expect("valid");
    queues.services.truncate(1);
    let credits = parse(&small(&format!("[network]\ncredits = 20\n{LOSS}")), "credits.toml");
    for scenario in [queues, credits, parse(&small(LOSS), "small.toml")] {
        let scenarios = [scenario];
        let campaign = Campaign { seeds: Some(0..1), ..Campaign::of(&scenarios) };
        let rows = Report::of(&campaign.run(&|_| ()).records, &[]).rows;
        let case = campaign.blocks()[0].case;
        let refused =
            Quantity::ALL.iter().filter(|quantity| why_unmeasurable(**quantity, case).is_some());
        let refused = Vec::from_iter(refused.copied());
        assert!(refused.contains(&Quantity::SplitBrain) && !refused.contains(&Quantity::LagP99));
        for quantity in refused {
            assert!(rows.iter().all(|row| Extent::of(row, quantity).is_none()), "{quantity:?}");
        }
    }
}

#[test]
fn records_of_a_release_have_no_storage_or_latency_axis() {
    let scratch = Scratch::new("old-axes");
    let old = "tests/released/26e94f0/records/simulated/records.jsonl";
    for (axis, name) in [("storage", "overhead.saved_bytes"), ("latency", "overhead.lag_p99")] {
        let ran = aftermath(&["report", old, "--y", axis, "--out", &scratch.at(axis)]).exits(0);
        ran.complains(&format!("`{name}` was not measured"));
        let quantity = Measure::named(axis).expect("a short name").quantity(false);
        assert_eq!(quantity.name(), name);
        let rows = Report::of(&FIRST.records, &[]).rows;
        assert!(rows.iter().all(|row| Extent::of(row, quantity).is_some()), "new records have it");
    }
}

#[test]
#[ignore = "gate"]
#[cfg(all(feature = "real", unix))]
fn pick_chooses_among_the_consumers_of_a_queue() {
    let scratch = Scratch::new("pick-queue");
    let pick = |least: &str| {
        let one = ["--case", "confirms what is synced", "--seeds", "0..1", "--least", least];
        aftermath(
            &[&["pick", "scenarios/queues.toml", "--out", &scratch.at("out")], &one[..]].concat(),
        )
    };
    pick("storage").exits(2).complains("only recovery strategies measure it");
    let stdout = pick("latency").exits(0).stdout;
    assert!(stdout.contains("pick: exactly-once") && stdout.contains("p99 latency"), "{stdout}");
}

#[test]
fn other_axes_say_their_unit_and_when_they_were_measured() {
    let figure = |x: &str| {
        let mut report = Report::of(&FIRST.records, &FIRST.cases);
        report.axes.x = Some(Measure::named(x).expect("a short name"));
        aftermath_reports::html::render(&report).expect("a page")
    };
    assert!(figure("latency").contains("p99 latency without faults, ms"));
    assert!(figure("storage").contains("from 0 bytes"));
}

#[test]
fn a_point_that_loses_data_lies_under_those_that_it_coincides_with() {
    let mut records = FIRST.records.clone();
    records.iter_mut().for_each(|run| run.overhead.clone_from(&FIRST.records[0].overhead));
    let mut report = Report::of(&records, &FIRST.cases);
    report.axes.x = Some(Measure::named("storage").expect("a short name"));
    let scratch = Scratch::new("coincide");
    aftermath_reports::write::write_report(scratch.path(), &report, |_| Ok(())).expect("a report");
    let figure = std::fs::read_to_string(scratch.at("tradeoff.svg")).expect("the figure");
    let plot = figure.split("What to pick").next().expect("the part above the table");
    // The marker of amnesia is a red triangle, and that of passive standby is an orange square.
    let lossy = plot.rfind("fill=\"#D55E00\"").expect("a filled marker");
    let sound = plot.rfind("fill=\"#E69F00\"").expect("a filled marker");
    assert!(lossy < sound, "{plot}");
}
