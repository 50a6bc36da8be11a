//! The `Host` of a request, and forms that are uploaded in parts.

use super::project::Project;
use aftermath_record::record::Status;

const SCENARIO: &str = r#"
drain_within = "2s"
vars.ALLOWED = "web:8000"
servers.partner = "http"
nodes = [{ role = "web", start = 'exec /usr/bin/python3 -S "$HERE/uploads.py"' }]
fault = [{ process-crash = { node = "web" }, at = "50ms", for = "10ms" }]

[inputs.files]
http = "POST http://web:8000/"
headers = { Content-Type = "multipart/form-data" }
form = { order = "{n}", scan = { filename = "{n}.txt", base64 = "dHVsaXBz" } }
count = 2

[outputs.files]
calls = "POST /files"
key = ["order"]
rows = [
    { order = 1, scan = "tulips", "scan.filename" = "1.txt" },
    { order = 2, scan = "tulips", "scan.filename" = "2.txt" },
]
"#;

#[test]
#[ignore = "gate"]
fn an_upload_has_the_host_of_its_url_of_its_node_or_of_its_header() {
    let project = Project::of_program("uploads.py", SCENARIO);
    assert_eq!(project.run_once().status, Status::Held);
    project.edit("app.toml", "\"web:8000\"", "'web1:8000'");
    assert_eq!(project.run_once().status, Status::Held);
    project
        .aftermath(&["sweep", "app.toml", "--faults", "process-crash", "--step", "HEAD"])
        .exits(0);
    project.edit("app.toml", "'web1:8000'", "'shop.example'");
    let refused = project.aftermath(&["run", "app.toml", "--seeds", "0..1"]).exits(1);
    assert!(refused.unwrapped().contains("0 of 2 inputs acknowledged"), "{}", refused.stdout);
    project.edit("app.toml", "headers = {", "headers = { Host = 'shop.example',");
    assert_eq!(project.run_once().status, Status::Held);
}
