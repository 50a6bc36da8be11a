//! NATS JetStream: a stream in files, and a consumer that pulls from it.

#[cfg(feature = "engines")]
mod client;
#[cfg(not(feature = "engines"))]
use crate::queues::left_out as client;

use crate::error::{Error, Result};
use crate::os::installed::{find, version};
use crate::queues::engine::{Engine, Site};
use aftermath_core::{OptionDoc, OptionKind, Options};
use std::io;
use std::process::Command;

const PROGRAM: &str = "nats-server";

pub struct Nats;

impl Engine for Nats {
    const NAME: &str = "nats";
    const SUMMARY: &str = "NATS JetStream with file storage";
    const OPTIONS: &[OptionDoc] = &[OptionDoc {
        name: "sync_interval",
        kind: OptionKind::Choice(&["always", "1s", "10s", "2m"]),
        default: "2m",
        doc: "How often messages are fsynced. Versions before 2.10 support only the default.",
    }];
    type Client = client::Connection;

    fn missing() -> Option<&'static str> {
        find(PROGRAM).is_none().then_some("nats-server")
    }

    fn version() -> String {
        version(PROGRAM, "--version")
    }

    fn check(options: &Options) -> Result<()> {
        let version = Self::version();
        if options.choice("sync_interval") != "2m" && is_before_2_10(&version) {
            return Err(Error::Setup(format!(
                "`engine.options.sync_interval` needs NATS 2.10 or later, and this is \
                 `{version}`: remove the option, or put a newer `{PROGRAM}` on the PATH"
            )));
        }
        Ok(())
    }

    fn command(site: &Site) -> io::Result<Command> {
        let sync = match site.options.choice("sync_interval") {
            "2m" => String::new(),
            sync => format!("sync_interval: \"{sync}\""),
        };
        let port = site.port;
        let data = site.data.display();
        let file = site.data.join("nats.conf");
        let text = format!(
            "listen: \"127.0.0.1:{port}\"\njetstream {{\nstore_dir: \"{data}\"\n{sync}\n}}\n"
        );
        std::fs::write(&file, text)?;
        let mut command = Command::new(find(PROGRAM).unwrap_or_else(|| PROGRAM.into()));
        command.arg("--config").arg(file);
        Ok(command)
    }
}

fn is_before_2_10(version: &str) -> bool {
    let number = version.rsplit(' ').next().unwrap_or_default().trim_start_matches('v');
    let mut parts = number.split('.').map_while(|part| part.parse::<u32>().ok());
    parts.next().zip(parts.next()).is_some_and(|version| version < (2, 10))
}

#[cfg(test)]
mod tests {
    #[test]
    fn versions_are_compared_as_numbers() {
        let versions = ["nats-server: v2.9.10", "nats-server: v2.10.0-dev", "v3.0.1", "unknown"];
        assert_eq!(versions.map(super::is_before_2_10), [true, false, false, false]);
    }
}
