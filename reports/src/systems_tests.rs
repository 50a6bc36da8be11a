//! The comparison of systems: its numbers, and the terminal, page, Markdown, CSV and figure.

use crate::scene::Shape;
use crate::style::RED;
use crate::{figures, html, markdown, sample, summary_csv, systems_csv};
use aftermath_record::evidence::Unproven;
use aftermath_record::measure::Extent;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{
    BETWEEN_HOSTS, CaseName, CaseResult, REAL, Record, SERVICE, Status, Time,
};
use aftermath_record::summary::Report;
use aftermath_record::system::System;
use aftermath_terminal::systems::{Metric, Systems};
use aftermath_terminal::table;
use std::collections::BTreeMap;

const MS: u64 = 1_000_000;

fn named(mut record: Record, name: &str, model: bool) -> Record {
    let version = Some("1.0".to_owned());
    let timeouts = Some("election 1 s".to_owned());
    record.system = Some(Box::new(System { name: name.to_owned(), version, model, timeouts }));
    record
}

/// A model with 100 inputs and 5,000 bytes between its hosts, whose outputs stop for 310 ms.
fn model(case: &str) -> Record {
    let mut record = sample::record("relay", case, "relay-model", 0);
    record.run.world = SERVICE.to_owned();
    record.inputs = Some(100);
    record.refused = Some(0);
    record.faults.push(sample::crash(300, Some(400)));
    sample::pay(&mut record, BETWEEN_HOSTS, 10, 5_000);
    named(record, "Relay", true)
}

fn real(case: &str, seed: u64) -> Record {
    named(sample::cluster("store", case, seed), "Store", false)
}

/// The cells of a row of these runs, in the order of [`Metric::ALL`].
fn cells(runs: &[Record]) -> String {
    let other = named(sample::cluster("other", "c", 0), "Other", false);
    let report = Report::of(&[runs, &[other]].concat(), &[]);
    let systems = Systems::of(&report).unwrap();
    let (_, line) = systems.lines().find(|(group, _)| group.name != "Other").unwrap();
    let means = Metric::ALL.map(|metric| line.mean(metric).unwrap_or_else(|| "-".to_owned()));
    [&means[..], &line.remarks].concat().join(" | ")
}

fn changed(mut record: Record, change: impl FnOnce(&mut Record)) -> Record {
    change(&mut record);
    record
}

/// A model, a scenario without `[system]`, and four cases of a real system.
fn report() -> Report {
    let mut records = vec![model("crash"), sample::cluster("anonymous", "c", 0)];
    records.extend([real("safe", 0), real("safe", 2)]);
    for record in [
        sample::lost_writes("store", "async", 0),
        sample::stale_reads("store", "local reads", 0),
        sample::never_ready("store", "unborn", 0),
    ] {
        records.push(named(record, "Store", false));
    }
    records[4].system.as_mut().unwrap().timeouts = Some("election 5 s".to_owned());
    Report::of(&records, &[held(&records[4])])
}

/// The verdict on the case of a run that ended as its scenario expects.
fn held(record: &Record) -> CaseResult {
    let CaseName { scenario, case, strategy } = record.run.case_name();
    let format_version = record.format_version;
    let runs = BTreeMap::new();
    let checks = Vec::new();
    CaseResult {
        format_version,
        scenario,
        case,
        strategy,
        status: Status::Held,
        runs,
        checks,
        accepts_loss: false,
        is_expected_uncovered: false,
    }
}

#[test]
fn a_history_without_evidence_has_no_zeros() {
    assert_eq!(cells(&[real("c", 0), real("c", 2)]), "0 | 0 | 0 | 1.2 s | 1,510");
    let unborn = named(sample::never_ready("store", "c", 1), "Store", false);
    assert!(cells(std::slice::from_ref(&unborn)).starts_with("- | - | - | - | - | inconclusive"));
    assert!(cells(&[real("c", 0), unborn]).ends_with("bytes per write measured in 1 of 2 runs"));
    let ping = changed(real("c", 0), |run| {
        let history = run.history.as_mut().unwrap();
        history.counted = Vec::new();
        history.downtime = Time::MoreThanNs(8_000 * MS);
    });
    assert_eq!(cells(&[ping]), "- | - | 0 | > 8 s | 1,500");
}

