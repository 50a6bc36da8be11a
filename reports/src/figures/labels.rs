//! Places labels in a crowded picture, in the order of their importance. One that finds no free
//! place is left out.

use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{MARKER, PAPER};

/// The cost of a place that could be taken for another point's, in covered pixels.
const MISLEADING: i64 = 1_000;
/// The distance from the top of a label to its first base line.
const ASCENT: i32 = 11;
/// The distances from its point at which a label needs no line to it, and those at which it does.
const NEAR: [i32; 3] = [MARKER + 1, MARKER + 5, MARKER + 11];
const FAR: [i32; 6] = [20, 26, 34, 44, 58, 74];

pub(super) type Pixel = (i32, i32);

pub(super) struct Label {
    pub lines: Vec<String>,
    pub weight: Weight,
    pub colour: Colour,
}

pub(super) struct Placer {
    inside: Rect,
    font_size: u32,
    /// Markers and earlier labels, which no label covers.
    pub solid: Vec<Rect>,
    /// Curves and whiskers, which the label of a point avoids if it can.
    pub lines: Vec<Rect>,
}

impl Placer {
    pub fn new(inside: Rect, font_size: u32) -> Placer {
        Placer { inside, font_size, solid: Vec::new(), lines: Vec::new() }
    }

    /// Draws a label on blank paper, at the first free place. Places are on its base line.
    pub fn at_first(&mut self, scene: &mut Scene, label: &Label, places: &[(Pixel, Anchor)]) {
        let (width, height) = self.size(label);
        let mut places = places.iter().map(|&((x, y), anchor)| {
            let left = match anchor {
                Anchor::Start => x - self.margin(),
                Anchor::Middle => x - width / 2,
                Anchor::End => x + self.margin() - width,
            };
            Rect(left, y - ASCENT, left + width, y - ASCENT + height)
        });
        if let Some(place) = places.find(|place| self.is_free(*place)) {
            scene.rect(place, PAPER);
            self.draw(scene, label, place);
        }
    }

    /// Draws a label next to its point, which is one of `points`.
    pub fn beside(&mut self, scene: &mut Scene, label: &Label, at: Pixel, points: &[Pixel]) {
        let misleads = |_, place: Rect| {
            let centre = ((place.0 + place.2) / 2, (place.1 + place.3) / 2);
            points.iter().any(|other| distance(*other, centre) < distance(at, centre))
        };
        if let Some((_, place)) = self.best_around(label, at, &NEAR, misleads) {
            self.draw(scene, label, place);
        }
    }

    /// For crowded plots: a label that could be taken for that of another point stands further off,
    /// with a line to its own.
    pub fn with_leaders(&mut self, scene: &mut Scene, labels: &[(Pixel, Label)], points: &[Pixel]) {
        let (gaps, markers) = ([&NEAR[..2], &FAR].concat(), self.solid.len());
        for &(at, ref label) in labels {
            let misleads = |gap, place: Rect| {
                let mut others = points.iter().filter(|other| distance(**other, at) > 2.0);
                if gap < FAR[0] {
                    let away = |point| distance(point, nearest(place, point));
                    return others.any(|other| away(*other) < away(at) + 5.0);
                }
                leader(at, place).iter().any(|dot| {
                    self.solid[markers..].iter().any(|text| nearest(*text, *dot) == *dot)
                        || others.clone().any(|other| distance(*other, *dot) < f64::from(MARKER))
                })
            };
            let Some((gap, place)) = self.best_around(label, at, &gaps, misleads) else { continue };
            self.draw(scene, label, place);
            if gap >= FAR[0] {
                let dots = leader(at, place);
                scene.line(&[dots[0], nearest(place, at)], label.colour, 1);
                self.lines.extend(dots.iter().map(|(x, y)| Rect(x - 3, y - 3, x + 3, y + 3)));
            }
        }
    }

    /// The free place at one of these distances from a point that covers the least of the lines;
    /// with its distance.
    fn best_around(
        &self,
        label: &Label,
        at: Pixel,
        gaps: &[i32],
        misleads: impl Fn(i32, Rect) -> bool,
    ) -> Option<(i32, Rect)> {
        const SIDES: [(i32, i32); 8] =
            [(1, 0), (0, -1), (0, 1), (-1, 0), (1, -1), (-1, -1), (1, 1), (-1, 1)];
        let (width, height) = self.size(label);
        let mut places = Vec::new();
        for gap in gaps {
            for (dx, dy) in SIDES {
                let x = at.0 + dx * gap + (dx - 1) * width / 2;
                let y = at.1 + dy * gap + (dy - 1) * height / 2;
                let x = x.min(self.inside.2 - width - 2).max(self.inside.0 + 2);
                places.push((*gap, Rect(x, y, x + width, y + height)));
            }
        }
        places.into_iter().filter(|(_, place)| self.is_free(*place)).min_by_key(|(gap, place)| {
            let covered: i64 = self.lines.iter().map(|line| line.overlap(*place)).sum();
            covered + i64::from(*gap) * 6 + if misleads(*gap, *place) { MISLEADING } else { 0 }
        })
    }

    fn is_free(&self, place: Rect) -> bool {
        place.overlap(self.inside) == place.overlap(place)
            && self.solid.iter().all(|other| other.overlap(place) == 0)
    }

    /// The space to the left and to the right of a text.
    fn margin(&self) -> i32 {
        self.font_size as i32 / 4
    }

    fn line_height(&self) -> i32 {
        self.font_size as i32 + 3
    }

    /// The width and the height of a label.
    fn size(&self, label: &Label) -> (i32, i32) {
        let width = |line: &String| font::width_in(label.weight, line, self.font_size);
        let widest = label.lines.iter().map(width).max().unwrap_or(0);
        (widest + 2 * self.margin(), self.line_height() * label.lines.len() as i32)
    }

    fn draw(&mut self, scene: &mut Scene, label: &Label, place: Rect) {
        let write = if label.weight == Weight::Bold { Scene::bold } else { Scene::text };
        for (nth, line) in (0..).zip(&label.lines) {
            let y = place.1 + ASCENT + nth * self.line_height();
            let at = (place.0 + self.margin(), y);
            write(scene, at, line, self.font_size, label.colour, Anchor::Start);
        }
        self.solid.push(place);
    }
}

fn distance(a: Pixel, b: Pixel) -> f64 {
    f64::from((a.0 - b.0).pow(2) + (a.1 - b.1).pow(2)).sqrt()
}

/// The pixel of a rectangle that is nearest to a point.
fn nearest(rect: Rect, (x, y): Pixel) -> Pixel {
    (x.clamp(rect.0, rect.2), y.clamp(rect.1, rect.3))
}

/// Pixels on the way from the edge of a marker to a place; at least one.
fn leader((x, y): Pixel, place: Rect) -> Vec<Pixel> {
    let end = nearest(place, (x, y));
    let length = (distance((x, y), end) as i32).max(MARKER);
    let along = |way: i32| (x + (end.0 - x) * way / length, y + (end.1 - y) * way / length);
    (MARKER..=length).step_by(3).map(along).collect()
}
