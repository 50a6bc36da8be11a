//! Looks for text that is cut off or covered in the figures of a campaign.

use aftermath_record::summary::Report;
use aftermath_reports::figures::{figures, of_dataflow};
use aftermath_reports::html;
use aftermath_runner::explore::campaign::{Campaign, Outcome};
use aftermath_runner::explore::timelines::add_timelines;

/// Asserts that no figure has a flaw and that the page is not too large. Returns the number of
/// figures.
#[track_caller]
pub fn assert_pictures_are_whole(name: &str, campaign: &Campaign, outcome: &Outcome) -> usize {
    let mut report = Report::of(&outcome.records, &outcome.cases);
    add_timelines(&mut report, &campaign.blocks(), campaign.jobs);
    let mut all = figures(&report);
    all.extend(
        report
            .timelines
            .iter()
            .map(|run| of_dataflow(&run.timeline.dataflow, "a fault with a long name")),
    );
    for figure in &all {
        let flaws = figure.flaws();
        assert!(flaws.is_empty(), "{name}, {}: {flaws:#?}", figure.name);
    }
    let page = html::render(&report).expect("the page can be made");
    assert!(page.len() < 5_000_000, "{name}: the page has {} bytes", page.len());
    all.len()
}
