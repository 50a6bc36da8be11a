//! Files through system calls: `std::fs`, `tokio::fs` and rustix within runs.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod durability;
mod linux;
mod machine;
mod mappings;
mod outside;
mod refusals;

use super::{MS, alone, plan};
use aftermath_core::hosts::{Hosts, HostsPlan};
use aftermath_service::Service;
use std::io::{Error, Result};
use std::path::PathBuf;

/// A host that runs a program and exits with its result.
fn program<F>(main: impl Fn() -> F + Clone + Send + Sync + 'static) -> Service
where
    F: Future<Output = Result<String>> + 'static,
{
    alone(move || {
        let main = main();
        async { Err(Error::other(format!("<{}>", main.await?))) }
    })
}

/// The result of a [`program`]'s first process, escaped as by `Debug`.
fn result(service: &Service) -> String {
    let seen = service
        .run(&HostsPlan { longest_ns: 3_000 * MS, ..plan(1) })
        .unwrap_or_else(|error| panic!("{error}"));
    let why = &seen.ended.first().expect("the program ends").why;
    let result = why.split_once("\"<").and_then(|(_, rest)| rest.rsplit_once(">\""));
    result.unwrap_or_else(|| panic!("{why}")).0.to_string()
}

/// A directory of the real machine. A test and the processes of its runs get the same one.
fn real_dir(test: &str) -> PathBuf {
    let is_run = std::env::var_os("AFTERMATH_RUN").is_some();
    let id = if is_run { std::os::unix::process::parent_id() } else { std::process::id() };
    std::env::temp_dir().join(format!("aftermath-{test}-{id}"))
}
