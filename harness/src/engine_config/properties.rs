//! Reads a file as `java.util.Properties` does.

use super::entries::{Entry, lines};

/// The entries of each document. Spring starts a new document at a line `#---`.
pub fn documents(text: &str) -> Vec<Vec<Entry>> {
    let mut lines = lines(text);
    let mut documents = Vec::new();
    let mut entries = Vec::new();
    while let Some((start, first)) = lines.next() {
        if matches!(first, "#---" | "!---") {
            documents.push(std::mem::take(&mut entries));
        }
        let mut part = first.trim_start();
        if part.is_empty() || part.starts_with(['#', '!']) {
            continue;
        }
        let mut line = String::new();
        while is_continued(part) {
            line += &part[..part.len() - 1];
            part = lines.next().map_or("", |(_, next)| next.trim_start());
        }
        line += part;
        let end = line.find(['=', ':', ' ', '\t']).unwrap_or(line.len());
        let rest = line[end..].trim_start();
        let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim();
        let value_start = first.rfind(value).unwrap_or(0);
        let span = start + value_start..start + first.trim_end().len();
        entries.push(Entry::new(&unescaped(&line[..end]), &unescaped(value), Some(span)));
    }
    documents.push(entries);
    documents
}

fn is_continued(line: &str) -> bool {
    (line.len() - line.trim_end_matches('\\').len()) % 2 == 1
}

/// Java writes a colon as `\:`, which occurs in placeholders.
fn unescaped(text: &str) -> String {
    text.replace("\\:", ":")
}
