//! Gives the stores that may have data the names by which a scenario can refer to them.
//!
//! Files are taken together if they are of one kind, since each input may write one with a name of its
//! own: `users/ann.json` and `users/bob.json` become `users/*.json`.

use super::stores::describe;
use crate::rows::wording;
use aftermath_core::application::masks::ANY;
use aftermath_core::application::{Source, Store};
use std::collections::{BTreeMap, BTreeSet};

/// The longest name of a place, before the number that may tell it from another.
const NAME_MAX: usize = 40;

pub struct Place {
    pub name: String,
    pub store: Store,
}

/// The places of these stores, without those that only carry work or are exempt.
pub fn of(stores: Vec<&Store>) -> Vec<Place> {
    let mut merged: Vec<Store> = Vec::new();
    let mut by_kind: BTreeMap<FileKind, usize> = BTreeMap::new();
    for store in stores {
        if store.is_transit || (store.is_exempt && store.readers.is_empty()) {
            let why = if store.is_transit { "carries work" } else { "belongs to a library" };
            tracing::debug!(target: "aftermath", "{} {why}", describe(store));
            continue;
        }
        let next = merged.len();
        let index = kind_of(store).map_or(next, |kind| *by_kind.entry(kind).or_insert(next));
        match merged.get_mut(index) {
            Some(other) => {
                other.name = common_pattern(&store.name, &other.name);
                other.source = Source::Files(other.name.clone());
                other.error = other.error.take().or(store.error.clone());
            }
            None => merged.push(store.clone()),
        }
    }
    let mut places = Vec::new();
    let mut taken = BTreeSet::new();
    let mut roles: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for store in merged {
        let roles = roles.entry(store.name.clone()).or_default();
        roles.insert(store.on.clone());
        let mut stem = stem_of(&store.name);
        if roles.len() > 1 {
            stem = stem_of(&format!("{} {stem}", store.on));
        }
        let numbered = (2..).map(|number| format!("{stem}_{number}"));
        let mut names = [stem.clone()].into_iter().chain(numbered);
        let name = names.find(|name| taken.insert(name.clone())).expect("the names have no end");
        places.push(Place { name, store });
    }
    places
}

/// The line of a scenario which says that a place has no data.
pub fn dropping_line(name: &str) -> String {
    format!("`{name} = false` in [discovered]")
}

/// What files of one kind have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct FileKind<'a> {
    role: &'a str,
    top_folder: String,
    /// For each part of the path, whether it starts with a dot. This also fixes the depth.
    hidden: Vec<bool>,
    extension: &'a str,
}

/// `None` if a store is no file, or lies in no folder.
fn kind_of(store: &Store) -> Option<FileKind<'_>> {
    let Source::Files(path) = &store.source else { return None };
    // The root and the shared folder are no folders of one kind of file.
    let top = if path.starts_with(['/', '$']) { 2 } else { 1 };
    let parts: Vec<&str> = path.split('/').collect();
    let (name, folders) = parts.split_last()?;
    Some(FileKind {
        role: &store.on,
        top_folder: folders.get(..top)?.join("/"),
        hidden: parts.iter().map(|part| part.starts_with('.')).collect(),
        extension: extension(name),
    })
}

/// ".json" for `list.json`; nothing for `list` and `.list`.
fn extension(name: &str) -> &str {
    name.rfind('.').filter(|dot| *dot > 0).map_or("", |dot| &name[dot..])
}

/// The pattern for two paths of one kind. A `*` alone would skip a hidden name.
fn common_pattern(one: &str, other: &str) -> String {
    let last = one.matches('/').count();
    let common = |(place, (own, others)): (usize, (&str, &str))| {
        if own == others {
            return own.to_string();
        }
        let dot = if own.starts_with('.') { "." } else { "" };
        format!("{dot}{ANY}{}", if place == last { extension(own) } else { "" })
    };
    Vec::from_iter(one.split('/').zip(other.split('/')).enumerate().map(common)).join("/")
}

/// The name for a store, such as `charges` for "POST /v1/charges".
fn stem_of(store: &str) -> String {
    let path = store.split_once(" /").map_or(store, |(_, path)| path);
    let mut words = wording::words_in(path);
    words.retain(|word| word.is_ascii() && word != "v");
    // The end of a long path says the most.
    while words.len() > 1 && words.join("_").len() > NAME_MAX {
        words.remove(0);
    }
    let mut stem = words.join("_");
    stem.truncate(NAME_MAX);
    // The folder of a run has a `history.jsonl` of its own.
    if ["", "history"].contains(&stem.as_str()) {
        stem += "rows";
    }
    stem
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patterns<const N: usize>(files: [&str; N]) -> Vec<String> {
        let stores = files.map(|file| Store::of_size(file, Source::Files(file.into()), 1));
        of(stores.iter().collect()).into_iter().map(|place| place.store.name).collect()
    }

    #[test]
    fn the_second_of_two_namesakes_is_named_after_its_role() {
        let log = Store::of_size("app.log", Source::Files("app.log".into()), 1);
        let stores = ["web", "worker"].map(|role| Store { on: role.to_string(), ..log.clone() });
        let names = Vec::from_iter(of(stores.iter().collect()).into_iter().map(|it| it.name));
        assert_eq!(names, ["app_log", "worker_app_log"]);
    }

    #[test]
    fn a_long_name_keeps_its_last_words() {
        let name = stem_of("data/indexers/issues.bleve/store/root.bolt");
        assert_eq!(name, "indexers_issues_bleve_store_root_bolt");
    }

    #[test]
    fn files_of_one_kind_become_one_place() {
        assert_eq!(patterns(["users/ann.json", "users/bob.json"]), ["users/*.json"]);
        assert_eq!(patterns(["/data/ab/x", "/data/cd/x", "/data/cd/y"]), ["/data/*/*"]);
        let apart = ["a.json", "b.json", "$RUN/a.json", "$RUN/b.json", "c/a.txt", "c/.b.txt"];
        assert_eq!(patterns(apart), apart);
    }
}
