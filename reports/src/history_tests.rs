//! The page, Markdown, JUnit and CSV of runs that are judged by their histories.

use crate::{figures, html, junit, markdown, sample, summary_csv};
use aftermath_record::history::Event;
use aftermath_record::record::{CaseResult, Check, Record, Status, Time};
use aftermath_record::summary::Report;
use quick_junit::TestCaseStatus;
use std::collections::BTreeMap;

fn clusters() -> Report {
    let (records, cases) = sample::clusters();
    Report::of(&records, &cases)
}

fn page(report: &Report) -> String {
    html::render(report).unwrap()
}

/// The result of each JUnit test, with its message and text.
fn tests(report: &Report) -> Vec<(&'static str, String)> {
    let xml = junit::render(report).unwrap();
    let read = quick_junit::Report::deserialize(std::io::Cursor::new(xml)).expect("it is JUnit");
    let tests = read.test_suites.into_iter().flat_map(|suite| suite.test_cases);
    let result = |status| {
        let (name, message, text) = match status {
            TestCaseStatus::Success { .. } => ("success", None, None),
            TestCaseStatus::NonSuccess { message, description, .. } => {
                ("failure", message, description)
            }
            TestCaseStatus::Skipped { message, description, .. } => {
                ("skipped", message, description)
            }
        };
        let parts: Vec<_> = message.iter().chain(&text).map(|part| part.as_str()).collect();
        (name, parts.join("\n"))
    };
    tests.map(|test| result(test.status)).collect()
}

fn csv(report: &Report) -> Vec<BTreeMap<String, String>> {
    let text = summary_csv::render(&report.rows);
    csv::Reader::from_reader(text.as_bytes()).deserialize().map(Result::unwrap).collect()
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "`{part}` is missing in\n{text}");
    }
}

#[test]
fn the_page_has_the_table_the_figures_and_the_links() {
    let page = page(&clusters());
    assert_has(
        &page,
        &[
            "broken, as expected</span>",
            "inconclusive</span>",
            ">Downtime after healing</th>",
            "0 of 3 runs broken (up to 64\u{a0}% may still break)",
            "Seed 2, the worst of 3 broken runs.",
            "href=\"runs/store/asynchronous/0/history.jsonl\"",
            "href=\"runs/store/wrong-port/2/n2.log\"",
            "bind: address &lt;in&gt; use",
            "aftermath replay store.toml --case",
            "<dt>workload</dt>",
        ],
    );
    // The trade-off is there for each pair of axes, and in two widths.
    let (before, rest) = page.split_once("<section class=\"tradeoff\"").unwrap();
    let (tradeoff, after) = rest.split_once("</section>").unwrap();
    let others = format!("{before}{after}").matches("<svg ").count();
    assert_eq!(others + 1, figures::figures(&clusters()).len());
    assert!(tradeoff.contains("<svg "));
    assert!(!page.contains("fill=\"#") && !page.contains("stroke=\"#"));
    for target in page.split("href=\"#").skip(1).filter_map(|rest| rest.split('"').next()) {
        assert!(page.contains(&format!("id=\"{target}\"")), "{target}");
    }
}

#[test]
fn only_the_first_failing_case_is_unfolded() {
    let page = page(&clusters());
    assert_eq!(page.matches("<details class=\"case\"").count(), 4);
    assert_eq!(page.matches(" open>").count(), 1);
    assert_has(&page, &["<details class=\"case\" open><summary>asynchronous<"]);
}

#[test]
fn a_recovery_time_below_the_downtime_is_explained() {
    let mut record = sample::cluster("s", "three, service.options.stores=3", 0);
    let page_of = |record: &Record| page(&Report::of(std::slice::from_ref(record), &[]));
    assert!(!page_of(&record).contains("earlier release"));
    record.history.as_mut().unwrap().throughput_recovery = Time::Ns(0);
    assert_has(&page_of(&record), &["<b>three, stores=3:</b> these records are from an earlier"]);
    let history = record.history.as_mut().unwrap();
    history.availability = Some(history.times().into_owned());
    assert_has(&page_of(&record), &["no longer than a normal wait"]);
}

#[test]
fn nothing_is_said_about_streams() {
    let report = clusters();
    let page = page(&report);
    // The script knows the axes by the names of their quantities, which readers do not see.
    let body = page.split_once("</style>").unwrap().1.replace("=\"output.", "=\"");
    for text in [&body, &markdown::render(&report), &junit::render(&report).unwrap()] {
        for word in ["output", "reference run", "strateg", "tuple", "exactly once"] {
            assert!(!text.to_lowercase().contains(word), "`{word}` in\n{text}");
        }
    }
}

#[test]
fn the_whole_markdown() {
    let text = markdown::render(&clusters());
    println!("{text}");
    assert_eq!(text, include_str!("../tests/clusters.md"));
}

#[test]
fn a_junit_failure_has_the_anomaly_and_its_witness() {
    let tests = tests(&clusters());
    let results: Vec<_> = tests.iter().map(|(result, _)| *result).collect();
    assert_eq!(results, ["success", "success", "failure", "skipped"]);
    assert!(tests[2].1.starts_with("seed 2: 78 acknowledged writes were lost"), "{}", tests[2].1);
    assert_has(&tests[2].1, &["add(61) → ok", "final → [0, 1, 2, …]", "replay: aftermath replay"]);
    assert_has(&tests[3].1, &["inconclusive: n2 was not ready", "runs/store/wrong-port/0"]);
}

