//! The files of a report, of a sweep and of a search.

use crate::comparison::{self, Each};
use crate::figures::{self, Figure};
use crate::own_files::OwnFiles;
use crate::search::{self, Search};
use crate::sweep::{self, SweepCell};
use crate::{html, junit, markdown, summary_csv, systems_csv};
use aftermath_record::coverage;
use aftermath_record::files::{
    RenderError, Streamed, WriteError, jsonl, make_folder, versioned_jsonl, write_with,
};
use aftermath_record::record::Record;
use aftermath_record::success::NoPass;
use aftermath_record::summary::Report;
use aftermath_terminal::systems::Systems;
use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// Files of a folder that are made and not written yet, by name.
struct MadeFiles<'a> {
    folder: &'a Path,
    files: Vec<(String, Vec<u8>)>,
}

impl MadeFiles<'_> {
    fn in_folder(folder: &Path) -> MadeFiles<'_> {
        MadeFiles { folder, files: Vec::new() }
    }

    fn add(&mut self, name: &str, text: String) {
        self.files.push((name.to_owned(), text.into_bytes()));
    }

    /// Adds a file unless it could not be made.
    fn try_add(
        &mut self,
        name: &str,
        made: Result<impl Into<Vec<u8>>, RenderError>,
    ) -> Result<(), WriteError> {
        let failed = |e: RenderError| WriteError { file: self.folder.join(name), what: e.0 };
        self.files.push((name.to_owned(), made.map_err(failed)?.into()));
        Ok(())
    }

    /// Writes the files into the folder, which is created if it is missing. `first` is written line by
    /// line. Returns the list of our files there.
    fn write(&self, first: Option<Streamed>) -> Result<OwnFiles, WriteError> {
        make_folder(self.folder)?;
        let streamed = first.as_ref().map(|(name, _)| *name);
        let names = streamed.into_iter().chain(self.files.iter().map(|(name, _)| name.as_str()));
        let mut own = OwnFiles::read(self.folder)?;
        own.claim(&Vec::from_iter(names))?;
        write_with(self.folder, first, &self.files)?;
        Ok(own)
    }

    fn add_figure(&mut self, figure: &Figure) -> Result<(), WriteError> {
        for (ending, made) in [("svg", figure.svg().map(String::into_bytes)), ("png", figure.png())]
        {
            self.try_add(&format!("{}.{ending}", figure.name), made)?;
        }
        Ok(())
    }
}

/// Writes `records.jsonl`, `cases.jsonl`, `stories.jsonl`, `summary.csv`, `report.html`,
/// `summary.md`, `junit.xml`, any `coverage.csv` and `systems.csv`, and all figures into `dir`,
/// which is created if it is missing; `records` writes the lines of the first. All are first
/// written under another name beside their own and then renamed, so that no
/// reader ever sees half a file. Figures that an earlier, larger report left in the folder are
/// removed; nothing else is. Returns the path of the page.
///
/// # Errors
///
/// When a file cannot be written; it and those after it are then as they were before. When an old
/// figure cannot be removed. When a file of the user is in the way; nothing is written then.
pub fn write_report(
    dir: &Path,
    report: &Report,
    mut records: impl FnMut(&mut dyn Write) -> io::Result<()>,
) -> Result<PathBuf, WriteError> {
    let mut made = MadeFiles::in_folder(dir);
    made.try_add("report.html", html::render(report))?;
    made.try_add("junit.xml", junit::render(report))?;
    made.add("cases.jsonl", jsonl(&report.cases));
    made.add(TIMELINES, versioned_jsonl(&report.timelines));
    made.add("summary.csv", summary_csv::render(&report.rows));
    made.add("summary.md", markdown::render(report));
    if let Some(Err(why)) = report.own_decision
        && NoPass::LASTING.contains(&why)
    {
        made.add(NOT_PASSED, format!("{why}\n"));
    }
    if !report.coverage.is_empty() {
        made.add(COVERAGE, coverage::table(&report.coverage));
    }
    if let Some(systems) = Systems::of(report) {
        made.add(SYSTEMS, systems_csv::render(&systems));
    }
    for figure in figures::figures(report) {
        made.add_figure(&figure)?;
    }
    let mut own = made.write(Some((RECORDS, &mut records)))?;
    own.remove(|name| is_optional(name) && made.files.iter().all(|(new, _)| new != name))?;
    Ok(dir.join("report.html"))
}

