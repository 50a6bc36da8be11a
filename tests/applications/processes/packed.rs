//! A sweep of a program whose outputs are gzip files.

use super::project::{Project, findings};

const SCENARIO: &str = r#"
drain_within = "3s"
nodes = [{ role = "api", start = 'exec python3 -S "$HERE/exporter.py"' }]
inputs.orders = { http = "POST http://api:8000/orders", count = 3 }
outputs.exports = { files = "out/*.csv.gz", key = ["id"] }
"#;

fn project(design: &str) -> Project {
    Project::of_program("exporter.py", &format!("vars.DESIGN = '{design}'\n{SCENARIO}"))
}

#[test]
#[ignore = "gate"]
fn a_crash_tears_a_gzip_file_only_if_it_is_written_in_place() {
    let sweep = ["sweep", "app.toml", "--faults", "process-crash"];
    project("rename").aftermath(&sweep).exits(0);

    let in_place = project("in place");
    let ran = in_place.aftermath(&sweep).exits(1);
    assert!(ran.stdout.contains("#torn"), "{}", ran.stdout);
    let findings = findings(&in_place.records());
    assert!(findings.iter().any(|finding| finding.ends_with(": lost exports")), "{findings:?}");
}
