//! `[servers]`: each entry and its recipe become a role with one node.

use super::entries::Entry;
use super::nodes::{check_script, invalid_role};
use super::{image_logins, images, rabbitmq_image, stand_ins};
use crate::application_sections::ServerTable;
use crate::config::ClusterSource;
use crate::document::plain;
use crate::recipes::{self, Recipe};
use crate::run::Reader;
use crate::settings::Settings;
use crate::workload_sections::Nodes;
use aftermath_core::cluster::{ClusterSpec, PreparedData, Role};
use aftermath_core::servers::{Protocol, SETUP_SCRIPT, Server, StandIn};
use aftermath_tables::diagnostic::Problem;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::path::Path;
use toml::Spanned;

const READY: &str = r#"exec "$AFTERMATH" server-ready"#;

/// Keys that only some servers have.
struct KeyGroup {
    keys: &'static [&'static str],
    protocols: &'static [Protocol],
    /// Those servers, for a message.
    users: &'static str,
}

const KEY_GROUPS: &[KeyGroup] = &[
    KeyGroup {
        keys: &["schema", "schema_file", "pending"],
        protocols: &[Protocol::Postgres, Protocol::Mysql, Protocol::Redis],
        users: "SQL servers and Redis",
    },
    KeyGroup { keys: &["topics", "partitions"], protocols: &[Protocol::Kafka], users: "Kafka" },
    KeyGroup { keys: &["queues"], protocols: &[Protocol::Amqp], users: "RabbitMQ" },
    KeyGroup { keys: &["streams"], protocols: &[Protocol::Nats], users: "NATS" },
    KeyGroup {
        keys: &["not_pending"],
        protocols: &[
            Protocol::Postgres,
            Protocol::Mysql,
            Protocol::Redis,
            Protocol::Kafka,
            Protocol::Amqp,
            Protocol::Nats,
        ],
        users: "databases and brokers",
    },
    KeyGroup {
        keys: &["idempotency_header", "lenient", "status", "reply", "routes", "delay"],
        protocols: &[Protocol::StandIn],
        users: "the stand-in `http`",
    },
];

/// A server that has been read.
pub struct NamedServer {
    role: Role,
    recipe: Recipe,
    /// Its keys as they are written.
    keys: Map<String, Value>,
}

/// Reads all servers, whose files are relative to `folder`; `None` if one has an error.
pub fn read(settings: &Settings, reader: &Reader, folder: &Path) -> Option<Vec<NamedServer>> {
    if settings.get("servers").is_some_and(Value::is_null) {
        return None;
    }
    let entries = Entry::all(settings, "servers").into_iter();
    let servers: Vec<_> = entries.map(|entry| server(&entry?, reader, folder)).collect();
    servers.into_iter().collect()
}

/// Adds the servers to a cluster, with the variables and the needs of their recipes.
pub fn add(servers: Vec<NamedServer>, spec: &mut ClusterSpec, source: &mut ClusterSource) {
    let mut variables = BTreeMap::new();
    let mut urls = BTreeMap::new();
    for NamedServer { role, recipe, keys } in servers {
        // As in Compose, a server from an image sets no variables of others, and needs no package.
        let recipe = if role.image.is_some() { recipe.without_package() } else { recipe };
        let host = format!("{}1", role.name);
        for (name, text) in recipe.variables() {
            variables.entry(name).or_insert_with(|| text.replace("{host}", &host));
        }
        if let Some(url) = &recipe.url {
            let name = format!("{}_URL", role.name.to_uppercase().replace('-', "_"));
            urls.insert(name, url.replace("{host}", &host));
        }
        for (program, hint) in recipe.needs {
            if !spec.needs.contains_key(&program) {
                source.needs_of_recipes.insert(program.clone());
            }
            spec.needs.entry(program).or_insert(hint);
        }
        for own in spec.roles.iter_mut().filter(|own| own.server.is_none()) {
            own.after.retain(|name| *name != role.name);
            own.after.push(role.name.clone());
        }
        source.servers.insert(role.name.clone(), Value::Object(keys));
        spec.roles.push(role);
    }
    // A server that is called `database` owns DATABASE_URL, even if it is not the first.
    variables.extend(urls);
    variables.retain(|name, _| !spec.vars.contains_key(name));
    source.vars_of_recipes.extend(variables.keys().cloned());
    spec.vars.extend(variables);
}

