//! Whether this machine allows the system calls of virtual time, and how to allow them.

use super::lack::Lack;
use super::namespaces;
use super::settings::Settings;
use crate::cluster::virtual_time::simulator;
use crate::error::{Error, Result};
use crate::os::spawn::subprocess;
use crate::os::user;
use nix::errno::Errno;
use nix::libc::{EACCES, EPERM};
use nix::sched::CloneFlags;
use std::ffi::OsString;
use std::io::{self, Write};
use std::sync::OnceLock;

pub const PART: &str = "cluster-tracing-trial";

/// On aarch64, an older kernel cannot keep programs from reading the processor's real counter.
const OLDEST_KERNEL: (u32, u32) = if IS_ARM { (6, 12) } else { (5, 11) };

const IS_ARM: bool = cfg!(target_arch = "aarch64");

const OTHER_PLATFORM: &str = "Sweep on such a machine, for example a CI runner. An emulated \
container cannot trace.";

const OLD_KERNEL: &str = if IS_ARM {
    "On aarch64 it needs Linux 6.12 or later. Upgrade the kernel, or the virtual machine in which \
    your containers run."
} else {
    "It needs Linux 5.11 or later. Upgrade the kernel."
};

const YAMA: &str = "`kernel.yama.ptrace_scope` is 3, which only a reboot can lower. Set it to 1 in \
/etc/sysctl.d, and reboot.";

const DEBUGGER: &str = "A process can have only one tracer. Run aftermath without a debugger or \
strace around it.";

const FILTER: &str = "A seccomp filter is active, as in a container or a systemd service. Remove \
`SystemCallFilter` from the service, or give `docker run` this option:
  --security-opt seccomp=unconfined";

const EMULATOR: &str = "An emulator or gVisor may lack these calls, as in an x86_64 container on \
Apple silicon. No option helps there. Use an image for the machine's own processor, such as one \
for linux/arm64, and no gVisor.";

const SECURITY_MODULE: &str = "SELinux or AppArmor may refuse them. Look for the denial in the \
kernel's log, and allow it for aftermath.";

/// The argument with which the subprocess enters a user namespace.
const IN_NAMESPACE: &str = "--in-namespace";

/// The names of calls, each with its `errno`.
type Refused = Vec<(String, i32)>;

/// Tries the calls, once in the life of this process.
pub fn lack() -> Result<Option<Lack>> {
    static FOUND: OnceLock<Result<Option<Lack>>> = OnceLock::new();
    let attempt = || {
        if !simulator::EXISTS {
            let what = "Virtual time needs Linux with glibc on x86_64 or aarch64.".to_string();
            return Ok(Some(Lack { what, remedies: vec![OTHER_PLATFORM.to_string()] }));
        }
        let has_namespaces = namespaces::lack()?.is_none();
        Ok(explain(make_trial(has_namespaces)?, has_namespaces, &Settings::read()))
    };
    FOUND.get_or_init(attempt).clone()
}

/// The simulator traces inside a user namespace, whose root may do so even with a `ptrace_scope` of
/// 2. So the calls are tried in one, where that is possible.
fn make_trial(has_namespaces: bool) -> Result<Refused> {
    let output = subprocess(PART).args(has_namespaces.then_some(IN_NAMESPACE)).output()?;
    serde_json::from_slice(&output.stdout).map_err(|_| {
        let errors = String::from_utf8_lossy(&output.stderr);
        Error::Harness(format!("cannot try tracing ({}): {}", output.status, errors.trim()))
    })
}

/// The entry point of the subprocess, which prints the calls that are refused.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    if arguments.any(|argument| argument == IN_NAMESPACE) {
        user::enter_namespace(0, CloneFlags::empty())?;
    }
    writeln!(io::stdout(), "{}", serde_json::to_string(&simulator::refused_calls()?)?)
}

fn explain(mut refused: Refused, has_namespaces: bool, settings: &Settings) -> Option<Lack> {
    if settings.ptrace_scope == 2 && !has_namespaces {
        // The remedy for the namespaces cures this too.
        refused.retain(|(call, _)| call != "ptrace");
    }
    if refused.is_empty() {
        return None;
    }
    let mut calls = Vec::new();
    for (call, errno) in &refused {
        calls.push(format!("`{call}` ({})", Errno::from_raw(*errno).desc()));
    }
    let what = format!("Virtual time needs system calls that are refused: {}.", calls.join(", "));
    let remedies = remedies(&refused, settings).into_iter().map(String::from).collect();
    Some(Lack { what, remedies })
}

fn remedies(refused: &[(String, i32)], settings: &Settings) -> Vec<&'static str> {
    let refuses_ptrace = refused.iter().any(|(call, _)| call == "ptrace");
    let is_old = settings.kernel.is_some_and(|kernel| kernel < OLDEST_KERNEL);
    // Any other error says that a call is not implemented.
    let are_all_forbidden = refused.iter().all(|(_, errno)| matches!(*errno, EPERM | EACCES));

    let mut remedies = Vec::new();
    if is_old {
        remedies.push(OLD_KERNEL);
    }
    if refuses_ptrace && settings.ptrace_scope == 3 {
        remedies.push(YAMA);
    }
    if refuses_ptrace && settings.is_traced {
        remedies.push(DEBUGGER);
    }
    if settings.has_seccomp_filter {
        remedies.push(FILTER);
    }
    if !are_all_forbidden && !is_old {
        remedies.push(EMULATOR);
    }
    if remedies.is_empty() {
        remedies.push(SECURITY_MODULE);
    }
    remedies
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remedies_for(call: &str, errno: Errno, settings: Settings) -> Vec<&'static str> {
        remedies(&[(call.to_string(), errno as i32)], &settings)
    }

    #[test]
    fn each_cause_gets_its_own_remedy_and_no_other() {
        let plain = Settings::default;
        let filtered = Settings { has_seccomp_filter: true, ptrace_scope: 3, ..plain() };
        assert_eq!(remedies_for("personality", Errno::EPERM, filtered), [FILTER]);
        let locked = Settings { ptrace_scope: 3, ..plain() };
        assert_eq!(remedies_for("ptrace", Errno::EPERM, locked), [YAMA]);
        let traced = Settings { is_traced: true, ..plain() };
        assert_eq!(remedies_for("ptrace", Errno::EPERM, traced), [DEBUGGER]);
        let old = Settings { kernel: Some((5, 10)), ..plain() };
        assert_eq!(remedies_for("close_range", Errno::EINVAL, old), [OLD_KERNEL]);
        assert_eq!(remedies_for("ptrace", Errno::EIO, plain()), [EMULATOR]);
        assert_eq!(remedies_for("ptrace", Errno::EACCES, plain()), [SECURITY_MODULE]);
    }

    #[test]
    fn a_ptrace_that_a_namespace_would_allow_is_not_missing() {
        let refused = || vec![("ptrace".to_string(), Errno::EPERM as i32)];
        let settings = Settings { ptrace_scope: 2, ..Settings::default() };
        assert_eq!(explain(refused(), false, &settings), None);
        assert!(explain(refused(), true, &settings).is_some());
    }
}
