//! Overhead against downtime across systems. It has no frontier: the points differ in their load,
//! faults and timeouts, so none is an alternative to another.

mod point;

use super::labels::{Label, Pixel, Placer};
use super::panel::Panel;
use super::tradeoff::note;
use crate::axis::Axis;
use crate::font::{self, Weight};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{self, INK, LINE, LegendEntry, MARKER, SMALL, SOFT, TEXT};
use aftermath_record::systems::{Form, Systems};
use aftermath_record::words::{amount, distinct, list, plural, time};
use point::{Harm, Point};

const WIDTH: i32 = 1216;
const PLOT: Rect = Rect(96, 66, 1_000, 666);
/// The height of the strip below the plot, for points without an overhead.
const STRIP: i32 = 56;
const LEGEND_STEP: i32 = 22;
/// The most labels of points, and the most numbers in a note.
const LABELS_MAX: usize = 200;
const NAMED_MAX: usize = 20;

pub(crate) fn systems(systems: &Systems<'_>) -> Scene {
    let heading = format!("Overhead against downtime: {}", systems.headline());
    let mut scene = Scene::new(WIDTH, 0, &heading);
    style::title(&mut scene, &heading);
    let names = distinct(systems.groups.iter().map(|group| group.name.clone()));
    let points: Vec<Point<'_>> =
        systems.lines().filter_map(|(group, line)| Point::of(group, line, &names)).collect();
    if points.is_empty() {
        scene.height = note(&mut scene, 36, "Nothing to compare: no run measured downtime.") + 14;
        return scene;
    }
    let hint = "Each point is the mean of a case, labelled with its row in the table.";
    scene.text((20, 48), hint, TEXT, SOFT, Anchor::Start);
    let panel = Panel {
        area: PLOT,
        x: Axis::log_from(&Vec::from_iter(points.iter().map(|point| point.downtime_ms)), 100.0),
        y: Axis::log_from(&Vec::from_iter(points.iter().filter_map(|point| point.bytes)), 10.0),
    };
    let has_strip = points.iter().any(|point| point.bytes.is_none());
    let area = Rect(PLOT.0, PLOT.1, PLOT.2, PLOT.3 + if has_strip { STRIP } else { 0 });
    frame(&mut scene, &panel, area);
    let pixels: Vec<(i32, i32)> = points.iter().map(|point| pixel(&panel, point)).collect();
    let mut placer = Placer::new(area, SMALL);
    placer.solid.extend(points.iter().zip(&pixels).map(|(point, at)| point.draw(&mut scene, *at)));
    placer.with_leaders(&mut scene, &labels(&points, &pixels), &pixels);
    legend(&mut scene, &points);
    let y = style::legend(&mut scene, (20, area.3 + 64), &signs(&points));
    scene.height = note(&mut scene, y + 6, &notes(systems, &points)) + 14;
    scene
}

fn pixel(panel: &Panel, point: &Point<'_>) -> (i32, i32) {
    let (x, y) = panel.at(point.downtime_ms, point.bytes.unwrap_or(0.0));
    (x, if point.bytes.is_some() { y } else { PLOT.3 + STRIP / 2 })
}

/// The grid and the axes. `area` is the plot with its strip.
fn frame(scene: &mut Scene, panel: &Panel, area: Rect) {
    let Rect(left, top, right, bottom) = area;
    for tick in &panel.x.ticks {
        let x = panel.at(*tick, 0.0).0;
        scene.line(&[(x, top), (x, bottom)], LINE, 1);
        let text = if *tick > 0.0 { time(tick * 1e6) } else { "0".to_owned() };
        scene.text((x, bottom + 16), &text, SMALL, SOFT, Anchor::Middle);
    }
    for tick in &panel.y.ticks {
        let y = panel.at(0.0, *tick).1;
        scene.line(&[(left, y), (right, y)], LINE, 1);
        let text = font::shorten(&amount(*tick), SMALL, left - 36);
        scene.text((left - 6, y + 4), &text, SMALL, SOFT, Anchor::End);
    }
    if bottom > PLOT.3 {
        scene.dashed((left, PLOT.3), (right, PLOT.3), 3, SOFT);
        scene.text((left - 6, PLOT.3 + STRIP / 2 + 4), "not measured", SMALL, SOFT, Anchor::End);
    }
    scene.outline(area, SOFT);
    let below = ((left + right) / 2, bottom + 38);
    scene.text(
        below,
        &format!("downtime{}", panel.x.remark_with(|ms| time(ms * 1e6))),
        TEXT,
        INK,
        Anchor::Middle,
    );
    let title = format!("bytes between nodes per write{}", panel.y.remark());
    scene.turned((22, (PLOT.1 + PLOT.3) / 2), &title, TEXT, INK);
}

