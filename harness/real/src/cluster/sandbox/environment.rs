//! The environment variables of all commands, and the user's files that they name.

use super::{layout, trust};
use crate::isolation;
use aftermath_core::application::Application;
use aftermath_core::cluster::{Action, ClusterSpec, PLAIN_VARS, RESERVED_VARS, Role};
use aftermath_core::image::Unpacked;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

pub type Variables = BTreeMap<String, String>;

/// The folder next to a scenario that has the programs which were installed for it.
const TOOLS: &str = ".tools/bin";
const DEFAULT_PATH: &str = "/usr/local/bin:/usr/bin:/bin";
const SBIN: &str = "/usr/local/sbin:/usr/sbin:/sbin";

/// Variables that point to folders and services of the machine that hosts cannot reach.
const REMOVED: &[&str] = &[
    "DBUS_SESSION_BUS_ADDRESS",
    "NOTIFY_SOCKET",
    "OLDPWD",
    "PWD",
    "SSH_AUTH_SOCK",
    "TEMP",
    "TMP",
    "TMPDIR",
    "XDG_RUNTIME_DIR",
];

/// The variables that all hosts have in common.
pub fn common(spec: &ClusterSpec, seed: u64) -> Variables {
    let here = here(spec);
    let nodes: Vec<String> = spec.nodes().map(|(name, _)| name).collect();
    let mut variables = inherited(spec);
    variables.extend(trust::variables(spec));
    variables.extend(spec.vars.clone());
    let own = [
        ("AFTERMATH", layout::inside(layout::PROGRAM)),
        ("HERE", here.display().to_string()),
        ("NODES", nodes.join(" ")),
        ("PATH", format!("{}:{}", path(spec, &here), layout::inside(layout::BIN))),
        ("RUN", layout::inside(layout::SHARED)),
        ("SEED", seed.to_string()),
    ];
    variables.extend(own.map(|(name, value)| (name.to_string(), value)));
    variables
}

/// The scenario's folder as the hosts see it.
pub fn here(spec: &ClusterSpec) -> PathBuf {
    if needs_alias(spec) { layout::inside(layout::HERE).into() } else { spec.folder.clone() }
}

/// The variables of a node from an image, given those that it would have otherwise. It gets none of
/// the machine's, and of aftermath's only those that its scripts name: to an entrypoint, `SEED` or
/// `ROLE` may mean something else.
pub fn in_image(spec: &ClusterSpec, role: &Role, image: &Unpacked, usual: &Variables) -> Variables {
    let optional = [&role.ready, &role.leads, &role.setup];
    let scripts = optional.into_iter().flatten().chain([&role.start]);
    let named = named_in(scripts.chain(spec.actions.iter().flat_map(Action::scripts)));
    let mut variables = usual.clone();
    variables.retain(|name, _| RESERVED_VARS.contains(&&**name) && named.contains(&**name));
    variables.insert("HOSTNAME".to_string(), usual["NAME"].clone());
    variables.extend(image.variables.clone());
    variables.extend(trust::variables(spec));
    variables.extend(spec.vars.clone().into_iter().filter(|(name, _)| name != "PATH"));
    variables.extend(role.variables.clone());
    variables
}

/// The names of the variables that scripts use.
fn named_in<'a>(scripts: impl Iterator<Item = &'a String>) -> BTreeSet<&'a str> {
    let is_end = |c: char| !c.is_ascii_alphanumeric() && c != '_';
    let uses = scripts.flat_map(|script| script.split('$').skip(1));
    uses.filter_map(|rest| rest.trim_start_matches('{').split(is_end).next()).collect()
}

/// Whether the scenario's folder is one of which each host has its own, such as /tmp.
pub fn needs_alias(spec: &ClusterSpec) -> bool {
    layout::FRESH.iter().any(|folder| spec.folder == Path::new(folder))
}

/// The folders in which commands find programs, if the scenario is in the folder `here`.
pub fn path(spec: &ClusterSpec, here: &Path) -> String {
    let user = spec.vars.get("PATH").cloned().or_else(|| inherited(spec).remove("PATH"));
    format!("{}:{}:{SBIN}", here.join(TOOLS).display(), user.as_deref().unwrap_or(DEFAULT_PATH))
}

/// Every variable moves a program's memory, and so can change a deterministic run. Such a run gets
/// only those that are the same in each of a user's shells, and those that its scripts name.
pub fn inherited(spec: &ClusterSpec) -> Variables {
    if let Some(origin) = &spec.archiving.origin {
        return origin.surroundings.variables.clone();
    }
    let of_roles = spec.roles.iter().flat_map(|role| {
        [&role.ready, &role.leads, &role.setup, &role.prepare]
            .into_iter()
            .flatten()
            .chain([&role.start])
            .chain(role.data.as_ref().map(|data| &data.script))
    });
    let of_application = spec.application.iter().flat_map(Application::scripts);
    let scripts = of_roles
        .chain(&spec.version_from)
        .chain([&spec.client.run])
        .chain(of_application)
        .chain(spec.actions.iter().flat_map(Action::scripts));
    let named = named_in(scripts);
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .filter(|(name, _)| {
            !REMOVED.contains(&name.as_str()) && !name.to_ascii_lowercase().ends_with("_proxy")
        })
        .filter(|(name, _)| {
            !spec.deterministic || PLAIN_VARS.contains(&&**name) || named.contains(&**name)
        })
        .collect()
}

/// The user's files and folders that hosts need, and that their fresh folders would hide.
pub fn kept_paths(spec: &ClusterSpec) -> BTreeSet<PathBuf> {
    if let Some(origin) = &spec.archiving.origin {
        return origin.surroundings.kept.clone();
    }
    let mut variables = inherited(spec);
    variables.retain(|name, _| ["PATH", "HOME", "PREFIX"].iter().any(|end| name.ends_with(end)));
    let values = variables.values().chain(spec.vars.values()).chain(spec.needs.keys());
    let named = values.flat_map(|value| value.split(':')).map(PathBuf::from);
    let paths = named.chain([spec.folder.clone(), spec.folder.join(TOOLS)]);
    let paths = paths.filter(|path| path.is_absolute() && (path.is_dir() || path.is_file()));
    let passed = spec.pass_through.iter().flat_map(|path| isolation::locate(path, &spec.folder));
    let paths = paths.chain(passed);
    let with_targets = paths.flat_map(|path| [path.canonicalize().ok(), Some(path)]).flatten();
    let kept: BTreeSet<PathBuf> = with_targets.filter_map(|path| part_to_keep(&path)).collect();
    let is_outermost = |path: &&PathBuf| !path.ancestors().skip(1).any(|up| kept.contains(up));
    kept.iter().filter(is_outermost).cloned().collect()
}

fn part_to_keep(path: &Path) -> Option<PathBuf> {
    let fresh = layout::FRESH.iter().find(|folder| path.starts_with(folder))?;
    let first = path.strip_prefix(fresh).ok()?.iter().next()?;
    // Programs need the folders next to their own, but those in /run have the machine's sockets.
    Some(if *fresh == "/run" { path.to_path_buf() } else { Path::new(fresh).join(first) })
}
