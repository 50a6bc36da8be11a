//! Puts a stand-in in the place of each password and key. A run reaches nothing outside its sandbox,
//! so any value will do, if a server and its clients have the same one.

use super::kinds::{self, Kind};
use super::mounted_text;
use super::project::{Project, Service};
use aftermath_scenario::Secrets;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A shorter secret occurs in other texts by chance.
const DISTINCTIVE_LENGTH: usize = 6;

/// A value of this length with letters and digits may be random.
const RANDOM_LENGTH: usize = 12;

/// So many letters and digits in a row are a token under any name, if they are mixed.
const TOKEN_LENGTH: usize = 20;

/// The words before the credentials in a header of HTTP.
const SCHEMES: [&str; 3] = ["Basic ", "Bearer ", "Token "];

/// The starts of the keys that well-known providers issue, which are secrets under any name.
const ISSUED_STARTS: [&str; 9] =
    ["AIza", "AKIA", "SG.", "ghp_", "rk_live_", "sk_live_", "sk_test_", "whsec_", "xox"];

/// Programs check these starts of a key.
const KEPT_STARTS: [&str; 6] = ["base64:", "pk_test_", "rk_test_", "sk_test_", "whsec_", "SG."];

/// Only this much of the end of a name is looked at, so that a long list is not read again for each entry.
const NAME_BYTES_MAX: usize = 200;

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
    drop_checks_of_servers(project);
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

