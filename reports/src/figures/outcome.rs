//! The overview of a scenario as one picture, for slides: the outcome of each strategy beside its
//! cost.

use super::curve::{self, Scale};
use crate::font::{self, Weight, width_in};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{INK, LINE, NORMAL, OCHRE, PAPER, RED, SMALL, SOFT, TEAL, VIOLET};
use aftermath_record::grid::wrap;
use aftermath_record::overview::{Line, Overview, headline};
use aftermath_record::quantity::Quantity;
use aftermath_record::row::Row;
use aftermath_record::summary::{LINES_MAX, Report};
use aftermath_record::systems::{has_model, scenario_title};
use aftermath_record::timeline::Timeline;
use aftermath_record::words::plural;
use aftermath_record::{cells, cost};

const WIDTH: i32 = 1216;
const NAME: i32 = 190;
const COST: i32 = 132;
const EDGE: i32 = 20;
/// Longer names are cut off.
const NAME_LINES: usize = 3;

pub(crate) fn outcome(report: &Report, rows: &[Row]) -> Scene {
    let scenario = scenario_title(rows);
    let overview = Overview::of(rows, LINES_MAX);
    let (said, worst) = headline(rows);
    let about = format!("{scenario}: {said}");
    let title = wrap(if has_model(rows) { &about } else { &said }, 96);
    let mut scene = Scene::new(WIDTH, 0, &about);
    let mut y = 34;
    for line in &title {
        scene.bold((EDGE, y), line, 19, INK, Anchor::Start);
        y += 26;
    }
    if let Some(worst) = worst {
        scene.text(
            (EDGE, y),
            &font::shorten(&worst, 14, WIDTH - 2 * EDGE),
            14,
            SOFT,
            Anchor::Start,
        );
        y += 24;
    }
    let columns = overview.columns.len() as i32;
    let cell = (WIDTH - 2 * EDGE - NAME - 2 * COST) / columns;
    y += 24;
    let left = |column: i32| EDGE + NAME + column * cell;
    for (column, case) in (0..).zip(&overview.columns) {
        let name = if case.is_empty() { "outcome" } else { case };
        let name = font::shorten_in(Weight::Bold, name, 13, cell - 20);
        scene.bold((left(column), y), &name, 13, INK, Anchor::Start);
    }
    let stopped = left(columns);
    let price = left(columns) + COST;
    let cost = cost::of(rows);
    scene.bold((stopped, y), "downtime", 13, INK, Anchor::Start);
    scene.bold((price, y), cost.title, 13, INK, Anchor::Start);
    scene.line(&[(EDGE, y + 9), (WIDTH - EDGE, y + 9)], INK, 1);
    y += 10;
    let timelines = |line: &Line| -> Vec<Option<&Timeline>> {
        line.rows.iter().map(|row| report.typical(row).map(|told| &told.timeline)).collect()
    };
    let all: Vec<&Timeline> = overview.lines.iter().flat_map(timelines).flatten().collect();
    let scale = Scale::of(&all);
    let most =
        |quantity| overview.lines.iter().filter_map(|line| line.mean(quantity)).fold(0.0, f64::max);
    let longest = most(Quantity::Stopped);
    let dearest = most(cost.quantity).max(cost.full);
    for line in &overview.lines {
        let lines = line.rows.iter().map(|row| 1 + row.harms().len()).max().unwrap_or(1) as i32;
        let named = name(&mut scene, (EDGE, y + 28), line);
        let height = (30 + 17 * lines).max(64).max(named - y);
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
        let numbers = [(stopped, Quantity::Stopped, longest), (price, cost.quantity, dearest)];
        for (x, quantity, most) in numbers {
            let row = line.row_with(quantity).unwrap_or(line.rows[0]);
            scene.bold((x, y + 28), &cells::cell(row, quantity), 13, INK, Anchor::Start);
            // An empty bar would read as zero.
            if row[quantity].n == 0 && row[quantity].is_incomplete() {
                continue;
            }
            let length = line.mean(quantity).unwrap_or(0.0) / most.max(1.0) * f64::from(COST - 24);
            scene.rect(Rect(x, y + 35, x + COST - 24, y + 42), LINE);
            if length > 0.0 {
                scene.rect(Rect(x, y + 35, x + (length.round() as i32).max(1), y + 42), INK);
            }
        }
        y += height;
        scene.line(&[(EDGE, y), (WIDTH - EDGE, y)], LINE, 1);
    }
    let mut note =
        "Curves: outputs received, compared with the reference run. Red line: the fault."
            .to_owned();
    if overview.left_out > 0 {
        let rows = plural(overview.left_out as u64, "row");
        note += &format!(
            " Not shown: {rows} with a better outcome, or the same and no slower recovery."
        );
    }
    scene.text((EDGE, y + 22), &note, SMALL, SOFT, Anchor::Start);
    scene.height = y + 36;
    scene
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
        let colour = colour(badge.class);
        scene.rect(Rect(x, bottom, x + 18, bottom + 18), colour);
        let sign = badge.sign.to_string();
        scene.bold((x + 9, bottom + 14), &sign, 14, PAPER, Anchor::Middle);
        scene.bold((x + 24, bottom + 14), badge.words, 13, colour, Anchor::Start);
        end = end.max(x + 24 + width_in(Weight::Bold, badge.words, 13) + 10);
        bottom += 20;
    }
    for harm in row.harms() {
        let text = format!("{} {}", harm.number, harm.words);
        scene.text((x, bottom + 13), &text, SMALL, SOFT, Anchor::Start);
        bottom += 15;
    }
    end
}

fn colour(class: &str) -> Colour {
    match class {
        "same" => TEAL,
        "more" => OCHRE,
        "fewer" => RED,
        "wrong" => VIOLET,
        _ => NORMAL,
    }
}
