//! The comparison of systems as Markdown.

use super::text::{ROWS_MAX, escaped, item, line, other_rows};
use aftermath_record::systems::{Form, KEY, Metric, Systems};

pub(super) fn render(systems: &Systems<'_>) -> String {
    let mut text = format!("### Comparison: {}\n\n", systems.headline());
    text += &format!("{}\n\n", escaped(&systems.summary()));
    let titles = ["\\#", "system", "case", "fault", "verdict"].into_iter();
    text += &line(titles.chain(Metric::ALL.map(Metric::title)).chain(["runs"]).map(str::to_owned));
    text += &format!("|--:|---|---|---|---|{}--:|\n", "--:|".repeat(Metric::ALL.len()));
    for (group, own) in systems.lines().take(ROWS_MAX) {
        let emphasis = if group.form == Form::Real { "**" } else { "*" };
        let system = format!("{emphasis}{}{emphasis}", escaped(group.title().trim_start()));
        let verdict = [own.verdict.to_string()].into_iter().chain(own.remarks.iter().cloned());
        let words = [own.name.clone(), own.fault(), verdict.collect::<Vec<_>>().join("; ")];
        let numbers = Metric::ALL.map(|metric| own.mean(metric).unwrap_or_else(|| "-".to_owned()));
        let cells = words.into_iter().chain(numbers).chain([own.row.runs.to_string()]);
        let cells = cells.map(|cell| escaped(&cell));
        text += &line([own.number.to_string(), system].into_iter().chain(cells));
    }
    text += &format!("\n{}", other_rows(systems.lines().count()));
    text += &format!("A dash means not measured. {KEY}\n\n");
    for group in systems.groups.iter().take_while(|group| group.lines[0].number <= ROWS_MAX) {
        text += &item(&format!("{}: {}", group.title(), group.description()));
        for (number, own) in group.other_timeouts().range(..=ROWS_MAX) {
            text += &format!("  {}", item(&format!("row {number}: {own}")));
        }
    }
    text + "\n"
}
