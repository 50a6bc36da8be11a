//! `aftermath report`: the report again, from records alone.

use super::args::ReportArgs;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, colour, complain, harmless, wrong};
use crate::explore::records::{MergedRecords, without_campaign};
use aftermath_reports::write::RECORDS;
use aftermath_reports::{table, write};
use std::path::{Path, PathBuf};

/// The folder of the report. In that of a file that it reads the records would be replaced, which
/// is right if it is the only one.
fn folder(args: &ReportArgs) -> Result<Folder, UsageError> {
    let place = |path: &Path| path.canonicalize().ok();
    let written = place(&args.out.join(RECORDS));
    let own = |path: &&PathBuf| written.is_some() && place(path) == written;
    match args.records.iter().find(own) {
        Some(_) if args.records.len() == 1 => Folder::make(&args.out),
        Some(read) => Err(wrong(format!(
            "{} is an input file, and its records would be overwritten; choose another --out",
            read.display()
        ))),
        None => Folder::of_report(&args.out),
    }
}

/// Prints the tables and writes the report of these records.
pub fn report(args: &ReportArgs) -> Result<Exit, UsageError> {
    let _folder = folder(args)?;
    // A campaign at work appends to the file that the report would replace.
    without_campaign(&args.out, || write_report(args)).map_err(wrong)?
}

fn write_report(args: &ReportArgs) -> Result<Exit, UsageError> {
    let merged = MergedRecords::read(&args.records).map_err(wrong)?;
    if merged.runs() == 0 {
        return Err(wrong("there are no records in these files"));
    }
    let summary = merged.summary().map_err(wrong)?;
    for warning in &summary.report.warnings {
        complain(&harmless(&format!("warning: {warning}\n")));
    }
    let mut output = Output::default();
    output.print(&table::render_in(&summary.report, &args.out, colour()));
    let page = write::write_report(&args.out, &summary.report, |file| merged.write(file));
    output.print(&format!("\nreport: {}\n", page.map_err(wrong)?.display()));
    Ok(output.exit(Exit::Held))
}
