//! Lists all stores of an application, and says which of them its inputs and outputs name.

use crate::connector::{Connector, Context};
use crate::file_contents::{digest_of, read_contents};
use crate::file_list::FileList;
use crate::files::{Files, SHARED_PREFIX};
use crate::limits::is_exceeded;
use crate::pattern;
use crate::sql::postgres::split_database;
use crate::sql::sqlite::Sqlite;
use aftermath_core::application::{
    Application, Destination, Input, Inventory, Output, Row, Source, Store,
};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::ids;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

const SQLITE_MAGIC: &[u8; 16] = b"SQLite format 3\0";

/// The stores of these servers, each of which comes with its node, and of the application's folders.
pub fn inventory(
    spec: &ClusterSpec,
    application: &Application,
    servers: &mut [(String, Box<dyn Connector>)],
    context: &Context,
) -> Inventory {
    let mut all = Stores::default();
    let mut failures = Vec::new();
    // Several roles may mount one folder, and all have the shared one.
    let output = Output::new("files", &[], Source::Files(String::new()));
    let mut seen = BTreeSet::from_iter(Files::new(&output, context).folders());
    for role in &spec.roles {
        let nodes = spec.expand(&role.name);
        let mut stores = Vec::new();
        for (_, connector) in servers.iter_mut().filter(|(node, _)| nodes.contains(node)) {
            stores.extend(listed(&mut **connector, &role.name, &mut failures));
        }
        if nodes.iter().all(|node| spec.any_server_at(node).is_none()) {
            let output = Output::new("files", &nodes, Source::Files(String::new()));
            let mut folders = Files::new(&output, context).folders();
            folders.retain(|folder| seen.insert(folder.clone()));
            let files = FileList::in_folders(&output, &folders, &mut failures);
            stores = stores_of(&output, files, context, &mut failures);
        }
        for store in stores {
            add(&mut all, Store { on: role.name.clone(), nodes: nodes.clone(), ..store });
        }
    }
    let shared = [(SHARED_PREFIX.to_string(), context.shared_folder.clone())];
    let mut files = FileList::in_folders(&output, &shared, &mut failures);
    files.add_changes_to_machine(context, &mut failures);
    for store in stores_of(&output, files, context, &mut failures) {
        add(&mut all, store);
    }
    let mut all = all.list;
    for store in &mut all {
        let outputs = application.outputs.iter().enumerate();
        store.readers =
            outputs.filter(|(_, output)| reads(output, store)).map(|(at, _)| at).collect();
        store.is_input = is_input(application, store);
        let is_appended_to = |input: &Input| {
            matches!((&input.destination, &store.source),
                (Destination::File(file), Source::Files(own)) if ids::without_ids(file) == *own)
        };
        store.is_transit |= (store.is_input && matches!(store.source, Source::Channel(_)))
            || application.inputs.iter().any(is_appended_to);
    }
    Inventory { stores: all, failures }
}

fn listed(connector: &mut dyn Connector, place: &str, failures: &mut Vec<String>) -> Vec<Store> {
    connector.stores().unwrap_or_else(|error| {
        failures.push(format!("{place} ({error})"));
        Vec::new()
    })
}

/// Stores in the order in which they were found.
#[derive(Default)]
struct Stores {
    list: Vec<Store>,
    /// Their indices, by their roles and names.
    places: BTreeMap<(String, String), Vec<usize>>,
}

/// Adds a store to a list. Those of one name, such as a file on each node of a role, become one.
fn add(all: &mut Stores, store: Store) {
    let places = all.places.entry((store.on.clone(), store.name.clone())).or_default();
    match places.iter().find(|place| all.list[**place].source == store.source) {
        Some(place) => {
            let known = &mut all.list[*place];
            known.add(&store);
            known.error = known.error.take().or(store.error);
        }
        None => {
            places.push(all.list.len());
            all.list.push(store);
        }
    }
}

/// The tables of the SQLite files in a list, and the other files there.
fn stores_of(
    output: &Output,
    FileList { mut files, removed }: FileList,
    context: &Context,
    failures: &mut Vec<String>,
) -> Vec<Store> {
    files.sort();
    let databases = files.iter().filter(|(_, path)| is_sqlite(path));
    let databases: BTreeSet<&str> = databases.map(|(name, _)| name.as_str()).collect();
    let is_of_database = |name: &str| {
        let endings = ["", "-wal", "-shm", "-journal"].into_iter();
        endings.filter_map(|ending| name.strip_suffix(ending)).any(|it| databases.contains(it))
    };
    let mut stores = Vec::new();
    for (shown, path) in files.iter().filter(|(name, _)| !is_of_database(name)) {
        let name = ids::without_ids(shown);
        match read_contents(path, shown) {
            Ok(rows) => stores.push(Store::of_rows(&name, Source::Files(name.clone()), &rows)),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) if is_exceeded(&error) => stores.push(too_large(&name, path, &error)),
            Err(error) => failures.push(format!("the file {shown} ({error})")),
        }
    }
    for shown in removed.iter().filter(|name| !is_of_database(name)) {
        let name = ids::without_ids(shown);
        let row = Row::from([("removed".to_string(), shown.clone())]);
        stores.push(Store::of_rows(&name, Source::Files(name.clone()), &[row]));
    }
    for file in databases {
        stores.extend(listed(&mut Sqlite::new(output, file, context), file, failures));
    }
    stores
}

/// The store of a file whose rows exceed a limit. Its digest still shows whether the inputs change it.
/// A file that is too large even for that always counts as changed.
fn too_large(name: &str, path: &Path, why: &io::Error) -> Store {
    let (rows, error) = match digest_of(path) {
        Ok(digest) => (vec![digest], why.to_string()),
        Err(error) => (Vec::new(), error.to_string()),
    };
    Store { error: Some(error), ..Store::of_rows(name, Source::Files(name.to_string()), &rows) }
}

fn is_sqlite(path: &Path) -> bool {
    let mut start = [0; SQLITE_MAGIC.len()];
    !path.is_symlink()
        && File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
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
