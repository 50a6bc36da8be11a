//! Finds the header of a text table, and the separator of its columns.

/// Bytes that separate columns. Of those that separate equally much, the first counts.
const SEPARATORS: [u8; 3] = *b",;\t";

/// A header may have so many lines above it, such as a title.
const TITLE_MAX: usize = 20;

pub struct Found {
    pub begin: usize,
    pub separator: u8,
    /// Where a line begins that names the key or is JSON, but has lines above it that are no title.
    pub doubtful: Option<usize>,
}

/// The header is the first line that names the column `key`, if no line above it looks like a row;
/// else the first that is not empty.
pub fn find(text: &str, key: &str) -> Found {
    let mut end = 0;
    let lines = text.split_inclusive('\n').map(|line| {
        end += line.len();
        (end - line.len(), line)
    });
    let lines: Vec<_> = lines.filter(|(_, line)| has_content(line)).take(TITLE_MAX + 2).collect();
    // A name may hold commas without quotes, as in `id;Name, first`.
    let with_key = |line: &str| {
        let is_key = |name: &str| {
            key.split_at_checked(name.len()).is_some_and(|(start, rest)| {
                start.eq_ignore_ascii_case(name) && (rest.is_empty() || rest.starts_with('.'))
            })
        };
        [separator(line), b';', b'\t'].into_iter().find(|separator| {
            let mut names = line.split(char::from(*separator));
            !key.is_empty() && names.any(|name| is_key(name.trim().trim_matches('"')))
        })
    };
    let separator = |line| with_key(line).unwrap_or_else(|| separator(line));
    let is_below_titles = |nth: &usize| {
        let header = lines[*nth].1;
        let cells = |line| str::split(line, char::from(separator(header))).map(str::trim);
        // A spreadsheet pads a title with empty cells.
        let is_title = |line| {
            cells(line).count() < cells(header).count()
                || (cells(header).count() > 1 && cells(line).skip(1).all(str::is_empty))
        };
        lines.get(nth + 1).is_some_and(|(_, line)| is_rule(line))
            || lines[..*nth].iter().all(|(_, line)| is_title(*line))
    };
    let named = lines.iter().position(|(_, line)| with_key(line).is_some());
    let header = lines.get(named.filter(is_below_titles).unwrap_or(0));
    let (begin, separator) = header.map_or((text.len(), b','), |(at, line)| (*at, separator(line)));
    let named = named.or_else(|| lines.iter().position(|(_, line)| line.starts_with("{\"")));
    Found { begin, separator, doubtful: named.map(|nth| lines[nth].0).filter(|at| *at != begin) }
}

/// Whether a line is neither empty nor the `sep=;` that Excel reads above a header.
pub fn has_content(line: &str) -> bool {
    !line.trim().is_empty() && !line.trim_matches('"').starts_with("sep=")
}

/// How often a byte separates cells. Every second part of a line is between quotes, where it does not.
fn count(line: &str, separator: u8) -> usize {
    line.split('"').step_by(2).flat_map(str::bytes).filter(|byte| *byte == separator).count()
}

/// The separator of the columns that a header names.
pub fn separator(line: &str) -> u8 {
    let most = SEPARATORS
        .into_iter()
        .rev()
        .max_by_key(|separator| count(line, *separator))
        .unwrap_or(b',');
    if count(line, most) == 0 && count(line, b'|') > 0 { b'|' } else { most }
}

/// The separator of a line of data. Any row may come first and a cell may be a list, so the number
/// of separators says nothing.
pub fn separator_of_data(line: &str) -> u8 {
    SEPARATORS.into_iter().find(|separator| count(line, *separator) > 0).unwrap_or(b',')
}

/// The separator that gives a row so many columns. Commas come last, since decimal numbers and the
/// JSON in the output of Kafka's console consumer have them too.
pub fn separator_of_row(line: &str, columns: usize) -> u8 {
    let fitting = b"\t;|,".iter().find(|separator| count(line, **separator) + 1 == columns);
    fitting.copied().unwrap_or_else(|| separator(line))
}

/// Whether a line is the rule that psql prints below its header.
pub fn is_rule(line: &str) -> bool {
    line.starts_with("---") && line.trim_end().bytes().all(|byte| b"-+".contains(&byte))
}

/// Whether a text starts with the frame of a table, or has columns that only spaces separate.
pub fn is_drawn(text: &str) -> bool {
    let second = text.lines().nth(1).unwrap_or_default().trim_end();
    ["┌─", "╭─", "+--"].iter().any(|corner| text.starts_with(corner))
        || (second.contains("--  --") && second.bytes().all(|byte| b"- ".contains(&byte)))
}

/// Whether a cell is a part of the rule below the header of a Markdown table.
pub fn is_markdown_rule(cell: &str) -> bool {
    cell.bytes().all(|byte| b"-:".contains(&byte))
}

/// Whether a line is the `(2 rows)` that psql prints below a table.
pub fn is_footer(line: &str) -> bool {
    let count = line.strip_suffix(" rows)").or(line.strip_suffix(" row)"));
    count.and_then(|count| count.strip_prefix('(')).is_some_and(|n| n.parse::<u64>().is_ok())
}

/// Whether a line is the last one of Kafka's console consumer.
pub fn is_trailer(line: &str) -> bool {
    let count =
        line.strip_prefix("Processed a total of ").and_then(|it| it.strip_suffix(" messages"));
    count.is_some_and(|count| count.parse::<u64>().is_ok())
}
