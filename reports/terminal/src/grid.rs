//! Aligned columns of plain text, in the layout that suits the width. Cells of columns that may wrap
//! do so at spaces, and long words after hyphens. A no-break space holds words together and is shown as a space.

use crate::screen::Screen;
pub use aftermath_record::words::{clean, valid_markup};
use serde::Serialize;
use std::collections::BTreeSet;
use unicode_width::UnicodeWidthStr;

/// The columns that a text needs beside others before a table is split.
const TEXT_ROOM: usize = 24;
/// The lines that a wrapped line of a cell counts for, when layouts are compared.
const WRAP_COST: usize = 2;

/// The spaces between two columns.
pub(crate) const GAP: usize = 2;

/// How a column is laid out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Column {
    /// Words: left, wraps when the table is too wide.
    Text,
    /// A number: right, never wraps.
    Number,
}

/// One cell: its text and the ANSI style to paint it in, if any.
#[derive(Clone, Default, Serialize)]
pub struct Cell {
    pub text: String,
    pub style: &'static str,
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell { text, style: "" }
    }
}

impl Cell {
    /// A text in the colour of a class of badges.
    pub fn of_class(text: String, class: &str) -> Cell {
        let style = match class {
            "same" => GREEN,
            "more" => "33",
            "fewer" => "31",
            "wrong" => "35",
            _ => DIM,
        };
        Cell { text, style }
    }
}

pub const BOLD: &str = "1";
pub const DIM: &str = "2";
pub const ITALIC: &str = "3";
pub(crate) const GREEN: &str = "32";

/// Paints a text, if it is to be painted.
pub fn paint(text: &str, style: &str, colour: bool) -> String {
    if colour && !style.is_empty() && !text.trim().is_empty() {
        format!("\u{1b}[{style}m{text}\u{1b}[0m")
    } else {
        text.to_owned()
    }
}

/// The lines of a cell.
pub type Stack = Vec<Cell>;

/// A table: titles, columns, rows. Every line ends with a newline and has no trailing spaces.
///
/// The columns up to the first one of text name a row, with further ones if rows are alike in them.
/// A row that has only a name is a heading, or, if that is dim, a remark on the row above.
/// If the table is too wide, it gets the shortest of three layouts: cells wrap; each name stands
/// above its row; or the columns are divided among several tables that repeat the names.
pub fn layout(
    columns: &[(&str, Column)],
    rows: &[Vec<Stack>],
    indent: usize,
    screen: Screen,
) -> String {
    let grid = prepare(columns, rows, indent, screen);
    let all: Vec<usize> = (0..columns.len()).collect();
    let plain = grid.write(&all, Names::Beside);
    if (plain.overflow == 0 && plain.wraps == 0) || grid.names >= all.len() {
        return plain.text;
    }
    let layouts = [plain, grid.write(&all[grid.names..], Names::Above), grid.split()];
    let best = layouts.into_iter().min_by_key(|layout| {
        (layout.overflow, layout.text.lines().count() + WRAP_COST * layout.wraps)
    });
    best.map(|layout| layout.text).unwrap_or_default()
}

/// As [`layout`], for a table that is read down its columns. Each name stays beside its row, however
/// many cells wrap, and the columns are divided only if they cannot fit otherwise.
pub(crate) fn layout_as_matrix(
    columns: &[(&str, Column)],
    rows: &[Vec<Stack>],
    indent: usize,
    screen: Screen,
) -> String {
    let grid = prepare(columns, rows, indent, screen);
    let all: Vec<usize> = (0..columns.len()).collect();
    let plain = grid.write(&all, Names::Beside);
    if plain.overflow == 0 || grid.names >= all.len() { plain.text } else { grid.split().text }
}

/// Cleans the cells, and finds the columns that name a row.
fn prepare(columns: &[(&str, Column)], rows: &[Vec<Stack>], indent: usize, screen: Screen) -> Grid {
    let titles = columns.iter().map(|(title, _)| title_lines(title)).collect();
    let mut rows = [&[titles], rows].concat();
    for cell in rows.iter_mut().flatten().flatten() {
        cell.text = clean(&cell.text);
    }
    let kinds: Vec<Column> = columns.iter().map(|(_, kind)| *kind).collect();
    let names = kinds.iter().position(|kind| *kind == Column::Text).map_or(1, |at| at + 1);
    let mut grid = Grid { kinds, rows, names, indent, screen };
    let words =
        grid.kinds[names.min(columns.len())..].iter().take_while(|kind| **kind == Column::Text);
    let most = (names + words.count()).min(columns.len().saturating_sub(1));
    grid.names = (names..=most).find(|count| grid.tells_rows_apart(*count)).unwrap_or(names);
    grid
}

