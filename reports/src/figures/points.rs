//! Pairs of numbers from several sources, such as simulated beside measured ones.

use super::panel::Panel;
use super::{Figure, style};
use crate::axis::Axis;
use crate::scene::{Anchor, Rect, Scene};
use crate::style::{INK, LegendEntry, SOFT, TEXT, WIDTH};

const HEIGHT: i32 = 360;
const LEFT: i32 = 84;
/// Share of an axis that stays free beyond the outermost values.
const PAD: f64 = 0.04;

/// Points of one source.
pub struct Series {
    pub name: String,
    pub points: Vec<(f64, f64)>,
}

/// Draws all points over two axes that begin at 0.
pub fn points(name: &str, title: &str, axes: (&str, &str), series: &[Series]) -> Figure {
    with_lines(name, title, axes, series, &[])
}

/// The same with lines through the origin, by their slopes. The first is solid, and the others dashed.
pub fn with_lines(
    name: &str,
    title: &str,
    axes: (&str, &str),
    series: &[Series],
    slopes: &[f64],
) -> Figure {
    let mut scene = Scene::new(WIDTH, 0, title);
    style::title(&mut scene, title);
    let mut entries: Vec<LegendEntry<'_>> = Vec::new();
    for (nth, series) in series.iter().enumerate() {
        let sign = move |scene: &mut Scene, Rect(left, top, right, bottom): Rect| {
            style::marker(scene, ((left + right) / 2, (top + bottom) / 2), nth, false);
        };
        entries.push((Box::new(sign), &series.name));
    }
    let top = style::legend(&mut scene, (20, 52), &entries) + 40;
    let most = |of: fn(&(f64, f64)) -> f64| {
        series.iter().flat_map(|series| &series.points).map(of).fold(1.0, f64::max)
    };
    let widest = most(|(x, _)| *x);
    let highest = most(|(_, y)| *y);
    let axis = |most: f64| Axis::over(-PAD * most, (1.0 + PAD) * most);
    let area = Rect(LEFT, top, WIDTH - 30, top + HEIGHT);
    let panel = Panel { area, x: axis(widest), y: axis(highest) };
    panel.draw(&mut scene, true);
    scene.outline(area, SOFT);
    scene.text((LEFT, top - 10), axes.1, TEXT, INK, Anchor::Start);
    for (nth, slope) in slopes.iter().enumerate() {
        let x = widest.min(highest / slope);
        let from = panel.at(0.0, 0.0);
        let to = panel.at(x, x * slope);
        if nth == 0 { scene.line(&[from, to], SOFT, 1) } else { scene.dashed(from, to, 5, SOFT) }
    }
    for (nth, series) in series.iter().enumerate() {
        for (x, y) in &series.points {
            style::marker(&mut scene, panel.at(*x, *y), nth, false);
        }
    }
    let middle = (LEFT + WIDTH - 30) / 2;
    scene.text((middle, top + HEIGHT + 38), axes.0, TEXT, INK, Anchor::Middle);
    scene.height = top + HEIGHT + 54;
    Figure { name: name.to_string(), scene }
}
