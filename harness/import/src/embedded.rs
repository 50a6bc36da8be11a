//! A configuration file that stands as a string inside a YAML file, as in a ConfigMap.

use super::entries::{Entry, Mistake, lines};
use aftermath_tables::diagnostic::{Diagnostic, Source};
use std::ops::Range;

/// The text of the inner file, and where its lines are in the outer one.
pub struct Embedded<'s> {
    pub text: &'s str,
    source: Source<'s>,
    /// For each line that was found, its bytes in `text` and its start in the outer file.
    lines: Vec<(Range<usize>, usize)>,
    /// The start of the string in the outer file.
    start: usize,
}

impl<'s> Embedded<'s> {
    /// YAML has removed the indentation of a block, so each inner line is the end of an outer one.
    /// The lines of a quoted or folded string are not found, and get the place of its start.
    pub fn new(source: Source<'s>, text: &'s str, span: &Range<usize>) -> Embedded<'s> {
        let mut outer_lines = lines(source.text.get(span.clone()).unwrap_or_default());
        let mut found = Vec::new();
        for (start, line) in lines(text).filter(|(_, line)| !line.trim().is_empty()) {
            let content = line.trim_start();
            let end = start + line.len();
            if let Some((outer_start, outer)) =
                outer_lines.find(|(_, outer)| outer.ends_with(content))
            {
                let outer_start = span.start + outer_start + outer.len() - content.len();
                found.push((end - content.len()..end, outer_start));
            }
        }
        Embedded { text, source, lines: found, start: span.start }
    }

    /// A file that is inside no other.
    pub fn whole(source: Source<'s>) -> Embedded<'s> {
        Embedded { text: source.text, source, lines: vec![(0..source.text.len(), 0)], start: 0 }
    }

    /// Moves the entries from their places in `text` to those in the outer file.
    pub fn locate(&self, entries: &mut [Entry]) {
        for entry in entries {
            entry.span = entry.span.as_ref().map(|span| self.outer(span));
        }
    }

    pub fn error(&self, mistake: Mistake) -> Diagnostic {
        Mistake { at: self.outer(&(mistake.at..mistake.at)).start, ..mistake }.in_file(self.source)
    }

    fn outer(&self, span: &Range<usize>) -> Range<usize> {
        let index = self.lines.partition_point(|(line, _)| line.end < span.start);
        match self.lines.get(index).filter(|(line, _)| line.start <= span.start) {
            Some((line, outer_start)) => {
                let end = span.end.clamp(span.start, line.end);
                outer_start + span.start - line.start..outer_start + end - line.start
            }
            None => self.start..self.start,
        }
    }
}
