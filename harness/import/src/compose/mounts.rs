//! Decides what each volume, secret and config of a service becomes.
//!
//! | In Compose | In the scenario |
//! |---|---|
//! | a server's data, wherever it is | a folder on the node's disk, which starts empty |
//! | a volume of one service | the same |
//! | a volume of several services | a shared folder |
//! | a file or a folder of the project | a copy for each run |
//! | a folder that does not exist yet | as a volume |
//! | a `tmpfs` | the same |
//! | anything else of the machine, such as Docker's socket | nothing |

use super::kinds::Kind;
use super::project::{Mount, Project, Provided, Service};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

/// The starts of the folders in which the known servers keep their data.
const DATA_FOLDERS: [&str; 3] = ["/bitnami", "/data", "/var/lib"];

/// What lies below these belongs to the machine, and not to a project.
const MACHINE_FOLDERS: [&str; 7] =
    ["/dev", "/etc", "/proc", "/run", "/sys", "/var/lib", "/var/run"];

#[derive(Default)]
pub struct Mounts {
    /// The value of `volumes`.
    pub volumes: Vec<String>,
    pub tmpfs: Vec<String>,
    pub ignored: Vec<String>,
    /// The shared folders among the volumes.
    pub shared: Vec<String>,
}

/// `out` is the absolute path of the scenario's folder.
pub fn of(service: &Service, kind: Kind, project: &Project, out: &Path) -> Result<Mounts, String> {
    let mut mounts = Mounts::default();
    for written in &service.tmpfs {
        mounts.add_tmpfs(written.split(':').next().unwrap_or_default());
    }
    let shared = shared_sources(service, project);
    for mount in &service.volumes {
        let target = mount.target.trim_end_matches('/');
        let source = project.folder.join(&mount.source);
        let is_within =
            |path: &Path, folders: &[&str]| folders.iter().any(|it| path.starts_with(it));
        let is_data = matches!(kind, Kind::Server(_)) && is_within(target.as_ref(), &DATA_FOLDERS);
        let is_of_machine = !source.starts_with(&project.folder)
            && (is_within(&source, &MACHINE_FOLDERS) || source.parent().is_none());
        let is_lost = !source.starts_with(&project.folder) && !source.exists();
        if project.is_saved && mount.kind == "bind" && is_lost && !is_of_machine && !is_data {
            return Err(format!(
                "mounts {}, which is not here, so this file comes from another folder or machine\n\
                 Save it again with relative paths:\n  \
                 docker compose config --format json --no-path-resolution >compose.json",
                mount.source
            ));
        }
        // Docker would create a missing folder. A missing file is a mistake that the run reports.
        let is_file = source.is_file() || !source.exists() && source.extension().is_some();
        if mount.kind == "bind" && !is_file && !is_of_machine && !is_data && !source.exists() {
            mounts.ignored.push(format!("the missing source of {target}"));
        }
        match mount.kind.as_str() {
            "bind" if is_of_machine && !is_data => {
                mounts.ignored.push(format!("the mount {target}"))
            }
            "bind" if is_file || source.is_dir() && !is_data => {
                mounts.volumes.push(format!("{}:{target}", relative(&source, out)));
            }
            "bind" | "volume" if is_data || !shared.contains(&mount.source) => {
                mounts.volumes.push(target.to_string());
            }
            "bind" | "volume" => {
                let name = shared_name(&source, project);
                mounts.volumes.push(format!("{name}:{target}"));
                mounts.shared.push(name);
            }
            "tmpfs" => mounts.add_tmpfs(target),
            other => mounts.ignored.push(format!("the {other} mount {target}")),
        }
    }
    mounts.add_files(&service.secrets, &project.secrets, "/run/secrets", (project, out));
    mounts.add_files(&service.configs, &project.configs, "/", (project, out));
    Ok(mounts)
}

impl Mounts {
    fn add_tmpfs(&mut self, target: &str) {
        // Each node has this one anyway.
        if !target.starts_with("/dev/shm") {
            self.tmpfs.push(target.trim_end_matches('/').to_string());
        }
    }

    fn add_files(
        &mut self,
        used: &[Mount],
        provided: &BTreeMap<String, Provided>,
        folder: &str,
        (project, out): (&Project, &Path),
    ) {
        for Mount { source, target, .. } in used {
            let target = Path::new(folder).join(if target.is_empty() { source } else { target });
            match provided.get(source).and_then(|it| it.file.as_ref()) {
                Some(file) => {
                    let file = relative(&project.folder.join(file), out);
                    self.volumes.push(format!("{file}:{}", target.display()));
                }
                None => self.ignored.push(format!("{}, which is in no file", target.display())),
            }
        }
    }
}

/// The sources of a service's volumes that several containers mount.
fn shared_sources<'a>(service: &'a Service, project: &'a Project) -> BTreeSet<&'a String> {
    let sources = |it: &'a Service| BTreeSet::from_iter(it.volumes.iter().map(|it| &it.source));
    let mut users = BTreeMap::from_iter(sources(service).into_iter().map(|source| (source, 0)));
    for other in project.services.values() {
        for source in sources(other) {
            users.entry(source).and_modify(|count| *count += other.count());
        }
    }
    users.retain(|source, count| !source.is_empty() && *count > 1);
    users.into_keys().collect()
}

fn shared_name(source: &Path, project: &Project) -> String {
    let path = source.strip_prefix(&project.folder).unwrap_or(source).to_string_lossy();
    let name = path.replace(|next: char| !next.is_ascii_alphanumeric() && next != '_', "-");
    name.trim_start_matches(['-', '_']).to_string()
}

/// A path as a scenario in the folder `out` writes it. Both are absolute.
fn relative(path: &Path, out: &Path) -> String {
    let common = path.components().zip(out.components()).take_while(|(a, b)| a == b).count();
    let mut relative: PathBuf =
        out.components().skip(common).map(|_| Component::ParentDir).collect();
    if relative.as_os_str().is_empty() {
        relative.push(".");
    }
    relative.extend(path.components().skip(common));
    relative.display().to_string()
}
