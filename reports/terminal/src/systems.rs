//! The comparison of systems: one line for each row that has a `[system]`, across scenarios. The
//! terminal, the page, Markdown, CSV and the figure all show these lines and words.

use crate::cells;
use crate::history_summary::{self, Finding};
use aftermath_record::format::history::kind;
use aftermath_record::format::quantity::{Quantity, Unit};
use aftermath_record::format::record::Status;
use aftermath_record::summary::row::Row;
pub use aftermath_record::summary::system_runs::{Metric, SystemRuns};
use aftermath_record::summary::{Report, by_scenario};
use aftermath_record::words::{amount, capital, distinct, list, plural, share};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// How to read the numbers.
pub const KEY: &str = "Numbers are means per run. Lost writes had been acknowledged. Bytes per write \
    are those between nodes without faults, heartbeats included; a system with inputs counts them per \
    input. Loads, faults and timeouts differ between rows, so this is no ranking.";

/// A recovery time gets a remark if it exceeds the downtime by this factor.
const HIDDEN_RATIO: f64 = 10.0;

/// What ran under the name of a system.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Form {
    /// The system itself, as real processes.
    Real,
    /// The same processes in virtual time.
    VirtualTime,
    /// The system's own code in the simulator.
    Simulated,
    /// Other code that imitates the system.
    Model,
}

impl Form {
    fn of(row: &Row, runs: &SystemRuns) -> Form {
        if runs.is_model {
            Form::Model
        } else if row.is_in_real_time() {
            Form::Real
        } else if row.is_real() {
            Form::VirtualTime
        } else {
            Form::Simulated
        }
    }

    pub fn word(self) -> &'static str {
        match self {
            Form::Real => "real",
            Form::VirtualTime => "virtual-time",
            Form::Simulated => "simulated",
            Form::Model => "model",
        }
    }
}

pub struct Systems<'a> {
    /// Real systems first; otherwise in the order of the runs.
    pub groups: Vec<Group<'a>>,
    /// The number of rows without a `[system]`.
    unnamed: u64,
}

/// The lines of one version of a system in one form.
pub struct Group<'a> {
    pub name: String,
    pub form: Form,
    /// Empty if it is not known.
    pub version: String,
    pub lines: Vec<Line<'a>>,
}

pub struct Line<'a> {
    /// Its place among all lines, from 1.
    pub number: usize,
    pub row: &'a Row,
    pub runs: &'a SystemRuns,
    /// Its case, with as much of its variant and scenario as tells it from the others.
    pub name: String,
    pub verdict: Finding,
    /// What the verdict and the numbers do not show.
    pub remarks: Vec<String>,
}

impl<'a> Systems<'a> {
    /// `None` unless several scenarios or several systems have a `[system]`.
    pub fn of(report: &'a Report) -> Option<Systems<'a>> {
        let mut groups: Vec<Group<'a>> = Vec::new();
        let mut unnamed = 0;
        for case in by_scenario(&report.rows).into_iter().flat_map(by_case) {
            // The runs of a sweep have different faults, so their means compare with nothing.
            for row in case.iter().filter(|row| !row.is_swept()) {
                let Some(runs) = row.system.as_deref() else {
                    unnamed += 1;
                    continue;
                };
                let name = runs.name();
                let form = Form::of(row, runs);
                let version = runs.version();
                let known = groups.iter().position(|group| {
                    (&group.name, group.form, &group.version) == (&name, form, &version)
                });
                let at = known.unwrap_or(groups.len());
                if known.is_none() {
                    groups.push(Group { name, form, version, lines: Vec::new() });
                }
                groups[at].lines.push(Line::new(report, row, runs, case.len() > 1));
            }
        }
        groups.sort_by_key(|group| group.form);
        for group in groups.iter_mut().filter(|group| group.has_several_scenarios()) {
            for line in &mut group.lines {
                line.name = format!("{}: {}", line.row.scenario, line.name);
            }
        }
        for (number, line) in (1..).zip(groups.iter_mut().flat_map(|group| &mut group.lines)) {
            line.number = number;
        }
        let compares = groups.len() > 1 || groups.iter().any(Group::has_several_scenarios);
        compares.then_some(Systems { groups, unnamed })
    }

    /// All lines, each with its group.
    pub fn lines(&self) -> impl Iterator<Item = (&Group<'a>, &Line<'a>)> {
        self.groups.iter().flat_map(|group| group.lines.iter().map(move |line| (group, line)))
    }

    /// "7 real systems and 4 models, in 60 cases".
    pub fn headline(&self) -> String {
        let cases = plural(self.lines().count() as u64, "case");
        format!("{}, in {cases}", list(self.by_form().map(counted).collect()))
    }

    /// A sentence about the losses of each form, and one about the rows that are not compared.
    pub fn summary(&self) -> String {
        let losses = self.by_form().map(|groups| {
            let lines = || groups.iter().flat_map(|group| &group.lines);
            let losing = lines().filter(|line| line.has(Metric::Lost)).count();
            let measured = lines().filter(|line| line.counts_losses()).count() as u64;
            let subject = capital(noun(groups[0].form));
            if measured == 0 {
                return format!("{subject}s: no case counted lost writes.");
            }
            let measured = plural(measured, "case");
            format!(
                "{subject}s lost acknowledged writes in {losing} of {measured} that counted them."
            )
        });
        let unnamed = (self.unnamed > 0)
            .then(|| format!("Not compared: {} without a [system].", plural(self.unnamed, "case")));
        losses.chain(unnamed).collect::<Vec<_>>().join(" ")
    }

    fn by_form(&self) -> impl Iterator<Item = &[Group<'a>]> {
        self.groups.chunk_by(|a, b| a.form == b.form)
    }
}

fn by_case(rows: &[Row]) -> impl Iterator<Item = &[Row]> {
    rows.chunk_by(|a, b| a.case == b.case)
}

fn noun(form: Form) -> &'static str {
    match form {
        Form::Real => "real system",
        Form::VirtualTime => "deterministic cluster",
        Form::Simulated => "simulated system",
        Form::Model => "model",
    }
}

