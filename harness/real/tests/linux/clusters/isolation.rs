//! What commands see of the machine, and what a run leaves on it.

use super::super::{Place, kills};
use super::fixture::{Fixture, MS, log, node};
use super::verdicts::CASES;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::json;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

/// With this argument, the test program makes one run in place of aftermath.
pub const COMMAND: &str = "record";

pub fn nodes_have_no_route_out_and_no_access_to_the_kernel() {
    let mut fixture = Fixture::new();
    fixture.script(
        "n2",
        r#"[ "$(tail -n +2 /proc/net/route | cut -f 1-3 | xargs)" = "eth0 00004D0A 00000000" ]
        [ "$(grep -l . /sys/class/net/*/carrier 2> /dev/null | cut -d / -f 5 | xargs)" = "eth0 lo" ]
        fails grep -sv ' lo$' /proc/net/ipv6_route
        fails grep -s . /etc/resolv.conf
        [ "$(ls /run | xargs)" = "aftermath lock" ]
        [ -z "$(find /dev -type b -o -name 'watchdog*' -o -name kmsg)" ]
        [ ! -e /proc/sysrq-trigger ] || [ -c /proc/sysrq-trigger ]
        fails test -w /proc/sys/vm/swappiness
        fails test -w /proc/sys/kernel/panic
        fails test -w /sys/class/net/eth0/mtu
        fails test -w /sys/fs/cgroup
        test -w /proc/sys/net/ipv4/ip_forward
        fails sh -c 'env | grep -i "^[a-z]*_proxy="'"#,
    );
    assert_eq!(fixture.record().faults[0].effects, ["n2 ran the command"]);
}

pub fn nodes_do_not_inherit_the_descriptors_of_the_caller() {
    let place = Place::new("cluster-inherited");
    for name in ["fsync.toml", "store.py", "client.py"] {
        place.write(name, &std::fs::read_to_string(Path::new(CASES).join(name)).expect("a case"));
    }
    let mut command = Command::new("sh");
    command.args(["-c", "exec \"$0\" run fsync.toml 7>times.txt"]).current_dir(&place.0);
    command.arg(std::env::current_exe().expect("it runs")).env("TMPDIR", place.temporary());
    let output = command.output().expect("it can be started");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && !text.contains("times.txt"), "{output:?}");
}

pub fn commands_get_their_variables_user_and_files() {
    let folder = format!("/tmp/aftermath-test-{}", std::process::id());
    std::fs::create_dir_all(&folder).expect("/tmp is writable");
    std::fs::write(format!("{folder}/file"), "").expect("it is writable");
    let name = folder.trim_start_matches("/tmp/");
    for (here, file) in [(folder.as_str(), "file".to_string()), ("/tmp", format!("{name}/file"))] {
        let mut fixture = Fixture::new();
        fixture.spec.folder = here.into();
        fixture.spec.vars.insert("TEXT".into(), "'; $(exit 1) \"".into());
        fixture.spec.vars.insert("FILE".into(), file);
        fixture.role().uid = Some(1000);
        fixture.role().prepare = Some("id -u > /run/prepared".into());
        fixture.on_request(r#"echo "$NAME $IP $NODE $NODE_IP" >&2"#);
        fixture.script(
            "n2",
            r#"test -e "$HERE/$FILE"; [ "$PWD" = "$DIR" ]; touch /run/x /tmp/x /dev/shm/x; set +x
            echo "$NAME $(uname -n) $ROLE $I $IP $NODES $SEED $(id -u) $(cat /run/prepared) $TEXT""#,
        );
        let recorded = fixture.record();
        let n2 = log(&recorded, "n2");
        assert!(n2.contains("n2 n2 n 2 10.77.0.2 n1 n2 n3 1 1000 0 '; $(exit 1) \"\n"), "{n2}");
        assert!(log(&recorded, "c1").starts_with("c1 10.77.0.101 n1 10.77.0.1\n"));
    }
    std::fs::remove_dir_all(folder).expect("it is ours");
}

/// A run with daemons, a read-only folder, and nodes that are paused and restarted.
pub fn main() -> ! {
    let mut fixture = Fixture::new();
    fixture.role().prepare = Some("mkdir -p locked/in; chmod 500 locked; (sleep 600 &)".into());
    // The nodes do not inherit it, and the test finds processes by it.
    let temporary = std::env::temp_dir().display().to_string();
    fixture.spec.vars.insert("TMPDIR".into(), temporary);
    fixture.plan.set_length(2000 * MS);
    fixture.fault(json!({ "pause": {} }), node("n3"));
    fixture.fault(json!({ "machine-loss": {} }), node("n2")).for_ns = Some(200 * MS);
    fixture.fault(json!({ "clock-drift": {} }), node("n3"));
    fixture.fault(json!({ "storage-full": {} }), node("n3"));
    fixture.fault(json!({ "power-loss": {} }), node("n1")).for_ns = Some(200 * MS);
    fixture.record();
    std::process::exit(0);
}

fn start(place: &Place) -> Child {
    let mut command = Command::new(std::env::current_exe().expect("it runs"));
    command.arg(COMMAND).env("TMPDIR", place.temporary()).stdin(Stdio::null()).process_group(0);
    command.spawn().expect("it can be started")
}

pub fn a_finished_or_killed_run_leaves_nothing() {
    let place = Place::new("cluster-killed");
    assert!(start(&place).wait().expect("it is a child").success());
    place.is_empty();
    for nth in 0..kills() {
        let mut child = start(&place);
        // Over the probe, the start of the nodes, the faults and the restart.
        sleep(Duration::from_millis(nth * 149 % 1500));
        // The whole group, as a terminal or a CI runner would.
        let group = Pid::from_raw(child.id() as i32).expect("it runs");
        kill_process_group(group, Signal::KILL).expect("it runs");
        child.wait().expect("it is a child");
        place.is_empty();
    }
}
