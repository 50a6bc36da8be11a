//! The glyphs of a TrueType font. Each outline is read once, so the parser need not be optimised.

use ab_glyph_rasterizer::{Point, Rasterizer, point};
use skrifa::instance::{LocationRef, Size};
use skrifa::outline::pen::PathElement;
use skrifa::{FontRef, GlyphId, MetadataProvider};
use std::collections::BTreeMap;
use std::sync::OnceLock;

const EMBEDDED: &str = "the embedded font is a TrueType font";

pub struct Font {
    file: FontRef<'static>,
    units_per_em: f32,
    glyphs: BTreeMap<char, Glyph>,
}

struct Glyph {
    id: GlyphId,
    /// In ems.
    advance: f32,
    outline: OnceLock<Vec<Curve>>,
}

/// The start, the control point and the end of a quadratic curve, in ems. The y axis points down.
type Curve = [Point; 3];

impl Font {
    pub fn new(bytes: &'static [u8]) -> Font {
        let file = FontRef::new(bytes).expect(EMBEDDED);
        let (size, location) = (Size::unscaled(), LocationRef::default());
        let units_per_em = f32::from(file.metrics(size, location).units_per_em);
        let metrics = file.glyph_metrics(size, location);
        let glyph = |(code, id): (u32, GlyphId)| {
            let advance = metrics.advance_width(id)? / units_per_em;
            Some((char::from_u32(code)?, Glyph { id, advance, outline: OnceLock::new() }))
        };
        let glyphs = file.charmap().mappings().filter_map(glyph).collect();
        Font { file, units_per_em, glyphs }
    }

    /// The width of a character in ems, if the font has it.
    pub fn advance(&self, c: char) -> Option<f32> {
        self.glyphs.get(&c).map(|glyph| glyph.advance)
    }

    /// Calls `ink` with the pixels around a character whose base line starts at (`x`, 0), and with
    /// how much of each is covered.
    pub fn draw(&self, c: char, size: f32, x: f32, ink: &mut dyn FnMut(i32, i32, f32)) {
        let Some(glyph) = self.glyphs.get(&c) else { return };
        let outline = glyph.outline.get_or_init(|| self.outline(glyph.id));
        let scaled = |at: Point| point(x + at.x * size, at.y * size);
        let points = || outline.iter().flatten().copied().map(scaled);
        let min = points().reduce(|a, b| point(a.x.min(b.x), a.y.min(b.y))).unwrap_or_default();
        let max = points().reduce(|a, b| point(a.x.max(b.x), a.y.max(b.y))).unwrap_or_default();
        let corner = point(min.x.floor(), min.y.floor());
        let extent = point(max.x.ceil(), max.y.ceil()) - corner;
        let mut pixels = Rasterizer::new(extent.x as usize, extent.y as usize);
        for curve in outline {
            let [start, control, end] = curve.map(|at| scaled(at) - corner);
            pixels.draw_quad(start, control, end);
        }
        pixels.for_each_pixel_2d(|x, y, cover| {
            ink(corner.x as i32 + x as i32, corner.y as i32 + y as i32, cover.min(1.0));
        });
    }

    fn outline(&self, id: GlyphId) -> Vec<Curve> {
        let mut path: Vec<PathElement> = Vec::new();
        let glyph = self.file.outline_glyphs().get(id).expect(EMBEDDED);
        glyph.draw(Size::unscaled(), &mut path).expect(EMBEDDED);
        let in_ems = |x: f32, y: f32| point(x / self.units_per_em, -y / self.units_per_em);
        let mut curves = Vec::new();
        let (mut first, mut last) = (Point::default(), Point::default());
        for element in path {
            let (control, end) = match element {
                PathElement::MoveTo { x, y } => {
                    (first, last) = (in_ems(x, y), in_ems(x, y));
                    continue;
                }
                PathElement::LineTo { x, y } => (None, in_ems(x, y)),
                PathElement::QuadTo { cx0, cy0, x, y } => (Some(in_ems(cx0, cy0)), in_ems(x, y)),
                PathElement::Close => (None, first),
                PathElement::CurveTo { .. } => unreachable!("{EMBEDDED}"),
            };
            let middle = point(last.x.midpoint(end.x), last.y.midpoint(end.y));
            curves.push([last, control.unwrap_or(middle), end]);
            last = end;
        }
        curves
    }
}
