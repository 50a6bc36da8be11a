//! `aftermath report`: the report again, from records alone.

use super::args::ReportArgs;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, complain, disagree, harmless, screen, wrong};
use crate::records::{
    MergedRecords, MergedSummary, copy_run_folder, record_files, without_campaign,
};
use aftermath_record::record::{CaseResult, Status};
use aftermath_record::summary::Row;
use aftermath_reports::write;
use aftermath_reports::write::RECORDS;
use aftermath_runner::explore::campaign::Disagreement;
use aftermath_terminal::{cells, table};
use std::path::{Path, PathBuf};

/// The folder of the report. In that of a file that it reads the records would be replaced, which
/// is right if it is the only one.
fn folder(files: &[PathBuf], out: &Path) -> Result<Folder, UsageError> {
    let place = |path: &Path| path.canonicalize().ok();
    let written = place(&out.join(RECORDS));
    let own = |path: &&PathBuf| written.is_some() && place(path) == written;
    match files.iter().find(own) {
        Some(_) if files.len() == 1 => Folder::make(out),
        Some(read) => Err(wrong(format!(
            "{} is an input file, and its records would be overwritten; choose another --out",
            read.display()
        ))),
        None => Folder::of_report(out),
    }
}

/// Prints the tables and writes the report of these records.
pub fn report(args: &ReportArgs) -> Result<Exit, UsageError> {
    let files: Result<Vec<_>, _> = args.records.iter().map(|path| record_files(path)).collect();
    let files = files.map_err(wrong)?.concat();
    let _folder = folder(&files, &args.out)?;
    // A campaign at work appends to the file that the report would replace.
    without_campaign(&args.out, || write_report(&files, args)).map_err(wrong)?
}

fn write_report(files: &[PathBuf], args: &ReportArgs) -> Result<Exit, UsageError> {
    let out = &args.out;
    let merged = MergedRecords::read(files).map_err(wrong)?;
    if merged.runs() == 0 {
        return Err(wrong("there are no records in these files"));
    }
    let mut unlinked = 0;
    let summary = merged.summary_with(|file, record| {
        if !copy_run_folder(file, record, out)? {
            record.history.iter_mut().for_each(|history| history.folder = None);
            unlinked += 1;
        }
        Ok(())
    });
    let mut summary = summary.map_err(wrong)?;
    args.axes.apply(&mut summary.report);
    summary.report.requires_all_runs = args.strict;
    if unlinked > 0 {
        complain(&format!(
            "warning: the report does not link the history and logs of {unlinked} of {} runs: \
             they are not in runs/ beside the records, or --out has other files in their place\n",
            merged.runs()
        ));
    }
    for warning in &summary.report.warnings {
        complain(&harmless(&format!("warning: {warning}\n")));
    }
    let mut output = Output::in_format(args.format);
    output.print(&table::render_in(&summary.report, out, screen()));
    let page = write::write_report(out, &summary.report, |file| merged.write(file));
    output.print(&format!("\nreport: {}\n", page.map_err(wrong)?.display()));
    output.print_records(out)?;
    Ok(output.exit(if args.strict { strict_exit(&summary) } else { Exit::Held }))
}

/// The exit code of `--strict`. Its reason goes to stderr.
fn strict_exit(summary: &MergedSummary) -> Exit {
    if let Some(replay) = &summary.first_disagreement {
        let first = Disagreement { replay: replay.clone(), difference: String::new() };
        return disagree(&first, summary.disagreements);
    }
    let report = &summary.report;
    // The records of a sweep say which of its runs a baseline has accepted.
    let status_of_sweep = |row: &Row| Some(row.step_table()?.outcome_beyond_baseline().status());
    let status_of = |case: &CaseResult| {
        let rows = report.rows.iter().filter(|row| row.is_of(case));
        rows.map(|row| status_of_sweep(row).unwrap_or(case.status)).max().unwrap_or(case.status)
    };
    let has_case = |status| report.cases.iter().any(|case| status_of(case) == status);
    let is_unjudged = |row: &&Row| report.case_of(row).is_none();
    let unjudged = || report.rows.iter().filter(is_unjudged);
    // A campaign's plan says which runs are expected to be broken. Other records do not.
    let is_broken = |row: &Row| {
        status_of_sweep(row).unwrap_or(row.status) == Status::Broken && !summary.is_planned(row)
    };
    let has_runs = |case: &CaseResult| report.rows.iter().any(|row| row.is_of(case));
    let (exit, reason) = if has_case(Status::Broken)
        || !summary.failures.is_empty()
        || unjudged().any(is_broken)
    {
        (Exit::Broken, "a guarantee or an expectation is broken")
    } else if cells::missing(report).is_some() || !report.cases.iter().all(has_runs) {
        (Exit::Inconclusive, "runs are missing; finish every part, and name all their records")
    } else if unjudged().next().is_some() {
        (Exit::Inconclusive, "runs may be missing; keep cases.jsonl beside the records of `run`")
    } else if has_case(Status::Inconclusive) {
        (Exit::Inconclusive, "a case is inconclusive")
    } else {
        return Exit::Held;
    };
    complain(&format!("failed: {reason}\n"));
    exit
}
