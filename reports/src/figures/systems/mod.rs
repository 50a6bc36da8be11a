//! Systems side by side: a row for each, with its findings in words and a mark for each case on the
//! scales of downtime and overhead. There is no frontier: the cases differ in their load, faults
//! and timeouts, so none is an alternative to another.

pub(crate) mod findings;

use super::text::{EDGE, headed, lines};
use crate::axis::Axis;
use crate::font::{self, Weight};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{self, AGAIN, INK, LINE, LegendEntry, NORMAL, RED, SMALL, SOFT, TEAL, TEXT};
use aftermath_record::words::{amount, capital, distinct, plural, time};
use aftermath_terminal::systems::{Group, Metric, Systems};
use findings::Harm;

const WIDTH: i32 = 1216;
/// Where the findings begin, and their width.
const FINDINGS: (i32, i32) = (200, 270);
const ROW: i32 = 58;
const ROWS_MAX: usize = 60;

/// The scale of one column.
struct Strip {
    metric: Metric,
    axis: Axis,
    left: i32,
    right: i32,
}

pub(crate) fn systems(systems: &Systems<'_>) -> Scene {
    let shown = &systems.groups[..systems.groups.len().min(ROWS_MAX)];
    let title = format!("{}. {}", systems.headline(), systems.summary());
    let mut text = "Each mark is the mean of a case. Loads, faults and timeouts differ between \
                    cases, so this is no ranking."
        .to_owned();
    if shown.len() < systems.groups.len() {
        let more = plural((systems.groups.len() - shown.len()) as u64, "more system");
        text += &format!(" See systems.csv for {more}.");
    }
    let (mut scene, y) = headed(WIDTH, &title, &text);
    let top = style::legend(&mut scene, (EDGE, y + 26), &signs(shown)) + 56;
    let bottom = top + ROW * shown.len() as i32;
    let strips = [
        Strip::new(shown, Metric::Downtime, (490, 860)),
        Strip::new(shown, Metric::Overhead, (910, WIDTH - EDGE - 16)),
    ];
    for strip in &strips {
        strip.frame(&mut scene, top, bottom);
    }
    for (nth, group) in (0..).zip(shown) {
        let y = top + nth * ROW;
        let is_first = nth == 0 || shown[nth as usize - 1].form != group.form;
        scene.line(&[(EDGE, y), (WIDTH - EDGE, y)], if is_first { INK } else { LINE }, 1);
        name(&mut scene, y, group, shown);
        words(&mut scene, y, group);
        strips.iter().for_each(|strip| strip.cases(&mut scene, y, group));
    }
    scene.line(&[(EDGE, bottom), (WIDTH - EDGE, bottom)], LINE, 1);
    scene.height = bottom + 14;
    scene
}

/// The name of a system and its form; its version too if `all` have another one.
fn name(scene: &mut Scene, top: i32, group: &Group<'_>, all: &[Group<'_>]) {
    let room = FINDINGS.0 - EDGE - 12;
    let mut y = top + 20;
    for line in lines(Weight::Bold, &group.name, 13, room, 2) {
        scene.bold((EDGE, y), &line, 13, INK, Anchor::Start);
        y += 16;
    }
    let versions = all.iter().filter(|other| other.title() == group.title());
    let versions = distinct(versions.map(|other| other.version.clone()));
    let mut form = group.form.word().to_owned();
    if versions.len() > 1 && !group.version.is_empty() {
        form += &format!(", {}", group.version);
    }
    scene.text((EDGE, y), &font::shorten(&form, SMALL, room), SMALL, SOFT, Anchor::Start);
}

fn words(scene: &mut Scene, top: i32, group: &Group<'_>) {
    let (left, room) = FINDINGS;
    let colour = if findings::loses(group) { RED } else { INK };
    let mut y = top + 20;
    for line in lines(Weight::Regular, &findings::losses(group), TEXT, room, 2) {
        scene.text((left, y), &line, TEXT, colour, Anchor::Start);
        y += 16;
    }
    if let Some(other) = findings::other_harm(group) {
        scene.text((left, y), &other, SMALL, SOFT, Anchor::Start);
    }
}

