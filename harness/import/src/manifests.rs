//! What Compose files, Kubernetes manifests and Helm values have in common: named documents, and
//! containers with their variables and arguments.

use super::entries::Entry;
use super::words;
use super::yaml::{NamedMap, Node};
use std::ops::Range;
use std::rc::Rc;

/// The keys under which a container has its environment.
const ENVIRONMENTS: [&str; 5] = ["environment", "env", "extraEnv", "extraEnvVars", "envVars"];

/// The keys under which a container has the parts of its command line.
const COMMAND_PARTS: [&str; 3] = ["entrypoint", "command", "args"];

/// The variables whose values are options of the JVM.
const JVM_OPTIONS: [&str; 4] =
    ["JAVA_OPTS", "JAVA_OPTS_APPEND", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"];

pub struct Container<'n> {
    /// The name of its service or its workload.
    pub name: &'n str,
    pub variables: Vec<Variable<'n>>,
    /// How many of it run, unless a placeholder decides that.
    pub replicas: Option<i64>,
    node: &'n Node,
    document: &'n Node,
}

pub struct Variable<'n> {
    pub name: &'n str,
    pub value: &'n str,
    /// The bytes of the YAML string that ends with the value.
    pub span: Range<usize>,
}

/// The documents of a file, with the items of a `List` from `kubectl get` as documents of their own.
pub fn resources(documents: &[Rc<Node>]) -> Vec<&Node> {
    let mut resources = Vec::new();
    for document in documents {
        match document.get("items").filter(|_| document.get("kind").is_some()) {
            Some(list) => resources.extend(list.items().iter().map(|item| &**item)),
            None => resources.push(&**document),
        }
    }
    resources
}

/// The name of a map in a document: that of the resource of Kubernetes, or else the map's own key.
pub fn name_of<'n>(document: &'n Node, map: NamedMap<'n>) -> &'n str {
    document.text_at("metadata.name").unwrap_or(map.key)
}

/// Init containers are left out, because they have ended before the job starts.
pub fn containers<'n>(documents: &[&'n Node]) -> Vec<Container<'n>> {
    let mut containers = Vec::new();
    for document in documents {
        for map in document.maps() {
            if map.key.to_lowercase().ends_with("initcontainers") {
                continue;
            }
            let environments = ENVIRONMENTS.iter().filter_map(|key| map.node.get(key));
            let variables: Vec<Variable> = environments.flat_map(variables).collect();
            let is_built = map.node.get("build").is_some() && map.node.get("command").is_some();
            if variables.is_empty() && map.node.get("image").is_none() && !is_built {
                continue;
            }
            let of_service = map.node.text_at("deploy.replicas").or(map.node.text_at("scale"));
            let replicas = of_service.or(document.text_at("spec.replicas")).unwrap_or("1");
            let replicas = replicas.parse().ok();
            let name = name_of(document, map);
            containers.push(Container { name, variables, replicas, node: map.node, document });
        }
    }
    containers
}

/// An environment is a map, a list of `NAME=value`, or a list of maps with `name` and `value`.
pub fn variables(environment: &Node) -> Vec<Variable<'_>> {
    let of_map = environment.fields().iter().filter_map(|field| variable(&field.key, &field.node));
    let of_list = environment.items().iter().filter_map(|item| match item.text() {
        Some(text) => {
            let (name, value) = text.split_once('=')?;
            Some(Variable { name: name.trim(), value, span: item.span.clone() })
        }
        None => variable(item.text_at("name")?, item.get("value")?),
    });
    of_map.chain(of_list).collect()
}

fn variable<'n>(name: &'n str, value: &'n Node) -> Option<Variable<'n>> {
    Some(Variable { name, value: value.text()?, span: value.span.clone() })
}

/// The words of a variable that has options of the JVM, each with the start of its string.
fn jvm_words(variable: &Variable) -> Vec<(String, usize)> {
    let text = if JVM_OPTIONS.contains(&variable.name) { variable.value } else { "" };
    words::split(text).into_iter().map(|word| (word, variable.span.start)).collect()
}

