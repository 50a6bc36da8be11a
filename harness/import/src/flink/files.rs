//! Finds the configuration of one Flink job in a file: Flink's own, a resource of the Kubernetes
//! operator, a ConfigMap, Helm values or a Compose file.

use super::containers::{Cluster, Containers, PROPERTIES};
use super::syntax::{self, LEGACY_FILE, STANDARD_FILE};
use super::version::Version;
use crate::choice::choose;
use crate::damage;
use crate::embedded::Embedded;
use crate::entries::{Entry, file_name, lines};
use crate::manifests::{self, name_of};
use crate::settings::Settings;
use crate::yaml::{self, Field, NamedMap, Node};
use aftermath_tables::diagnostic::{Diagnostic, Source};

/// The operator's fields beside `flinkConfiguration`, which become entries with these keys.
pub const JOB_PARALLELISM: &str = "job.parallelism";
pub const UPGRADE_MODE: &str = "job.upgradeMode";
pub const JOB_MANAGER_REPLICAS: &str = "jobManager.replicas";
pub const TASK_MANAGER_REPLICAS: &str = "taskManager.replicas";

const SEVERAL_DOCUMENTS: &str =
    "Flink refuses a config.yaml with several documents. Only one of them was read.";

/// What a file says about a deployment beside its keys.
#[derive(Default)]
pub struct Found {
    pub version: Option<Version>,
    /// Whether the file is a flink-conf.yaml.
    pub is_legacy: bool,
    pub task_managers: TaskManagers,
}

/// How many TaskManagers a deployment has.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum TaskManagers {
    #[default]
    Unknown,
    /// Those that the job needs, and the redundant ones that Flink is told to start.
    OnDemand,
    /// Those that the job needs.
    AsNeeded,
    Count(i64),
}

/// A place in a file that has keys of Flink.
#[derive(Clone, Copy)]
struct Block<'n> {
    document: &'n Node,
    /// The map that has the keys in `field`, and may have the operator's fields.
    holder: NamedMap<'n>,
    /// It is missing if the document is a config.yaml, or a resource without `flinkConfiguration`.
    field: Option<&'n Field>,
}

/// A job has a block, the index of a cluster of containers, or both.
struct Candidate<'n> {
    name: &'n str,
    block: Option<Block<'n>>,
    cluster: Option<usize>,
}

/// Adds the entries of the job to `settings`, unless the file has no key of Flink.
pub fn read(settings: &mut Settings, job: Option<&str>) -> Result<Option<Found>, Diagnostic> {
    let source = settings.source;
    let name = file_name(source.file);
    let has_legacy_name = name.contains("flink-conf.") || name.contains("flink-conf-");
    let documents = match yaml::documents(source.text) {
        Ok(documents) => documents,
        Err(_) if has_legacy_name || (name.contains("flink-conf") && is_flat(source.text)) => {
            return read_legacy_file(settings, job);
        }
        Err(mistake) => return Err(mistake.in_file(source)),
    };
    let documents = manifests::resources(&documents);
    let all_containers = manifests::containers(&documents);
    let containers = Containers::among(&all_containers);
    let clusters = containers.cluster_names();
    let mut blocks: Vec<Block> = documents.iter().flat_map(|document| blocks(document)).collect();
    if blocks.is_empty() && clusters.is_empty() {
        if has_legacy_name {
            return read_legacy_file(settings, job);
        }
        if documents.is_empty() {
            return Ok(Some(Found::default()));
        }
        blocks.extend(documents.iter().filter_map(|document| whole_document(document)));
        // A last `---` starts an empty document.
        if documents.len() > 1 || source.text.trim_end().ends_with("\n---") {
            settings.warn(SEVERAL_DOCUMENTS);
        }
        damage::warn_of_refused_yaml(settings, "Flink");
    }
    let candidates = candidates(&blocks, &clusters);
    if candidates.is_empty() {
        return Ok(None);
    }
    let names: Vec<&str> = candidates.iter().map(|candidate| candidate.name).collect();
    let chosen = &candidates[choose(settings, &names, job)?];
    let cluster = chosen.cluster.map(|index| containers.cluster(source, index));
    let mut found = Found::default();
    if let Some(block) = chosen.block {
        if let Some(session) = session_cluster(&blocks, block) {
            read_block(settings, session, &mut found)?;
        } else if block.kind() == "FlinkSessionJob" {
            settings.assume("The session cluster, which the file does not have, sets nothing.");
        }
        read_block(settings, block, &mut found)?;
    }
    if let Some(cluster) = cluster {
        add_cluster(settings, cluster, &mut found);
    }
    if let Some(field) = chosen.block.and_then(|block| block.field) {
        warn_of_unread_file(settings, &field.key, found.version);
    }
    Ok(Some(found))
}

