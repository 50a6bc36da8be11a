//! Outputs received minus outputs of the same run without the fault. The curve dips while output
//! stands still. It ends on the line if all came exactly once, above it after duplicates, and below
//! it after losses. If there were both, it shows the difference.

use crate::scene::{Rect, Scene};
use crate::style::{EXTRA, INK, LOSS, MISSING, RED, SOFT, VIOLET};
use aftermath_record::timeline::{Micros, Timeline};

/// The time and the numbers that all curves of a picture share.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Scale {
    pub from: Micros,
    pub to: Micros,
    pub least: i64,
    pub most: i64,
}

/// Before the fault, a curve shows this share of the time after it.
const BEFORE: i64 = 8;
/// One curve that is so many times larger than the second largest is cut: it would flatten all
/// others.
const LARGEST: f64 = 1.4;

impl Scale {
    pub fn of(timelines: &[&Timeline]) -> Scale {
        let to = timelines.iter().map(|timeline| timeline.stretch.1).max().unwrap_or(0).max(1);
        let extreme = |sign: i64| {
            let of = |timeline: &&Timeline| {
                let values = timeline.surplus.iter().filter(|(at, _)| *at <= to);
                values.map(|(_, value)| value * sign).max().unwrap_or(0).max(0)
            };
            let mut all: Vec<i64> = timelines.iter().map(of).collect();
            all.sort_unstable();
            let largest = all.pop().unwrap_or(0);
            match all.pop() {
                Some(second) if second > 0 => largest.min((second as f64 * LARGEST).round() as i64),
                _ => largest,
            }
        };
        let least = -extreme(-1);
        let most = extreme(1);
        let room = ((most - least) / 12).max(1);
        Scale { from: -to / BEFORE, to, least: least - room, most: most + room }
    }

    /// A scale for one curve over a stretch of time.
    pub fn over(timeline: &Timeline, (from, to): (Micros, Micros)) -> Scale {
        let inside = timeline.surplus.iter().filter(|(at, _)| (from..=to).contains(at));
        let values: Vec<i64> = inside.map(|(_, value)| *value).chain([0]).collect();
        let least = values.iter().min().copied().unwrap_or(0);
        let most = values.iter().max().copied().unwrap_or(0);
        let room = ((most - least) / 12).max(1);
        Scale { from, to, least: least - room, most: most + room }
    }

    pub fn x(&self, area: Rect, at: Micros) -> i32 {
        let share = (at - self.from) as f64 / (self.to - self.from).max(1) as f64;
        area.0 + (share * f64::from(area.2 - area.0)).round() as i32
    }

    pub fn y(&self, area: Rect, value: i64) -> i32 {
        let value = value.clamp(self.least, self.most);
        let share = (self.most - value) as f64 / (self.most - self.least).max(1) as f64;
        area.1 + (share * f64::from(area.3 - area.1)).round() as i32
    }
}

/// Draws the curve of a run into an area.
pub(crate) fn draw(scene: &mut Scene, area: Rect, timeline: &Timeline, scale: &Scale) {
    let points = points(timeline, scale);
    // Outputs that come after the picture's end are late, not lost.
    let last = timeline.surplus.last().map_or(0, |(_, value)| *value);
    let zero = scale.y(area, 0);
    for part in points.chunk_by(|a, b| a.1.signum() == b.1.signum()) {
        let sign = part[0].1.signum();
        if sign == 0 {
            continue;
        }
        let colour = match sign {
            1 => EXTRA,
            _ if last < 0 => LOSS,
            _ => MISSING,
        };
        let mut corners = vec![(scale.x(area, part[0].0), zero)];
        corners.extend(part.iter().map(|(at, value)| (scale.x(area, *at), scale.y(area, *value))));
        corners.push((scale.x(area, part[part.len() - 1].0), zero));
        scene.area(&corners, colour);
    }
    scene.line(&[(area.0, zero), (area.2, zero)], SOFT, 1);
    let line: Vec<_> =
        points.iter().map(|(at, value)| (scale.x(area, *at), scale.y(area, *value))).collect();
    scene.line(&line, INK, 2);
    for (beyond, edge, towards) in [
        (points.iter().find(|(_, value)| *value > scale.most), area.1 + 4, 7),
        (points.iter().find(|(_, value)| *value < scale.least), area.3 - 4, -7),
    ] {
        if let Some((at, _)) = beyond {
            let x = (scale.x(area, *at) + 14).clamp(area.0 + 6, area.2 - 6);
            scene.area(&[(x, edge), (x - 5, edge + towards), (x + 5, edge + towards)], INK);
        }
    }
    if let Some((first, last)) = timeline.wrong.filter(|(first, _)| *first < scale.to) {
        let from = scale.x(area, first.max(scale.from));
        let to = scale.x(area, last.min(scale.to));
        scene.rect(Rect(from, area.3 - 3, to.max(from + 3), area.3), VIOLET);
    }
    if !timeline.lanes.is_empty() {
        let x = scale.x(area, 0);
        scene.line(&[(x, area.1), (x, area.3)], RED, 1);
    }
}

/// The points of a run within the scale, with one at each edge and one wherever the curve crosses
/// zero.
fn points(timeline: &Timeline, scale: &Scale) -> Vec<(Micros, i64)> {
    let value_at = |at: Micros| {
        let next = timeline.surplus.partition_point(|(other, _)| *other <= at);
        next.checked_sub(1).map_or(0, |last| timeline.surplus[last].1)
    };
    let inside = timeline.surplus.iter().filter(|(at, _)| *at > scale.from && *at < scale.to);
    let mut all = vec![(scale.from, value_at(scale.from))];
    for (at, value) in inside {
        let (before, last) = all[all.len() - 1];
        if last.signum() * value.signum() < 0 {
            let way = last.abs() as f64 / (last.abs() + value.abs()) as f64;
            all.push((before + ((at - before) as f64 * way) as Micros, 0));
        }
        all.push((*at, *value));
    }
    all.push((scale.to, value_at(scale.to)));
    all
}
