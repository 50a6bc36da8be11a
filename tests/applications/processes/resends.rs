//! A crash before the answer makes an input count twice, so the total never reaches its usual value.

use super::project::Project;
use aftermath_record::record::Status;

const SCENARIO: &str = r#"
[[nodes]]
role = "api"
start = 'exec python3 "$HERE/total.py"'

[inputs.payments]
http = "POST http://api:8000/payments"
count = 3

[outputs.total]
files = "total.txt"

[[fault]]
process-crash = { node = "api1" }
at = { step = "rename draft" }
for = "1s"
"#;

/// The status of the run, and its length in whole minutes.
fn run(way: &str) -> (Status, u64) {
    let scenario = format!("vars = {{ WAY = '{way}' }}\n{SCENARIO}");
    let record = Project::of_program("total.py", &scenario).run_once();
    (record.status, record.length_ns / 60_000_000_000)
}

#[test]
#[ignore = "gate"]
fn only_a_total_that_the_resend_explains_is_spared_the_long_wait() {
    assert_eq!(run("right"), (Status::Held, 2));
    assert_eq!(run("wrong"), (Status::Broken, 15));
    assert_eq!(run("repaired"), (Status::Held, 25));
}
