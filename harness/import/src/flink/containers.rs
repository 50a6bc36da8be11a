//! Flink's containers in a Compose file or in Kubernetes, which get their settings from the variable
//! `FLINK_PROPERTIES` and from their command lines.

use super::syntax;
use super::version::Version;
use crate::embedded::Embedded;
use crate::entries::Entry;
use crate::manifests::Container;
use crate::placeholders::resolve_as_compose;
use aftermath_tables::diagnostic::Source;
use std::collections::BTreeSet;

pub const PROPERTIES: &str = "FLINK_PROPERTIES";
pub const PARALLELISM: &str = "parallelism.default";

/// The options of `flink run` that take no value.
const SWITCHES: [&str; 6] =
    ["-d", "--detached", "-n", "--allowNonRestoredState", "-sae", "--shutdownOnAttachedExit"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    JobManager,
    TaskManager,
    /// It submits the job.
    Client,
}

/// The containers of Flink in a file.
pub struct Containers<'n> {
    members: Vec<(Role, &'n Container<'n>)>,
}

/// What the containers of one cluster say about it.
#[derive(Default)]
pub struct Cluster {
    pub entries: Vec<Entry>,
    pub version: Option<Version>,
    pub task_managers: Option<i64>,
    pub has_variables_elsewhere: bool,
}

impl<'n> Containers<'n> {
    pub fn among(all: &'n [Container<'n>]) -> Containers<'n> {
        let members = all.iter().filter_map(|container| Some((role(container)?, container)));
        Containers { members: members.collect() }
    }

    fn with_role(&self, wanted: Role) -> impl Iterator<Item = &'n Container<'n>> {
        let members = self.members.iter().filter(move |(role, _)| *role == wanted);
        members.map(|(_, container)| *container)
    }

    /// The name of each cluster, which is that of its JobManager if the file has one.
    pub fn cluster_names(&self) -> Vec<&'n str> {
        let mut names: Vec<&str> =
            self.with_role(Role::JobManager).map(|container| container.name).collect();
        if names.is_empty() {
            names.extend(self.members.first().map(|(_, container)| container.name));
        }
        names
    }

    /// Of several clusters, a container belongs to the one whose JobManager it names.
    pub fn cluster(&self, source: Source, index: usize) -> Cluster {
        let job_manager = self.with_role(Role::JobManager).nth(index);
        let is_only_cluster = self.cluster_names().len() == 1;
        let of_job_manager = job_manager.map_or(Vec::new(), |own| entries(source, own));
        let names = [job_manager.map(|own| own.name), address(&of_job_manager)];
        let mut members: Vec<&Container> = job_manager.into_iter().collect();
        let mut of_task_managers = Vec::new();
        let mut of_clients = Vec::new();
        let mut replicas = Vec::new();
        for (role, container) in self.members.iter().filter(|(role, _)| *role != Role::JobManager) {
            let entries = entries(source, container);
            let address = address(&entries);
            if !is_only_cluster && (address.is_none() || !names.contains(&address)) {
                continue;
            }
            members.push(container);
            if *role == Role::TaskManager {
                replicas.push(container.replicas);
                of_task_managers.extend(entries);
            } else {
                of_clients.extend(entries);
            }
        }
        let mut of_others = [of_job_manager, of_clients].concat();
        if job_manager.is_some() && !replicas.is_empty() {
            mark_misplaced(&mut of_task_managers, &mut of_others);
        }
        let counts: Option<Vec<i64>> = replicas.into_iter().collect();
        Cluster {
            entries: [of_task_managers, of_others].concat(),
            version: members.iter().find_map(|container| version(container)),
            task_managers: counts.and_then(|counts| counts.into_iter().reduce(i64::saturating_add)),
            has_variables_elsewhere: members.iter().any(|member| member.has_variables_elsewhere()),
        }
    }
}

