//! Places labels in a crowded picture, in the order of their importance. One that finds no free
//! place is left out.

use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{MARKER, PAPER};

/// The cost of a place that could be taken for another point's, in covered pixels.
const MISLEADING: i64 = 1_000;
/// The distance from the top of a label to its first base line.
const ASCENT: i32 = 11;
/// The distances from its point at which a label is tried.
const GAPS: [i32; 10] = [MARKER + 1, MARKER + 5, 20, 26, 34, 44, 58, 74, 94, 118];
/// From this distance on, a label has a line to its point.
const LEADER_MIN: i32 = 20;

pub(crate) type Pixel = (i32, i32);

pub(super) struct Label {
    pub lines: Vec<String>,
    pub weight: Weight,
    pub colour: Colour,
}

/// A free place for a label.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub area: Rect,
    /// For its distance and the lines that it covers; less is better.
    pub cost: i64,
    /// Whether the label could be taken for that of another point.
    pub misleads: bool,
    has_leader: bool,
}

impl Place {
    /// Draws the line from a point to its label, if the place needs one.
    pub fn lead(&self, scene: &mut Scene, at: Pixel, colour: Colour) {
        if self.has_leader {
            scene.line(&[leader(at, self.area)[0], nearest(self.area, at)], colour, 1);
        }
    }
}

#[derive(Clone)]
pub(super) struct Placer {
    inside: Rect,
    font_size: u32,
    /// Markers and earlier labels, which no label covers.
    pub solid: Vec<Rect>,
    /// Curves, which the label of a point avoids if it can.
    pub lines: Vec<Rect>,
    /// The lines from points to their labels, which no label covers.
    leaders: Vec<Rect>,
}

impl Placer {
    pub fn new(inside: Rect, font_size: u32) -> Placer {
        Placer { inside, font_size, solid: Vec::new(), lines: Vec::new(), leaders: Vec::new() }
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

    /// The best free place for a label of this size around `at`, which is one of `points`. The first
    /// `markers` solid areas are no labels.
    pub fn find(
        &self,
        size: (i32, i32),
        at: Pixel,
        points: &[Pixel],
        markers: usize,
    ) -> Option<Place> {
        const SIDES: [(i32, i32); 8] =
            [(1, 0), (0, -1), (0, 1), (-1, 0), (1, -1), (-1, -1), (1, 1), (-1, 1)];
        let (width, height) = size;
        let mut best: Option<Place> = None;
        for (gap, (dx, dy)) in GAPS.into_iter().flat_map(|gap| SIDES.map(|side| (gap, side))) {
            let is_better = |cost: i64| best.is_none_or(|best| cost < best.cost);
            let x = at.0 + dx * gap + (dx - 1) * width / 2;
            let y = at.1 + dy * gap + (dy - 1) * height / 2;
            let x = x.min(self.inside.2 - width - 2).max(self.inside.0 + 2);
            let area = Rect(x, y, x + width, y + height);
            let mut cost = i64::from(gap) * 6;
            if !is_better(cost) || !self.is_free(area) {
                continue;
            }
            cost += area.overlap_with_all(&self.lines);
            if is_better(cost) {
                let has_leader = gap >= LEADER_MIN;
                let misleads = self.misleads(area, has_leader, at, points, markers);
                cost += if misleads { MISLEADING } else { 0 };
                if is_better(cost) {
                    best = Some(Place { area, cost, misleads, has_leader });
                }
            }
        }
        best
    }

    fn misleads(
        &self,
        area: Rect,
        has_leader: bool,
        at: Pixel,
        points: &[Pixel],
        markers: usize,
    ) -> bool {
        let mut others = points.iter().filter(|other| distance(**other, at) > 2.0);
        if !has_leader {
            let away = |point| distance(point, nearest(area, point));
            return others.any(|other| away(*other) < away(at) + 5.0);
        }
        leader(at, area).iter().any(|dot| {
            self.solid[markers..].iter().any(|text| nearest(*text, *dot) == *dot)
                || others.clone().any(|other| distance(*other, *dot) < f64::from(MARKER + 5))
        })
    }

    /// Keeps further labels off the place of the label of a point, and off the line to it.
    pub fn take(&mut self, at: Pixel, place: Place) {
        self.solid.push(place.area);
        if place.has_leader {
            let dots = leader(at, place.area);
            self.leaders.extend(dots.iter().map(|(x, y)| Rect(x - 3, y - 3, x + 3, y + 3)));
        }
    }

    /// Keeps labels off a straight line where they can stand elsewhere.
    pub fn avoid_line(&mut self, (x, y): Pixel, to: Pixel) {
        let dx = to.0 - x;
        let dy = to.1 - y;
        let steps = (dx.abs().max(dy.abs()) / 2).max(1);
        let along = (0..steps).map(|step| (x + dx * step / steps, y + dy * step / steps));
        self.lines.extend(along.map(|(x, y)| Rect(x - 3, y - 4, x + 3, y + 4)));
    }

    fn is_free(&self, place: Rect) -> bool {
        place.overlap(self.inside) == place.overlap(place)
            && self.solid.iter().chain(&self.leaders).all(|other| other.overlap(place) == 0)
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
