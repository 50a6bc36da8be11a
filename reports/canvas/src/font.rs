//! The embedded font: the width of a text, and its glyphs as pixels. No font of the system is read,
//! so a picture has the same bytes on every computer. `ab_glyph` draws the glyphs directly, because
//! plotters leaves out their bearings, which shows.

use ab_glyph::{Font, FontRef, PxScale, PxScaleFont, ScaleFont, point};
use std::sync::LazyLock;

static REGULAR: LazyLock<FontRef<'static>> =
    LazyLock::new(|| font(include_bytes!("../fonts/DejaVuSans-subset.ttf")));
static BOLD: LazyLock<FontRef<'static>> =
    LazyLock::new(|| font(include_bytes!("../fonts/DejaVuSans-Bold-subset.ttf")));

fn font(bytes: &'static [u8]) -> FontRef<'static> {
    FontRef::try_from_slice(bytes).expect("the embedded font is a font")
}

/// The fonts of SVG text. Verdana is as wide as DejaVu Sans and the others are narrower, so text
/// that fits in the embedded font fits in all of them.
pub const FAMILY: &str = "DejaVu Sans, Verdana, Helvetica, Arial, sans-serif";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Weight {
    Regular,
    Bold,
}

impl Weight {
    fn font(self) -> &'static FontRef<'static> {
        match self {
            Weight::Regular => &REGULAR,
            Weight::Bold => &BOLD,
        }
    }

    /// `size` is that of the em square; the library counts from ascender to descender.
    fn scaled(self, size: f32) -> PxScaleFont<&'static FontRef<'static>> {
        let font = self.font();
        let em = font.units_per_em().unwrap_or(2048.0);
        font.as_scaled(PxScale::from(size * font.height_unscaled() / em))
    }
}

/// The width of a text, pixels.
pub fn width(text: &str, size: u32) -> i32 {
    width_in(Weight::Regular, text, size)
}

pub fn width_in(weight: Weight, text: &str, size: u32) -> i32 {
    let font = weight.scaled(size as f32);
    text.chars().map(|c| font.h_advance(font.glyph_id(c))).sum::<f32>().ceil() as i32
}

/// Calls `ink` with every pixel that a text covers, to the right of and above (0, 0), which is the
/// start of its base line, and with how much of it is covered.
pub fn draw(weight: Weight, text: &str, size: f32, mut ink: impl FnMut(i32, i32, f32)) {
    let font = weight.scaled(size);
    let mut x = 0.0;
    for c in text.chars() {
        let id = font.glyph_id(c);
        let glyph = id.with_scale_and_position(font.scale(), point(x, 0.0));
        if let Some(outline) = font.outline_glyph(glyph) {
            let corner = outline.px_bounds().min;
            let (left, top) = (corner.x as i32, corner.y as i32);
            outline.draw(|x, y, cover| ink(left + x as i32, top + y as i32, cover.min(1.0)));
        }
        x += font.h_advance(id);
    }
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
    let (mut fits, mut too_long) = (0, all.len());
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
    fn a_text_covers_its_width_and_no_more() {
        let mut right = 0;
        draw(Weight::Regular, "mmmm", 24.0, |x, _, cover| {
            right = right.max(if cover > 0.0 { x } else { 0 })
        });
        let width = width("mmmm", 24);
        assert!(right <= width && right > width - 6, "{right} of {width}");
    }
}
