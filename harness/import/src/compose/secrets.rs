//! Puts a stand-in in the place of each password and key. A run reaches nothing outside its sandbox,
//! so any value will do, if a server and its clients have the same one.

use super::project::{Project, Service};
use aftermath_scenario::Secrets;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A shorter secret is replaced only where its place tells that it is one.
const DISTINCTIVE_LENGTH: usize = 6;

/// A value of this length with letters and digits may be random.
const RANDOM_LENGTH: usize = 12;

/// The starts of the keys that well-known providers issue, which are secrets under any name.
const ISSUED_STARTS: [&str; 9] =
    ["AIza", "AKIA", "SG.", "ghp_", "rk_live_", "sk_live_", "sk_test_", "whsec_", "xox"];

/// Programs check these starts of a key.
const KEPT_STARTS: [&str; 6] = ["base64:", "pk_test_", "rk_test_", "sk_test_", "whsec_", "SG."];

/// The options of commands whose value is a password.
const OPTIONS: [&str; 5] = ["--requirepass", "--masterauth", "--pass", "--password", "--token"];

/// The names of the variables and the commands that had secrets.
#[derive(Default)]
pub struct Found {
    pub replaced: BTreeSet<String>,
    /// Those whose password has stayed.
    pub kept: BTreeSet<String>,
}

pub fn replace(project: &mut Project) -> Found {
    let stand_ins = stand_ins(project);
    let mut found = Found::default();
    for (service_name, service) in &mut project.services {
        for (name, before, text) in texts(service) {
            let is_command = COMMANDS.contains(&name.as_str());
            let shown = if is_command { format!("{service_name}.{name}") } else { name.clone() };
            let replaced = replaced(&name, &before, text, &stand_ins);
            if replaced != *text {
                *text = replaced;
                found.replaced.insert(shown);
            } else if !places(&name, &before, text).is_empty() {
                found.kept.insert(shown);
            }
        }
    }
    found
}

const COMMANDS: [&str; 3] = ["entrypoint", "command", "healthcheck"];

/// Each text of a service that reaches the scenario, with its name, and the word before it if it is an
/// argument.
fn texts(service: &mut Service) -> Vec<(String, String, &mut String)> {
    let mut texts = Vec::new();
    for (name, value) in &mut service.environment {
        texts.extend(value.as_mut().map(|value| (name.clone(), String::new(), value)));
    }
    let check = service.healthcheck.as_mut().map(|check| &mut check.test);
    let commands = [service.entrypoint.as_mut(), service.command.as_mut(), check];
    for (name, words) in COMMANDS.into_iter().zip(commands) {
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
        places.push(without_user(name, text, 0..text.len()));
    }
    // An account may be written as in `CREATE_SUPERUSER=name:password`.
    if let Some((user, password)) = text.split_once(':').filter(|_| name.ends_with("USER"))
        && user != password
        && password.parse::<u32>().is_err()
    {
        places.push(user.len() + 1..text.len());
    }
    // The last part of the path is all that protects a webhook.
    let last_part = text.rfind('/').map_or(0, |slash| slash + 1)..text.len();
    if name.contains("WEBHOOK")
        && text.starts_with("http")
        && looks_random(&text[last_part.clone()])
    {
        places.push(last_part);
    }
    places.extend(after_names(text));
    // A script may name a variable there, and an option may be followed by the next one.
    let is_whole_variable = is_secret(name, text);
    places.retain(|place| {
        !place.is_empty() && (is_whole_variable || !text[place.clone()].starts_with(['$', '-']))
    });
    places.sort_by_key(|place| (place.start, Reverse(place.end)));
    places.dedup_by(|later, earlier| later.start < earlier.end);
    places
}

/// The secrets within a text, as in `password=…`, `--requirepass …` and `"password": "…"`.
fn after_names(text: &str) -> Vec<Range<usize>> {
    let is_end = |next: char| next.is_whitespace() || "&;\"'".contains(next);
    let mut places = Vec::new();
    for (at, separator) in text.match_indices(['=', ' ', ':']) {
        let head = text[..at].strip_suffix('"').filter(|_| separator == ":");
        let is_json = head.is_some();
        let mut words =
            head.unwrap_or(&text[..at]).rsplit(|it: char| is_end(it) || "?,".contains(it));
        let key = words.next().unwrap_or_default();
        let rest = if is_json { text[at + 1..].trim_start() } else { &text[at + 1..] };
        let rest = rest.strip_prefix(['"', '\'']).unwrap_or(rest);
        let value = rest.split(is_end).next().unwrap_or_default();
        // PostgreSQL's option of this name chooses a method.
        let is_named = (separator == "=" || is_json) && key != "--auth" && is_secret(key, value);
        if is_named || OPTIONS.contains(&key) {
            let start = text.len() - rest.len();
            places.push(without_user(key, text, start..start + value.len()));
        }
    }
    places
}

/// Leaves the user out of a value such as that of `--basic_auth=name:password`.
fn without_user(name: &str, text: &str, place: Range<usize>) -> Range<usize> {
    let colon = text[place.clone()].find(':').filter(|_| name.to_lowercase().ends_with("auth"));
    colon.map_or(place.clone(), |colon| place.start + colon + 1..place.end)
}

/// A name such as `TOKEN_ALGORITHM` only speaks of a secret, so it counts only with a random value.
fn is_secret(name: &str, value: &str) -> bool {
    let name = name.to_uppercase();
    let name = name.trim_end_matches(|last: char| last.is_ascii_digit() || last == '_');
    let name = name.strip_suffix("_BASE").unwrap_or(name).replace("KEYS", "KEY");
    let last_word = name.rsplit(['_', '-', '.']).next().unwrap_or_default();
    let ends_as_secret =
        ["KEY", "PW", "PWD"].contains(&last_word) || Secrets::is_secret(last_word, value);
    let is_named = Secrets::is_secret(&name, value) && (ends_as_secret || looks_random(value));
    let is_salt = ["SALT", "PEPPER"].contains(&last_word) && value.len() >= DISTINCTIVE_LENGTH;
    let is_issued =
        ISSUED_STARTS.iter().any(|start| value.starts_with(start)) && looks_random(value);
    !value.starts_with("/run/secrets/") && (is_named || is_salt || is_issued)
}

fn looks_random(value: &str) -> bool {
    value.len() >= RANDOM_LENGTH
        && value.contains(|next: char| next.is_ascii_digit())
        && value.contains(|next: char| next.is_ascii_alphabetic())
        && !value.contains([' ', ':'])
}

fn replaced(name: &str, before: &str, text: &str, stand_ins: &BTreeMap<String, String>) -> String {
    let mut replaced = text.to_string();
    for place in places(name, before, text).into_iter().rev() {
        if let Some(stand_in) = stand_ins.get(&decoded(&text[place.clone()])) {
            replaced.replace_range(place, stand_in);
        }
    }
    // The clients of MySQL and Redis take a password after these options.
    for (secret, stand_in) in stand_ins {
        if before == "-a" && replaced == *secret {
            replaced.clone_from(stand_in);
        }
        for option in [" -p", " -a "] {
            let padded = format!(" {replaced} ");
            let padded =
                padded.replace(&format!("{option}{secret} "), &format!("{option}{stand_in} "));
            replaced = padded[1..padded.len() - 1].to_string();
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
