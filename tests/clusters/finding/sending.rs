//! A finding is written by one user, and replayed in another folder with other variables.

use crate::support::{PROGRAM, Ran, Scratch, command, files_of, finish, root};
use std::fs;

/// Runs aftermath in the folder of a user, who has a `HOME` and a `PATH` of their own.
fn as_user(scratch: &Scratch, user: &str, args: &[&str]) -> Ran {
    let home = scratch.at(user);
    fs::create_dir_all(&home).unwrap();
    let mut aftermath = command(PROGRAM);
    aftermath.current_dir(&home).env("HOME", &home).env("USER", user);
    aftermath.env("PATH", format!("{home}/bin:/usr/bin:/bin")).args(args);
    finish(aftermath)
}

/// Gives Alice the scenario, with a file beside it that no run touches.
fn sender() -> Scratch {
    let scratch = Scratch::new("finding");
    fs::create_dir(scratch.at("alice")).unwrap();
    let store = root().join("tests/clusters/finding/store");
    for (name, bytes) in files_of(store.to_str().unwrap()) {
        scratch.write(&format!("alice/{name}"), bytes);
    }
    scratch.write("alice/diary.txt", "private");
    scratch
}

fn archive(scratch: &Scratch, case: &str, seed: u64, options: &[&str]) -> Ran {
    let seed = seed.to_string();
    let run = ["replay", "cluster.toml", "--case", case, "--seed", &seed, "--share", "."];
    as_user(scratch, "alice", &[&run[..], options, &["--archive", "../finding.tar.gz"]].concat())
}

#[test]
#[ignore = "gate"]
fn a_race_repeats_with_its_trace_when_the_folder_of_the_sender_is_gone() {
    let scratch = sender();
    let mut attempts = (0..20).map(|seed| archive(&scratch, "race", seed, &["--keep-secrets"]));
    let written = attempts.find(|ran| !ran.stderr.contains("the run is held"));
    let written = written.expect("some seed shows the race").exits(0);
    // Listing the files, copying the disks and the mounts must not change the run.
    assert!(written.stdout.contains("with the same trace hash"), "{}", written.stdout);

    fs::remove_dir_all(scratch.at("alice")).unwrap();
    let replay = ["replay", "../finding.tar.gz", "--trust"];
    let ran = as_user(&scratch, "bartholomew", &replay).exits(1);
    ran.complains("This machine has the sender's build");
    assert!(ran.stdout.contains("repeated, with the sender's trace"), "{}", ran.stdout);
    assert!(!scratch.path().join("alice").exists());
}

#[test]
fn a_cluster_in_real_time_is_not_archived() {
    let scratch = sender();
    let text = fs::read_to_string(scratch.at("alice/cluster.toml")).unwrap();
    scratch.write("alice/cluster.toml", text.replace("deterministic = true", ""));
    archive(&scratch, "race", 0, &[]).exits(2).complains("add --deterministic");
}

#[test]
fn an_archive_replaces_no_other_file() {
    let scratch = sender();
    let file = scratch.write("finding.tar.gz", "mine");
    archive(&scratch, "race", 0, &[]).exits(2).complains("which aftermath did not write");
    assert_eq!(std::fs::read_to_string(file).unwrap(), "mine");
}

mod wide {
    use super::*;
    use crate::clusters::finding::{files_in, sample};

    #[test]
    #[ignore = "wide"]
    fn an_archive_has_the_evidence_and_nothing_private() {
        let scratch = sender();
        let written = archive(&scratch, "no sync", 0, &[]).exits(0);
        assert!(written.stdout.contains("in vars.STORE_PASSWORD, $HERE/client.py."));
        let path = scratch.path().join("finding.tar.gz");
        assert!(path.metadata().unwrap().len() < 30_000, "the zeros of the log take no room");

        let files = files_in(&path);
        let text = |name: &str| String::from_utf8_lossy(&files[name]).replace('\0', "");
        let own: Vec<&str> = files.keys().filter_map(|name| name.strip_prefix("files/")).collect();
        assert_eq!(own, ["client.py", "notes.txt", "server.py"]);
        assert_eq!(text("files/notes.txt"), "");
        for name in files.keys() {
            assert!(!text(name).contains("correct-horse"), "{name} has the password");
        }

        // The power loss takes the numbers that were never synced.
        let numbers = |when| text(&format!("disks/fault-1/{when}/n1/log")).split(' ').count();
        assert!(numbers("before") > numbers("after"));
        let timeline = text("timeline.log");
        let lines =
            ["the password is xxxxxxxxxxxxx", "[call] add(", "fault 1, power-loss of n1, starts"];
        let positions =
            lines.map(|line| timeline.find(line).unwrap_or_else(|| panic!("{timeline}")));
        assert!(positions.is_sorted(), "{timeline}");
    }

