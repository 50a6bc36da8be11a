//! Shapes and text on a plane, and how they are painted as SVG and PNG.
//!
//! Painting touches millions of pixels, so this crate is optimised in every build, and the layout of
//! the figures in `aftermath-reports` need not be.

pub mod font;
mod glyphs;
pub mod paint;
pub mod scene;
