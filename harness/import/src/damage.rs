//! Warns of what saving or pasting has done to a configuration, where the engine then reads something
//! else than its author sees.

use super::encoding::Encoding;
use super::entries::{Entry, lines};
use super::settings::Settings;
use aftermath_scenario::lookalikes::Lookalike;
use aftermath_tables::diagnostic::{Diagnostic, Diagnostics};

/// The most lines with lookalikes that are named.
const LINES_MAX: usize = 3;

/// The first lines that have a lookalike outside a comment, with their numbers.
fn lookalikes(text: &str) -> impl Iterator<Item = (usize, Lookalike)> {
    let numbered = lines(text).zip(1..).filter_map(|((_, line), number)| {
        let code = line.split('#').next().filter(|code| !code.trim_start().starts_with('!'))?;
        Some((number, Lookalike::in_line(code)?))
    });
    numbered.take(LINES_MAX)
}

pub fn warn_of_lookalikes(settings: &mut Settings) {
    for (number, Lookalike { what, fix }) in lookalikes(settings.source.text) {
        settings.warn(format!("Line {number} has {what}, so a setting may be lost: {fix}."));
    }
}

/// Names the lookalikes of a text in its first error. A parser often stumbles only in a later line.
pub fn with_lookalikes(errors: &Diagnostics, text: &str) -> Diagnostics {
    let mut errors: Vec<Diagnostic> = errors.iter().cloned().collect();
    if let Some(first) = errors.first_mut() {
        for (number, Lookalike { what, fix }) in lookalikes(text) {
            first.notes.push(format!("line {number} has {what}; {fix}"));
        }
    }
    Diagnostics::new(errors)
}

/// Java's readers of lines do not know UTF-16. The file may be a copy that PowerShell has converted,
/// so its settings still count.
pub fn warn_of_utf16(settings: &mut Settings) {
    if settings.encoding == Encoding::Utf16 {
        settings.warn(
            "The file is in UTF-16, in which the engine finds no setting. The scenario holds only \
             if the job gets the file in UTF-8.",
        );
    }
}

/// Java's readers of lines keep a byte order mark, so the entry of the first line has another key.
pub fn ignore_key_after_mark(settings: &Settings, entries: &mut [Entry]) {
    let Some((_, first_line)) = lines(settings.source.text).next() else { return };
    let Some(entry) = entries.first_mut() else { return };
    let is_in_first_line = entry.span.as_ref().is_some_and(|span| span.start <= first_line.len());
    if settings.encoding == Encoding::Utf8WithMark && is_in_first_line {
        entry.ignored = Some(
            "the engine takes the file's byte order mark for a part of that key. Save the file as \
             UTF-8 without the mark",
        );
    }
}

/// Warns of YAML that we can read, and that SnakeYAML cannot. `reader` is Flink or Spring.
pub fn warn_of_refused_yaml(settings: &mut Settings, reader: &str) {
    if settings.encoding == Encoding::Other {
        settings.warn(format!("The file is not in UTF-8, which {reader} refuses in YAML."));
    }
    if let Some(index) = lines(settings.source.text).position(|(_, line)| has_tab_after_key(line)) {
        let number = index + 1;
        settings.warn(format!("Line {number} has a tab after its key, which {reader} refuses."));
    }
}

fn has_tab_after_key(line: &str) -> bool {
    let code = line.split('#').next().unwrap_or_default();
    code.split_once(':').is_some_and(|(_, value)| value.trim_start_matches(' ').starts_with('\t'))
}
