//! All that the judge infers from the name of a column or a store.
//!
//! **A guess may turn a broken run into an inconclusive one, and never into one that holds.** Most of
//! these words also name someone's business data: an insurer has claims, and a landlord has leases.
//! The result then says which line of the scenario settles the doubt.

use crate::rows::wording::words_in;
use aftermath_core::application::lists::INHERITED;
use aftermath_core::application::{Output, Source};

#[derive(Clone, Copy, Debug)]
pub enum NameGuess {
    /// A column has the id of one attempt or one round of work. After a crash, two rows of an input
    /// then rightly have different ones, and two inputs the same.
    AttemptId,
    /// A column says what has happened to the work on its row, which a fault changes.
    TraceOfFault,
    /// A store or a field of a reply has something that the application can do without.
    Expendable,
    /// A file is a log for people to read. A table with such a name is more likely an audit trail.
    LogFile,
    /// A queue or a status is for work that the program has given up. This only chooses words.
    GivenUp,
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
            NameGuess::TraceOfFault => &[
                "attempt", "error", "failure", "lease", "lock", "retries", "retry", "tries",
                "worker",
            ],
            NameGuess::Expendable => &["cache", "cached", "metric", "stat"],
            NameGuess::LogFile => &["err", "log"],
            NameGuess::GivenUp => &[
                "abandoned",
                "dead",
                "deadletter",
                "discarded",
                "dlq",
                "error",
                "failed",
                "poison",
                "xq",
            ],
        }
    }

    /// Whether one of its words is in a name, also with an ending as in `lockedBy` or `runid`.
    pub fn fits(self, name: &str) -> bool {
        let is_listed = |word: &String| {
            let stems = ["", "s", "ed", "id"].into_iter().filter_map(|end| word.strip_suffix(end));
            stems.into_iter().any(|stem| self.words().contains(&stem))
        };
        words_of(name).iter().any(is_listed)
    }

    /// The same for a difference that the guess then turns into a doubt.
    pub fn doubts(self, name: &str) -> bool {
        let fits = self.fits(name);
        if fits {
            tracing::debug!(target: "aftermath", "the guess {self:?} doubts a difference in `{name}`");
        }
        fits
    }

    /// The same for a discovered output, whose own name may be cut short.
    pub fn doubts_place(self, output: &Output) -> bool {
        match (&output.source, self) {
            (Source::Files(path), _) => self.doubts(&path.replace('.', " ")),
            (_, NameGuess::LogFile) => false,
            _ => self.doubts(&output.name),
        }
    }
}

/// Whether a link leaves a column out as the id of an attempt. Only one that is to be certain does.
pub fn is_of_attempt(column: &str, is_certain: bool) -> bool {
    is_certain && NameGuess::AttemptId.fits(column)
}

/// The words of the last part of a column's name, in small letters: "order" and "id" for
/// `payload.orderId`.
pub fn words_of(column: &str) -> Vec<String> {
    words_in(column.trim_start_matches(INHERITED).rsplit('.').next().unwrap_or_default())
}

/// Whether two columns, each given with its output, record the same id of W3C Trace Context. Each attempt
/// has its own, so the rows of one input may differ in it. In a table of traces, that id is data.
pub fn are_one_trace_id(columns: [(&str, &str); 2]) -> bool {
    let [name, other_name] = columns.map(|(column, _)| words_of(column).concat());
    name == other_name
        && matches!(&name[..], "traceid" | "spanid" | "traceparent")
        && !columns.iter().any(|(column, output)| names_output(column, output))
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
