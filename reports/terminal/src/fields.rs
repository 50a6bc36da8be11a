//! Tables before they have a format. A field carries the title of its column, so a column is
//! declared once. The terminal, Markdown and the page each have one writer for tables.

use crate::grid::{Cell, DIM};
use crate::systems::{Line, Metric};
use crate::{cells, history_summary};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::row::Row;
use serde::Serialize;

/// Rows with the same columns.
pub type Table = Vec<Vec<Field>>;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
pub enum Role {
    /// The heading of its row.
    Name,
    Text,
    Number,
}

#[derive(Clone, Serialize)]
pub struct Field {
    pub title: String,
    pub role: Role,
    /// The value, and then any details. They are not escaped yet.
    pub lines: Vec<Cell>,
}

impl Field {
    pub fn new(title: &str, role: Role, lines: Vec<Cell>) -> Field {
        Field { title: title.to_owned(), role, lines }
    }

    pub fn text(title: &str, text: impl Into<Cell>) -> Field {
        Field::new(title, Role::Text, vec![text.into()])
    }

    pub fn number(title: &str, number: String) -> Field {
        Field::new(title, Role::Number, vec![number.into()])
    }
}

/// The means of a row of any kind.
pub fn means(row: &Row, columns: &[(Quantity, &str)]) -> Vec<Field> {
    let mean = |&(quantity, title)| Field::number(title, cells::cell(row, quantity));
    columns.iter().map(mean).collect()
}

/// As [`means`], each with the range of the runs if they differ.
pub fn means_and_ranges(row: &Row, columns: &[(Quantity, &str)]) -> Vec<Field> {
    let mut fields = means(row, columns);
    for (field, &(quantity, _)) in fields.iter_mut().zip(columns) {
        let range = if row.history.is_some() {
            history_summary::spread(row, quantity)
        } else {
            cells::worst(row, quantity).map(|_| cells::range(row, quantity))
        };
        field.lines.extend(range.map(|text| Cell { text, style: DIM }));
    }
    fields
}

/// A line in the comparison of systems. The formats differ in the fields that name it, and in
/// whether remarks follow its verdict.
pub fn of_system(line: &Line<'_>, names: Vec<Field>, remarks: &[String]) -> Vec<Field> {
    let verdict = [&[line.verdict.to_string()], remarks].concat().join("; ");
    let mean = |metric| line.mean(metric).unwrap_or_else(|| "-".to_owned());
    let mut fields = vec![Field::number("#", line.number.to_string())];
    fields.extend(names);
    fields.push(Field::text("fault", line.fault()));
    fields.push(Field::text("verdict", Cell::of_class(verdict, line.verdict.class)));
    fields.extend(Metric::ALL.map(|metric| Field::number(metric.title(), mean(metric))));
    fields.push(Field::number("runs", line.row.runs.to_string()));
    fields
}
