//! Compares an output that aftermath has discovered, and whose guarantee is therefore not known.
//!
//! | a discovered output has | the run is |
//! |---|---|
//! | a lost row, update or deletion, a missing generated value or a broken link | broken |
//! | a value that a repeated input may give, or a duplicated row | inconclusive |
//! | a value that may only record the fault, such as a second attempt | inconclusive |
//! | any other wrong value | broken |
//! | a further row | inconclusive |
//!
//! A violation is also only a doubt if the lost keys would have expired, if a restart moves the rows of
//! files even without a fault, or if a [guess](crate::guesses) says so. Nothing here lets a run hold.

use super::changed_rows::pair_changed_rows;
use super::comparison::{OutputDiff, RunComparison};
use crate::expect::expectation::is_rewritten_binary;
use crate::expect::places::dropping_line;
use crate::guesses::NameGuess;
use crate::plan::ReferenceVariation;
use crate::plan::references::final_rows;
use crate::rows::differences::{RowDifferences, WrongRow, differing_columns, keyed};
use crate::rows::wording;
use aftermath_core::application::cells::EXPIRES;
use aftermath_core::application::{Output, OutputLog, Row, Source, View};
use aftermath_record::words::plural;
use std::collections::BTreeSet;

/// Looking for a doubt about one wrong row takes a pass over the whole output. So this many rows are
/// passed over in all, for at least so many wrong rows.
const EXAMINED_ROWS_MAX: u64 = 50_000;
const EXAMINED_WRONG_MIN: u64 = 3;

/// One discovered output of a run.
pub struct DiscoveredOutput<'a> {
    pub comparison: &'a RunComparison<'a>,
    /// Its index.
    pub number: usize,
    /// Those of the run without faults that it was compared with.
    pub copies: &'a [u32],
}

