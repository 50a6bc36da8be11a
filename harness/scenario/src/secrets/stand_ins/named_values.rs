//! Finds the values that a script, a program or a file of settings writes after a secret name.
//!
//! This is a guess that parses no language. A value that is wrongly taken for a secret is replaced
//! in all files, so a word without quotes counts only where it cannot be a variable or prose.

use crate::secrets::is_secret_name;
use std::path::Path;

/// The schemes of `Authorization` stay, because only the credentials after them are secret.
const SCHEMES: [&str; 2] = ["Basic ", "Bearer "];

const PROGRAM_ENDINGS: &[&str] = &[
    "c", "cc", "cjs", "clj", "cpp", "cs", "erl", "ex", "exs", "go", "h", "java", "js", "kt", "lua",
    "mjs", "php", "pl", "py", "rb", "rs", "scala", "ts",
];

const SETTINGS_ENDINGS: &[&str] = &["cfg", "cnf", "conf", "config", "env", "ini", "properties"];

/// These names are no ordinary words, so the next word is their value wherever they stand.
const DIRECTIVES: [&str; 2] = ["masterauth", "requirepass"];

/// The bytes before and after a name that are looked at. Minified code has thousands of names in one
/// line, and must not be read again for each.
const REACH: usize = 8 << 10;

const QUOTES: [char; 2] = ['"', '\''];
const BLANKS: [char; 2] = [' ', '\t'];

/// How a text writes a value without quotes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Syntax {
    /// Such a word is a variable, unless it is within a string.
    Program,
    /// The value of `name=value` is one word. YAML and TOML count too, since they hold scripts.
    Script,
    /// The value of `name=value` is the rest of the line.
    Settings,
}

impl Syntax {
    pub fn of_file(path: &Path, text: &str) -> Syntax {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let ending = name.rsplit('.').next().unwrap_or_default();
        let interpreter = text.strip_prefix("#!").and_then(|text| text.lines().next());
        let is_other_language =
            interpreter.is_some_and(|line| !line.split(' ').any(|word| word.ends_with("sh")));
        if PROGRAM_ENDINGS.contains(&ending) || is_other_language || text.contains('\0') {
            Syntax::Program
        } else if SETTINGS_ENDINGS.contains(&ending) {
            Syntax::Settings
        } else {
            Syntax::Script
        }
    }
}

/// The secret names of a text, each with the value that is written for it.
pub fn named_values(text: &str, syntax: Syntax) -> Vec<(&str, &str)> {
    let mut found = Vec::new();
    for line in text.lines() {
        let mut start: usize = 0;
        for piece in line.split_inclusive(|letter| !is_of_name(letter)) {
            let name = piece.trim_end_matches(|letter| !is_of_name(letter));
            if is_secret_name(name) || is_salt_name(name) {
                let before = &line[line.ceil_char_boundary(start.saturating_sub(REACH))..start];
                let end = start + name.len();
                let after = &line[end..line.floor_char_boundary(end + REACH)];
                let mention = Mention { before, name, after, syntax };
                let value = mention.value().map(without_scheme).filter(|value| is_literal(value));
                found.extend(value.map(|value| (name, value)));
            }
            start += piece.len();
        }
    }
    found
}

/// Whether a name ends as `ENCRYPTION_SALT` does. A bare `salt` is too often a column or a variable.
pub fn is_salt_name(name: &str) -> bool {
    let last_word = name.rsplit_once(['_', '-']).map_or("", |(_, last)| last);
    ["salt", "pepper"].iter().any(|word| last_word.eq_ignore_ascii_case(word))
}

pub fn without_scheme(value: &str) -> &str {
    SCHEMES.iter().find_map(|scheme| value.strip_prefix(scheme)).unwrap_or(value)
}

/// A secret name, with the rest of its line.
struct Mention<'a> {
    before: &'a str,
    name: &'a str,
    after: &'a str,
    syntax: Syntax,
}

