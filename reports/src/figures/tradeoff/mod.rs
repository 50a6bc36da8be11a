//! The trade-off between two quantities: a point for each row, a curve for each strategy over one key
//! of a matrix, a panel for each value of the other keys, and a table of what to pick.
//!
//! The figure has no key. Names, values and guarantees are written at the points, and the spread of
//! the runs is left to the page.

mod chart;
mod dot;
mod labels;
mod names;
mod picks;
mod remarks;
pub(crate) mod scale;
mod text;

use super::labels::Pixel;
use crate::font::Weight;
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{INK, SMALL, SOFT, TEXT, WIDTH};
use aftermath_record::frontier::{self, Frontier, Point};
use aftermath_record::measure::{Axes, Extent, title};
use aftermath_record::outcome::NO_GUARANTEE;
use aftermath_record::quantity::Quantity;
use aftermath_record::row::Row;
use aftermath_record::words::matrix::MatrixCase;
use aftermath_record::words::{list, plural};
use aftermath_terminal::guarantees::GuaranteeCosts;
use aftermath_terminal::headline::faults;
use aftermath_terminal::remarks::varying_overhead;
use aftermath_terminal::systems::scenario_title;
use chart::Chart;
use dot::Dot;
use names::{Entry, Names};
use scale::Scale;

const PANELS_MAX: usize = 12;
/// The space between panels.
const GAP: i32 = 26;

/// The room of a figure, pixels.
#[derive(Clone, Copy)]
pub(crate) struct Layout {
    width: i32,
    /// The space to the left and to the right.
    margins: (i32, i32),
    columns_max: usize,
    /// The height of the only plot, and of one among several.
    heights: (i32, i32),
}

impl Layout {
    const FILE: Layout = Layout { margins: (20, 20), ..Layout::WIDE };
    /// On the page, which has its own margins.
    pub const WIDE: Layout =
        Layout { width: WIDTH, margins: (1, 14), columns_max: 3, heights: (340, 270) };
    /// On the page in a window of 390 pixels.
    pub const NARROW: Layout =
        Layout { width: 358, margins: (1, 14), columns_max: 1, heights: (340, 270) };
}

pub(crate) struct Drawing {
    pub scene: Scene,
    /// The pixel of each point and the index of its row, curve by curve.
    pub spots: Vec<(Pixel, usize)>,
}

/// The trade-off figure of the rows of one scenario.
pub(crate) fn tradeoff(rows: &[Row], axes: Axes) -> Scene {
    draw(rows, axes.quantities(rows), Layout::FILE).scene
}

/// The figure of runs with histories, if they have one.
pub(crate) fn of_histories(rows: &[Row], axes: Axes) -> Option<Scene> {
    suits_histories(rows, axes).then(|| tradeoff(rows, axes))
}

/// Whether runs with histories have a figure: it compares something, or the user chose an axis.
pub(crate) fn suits_histories(rows: &[Row], axes: Axes) -> bool {
    axes != Axes::default() || frontier::points(rows, axes.quantities(rows)).len() > 1
}

/// Whether the rows are of several cases, and some of these are of a matrix.
pub(crate) fn has_matrix(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.case != rows[0].case)
        && rows.iter().any(|row| !MatrixCase::of(&row.case).settings.is_empty())
}

