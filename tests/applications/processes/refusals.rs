//! An input that is refused after a crash is sent again, however short `drain_within` is.

use super::project::Project;
use crate::support::{Scratch, text_of};
use aftermath_record::record::{Record, Time};

const SCENARIO: &str = r#"
drain_within = "3s"
seeds = "0..1"
servers.bank = { use = "http", idempotency_header = "Idempotency-Key" }
nodes = [{ role = "api", start = 'exec python3 -S "$HERE/locks.py"' }]
inputs.orders = { http = "POST http://api:8000/orders", count = 4 }
outputs.charges.calls = "POST /charges"
outputs.orders = { sqlite = "app.db", sql = "select id from orders" }

[[fault]]
process-crash = { node = "api1" }
at = { step = "POST /charges to bank1", nth = 2 }
for = "1s"
"#;

fn run_with_lease(seconds: u32, exit_code: i32) -> Record {
    let project = Project { folder: Scratch::new("locks") };
    project.folder.write("locks.py", text_of("tests/applications/processes/programs/locks.py"));
    project.folder.write("locks.toml", format!("vars.LEASE = {seconds}\n{SCENARIO}"));
    project.aftermath(&["run", "locks.toml"]).exits(exit_code);
    project.records().remove(0)
}

#[test]
#[ignore = "gate"]
fn a_mark_that_expires_delays_one_order() {
    let record = run_with_lease(20, 0);
    let application = record.application().unwrap();
    assert_eq!(application.acknowledged, 4);
    let Time::Ns(recovery_ns) = application.outputs[1].recovery_time else { panic!("{record:?}") };
    assert!((20..=42).contains(&(recovery_ns / 1_000_000_000)), "{recovery_ns}");
}

#[test]
#[ignore = "gate"]
fn a_mark_that_stays_leaves_a_charge_without_an_order() {
    let record = run_with_lease(100_000, 1);
    let causes = [
        "orders-2 is in charges, but has no row in orders",
        "orders-2 was still refused long after the fault (HTTP status 409)",
    ];
    assert_eq!(record.application().unwrap().causes, causes);
}