impl<'a> Mention<'a> {
    fn value(&self) -> Option<&'a str> {
        let after_name = self.after.trim_start_matches(['\\', '"', '\'', ']']);
        let from_sign = after_name.trim_start_matches(BLANKS);
        let signs = [":=", ":-", "=>", "=", ":"];
        if let Some(rest) = signs.iter().find_map(|sign| from_sign.strip_prefix(sign)) {
            return self.quoted(rest).or_else(|| self.after_type()).or_else(|| self.assigned(rest));
        }
        if let Some(next_argument) = from_sign.strip_prefix(',') {
            return self
                .quoted(next_argument)
                .filter(|value| self.is_option() && !value.starts_with('-'));
        }
        self.after_blank()
    }

    /// The value of `name: Type = "value"`.
    fn after_type(&self) -> Option<&'a str> {
        let (kind, rest) = self.after.strip_prefix(": ")?.split_once(" = ")?;
        self.quoted(rest).filter(|_| self.syntax == Syntax::Program && !kind.contains(','))
    }

    /// The value without quotes in `rest`, which follows a sign such as `=`.
    fn assigned(&self, rest: &'a str) -> Option<&'a str> {
        if self.is_code() || rest.starts_with(['=', ':']) {
            return None;
        }
        if !rest.starts_with(BLANKS) {
            let has_further_settings = rest.split(' ').skip(1).any(|word| word.contains('='));
            return if self.syntax == Syntax::Settings && self.starts_line() && !has_further_settings
            {
                Some(rest_of_line(rest))
            } else if self.after.starts_with('=') {
                Some(word(rest))
            } else {
                // The default of `${NAME:-value}` ends with the brace.
                word(rest)
                    .split('}')
                    .next()
                    .filter(|_| self.before.ends_with("${"))
                    .filter(|_| !self.after.starts_with(":?"))
            };
        }
        if self.after.starts_with("= ") && self.syntax != Syntax::Settings {
            // In `PASSWORD= psql`, the value is empty.
            None
        } else if self.starts_line() {
            Some(rest_of_line(rest))
        } else {
            self.starts_item().then(|| word(rest).trim_end_matches([',', '}']))
        }
    }

    /// The value of `--name value`, of a line `name value`, and of SQL's `PASSWORD 'value'`.
    fn after_blank(&self) -> Option<&'a str> {
        if !self.after.starts_with(BLANKS) || self.is_code() || self.before.ends_with('$') {
            return None;
        }
        let is_directive = DIRECTIVES.iter().any(|directive| self.name.ends_with(directive));
        let quoted = self.quoted(self.after);
        if self.is_option() || is_directive {
            quoted.or(Some(word(self.after))).filter(|value| !value.starts_with('-'))
        } else if self.starts_line() && !self.name.starts_with('-') {
            // Several words are a sentence.
            quoted.or(Some(rest_of_line(self.after)).filter(|value| !value.contains(BLANKS)))
        } else {
            quoted.filter(|_| self.name.eq_ignore_ascii_case("password"))
        }
    }

    /// The contents of the string with which `rest`, an end of the line, begins.
    fn quoted(&self, rest: &'a str) -> Option<&'a str> {
        let rest = rest.trim_start_matches(BLANKS);
        let is_escaped = rest.starts_with('\\');
        let rest = rest.strip_prefix('\\').unwrap_or(rest);
        let quote = rest.chars().next().filter(|letter| QUOTES.contains(letter))?;
        let contents = &rest[1..];
        // In `"password=" + password + "…"`, this quote ends a string.
        let between = &self.after[..self.after.len() - rest.len()];
        let open = open_quote(&[self.before, between].concat());
        if !is_escaped && open == Some(quote) && !contents.starts_with(char::is_alphanumeric) {
            return None;
        }
        let mut ends = contents.match_indices(quote).map(|(end, _)| &contents[..end]);
        let value = ends.find(|value| value.ends_with('\\') == is_escaped)?;
        Some(value.trim_end_matches('\\'))
    }

    /// Whether the name is in a program, and in none of its strings.
    fn is_code(&self) -> bool {
        let is_key = self.after.starts_with(QUOTES);
        self.syntax == Syntax::Program && (open_quote(self.before).is_none() || is_key)
    }

    /// Whether the name is an option whose next argument is a secret. That of `--auth` is a method.
    fn is_option(&self) -> bool {
        let takes_none = self.name.starts_with("--no-") || self.name.ends_with("-stdin");
        self.name.starts_with('-') && !takes_none && !self.name.ends_with("-auth")
    }

    fn starts_line(&self) -> bool {
        ["", "-", "#", "export"].contains(&self.before.trim())
    }

    /// Whether the name starts a string, a line within a string, or an entry of a map.
    fn starts_item(&self) -> bool {
        self.before.trim_end().ends_with(['"', '\'', '\\', '{', ','])
    }
}

fn is_of_name(letter: char) -> bool {
    letter.is_alphanumeric() || "_-.".contains(letter)
}

/// Whether a value is written out, and is no variable, placeholder or call.
fn is_literal(value: &str) -> bool {
    let is_placeholder = ["$", "`", "{", "%s", "%("].iter().any(|start| value.starts_with(start));
    !is_placeholder && !value.ends_with("()") && value.contains(char::is_alphanumeric)
}

/// The quote of the string that is still open at the end of a text.
fn open_quote(text: &str) -> Option<char> {
    let mut open = None;
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        if letter == '\\' {
            letters.next();
        } else if open == Some(letter) {
            open = None;
        } else if open.is_none() && QUOTES.contains(&letter) {
            open = Some(letter);
        }
    }
    open
}

/// The first word of a text, as a shell or a connection string would end it.
fn word(text: &str) -> &str {
    let text = without_scheme(text.trim_start_matches(BLANKS));
    text.split(|letter| " \t\0&;|<>\"'`)\\".contains(letter)).next().unwrap_or_default()
}

/// A text without its comment.
fn rest_of_line(text: &str) -> &str {
    text.split(" #").next().unwrap_or_default().trim_matches(BLANKS)
}
