//! Decides which outputs are read together.
//!
//! The tables of one SQLite file share one copy of it, and those of a PostgreSQL database share one
//! connection. MySQL cannot be told not to wait for a locked table, which would delay all the others.
//! Discovered files and keys share a reader too, because an application may have many groups of them.

use super::ClusterSpec;
use crate::application::{Output, Source};
use crate::servers::Protocol;
use std::collections::BTreeSet;

/// For each output, the first one that is read together with it, which may be itself.
pub fn first_of_each(spec: &ClusterSpec) -> Vec<usize> {
    let outputs = spec.application.as_ref().map_or(&[][..], |application| &application.outputs);
    let first_of = |(own, output)| {
        outputs.iter().position(|other| can_share(spec, output, other)).unwrap_or(own)
    };
    outputs.iter().enumerate().map(first_of).collect()
}

/// For each output, the number of its reader among the clients, the first of which sends the inputs.
/// Each written output has a client of its own, which a fault can name, even if it does not use it.
pub fn client_of_each(spec: &ClusterSpec) -> Vec<usize> {
    let mut outputs = spec.application.iter().flat_map(|application| &application.outputs);
    let is_discovered = outputs.any(|output| output.is_discovered);
    let firsts = first_of_each(spec);
    let used = BTreeSet::from_iter(firsts.iter().copied());
    let number_of =
        |first: &usize| if is_discovered { used.range(..first).count() } else { *first };
    firsts.iter().map(|first| 1 + number_of(first)).collect()
}

fn can_share(spec: &ClusterSpec, one: &Output, other: &Output) -> bool {
    if let (Source::Files(_), Source::Files(_)) | (Source::Keys(_), Source::Keys(_)) =
        (&one.source, &other.source)
    {
        return one.is_discovered && other.is_discovered && one.nodes == other.nodes;
    }
    let protocol = one.nodes.first().and_then(|node| spec.any_server_at(node)?.protocol);
    let has_same_database = match (&one.source, &other.source) {
        (Source::Sqlite { file, .. }, Source::Sqlite { file: other, .. }) => file == other,
        (Source::Sql(_), Source::Sql(_)) => protocol == Some(Protocol::Postgres),
        _ => false,
    };
    has_same_database
        && (&one.nodes, &one.not_pending) == (&other.nodes, &other.not_pending)
        && is_one_query(one)
        && is_one_query(other)
}

/// Further statements may change the session, and `\connect` changes the database.
fn is_one_query(output: &Output) -> bool {
    let (Source::Sql(query) | Source::Sqlite { query, .. }) = &output.source else { return false };
    !query.trim_end().trim_end_matches(';').contains([';', '\\']) && !query.contains("set_config")
}
