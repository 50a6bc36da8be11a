//! Finds the inputs that rows name by their ids, such as `orders-3`.

use aftermath_core::application::{Application, Row};
use std::collections::{BTreeMap, BTreeSet};

/// The index of each message, by its id.
pub struct InputMentions<'a>(BTreeMap<&'a str, usize>);

impl<'a> InputMentions<'a> {
    pub fn of(application: &'a Application) -> InputMentions<'a> {
        InputMentions(application.messages.iter().map(|message| &*message.id).zip(0..).collect())
    }

    /// The messages whose ids are words of these rows.
    pub fn in_rows(&self, rows: &[Row]) -> BTreeSet<usize> {
        let is_separator = |letter: char| !letter.is_alphanumeric() && !"-_".contains(letter);
        let words = rows.iter().flat_map(Row::values).flat_map(|cell| cell.split(is_separator));
        words.filter_map(|word| self.0.get(word).copied()).collect()
    }
}
