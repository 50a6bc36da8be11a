//! A picture as a list of shapes on whole pixels, before it is SVG or PNG. Both are painted from
//! the same list, and tests ask the list whether anything is cut off or covered.

use crate::font::{self, Weight};
use aftermath_record::words::clean;

pub type Colour = (u8, u8, u8);

/// Which point of a text its position means, on its base line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Anchor {
    Start,
    Middle,
    End,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Shape {
    Line {
        points: Vec<(i32, i32)>,
        colour: Colour,
        width: u32,
    },
    Area {
        corners: Vec<(i32, i32)>,
        colour: Colour,
    },
    Circle {
        centre: (i32, i32),
        radius: i32,
        colour: Colour,
        filled: bool,
    },
    Text {
        at: (i32, i32),
        text: String,
        size: u32,
        colour: Colour,
        anchor: Anchor,
        turned: bool,
        weight: Weight,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rect(pub i32, pub i32, pub i32, pub i32);

impl Rect {
    pub fn overlap(self, other: Rect) -> i64 {
        let width = self.2.min(other.2) - self.0.max(other.0);
        let height = self.3.min(other.3) - self.1.max(other.1);
        i64::from(width.max(0)) * i64::from(height.max(0))
    }

    /// The sum of the overlaps. Labels are placed by it, so the loop is in this optimised crate.
    pub fn overlap_with_all(self, others: &[Rect]) -> i64 {
        others.iter().map(|other| self.overlap(*other)).sum()
    }

    fn corners(self) -> [(i32, i32); 4] {
        [(self.0, self.1), (self.2, self.1), (self.2, self.3), (self.0, self.3)]
    }
}

#[derive(Clone, PartialEq, Debug)]
pub struct Scene {
    pub width: i32,
    pub height: i32,
    /// A description for people who cannot see it.
    pub about: String,
    pub shapes: Vec<Shape>,
}

impl Scene {
    pub fn new(width: i32, height: i32, about: &str) -> Scene {
        Scene { width, height, about: clean(about), shapes: Vec::new() }
    }

    pub fn line(&mut self, points: &[(i32, i32)], colour: Colour, width: u32) {
        self.shapes.push(Shape::Line { points: points.to_vec(), colour, width });
    }

    pub fn area(&mut self, corners: &[(i32, i32)], colour: Colour) {
        self.shapes.push(Shape::Area { corners: corners.to_vec(), colour });
    }

    pub fn rect(&mut self, rect: Rect, colour: Colour) {
        self.area(&rect.corners(), colour);
    }

    pub fn outline(&mut self, rect: Rect, colour: Colour) {
        let [a, b, c, d] = rect.corners();
        self.line(&[a, b, c, d, a], colour, 1);
    }

    /// Fills a rectangle with slanting lines.
    pub fn hatch(&mut self, rect: Rect, colour: Colour) {
        let Rect(left, top, right, bottom) = rect;
        let height = bottom - top;
        for start in (left - height..right).step_by(6).map(|x| x - (left - height) % 6) {
            // From (start, bottom) up to the right, cut to the rectangle.
            let from = start.max(left);
            let to = (start + height).min(right);
            if from < to {
                let y = |x: i32| bottom - (x - start);
                self.line(&[(from, y(from)), (to, y(to))], colour, 1);
            }
        }
    }

    pub fn circle(&mut self, centre: (i32, i32), radius: i32, colour: Colour, filled: bool) {
        self.shapes.push(Shape::Circle { centre, radius, colour, filled });
    }

    /// Two lines that cross.
    pub fn cross(&mut self, (x, y): (i32, i32), arm: i32, colour: Colour, width: u32) {
        self.line(&[(x - arm, y - arm), (x + arm, y + arm)], colour, width);
        self.line(&[(x - arm, y + arm), (x + arm, y - arm)], colour, width);
    }

    pub fn text(&mut self, at: (i32, i32), text: &str, size: u32, colour: Colour, anchor: Anchor) {
        let text = clean(text);
        let turned = false;
        let weight = Weight::Regular;
        self.shapes.push(Shape::Text { at, text, size, colour, anchor, turned, weight });
    }

    pub fn bold(&mut self, at: (i32, i32), text: &str, size: u32, colour: Colour, anchor: Anchor) {
        let text = clean(text);
        let turned = false;
        let weight = Weight::Bold;
        self.shapes.push(Shape::Text { at, text, size, colour, anchor, turned, weight });
    }

    /// A line of dots or dashes of this length.
    pub fn dashed(&mut self, from: (i32, i32), to: (i32, i32), dash: i32, colour: Colour) {
        let length = (to.0 - from.0).abs().max((to.1 - from.1).abs());
        let at = |way: i32| {
            let share = f64::from(way.min(length)) / f64::from(length.max(1));
            let along = |a: i32, b: i32| a + (f64::from(b - a) * share).round() as i32;
            (along(from.0, to.0), along(from.1, to.1))
        };
        for start in (0..length).step_by(2 * dash as usize) {
            self.line(&[at(start), at(start + dash)], colour, 1);
        }
    }

    pub fn turned(&mut self, at: (i32, i32), text: &str, size: u32, colour: Colour) {
        let text = clean(text);
        let anchor = Anchor::Middle;
        let turned = true;
        let weight = Weight::Regular;
        self.shapes.push(Shape::Text { at, text, size, colour, anchor, turned, weight });
    }
}

impl Shape {
    pub fn text_box(&self) -> Option<Rect> {
        let Shape::Text { at, text, size, anchor, turned, weight, .. } = self else { return None };
        let width = font::width_in(*weight, text, *size);
        let before = match anchor {
            Anchor::Start => 0,
            Anchor::Middle => width / 2,
            Anchor::End => width,
        };
        let up = *size as i32 * 3 / 4;
        let down = *size as i32 / 5;
        Some(if *turned {
            Rect(at.0 - up, at.1 + before - width, at.0 + down, at.1 + before)
        } else {
            Rect(at.0 - before, at.1 - up, at.0 - before + width, at.1 + down)
        })
    }
}

impl Scene {
    /// Each shape that is cut off, and each text that covers another.
    pub fn flaws(&self) -> Vec<String> {
        let inside = |(x, y): (i32, i32)| x >= 0 && y >= 0 && x <= self.width && y <= self.height;
        let mut texts: Vec<(Rect, &str)> = Vec::new();
        let mut flaws = Vec::new();
        for shape in &self.shapes {
            let points = match shape {
                Shape::Line { points, .. } | Shape::Area { corners: points, .. } => points.clone(),
                Shape::Circle { centre: (x, y), radius: r, .. } => {
                    vec![(x - r, y - r), (x + r, y + r)]
                }
                Shape::Text { text, .. } => {
                    let rect = shape.text_box().unwrap_or(Rect(0, 0, 0, 0));
                    let covered = texts.iter().filter(|(other, _)| rect.overlap(*other) > 0);
                    flaws.extend(covered.map(|(_, words)| format!("`{text}` covers `{words}`")));
                    texts.push((rect, text));
                    rect.corners().to_vec()
                }
            };
            if !points.iter().all(|point| inside(*point)) {
                flaws.push(format!("cut off: {shape:?}"));
            }
        }
        flaws
    }
}
