//! What the cases of one system come to, in words. The figure and the page both show them.

use aftermath_record::words::plural;
use aftermath_terminal::systems::{Group, Line, Metric};

/// The worst that happened in any run of a case.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Harm {
    Loss,
    /// Any other anomaly, or a broken run.
    Other,
    /// The case is inconclusive, or a run did not count its losses.
    Unknown,
    None,
}

impl Harm {
    pub const ALL: [Harm; 4] = [Harm::Loss, Harm::Other, Harm::Unknown, Harm::None];

    pub fn of(line: &Line<'_>) -> Harm {
        if line.has(Metric::Lost) {
            Harm::Loss
        } else if line.has_other_anomalies() {
            Harm::Other
        } else if line.runs[Metric::Lost].n < line.row.runs || line.is_inconclusive() {
            Harm::Unknown
        } else {
            Harm::None
        }
    }

    pub fn meaning(self) -> &'static str {
        match self {
            Harm::Loss => "acknowledged writes lost",
            Harm::Other => "another anomaly or a broken guarantee",
            Harm::Unknown => "inconclusive, or losses not counted",
            Harm::None => "no anomaly",
        }
    }
}

/// Whether any case of a system lost acknowledged writes.
pub(crate) fn loses(group: &Group<'_>) -> bool {
    group.lines.iter().any(|line| line.has(Metric::Lost))
}

/// "lost writes in 2 of 6 cases". Cases that did not count their losses are left out.
pub(crate) fn losses(group: &Group<'_>) -> String {
    let counting = group.lines.iter().filter(|line| line.counts_losses()).count();
    let losing = group.lines.iter().filter(|line| line.has(Metric::Lost)).count();
    let which = if counting < group.lines.len() { " that counted them" } else { "" };
    let cases = plural(counting as u64, "case");
    match (losing, counting) {
        (_, 0) if group.lines.iter().all(Line::is_inconclusive) => "inconclusive".to_owned(),
        (_, 0) => "lost writes were not counted".to_owned(),
        (0, _) => format!("lost no writes in {cases}{which}"),
        _ => format!("lost writes in {losing} of {cases}{which}"),
    }
}

/// The cases of a system with other harm than losses, and those without a result, if there are any.
pub(crate) fn other_harm(group: &Group<'_>) -> Option<String> {
    let count = |is: fn(&Line<'_>) -> bool| group.lines.iter().filter(|it| is(it)).count() as u64;
    let others = count(|it| it.has_other_anomalies());
    let open = count(|it| it.is_inconclusive());
    let others = (others > 0).then(|| format!("other anomalies in {}", plural(others, "case")));
    let open =
        (1..group.lines.len() as u64).contains(&open).then(|| format!("{open} inconclusive"));
    others.into_iter().chain(open).reduce(|a, b| format!("{a}; {b}"))
}

/// The least and the greatest mean of the cases: "168 ms to 1.64 s". `None` if none measured it.
pub(crate) fn range(group: &Group<'_>, metric: Metric) -> Option<String> {
    let means = group.lines.iter().filter_map(|line| Some((line.runs[metric].least_mean()?, line)));
    let mut means: Vec<_> = means.collect();
    means.sort_by(|a, b| a.0.total_cmp(&b.0));
    let least = means.first()?.1.mean(metric)?;
    let mut most = means.last()?.1.mean(metric)?;
    // The true value behind a lower bound may be the greatest.
    let is_bound = |(_, line): &(f64, &Line<'_>)| line.runs[metric].beyond > 0;
    if means.iter().any(is_bound) && !means.last().is_some_and(is_bound) {
        most += " or more";
    }
    Some(if least == most { least } else { format!("{least} to {most}") })
}