pub(crate) fn draw(rows: &[Row], axes: [Quantity; 2], layout: Layout) -> Drawing {
    let scenario = scenario_title(rows);
    let heading = format!("{scenario}: {} against {}", title(axes[1]), title(axes[0]));
    let mut sheet = Sheet::new(layout, &heading);
    sheet.paragraph(&heading, 15, Weight::Bold);
    let points = frontier::points(rows, axes);
    if points.is_empty() {
        sheet.paragraph(&why_empty(rows, axes), TEXT, Weight::Regular);
        return sheet.finish();
    }
    let names = Names::of(rows);
    let (designs, worst): (Vec<_>, Vec<_>) =
        frontier::design_points(rows, axes).into_iter().unzip();
    let frontiers = frontier::frontiers(&worst);
    let picked = frontiers.iter().flat_map(|frontier| &frontier.points);
    let picked: Vec<&Row> = picked.flat_map(|at| &designs[*at].rows).copied().collect();
    let dots = dots(rows, &points, &names, &picked);
    let entries: Vec<Entry> = designs.iter().map(|design| names.of_design(rows, design)).collect();
    let choice = |(point, entry)| Dot { point, row: 0, entry, is_pick: true };
    let choices: Vec<Dot<'_>> = worst.iter().zip(&entries).map(choice).collect();
    let compared = worst.iter().zip(&designs).filter(|(point, _)| point.is_comparable);
    let compared: Vec<Row> =
        compared.flat_map(|(_, it)| &it.rows).map(|row| (*row).clone()).collect();
    let tried = faults(&compared).filter(|_| rows.iter().all(|row| row.history.is_none()));
    let (xs, ys): (Vec<_>, Vec<_>) = points.iter().map(|point| (point.x, point.y)).unzip();
    let scales = [Scale::of(axes[0], &xs), Scale::of(axes[1], &ys)];
    let panels = panels(&dots, &names);
    let drawn: usize = panels.iter().map(Vec::len).sum();
    let charts: Vec<Chart<'_>> = panels
        .iter()
        .map(|dots| Chart::new(&scales, &names.panels[dots[0].entry.panel], dots))
        .collect();
    let columns = names.columns().min(layout.columns_max).min(charts.len());
    let mut hint = hint(&points, axes, &names);
    if designs.iter().any(|design| design.rows.len() > 1) {
        hint += " Picks take the worst of the cases that differ only in their faults.";
    }
    if !picked.is_empty() {
        hint += " A grey disc marks a pick.";
    }
    sheet.paragraph(&hint, TEXT, Weight::Regular);
    // Below several lines of panels, the answer would be out of sight.
    if charts.len() > columns {
        sheet.tables(&frontiers, &choices, tried.as_deref());
    }
    let height = if charts.len() == 1 { layout.heights.0 } else { layout.heights.1 };
    for line in charts.chunks(columns) {
        sheet.charts(line, columns as i32, height, &scales[1].title);
    }
    if charts.len() <= columns {
        sheet.tables(&frontiers, &choices, tried.as_deref());
    }
    sheet.bottom += 8;
    for note in notes(rows, &points, drawn) {
        sheet.paragraph(&note, SMALL, Weight::Regular);
    }
    sheet.finish()
}

/// A figure that grows downwards.
struct Sheet {
    drawing: Drawing,
    left: i32,
    right: i32,
    bottom: i32,
}

impl Sheet {
    fn new(Layout { width, margins, .. }: Layout, about: &str) -> Sheet {
        let drawing = Drawing { scene: Scene::new(width, 0, about), spots: Vec::new() };
        Sheet { drawing, left: margins.0, right: width - margins.1, bottom: margins.0 / 2 }
    }

    fn paragraph(&mut self, words: &str, size: u32, weight: Weight) {
        let colour = if weight == Weight::Bold { INK } else { SOFT };
        let lines = text::lines(words, size, weight, colour, self.right - self.left);
        let at = (self.left, self.bottom + 3);
        self.bottom = text::write(&mut self.drawing.scene, at, Anchor::Start, &lines);
    }

