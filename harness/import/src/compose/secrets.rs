//! Puts a stand-in in the place of each password and key. A run reaches nothing outside its sandbox,
//! so any value will do, if a server and its clients have the same one.

use super::project::{Project, Service};
use aftermath_scenario::Secrets;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A shorter secret is replaced only where its place tells that it is one.
const DISTINCTIVE_LENGTH: usize = 6;

/// A number up to this is a setting, as in `PASSWORD_MIN=8`.
const SETTING_MAX: u32 = 999;

/// Programs check these starts of a key.
const KEPT_STARTS: [&str; 6] = ["base64:", "pk_test_", "rk_test_", "sk_test_", "whsec_", "SG."];

/// The options of commands whose value is a password.
const OPTIONS: [&str; 6] =
    ["--requirepass", "--masterauth", "--pass", "--password", "--token", "--auth"];

/// Replaces the secrets, and returns the names of the variables and the commands that have changed.
pub fn replace(project: &mut Project) -> BTreeSet<String> {
    let stand_ins = stand_ins(project);
    let mut changed = BTreeSet::new();
    for service in project.services.values_mut() {
        for (name, before, text) in texts(service) {
            let replaced = replaced(&name, &before, text, &stand_ins);
            if replaced != *text {
                *text = replaced;
                changed.insert(name);
            }
        }
    }
    changed
}

/// Each text of a service that reaches the scenario, with its name, and the word before it if it is an
/// argument.
fn texts(service: &mut Service) -> Vec<(String, String, &mut String)> {
    let mut texts = Vec::new();
    for (name, value) in &mut service.environment {
        texts.extend(value.as_mut().map(|value| (name.clone(), String::new(), value)));
    }
    let commands = [
        ("entrypoint", service.entrypoint.as_mut()),
        ("command", service.command.as_mut()),
        ("healthcheck", service.healthcheck.as_mut().map(|check| &mut check.test)),
    ];
    for (name, words) in commands {
        let mut before = String::new();
        for word in words.into_iter().flatten() {
            texts.push((name.to_string(), std::mem::replace(&mut before, word.clone()), word));
        }
    }
    texts
}

/// The stand-in for each secret of the project.
fn stand_ins(project: &mut Project) -> BTreeMap<String, String> {
    let mut secrets = BTreeSet::new();
    let mut ordinary: BTreeSet<String> = project.services.keys().cloned().collect();
    for (name, before, text) in project.services.values_mut().flat_map(texts) {
        secrets.extend(places(&name, &before, text).into_iter().map(|place| decoded(&text[place])));
        if ["USER", "USERNAME", "_DB", "DATABASE", "DB_NAME"].iter().any(|it| name.ends_with(it)) {
            ordinary.insert(text.clone());
        }
    }
    // A password that is also a name hides nothing, and a program may have it as its default.
    secrets.retain(|secret| !ordinary.contains(secret) && !Secrets::is_well_known(secret));
    let numbered = secrets.into_iter().enumerate();
    numbered.map(|(number, secret)| (secret.clone(), stand_in(&secret, number))).collect()
}

/// The parts of a text that are secrets by their place.
fn places(name: &str, before: &str, text: &str) -> Vec<Range<usize>> {
    let mut places = Secrets::in_urls(text);
    if is_secret(name, text) && places.is_empty() || OPTIONS.contains(&before) {
        places.push(0..text.len());
    }
    // An account may be written as in `CREATE_SUPERUSER=name:password`.
    if let Some((user, password)) = text.split_once(':').filter(|_| name.ends_with("USER"))
        && user != password
        && password.parse::<u32>().is_err()
    {
        places.push(user.len() + 1..text.len());
    }
    let is_end = |next: char| next.is_whitespace() || "&;\"'".contains(next);
    for (at, separator) in text.match_indices(['=', ' ']) {
        let key = text[..at].rsplit(|last: char| is_end(last) || "?,".contains(last)).next();
        let start = at + 1 + usize::from(text[at + 1..].starts_with(['"', '\'']));
        let value = text[start..].split(is_end).next().unwrap_or_default();
        let key = key.unwrap_or_default();
        if OPTIONS.contains(&key) || separator == "=" && is_secret(key, value) {
            places.push(start..start + value.len());
        }
    }
    // A script may name a variable there.
    let names_variable = |place: &Range<usize>| {
        text[place.clone()].starts_with('$') && !(is_secret(name, text) && place.start == 0)
    };
    places.retain(|place| !place.is_empty() && !names_variable(place));
    places.sort_by_key(|place| (place.start, Reverse(place.end)));
    places.dedup_by(|later, earlier| later.start < earlier.end);
    places
}

fn is_secret(name: &str, value: &str) -> bool {
    let is_setting = value.parse::<u32>().is_ok_and(|number| number <= SETTING_MAX)
        || value.starts_with("/run/secrets/");
    let is_salt = ["SALT", "PEPPER"].iter().any(|word| name.contains(word)) && value.len() > 5;
    !is_setting && (is_salt || Secrets::is_secret(name, value))
}

fn replaced(name: &str, before: &str, text: &str, stand_ins: &BTreeMap<String, String>) -> String {
    let mut replaced = text.to_string();
    for place in places(name, before, text).into_iter().rev() {
        if let Some(stand_in) = stand_ins.get(&decoded(&text[place.clone()])) {
            replaced.replace_range(place, stand_in);
        }
    }
    // One secret may contain another, so the longest goes first.
    let mut distinctive = Vec::from_iter(stand_ins);
    distinctive.retain(|(secret, _)| secret.len() >= DISTINCTIVE_LENGTH);
    distinctive.sort_by_key(|(secret, _)| Reverse(secret.len()));
    for (secret, stand_in) in distinctive {
        replaced = replaced.replace(secret, stand_in);
    }
    replaced
}

/// A text of hexadecimal digits, which is also Base64 and needs no escape. It has the secret's length,
/// since programs check that of their keys.
fn stand_in(secret: &str, number: usize) -> String {
    // A key for live payments becomes one for tests.
    let as_test = secret.replacen("_live_", "_test_", 1);
    let start =
        KEPT_STARTS.into_iter().find(|start| as_test.starts_with(start)).unwrap_or_default();
    let padding = if secret.len().is_multiple_of(4) || !start.is_empty() {
        &secret[secret.trim_end_matches('=').len()..]
    } else {
        ""
    };
    let length = secret.len().saturating_sub(start.len() + padding.len()).max(DISTINCTIVE_LENGTH);
    let filling: String =
        format!("fa{number:02x}ce0123456789abcdef").chars().cycle().take(length).collect();
    format!("{start}{filling}{padding}")
}

/// A password without the escapes that it has in a URL.
fn decoded(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        match part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].into_iter().chain(part[2..].bytes())),
            None => bytes.extend(format!("%{part}").bytes()),
        }
    }
    String::from_utf8(bytes).unwrap_or_else(|_| text.to_string())
}
