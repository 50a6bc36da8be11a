//! The labels in a panel of a trade-off figure. Each curve has its name at one of its points, and
//! each point has its value and its remarks.

use super::dot::Dot;
use super::remarks::Remark;
use super::text::{self, Line};
use crate::figures::labels::{Pixel, Place, Placer};
use crate::font::Weight;
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{self, MARKER, PAPER, SMALL, TEXT};

/// The most labels of each kind, names and values, for which a place is sought.
const LABELS_MAX: usize = 60;
/// The most curves whose names are placed again in another order.
const REARRANGED_MAX: usize = 8;
/// The most points of a curve at which its name is tried.
const TRIED_MAX: usize = 6;
/// A name is better at an end of its curve, by this cost of a [`Place`].
const INNER_COST: i64 = 60;
const WIDTH_MAX: i32 = 190;
/// The space to the left and to the right of a label.
const MARGIN: i32 = 2;

/// A point at its pixel.
pub(super) struct Placed<'a> {
    pub dot: &'a Dot<'a>,
    pub at: Pixel,
    pub remarks: Vec<Remark>,
}

/// Consecutive points of a curve that cover each other, and share a label.
type Cluster<'p, 'a> = &'p [Placed<'a>];

/// Draws the labels of a plot that is `width` pixels wide. Returns the points whose name or remarks
/// found no room.
pub(super) fn draw<'p, 'a>(
    scene: &mut Scene,
    placer: &mut Placer,
    curves: &'p [Vec<Placed<'a>>],
    width: i32,
) -> Vec<&'p Placed<'a>> {
    let mut curves: Vec<Vec<Cluster<'p, 'a>>> = curves.iter().map(|own| clusters(own)).collect();
    curves.sort_by_key(|curve| !curve.iter().any(|cluster| has_pick(cluster)));
    let points: Vec<Pixel> = curves.iter().flatten().map(|cluster| cluster[0].at).collect();
    let markers = placer.solid.len();
    let room = WIDTH_MAX.min(width * 2 / 3);
    let find = |placer: &Placer, cluster: Cluster<'_, '_>, lines: &[Line]| {
        let size = (text::width(lines) + 2 * MARGIN, text::height(lines));
        placer.find(size, cluster[0].at, &points, markers)
    };
    let mut unlabelled = Vec::new();
    let mut rest = Vec::new();
    let names = arrange(placer, &curves, room, &find);
    for (curve, name) in curves.iter().zip(&names) {
        match name {
            Some(name) => write(scene, placer, curve[name.cluster], name.place, &name.lines),
            None => unlabelled.push(&curve[0][0]),
        }
        let others = curve.iter().enumerate();
        let others = others.filter(|(at, _)| name.as_ref().is_none_or(|name| name.cluster != *at));
        rest.extend(others.map(|(_, cluster)| (*cluster, !is_uniform(curve))));
    }
    rest.sort_by_key(|(cluster, _)| !has_pick(cluster));
    for (nth, (cluster, with_remarks)) in rest.into_iter().enumerate() {
        let remarks = if with_remarks { remarks(cluster, room) } else { Vec::new() };
        let has_remarks = !remarks.is_empty();
        let lines = [value(cluster, room), remarks].concat();
        let is_wanted = nth < LABELS_MAX && !lines.is_empty();
        let place = is_wanted.then(|| find(placer, cluster, &lines)).flatten();
        match place.filter(|place| !place.misleads) {
            Some(place) => write(scene, placer, cluster, place, &lines),
            None => unlabelled.extend(has_remarks.then_some(&cluster[0])),
        }
    }
    unlabelled
}

/// The label with the name of a curve.
struct Name {
    /// The place of its cluster in the curve.
    cluster: usize,
    place: Place,
    lines: Vec<Line>,
    cost: i64,
}

/// Finds the best place for the label of a cluster.
type Find<'f> = dyn Fn(&Placer, Cluster<'_, '_>, &[Line]) -> Option<Place> + 'f;

/// Finds a place for the name of each curve. The first names may take the only room of a later one,
/// so that one then gets to choose first, until all have a place or the attempts are used up.
fn arrange(
    placer: &Placer,
    curves: &[Vec<Cluster<'_, '_>>],
    room: i32,
    find: &Find,
) -> Vec<Option<Name>> {
    let mut order: Vec<usize> = (0..curves.len().min(LABELS_MAX)).collect();
    let mut best: Option<(usize, Vec<Option<Name>>)> = None;
    let attempts = if curves.len() <= REARRANGED_MAX { 2 * curves.len() } else { 1 };
    for _ in 0..attempts {
        let mut placer = placer.clone();
        let mut names: Vec<Option<Name>> = curves.iter().map(|_| None).collect();
        for &nth in &order {
            names[nth] = name(&placer, &curves[nth], room, find);
            if let Some(name) = &names[nth] {
                placer.take(curves[nth][name.cluster][0].at, name.place);
            }
        }
        let missing = names.iter().filter(|name| name.is_none()).count();
        let unplaced = order.iter().position(|nth| names[*nth].is_none());
        if best.as_ref().is_none_or(|(fewest, _)| missing < *fewest) {
            best = Some((missing, names));
        }
        let Some(unplaced @ 1..) = unplaced else { break };
        order[..=unplaced].rotate_right(1);
    }
    best.map_or_else(Vec::new, |(_, names)| names)
}

