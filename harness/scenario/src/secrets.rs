//! Passwords, tokens and other secrets of a cluster, which records and reports must not show.
//!
//! A value is a secret because of its name, such as `DB_PASSWORD` or `Authorization`, or because it is
//! the password in a URL. Under that name it is always masked. In other text it is masked only if it
//! is distinctive, since masking the password "app" would garble every log.

mod flows;
mod search;
mod stand_ins;

use crate::config::ServiceConfig;
use crate::document::{for_each_value, plain};
use aftermath_core::application::Source;
use aftermath_core::cluster::{Action, ClusterSpec};
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;

/// What stands in the place of a secret.
pub const MASK: &str = "***";

/// A shorter secret is not looked for in other text.
const LENGTH_MIN: usize = 6;

/// Default passwords that are also ordinary words of logs. They are not looked for in other text.
const COMMON_WORDS: &[&str] = &[
    "default",
    "example",
    "mariadb",
    "password",
    "postgres",
    "postgresql",
    "rabbitmq",
    "secret",
    "testing",
    "valkey",
];

/// Values that turn something on or off, and the token of the scenarios that come with aftermath.
const NO_SECRETS: &[&str] =
    &["", "0", "1", "aftermath", "false", "no", "none", "off", "on", "true", "yes"];

/// A name is secret if one of its words ends with one of these, as in `PGPASSWORD`.
const SECRET_ENDINGS: &[&str] = &[
    "apikey",
    "authorization",
    "cookie",
    "credential",
    "credentials",
    "masterauth",
    "passphrase",
    "passwd",
    "password",
    "requirepass",
    "secret",
    "token",
];

/// The words that make a following `KEY` secret. `PARTITION_KEY` and `Idempotency-Key` are not.
const SECRET_KEYS: &[&str] = &[
    "access",
    "api",
    "app",
    "auth",
    "client",
    "encryption",
    "hmac",
    "jwt",
    "license",
    "master",
    "private",
    "session",
    "signing",
    "stripe",
    "subscription",
    "webhook",
];

/// The words before a `KEY` that is no secret, whatever its value looks like.
const PLAIN_KEYS: &[&str] =
    &["cache", "idempotency", "lock", "partition", "public", "queue", "routing", "stream"];

/// The starts of the keys that well-known providers issue.
const CREDENTIAL_STARTS: &[&str] = &["AIza", "AKIA", "SG.", "ghp_", "rk_", "sk-", "sk_", "xox"];

/// Any other key is taken for a credential if it has digits, letters and at least this length.
const CREDENTIAL_LENGTH_MIN: usize = 20;

/// The last words of names that say something about a secret, as in `TOKEN_TTL`.
const ABOUT_SECRETS: &[&str] = &[
    "bucket",
    "count",
    "dir",
    "enabled",
    "encryption",
    "endpoint",
    "expiry",
    "file",
    "header",
    "length",
    "lifetime",
    "limit",
    "mode",
    "ms",
    "name",
    "path",
    "plugin",
    "policy",
    "rate",
    "seconds",
    "size",
    "timeout",
    "ttl",
    "type",
    "uri",
    "url",
];

/// The secrets of one cluster.
#[derive(Clone, Default)]
pub struct Secrets {
    values: BTreeSet<String>,
    /// The names of roles, users and databases. A secret that equals one is an ordinary word.
    names: BTreeSet<String>,
    /// The files and folders that are mounted as secrets, relative to the scenario.
    mounted: Vec<PathBuf>,
}

impl Secrets {
    /// The secrets in the variables, scripts, servers and inputs of a cluster, and in the variables
    /// that its processes inherit from this one.
    pub fn of(spec: &ClusterSpec) -> Secrets {
        let environment = std::env::vars_os()
            .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        Secrets::with_environment(spec, environment)
    }

