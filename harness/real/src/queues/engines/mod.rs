//! All engines. Each has a folder with its options, its command and its client, and a line below.

use crate::queues::consumer::{Given, Wiring, consume};
use crate::queues::engine::{Client, Engine};
use crate::queues::hosts::Runs;
use aftermath_core::{EngineEntry, Options};
use std::io;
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
