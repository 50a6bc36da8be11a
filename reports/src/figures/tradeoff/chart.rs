//! The plot of a trade-off figure: axes, frontiers, curves, whiskers and markers.

use super::labels;
use super::mark::Mark;
use super::names::Names;
use crate::axis::Axis;
use crate::figures::labels::{Pixel, Placer};
use crate::figures::panel::Panel;
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{self, EXTRA, INK, LOSS, MARKER, MISSING, RED, SMALL, SOFT, TEXT};
use aftermath_record::frontier::{Frontier, Point};
use aftermath_record::measure::{Certainty, Extent, is_benefit, title};
use aftermath_record::quantity::{Quantity, Unit};
use std::collections::BTreeMap;

/// The pixels at the end of the horizontal and of the vertical axis that stand for "never".
const NEVER: (i32, i32) = (156, 64);
/// An axis is logarithmic only if the largest value is this many times the median.
const OUTLIER: f64 = 10.0;
const BYTE_UNITS: [(f64, &str); 3] = [(1e9, ", GB"), (1e6, ", MB"), (1e3, ", kB")];

/// The colour and the line width of the nth frontier. Frontiers share points, so a later one is
/// narrower and leaves the earlier ones visible.
pub(super) fn band(nth: usize) -> (Colour, u32) {
    [(MISSING, 9), (EXTRA, 5), (LOSS, 3)][nth % 3]
}

/// One axis, in the unit that is shown.
struct Scale {
    /// From the quantity's unit to the one that is shown.
    factor: f64,
    title: String,
    has_never: bool,
}

impl Scale {
    fn of(quantity: Quantity, extents: &[Extent]) -> (Scale, Axis) {
        let finite = || extents.iter().filter(|extent| extent.certainty != Certainty::Never);
        let in_seconds = quantity.is_time() && finite().any(|extent| extent.worst >= 1e9);
        // Larger numbers of bytes would not fit beside the axis.
        let multiple = BYTE_UNITS.into_iter().find(|(bytes, _)| {
            quantity == Quantity::SavedBytes && finite().any(|extent| extent.worst >= *bytes)
        });
        let factor = match multiple {
            Some((bytes, _)) => 1.0 / bytes,
            None if in_seconds => 1e-9,
            None => quantity.unit().shown(1.0),
        };
        let ends = finite().flat_map(|extent| [extent.best * factor, extent.worst * factor]);
        let mut values: Vec<f64> = ends.collect();
        values.sort_by(f64::total_cmp);
        let positive = &values[values.partition_point(|value| *value <= 0.0)..];
        let axis = match positive.last() {
            Some(most) if *most <= OUTLIER * positive[positive.len() / 2] => {
                Axis::over(-0.07 * most, 1.1 * most)
            }
            _ => Axis::new(&values),
        };
        let unit = match quantity.unit() {
            _ if quantity == Quantity::BytesPerHopPpm => ", % of the data",
            Unit::Nanoseconds if in_seconds => ", s",
            Unit::Nanoseconds => ", ms",
            Unit::Millionths => ", %",
            Unit::Count | Unit::Thousandths => multiple.map_or("", |(_, name)| name),
        };
        let when = match quantity {
            Quantity::LagMean | Quantity::LagP99 | Quantity::LagMax => " without faults",
            Quantity::LatencyP50 | Quantity::LatencyP99 => " before the first fault",
            _ => "",
        };
        let title = format!("{}{when}{unit}{}", title(quantity), axis.remark());
        (Scale { factor, title, has_never: finite().count() < extents.len() }, axis)
    }
}

pub(super) struct Chart<'a> {
    /// The whole plot, including the margins for "never".
    pub area: Rect,
    panel: Panel,
    scales: [Scale; 2],
    points: &'a [Point<'a>],
    names: &'a Names,
}

