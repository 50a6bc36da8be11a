//! Looks up an engine's settings, and keeps account of which the file had.
//!
//! Messages name a key only as it is spelled in this program, and otherwise give its line, because
//! any text of the file may be a secret.

use super::account::Account;
use super::durations::{self, HOUR};
use super::encoding::Encoding;
use super::entries::{Entry, Form, error_at};
use aftermath_tables::diagnostic::{Diagnostic, Diagnostics, Source, list, whole};
use std::collections::BTreeMap;

/// The longest interval or timeout that a run has to wait for. A run lasts several of them.
const WAIT_MAX: u64 = 6 * HOUR;

/// A longer limit is shortened to this one, which no run reaches either.
const LIMIT_MAX: u64 = 365 * 24 * HOUR;

/// A setting's present name, and then its former or less specific ones.
pub type Names<'n> = &'n [&'static str];

pub struct Settings<'s> {
    pub source: Source<'s>,
    pub encoding: Encoding,
    /// What the account calls the source.
    origin: &'static str,
    /// Of equal keys, the last counts.
    entries: Vec<Entry>,
    /// The values that were read as a number, a duration or a known word, by their keys.
    parsed: BTreeMap<String, String>,
    account: Account,
    /// The sentences of the account that must also stand below every table of results.
    pub notes: Vec<String>,
    errors: Vec<Diagnostic>,
}

