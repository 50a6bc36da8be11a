//! The verdicts as JUnit XML, for CI test viewers: one suite per scenario, one test per case and
//! strategy, or per step and fault of a sweep. It says nothing of wall time or host, so the same runs
//! give the same bytes.

mod elements;
mod swept;

use aftermath_record::files::RenderError;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{CaseResult, Check, Status};
use aftermath_record::success::Standing;
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::{self, failed_check, plural, seed_name};
use aftermath_terminal::caveats;
use aftermath_terminal::cells::{self, claimed, statuses};
use aftermath_terminal::columns;
use aftermath_terminal::failure::Failure;
use aftermath_terminal::history_summary;
use aftermath_terminal::untimed;
use elements::{TOLD, output_properties, plain, run, said};
use quick_junit::{NonSuccessKind, Property, TestCase, TestCaseStatus, TestSuite};

/// All verdicts. A case that was judged as broken has failed, and so has one whose runs are
/// incomplete and broken; a run in which two worlds differ is an error; where no run was held, or
/// runs are missing, the test was skipped. Viewers take skipped tests for a success, so a result that
/// [does not pass](Report::decide) always has a failed test.
///
/// # Errors
///
/// When the XML cannot be made; the text says why.
pub fn render(report: &Report) -> Result<String, RenderError> {
    let mut xml = quick_junit::Report::new("aftermath");
    let mut suites = Vec::new();
    for row in &report.rows {
        if let Some(table) = row.step_table() {
            let suite = suite(&mut suites, &row.scenario);
            suite.add_test_cases(swept::tests(row, &table));
            // The numbers of a sweep belong to none of its tests.
            suite.add_properties(swept::properties(row));
            continue;
        }
        let mut test = test((&row.scenario, &row.case, &row.full_label()), status(report, row));
        test.add_properties(properties(row));
        suite(&mut suites, &row.scenario).add_test_case(test);
    }
    // Cases without a single run belong to no row, and must not vanish.
    let has_rows = |case: &&CaseResult| report.rows.iter().any(|row| row.is_of(case));
    for case in report.cases.iter().filter(|case| !has_rows(case)) {
        let skipped = said(TestCaseStatus::skipped(), "nothing ran", "", "");
        let test = test((&case.scenario, &case.case, &case.strategy), skipped);
        suite(&mut suites, &case.scenario).add_test_case(test);
    }
    xml.add_test_suites(suites.into_iter().map(|(_, suite)| suite));
    if let Some(missing) = cells::missing(report) {
        let status = if report.requires_all_runs {
            TestCaseStatus::non_success(NonSuccessKind::Failure)
        } else {
            TestCaseStatus::skipped()
        };
        let mut test = TestCase::new("all runs are done", said(status, &missing, "", ""));
        test.set_classname("runs");
        let mut suite = TestSuite::new("runs");
        suite.add_test_case(test);
        xml.add_test_suite(suite);
    }
    if let Some(check) = &report.baseline {
        let mut suite = TestSuite::new("baseline");
        let wrong = against(&check.wrong, "over-budget");
        let mut tests = vec![TestCase::new("nothing is broken or over budget", wrong)];
        if let Some(changes) = &check.changes {
            let mut test = TestCase::new(changes.condition, against(&changes.failing, "changed"));
            if !changes.all.is_empty() {
                test.set_system_out(plain(&changes.all.join("\n")));
            }
            tests.push(test);
        }
        for mut test in tests {
            test.set_classname("baseline");
            suite.add_test_case(test);
        }
        if !report.warnings.is_empty() {
            suite.set_system_out(plain(&report.warnings.join("\n")));
        }
        xml.add_test_suite(suite);
    }
    if let Err(why) = report.decide()
        && xml.failures + xml.errors == 0
    {
        let failure = TestCaseStatus::non_success(NonSuccessKind::Failure);
        let mut test =
            TestCase::new("the result passes", said(failure, &why.to_string(), "no-pass", ""));
        test.set_classname("result");
        let mut suite = TestSuite::new("result");
        suite.add_test_case(test);
        xml.add_test_suite(suite);
    }
    xml.to_string().map_err(|error| RenderError(error.to_string()))
}

/// The suite of a scenario, begun if it is not there.
fn suite<'s, 'r>(suites: &'s mut Vec<(&'r str, TestSuite)>, name: &'r str) -> &'s mut TestSuite {
    let at = suites.iter().rposition(|(known, _)| *known == name).unwrap_or_else(|| {
        suites.push((name, TestSuite::new(plain(name))));
        suites.len() - 1
    });
    &mut suites[at].1
}

