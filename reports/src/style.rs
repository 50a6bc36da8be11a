//! The house style of plots: colours and markers that are told apart without colour vision.

use crate::font;
use crate::scene::{Anchor, Colour, Rect, Scene};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::LazyLock;

/// Okabe and Ito's palette without its yellow, which is too light on white.
const PALETTE: [Colour; 7] = [
    (0, 114, 178),
    (230, 159, 0),
    (0, 158, 115),
    (204, 121, 167),
    (213, 94, 0),
    (86, 180, 233),
    (70, 70, 70),
];

/// The built-in strategies, in the order of their colours.
const BUILT_IN: [&str; PALETTE.len()] = [
    "active-standby",
    "passive-standby",
    "upstream-backup",
    "checkpoint-rollback",
    "amnesia",
    "uncoordinated",
    "communication-induced",
];

/// The colours of other names. They are legible on light and on dark paper.
const OTHERS: [Colour; 5] =
    [(136, 86, 208), (160, 106, 60), (128, 140, 20), (214, 40, 110), (20, 150, 170)];
/// The series that have these colours.
const OTHER_SERIES: Range<usize> = {
    let first = PALETTE.len() * SHAPES.len();
    first..first + OTHERS.len() * SHAPES.len()
};
/// The share of a series' colour in that of its text, percent. The rest is ink.
const IN_TEXT: u16 = 60;

pub(crate) const PAPER: Colour = (255, 255, 255);
pub(crate) const INK: Colour = (27, 29, 33);
pub(crate) const SOFT: Colour = (89, 95, 104);
pub(crate) const LINE: Colour = (227, 226, 222);
pub(crate) const TEAL: Colour = (11, 106, 102);
pub(crate) const OCHRE: Colour = (135, 84, 0);
pub(crate) const RED: Colour = (173, 36, 21);
pub(crate) const VIOLET: Colour = (107, 42, 154);
/// Areas of curves: outputs that are missing for a while, lost, or too many.
pub(crate) const MISSING: Colour = (211, 212, 215);
pub(crate) const LOSS: Colour = (233, 160, 149);
pub(crate) const EXTRA: Colour = (214, 174, 101);
/// Messages that are as always, late, again, gone or wrong.
pub(crate) const NORMAL: Colour = (138, 145, 154);
pub(crate) const LATE: Colour = (69, 141, 136);
pub(crate) const AGAIN: Colour = (185, 119, 10);
pub(crate) const GONE: Colour = (208, 74, 55);
pub(crate) const WRONG: Colour = (142, 79, 191);
/// Backgrounds: the time of a fault, and the possible and impossible operations of a witness.
pub(crate) const FAULT: Colour = (250, 235, 204);
pub(crate) const POSSIBLE: Colour = (226, 241, 239);
pub(crate) const IMPOSSIBLE: Colour = (251, 227, 222);

/// The names of these colours in the style sheet of the page, which has others for dark screens.
const VARIABLES: [(Colour, &str); 26] = [
    (PAPER, "paper"),
    (INK, "ink"),
    (SOFT, "soft"),
    (LINE, "line"),
    (TEAL, "teal"),
    (OCHRE, "ochre"),
    (RED, "red"),
    (VIOLET, "violet"),
    (MISSING, "missing"),
    (LOSS, "loss"),
    (EXTRA, "extra"),
    (NORMAL, "normal"),
    (LATE, "late"),
    (AGAIN, "again"),
    (GONE, "gone"),
    (WRONG, "wrong"),
    (FAULT, "ochre-ground"),
    (POSSIBLE, "teal-ground"),
    (IMPOSSIBLE, "red-ground"),
    (PALETTE[0], "series-1"),
    (PALETTE[1], "series-2"),
    (PALETTE[2], "series-3"),
    (PALETTE[3], "series-4"),
    (PALETTE[4], "series-5"),
    (PALETTE[5], "series-6"),
    (PALETTE[6], "series-7"),
];