impl Strip {
    fn new(groups: &[Group<'_>], metric: Metric, (left, right): (i32, i32)) -> Strip {
        let lines = groups.iter().flat_map(|group| &group.lines);
        let values = Vec::from_iter(lines.filter_map(|line| line.runs[metric].least_mean()));
        let linear_below = if metric == Metric::Downtime { 1e8 } else { 10.0 };
        Strip { metric, axis: Axis::log_from(&values, linear_below), left, right }
    }

    fn written(&self, value: f64) -> String {
        if self.metric == Metric::Downtime && value > 0.0 { time(value) } else { amount(value) }
    }

    /// The title, and the ticks above the rows.
    fn frame(&self, scene: &mut Scene, top: i32, bottom: i32) {
        let title = capital(self.metric.title());
        scene.bold((self.left, top - 26), &title, TEXT, INK, Anchor::Start);
        let after = self.left + font::width_in(Weight::Bold, &title, TEXT) + 4;
        let remark = self.axis.remark_with(|value| self.written(value));
        scene.text((after, top - 26), remark.trim(), SMALL, SOFT, Anchor::Start);
        let mut free = i32::MIN;
        for tick in &self.axis.ticks {
            let x = self.axis.pixel(*tick, self.left, self.right);
            let text = self.written(*tick);
            scene.line(&[(x, top), (x, bottom)], LINE, 1);
            let half = font::width(&text, SMALL) / 2;
            if x - half >= free && x + half < WIDTH {
                scene.text((x, top - 7), &text, SMALL, SOFT, Anchor::Middle);
                free = x + half + 8;
            }
        }
    }

    /// The cases of one system, and their range in words. Each kind of mark has its own height, so
    /// that a harmless case covers no harmful one.
    fn cases(&self, scene: &mut Scene, top: i32, group: &Group<'_>) {
        for (lane, harm) in (0..).zip(Harm::ALL) {
            for line in group.lines.iter().filter(|line| Harm::of(line) == harm) {
                let spread = &line.runs[self.metric];
                let Some(value) = spread.least_mean() else { continue };
                let at = (self.axis.pixel(value, self.left, self.right), top + 9 + 8 * lane);
                mark(scene, at, harm);
                if spread.beyond > 0 {
                    style::arrow(scene, (at.0 + 5, at.1));
                }
            }
        }
        let range = findings::range(group, self.metric);
        let range = range.as_deref().unwrap_or("not measured");
        let range = font::shorten(range, SMALL, self.right - self.left);
        let y = top + ROW - 7;
        let end = self.left + font::width(&range, SMALL);
        scene.rect(Rect(self.left, y - 10, end + 2, y + 3), style::PAPER);
        scene.text((self.left, y), &range, SMALL, SOFT, Anchor::Start);
    }
}

fn mark(scene: &mut Scene, (x, y): (i32, i32), harm: Harm) {
    match harm {
        Harm::Loss => scene.cross((x, y), 4, RED, 2),
        Harm::Other => scene.rect(Rect(x - 4, y - 4, x + 4, y + 4), AGAIN),
        Harm::Unknown => scene.circle((x, y), 4, NORMAL, false),
        Harm::None => scene.circle((x, y), 4, TEAL, true),
    }
}

/// The meaning of the signs that occur.
fn signs(groups: &[Group<'_>]) -> Vec<LegendEntry<'static>> {
    let lines = || groups.iter().flat_map(|group| &group.lines);
    let mut entries: Vec<LegendEntry<'static>> = Vec::new();
    for harm in Harm::ALL.into_iter().filter(|harm| lines().any(|line| Harm::of(line) == *harm)) {
        let draw = move |scene: &mut Scene, at: Rect| mark(scene, (at.2 - 5, at.1 + 6), harm);
        entries.push((Box::new(draw), harm.meaning()));
    }
    if lines().any(|line| line.runs[Metric::Downtime].beyond > 0) {
        let draw = |scene: &mut Scene, at: Rect| style::arrow(scene, (at.0 + 6, at.1 + 6));
        entries.push((Box::new(draw), "still down when a run ended"));
    }
    entries
}
