//! The operations that prove an anomaly, as bars in a lane for each client. The picture keeps the
//! order of all invocations and completions, but not their distances: a write of 2 ms and a read
//! 10 s later are both readable.

use super::frame::{EDGE, WIDTH, headed};
use crate::font::{self, Weight};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{IMPOSSIBLE, INK, LINE, POSSIBLE, RED, SMALL, SOFT, TEAL, TEXT};
use aftermath_record::history::Operation;
use aftermath_record::words::{self, distinct, plural};

const LEFT: i32 = 96;
const RIGHT: i32 = WIDTH - EDGE - 10;
/// The space between the ends of the lanes and the outermost times.
const MARGIN: i32 = 44;
const ROW: i32 = 32;
/// The most operations in a picture; the last ones are kept.
const OPERATIONS_MAX: usize = 24;

/// The instants at which an operation starts or ends, with their pixels.
struct Scale(Vec<(u64, i32)>);

impl Scale {
    /// Steps in which no operation is in flight are half as wide as the others.
    fn of(operations: &[Operation]) -> Scale {
        let ends = operations.iter().flat_map(|op| [Some(op.invoked_ns), op.completed_ns]);
        let mut times: Vec<u64> = ends.flatten().collect();
        times.sort_unstable();
        times.dedup();
        let mut places = vec![0];
        for time in &times[..times.len().saturating_sub(1)] {
            let step = if is_busy(operations, *time) { 2 } else { 1 };
            places.push(places[places.len() - 1] + step);
        }
        // An operation that never completes needs room after the last instant.
        let is_open = operations.iter().any(|op| op.completed_ns.is_none());
        let steps = (places[places.len() - 1] + i32::from(is_open)).max(1);
        let pixel = |place: i32| LEFT + MARGIN + place * (RIGHT - LEFT - 2 * MARGIN) / steps;
        Scale(times.into_iter().zip(places.into_iter().map(pixel)).collect())
    }

    fn x(&self, ns: u64) -> i32 {
        self.0[self.0.partition_point(|(time, _)| *time < ns)].1
    }
}

/// Whether an operation with a known end is in flight just after this time.
fn is_busy(operations: &[Operation], ns: u64) -> bool {
    operations.iter().any(|op| op.invoked_ns <= ns && op.completed_ns.is_some_and(|end| ns < end))
}

/// An operation with its place in a lane.
struct Bar {
    left: i32,
    right: i32,
    text: String,
    text_left: i32,
    text_right: i32,
    is_open: bool,
    is_impossible: bool,
}

impl Bar {
    /// The text is inside the bar if it fits, otherwise on the side with more room.
    fn new(operation: &Operation, scale: &Scale, is_impossible: bool) -> Bar {
        let left = scale.x(operation.invoked_ns);
        let right = operation.completed_ns.map_or(RIGHT, |ns| scale.x(ns)).max(left + 6);
        let (weight, mark) =
            if is_impossible { (Weight::Bold, "× ") } else { (Weight::Regular, "") };
        let room = (right - left).max(left - LEFT).max(RIGHT - right) - 16;
        let text = font::shorten_in(weight, &format!("{mark}{}", operation.text), TEXT, room);
        let width = font::width_in(weight, &text, TEXT);
        let text_left = if width + 16 <= right - left {
            left + 8
        } else if right + width + 16 <= RIGHT {
            right + 8
        } else {
            left - 8 - width
        };
        let text_right = text_left + width;
        let is_open = operation.completed_ns.is_none();
        Bar { left, right, text, text_left, text_right, is_open, is_impossible }
    }

    fn draw(&self, scene: &mut Scene, y: i32) {
        let (fill, edge) = if self.is_impossible { (IMPOSSIBLE, RED) } else { (POSSIBLE, TEAL) };
        let top = y - 11;
        let bottom = y + 11;
        let rect = Rect(self.left, top, self.right, bottom);
        scene.rect(rect, fill);
        if self.is_open {
            scene.line(&[(self.left, top), (self.left, bottom)], edge, 1);
            scene.dashed((self.left, top), (self.right, top), 4, edge);
            scene.dashed((self.left, bottom), (self.right, bottom), 4, edge);
        } else {
            scene.outline(rect, edge);
        }
        let at = (self.text_left, y + 4);
        if self.is_impossible {
            scene.bold(at, &self.text, TEXT, RED, Anchor::Start);
        } else {
            scene.text(at, &self.text, TEXT, INK, Anchor::Start);
        }
    }
}