/// Whether no line opens a map, as `heartbeat:` does.
fn is_flat(text: &str) -> bool {
    let mut contents = lines(text).map(|(_, line)| line.split('#').next().unwrap_or_default());
    !contents.any(|content| content.trim_end().ends_with(':') && !content.contains('.'))
}

fn read_legacy_file(
    settings: &mut Settings,
    job: Option<&str>,
) -> Result<Option<Found>, Diagnostic> {
    let mut entries = syntax::line_by_line(&Embedded::whole(settings.source), ": ");
    damage::ignore_key_after_mark(settings, &mut entries);
    damage::warn_of_utf16(settings);
    if !entries.is_empty() && !entries.iter().any(|entry| syntax::owns(&entry.key)) {
        return Ok(None);
    }
    choose(settings, &[""], job)?;
    settings.extend(entries);
    Ok(Some(Found { is_legacy: true, ..Found::default() }))
}

fn whole_document(document: &Node) -> Option<Block<'_>> {
    let is_for_flink = document.fields().iter().any(|field| syntax::owns(&field.key));
    is_for_flink.then_some(Block {
        document,
        holder: NamedMap { key: "", node: document },
        field: None,
    })
}

fn blocks(document: &Node) -> Vec<Block<'_>> {
    let mut blocks = Vec::new();
    for holder in document.maps() {
        for field in holder.node.fields().iter().filter(|field| has_configuration(holder, field)) {
            blocks.push(Block { document, holder, field: Some(field) });
        }
    }
    let is_resource =
        matches!(document.text_at("kind"), Some("FlinkDeployment" | "FlinkSessionJob"));
    if blocks.is_empty() && (is_resource || document.at("spec.job.parallelism").is_some()) {
        let holder = NamedMap { key: "spec", node: document.get("spec").unwrap_or(document) };
        blocks.push(Block { document, holder, field: None });
    }
    blocks
}

/// Charts have many names for the configuration. A text is also known by its content.
fn has_configuration(holder: NamedMap, field: &Field) -> bool {
    // A container's variable belongs to its cluster, and an annotation is only a copy.
    let is_variable = (field.key == PROPERTIES && holder.key != "data") || field.key == "value";
    if is_variable || holder.key == "annotations" {
        return false;
    }
    let plain = |key: &str| key.to_lowercase().replace(['-', '_', '.'], "");
    let key = plain(&field.key);
    let rest = key.strip_prefix("flink").or((plain(holder.key) == "flink").then_some(&key));
    let is_named =
        matches!(rest, Some("configuration" | "config" | "conf" | "confyaml" | "properties"));
    match field.node.text() {
        Some(text) if is_named && (text.contains(": ") || syntax::has_assignments(text)) => true,
        Some(text) => syntax::is_configuration(text),
        None => is_named && !field.node.fields().is_empty(),
    }
}

/// A single cluster runs every block, and a single block configures every cluster.
fn candidates<'n>(blocks: &[Block<'n>], clusters: &[&'n str]) -> Vec<Candidate<'n>> {
    let sessions: Vec<&str> =
        blocks.iter().filter_map(|block| block.holder.node.text_at("deploymentName")).collect();
    let jobs = blocks
        .iter()
        .filter(|block| block.kind() != "FlinkDeployment" || !sessions.contains(&block.name()));
    let jobs: Vec<Block> = jobs.copied().collect();
    let mut candidates = Vec::new();
    if jobs.len() > 1 || clusters.len() <= 1 {
        let cluster = (clusters.len() == 1).then_some(0);
        for block in &jobs {
            candidates.push(Candidate { name: block.name(), block: Some(*block), cluster });
        }
    }
    if jobs.is_empty() || clusters.len() > 1 {
        let block = jobs.first().copied().filter(|_| jobs.len() == 1);
        for (index, name) in clusters.iter().enumerate() {
            candidates.push(Candidate { name, block, cluster: Some(index) });
        }
    }
    candidates
}

/// The FlinkDeployment on which a FlinkSessionJob runs.
fn session_cluster<'n>(blocks: &[Block<'n>], job: Block) -> Option<Block<'n>> {
    let name = job.holder.node.text_at("deploymentName")?;
    blocks.iter().copied().find(|block| block.kind() == "FlinkDeployment" && block.name() == name)
}

