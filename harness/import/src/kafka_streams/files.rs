//! Finds the configuration of one Kafka Streams job in a file: properties, the YAML of a framework,
//! or either of them and a container's variables in a ConfigMap, Helm values or a Compose file.

use super::frameworks::{self, has_own_prefix, is_of_framework, owns};
use super::profiles::{self, ACTIVE, Profiles};
use super::{spring, variables};
use crate::choice::choose;
use crate::damage;
use crate::embedded::Embedded;
use crate::entries::{Entry, Form, file_name, lines};
use crate::manifests::{self, Container, name_of};
use crate::placeholders::Properties;
use crate::properties;
use crate::settings::Settings;
use crate::yaml::{self, Field, Node};
use aftermath_tables::diagnostic::Diagnostic;

/// An application's files inside a manifest.
#[derive(Clone, Copy)]
enum Files<'n> {
    /// A field whose text is a file, and the map that also has the files of its profiles.
    Embedded { main: &'n Field, holder: &'n Node },
    /// A map that a chart writes as application.yml.
    Map(&'n Node),
}

/// An application has files, variables, or both.
struct Application<'n> {
    name: &'n str,
    files: Option<Files<'n>>,
    environment: Vec<Entry>,
}

/// Adds the entries of the job to `settings`, and returns whether the file is for Kafka Streams.
pub fn read(settings: &mut Settings, job: Option<&str>) -> Result<bool, Diagnostic> {
    let source = settings.source;
    let name = file_name(source.file);
    let mut nodes = Vec::new();
    if is_yaml(name, source.text) {
        nodes = yaml::documents(source.text).map_err(|mistake| mistake.in_file(source))?;
    }
    let resources = manifests::resources(&nodes);
    let mut applications = applications(settings, &resources);
    let mut job = job;
    let entries = if applications.is_empty() {
        of_whole_file(settings, name)?
    } else {
        let names: Vec<&str> = applications.iter().map(|application| application.name).collect();
        // With one application, a name can only be meant for one of its functions.
        let wanted = job.take_if(|wanted| names.len() > 1 || *wanted == names[0]);
        let chosen = choose(settings, &names, wanted)?;
        let application = &mut applications[chosen];
        if let Some(files) = application.files.filter(|_| application.environment.is_empty()) {
            let (Files::Embedded { holder, .. } | Files::Map(holder)) = files;
            application.environment = variables::for_files(settings, holder, &resources);
        }
        let is_on_kubernetes = resources.iter().any(|resource| resource.get("kind").is_some());
        entries_of(settings, application, is_on_kubernetes)?
    };
    let mut entries = profiles::apply_quarkus(entries);
    if !entries.is_empty()
        && !entries.iter().any(|entry| owns(&entry.key))
        && !mentions_key(source.text)
    {
        return Ok(false);
    }
    let properties = Properties::of(entries.iter());
    for entry in entries.iter_mut().filter(|entry| is_of_framework(&entry.key)) {
        properties.resolve(entry);
    }
    if entries.iter().any(|entry| entry.key.starts_with("spring.config.import")) {
        settings.assume("The files of spring.config.import change no setting.");
    }
    let functions = frameworks::functions(&entries);
    let names = if functions.is_empty() { &[""] } else { &functions[..] };
    let function = functions.get(choose(settings, names, job)?).copied();
    if functions.len() == 1 && job.is_none() {
        settings.assume("The job is the function that has keys of its own in the binder.");
    }
    settings.extend(frameworks::passed_on(&entries, function));
    Ok(true)
}

/// The entries of a file that is a configuration itself, or has only variables.
fn of_whole_file(settings: &mut Settings, name: &str) -> Result<Vec<Entry>, Diagnostic> {
    let source = settings.source;
    let is_yaml = is_yaml(name, source.text);
    if !is_yaml && let Some(environment) = variables::of_env_file(source.text) {
        settings.assume("The file has variables, and no other file of the job sets a key.");
        return Ok(environment);
    }
    let mut documents = documents(settings, name, &Embedded::whole(source))?;
    if !is_yaml {
        damage::warn_of_utf16(settings);
    }
    // Spring drops a byte order mark with the other odd characters of a key.
    if documents.iter().flatten().any(|entry| spring::reads(&entry.key)) {
        if is_yaml {
            damage::warn_of_refused_yaml(settings, "Spring");
        }
    } else if let Some(first) = documents.first_mut().filter(|_| !is_yaml) {
        damage::ignore_key_after_mark(settings, first);
    }
    Ok(Profiles::of(settings, &documents, &[], false).apply(settings, documents))
}

