//! What the tests of clusters need of the machine.
//!
//! A bug in the backend must not pass for a restriction and get the tests ignored. So every reason
//! to ignore them rests on evidence from outside the backend.

use super::fixture::Fixture;
use std::process::Command;
use std::sync::LazyLock;

/// A cluster needs user namespaces.
pub fn can_run_clusters() -> Result<(), &'static str> {
    static HAS_NAMESPACES: LazyLock<bool> = LazyLock::new(has_namespaces);
    if *HAS_NAMESPACES { Ok(()) } else { Err("user namespaces are restricted on this machine") }
}

/// Whether the backend can make a sandbox. If it cannot, this asserts that `unshare` cannot either
/// and that the backend's error says so, and prints that error.
fn has_namespaces() -> bool {
    let Err(error) = Fixture::new().check() else { return true };
    let unshare = Command::new("unshare").args(["-Urnpf", "--mount-proc", "true"]).output();
    assert!(!unshare.is_ok_and(|output| output.status.success()), "`unshare` works: {error}");
    assert!(error.to_string().contains("User namespaces are restricted"), "{error}");
    eprintln!("the tests of clusters are ignored: {error}");
    false
}

/// A cluster in virtual time also needs a platform that the tracer supports.
pub fn can_run_in_virtual_time() -> Result<(), &'static str> {
    if !cfg!(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu")) {
        return Err("virtual time needs glibc on x86_64 or aarch64");
    }
    if kernel_version() < if cfg!(target_arch = "aarch64") { (6, 12) } else { (5, 11) } {
        return Err("virtual time needs Linux 5.11, and 6.12 on aarch64");
    }
    if read_setting("yama/ptrace_scope") == "3" {
        return Err("virtual time needs ptrace, which kernel.yama.ptrace_scope forbids");
    }
    can_run_clusters()
}

/// The first two numbers of a release such as `6.8.0-45-generic`.
fn kernel_version() -> (u32, u32) {
    let release = read_setting("osrelease");
    let mut numbers = release.split(['.', '-']).map_while(|part| part.parse().ok());
    numbers.next().zip(numbers.next()).expect("a release starts with two numbers")
}

/// A setting of the kernel, or an empty string if this kernel does not have it.
fn read_setting(name: &str) -> String {
    let text = std::fs::read_to_string(format!("/proc/sys/kernel/{name}")).unwrap_or_default();
    text.trim().to_string()
}
