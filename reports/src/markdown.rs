//! The report as Markdown, for the summary of a step on GitHub and for issues.

mod baseline;
mod outputs;
mod results;
mod swept;
mod systems;
mod text;

use crate::sections::{Kind, sections};
use aftermath_record::record::{Record, Status};
use aftermath_record::setting::Setting;
use aftermath_record::success::NoPass;
use aftermath_record::summary::{BROKEN_MAX, Report, Row, by_scenario};
use aftermath_record::words::{self, plural};
use aftermath_terminal::cells;
use aftermath_terminal::explain::explain;
use aftermath_terminal::failure::Failure;
use aftermath_terminal::headline;
use aftermath_terminal::history_summary::{self, is_broken_as_expected};
use aftermath_terminal::systems::{Systems, scenario_title};
use aftermath_terminal::timed_crashes;
use std::collections::BTreeSet;
pub(crate) use text::{escaped, write};
use text::{fenced, item};

/// GitHub refuses a summary of more than 1 MiB for a step, and several commands of a step may write
/// into it.
const BYTES_MAX: usize = 900_000;

/// Reasons and pieces of evidence that are shown of a run without a history, of each kind.
const EVIDENCE: usize = 3;

/// The tables, expectations that failed, and broken runs with the commands that repeat them.
pub fn render(report: &Report) -> String {
    let mut page = Page::default();
    page.add(&format!("## aftermath: {}\n\n", headline(report)));
    if let Some(missing) = cells::missing(report) {
        page.add(&format!("{}\n\n", escaped(&missing)));
    }
    // The headline has all other reasons.
    if let Err(why @ (NoPass::NothingHeld | NoPass::Unfinished)) = report.decide() {
        page.add(&format!("**This is no pass:** {why}.\n\n"));
    }
    if let Some(sentence) = cells::cross_checked(report) {
        page.add(&format!("{sentence}\n\n"));
    }
    for warning in &report.warnings {
        page.add(&format!("**Warning:** {}\n\n", escaped(warning)));
    }
    if let Some(check) = &report.baseline {
        baseline::summary(check).iter().for_each(|part| page.add(part));
    }
    if let Some(compared) = Systems::of(report) {
        page.add(&systems::render(&compared));
    }
    let sections = sections(&report.rows);
    for rows in &sections {
        page.add(&title(rows));
        match Kind::of(&rows[0]) {
            Kind::Outputs => {
                page.add(&(results::render(report, rows) + &coverage(report, &rows[0].scenario)));
            }
            Kind::Histories => page.add(&results::render(report, rows)),
            Kind::Swept => {
                for part in swept::render(rows) {
                    page.add(&part);
                }
            }
        }
    }
    let checks = checks(report);
    if !checks.is_empty() {
        page.add("### Expectations that failed\n\n");
        checks.iter().for_each(|check| page.add(check));
        page.add("\n");
    }
    let streams = report.rows.iter().filter(|row| row.history.is_none());
    let count: u64 = streams.map(|row| row.count(Status::Broken)).sum();
    if count > 0 {
        page.add(&format!("### {}\n\n", plural(count, "broken run")));
        let shown: Vec<_> = report.broken.shown().filter(|run| run.history.is_none()).collect();
        for record in &shown {
            let name = format!("{}: {}", record.run.scenario, words::run_name(&record.run));
            page.add(&broken(&name, record));
        }
        let left_out = count.saturating_sub(shown.len() as u64);
        if left_out > 0 {
            page.add(&format!("and {left_out} more, see records.jsonl\n\n"));
        }
    }
    for rows in sections.iter().filter(|rows| Kind::of(&rows[0]) == Kind::Histories) {
        let parts = broken_cases(report, rows);
        if !parts.is_empty() {
            page.add(&format!("### Broken cases of {}\n\n", escaped(&scenario_title(rows))));
            parts.iter().for_each(|part| page.add(part));
        }
    }
    // Last, for they may be long.
    report.baseline.iter().for_each(|check| page.add(&baseline::details(check)));
    by_scenario(&report.rows).into_iter().for_each(|rows| page.add(&setting(rows)));
    page.finish()
}

