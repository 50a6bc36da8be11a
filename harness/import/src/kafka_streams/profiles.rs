//! The profiles of Spring and Quarkus, which decide which documents and keys of a file apply.

use crate::choice::is_plain;
use crate::entries::{Entry, Form};
use crate::placeholders::Properties;
use crate::settings::Settings;
use aftermath_tables::diagnostic::list;
use std::collections::BTreeSet;

pub const ACTIVE: &str = "spring.profiles.active";

/// The keys that restrict a document to some profiles, from Spring Boot 2.4 on and before it.
const CONDITIONS: [&str; 2] = ["spring.config.activate.on-profile", "spring.profiles"];
const PLATFORM: &str = "spring.config.activate.on-cloud-platform";

/// The most active profiles, and the longest expression, that are followed.
const PROFILES_MAX: usize = 100;
const EXPRESSION_MAX: usize = 500;

/// The active profiles of Spring, of which a later one overrides an earlier one.
pub struct Profiles {
    pub active: Vec<String>,
    is_on_kubernetes: bool,
}

impl Profiles {
    /// Only the documents for all profiles, and the `environment`, can activate profiles.
    pub fn of(
        settings: &mut Settings,
        documents: &[Vec<Entry>],
        environment: &[Entry],
        is_on_kubernetes: bool,
    ) -> Profiles {
        let unconditional = documents.iter().filter(|document| {
            !is_for_profiles(document) && fits_platform(document, is_on_kubernetes)
        });
        let mut layers: Vec<&[Entry]> = unconditional.map(Vec::as_slice).collect();
        layers.push(environment);
        let properties = Properties::of(layers.iter().copied().flatten());
        let mut is_open = false;
        let mut names = |key: &str| {
            let mut entries = layers.iter().rev().map(|layer| values(layer, key));
            let mut entries = entries.find(|entries| !entries.is_empty()).unwrap_or_default();
            entries.iter_mut().for_each(|entry| properties.resolve(entry));
            is_open |= entries.iter().any(depends_on_variable);
            split(&entries)
        };
        let mut open = [names("spring.profiles.include"), names(ACTIVE)].concat();
        if open.is_empty() {
            open = names("spring.profiles.default");
        }
        open.reverse();
        let mut active = Vec::new();
        while let Some(profile) = open.pop().filter(|_| active.len() < PROFILES_MAX) {
            if !active.contains(&profile) {
                open.extend(names(&format!("spring.profiles.group.{profile}")).into_iter().rev());
                active.push(profile);
            }
        }
        if is_open {
            settings.assume("No variable outside the file chooses the profiles of Spring.");
        }
        if active.is_empty() {
            active.push("default".to_string());
        }
        Profiles { active, is_on_kubernetes }
    }

    /// The entries of the documents that apply, in their order.
    pub fn apply(&self, settings: &mut Settings, documents: Vec<Vec<Entry>>) -> Vec<Entry> {
        let conditional = documents.iter().filter(|document| is_for_profiles(document));
        let conditions: Vec<bool> =
            conditional.map(|document| self.fits_profiles(document)).collect();
        if self.active != ["default"] {
            let names = self.active.iter().map(String::as_str).filter(|name| is_plain(name));
            settings.assume(format!(
                "The active profiles of Spring are {}, and no other file, such as \
                 application-PROFILE.yml, changes a setting.",
                list(&names.collect::<Vec<_>>())
            ));
            if !conditions.is_empty() && !conditions.contains(&true) {
                settings.warn(
                    "No document of the file is for an active profile of Spring, so all documents \
                     of profiles were left out. Check the spelling of their names.",
                );
            }
        } else if conditions.contains(&false) {
            settings.assume(format!(
                "No profile of Spring is active, so their documents were left out. To read one, \
                 add {ACTIVE} to a copy of the file."
            ));
        }
        if documents.iter().flatten().any(|entry| entry.key == PLATFORM) {
            settings.assume(if self.is_on_kubernetes {
                "The job runs on Kubernetes, so the documents of other platforms were left out."
            } else {
                "The job runs on no cloud platform, so their documents were left out."
            });
        }
        documents.into_iter().filter(|document| self.accept(document)).flatten().collect()
    }

    fn accept(&self, document: &[Entry]) -> bool {
        self.fits_profiles(document) && fits_platform(document, self.is_on_kubernetes)
    }

    fn fits_profiles(&self, document: &[Entry]) -> bool {
        let expressions = split(&CONDITIONS.map(|key| values(document, key)).concat());
        expressions.is_empty() || expressions.iter().any(|text| self.meet(text))
    }

    /// Evaluates an expression such as `prod & !(eu | test)`.
    fn meet(&self, expression: &str) -> bool {
        let expression = expression.trim();
        if expression.len() > EXPRESSION_MAX {
            return false;
        }
        let mut depth = 0;
        for (offset, character) in expression.char_indices() {
            let sides = || (&expression[..offset], &expression[offset + 1..]);
            match character {
                '(' => depth += 1,
                ')' => depth -= 1,
                '&' if depth == 0 => return self.meet(sides().0) && self.meet(sides().1),
                '|' if depth == 0 => return self.meet(sides().0) || self.meet(sides().1),
                _ => {}
            }
        }
        if let Some(negated) = expression.strip_prefix('!') {
            return !self.meet(negated);
        }
        match expression.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')) {
            Some(inside) => self.meet(inside),
            None => self.active.iter().any(|profile| profile == expression),
        }
    }
}

fn depends_on_variable(entry: &Entry) -> bool {
    entry.form == Form::PlaceholderDefault || entry.value.contains("${")
}

fn fits_platform(document: &[Entry], is_on_kubernetes: bool) -> bool {
    let mut platforms = document.iter().filter(|entry| entry.key == PLATFORM);
    platforms.all(|entry| is_on_kubernetes && entry.value.eq_ignore_ascii_case("kubernetes"))
}

fn is_for_profiles(document: &[Entry]) -> bool {
    CONDITIONS.iter().any(|key| !values(document, key).is_empty())
}

/// The last entry of a key, or the items of its list.
fn values(entries: &[Entry], key: &str) -> Vec<Entry> {
    if let Some(entry) = entries.iter().rfind(|entry| entry.key == key) {
        return vec![entry.clone()];
    }
    let is_item =
        |entry: &&Entry| entry.key.strip_prefix(key).is_some_and(|rest| rest.starts_with('['));
    entries.iter().filter(is_item).cloned().collect()
}

/// The words between commas, without placeholders that have no value.
fn split(entries: &[Entry]) -> Vec<String> {
    let words = entries.iter().flat_map(|entry| entry.value.split(',')).map(str::trim);
    words.filter(|word| !word.is_empty() && !word.contains("${")).map(String::from).collect()
}

/// Quarkus writes a profile before a key, as in `%prod.key`, and runs with `prod` by default. Such a
/// key overrides the one without a profile.
pub fn apply_quarkus(entries: Vec<Entry>) -> Vec<Entry> {
    let chosen = split(&values(&entries, "quarkus.profile"));
    let mut active: BTreeSet<&str> = chosen.iter().map(String::as_str).collect();
    if active.is_empty() {
        active.insert("prod");
    }
    let mut plain = Vec::new();
    let mut of_profiles = Vec::new();
    for entry in entries {
        match entry.key.strip_prefix('%').and_then(|rest| rest.split_once('.')) {
            Some((profiles, key)) if profiles.split(',').any(|name| active.contains(name)) => {
                of_profiles.push(Entry { key: key.to_string(), ..entry.clone() });
            }
            _ => plain.push(entry),
        }
    }
    [plain, of_profiles].concat()
}
