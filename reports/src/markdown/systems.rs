//! The comparison of systems as Markdown.

use super::text::{ROWS_MAX, escaped, item, other_rows, write};
use aftermath_terminal::fields::{self, Field, Table};
use aftermath_terminal::grid::{BOLD, Cell, ITALIC};
use aftermath_terminal::systems::{Form, Group, KEY, Line, Systems};

pub(super) fn render(systems: &Systems<'_>) -> String {
    let mut text = format!("### Comparison: {}\n\n", systems.headline());
    text += &format!("{}\n\n", escaped(&systems.summary()));
    let table: Table = systems.lines().take(ROWS_MAX).map(fields).collect();
    text += &format!("{}\n{}", write(&table), other_rows(systems.lines().count()));
    text += &format!("A dash means not measured. {KEY}\n\n");
    for group in systems.groups.iter().take_while(|group| group.lines[0].number <= ROWS_MAX) {
        text += &item(&format!("{}: {}", group.title(), group.description()));
        for (number, own) in group.other_timeouts().range(..=ROWS_MAX) {
            text += &format!("  {}", item(&format!("row {number}: {own}")));
        }
    }
    text + "\n"
}

fn fields((group, line): (&Group<'_>, &Line<'_>)) -> Vec<Field> {
    let style = if group.form == Form::Real { BOLD } else { ITALIC };
    let system = Cell { text: group.title().trim_start().to_owned(), style };
    let names = vec![Field::text("system", system), Field::text("case", line.name.clone())];
    fields::of_system(line, names, &line.remarks)
}
