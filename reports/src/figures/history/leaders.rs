//! A lane for each node under the timeline: who led when, and events such as fencing.

use super::frame::Clock;
use crate::figures::labels::{Label, Placer};
use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{AGAIN, GONE, INK, LINE, RED, SMALL, SOFT, TEXT, VIOLET};
use aftermath_record::history::{History, Tenure, kind};
use aftermath_record::words::{self, plural};

const LANE: i32 = 34;
/// The most nodes that get a lane.
const LANES_MAX: usize = 12;
/// The colour of a node that leads.
pub(super) const LEADS: Colour = SOFT;

/// The lanes of one run.
pub(super) struct Lanes<'a> {
    history: &'a History,
    nodes: Vec<&'a str>,
    /// The times with more than one leader, as (from, until).
    pub overlaps: Vec<(u64, u64)>,
    /// Whether the system claimed a single leader and had several.
    pub is_split_brain: bool,
}

impl<'a> Lanes<'a> {
    pub fn of(history: &'a History) -> Lanes<'a> {
        let tenures = history.leaders.as_deref().unwrap_or_default();
        let is_active = |node: &str| {
            tenures.iter().any(|tenure| tenure.node == node)
                || history.events.iter().any(|event| event.node == node)
        };
        let mut nodes: Vec<&str> = history.nodes.iter().map(String::as_str).collect();
        if nodes.len() > LANES_MAX || history.leaders.is_none() {
            nodes.retain(|node| is_active(node));
            nodes.truncate(LANES_MAX);
        }
        let is_split_brain = history.violations().any(|a| a.kind == kind::SPLIT_BRAIN);
        Lanes { history, nodes, overlaps: overlaps(tenures), is_split_brain }
    }

    pub fn height(&self) -> i32 {
        LANE * self.nodes.len() as i32
    }

    /// The time of the last change of leaders or event, ns.
    pub fn last_change(&self) -> u64 {
        let starts = self.tenures().iter().map(|tenure| tenure.from_ns);
        let events = self.history.events.iter().map(|event| event.at_ns);
        let overlaps = self.overlaps.iter().map(|(_, until)| *until);
        starts.chain(events).chain(overlaps).max().unwrap_or(0)
    }

    pub fn title(&self) -> String {
        let title = match &self.history.leaders {
            Some(tenures) if tenures.is_empty() => "Leader: none was seen",
            Some(_) => "Leader",
            None => "Events",
        };
        match self.history.nodes.len() - self.nodes.len() {
            hidden if hidden > 0 && self.history.leaders.is_some() => {
                format!("{title} ({} not shown)", plural(hidden as u64, "node"))
            }
            _ => title.to_owned(),
        }
    }

    /// The colour of a node that leads together with another.
    pub fn overlap_colour(&self) -> Colour {
        if self.is_split_brain { GONE } else { AGAIN }
    }

    fn tenures(&self) -> &[Tenure] {
        self.history.leaders.as_deref().unwrap_or_default()
    }

    pub fn draw(&self, scene: &mut Scene, clock: &Clock, top: i32) {
        let mut labels = Placer::new(Rect(clock.left, top, clock.right, top + self.height()), TEXT);
        let middles = (0..).map(|nth| top + nth * LANE + 24);
        for (node, y) in self.nodes.iter().zip(middles.clone()) {
            let name = font::shorten(node, TEXT, clock.left - 28);
            scene.text((clock.left - 8, y + 4), &name, TEXT, INK, Anchor::End);
            scene.line(&[(clock.left, y), (clock.right, y)], LINE, 1);
            for tenure in self.tenures().iter().filter(|tenure| tenure.node == *node) {
                scene.rect(clock.span(tenure.from_ns, tenure.until_ns, y - 5, y + 5), LEADS);
                for (from, until) in &self.overlaps {
                    let from = tenure.from_ns.max(*from);
                    let until = tenure.until_ns.min(*until);
                    if from < until {
                        scene.rect(clock.span(from, until, y - 5, y + 5), self.overlap_colour());
                    }
                }
            }
        }
        let mut texts = Vec::new();
        for (node, y) in self.nodes.iter().zip(middles) {
            for event in self.history.events.iter().filter(|event| event.node == *node) {
                let x = clock.x(event.at_ns);
                event_mark(scene, (x, y - 6));
                labels.solid.push(Rect(x - 5, y - 16, x + 5, y - 6));
                texts.push((font::shorten(&event.what, TEXT, 340), x, y - 10));
            }
        }
        for (text, x, y) in texts {
            let label = Label { lines: vec![text], colour: VIOLET, weight: Weight::Regular };
            let places = [((x + 9, y), Anchor::Start), ((x - 9, y), Anchor::End)];
            labels.at_first(scene, &label, &places);
        }
        self.label_split_brain(scene, clock, top);
    }

    /// Names the longest overlap, in the line of the title.
    fn label_split_brain(&self, scene: &mut Scene, clock: &Clock, top: i32) {
        let longest = self.overlaps.iter().max_by_key(|(from, until)| until - from);
        let Some((from, until)) = longest.filter(|_| self.is_split_brain) else { return };
        let text = format!("split brain for {}", words::time((until - from) as f64));
        let Rect(left, _, right, _) = clock.span(*from, *until, 0, 0);
        let half = font::width_in(Weight::Bold, &text, SMALL) / 2 + 1;
        let first = clock.left + font::width_in(Weight::Bold, &self.title(), TEXT) + 12 + half;
        let x = ((left + right) / 2).max(first).min(clock.right - half);
        scene.bold((x, top - 7), &text, SMALL, RED, Anchor::Middle);
        scene.line(&[(left, top + 3), (left, top - 2), (right, top - 2), (right, top + 3)], RED, 1);
    }
}

/// A triangle whose tip is at `(x, y)`.
pub(super) fn event_mark(scene: &mut Scene, (x, y): (i32, i32)) {
    scene.area(&[(x, y), (x - 5, y - 9), (x + 5, y - 9)], VIOLET);
}

/// The times during which more than one node led, in order.
fn overlaps(tenures: &[Tenure]) -> Vec<(u64, u64)> {
    let mut sorted: Vec<&Tenure> = tenures.iter().collect();
    sorted.sort_by_key(|tenure| tenure.from_ns);
    let mut found: Vec<(u64, u64)> = Vec::new();
    let mut open: Vec<&Tenure> = Vec::new();
    for tenure in sorted {
        open.retain(|earlier| earlier.until_ns > tenure.from_ns);
        let rivals = open.iter().filter(|earlier| earlier.node != tenure.node);
        let until = rivals.map(|rival| rival.until_ns.min(tenure.until_ns)).max();
        if let Some(until) = until.filter(|until| *until > tenure.from_ns) {
            match found.last_mut() {
                Some((_, end)) if *end >= tenure.from_ns => *end = until.max(*end),
                _ => found.push((tenure.from_ns, until)),
            }
        }
        open.push(tenure);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(tenures: &[(&str, u64, u64)]) -> Vec<(u64, u64)> {
        let tenure = |&(node, from_ns, until_ns): &(&str, u64, u64)| Tenure {
            node: node.to_owned(),
            from_ns,
            until_ns,
        };
        overlaps(&tenures.iter().map(tenure).collect::<Vec<_>>())
    }

    #[test]
    fn only_different_nodes_at_the_same_time_overlap() {
        assert_eq!(of(&[("a", 0, 5), ("b", 5, 9)]), []);
        assert_eq!(of(&[("a", 0, 5), ("a", 3, 9)]), []);
        assert_eq!(of(&[("b", 3, 9), ("a", 0, 5)]), [(3, 5)]);
        assert_eq!(
            of(&[("a", 0, 20), ("b", 2, 6), ("c", 4, 8), ("b", 10, 12)]),
            [(2, 8), (10, 12)]
        );
    }
}