    #[test]
    #[ignore = "wide"]
    fn an_archive_of_the_first_format_repeats_and_a_run_that_holds_is_no_pass() {
        let scratch = Scratch::new("finding-sample");
        let sample = sample();
        let ran =
            as_user(&scratch, "bob", &["replay", sample.to_str().unwrap(), "--trust"]).exits(1);
        assert!(ran.stdout.contains(") repeated, with"), "{}", ran.stdout);

        // Without its defect the store holds. The manifest lists no program, so none differs.
        let folder = "bob/aftermath-replay/unpacked-archive";
        let read =
            |name: &str| fs::read_to_string(scratch.at(&format!("{folder}/{name}"))).unwrap();
        let mut manifest: serde_json::Value = serde_json::from_str(&read("finding.json")).unwrap();
        manifest["programs"] = serde_json::json!([]);
        scratch.write(&format!("{folder}/finding.json"), manifest.to_string());
        let corrected = read("scenario.toml").replace("no-sync", "none");
        scratch.write(&format!("{folder}/scenario.toml"), corrected);
        let replay = ["replay", &scratch.at(folder), "--trust", "--further-seeds", "1"];
        let ran = as_user(&scratch, "bob", &replay).exits(3);
        assert!(ran.stdout.contains("did not repeat in 2 runs"), "{}", ran.stdout);
    }

    #[test]
    #[ignore = "wide"]
    fn prepared_data_is_made_from_the_files_of_the_archive() {
        let scratch = sender();
        // Like Kafka's recipe, this one depends on a file that the archive does not have.
        let recipe = "port = 7001\n\
                      data = 'cat \"$HERE/items.txt\" >catalog'\n\
                      depends_on = 'echo \"$HERE/diary.txt\"'\n\
                      start = 'echo \"it has $(cat catalog)\"; exec sleep 1000'\n\
                      ready = 'true'\n";
        scratch.write("alice/catalog.toml", recipe);
        scratch.write("alice/items.txt", "apples");
        let cluster = fs::read_to_string(scratch.at("alice/cluster.toml")).unwrap();
        scratch.write("alice/cluster.toml", cluster + "\n[servers]\ncatalog = 'catalog.toml'\n");

        let cached =
            ["replay", "cluster.toml", "--case", "no sync", "--seed", "0", "--format=json"];
        let cached = as_user(&scratch, "alice", &cached).exits(1);
        let record: serde_json::Value = serde_json::from_str(&cached.stdout).unwrap();
        let written = archive(&scratch, "no sync", 0, &["--keep-secrets"]).exits(0);
        let same = format!("the same trace hash {}", record["trace_hash"].as_str().unwrap());
        assert!(written.stdout.contains(&same), "{}", written.stdout);

        let files = files_in(&scratch.path().join("finding.tar.gz"));
        assert_eq!(files["files/items.txt"], b"apples");
        assert!(!files.contains_key("files/diary.txt"));
        assert!(String::from_utf8_lossy(&files["timeline.log"]).contains("it has apples"));
    }

    #[test]
    #[ignore = "wide"]
    fn the_run_of_an_archive_can_be_stopped() {
        let scratch = Scratch::new("finding-stop");
        let sample = sample();
        let replay = ["replay", sample.to_str().unwrap(), "--trust", "--stop-at", "500us"];
        let look = ["--then", "test -f \"$DIR_n1/log\" && test -d \"/proc/${PID_n1:?}\""];
        as_user(&scratch, "bob", &[&replay[..], &look].concat()).exits(0);
    }
}