/// These never reach the scenario, so a password in one needs no care.
fn drop_checks_of_servers(project: &mut Project) {
    let kinds = project.services.iter().map(|(name, service)| kinds::of(name, service, project));
    for (kind, service) in Vec::from_iter(kinds).into_iter().zip(project.services.values_mut()) {
        if let (Kind::Server(_), Some(check)) = (kind, &mut service.healthcheck) {
            check.test.clear();
        }
    }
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

/// The stand-ins for the secrets of a project.
struct StandIns {
    by_secret: BTreeMap<String, String>,
    /// The secrets that look random, and so are replaced wherever they stand.
    distinctive: BTreeSet<String>,
}

fn stand_ins(project: &mut Project) -> StandIns {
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
    let numbered = secrets.iter().zip(0..);
    let mut stand_ins = StandIns {
        by_secret: numbered.map(|(it, number)| (it.clone(), stand_in(it, number))).collect(),
        distinctive: secrets.iter().filter(|secret| looks_random(secret)).cloned().collect(),
    };
    // A word such as "development" may stand elsewhere with another meaning, or with the same one.
    let mut kept = BTreeSet::new();
    for (name, before, text) in project.services.values_mut().flat_map(texts) {
        kept.extend(still_in(&replaced(&name, &before, text, &stand_ins), &secrets));
    }
    secrets.retain(|secret| !kept.contains(secret));
    for secret in kept.into_iter().chain(passwords_in_files(project, &secrets)) {
        stand_ins.by_secret.remove(&secret);
        stand_ins.distinctive.remove(&secret);
    }
    stand_ins
}

/// The secrets that a text has. A short one counts only as a whole word.
fn still_in(text: &str, secrets: &BTreeSet<String>) -> Vec<String> {
    let mut found = Secrets::occurrences(secrets, text);
    found.retain(|(at, secret)| {
        let is_within_word = text[..*at].ends_with(char::is_alphanumeric)
            || text[at + secret.len()..].starts_with(char::is_alphanumeric);
        secret.len() >= DISTINCTIVE_LENGTH || !is_within_word
    });
    found.into_iter().map(|(_, secret)| secret.clone()).collect()
}

/// Those of the secrets that are passwords of servers, and that a service has only from a mounted file.
fn passwords_in_files(project: &mut Project, secrets: &BTreeSet<String>) -> Vec<String> {
    let own_texts = project.services.values_mut().map(|service| {
        Vec::from_iter(texts(service).into_iter().map(|(_, _, text)| decoded(text))).join("\n")
    });
    let own_texts = Vec::from_iter(own_texts);
    let mut of_servers = BTreeSet::new();
    let mut only_in_files = BTreeSet::new();
    for ((name, service), own) in project.services.iter().zip(own_texts) {
        let written = Secrets::occurrences(secrets, &own).into_iter().map(|(_, secret)| secret);
        let written = BTreeSet::from_iter(written);
        let mut mounted = BTreeSet::new();
        if written.len() < secrets.len() {
            mounted = &mounted_text::found_in(service, project, secrets) - &written;
        }
        if matches!(kinds::of(name, service, project), Kind::Server(_)) {
            of_servers.extend(written.iter().chain(&mounted).copied());
        }
        // A password in a URL is that of a server too, whatever its image is called.
        of_servers
            .extend(Secrets::in_urls(&own).into_iter().filter_map(|it| secrets.get(&own[it])));
        only_in_files.extend(mounted);
    }
    of_servers.intersection(&only_in_files).map(ToString::to_string).collect()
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
    // Go's driver for MySQL takes `user:password@tcp(host)/database`.
    if let Some((account, _)) = text.split_once("@tcp(") {
        places.extend(account.rfind(':').map(|colon| colon + 1..account.len()));
    }
    // The word before a token is no secret.
    places.retain(|place| !SCHEMES.iter().any(|scheme| text[place.start..].starts_with(scheme)));
    places.extend(after_schemes(name, text));
    if !COMMANDS.contains(&name) {
        places.extend(tokens(text));
    }
    // A script may name a variable there, and an option may be followed by the next one.
    let is_whole_variable = is_secret(name, text);
    places.retain(|place| {
        !place.is_empty() && (is_whole_variable || !text[place.clone()].starts_with(['$', '-']))
    });
    places.sort_by_key(|place| (place.start, Reverse(place.end)));
    places.dedup_by(|later, earlier| later.start < earlier.end);
    places
}

fn after_schemes(name: &str, text: &str) -> Vec<Range<usize>> {
    let is_end = |next: char| next.is_whitespace() || ",;\"'".contains(next);
    if let Some(scheme) = SCHEMES.iter().find(|it| text.starts_with(**it) && is_secret(name, text))
    {
        return std::iter::once(scheme.len()..text.len()).collect();
    }
    let schemes = SCHEMES.iter().flat_map(|scheme| text.match_indices(scheme));
    let starts = schemes.map(|(at, scheme)| at + scheme.len());
    let places =
        starts.map(|start| start..text[start..].find(is_end).map_or(text.len(), |it| start + it));
    // A title may begin with such a word too.
    let is_header = text.to_lowercase().contains("authorization");
    places.filter(|place| is_header || looks_random(&text[place.clone()])).collect()
}

/// The parts of a text that look like issued tokens. Paths and checksums are none.
fn tokens(text: &str) -> Vec<Range<usize>> {
    let mut places = Vec::new();
    let mut start = 0;
    for run in
        text.as_bytes().chunk_by(|a, b| a.is_ascii_alphanumeric() == b.is_ascii_alphanumeric())
    {
        // The name of a class has few digits, as in `Log4j2ConfigurationFactory`.
        let numbers = run.split(|byte| !byte.is_ascii_digit()).filter(|digits| !digits.is_empty());
        let is_mixed = numbers.clone().count() >= 2 && numbers.map(<[u8]>::len).sum::<usize>() >= 3;
        if run.len() >= TOKEN_LENGTH && is_mixed && !text[..start].ends_with("sha256:") {
            places.push(start..start + run.len());
        }
        start += run.len();
    }
    places.retain(|_| !text.starts_with('/'));
    places
}

/// The secrets within a text, as in `password=…`, `--requirepass …` and `"password": "…"`.
fn after_names(text: &str) -> Vec<Range<usize>> {
    let is_end = |next: char| next.is_whitespace() || "&;\"'".contains(next);
    let mut places = Vec::new();
    let mut end = 0;
    for (at, separator) in text.match_indices(['=', ' ', ':']) {
        let before = &text[text.ceil_char_boundary(at.saturating_sub(NAME_BYTES_MAX))..at];
        let head = before.strip_suffix('"').filter(|_| separator == ":");
        let is_json = head.is_some();
        let mut words = head.unwrap_or(before).rsplit(|it: char| is_end(it) || "?,".contains(it));
        let key = words.next().unwrap_or_default();
        let rest = if is_json { text[at + 1..].trim_start() } else { &text[at + 1..] };
        let rest = rest.strip_prefix(['"', '\'']).unwrap_or(rest);
        let start = text.len() - rest.len();
        // The values of all entries of a list such as `a=1,b=2` end at the same place.
        if start >= end {
            end = start + rest.find(is_end).unwrap_or(rest.len());
        } else if places.last().is_some_and(|last: &Range<usize>| last.end == end) {
            continue;
        }
        let value = &text[start..end];
        // PostgreSQL's option of this name chooses a method.
        let is_named = (separator == "=" || is_json) && key != "--auth" && is_secret(key, value);
        if is_named || OPTIONS.contains(&key) {
            places.push(without_user(key, text, start..end));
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
    let is_keyed =
        ["PAT", "PEPPER", "SALT"].contains(&last_word) && value.len() >= DISTINCTIVE_LENGTH;
    let is_issued =
        ISSUED_STARTS.iter().any(|start| value.starts_with(start)) && looks_random(value);
    !value.starts_with("/run/secrets/") && (is_named || is_keyed || is_issued)
}

fn looks_random(value: &str) -> bool {
    value.len() >= RANDOM_LENGTH
        && value.contains(|next: char| next.is_ascii_digit())
        && value.contains(|next: char| next.is_ascii_alphabetic())
        && !value.contains([' ', ':'])
}

fn replaced(name: &str, before: &str, text: &str, stand_ins: &StandIns) -> String {
    let stand_in = |secret: &str| stand_ins.by_secret.get(secret);
    let mut changes = Vec::new();
    for place in places(name, before, text) {
        changes.extend(stand_in(&decoded(&text[place.clone()])).map(|new| (place, new)));
    }
    for place in after_short_options(before, text) {
        changes.extend(stand_in(&text[place.clone()]).map(|new| (place, new)));
    }
    for (at, secret) in Secrets::occurrences(&stand_ins.distinctive, text) {
        changes.push((at..at + secret.len(), &stand_ins.by_secret[secret]));
    }
    // One secret may contain another, so the longest goes first.
    changes.sort_by_key(|(place, _)| (place.start, Reverse(place.end)));
    let mut replaced = String::new();
    let mut done = 0;
    for (place, new) in changes {
        if place.start >= done {
            replaced += &text[done..place.start];
            replaced += new;
            done = place.end;
        }
    }
    replaced + &text[done..]
}

/// The values of `-p` and `-a`, after which the clients of MySQL and Redis take a password.
fn after_short_options(before: &str, text: &str) -> Vec<Range<usize>> {
    let mut places = Vec::new();
    if before == "-a" {
        places.push(0..text.len());
    }
    for (at, option) in text.match_indices("-p").chain(text.match_indices("-a ")) {
        if at > 0 && !text[..at].ends_with(' ') {
            continue;
        }
        let rest = &text[at + option.len()..];
        let quote = rest.chars().next().filter(|first| ['\'', '"'].contains(first));
        let start = at + option.len() + quote.map_or(0, char::len_utf8);
        let length = text[start..].find(quote.unwrap_or(' ')).unwrap_or(text.len() - start);
        places.push(start..start + length);
    }
    places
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