    /// The same with those in the scripts of faults; `None` if the case is no cluster.
    pub fn of_case(config: &ServiceConfig) -> Option<Secrets> {
        let mut secrets = Secrets::of(config.cluster()?);
        let mut faults = serde_json::to_value(&config.faults).unwrap_or_default();
        for_each_value("", &mut faults, &mut |_, value| secrets.add_within(&plain(value)));
        Some(secrets)
    }

    /// The secrets of a cluster, with these variables instead of those of this process.
    pub fn with_environment(
        spec: &ClusterSpec,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Secrets {
        let mut secrets = Secrets::default();
        for role in &spec.roles {
            secrets.names.insert(role.name.clone());
            secrets.mounted.extend(stand_ins::mounted_secrets(role, &spec.folder));
            if let Some(server) = &role.server {
                secrets.names.extend([server.user.clone(), server.database.clone()]);
            }
        }
        for (name, value) in &spec.vars {
            secrets.add_named(name, value);
        }
        for role in &spec.roles {
            for line in role.variables.values().flat_map(|value| value.lines()) {
                let (name, value) = line.split_once('=').unwrap_or(("", line));
                secrets.add_named(name, value);
            }
            for (name, value) in &role.variables {
                secrets.add_named(name, value);
            }
            if let Some(server) = &role.server {
                secrets.add(&server.password);
            }
        }
        let messages = spec.application.iter().flat_map(|application| &application.messages);
        let outputs = spec.application.iter().flat_map(|application| &application.outputs);
        let reads = outputs.filter_map(|output| Some(&output.access.as_ref()?.request));
        for message in messages.chain(reads) {
            secrets.add_within(&message.path);
            for (name, value) in &message.headers {
                secrets.add_named(name, value);
            }
        }
        if let Some(application) = &spec.application {
            secrets.add_flows(application);
        }
        let scripts = scripts(spec);
        for script in &scripts {
            secrets.add_within(script);
        }
        for (name, value) in environment {
            // A deterministic cluster inherits only the variables that its scripts name.
            if !spec.deterministic || scripts.iter().any(|script| script.contains(&name)) {
                secrets.add_named(&name, &value);
            }
        }
        secrets
    }

    /// Replaces each secret in a text, and the password of each URL, by [`MASK`].
    pub fn mask(&self, text: &str) -> String {
        let mut masked = text.to_string();
        // One secret may contain another, so the longest goes first.
        let found = search::occurrences(&self.values, text).into_iter();
        for (_, value) in BTreeSet::from_iter(found.map(|(_, it)| (Reverse(it.len()), it))) {
            masked = masked.replace(value.as_str(), MASK);
        }
        for password in url_passwords(&masked).into_iter().rev() {
            masked.replace_range(password, MASK);
        }
        masked
    }

    /// Whether the whole value of a variable with this name is a secret.
    pub fn is_secret(name: &str, value: &str) -> bool {
        is_secret(name, value)
    }

    /// The bytes of the password or the token in each URL of a text.
    pub fn in_urls(text: &str) -> Vec<Range<usize>> {
        url_passwords(text)
    }

    /// Each occurrence of one of these secrets in a text, with its offset. None may be empty.
    pub fn occurrences<'s>(secrets: &'s BTreeSet<String>, text: &str) -> Vec<(usize, &'s String)> {
        search::occurrences(secrets, text)
    }

    /// Whether a password is one of the defaults that everybody knows.
    pub fn is_well_known(value: &str) -> bool {
        COMMON_WORDS.contains(&value.to_lowercase().as_str())
    }

    /// Masks the value of a variable, a setting or a header.
    fn mask_named(&self, name: &str, value: &str) -> String {
        if is_secret(name, value) { MASK.to_string() } else { self.mask(value) }
    }

    /// Masks the value of a setting with this dotted path, such as `vars.PASSWORD`. It needs no
    /// cluster, so it also serves for the settings that an earlier release has stored.
    pub fn mask_setting(path: &str, value: &str) -> String {
        let mut secrets = Secrets::default();
        secrets.add_within(value);
        secrets.mask_named(name_in(path, value), value)
    }