/// A title may have several lines.
fn title_lines(title: &str) -> Stack {
    title.split('\n').map(|line| Cell { text: line.to_owned(), style: BOLD }).collect()
}

struct Grid {
    kinds: Vec<Column>,
    /// The titles, and then the rows.
    rows: Vec<Vec<Stack>>,
    /// The number of columns that name a row.
    names: usize,
    indent: usize,
    screen: Screen,
}

/// Where the name of a row stands.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Names {
    Beside,
    Above,
}

#[derive(Default)]
struct Layout {
    text: String,
    /// The columns by which it is too wide.
    overflow: usize,
    /// The lines that wrapping added to cells.
    wraps: usize,
}

impl Grid {
    fn is_heading(&self, row: &[Stack]) -> bool {
        row.len() > self.names && row[self.names..].iter().all(Vec::is_empty)
    }

    /// Whether the rows under each heading differ in their first `count` columns. A row whose first
    /// name is empty continues the one above.
    fn tells_rows_apart(&self, count: usize) -> bool {
        self.rows[1..].split(|row| self.is_heading(row)).all(|rows| {
            let mut seen = BTreeSet::new();
            let mut first = Vec::new();
            rows.iter().all(|row| {
                if texts(&row[..1]).iter().any(|text| !text.is_empty()) {
                    first = texts(&row[..1]);
                }
                seen.insert((first.clone(), texts(&row[1..count])))
            })
        })
    }

    /// The titles and the rows that are no headings.
    fn aligned(&self) -> impl Iterator<Item = &Vec<Stack>> {
        self.rows.iter().filter(|row| !self.is_heading(row))
    }

    /// The width of a column in which no cell wraps. A title over numbers wraps rather than widens.
    fn natural(&self, at: usize) -> usize {
        let cells = self.aligned().skip(usize::from(self.kinds[at] == Column::Number));
        let lengths = cells.flat_map(|row| &row[at]).map(|cell| cell.text.width());
        lengths.max().unwrap_or(0).min(self.screen.width).max(self.least(at))
    }

    fn least(&self, at: usize) -> usize {
        let cells = self.aligned().flat_map(|row| &row[at]);
        cells.map(|cell| longest_piece(&cell.text)).max().unwrap_or(0)
    }

    /// The widths of the `shown` columns, together at most `limit` if their words allow it.
    fn widths(&self, shown: &[usize], limit: usize) -> Vec<usize> {
        let mut widths: Vec<usize> = shown.iter().map(|at| self.natural(*at)).collect();
        let least: Vec<usize> = shown.iter().map(|at| self.least(*at)).collect();
        while total(&widths) > limit {
            // Take from the column that costs the fewest lines, from the widest if that is the same.
            let cheapest = (0..shown.len())
                .filter(|&nth| self.kinds[shown[nth]] == Column::Text && widths[nth] > least[nth])
                .min_by_key(|&nth| {
                    let lines = |width| -> usize {
                        self.aligned().map(|row| wrap_stack(&row[shown[nth]], width).len()).sum()
                    };
                    // A narrower cell can have fewer lines, if it lets a long word break.
                    (
                        lines(widths[nth] - 1).saturating_sub(lines(widths[nth])),
                        usize::MAX - widths[nth],
                    )
                });
            match cheapest {
                Some(nth) => widths[nth] -= 1,
                None => break,
            }
        }
        widths
    }

