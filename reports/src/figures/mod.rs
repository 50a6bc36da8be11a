//! All figures of a report.
//!
//! | figure | file |
//! |---|---|
//! | what each guarantee costs | `guarantees` |
//! | outcome and cost of each strategy | `outcome`, with the curves of `curve` |
//! | the phases of each recovery, as stacked bars | `phases` |
//! | a run around its fault | `diagram`, with the texts of `labels` |
//! | the dataflow, with the targeted operator | `dataflow` |
//! | two quantities against each other, with their frontiers | `tradeoff` |
//! | losses, downtime and overhead of several systems | `systems` |
//! | the result of a failure at each protocol point | `heat_map` |
//! | a search over one setting | `search` |
//! | numbers of several sources side by side | `points` |
//! | runs with a history: over time, a witness, downtime by case | `history` |
//! | the calls of a node around a fault at a step | `sequence` |

mod curve;
mod dataflow;
mod diagram;
mod guarantees;
mod heat_map;
pub(crate) mod history;
mod labels;
mod outcome;
mod panel;
pub(crate) mod phases;
pub mod points;
mod search;
pub(crate) mod sequence;
pub(crate) mod systems;
mod text;
pub(crate) mod tradeoff;

use crate::scene::{Rect, Scene};
use crate::search::Search;
use crate::sections::{Kind, sections_of};
use crate::sweep::SweepCell;
use crate::{paint, style};
use aftermath_record::files::RenderError;
use aftermath_record::record::RunIdentity;
use aftermath_record::row::Row;
use aftermath_record::summary::Report;
use aftermath_record::timeline::{Dataflow, Timeline};
use aftermath_record::words::full_run_name;
use aftermath_terminal::systems::Systems;

/// The kinds of figures, as in the names of their files; the last five are of earlier versions.
const KINDS: [&str; 15] = [
    "guarantees",
    "systems",
    "outcome",
    "tradeoff",
    "phases",
    DIAGRAM,
    "downtime",
    "history",
    "witness",
    "sequence",
    "told-run",
    "recovery",
    "timeline",
    "outputs",
    "tradeoff-r3",
];

/// The file name of the diagram of a run.
const DIAGRAM: &str = "run-diagram";

pub struct Figure {
    /// Its kind, with a number from the second one on.
    pub name: String,
    pub(crate) scene: Scene,
}

impl Figure {
    /// As SVG.
    ///
    /// # Errors
    ///
    /// When it cannot be painted; the text says why.
    pub fn svg(&self) -> Result<String, RenderError> {
        paint::svg(&self.scene).map_err(RenderError)
    }

    /// Each shape that is cut off, and each text that covers another.
    pub fn flaws(&self) -> Vec<String> {
        self.scene.flaws()
    }

    /// As SVG in the colours of the page that it stands in.
    ///
    /// # Errors
    ///
    /// When it cannot be painted; the text says why.
    pub fn svg_for_page(&self) -> Result<String, RenderError> {
        svg_for_page(&self.scene)
    }

    /// As PNG, twice as large in pixels.
    ///
    /// # Errors
    ///
    /// When it cannot be painted; the text says why.
    pub fn png(&self) -> Result<Vec<u8>, RenderError> {
        paint::png(&self.scene).map_err(RenderError)
    }
}

/// A scene as SVG in the colours of the page.
pub(crate) fn svg_for_page(scene: &Scene) -> Result<String, RenderError> {
    paint::svg(scene).map(|svg| style::for_page(&svg)).map_err(RenderError)
}

