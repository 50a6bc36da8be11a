//! A search over one setting: the share of runs in which something was found, and a number, against
//! the value, with the border marked.

mod names;

use super::panel::Panel;
use super::text::{EDGE, headed, lines};
use crate::axis::Axis;
use crate::font::Weight;
use crate::scene::{Anchor, Rect, Scene};
use crate::search::{Curve, Point, Search, Unit, Value, answer};
use crate::style::{self, INK, SOFT, TEXT, WIDTH};
use aftermath_record::words::capital;
use aftermath_record::words::shown_case;

const HEIGHT: i32 = 200;
const LEFT: i32 = 84;
/// Share of an axis that stays free beyond the outermost values.
const PAD: f64 = 0.04;

struct Drawn {
    case: String,
    /// Its name and what was found.
    finding: String,
    series: usize,
    points: Vec<DrawnPoint>,
    /// The two values between which the search found a border.
    border: Option<(f64, f64)>,
}

/// The point of a curve at one value.
struct DrawnPoint {
    at: f64,
    /// Share of the runs in which it was found, percent; `None` if that is undecided.
    found: Option<f64>,
    /// Mean of the quantity, if there is one.
    mean: Option<f64>,
}

/// The unit of an axis: that of tables, or seconds for long times.
#[derive(Clone, Copy)]
enum Scale {
    Seconds,
    Of(Unit),
}

impl Scale {
    fn of(unit: Unit, mut values: impl Iterator<Item = f64>) -> Scale {
        let is_long = unit == Unit::Nanoseconds && values.any(|ns| ns >= 1e9);
        if is_long { Scale::Seconds } else { Scale::Of(unit) }
    }

    fn shown(self, number: f64) -> f64 {
        match self {
            Scale::Seconds => number / 1e9,
            Scale::Of(unit) => unit.shown(number),
        }
    }

    fn beside(self, name: &str) -> String {
        match self {
            Scale::Seconds => format!("{name}, s"),
            Scale::Of(unit) => unit.beside(name),
        }
    }
}

pub(crate) fn search(search: &Search) -> Scene {
    let condition = names::condition(search);
    let setting = names::setting(&search.parameter);
    let title = format!("{}, by {setting}", capital(&condition));
    let mut text = format!("Values from {} to {} were tried.", search.from, search.to);
    if search.curves.iter().any(|curve| curve.border.is_some()) {
        text += " A pale vertical line marks each threshold.";
    }
    let all = || search.curves.iter().flat_map(|curve| &curve.points);
    let x_scale = Scale::of(search.unit, all().map(|point| point.value.units as f64));
    let unit = search.quantity.as_ref().map_or(Unit::Count, |(_, unit)| *unit);
    let y_scale = Scale::of(unit, all().filter_map(|point| point.mean));
    let curves: Vec<Drawn> = curves(search, x_scale, y_scale);
    let (mut scene, mut bottom) = headed(WIDTH, &title, &text);
    let points = || curves.iter().flat_map(|curve| &curve.points);
    let least = points().map(|point| point.at).fold(f64::INFINITY, f64::min);
    let most = points().map(|point| point.at).fold(f64::NEG_INFINITY, f64::max);
    // Markers at the edges must not cover the text beside them.
    let pad = PAD * (most - least);
    let x = if least < most {
        Axis::over(least - pad, most + pad)
    } else {
        Axis::new(&[0.0, most.max(0.0)])
    };
    let found = match search.quantity {
        Some(_) => format!("Runs with {condition}, %"),
        None => format!("{} runs, %", capital(&condition)),
    };
    let mut panels = vec![(found, Axis::over(-100.0 * PAD, 100.0 * (1.0 + PAD)), false)];
    if let Some(quantity) = names::quantity(search) {
        let title = y_scale.beside(&format!("Mean {quantity}"));
        let largest = points().filter_map(|point| point.mean).fold(0.0, f64::max);
        let largest = if largest > 0.0 { largest } else { 1.0 };
        panels.push((title, Axis::over(-PAD * largest, (1.0 + PAD) * largest), true));
    }
    let setting = x_scale.beside(&capital(&setting));
    // Each case has its own panels, so that a strategy keeps its look.
    for curves in curves.chunk_by(|a, b| a.case == b.case) {
        let top = findings(&mut scene, curves, bottom + 6) + 44;
        for (nth, (title, y, mean)) in panels.iter().enumerate() {
            let top = top + nth as i32 * (HEIGHT + 50);
            bottom = top + HEIGHT;
            let area = Rect(LEFT, top, WIDTH - 30, bottom);
            let panel = Panel { area, x: x.clone(), y: y.clone() };
            panel.draw(&mut scene, nth + 1 == panels.len());
            scene.outline(area, SOFT);
            scene.text((LEFT, top - 10), title, TEXT, INK, Anchor::Start);
            for curve in curves {
                draw(&mut scene, &panel, curve, *mean);
            }
        }
        scene.text(((LEFT + WIDTH - 30) / 2, bottom + 38), &setting, TEXT, INK, Anchor::Middle);
        bottom += 54;
    }
    scene.height = bottom;
    scene
}

