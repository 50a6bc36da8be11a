//! A sweep holds only if it has tried the recoveries and the timers that it was asked to try.

use super::project::Project;

const RESTART_ERROR: [&str; 2] = ["--faults", "restart-error"];

/// What a sweep of `reaper.py` has printed, as one line.
#[track_caller]
fn sweep(design: &str, options: &[&str], exit_code: i32) -> String {
    let scenario = format!(
        r#"drain_within = "15s"
        vars.DESIGN = "{design}"
        servers.bank = {{ use = "http", idempotency_header = "Idempotency-Key" }}
        nodes = [{{ role = "api", start = 'exec python3 -BS "$HERE/reaper.py"' }}]
        inputs.orders = {{ http = "POST http://api:8000/orders", count = 3 }}
        outputs.charges = {{ calls = "POST /charges", key = ["order"] }}
        outputs.orders = {{ sqlite = "app.db", sql = "select id from orders" }}"#
    );
    let project = Project::of_program("reaper.py", &scenario);
    project.aftermath(&[&["sweep", "app.toml"], options].concat()).exits(exit_code).unwrapped()
}

#[test]
#[ignore = "gate"]
fn a_restart_error_follows_a_commit_of_sqlite_and_waits_for_a_late_recovery() {
    for design in ["at-once", "late"] {
        let printed = sweep(design, &RESTART_ERROR, 1);
        assert!(printed.contains("then lost the request GET /status"), "{design}: {printed}");
    }
    sweep("exits", &RESTART_ERROR, 0);
}

#[test]
#[ignore = "gate"]
fn the_pairs_of_a_restart_error_are_not_those_of_second() {
    let faults = ["--faults", "restart-error", "--second", "--first-faults", "process-stop"];
    let printed = sweep("exits", &faults, 4);
    assert!(printed.contains("no run had a second fault"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_timer_whose_steps_cannot_be_listed_is_no_pass() {
    let options = ["--faults", "process-crash", "--step", "checkpoint", "--step", "POST /charges"];
    let printed = sweep("checkpoints", &options, 3);
    assert!(printed.contains("the run that lists the steps of a timer has failed"), "{printed}");
}
