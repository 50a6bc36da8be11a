//! The texts around a trade-off plot: the legend, and what to pick on each frontier.

use super::chart::{Chart, band};
use super::mark::{self, Mark, UNBOUNDED};
use super::names::Names;
use crate::font::{self, Weight};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{self, INK, LINE, SMALL, SOFT, TEXT};
use aftermath_record::frontier::{Frontier, Point};
use aftermath_record::grid::{clean, wrap};
use aftermath_record::measure::{Extent, is_benefit, title};
use aftermath_record::quantity::Quantity;
use aftermath_record::words::plural;
use std::collections::{BTreeMap, BTreeSet};

/// The most lines in the table of a frontier.
const CHOICES_MAX: usize = 12;
/// A narrower part of a strip has no name, pixels.
const NAMED_MIN: i32 = 16;
const LINE_HEIGHT: i32 = 18;

/// Each series with the guarantees that its points showed, as many as fit into `area`; returns
/// the bottom.
pub(super) fn legend(scene: &mut Scene, area: Rect, points: &[Point<'_>], names: &Names) -> i32 {
    let mut series: BTreeMap<usize, BTreeSet<(Mark, String)>> = BTreeMap::new();
    for point in points {
        let observed = (Mark::of(point), mark::guarantee(point));
        series.entry(names.series_of(point.row)).or_default().insert(observed);
    }
    let (left, room, mut y) = (area.0 + 30, area.2 - area.0 - 30, area.1 + 12);
    for (nth, (index, guarantees)) in series.iter().enumerate() {
        let name = wrap(&clean(&names.series[*index]), (room / 7) as usize);
        let lines = guarantees.iter().flat_map(|(mark, words)| {
            let words = clean(words).replace(", ≠", "; ≠");
            let lines = words.split("; ").flat_map(|part| wrap(part, (room * 2 / 13) as usize));
            lines.map(|line| (mark.colour(), line)).collect::<Vec<_>>()
        });
        let mut lines: Vec<_> = lines.collect();
        if lines.iter().any(|(_, line)| line == UNBOUNDED) {
            lines.retain(|(_, line)| line != UNBOUNDED);
            lines.push((SOFT, UNBOUNDED.to_owned()));
        }
        if y + 15 * (name.len() + lines.len()) as i32 > area.3 {
            let rest = format!("… and {} more", series.len() - nth);
            scene.text((left, y), &rest, SMALL, SOFT, Anchor::Start);
            break;
        }
        let mark = guarantees.last().map_or(Mark::Clean, |(mark, _)| *mark);
        mark.draw(scene, (area.0 + 12, y - 4), *index);
        for line in name {
            scene.text((left, y), &font::shorten(&line, TEXT, room), TEXT, INK, Anchor::Start);
            y += 15;
        }
        for (colour, line) in lines {
            scene.text((left, y), &font::shorten(&line, SMALL, room), SMALL, colour, Anchor::Start);
            y += 15;
        }
        y += 10;
    }
    y
}

/// Draws a bar under the plot that has the colour of the best series at each `x`, unless it is
/// always the same; returns its bottom.
pub(super) fn strip(
    scene: &mut Scene,
    top: i32,
    chart: &Chart<'_>,
    on_frontier: &[&Point<'_>],
    names: &Names,
) -> i32 {
    let series = |point: &Point<'_>| names.series_of(point.row);
    let runs: Vec<_> = on_frontier.chunk_by(|a, b| series(a) == series(b)).collect();
    if runs.len() < 2 {
        return top;
    }
    let mut spans = Vec::new();
    for (nth, run) in runs.iter().enumerate() {
        let from = chart.at(run[0]).0;
        let next = runs.get(nth + 1).map(|next| chart.at(next[0]).0);
        let to = next.unwrap_or_else(|| chart.worst_end(run[0].x.quantity));
        spans.push((from.min(to), from.max(to), series(run[0])));
    }
    spans.sort_by_key(|(left, right, _)| left - right);
    let mut taken: Vec<Rect> = Vec::new();
    for (left, right, index) in spans {
        scene.rect(Rect(left, top + 16, right.max(left + 2), top + 24), style::colour(index));
        let name = font::shorten(&clean(&names.series[index]), SMALL, 160);
        let (middle, half) = ((left + right) / 2, font::width(&name, SMALL) / 2 + 4);
        // A name goes below the bar, or above it if a neighbour is in the way.
        let places = [top + 37, top + 11].map(|y| Rect(middle - half, y - 9, middle + half, y));
        let free =
            places.into_iter().find(|place| taken.iter().all(|other| other.overlap(*place) == 0));
        if let Some(place) = free.filter(|_| right - left >= NAMED_MIN) {
            scene.text((middle, place.3), &name, SMALL, INK, Anchor::Middle);
            taken.push(place);
        }
    }
    scene.bold((chart.area.0 - 6, top + 24), "pick", SMALL, INK, Anchor::End);
    top + 40
}

/// The heading of the nth frontier, beside a sample of its line; returns its bottom.
pub(super) fn heading(scene: &mut Scene, top: i32, nth: usize, frontier: &Frontier) -> i32 {
    let (colour, width) = band(nth);
    let half = width as i32 / 2;
    scene.rect(Rect(20, top + 10 - half, 46, top + 10 + half), colour);
    let text = clean(&format!("Pareto frontier for {}", frontier.guarantee.words()));
    let text = font::shorten_in(Weight::Bold, &text, TEXT, scene.width - 80);
    scene.bold((54, top + 14), &text, TEXT, INK, Anchor::Start);
    top + 18
}

/// The worst value of an extent. Times and shares bring their own unit.
fn with_unit(extent: Extent) -> String {
    let unit = match extent.quantity {
        Quantity::SavedBytes | Quantity::BytesPerWrite | Quantity::CheckpointBytes => " bytes",
        Quantity::RetainedMax => " tuples",
        _ => "",
    };
    extent.worst_text() + unit
}

/// The points of a frontier as a table; returns its bottom.
pub(super) fn choices(scene: &mut Scene, top: i32, points: &[&Point<'_>], names: &Names) -> i32 {
    let Some(first) = points.first() else { return top };
    let [need, cost, pick] = [200, 360, 390];
    let sign = if is_benefit(first.x.quantity) { "≥" } else { "≤" };
    let mut y = top + LINE_HEIGHT;
    for (x, extent) in [(need, first.x), (cost, first.y)] {
        scene.text(
            (x, y),
            &font::shorten(title(extent.quantity), SMALL, 150),
            SMALL,
            SOFT,
            Anchor::End,
        );
    }
    scene.text((pick, y), "pick", SMALL, SOFT, Anchor::Start);
    scene.line(&[(84, y + 5), (scene.width - 20, y + 5)], LINE, 1);
    y += 2;
    for point in points.iter().take(CHOICES_MAX) {
        y += LINE_HEIGHT;
        scene.text((need, y), &format!("{sign} {}", with_unit(point.x)), TEXT, INK, Anchor::End);
        scene.text((cost, y), &with_unit(point.y), TEXT, INK, Anchor::End);
        style::marker(scene, (pick + 7, y - 4), names.series_of(point.row), false);
        let mut name = clean(&names.full(point.row));
        if point.row.observed.memory_bounded == Some(false) {
            name += &format!(" ({UNBOUNDED})");
        }
        let name = font::shorten(&name, TEXT, scene.width - pick - 42);
        scene.text((pick + 22, y), &name, TEXT, INK, Anchor::Start);
    }
    if points.len() > CHOICES_MAX {
        y += LINE_HEIGHT;
        let rest = format!("… and {}", plural((points.len() - CHOICES_MAX) as u64, "more point"));
        scene.text((pick, y), &rest, SMALL, SOFT, Anchor::Start);
    }
    y + 6
}
