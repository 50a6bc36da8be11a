//! `systems.csv`: the comparison of systems, with every fact of a line in its own row.

use aftermath_record::files::{csv, csv_text as text};
use aftermath_record::words::decimals;
use aftermath_terminal::systems::{Group, Line, Metric, Systems};

/// An empty field means not measured, or not given.
pub fn render(systems: &Systems<'_>) -> String {
    let lines = systems.lines().map(|(group, line)| fields(group, line).into_iter().unzip());
    let (header, values): (Vec<Vec<String>>, Vec<Vec<String>>) = lines.unzip();
    csv(header.into_iter().next().unwrap_or_default(), values)
}

fn fields(group: &Group<'_>, line: &Line<'_>) -> Vec<(String, String)> {
    let row = line.row;
    let words = [
        ("number", line.number.to_string()),
        ("system", text(&group.name)),
        ("form", group.form.word().to_owned()),
        ("version", text(&group.version)),
        ("timeouts", text(&line.runs.timeouts())),
        ("scenario", text(&row.scenario)),
        ("case", text(&row.case)),
        ("variant", text(&row.full_label())),
        ("fault", text(&line.fault())),
        ("verdict", line.verdict.words.clone()),
        ("remarks", text(&line.remarks.join("; "))),
        ("runs", row.runs.to_string()),
    ];
    let mut fields = Vec::from(words.map(|(name, value)| (name.to_owned(), value)));
    for metric in Metric::ALL {
        let name = metric.title().replace(' ', "_");
        let unit = metric.unit();
        let spread = &line.runs[metric];
        fields.push((format!("{name}_runs"), spread.n.to_string()));
        if metric == Metric::Downtime {
            fields.push((format!("{name}_not_reached_runs"), spread.beyond.to_string()));
        }
        let known = |value: u64| (spread.n > 0).then_some(value as f64);
        for (part, value) in
            [("mean", spread.mean()), ("min", known(spread.min)), ("max", known(spread.max))]
        {
            let value = value.map_or_else(String::new, |value| decimals(unit.shown(value), 6));
            fields.push((format!("{name}_{part}{}", unit.suffix()), value));
        }
    }
    fields
}