/// Whether a text has keys of Kafka Streams, as YAML or as properties, under any profile.
fn mentions_key(text: &str) -> bool {
    let of_yaml = yaml::documents(text).unwrap_or_default();
    let of_yaml = of_yaml.iter().flat_map(|document| document.entries());
    let mut entries = of_yaml.chain(properties::documents(text).into_iter().flatten());
    entries.any(|entry| owns(&entry.key))
}

/// A file without a telling name is YAML if it nests keys, or if all its lines are `key: value`.
fn is_yaml(name: &str, text: &str) -> bool {
    match name.to_lowercase().rsplit('.').next() {
        Some("yaml" | "yml" | "json") => return true,
        Some("properties") => return false,
        _ => {}
    }
    let contents = lines(text).map(|(_, line)| line.split(" #").next().unwrap_or_default());
    let contents =
        contents.filter(|line| !matches!(line.trim_start().chars().next(), None | Some('#')));
    let contents: Vec<&str> = contents.filter(|line| *line != "---").map(str::trim_end).collect();
    let has_yaml_key = |line: &str| {
        let key = line.split_once(": ").map(|(key, _)| key).or(line.strip_suffix(':'));
        key.is_some_and(|key| !key.contains('='))
    };
    let nests = |pair: &[&str]| {
        has_yaml_key(pair[0]) && pair[0].ends_with(':') && pair[1].starts_with([' ', '\t'])
    };
    let is_flat = contents.iter().all(|line| has_yaml_key(line)) && yaml::documents(text).is_ok();
    is_flat || contents.windows(2).any(nests)
}

/// The entries of each document of a file.
fn documents(
    settings: &mut Settings,
    name: &str,
    file: &Embedded,
) -> Result<Vec<Vec<Entry>>, Diagnostic> {
    let mut documents = if is_yaml(name, file.text) {
        let nodes = yaml::documents(file.text).map_err(|mistake| file.error(mistake))?;
        nodes.iter().map(|node| spring::yaml_entries(node, file.text)).collect()
    } else {
        spring::warn_of_lost_separator(settings, file);
        properties::documents(file.text)
    };
    for entries in &mut documents {
        for entry in entries.iter_mut() {
            spring::clean_key(entry);
        }
        file.locate(entries);
    }
    let is_refused =
        |entry: &&Entry| entry.form == Form::Repeated && entry.key.starts_with("spring.");
    if let Some(entry) = documents.iter().flatten().find(is_refused) {
        settings.warn(format!("{} repeats a key, which Spring refuses.", settings.place(entry)));
    }
    if let Some(entry) = documents.iter().flatten().find(|entry| spring::is_text_for_map(entry)) {
        let place = settings.place(entry);
        settings.warn(format!("{place} has a text where keys belong, which Spring refuses."));
    }
    Ok(documents)
}

/// The applications of a manifest. A file that is a configuration itself has none.
fn applications<'n>(settings: &mut Settings, documents: &[&'n Node]) -> Vec<Application<'n>> {
    let containers = manifests::containers(documents);
    let imports: Vec<(&Node, &str)> =
        containers.iter().flat_map(|container| container.imports(documents)).collect();
    let mut with_files = Vec::new();
    let mut with_variables = Vec::new();
    for document in documents {
        if document.fields().iter().any(|field| field.key.split('.').next() == Some("spring")) {
            return Vec::new();
        }
        for map in document.maps() {
            let name = name_of(document, map);
            for files in files_in(map.node) {
                with_files.push(Application { name, files: Some(files), environment: Vec::new() });
            }
        }
        if !imports.iter().any(|(config_map, _)| std::ptr::eq(*config_map, *document)) {
            let name = document.text_at("metadata.name").unwrap_or_default();
            let environment = variables::of_config_map(document, "");
            with_variables.push(Application { name, files: None, environment });
        }
    }
    for container in &containers {
        let environment = variables::of_container(container, documents);
        with_variables.push(Application { name: container.name, files: None, environment });
    }
    let has_files = !with_files.is_empty();
    with_variables.retain(|application| {
        let mut keys = application.environment.iter().map(|entry| entry.key.as_str());
        keys.any(|key| has_own_prefix(key) || (has_files && key == ACTIVE))
    });
    if (has_files || !with_variables.is_empty())
        && containers.iter().any(Container::has_variables_elsewhere)
    {
        settings.assume("The variables that the containers take from other files set no key.");
    }
    // The only files are for every container that has keys of its own.
    if let [only] = &with_files[..]
        && !with_variables.is_empty()
    {
        for application in &mut with_variables {
            application.files = only.files;
        }
        return with_variables;
    }
    with_files.extend(with_variables);
    with_files
}