/// A TaskManager reads only its own keys, and nobody else reads those. A key that also stands in
/// the right place needs no warning.
fn mark_misplaced(of_task_managers: &mut Vec<Entry>, of_others: &mut Vec<Entry>) {
    let keys = |entries: &[Entry]| -> BTreeSet<String> {
        entries.iter().map(|entry| entry.key.clone()).collect()
    };
    let is_for_task_managers = |entry: &Entry| entry.key.starts_with("taskmanager.");
    let task_manager_keys = keys(of_task_managers);
    let other_keys = keys(of_others);
    of_task_managers
        .retain(|entry| is_for_task_managers(entry) || !other_keys.contains(&entry.key));
    of_others
        .retain(|entry| !is_for_task_managers(entry) || !task_manager_keys.contains(&entry.key));
    for entry in of_task_managers.iter_mut().filter(|entry| !is_for_task_managers(entry)) {
        entry.ignored = Some("only the TaskManagers get it, and not the JobManager");
    }
    for entry in of_others.iter_mut().filter(|entry| is_for_task_managers(entry)) {
        entry.ignored = Some("the TaskManagers do not get it");
    }
}

fn address(entries: &[Entry]) -> Option<&str> {
    let entry = entries.iter().rfind(|entry| entry.key == "jobmanager.rpc.address");
    entry.map(|entry| entry.value.as_str())
}

fn version(container: &Container) -> Option<Version> {
    Version::of_image(&container.image()?)
}

/// The first argument of Flink's image names the role. Elsewhere in a command, the same word may be
/// the name of a host. A container with another command has the role in its name.
fn role(container: &Container) -> Option<Role> {
    let words = container.words();
    let calls = words.windows(2).filter(|pair| pair[0].0.contains("entrypoint"));
    for word in container.first_words().into_iter().chain(calls.map(|pair| pair[1].0.as_str())) {
        match bare(word) {
            "jobmanager" | "standalone-job" => return Some(Role::JobManager),
            "taskmanager" => return Some(Role::TaskManager),
            _ => {}
        }
    }
    if !container.variables.iter().any(|variable| variable.name == PROPERTIES) {
        return submission(&words).map(|_| Role::Client);
    }
    let name = container.name.to_lowercase().replace(['-', '_'], "");
    Some(if name.contains("jobmanager") {
        Role::JobManager
    } else if name.contains("taskmanager") {
        Role::TaskManager
    } else {
        Role::Client
    })
}

/// A word of a command without the punctuation of the shell.
fn bare(word: &str) -> &str {
    word.trim_matches(['"', '\'', ';'])
}

fn entries(source: Source, container: &Container) -> Vec<Entry> {
    // The entry point of older images appends the variable to flink-conf.yaml.
    let is_legacy = version(container).is_some_and(|version| version < Version::V1_19);
    let separator = if is_legacy { ": " } else { ":" };
    let mut entries = Vec::new();
    for variable in container.variables.iter().filter(|variable| variable.name == PROPERTIES) {
        let file = Embedded::new(source, variable.value, &variable.span);
        entries.extend(syntax::line_by_line(&file, separator));
    }
    entries.extend(container.options());
    entries.extend(submission(&container.words()).and_then(submitted_parallelism));
    entries.iter_mut().for_each(resolve_as_compose);
    entries
}

/// The words after `flink run`, if a command has that.
fn submission(words: &[(String, usize)]) -> Option<&[(String, usize)]> {
    let start = words.windows(2).position(|pair| {
        bare(&pair[0].0).rsplit('/').next() == Some("flink")
            && matches!(pair[1].0.as_str(), "run" | "run-application")
    })?;
    Some(&words[start + 2..])
}

/// The option `-p` of `flink run`. The options end at the jar, and later ones belong to the job.
fn submitted_parallelism(arguments: &[(String, usize)]) -> Option<Entry> {
    let arguments = arguments.iter().map(|(word, start)| (word.as_str(), *start));
    let mut arguments = arguments.filter(|(word, _)| *word != "\\");
    loop {
        let (word, start) = arguments.next().filter(|(word, _)| word.starts_with('-'))?;
        if SWITCHES.contains(&word) {
            continue;
        }
        let digits = word.strip_prefix("-p").filter(|rest| rest.parse::<u64>().is_ok());
        let (option, value) = match digits.map(|digits| ("-p", digits)).or(word.split_once('=')) {
            Some(attached) => attached,
            None => (word, arguments.next()?.0),
        };
        if matches!(option, "-p" | "--parallelism") {
            return Some(Entry::new(PARALLELISM, bare(value), Some(start..start)));
        }
    }
}