#[test]
fn runs_that_held_are_no_pass_if_their_case_is_not() {
    let mut record = sample::cluster("store", "linearizable reads", 0);
    let case = sample::clusters().1.remove(0);
    for (status, result) in [(Status::Inconclusive, "skipped"), (Status::Broken, "failure")] {
        if status == Status::Broken {
            record.history.as_mut().unwrap().expected_status = Some("broken".to_owned());
        }
        let cases = [CaseResult { status, ..case.clone() }];
        let report = Report::of(std::slice::from_ref(&record), &cases);
        assert_eq!(tests(&report)[0].0, result);
        assert_eq!(csv(&report)[0]["status"], aftermath_record::words::status(status));
        assert!(!page(&report).contains("held</span>"));
    }
}

#[test]
fn an_unmet_expectation_is_the_reason_and_not_the_expected_anomaly() {
    let (records, mut cases) = sample::clusters();
    let what = "mean stale".into();
    let expected = "at most 5".into();
    let measured = "29".into();
    cases[1].checks.push(Check { what, expected, measured, held: false });
    cases[1].status = Status::Broken;
    let report = Report::of(&records, &cases);
    assert!(tests(&report)[1].1.starts_with("mean stale is 29, expected at most 5"));
    assert_has(&page(&report), &["<td>all runs</td><td>mean stale</td>", "does not hold"]);
}

#[test]
fn csv_leaves_empty_what_was_not_measured() {
    let lines = csv(&clusters());
    let column = |name: &str| lines.iter().map(|line| &*line[name]).collect::<Vec<_>>();
    assert_eq!(column("status"), ["held", "broken", "broken", "inconclusive"]);
    assert_eq!(column("case_verdict"), ["held", "held", "broken", "inconclusive"]);
    assert_eq!(column("lost_total"), ["0", "0", "210", ""]);
    assert_eq!(column("stale_max"), ["0", "30", "0", ""]);
    assert_eq!(column("output_stopped_mean_ms"), ["1200", "1200", "1200", ""]);
    assert_eq!(column("nonlinearizable_total"), [""; 4]);
    assert!(!lines[0].contains_key("retained_max_tuples"));
    let streams = csv(&Report::of(&sample::three_strategies(), &[]));
    assert!(!streams[0].contains_key("stale_total") && !streams[0].contains_key("case_verdict"));
}

#[test]
fn a_mixed_report_shows_both_kinds_of_run() {
    for scenario in ["store", "crash-count"] {
        let mut records = sample::three_strategies();
        records.extend([0, 1].map(|seed| sample::lost_writes(scenario, "asynchronous", seed)));
        let report = sample::told(Report::of(&records, &[]));
        let page = page(&report);
        assert_has(&page, &["Network overhead by cause", "id=\"case-2-1\"", "origin DTW, row 51"]);
        assert_has(&markdown::render(&report), &["### 1 broken run\n", "add(61) → ok"]);
        let names: Vec<_> =
            figures::figures(&report).into_iter().map(|figure| figure.name).collect();
        let streams = ["outcome", "tradeoff", "phases", "run-diagram", "run-diagram-2"];
        assert_eq!(names, [&streams[..], &["downtime", "history", "witness"]].concat());
        let lines = csv(&report);
        assert_eq!((&*lines[0]["stale_total"], &*lines[3]["stale_total"]), ("", "0"));
        assert!(!lines[0]["wrong_total"].is_empty() && lines[3]["wrong_total"].is_empty());
    }
}

#[test]
fn names_and_values_stay_text() {
    const NAME: &str = "=<img src=x>\"&|```\n\u{1b}\u{ffff}#FFFFFF";
    let run = |seed| -> Record {
        let mut record = sample::lost_writes(NAME, NAME, seed);
        record.reasons = vec![NAME.into()];
        record.replay = NAME.into();
        record.faults[0].node = NAME.into();
        let history = record.history.as_mut().unwrap();
        history.nodes[0] = NAME.into();
        history.checked[0] = NAME.into();
        history.events.push(Event { at_ns: 0, node: NAME.into(), what: NAME.into() });
        history.anomalies.iter_mut().for_each(|anomaly| anomaly.text = NAME.into());
        let step = &mut history.anomalies[0].witness[0];
        step.client = NAME.into();
        step.text = NAME.into();
        record
    };
    let report = Report::of(&[run(0), run(1)], &[]);
    let page = page(&report);
    assert!(!page.contains("<img"));
    for figure in figures::figures(&report) {
        let svg = figure.svg_for_page().unwrap();
        assert!(svg.contains("&lt;img src=x&gt;") && svg.contains("#FFFFFF"), "{svg}");
        assert!(!svg.contains("<img") && !svg.contains(['\u{1b}', '\u{ffff}']), "{svg}");
    }
    let text = markdown::render(&report);
    let mut is_code = false;
    for line in text.lines() {
        is_code ^= line.starts_with("````");
        assert!(is_code || !line.replace("\\<", "").contains("<img"), "{line}");
    }
    let bars = |line: &str| line.replace("\\|", "").matches('|').count();
    let table: Vec<usize> = text.lines().filter(|line| line.starts_with('|')).map(bars).collect();
    assert_eq!(table, [11; 3]);
    assert_eq!(tests(&report)[0].0, "failure");
    assert!(csv(&report)[0].values().all(|field| !field.starts_with('=')));
}