/// The files that a map has for an application. Those of profiles belong to the main one.
fn files_in(map: &Node) -> Vec<Files<'_>> {
    let has_key =
        |field: &Field| field.node.text().is_some_and(|text| is_file(field) && mentions_key(text));
    let (of_profiles, main): (Vec<&Field>, Vec<&Field>) = map
        .fields()
        .iter()
        .filter(|field| is_file(field))
        .partition(|field| profile_of(field).is_some());
    let profiles_have_key = of_profiles.iter().any(|field| has_key(field));
    let mut chosen: Vec<&Field> = main
        .into_iter()
        .filter(|field| {
            has_key(field) || (profiles_have_key && field.key.starts_with("application."))
        })
        .collect();
    if chosen.is_empty() {
        chosen = of_profiles.into_iter().filter(|field| has_key(field)).collect();
    }
    let mut files: Vec<Files> =
        chosen.into_iter().map(|main| Files::Embedded { main, holder: map }).collect();
    let is_spring = map.fields().iter().any(|field| field.key.split('.').next() == Some("spring"));
    if is_spring && map.entries().iter().any(|entry| has_own_prefix(&entry.key)) {
        files.push(Files::Map(map));
    }
    files
}

/// Whether a field has the text of a file, by its name or by its lines.
fn is_file(field: &Field) -> bool {
    let has_file_name = [".properties", ".yml", ".yaml"].iter().any(|end| field.key.ends_with(end));
    let is_copy = field.key.ends_with("last-applied-configuration");
    let is_json = field.key == "SPRING_APPLICATION_JSON";
    field
        .node
        .text()
        .is_some_and(|text| (has_file_name || is_json || text.contains('\n')) && !is_copy)
}

/// The profile in a name such as application-prod.yml.
fn profile_of(field: &Field) -> Option<&str> {
    Some(field.key.strip_prefix("application-")?.rsplit_once('.')?.0)
}

/// The files of profiles override the main one, and the environment overrides all files.
fn entries_of(
    settings: &mut Settings,
    application: &Application,
    is_on_kubernetes: bool,
) -> Result<Vec<Entry>, Diagnostic> {
    let mut documents = match application.files {
        None => Vec::new(),
        Some(Files::Map(map)) => vec![map.entries()],
        Some(Files::Embedded { main, .. }) => embedded_documents(settings, main)?,
    };
    let profiles = Profiles::of(settings, &documents, &application.environment, is_on_kubernetes);
    if let Some(Files::Embedded { holder, .. }) = application.files {
        for profile in &profiles.active {
            for field in holder.fields().iter().filter(|field| profile_of(field) == Some(profile)) {
                documents.extend(embedded_documents(settings, field)?);
            }
        }
        if profiles.active == ["default"]
            && holder.fields().iter().any(|field| profile_of(field).is_some())
        {
            settings.assume("No profile of Spring is active, so their files were left out.");
        }
    }
    Ok([profiles.apply(settings, documents), application.environment.clone()].concat())
}

fn embedded_documents(
    settings: &mut Settings,
    field: &Field,
) -> Result<Vec<Vec<Entry>>, Diagnostic> {
    let text = field.node.text().unwrap_or_default();
    let name = if text.trim_start().starts_with('{') { "application.json" } else { &field.key };
    documents(settings, name, &Embedded::new(settings.source, text, &field.node.span))
}