/// "7 real systems". Versions of one system count once.
fn counted(groups: &[Group<'_>]) -> String {
    let names = distinct(groups.iter().map(|group| group.name.clone()));
    plural(names.len() as u64, noun(groups[0].form))
}

impl Group<'_> {
    /// "etcd (real)", "TiKV (model)".
    pub fn title(&self) -> String {
        format!("{} ({})", self.name, self.form.word())
    }

    /// "version 3.4.23; timeouts: election 1 s", with the timeouts that most lines have.
    pub fn description(&self) -> String {
        let version = if self.version.is_empty() { NOT_GIVEN } else { &self.version };
        format!("version: {version}; {}", timeouts(&self.usual_timeouts()))
    }

    /// The lines whose timeouts differ from those of the description, by number.
    pub fn other_timeouts(&self) -> BTreeMap<usize, String> {
        let usual = self.usual_timeouts();
        let all = self.lines.iter().map(|line| (line.number, line.runs.timeouts()));
        all.filter(|(_, setting)| *setting != usual)
            .map(|(number, setting)| (number, timeouts(&setting)))
            .collect()
    }

    fn usual_timeouts(&self) -> String {
        let mut counts: BTreeMap<String, (u64, Reverse<usize>)> = BTreeMap::new();
        for line in &self.lines {
            counts.entry(line.runs.timeouts()).or_insert((0, Reverse(line.number))).0 += 1;
        }
        counts.into_iter().max_by_key(|(_, rank)| *rank).map(|(text, _)| text).unwrap_or_default()
    }

    fn has_several_scenarios(&self) -> bool {
        self.lines.iter().any(|line| line.row.scenario != self.lines[0].row.scenario)
    }
}

const NOT_GIVEN: &str = "not given";

fn timeouts(text: &str) -> String {
    format!("timeouts: {}", if text.is_empty() { NOT_GIVEN } else { text })
}

impl<'a> Line<'a> {
    fn new(report: &Report, row: &'a Row, runs: &'a SystemRuns, has_variants: bool) -> Line<'a> {
        // A matrix names its settings by their whole paths.
        let mut name = row.case.replace(", service.options.", ", ");
        if has_variants || row.planted.is_some() {
            name = format!("{name} / {}", row.label());
        }
        let verdict = cells::verdict_badge(report, row);
        Line { number: 0, row, runs, name, verdict, remarks: remarks(report, row, runs) }
    }

    /// The faults of its runs: "partition, crashed process".
    pub fn fault(&self) -> String {
        let nouns = self.row.faults.iter().map(|noun| {
            ["a ", "an "].iter().find_map(|article| noun.strip_prefix(article)).unwrap_or(noun)
        });
        match nouns.collect::<Vec<_>>().join(", ") {
            _ if self.row.has_drawn_faults => "drawn at random".to_owned(),
            none if none.is_empty() => "none injected".to_owned(),
            nouns => nouns,
        }
    }

    /// The mean, or a lower bound of it; `None` if no run measured it.
    pub fn mean(&self, metric: Metric) -> Option<String> {
        let spread = &self.runs[metric];
        let is_zero = spread.total == 0 && spread.beyond == 0;
        spread.mean_text(metric.unit()).map(|text| if is_zero { "0".to_owned() } else { text })
    }

    /// The smallest and the largest value of any run, if they differ.
    pub fn range(&self, metric: Metric) -> Option<String> {
        self.runs[metric].range_text(metric.unit())
    }

    /// Whether the case says anything about losses: it lost writes, or it counted none in complete
    /// runs that tested something.
    pub fn counts_losses(&self) -> bool {
        self.has(Metric::Lost) || (self.runs[Metric::Lost].n > 0 && !self.is_inconclusive())
    }

    pub fn is_inconclusive(&self) -> bool {
        self.row.status == Status::Inconclusive || self.row.lacks_runs
    }

    /// Whether a run had an anomaly other than a loss, or broke its guarantee without one.
    pub fn has_other_anomalies(&self) -> bool {
        let row = self.row;
        let mut anomalies = row.history.iter().flat_map(|history| &history.anomalies);
        self.has(Metric::Duplicates)
            || self.has(Metric::TwoLeaders)
            || anomalies.any(|total| total.kind != kind::LOST)
            || [Quantity::Wrong, Quantity::Unexpected]
                .iter()
                .any(|quantity| row[*quantity].above_zero > 0)
            || (row.verdict() == Status::Broken && !self.has(Metric::Lost))
    }

    /// Whether any run measured more than zero.
    pub fn has(&self, metric: Metric) -> bool {
        self.runs[metric].above_zero > 0
    }
}

