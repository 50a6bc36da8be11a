//! Chooses one of the jobs that a file configures.

use super::settings::Settings;
use aftermath_tables::diagnostic::{Diagnostic, list};

/// The longest name of a resource in Kubernetes that is a label too.
const NAME_MAX: usize = 63;

/// The most names that a message lists.
const LISTED_MAX: usize = 12;

/// Whether a name from the file is harmless in a terminal and in a comment.
pub fn is_plain(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    (1..=NAME_MAX).contains(&name.len()) && name.chars().all(is_allowed)
}

/// The index of the job that `--job` names, or else of the first. A job without a usable name of its
/// own goes by its number. `names` is not empty.
pub fn choose(
    settings: &mut Settings,
    names: &[&str],
    wanted: Option<&str>,
) -> Result<usize, Diagnostic> {
    let label = |index: usize| {
        let name = names[index];
        let is_unique = names.iter().filter(|other| **other == name).count() == 1;
        if is_plain(name) && is_unique { name.to_string() } else { (index + 1).to_string() }
    };
    let labels: Vec<String> = (0..names.len().min(LISTED_MAX)).map(label).collect();
    let mut listed = list(&labels.iter().map(String::as_str).collect::<Vec<_>>());
    if names.len() > LISTED_MAX {
        listed += " and more";
    }
    let Some(wanted) = wanted else {
        if names.len() > 1 {
            settings.warn(format!(
                "The file has several jobs: {listed}. This scenario is only for `{}`. Choose \
                 another with --job NAME.",
                labels[0]
            ));
        }
        return Ok(0);
    };
    let by_number = wanted.parse().ok().filter(|number| (1..=names.len()).contains(number));
    let by_name = names.iter().position(|name| *name == wanted);
    let Some(index) = by_name.or(by_number.map(|number: usize| number - 1)) else {
        let help = format!("choose one of {listed}, or omit --job");
        return Err(settings.error_of_file(format!("the file has no job `{wanted}`"), help));
    };
    settings.assume(format!("The scenario is for the job `{}`.", label(index)));
    Ok(index)
}
