//! Runs aftermath's own programs in a host without a shell, and without loading the program again.
//!
//! A run of an application has about ten scripts that only start `$AFTERMATH`, and each start would
//! cost as much as 100 calls of the application. Any script that is not recognised here gets a
//! shell as usual, and does the same there.
//!
//! | script | how the agent runs it |
//! |---|---|
//! | the client, the stand-in | in a copy of itself, which faults can pause and kill |
//! | the readiness probe and the set-up of a server | in a thread |

use crate::cluster::builtin::{client, server};
use crate::cluster::host::log::Log;
use crate::cluster::host::protocol::{Config, Exit, ScriptResult};
use aftermath_interpose::trace::fork;
use nix::unistd::{Pid, dup2_stdin, dup2_stdout};
use std::fs::File;
use std::io::{self, Write};
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

/// What follows `"$AFTERMATH"` in a script that starts with that program.
fn arguments_of(script: &str) -> Option<&str> {
    script.strip_prefix("exec ").unwrap_or(script).strip_prefix(r#""$AFTERMATH" "#)
}

/// Starts the program of a host if it is one of aftermath's own, and if the agent can be copied.
pub fn start(config: &Config) -> Option<Pid> {
    // Only loading a program drops the privileges that the agent has as another user.
    if config.uid.is_some() || config.image.is_some() {
        return None;
    }
    let main = match arguments_of(&config.start)? {
        client::PART => client::main,
        server::STAND_IN => server::stand_in,
        _ => return None,
    };
    let forked = fork(&config.variables, || {
        let done = if config.is_client { main() } else { leave_pipes().and_then(|()| main()) };
        done.inspect_err(|error| eprintln!("{error}")).is_err().into()
    });
    forked.ok().map(|id| Pid::from_raw(id as i32))
}

/// Gives up the pipes through which the agent of a node talks to the controller.
pub fn leave_pipes() -> io::Result<()> {
    dup2_stdin(File::open("/dev/null")?)?;
    Ok(dup2_stdout(io::stderr())?)
}

/// Runs a script of the node `name` if it is one of aftermath's own.
pub fn run(name: &str, script: &str, timeout: Duration, is_probe: bool) -> Option<ScriptResult> {
    let work = match arguments_of(script)? {
        server::READY => server::ready,
        server::SETUP => server::set_up,
        _ => return None,
    };
    let name = name.to_string();
    let (done, result) = channel();
    // A thread cannot be killed, but each wait of a connector has a timeout of its own.
    thread::spawn(move || done.send(work(&name)));
    let mut errors = Log::default();
    let exit = match result.recv_timeout(timeout) {
        Ok(Ok(())) => Exit::SUCCESS,
        Ok(Err(error)) => {
            let stderr: &mut dyn Write = if is_probe { &mut errors } else { &mut io::stderr() };
            let _ = stderr.write_all(format!("{error}\n").as_bytes());
            Exit::Status(1)
        }
        Err(_) => Exit::TimedOut,
    };
    Some(ScriptResult { exit, errors: errors.excerpt() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::application::CLIENT_SCRIPT;

    #[test]
    fn the_client_of_an_application_is_recognised() {
        assert_eq!(arguments_of(CLIENT_SCRIPT), Some(client::PART));
    }

    #[test]
    fn a_script_that_does_more_gets_a_shell() {
        for script in [
            "(\ncreate-tables\n)\n\"$AFTERMATH\" server-setup",
            "\"$AFTERMATH\" server-setup && create-tables",
            "exec \"$AFTERMATH\" server-ready 2>errors",
        ] {
            assert!(run("db1", script, Duration::ZERO, false).is_none(), "{script}");
        }
    }
}
