//! Finds the header of a text table, and the separator of its columns.

/// Bytes that separate columns. Of those that separate equally much, the first counts.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// A header may have so many lines above it, such as a title.
const TITLE_MAX: usize = 20;

/// Where the header begins, and its separator. It is the first line that names the column `key`, if
/// the lines above it have fewer cells; else the first that is not empty.
pub fn find(text: &str, key: &str) -> (usize, u8) {
    let mut end = 0;
    let lines = text.split_inclusive('\n').map(|line| {
        end += line.len();
        (end - line.len(), line)
    });
    // Excel reads and writes `sep=;` above the header.
    let is_header =
        |line: &str| !line.trim().is_empty() && !line.trim_matches('"').starts_with("sep=");
    let lines: Vec<_> = lines.filter(|(_, line)| is_header(line)).take(TITLE_MAX + 1).collect();
    let names_key = |line: &str| {
        let mut names = line.split(char::from(separator(line)));
        let is_key = |name: &str| {
            key.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        names.any(|name| is_key(name.trim().trim_matches('"')) && !key.is_empty())
    };
    let cells = |line: &str| {
        line.split(char::from(separator(line))).filter(|cell| !cell.trim().is_empty()).count()
    };
    // Lines as wide as the header are rows of the table, and must not be skipped.
    let is_below_titles = |nth: &usize| {
        let widest = lines[..*nth].iter().map(|(_, line)| cells(line)).max().unwrap_or(0);
        widest < cells(lines[*nth].1)
    };
    let named = lines.iter().position(|(_, line)| names_key(line)).filter(is_below_titles);
    let header = lines.get(named.unwrap_or(0));
    header.map_or((text.len(), b','), |(at, line)| (*at, separator(line)))
}

fn separator(line: &str) -> u8 {
    // Every second part is between quotes, where a separator separates nothing.
    let outside = || line.split('"').step_by(2).flat_map(str::bytes);
    let count = |separator: &u8| outside().filter(|byte| byte == separator).count();
    *SEPARATORS.iter().rev().max_by_key(|separator| count(separator)).unwrap_or(&b',')
}

/// The separator of a row with so many columns. A tab wins, since the JSON in the output of Kafka's
/// console consumer has commas.
pub fn separator_of_row(line: &str, columns: usize) -> u8 {
    if columns == 1 || line.contains('\t') { b'\t' } else { separator(line) }
}

/// Whether a line is the rule that psql prints below its header.
pub fn is_rule(line: &str) -> bool {
    line.starts_with("---") && line.trim_end().bytes().all(|byte| b"-+".contains(&byte))
}

/// Whether a line is the `(2 rows)` that psql prints below a table.
pub fn is_footer(line: &str) -> bool {
    let count = line.strip_suffix(" rows)").or(line.strip_suffix(" row)"));
    count.and_then(|count| count.strip_prefix('(')).is_some_and(|n| n.parse::<u64>().is_ok())
}
