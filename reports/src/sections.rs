//! Splits the rows of a report into the parts that are shown together.

use aftermath_record::summary::{Row, by_scenario};
use aftermath_terminal::history_summary;
use std::borrow::Cow;

/// The kinds of rows that have tables and figures of their own, in the order of their sections.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The runs are compared with a reference run.
    Outputs,
    /// The runs are judged by their histories.
    Histories,
    /// The runs are those of the sweep of a cluster.
    Swept,
}

impl Kind {
    pub(crate) fn of(row: &Row) -> Kind {
        match row.history {
            Some(_) if row.is_swept() => Kind::Swept,
            Some(_) => Kind::Histories,
            None => Kind::Outputs,
        }
    }
}

/// The rows of each scenario, in one section for each [`Kind`] that it has. No section is empty.
pub(crate) fn sections(rows: &[Row]) -> Vec<Cow<'_, [Row]>> {
    let mut sections = Vec::new();
    for rows in by_scenario(rows) {
        for kind in [Kind::Outputs, Kind::Histories, Kind::Swept] {
            let of_kind = rows.iter().filter(|row| Kind::of(row) == kind);
            match of_kind.clone().count() {
                0 => {}
                count if count == rows.len() => sections.push(Cow::Borrowed(rows)),
                _ => sections.push(Cow::Owned(of_kind.cloned().collect())),
            }
        }
    }
    sections
}

/// The sections of one kind.
pub(crate) fn sections_of(kind: Kind, rows: &[Row]) -> Vec<Cow<'_, [Row]>> {
    sections(rows).into_iter().filter(|section| Kind::of(&section[0]) == kind).collect()
}

/// Whether the runs of a section are judged by their histories.
pub(crate) fn has_histories(section: &[Row]) -> bool {
    section.first().is_some_and(|row| row.history.is_some())
}

/// Whether there are runs, and all of them are judged by their histories.
pub(crate) fn only_histories(rows: &[Row]) -> bool {
    !rows.is_empty() && rows.iter().all(|row| row.history.is_some())
}

/// The name of a row of a section with histories. A matrix names its settings by their whole paths,
/// which tell a reader nothing.
pub(crate) fn case_name(row: &Row, section: &[Row]) -> String {
    history_summary::name(row, section).replace(", service.options.", ", ")
}
