//! All engines. Each has a folder with its options, its command and its client, and a line below.

use crate::queues::consumer::{Given, Wiring, consume};
use crate::queues::engine::{Client, Engine};
use crate::queues::hosts::Runs;
use crate::queues::run::run;
use crate::queues::sandbox::exchange::{Job, Response};
use aftermath_core::{EngineEntry, Options};
use std::io;
use std::path::Path;
use std::sync::Arc;

macro_rules! engines { ($($file:ident::$Engine:ident)*) => {
    $(pub mod $file;)*

    pub const ALL: &[EngineEntry] = &[$(entry::<$file::$Engine>()),*];

    /// Consumes from the engine of this name.
    pub fn consume_from(name: &str, given: &Given, wiring: &Wiring) -> io::Result<()> {
        $(if name == $file::$Engine::NAME {
            let options = Options::resolve($file::$Engine::OPTIONS, given);
            return consume::<$file::$Engine>(wiring, &options);
        })*
        Err(io::Error::other(format!("there is no engine `{name}`")))
    }

    /// Makes a run inside its sandbox, with its files in `folder`.
    pub fn run_job(job: Job, folder: &Path) -> Response {
        $(if job.engine == $file::$Engine::NAME {
            let options = Options::resolve($file::$Engine::OPTIONS, &job.options);
            let consumer = job.consumer.as_ref();
            let made = run::<$file::$Engine>(&job.plan, &options, consumer, job.baseline, folder);
            return made.map_err(|error| error.to_string());
        })*
        Err(format!("there is no engine `{}`", job.engine))
    }
} }

engines! {
    embedded::Embedded
    redis::Redis
    postgres::Postgres
    nats::Nats
    rabbitmq::RabbitMq
    mosquitto::Mosquitto
}

const fn entry<E: Engine>() -> EngineEntry {
    EngineEntry {
        name: E::NAME,
        summary: E::SUMMARY,
        options: E::OPTIONS,
        has_client: E::Client::IS_BUILT_IN,
        missing: E::missing,
        hosts: |options, consumer| Arc::new(Runs::<E>::new(options, consumer)),
    }
}
