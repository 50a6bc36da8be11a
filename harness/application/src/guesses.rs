//! All that the judge infers from the name of a column or a store.
//!
//! **A guess may turn a broken run into an inconclusive one, and never into one that holds.** Most of
//! these words also name someone's business data: an insurer has claims, and a landlord has leases.
//! The result then says which line of the scenario settles the doubt.

use crate::rows::wording::words_in;
use aftermath_core::application::lists::INHERITED;

#[derive(Clone, Copy, Debug)]
pub enum NameGuess {
    /// A column has the id of one attempt or one round of work. After a crash, two rows of an input
    /// then rightly have different ones, and two inputs the same.
    AttemptId,
}

impl NameGuess {
    fn words(self) -> &'static [&'static str] {
        match self {
            NameGuess::AttemptId => &[
                "attempt",
                "batch",
                "claim",
                "correlation",
                "lease",
                "lock",
                "request",
                "run",
                "session",
                "span",
                "trace",
                "traceparent",
                "worker",
            ],
        }
    }

    /// Whether one of its words is in a name, also with an ending as in `lockedBy` or `runid`.
    pub fn fits(self, name: &str) -> bool {
        let is_listed = |word: &String| {
            self.words().contains(&word.trim_end_matches("id").trim_end_matches("ed"))
        };
        words_of(name).iter().any(is_listed)
    }
}

/// The words of the last part of a column's name, in small letters: "order" and "id" for
/// `payload.orderId`.
pub fn words_of(column: &str) -> Vec<String> {
    words_in(column.trim_start_matches(INHERITED).rsplit('.').next().unwrap_or_default())
}

/// Whether a column is the id of its own row.
pub fn is_id(column: &str) -> bool {
    matches!(&words_of(column).concat()[..], "id" | "rowid" | "uuid")
}

/// Whether a column is named after an output, as `order` and `order_id` are after `orders`.
pub fn names_output(column: &str, output: &str) -> bool {
    let name = words_of(column).concat();
    let stem = name.strip_suffix("uuid").or(name.strip_suffix("id")).unwrap_or(&name);
    let table = words_in(output).concat();
    let plurals = [stem.to_string(), format!("{stem}s"), format!("{stem}es")];
    let in_ies = stem.strip_suffix('y').map(|stem| format!("{stem}ies"));
    !stem.is_empty() && plurals.into_iter().chain(in_ies).any(|plural| table.ends_with(&plural))
}
