//! Tells by its image, its command and its place in the project what a service is. Its name says nothing.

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

/// The words with which a command prepares a database.
const TASK_WORDS: [&str; 7] =
    ["bootstrap", "migrate", "migration", "migrations", "seed", "setup", "upgrade"];

pub fn of(name: &str, service: &Service, project: &Project) -> Kind {
    let is_program = |name: &String| {
        let other = project.services.get(name);
        other.is_some_and(|other| by_itself(name, other, project) == Kind::Program)
    };
    match by_itself(name, service, project) {
        // Servers start before all programs, so one that needs ZooKeeper must be a program too.
        Kind::Server("kafka") if service.depends_on.keys().any(is_program) => Kind::Program,
        kind => kind,
    }
}

fn by_itself(name: &str, service: &Service, project: &Project) -> Kind {
    if is_task(name, service, project) {
        return Kind::Task;
    }
    let image = service.image.as_deref().unwrap_or_default();
    let last = image.split('@').next().and_then(|name| name.rsplit('/').next()).unwrap_or_default();
    let last = last.split(':').next().unwrap_or_default();
    if MAIL_CATCHERS.contains(&last) {
        return Kind::MailCatcher;
    }
    match SERVERS.iter().find(|(_, images)| images.contains(&last)) {
        Some((recipe, _)) if runs_its_server(service) => Kind::Server(recipe),
        _ => Kind::Program,
    }
}

/// Another service may wait for its end. Otherwise its last command tells, if nothing says that it stays.
fn is_task(name: &str, service: &Service, project: &Project) -> bool {
    let stays_up = matches!(service.restart.as_deref(), Some("always" | "unless-stopped"))
        || !service.ports.is_empty()
        || !service.expose.is_empty()
        || service.healthcheck.is_some();
    project.awaits(name, "service_completed_successfully")
        || !stays_up && prepares_database(&command_of(service))
}

/// Whether the last command of a script has one of [`TASK_WORDS`], other than in an option or its value.
fn prepares_database(script: &str) -> bool {
    let script = script.replace("&&", ";").replace(" & ", ";");
    let last_command = script.trim_end().rsplit([';', '\n']).next().unwrap_or_default();
    let arguments = Vec::from_iter([""].into_iter().chain(last_command.split_whitespace()));
    let takes_value = |word: &str| word.starts_with('-') && !word.contains('=') && word != "-c";
    let plain =
        arguments.windows(2).filter(|pair| !takes_value(pair[0]) && !pair[1].starts_with('-'));
    let mut words =
        plain.flat_map(|pair| pair[1].split(|next: char| !next.is_ascii_alphanumeric()));
    words.any(|word| TASK_WORDS.contains(&word))
}

fn command_of(service: &Service) -> String {
    let words = [&service.entrypoint, &service.command].into_iter().flatten().flatten();
    words.map(String::as_str).collect::<Vec<_>>().join(" ")
}

/// The image of a server also has its clients, with which a service may make backups.
fn runs_its_server(service: &Service) -> bool {
    let command = command_of(service);
    let programs = ["postgres ", "mysqld", "mariadbd", "-server", "entrypoint", "kafka"];
    let is_sentinel = command.contains("sentinel");
    !is_sentinel
        && (command.is_empty()
            || command.starts_with('-')
            || command.split(' ').next().is_some_and(|first| first.ends_with(".conf"))
            || programs.iter().any(|program| format!("{command} ").contains(program))
                && !command.contains("pg_dump"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_word_of_the_last_command_makes_a_task() {
        for task in ["sh -c alembic upgrade head 2>&1", "flyway -url=x migrate", "rails db:seed"] {
            assert!(prepares_database(task), "{task}");
        }
        for lasting in
            ["consume --bootstrap-servers k", "celery -A setup worker", "migrate && serve"]
        {
            assert!(!prepares_database(lasting), "{lasting}");
        }
    }
}