/// The numbers of the points, and the name of each system beside its point with the most downtime.
/// Points of one system that look alike and cover each other share a label.
fn labels(points: &[Point<'_>], pixels: &[Pixel]) -> Vec<(Pixel, Label)> {
    let mut crowds: Vec<Vec<usize>> = Vec::new();
    for (at, point) in points.iter().enumerate() {
        let crowd = crowds.iter().position(|crowd| {
            let (a, b) = (pixels[crowd[0]], pixels[at]);
            points[crowd[0]].looks_like(point) && (a.0 - b.0).abs().max((a.1 - b.1).abs()) <= MARKER
        });
        match crowd {
            Some(crowd) => crowds[crowd].push(at),
            None if crowds.len() < LABELS_MAX => crowds.push(vec![at]),
            None => {}
        }
    }
    let mut labels = Vec::new();
    let placed: Vec<_> = points.iter().zip(pixels).collect();
    for own in placed.chunk_by(|a, b| std::ptr::eq(a.0.group, b.0.group)).take(LABELS_MAX) {
        let (point, at) = own.iter().max_by_key(|(_, at)| at.0).expect("no chunk is empty");
        let name = match point.group.form {
            Form::Real => point.group.name.clone(),
            Form::Simulated | Form::Model => point.group.title(),
        };
        let lines = vec![font::shorten_in(Weight::Bold, &name, SMALL, 220)];
        labels.push((**at, Label { lines, weight: Weight::Bold, colour: INK }));
    }
    for crowd in crowds {
        let first = &points[crowd[0]];
        let numbers = ranges(crowd.iter().map(|at| points[*at].line.number)).join(", ");
        let text = format!("{numbers}{}", if first.is_open { " ?" } else { "" });
        let (lines, colour) = (vec![font::shorten(&text, SMALL, 160)], first.harm.colour());
        labels.push((pixels[crowd[0]], Label { lines, weight: Weight::Regular, colour }));
    }
    labels
}

/// Ascending numbers, with each run of consecutive ones as "3–5".
fn ranges(numbers: impl Iterator<Item = usize>) -> Vec<String> {
    let numbers: Vec<usize> = numbers.collect();
    let runs = numbers.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
        [first, .., last] => format!("{first}–{last}"),
        _ => run[0].to_string(),
    });
    runs.collect()
}

/// The marker of each system, to the right of the plot.
fn legend(scene: &mut Scene, points: &[Point<'_>]) {
    let mut firsts: Vec<&Point<'_>> = points.iter().collect();
    firsts.dedup_by_key(|point| (point.series, point.group.form));
    let room = ((PLOT.3 - PLOT.1) / LEGEND_STEP) as usize - 1;
    let (x, mut y) = (PLOT.2 + 24, PLOT.1 + 10);
    for point in firsts.iter().take(room) {
        point.draw_marker(scene, (x, y));
        let form = format!(" ({})", point.group.form.word());
        let width = WIDTH - x - 22 - font::width(&form, SMALL);
        let text = font::shorten(&point.group.name, SMALL, width) + &form;
        scene.text((x + 16, y + 4), &text, SMALL, INK, Anchor::Start);
        y += LEGEND_STEP;
    }
    if firsts.len() > room {
        let more = format!("and {} more", firsts.len() - room);
        scene.text((x + 16, y + 4), &more, SMALL, SOFT, Anchor::Start);
    }
}

/// The meaning of the signs that occur.
fn signs(points: &[Point<'_>]) -> Vec<LegendEntry<'static>> {
    let centre = |at: Rect| ((at.0 + at.2) / 2, at.1 + 6);
    let mut entries: Vec<LegendEntry<'static>> = Vec::new();
    for (is_hollow, words) in [(false, "filled: real"), (true, "hollow: model or simulated")] {
        let draw = move |scene: &mut Scene, at| scene.circle(centre(at), 6, SOFT, !is_hollow);
        entries.push((Box::new(draw), words));
    }
    for (harm, words) in [
        (Harm::Loss, "acknowledged writes lost"),
        (Harm::Other, "duplicates, two leaders, or broken in another way"),
    ] {
        if points.iter().any(|point| point.harm == harm) {
            let draw = move |scene: &mut Scene, at| _ = harm.draw(scene, centre(at));
            entries.push((Box::new(draw), words));
        }
    }
    if points.iter().any(|point| point.is_bound) {
        let draw = move |scene: &mut Scene, at: Rect| style::arrow(scene, (at.0 + 6, at.1 + 6));
        entries.push((Box::new(draw), "still down when a run ended"));
    }
    entries
}

fn notes(systems: &Systems<'_>, points: &[Point<'_>]) -> String {
    let mut text =
        "Loads, faults and timeouts differ between points, so there is no frontier.".to_owned();
    if points.iter().any(|point| point.is_open) {
        text += " ?: inconclusive, or losses were not measured.";
    }
    let lines = systems.lines().map(|(_, line)| line);
    let missing: Vec<usize> =
        lines.filter(|line| point::downtime_ms(line).is_none()).map(|line| line.number).collect();
    let rows = match missing.len() {
        0 => return text,
        1 => format!("row {}", missing[0]),
        2..=NAMED_MAX => format!("rows {}", list(ranges(missing.into_iter()))),
        many => plural(many as u64, "row"),
    };
    text + &format!(" Not shown, for lack of a downtime: {rows}.")
}
