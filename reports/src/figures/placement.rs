//! Places labels beside the points of a plot. One that finds no free place is left out.

use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{MARKER, SMALL};

/// The cost of a place that could be taken for another point's, in covered pixels.
const MISLEADING: i64 = 1_000;
const LINE_HEIGHT: i32 = 14;
/// The distances from its point at which a label needs no line to it, and those at which it does.
const NEAR: [i32; 3] = [MARKER + 1, MARKER + 5, MARKER + 11];
const FAR: [i32; 6] = [20, 26, 34, 44, 58, 74];

pub(super) struct Label {
    pub at: (i32, i32),
    pub lines: Vec<String>,
    pub weight: Weight,
    pub colour: Colour,
}

pub(super) struct Obstacles {
    pub inside: Rect,
    /// The centres of the markers.
    pub points: Vec<(i32, i32)>,
    /// Markers, which no label covers.
    pub solid: Vec<Rect>,
    /// Curves and whiskers, which labels avoid if they can.
    pub lines: Vec<Rect>,
}

/// Draws each label next to its point.
pub(super) fn draw(scene: &mut Scene, labels: Vec<Label>, mut obstacles: Obstacles) {
    for label in labels {
        let misleads = |_, place: Rect| {
            let centre = ((place.0 + place.2) / 2, (place.1 + place.3) / 2);
            let mut others = obstacles.points.iter();
            others.any(|other| distance(*other, centre) < distance(label.at, centre))
        };
        if let Some((_, place)) = obstacles.place(&label, &NEAR, misleads) {
            obstacles.solid.push(place);
            label.draw(scene, place);
        }
    }
}

/// For crowded plots: a label that could be taken for that of another point stands further off, with
/// a line to its own.
pub(super) fn draw_with_leaders(scene: &mut Scene, labels: Vec<Label>, mut obstacles: Obstacles) {
    let (gaps, markers) = ([&NEAR[..2], &FAR].concat(), obstacles.solid.len());
    for label in labels {
        let (at, labelled) = (label.at, &obstacles.solid[markers..]);
        let misleads = |gap, place: Rect| {
            let mut others = obstacles.points.iter().filter(|other| distance(**other, at) > 2.0);
            if gap < FAR[0] {
                let away = |point| distance(point, nearest(place, point));
                return others.any(|other| away(*other) < away(at) + 5.0);
            }
            leader(at, place).iter().any(|dot| {
                labelled.iter().any(|text| nearest(*text, *dot) == *dot)
                    || others.clone().any(|other| distance(*other, *dot) < f64::from(MARKER))
            })
        };
        let Some((gap, place)) = obstacles.place(&label, &gaps, misleads) else { continue };
        obstacles.solid.push(place);
        label.draw(scene, place);
        if gap >= FAR[0] {
            let dots = leader(at, place);
            scene.line(&[dots[0], nearest(place, at)], label.colour, 1);
            obstacles.lines.extend(dots.iter().map(|(x, y)| Rect(x - 3, y - 3, x + 3, y + 3)));
        }
    }
}

fn distance(a: (i32, i32), b: (i32, i32)) -> f64 {
    f64::from((a.0 - b.0).pow(2) + (a.1 - b.1).pow(2)).sqrt()
}

/// The pixel of a rectangle that is nearest to a point.
fn nearest(rect: Rect, (x, y): (i32, i32)) -> (i32, i32) {
    (x.clamp(rect.0, rect.2), y.clamp(rect.1, rect.3))
}

/// Pixels on the way from the edge of a marker to a place; at least one.
fn leader((x, y): (i32, i32), place: Rect) -> Vec<(i32, i32)> {
    let end = nearest(place, (x, y));
    let length = (distance((x, y), end) as i32).max(MARKER);
    let along = |way: i32| (x + (end.0 - x) * way / length, y + (end.1 - y) * way / length);
    (MARKER..=length).step_by(3).map(along).collect()
}

impl Label {
    fn draw(&self, scene: &mut Scene, place: Rect) {
        for (nth, line) in (1..).zip(&self.lines) {
            let at = (place.0 + 2, place.1 + nth * LINE_HEIGHT - 3);
            match self.weight {
                Weight::Bold => scene.bold(at, line, SMALL, self.colour, Anchor::Start),
                Weight::Regular => scene.text(at, line, SMALL, self.colour, Anchor::Start),
            }
        }
    }
}

impl Obstacles {
    /// The place at one of these distances from a point that covers nothing solid, and the least of
    /// the lines; with its distance.
    fn place(
        &self,
        label: &Label,
        gaps: &[i32],
        misleads: impl Fn(i32, Rect) -> bool,
    ) -> Option<(i32, Rect)> {
        const SIDES: [(i32, i32); 8] =
            [(1, 0), (0, -1), (0, 1), (-1, 0), (1, -1), (-1, -1), (1, 1), (-1, 1)];
        let widths = label.lines.iter().map(|line| font::width_in(label.weight, line, SMALL));
        let (width, height) = (widths.max()? + 4, LINE_HEIGHT * label.lines.len() as i32);
        let mut places = Vec::new();
        for gap in gaps {
            for (dx, dy) in SIDES {
                let x = label.at.0 + dx * gap + (dx - 1) * width / 2;
                let y = label.at.1 + dy * gap + (dy - 1) * height / 2;
                let x = x.min(self.inside.2 - width - 2).max(self.inside.0 + 2);
                places.push((*gap, Rect(x, y, x + width, y + height)));
            }
        }
        places.retain(|(_, place)| {
            place.overlap(self.inside) == i64::from(width * height)
                && self.solid.iter().all(|other| other.overlap(*place) == 0)
        });
        places.into_iter().min_by_key(|(gap, place)| {
            let covered: i64 = self.lines.iter().map(|line| line.overlap(*place)).sum();
            covered + i64::from(*gap) * 6 + if misleads(*gap, *place) { MISLEADING } else { 0 }
        })
    }
}
