//! Bad set-ups get an error that says what to do, and no verdict.

use super::fixture::{Fixture, MS, log, node};
use serde_json::json;

/// For errors that come when `ready_within` has passed.
fn impatient() -> Fixture {
    let mut fixture = Fixture::new();
    fixture.role().ready_within_ns = 2000 * MS;
    fixture
}

pub fn bad_plans_and_missing_programs_are_rejected_before_a_run() {
    let mut fixture = Fixture::new();
    fixture.spec.needs.insert("sh".into(), "it is there".into());
    fixture.spec.needs.insert("no-such-server".into(), "apt install server".into());
    fixture.fails_with(&["`no-such-server` is not installed: apt install server"]);

    let mut fixture = Fixture::new();
    fixture.role().private = vec!["/no/such/folder".into()];
    fixture.fails_with(&["/no/such/folder does not exist"]);
    fixture.fault(json!({ "pause": {} }), node("n4"));
    fixture.fails_with(&["`n4`", "the nodes are n1, n2, n3"]);
    fixture.role().name = "c".into();
    fixture.fails_with(&["two hosts are called c1"]);

    let mut fixture = Fixture::new();
    fixture.fault(json!({ "storage-lose": {} }), node("n1"));
    fixture.fails_with(&["`storage-lose` is not supported", "`power-loss`"]);
}

pub fn a_node_that_does_not_start_is_reported_with_its_log() {
    let mut fixture = Fixture::new();
    fixture.role().start = "no-such-server".into();
    fixture.role().restart_ns = Some(MS);
    fixture.fails_with(&["status 127 (a program was not found", "no-such-server: "]);
    fixture.role().restart_ns = None;
    fixture.role().start = "echo first; echo bad option >&2; exit 2".into();
    fixture.fails_with(&["exited with status 2", ".log ends with:\n    first\n    bad option"]);
    fixture.role().start = "sleep 600 &".into();
    fixture.fails_with(&["must stay in the foreground"]);
    fixture.role().prepare = Some("echo no disk; false".into());
    fixture.fails_with(&["`prepare` exited with status 1", "no disk"]);

    let mut fixture = impatient();
    fixture.role().start = "head -c 5000000 /dev/zero; echo; echo still loading; sleep 600".into();
    fixture.role().ready = Some("echo refused >&2; false".into());
    fixture.fails_with(&["was not ready within 2s", "still loading", "status 1\n    refused"]);
}

pub fn failed_scripts_and_a_missing_leader_are_reported() {
    let mut fixture = Fixture::new();
    fixture.script("n2", "echo cannot promote; exit 4");
    fixture.fails_with(&["the command of fault 1 exited with status 4 on n2", "cannot promote"]);
    fixture.role().setup = Some("echo no schema; false".into());
    fixture.fails_with(&["`setup` of the node n1 exited with status 1", "no schema"]);

    let mut fixture = impatient();
    fixture.role().ready = None;
    fixture.role().setup = Some("sleep 600".into());
    fixture.fails_with(&["`setup` of the node n1 timed out after 2s"]);
    fixture.role().setup = None;
    fixture.fails_with(&["no node became the leader within 2s"]);
    fixture.role().leads = Some("true".into());
    fixture.fails_with(&["several nodes (n1, n2, n3)"]);
}

pub fn a_client_that_breaks_the_protocol_is_reported() {
    let mut fixture = Fixture::new();
    for (script, error) in [
        ("echo connected", "with `connected`: that is no JSON object"),
        (r#"echo '{"id":99,"type":"ok"}'; continue"#, "`id` must be 1"),
        (r#"echo '{"type":"ok"}'"#, "without a request"),
        ("cat /dev/zero", "a line of more than 32 MiB"),
        ("echo Traceback >&2; exit 1", "exited with status 1; a client must keep running"),
        ("case $line in *final*) exit 5 ;; esac", "exited with status 5"),
    ] {
        fixture.on_request(script);
        fixture.fails_with(&["the client c", error]);
    }
    fixture.spec.client.run = "no-such-client".into();
    fixture.fails_with(&["status 127", "no-such-client: "]);
    fixture.spec.client.run = "echo hello; sleep 600".into();
    fixture.fails_with(&[r#"printed `hello` instead of {"protocol":1}"#]);

    let mut fixture = impatient();
    fixture.role().ready = None;
    fixture.role().leads = None;
    fixture.on_request(r#"echo '{"type":"fail","error":"read-only"}'; continue"#);
    fixture.fails_with(&["no write was acknowledged within 2s", "`add` failed: read-only"]);
    fixture.spec.client.run = "sleep 600".into();
    fixture.fails_with(&["did not print", "flush stdout"]);
}

pub fn a_client_that_never_answers_is_reported_after_three_timeouts() {
    let mut fixture = Fixture::new();
    fixture.plan.timeout_ns = 1000 * MS;
    fixture.spec.client.count = 1;
    let count = r#"echo >> "$RUN/tries"; n=$(wc -l < "$RUN/tries"); echo "try $n" >&2"#;
    // An answer starts the count again.
    let fail = r#"[ "$n" != 3 ] || { echo '{"type":"fail"}'; continue; }"#;
    fixture.on_request(&format!(r#"{count}; {fail}; [ "$n" = 7 ] || sleep 600"#));
    let error = "did not answer `add` within 1s (`client.timeout`), 3 times in a row";
    fixture.fails_with(&[error, "flush stdout", "try 6"]);
}

/// A node is such a machine: as in a container, parts of its /proc are covered, so that a sandbox
/// inside it may not mount another.
pub fn restricted_namespaces_are_reported_with_the_remedies() {
    let mut fixture = Fixture::new();
    fixture.script("n1", r#"fails "$AFTERMATH" record"#);
    let error = log(&fixture.record(), "n1");
    assert!(error.contains("restricted") && error.contains("systempaths=unconfined"), "{error}");
}
