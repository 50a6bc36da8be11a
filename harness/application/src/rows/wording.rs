//! Rows and columns in sentences.

use super::differences::{WrongRow, differing_columns};
use aftermath_core::application::Row;
use aftermath_core::application::cells::{CALL_NUMBER, is_beside};
use aftermath_core::application::lists::INHERITED;
use aftermath_core::application::masks::ANY;
use aftermath_judge::history::shorten;
use aftermath_record::words::{distinct, list, plural};

/// The advice for an output that shows only some of its pages.
pub const READ_ALL_PAGES: &str = "ask for all rows in its URL, as with `?limit=1000`, or write \
    ignore = [\"$\"] if it has them all";

/// A longer cell, such as the hash of a password, does not help to tell which row is meant.
pub const NAMING_CELL_MAX: usize = 40;

/// "n = 7", or "customer = ann, total = 12".
pub fn row(row: &Row) -> String {
    if row.is_empty() {
        return "the last row".to_string();
    }
    if is_beside(row) {
        return "the output as a whole".to_string();
    }
    // A generated value says nothing about which row is meant.
    let mut cells = Vec::from_iter(row.iter().filter(|(_, text)| !is_all_generated(text)));
    if cells.is_empty() {
        return "one with only generated values".to_string();
    }
    let joined = |cells: &[(&String, &String)]| {
        let texts = cells.iter().map(|(name, text)| format!("{} = {text}", column(name)));
        Vec::from_iter(texts).join(", ").replace('\n', " ")
    };
    let whole = joined(&cells);
    if shorten(whole.clone()) == whole {
        return whole;
    }
    cells.sort_by_key(|(_, text)| naming_rank(text));
    shorten(joined(&cells))
}

/// A row that is too long for a sentence begins with the cells that are likeliest to tell it from others:
/// short texts with a number, such as "Problem 2", and then other short texts.
fn naming_rank(text: &str) -> u8 {
    let has_letter = text.contains(char::is_alphabetic);
    if ["", "0", "f", "t", "false", "true", "[]", "{}"].contains(&text) {
        4
    } else if text.len() > NAMING_CELL_MAX {
        3
    } else if !has_letter {
        2
    } else {
        u8::from(!text.contains(|it: char| it.is_ascii_digit()))
    }
}

/// The name of a column as the user knows it.
pub fn column(name: &str) -> &str {
    match name.trim_start_matches(INHERITED) {
        CALL_NUMBER => "the number of the call",
        own => own,
    }
}

/// "`id` and `created`".
pub fn columns<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    list(distinct(names.into_iter().map(|name| format!("`{}`", column(name)))))
}

/// "total is 12 instead of 7 for customer = ann".
pub fn wrong_row(wrong: &WrongRow) -> String {
    let WrongRow { key, observed, expected } = wrong;
    let text = |row: &Row, name| match row.get(name).map(String::as_str) {
        None => "null".to_string(),
        Some("") => "empty".to_string(),
        Some(text) if is_all_generated(text) => "set".to_string(),
        Some(text) => text.to_string(),
    };
    let clauses = differing_columns(observed, expected).into_iter().map(|name| {
        format!("{} is {} instead of {}", column(name), text(observed, name), text(expected, name))
    });
    format!("{} for {}", shorten(list(clauses.collect())), row(key))
}

/// A long time, rounded: "2 hours", "30 days".
pub fn span(seconds: u64) -> String {
    let hours = (seconds + 1_800) / 3_600;
    if hours < 48 { plural(hours, "hour") } else { plural((hours + 12) / 24, "day") }
}

/// Whether nothing is left of a cell under its mask.
fn is_all_generated(text: &str) -> bool {
    text.split(' ').all(|word| word == ANY)
}

/// The words of a name in small letters, whether it joins them with signs or with capitals.
pub fn words_in(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(if letter.is_alphabetic() { letter } else { ' ' });
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

/// A count with a phrase of the servers' holdings, which is written for several items: "1 item in
/// the list `jobs`".
pub fn held(count: u64, what: &str) -> String {
    let mut words: Vec<String> = what.split(' ').map(str::to_string).collect();
    // The noun comes first, or after one adjective.
    let noun = words.iter_mut().take(2).find(|word| word.ends_with('s'));
    if let (Some(noun), 1) = (noun, count) {
        *noun = match noun.strip_suffix("ies") {
            Some(stem) => format!("{stem}y"),
            None => noun[..noun.len() - 1].to_string(),
        };
    }
    format!("{count} {}", words.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_not_named_by_its_masks() {
        let of = |cells: [(&str, &str); 2]| {
            row(&cells.into_iter().map(|(name, text)| (name.into(), text.into())).collect())
        };
        assert_eq!(of([("id", "*"), ("member", "ann")]), "member = ann");
        assert_eq!(of([("id", "*"), ("sent_at", "* *")]), "one with only generated values");
    }

    #[test]
    fn a_wide_row_begins_with_what_tells_it_apart() {
        let mut wide = Row::from_iter((0..30).map(|it| (format!("allows_{it}"), "f".to_string())));
        wide.insert("body".into(), "a long\ntext ".repeat(30));
        wide.insert("title".into(), "Problem 2".into());
        assert!(row(&wide).starts_with("title = Problem 2, body = a long text"), "{}", row(&wide));
    }
}
