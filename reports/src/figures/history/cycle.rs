//! A cycle of transactions: one below the other, with the reason beside each arrow, and an arrow
//! from the last back to the first.

use super::frame::{EDGE, WIDTH, headed};
use crate::figures::text::lines;
use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{INK, POSSIBLE, RED, SMALL, SOFT, TEAL, TEXT};
use aftermath_record::history::{Anomaly, Dependency, Operation};
use aftermath_record::words::{plural, seconds};

/// The arrow back to the first transaction runs here, left of the boxes.
const RETURN: i32 = EDGE + 8;
const LEFT: i32 = RETURN + 36;
const RIGHT: i32 = WIDTH - EDGE;
/// The arrows between boxes, and the start of the texts beside them.
const ARROW: i32 = LEFT + 24;
const REASON: i32 = ARROW + 92;
const LINE: i32 = 18;
const GAP: i32 = 44;
const TRANSACTIONS_MAX: usize = 10;

pub(super) fn cycle(anomaly: &Anomaly, title: &str, text: &str) -> Scene {
    let (mut scene, y) = headed(title, text);
    let top = y + 18;
    let count = anomaly.witness.len().min(anomaly.cycle.len());
    let steps = (1..).zip(anomaly.witness.iter().zip(&anomaly.cycle)).take(TRANSACTIONS_MAX);
    let mut y = top;
    for (nth, (operation, dependency)) in steps {
        let bottom = transaction(&mut scene, nth, operation, y);
        y = bottom + GAP;
        let colour = reason(&mut scene, dependency, bottom + GAP / 2 + 4);
        if nth < count {
            scene.line(&[(ARROW, bottom), (ARROW, y - 6)], colour, 2);
            scene.area(&[(ARROW - 5, y - 9), (ARROW + 5, y - 9), (ARROW, y)], colour);
        } else {
            let turn = y - 6;
            let first = top + LINE;
            let way = [
                (ARROW, bottom),
                (ARROW, turn),
                (RETURN, turn),
                (RETURN, first),
                (LEFT - 6, first),
            ];
            scene.line(&way, colour, 2);
            scene.area(&[(LEFT - 9, first - 5), (LEFT - 9, first + 5), (LEFT, first)], colour);
        }
    }
    if let more @ 1.. = count.saturating_sub(TRANSACTIONS_MAX) {
        let text = format!("{} lead back to T1.", plural(more as u64, "further transaction"));
        scene.text((LEFT, y + LINE), &text, TEXT, INK, Anchor::Start);
        y += 2 * LINE;
    }
    let key = "ww: the next overwrote its write. wr: the next read its write. rw, an anti-dependency: \
               the next overwrote what it read.";
    scene.text((EDGE, y + LINE), key, SMALL, SOFT, Anchor::Start);
    scene.height = y + LINE + 12;
    scene
}

/// Draws the box of a transaction from `top` down, and returns its bottom.
fn transaction(scene: &mut Scene, nth: usize, operation: &Operation, top: i32) -> i32 {
    let body = lines(Weight::Regular, &operation.text, TEXT, RIGHT - REASON - 12, 3);
    let bottom = top + (body.len() as i32 + 1) * LINE + 12;
    scene.rect(Rect(LEFT, top, RIGHT, bottom), POSSIBLE);
    scene.outline(Rect(LEFT, top, RIGHT, bottom), TEAL);
    scene.bold((LEFT + 12, top + LINE + 4), &format!("T{nth}"), 15, INK, Anchor::Start);
    let end = operation.completed_ns.map_or("an unknown time".to_owned(), seconds);
    let about = format!("{}, {} to {end}", operation.client, seconds(operation.invoked_ns));
    let about = font::shorten(&about, SMALL, RIGHT - REASON - 12);
    scene.text((REASON, bottom - 9), &about, SMALL, SOFT, Anchor::Start);
    for (row, line) in (1..).zip(&body) {
        scene.text((REASON, top + row * LINE + 2), line, TEXT, INK, Anchor::Start);
    }
    bottom
}

/// Writes the kind and the sentence of a dependency, and returns the colour of its arrow.
fn reason(scene: &mut Scene, dependency: &Dependency, y: i32) -> Colour {
    let colour = if dependency.kind == "rw" { RED } else { INK };
    let kind = font::shorten_in(Weight::Bold, &dependency.kind, TEXT, REASON - ARROW - 16);
    scene.bold((ARROW + 12, y), &kind, TEXT, colour, Anchor::Start);
    let text = font::shorten(&format!("{}.", dependency.text), TEXT, RIGHT - REASON);
    scene.text((REASON, y), &text, TEXT, INK, Anchor::Start);
    colour
}
