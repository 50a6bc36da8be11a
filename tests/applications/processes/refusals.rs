//! An input that is refused after a crash is sent again, however short `drain_within` is.

use super::project::Project;
use crate::support::{Scratch, text_of};
use aftermath_record::evidence::Unproven;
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

/// The second order, if it was placed after both of its neighbours. That happens neither in the order
/// of the inputs nor in its reverse.
const OVERTAKEN: &str = "select id, id = 'orders-2' and 2 = (select count(*) from orders earlier \
    where earlier.rowid < orders.rowid and earlier.id in ('orders-1', 'orders-3')) as is_overtaken \
    from orders";

fn run_with_lease(seconds: u32, exit_code: i32) -> Record {
    run(&format!("vars.LEASE = {seconds}\n{SCENARIO}"), exit_code)
}

fn run(scenario: &str, exit_code: i32) -> Record {
    let project = Project { folder: Scratch::new("locks") };
    project.folder.write("locks.py", text_of("tests/applications/processes/programs/locks.py"));
    project.folder.write("locks.toml", scenario);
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

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn rows_that_a_late_input_may_explain_accuse_nobody_if_that_reference_run_fails() {
        let scenario = SCENARIO.replace("select id from orders", OVERTAKEN);
        run(&format!("vars.LEASE = 20\n{scenario}"), 0);
        let record = run(&format!("vars.LEASE = 20\nvars.FRAGILE = 1\n{scenario}"), 3);
        assert!(record.reasons[0].contains("the second order is late"), "{:?}", record.reasons);
        assert!(record.unproven.is_some_and(Unproven::may_hide_a_violation));
    }
}