/// A text that takes no more once it is full.
#[derive(Default)]
struct Page {
    text: String,
    full: bool,
}

impl Page {
    /// Adds a whole part or nothing: half a table or code block would swallow the next part.
    fn add(&mut self, part: &str) {
        self.full |= self.text.len() + part.len() > BYTES_MAX;
        if !self.full {
            self.text += part;
        }
    }

    fn finish(self) -> String {
        let mut text = self.text;
        if self.full {
            text += "\nThe rest does not fit here; see `report.html`.\n";
        }
        text.truncate(text.trim_end().len());
        text + "\n"
    }
}

/// "100 runs of 5 cases: 1 broken, 4 held", or why a check failed.
fn headline(report: &Report) -> String {
    if let Some(failure) = report.baseline.as_ref().and_then(|check| check.failure.as_ref()) {
        return format!("❌ check failed: {failure}");
    }
    if report.runs == 0 {
        return "no runs".to_owned();
    }
    const AS_EXPECTED: &str = "broken as expected";
    let ending = |row: &Row| match report.verdict_of(row) {
        _ if is_broken_as_expected(row) => AS_EXPECTED,
        Status::Inconclusive if row.lacks_runs => words::INCOMPLETE,
        verdict => words::status(verdict),
    };
    let endings: Vec<&str> = report.rows.iter().map(ending).collect();
    let verdicts = [Status::Broken, Status::Inconclusive, Status::NotCovered, Status::Held];
    let mut order = Vec::from(verdicts.map(words::status));
    order.insert(1, words::INCOMPLETE);
    order.push(AS_EXPECTED);
    let counted = order.into_iter().filter_map(|word| {
        let count = endings.iter().filter(|ending| **ending == word).count();
        (count > 0).then(|| format!("{count} {word}"))
    });
    let missing = report.planned.unwrap_or(0).saturating_sub(report.runs);
    let missing = (missing > 0).then(|| format!("{} missing", plural(missing, "run")));
    let said: Vec<String> = counted.chain(missing).collect();
    let tested_little = report.rows.iter().any(timed_crashes::tested_little);
    let but = if tested_little { ", but crashes tested few of the program's steps" } else { "" };
    format!(
        "{} of {}: {}{but}",
        plural(report.runs, "run"),
        configurations(&report.rows),
        said.join(", ")
    )
}

/// The rows of the tables: "2 cases", "5 strategies", "10 configurations (2 cases, 5 strategies)".
fn configurations(rows: &[Row]) -> String {
    let cases: BTreeSet<_> = rows.iter().map(|row| (&row.scenario, &row.case)).collect();
    let in_cases = plural(cases.len() as u64, "case");
    if cases.len() == rows.len() {
        return in_cases;
    }
    let labels: BTreeSet<String> = rows.iter().map(Row::label).collect();
    let is_of_services = rows.iter().all(Row::is_of_service);
    let noun = if is_of_services { "variants" } else { "strategies" };
    let in_labels = format!("{} {noun}", labels.len());
    if cases.len() == 1 {
        in_labels
    } else {
        format!("{} configurations ({in_cases}, {in_labels})", rows.len())
    }
}

/// The name of a scenario, and a sentence about all of its runs.
fn title(rows: &[Row]) -> String {
    let runs = plural(rows.iter().map(|row| row.runs).sum(), "run");
    let sentences = escaped(&headline::sentences(rows).join(" "));
    format!("### {} ({runs})\n\n{sentences}\n\n", escaped(&scenario_title(rows)))
}

