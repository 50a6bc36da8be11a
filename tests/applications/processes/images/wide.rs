//! Sweeps of the images that `tests/images/build` has written to the folder `$AFTERMATH_IMAGES`, and
//! the archive of a finding.

use super::super::project::{Project, findings};
use super::{saved, with_own_docker};
use crate::support::{Scratch, text_of};
use aftermath_record::record::Status;
use std::collections::BTreeSet;

const JOURNAL: &str = r#"
drain_within = "2s"
vars = { SYNC = "yes" }

[[nodes]]
role = "journal"
image = "static"

[inputs.lines]
http = "POST http://journal:8000/"
count = 3

[outputs.lines]
files = "data/journal.jsonl"
key = ["n"]
guarantee = "at-least-once"
"#;

const HOLDER: &str = r#"
drain_within = "3s"
vars = { HOLD = "no" }
servers.broker = { use = "rabbitmq", image = "rabbitmq:4", queues = ["orders"] }

[[nodes]]
role = "worker"
start = 'exec "$HERE/tools/python/bin/python" "$HERE/holder.py"'

[inputs.orders]
queue = "orders"
count = 6

[outputs.done]
files = "done.jsonl"
key = ["n"]
guarantee = "at-least-once"

[[fault]]
process-crash = { node = "worker" }
at = "150ms"
for = "100ms"
"#;

const CONTRACT: &str = r#"
drain_within = "30s"
inputs.orders = { http = "POST http://web:8000/", count = 2 }
outputs.orders = { files = "data/orders", guarantee = "at-least-once" }

[[nodes]]
role = "web"
image = "python:gosu"
entrypoint = "python3 /contract.py serve"
ready = "python3 /contract.py health"
volumes = ["/data", "./contract.py:/contract.py"]
tmpfs = ["/scratch"]
stop_signal = "SIGQUIT"
grace = "20s"
"#;

fn project() -> Project {
    let folder = Scratch::new("built-images");
    let images = std::env::var("AFTERMATH_IMAGES").expect("the step `images` of .ci/wide sets it");
    std::os::unix::fs::symlink(format!("{images}-tools"), folder.at("tools")).unwrap();
    std::os::unix::fs::symlink(images, folder.at("images")).unwrap();
    Project { folder }
}

#[test]
#[ignore = "wide"]
fn a_missing_sync_is_found_with_musl_and_in_a_static_program_without_a_shell() {
    for image in ["'musl'", "'static'\nready = '/journal ready'"] {
        let project = project();
        project.folder.write("app.toml", JOURNAL.replace("\"static\"", image));
        let sweep = ["sweep", "app.toml", "--faults", "power-loss"];
        project.aftermath(&sweep).exits(0);
        project.edit("app.toml", "\"yes\"", "'no'");
        project.aftermath(&sweep).exits(1);
        let lost = ["POST / from c1: lost lines", "answer POST / from c1: lost lines"];
        assert_eq!(findings(&project.records()), BTreeSet::from(lost.map(String::from)));
    }
}

#[test]
#[ignore = "wide"]
fn a_container_keeps_the_contract_of_the_manual() {
    let project = project();
    project
        .folder
        .write("contract.py", text_of("tests/applications/processes/programs/contract.py"));
    project.folder.write("app.toml", CONTRACT);
    let sweep = ["sweep", "app.toml", "--faults", "process-stop", "--step", "answer"];
    project.aftermath(&sweep).exits(0);
    project.edit("app.toml", "grace = \"20s\"", "");
    project.aftermath(&sweep).exits(1);
}

#[test]
#[ignore = "wide"]
fn a_message_that_a_consumer_holds_at_a_rabbitmq_image_is_stuck_and_not_lost() {
    let project = project();
    project.folder.write("holder.py", text_of("tests/applications/processes/programs/holder.py"));
    project.folder.write("app.toml", HOLDER);
    assert_eq!(project.run_once().status, Status::Held);
    project.edit("app.toml", "\"no\"", "'yes'");
    let ran = project.aftermath(&["run", "app.toml", "--seeds", "0..1"]);
    assert_eq!(project.records()[0].status, Status::Inconclusive);
    assert!(ran.stdout.contains("acknowledged"), "{}", ran.stdout);
}

#[test]
#[ignore = "wide"]
fn a_finding_replays_from_its_archive_only_with_the_same_image() {
    let project = super::project();
    project.edit("app.toml", "ACK_FIRST = \"\"", "ACK_FIRST = 'yes'");
    project.folder.write("key", "abc\n");
    project.edit("app.toml", "\"shared:/shared\"]", "'shared:/shared', './key:/run/secrets/key']");
    let sweep = ["sweep", "app.toml", "--faults", "process-crash", "--step", "truncate"];
    with_own_docker(&project, &sweep).exits(1);
    let broken = project.records().into_iter().find(|record| record.counts.lost > 0).unwrap();
    let mut packing: Vec<&str> = broken.replay.split(' ').skip(1).collect();
    packing.extend(["--archive", "lost.tar.gz", "--share", "."]);
    let packed = with_own_docker(&project, &packing).exits(0);
    assert!(packed.unwrapped().contains("conf/schema"), "{}{}", packed.stdout, packed.stderr);

    let receiver = Project { folder: Scratch::new("images-receiver") };
    let archive = project.folder.at("lost.tar.gz");
    let replay = ["replay", &archive, "--trust"];
    with_own_docker(&receiver, &replay).exits(2).complains("docker pull worker:1");
    let original = saved::worker(saved::OWN, "hello");
    let manifest = text_of(&receiver.folder.at("aftermath-replay/unpacked-archive/finding.json"));
    assert!(manifest.contains(&original.digest), "{manifest}");
    assert_eq!(
        text_of(&receiver.folder.at("aftermath-replay/unpacked-archive/files/key")),
        "xxx\n"
    );

    receiver.folder.write("images.tar", saved::worker(saved::OWN, "other").archive);
    with_own_docker(&receiver, &replay).exits(2).complains("--use worker:1=worker:1");
    with_own_docker(&receiver, &[&replay[..], &["--use", "worker:1=worker:1"]].concat()).exits(1);
    receiver.folder.write("images.tar", original.archive);
    let ran = with_own_docker(&receiver, &replay).exits(1);
    assert!(ran.unwrapped().contains("with the sender's trace"), "{}", ran.stdout);
}