#[test]
fn a_stream_without_evidence_has_no_zeros() {
    let of = |change: fn(&mut Record)| cells(&[changed(model("c"), change)]);
    assert_eq!(of(|_| ()), "0 | 0 | - | 310 ms | 50");
    assert_eq!(
        of(|run| (run.status, run.unproven) = (Status::Inconclusive, Some(Unproven::Pending))),
        "- | - | - | 310 ms | 50 | inconclusive in 1 of 1 run"
    );
    assert_eq!(of(|run| run.faults.clear()), "0 | 0 | - | - | 50");
    assert_eq!(of(|run| run.overhead.traffic.clear()), "0 | 0 | - | 310 ms | -");
    assert_eq!(of(|run| run.run.world = "events".to_owned()), "0 | 0 | - | 310 ms | -");
    let never_again = |run: &mut Record| {
        run.counts.lost = 7;
        run.faults[0].recovery.as_mut().unwrap().r3 = Time::None;
    };
    assert_eq!(of(never_again), "7 | 0 | - | - | 50");
    let before_any_output =
        |run: &mut Record| run.faults[0].recovery.as_mut().unwrap().silence_ns = 0;
    assert_eq!(of(before_any_output), "0 | 0 | - | - | 50");
}

#[test]
fn the_downtime_of_a_stream_is_its_longest_and_includes_rejected_inputs() {
    let two_faults = changed(model("c"), |run| run.faults.insert(0, sample::crash(900, Some(950))));
    assert_eq!(cells(&[two_faults]), "0 | 0 | - | 910 ms | 50");
    let on_time =
        changed(model("c"), |run| run.faults[0].recovery.as_mut().unwrap().late = Some(false));
    assert_eq!(cells(std::slice::from_ref(&on_time)), "0 | 0 | - | 0 | 50");
    let rejecting = changed(on_time, |run| run.refused = Some(15));
    assert_eq!(cells(&[rejecting]), "0 | 0 | - | 310 ms | 50 | 15 % of inputs rejected");
}

#[test]
fn a_partial_outage_is_named_beside_its_short_downtime() {
    let partial = changed(real("c", 0), |run| {
        let history = run.history.as_mut().unwrap();
        history.downtime = Time::Ns(200 * MS);
        history.throughput_drop_ppm = Some(330_000);
    });
    assert!(
        cells(&[partial])
            .ends_with("200 ms | 1,500 | throughput fell by 33 %, recovery time 5.05 s")
    );
}

#[test]
fn only_several_scenarios_or_systems_are_compared() {
    let compared = |records: &[Record]| {
        let report = Report::of(records, &[]);
        let systems = Systems::of(&report)?;
        let lines = systems.lines().map(|(group, line)| format!("{} {}", group.version, line.name));
        Some(lines.collect::<Vec<_>>().join(", "))
    };
    assert_eq!(compared(&[real("a", 0), real("b", 0), sample::cluster("other", "c", 0)]), None);
    let newer = |case| {
        changed(real(case, 1), |run| run.system.as_mut().unwrap().version = Some("2".into()))
    };
    assert_eq!(compared(&[real("a", 0), newer("b")]).unwrap(), "1.0 a, 2 b");
    assert_eq!(compared(&[real("a", 0), newer("a"), real("b", 0)]).unwrap(), "1.0 or 2 a, 1.0 b");
    let elsewhere = changed(real("a", 0), |run| run.run.scenario = "again".to_owned());
    assert_eq!(compared(&[real("a", 0), elsewhere]).unwrap(), "1.0 store: a, 1.0 again: a");
}

#[test]
fn markdown_has_every_line_with_its_verdict_version_and_timeouts() {
    let text = markdown::render(&report());
    for part in [
        "### Comparison: 1 real system and 1 model, in 5 cases\n",
        "Real systems lost acknowledged writes in 1 of 3 cases that counted them.",
        "Not compared: 1 case without a \\[system\\].",
        "| 1 | **Store (real)** | safe | partition | = held | 0 | 0 | 0 | 1.2 s | 1,510 | 2 |\n",
        "| async | partition | ✕ broken, as expected | 62 | 0 | 5 s | 1.1 s | 1,500 | 1 |\n",
        "| local reads | partition | ✕ broken; 28 stale reads; 1 of 1 run broken | 0 | 0 | 0 |",
        "| ? inconclusive; inconclusive in 1 of 1 run | - | - | - | - | - | 1 |\n",
        "| 5 | *Relay (model)* | crash | crashed process | = held | 0 | 0 | - | 310 ms | 50 | 1 |\n",
        "- Store (real): version: 1.0; timeouts: election 1 s\n  - row 2: timeouts: election 5 s\n",
    ] {
        assert!(text.contains(part), "{part} in:\n{text}");
    }
    assert!(text.find("### Comparison") < text.find("### relay"));
}

