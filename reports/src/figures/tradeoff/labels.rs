//! The labels of the points of a trade-off plot.

use super::mark::{self, Mark};
use super::names::Names;
use crate::figures::labels::{Label, Pixel};
use crate::font::{self, Weight};
use crate::style::{INK, MARKER, RED, SMALL, SOFT};
use aftermath_record::frontier::{Frontier, Point};
use aftermath_record::grid::clean;
use aftermath_record::words::distinct;
use std::collections::BTreeMap;

/// The most labels of a plot.
const LABELS_MAX: usize = 200;
/// The most points that one label lists.
const LINES_MAX: usize = 4;
const WIDTH_MAX: i32 = 260;

/// The labels of points at these pixels, the most important first.
pub(super) fn of(
    points: &[Point<'_>],
    pixels: &[Pixel],
    frontiers: &[Frontier],
    names: &Names,
) -> Vec<(Pixel, Label)> {
    let mut labels = Vec::new();
    for group in groups(points, pixels, names) {
        let own: Vec<&Point<'_>> = group.iter().map(|at| &points[*at]).collect();
        let is_best = frontiers.iter().any(|best| group.iter().any(|at| best.points.contains(at)));
        let (weight, colour) = if own.iter().any(|point| mark::harm(point).is_some()) {
            (Weight::Bold, RED)
        } else if is_best {
            (Weight::Bold, INK)
        } else {
            (Weight::Regular, SOFT)
        };
        let lines = lines(&own, points, names).into_iter().filter(|line| !line.is_empty());
        let lines = lines.map(|line| font::shorten_in(weight, &clean(&line), SMALL, WIDTH_MAX));
        labels.push((pixels[group[0]], Label { lines: lines.collect(), weight, colour }));
    }
    labels.retain(|(_, label)| !label.lines.is_empty());
    labels.sort_by_key(|(_, label)| (label.colour != RED, label.weight != Weight::Bold));
    labels
}

/// The indices of the points that share a label: consecutive ones of a series that cover each other.
fn groups(points: &[Point<'_>], pixels: &[Pixel], names: &Names) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut last_group: BTreeMap<_, usize> = BTreeMap::new();
    for (at, point) in points.iter().enumerate() {
        let key = names.curve(point.row).unwrap_or((names.series_of(point.row), Vec::new()));
        let shared = last_group.get(&key).copied().filter(|group| {
            let (a, b) = (pixels[groups[*group][0]], pixels[at]);
            (a.0 - b.0).abs().max((a.1 - b.1).abs()) <= MARKER
        });
        if let Some(group) = shared {
            groups[group].push(at);
        } else {
            last_group.insert(key, groups.len());
            groups.push(vec![at]);
        }
    }
    groups.truncate(LABELS_MAX);
    groups
}

/// The text for a group of points. It has signs unless the legend gives the series one guarantee.
fn lines(group: &[&Point<'_>], all: &[Point<'_>], names: &Names) -> Vec<String> {
    let (first, series) = (group[0], names.series_of(group[0].row));
    let siblings = all.iter().filter(|point| names.series_of(point.row) == series);
    let (guarantee, series) = (mark::guarantee(first), &names.series[series]);
    let is_whole_series = siblings.clone().count() == group.len();
    let is_uniform = group.iter().all(|point| mark::guarantee(point) == guarantee);
    let signed = |point: &Point<'_>, name: String| {
        format!("{} {name}", mark::guarantee(point).chars().next().unwrap_or('?'))
    };
    let name = match group {
        [_, .., last] if names.curve(first.row).is_some() => {
            format!("{} to {}", names.label(first.row), names.label(last.row))
        }
        _ => distinct(group.iter().map(|point| names.label(point.row))).join(", "),
    };
    if !is_uniform {
        let each = group.iter().take(LINES_MAX).map(|point| signed(point, names.label(point.row)));
        is_whole_series.then(|| series.clone()).into_iter().chain(each).collect()
    } else if let Some((what, counts)) = mark::harm(first) {
        let is_named = is_whole_series || names.labels_series();
        let subject = if is_named { series.clone() } else { format!("{series} ({name})") };
        if font::width(&subject, SMALL) > WIDTH_MAX / 3 {
            vec![subject, what.to_owned(), counts]
        } else {
            vec![format!("{subject} {what}"), counts]
        }
    } else if siblings.into_iter().all(|point| Mark::of(point) == Mark::Clean) {
        vec![name]
    } else {
        vec![signed(first, name)]
    }
}