    /// One table of the `shown` columns.
    fn write(&self, shown: &[usize], names: Names) -> Layout {
        let indent = self.indent + if names == Names::Above { GAP } else { 0 };
        let limit = self.screen.width.saturating_sub(indent);
        let widths = self.widths(shown, limit);
        let overflow = total(&widths).saturating_sub(limit);
        let mut layout = Layout { overflow, ..Layout::default() };
        let mut last_name = String::new();
        for (number, row) in self.rows.iter().enumerate() {
            if let [remark @ Cell { style: DIM, .. }] = &row[0][..]
                && self.is_heading(row)
            {
                let text = paint(&remark.text, DIM, self.screen.colour);
                layout.text += &self.screen.fit(&format!("{:indent$}    {text}\n", ""));
            } else if self.is_heading(row) || names == Names::Above {
                let name = self.name_line(row);
                if name != last_name {
                    layout.text += &name;
                }
                last_name = name;
            }
            if self.is_heading(row) {
                continue;
            }
            let stacks = shown.iter().zip(&widths).map(|(at, width)| wrap_stack(&row[*at], *width));
            let stacks: Vec<Stack> = stacks.collect();
            if number > 0 {
                let added =
                    stacks.iter().zip(shown).map(|(lines, at)| lines.len() - row[*at].len());
                layout.wraps += added.sum::<usize>();
            }
            for nth in 0..stacks.iter().map(Vec::len).max().unwrap_or(0) {
                let mut line = " ".repeat(indent);
                for ((stack, at), width) in stacks.iter().zip(shown).zip(&widths) {
                    let cell = stack.get(nth).cloned().unwrap_or_default();
                    let fill = " ".repeat(width.saturating_sub(cell.text.width()));
                    let text =
                        paint(&cell.text.replace('\u{a0}', " "), cell.style, self.screen.colour);
                    line += &match self.kinds[*at] {
                        Column::Number => format!("{fill}{text}{:GAP$}", ""),
                        Column::Text => format!("{text}{fill}{:GAP$}", ""),
                    };
                }
                layout.text += line.trim_end();
                layout.text.push('\n');
            }
        }
        layout
    }

    /// The name of a row as a line of its own; nothing if it has none.
    fn name_line(&self, row: &[Stack]) -> String {
        let mut name = String::new();
        for (at, stack) in row[..self.names].iter().enumerate() {
            let text = texts(std::slice::from_ref(stack)).join(" ");
            if !name.is_empty() && !text.is_empty() {
                name += if self.kinds[at - 1] == Column::Text { " / " } else { " " };
            }
            name += &text.replace('\u{a0}', " ");
        }
        if name.is_empty() {
            return name;
        }
        let name = paint(&name, BOLD, self.screen.colour);
        self.screen.fit(&format!("{}{name}\n", " ".repeat(self.indent)))
    }

    /// Several tables, each with the names and as many further columns as fit. Numbers begin a new
    /// table, so that they stay together.
    fn split(&self) -> Layout {
        let room = |at: &usize| self.natural(*at).min(TEXT_ROOM).max(self.least(*at));
        let mut parts: Vec<Vec<usize>> = Vec::new();
        for at in self.names..self.kinds.len() {
            let begins_numbers = self.kinds[at - 1..=at] == [Column::Text, Column::Number];
            let has_room = |part: &[usize]| {
                let widths: Vec<usize> = part.iter().chain([&at]).map(room).collect();
                self.indent + total(&widths) <= self.screen.width
            };
            match parts.last_mut() {
                Some(part) if !begins_numbers && has_room(part) => part.push(at),
                _ => parts.push((0..self.names).chain([at]).collect()),
            }
        }
        let tables = parts.iter().map(|part| self.write(part, Names::Beside));
        let join = |a: Layout, b: Layout| Layout {
            text: format!("{}\n{}", a.text, b.text),
            overflow: a.overflow.max(b.overflow),
            wraps: a.wraps + b.wraps,
        };
        tables.reduce(join).unwrap_or_default()
    }
}

fn texts(stacks: &[Stack]) -> Vec<&str> {
    stacks.iter().flatten().map(|cell| cell.text.as_str()).collect()
}

/// The width of these columns with their gaps.
fn total(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP * widths.len().saturating_sub(1)
}

fn wrap_stack(stack: &[Cell], width: usize) -> Stack {
    let lines = |cell: &Cell| {
        let style = cell.style;
        wrap(&cell.text, width).into_iter().map(move |text| Cell { text, style })
    };
    stack.iter().flat_map(lines).collect()
}

