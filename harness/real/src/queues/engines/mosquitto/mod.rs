//! Mosquitto: a broker of MQTT, which keeps messages for a client that is away.

#[cfg(feature = "engines")]
mod client;
#[cfg(feature = "engines")]
mod session;
#[cfg(not(feature = "engines"))]
use crate::queues::left_out as client;

use crate::os::installed::{find, version};
use crate::queues::engine::{Engine, Site};
use aftermath_core::{OptionDoc, OptionKind};
use std::io;
use std::process::Command;

const PROGRAM: &str = "mosquitto";

/// In effect no limit. With 0, which means that, Mosquitto 2.0.11 rejects messages at QoS 2.
const MAX_QUEUED: u32 = 100_000_000;

pub struct Mosquitto;

impl Engine for Mosquitto {
    const NAME: &str = "mosquitto";
    const SUMMARY: &str = "Mosquitto (MQTT) with a persistent session";
    const OPTIONS: &[OptionDoc] = &[
        OptionDoc {
            name: "qos",
            kind: OptionKind::Choice(&["0", "1", "2"]),
            default: "1",
            doc: "The MQTT quality of service (QoS): the delivery guarantee of each hop.",
        },
        OptionDoc {
            name: "autosave_interval",
            kind: OptionKind::Number(1, 86_400),
            default: "1",
            doc: "Seconds between saves of the messages to disk. Mosquitto's own default is 1800.",
        },
    ];
    type Client = client::Connection;

    fn missing() -> Option<&'static str> {
        find(PROGRAM).is_none().then_some("mosquitto")
    }

    fn version() -> String {
        version(PROGRAM, "-h")
    }

    fn command(site: &Site) -> io::Result<Command> {
        let port = site.port;
        let data = site.data.display();
        let saves = site.options.choice("autosave_interval");
        let settings = format!(
            "listener {port} 127.0.0.1\nallow_anonymous true\npersistence true\n\
             persistence_location {data}/\nautosave_interval {saves}\n\
             max_queued_messages {MAX_QUEUED}\nset_tcp_nodelay true\n"
        );
        let file = site.data.join("mosquitto.conf");
        std::fs::write(&file, settings)?;
        let mut command = Command::new(find(PROGRAM).unwrap_or_else(|| PROGRAM.into()));
        command.arg("-c").arg(file);
        Ok(command)
    }
}
