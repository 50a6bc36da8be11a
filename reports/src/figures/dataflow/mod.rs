//! The operators of a run from left to right, with the one that a fault struck.

mod order;

use crate::font::{Weight, width_in};
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{INK, LOSS, PAPER, RED, SOFT};
use aftermath_record::timeline::Dataflow;

const SIZE: u32 = 13;
const HEIGHT: i32 = 34;
const GAP: i32 = 34;
const ROW: i32 = 52;

/// The picture; `struck` names the fault in two or three words.
pub(crate) fn dataflow(flow: &Dataflow, struck: &str) -> Scene {
    let mut depth = depths(flow);
    // An edge gets a free place in each column that it skips, so that it passes through no box.
    let mut paths = Vec::new();
    for &(from, to) in &flow.edges {
        let first = depth.len();
        depth.extend(depth[from] + 1..depth[to]);
        paths.push((from, first..depth.len(), to));
    }
    let links = paths.iter().flat_map(|(from, skipped, to)| {
        let way = || [*from].into_iter().chain(skipped.clone()).chain([*to]);
        way().zip(way().skip(1))
    });
    let mut columns = order::columns(&depth, &Vec::from_iter(links));
    let spare = flow.operators.iter().position(|operator| operator.struck && operator.spares > 0);
    // The spare stands right below its operator, so it needs a place if another box is there.
    let mut has_place = false;
    if let Some(at) = spare {
        let column = &mut columns[depth[at]];
        let below = column.iter().position(|node| *node == at).map_or(0, |row| row + 1);
        has_place = below < column.len();
        if has_place {
            column.insert(below, depth.len());
        }
    }
    let width = |at: usize| {
        flow.operators
            .get(at)
            .map_or(0, |operator| width_in(Weight::Bold, &operator.name, SIZE) + 26)
    };
    let tallest = columns.iter().map(Vec::len).max().unwrap_or(1) as i32;
    let top = 30;
    let mut places = vec![Rect(0, 0, 0, 0); depth.len() + usize::from(has_place)];
    let mut left = 8;
    for own in &columns {
        let widest = own.iter().map(|at| width(*at)).max().unwrap_or(0);
        let free = (tallest - own.len() as i32) * ROW / 2;
        for (row, at) in own.iter().enumerate() {
            let y = top + free + row as i32 * ROW;
            places[*at] = Rect(left, y, left + widest, y + HEIGHT);
        }
        left += widest + GAP;
    }
    let lanes = top + (tallest - 1) * ROW + HEIGHT;
    let bottom = spare.map_or(lanes, |at| lanes.max(places[at].3 + ROW - 8)) + 12;
    let names: Vec<&str> = flow.operators.iter().map(|operator| &*operator.name).collect();
    let about = format!("Dataflow: {}", names.join(", "));
    let mut scene = Scene::new(left - GAP + 16, bottom, &about);
    let middle = |rect: Rect| (rect.1 + rect.3) / 2;
    for (from, skipped, to) in paths {
        let from = places[from];
        let to = places[to];
        let start = (from.2, middle(from));
        let end = (to.0, middle(to));
        let through = places[skipped]
            .iter()
            .flat_map(|place| [place.0, place.2].map(|x| (x, middle(*place))));
        scene.line(&[vec![start], through.collect(), vec![end]].concat(), INK, 1);
        scene.area(&[end, (end.0 - 8, end.1 - 4), (end.0 - 8, end.1 + 4)], INK);
    }
    if let Some(at) = spare {
        let Rect(left, _, right, own) = places[at];
        let y = own + 16;
        let wide = width_in(Weight::Regular, "spare", SIZE) + 26;
        let left = (left + right - wide) / 2;
        let spare = Rect(left, y, left + wide, y + HEIGHT - 6);
        scene.dashed(((left + left + wide) / 2, own), ((left + left + wide) / 2, y), 3, SOFT);
        let Rect(a, b, c, d) = spare;
        for (from, to) in [((a, b), (c, b)), ((a, d), (c, d)), ((a, b), (a, d)), ((c, b), (c, d))] {
            scene.dashed(from, to, 3, INK);
        }
        scene.text(((a + c) / 2, middle(spare) + 4), "spare", SIZE, INK, Anchor::Middle);
    }
    for (operator, place) in flow.operators.iter().zip(&places) {
        let colour = if operator.struck { RED } else { INK };
        scene.rect(*place, if operator.struck { LOSS } else { PAPER });
        scene.outline(*place, colour);
        let at = ((place.0 + place.2) / 2, middle(*place) + 5);
        scene.bold(at, &operator.name, SIZE, INK, Anchor::Middle);
        if operator.struck {
            fault_sign(&mut scene, (place.2, place.1), 8);
        }
    }
    if let Some(at) = flow.operators.iter().position(|operator| operator.struck) {
        let half = width_in(Weight::Bold, struck, 12) / 2 + 4;
        let x = ((places[at].0 + places[at].2) / 2).clamp(half, (scene.width - half).max(half));
        // Above all rows, where no box is.
        scene.bold((x, top - 12), struck, 12, RED, Anchor::Middle);
    }
    scene
}

/// A red disc with a cross: here a fault struck.
pub(crate) fn fault_sign(scene: &mut Scene, at: (i32, i32), radius: i32) {
    scene.circle(at, radius, RED, true);
    scene.cross(at, radius / 2, PAPER, 2);
}

/// The number of operators before each one, along the longest way.
fn depths(flow: &Dataflow) -> Vec<usize> {
    let mut depths = vec![0; flow.operators.len()];
    // As often as there are operators: a way cannot be longer.
    for _ in 0..flow.operators.len() {
        for (from, to) in &flow.edges {
            depths[*to] = depths[*to].max((depths[*from] + 1).min(flow.operators.len() - 1));
        }
    }
    depths
}