/// The pieces between which a text may be broken: after spaces, and after the hyphens of a word that
/// is wider than `width`.
fn pieces(text: &str, width: usize) -> impl Iterator<Item = &str> {
    text.split_inclusive(' ').flat_map(move |word| {
        let is_long = word.trim_end().width() > width;
        word.split_inclusive(move |c| is_long && c == '-')
    })
}

fn longest_piece(text: &str) -> usize {
    pieces(text, TEXT_ROOM).map(|piece| piece.trim_end().width()).max().unwrap_or(0)
}

/// Breaks a text into lines of at most `width` columns, where its pieces allow it.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    for piece in pieces(text, width) {
        let line = lines.last_mut().expect("there is always a line");
        if line.is_empty() || line.width() + piece.trim_end().width() <= width {
            line.push_str(piece);
        } else {
            lines.push(piece.to_owned());
        }
    }
    lines.iter().map(|l| l.trim_end().to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_wrap_only_where_words_end() {
        assert_eq!(wrap("gap, values diverge", 11), ["gap, values", "diverge"]);
        assert_eq!(wrap("passive-standby", 10), ["passive-", "standby"]);
        assert_eq!(wrap("unbreakable", 3), ["unbreakable"]);
        assert_eq!(wrap("", 3), [""]);
    }

    #[test]
    fn numbers_stand_right_and_words_left() {
        let columns = [("name", Column::Text), ("lost", Column::Number)];
        let rows = [("a\u{1b}b", "7"), ("longer", "1234.5")].map(|(a, b)| row(&[a, b]));
        let text = layout(&columns, &rows, 0, Screen::PIPE);
        assert_eq!(text, "name      lost\na b          7\nlonger  1234.5\n");
        let painted = layout(&columns, &rows, 0, Screen { colour: true, ..Screen::PIPE });
        assert!(painted.starts_with("\u{1b}[1mname\u{1b}[0m    "));
    }

    fn row(cells: &[&str]) -> Vec<Stack> {
        cells.iter().map(|text| vec![Cell::from((*text).to_owned())]).collect()
    }

    #[test]
    fn a_table_that_is_too_wide_moves_its_names_up_or_is_split() {
        let columns = [("name", Column::Text), ("lost", Column::Number), ("late", Column::Number)];
        let rows = [row(&["standby", "1,000,000", "2,000,000"])];
        let at = |width| layout(&columns, &rows, 0, Screen { width, colour: false });
        assert_eq!(at(29), "name          lost       late\nstandby  1,000,000  2,000,000\n");
        assert_eq!(at(28), "name\n       lost       late\nstandby\n  1,000,000  2,000,000\n");
        assert_eq!(
            at(21),
            "name          lost\nstandby  1,000,000\n\nname          late\nstandby  2,000,000\n"
        );
    }

    #[test]
    fn long_paths_fit_at_any_width() {
        let columns = [("evidence", Column::Text), ("output", Column::Text), ("is", Column::Text)];
        let part = "part-00000-65eb7541-1772-4fb8-b33e-26c92e8b62d9-c000.snappy.parquet:1";
        let places = format!("1 (a/{part}; b/q=2024-01-01%2003%3A00%3A00.000000/{part})");
        let rows = [row(&["wrong-value", &places, "2024-01-01 03:00:00.000000"])];
        for width in 80..200 {
            let text = layout(&columns, &rows, 2, Screen { width, colour: false });
            assert!(text.lines().all(|line| line.width() <= width), "{text}");
        }
    }

    #[test]
    fn a_row_keeps_as_many_names_as_tell_it_from_the_others() {
        let columns = [("name", Column::Text), ("case", Column::Text), ("lost", Column::Number)];
        let rows = [row(&["amnesia", "first", "1,000,000"]), row(&["amnesia", "second", "7"])];
        let text = layout(&columns, &rows, 0, Screen { width: 20, colour: false });
        let expected = "name / case\n       lost\namnesia / first\n  1,000,000\namnesia / second\n";
        assert_eq!(text, format!("{expected}          7\n"));
    }

    #[test]
    fn wide_characters_take_two_columns() {
        let columns = [("name", Column::Text), ("n", Column::Number)];
        let text = layout(&columns, &[row(&["東京", "1"]), row(&["a", "2"])], 0, Screen::PIPE);
        assert_eq!(text, "name  n\n東京  1\na     2\n");
    }
}
