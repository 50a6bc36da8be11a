//! Tells by its image and its place in the project what a service is.

use super::project::{Project, Service};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A server whose protocol aftermath speaks, with the name of its recipe.
    Server(&'static str),
    /// A server that only collects mail, for which aftermath has a stand-in.
    MailCatcher,
    /// A program that ends, such as a migration.
    Task,
    Program,
}

/// Each recipe, with the last parts of the names of its images.
const SERVERS: [(&str, &[&str]); 8] = [
    (
        "postgres",
        &["postgres", "postgresql", "postgis", "pgvector", "timescaledb", "pgautoupgrade"],
    ),
    ("mysql", &["mysql", "mysql-server", "percona-server"]),
    ("mariadb", &["mariadb"]),
    ("redis", &["redis", "redis-stack-server"]),
    ("valkey", &["valkey"]),
    ("kafka", &["kafka", "cp-kafka"]),
    ("rabbitmq", &["rabbitmq"]),
    ("nats", &["nats"]),
];

const MAIL_CATCHERS: [&str; 5] = ["mailcatcher", "maildev", "mailhog", "mailpit", "smtp4dev"];

/// The starts of the words in the name of a task.
const TASK_WORDS: [&str; 5] = ["bootstrap", "init", "migrat", "seed", "setup"];

pub fn of(name: &str, service: &Service, project: &Project) -> Kind {
    if is_task(name, service, project) {
        return Kind::Task;
    }
    let image = service.image.as_deref().unwrap_or_default();
    let last = image.split('@').next().and_then(|name| name.rsplit('/').next()).unwrap_or_default();
    let last = last.split(':').next().unwrap_or_default();
    if MAIL_CATCHERS.contains(&last) {
        return Kind::MailCatcher;
    }
    // Servers start before all programs, so one that needs ZooKeeper must be a program too.
    let needs_program = service.depends_on.keys().any(|other| other.contains("zookeeper"));
    match SERVERS.iter().find(|(_, images)| images.contains(&last)) {
        Some((recipe, _)) if runs_its_server(service) && !needs_program => Kind::Server(recipe),
        _ => Kind::Program,
    }
}

/// Another service may wait for its end. Otherwise only its name tells, if nothing restarts it forever.
fn is_task(name: &str, service: &Service, project: &Project) -> bool {
    let mut dependencies = project.services.values().filter_map(|other| other.depends_on.get(name));
    let is_awaited = dependencies.any(|it| it.condition == "service_completed_successfully");
    let is_named = (name.split(['-', '_', '.']))
        .any(|word| TASK_WORDS.iter().any(|start| word.starts_with(start)));
    let stays_up = matches!(service.restart.as_deref(), Some("always" | "unless-stopped"))
        || !service.ports.is_empty();
    is_awaited || is_named && !stays_up
}

/// The image of a server also has its clients, with which a service may make backups.
fn runs_its_server(service: &Service) -> bool {
    let words = [&service.entrypoint, &service.command].into_iter().flatten().flatten();
    let command = words.map(String::as_str).collect::<Vec<_>>().join(" ");
    let programs = ["postgres ", "mysqld", "mariadbd", "-server", "entrypoint", "kafka"];
    let is_sentinel = command.contains("sentinel");
    !is_sentinel
        && (command.is_empty()
            || command.starts_with('-')
            || programs.iter().any(|program| format!("{command} ").contains(program))
                && !command.contains("pg_dump"))
}
