//! What the archive of an application's finding gives away. Each private text has the word PRIVATE.

use super::project::Project;
use crate::support::{PROGRAM, Ran, Scratch, finish, text_of};
use aftermath_record::record::Status;
use flate2::read::GzDecoder;
use std::fs::{self, File};
use std::io::Read;

const SCENARIO: &str = r#"
drain_within = "2s"
nodes = [{ role = "api", start = 'REGION="$SHOP_REGION" exec python3 -BS "$HERE/notary.py"' }]
inputs.orders = { http = "POST http://api:8000/orders", file = "orders.csv" }
outputs.orders = { files = "orders.jsonl", key = ["id"], end_to_end = true }
"#;

const KEY: &str = "-----BEGIN PRIVATE KEY-----\nPRIVATEkey0123456789\n-----END PRIVATE KEY-----\n";

/// A repository in the folder `shop`, with the command that replays its finding.
struct Sender {
    project: Project,
    replay: Vec<String>,
}

impl Sender {
    fn new(needs_customers: &str) -> Sender {
        let project = Project { folder: Scratch::new("archives") };
        fs::create_dir(project.folder.at("shop")).unwrap();
        let files = [
            ("notary.py", text_of("tests/applications/processes/programs/notary.py")),
            ("app.toml", format!("vars.NEEDS_CUSTOMERS = '{needs_customers}'\n{SCENARIO}")),
            ("orders.csv", "item\ntea\nrice\n".to_string()),
            ("signing.pem", KEY.to_string()),
            ("settings.env", "HOOK=\n".to_string()),
        ];
        for (name, text) in files {
            project.folder.write(&format!("shop/{name}"), text);
        }
        for arguments in [["init", "--quiet"], ["add", "."]] {
            let mut git = project.command("git");
            git.current_dir(project.folder.at("shop")).args(arguments);
            finish(git).exits(0);
        }
        project.folder.write("shop/settings.env", "HOOK=PRIVATEhook\n");
        project.folder.write("shop/customers.csv", "mail\nPRIVATEmail@example.com\n");
        project.folder.write("elsewhere.txt", "PRIVATEelsewhere");

        let mut sender = Sender { project, replay: Vec::new() };
        let sweep = ["sweep", "shop/app.toml", "--faults", "process-crash", "--fail-fast"];
        sender.aftermath(&sweep).exits(1);
        let records = sender.project.records();
        let broken = records.iter().find(|record| record.status == Status::Broken).unwrap();
        sender.replay = broken.replay.split(' ').skip(1).map(String::from).collect();
        sender
    }

    fn aftermath(&self, args: &[&str]) -> Ran {
        let mut command = self.project.command(PROGRAM);
        command.env("SHOP_REGION", "PRIVATEregion").args(args);
        finish(command)
    }

    /// Writes `f.tar.gz`, and returns what was printed and the whole text of the archive.
    fn archive(&self, options: &[&str]) -> (String, String) {
        let replay = Vec::from_iter(self.replay.iter().map(String::as_str));
        let ran = self.aftermath(&[&replay[..], &["--archive", "f.tar.gz"], options].concat());
        let printed = ran.exits(0).unwrapped();
        let mut bytes = Vec::new();
        let file = File::open(self.project.folder.at("f.tar.gz")).unwrap();
        GzDecoder::new(file).read_to_end(&mut bytes).unwrap();
        (printed, String::from_utf8_lossy(&bytes).into_owned())
    }
}

#[track_caller]
fn assert_has_only(archive: &str, shared: &[&str]) {
    let all = ["key", "hook", "mail", "elsewhere", "region"];
    let found = all.into_iter().filter(|word| archive.contains(&format!("PRIVATE{word}")));
    assert_eq!(Vec::from_iter(found), shared);
}

#[test]
#[ignore = "gate"]
fn an_archive_has_only_what_git_has_or_the_sender_has_named() {
    let sender = Sender::new("");
    let (printed, archive) = sender.archive(&[]);
    assert_has_only(&archive, &[]);
    assert!(archive.contains("NEEDS_CUSTOMERS\"] and") && archive.contains("disks/end"));
    let left_out = printed.split_once("It leaves out").unwrap().1;
    for name in ["customers.csv", "settings.env", "signing.pem", "elsewhere.txt", "$SHOP_REGION"] {
        assert!(left_out.contains(name), "{printed}");
    }
    let replayed = sender.project.aftermath(&["replay", "f.tar.gz", "--trust"]).exits(1);
    replayed.complains("$HERE/customers.csv");
    assert!(replayed.unwrapped().contains("with the sender's trace"), "{}", replayed.stdout);

    let shares = ["--share", "shop", "--share", "$SHOP_REGION"];
    assert_has_only(&sender.archive(&shares).1, &["hook", "mail", "region"]);
    assert_has_only(&sender.archive(&["--keep-secrets"]).1, &["key"]);
}

#[test]
#[ignore = "gate"]
fn a_run_that_needs_a_private_file_is_sent_without_its_evidence_and_can_be_supplied() {
    let sender = Sender::new("yes");
    let (printed, archive) = sender.archive(&[]);
    assert_has_only(&archive, &[]);
    assert!(printed.contains("NO logs") && printed.contains("--use .=FOLDER"), "{printed}");
    assert!(printed.contains("--use elsewhere.txt=PATH"), "{printed}");
    assert!(!archive.contains("finding/disks"));

    let replay = ["replay", "f.tar.gz", "--trust"];
    let refused = sender.project.aftermath(&replay).exits(2);
    refused.complains("$HERE/customers.csv").complains("$SHOP_REGION").complains("--use");
    let supplied = sender.aftermath(&[&replay[..], &["--use", ".=shop"]].concat()).exits(1);
    assert!(supplied.unwrapped().contains("with the sender's trace"), "{}", supplied.stdout);
    let unpacked = sender.project.folder.at("aftermath-replay/unpacked-archive/files");
    assert_eq!(text_of(&format!("{unpacked}/customers.csv")), "");

    sender.project.folder.write("mine.csv", "mail\nbob@example.com\n");
    sender.aftermath(&[&replay[..], &["--use", "customers.csv=mine.csv"]].concat()).exits(1);

    fs::remove_file(sender.project.folder.at("elsewhere.txt")).unwrap();
    sender.project.aftermath(&replay).exits(2).complains("elsewhere.txt");
}