    /// The masked text of the value at a path of a scenario; `None` if it has no secret.
    pub(crate) fn masked(&self, path: &str, value: &Value) -> Option<String> {
        let text = plain(value);
        Some(self.mask_named(name_in(path, &text), &text)).filter(|masked| *masked != text)
    }

    fn add_named(&mut self, name: &str, value: &str) {
        // An account may be written as in `CREATE_SUPERUSER=name:password`.
        if name.ends_with("SUPERUSER")
            && let Some((_, password)) = value.split_once(':')
        {
            self.add(password);
        }
        if is_secret(name, value) {
            self.add(value);
            // The credentials of "Bearer TOKEN" may be logged without the scheme.
            if let Some((_, credentials)) = value.split_once(' ') {
                self.add(credentials);
            }
        }
        self.add_within(value);
    }

    /// Adds the passwords of the URLs in a text, and the values of its words such as `password=…`
    /// and `"password": "…"`.
    fn add_within(&mut self, text: &str) {
        for password in url_passwords(text) {
            self.add(&text[password]);
        }
        for (equals, _) in text.match_indices('=') {
            let mut words =
                text[..equals].rsplit(|c: char| !c.is_alphanumeric() && !"_-.".contains(c));
            let name = words.next().unwrap_or_default();
            let rest = &text[equals + 1..];
            let value = match rest.chars().next() {
                Some(quote @ ('"' | '\'')) => rest[1..].split(quote).next(),
                _ => rest.split(|c: char| c.is_whitespace() || "&;\"')".contains(c)).next(),
            };
            let literal = value.filter(|value| !value.starts_with(['$', '`', '{']));
            if let Some(value) = literal.filter(|value| is_secret(name, value)) {
                self.add(value);
            }
        }
        let parts: Vec<&str> = text.split('"').map(|part| part.trim_end_matches('\\')).collect();
        for window in parts.windows(3) {
            if let [name, separator, value] = *window
                && separator.trim() == ":"
                && !value.starts_with(['$', '`', '{'])
                && is_secret(name, value)
            {
                self.add(value);
            }
        }
    }

    fn add(&mut self, value: &str) {
        let lowercase = value.to_lowercase();
        let is_ordinary = COMMON_WORDS.contains(&lowercase.as_str())
            || NO_SECRETS.contains(&lowercase.as_str())
            || self.names.contains(value);
        if value.chars().count() >= LENGTH_MIN && !is_ordinary {
            self.values.insert(value.to_string());
            // Logs and rows may have it within a string of JSON.
            let quoted = Value::from(value).to_string();
            self.values.insert(quoted[1..quoted.len() - 1].to_string());
        }
    }
}

/// The name that a user has given to the value at a path of a scenario; empty for a key of aftermath.
fn name_in<'p>(path: &'p str, value: &str) -> &'p str {
    let parts: Vec<&str> = path.splitn(4, '.').collect();
    match parts[..] {
        ["vars", name]
        | ["servers", _, "settings", name]
        | ["inputs" | "outputs", _, "headers", name] => name,
        ["nodes" | "servers", _, "vars", name] => name,
        ["inputs", input, ..] => {
            let below = path.strip_prefix(&format!("inputs.{input}."));
            below.and_then(|below| flows::name_in(below, value)).unwrap_or_default()
        }
        _ => "",
    }
}

