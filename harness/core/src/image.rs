//! The container image from which the nodes of a role run.

use aftermath_units::Nanos;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

/// As the `ready` of a role, it stands for the health check of the role's image.
pub const OWN_HEALTH_CHECK: &str = "HEALTHCHECK";

/// What a scenario says about an image.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Image {
    /// A name such as `postgres:18`, or the path of an archive or an OCI folder.
    pub reference: String,
    /// Replaces the image's entrypoint, and with it the image's command.
    pub entrypoint: Option<String>,
    pub workdir: Option<String>,
    pub volumes: Vec<Volume>,
    /// Replaces the image's stop signal.
    pub stop_signal: Option<String>,
    /// The time between the stop signal and SIGKILL, if it is not the usual one.
    pub grace_ns: Option<Nanos>,
    /// Whether the program is not process 1 itself, as with `docker run --init`.
    pub has_init: bool,
    /// The keys of a Compose file that could change a verdict, and have no effect here.
    pub ignored: Vec<String>,
    /// Set by the backend once it has found the image.
    pub unpacked: Option<Unpacked>,
}

/// How the nodes of a role run their image: its own settings, with those of the scenario applied.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Unpacked {
    /// The SHA-256 of the image's configuration in hexadecimal, which Docker shows as its id.
    pub digest: String,
    /// The entrypoint, followed by the command.
    pub arguments: Vec<String>,
    pub variables: BTreeMap<String, String>,
    pub workdir: String,
    /// Those of the image and of the scenario, each after its parents. No target has a link in it.
    pub volumes: Vec<Volume>,
    pub uid: u32,
    pub gid: u32,
    /// Whether Docker would start it as root, so that it may change its user.
    pub may_change_user: bool,
    pub has_init: bool,
    pub stop_signal: i32,
    pub has_shell: bool,
    /// The files in which its programs have their certificate authorities.
    pub bundles: Vec<PathBuf>,
}

/// A folder or a file that is mounted into an image.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Volume {
    pub source: VolumeSource,
    /// The absolute path in the image.
    pub target: String,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum VolumeSource {
    /// A folder on the node's own disk, below `$DIR`.
    Own,
    /// The folder of this name in `$RUN`.
    Shared(String),
    /// A copy of this file or folder of the machine, which is absolute or relative to `$HERE`.
    Bind(String),
    /// A `tmpfs`, which is empty at each start.
    Memory,
}

/// As a scenario and a Compose file write it.
impl fmt::Display for Volume {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        match &self.source {
            VolumeSource::Own | VolumeSource::Memory => formatter.write_str(&self.target),
            VolumeSource::Shared(source) | VolumeSource::Bind(source) => {
                write!(formatter, "{source}:{}", self.target)
            }
        }
    }
}

/// An image that a run has used.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct UsedImage {
    /// As the scenario writes it.
    pub name: String,
    /// `sha256:` and [`Unpacked::digest`].
    pub digest: String,
}

/// The program and the arguments of a script that is one simple command; `None` if it needs a shell.
///
/// An entrypoint often looks at its first argument, and an image may have no shell at all.
pub fn plain_words(script: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    for next in script.trim().chars() {
        match (quote, next) {
            (Some(open), _) if next == open => quote = None,
            (Some('"'), '$' | '`' | '\\') => return None,
            (Some(_), _) => word.get_or_insert_default().push(next),
            (None, '\'' | '"') => {
                quote = Some(next);
                word.get_or_insert_default();
            }
            (None, ' ' | '\t') => words.extend(word.take()),
            (None, _) if "\n|&;<>()$`\\*?[#~".contains(next) => return None,
            (None, _) => word.get_or_insert_default().push(next),
        }
    }
    words.extend(word);
    if words.first().is_some_and(|first| first == "exec") {
        words.remove(0);
    }
    let sets_variable =
        words.first().is_some_and(|first| first.contains('=') && !first.starts_with('-'));
    (quote.is_none() && !sets_variable).then_some(words)
}

/// The script for which [`plain_words`] gives these words, and which a shell reads in the same way.
pub fn script_of_words(words: &[String]) -> String {
    let quoted = |word: &String| {
        let is_plain = |next: char| next.is_ascii_alphanumeric() || "-_./:=@,+%".contains(next);
        if !word.is_empty() && word.chars().all(is_plain) {
            word.clone()
        } else {
            format!("'{}'", word.replace('\'', r#"'"'"'"#))
        }
    };
    words.iter().map(quoted).collect::<Vec<_>>().join(" ")
}

/// The script for the `test` of a health check; `None` if that turns the check off.
pub fn script_of_health_check(test: &[String]) -> Option<String> {
    match test {
        [_] | [] => None,
        [form, words @ ..] if form == "CMD" => Some(script_of_words(words)),
        [form, words @ ..] if form == "CMD-SHELL" => Some(words.join(" ")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_simple_command_is_split_and_anything_else_needs_a_shell() {
        let words = plain_words(r#"exec redis-server --save "" --dir '/my $data'"#);
        assert_eq!(words.unwrap(), ["redis-server", "--save", "", "--dir", "/my $data"]);
        assert_eq!(plain_words("--port=1").unwrap(), ["--port=1"]);
        for script in ["a && b", "a $B", r#"a "$B""#, "A=1 b", "a\nb", "a *.py", "a 'b"] {
            assert_eq!(plain_words(script), None, "{script}");
        }
    }

    #[test]
    fn any_words_survive_as_a_script() {
        let words = ["sh", "-c", "echo 'a \"b\"' $C \\\n; `d`", ""].map(String::from);
        assert_eq!(plain_words(&script_of_words(&words)).unwrap(), words);
    }
}
