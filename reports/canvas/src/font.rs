//! The embedded font: the width of a text, and its glyphs as pixels. No font of the system is read,
//! so a picture has the same bytes on every computer. The glyphs are drawn here, because plotters
//! leaves out their bearings, which shows.
//!
//! A character that the font lacks takes one em, as in East Asian scripts. The viewer of an SVG finds
//! a font for it; in a PNG it is a box with its code point.

use crate::glyphs::Font;
use std::sync::LazyLock;

static REGULAR: LazyLock<Font> =
    LazyLock::new(|| Font::new(include_bytes!("../fonts/DejaVuSans-subset.ttf")));
static BOLD: LazyLock<Font> =
    LazyLock::new(|| Font::new(include_bytes!("../fonts/DejaVuSans-Bold-subset.ttf")));

/// The fonts of SVG text. Verdana is as wide as DejaVu Sans and the others are narrower, so text
/// that fits in the embedded font fits in all of them.
pub const FAMILY: &str = "DejaVu Sans, Verdana, Helvetica, Arial, sans-serif";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Weight {
    Regular,
    Bold,
}

impl Weight {
    fn font(self) -> &'static Font {
        match self {
            Weight::Regular => &REGULAR,
            Weight::Bold => &BOLD,
        }
    }
}

/// The width of a text, pixels.
pub fn width(text: &str, size: u32) -> i32 {
    width_in(Weight::Regular, text, size)
}

pub fn width_in(weight: Weight, text: &str, size: u32) -> i32 {
    let advance = |c: char| weight.font().advance(c).unwrap_or(1.0) * size as f32;
    text.chars().map(advance).sum::<f32>().ceil() as i32
}

/// Calls `ink` with every pixel that a text covers, to the right of and above (0, 0), which is the
/// start of its base line, and with how much of it is covered.
pub fn draw(weight: Weight, text: &str, size: f32, mut ink: impl FnMut(i32, i32, f32)) {
    let font = weight.font();
    let mut x = 0.0;
    for c in text.chars() {
        let advance = font.advance(c);
        match advance {
            Some(_) => font.draw(c, size, x, &mut ink),
            None => draw_code_point(c, size, &mut |dx, y, cover| ink(x as i32 + dx, y, cover)),
        }
        x += advance.unwrap_or(1.0) * size;
    }
}

/// Draws a box of one em with the hexadecimal code point of a character, in two lines.
fn draw_code_point(c: char, size: f32, ink: &mut dyn FnMut(i32, i32, f32)) {
    let right = size as i32 - 2;
    let top = (-0.8 * size) as i32;
    let bottom = (0.15 * size) as i32;
    for x in 0..=right {
        ink(x, top, 1.0);
        ink(x, bottom, 1.0);
    }
    for y in top..=bottom {
        ink(0, y, 1.0);
        ink(right, y, 1.0);
    }
    let digits = format!("{:04X}", u32::from(c));
    let (upper, lower) = digits.split_at(digits.len() / 2);
    let small = size / lower.len() as f32;
    let left = (0.14 * size) as i32;
    for (line, base) in [(upper, -0.38), (lower, 0.05)] {
        let base = (base * size) as i32;
        let mut shifted = |x: i32, y: i32, cover: f32| ink(left + x, base + y, cover);
        // As a trait object, or each level of this recursion would be another type.
        draw(Weight::Regular, line, small, &mut shifted as &mut dyn FnMut(i32, i32, f32));
    }
}

/// The lines of a text that is at most so wide. They end at spaces. A word that is too long for a
/// line breaks after its punctuation, or else where the room ends.
pub fn wrap(weight: Weight, text: &str, size: u32, most: i32) -> Vec<String> {
    let fits = |line: &str| width_in(weight, line, size) <= most;
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ').filter(|word| !word.is_empty()) {
        let is_long = !fits(word);
        let parts = word.split_inclusive(|c| is_long && "-_./=".contains(c));
        for (nth, part) in parts.enumerate() {
            let space = if nth == 0 { " " } else { "" };
            match lines.last_mut() {
                Some(line) if fits(&format!("{line}{space}{part}")) => line.extend([space, part]),
                _ => {
                    let mut line = String::new();
                    for c in part.chars() {
                        if !line.is_empty() && !fits(&format!("{line}{c}")) {
                            lines.push(std::mem::take(&mut line));
                        }
                        line.push(c);
                    }
                    lines.push(line);
                }
            }
        }
    }
    lines
}

/// A text cut to a width, in its middle: long names differ most at their ends.
pub fn shorten(text: &str, size: u32, most: i32) -> String {
    shorten_in(Weight::Regular, text, size, most)
}

pub fn shorten_in(weight: Weight, text: &str, size: u32, most: i32) -> String {
    let width = |text: &str, size: u32| width_in(weight, text, size);
    if width(text, size) <= most {
        return text.to_owned();
    }
    let all: Vec<char> = text.chars().collect();
    let short = |kept: usize| {
        let tail = kept / 2;
        let head: String = all[..kept - tail].iter().collect();
        let tail: String = all[all.len() - tail..].iter().collect();
        format!("{head}…{tail}")
    };
    // Halved, not counted down: a name from a file of records may have a million characters.
    let mut fits = 0;
    let mut too_long = all.len();
    while too_long - fits > 1 {
        let middle = usize::midpoint(fits, too_long);
        if width(&short(middle), size) <= most {
            fits = middle;
        } else {
            too_long = middle;
        }
    }
    short(fits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_keep_both_ends() {
        assert_eq!(shorten("short", 12, 100), "short");
        let short = shorten("a-very-long-name-of-a-case-1", 12, 90);
        assert!(short.starts_with("a-v") && short.ends_with("-1"), "{short}");
        assert!(width(&short, 12) <= 90);
        // One character more would be too wide, also of a very long one; nothing is left of none.
        assert_eq!(shorten(&"i".repeat(100_000), 12, 90), shorten(&"i".repeat(200), 12, 90));
        assert_eq!(shorten("long", 12, 0), "…");
    }

    #[test]
    fn characters_that_the_font_lacks_are_visible_and_differ() {
        let pixels = |text: &str| {
            let mut pixels = Vec::new();
            draw(Weight::Bold, text, 24.0, |x, y, cover| {
                pixels.extend((cover > 0.5).then_some((x, y)))
            });
            pixels
        };
        for text in ["東", "京", "🚀"] {
            assert_eq!(width(text, 24), 24);
            assert!(pixels(text).len() > 80 && pixels(text).iter().all(|(x, _)| *x < 24), "{text}");
        }
        assert_ne!(pixels("東"), pixels("京"));
    }

    #[test]
    fn lines_end_at_spaces_or_where_the_room_does() {
        let lines = |text: &str| wrap(Weight::Regular, text, 12, width("mm mm", 12));
        assert_eq!(lines("mm mm mm"), ["mm mm", "mm"]);
        assert_eq!(lines("m mmmmmm m"), ["m", "mmmm", "mm m"]);
        assert_eq!(lines(""), [""; 0]);
    }

    #[test]
    fn a_text_covers_its_width_and_no_more() {
        let mut right = 0;
        draw(Weight::Regular, "mmmm", 24.0, |x, _, cover| {
            right = right.max(if cover > 0.0 { x } else { 0 })
        });
        let width = width("mmmm", 24);
        assert!(right <= width && right > width - 6, "{right} of {width}");
    }
}