#[test]
fn the_terminal_and_the_page_open_with_the_comparison() {
    let text = table::render(&report(), false);
    assert!(text.starts_with("Comparison: 1 real system and 1 model, in 5 cases\n"), "{text}");
    assert!(text.contains("#3: 28 stale reads") && text.contains("#2: timeouts: election 5 s"));
    assert!(text.lines().all(|line| line.chars().count() <= 120), "{text}");
    let page = html::render(&report()).unwrap();
    assert_eq!(page.matches("<h1>").count(), 1);
    let top = &page[..page.find("id=\"scenario-1\"").unwrap()];
    assert!(top.contains("1 real system and 1 model, in 5 cases</p><h1>Real systems lost"));
    assert!(top.contains("<a href=\"#scenario-3\">safe</a>") && top.contains("<svg"));
    assert!(
        top.find("<tbody class=\"real\">").unwrap() < top.find("<tbody class=\"model\">").unwrap()
    );
    assert_eq!(top.matches("<small>not measured</small>").count(), 6);
}

#[test]
fn the_csv_leaves_empty_what_was_not_measured() {
    let report = report();
    let text = systems_csv::render(&Systems::of(&report).unwrap());
    let rows: Vec<BTreeMap<String, String>> =
        csv::Reader::from_reader(text.as_bytes()).deserialize().map(Result::unwrap).collect();
    let column = |name: &str| rows.iter().map(|row| &*row[name]).collect::<Vec<_>>().join("|");
    assert_eq!(column("form"), "real|real|real|real|model");
    assert_eq!(column("writes_lost_mean"), "0|62|0||0");
    assert_eq!(column("two_leaders_max_ms"), "0|5000|0||");
    assert_eq!(column("downtime_mean_ms"), "1200|1100|1100||310");
    assert_eq!(column("downtime_runs"), "2|1|1|0|1");
    assert_eq!(rows[1]["timeouts"], "election 5 s");
}

#[test]
fn a_model_is_labelled_in_every_table_and_figure_of_its_own_report() {
    let history = |seed| named(sample::lost_writes("relay", "c", seed), "Relay", true);
    for records in [vec![model("c")], vec![history(0), history(1)]] {
        let report = Report::of(&records, &[]);
        let figures = figures::figures(&report);
        assert!(figures.len() >= 2);
        let mut texts: Vec<String> = figures.iter().map(|figure| figure.svg().unwrap()).collect();
        texts.extend([table::render(&report, false), markdown::render(&report)]);
        texts.push(html::render(&report).unwrap());
        for text in texts {
            assert!(text.contains("relay (model of Relay)"), "{text}");
        }
        assert!(summary_csv::render(&report.rows).ends_with(",Relay,true\n"));
        assert!(
            markdown::render(&report).contains("version = \"1.0\", timeouts = \"election 1 s\"")
        );
    }
}

#[test]
fn a_model_that_loses_as_expected_is_no_alarm() {
    let losing =
        |case| changed(model(case), |run| (run.status, run.counts.lost) = (Status::Broken, 3));
    let also_repeats = changed(losing("c"), |run| run.counts.duplicates = 1);
    let records = [losing("a"), losing("b"), also_repeats, model("d")];
    let unexpected = table::render(&Report::of(&records, &[]), false);
    assert!(unexpected.contains("three of four cases lost outputs"), "{unexpected}");
    // A simulated loss is certain, so waiting for longer would not help.
    assert!(!unexpected.contains("`drain_within`") && !unexpected.contains("AS EXPECTED"));
    let expected = table::render(&Report::of(&records, &records.each_ref().map(held)), false);
    assert_eq!(expected.matches(", AS EXPECTED  relay (model of Relay), ").count(), 3);
    assert!(!expected.contains("`drain_within`"), "{expected}");
    let late = changed(losing("a"), |run| run.run.world = REAL.to_owned());
    let of_real_run = table::render(&Report::of(&[late], &[]), false);
    assert!(of_real_run.contains("`drain_within`"), "{of_real_run}");
}