/// The scripts and URLs of a cluster, in which secrets may be written.
fn scripts(spec: &ClusterSpec) -> Vec<&String> {
    let mut scripts: Vec<&String> = spec.version_from.iter().chain([&spec.client.run]).collect();
    for role in &spec.roles {
        let optional = [&role.ready, &role.leads, &role.setup, &role.prepare];
        scripts.extend(optional.into_iter().flatten().chain([&role.start]));
        scripts.extend(role.image.as_ref().and_then(|image| image.entrypoint.as_ref()));
        scripts.extend(role.data.as_ref().map(|data| &data.script));
    }
    scripts.extend(spec.actions.iter().flat_map(Action::scripts));
    let Some(application) = &spec.application else { return scripts };
    scripts.extend(application.scripts());
    for output in &application.outputs {
        if let Source::Http { path, .. } = &output.source {
            scripts.push(path);
        }
    }
    scripts
}

fn is_secret(name: &str, value: &str) -> bool {
    (is_secret_name(name) || is_credential(name, value))
        && !NO_SECRETS.contains(&value.to_lowercase().as_str())
        && !flows::is_known_late(value)
}

/// Whether a value under a name such as `OPENAI_KEY` looks like the key of an account. The name
/// alone does not tell that from a key in Redis.
fn is_credential(name: &str, value: &str) -> bool {
    let name = name.to_lowercase();
    let Some(kind) = name.strip_suffix("key") else { return false };
    let is_random = value.len() >= CREDENTIAL_LENGTH_MIN
        && value.contains(|c: char| c.is_ascii_digit())
        && value.contains(|c: char| c.is_ascii_alphabetic())
        && !value.contains([' ', ':']);
    !PLAIN_KEYS.iter().any(|word| kind.contains(word))
        && (is_random || CREDENTIAL_STARTS.iter().any(|start| value.starts_with(start)))
}

fn is_secret_name(name: &str) -> bool {
    let name = name.to_lowercase();
    let words = name.split(|c: char| !c.is_ascii_alphabetic());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    match words[..] {
        [.., last] if ABOUT_SECRETS.contains(&last) => false,
        // `PWD` alone is the working directory.
        [.., "pass" | "auth"] | [.., _, "pwd" | "pw"] => true,
        [.., kind, "key"] if SECRET_KEYS.contains(&kind) => true,
        _ => words.iter().any(|word| SECRET_ENDINGS.iter().any(|ending| word.ends_with(ending))),
    }
}

/// The bytes of the secret in each `scheme://user:password@host`, `https://token@host` and
/// `user:password@tcp(host)` of a text, in their order.
fn url_passwords(text: &str) -> Vec<Range<usize>> {
    let mut passwords = Vec::new();
    for (scheme_end, separator) in text.match_indices("://") {
        let start = scheme_end + separator.len();
        let mut parts = text[start..].split(|c: char| c.is_whitespace() || "/\"'<>`".contains(c));
        let authority = parts.next().unwrap_or_default();
        let Some((credentials, _)) = authority.rsplit_once('@') else { continue };
        let Some((user, password)) = credentials.split_once(':') else {
            let is_http = ["http", "https"].iter().any(|it| text[..scheme_end].ends_with(it));
            if is_http && !credentials.is_empty() && !credentials.contains(['$', '?', '#']) {
                passwords.push(start..start + credentials.len());
            }
            continue;
        };
        // A script may name a variable here, and a query may have an address after a port.
        let is_query =
            password.split_once('?').is_some_and(|(port, _)| port.parse::<u16>().is_ok());
        if !password.is_empty() && !password.starts_with('$') && !is_query {
            passwords.push(start + user.len() + 1..start + credentials.len());
        }
    }
    // Go's driver for MySQL has no scheme.
    for (end, _) in text.match_indices("@tcp(") {
        let mut words = text[..end].rsplit(|c: char| c.is_whitespace() || "\"'=/".contains(c));
        let password = words.next().and_then(|word| word.split_once(':')).map(|(_, it)| it);
        if let Some(password) = password.filter(|it| !it.is_empty() && !it.starts_with('$')) {
            passwords.push(end - password.len()..end);
        }
    }
    passwords.sort_by_key(|password| password.start);
    passwords.dedup_by(|later, earlier| later.start < earlier.end);
    passwords
}
