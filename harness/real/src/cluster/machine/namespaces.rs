//! Whether this machine allows the namespaces of a sandbox, and how to allow them.

use super::lack::Lack;
use super::settings::Settings;
use crate::cluster::sandbox;
use crate::error::{Error, Result};
use crate::os::mounts::NO_OVERLAY;
use nix::errno::Errno;
use std::io;
use std::sync::OnceLock;

const APPARMOR: &str = "AppArmor restricts them, as on Ubuntu 24.04 and later. Outside any \
container, run:
  sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0";

const CLONE_SWITCH: &str = "The kernel allows them only to root. Outside any container, run:
  sudo sysctl kernel.unprivileged_userns_clone=1";

const CONTAINER: &str = "A container must allow `unshare` and `mount`, and leave /proc uncovered. \
Give `docker run` these options:
  --security-opt seccomp=unconfined --security-opt apparmor=unconfined
  --security-opt systempaths=unconfined";

const LIMIT_REACHED: &str = "A limit on their number is reached, here or outside this container. \
Raise the lowest of those that this prints:
  sysctl --all --pattern 'user.max_.*_namespaces'";

const OVERLAY: &str = "It needs Linux 5.11 or later. Outside any container, run:
  sudo modprobe overlay";

const ELSEWHERE: &str = "No setting explains this. A chroot, an emulator or a security module may \
refuse them, so run aftermath outside it, or in a virtual machine.";

/// Makes a sandbox, once in the life of this process.
pub fn lack() -> Result<Option<Lack>> {
    static FOUND: OnceLock<Result<Option<Lack>>> = OnceLock::new();
    let attempt = || match sandbox::probe() {
        Ok(()) => Ok(None),
        Err(Error::Setup(why)) => Ok(Some(explain(&why, &Settings::read()))),
        Err(error) => Err(error),
    };
    FOUND.get_or_init(attempt).clone()
}

/// `why` is the error of the sandbox.
pub(super) fn explain(why: &str, settings: &Settings) -> Lack {
    if why == sandbox::NO_VETH {
        return Lack {
            what: "The kernel has no veth links, which connect the nodes.".to_string(),
            remedies: vec!["Outside any container, run:\n  sudo modprobe veth".to_string()],
        };
    }
    if why.starts_with(NO_OVERLAY) {
        let what = format!("No layer can protect this machine's files from a run: {why}.");
        return Lack { what, remedies: vec![OVERLAY.to_string()] };
    }
    let is_at_limit = why.ends_with(&io::Error::from(Errno::ENOSPC).to_string());
    let mut remedies = Vec::new();
    for limit in &settings.zero_limits {
        remedies.push(format!("`{limit}` is 0. Run:\n  sudo sysctl {limit}=15000"));
    }
    if is_at_limit && settings.zero_limits.is_empty() {
        remedies.push(LIMIT_REACHED.to_string());
    }
    if settings.apparmor_restricts_namespaces {
        remedies.push(APPARMOR.to_string());
    }
    if settings.forbids_unprivileged_clone {
        remedies.push(CLONE_SWITCH.to_string());
    }
    // A call that has reached the limit has passed any filter.
    let may_be_filtered = !is_at_limit && (settings.is_confined || settings.has_seccomp_filter);
    if may_be_filtered || settings.has_covered_proc {
        remedies.push(CONTAINER.to_string());
    }
    if remedies.is_empty() {
        remedies.push(ELSEWHERE.to_string());
    }
    Lack { what: format!("User namespaces are restricted: {why}."), remedies }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remedies(errno: Errno, settings: Settings) -> Vec<String> {
        let why = format!("cannot create a user namespace: {}", io::Error::from(errno));
        explain(&why, &settings).remedies
    }

    #[test]
    fn each_cause_gets_its_own_remedy_and_no_other() {
        let ubuntu = || Settings { apparmor_restricts_namespaces: true, ..Settings::default() };
        let container = || Settings { is_confined: true, ..Settings::default() };
        assert_eq!(remedies(Errno::EPERM, ubuntu()), [APPARMOR]);
        assert_eq!(remedies(Errno::EPERM, container()), [CONTAINER]);
        let both = Settings { is_confined: true, ..ubuntu() };
        assert_eq!(remedies(Errno::EPERM, both), [APPARMOR, CONTAINER]);
        assert_eq!(remedies(Errno::ENOSPC, container()), [LIMIT_REACHED]);
        assert_eq!(remedies(Errno::EINVAL, Settings::default()), [ELSEWHERE]);
    }

    #[test]
    fn a_kernel_without_overlays_is_told_its_version_and_module() {
        let lack = explain(&format!("{NO_OVERLAY}: No such device"), &Settings::default());
        assert_eq!(lack.remedies, [OVERLAY]);
    }

    #[test]
    fn a_kernel_without_veth_is_not_called_restricted() {
        let lack = explain(sandbox::NO_VETH, &Settings::default());
        assert!(!lack.what.contains("restricted") && lack.remedies[0].contains("modprobe veth"));
    }
}
