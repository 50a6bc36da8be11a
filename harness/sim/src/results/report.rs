//! Writes the results as files, which needs the rendering crates.

use super::Results;
use aftermath_harness::records::is_of_campaign;
use aftermath_record::files::jsonl;
use aftermath_record::summary::Report;
use aftermath_reports::write;
use aftermath_runner::explore::campaign::Campaign;
use aftermath_runner::explore::timelines::{add_recorded, add_timelines};
use std::io::{self, Write};
use std::path::Path;

impl Results {
    /// Writes the page `report.html`, the records and all figures into a folder.
    ///
    /// # Errors
    /// If a file cannot be written, if it would replace a file that aftermath has not written, or if
    /// the folder contains the records of a campaign.
    pub fn write_report(&self, folder: impl AsRef<Path>) -> io::Result<()> {
        if is_of_campaign(folder.as_ref()) {
            let folder = folder.as_ref().display();
            let text =
                format!("{folder} contains the records of a campaign; choose another folder");
            return Err(io::Error::other(text));
        }
        let mut report = Report::of(&self.records, &self.cases);
        let campaign = Campaign::of(std::slice::from_ref(&self.scenario));
        add_timelines(&mut report, &campaign.blocks(), campaign.jobs);
        add_recorded(&mut report, &self.timelines);
        let lines = |file: &mut dyn Write| file.write_all(jsonl(&self.records).as_bytes());
        let written = write::write_report(folder.as_ref(), &report, lines);
        written.map(drop).map_err(io::Error::other)
    }
}
