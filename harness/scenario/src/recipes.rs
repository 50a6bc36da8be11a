//! Recipes: the files that say how a server of `[servers]` is started and reached. The built-in ones
//! are in the folder `recipes`, and users write their own in the same format.

use crate::document::copying_hint;
use crate::values::Positive;
use aftermath_core::cluster::RESERVED_VARS;
use aftermath_core::servers::Protocol;
use aftermath_tables::diagnostic::{Diagnostic, Problem, Source, suggest, whole};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::ops::Range;
use toml::Spanned;

/// The name and the text of each built-in recipe.
pub const BUILT_IN: &[(&str, &str)] = &[
    ("postgres", include_str!("../recipes/postgres.toml")),
    ("mysql", include_str!("../recipes/mysql.toml")),
    ("mariadb", include_str!("../recipes/mariadb.toml")),
    ("redis", include_str!("../recipes/redis.toml")),
    ("valkey", include_str!("../recipes/valkey.toml")),
    ("kafka", include_str!("../recipes/kafka.toml")),
    ("rabbitmq", include_str!("../recipes/rabbitmq.toml")),
    ("nats", include_str!("../recipes/nats.toml")),
    ("http", include_str!("../recipes/http.toml")),
    ("smtp", include_str!("../recipes/smtp.toml")),
];

/// The text of a built-in recipe.
///
/// # Errors
/// If there is none of this name.
pub fn built_in(name: &str) -> Result<&'static str, Problem> {
    let found = BUILT_IN.iter().find(|(known, _)| *known == name);
    found.map(|(_, text)| *text).ok_or_else(|| Problem {
        message: format!("there is no built-in recipe `{name}`"),
        help: suggest(name, BUILT_IN.iter().map(|(known, _)| *known), "recipes"),
    })
}

/// A recipe as its file has it. `docs/application-reference.md` describes the keys.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recipe {
    #[serde(default)]
    pub about: String,
    pub(crate) protocol: Option<Protocol>,
    pub(crate) port: Spanned<u16>,
    #[serde(default)]
    pub(crate) user: String,
    #[serde(default)]
    pub(crate) password: String,
    #[serde(default)]
    pub(crate) database: String,
    pub(crate) url: Option<String>,
    pub(crate) uid: Option<Spanned<u32>>,
    pub(crate) data: Option<Spanned<String>>,
    pub(crate) depends_on: Option<Spanned<String>>,
    pub(crate) start: Spanned<String>,
    pub(crate) ready: Option<Spanned<String>>,
    pub(crate) setup: Option<Spanned<String>>,
    pub(crate) ready_within: Option<Spanned<Positive>>,
    #[serde(default)]
    pub(crate) needs: BTreeMap<String, String>,
    #[serde(default)]
    settings: BTreeMap<Spanned<String>, toml::Value>,
    #[serde(default)]
    variables: BTreeMap<Spanned<String>, toml::Value>,
}

/// A problem, with its bytes in the recipe.
type Located = (Range<usize>, Problem);

impl Recipe {
    /// Reads the text of a recipe. `file` is its name in messages.
    ///
    /// # Errors
    /// Its first mistake, with the line.
    pub fn parse(file: &str, text: &str) -> Result<Recipe, Diagnostic> {
        // A shell would take a carriage return for part of a word.
        let text = text.replace("\r\n", "\n");
        let source = Source { file, text: &text };
        let recipe: Recipe = toml::from_str(&text).map_err(|error| {
            let message = error.message().replace(" field `", " key `");
            let diagnostic = match error.span().filter(|_| !message.starts_with("missing key")) {
                Some(span) => source.at(span, message),
                None => whole(file, message),
            };
            let hint = error.span().and_then(|span| copying_hint(&text, span.start));
            let help = "`aftermath list servers postgres` prints a recipe to start from";
            Diagnostic { help: hint.or_else(|| Some(help.to_string())), ..diagnostic }
        })?;
        match recipe.check() {
            Ok(()) => Ok(recipe),
            Err((span, Problem { message, help })) => {
                Err(Diagnostic { help, ..source.at(span, message) })
            }
        }
    }

    /// The same without its address, its variables and its needs.
    pub(crate) fn without_package(self) -> Recipe {
        Recipe { url: None, needs: BTreeMap::new(), variables: BTreeMap::new(), ..self }
    }

