//! Sweeps of the images that `tests/images/build` has written to the folder `$AFTERMATH_IMAGES`.

use super::super::project::{Project, findings};
use crate::support::Scratch;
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

fn project() -> Project {
    let folder = Scratch::new("built-images");
    let images = std::env::var("AFTERMATH_IMAGES").expect("the step `images` of .ci/wide sets it");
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
