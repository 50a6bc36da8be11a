//! The failures that need no crash: calls that fail, and a deploy. Also a step that comes late, and a
//! program that comes back late or never.

use super::project::{Project, findings};
use aftermath_record::record::{Record, Status, Time};

const SCENARIO: &str = r#"
drain_within = "10s"
servers.partner = { use = "http", idempotency_header = "Key" }
nodes = [{ role = "shipper", start = 'exec python3 -S "$HERE/shipper.py"' }]
inputs.orders = { command = 'touch "$RUN/in/$INPUT_N"', count = 4, every = "200ms" }
outputs.shipments = { calls = "POST /rpc", key = ["id"] }
"#;

fn project(design: &str, lines: &str) -> Project {
    Project::of_program("shipper.py", &format!("vars.DESIGN = '{design}'{SCENARIO}{lines}"))
}

/// The run with a fault at the second call. Its step has the name that all operations share.
fn run(design: &str, fault: &str) -> Record {
    let at = "{ step = 'POST /rpc to partner1', nth = 2 }";
    project(design, &format!("fault = [{{ {fault}, at = {at} }}]")).run_once()
}

/// The rows that a run has lost and duplicated. It must be broken if there are any, and else held.
fn harm(design: &str, fault: &str) -> [u64; 2] {
    let record = run(design, fault);
    let harm = [record.counts.lost, record.counts.duplicates];
    let status = if harm == [0, 0] { Status::Held } else { Status::Broken };
    assert_eq!(record.status, status, "{design}, {fault}: {:?}", record.reasons);
    harm
}

#[test]
#[ignore = "gate"]
fn a_call_fails_without_an_effect_or_after_it() {
    let lost_request = "lost-request.node = 'shipper1'";
    let before_effect = "error-reply.node = 'shipper1'";
    let after_effect = "error-reply = { node = 'shipper1', after_effect = true }";
    assert_eq!(harm("ignores errors", lost_request), [1, 0]);
    assert_eq!(harm("ignores errors", before_effect), [1, 0]);
    assert_eq!(harm("new key", after_effect), [0, 1]);
    assert_eq!(harm("correct", after_effect), [0, 0]);
}

#[test]
#[ignore = "gate"]
fn a_sweep_waits_for_a_checkpoint_and_lets_inputs_flow_around_it() {
    let project = project("checkpoint", "");
    project
        .aftermath(&["sweep", "app.toml", "--faults", "process-crash", "--step", "rename"])
        .exits(1);
    let records = project.records();
    assert_eq!(findings(&records), ["rename last-position.new: lost shipments".to_string()].into());

    let found = records.iter().find(|record| record.status == Status::Broken).unwrap();
    project.aftermath(&["run", found.replay.strip_prefix("aftermath replay ").unwrap()]).exits(1);
    assert_eq!(project.records()[0].trace_hash, found.trace_hash);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_default_sweep_finds_each_bug_by_the_faults_that_can_show_it() {
        for (design, expected) in [
            ("correct", &[][..]),
            ("saves at SIGTERM", &["process-stop"]),
            ("ignores errors", &["error-reply", "lost-request"]),
        ] {
            let project = project(design, "");
            project.aftermath(&["sweep", "app.toml"]).exits(i32::from(!expected.is_empty()));
            let records = project.records();
            let not_held = records.iter().filter(|record| record.status != Status::Held);
            let mut faults = Vec::from_iter(not_held.map(|record| record.faults[0].kind.as_str()));
            faults.sort_unstable();
            faults.dedup();
            assert_eq!(faults, expected, "{design}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_short_drain_time_takes_no_stall_for_a_loss_and_no_dead_program_for_a_slow_one() {
        let crash = "process-crash.node = 'shipper1', for = '1s'";
        let slow = run("slow restart", crash);
        assert_eq!(slow.status, Status::Held, "{:?}", slow.reasons);
        let Time::Ns(downtime_ns) = slow.application().unwrap().outputs[0].downtime else {
            panic!()
        };
        assert!((300..310).contains(&(downtime_ns / 1_000_000_000)), "{downtime_ns}");

        let dead = run("never restarts", crash);
        assert_eq!(dead.status, Status::Broken);
        assert!(
            dead.reasons.concat().contains("the lock file is still there"),
            "{:?}",
            dead.reasons
        );
    }
}