fn server(entry: &Entry, reader: &Reader, folder: &Path) -> Option<NamedServer> {
    if let Some(problem) = invalid_role(&entry.name, "server") {
        entry.name_error(problem);
    }
    let table: ServerTable = entry.parse()?;
    let recipe_name = table.recipe.as_deref()?;
    let recipe = recipe(entry, recipe_name, reader, folder)?;
    reject_unused_keys(entry, recipe_name, recipe.protocol);
    let port = *recipe.port.get_ref();
    let server = Server {
        protocol: recipe.protocol,
        port,
        user: recipe.user.clone(),
        password: recipe.password.clone(),
        database: recipe.database.clone(),
        schema: schema(entry, &table, reader, folder),
        topics: topics(entry, &table),
        pending: table
            .pending
            .as_ref()
            .and_then(|text| entry.text("pending", text))
            .map(Into::into),
        not_pending: table.not_pending.clone(),
        is_from_image: table.image.is_some(),
        stand_in: match recipe.protocol {
            Some(protocol) if protocol.is_stand_in() => stand_ins::read(entry, &table, protocol),
            _ => StandIn::default(),
        },
    };
    let is_stand_in = recipe.protocol.is_some_and(Protocol::is_stand_in);
    let ready_within = table.ready_within.or(recipe.ready_within.clone().map(Spanned::into_inner));
    let data = script(&recipe.data).zip(script(&recipe.depends_on));
    let role = Role {
        name: entry.name.clone(),
        count: 1,
        start: recipe.start.get_ref().clone(),
        ready: script(&recipe.ready).or(recipe.protocol.map(|_| READY.to_string())),
        setup: setup(&recipe),
        uid: recipe.uid.clone().map(Spanned::into_inner),
        ready_within_ns: ready_within.unwrap_or(Nodes::default().ready_within).ns(),
        variables: BTreeMap::from([
            ("PORT".to_string(), port.to_string()),
            ("SETTINGS".to_string(), merged_settings(entry, &table, &recipe)),
        ]),
        data: data.map(|(script, depends_on)| PreparedData { script, depends_on }),
        server: Some(server),
        hosts: if is_stand_in { Vec::new() } else { images::hosts(entry.settings, &entry.path) },
        ..Role::default()
    };
    let role = with_image(role, entry, &table, reader, folder);
    let mut keys = entry.keys.clone();
    if let Some(vars) = keys.get_mut("vars") {
        *vars = role.variables.iter().map(|(name, text)| (name.clone(), text.clone())).collect();
    }
    entry.finish(NamedServer { role, recipe, keys })
}

/// Lets a server run from its image, if it has one. Of its recipe, only the protocol remains, and the
/// port and the login if the recipe is the user's own.
fn with_image(
    role: Role,
    entry: &Entry,
    table: &ServerTable,
    reader: &Reader,
    folder: &Path,
) -> Role {
    let Entry { settings, path, .. } = entry;
    let Some(image) = images::read(settings, path) else {
        for key in ["start", "vars", "uid"].into_iter().filter(|_| table.image.is_none()) {
            images::reject_without_image(settings, path, key);
        }
        return role;
    };
    check_script(settings, &format!("{path}.start"));
    entry.reject("settings", "a server from an image", "pass them to its command in `start`");
    let mut server = role.server.clone().expect("it is one");
    if server.protocol.is_some_and(Protocol::is_stand_in) {
        entry.reject("image", "a stand-in", "to run a mock of your own, write [[nodes]]");
    }
    let mut role = Role {
        start: table.start.clone().unwrap_or_default(),
        ready: server.protocol.map(|_| READY.to_string()),
        setup: server.protocol.map(|_| SETUP_SCRIPT.to_string()),
        uid: table.uid,
        variables: images::vars(settings, path, true),
        data: None,
        image: Some(image),
        ..role
    };
    if table.recipe.as_ref().is_some_and(|name| !name.ends_with(".toml")) {
        let vars = settings.get("vars").and_then(Value::as_object).into_iter().flatten();
        let vars = vars.map(|(name, value)| (name.clone(), plain(value))).collect();
        let read =
            |file: &Path| reader.recordings.text(&folder.join(file)).ok().map(|it| it.to_string());
        image_logins::Settings { role: &role, vars: &vars, read: &read }.apply(&mut server);
        if server.protocol == Some(Protocol::Amqp) {
            rabbitmq_image::count_queues(&mut role.variables);
        }
    }
    Role { server: Some(server), ..role }
}

fn script(script: &Option<Spanned<String>>) -> Option<String> {
    script.clone().map(Spanned::into_inner)
}

fn setup(recipe: &Recipe) -> Option<String> {
    match (script(&recipe.setup), recipe.protocol) {
        (own, None) => own,
        (None, Some(_)) => Some(SETUP_SCRIPT.to_string()),
        // The recipe's script may end with `exit` or `exec`, so it gets a subshell.
        (Some(own), Some(_)) => Some(format!("(\n{own}\n)\n{SETUP_SCRIPT}")),
    }
}