/// The picture of a witness, whose last operation is the impossible one.
pub(super) fn witness(all: &[Operation], title: &str, text: &str) -> Scene {
    let (mut scene, y) = headed(title, text);
    let left_out = all.len().saturating_sub(OPERATIONS_MAX);
    let operations = &all[left_out..];
    let scale = Scale::of(operations);
    let mut clients = distinct(operations.iter().map(|op| op.client.clone()));
    clients.sort_by(|a, b| (a.len(), a).cmp(&(b.len(), b)));
    let lanes: Vec<_> = clients.iter().map(|client| rows(operations, client, &scale)).collect();
    let top = y + 16;
    let bottom = top + lanes.iter().map(|rows| rows.len() as i32 * ROW + 8).sum::<i32>();
    for (_, x) in &scale.0 {
        scene.line(&[(*x, top), (*x, bottom + 4)], LINE, 1);
    }
    let mut y = top;
    for (client, rows) in clients.iter().zip(lanes) {
        scene.line(&[(EDGE, y), (RIGHT, y)], LINE, 1);
        let name = font::shorten(client, TEXT, LEFT - EDGE);
        scene.text((EDGE, y + 24), &name, TEXT, INK, Anchor::Start);
        for row in rows {
            row.iter().for_each(|bar| bar.draw(&mut scene, y + 20));
            y += ROW;
        }
        y += 8;
    }
    time_axis(&mut scene, &scale, operations, bottom);
    let mut note = "A bar lasts from invocation to completion; × marks the impossible result. \
                    The order is exact, the distances are not to scale."
        .to_owned();
    if operations.iter().any(|op| op.completed_ns.is_none()) {
        note += " Dashed: outcome unknown.";
    }
    if left_out > 0 {
        note += &format!(" {} not shown.", plural(left_out as u64, "earlier operation"));
    }
    scene.text((EDGE, bottom + 42), &note, SMALL, SOFT, Anchor::Start);
    scene.height = bottom + 54;
    scene
}

/// The bars of a client, in as many rows as keep them and their texts apart.
fn rows(operations: &[Operation], client: &str, scale: &Scale) -> Vec<Vec<Bar>> {
    let own = operations.iter().enumerate().filter(|(_, op)| op.client == client);
    let mut bars: Vec<Bar> =
        own.map(|(nth, op)| Bar::new(op, scale, nth + 1 == operations.len())).collect();
    bars.sort_by_key(|bar| bar.left);
    let mut rows: Vec<Vec<Bar>> = Vec::new();
    for bar in bars {
        let start = bar.left.min(bar.text_left - 8);
        let is_before = |other: &Bar| other.right.max(other.text_right + 8) <= start;
        match rows.iter_mut().find(|row| row.iter().all(is_before)) {
            Some(row) => row.push(bar),
            None => rows.push(vec![bar]),
        }
    }
    rows
}

/// Labels the instants that have room, and dashes the steps in which nothing is in flight.
fn time_axis(scene: &mut Scene, scale: &Scale, operations: &[Operation], y: i32) {
    let is_fine = scale.0.windows(2).any(|pair| pair[0].0 / 1_000_000 == pair[1].0 / 1_000_000);
    // Cut off, not rounded, so that the times equal those in the text of the witness.
    let seconds = |ns: u64| {
        let whole = ns / 1_000_000_000;
        let micros = ns / 1_000 % 1_000_000;
        if is_fine {
            format!("{whole}.{micros:06}")
        } else {
            format!("{whole}.{:03}", micros / 1_000)
        }
    };
    scene.text((EDGE, y + 18), "time, s", SMALL, SOFT, Anchor::Start);
    let mut free = EDGE + font::width("time, s", SMALL) + 8;
    for (ns, x) in &scale.0 {
        let text = seconds(*ns);
        let half = font::width(&text, SMALL) / 2 + 1;
        if x - half >= free && x + half <= WIDTH {
            scene.text((*x, y + 18), &text, SMALL, SOFT, Anchor::Middle);
            free = x + half + 8;
        }
    }
    for pair in scale.0.windows(2) {
        let (from, left) = pair[0];
        let (until, right) = pair[1];
        if is_busy(operations, from) {
            scene.line(&[(left, y), (right, y)], SOFT, 1);
            continue;
        }
        scene.dashed((left, y), (right, y), 3, SOFT);
        let text = format!("{} later", words::time((until - from) as f64));
        let label = font::width(&seconds(until), SMALL);
        if font::width(&text, SMALL) + label + 20 <= right - left {
            scene.text(((left + right) / 2, y + 18), &text, SMALL, INK, Anchor::Middle);
        }
    }
}