/// The test of a case under a strategy.
fn test((scenario, case, strategy): (&str, &str, &str), status: TestCaseStatus) -> TestCase {
    let mut test = TestCase::new(plain(&format!("{case} / {strategy}")), status);
    test.set_classname(plain(scenario));
    test
}

/// The result of a comparison with a baseline: a failure if there are lines about it.
fn against(lines: &[String], kind: &str) -> TestCaseStatus {
    let Some(first) = lines.first() else { return TestCaseStatus::success() };
    let failure = TestCaseStatus::non_success(NonSuccessKind::Failure);
    let more = match lines.len() {
        1 => String::new(),
        lines => format!(", and {}", plural(lines as u64 - 1, "more line")),
    };
    said(failure, &format!("{first}{more}"), kind, &lines.join("\n"))
}

fn status(report: &Report, row: &Row) -> TestCaseStatus {
    if let Some(replay) = &row.differ {
        let error = TestCaseStatus::non_success(NonSuccessKind::Error);
        let text = format!("This is a bug in aftermath.\nreplay: {replay}\n");
        return said(error, "the two worlds differ", "worlds-differ", &text);
    }
    let standing = report.standing_of(row);
    match report.verdict_of(row) {
        Status::Broken => {
            let failure = TestCaseStatus::non_success(NonSuccessKind::Failure);
            said(failure, &reason(report, row), "broken", &evidence(report, row))
        }
        _ if row.lacks_runs => {
            let message = cells::claim(Status::Inconclusive, row);
            said(TestCaseStatus::skipped(), &message, words::INCOMPLETE, "")
        }
        Status::NotCovered if standing == Standing::Neutral => {
            let why: Vec<&str> = row.not_covered.iter().map(|why| &**why).collect();
            let message = format!("not covered: {}", why.join("; "));
            said(TestCaseStatus::skipped(), &message, "not-covered", "")
        }
        Status::Inconclusive => {
            let (fallback, text) = match &row.history {
                Some(_) => (history_summary::verdict(row), evidence(report, row)),
                None => ("no run was conclusive".to_owned(), String::new()),
            };
            let why = row.checks_open.first().or(row.inconclusive.as_ref()).unwrap_or(&fallback);
            said(TestCaseStatus::skipped(), &format!("inconclusive: {why}"), "inconclusive", &text)
        }
        Status::Held | Status::NotCovered if standing == Standing::Held => {
            TestCaseStatus::success()
        }
        Status::Held | Status::NotCovered => {
            let message = "inconclusive: the records do not say what the case expects";
            said(TestCaseStatus::skipped(), message, "inconclusive", "")
        }
    }
}

/// Why a test has failed, in one line. A run that is broken as expected is not the reason.
fn reason(report: &Report, row: &Row) -> String {
    let of_run = Failure::of(report, row).and_then(|Failure { record, .. }| {
        let first = record.reasons.first().cloned();
        let reason = match record.history {
            Some(_) if history_summary::is_as_expected(record) => return None,
            Some(_) => unmet(&record.checks).next().or(first)?,
            None => first.unwrap_or_else(|| "broken".to_owned()),
        };
        Some(format!("{}: {reason}", seed_name((record.run.seed, record.run.stratum))))
    });
    let of_case = || unmet(&report.case_of(row)?.checks).next();
    of_run.or_else(of_case).unwrap_or_else(|| match row.history {
        Some(_) => history_summary::verdict(row),
        None => "the result differs from what the case expects".to_owned(),
    })
}

/// The expectations that were not met, one line each.
fn unmet(checks: &[Check]) -> impl Iterator<Item = String> {
    checks.iter().filter(|check| !check.held).map(failed_check)
}

/// The claimed and the observed guarantee, the checks that failed, and runs with their replay
/// commands: the one that stands for a row with histories, or else the first broken ones.
fn evidence(report: &Report, row: &Row) -> String {
    let observed = match row.history {
        Some(_) => history_summary::outcome(row),
        None => row.observed_words(),
    };
    let mut text = format!("{}\nclaimed: {}\nobserved: {observed}\n", statuses(row), claimed(row));
    let checks = report.case_of(row).into_iter().flat_map(|case| unmet(&case.checks));
    text.extend(checks.map(|check| check + "\n"));
    text.extend(caveats::of_rows(std::slice::from_ref(row)).into_iter().map(|line| line + "\n"));
    if let Some(runs) = &row.history {
        text.extend(untimed::notes(row).into_iter().map(|line| line + "\n"));
        text.extend(runs.example().map(run));
        return text;
    }
    text.extend(report.broken_in(row).take(TOLD).map(run));
    let more = row.count(Status::Broken).saturating_sub(TOLD as u64);
    if more > 0 {
        text += &format!("\nand {}\n", plural(more, "more broken run"));
    }
    text
}

