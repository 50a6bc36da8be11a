//! Redis Streams: one stream, and one group that consumes it.

#[cfg(feature = "engines")]
mod client;
#[cfg(not(feature = "engines"))]
use crate::queues::left_out as client;

use crate::os::installed::{find, version};
use crate::queues::engine::{Engine, Site};
use aftermath_core::{OptionDoc, OptionKind};
use std::io;
use std::process::Command;

const PROGRAM: &str = "redis-server";

pub struct Redis;

impl Engine for Redis {
    const NAME: &str = "redis";
    const SUMMARY: &str = "Redis Streams with a consumer group";
    const OPTIONS: &[OptionDoc] = &[
        OptionDoc {
            name: "appendonly",
            kind: OptionKind::Choice(&["yes", "no"]),
            default: "yes",
            doc: "Whether Redis writes its append-only file (AOF). Redis itself disables it by default.",
        },
        OptionDoc {
            name: "appendfsync",
            kind: OptionKind::Choice(&["always", "everysec", "no"]),
            default: "everysec",
            doc: "When the AOF is fsynced.",
        },
    ];
    type Client = client::Connection;

    fn missing() -> Option<&'static str> {
        find(PROGRAM).is_none().then_some("redis-server")
    }

    fn version() -> String {
        version(PROGRAM, "--version")
    }

    fn command(site: &Site) -> io::Result<Command> {
        let mut command = Command::new(find(PROGRAM).unwrap_or_else(|| PROGRAM.into()));
        command.args(["--bind", "127.0.0.1", "--port", &site.port.to_string()]);
        command.arg("--dir").arg(site.data);
        // No run lasts until the first snapshot that is due by default.
        command.args(["--save", ""]);
        for name in ["appendonly", "appendfsync"] {
            command.args([&format!("--{name}"), site.options.choice(name)]);
        }
        Ok(command)
    }
}
