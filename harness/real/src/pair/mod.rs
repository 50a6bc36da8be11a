//! The cluster that needs no installation: a primary and a backup that replicate a set of integers.
//! scenarios/clusters/embedded.toml runs it, through the same interface as any other system.
//!
//! | file | contents |
//! |---|---|
//! | `replica.rs` | the state of a node, and why the safe modes are safe |
//! | `node.rs` | the server: requests, replication, failure detection and failover |
//! | `wire.rs` | the messages, and a connection that carries them |
//! | `client.rs` | the client and the probes |

mod client;
mod node;
mod replica;
mod wire;

use node::Mode;
use std::ffi::OsString;
use std::io;

pub const PART: &str = "embedded-pair";

const USAGE: &str = "usage: aftermath embedded-pair node async|sync|fenced\n       \
                     aftermath embedded-pair client|ready|leads";

pub fn main(arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    let arguments: Vec<String> = arguments.map(|word| word.to_string_lossy().into()).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["node", "async"] => run_node(Mode::Async),
        ["node", "sync"] => run_node(Mode::Sync),
        ["node", "fenced"] => run_node(Mode::Fenced),
        ["client"] => client::serve(pair_from("NODE")?),
        ["ready"] => exit_with(client::status(&variable("NAME")?)?.epoch > 0),
        ["leads"] => exit_with(client::status(&variable("NAME")?)?.is_primary),
        _ => Err(io::Error::other(USAGE)),
    }
}

fn run_node(mode: Mode) -> io::Result<()> {
    let [name, peer] = pair_from("NAME")?;
    node::run(mode, &name, &peer)
}

fn exit_with(success: bool) -> ! {
    std::process::exit((!success).into())
}

/// The node that an environment variable names, and the other one.
fn pair_from(key: &str) -> io::Result<[String; 2]> {
    let own = variable(key)?;
    let nodes = variable("NODES")?;
    match nodes.split(' ').collect::<Vec<_>>()[..] {
        [a, b] if a == own => Ok([own, b.into()]),
        [a, b] if b == own => Ok([own, a.into()]),
        _ => Err(io::Error::other(format!(
            "the pair needs exactly two nodes, not `{nodes}`: set `count = 2`"
        ))),
    }
}

fn variable(key: &str) -> io::Result<String> {
    std::env::var(key).map_err(|_| {
        io::Error::other(format!(
            "${key} is not set: this command runs inside a cluster; try `aftermath init cluster`"
        ))
    })
}
