//! The overview of a scenario as one picture, for slides: the outcome of each strategy beside its
//! cost.

use super::curve::{self, Scale};
use super::text::lines;
use crate::font::{self, Weight, width_in};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{INK, LINE, NORMAL, OCHRE, PAPER, RED, SMALL, SOFT, TEAL, VIOLET};
use aftermath_record::outcome::Badge;
use aftermath_record::overview::{Line, Overview, SHOWN_MAX};
use aftermath_record::row::Row;
use aftermath_record::summary::Report;
use aftermath_record::timeline::Timeline;
use aftermath_record::words::plural;
use aftermath_terminal::gauges::{self, Gauge};
use aftermath_terminal::grid::wrap;
use aftermath_terminal::headline::headline;
use aftermath_terminal::systems::{has_model, scenario_title};
use aftermath_terminal::worst;

const WIDTH: i32 = 1216;
const NAME: i32 = 190;
/// The width of each of the three gauges.
const GAUGE: i32 = 136;
const EDGE: i32 = 20;
/// Longer names are cut off.
const NAME_LINES: usize = 3;

pub(crate) fn outcome(report: &Report, rows: &[Row]) -> Scene {
    let scenario = scenario_title(rows);
    let overview = Overview::of(rows, SHOWN_MAX);
    let (said, further) = headline(rows);
    let about = format!("{scenario}: {said}");
    let title = wrap(if has_model(rows) { &about } else { &said }, 96);
    let mut scene = Scene::new(WIDTH, 0, &about);
    let mut y = 34;
    for line in &title {
        scene.bold((EDGE, y), line, 19, INK, Anchor::Start);
        y += 26;
    }
    for line in lines(Weight::Regular, &further.unwrap_or_default(), 14, WIDTH - 2 * EDGE, 3) {
        scene.text((EDGE, y), &line, 14, SOFT, Anchor::Start);
        y += 20;
    }
    let columns = overview.columns.len() as i32;
    let cell = (WIDTH - 2 * EDGE - NAME - 3 * GAUGE) / columns;
    y += 24;
    let left = |column: i32| EDGE + NAME + column * cell;
    for (column, case) in (0..).zip(&overview.columns) {
        let name = if case.is_empty() { "outcome" } else { case };
        let name = font::shorten_in(Weight::Bold, name, 13, cell - 20);
        scene.bold((left(column), y), &name, 13, INK, Anchor::Start);
    }
    let gauges: Vec<[Gauge; 3]> =
        overview.lines.iter().map(|line| gauges::of(line, &overview, rows)).collect();
    for (nth, gauge) in (0..).zip(&gauges[0]) {
        scene.bold((left(columns) + nth * GAUGE, y), gauge.title, 13, INK, Anchor::Start);
    }
    scene.line(&[(EDGE, y + 9), (WIDTH - EDGE, y + 9)], INK, 1);
    y += 10;
    let timelines = |line: &Line| -> Vec<Option<&Timeline>> {
        line.rows.iter().map(|row| report.typical(row).map(|told| &told.timeline)).collect()
    };
    let all: Vec<&Timeline> = overview.lines.iter().flat_map(timelines).flatten().collect();
    let scale = Scale::of(&all);
    for (line, gauges) in overview.lines.iter().zip(&gauges) {
        let lines = line.rows.iter().map(|row| 1 + row.harms().len()).max().unwrap_or(1) as i32;
        let mut bottom = name(&mut scene, (EDGE, y + 28), line);
        for (nth, gauge) in (0..).zip(gauges) {
            bottom = bottom.max(draw_gauge(&mut scene, (left(columns) + nth * GAUGE, y), gauge));
        }
        let height = (30 + 17 * lines).max(64).max(bottom - y);
        for ((column, row), timeline) in (0..).zip(&line.rows).zip(timelines(line)) {
            let end = badges(&mut scene, (left(column), y + 8), row);
            let area = Rect(
                (left(column) + 176).max(end),
                y + 8,
                left(column) + cell - 18,
                y + height - 8,
            );
            if let Some(timeline) = timeline.filter(|_| area.2 - area.0 > 40) {
                curve::draw(&mut scene, area, timeline, &scale);
            }
        }
        y += height;
        scene.line(&[(EDGE, y), (WIDTH - EDGE, y)], LINE, 1);
    }
    let mut note =
        "Curves: outputs received, compared with the reference run. Red line: the fault."
            .to_owned();
    if let Some(legend) = worst::legend(rows) {
        note += &format!(" {legend}");
    }
    if overview.left_out > 0 {
        let rows = plural(overview.left_out as u64, "row");
        note += &format!(" Not shown: {rows}, none with a worse outcome.");
    }
    y += 7;
    for line in lines(Weight::Regular, &note, SMALL, WIDTH - 2 * EDGE, 3) {
        y += 15;
        scene.text((EDGE, y), &line, SMALL, SOFT, Anchor::Start);
    }
    scene.height = y + 14;
    scene
}