/// The CSS for each colour of a picture, by its six hexadecimal digits.
static ON_PAGE: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let hex = |(r, g, b): Colour| format!("{r:02X}{g:02X}{b:02X}");
    let variable = |(colour, name): (Colour, &str)| (hex(colour), format!("var(--{name})"));
    let mut css = BTreeMap::from(VARIABLES.map(variable));
    for series in (0..PALETTE.len()).chain(OTHER_SERIES.take(OTHERS.len())) {
        let (r, g, b) = colour(series);
        let own = css.entry(hex((r, g, b))).or_insert_with(|| format!("rgb({r} {g} {b})"));
        let text = format!("color-mix(in srgb, {own} {IN_TEXT}%, var(--ink))");
        css.insert(hex(text_colour(series)), text);
    }
    css
});

/// A picture whose colours are those of the page that it stands in.
pub(crate) fn for_page(svg: &str) -> String {
    let mut parts = svg.split('#');
    let mut page = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        // With the quotes, it is the value of an attribute and no part of a name.
        let is_value = page.ends_with("=\"") && part.as_bytes().get(6) == Some(&b'"');
        match part.get(..6).filter(|_| is_value).and_then(|hex| ON_PAGE.get(hex)) {
            Some(css) => page.extend([css.as_str(), &part[6..]]),
            None => page.extend(["#", part]),
        }
    }
    page
}

/// Width of all plots, pixels.
pub(crate) const WIDTH: i32 = 900;
pub(crate) const TEXT: u32 = 12;
pub(crate) const SMALL: u32 = 11;
/// Space that a marker takes to every side.
pub(crate) const MARKER: i32 = 7;

/// Shapes, as corners in sevenths of [`MARKER`]; the first one is a circle and has none. As
/// there are six of them and seven colours, 42 series differ.
const SHAPES: [&[(i32, i32)]; 6] = [
    &[],
    &[(-6, -6), (6, -6), (6, 6), (-6, 6)],
    &[(0, -8), (8, 6), (-8, 6)],
    &[(0, -8), (8, 0), (0, 8), (-8, 0)],
    &[(0, 8), (8, -6), (-8, -6)],
    &[
        (-2, -7),
        (2, -7),
        (2, -2),
        (7, -2),
        (7, 2),
        (2, 2),
        (2, 7),
        (-2, 7),
        (-2, 2),
        (-7, 2),
        (-7, -2),
        (-2, -2),
    ],
];

/// The colour of a series.
pub(crate) fn colour(series: usize) -> Colour {
    if OTHER_SERIES.contains(&series) {
        OTHERS[series % OTHERS.len()]
    } else {
        PALETTE[series % PALETTE.len()]
    }
}

/// The colour of a series, dark enough for small text.
pub(crate) fn text_colour(series: usize) -> Colour {
    let mix = |own: u8, ink: u8| {
        ((u16::from(own) * IN_TEXT + u16::from(ink) * (100 - IN_TEXT)) / 100) as u8
    };
    let (r, g, b) = colour(series);
    (mix(r, INK.0), mix(g, INK.1), mix(b, INK.2))
}

/// The series of each name in one figure. It depends on the name alone, unless two names would look
/// the same: then the later one in the alphabet takes a look that is free.
pub(crate) fn series_by_name(names: &[String]) -> Vec<usize> {
    let wanted = |name: &str| {
        // FNV-1a, which no release of Rust changes.
        let hash = name
            .bytes()
            .fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
        let built_in = BUILT_IN.iter().position(|own| *own == name);
        built_in.unwrap_or(OTHER_SERIES.start + hash as usize % OTHER_SERIES.len())
    };
    let mut series: BTreeMap<&String, usize> =
        names.iter().map(|name| (name, wanted(name))).collect();
    let mut taken = BTreeSet::new();
    let clashing: Vec<&mut usize> =
        series.values_mut().filter(|own| !taken.insert(**own)).collect();
    let free = OTHER_SERIES.chain(BUILT_IN.len()..OTHER_SERIES.start);
    for (own, free) in clashing.into_iter().zip(free.filter(|own| !taken.contains(own))) {
        *own = free;
    }
    names.iter().map(|name| series[name]).collect()
}