/// Numbers of the runs. Times are virtual, so they are no `time` of a test.
fn properties(row: &Row) -> Vec<Property> {
    let mut list = vec![Property::new("runs", row.runs.to_string())];
    list.push(Property::new("outcome", plain(&cells::outcome(row))));
    for (status, runs) in &row.by_status {
        list.push(Property::new(format!("runs {}", words::status(*status)), runs.to_string()));
    }
    for quantity in [Quantity::Lost, Quantity::Duplicates] {
        if row[quantity].total > 0 || (row[quantity].n > 0 && !row.is_unproven()) {
            list.push(Property::new(quantity.name(), row[quantity].total.to_string()));
        }
    }
    for quantity in [Quantity::InputsMissing, Quantity::InputsRepeated] {
        if row[quantity].total > 0 {
            list.push(Property::new(quantity.name(), row[quantity].total.to_string()));
        }
    }
    let pending = row[Quantity::Pending].total;
    list.extend((pending > 0).then(|| Property::new("pending", pending.to_string())));
    list.extend(row.rejected_share().map(|share| Property::new("inputs rejected", share)));
    let columns = if row.history.is_some() {
        list.push(Property::new("verdict", plain(&history_summary::verdict(row))));
        columns::of_histories(std::slice::from_ref(row))
    } else {
        Vec::from_iter((row[Quantity::Stopped].n > 0).then_some((Quantity::Stopped, "downtime")))
    };
    for (quantity, title) in columns {
        let clock =
            if quantity.is_time() && !row.is_in_real_time() { "virtual time, " } else { "" };
        let mean = plain(&cells::cell(row, quantity));
        list.push(Property::new(format!("{title} ({clock}mean)"), mean));
    }
    list.extend(output_properties(row, ""));
    if row.application().is_some() && row[Quantity::UntimedWork].n > 0 {
        list.push(Property::new(format!("{} (worst)", untimed::TITLE), plain(&untimed::cell(row))));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use std::io::Cursor;

    /// The name of each test in a file, and its result.
    fn read(xml: &str) -> Vec<(String, &'static str)> {
        let report = quick_junit::Report::deserialize(Cursor::new(xml)).expect("it is JUnit");
        let tests = report.test_suites.iter().flat_map(|suite| &suite.test_cases);
        let ended = |status: &TestCaseStatus| match status {
            TestCaseStatus::Success { .. } => "success",
            TestCaseStatus::NonSuccess { kind: NonSuccessKind::Failure, .. } => "failure",
            TestCaseStatus::NonSuccess { kind: NonSuccessKind::Error, .. } => "error",
            TestCaseStatus::Skipped { .. } => "skipped",
        };
        tests.map(|test| (test.name.as_str().to_owned(), ended(&test.status))).collect()
    }

    #[test]
    fn a_suite_is_a_scenario_and_a_test_a_case_under_a_strategy() {
        let records = sample::three_strategies();
        let cases = sample::three_strategies_cases();
        let xml = render(&Report::of(&records, &cases)).unwrap();
        println!("{xml}");
        assert_eq!(
            read(&xml),
            [
                ("crash / amnesia".to_owned(), "failure"),
                ("crash / passive-standby".to_owned(), "success"),
                ("crash / upstream-backup".to_owned(), "failure"),
            ]
        );
        for words in [
            "<testsuite name=\"crash-count\" tests=\"3\" skipped=\"0\" errors=\"0\" failures=\"2\"",
            "mean lost is 26.000, expected amnesia.lost = 30.000 within 1% or 2 tuples",
            "message=\"seed 2: claimed exactly once, observed a gap &lt;1 output&gt; &amp; no more\"",
            "lost: origin DTW, row 51: expected count=17, sum=402; observed nothing at 5.120 s",
            "replay: aftermath run crash-count.toml --case crash -s upstream-backup --seed 2",
        ] {
            assert!(xml.contains(words), "`{words}` is missing in\n{xml}");
        }
        for attribute in [" time=", " timestamp=", " hostname=", " uuid="] {
            assert!(!xml.contains(attribute), "{attribute}");
        }
    }

    #[test]
    fn what_taught_nothing_is_skipped_and_says_why() {
        let mut idle = sample::record("s", "idle", "a", 1);
        idle.status = Status::Inconclusive;
        idle.reasons = vec!["no fault had an effect".to_owned()];
        let mut uncovered = sample::record("s", "twice", "a", 1);
        uncovered.status = Status::NotCovered;
        uncovered.claimed =
            aftermath_record::record::Claimed::NotCovered("two failures".to_owned());
        let mut partly = sample::record("s", "partly", "a", 1);
        let held = sample::record("s", "partly", "a", 2);
        partly.status = Status::NotCovered;
        let cases = [&idle, &uncovered, &partly].map(|record| CaseResult {
            scenario: record.run.scenario.clone(),
            case: record.run.case.clone(),
            strategy: record.run.strategy.clone(),
            status: record.status,
            checks: Vec::new(),
            ..sample::three_strategies_cases().remove(0)
        });
        let xml = render(&Report::of(&[idle, uncovered, partly, held], &cases)).unwrap();
        let ended: Vec<_> = read(&xml).into_iter().map(|(_, ended)| ended).collect();
        assert_eq!(ended, ["skipped", "skipped", "success", "failure"]);
        assert!(xml.contains("message=\"a case is inconclusive\""), "{xml}");
        assert!(xml.contains("message=\"not covered: two failures\""), "{xml}");
        assert!(xml.contains("message=\"inconclusive: no fault had an effect\""), "{xml}");
    }

    #[test]
    fn worlds_that_differ_are_an_error_and_not_a_failure() {
        let mut first = sample::record("s", "c", "a", 1);
        first.status = Status::Broken;
        let mut second = sample::record("s", "c", "a", 2);
        second.status = Status::Broken;
        second.reasons = vec![aftermath_record::record::WORLDS_DIFFER.to_owned()];
        let xml = render(&Report::of(&[first, second], &[])).unwrap();
        assert_eq!(read(&xml), [("c / a".to_owned(), "error")]);
        assert!(xml.contains("--seed 2"), "{xml}");
    }

    #[test]
    fn names_cannot_break_the_file() {
        let mut record = sample::record("a<&\"'>\u{0}\u{1b}[31m\u{ffff}", "]]>\t", "x\r\ny", 1);
        record.status = Status::Broken;
        record.reasons = vec!["\u{7}\u{85} ]]> <![CDATA[ é".to_owned()];
        let xml = render(&Report::of(&[record], &[])).unwrap();
        assert!(xml.chars().all(|c| c == '\n' || !c.is_control()), "{xml:?}");
        assert_eq!(read(&xml).len(), 1);
        assert!(xml.contains("name=\"a&lt;&amp;&quot;&apos;&gt;"), "{xml}");
    }

    #[test]
    fn cases_without_a_run_are_skipped_in_the_suite_of_their_scenario() {
        let mut cases = sample::three_strategies_cases();
        let empty = CaseResult { runs: Default::default(), ..cases[0].clone() };
        cases.extend(["x", "y"].map(|case| CaseResult { case: case.to_owned(), ..empty.clone() }));
        let xml = render(&Report::of(&sample::three_strategies(), &cases)).unwrap();
        assert_eq!(xml.matches("<testsuite ").count(), 1, "{xml}");
        let ended = read(&xml);
        assert_eq!(ended.len(), 5, "{ended:?}");
        assert!(ended[3..].iter().all(|(_, ended)| *ended == "skipped"), "{ended:?}");
    }

    #[test]
    fn a_case_whose_runs_are_all_missing_fails_a_report_that_requires_them() {
        let mut cases = sample::three_strategies_cases();
        let failures = |cases: &[CaseResult]| {
            let report = Report::of(&sample::three_strategies(), cases);
            let xml = render(&Report { requires_all_runs: true, ..report }).unwrap();
            xml.matches("<failure").count()
        };
        let before = failures(&cases);
        cases.push(CaseResult { case: "x".to_owned(), ..cases[0].clone() });
        assert_eq!(failures(&cases), before + 1);
    }

    #[test]
    fn a_report_without_runs_fails() {
        let tests = read(&render(&Report::of(&[], &[])).unwrap());
        assert_eq!(tests, [("the result passes".to_owned(), "failure")]);
    }
}