fn recipe(entry: &Entry, name: &str, reader: &Reader, folder: &Path) -> Option<Recipe> {
    let parsed = if name.ends_with(".toml") {
        Recipe::parse(
            &folder.join(name).display().to_string(),
            &entry.file("use", name, folder, reader)?,
        )
    } else {
        let text = recipes::built_in(name).map_err(|problem| {
            let known = problem.help.clone().unwrap_or_default();
            entry.error(
                "use",
                problem.help(format!("{known} (the path of your own ends in `.toml`)")),
            );
        });
        Recipe::parse(name, text.ok()?)
    };
    let report = |error| {
        entry.settings.errors.elsewhere(vec![error]);
        entry.error("use", Problem::new(format!("the recipe `{name}` has an error")));
    };
    parsed.map_err(report).ok()
}

fn reject_unused_keys(entry: &Entry, recipe: &str, protocol: Option<Protocol>) {
    let subject = format!("the recipe `{recipe}`");
    for group in KEY_GROUPS {
        let help = match protocol {
            Some(protocol) if group.protocols.contains(&protocol) => continue,
            Some(_) => format!("remove it; it is for {}", group.users),
            None => "remove it, or give the recipe a `protocol`".to_string(),
        };
        for key in group.keys {
            entry.reject(key, &subject, &help);
        }
    }
    if protocol == Some(Protocol::StandIn) {
        let help = "a stand-in has `idempotency_header`, `lenient`, `status`, `reply` and `delay`";
        entry.reject("settings", &subject, help);
    } else if protocol == Some(Protocol::Smtp) {
        entry.reject("settings", &subject, "it has only `hosts`");
    }
}

fn schema(entry: &Entry, table: &ServerTable, reader: &Reader, folder: &Path) -> Option<String> {
    match (&table.schema, &table.schema_file) {
        (Some(_), Some(_)) => {
            let problem = Problem::new("`schema` and `schema_file` are mutually exclusive");
            entry.key_error("schema_file", problem.help("keep one of them"));
            None
        }
        (Some(text), None) => entry.text("schema", text).map(str::to_string),
        (None, Some(file)) => {
            Some(entry.file("schema_file", file, folder, reader)?.replace("\r\n", "\n"))
        }
        (None, None) => None,
    }
}

fn topics(entry: &Entry, table: &ServerTable) -> BTreeMap<String, u32> {
    if table.partitions > 1 && table.topics.is_empty() {
        let help = "list the topics to create: topics = [\"orders\"]";
        entry.key_error("partitions", Problem::new("`partitions` needs `topics`").help(help));
    }
    let mut topics = BTreeMap::new();
    let lists = [("topics", &table.topics), ("queues", &table.queues), ("streams", &table.streams)];
    for (key, names) in lists {
        for (index, name) in names.iter().enumerate() {
            entry.text(&format!("{key}.{index}"), name);
            topics.insert(name.clone(), table.partitions);
        }
    }
    topics
}

/// The lines of `$SETTINGS`. Those of the scenario come last, so that they also win at a server that
/// takes two spellings of one name.
fn merged_settings(entry: &Entry, table: &ServerTable, recipe: &Recipe) -> String {
    let mut own = Vec::new();
    flatten(entry, "", &table.settings.0, &mut own);
    let mut settings = recipe.settings();
    for (name, value) in own {
        settings.retain(|(earlier, _)| *earlier != name);
        settings.push((name, value));
    }
    let lines: Vec<String> =
        settings.iter().map(|(name, value)| format!("{name}={value}")).collect();
    lines.join("\n")
}

/// TOML reads `log.retention.ms = 5` as nested tables, so their keys are joined by dots again.
fn flatten(
    entry: &Entry,
    prefix: &str,
    table: &Map<String, Value>,
    all: &mut Vec<(String, String)>,
) {
    for (key, value) in table {
        let name = format!("{prefix}{key}");
        let problem = match value {
            Value::Object(inner) => {
                flatten(entry, &format!("{name}."), inner, all);
                continue;
            }
            Value::Array(_) => Some(
                Problem::new(format!("the setting `{name}` cannot be a list"))
                    .help("write one string, as the server's own configuration has it"),
            ),
            _ => recipes::invalid_setting(&name, &plain(value)),
        };
        match problem {
            Some(problem) => entry.key_error(&format!("settings.{name}"), problem),
            None => all.push((name, plain(value))),
        }
    }
}
