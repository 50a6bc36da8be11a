//! History files.

mod write;

pub use write::write_json_lines;