/// The best label for a curve that cannot be taken for that of another point.
fn name(placer: &Placer, curve: &[Cluster<'_, '_>], room: i32, find: &Find) -> Option<Name> {
    let mut names = Vec::new();
    for (at, cluster) in curve.iter().enumerate().rev().take(TRIED_MAX) {
        let lines = named(cluster, is_uniform(curve), room);
        if let Some(place) = find(placer, cluster, &lines).filter(|place| !place.misleads) {
            let is_inner = at > 0 && at + 1 < curve.len();
            let cost = place.cost + if is_inner { INNER_COST } else { 0 };
            names.push(Name { cluster: at, place, lines, cost });
        }
    }
    names.into_iter().min_by_key(|name| name.cost)
}

/// Whether all remarks are about the whole curve. They then stand once, below its name.
fn is_uniform(curve: &[Cluster<'_, '_>]) -> bool {
    curve.iter().all(|cluster| cluster[0].remarks == curve[0][0].remarks)
}

fn clusters<'p, 'a>(curve: &'p [Placed<'a>]) -> Vec<Cluster<'p, 'a>> {
    let mut clusters = Vec::new();
    let mut rest = curve;
    while let Some(first) = rest.first() {
        let is_with_first = |other: &&Placed<'_>| {
            let distance = (other.at.0 - first.at.0).abs().max((other.at.1 - first.at.1).abs());
            distance <= MARKER && other.remarks == first.remarks
        };
        let (cluster, after) = rest.split_at(rest.iter().take_while(is_with_first).count());
        clusters.push(cluster);
        rest = after;
    }
    clusters
}

fn has_pick(cluster: Cluster<'_, '_>) -> bool {
    cluster.iter().any(|placed| placed.dot.is_pick)
}

/// The label of a cluster with the name of its curve.
fn named(cluster: Cluster<'_, '_>, remarks_first: bool, room: i32) -> Vec<Line> {
    let entry = cluster[0].dot.entry;
    let name =
        text::lines(&entry.curve, TEXT, Weight::Bold, style::text_colour(entry.series), room);
    let value = value(cluster, room);
    let remarks = remarks(cluster, room);
    if remarks_first { [name, remarks, value] } else { [name, value, remarks] }.concat()
}

/// "250ms", or "250ms to 2s" for several points.
fn value(cluster: Cluster<'_, '_>, room: i32) -> Vec<Line> {
    let values = cluster.iter().filter_map(|placed| Some(&*placed.dot.entry.value.as_ref()?.0));
    let words = match values.collect::<Vec<&str>>()[..] {
        [] => String::new(),
        [only] => only.to_owned(),
        [first, .., last] => format!("{first} to {last}"),
    };
    let colour = style::text_colour(cluster[0].dot.entry.series);
    text::lines(&words, TEXT, Weight::Regular, colour, room)
}

fn remarks(cluster: Cluster<'_, '_>, room: i32) -> Vec<Line> {
    let lines =
        |(words, colour): &Remark| text::lines(words, SMALL, Weight::Regular, *colour, room);
    cluster[0].remarks.iter().flat_map(lines).collect()
}

/// Writes a label on blank paper. It is aligned towards its point, where it stays in a narrower font.
fn write(
    scene: &mut Scene,
    placer: &mut Placer,
    of: Cluster<'_, '_>,
    place: Place,
    lines: &[Line],
) {
    let area = place.area;
    let at = of[0].at;
    let middle = (area.0 + area.2) / 2;
    let quarter = (area.2 - area.0) / 4;
    let (x, anchor) = if at.0 < middle - quarter {
        (area.0 + MARGIN, Anchor::Start)
    } else if at.0 > middle + quarter {
        (area.2 - MARGIN, Anchor::End)
    } else {
        (middle, Anchor::Middle)
    };
    scene.rect(Rect(area.0 + 1, area.1 + 2, area.2 - 1, area.3 - 2), PAPER);
    text::write(scene, (x, area.1), anchor, lines);
    placer.take(at, place);
    place.lead(scene, at, style::text_colour(of[0].dot.entry.series));
}
