//! What the program says on a machine that lacks something. Each restriction is real, and applies
//! only to the processes of its test.

use super::project::Project;
use crate::support::{PROGRAM, Ran, assert_fits, finish, root};

const SWEEP: &[&str] = &["sweep", "shop.toml", "--case", "correct"];
const RUN: &[&str] = &["run", "shop.toml", "--case", "correct", "--seeds", "0..1"];
const LIST: &[&str] = &["list", "machine"];

const REAL_TIME: &str = "write `deterministic = false`";

/// Runs the program behind a command that restricts it.
fn behind(project: &Project, wrapper: &[&str], args: &[&str]) -> Ran {
    let mut command = project.command(wrapper[0]);
    command.args(&wrapper[1..]).arg(PROGRAM).args(args);
    finish(command)
}

/// Runs the program under a seccomp filter. `how` is the name of an error, or `KILL`.
fn refusing(project: &Project, how: &str, calls: &str, args: &[&str]) -> Ran {
    let script = root().join("tests/applications/processes/programs/refuse.py");
    behind(project, &["python3", script.to_str().unwrap(), how, calls], args)
}

#[test]
#[ignore = "gate"]
fn a_machine_that_lacks_nothing_says_so_only_when_it_is_asked() {
    let project = Project::shop();
    let ran = project.aftermath(LIST).exits(0);
    assert!(ran.stdout.starts_with("This machine can sweep"), "{}", ran.stdout);
    assert_fits(&ran, 80);
    assert!(!project.aftermath(&["list", "all"]).exits(0).stdout.contains("can sweep"));
}

#[test]
#[ignore = "gate"]
fn each_refused_call_is_named_with_the_remedy_for_its_error() {
    let project = Project::shop();
    for call in ["ptrace", "personality", "pidfd_getfd", "process_vm_readv"] {
        for how in ["EPERM", "KILL"] {
            let ran = refusing(&project, how, call, SWEEP).exits(2);
            ran.complains(&format!("refused: `{call}` (Operation not permitted)."));
            ran.complains("seccomp=unconfined").complains(REAL_TIME);
            assert!(!ran.stderr.contains("emulator"), "{}", ran.stderr);
        }
    }
    refusing(&project, "ENOSYS", "ptrace", LIST).exits(2).complains("Apple silicon");
}

#[test]
#[ignore = "gate"]
fn a_container_hears_all_that_it_lacks_at_once() {
    let project = Project::shop();
    project.edit("shop.toml", "[needs]", "[needs]\nabsent = 'apt install it'");
    for how in ["EPERM", "KILL"] {
        let ran = refusing(&project, how, "unshare,personality,pidfd_getfd", SWEEP).exits(2);
        ran.complains("lacks 3 things").complains("systempaths=unconfined");
        ran.complains("`personality`").complains("`pidfd_getfd`").complains("apt install it");
        assert!(!ran.stderr.contains(REAL_TIME), "real time needs namespaces too: {}", ran.stderr);
    }
}

#[test]
#[ignore = "gate"]
fn a_limit_of_no_namespaces_is_named() {
    // The limit belongs to the new user namespace, and ends with it.
    let script = r#"echo 0 >/proc/sys/user/max_user_namespaces; COLUMNS=80 exec "$@""#;
    let wrapper = ["unshare", "--user", "--map-root-user", "sh", "-ec", script, "sh"];
    let ran = behind(&Project::shop(), &wrapper, LIST).exits(2);
    ran.complains("lacks one thing").complains("sudo sysctl user.max_user_namespaces=");
    assert_fits(&ran, 80);
}

#[test]
#[ignore = "gate"]
fn a_folder_that_only_root_can_enter_is_named() {
    let project = Project::shop();
    // Only root can give a folder away. The script removes it, so that the test need not.
    let script = r#"[ "$(id -u)" = 0 ] || exec sudo -n sh -ec "$0" "$0" "$@"
        top=$PWD
        trap 'rm -rf "$top/home"' EXIT
        mkdir -m 750 home home/shop
        cp shop.* home/shop
        chmod 600 home/shop/shop.py
        chown -R 4711:4711 home
        cd home/shop
        "$@""#;
    for (args, count) in [(SWEEP, 3), (LIST, 2)] {
        let ran = behind(&project, &["sh", "-ec", script, script], args).exits(2);
        ran.complains("The nodes cannot read the scenario's folder").complains("/home is closed");
        assert_eq!(ran.stderr.matches("chmod o+x ").count(), 1, "{}", ran.stderr);
        assert_eq!(ran.stderr.matches("chmod o+rX").count(), count - 1, "{}", ran.stderr);
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_advice_for_a_refused_ptrace_works_and_does_not_lead_back() {
        let project = Project::impatient_shop();
        project.edit("shop.toml", "\nabout =", "\ndeterministic = false\nabout =");
        project.aftermath(SWEEP).exits(2).complains("add `--deterministic`");
        let ran = refusing(&project, "EPERM", "ptrace,personality", SWEEP).exits(2);
        ran.complains("none can run here");
        assert!(!ran.stderr.contains("add `--deterministic`"), "{}", ran.stderr);
        refusing(&project, "EPERM", "ptrace,personality", RUN).exits(0);
    }
}