/// A colour with some share of it left, the rest white.
pub(crate) fn tint((r, g, b): Colour, share: f64) -> Colour {
    let mix = |c: u8| (255.0 - (255.0 - f64::from(c)) * share).round() as u8;
    (mix(r), mix(g), mix(b))
}

/// Black or white, whichever is easier to read on a colour.
pub(crate) fn ink_on((r, g, b): Colour) -> Colour {
    let light = 299 * u32::from(r) + 587 * u32::from(g) + 114 * u32::from(b);
    if light > 128_000 { INK } else { (255, 255, 255) }
}

/// Draws the marker of a series; hollow: it lacks evidence.
pub(crate) fn marker(scene: &mut Scene, at: (i32, i32), series: usize, hollow: bool) {
    let shape = SHAPES[series % SHAPES.len()];
    let (fill, edge) =
        if hollow { ((255, 255, 255), colour(series)) } else { (colour(series), INK) };
    if shape.is_empty() {
        scene.circle(at, MARKER - 1, fill, true);
        return scene.circle(at, MARKER - 1, edge, false);
    }
    let mut corners: Vec<_> = shape.iter().map(|(x, y)| (at.0 + x, at.1 + y)).collect();
    scene.area(&corners, fill);
    corners.push(corners[0]);
    scene.line(&corners, edge, 1);
}

/// The length of an [`arrow`].
pub(crate) const ARROW: i32 = 14;

/// An arrow to the right, for a value that is a lower bound.
pub(crate) fn arrow(scene: &mut Scene, (x, y): (i32, i32)) {
    let tip = x + ARROW;
    scene.line(&[(x, y), (tip, y)], INK, 1);
    scene.line(&[(tip - 4, y - 3), (tip, y), (tip - 4, y + 3)], INK, 1);
}

/// The title of a picture.
pub(crate) fn title(scene: &mut Scene, text: &str) {
    let text = font::shorten(text, 15, scene.width - 40);
    scene.text((20, 28), &text, 15, INK, Anchor::Start);
}

/// An entry of a legend: a function that draws its sign into a rectangle, and words.
pub(crate) type LegendEntry<'a> = (Box<dyn Fn(&mut Scene, Rect) + 'a>, &'a str);

/// A legend from left to right, in as many lines as it takes; returns where it ends.
pub(crate) fn legend(
    scene: &mut Scene,
    (left, top): (i32, i32),
    entries: &[LegendEntry<'_>],
) -> i32 {
    let mut x = left;
    let mut y = top;
    for (draw, words) in entries {
        let width = 30 + font::width(words, SMALL);
        if x > left && x + width > scene.width - 20 {
            x = left;
            y += 20;
        }
        draw(scene, Rect(x, y - 10, x + 24, y + 2));
        scene.text((x + 30, y), words, SMALL, SOFT, Anchor::Start);
        x += width + 20;
    }
    y
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forty_two_series_look_different() {
        let looks: BTreeSet<_> = (0..42).map(|n| (colour(n), n % SHAPES.len())).collect();
        assert_eq!(looks.len(), 42);
    }

    #[test]
    fn no_two_names_of_a_figure_look_the_same() {
        let others = (0..65).map(|nth| format!("strategy {nth}"));
        let names: Vec<String> = BUILT_IN.map(String::from).into_iter().chain(others).collect();
        let series = series_by_name(&names);
        let looks: BTreeSet<_> = series.iter().map(|n| (colour(*n), n % SHAPES.len())).collect();
        assert_eq!((looks.len(), &series[..3]), (72, &[0, 1, 2][..]));
    }

    #[test]
    fn tints_go_to_white() {
        assert_eq!(tint((0, 100, 200), 0.0), (255, 255, 255));
        assert_eq!(tint((0, 100, 200), 1.0), (0, 100, 200));
        assert_eq!(ink_on((255, 255, 0)), INK);
        assert_eq!(ink_on((0, 114, 178)), (255, 255, 255));
    }
}