/// The figures that a report has as files: up to four for each scenario with reference runs, one
/// for each traced run that the page shows, those of the scenarios with histories, one for each
/// finding of a sweep, and the comparison of systems.
pub fn figures(report: &Report) -> Vec<Figure> {
    let streams = sections_of(Kind::Outputs, &report.rows);
    let histories = sections_of(Kind::Histories, &report.rows);
    let compared =
        Systems::of(report).map(|compared| figure("systems", 0, systems::systems(&compared)));
    let mut list = Vec::from_iter(compared);
    for (nth, rows) in streams.iter().enumerate() {
        list.extend(guarantees::guarantees(rows).map(|scene| figure("guarantees", nth, scene)));
        list.push(figure("outcome", nth, outcome::outcome(report, rows)));
        list.push(figure("tradeoff", nth, tradeoff::tradeoff(rows, report.axes)));
        list.extend(phases::phases(rows).map(|scene| figure("phases", nth, scene)));
    }
    let mut swept = sections_of(Kind::Swept, &report.rows);
    swept.retain(|rows| rows[0].application().is_some());
    let compared =
        histories.iter().chain(&swept).filter_map(|rows| tradeoff::of_histories(rows, report.axes));
    list.extend((streams.len()..).zip(compared).map(|(nth, scene)| figure("tradeoff", nth, scene)));
    let runs = report.shown_runs().into_iter();
    let runs =
        runs.filter_map(|run| diagram::diagram(report.timeline(&run)?, &full_run_name(&run)));
    list.extend(numbered(DIAGRAM, runs));
    list.extend(numbered("downtime", histories.iter().filter_map(|rows| history::downtimes(rows))));
    let mut timelines = Vec::new();
    let mut witnesses = Vec::new();
    let mut sequences = Vec::new();
    for case in histories.iter().flat_map(|rows| history::cases(rows)) {
        timelines.extend(case.timeline);
        witnesses.extend(case.witnesses);
        sequences.extend(case.sequence);
    }
    for table in report.rows.iter().filter_map(Row::step_table) {
        let findings = table.findings().into_iter().take(sequence::DIAGRAMS_MAX);
        sequences
            .extend(findings.filter_map(|finding| sequence::sequence(&finding.example.record)));
    }
    list.extend(numbered("history", timelines.into_iter()));
    list.extend(numbered("witness", witnesses.into_iter()));
    list.extend(numbered("sequence", sequences.into_iter()));
    list
}

fn numbered(kind: &str, scenes: impl Iterator<Item = Scene>) -> impl Iterator<Item = Figure> {
    scenes.enumerate().map(move |(nth, scene)| figure(kind, nth, scene))
}

fn figure(kind: &str, nth: usize, scene: Scene) -> Figure {
    let name = if nth == 0 { kind.to_owned() } else { format!("{kind}-{}", nth + 1) };
    Figure { name, scene }
}

/// The space-time diagram of a run; `None`: no fault was injected.
pub fn of_run(run: &RunIdentity, timeline: &Timeline) -> Option<Figure> {
    diagram::diagram(timeline, &full_run_name(run)).map(|scene| figure(DIAGRAM, 0, scene))
}

/// The dataflow of a run; `struck` names the fault in two or three words.
pub fn of_dataflow(flow: &Dataflow, struck: &str) -> Figure {
    figure("dataflow", 0, dataflow::dataflow(flow, struck))
}

/// One curve for each timeline, all at the same scale.
pub fn curves(timelines: &[Option<&Timeline>]) -> Vec<Option<Figure>> {
    let known: Vec<&Timeline> = timelines.iter().copied().flatten().collect();
    let scale = curve::Scale::of(&known);
    let curve = |timeline: &Timeline| {
        let mut scene = Scene::new(240, 56, "Outputs received, compared with the reference run");
        curve::draw(&mut scene, Rect(0, 1, 240, 55), timeline, &scale);
        figure("curve", 0, scene)
    };
    timelines.iter().map(|timeline| timeline.map(curve)).collect()
}

/// The result of a failure at each kind of protocol points.
pub fn heat_map(title: &str, cells: &[SweepCell]) -> Figure {
    figure("sweep", 0, heat_map::heat_map(title, cells))
}

/// The result of a search over the values of one setting.
pub fn search(search: &Search) -> Figure {
    figure("search", 0, search::search(search))
}

/// Whether a file of a report that is called so is a figure: a kind, a number from 2 on or none,
/// and one of two endings.
pub fn is_file_name(name: &str) -> bool {
    let ending = [".svg", ".png"].iter().find_map(|ending| name.strip_suffix(ending));
    let numbered = |rest: &str| match rest.strip_prefix('-') {
        Some(number) => number.parse::<usize>().is_ok_and(|n| n > 1 && n.to_string() == number),
        None => rest.is_empty(),
    };
    let of = |stem: &str| KINDS.iter().filter_map(|kind| stem.strip_prefix(kind)).any(numbered);
    ending.is_some_and(of)
}

#[cfg(test)]
mod tests;
