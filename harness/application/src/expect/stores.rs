//! What the inputs of an application change in its stores, whether or not an output reads those.

use crate::rows::wording::words_in;
use aftermath_core::application::{Channel, Observation, Source, Store};

/// A store or a column with one of these words in its name says how far the application has come, or
/// what it has tried. It has none of the data that the inputs are about.
const BOOKKEEPING: &[&str] = &[
    "audit",
    "bull",
    "celery",
    "checkpoint",
    "cursor",
    "dedup",
    "err",
    "heartbeat",
    "idempotency",
    "inbox",
    "job",
    "lease",
    "lock",
    "log",
    "metric",
    "migration",
    "offset",
    "outbox",
    "pid",
    "position",
    "processed",
    "progress",
    "pycache",
    "queue",
    "recovery",
    "rq",
    "seen",
    "sidekiq",
    "snap",
    "snapshot",
    "stat",
    "watermark",
];

/// A file that differs by at most so many bytes may only have a number with other digits.
const FILE_SLACK: u64 = 2;

fn is_bookkeeping(name: &str) -> bool {
    let is_listed = |word: &String| {
        BOOKKEEPING.contains(&word.strip_suffix('s').unwrap_or(word))
            || BOOKKEEPING.contains(&word.as_str())
    };
    words_in(name).iter().any(is_listed)
}

/// Whether a store may have data that the inputs are about.
pub fn has_data(store: &Store) -> bool {
    let in_bookkeeping_file =
        matches!(&store.source, Source::Sqlite { file, .. } if file.contains("recovery"));
    // Whatever an output reads or a third party is told counts, under any name.
    let counts =
        !store.readers.is_empty() || matches!(store.source, Source::Calls(_) | Source::Mails(_));
    !store.is_transit && (counts || !(is_bookkeeping(&store.name) || in_bookkeeping_file))
}

/// The tables, streams and calls that a run has changed since the start of its load.
pub fn changed(run: &Observation) -> impl Iterator<Item = &Store> {
    run.stores.iter().filter(|store| {
        let has_changed = match store.among(&run.stores_before) {
            Some(before) => (before.size, &before.digests) != (store.size, &store.digests),
            None => store.size > 0,
        };
        has_changed && !matches!(store.source, Source::Files(_))
    })
}

/// Whether a store of the plain reference run is another in a run that lacks some inputs. What also
/// differs in the shifted run says nothing.
pub fn depends_on_inputs(plain: &Store, shifted: &Observation, without: &Observation) -> bool {
    let shifted = plain.among(&shifted.stores);
    let without = plain.among(&without.stores);
    let size_of = |store: Option<&Store>| store.map_or(0, |store| store.size);
    let slack = if matches!(plain.source, Source::Files(_)) { FILE_SLACK } else { 0 };
    let noise = plain.size.abs_diff(size_of(shifted)) + slack;
    let has_other_values = plain.digests.iter().any(|(column, digest)| {
        let is_same =
            |store: Option<&Store>| store.and_then(|it| it.digests.get(column)) == Some(digest);
        is_same(shifted) && !is_same(without) && !is_bookkeeping(column) && !is_latest(column)
    });
    plain.size.abs_diff(size_of(without)) > noise || has_other_values
}

/// Whether a column is named like `last_id`, and so is a position too.
fn is_latest(column: &str) -> bool {
    words_in(column).first().is_some_and(|word| word == "last")
}

/// "the table `orders` of db", "the calls `POST /mails` to mail".
pub fn describe(store: &Store) -> String {
    let Store { name, on, .. } = store;
    let kind = match &store.source {
        Source::Sqlite { file, .. } => return format!("the table `{name}` in {file}"),
        Source::Files(_) => return format!("the file `{name}`"),
        Source::Calls(_) => return format!("the calls `{name}` to {on}"),
        Source::Mails(_) => return format!("the mails at {on}"),
        Source::Channel(Channel::Topic(_)) => "topic",
        Source::Channel(Channel::Stream(_)) => "stream",
        Source::Channel(Channel::List(_)) => "list",
        Source::Channel(Channel::Queue(_)) => "queue",
        Source::Keys(_) => "keys",
        Source::Sql(_) | Source::Command(_) | Source::Http { .. } => "table",
    };
    format!("the {kind} `{name}` of {on}")
}

/// The stores that a run has changed, and that no output names.
pub fn unwatched(run: &Observation) -> Vec<String> {
    changed(run)
        .filter(|store| store.readers.is_empty() && !store.is_transit)
        .map(describe)
        .collect()
}
