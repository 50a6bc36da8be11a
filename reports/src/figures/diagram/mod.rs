//! A space-time diagram: time to the right, one line for each machine, and the messages between
//! them. Density is the rate, and slope the time from sending to processing.

mod foot;
mod moments;

use super::curve::Scale;
use super::labels::{Label, Pixel, Placer};
use super::text::lines;
use crate::axis::{Axis, plain};
use crate::font::{Weight, width_in};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{
    AGAIN, GONE, INK, LATE, LINE, NORMAL, OCHRE, PAPER, RED, SMALL, SOFT, TEAL, VIOLET, WRONG,
};
use aftermath_record::timeline::{Fate, Followed, Messages, Micros, Timeline};
use aftermath_record::words::{amount, time};

const WIDTH: i32 = 1216;
const LEFT: i32 = 176;
const RIGHT: i32 = WIDTH - 24;
const TOP: i32 = 122;
const LANE: i32 = 94;
const TEXT: u32 = 12;
/// The most lines of the name of a machine.
const NAME_LINES: usize = 3;

pub(super) struct Diagram<'a> {
    timeline: &'a Timeline,
    scene: Scene,
    labels: Placer,
    scale: Scale,
}

/// The diagram of a run; `None`: no fault struck.
pub(crate) fn diagram(timeline: &Timeline, title: &str) -> Option<Scene> {
    if timeline.lanes.is_empty() {
        return None;
    }
    let below = TOP + LANE * (timeline.lanes.len() as i32 - 1) + 44;
    let foot = if timeline.values.is_some() { 64 } else { 112 };
    let scene = Scene::new(WIDTH, below + foot + 26, title);
    let labels = Placer::new(Rect(LEFT - 20, 0, WIDTH - 2, below + foot), TEXT);
    let scale = Scale::over(timeline, timeline.stretch);
    let mut diagram = Diagram { timeline, scene, labels, scale };
    diagram.grid(below + foot);
    diagram.messages();
    diagram.lanes();
    diagram.phases();
    diagram.followed();
    diagram.moments();
    diagram.fates();
    match &timeline.values {
        Some(_) => diagram.values(below),
        None => diagram.curve(Rect(LEFT, below + 8, RIGHT, below + foot)),
    }
    Some(diagram.scene)
}