    /// The default settings. The keys of nested tables are joined by dots.
    pub(crate) fn settings(&self) -> Vec<(String, String)> {
        self.settings.iter().flat_map(|(name, value)| flattened(name.get_ref(), value)).collect()
    }

    /// The variables that all roles get, with `{host}` still in them.
    pub(crate) fn variables(&self) -> Vec<(String, String)> {
        self.variables.iter().flat_map(|(name, value)| flattened(name.get_ref(), value)).collect()
    }

    fn check(&self) -> Result<(), Located> {
        if *self.port.get_ref() == 0 {
            return Err((self.port.span(), Problem::new("`port` must be from 1 to 65535")));
        }
        if let Some(uid) = self.uid.as_ref().filter(|uid| *uid.get_ref() > 65_534) {
            return Err((uid.span(), Problem::new("`uid` must be from 0 to 65534")));
        }
        if let Some(time) = self.ready_within.as_ref().filter(|time| time.get_ref().ns() == 0) {
            return Err((time.span(), Problem::new("`ready_within` must be longer than 0")));
        }
        let optional = [&self.data, &self.depends_on, &self.ready, &self.setup];
        for script in optional.into_iter().flatten().chain([&self.start]) {
            if script.get_ref().trim().is_empty() || script.get_ref().contains('\0') {
                let problem = Problem::new("this script is empty, or has a NUL character");
                return Err((script.span(), problem.help("write a script for `sh`")));
            }
        }
        self.check_data()?;
        for (name, value) in &self.settings {
            let mut settings = flattened(name.get_ref(), value).into_iter();
            if let Some(problem) = settings.find_map(|(name, text)| invalid_setting(&name, &text)) {
                return Err((name.span(), problem));
            }
        }
        for (name, value) in &self.variables {
            let mut variables = flattened(name.get_ref(), value).into_iter();
            if let Some(problem) = variables.find_map(|(name, _)| invalid_variable(&name)) {
                return Err((name.span(), problem));
            }
        }
        Ok(())
    }

    fn check_data(&self) -> Result<(), Located> {
        match (&self.data, &self.depends_on) {
            (Some(data), None) => {
                let help = "the folder is cached, so add a script that prints the paths of the \
                            programs that fill it: depends_on = 'command -v initdb'";
                Err((data.span(), Problem::new("`data` needs `depends_on`").help(help)))
            }
            (None, Some(depends_on)) => {
                let problem = Problem::new("`depends_on` has no effect without `data`");
                Err((depends_on.span(), problem.help("remove it")))
            }
            _ => Ok(()),
        }
    }
}

fn flattened(name: &str, value: &toml::Value) -> Vec<(String, String)> {
    match value {
        toml::Value::Table(table) => table
            .iter()
            .flat_map(|(key, inner)| flattened(&format!("{name}.{key}"), inner))
            .collect(),
        toml::Value::String(text) => vec![(name.to_string(), text.clone())],
        other => vec![(name.to_string(), other.to_string())],
    }
}

/// The problem of a setting that cannot be one line `name=value` of `$SETTINGS`.
pub(crate) fn invalid_setting(name: &str, value: &str) -> Option<Problem> {
    if name.is_empty() || name.contains(|c: char| c == '=' || c.is_whitespace() || c.is_control()) {
        let problem = Problem::new(format!("`{name}` is not the name of a setting"));
        return Some(problem.help("write it without spaces and without `=`"));
    }
    value.contains(['\n', '\r', '\0']).then(|| {
        Problem::new(format!("the setting `{name}` has a line break or a NUL character"))
            .help("write its value on one line")
    })
}

/// The problem of a name that a scenario or a recipe cannot give to an environment variable.
pub(crate) fn invalid_variable(name: &str) -> Option<Problem> {
    let is_identifier = name.starts_with(|c: char| !c.is_ascii_digit())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if !is_identifier {
        let help = "use letters, digits and underscores, and do not start with a digit";
        return Some(Problem::new(format!("`{name}` is not a valid variable name")).help(help));
    }
    RESERVED_VARS.contains(&name).then(|| {
        let help = format!("choose another name; reserved are {}", RESERVED_VARS.join(", "));
        Problem::new(format!("aftermath sets the variable `{name}`")).help(help)
    })
}
