//! At most once, at least once and exactly once for the same job: what each lost or repeated, beside
//! bars for its recovery time, its overhead and its latency.

use super::outcome::{colour, draw_badge};
use super::text::{EDGE, headed, lines};
use crate::font::Weight;
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{INK, LINE, SMALL, SOFT, TEXT};
use aftermath_record::row::Row;
use aftermath_terminal::guarantees::{GuaranteeCosts, GuaranteeLine, TITLE};
use aftermath_terminal::headline::faults;
use aftermath_terminal::systems::scenario_title;

/// The width of the column of names, of that of harms, and of each column of bars, pixels.
const NAME: i32 = 250;
const HARM: i32 = 175;
const BAR: i32 = 145;
/// The space at the right of each column.
const GAP: i32 = 16;
const WIDTH: i32 = 2 * EDGE + NAME + HARM + 3 * BAR;
/// Longer texts are cut off.
const LINES_MAX: usize = 3;

/// The left edge of each column after the names, its title, and when it is measured.
const COLUMNS: [(i32, &str, &str); 4] = [
    (EDGE + NAME, "lost or repeated", "after the fault"),
    (EDGE + NAME + HARM, "recovery time", "until caught up"),
    (EDGE + NAME + HARM + BAR, "network overhead", "without faults"),
    (EDGE + NAME + HARM + 2 * BAR, "mean latency", "without faults"),
];

/// `None` unless the rows of the scenario have all three guarantees.
pub(super) fn guarantees(rows: &[Row]) -> Option<Scene> {
    let costs = GuaranteeCosts::of(rows)?;
    let title = costs.price.as_deref().map_or(TITLE, |price| price.trim_end_matches('.'));
    let about = format!(
        "{}: the same job under each guarantee, {}. {}",
        scenario_title(rows),
        faults(rows)?,
        costs.numbers
    );
    let (mut scene, mut y) = headed(WIDTH, title, &about);
    y += 32;
    for (x, title, when) in COLUMNS {
        scene.bold((x, y), title, TEXT, INK, Anchor::Start);
        scene.text((x, y + 15), when, SMALL, SOFT, Anchor::Start);
    }
    y += 24;
    scene.line(&[(EDGE, y), (WIDTH - EDGE, y)], INK, 1);
    for line in &costs.lines {
        y = draw_line(&mut scene, y, line);
        scene.line(&[(EDGE, y), (WIDTH - EDGE, y)], LINE, 1);
    }
    for note in &costs.notes {
        y = small_print(&mut scene, (EDGE, y + 6), note, WIDTH - 2 * EDGE);
    }
    scene.height = y + 16;
    Some(scene)
}

/// Draws one guarantee below `top`, and returns where it ends.
fn draw_line(scene: &mut Scene, top: i32, line: &GuaranteeLine) -> i32 {
    let colour = colour(line.guarantee.class);
    draw_badge(scene, (EDGE, top + 10), line.guarantee);
    let name = format!("{}, {}", line.strategy, line.case);
    let mut bottom = small_print(scene, (EDGE, top + 29), &name, NAME - GAP);

    let mut y = top + 7;
    for text in lines(Weight::Regular, &line.harm_text(), 13, HARM - GAP, LINES_MAX) {
        y += 17;
        scene.text((EDGE + NAME, y), &text, 13, INK, Anchor::Start);
    }
    bottom = bottom.max(y);

    for (&(x, ..), gauge) in COLUMNS[1..].iter().zip(&line.gauges) {
        scene.bold((x, top + 24), &gauge.value, 13, INK, Anchor::Start);
        if let Some(share) = gauge.bar.filter(|share| *share > 0.0) {
            let length = ((share * f64::from(BAR - GAP)).round() as i32).max(1);
            scene.rect(Rect(x, top + 32, x + length, top + 44), colour);
        }
        let details = gauge.details.join(", ");
        bottom = bottom.max(small_print(scene, (x, top + 44), &details, BAR - GAP));
    }
    bottom + 12
}

/// Writes a text below `y`, and returns the base line of its last line.
fn small_print(scene: &mut Scene, (x, mut y): (i32, i32), text: &str, room: i32) -> i32 {
    for line in lines(Weight::Regular, text, SMALL, room, LINES_MAX) {
        y += 15;
        scene.text((x, y), &line, SMALL, SOFT, Anchor::Start);
    }
    y
}
