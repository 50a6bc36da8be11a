//! How aftermath's clients log in to a server from an image. The image sets its accounts up from its
//! variables, its command and the files that are mounted into it, so they are read from the same places.

use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::VolumeSource;
use aftermath_core::servers::{Protocol, Server};
use std::collections::BTreeMap;
use std::path::Path;

/// The server that a program of an application has turned out to be, with the login of its variables.
pub fn recognised_server(spec: &ClusterSpec, role: &Role, protocol: Protocol, port: u16) -> Server {
    let mut server = Server { protocol: Some(protocol), ..Server::default() };
    Settings { role, vars: &spec.vars, read: &|_| None }.apply(&mut server);
    Server { port, ..server }
}

pub struct Settings<'a> {
    pub role: &'a Role,
    /// The scenario's `[vars]`, which the role's own replace.
    pub vars: &'a BTreeMap<String, String>,
    /// Reads a file that is named relative to the scenario.
    pub read: &'a dyn Fn(&Path) -> Option<String>,
}

impl Settings<'_> {
    /// Replaces the port and the login of a built-in recipe.
    pub fn apply(&self, server: &mut Server) {
        let first = |names: &[&str]| names.iter().find_map(|name| self.variable(name));
        let mysql = |name: &str| first(&[&format!("MARIADB_{name}"), &format!("MYSQL_{name}")]);
        let (user, password, database, port) = match server.protocol {
            Some(Protocol::Postgres) => {
                let user = first(&["POSTGRES_USER", "POSTGRESQL_USERNAME", "POSTGRESQL_USER"]);
                let user = user.or(Some("postgres".to_string()));
                let database = first(&["POSTGRES_DB", "POSTGRESQL_DATABASE"]).or(user.clone());
                let password = first(&["POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"]);
                (user, password, database, self.option("-p").or(first(&["PGPORT"])))
            }
            Some(Protocol::Mysql) => {
                let (user, password) = match (mysql("ROOT_PASSWORD"), mysql("USER")) {
                    (None, Some(user)) => (user, mysql("PASSWORD")),
                    (password, _) => ("root".to_string(), password),
                };
                (Some(user), password, mysql("DATABASE"), self.option("--port"))
            }
            Some(Protocol::Redis) => {
                // Bitnami's image reads this variable, and the official one does not.
                let image = self.role.image.as_ref();
                let reads_variable = image.is_some_and(|it| it.reference.contains("bitnami"));
                let variable = first(&["REDIS_PASSWORD"]).filter(|_| reads_variable);
                let mut words = self.role.start.split([' ', '\'', '"']);
                let file = words.find(|word| word.ends_with(".conf")).unwrap_or_default();
                let setting =
                    |name| self.option(&format!("--{name}")).or(self.setting(&[file], name));
                (None, setting("requirepass").or(variable), None, setting("port"))
            }
            Some(Protocol::Amqp) => {
                let setting = |name: &str, default: &str| {
                    let variable = first(&[&format!("RABBITMQ_{}", name.to_uppercase())]);
                    let in_file = || self.setting(&self.rabbitmq_files(), name);
                    variable.or_else(in_file).or(Some(default.to_string()))
                };
                let user = setting("default_user", "guest");
                (user, setting("default_pass", "guest"), setting("default_vhost", "/"), None)
            }
            Some(Protocol::Nats) => {
                let file = self.option("-c").or(self.option("--config")).unwrap_or_default();
                let user = self.option("--user").or(self.setting(&[&file], "user"));
                let password = self.option("--pass").or(self.setting(&[&file], "password"));
                (user, password, None, self.option("--port"))
            }
            _ => return,
        };
        server.user = user.unwrap_or_default();
        server.password = password.unwrap_or_default();
        server.database = database.unwrap_or_default();
        server.port = port.and_then(|port| port.parse().ok()).unwrap_or(server.port);
    }

    /// The value of a variable, or the text of the file that `NAME_FILE` names.
    fn variable(&self, name: &str) -> Option<String> {
        let value = |name: &str| self.role.variables.get(name).or(self.vars.get(name));
        if let Some(value) = value(name).filter(|value| !value.is_empty()) {
            return Some(value.clone());
        }
        let text = self.mounted_text(value(&format!("{name}_FILE"))?.as_ref())?;
        Some(text.trim_end_matches('\n').to_string())
    }

    /// The configuration files of RabbitMQ that may be mounted, in the order in which it reads them.
    fn rabbitmq_files(&self) -> Vec<&str> {
        let volumes = self.role.image.iter().flat_map(|image| &image.volumes);
        let mut files = Vec::from_iter(volumes.map(|volume| volume.target.as_str()));
        files.retain(|file| file.starts_with("/etc/rabbitmq/conf.d/"));
        files.sort_unstable();
        [vec!["/etc/rabbitmq/rabbitmq.conf"], files].concat()
    }

    /// The last value of a setting in these files of the image, from a line such as `name value`,
    /// `name = value` or `name: "value"`.
    fn setting(&self, files: &[&str], name: &str) -> Option<String> {
        let texts =
            Vec::from_iter(files.iter().filter_map(|file| self.mounted_text(file.as_ref())));
        let mut lines = texts.iter().flat_map(|text| text.lines()).rev();
        let value = lines.find_map(|line| {
            let rest = line.trim().strip_prefix(name)?.strip_prefix([' ', '\t', '=', ':'])?;
            Some(rest.trim_start().trim_start_matches(['=', ':']).trim_start())
        })?;
        let quoted = |quote| value.strip_prefix(quote)?.rsplit_once(quote).map(|(inner, _)| inner);
        Some(quoted('"').or(quoted('\'')).unwrap_or(value).to_string())
    }

    /// The text of a file of the image, if it is mounted from this machine.
    fn mounted_text(&self, file: &Path) -> Option<String> {
        self.role.image.as_ref()?.volumes.iter().find_map(|volume| {
            let VolumeSource::Bind(source) = &volume.source else { return None };
            let below = file.strip_prefix(&volume.target).ok()?;
            let path: std::path::PathBuf = Path::new(source).iter().chain(below).collect();
            (self.read)(&path)
        })
    }

    /// The value of an option in the command, which may stand within a script and name a variable.
    fn option(&self, name: &str) -> Option<String> {
        let start = format!(" {}", self.role.start);
        let (_, rest) = start.split_once(&format!(" {name}"))?;
        let rest = rest.strip_prefix([' ', '='])?.trim_start();
        let word = match rest.chars().next()? {
            quote @ ('"' | '\'') => rest[1..].split(quote).next()?,
            _ => rest.split(|next: char| next.is_whitespace() || "\"';".contains(next)).next()?,
        };
        let named = word.strip_prefix('$').map(|name| name.trim_matches(['{', '}']));
        named.and_then(|name| self.variable(name)).or(Some(word.to_string()))
    }
}
