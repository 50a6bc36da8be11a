//! A table of PostgreSQL as a queue: a consumer locks the rows that it works on.

#[cfg(feature = "engines")]
mod client;
#[cfg(not(feature = "engines"))]
use crate::queues::left_out as client;

use crate::os::installed::{find, version};
use crate::queues::engine::{Engine, Site};
use aftermath_core::{OptionDoc, OptionKind};
use std::io;
use std::path::PathBuf;
use std::process::Command;

/// Debian keeps the programs of each version in a folder here, which is not on the path.
const VERSIONS: &str = "/usr/lib/postgresql";

/// Creates the cluster if there is none, and becomes the server. Clients connect as the ordinary role
/// `aftermath`, as they would in production.
const START: &str = r#"
set -e
programs=$1 data=$2
shift 2
if ! test -e "$data"; then
    "$programs/initdb" --no-sync --auth=reject --username=owner --encoding=UTF8 --no-locale \
        --pgdata="$data"
    echo 'create role aftermath login createdb; alter database postgres owner to aftermath' |
        "$programs/postgres" --single -F -D "$data" -c exit_on_error=on \
            -c dynamic_shared_memory_type=mmap postgres
    echo 'host all aftermath 127.0.0.1/32 trust' >"$data/pg_hba.conf"
fi
exec "$programs/postgres" -D "$data" "$@""#;

pub struct Postgres;

impl Engine for Postgres {
    const NAME: &str = "postgres";
    const SUMMARY: &str = "a PostgreSQL table, read with `for update skip locked`";
    const OPTIONS: &[OptionDoc] = &[
        OptionDoc {
            name: "synchronous_commit",
            kind: OptionKind::Choice(&["on", "off"]),
            default: "on",
            doc: "Whether the WAL is fsynced before the server confirms a message.",
        },
        OptionDoc {
            name: "outputs",
            kind: OptionKind::Choice(&["sink", "same-transaction"]),
            default: "sink",
            doc: "Where the consumer writes: to the sink, or to a table in the same database, in \
                  the transaction that acknowledges the message (after it under `at-most-once`).",
        },
    ];
    type Client = client::Connection;

    fn missing() -> Option<&'static str> {
        programs().is_none().then_some("postgresql")
    }

    fn version() -> String {
        version(programs().unwrap_or_default().join("postgres"), "--version")
    }

    fn command(site: &Site) -> io::Result<Command> {
        let mut command = Command::new("sh");
        command.args(["-c", START, "sh"]);
        command.arg(programs().unwrap_or_default()).arg(site.data.join("data"));
        command.args(["-h", "127.0.0.1", "-p", &site.port.to_string(), "-k", ""]);
        let commit = site.options.choice("synchronous_commit");
        command.args(["-c", &format!("synchronous_commit={commit}")]);
        // Its other kind of shared memory outlives a killed server.
        command.args(["-c", "dynamic_shared_memory_type=mmap"]);
        Ok(command)
    }
}

/// The folder with its programs: on the path, or that of the newest version.
fn programs() -> Option<PathBuf> {
    let on_path = find("initdb").and_then(|file| Some(file.parent()?.to_path_buf()));
    let versions = std::fs::read_dir(VERSIONS).into_iter().flatten().flatten();
    // A package with the client alone has such a folder, too.
    let versions = versions.filter(|version| version.path().join("bin/initdb").is_file());
    let number = |name: &std::ffi::OsStr| name.to_str()?.parse::<u32>().ok();
    let newest = versions.max_by_key(|version| number(&version.file_name()));
    on_path.or(newest.map(|version| version.path().join("bin")))
}
