//! The connectors against real databases, which the scripts of their recipes start on loopback. The
//! programs are looked for on the PATH and in scenarios/clusters/.tools/bin.

mod mysql;
mod postgres;
mod redis;
mod sql;

use crate::support::{Folder, LOGIN_ADVICE, assert_has, await_that};
use aftermath_connectors::{Connector, to_server};
use aftermath_core::servers::{Protocol, Server};
use rustix::process::{Pid, Signal, geteuid, kill_process};
use std::net::TcpListener;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command};

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// A running server, which is shut down when it is dropped.
struct Running {
    server: Server,
    recipe: toml::Table,
    /// The value of `$SETTINGS`.
    settings: String,
    process: Option<Child>,
    folder: Folder,
}

impl Running {
    /// Starts the server of a recipe. `loopback` is the setting with which it listens only there.
    fn start(name: &str, protocol: Protocol, loopback: &str) -> Running {
        let path = Path::new(REPOSITORY).join(format!("harness/scenario/recipes/{name}.toml"));
        let recipe: toml::Table = std::fs::read_to_string(path).unwrap().parse().unwrap();
        let server = Server {
            protocol: Some(protocol),
            port: TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port(),
            user: text_of(&recipe, "user").to_string(),
            database: text_of(&recipe, "database").to_string(),
            ..Server::default()
        };
        let mut settings = format!("{loopback}=127.0.0.1");
        for (name, value) in recipe["settings"].as_table().unwrap() {
            settings.push_str(&format!("\n{name}={}", value.as_str().unwrap()));
        }
        let mut running =
            Running { server, recipe, settings, process: None, folder: Folder::new() };
        for key in ["depends_on", "data"] {
            assert!(running.script(key).status().unwrap().success(), "{key}");
        }
        running.restart();
        running
    }

    fn script(&self, key: &str) -> Command {
        let path = std::env::var("PATH").unwrap();
        let mut command = Command::new("/bin/sh");
        command.args(["-ec", text_of(&self.recipe, key)]).current_dir(&self.folder.path);
        command.env("PATH", format!("{REPOSITORY}/scenarios/clusters/.tools/bin:{path}:/usr/sbin"));
        command.env("DIR", &self.folder.path).env("SETTINGS", &self.settings);
        command.env("PORT", self.server.port.to_string());
        if let Some(uid) = self.recipe.get("uid").and_then(toml::Value::as_integer)
            && geteuid().is_root()
        {
            std::os::unix::fs::chown(&self.folder.path, Some(uid as u32), None).unwrap();
            command.uid(uid as u32);
        }
        command
    }

    fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            // PostgreSQL would wait for its clients after SIGTERM, and MySQL ignores SIGINT.
            let is_postgres = self.server.protocol == Some(Protocol::Postgres);
            let signal = if is_postgres { Signal::INT } else { Signal::TERM };
            kill_process(Pid::from_child(&process), signal).unwrap();
            process.wait().unwrap();
        }
    }

    fn restart(&mut self) {
        self.stop();
        self.process = Some(self.script("start").spawn().unwrap());
        let mut connector = self.connect(|_| {});
        await_that(|| connector.ping().is_ok());
    }

    /// A new connector, for which the description of the server is changed first.
    fn connect(&self, change: impl FnOnce(&mut Server)) -> Box<dyn Connector> {
        let mut server = self.server.clone();
        change(&mut server);
        to_server("127.0.0.1", &server, &self.folder.context())
    }

    fn log_in(&self, user: &str, password: &str) -> Result<(), String> {
        let mut connector = self.connect(|server| {
            server.user = user.to_string();
            server.password = password.to_string();
        });
        connector.ping().map_err(|error| error.to_string())
    }

    #[track_caller]
    fn assert_refuses(&self, user: &str, password: &str) {
        assert_has(self.log_in(user, password).unwrap_err(), LOGIN_ADVICE);
    }

    fn set_up(&self, schema: &str) -> std::io::Result<()> {
        self.connect(|server| server.schema = Some(schema.to_string())).set_up()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop();
    }
}

fn text_of<'a>(recipe: &'a toml::Table, key: &str) -> &'a str {
    recipe.get(key).and_then(toml::Value::as_str).unwrap_or_default()
}