impl Diagram<'_> {
    fn x(&self, at: Micros) -> i32 {
        self.scale.x(Rect(LEFT, 0, RIGHT, 0), at).clamp(LEFT, RIGHT)
    }

    fn has(&self, at: Micros) -> bool {
        (self.scale.from..=self.scale.to).contains(&at)
    }

    fn y(lane: usize) -> i32 {
        TOP + LANE * lane as i32
    }

    fn grid(&mut self, bottom: i32) {
        let from = self.scale.from as f64 / 1e3;
        let to = self.scale.to as f64 / 1e3;
        let (unit, per_unit) = if to.max(-from) >= 1e3 { ("s", 1e3) } else { ("ms", 1.0) };
        for tick in Axis::over(from, to).ticks {
            let x = self.x((tick * 1e3) as Micros);
            self.scene.line(&[(x, TOP - 14), (x, bottom)], LINE, 1);
            let text = match tick {
                0.0 => "0".to_owned(),
                tick if tick < 0.0 => format!("−{} {unit}", plain(-tick / per_unit)),
                tick => format!("+{} {unit}", plain(tick / per_unit)),
            };
            let half = width_in(Weight::Regular, &text, SMALL) / 2;
            if x + half < WIDTH {
                self.scene.text((x, bottom + 18), &text, SMALL, SOFT, Anchor::Middle);
            }
        }
    }

    fn messages(&mut self) {
        // The rare ones come last and lie on top.
        for fate in [Fate::Normal, Fate::Late, Fate::Again, Fate::Lost, Fate::Wrong] {
            let own = self.timeline.messages.iter().filter(|messages| messages.fate == fate);
            for messages in own.collect::<Vec<_>>() {
                for (sent, arrived) in &messages.drawn {
                    self.message(messages, *sent, *arrived);
                }
            }
        }
    }

    fn message(&mut self, messages: &Messages, sent: Micros, arrived: Micros) {
        let down = if messages.to > messages.from { 1 } else { -1 };
        let top = Self::y(messages.from) + 4 * down;
        let bottom = Self::y(messages.to) - 5 * down;
        let end = (self.x(arrived), bottom);
        // A message that was sent before the picture begins comes in from its edge.
        let start = if sent < self.scale.from {
            let inside = (arrived - self.scale.from) as f64 / (arrived - sent).max(1) as f64;
            (LEFT, bottom - (f64::from(bottom - top) * inside).round() as i32)
        } else {
            (self.x(sent), top)
        };
        let (colour, width) = match messages.fate {
            Fate::Normal => (NORMAL, 1),
            Fate::Late => (LATE, 1),
            Fate::Again => (AGAIN, 1),
            Fate::Lost => (GONE, 1),
            Fate::Wrong => (WRONG, 2),
        };
        self.scene.line(&[start, end], colour, width);
        let (x, y) = end;
        match messages.fate {
            Fate::Lost => self.scene.cross(end, 3, colour, 1),
            _ => self
                .scene
                .area(&[(x, y + down), (x - 2, y - 4 * down), (x + 2, y - 4 * down)], colour),
        }
    }

    fn lanes(&mut self) {
        for (nth, lane) in self.timeline.lanes.iter().enumerate() {
            let y = Self::y(nth);
            let waits = lane.is_replica();
            self.scene.line(&[(LEFT, y), (RIGHT, y)], INK, if waits { 1 } else { 2 });
            for (from, to) in &lane.leads {
                let thick = Rect(self.x(*from), y - 3, self.x(*to), y + 3);
                self.scene.rect(thick, INK);
            }
            for (from, to) in &lane.down {
                let from = self.x(*from);
                let to = self.x(*to);
                self.scene.rect(Rect(from, y - 3, to, y + 3), PAPER);
                self.scene.dashed((from, y), (to, y), 2, SOFT);
            }
            let mut base = y + 1;
            for line in lines(Weight::Bold, &lane.name, TEXT, LEFT - 24, NAME_LINES) {
                self.scene.bold((LEFT - 14, base), &line, TEXT, INK, Anchor::End);
                base += 15;
            }
            if lane.role() != lane.name {
                self.scene.text((LEFT - 14, base), lane.role(), SMALL, SOFT, Anchor::End);
            }
            // Above and below the line there is room for labels.
            self.labels.solid.push(Rect(LEFT, y - 4, RIGHT, y + 4));
        }
        if self.has(0) {
            let x = self.x(0);
            let end = Self::y(self.timeline.lanes.len() - 1) + 30;
            self.scene.line(&[(x, TOP - 26), (x, end)], RED, 1);
        }
    }

    /// Where the time went, from the fault until outputs were normal again.
    fn phases(&mut self) {
        if !self.has(0) {
            return;
        }
        let mut from = 0;
        let said = "recovery phases";
        let x = self.x(0) - 10;
        if !self.timeline.phases.is_empty() && x - width_in(Weight::Regular, said, TEXT) > 4 {
            self.scene.text((x, 37), said, TEXT, SOFT, Anchor::End);
        }
        let mut free = [i32::MIN; 3];
        for (nth, phase) in self.timeline.phases.iter().enumerate() {
            let left = self.x(from);
            let right = self.x(phase.until);
            let colour = if nth % 2 == 0 { SOFT } else { NORMAL };
            self.scene.rect(Rect(left, 29, (right - 1).max(left + 1), 36), colour);
            let took = time((phase.until - from) as f64 * 1e3);
            let bold = width_in(Weight::Bold, &took, TEXT) + 5;
            let words = aftermath_terminal::phases::name(phase);
            let width = bold + width_in(Weight::Regular, words, TEXT);
            // In the first of three lines that has room, and not beyond the edge.
            let left = left.min(WIDTH - width - 2);
            if let Some(line) = (0..3).find(|line| free[*line] < left) {
                let y = [22, 52, 68][line];
                self.scene.bold((left, y), &took, TEXT, INK, Anchor::Start);
                self.scene.text((left + bold, y), words, TEXT, SOFT, Anchor::Start);
                free[line] = left + width + 12;
            }
            from = phase.until;
        }
        let end = self.x(from);
        if !self.timeline.phases.is_empty() && free[0] < end && end + 100 < WIDTH {
            let (said, colour) = if self.timeline.stays_wrong {
                ("stays wrong", VIOLET)
            } else {
                ("recovered", INK)
            };
            self.scene.bold((end + 6, 37), said, TEXT, colour, Anchor::Start);
        }
    }

    /// One output on its way, drawn thick, with a number wherever it arrives.
    fn followed(&mut self) {
        let Some(Followed { name, ways }) = &self.timeline.followed else { return };
        let mut free = i32::MIN;
        for (nth, way) in ways.iter().enumerate() {
            let colour = if nth == 0 { INK } else { OCHRE };
            let Some(last) = way.last().filter(|last| self.has(last.arrived)) else { continue };
            for leg in way {
                let ends =
                    [(self.x(leg.sent), Self::y(leg.from)), (self.x(leg.arrived), Self::y(leg.to))];
                self.scene.line(&ends, PAPER, 6);
                self.scene.line(&ends, colour, 3);
            }
            let x = self.x(last.arrived);
            let y = Self::y(last.to);
            if last.lost {
                self.scene.cross((x, y - 8), 5, RED, 3);
            } else {
                // A number stands beside the one before it if they arrive too close together.
                let x = x.max(free);
                free = x + 21;
                self.scene.circle((x, y), 11, PAPER, true);
                self.scene.circle((x, y), 9, colour, true);
                self.scene.bold((x, y + 4), &(nth + 1).to_string(), TEXT, PAPER, Anchor::Middle);
                self.labels.solid.push(Rect(x - 11, y - 11, x + 11, y + 11));
            }
            let text = match (nth, last.lost) {
                (_, true) => format!("{name}: lost"),
                (0, _) => name.clone(),
                _ => format!("{name}, resent"),
            };
            let below = y + 25;
            let sides = [Anchor::Middle, Anchor::End, Anchor::Start];
            let mut places: Vec<_> = sides.map(|anchor| ((x, below), anchor)).to_vec();
            places.push(((x, below + 15), Anchor::Middle));
            self.label(text, if last.lost { RED } else { colour }, Weight::Bold, &places);
        }
    }

    fn label(&mut self, text: String, colour: Colour, weight: Weight, places: &[(Pixel, Anchor)]) {
        self.labels.at_first(&mut self.scene, &Label { lines: vec![text], colour, weight }, places);
    }

    /// How many messages had each fate, beside their lines.
    fn fates(&mut self) {
        for messages in &self.timeline.messages {
            let number = amount(messages.count as f64);
            let (text, colour) = match messages.fate {
                Fate::Normal => continue,
                Fate::Lost => (format!("{number} dropped"), RED),
                Fate::Again => (format!("{number} duplicated"), OCHRE),
                Fate::Late => (format!("{number} late, but new"), TEAL),
                Fate::Wrong => (format!("{number} changed"), VIOLET),
            };
            let arrivals = || messages.drawn.iter().map(|(_, arrived)| *arrived);
            let (Some(first), Some(last)) = (arrivals().min(), arrivals().max()) else { continue };
            let first = self.x(first);
            let last = self.x(last);
            let top = Self::y(messages.from);
            let bottom = Self::y(messages.to);
            let near = if bottom > top { bottom - 18 } else { bottom + 26 };
            let middle = i32::midpoint(first, last);
            let places = [near, i32::midpoint(top, bottom), near - 34].into_iter().flat_map(|y| {
                [
                    ((middle, y), Anchor::Middle),
                    ((first, y), Anchor::Start),
                    ((last, y), Anchor::End),
                ]
            });
            self.label(text, colour, Weight::Bold, &Vec::from_iter(places));
        }
        let each = self.timeline.messages.iter().map(|messages| messages.each).max().unwrap_or(1);
        if each > 1 {
            let said = format!("one line: {} messages", amount(each as f64));
            self.scene.text((LEFT - 14, TOP - 30), &said, SMALL, SOFT, Anchor::End);
        }
    }
}
