//! A host that calls `std::process::exit` or `abort`, which ends the whole run unless the host has
//! fresh globals.
//!
//! After a fault that can be a valid reaction, but no supervisor can restart the host. Since such a
//! run sends no result, it keeps its output up to date on which hosts a fault would excuse.

use std::fs::File;
use std::io::Write;
use std::os::fd::AsFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

/// Starts a line with the excused hosts. It is not UTF-8, so that no text of a host is taken for it.
const EXCUSED: &[u8] = b"\n\xffaftermath: hit by a fault: ";
const SIGABRT: i32 = 6;
const SIGSEGV: i32 = 11;

/// Writes to the standard output, but not through `Stdout`: a suspended thread of a host may hold
/// its lock.
pub(crate) fn write_out(bytes: &[u8]) -> std::io::Result<()> {
    File::from(std::io::stdout().as_fd().try_clone_to_owned()?).write_all(bytes)
}

/// From now on, a fault excuses an exit of these hosts.
pub(crate) fn note_excused(hosts: &[&str]) {
    let hosts: Vec<String> = hosts.iter().map(|host| format!("`{host}`")).collect();
    let _ = write_out(&[EXCUSED, hosts.join(", ").as_bytes(), b"\n"].concat());
}

/// Splits the output of a run into the service's own, and the hosts that were excused last.
pub(crate) fn split(mut stdout: &[u8]) -> (String, String) {
    let mut printed = Vec::new();
    let mut hosts = &[][..];
    while let Some(at) = stdout.windows(EXCUSED.len()).position(|bytes| bytes == EXCUSED) {
        printed.extend_from_slice(&stdout[..at]);
        let mut parts = stdout[at + EXCUSED.len()..].splitn(2, |byte| *byte == b'\n');
        hosts = parts.next().unwrap_or_default();
        stdout = parts.next().unwrap_or_default();
    }
    printed.extend_from_slice(stdout);
    (String::from_utf8_lossy(&printed).into_owned(), String::from_utf8_lossy(hosts).into_owned())
}

/// What to say after the status of a run that ended without a result.
pub(crate) fn likely_cause(status: ExitStatus) -> &'static str {
    if status.signal() == Some(SIGSEGV) { ", which may be a stack overflow" } else { "" }
}

/// Why a run that ended this way cannot be judged, if one of the `excused` hosts may have ended it.
pub(crate) fn undecided(status: ExitStatus, excused: &str) -> Option<String> {
    let is_deliberate = status.code().is_some() || status.signal() == Some(SIGABRT);
    (is_deliberate && !excused.is_empty()).then(|| {
        format!(
            "the run exited ({status}) after a fault had hit {excused}. `std::process::exit` and \
             `abort` end all hosts; to be restarted, return from the host's `main` or panic, or call \
             `system.fresh_globals()`"
        )
    })
}
