//! What must hold for any bytes that are read as a table. `tests/fuzz` and a seeded test check it.

use crate::decode::{self, Chunks};
use crate::diagnostic::Diagnostic;
use crate::{Layout, Quotes, Table, meaning};
use std::io::Cursor;

/// Columns that are asked for; those that a table lacks are empty.
const WANTED: [&str; 3] = ["id", "value", "value.a"];

/// A header and a row that is repeated until the first block is full.
const STARTS: [(&str, &str); 4] = [
    ("id,value\n", "1,2\n"),
    ("id;value\n", "1;2\n"),
    (" id | value\n----+---\n", "1|2\n"),
    ("", "{\"id\":1}\n"),
];

/// The line of a row, and its cells or the message of its error.
type Seen = (usize, Result<Vec<String>, String>);

/// Reads `data` as a whole file, and as the rest of a file in blocks of any size.
///
/// # Panics
/// If a property does not hold.
pub fn tables(data: &[u8]) {
    let names = ["id".to_string(), "value".to_string()];
    let columns = if data.len().is_multiple_of(5) { &names[..] } else { &[] };
    let quotes = [None, None, Some(Quotes::Standard), Some(Quotes::Backslash), Some(Quotes::None)];
    let quotes = quotes[data.len() / 4 % 5];
    let may_be_torn = data.len() % 7 < 4;
    let asked = (data.len() % 11 < 6).then_some(&names[..]);
    let layout = Layout { quotes, may_be_torn, asked, ..Layout::new("id", &[]) };
    if let Ok(chunks) = decode::chunks(Cursor::new(data.to_vec()), true) {
        let rows = read(chunks, Layout { columns, ..layout });
        let lines = rows.iter().filter(|(_, row)| row.is_ok()).map(|(line, _)| *line);
        assert!(lines.clone().is_sorted(), "{rows:?}");
        let ends = data.iter().filter(|byte| b"\r\n".contains(byte)).count();
        let is_packed = data.starts_with(b"\x1f\x8b");
        assert!(is_packed || lines.max().unwrap_or(0) <= ends + 1, "{rows:?}");
        rows.iter().flat_map(|(_, row)| row).flatten().for_each(|cell| has_one_spelling(cell));
    }
    if str::from_utf8(data).is_ok() {
        let (header, row) = STARTS[data.len() % STARTS.len()];
        let in_chunks = |size: usize| {
            let start = (header.to_string() + &row.repeat(100)).into_bytes();
            let all = std::iter::once(start).chain(data.chunks(size).map(<[u8]>::to_vec));
            let mut all = Vec::from_iter(all).into_iter();
            read(
                Box::new(move |out| Ok(all.next().map(|block| out.extend(block)).is_some())),
                layout,
            )
        };
        assert_eq!(in_chunks(1 + data.len() % 3 + data.len() / 16), in_chunks(usize::MAX));
    }
}

fn read(chunks: Chunks, layout: Layout) -> Vec<Seen> {
    let failed = |error: Diagnostic| {
        assert!(!error.place.as_ref().is_some_and(|place| place.text.contains('\u{1b}')));
        (error.place.map_or(0, |place| place.line), Err(error.message))
    };
    let table = match Table::open("file", chunks, layout) {
        Ok(table) if table.head.names.is_empty() => return Vec::new(),
        Ok(table) => table,
        Err(error) => return vec![failed(error)],
    };
    let mut rows = Vec::new();
    let end = table.rows(&WANTED, &mut |row| {
        rows.push(row.map_or_else(
            |error| failed(error()),
            |row| {
                (row.line as usize, Ok((0..WANTED.len()).map(|nth| row.cell(nth).into()).collect()))
            },
        ));
        true
    });
    rows.extend(end.err().map(failed));
    rows
}

fn has_one_spelling(cell: &str) {
    let Ok(spelled) = meaning::value(cell) else { return };
    assert_eq!(meaning::value(&spelled).as_ref(), Ok(&spelled), "{cell}");
    if meaning::number(cell).is_some() {
        assert_eq!(spelled.parse::<f64>(), cell.parse::<f64>(), "{cell}");
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    proptest! {
        #![proptest_config(Config {
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..Config::with_cases(2_000)
        })]

        #[test]
        fn any_text_gives_the_same_rows_in_blocks_of_any_size(
            text in r#"(id|value|NaN|Infinity|\.a|---|\(1 row\)|sep=|\n|\n|\\"|\}\{|[{}\[\]":,;|\t\r\n \\é01e.-]|\u{feff}|\{"id":)*"#,
        ) {
            super::tables(text.as_bytes());
        }
    }
}
