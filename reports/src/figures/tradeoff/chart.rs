//! One panel of a trade-off figure: its caption, axes, curves and markers.

use super::dot::{Dot, HALO};
use super::labels::{self, Placed};
use super::remarks::{self, Remark};
use super::scale::{Scale, worst};
use super::text::{self, Line};
use crate::axis::plain;
use crate::figures::labels::{Pixel, Placer};
use crate::figures::panel::Panel;
use crate::font::{self, Weight};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{self, INK, MARKER, RED, SMALL, SOFT, TEXT};
use aftermath_record::measure::{Certainty, Extent};
use aftermath_record::words::{capital, plural};
use std::collections::BTreeMap;

/// The pixels at the end of the horizontal and of the vertical axis that stand for "never".
const NEVER: (i32, i32) = (52, 32);
/// The most points that are listed below a panel because their labels found no room.
const LISTED_MAX: usize = 8;

pub(super) struct Chart<'a> {
    scales: &'a [Scale; 2],
    title: &'a [String],
    /// Its guarantee, and the remarks that apply to all of its points.
    caption: Vec<Remark>,
    /// The points of each curve in the order of their values, with their own remarks.
    curves: Vec<Vec<(&'a Dot<'a>, Vec<Remark>)>>,
}

impl<'a> Chart<'a> {
    pub fn new(scales: &'a [Scale; 2], title: &'a [String], dots: &[&'a Dot<'a>]) -> Chart<'a> {
        let usual = remarks::usual(dots.iter().map(|dot| dot.point));
        let mut own: Vec<_> = dots.iter().map(|dot| remarks::of(dot.point, usual)).collect();
        let mut shared = own.first().filter(|_| dots.len() > 1).cloned().unwrap_or_default();
        shared.retain(|remark| own.iter().all(|remarks| remarks.contains(remark)));
        own.iter_mut().for_each(|remarks| remarks.retain(|remark| !shared.contains(remark)));
        let has_exception = dots.iter().any(|dot| dot.point.observed.as_ref().ok() != usual);
        let guarantee = usual.map(remarks::guarantee).map(|(words, colour)| {
            (words + if has_exception { ", unless noted" } else { "" }, colour)
        });
        let mut curves: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for (dot, remarks) in dots.iter().zip(own) {
            curves.entry(&dot.entry.curve).or_default().push((*dot, remarks));
        }
        let mut curves: Vec<_> = curves.into_values().collect();
        let size = |dot: &Dot<'_>| dot.entry.value.as_ref().map_or(0.0, |(_, size)| *size);
        for curve in &mut curves {
            curve.sort_by(|(a, _), (b, _)| size(a).total_cmp(&size(b)));
        }
        curves.sort_by_key(|curve| curve[0].0.row);
        Chart { scales, title, caption: guarantee.into_iter().chain(shared).collect(), curves }
    }

    /// The text above the plot.
    pub fn heading(&self, room: i32) -> Vec<Line> {
        let title = self.title.iter().map(|part| text::lines(part, 13, Weight::Bold, INK, room));
        let caption = self.caption.iter();
        let caption = caption.map(|(words, colour)| {
            text::lines(&capital(words), 13, Weight::Regular, *colour, room)
        });
        title.chain(caption).flatten().collect()
    }

    /// Draws the plot and its axes with the plot's top and bottom at those of `room`. Adds the pixel
    /// and the row of each point to `spots`, and returns the bottom of the text below the plot.
    pub fn draw(&self, scene: &mut Scene, room: Rect, spots: &mut Vec<(Pixel, usize)>) -> i32 {
        let [x, y] = self.scales;
        let ticks = y.axis.ticks.iter().map(|tick| plain(*tick));
        let ticks = ticks.chain(y.has_never.then(|| "never".to_owned()));
        let margin = ticks.map(|tick| font::width(&tick, SMALL)).max().unwrap_or(0) + 6;
        let area = Rect(room.0 + margin, room.1, room.2, room.3);
        let never = |scale: &Scale, pixels| if scale.has_never { pixels } else { 0 };
        let inner = Rect(area.0, area.1 + never(y, NEVER.1), area.2 - never(x, NEVER.0), area.3);
        let panel = Panel { area: inner, x: x.axis.clone(), y: y.axis.clone() };
        frame(scene, &panel, area);
        let place = |(dot, remarks): &(&'a Dot<'a>, Vec<Remark>)| {
            let of_x = dot.point.x;
            let of_y = dot.point.y;
            let at = panel.at(of_x.worst * x.factor, of_y.worst * y.factor);
            let at = (
                if is_never(of_x) { area.2 - NEVER.0 / 2 + 4 } else { at.0 },
                if is_never(of_y) { area.1 + NEVER.1 / 2 } else { at.1 },
            );
            Placed { dot, at, remarks: remarks.clone() }
        };
        let curves: Vec<Vec<Placed<'a>>> =
            self.curves.iter().map(|curve| curve.iter().map(place).collect()).collect();
        spots.extend(curves.iter().flatten().map(|placed| (placed.at, placed.dot.row)));
        let mut placer = Placer::new(Rect(area.0, area.1, area.2 + 6, area.3), TEXT);
        marks(scene, &mut placer, &curves);
        let unlabelled = labels::draw(scene, &mut placer, &curves, area.2 - area.0);
        let title =
            text::lines(&format!("{} →", x.title), TEXT, Weight::Regular, INK, room.2 - room.0);
        let bottom = text::write(scene, (area.2, area.3 + 22), Anchor::End, &title);
        list(scene, Rect(room.0, bottom, room.2, bottom), &unlabelled)
    }
}

