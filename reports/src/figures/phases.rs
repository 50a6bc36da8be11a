//! The phases of the recovery of each row as a stacked bar, which shows where its time goes.

use super::panel::columns;
use super::text::{EDGE, headed};
use crate::axis::Axis;
use crate::font;
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{self, INK, LegendEntry, NORMAL, SMALL, SOFT, TEXT, WIDTH};
use aftermath_record::overview::{Overview, SHOWN_MAX};
use aftermath_record::row::Row;
use aftermath_record::words::{plural, time};
use aftermath_terminal::cells;
use aftermath_terminal::phases::{PHASES, Phases, REFILL};
use aftermath_terminal::systems::scenario_title;

/// The height of a row, and that of the name of a case above its rows, pixels.
const ROW: i32 = 36;
const CASE: i32 = 24;
/// The most room for a name, and the room for the total after the longest bar, pixels.
const NAME_MAX: i32 = 260;
const TOTAL: i32 = 190;

struct Bar<'a> {
    name: &'a str,
    case: Option<&'a str>,
    row: &'a Row,
    phases: Phases,
}

impl Bar<'_> {
    /// The lengths of the phases, and then that of the refill, ns.
    fn lengths(&self) -> Vec<f64> {
        [&self.phases.lengths[..], &[self.phases.refill]].concat()
    }

    /// Whether a phase stands for both replay and catching up.
    fn is_joined(&self, phase: usize) -> bool {
        self.phases.is_joined && phase == PHASES.len() - 1
    }
}

/// The horizontal scale of all bars.
struct Scale {
    area: Rect,
    axis: Axis,
    /// The unit of the axis, ns.
    unit_ns: f64,
}

impl Scale {
    fn x(&self, ns: f64) -> i32 {
        self.axis.pixel(ns / self.unit_ns, self.area.0, self.area.2)
    }
}

/// The figure of the rows of one scenario; `None` if none had a failover.
pub(crate) fn phases(rows: &[Row]) -> Option<Scene> {
    let overview = Overview::of(rows, SHOWN_MAX);
    let mut bars = Vec::new();
    for line in &overview.lines {
        // Cases that stand side by side recover in the same time.
        let row = line.rows[0];
        if let Some(phases) = Phases::of(row) {
            bars.push(Bar { name: &line.name, case: line.case, row, phases });
        }
    }
    let longest = bars.iter().map(|bar| bar.phases.total()).reduce(f64::max)?;
    let title = format!("{}: where the recovery time goes", scenario_title(rows));
    let left_out = overview.left_out + overview.lines.len() - bars.len();
    let (mut scene, y) = headed(WIDTH, &title, &explanation(&bars, left_out));
    let top = legend(&mut scene, y + 26, &bars) + 14;

    let widths = bars.iter().map(|bar| font::width(bar.name, TEXT));
    let name_room = widths.max().unwrap_or(0).clamp(110, NAME_MAX);
    let cases = bars.chunk_by(|a, b| a.case == b.case).filter(|bars| bars[0].case.is_some());
    let bottom = top + ROW * bars.len() as i32 + CASE * cases.count() as i32 + 6;
    let (unit_ns, unit) = if longest >= 1e9 { (1e9, "s") } else { (1e6, "ms") };
    let area = Rect(EDGE + name_room + 16, top, WIDTH - TOTAL, bottom);
    let scale = Scale { area, axis: Axis::over(0.0, longest / unit_ns), unit_ns };
    columns(&mut scene, area, &scale.axis, true);
    let caption = format!("time after the fault, {unit}");
    scene.text(((area.0 + area.2) / 2, bottom + 36), &caption, TEXT, INK, Anchor::Middle);

    let mut y = top;
    for of_case in bars.chunk_by(|a, b| a.case == b.case) {
        if let Some(case) = of_case[0].case {
            y += CASE;
            let case = font::shorten_in(font::Weight::Bold, case, TEXT, WIDTH - 2 * EDGE);
            scene.bold((EDGE, y - 2), &case, TEXT, INK, Anchor::Start);
        }
        for bar in of_case {
            y += ROW;
            let name = font::shorten(bar.name, TEXT, name_room);
            scene.text((EDGE, y - 7), &name, TEXT, INK, Anchor::Start);
            draw(&mut scene, bar, &scale, y);
        }
    }
    scene.height = bottom + 50;
    Some(scene)
}