    fn tables(&mut self, frontiers: &[Frontier], dots: &[Dot<'_>], tried: Option<&str>) {
        for frontier in frontiers {
            let room = (self.left, self.bottom + 12, self.right);
            self.bottom = picks::table(&mut self.drawing.scene, room, frontier, dots, tried);
        }
    }

    /// A line of panels, whose plots are at the same height.
    fn charts(&mut self, charts: &[Chart<'_>], columns: i32, height: i32, vertical: &str) {
        let Drawing { scene, spots } = &mut self.drawing;
        let width = (self.right - self.left + GAP) / columns - GAP;
        let lefts = (0..columns).map(|column| self.left + column * (width + GAP));
        let mut top = self.bottom;
        for (chart, left) in charts.iter().zip(lefts.clone()) {
            let heading = chart.heading(width);
            top = top.max(text::write(scene, (left, self.bottom + 14), Anchor::Start, &heading));
        }
        let vertical = text::lines(&format!("↑ {vertical}"), TEXT, Weight::Regular, INK, width);
        for (chart, left) in charts.iter().zip(lefts) {
            let top = text::write(scene, (left, top + 4), Anchor::Start, &vertical) + 8;
            let bottom = chart.draw(scene, Rect(left, top, left + width, top + height), spots);
            self.bottom = self.bottom.max(bottom);
        }
    }

    fn finish(mut self) -> Drawing {
        self.drawing.scene.height = self.bottom + 4 + self.left / 2;
        self.drawing
    }
}

fn dots<'a>(
    rows: &[Row],
    points: &'a [Point<'a>],
    names: &'a Names,
    picked: &[&Row],
) -> Vec<Dot<'a>> {
    let mut dots = Vec::new();
    // Points are in the order of their rows.
    for (row, (own, entry)) in rows.iter().zip(&names.entries).enumerate() {
        if let Some(point) = points.get(dots.len()).filter(|point| std::ptr::eq(point.row, own)) {
            let is_pick = picked.iter().any(|pick| std::ptr::eq(*pick, own));
            dots.push(Dot { point, row, entry, is_pick });
        }
    }
    dots
}

/// The points of each panel that has any. Of too many panels, those with picks stay.
fn panels<'a>(dots: &'a [Dot<'a>], names: &Names) -> Vec<Vec<&'a Dot<'a>>> {
    let mut panels = vec![Vec::new(); names.panels.len()];
    dots.iter().for_each(|dot| panels[dot.entry.panel].push(dot));
    panels.retain(|dots| !dots.is_empty());
    panels.sort_by_key(|dots| !dots.iter().any(|dot| dot.is_pick));
    panels.truncate(PANELS_MAX);
    panels.sort_by_key(|dots| dots[0].entry.panel);
    panels
}

fn hint(points: &[Point<'_>], axes: [Quantity; 2], names: &Names) -> String {
    let [x, y] = axes.map(Quantity::is_benefit);
    let side = if x { "right" } else { "left" };
    let height = if y { "Upper" } else { "Lower" };
    let mut hint = format!("{height} {side} is better.");
    let runs = points[0].row.runs;
    if points.iter().any(|point| point.row.runs != runs) {
        hint += " Each point is the worst of its runs.";
    } else if runs > 1 {
        hint += &format!(" Each point is the worst of {runs} runs.");
    }
    if !names.varied.is_empty() {
        hint += &format!(" Along a curve, {} varies.", list(names.varied.clone()));
    }
    hint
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

/// What the figure leaves out, and why. Of the points, so many are `drawn`.
fn notes(rows: &[Row], points: &[Point<'_>], drawn: usize) -> Vec<String> {
    let mut notes = Vec::new();
    if !points.iter().any(Point::is_eligible) {
        notes.push("Nothing can be picked, for the reasons noted above.".to_owned());
    } else if !points.iter().all(Point::is_eligible) {
        notes.push("A hollow point is never picked; its label says why.".to_owned());
    }
    if let Some(compared) = points.iter().find(|point| point.is_comparable)
        && points.iter().any(|point| !point.is_comparable)
    {
        let case = &compared.row.case;
        notes
            .push(format!("Picks compare only cases with the job, load and faults of \"{case}\"."));
    }
    let has_overhead = [points[0].x, points[0].y].iter().any(|extent| {
        matches!(extent.quantity, Quantity::BytesPerHopPpm | Quantity::OverheadBytesPerS)
    });
    if let Some(sentence) = varying_overhead(rows).filter(|_| has_overhead) {
        notes.push(format!("{sentence}. This figure shows the worst."));
    }
    // Points of different guarantees can coincide, which must not make exactly once look free.
    if let Some(costs) = GuaranteeCosts::of(rows) {
        notes.extend(costs.price);
        notes.extend(costs.notes.iter().cloned());
    }
    if points.len() < rows.len() {
        let missing = plural((rows.len() - points.len()) as u64, "row");
        notes.push(format!("Not shown: {missing} without both quantities."));
    }
    if drawn < points.len() {
        let missing = plural((points.len() - drawn) as u64, "point");
        notes.push(format!("Not shown: {missing} in further panels. Select them with --case."));
    }
    notes
}

#[cfg(test)]
mod tests;
