//! Marks the source lines of findings in a pull request, through the workflow commands of GitHub.

use aftermath_record::record::Status;
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::{clean, shown_case, step_run};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Prints nothing outside of a workflow, and nothing for a file that its checkout lacks.
pub fn print(report: &Report, scenario: &Path) {
    let workspace = std::env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
    let Some(workspace) = workspace.and_then(|path| path.canonicalize().ok()) else { return };
    let in_checkout = |file: &str| {
        let path = scenario.with_file_name(file).canonicalize().ok()?;
        Some(path.strip_prefix(&workspace).ok()?.to_str()?.to_string())
    };
    let findings = report.rows.iter().filter_map(Row::step_table).flat_map(|it| it.findings());
    for finding in findings.filter(|finding| !finding.example.is_accepted()) {
        let record = &finding.example.record;
        let level = if record.status == Status::Broken { "error" } else { "warning" };
        let sentence = step_run::finding(record).unwrap_or_default();
        for call in finding.source() {
            let Some(line) = call.lines.first() else { continue };
            let Some(file) = in_checkout(&line.file) else { continue };
            let title = format!("{}: a fault {} this line", finding.name(), call.relation);
            let _ = writeln!(
                io::stderr(),
                "::{level} file={},line={},title={}::{}: {}%0A{}",
                property(&file),
                line.line,
                property(&title),
                data(shown_case(&record.run.case)),
                data(&sentence),
                data(&record.replay)
            );
        }
    }
}

fn data(text: &str) -> String {
    clean(text).replace('%', "%25")
}

fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

#[test]
fn a_name_cannot_end_its_property_or_its_command() {
    assert_eq!(property("a,line=1::50%"), "a%2Cline=1%3A%3A50%25");
    assert!(!data("a\r\n::stop-commands::x").contains(['\r', '\n']));
}