/// Why the command that wrote a folder did not pass, if that does not follow from the records alone, as
/// after a comparison with a baseline.
pub fn stored_failure(dir: &Path) -> Option<NoPass> {
    let mut text = String::new();
    fs::File::open(dir.join(NOT_PASSED)).ok()?.take(1 << 10).read_to_string(&mut text).ok()?;
    let known = NoPass::LASTING.into_iter().find(|why| why.to_string() == text.trim());
    // Another release may have other words for it.
    Some(known.unwrap_or(NoPass::Broken))
}

/// The file that [`stored_failure`] reads.
const NOT_PASSED: &str = "not-passed.txt";

/// The file of the records.
pub const RECORDS: &str = "records.jsonl";

/// The file of the runs that pictures show.
pub const TIMELINES: &str = "stories.jsonl";

/// The file of the pairs of protocol point and fault kind; only aimed swarms have one.
const COVERAGE: &str = "coverage.csv";

/// The file of the comparison of systems; only reports of several systems have one.
const SYSTEMS: &str = "systems.csv";

/// The file of the runs that have confirmed a pick.
const CONFIRMATION: &str = "confirmation.jsonl";

/// The kinds of result. Each has files of its own, so that several can share a folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResultKind {
    /// The records of runs with their report.
    Report,
    /// The sweep of a stream job.
    Sweep,
    Search,
    Comparison,
}

impl ResultKind {
    /// Whether a result of this kind may have a file of that name.
    pub fn has_file(self, name: &str) -> bool {
        let names: &[&str] = match self {
            ResultKind::Report if is_optional(name) => return true,
            ResultKind::Report => &[
                RECORDS,
                "cases.jsonl",
                TIMELINES,
                CONFIRMATION,
                "summary.csv",
                "report.html",
                "summary.md",
                "junit.xml",
            ],
            ResultKind::Sweep => &["sweep.jsonl", "sweep.csv", "sweep.svg", "sweep.png"],
            ResultKind::Search => &["search.jsonl", "search.csv", "search.svg", "search.png"],
            ResultKind::Comparison => {
                &["compare.jsonl", "compare.csv", "compare.html", "compare.md"]
            }
        };
        names.contains(&name)
    }
}

/// Whether only some reports have a file of that name.
fn is_optional(name: &str) -> bool {
    [COVERAGE, SYSTEMS, NOT_PASSED].contains(&name) || figures::is_file_name(name)
}

/// Writes `confirmation.jsonl`, the records of a pick on fresh seeds, into `dir`.
///
/// # Errors
///
/// When the file cannot be written.
pub fn write_confirmation(dir: &Path, records: &[Record]) -> Result<(), WriteError> {
    let mut made = MadeFiles::in_folder(dir);
    made.add(CONFIRMATION, jsonl(records));
    made.write(None).map(drop)
}

/// Writes `sweep.jsonl`, `sweep.csv`, `sweep.svg` and `sweep.png` into `dir`.
///
/// # Errors
///
/// When a file cannot be written or the picture cannot be painted.
pub fn write_sweep(dir: &Path, title: &str, cells: &[SweepCell]) -> Result<(), WriteError> {
    let mut made = MadeFiles::in_folder(dir);
    made.add("sweep.jsonl", versioned_jsonl(cells));
    made.add("sweep.csv", sweep::csv(cells));
    made.add_figure(&figures::heat_map(title, cells))?;
    made.write(None).map(drop)
}

/// Writes `compare.html`, `compare.md`, all differences, `compare.csv`, and the record,
/// `compare.jsonl`, into `dir`, which is created if it is missing. Returns the path of the page.
///
/// # Errors
///
/// When a file cannot be written or the page cannot be made.
pub fn write_comparison(
    dir: &Path,
    record: &Record,
    duplicated: u64,
    differences: Each,
) -> Result<PathBuf, WriteError> {
    let mut made = MadeFiles::in_folder(dir);
    made.try_add("compare.html", comparison::html(record, duplicated))?;
    made.add("compare.md", comparison::markdown(record, duplicated));
    made.add("compare.jsonl", jsonl(&[record]));
    let mut lines = |out: &mut dyn Write| comparison::write_csv(differences, out);
    made.write(Some(("compare.csv", &mut lines)))?;
    Ok(dir.join("compare.html"))
}

