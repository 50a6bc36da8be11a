//! The comparison of systems for the terminal.

use super::{paragraph, style};
use crate::grid::{BOLD, Cell, Column, DIM, clean, layout};
use crate::systems::{KEY, Line, Metric, Systems};
use crate::words::plural;

/// The most lines of the table.
const LINES_MAX: usize = 150;

pub fn render(systems: &Systems<'_>, colour: bool) -> String {
    let mut columns = vec![("#", Column::Number)];
    columns.extend(["system and case", "fault", "verdict"].map(|title| (title, Column::Text)));
    columns.extend(Metric::ALL.map(|metric| (metric.title(), Column::Number)));
    columns.push(("runs", Column::Number));
    let (mut body, mut notes) = (Vec::new(), String::new());
    let is_shown = |line: &&Line<'_>| line.number <= LINES_MAX;
    for group in systems.groups.iter().take_while(|group| is_shown(&&group.lines[0])) {
        let mut title = vec![Cell::default(); columns.len()];
        title[1] = Cell { text: group.title(), style: BOLD };
        body.push(title);
        let description = clean(&format!("{}: {}", group.title(), group.description()));
        notes += &paragraph(&description, 2, DIM, colour);
        let timeouts = group.other_timeouts();
        for line in group.lines.iter().filter(is_shown) {
            body.push(cells(line));
            let own = line.remarks.iter().chain(timeouts.get(&line.number)).map(String::as_str);
            let own = own.collect::<Vec<_>>().join("; ");
            if !own.is_empty() {
                notes += &paragraph(&clean(&format!("#{}: {own}", line.number)), 4, DIM, colour);
            }
        }
    }
    let mut text = paragraph(&format!("Comparison: {}", systems.headline()), 0, BOLD, colour);
    text += &paragraph(&systems.summary(), 2, "", colour);
    text += &format!("\n{}", layout(&columns, &body, 2, colour));
    let left_out = systems.lines().count().saturating_sub(LINES_MAX) as u64;
    if left_out > 0 {
        text += &format!("  and {}: see systems.csv\n", plural(left_out, "more line"));
    }
    let key = paragraph(&format!("A dash means not measured. {KEY}"), 2, DIM, colour);
    format!("{text}\n{key}{notes}\n")
}

fn cells(line: &Line<'_>) -> Vec<Cell> {
    let verdict = Cell { text: line.verdict.to_string(), style: style(line.verdict.class) };
    let numbers = Metric::ALL.map(|metric| line.mean(metric).unwrap_or_else(|| "-".to_owned()));
    let words = [line.number.to_string(), line.name.clone(), line.fault()].map(Cell::from);
    let numbers = numbers.into_iter().chain([line.row.runs.to_string()]).map(Cell::from);
    words.into_iter().chain([verdict]).chain(numbers).collect()
}