impl<'a> Chart<'a> {
    pub fn new(area: Rect, axes: [Quantity; 2], points: &'a [Point<'a>], names: &'a Names) -> Self {
        let (xs, ys): (Vec<_>, Vec<_>) = points.iter().map(|point| (point.x, point.y)).unzip();
        let ((of_x, x), (of_y, y)) = (Scale::of(axes[0], &xs), Scale::of(axes[1], &ys));
        let margin = |scale: &Scale, pixels| if scale.has_never { pixels } else { 0 };
        let inner =
            Rect(area.0, area.1 + margin(&of_y, NEVER.1), area.2 - margin(&of_x, NEVER.0), area.3);
        Chart { area, panel: Panel { area: inner, x, y }, scales: [of_x, of_y], points, names }
    }

    /// The pixel of a point's worst run.
    pub fn at(&self, point: &Point<'_>) -> Pixel {
        self.pixel(point, point.x.worst, point.y.worst)
    }

    /// The pixel at which the worse end of the horizontal axis lies.
    pub fn worst_end(&self, quantity: Quantity) -> i32 {
        if is_benefit(quantity) { self.panel.area.0 } else { self.panel.area.2 }
    }

    fn pixel(&self, point: &Point<'_>, x: f64, y: f64) -> Pixel {
        let (x, y) = self.panel.at(x * self.scales[0].factor, y * self.scales[1].factor);
        let is_never = |extent: &Extent| extent.certainty == Certainty::Never;
        (
            if is_never(&point.x) { self.area.2 - NEVER.0 / 2 } else { x },
            if is_never(&point.y) { self.area.1 + NEVER.1 / 2 } else { y },
        )
    }

    pub fn draw(&self, scene: &mut Scene, frontiers: &[Frontier]) {
        self.frame(scene);
        let mut placer = Placer::new(self.area, SMALL);
        for (nth, frontier) in frontiers.iter().enumerate() {
            let (colour, width) = band(nth);
            for bar in self.staircase(frontier, width as i32 / 2) {
                scene.rect(bar, colour);
                placer.lines.push(bar);
            }
        }
        placer.lines.extend(self.curves(scene));
        for point in self.points {
            placer.lines.extend(self.whiskers(scene, point));
        }
        let mut order: Vec<&Point<'_>> = self.points.iter().collect();
        order.sort_by_key(|point| (!self.would_hide(point), std::cmp::Reverse(Mark::of(point))));
        let markers = order.into_iter().map(|point| {
            Mark::of(point).draw(scene, self.at(point), self.names.series_of(point.row))
        });
        placer.solid.extend(markers);
        let points: Vec<Pixel> = self.points.iter().map(|point| self.at(point)).collect();
        for (at, label) in labels::of(self.points, &points, frontiers, self.names) {
            placer.beside(scene, &label, at, &points);
        }
    }

    /// Whether a point loses data and overlaps one that the reader might pick.
    fn would_hide(&self, point: &Point<'_>) -> bool {
        let (x, y) = self.at(point);
        let better = self.points.iter().filter(|other| Mark::of(other) > Mark::Harm);
        let is_near = |at: Pixel| (at.0 - x).abs().max((at.1 - y).abs()) < 2 * MARKER;
        Mark::of(point) == Mark::Harm && better.map(|other| self.at(other)).any(is_near)
    }

    fn frame(&self, scene: &mut Scene) {
        let (Rect(left, top, right, bottom), inner) = (self.area, self.panel.area);
        self.panel.draw(scene, true);
        scene.outline(self.area, SOFT);
        if self.scales[0].has_never {
            scene.dashed((inner.2, top), (inner.2, bottom), 4, SOFT);
            scene.text((right - NEVER.0 / 2, bottom + 16), "never", SMALL, RED, Anchor::Middle);
        }
        if self.scales[1].has_never {
            scene.dashed((left, inner.1), (right, inner.1), 4, SOFT);
            scene.text((left - 6, top + NEVER.1 / 2 + 4), "never", SMALL, RED, Anchor::End);
        }
        scene.turned((24, (top + bottom) / 2), &self.scales[1].title, TEXT, INK);
        let below = ((left + right) / 2, bottom + 36);
        scene.text(below, &self.scales[0].title, TEXT, INK, Anchor::Middle);
    }

    /// The bars of a line along the best `y` that each `x` allows, `half` pixels to each side.
    fn staircase(&self, frontier: &Frontier, half: i32) -> Vec<Rect> {
        let mut corners: Vec<Pixel> = Vec::new();
        for point in frontier.points.iter().map(|at| &self.points[*at]) {
            let (x, y) = self.at(point);
            // The level of the previous point reaches to this one, instead of to the end.
            if let Some(end) = corners.last_mut() {
                end.0 = x;
            }
            corners.extend([(x, y), (self.worst_end(point.x.quantity), y)]);
        }
        let Rect(left, _, right, _) = self.panel.area;
        let bar = |pair: &[Pixel]| {
            let (a, b) = (pair[0], pair[1]);
            let (from, to) = (a.0.min(b.0) - half, a.0.max(b.0) + half);
            Rect(from.max(left + 1), a.1.min(b.1) - half, to.min(right - 1), a.1.max(b.1) + half)
        };
        corners.windows(2).map(bar).collect()
    }

    /// Connects the values of a matrix; returns small areas along the lines.
    fn curves(&self, scene: &mut Scene) -> Vec<Rect> {
        let mut curves: BTreeMap<_, Vec<Pixel>> = BTreeMap::new();
        for point in self.points {
            if let Some(key) = self.names.curve(point.row) {
                curves.entry(key).or_default().push(self.at(point));
            }
        }
        let mut covered = Vec::new();
        for ((series, _), pixels) in curves.iter().filter(|(_, pixels)| pixels.len() > 1) {
            scene.line(pixels, style::colour(*series), 2);
            for pair in pixels.windows(2) {
                let ((x, y), (dx, dy)) = (pair[0], (pair[1].0 - pair[0].0, pair[1].1 - pair[0].1));
                let steps = (dx.abs().max(dy.abs()) / 5).max(1);
                let along = (0..steps).map(|step| (x + dx * step / steps, y + dy * step / steps));
                covered.extend(along.map(|(x, y)| Rect(x - 3, y - 3, x + 3, y + 3)));
            }
        }
        covered
    }

    /// Draws a line from the worst run to the best, with a dot at the mean, and an arrow if the
    /// worst is a lower bound.
    fn whiskers(&self, scene: &mut Scene, point: &Point<'_>) -> Vec<Rect> {
        let (colour, at) = (style::colour(self.names.series_of(point.row)), self.at(point));
        let (x, y) = (point.x, point.y);
        let along_x = [x.best, x.mean].map(|value| self.pixel(point, value, y.worst));
        let along_y = [y.best, y.mean].map(|value| self.pixel(point, x.worst, value));
        let mut covered = Vec::new();
        for (extent, [best, mean], (dx, dy)) in [(x, along_x, (1, 0)), (y, along_y, (0, -1))] {
            if (best.0 - at.0).abs() + (best.1 - at.1).abs() > MARKER {
                scene.line(&[best, at], colour, 1);
                let cap = [-3, 3].map(|side| (best.0 + side * dy, best.1 + side * dx));
                scene.line(&cap, colour, 1);
                scene.circle(mean, 2, colour, true);
                let (left, top) = (best.0.min(at.0), best.1.min(at.1));
                covered.push(Rect(left - 3, top - 3, best.0.max(at.0) + 3, best.1.max(at.1) + 3));
            }
            if extent.certainty == Certainty::LowerBound {
                let tip = (at.0 + 22 * dx, at.1 + 22 * dy);
                let barb = |side: i32| (tip.0 - 6 * dx + side * dy, tip.1 - 6 * dy + side * dx);
                scene.line(&[at, tip], colour, 2);
                scene.line(&[barb(-5), tip, barb(5)], colour, 2);
                covered.push(Rect(at.0 - 5, tip.1 - 5, tip.0 + 5, at.1 + 5));
            }
        }
        covered
    }
}