/// Writes `search.csv`, `search.jsonl`, `search.svg` and `search.png` into `dir`, which is created
/// if it is missing.
///
/// # Errors
///
/// When a file cannot be written or the picture cannot be painted.
pub fn write_search(dir: &Path, search: &Search) -> Result<(), WriteError> {
    let mut made = MadeFiles::in_folder(dir);
    made.add("search.csv", search::csv(search));
    made.add("search.jsonl", search::jsonl(search));
    made.add_figure(&figures::search(search))?;
    made.write(None).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use aftermath_record::load;
    use aftermath_record::record::CaseResult;

    fn write_all(
        dir: &Path,
        records: &[Record],
        cases: &[CaseResult],
    ) -> Result<PathBuf, WriteError> {
        let report = sample::told(Report::of(records, cases));
        write_report(dir, &report, |file| file.write_all(jsonl(records).as_bytes()))
    }

    fn folder(name: &str) -> PathBuf {
        let dir = std::env::temp_dir().join(format!("aftermath-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&dir);
        dir
    }

    #[test]
    fn the_same_records_give_the_same_bytes() {
        let records = sample::three_strategies();
        let cases = sample::three_strategies_cases();
        let a = folder("bytes-a");
        let b = folder("bytes-b").join("deeper");
        write_all(&a, &records, &cases).unwrap();
        write_all(&b, &records, &cases).unwrap();
        write_all(&b, &records, &cases).unwrap();
        let mut names: Vec<_> = fs::read_dir(&a)
            .unwrap()
            .map(|e| e.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        assert_eq!(
            names,
            [
                "aftermath-files.txt",
                "cases.jsonl",
                "junit.xml",
                "outcome.png",
                "outcome.svg",
                "phases.png",
                "phases.svg",
                "records.jsonl",
                "report.html",
                "run-diagram-2.png",
                "run-diagram-2.svg",
                "run-diagram.png",
                "run-diagram.svg",
                "stories.jsonl",
                "summary.csv",
                "summary.md",
                "tradeoff.png",
                "tradeoff.svg"
            ]
        );
        for name in names {
            assert_eq!(
                fs::read(a.join(&name)).unwrap(),
                fs::read(b.join(&name)).unwrap(),
                "{name}"
            );
        }
        assert_eq!(load::read_records(&a.join(RECORDS)).unwrap(), records);
        assert_eq!(load::read_cases(&a.join("cases.jsonl")).unwrap(), cases);
        fs::remove_dir_all(a).unwrap();
        fs::remove_dir_all(b.parent().unwrap()).unwrap();
    }

    #[test]
    fn no_runs_still_make_a_report() {
        let dir = folder("none");
        let page = write_all(&dir, &[], &[]).unwrap();
        assert!(fs::read_to_string(page).unwrap().contains("no runs"));
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn figures_of_an_earlier_report_go_and_nothing_else_does() {
        let dir = folder("larger");
        let mine =
            ["tradeoff-1.svg", "tradeoff-02.svg", "outputs-r3.png", "recovery.pdf", "history.svg"];
        let old = ["tradeoff-2.svg", "tradeoff-r3-13.png", "outputs.png", "timeline-7.svg"];
        fs::create_dir_all(dir.join("recovery-9.svg")).unwrap();
        OwnFiles::read(&dir).unwrap().claim(&old).unwrap();
        for name in mine.iter().chain(&old) {
            fs::write(dir.join(name), "of before").unwrap();
        }
        write_all(&dir, &[], &[]).unwrap();
        assert!(mine.iter().all(|name| dir.join(name).is_file()), "they are not listed");
        assert!(old.iter().all(|name| !dir.join(name).exists()));
        assert!(dir.join("recovery-9.svg").is_dir());
        let records = sample::three_strategies();
        let cases = sample::three_strategies_cases();
        write_all(&dir, &records, &cases).unwrap();
        assert!(dir.join("tradeoff.svg").is_file() && dir.join("tradeoff.png").is_file());
        for Figure { name, .. } in figures::figures(&Report::of(&records, &cases)) {
            assert!(figures::is_file_name(&format!("{name}.svg")), "{name}");
        }
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn errors_name_the_file_and_leave_nothing_behind() {
        let dir = folder("taken");
        write_all(&dir, &[], &[]).unwrap();
        fs::remove_file(dir.join("summary.csv")).unwrap();
        fs::create_dir_all(dir.join("summary.csv").join("full")).unwrap();
        let error = write_all(&dir, &[], &[]).unwrap_err().to_string();
        assert!(error.contains("summary.csv: cannot be replaced: "), "{error}");
        let left: Vec<_> = fs::read_dir(&dir).unwrap().map(|e| e.unwrap().file_name()).collect();
        assert!(left.iter().all(|n| !n.to_string_lossy().ends_with(".tmp")), "{left:?}");
        fs::remove_dir_all(&dir).unwrap();
        fs::write(&dir, "a file").unwrap();
        let error = write_all(&dir, &[], &[]).unwrap_err().to_string();
        assert!(error.contains("cannot create the folder: "), "{error}");
        fs::remove_file(dir).unwrap();
    }
}