fn remarks(report: &Report, row: &Row, runs: &SystemRuns) -> Vec<String> {
    let mut remarks = other_findings(row);
    remarks.extend(partial_outage(row));
    let verdict = report.verdict_of(row);
    if verdict != Status::Held || row.by_status.len() > 1 {
        remarks.push(cells::claim(verdict, row));
    } else if let Some(share) = row.rejected_share() {
        remarks.push(format!("{share} of inputs rejected"));
    }
    let of_runs = |count: u64| format!("{count} of {}", plural(row.runs, "run"));
    let mut partial: BTreeMap<u64, Vec<String>> = BTreeMap::new();
    for metric in Metric::ALL {
        let measured = runs[metric].n + runs[metric].beyond;
        if (1..row.runs).contains(&measured) {
            partial.entry(measured).or_default().push(metric.title().to_owned());
        }
    }
    let partial = partial.into_iter();
    remarks
        .extend(partial.map(|(n, titles)| format!("{} measured in {}", list(titles), of_runs(n))));
    if row.untimed > 0 {
        remarks.push(format!("times unreliable in {} (busy machine)", of_runs(row.untimed)));
    }
    if row[Quantity::UntimedWork].n > 0 {
        remarks.push(format!("times leave out up to {} of CPU time", crate::untimed::cell(row)));
    }
    remarks
}

/// An outage of some keys or clients: its share if it is the downtime, or else its length if that
/// is far more than the downtime.
fn partial_outage(row: &Row) -> Option<String> {
    if let Some(affected) = row.history.as_ref()?.partial.mean() {
        return Some(format!("the downtime affected {} of the writes", share(affected)));
    }
    let recovery = &row[Quantity::NormalAgain];
    let drop = row[Quantity::ThroughputDrop].mean()?;
    let is_hidden = recovery.least_mean()? > HIDDEN_RATIO * row[Quantity::Stopped].least_mean()?;
    let time = recovery.mean_text(Unit::Nanoseconds)?;
    is_hidden.then(|| format!("throughput fell by {}, recovery time {time}", share(drop)))
}

/// The anomalies and failures that have no column.
fn other_findings(row: &Row) -> Vec<String> {
    let Some(history) = &row.history else {
        let counts = [Quantity::Wrong, Quantity::Unexpected, Quantity::Pending].into_iter();
        let counts = counts.filter(|quantity| row[*quantity].above_zero > 0);
        let mean = |quantity| amount(row[quantity].mean().unwrap_or_default());
        return counts.map(|quantity| format!("{} {}", mean(quantity), quantity.name())).collect();
    };
    let has_column = |name: &str| [kind::LOST, kind::DUPLICATED, kind::SPLIT_BRAIN].contains(&name);
    let anomalies = history.anomalies.iter().filter(|total| !has_column(&total.kind));
    let anomalies = anomalies.map(|total| history_summary::anomaly_words(total, row));
    anomalies.chain(history.failures.iter().map(|(failure, _)| (*failure).to_owned())).collect()
}

/// Whether any of these rows tests a model.
pub fn has_model(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.system.as_ref().is_some_and(|runs| runs.is_model))
}

/// The name of the scenario of these rows for a heading. It says if their numbers are a model's:
/// "tikv (model of TiKV)".
pub fn scenario_title(rows: &[Row]) -> String {
    let scenario = rows.first().map_or("no runs", |row| &row.scenario);
    let models = rows.iter().filter_map(|row| row.system.as_ref().filter(|runs| runs.is_model));
    let names = list(distinct(models.clone().map(|runs| runs.name())));
    match models.count() {
        0 => scenario.to_owned(),
        all if all == rows.len() => format!("{scenario} (model of {names})"),
        _ => format!("{scenario} (some cases are a model of {names})"),
    }
}
