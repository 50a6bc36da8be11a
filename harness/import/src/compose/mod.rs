//! Turns a Compose file into the scenario of an application, for `aftermath init app --from`.
//!
//! | module | contents |
//! |---|---|
//! | `project` | the file as `docker compose config` resolves it |
//! | `secrets` | puts stand-ins in the place of its passwords and keys |
//! | `mounted_text` | finds the passwords that mounted files have too |
//! | `kinds` | tells servers, tasks and programs apart |
//! | `mounts` | decides what each volume becomes |
//! | `roles` | makes a role of each service |
//! | `ignored` | lists the keys that have no effect |
//! | `text` | writes the scenario, and the account of how it was made |

mod ignored;
mod kinds;
mod mounted_text;
mod mounts;
mod project;
mod roles;
mod secrets;
mod text;

use project::Project;
use std::path::{Path, PathBuf};

/// A scenario, and what its reader must know about how it was made.
pub struct Imported {
    /// The name of the project, which can be that of a file.
    pub name: String,
    pub scenario: String,
    pub account: String,
}

/// Reads Compose files, or their resolved form in JSON, for a scenario in the folder `out`.
///
/// # Errors
/// If the file cannot be resolved, or has a service that no scenario can stand for.
pub fn import(files: &[PathBuf], out: &Path) -> Result<Imported, String> {
    let names = Vec::from_iter(files.iter().map(|file| file.display().to_string())).join(", ");
    let in_file = |why: String| format!("{names}: {why}");
    let mut project = Project::read(files).map_err(in_file)?;
    let replaced = secrets::replace(&mut project);
    let roles = roles::of(&project, out).map_err(in_file)?;
    Ok(Imported {
        name: roles::host_label(&project.name),
        scenario: text::scenario(&roles),
        account: text::account(&project, &roles, &replaced),
    })
}
