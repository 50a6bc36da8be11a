//! `aftermath report`: the report again, from records alone.

use super::args::ReportArgs;
use super::exit::Exit;
use super::folder::{Folder, folder_of};
use super::output::{Output, UsageError, complain, disagree, harmless, screen, wrong};
use crate::records::{
    MergedRecords, MergedSummary, copy_run_folder, is_of_one_run, record_files, without_campaign,
};
use aftermath_record::success::{Completeness, NoPass, decide};
use aftermath_record::summary::Row;
use aftermath_reports::write;
use aftermath_reports::write::RECORDS;
use aftermath_runner::explore::campaign::Disagreement;
use aftermath_terminal::table;
use std::path::{Path, PathBuf};

/// The folder of the report. In that of a file that it reads the records would be replaced, which
/// is right if it is the only one.
fn folder(files: &[PathBuf], out: &Path) -> Result<Folder, UsageError> {
    let place = |path: &Path| path.canonicalize().ok();
    let written = place(&out.join(RECORDS));
    let own = |path: &&PathBuf| written.is_some() && place(path) == written;
    match files.iter().find(own) {
        Some(read) if files.len() > 1 => Err(wrong(format!(
            "{} is an input file, and its records would be overwritten; choose another --out",
            read.display()
        ))),
        own => Folder::of_report(out, own.is_some()),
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
    summary.report.requires_all_runs = args.strict && summary.report.lacks_asked_runs();
    // Only a command that did not finish leaves its records in the folders of its runs alone.
    if files.iter().any(|file| is_of_one_run(file)) {
        let decision = decide(Completeness::Unfinished, summary.report.standings());
        summary.report.own_decision = Some(decision);
    }
    // The other folders may have the runs that one of them lacks.
    let lacks_runs = files.len() == 1 || summary.report.lacks_asked_runs();
    let mut failures = files.iter().filter_map(|file| write::stored_failure(folder_of(file)));
    if summary.report.decide().is_ok()
        && let Some(why) = failures.find(|why| *why != NoPass::Cut || lacks_runs)
    {
        summary.report.own_decision = Some(Err(why));
    }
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
    let decision = report.decide();
    if let Err(why) = decision {
        let is_unjudged = |row: &Row| report.case_of(row).is_none();
        let has_open_loss = |row: &Row| {
            row.losses_to_accept > 0 && report.case_of(row).is_some_and(|case| !case.accepts_loss)
        };
        let advice = match why {
            NoPass::Broken | NoPass::UnacceptedLoss if report.own_decision.is_some() => {
                ", as the command that wrote these records has found"
            }
            NoPass::Cut => "; finish every part, and name all their records",
            NoPass::Unfinished => "; run it again, and a sweep resumes",
            NoPass::Inconclusive if report.rows.iter().any(is_unjudged) => {
                ", and runs may be missing; keep cases.jsonl beside the records of `run`"
            }
            NoPass::Inconclusive if report.rows.iter().any(has_open_loss) => {
                ": it lost data, and its records do not say whether that is accepted; run it again"
            }
            _ => "",
        };
        complain(&format!("failed: {why}{advice}\n"));
    }
    decision.into()
}