/// The curves in the units that are shown.
fn curves(search: &Search, x: Scale, y: Scale) -> Vec<Drawn> {
    let several = search.curves.iter().any(|curve| curve.case != search.curves[0].case);
    let at = |value: &Value| x.shown(value.units as f64);
    let point = |point: &Point| DrawnPoint {
        at: at(&point.value),
        found: (!point.is_undecided).then(|| 100.0 * point.found as f64 / point.runs.max(1) as f64),
        mean: point.mean.map(|mean| y.shown(mean)),
    };
    let strategies = Vec::from_iter(search.curves.iter().map(|curve| curve.strategy.clone()));
    let series = style::series_by_name(&strategies);
    let curve = |(curve, series): (&Curve, usize)| Drawn {
        case: curve.case.clone(),
        series,
        finding: finding(curve, several),
        points: curve.points.iter().map(point).collect(),
        border: curve.border.as_ref().map(|(before, after)| (at(before), at(after))),
    };
    search.curves.iter().zip(series).map(curve).collect()
}

fn draw(scene: &mut Scene, panel: &Panel, curve: &Drawn, mean: bool) {
    let Rect(_, top, _, bottom) = panel.area;
    let colour = style::colour(curve.series);
    if let Some((from, to)) = curve.border {
        let from = panel.at(from, 0.0).0;
        let to = panel.at(to, 0.0).0;
        scene.rect(Rect(from, top, to.max(from + 1), bottom), style::tint(colour, 0.35));
    }
    let value = |point: &DrawnPoint| if mean { point.mean } else { point.found };
    let pixels = curve.points.iter().map(|p| Some(panel.at(p.at, value(p)?)));
    let pixels: Vec<Option<(i32, i32)>> = pixels.collect();
    // The line has a gap where the value is unknown.
    for known in pixels.split(Option::is_none).filter(|known| known.len() > 1) {
        scene.line(&Vec::from_iter(known.iter().flatten().copied()), colour, 2);
    }
    let mut free = i32::MIN;
    for at in pixels.into_iter().flatten() {
        // Halving leaves points close together: where there is no room, the line says enough.
        if at.0 >= free {
            style::marker(scene, at, curve.series, false);
            free = at.0 + 2 * style::MARKER;
        }
    }
}

/// "passive-standby: in no run up to 51ms, in some runs from 52ms on".
fn finding(curve: &Curve, with_case: bool) -> String {
    let case = if with_case { format!("{} / ", shown_case(&curve.case)) } else { String::new() };
    let mut text = format!("{case}{}: {}", curve.strategy, answer(curve));
    if curve.crossings > 1 {
        text += &format!("; this is the first of {} changes", curve.crossings);
    }
    text
}

/// The finding of each curve beside its marker, below `y`. Returns where they end.
fn findings(scene: &mut Scene, curves: &[Drawn], mut y: i32) -> i32 {
    let left = EDGE + 24;
    for curve in curves {
        style::marker(scene, (EDGE + 8, y + 16), curve.series, false);
        y += 3;
        for line in lines(Weight::Regular, &curve.finding, 13, WIDTH - EDGE - left, 3) {
            y += 18;
            scene.text((left, y), &line, 13, INK, Anchor::Start);
        }
    }
    y
}

#[cfg(test)]
mod tests {
    use super::search;
    use crate::figures::tests::texts;
    use crate::search::{Search, Unit, tests::sample};

    #[test]
    fn the_figure_opens_with_its_findings_in_words() {
        let quantity = Some(("output.normal_again".to_owned(), Unit::Nanoseconds));
        let until = "output.normal_again > 50ms".to_owned();
        let texts = texts(&search(&Search { quantity, until, ..sample() }));
        assert_eq!(texts[0], "Recovery time > 50ms, by length of the fault");
        assert!(texts[2].ends_with("amnesia: in no run up to 51ms, in some runs from 52ms on"));
        assert!(texts.contains(&"b / amnesia: in no run at any value tried".to_owned()));
        assert!(texts.contains(&"Length of the fault, ms".to_owned()), "{texts:?}");
        assert!(texts.iter().all(|text| !text.contains("fault.0") && !text.contains('_')));
    }

    #[test]
    fn undecided_values_are_not_said_to_be_free_of_the_condition() {
        let mut open = Search { curves: sample().curves[1..].to_vec(), ..sample() };
        open.curves[0].points[0].is_undecided = true;
        assert!(texts(&search(&open))[2].starts_with("amnesia: inconclusive at 1 of"));
        open.curves[0].points.iter_mut().for_each(|point| point.is_undecided = true);
        assert_eq!(texts(&search(&open))[2], "amnesia: inconclusive at every value tried");
    }

    #[test]
    fn curves_with_and_without_borders_are_legible() {
        for quantity in [None, sample().quantity] {
            let both = Search { quantity, ..sample() };
            assert_eq!(search(&both).flaws(), [""; 0]);
            let second = Search { curves: both.curves[1..].to_vec(), ..both.clone() };
            assert_eq!(search(&second).flaws(), [""; 0]);
            let mut single = both;
            single.curves.truncate(1);
            single.curves[0].points.truncate(1);
            single.curves[0].border = None;
            assert_eq!(search(&single).flaws(), [""; 0]);
        }
    }
}
