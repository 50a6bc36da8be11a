//! The comparison of systems for the terminal.

use super::text::{paragraph, subtitle, write};
use crate::fields::{self, Field};
use crate::grid::{BOLD, DIM};
use crate::screen::Screen;
use crate::systems::{KEY, Line, Systems};
use aftermath_record::words::plural;

/// The most lines of the table.
const LINES_MAX: usize = 150;

pub fn render(systems: &Systems<'_>, screen: Screen) -> String {
    let colour = screen.colour;
    let mut table = Vec::new();
    let mut notes = String::new();
    let is_shown = |line: &&Line<'_>| line.number <= LINES_MAX;
    for group in systems.groups.iter().take_while(|group| is_shown(&&group.lines[0])) {
        table.push(subtitle(&fields(&group.lines[0]), 1, group.title()));
        let description = format!("{}: {}", group.title(), group.description());
        notes += &paragraph(&description, 2, DIM, colour);
        let timeouts = group.other_timeouts();
        for line in group.lines.iter().filter(is_shown) {
            table.push(fields(line));
            let own = line.remarks.iter().chain(timeouts.get(&line.number)).map(String::as_str);
            let own = own.collect::<Vec<_>>().join("; ");
            if !own.is_empty() {
                notes += &paragraph(&format!("#{}: {own}", line.number), 4, DIM, colour);
            }
        }
    }
    let mut text = paragraph(&format!("Comparison: {}", systems.headline()), 0, BOLD, colour);
    text += &paragraph(&systems.summary(), 2, "", colour);
    text += &format!("\n{}", write(&table, screen));
    let left_out = systems.lines().count().saturating_sub(LINES_MAX) as u64;
    if left_out > 0 {
        text += &format!("  and {}: see systems.csv\n", plural(left_out, "more line"));
    }
    let key = paragraph(&format!("A dash means not measured. {KEY}"), 2, DIM, colour);
    format!("{text}\n{key}{notes}\n")
}

fn fields(line: &Line<'_>) -> Vec<Field> {
    fields::of_system(line, vec![Field::text("system and case", line.name.clone())], &[])
}