impl<'s> Settings<'s> {
    /// The settings of a file, to which its reader adds the entries.
    pub fn of_file(source: Source<'s>) -> Settings<'s> {
        Settings {
            source,
            encoding: Encoding::default(),
            origin: "the file",
            entries: Vec::new(),
            parsed: BTreeMap::new(),
            account: Account::default(),
            notes: Vec::new(),
            errors: Vec::new(),
        }
    }

    /// The settings of a running job. Errors name `origin`.
    pub fn of_pairs(origin: &'s str, pairs: Vec<(String, String)>) -> Settings<'s> {
        let entries = pairs.iter().map(|(key, value)| Entry::new(key, value, None)).collect();
        let source = Source { file: origin, text: "" };
        Settings { entries, origin: "the configuration", ..Settings::of_file(source) }
    }

    /// Adds entries that override the earlier ones.
    pub fn extend(&mut self, entries: impl IntoIterator<Item = Entry>) {
        self.entries.extend(entries);
    }

    /// Where an entry stands, as the subject of a sentence.
    pub fn place(&self, entry: &Entry) -> String {
        match &entry.span {
            Some(span) => format!("Line {}", self.source.place(span.clone()).line),
            None => "An entry".to_string(),
        }
    }

    /// The entry of the first of these names that the engine sees.
    fn find(&self, names: &[&str]) -> Option<&Entry> {
        let effective = self.entries.iter().filter(|entry| entry.ignored.is_none());
        names.iter().find_map(|name| effective.clone().rfind(|entry| entry.key == *name))
    }

    pub fn has(&self, names: Names) -> bool {
        self.find(names).is_some()
    }

    /// The text of a setting, for decisions only: it must not reach the scenario or a message.
    pub fn peek(&self, names: Names) -> Option<&str> {
        self.find(names).map(|entry| entry.value.as_str())
    }

    /// Like `peek`, for a single key that is put together from parts.
    pub fn peek_key(&self, key: &str) -> Option<&str> {
        self.find(&[key]).map(|entry| entry.value.as_str())
    }

    /// The settings of the file that have been read so far, as the file spells them.
    pub fn parsed(&self) -> &BTreeMap<String, String> {
        &self.parsed
    }

    /// Whether the first of these settings that the file has is `value`.
    pub fn is(&self, names: Names, value: &str) -> bool {
        self.peek(names).is_some_and(|text| text.eq_ignore_ascii_case(value))
    }

    /// Takes these settings out, with a warning if the file has them. `because` is a clause.
    pub fn ignore(&mut self, names: Names, because: &str) {
        for name in names {
            if let Some(entry) = self.find(&[name]) {
                let place = self.place(entry);
                self.warn(format!("{place} sets {name}, which has no effect because {because}."));
            }
        }
        self.entries.retain(|entry| !names.contains(&entry.key.as_str()));
    }

    /// Warns of entries that look as if they set this setting, and do not.
    pub fn warn_of_lookalikes(&mut self, names: Names) {
        let name = title(names);
        let is_ignored =
            |entry: &&Entry| entry.ignored.is_some() && names.contains(&entry.key.as_str());
        let lookalike = match self.entries.iter().find(is_ignored) {
            Some(entry) => entry.ignored.map(|because| (entry, because)),
            None if self.has(names) => None,
            None => self.entries.iter().find_map(|entry| Some((entry, near_miss(entry, names)?))),
        };
        if let Some((entry, because)) = lookalike {
            self.warn(format!("{} does not set {name}, because {because}.", self.place(entry)));
        }
    }

    /// A value that cannot be read is an error, and counts as the default meanwhile.
    fn read<T>(
        &mut self,
        (names, default): (Names, T),
        parse: impl Fn(&str) -> Option<T>,
        show: impl Fn(&T) -> String,
        expected: &str,
    ) -> T {
        self.warn_of_lookalikes(names);
        let Some(entry) = self.find(names).cloned() else {
            self.account.defaults.push(format!("{} = {}", title(names), show(&default)));
            return default;
        };
        let key = &entry.key;
        let is_placeholder = entry.form == Form::PlaceholderDefault;
        let Some(parsed) = parse(&entry.value) else {
            let help = slip(&entry).map_or_else(|| format!("write {expected}"), str::to_string);
            self.reject(names, &format!("the value of `{key}` cannot be used"), &help);
            return default;
        };
        self.parsed.insert(key.clone(), entry.value.clone());
        self.account.used.push(format!("{key} = {}{}", show(&parsed), self.overridden(&entry)));
        if is_placeholder {
            self.assume(format!(
                "No variable outside the file sets {key}, so it has the default of its placeholder."
            ));
        }
        parsed
    }

    /// Names the line of a different value that `entry` overrides, if there is one.
    fn overridden(&self, entry: &Entry) -> String {
        let differs = |other: &&Entry| {
            other.key == entry.key && other.value != entry.value && other.ignored.is_none()
        };
        match self.entries.iter().find(differs).filter(|other| other.span.is_some()) {
            Some(other) => {
                format!(" ({}, and not {})", self.place(entry), self.place(other)).to_lowercase()
            }
            None => String::new(),
        }
    }

    /// A time for which a run waits, in milliseconds, and at least `least` of them. The keys of Kafka
    /// end with `.ms`, and take no unit.
    pub fn duration(&mut self, names: Names, default: u64, least: u64) -> u64 {
        let takes_unit = !names[0].ends_with(".ms");
        let parse = |text: &str| {
            let ms = if takes_unit { durations::parse(text) } else { text.parse().ok() };
            ms.filter(|ms| (least..=WAIT_MAX).contains(ms))
        };
        let unit = if takes_unit { ", or with a unit as in `10 s`," } else { " without a unit," };
        let expected = format!("whole milliseconds{unit} from {least} ms to 6 h");
        self.read((names, default), parse, |ms| durations::written(*ms), &expected)
    }

    /// A time that a run need not reach, so that it may be of any length.
    pub fn limit(&mut self, names: Names, default: u64, least: u64) -> u64 {
        let parse = |text: &str| durations::parse(text).filter(|ms| *ms >= least);
        let expected =
            format!("whole milliseconds, or with a unit as in `10 s`, from {least} ms on");
        self.read((names, default), parse, |ms| durations::written(*ms), &expected).min(LIMIT_MAX)
    }

    pub fn number(&mut self, names: Names, default: i64, least: i64) -> i64 {
        let parse = |text: &str| text.parse().ok().filter(|number| *number >= least);
        self.read((names, default), parse, i64::to_string, &format!("an integer from {least} on"))
    }

    pub fn flag(&mut self, names: Names, default: bool) -> bool {
        self.word(names, if default { "true" } else { "false" }, &[&["true"], &["false"]]) == "true"
    }

    /// Each choice is a word with its other spellings, in any case. The account has the spelling of
    /// the file, and the result is the first.
    pub fn word(&mut self, names: Names, default: &'static str, choices: &[Names]) -> &'static str {
        let parse = |text: &str| {
            let mut spellings = choices.iter().flat_map(|spellings| spellings.iter().copied());
            spellings.find(|spelling| spelling.eq_ignore_ascii_case(text))
        };
        let words: Vec<&str> = choices.iter().map(|spellings| spellings[0]).collect();
        let expected = format!("one of {}", list(&words));
        let spelling = self.read((names, default), parse, ToString::to_string, &expected);
        let choice = choices.iter().find(|spellings| spellings.contains(&spelling));
        choice.map_or(default, |spellings| spellings[0])
    }

    /// Rejects the first of these settings that the file has.
    pub fn reject(&mut self, names: Names, message: &str, help: &str) {
        if let Some(entry) = self.find(names) {
            self.errors.push(match entry.span.clone() {
                Some(span) => error_at(self.source, span, message, help),
                None => self.error_of_file(message.to_string(), help.to_string()),
            });
        }
    }

    pub fn error_of_file(&self, message: String, help: String) -> Diagnostic {
        Diagnostic { help: Some(help), ..whole(self.source.file, message) }
    }

    /// Lists those that the file has, each with what the scenario does instead. A name stands for all
    /// keys below it too.
    pub fn unmodelled(&mut self, all: &[(Names, &str)]) {
        for (names, instead) in all {
            let set: Vec<&str> =
                names.iter().copied().filter(|name| self.has_at_or_below(name)).collect();
            if !set.is_empty() {
                self.account.unmodelled.push(format!("{}: {instead}", set.join(", ")));
            }
        }
    }

    fn has_at_or_below(&self, name: &str) -> bool {
        let effective = self.entries.iter().filter(|entry| entry.ignored.is_none());
        let mut rests = effective.filter_map(|entry| entry.key.strip_prefix(name));
        rests.any(|rest| rest.is_empty() || rest.starts_with('.'))
    }

    /// Names the engine and the version whose defaults are taken.
    pub fn defaults_of(&mut self, engine: String) {
        self.account.engine = engine;
    }

    pub fn assume(&mut self, what: impl Into<String>) {
        self.account.assumed.push(what.into());
    }

    /// An assumption on which the numbers rest, so that the results repeat it.
    pub fn guess(&mut self, what: impl Into<String>) {
        let what = what.into();
        self.notes.push(what.clone());
        self.assume(what);
    }

    /// A warning about the numbers, so that the results repeat it.
    pub fn caution(&mut self, what: impl Into<String>) {
        let what = what.into();
        self.notes.push(what.clone());
        self.warn(what);
    }

    pub fn measured(&mut self, what: impl Into<String>) {
        self.account.measured.push(what.into());
    }

    pub fn warn(&mut self, what: impl Into<String>) {
        let what = what.into();
        if !self.account.warnings.contains(&what) {
            self.account.warnings.push(what);
        }
    }

    /// Puts a warning first if no setting of the file has reached the scenario.
    pub fn warn_if_nothing_was_used(&mut self) {
        if self.account.used.is_empty() {
            let warning = "NO SETTING OF THE FILE WAS USED. The scenario has only the engine's \
                           defaults, and may say nothing about your job.";
            self.account.warnings.insert(0, warning.to_string());
        }
    }

    /// Where each setting came from, and what was left out.
    pub fn account(self) -> Result<String, Diagnostics> {
        if !self.errors.is_empty() {
            return Err(Diagnostics::new(self.errors));
        }
        Ok(self.account.text(self.origin))
    }
}

/// The name by which users know a setting: the present one, without the prefix of a client of Kafka.
fn title(names: Names) -> &'static str {
    names.iter().rfind(|name| names[0].ends_with(**name)).unwrap_or(&names[0])
}

/// What to do about a value that cannot be read, if it shows a usual slip.
fn slip(entry: &Entry) -> Option<&'static str> {
    let value = entry.value.as_str();
    if entry.form == Form::PlaceholderDefault || value.contains("${") || value.contains("{{") {
        Some("replace the placeholder with its value")
    } else if value.starts_with(['"', '\'']) {
        Some("remove the quotes, which this kind of file keeps as part of the value")
    } else if value.contains('#') || value.contains(" //") {
        Some("the comment counts as part of the value here; move it to a line that starts with `#`")
    } else if value.ends_with([';', ',']) {
        Some("remove the `;` or `,` at its end")
    } else if value.contains('\\') || (value.is_empty() && entry.span.is_some()) {
        Some("write the value in the line of its key, without a backslash")
    } else {
        None
    }
}

/// Why an entry does not set the setting that it seems to be meant for, if it seems so.
fn near_miss(entry: &Entry, names: Names) -> Option<&'static str> {
    for name in names {
        if entry.key.strip_suffix(name).is_some_and(|prefix| prefix.ends_with('.')) {
            return Some("its key has another prefix. If the job removes that, remove it here too");
        }
        if is_misspelling(&entry.key, name) {
            return Some("its key is spelled differently");
        }
        if is_inside_value(entry, name) {
            return Some(
                "that is only a part of another key's value. Check the separator after the name, \
                 and remove any backslash at the end of the line above it",
            );
        }
    }
    None
}

