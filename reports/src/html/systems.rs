//! The values of `templates/systems.html`, the comparison of systems at the top of the page.

use super::svg;
use crate::figures::{self, systems::findings};
use crate::sections::Kind;
use aftermath_record::files::RenderError;
use aftermath_record::record::Status;
use aftermath_record::row::Row;
use aftermath_record::summary::Report;
use aftermath_terminal::systems::{Group, KEY, Line, Metric, Systems};
use minijinja::context;
use minijinja::value::{Serde, Value};
use std::borrow::Cow;

/// `sections` are the parts of the page, which the lines link to.
pub(super) fn values(
    report: &Report,
    systems: &Systems<'_>,
    sections: &[Cow<'_, [Row]>],
) -> Result<Value, RenderError> {
    let groups = systems.groups.iter().map(|system| group(report, system, sections));
    Ok(context! {
        headline => systems.headline(),
        summary => systems.summary(),
        key => KEY,
        plot => svg(&figures::systems::systems(systems))?,
        groups => groups.collect::<Vec<_>>(),
    })
}

fn group(report: &Report, group: &Group<'_>, sections: &[Cow<'_, [Row]>]) -> Value {
    let timeouts = group.other_timeouts();
    let lines = group.lines.iter().map(|line| {
        let section = sections.iter().position(|rows| {
            let first = &rows[0];
            let own = line.row;
            first.scenario == own.scenario && Kind::of(first) == Kind::of(own)
        });
        context! {
            name => line.name.clone(),
            section => section.map(|at| at + 1),
            timeouts => timeouts.get(&line.number).cloned(),
            fault => line.fault(),
            verdict => Serde(&line.verdict),
            remarks => line.remarks.clone(),
            numbers => Metric::ALL.map(|metric| number(line, metric)).to_vec(),
            runs => line.row.runs,
        }
    });
    context! {
        name => group.name.clone(),
        form => group.form.word(),
        description => group.description(),
        loses => findings::loses(group),
        losses => findings::losses(group),
        other_harm => findings::other_harm(group),
        downtime => findings::range(group, Metric::Downtime),
        fails => group.lines.iter().any(|line| {
            matches!(report.verdict_of(line.row), Status::Broken | Status::Inconclusive)
        }),
        lines => lines.collect::<Vec<_>>(),
    }
}

fn number(line: &Line<'_>, metric: Metric) -> Value {
    let class = match metric {
        Metric::Lost => Some("fewer"),
        Metric::Duplicates => Some("more"),
        Metric::TwoLeaders => Some("wrong"),
        Metric::Downtime | Metric::Overhead => None,
    };
    context! {
        title => metric.title(),
        mean => line.mean(metric),
        range => line.range(metric),
        class => class.filter(|_| line.has(metric)),
    }
}
