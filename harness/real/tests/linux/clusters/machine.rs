//! What the tests of clusters need of the machine.
//!
//! A bug in the backend must not pass for a restriction and get the tests ignored. So every reason
//! to ignore them rests on evidence from outside the backend.

use super::fixture::Fixture;
use super::setups::assert_has_remedies;
use std::process::Command;
use std::sync::LazyLock;

/// A cluster needs user namespaces.
pub fn can_run_clusters() -> Result<(), &'static str> {
    static HAS_NAMESPACES: LazyLock<bool> = LazyLock::new(has_namespaces);
    if *HAS_NAMESPACES { Ok(()) } else { Err("user namespaces are restricted on this machine") }
}

/// Whether the backend can make a sandbox. If it cannot, this asserts that `unshare` cannot either
/// and that the backend's error has remedies, and prints that error.
fn has_namespaces() -> bool {
    let Err(error) = Fixture::new().check() else { return true };
    let unshare = Command::new("unshare").args(["-Urnpf", "--mount-proc", "true"]).output();
    assert!(!unshare.is_ok_and(|output| output.status.success()), "`unshare` works: {error}");
    assert_has_remedies(&error.to_string());
    eprintln!("the tests of clusters are ignored: {error}");
    false
}

/// A cluster in virtual time also needs a platform that the tracer supports.
pub fn can_run_in_virtual_time() -> Result<(), &'static str> {
    if !cfg!(all(target_arch = "x86_64", target_env = "gnu")) {
        return Err("virtual time needs x86_64 and glibc");
    }
    can_run_clusters()
}