/// Whether a setting has slipped into a value. In YAML, `parallelism:` above `default=4` has the value
/// `default=4`, and in properties a path that ends with a backslash swallows the next line.
fn is_inside_value(entry: &Entry, name: &str) -> bool {
    // A value with several lines is a file, which may have the name under another profile.
    if entry.value.contains('\n') {
        return false;
    }
    let joined = format!("{}.{}", entry.key, entry.value);
    let mut rests = joined.match_indices(name).map(|(start, _)| &joined[start + name.len()..]);
    rests.any(|rest| rest.trim_start().starts_with(['=', ':']))
}

/// Whether a key differs from a name only in case, in separators, and by one slip of the fingers.
fn is_misspelling(key: &str, name: &str) -> bool {
    if key.len().abs_diff(name.len()) > 4 {
        return false;
    }
    let key = letters(key);
    let name = letters(name);
    let start = key.iter().zip(&name).take_while(|(a, b)| a == b).count();
    let backwards = key[start..].iter().rev().zip(name[start..].iter().rev());
    let end = backwards.take_while(|(a, b)| a == b).count();
    match (&key[start..key.len() - end], &name[start..name.len() - end]) {
        ([] | [_], [] | [_]) => true,
        ([a, b], [c, d]) => a == d && b == c,
        _ => false,
    }
}

fn letters(key: &str) -> Vec<u8> {
    key.bytes().filter(u8::is_ascii_alphanumeric).map(|byte| byte.to_ascii_lowercase()).collect()
}
