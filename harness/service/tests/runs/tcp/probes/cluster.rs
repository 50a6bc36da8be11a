//! Runs the probes on Linux, each in a cluster of two nodes. The nodes run this test program.

#![expect(clippy::disallowed_methods, reason = "real clusters run in real time")]

use super::script::{Peer, listen};
use super::table::{PROBES, find};
use super::{Fault, Probe};
use std::env::{current_exe, var};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const TEST: &str = "tcp::unmodified::probes::cluster::linux_gives_the_results_of_the_table";

/// The cluster's client only creates the file `start`, just before the clock of the faults starts.
const SCENARIO: &str = r#"
seeds = "0..1"

[[nodes]]
role = "near"
start = 'exec "$PROGRAM" --ignored --nocapture --exact "$TEST"'
ready = 'test -e "$RUN/$NAME"'

[[nodes]]
role = "far"
start = 'exec "$PROGRAM" --ignored --nocapture --exact "$TEST"'
ready = 'test -e "$RUN/$NAME"'

[client]
run = '''
echo '{"protocol":1}'
while read -r _; do
    [ -e "$RUN/start" ] || : >"$RUN/start"
    echo '{"type":"ok"}'
done'''

[workload]
kind = "ping"
rate_per_s = 1
"#;

#[test]
#[ignore = "takes 18 minutes and needs user namespaces: run `.ci/wide tcp`"]
fn linux_gives_the_results_of_the_table() {
    if let Ok(name) = var("PROBE") {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        return runtime.block_on(run_node(find(&name)));
    }
    let out = PathBuf::from(var("AFTERMATH_OUT").expect("AFTERMATH_OUT names a folder"));
    let mut runs: Vec<_> =
        PROBES.iter().map(|(name, probe)| (name, probe, start(name, probe, &out))).collect();
    runs.sort_by_key(|(_, probe, _)| probe.seconds);
    let mut failed = Vec::new();
    for (name, probe, mut run) in runs {
        let status = run.wait().unwrap();
        let results = fs::read_to_string(out.join(name).join("results")).unwrap_or_default();
        println!("{name}: {results} ({status})");
        if !status.success() || !agrees(&results, probe.results[0]) {
            failed.push(format!("{name}: expected {}", probe.results[0]));
        }
    }
    assert!(failed.is_empty(), "{failed:#?}");
}

fn start(name: &str, probe: &Probe, out: &Path) -> Child {
    let folder = out.join(name);
    let program = current_exe().unwrap();
    let mut scenario = format!("{SCENARIO}length = \"{}s\"\n\n", probe.seconds + 2);
    scenario += &format!("[vars]\nPROGRAM = {program:?}\nTEST = {TEST:?}\nPROBE = {name:?}\n");
    for &(fault, from, until) in probe.faults {
        let place = match fault {
            Fault::Partition => r#"between = ["near1", "far1"]"#,
            Fault::CutToServer => r#"from = "near1", to = "far1""#,
            Fault::CutToClient => r#"from = "far1", to = "near1""#,
            Fault::Crash | Fault::MachineLoss => r#"node = "far1""#,
        };
        let kind = fault.name();
        let length = until.min(probe.seconds + 1) - from;
        scenario += &format!(
            "\n[[fault]]\n{kind} = {{ {place} }}\nat = \"{from}s\"\nfor = \"{length}s\"\n"
        );
    }
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("probe.toml"), scenario).unwrap();
    // Clusters that start together delay each other's first steps.
    std::thread::sleep(Duration::from_secs(1));
    Command::new(var("AFTERMATH").expect("AFTERMATH names the program"))
        .args(["run", "probe.toml"])
        .stdout(Stdio::from(fs::File::create(folder.join("stdout")).unwrap()))
        .current_dir(folder)
        .spawn()
        .unwrap()
}

async fn run_node(probe: &Probe) {
    let [run, here, name] = ["RUN", "HERE", "NAME"].map(|name| var(name).unwrap());
    let start_file = Path::new(&run).join("start");
    let listener = (name == "far1").then(|| listen().unwrap());
    let is_restart = start_file.exists();
    fs::write(Path::new(&run).join(&name), "").unwrap();
    while !start_file.exists() {
        sleep(Duration::from_millis(20)).await;
    }
    let mut peer = Peer::new(Instant::now(), listener);
    if name == "near1" {
        let results = peer.run(probe.client, probe.seconds).await;
        fs::write(Path::new(&here).join("results"), results).unwrap();
    } else if !is_restart {
        peer.run(probe.server, probe.seconds).await;
    }
    std::future::pending().await
}

/// Times may differ by a second and 10 %, because the kernel rounds long timers up.
fn agrees(results: &str, expected: &str) -> bool {
    let [results, expected] = [results, expected].map(|calls| {
        let calls = calls.split(' ').map(|call| call.split_once('@').unwrap_or((call, "0")));
        calls.map(|(result, at)| (result, at.parse::<u32>().unwrap())).collect::<Vec<_>>()
    });
    results.len() == expected.len()
        && results
            .iter()
            .zip(expected)
            .all(|(a, b)| a.0 == b.0 && a.1.abs_diff(b.1) <= 1 + b.1 / 10)
}