impl<'n> Block<'n> {
    fn name(&self) -> &'n str {
        name_of(self.document, self.holder)
    }

    fn kind(&self) -> &'n str {
        self.document.text_at("kind").unwrap_or_default()
    }

    fn version(&self) -> Option<Version> {
        let named = self.holder.node.text_at("flinkVersion").and_then(Version::parse);
        let images = manifests::containers(&[self.document]);
        named.or_else(|| images.iter().find_map(|container| Version::of_image(&container.image()?)))
    }
}

fn read_block(settings: &mut Settings, block: Block, found: &mut Found) -> Result<(), Diagnostic> {
    let source = settings.source;
    let is_top = block.holder.key.is_empty();
    match block.field {
        None if is_top => {
            let entries = syntax::standard(settings, &Embedded::whole(source), block.document);
            settings.extend(entries);
            return Ok(());
        }
        None => {}
        Some(field) => {
            // A chart may fill in keys that its values have at the top.
            if is_top {
                let own = format!("{}.", field.key);
                let entries = block.document.entries().into_iter();
                settings.extend(entries.filter(|entry| !entry.key.starts_with(&own)));
            }
            found.is_legacy = field.key == LEGACY_FILE;
            let entries = entries_of(settings, source, field)?;
            settings.extend(entries);
        }
    }
    found.version = found.version.or(block.version());
    read_operator_fields(settings, block.holder.node, found);
    Ok(())
}

fn entries_of(
    settings: &mut Settings,
    source: Source,
    field: &Field,
) -> Result<Vec<Entry>, Diagnostic> {
    let Some(text) = field.node.text() else { return Ok(field.node.entries()) };
    let file = Embedded::new(source, text, &field.node.span);
    if field.key == LEGACY_FILE || field.key == PROPERTIES {
        return Ok(syntax::line_by_line(&file, ": "));
    }
    let documents = match yaml::documents(text) {
        Ok(documents) => documents,
        Err(_) if field.key != STANDARD_FILE && is_flat(text) => {
            return Ok(syntax::line_by_line(&file, ": "));
        }
        Err(mistake) => return Err(file.error(mistake)),
    };
    if documents.len() > 1 {
        settings.warn(SEVERAL_DOCUMENTS);
    }
    Ok(documents.first().map_or(Vec::new(), |document| syntax::standard(settings, &file, document)))
}

/// The operator derives the parallelism of an application from the number of its TaskManagers. In
/// a session cluster, that number counts only in the standalone mode.
fn read_operator_fields(settings: &mut Settings, spec: &Node, found: &mut Found) {
    if spec.text_at("flinkVersion").is_some_and(|text| Version::parse(text).is_none()) {
        settings.warn("flinkVersion is not a version such as v1_20, and was left out.");
    }
    if spec.text_at("job").is_some_and(|text| text.contains("parallelism")) {
        settings.warn("The `job` is a text. Write a colon and a space after `parallelism`.");
    }
    let has_job = spec.get("job").is_some();
    for key in [JOB_PARALLELISM, UPGRADE_MODE, JOB_MANAGER_REPLICAS, TASK_MANAGER_REPLICAS] {
        if let Some(node) = spec.at(key).filter(|_| has_job) {
            let span = Some(node.span.clone());
            settings.extend(node.text().map(|value| Entry::new(key, value, span)));
        }
    }
    if spec.text_at("mode") == Some("standalone") {
        let replicas = spec.text_at(TASK_MANAGER_REPLICAS).and_then(|text| text.parse().ok());
        found.task_managers = replicas.map_or(TaskManagers::AsNeeded, TaskManagers::Count);
    } else if found.task_managers == TaskManagers::Unknown {
        found.task_managers = TaskManagers::OnDemand;
    }
}

fn add_cluster(settings: &mut Settings, cluster: Cluster, found: &mut Found) {
    settings.extend(cluster.entries);
    found.version = found.version.or(cluster.version);
    found.task_managers = cluster.task_managers.map_or(TaskManagers::AsNeeded, TaskManagers::Count);
    if cluster.has_variables_elsewhere {
        settings.assume("The variables that the containers take from other files set no key.");
    }
}

fn warn_of_unread_file(settings: &mut Settings, name: &str, version: Option<Version>) {
    let Some(version) = version else { return };
    let (unread, read) = match name {
        LEGACY_FILE if version >= Version::V2_0 => (LEGACY_FILE, STANDARD_FILE),
        STANDARD_FILE if version < Version::V1_19 => (STANDARD_FILE, LEGACY_FILE),
        _ => return,
    };
    settings.warn(format!(
        "Flink {version} reads only {read}. The scenario has the settings of {unread}, which the \
         job gets only if the file is mounted under the other name."
    ));
}