/// The coverage of the aimed swarms of one scenario.
fn coverage(report: &Report, scenario: &str) -> String {
    let mut text = String::new();
    for own in report.coverage.iter().filter(|coverage| coverage.scenario == scenario) {
        text += &item(&own.headline());
        text.extend(own.gaps().iter().map(|gap| format!("  {}", item(gap))));
    }
    if text.is_empty() {
        return text;
    }
    format!("Faults covered at each protocol point (all pairs are in `coverage.csv`):\n\n{text}\n")
}

/// The setting of the runs of one scenario.
fn setting(rows: &[Row]) -> String {
    let setting = Setting::of(rows);
    if setting.is_empty() {
        return String::new();
    }
    let mut text = format!("### What was run in {}\n\n", escaped(&scenario_title(rows)));
    for (section, keys) in &setting.shared {
        text += &item(&format!("{section}: {keys}"));
    }
    if !setting.own.is_empty() {
        text += "\n<details><summary>Settings that differ by case</summary>\n\n";
        for (case, sections) in &setting.own {
            let sections = sections.iter().map(|(section, keys)| format!("{section}: {keys}"));
            let sections: Vec<_> = sections.collect();
            text += &item(&format!("{case}: {}", sections.join("; ")));
        }
        text += "\n</details>\n";
    }
    text + "\n"
}

/// The expectations over all runs of a case that did not hold, one line each.
fn checks(report: &Report) -> Vec<String> {
    let each = report.cases.iter().flat_map(|case| case.checks.iter().map(move |c| (case, c)));
    let failed = each.filter(|(_, check)| !check.held);
    let line = failed.map(|(case, check)| {
        let name = format!("{}: {} / {}", case.scenario, case.case, case.strategy);
        item(&format!("{name}: {}", words::failed_check(check)))
    });
    line.collect()
}

/// One run of each broken case. Cases that are broken as expected come last.
fn broken_cases(report: &Report, rows: &[Row]) -> Vec<String> {
    let mut failures: Vec<_> = rows.iter().filter_map(|row| Failure::of(report, row)).collect();
    failures.sort_by_key(|failure| failure.is_expected);
    let mut parts = Vec::new();
    for Failure { row, record, is_expected, .. } in failures.iter().take(BROKEN_MAX) {
        let seed = words::seed_name((record.run.seed, record.run.stratum));
        let expected = if *is_expected { ", as expected" } else { "" };
        let name = history_summary::name(row, rows);
        parts.push(broken(&format!("Broken{expected}: {name}, {seed}"), record));
    }
    if failures.len() > BROKEN_MAX {
        let more = plural((failures.len() - BROKEN_MAX) as u64, "more broken case");
        parts.push(format!("and {more}, see records.jsonl\n\n"));
    }
    parts
}

