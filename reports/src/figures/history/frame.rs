//! What the figures of histories share: their width, heading and time scale.

use crate::axis::Axis;
use crate::font::{self, Weight};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{INK, SOFT};

pub(super) const WIDTH: i32 = 1216;
pub(super) const EDGE: i32 = 20;
/// The most lines of text under a title.
const LINES_MAX: usize = 3;

/// A scene with a title and a text under it, and the base line of the last line.
pub(super) fn headed(title: &str, text: &str) -> (Scene, i32) {
    let mut scene = Scene::new(WIDTH, 0, &format!("{title}. {text}"));
    let room = WIDTH - 2 * EDGE;
    scene.bold(
        (EDGE, 26),
        &font::shorten_in(Weight::Bold, title, 15, room),
        15,
        INK,
        Anchor::Start,
    );
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let is_last = lines.len() == LINES_MAX;
        match lines.last_mut() {
            Some(line) if is_last || font::width(&format!("{line} {word}"), 13) <= room => {
                *line += &format!(" {word}");
            }
            _ => lines.push(word.to_owned()),
        }
    }
    let mut y = 26;
    for line in lines {
        y += 19;
        scene.text((EDGE, y), &font::shorten(&line, 13, room), 13, SOFT, Anchor::Start);
    }
    (scene, y)
}

/// A linear scale from the time of a run to pixels. Its axis is in seconds.
pub(super) struct Clock {
    pub axis: Axis,
    pub left: i32,
    pub right: i32,
    end_ns: u64,
}

impl Clock {
    pub fn new(end_ns: u64, left: i32, right: i32) -> Clock {
        Clock { axis: Axis::over(0.0, end_ns as f64 / 1e9), left, right, end_ns }
    }

    /// The pixel of a time; times beyond the end are at the end.
    pub fn x(&self, ns: u64) -> i32 {
        self.axis.pixel(ns.min(self.end_ns) as f64 / 1e9, self.left, self.right)
    }

    /// The rectangle of a time range, at least two pixels wide.
    pub fn span(&self, from_ns: u64, until_ns: u64, top: i32, bottom: i32) -> Rect {
        let left = self.x(from_ns);
        Rect(left, top, self.x(until_ns).max(left + 2), bottom)
    }
}
