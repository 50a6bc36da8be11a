//! The [review](crate::review) of a stream job for the terminal.
//!
//! ```text
//!                      guarantee        lost /  recovery  overhead     mean
//!                                     repeated                      latency
//! plain sink
//!   passive-standby    at least once   0 / 141    540 ms      69 %   3.1 ms
//!     most repeated at revenue; slowest at match
//! ```

use super::numbers;
use crate::fields::{Field, Role, Table};
use crate::grid::{BOLD, Cell, DIM};
use crate::review::{MONTH_TITLE, Review, ReviewLine, TITLE};
use crate::screen::Screen;
use crate::table::text::{LINES_MAX, paragraph, subtitle, write_from};
use aftermath_record::summary::Report;
use aftermath_record::words::plural;

pub(super) fn render(report: &Report, review: &Review, screen: Screen) -> String {
    let colour = screen.colour;
    let mut text = paragraph(&format!("{TITLE}:"), 0, BOLD, colour);
    text += &table(report, &review.lines, screen);
    if !review.months.is_empty() {
        text += &paragraph(&format!("{MONTH_TITLE}:"), 0, BOLD, colour);
        text += &table(report, &review.months, screen);
    }
    text.extend(review.notes.iter().map(|note| paragraph(note, 2, "", colour)));
    text
}

/// A table of designs, each with its worst failures below it.
fn table(report: &Report, lines: &[ReviewLine], screen: Screen) -> String {
    let mut table = Table::new();
    let mut case = &None;
    for line in lines.iter().take(LINES_MAX) {
        let (numbers, remark) = (&line.fields[..], &line.causes);
        let mark = line.design.rows.iter().find_map(|row| numbers::mark(report, row));
        let sign = mark.as_ref().map_or(' ', |mark| mark.sign);
        let name = format!("{sign} {}", line.design.rows[0].label()).replacen(' ', "\u{a0}", 2);
        let name = Cell::of_class(name, mark.map_or("", |mark| mark.class));
        let fields = [&[Field::new("", Role::Text, vec![name])], numbers].concat();
        if line.case != *case {
            case = &line.case;
            table.extend(case.clone().map(|case| subtitle(&fields, 0, case)));
        }
        let mut below = subtitle(&fields, 0, remark.clone());
        below[0].lines[0].style = DIM;
        table.push(fields);
        table.extend((!remark.is_empty()).then_some(below));
    }
    let mut text = write_from(0, &table, screen);
    if let Some(more @ 1..) = lines.len().checked_sub(LINES_MAX) {
        text += &format!("  and {}: see the report\n", plural(more as u64, "more design"));
    }
    text + "\n"
}
