//! The consumer: it takes messages from the engine, works on each, and writes an output. The three
//! promises differ in the order of these steps and in nothing else.
//!
//! | promise | |
//! |---|---|
//! | at most once | acknowledges, then writes |
//! | at least once | writes, then acknowledges |
//! | exactly once | writes each id once, then acknowledges |

use super::engine::{Client, Engine, connect, in_time};
use super::sink::Sink;
use crate::os::spawn::subprocess;
use aftermath_core::Options;
use aftermath_core::claims::Claims;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tokio::time::sleep;

pub const PART: &str = "real-consumer";

/// It takes so many messages at once.
const BATCH: usize = 16;
/// Stands for the work on a message.
const WORK: Duration = Duration::from_millis(1);
const RETRY: Duration = Duration::from_millis(20);

/// The variables by which a consumer knows the other parts.
const VARIABLES: [&str; 3] = ["AFTERMATH_ENGINE", "AFTERMATH_SINK", "AFTERMATH_GUARANTEE"];

/// All that a consumer knows of a run.
pub struct Wiring {
    /// The port on 127.0.0.1 by which it reaches the engine.
    pub port: u16,
    /// The file of the sink.
    pub sink: PathBuf,
    pub claim: Claims,
}

impl Wiring {
    /// Tells it to a command that will be started.
    pub fn tell(&self, command: &mut Command) {
        let [engine, sink, claim] = VARIABLES;
        command.env(engine, format!("127.0.0.1:{}", self.port));
        command.env(sink, &self.sink).env(claim, self.claim.name());
    }

    /// As this process was told it.
    fn told() -> Option<Wiring> {
        let [engine, sink, claim] = VARIABLES.map(std::env::var_os);
        let port = engine?.to_str()?.rsplit(':').next()?.parse().ok()?;
        let claim = claim?;
        let claim = Claims::ALL.into_iter().find(|claims| claim == claims.name())?;
        Some(Wiring { port, sink: sink?.into(), claim })
    }
}

/// A consumer of the user's own.
#[derive(Serialize, Deserialize)]
pub struct CustomConsumer {
    /// Its program and arguments.
    pub command: Vec<String>,
    /// The absolute path of the folder in which it starts.
    pub folder: PathBuf,
}

/// Options of the engine, by their names.
pub type Given = BTreeMap<String, String>;

/// The command of the consumer of this engine.
pub fn command(engine: &str, options: &Options) -> Command {
    let mut command = subprocess(PART);
    let given = options.iter().map(|(name, value)| format!("{name}={value}"));
    command.arg(engine).args(given);
    command
}

/// The process of the consumer. `consume_from` calls [`consume`] for the engine of a given name.
pub fn main(
    mut arguments: impl Iterator<Item = OsString>,
    consume_from: fn(&str, &Given, &Wiring) -> io::Result<()>,
) -> io::Result<()> {
    let engine = arguments.next().unwrap_or_default();
    let given = arguments.filter_map(|given| {
        let (name, value) = given.to_str()?.split_once('=')?;
        Some((name.to_string(), value.to_string()))
    });
    let given = given.collect();
    let wiring = Wiring::told();
    let wiring = wiring.ok_or_else(|| io::Error::other(format!("{VARIABLES:?} are not set")))?;
    consume_from(&engine.to_string_lossy(), &given, &wiring)
}

/// Consumes for ever, and connects again after each error.
pub fn consume<E: Engine>(wiring: &Wiring, options: &Options) -> io::Result<()> {
    let sink = Sink::open(Path::new(&wiring.sink)).map_err(io::Error::other)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        loop {
            let Err(error) = serve::<E>(wiring, options, &sink).await;
            eprintln!("{error}");
            sleep(RETRY).await;
        }
    })
}

async fn serve<E: Engine>(
    wiring: &Wiring,
    options: &Options,
    sink: &Sink,
) -> io::Result<Infallible> {
    let mut engine: E::Client = connect(wiring.port, options).await?;
    loop {
        let batch = in_time(engine.take(BATCH)).await?;
        if batch.is_empty() {
            continue;
        }
        let mut is_ours = vec![true; batch.len()];
        if wiring.claim == Claims::AtMostOnce {
            // Another consumer may have got a message that this one has had for too long.
            is_ours = in_time(engine.acknowledge(&batch)).await?;
        }
        for (delivery, _) in batch.iter().zip(is_ours).filter(|(_, is_ours)| *is_ours) {
            std::thread::sleep(WORK);
            let message = &delivery.message;
            let once = wiring.claim == Claims::ExactlyOnce;
            if engine.keeps_outputs() {
                in_time(engine.write(message, once)).await?;
            } else if once {
                sink.write_once(message.id, &message.value).map_err(io::Error::other)?;
            } else {
                sink.write(message.id, &message.value).map_err(io::Error::other)?;
            }
        }
        if wiring.claim != Claims::AtMostOnce {
            in_time(engine.acknowledge(&batch)).await?;
        }
    }
}
