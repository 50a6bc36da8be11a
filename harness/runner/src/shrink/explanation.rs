//! The story of a shrunk run, as a comment of its scenario: the violation, the setting, the faults,
//! the outputs, and the origin.

use crate::subject::Size;
use aftermath_record::record::{Record, Status, Time};
use aftermath_record::words::{capital, guarantee, milliseconds, plural};
use aftermath_scenario::config::Expect;
use aftermath_scenario::write_expect;
use aftermath_terminal::explain::explain;
use std::fmt::Write;

const COLUMNS: usize = 80;
const HEADLINE_MAX: usize = 200;

/// The start of the last comment of a shrunk scenario. `shrink` recognises its own files by it, also
/// those of earlier releases.
pub const ADVICE: &str = "Once the bug is fixed";

/// The origin of a shrunk scenario.
pub struct Origin<'a> {
    /// The expectations in the file.
    pub expect: &'a Expect,
    /// The record of the run that was shrunk.
    pub record: &'a Record,
    pub before: Size,
    pub after: Size,
    pub evaluations: u32,
    /// Whether nothing more could be left out.
    pub is_smallest: bool,
}

/// The paragraphs that depend on the kind of subject, as sentences.
pub struct Description {
    /// What was run, and what it claims.
    pub setting: Vec<String>,
    /// The faults, and what followed them.
    pub events: Vec<String>,
}

/// What [`Size::tuples`] counts in a run.
pub fn input_noun(record: &Record) -> &'static str {
    if record.history.is_some() { "operation" } else { "tuple" }
}

/// The violation in one line.
pub fn headline(record: &Record) -> String {
    record.reasons.join("; ").chars().take(HEADLINE_MAX).collect()
}

/// The story, each line a comment.
pub fn explanation(found: &Origin, record: &Record, description: Description) -> String {
    let mut text = String::new();
    let mut paragraph = |sentences: Vec<String>| {
        if !sentences.is_empty() {
            let gap = if text.is_empty() { "" } else { "#\n" };
            text += gap;
            sentences.iter().for_each(|sentence| text += &comment(sentence));
        }
    };
    let wrong = record.reasons.iter().map(|reason| format!("{}.", capital(reason)));
    paragraph(wrong.collect());
    paragraph(description.setting);
    paragraph(description.events);
    paragraph(outcome(record));
    paragraph(origin(found));
    if let Some(demanded) = record.missed_demand() {
        let name = guarantee(&demanded).replace(' ', "-");
        paragraph(vec![format!("Run this file with `--guarantee {name}`, as the shrunk run was.")]);
    }
    // A file has one `expect` line.
    let place = match write_expect(found.expect) {
        Some(_) => "replace the `expect` line with this one",
        None => "add this line",
    };
    let mended = Expect { status: Some(Status::Held), ..found.expect.clone() };
    let line = write_expect(&mended).unwrap_or_default();
    let end = format!("{ADVICE}, {place} to make the file a regression test:");
    text += &format!("#\n{}# {line}\n", comment(&end));
    text
}

/// A sentence in lines that are not too long; those that follow are indented.
fn comment(sentence: &str) -> String {
    let mut text = String::new();
    let mut line = "#".to_string();
    // A recorded stream may have characters that no comment can have.
    let sentence = sentence.replace(char::is_control, " ");
    for word in sentence.split_whitespace() {
        if line.chars().count() + 1 + word.chars().count() > COLUMNS && line.len() > 3 {
            let _ = writeln!(text, "{line}");
            line = "#  ".to_string();
        }
        let _ = write!(line, " {word}");
    }
    let _ = writeln!(text, "{line}");
    text
}

/// Outputs that were delivered, lost, repeated or wrong, and the times of recovery.
fn outcome(record: &Record) -> Vec<String> {
    let c = &record.counts;
    let arrive = if c.unique == 1 { "arrives" } else { "arrive" };
    let mut counts = vec![format!("{} of {} {arrive}", c.unique, plural(c.expected, "output"))];
    let others = [
        (c.lost, "lost"),
        (c.duplicates, "duplicated"),
        (c.wrong, "with a wrong value"),
        (c.unexpected, "not in the reference run"),
    ];
    let others = others.iter().filter(|(count, _)| *count > 0);
    counts.extend(others.map(|(count, how)| format!("{count} {how}")));
    let run = explain(record);
    // A history has no outputs that arrive.
    let summary = if record.history.is_some() { capital(&run.happened) } else { counts.join(", ") };
    let mut lines = vec![format!("{summary}.")];
    lines.extend(run.evidence.iter().map(|sentence| format!("- {sentence}")));
    for fault in &record.faults {
        let Some(recovery) = fault.recovery else { continue };
        let name = format!("{} of {}", fault.kind, fault.node);
        lines.push(match recovery.recovery_time() {
            Time::Ns(ns) => format!(
                "Recovery from {name} takes {} and ends at {}.",
                milliseconds(ns),
                milliseconds(fault.at_ns.saturating_add(ns))
            ),
            Time::MoreThanNs(_) => format!("The stream ends before recovery from {name}."),
            Time::None if recovery.disruption.is_some() => {
                format!("No output is late after {name}.")
            }
            Time::None => format!("No output shows a recovery from {name}."),
        });
    }
    lines
}

fn origin(found: &Origin) -> Vec<String> {
    let Origin { record, before, after, evaluations, is_smallest, .. } = found;
    let run = &record.run;
    let stratum = run.stratum.map_or(String::new(), |stratum| format!(", stratum {stratum}"));
    let size = |size: &Size| {
        format!("{} and {}", plural(size.faults, "fault"), plural(size.tuples, input_noun(record)))
    };
    let end = match is_smallest {
        true => "Nothing more can be removed.",
        false => "It may shrink further: shrinking was interrupted or used up its budget.",
    };
    vec![format!(
        "Found by seed {}{stratum} of scenario {}, case {}, under {}, with {}; shrunk to {} in {}. \
         {end}",
        run.seed,
        run.scenario,
        run.case,
        run.strategy,
        size(before),
        size(after),
        plural(u64::from(*evaluations), "run"),
    )]
}
