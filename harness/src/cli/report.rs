//! `aftermath report`: the report again, from records alone.

use super::args::ReportArgs;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, colour, complain, harmless, wrong};
use crate::records::{MergedRecords, copy_run_folder, record_files, without_campaign};
use aftermath_record::table;
use aftermath_reports::write;
use aftermath_reports::write::RECORDS;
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
    let mut output = Output::default();
    output.print(&table::render_in(&summary.report, out, colour()));
    let page = write::write_report(out, &summary.report, |file| merged.write(file));
    output.print(&format!("\nreport: {}\n", page.map_err(wrong)?.display()));
    Ok(output.exit(Exit::Held))
}