/// The settings in a variable such as `JAVA_OPTS`.
pub fn jvm_options(variable: &Variable) -> Vec<Entry> {
    options(&jvm_words(variable))
}

/// The settings among the words of a command: `-Dkey=value`, `-D key=value` and `--key=value`. Their
/// spans are empty, because the rest of the command may be a secret.
fn options(words: &[(String, usize)]) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut previous = "";
    for (word, start) in words {
        let attached = word.strip_prefix("-D").or(word.strip_prefix("--"));
        let option = attached.or((previous == "-D").then_some(word));
        if let Some((key, value)) = option.and_then(|option| option.split_once('=')) {
            entries.push(Entry::new(key, value, Some(*start..*start)));
        }
        previous = word;
    }
    entries
}

impl<'n> Container<'n> {
    /// Helm values often have the repository and the tag under keys of their own.
    pub fn image(&self) -> Option<String> {
        let image = self.node.get("image")?;
        match image.text() {
            Some(text) => Some(text.to_string()),
            None => Some(format!("{}:{}", image.text_at("repository")?, image.text_at("tag")?)),
        }
    }

    /// The first word of its entry point, of its command and of its arguments.
    pub fn first_words(&self) -> Vec<&'n str> {
        let parts = COMMAND_PARTS.iter().filter_map(|key| self.node.get(key));
        let strings = parts.filter_map(|part| part.text().or_else(|| part.items().first()?.text()));
        strings.filter_map(|string| string.split_whitespace().next()).collect()
    }

    /// The words of its command line, each with the start of the string that has it.
    pub fn words(&self) -> Vec<(String, usize)> {
        let mut all: Vec<(String, usize)> = self.variables.iter().flat_map(jvm_words).collect();
        for node in COMMAND_PARTS.iter().filter_map(|key| self.node.get(key)) {
            let split = words::split(node.text().unwrap_or_default()).into_iter();
            all.extend(split.map(|word| (word, node.span.start)));
            for item in node.items() {
                all.extend(item.text().map(|word| (word.to_string(), item.span.start)));
            }
        }
        words::with_scripts_split(all)
    }

    /// The settings on its command line.
    pub fn options(&self) -> Vec<Entry> {
        options(&self.words())
    }

    /// The ConfigMaps among `documents` that it names in `envFrom`, each with the prefix that their
    /// variables get.
    pub fn imports<'d>(&self, documents: &[&'d Node]) -> Vec<(&'d Node, &'n str)> {
        let mut imports = Vec::new();
        for item in self.node.get("envFrom").map_or(&[][..], Node::items) {
            let Some(name) = item.text_at("configMapRef.name") else { continue };
            if let Some(found) = documents.iter().find(|document| self.refers_to(name, document)) {
                imports.push((*found, item.text_at("prefix").unwrap_or_default()));
            }
        }
        imports
    }

    /// Whether its workload has a volume with the ConfigMap whose `data` this is.
    pub fn mounts(&self, data: &Node, documents: &[&Node]) -> bool {
        let mut owners = documents.iter();
        let owner =
            owners.find(|owner| owner.get("data").is_some_and(|own| std::ptr::eq(own, data)));
        let Some(owner) = owner else { return false };
        let volumes = self.document.maps().into_iter().filter(|map| map.key == "configMap");
        volumes.filter_map(|map| map.node.text_at("name")).any(|name| self.refers_to(name, owner))
    }

    /// Whether `document` is the ConfigMap that this container knows by `name`.
    fn refers_to(&self, name: &str, document: &Node) -> bool {
        let own_namespace = self.document.text_at("metadata.namespace");
        let namespaces = own_namespace.zip(document.text_at("metadata.namespace"));
        document.text_at("kind") == Some("ConfigMap")
            && document.text_at("metadata.name") == Some(name)
            && namespaces.is_none_or(|(own, other)| own == other)
    }

    /// Whether it takes variables from a file or a resource that it only names.
    pub fn has_variables_elsewhere(&self) -> bool {
        let items = self.node.get("env").map_or(&[][..], Node::items);
        items.iter().any(|item| item.get("valueFrom").is_some())
            || ["env_file", "envFrom"].iter().any(|key| self.node.get(key).is_some())
    }
}