fn is_never(extent: Extent) -> bool {
    extent.certainty == Certainty::Never
}

/// The grid and the axes. `area` includes the margins for "never".
fn frame(scene: &mut Scene, panel: &Panel, area: Rect) {
    let Rect(left, top, right, bottom) = area;
    let inner = panel.area;
    panel.draw(scene, true);
    scene.line(&[(left, top), (left, bottom), (right, bottom)], SOFT, 1);
    if inner.2 < right {
        scene.dashed((inner.2, top), (inner.2, bottom), 4, SOFT);
        scene.text((right, bottom + 16), "never", SMALL, RED, Anchor::End);
    }
    if inner.1 > top {
        scene.dashed((left, inner.1), (right, inner.1), 4, SOFT);
        scene.text((left - 6, top + NEVER.1 / 2 + 4), "never", SMALL, RED, Anchor::End);
    }
}

/// Draws the curves and the markers, and tells the placer of them.
fn marks(scene: &mut Scene, placer: &mut Placer, curves: &[Vec<Placed<'_>>]) {
    let mut all: Vec<&Placed<'_>> = curves.iter().flatten().collect();
    // A point that the reader might pick is never hidden by one that is no choice, or loses data.
    all.sort_by_key(|placed| {
        let point = placed.dot.point;
        (point.is_eligible(), placed.dot.is_pick, !point.row.shown.gap)
    });
    all.iter().for_each(|placed| placed.dot.draw_halo(scene, placed.at));
    let is_finite = |end: &Placed<'_>| !is_never(end.dot.point.x) && !is_never(end.dot.point.y);
    for pair in curves.iter().flat_map(|curve| curve.windows(2)) {
        if pair[0].at != pair[1].at && pair.iter().all(is_finite) {
            scene.line(&[pair[0].at, pair[1].at], style::colour(pair[0].dot.entry.series), 2);
            placer.avoid_line(pair[0].at, pair[1].at);
        }
    }
    for Placed { dot, at, .. } in all {
        for (extent, direction) in [(dot.point.x, (1, 0)), (dot.point.y, (0, -1))] {
            if extent.certainty == Certainty::LowerBound {
                placer.solid.push(arrow(scene, *at, direction, dot.entry.series));
            }
        }
        dot.draw_marker(scene, *at);
        let reach = if dot.is_pick { HALO - 2 } else { MARKER };
        placer.solid.push(Rect(at.0 - reach, at.1 - reach, at.0 + reach, at.1 + reach));
    }
}

/// An arrow for a value that is a lower bound; returns the area that it covers.
fn arrow(scene: &mut Scene, at: Pixel, (dx, dy): Pixel, series: usize) -> Rect {
    let tip = (at.0 + 18 * dx, at.1 + 18 * dy);
    let barb = |side: i32| (tip.0 - 5 * dx + side * dy, tip.1 - 5 * dy + side * dx);
    scene.line(&[at, tip], style::colour(series), 2);
    scene.line(&[barb(-4), tip, barb(4)], style::colour(series), 2);
    Rect(at.0 - 4, tip.1 - 4, tip.0 + 4, at.1 + 4)
}

/// Names the points whose labels found no room, with their coordinates; returns the bottom.
fn list(scene: &mut Scene, room: Rect, unlabelled: &[&Placed<'_>]) -> i32 {
    let left = room.0 + 22;
    let mut y = room.1;
    let lines = |words: &str| text::lines(words, SMALL, Weight::Regular, SOFT, room.2 - left);
    for Placed { dot, remarks, .. } in unlabelled.iter().take(LISTED_MAX) {
        let value = dot.entry.value.as_ref().map_or(String::new(), |(text, _)| format!(", {text}"));
        let name = &dot.entry.curve;
        let x = worst(dot.point.x);
        let cost = worst(dot.point.y);
        let mut words = format!("{name}{value}, at {x} and {cost}");
        words.extend(remarks.iter().map(|(remark, _)| format!("; {remark}")));
        dot.draw_marker(scene, (room.0 + MARKER + 1, y + 11));
        y = text::write(scene, (left, y + 4), Anchor::Start, &lines(&words));
    }
    if unlabelled.len() > LISTED_MAX {
        let rest = plural((unlabelled.len() - LISTED_MAX) as u64, "more point");
        y = text::write(scene, (left, y + 4), Anchor::Start, &lines(&format!("… and {rest}")));
    }
    y
}
