//! RabbitMQ: one durable queue.

#[cfg(feature = "engines")]
mod client;
#[cfg(not(feature = "engines"))]
use crate::queues::left_out as client;

use crate::os::installed::find;
use crate::queues::engine::{Engine, Site};
use aftermath_core::{OptionDoc, OptionKind};
use std::io;
use std::path::Path;
use std::process::Command;

/// The program of the same name on the path changes the user and asks a service manager.
const PROGRAM: &str = "/usr/lib/rabbitmq/bin/rabbitmq-server";

/// The server would start this name service as a daemon, which outlives it. If one runs already,
/// the server takes it.
const START: &str = "epmd -port \"$ERL_EPMD_PORT\" & exec \"$0\"";

pub struct RabbitMq;

impl Engine for RabbitMq {
    const NAME: &str = "rabbitmq";
    const SUMMARY: &str = "a durable RabbitMQ queue";
    const OPTIONS: &[OptionDoc] = &[
        OptionDoc {
            name: "publisher_confirms",
            kind: OptionKind::Choice(&["yes", "no"]),
            default: "yes",
            doc: "Whether the source waits for publisher confirms.",
        },
        OptionDoc {
            name: "messages",
            kind: OptionKind::Choice(&["persistent", "transient"]),
            default: "persistent",
            doc: "Whether messages are persistent, that is, written to disk.",
        },
    ];
    type Client = client::Connection;

    fn missing() -> Option<&'static str> {
        let is_there = Path::new(PROGRAM).is_file() && find("epmd").is_some();
        (!is_there).then_some("rabbitmq-server")
    }

    /// The folder of its programs has the version in its name; asking the server takes seconds.
    fn version() -> String {
        let folders = std::fs::read_dir("/usr/lib/rabbitmq/lib").into_iter().flatten().flatten();
        let names = folders.map(|folder| folder.file_name().to_string_lossy().into_owned());
        names.max().unwrap_or_default()
    }

    fn command(site: &Site) -> io::Result<Command> {
        let file = |name: &str| site.data.join(name);
        let [names, nodes] = site.more_ports;
        let settings = format!(
            "listeners.tcp.1 = 127.0.0.1:{}\nlog.console = true\nlog.file = false\n",
            site.port
        );
        std::fs::write(file("rabbitmq.conf"), settings)?;
        std::fs::write(file("plugins"), "[].")?;
        let mut command = Command::new("sh");
        command.args(["-c", START, PROGRAM]);
        command.env("HOME", site.data);
        command.env("ERL_EPMD_ADDRESS", "127.0.0.1").env("ERL_EPMD_PORT", names.to_string());
        command.env("RABBITMQ_NODENAME", "aftermath@localhost");
        command.env("RABBITMQ_DIST_PORT", nodes.to_string());
        // Its threads would wait for work by asking for it all the time.
        let local = "-kernel inet_dist_use_interface {127,0,0,1} +sbwt none +S 2:2";
        command.env("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", local);
        for (variable, name) in [
            ("RABBITMQ_ADVANCED_CONFIG_FILE", "none"),
            ("RABBITMQ_CONFIG_FILE", "rabbitmq.conf"),
            ("RABBITMQ_CONFIG_FILES", "none"),
            ("RABBITMQ_CONF_ENV_FILE", "none"),
            ("RABBITMQ_ENABLED_PLUGINS_FILE", "plugins"),
            ("RABBITMQ_LOG_BASE", "log"),
            ("RABBITMQ_MNESIA_BASE", "mnesia"),
            ("RABBITMQ_PID_FILE", "pid"),
        ] {
            command.env(variable, file(name));
        }
        Ok(command)
    }
}
