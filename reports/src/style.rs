//! The house style of plots: colours and markers that are told apart without colour vision.

use crate::font;
use crate::scene::{Anchor, Colour, Rect, Scene};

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

/// A picture whose colours are those of the page that it stands in.
pub(crate) fn for_page(svg: &str) -> String {
    VARIABLES.iter().fold(svg.to_owned(), |svg, ((r, g, b), name)| {
        // With the quotes, it is the value of an attribute and no part of a name.
        svg.replace(&format!("=\"#{r:02X}{g:02X}{b:02X}\""), &format!("=\"var(--{name})\""))
    })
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
    PALETTE[series % PALETTE.len()]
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
    let (mut x, mut y) = (left, top);
    for (draw, words) in entries {
        let width = 30 + font::width(words, SMALL);
        if x > left && x + width > scene.width - 20 {
            (x, y) = (left, y + 20);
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
        let looks: std::collections::BTreeSet<_> =
            (0..42).map(|n| (colour(n), n % SHAPES.len())).collect();
        assert_eq!(looks.len(), 42);
    }

    #[test]
    fn tints_go_to_white() {
        assert_eq!(tint((0, 100, 200), 0.0), (255, 255, 255));
        assert_eq!(tint((0, 100, 200), 1.0), (0, 100, 200));
        assert_eq!(ink_on((255, 255, 0)), INK);
        assert_eq!(ink_on((0, 114, 178)), (255, 255, 255));
    }
}
