//! The trade-off between two quantities: a point for each row, a curve for each strategy over the
//! values of a matrix, and the Pareto frontier for each guarantee.

mod chart;
mod key;
mod labels;
mod mark;
mod names;

use crate::font;
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{self, SMALL, SOFT, TEXT, WIDTH};
use aftermath_record::frontier::{self, Point};
use aftermath_record::grid::{clean, wrap};
use aftermath_record::measure::{Axes, Certainty, Extent, is_benefit, title};
use aftermath_record::outcome::NO_GUARANTEE;
use aftermath_record::quantity::Quantity;
use aftermath_record::row::Row;
use aftermath_record::systems::scenario_title;
use aftermath_record::words::plural;
use chart::Chart;
use mark::Mark;
use names::Names;

const PLOT: Rect = Rect(84, 62, 676, 442);
/// The plot grows with a long legend, down to here.
const BOTTOM_MAX: i32 = 800;
/// The most cases whose numbers the notes explain.
const CASES_MAX: usize = 40;

/// The trade-off figure of the rows of one scenario.
pub(crate) fn tradeoff(rows: &[Row], axes: Axes) -> Scene {
    let axes = axes.quantities(rows);
    let scenario = scenario_title(rows);
    let heading = format!("{scenario}: {} against {}", title(axes[1]), title(axes[0]));
    let mut scene = Scene::new(WIDTH, 0, &heading);
    style::title(&mut scene, &heading);
    let points = frontier::points(rows, axes);
    if points.is_empty() {
        scene.height = note(&mut scene, 36, &why_empty(rows, axes)) + 14;
        return scene;
    }
    let (names, frontiers) = (Names::of(rows), frontier::frontiers(&points));
    let labels = names.varied.as_ref().map(|key| format!(" Points are labelled with {key}."));
    let [x, y] = axes.map(is_benefit);
    let (side, height) = (if x { "right" } else { "left" }, if y { "Upper" } else { "Lower" });
    let hint = clean(&format!("{height} {side} is better.{}", labels.unwrap_or_default()));
    scene.text((20, 48), &font::shorten(&hint, TEXT, WIDTH - 40), TEXT, SOFT, Anchor::Start);
    let beside = Rect(PLOT.2 + 12, PLOT.1, WIDTH - 8, BOTTOM_MAX);
    let bottom = key::legend(&mut scene, beside, &points, &names).max(PLOT.3);
    let chart = Chart::new(Rect(PLOT.0, PLOT.1, PLOT.2, bottom), axes, &points, &names);
    chart.draw(&mut scene, &frontiers);
    let mut y = bottom + 44;
    for (nth, frontier) in frontiers.iter().enumerate() {
        let on_frontier: Vec<&Point<'_>> = frontier.points.iter().map(|at| &points[*at]).collect();
        y = key::heading(&mut scene, y, nth, frontier);
        y = key::strip(&mut scene, y, &chart, &on_frontier, &names);
        y = key::choices(&mut scene, y, &on_frontier, &names) + 8;
    }
    if frontiers.is_empty() {
        y = note(
            &mut scene,
            y,
            "No frontier: no comparable point has a guarantee and exact numbers.",
        );
    }
    y = note(&mut scene, y, &notes(rows, &points).join(" "));
    for (nth, case) in names.numbered.iter().enumerate().take(CASES_MAX) {
        y = note(&mut scene, y, &format!("#{}: {case}", nth + 1));
    }
    scene.height = y + 14;
    scene
}

/// The figure of runs with histories, if it compares something or the user chose an axis.
pub(crate) fn of_histories(rows: &[Row], axes: Axes) -> Option<Scene> {
    let compares = frontier::points(rows, axes.quantities(rows)).len() > 1;
    (compares || axes != Axes::default()).then(|| tradeoff(rows, axes))
}

fn why_empty(rows: &[Row], axes: [Quantity; 2]) -> String {
    let is_missing =
        |quantity: &Quantity| rows.iter().all(|row| Extent::of(row, *quantity).is_none());
    match axes.into_iter().find(is_missing) {
        _ if rows.iter().any(Row::is_unproven) => format!("Nothing to compare: {NO_GUARANTEE}."),
        Some(missing) => format!("Nothing to compare: no run measured {}.", title(missing)),
        None => "Nothing to compare: no run measured both quantities.".to_owned(),
    }
}

/// The meaning of the signs that occur.
fn notes(rows: &[Row], points: &[Point<'_>]) -> Vec<String> {
    let runs = points.iter().map(|point| point.row.runs);
    let (least, most) = (runs.clone().min().unwrap_or(0), runs.max().unwrap_or(0));
    let mut notes = Vec::new();
    if most > 1 {
        let runs = if least == most { format!("{most} runs") } else { "its runs".to_owned() };
        notes.push(format!(
            "Each point is the worst of {runs}; its whisker reaches the best, with a dot at the mean."
        ));
    }
    for (mark, meaning) in [
        (Mark::Harm, "Ring: outputs were lost or wrong (mean per affected run)."),
        (Mark::Anomaly, "Square frame: duplicates, or another allowed anomaly."),
        (Mark::Broken, "Cross: broken, and on no frontier."),
        (Mark::Unproven, "Hollow: no evidence for a guarantee, and on no frontier."),
    ] {
        if points.iter().any(|point| Mark::of(point) == mark) {
            notes.push(meaning.to_owned());
        }
    }
    for (certainty, meaning) in [
        (Certainty::Never, "Never: values stay wrong."),
        (Certainty::LowerBound, "Arrow: a run ended before the value was known; on no frontier."),
        (Certainty::Partial, "Points that some run did not measure reliably are on no frontier."),
    ] {
        if points.iter().any(|point| [point.x.certainty, point.y.certainty].contains(&certainty)) {
            notes.push(meaning.to_owned());
        }
    }
    if let Some(compared) = points.iter().find(|point| point.is_comparable)
        && points.iter().any(|point| !point.is_comparable)
    {
        let case = &compared.row.case;
        notes
            .push(format!("Frontiers compare only cases with the faults and input of \"{case}\"."));
    }
    if points.len() < rows.len() {
        let missing = plural((rows.len() - points.len()) as u64, "row");
        notes.push(format!("Not shown: {missing} without both quantities."));
    }
    notes
}

/// Writes a paragraph below `top`; returns its bottom.
pub(super) fn note(scene: &mut Scene, top: i32, text: &str) -> i32 {
    let mut y = top;
    for line in wrap(&clean(text), 140).iter().filter(|line| !line.is_empty()) {
        y += 16;
        scene.text((20, y), &font::shorten(line, SMALL, WIDTH - 40), SMALL, SOFT, Anchor::Start);
    }
    y
}
