//! The report of a comparison: outputs that another system wrote, compared with the expected ones.
//! The terminal, Markdown and the page show the same sentences and tables.
//!
//! `duplicated` is the number of outputs with duplicates; the record counts their further copies.

use crate::html;
use crate::markdown::{self, escaped};
use aftermath_record::files::RenderError;
use aftermath_record::outcome::{Badge, Outcome, UNEXPECTED};
use aftermath_record::record::{Checker, Claimed, Record, Status};
use aftermath_record::words::clean;
use aftermath_record::words::{amount, guarantee, plural};
use aftermath_terminal::fields::{Field, Table};
use aftermath_terminal::grid::{BOLD, paint};
use aftermath_terminal::headline::verb;
use aftermath_terminal::screen::Screen;
use aftermath_terminal::table;
use minijinja::context;
use minijinja::value::Serde;
use serde::Serialize;

pub use aftermath_record::difference::{Difference, Each, ONLY_IDS, write_csv};

#[derive(Serialize)]
struct Told {
    /// "orders.csv delivered every output at least once."
    said: String,
    badges: Vec<Badge>,
    /// Whether the guarantee held; `None`: none was claimed.
    verdict: Option<String>,
    broken: bool,
    /// What was not compared, or may differ only in notation.
    warnings: Vec<String>,
    /// Each with its name.
    tables: Vec<(&'static str, Table)>,
    /// "… and 153 more lost: see compare.csv"
    more: Vec<String>,
}

/// What the evidence leaves out, for each kind of it.
fn more(record: &Record, duplicated: u64) -> Vec<String> {
    let counts = &record.counts;
    let kinds = [
        (Checker::Lost, "lost", counts.lost),
        (Checker::Duplicate, "duplicated", duplicated),
        (Checker::WrongValue, "wrong", counts.wrong),
        (Checker::Unexpected, "unexpected", counts.unexpected),
    ];
    let left_out = kinds.into_iter().filter_map(|(kind, word, all)| {
        let shown =
            record.witnesses.iter().filter(|witness| witness.checker == kind).count() as u64;
        let more = amount(all.saturating_sub(shown) as f64);
        (shown > 0 && all > shown).then(|| format!("… and {more} more {word}: see compare.csv"))
    });
    left_out.collect()
}

fn tell(record: &Record, duplicated: u64) -> Told {
    let counts = &record.counts;
    let outcome = Outcome { wrong: counts.wrong > 0, ..Outcome::of(record) };
    let mut said = verb(outcome);
    let mut badges = outcome.badges();
    if counts.unexpected > 0 {
        let outputs = plural(counts.unexpected, "unexpected output");
        said += &format!(", and added {outputs}");
        badges.push(UNEXPECTED);
    }
    let numbers = [
        ("expected", counts.expected),
        ("delivered", counts.delivered),
        ("lost", counts.lost),
        ("duplicates", counts.duplicates),
        ("wrong", counts.wrong),
        ("unexpected", counts.unexpected),
        ("reordered", counts.reordered),
    ];
    let evidence = record.witnesses.iter().map(|witness| {
        vec![
            Field::text("evidence", witness.checker.to_string()),
            Field::text("output", witness.subject.clone()),
            Field::text("expected", witness.expected.clone()),
            Field::text("observed", witness.observed.clone()),
        ]
    });
    let numbers = numbers.map(|(title, number)| Field::text(title, amount(number as f64)));
    let mut tables = vec![("Numbers of outputs", vec![numbers.to_vec()])];
    tables.extend((!record.witnesses.is_empty()).then(|| ("Evidence", evidence.collect())));
    let broken = record.status == Status::Broken;
    Told {
        said: format!("{} {said}.", record.run.strategy),
        badges,
        verdict: match &record.claimed {
            _ if broken => Some(format!("✕ GUARANTEE BROKEN: {}", violations(record))),
            _ if record.status == Status::Inconclusive => {
                Some(format!("? inconclusive: {}", record.reasons.join("; ")))
            }
            Claimed::Guarantee(claim) => {
                let only_ids = record.warnings.iter().any(|warning| warning.starts_with(ONLY_IDS));
                let scope = if only_ids { " for the ids only" } else { "" };
                Some(format!("✓ {}: held{scope}", guarantee(claim)))
            }
            Claimed::NotCovered(_) => None,
        },
        broken,
        warnings: record.warnings.clone(),
        tables,
        more: more(record, duplicated),
    }
}

/// The reasons of a broken comparison. Each ends with the guarantee, which is said only once.
fn violations(record: &Record) -> String {
    let reasons = record.reasons.join("; ");
    let Claimed::Guarantee(claim) = &record.claimed else { return reasons };
    let claimed = format!("; {} was claimed", guarantee(claim));
    let repeats = reasons.matches(&claimed).count().saturating_sub(1);
    reasons.replacen(&claimed, "", repeats)
}

/// For the terminal, painted with ANSI colours or not.
pub fn text(record: &Record, duplicated: u64, screen: Screen) -> String {
    let colour = screen.colour;
    let told = tell(record, duplicated);
    let mut text = format!("{}\n", paint(&clean(&told.said), BOLD, colour));
    if let Some(verdict) = told.verdict {
        let style = match record.status {
            Status::Broken => "1;31",
            Status::Inconclusive => "33",
            Status::Held | Status::NotCovered => "32",
        };
        text += &format!("{}\n", paint(&clean(&verdict), style, colour));
    }
    text.extend(
        told.warnings.iter().map(|warning| format!("{}\n", paint(&clean(warning), "33", colour))),
    );
    text.extend(
        told.tables.iter().map(|(_, rows)| {
            format!("\n{}", table::write(rows, Screen { colour: false, ..screen }))
        }),
    );
    text.extend(told.more.iter().map(|more| format!("{more}\n")));
    text
}

/// For the summary of a step on GitHub, and for issues.
pub fn markdown(record: &Record, duplicated: u64) -> String {
    let told = tell(record, duplicated);
    let mut text = format!("## aftermath: {}\n", escaped(&told.said));
    text += &told.verdict.map_or(String::new(), |verdict| format!("\n{}\n", escaped(&verdict)));
    text.extend(told.warnings.iter().map(|warning| format!("\n{}\n", escaped(warning))));
    text.extend(told.tables.iter().map(|(_, rows)| format!("\n{}", markdown::write(rows))));
    text.extend(told.more.iter().map(|more| format!("\n{more}\n")));
    text
}

/// The page: one file, nothing loaded from elsewhere, no script.
///
/// # Errors
///
/// When the template cannot be filled in; the text says why.
pub fn html(record: &Record, duplicated: u64) -> Result<String, RenderError> {
    html::fill("comparison.html", context! { told => Serde(tell(record, duplicated)) })
}
