//! Text that is wrapped to the room that it has.

use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Scene};
use aftermath_record::words::clean;

/// A longer text loses its middle.
const LINES_MAX: i32 = 4;

/// One line of text.
#[derive(Clone)]
pub(super) struct Line {
    text: String,
    size: u32,
    weight: Weight,
    colour: Colour,
}

/// The lines of a text that is at most `room` pixels wide.
pub(super) fn lines(text: &str, size: u32, weight: Weight, colour: Colour, room: i32) -> Vec<Line> {
    let text = font::shorten_in(weight, &clean(text), size, LINES_MAX * room);
    let lines = font::wrap(weight, &text, size, room).into_iter();
    lines.map(|text| Line { text, size, weight, colour }).collect()
}

pub(super) fn width(lines: &[Line]) -> i32 {
    lines.iter().map(|line| font::width_in(line.weight, &line.text, line.size)).max().unwrap_or(0)
}

pub(super) fn height(lines: &[Line]) -> i32 {
    lines.iter().map(|line| line.size as i32 + 4).sum()
}

/// Writes lines below `top`; returns their bottom.
pub(super) fn write(
    scene: &mut Scene,
    (x, top): (i32, i32),
    anchor: Anchor,
    lines: &[Line],
) -> i32 {
    let mut y = top;
    for line in lines {
        let write = if line.weight == Weight::Bold { Scene::bold } else { Scene::text };
        write(scene, (x, y + line.size as i32), &line.text, line.size, line.colour, anchor);
        y += line.size as i32 + 4;
    }
    y
}