/// The text below the title.
fn explanation(bars: &[Bar], left_out: usize) -> String {
    let mut text = "Means over the runs. Replay ends with the first new output.".to_owned();
    if bars.iter().any(|bar| bar.row.commits()) {
        text += " A transactional sink shows it only at a commit.";
    }
    if bars.iter().any(|bar| cells::stays_wrong(bar.row)) {
        text += " A job whose values stay wrong never recovers, although its bar ends.";
    }
    if bars.iter().any(|bar| bar.row.recovered_again > 0) {
        text += " Of several faults, the last is shown.";
    }
    if left_out > 0 {
        text += &format!(" Not shown: {}.", plural(left_out as u64, "row"));
    }
    text
}

/// Names the phases that occur; returns where the legend ends.
fn legend(scene: &mut Scene, top: i32, bars: &[Bar]) -> i32 {
    let mut entries: Vec<LegendEntry<'_>> = Vec::new();
    for (nth, name) in PHASES.into_iter().map(|(_, name)| name).chain([REFILL]).enumerate() {
        if bars.iter().any(|bar| bar.lengths()[nth] > 0.0 && !bar.is_joined(nth)) {
            let sign = move |scene: &mut Scene, at: Rect| scene.rect(at, colour(nth));
            entries.push((Box::new(sign), name));
        }
    }
    if bars.iter().any(|bar| bar.phases.is_joined) {
        entries.push((Box::new(draw_joined), "replay and catch up, until a commit"));
    }
    style::legend(scene, (EDGE, top), &entries)
}

/// Draws a bar that ends above `bottom`, with the length of each phase that has room for it.
fn draw(scene: &mut Scene, bar: &Bar, scale: &Scale, bottom: i32) {
    let mut elapsed = 0.0;
    for (nth, length) in bar.lengths().into_iter().enumerate() {
        let left = scale.x(elapsed);
        elapsed += length;
        let right = scale.x(elapsed);
        let area = Rect(left, bottom - 18, right, bottom - 4);
        if right > left && bar.is_joined(nth) {
            draw_joined(scene, area);
        } else if right > left {
            scene.rect(area, colour(nth));
        }
        let label = time(length);
        if font::width(&label, SMALL) + 4 <= right - left {
            scene.text(((left + right) / 2, bottom - 22), &label, SMALL, SOFT, Anchor::Middle);
        }
    }
    let bound = if bar.phases.is_unfinished { "> " } else { "" };
    let stays_wrong = cells::stays_wrong(bar.row);
    let total =
        if stays_wrong { cells::NEVER.to_owned() } else { format!("{bound}{}", time(elapsed)) };
    let x = scale.x(elapsed) + 8;
    scene.bold((x, bottom - 7), &total, TEXT, INK, Anchor::Start);
    if stays_wrong {
        let x = x + font::width_in(font::Weight::Bold, &total, TEXT) + 6;
        scene.text((x, bottom - 7), "values stay wrong", SMALL, style::VIOLET, Anchor::Start);
    }
}

/// Fills an area with the colours of the last two phases.
fn draw_joined(scene: &mut Scene, area: Rect) {
    let Rect(left, top, right, bottom) = area;
    scene.rect(area, colour(PHASES.len() - 2));
    scene.rect(Rect(left, (top + bottom) / 2, right, bottom), colour(PHASES.len() - 1));
}

/// The colour of a phase, by its place in [`PHASES`]. Waiting is grey, and neighbours differ in
/// brightness too.
fn colour(phase: usize) -> Colour {
    match phase {
        0 => style::colour(6),
        1 => NORMAL,
        2 => style::colour(5),
        3 => style::colour(0),
        4 => style::colour(1),
        5 => style::colour(2),
        _ => style::VIOLET,
    }
}
