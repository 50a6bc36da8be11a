//! `--diagram`: writes the space-time diagram of a run, and replaces only an earlier one.

use crate::cli::output::{UsageError, wrong};
use aftermath_record::record::RunIdentity;
use aftermath_record::timeline::Timeline;
use aftermath_reports::figures;
use std::fmt::Display;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

/// The chunk of a PNG that names its software, with its length and its checksum.
const PNG_MARK: &[u8] = b"\0\0\0\x12tEXtSoftware\0aftermath\x31\xd6\xad\xf2";

/// The length of the signature and the header of a PNG, which the mark follows.
const PNG_HEADER_BYTES: usize = 33;

/// How each of our figures begins.
const SVG_START: &[u8] = b"<svg role=\"img\" aria-label=\"";

pub fn draw(file: &Path, run: &RunIdentity, timeline: &Timeline) -> Result<(), UsageError> {
    let failed = |why: &dyn Display| wrong(format!("{}: {why}", file.display()));
    let Some(figure) = figures::of_run(run, timeline) else {
        return Err(failed(&"no fault was injected in this run, so there is nothing to draw"));
    };
    if file.metadata().is_ok_and(|it| it.is_file() && it.len() > 0) && !is_diagram(file) {
        return Err(failed(&"aftermath did not write this file; choose another name, or move it"));
    }
    let is_png = file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("png"));
    let bytes =
        if is_png { figure.png().map(with_mark) } else { figure.svg().map(String::into_bytes) };
    let bytes = bytes.map_err(|error| failed(&error))?;
    fs::write(file, bytes).map_err(|error| failed(&format!("cannot be written: {error}")))
}

fn with_mark(png: Vec<u8>) -> Vec<u8> {
    let (header, rest) = png.split_at(PNG_HEADER_BYTES);
    [header, PNG_MARK, rest].concat()
}

fn is_diagram(file: &Path) -> bool {
    let mut start = [0; PNG_HEADER_BYTES + PNG_MARK.len()];
    File::open(file).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && (start.starts_with(SVG_START) || start.ends_with(PNG_MARK))
}