/// A mean with its bar and details, in a row that starts at `top`; returns where they end.
fn draw_gauge(scene: &mut Scene, (x, top): (i32, i32), gauge: &Gauge) -> i32 {
    scene.bold((x, top + 24), &gauge.value, 13, INK, Anchor::Start);
    if let Some(share) = gauge.bar {
        let full = GAUGE - 24;
        scene.rect(Rect(x, top + 31, x + full, top + 38), LINE);
        if share > 0.0 {
            let length = ((share * f64::from(full)).round() as i32).max(1);
            scene.rect(Rect(x, top + 31, x + length, top + 38), INK);
        }
    }
    let mut y = top + 39;
    for detail in &gauge.details {
        for line in lines(Weight::Regular, detail, SMALL, GAUGE - 16, 3) {
            y += 15;
            scene.text((x, y), &line, SMALL, SOFT, Anchor::Start);
        }
    }
    y + 9
}

/// The name of a line, and its case below it; returns where they end.
fn name(scene: &mut Scene, (x, mut y): (i32, i32), line: &Line) -> i32 {
    let room = NAME - 16;
    for part in wrap(&line.name, 22).iter().take(NAME_LINES) {
        let part = font::shorten_in(Weight::Bold, part, 14, room);
        scene.bold((x, y), &part, 14, INK, Anchor::Start);
        y += 17;
    }
    for part in wrap(line.case.unwrap_or_default(), 28).iter().take(NAME_LINES) {
        scene.text((x, y), &font::shorten(part, SMALL, room), SMALL, SOFT, Anchor::Start);
        y += 15;
    }
    y
}

/// The badges of a row and the numbers behind them; returns where the widest ends.
fn badges(scene: &mut Scene, (x, y): (i32, i32), row: &Row) -> i32 {
    let mut bottom = y;
    let mut end = x;
    for badge in row.outcome().badges() {
        end = end.max(draw_badge(scene, (x, bottom), badge) + 10);
        bottom += 20;
    }
    for harm in row.harms() {
        let text = format!("{} {}", harm.number, harm.words);
        scene.text((x, bottom + 13), &text, SMALL, SOFT, Anchor::Start);
        end = end.max(x + font::width(&text, SMALL) + 10);
        bottom += 15;
    }
    end
}

/// Draws a badge from its upper left corner, and returns where its words end.
pub(super) fn draw_badge(scene: &mut Scene, (x, y): (i32, i32), badge: Badge) -> i32 {
    let colour = colour(badge.class);
    scene.rect(Rect(x, y, x + 18, y + 18), colour);
    scene.bold((x + 9, y + 14), &badge.sign.to_string(), 14, PAPER, Anchor::Middle);
    scene.bold((x + 24, y + 14), badge.words, 13, colour, Anchor::Start);
    x + 24 + width_in(Weight::Bold, badge.words, 13)
}

pub(super) fn colour(class: &str) -> Colour {
    match class {
        "same" => TEAL,
        "more" => OCHRE,
        "fewer" => RED,
        "wrong" => VIOLET,
        _ => NORMAL,
    }
}
