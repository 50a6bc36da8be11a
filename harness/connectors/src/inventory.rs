//! Lists all stores of an application, and says which of them its inputs and outputs name.

use crate::connector::{Connector, Context};
use crate::files::{Files, SHARED_PREFIX};
use crate::pattern;
use crate::sql::postgres::split_database;
use crate::sql::sqlite::Sqlite;
use aftermath_core::application::{Application, Destination, Inventory, Output, Source, Store};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::ids;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// The most files of one folder that are looked at.
const FILES_MAX: usize = 2_000;

const SQLITE_MAGIC: &[u8; 16] = b"SQLite format 3\0";

/// The stores of these servers, each of which comes with its node, and of the application's folders.
pub fn inventory(
    spec: &ClusterSpec,
    application: &Application,
    servers: &mut [(String, Box<dyn Connector>)],
    context: &Context,
) -> Inventory {
    let mut all = Vec::new();
    let mut failures = Vec::new();
    for role in &spec.roles {
        let nodes = spec.expand(&role.name);
        let mut stores = Vec::new();
        for (_, connector) in servers.iter_mut().filter(|(node, _)| nodes.contains(node)) {
            stores.extend(listed(&mut **connector, &role.name, &mut failures));
        }
        if role.server.is_none() {
            stores = in_folders(&nodes, "", context, &mut failures);
        }
        for store in stores {
            add(&mut all, Store { on: role.name.clone(), nodes: nodes.clone(), ..store });
        }
    }
    for store in in_folders(&[], SHARED_PREFIX, context, &mut failures) {
        add(&mut all, store);
    }
    for store in &mut all {
        let outputs = application.outputs.iter().enumerate();
        store.readers =
            outputs.filter(|(_, output)| reads(output, store)).map(|(at, _)| at).collect();
        store.is_input = is_input(application, store);
        store.is_transit |= store.is_input && matches!(store.source, Source::Channel(_));
    }
    Inventory { stores: all, failures }
}

fn listed(connector: &mut dyn Connector, place: &str, failures: &mut Vec<String>) -> Vec<Store> {
    connector.stores().unwrap_or_else(|error| {
        failures.push(format!("{place} ({error})"));
        Vec::new()
    })
}

/// Adds a store to a list. Those of one name, such as a file on each node of a role, become one.
fn add(all: &mut Vec<Store>, store: Store) {
    let is_same = |other: &&mut Store| other.on == store.on && other.source == store.source;
    let Some(known) = all.iter_mut().find(is_same) else { return all.push(store) };
    known.size += store.size;
    for (column, digest) in store.digests {
        let sum = known.digests.entry(column).or_default();
        *sum = sum.wrapping_add(digest);
    }
}

/// The tables of the SQLite files in the folders of some nodes or in the shared one, and the other
/// files there.
fn in_folders(
    nodes: &[String],
    prefix: &str,
    context: &Context,
    failures: &mut Vec<String>,
) -> Vec<Store> {
    let output = Output::new("files", nodes, Source::Files(String::new()));
    let paths = Files::new(&output, context).matching(&format!("{prefix}**")).unwrap_or_default();
    let mut stores = Vec::new();
    let mut databases = Vec::new();
    for path in paths.iter().take(FILES_MAX) {
        let mut folders = nodes.iter().map(|node| context.nodes_folder.join(node));
        let relative = folders.find_map(|folder| path.strip_prefix(folder).ok());
        let Some(relative) = relative.or(path.strip_prefix(&context.shared_folder).ok()) else {
            continue;
        };
        let name = format!("{prefix}{}", relative.display());
        if is_sqlite(path) {
            databases.push(name);
        } else if !["-wal", "-shm", "-journal"].iter().any(|ending| name.ends_with(ending)) {
            let name = ids::without_ids(&name);
            let size = path.metadata().map_or(0, |metadata| metadata.len());
            stores.push(Store::of_size(&name, Source::Files(name.clone()), size));
        }
    }
    databases.sort();
    databases.dedup();
    for file in databases {
        stores.extend(listed(&mut Sqlite::new(&output, &file, context), &file, failures));
    }
    stores
}

fn is_sqlite(path: &Path) -> bool {
    let mut start = [0; SQLITE_MAGIC.len()];
    File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && start == *SQLITE_MAGIC
}

/// Whether a text has the name of a store as a whole word, with or without its schema or folder.
fn names(text: &str, store: &Store) -> bool {
    let separator = if matches!(store.source, Source::Files(_)) { '/' } else { '.' };
    let name = store.name.rsplit(separator).next().unwrap_or_default().to_lowercase();
    let text = text.to_lowercase();
    let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    text.match_indices(&name).any(|(at, _)| {
        !text[..at].ends_with(is_in_word) && !text[at + name.len()..].starts_with(is_in_word)
    })
}

fn reads(output: &Output, store: &Store) -> bool {
    let is_there =
        store.nodes.is_empty() || store.nodes.iter().any(|node| output.nodes.contains(node));
    let overlap =
        |one: &str, other: &str| pattern::matches(one, other) || pattern::matches(other, one);
    match (&output.source, &store.source) {
        (Source::Command(script), _) => names(script, store),
        _ if !is_there => false,
        (Source::Sql(query), Source::Sql(own)) => {
            split_database(query).0 == split_database(own).0 && names(query, store)
        }
        (Source::Sqlite { file, query }, Source::Sqlite { file: own, .. }) => {
            overlap(file, own) && names(query, store)
        }
        (Source::Calls(wanted), Source::Calls(own)) => {
            overlap(wanted.split('?').next().unwrap_or_default(), own)
        }
        (Source::Mails(_), Source::Mails(_)) => true,
        (Source::Keys(wanted), Source::Keys(_) | Source::Channel(_))
        | (Source::Files(wanted), Source::Files(_)) => overlap(wanted, &store.name),
        (wanted, own) => wanted == own,
    }
}

/// Whether an input writes a store itself.
fn is_input(application: &Application, store: &Store) -> bool {
    application.inputs.iter().enumerate().any(|(number, input)| match &input.destination {
        Destination::Channel(channel) => store.source == Source::Channel(channel.clone()),
        Destination::Command(script) => {
            // A path such as `/orders` in a request names no table.
            let name = &store.name;
            names(script, store)
                && (matches!(store.source, Source::Files(_))
                    || !script.contains(&format!("/{name}")))
        }
        Destination::Sql => {
            let first = application.messages.iter().find(|message| message.input == number);
            let (Some(message), Source::Sql(own)) = (first, &store.source) else { return false };
            input.nodes == store.nodes
                && split_database(&message.body).0 == split_database(own).0
                && names(&message.body, store)
        }
        Destination::File(file) => store.source == Source::Files(ids::without_ids(file)),
        Destination::Http { .. } => false,
    })
}