impl DiscoveredOutput<'_> {
    /// Takes back the differences that the user may not mind.
    ///
    /// # Errors
    /// Returns why a reference run that it needs has no result.
    pub fn excuse(&self, compared: &mut OutputDiff) -> Result<(), String> {
        let OutputDiff { view, differences: found, doubt, .. } = compared;
        let name = &self.output().name;
        pair_changed_rows(found);
        if self.comparison.run.application.outputs[self.number].has_rebuilt_lasting_key {
            *doubt = Some(format!(
                "lacked a key that never expires, until a GET of the inputs wrote it again; if it is \
                 a cache, write {}, and otherwise {}",
                dropping_line(name),
                self.ask_for_guarantee()
            ));
        }
        if let Some(row) = found.duplicates.first() {
            let dropping = if NameGuess::LogFile.doubts_place(self.output()) {
                format!(", or for a mere log `{name} = false`")
            } else {
                String::new()
            };
            let count = plural(found.duplicates.len() as u64, "duplicated row");
            *doubt = Some(format!(
                "has {count} ({}), and no guarantee says whether it may; {}{dropping}",
                wording::row(row),
                self.ask_for_guarantee()
            ));
        }
        let initial =
            view.reduce(self.comparison.run.application.outputs[self.number].initial_rows());
        let initial = BTreeSet::from_iter(initial);
        // A row that should have been deleted stays a violation.
        if let Some(row) = found.unexpected.iter().find(|row| !initial.contains(*row)) {
            *doubt = Some(format!(
                "has a row that no run without faults has ({}); if a fault may leave such rows, write \
                 [outputs] that read only the others, or {}, and otherwise {}",
                wording::row(row),
                dropping_line(name),
                self.ask_for_guarantee()
            ));
        }
        found.unexpected.retain(|row| initial.contains(row));
        let examined = (EXAMINED_ROWS_MAX / found.delivered.max(1)).max(EXAMINED_WRONG_MIN);
        for (wrong, nth) in std::mem::take(&mut found.wrong).into_iter().zip(0..) {
            // The further rows count as wrong if an earlier one does, and otherwise share its doubt.
            if nth >= examined {
                if !found.wrong.is_empty() || wrong.unset_column(view).is_some() {
                    found.wrong.push(wrong);
                }
                continue;
            }
            match self.doubt_about(view, &wrong, initial.contains(&wrong.observed))? {
                Some(why) => *doubt = Some(why),
                None => found.wrong.push(wrong),
            }
        }
        if found.violations(self.output()) > 0
            && let Some(why) = self.why_expendable(view, found)
        {
            *doubt = Some(format!(
                "differs from the run without faults{}, but {why}; if it has data, {}, and otherwise {}",
                example(found),
                self.ask_for_guarantee(),
                dropping_line(name)
            ));
            *found = RowDifferences { delivered: found.delivered, ..RowDifferences::default() };
        }
        Ok(())
    }

    fn output(&self) -> &Output {
        &self.comparison.outputs()[self.number]
    }

    fn ask_for_guarantee(&self) -> String {
        let Output { name, source, .. } = self.output();
        // SMTP has no key by which a server could drop a repeated mail.
        let stricter = if matches!(source, Source::Mails(_)) { "" } else { "\"exactly-once\" or " };
        format!("write {name}.guarantee = {stricter}\"at-least-once\" in [discovered]")
    }

    /// Why a wrong row may be no bug. One that `is_initial` is as it was before the inputs.
    fn doubt_about(
        &self,
        view: &View,
        wrong: &WrongRow,
        is_initial: bool,
    ) -> Result<Option<String>, String> {
        if wrong.unset_column(view).is_some() {
            return Ok(None);
        }
        let text = wording::wrong_row(wrong);
        let further = self.copies.iter().map(|count| if *count == 0 { 0 } else { count + 1 });
        let twice = self.comparison.with_copies(&Vec::from_iter(further))?;
        let repeated = view.reduce(final_rows(&twice, self.number));
        let is_by_repeat =
            repeated.contains(&wrong.observed) || (!is_initial && is_towards(wrong, &repeated));
        let columns = differing_columns(&wrong.observed, &wrong.expected);
        let quoted = columns.iter().map(|column| format!("{:?}", wording::column(column)));
        let ignoring = format!(
            "write {}.ignore = [{}] in [discovered]",
            self.output().name,
            Vec::from_iter(quoted).join(", ")
        );
        if is_by_repeat {
            return Ok(Some(format!(
                "has a row whose {text}, as it may be if an input takes effect twice; if that is \
                 right, {ignoring}, and otherwise {}",
                self.ask_for_guarantee().replace(" or \"at-least-once\"", "")
            )));
        }
        let right = self.comparison.with_copies(self.copies)?;
        let log = &right.application.outputs[self.number];
        let is_trace =
            !is_initial && columns.iter().all(|it| self.may_record_fault(view, log, wrong, it));
        Ok(is_trace.then(|| {
            format!(
                "has a row whose {text}, which may only record the fault; if so, {ignoring}, and \
                 otherwise {}",
                self.ask_for_guarantee()
            )
        }))
    }

    /// Whether a column names a node, has been filled in although the inputs never fill it, or has grown
    /// from a number that several of their rows share, as the version of an optimistic lock does. A
    /// number that the inputs lower is no such version.
    fn may_record_fault(
        &self,
        view: &View,
        log: &OutputLog,
        wrong: &WrongRow,
        column: &str,
    ) -> bool {
        let initial = BTreeSet::from_iter(view.reduce(log.initial_rows()));
        let (kept, written): (Vec<Row>, Vec<Row>) =
            view.reduce(&log.rows).into_iter().partition(|row| initial.contains(row));
        let kept = BTreeSet::from_iter(kept);
        let [observed, expected] = [&wrong.observed, &wrong.expected].map(|row| row.get(column));
        let sharing = written.iter().filter(|it| it.get(column) == expected).count();
        let is_filled_in = expected.is_none_or(String::is_empty) && sharing == written.len();
        let is_same_row = |row: &&Row| {
            wrong.key.iter().all(|(name, text)| name == column || row.get(name) == Some(text))
        };
        let before = initial.difference(&kept).find(is_same_row);
        let has_grown = number(&wrong.expected, column).is_some_and(|usual| {
            let is_above = |row: &Row| number(row, column) > Some(usual);
            is_above(&wrong.observed) && !before.is_some_and(is_above)
        });
        let nodes = &self.comparison.run.nodes;
        (sharing > 1 && (is_filled_in || has_grown))
            || observed.is_some_and(|text| nodes.iter().any(|node| text.contains(node)))
            || NameGuess::TraceOfFault.doubts(column)
    }

    /// Why the violations of the output as a whole may not matter.
    fn why_expendable(&self, view: &View, found: &RowDifferences) -> Option<&'static str> {
        let source = &self.output().source;
        let plain = &self.comparison.expectation.plain.application.outputs[self.number];
        let is_file = matches!(source, Source::Files(_));
        let lacks_only_expiring = matches!(source, Source::Keys(_))
            && found.violations(self.output()) == found.lost.len()
            && found.lost.iter().all(|row| row.contains_key(EXPIRES));
        if lacks_only_expiring {
            Some("those keys would expire anyway")
        } else if NameGuess::LogFile.doubts_place(self.output()) {
            Some("its name suggests a log")
        } else if NameGuess::Expendable.doubts_place(self.output()) {
            Some("its name suggests a cache or a metric")
        } else if is_rewritten_binary(plain) {
            Some("other bytes in a binary file may stand for the same data")
        } else if is_file && self.loses_rows_at_restart(view) {
            Some("a mere restart also takes rows from those files, as if it moved them to others")
        } else {
            None
        }
    }

    fn loses_rows_at_restart(&self, view: &View) -> bool {
        let RunComparison { references, expectation, .. } = self.comparison;
        let Ok(restarted) = references(&ReferenceVariation::Restarted) else { return false };
        let [after, plain] =
            [&restarted, &expectation.plain].map(|run| keyed(view, final_rows(run, self.number)));
        let found = RowDifferences::of(view, &after, &[&plain]);
        !found.lost.is_empty() || !found.wrong.is_empty()
    }
}

/// Whether each wrong cell of a row also changes if all inputs come twice, and a number in the same
/// direction. `repeated` are the rows of that run.
fn is_towards(wrong: &WrongRow, repeated: &[Row]) -> bool {
    let WrongRow { observed, expected, .. } = wrong;
    let candidates = repeated.iter().filter(|row| {
        differing_columns(observed, expected).into_iter().all(|column| {
            match [observed, expected, row].map(|it| number(it, column)) {
                [Some(own), Some(once), Some(twice)] => (own - once) * (twice - once) > 0.0,
                _ => row.get(column) != expected.get(column),
            }
        })
    });
    // Of the rows of that run, only the one that the expected row has become counts.
    let distance = |row: &Row| differing_columns(row, expected).len();
    let nearest = repeated.iter().map(distance).min();
    candidates.map(distance).min().is_some_and(|own| Some(own) == nearest)
}

fn number(row: &Row, column: &str) -> Option<f64> {
    row.get(column)?.parse().ok()
}

/// " (it lacks n = 3)".
fn example(found: &RowDifferences) -> String {
    match (found.lost.first(), found.wrong.first()) {
        (Some(row), _) => format!(" (it lacks {})", wording::row(row)),
        (None, Some(wrong)) => format!(" ({})", wording::wrong_row(wrong)),
        (None, None) => String::new(),
    }
}