/// A broken run, its evidence, and the command that repeats it.
fn broken(title: &str, record: &Record) -> String {
    let run = explain(record);
    let mut text = format!("**{}**\n\n", escaped(title));
    if record.history.is_some() {
        let sentences = run.finding.iter().chain(&run.reasons).chain(&run.faults);
        text.extend(sentences.map(|sentence| item(sentence)));
        text.extend(run.repeated.map(item));
        let title = history_summary::folder_title(record.application().is_some());
        text.extend(run.logs.map(|folder| item(&format!("{title}: {folder}"))));
        for lines in [&run.sequence, &run.evidence] {
            if !lines.is_empty() {
                text += &format!("\n{}", fenced("text", lines));
            }
        }
    } else {
        text += &item(&run.happened);
        let sentences = run.reasons.iter().take(EVIDENCE).chain(run.evidence.iter().take(EVIDENCE));
        text.extend(sentences.map(|sentence| item(sentence)));
    }
    text + &format!("\n{}\n", fenced("sh", &[run.replay]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn the_whole_page() {
        let report = Report::of(&sample::three_strategies(), &sample::three_strategies_cases());
        let text = render(&report);
        println!("{text}");
        assert_eq!(text, include_str!("../tests/summary.md"));
    }

    #[test]
    fn names_cannot_break_a_table_or_open_a_block() {
        let mut record = sample::record("a|b", "`c`\n| d", "<x> *y* [z](w)", 1);
        record.status = Status::Broken;
        record.replay = "aftermath replay '```.toml'".to_owned();
        let text = render(&Report::of(&[record], &[]));
        let row = text.lines().find(|line| line.contains("❌")).expect("a row");
        let bars = row.replace("\\|", "").matches('|').count();
        assert_eq!(bars, 11, "{row}");
        assert!(row.contains(r"\`c\` \| d | \<x\> \*y\* \[z\](w)"), "{row}");
        assert!(text.contains("\n````sh\naftermath replay '```.toml'\n````\n"), "{text}");
    }

    #[test]
    fn it_is_never_larger_than_what_may_be_shown() {
        let case = |nth: usize| sample::record("s", &format!("{nth}{}", "x".repeat(4000)), "a", 1);
        let records: Vec<_> = (0..3000).map(case).collect();
        let mut small = sample::record("t", "small", "a", 1);
        small.status = Status::Broken;
        let both = [records, vec![small]].concat();
        let text = render(&Report::of(&both, &[]));
        assert!(text.len() < 1 << 20, "{}", text.len());
        assert!(text.contains("does not fit"), "{}", &text[..200]);
    }

    #[test]
    fn what_was_run_comes_last_and_gives_way_to_everything_else() {
        let case = |nth: usize| {
            let mut record = sample::record("s", &format!("{nth}"), "a", 1);
            record.setting.insert("fault".to_owned(), vec![format!("{nth}{}", "x".repeat(300))]);
            record
        };
        let mut records: Vec<_> = (0..3000).map(case).collect();
        records[0].status = Status::Broken;
        let text = render(&Report::of(&records, &[]));
        assert!(text.contains("### 1 broken run") && text.contains("The other 2500 rows are in"));
        assert!(!text.contains("What was run") && text.contains("does not fit"));
        let text = render(&Report::of(&records[1..3], &[]));
        let own = format!("- 2: fault: 2{}\n", "x".repeat(300));
        assert!(text.contains("Settings that differ by case") && text.contains(&own), "{text}");
        assert!(text.contains("- timing: heartbeat = \"100ms\", misses = 2\n"), "{text}");
    }

    #[test]
    fn cross_checked_runs_are_counted_in_any_order_of_shards() {
        let mut records: Vec<_> =
            (0..200).map(|seed| sample::record("s", "c", "a", seed)).collect();
        assert!(!render(&Report::of(&records, &[])).contains("cross-checked"));
        for record in records.iter_mut().step_by(20) {
            record.run.world = aftermath_record::record::BOTH.to_owned();
        }
        let whole = render(&Report::of(&records, &[]));
        assert!(whole.contains("\n\n10 of 200 runs were cross-checked on turmoil.\n\n"), "{whole}");
        records.sort_by_key(|record| std::cmp::Reverse(record.run.seed % 3));
        assert_eq!(render(&Report::of(&records, &[])), whole);
    }

    #[test]
    fn no_runs_are_said_to_be_none() {
        assert_eq!(render(&Report::of(&[], &[])), "## aftermath: no runs\n");
    }

    #[test]
    fn the_first_line_counts_cases_and_strategies_apart() {
        let first_line = |cases: &[&str], strategies: &[&str]| {
            let mut records = Vec::new();
            for case in cases {
                records.extend(strategies.iter().map(|name| sample::record("s", case, name, 1)));
            }
            headline(&Report::of(&records, &[]))
        };
        assert_eq!(first_line(&["a"], &["x"]), "1 run of 1 case: 1 held");
        assert_eq!(first_line(&["a", "b"], &["x"]), "2 runs of 2 cases: 2 held");
        assert_eq!(
            first_line(&["a", "b"], &["x", "y", "z"]),
            "6 runs of 6 configurations (2 cases, 3 strategies): 6 held"
        );
    }
}