#[test]
fn cpu_time_is_an_axis_for_a_model_that_reports_it() {
    let worst = |cpu_ns| {
        let report = Report::of(&[changed(model("c"), |run| run.overhead.cpu_ns = cpu_ns)], &[]);
        Extent::of(&report.rows[0], Quantity::Cpu).map(|extent| extent.worst)
    };
    assert_eq!((worst(0), worst(5)), (None, Some(5.0)));
}

#[test]
fn the_text_of_users_stays_text() {
    let nasty = "=<script>|*\u{1b}[2J";
    let mut record = named(sample::cluster("s", nasty, 0), nasty, true);
    let system = record.system.as_mut().unwrap();
    system.version = Some(nasty.to_owned());
    system.timeouts = Some(nasty.to_owned());
    let report = Report::of(&[record, real("c", 0)], &[]);
    assert!(!html::render(&report).unwrap().contains("<script>"));
    assert!(!figures::figures(&report)[0].svg().unwrap().contains("<script>"));
    assert!(!table::render(&report, false).contains('\u{1b}'));
    let markdown = markdown::render(&report);
    assert!(markdown.contains("| *=\\<script\\>\\|\\* \\[2J (model)* |"), "{markdown}");
    assert!(!markdown.contains("<script>"));
    let csv = systems_csv::render(&Systems::of(&report).unwrap());
    assert_eq!((csv.matches(",'=<script>").count(), csv.matches(",=").count()), (4, 0));
}

#[test]
fn the_figure_has_the_findings_of_many_systems_without_overlap() {
    let mut records = Vec::new();
    for (system, case) in (0..11).flat_map(|system| (0..6).map(move |case| (system, case))) {
        let scenario = format!("s{system}");
        let name = format!("c{case}");
        let run = if case == 1 { sample::lost_writes } else { sample::cluster };
        let mut record = named(run(&scenario, &name, 0), &format!("System {system}"), system > 6);
        let history = record.history.as_mut().unwrap();
        history.downtime = Time::Ns(case * case * (system + 1) * (system + 1) * 30 * MS);
        history.bytes_per_write = (system != 4).then_some(system.pow(4));
        records.push(record);
    }
    records[65].history.as_mut().unwrap().downtime = Time::None;
    let figure = figures::figures(&Report::of(&records, &[])).remove(0);
    assert_eq!((figure.name.as_str(), figure.flaws()), ("systems", Vec::new()));
    let svg = figure.svg().unwrap();
    let texts: Vec<&str> = svg.split(['<', '>']).map(str::trim).collect();
    for system in 0..11 {
        assert!(texts.contains(&format!("System {system}").as_str()), "system {system}");
    }
    let count = |wanted: &str| texts.iter().filter(|text| **text == wanted).count();
    assert_eq!((count("real"), count("model"), count("not measured")), (7, 4, 1));
    assert_eq!((count("lost writes in 1 of 6 cases"), count("acknowledged writes lost")), (11, 1));
    // The last case of the last system has no downtime, which is not a downtime of 0.
    assert_eq!((count("0 to 750 ms"), count("0 to 58.1 s")), (1, 1));
    let crosses = figure.scene.shapes.iter();
    let crosses = crosses.filter(|shape| matches!(shape, Shape::Line { colour: RED, .. }));
    assert_eq!(crosses.count(), 2 * (11 + 10 + 1), "both scales, and the legend");
}

#[test]
fn a_range_of_downtimes_is_open_if_any_is_a_lower_bound() {
    let down =
        |case, time| changed(real(case, 0), |run| run.history.as_mut().unwrap().downtime = time);
    let records =
        [down("a", Time::MoreThanNs(500 * MS)), down("b", Time::Ns(900 * MS)), model("c")];
    let page = html::render(&Report::of(&records, &[])).unwrap();
    assert!(page.contains("; downtime &gt; 500 ms to 900 ms or more<"), "{page}");
}

#[test]
fn only_a_system_or_scenario_that_fails_is_unfolded() {
    let page = html::render(&report()).unwrap();
    let count = |part| page.matches(part).count();
    assert_eq!(
        (count("<details class=\"system\">"), count("<details class=\"system\" open>")),
        (1, 1)
    );
    assert_eq!(
        (count("<details class=\"folded\">"), count("<details class=\"folded\" open>")),
        (2, 1)
    );
    assert_eq!(count("<details"), count("</details>"));
}
