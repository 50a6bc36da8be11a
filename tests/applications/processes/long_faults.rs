//! Outages of minutes, restarts of servers, calls that fail in a restart, and work that is given up.

use super::project::Project;
use crate::support::{finish, text_of};
use aftermath_record::record::{Record, Status};

const DEAD_LETTERS: &str = "outputs.dead = { keys = 'dead', given_up = true }";

fn worker(design: &str, lines: &str) -> Project {
    let scenario = format!(
        r#"
drain_within = "3s"
vars.DESIGN = "{design}"
servers.queue = {{ use = "redis", settings = {{ hz = 1 }} }}
servers.mail = "http"
nodes = [{{ role = "worker", start = 'exec /usr/bin/python3 -S "$HERE/receipts.py"' }}]
inputs.jobs = {{ list = "jobs", body = "{{id}}", count = 3 }}
outputs.mails = {{ calls = "POST /mails", key = ["job"], guarantee = "at-least-once" }}
{lines}"#
    );
    Project::of_program("receipts.py", &scenario)
}

/// What a sweep has printed, as one line.
fn sweep(project: &Project, options: &[&str], exit_code: i32) -> String {
    let ran = project.aftermath(&[&["sweep", "app.toml"], options].concat()).exits(exit_code);
    Vec::from_iter(ran.stdout.split_whitespace()).join(" ")
}

fn sweep_mail_outage(project: &Project, exit_code: i32) -> String {
    sweep(project, &["--faults", "outage", "--step", "POST /mails"], exit_code)
}

/// The kinds of anomaly in the last run, with their counts.
fn anomalies(project: &Project) -> Vec<(String, u64)> {
    let Record { history, .. } = project.records().pop().unwrap();
    history.unwrap().anomalies.into_iter().map(|it| (it.kind, it.count)).collect()
}

#[test]
#[ignore = "gate"]
fn three_attempts_survive_an_error_and_no_outage() {
    let project = worker("drops", "");
    sweep(&project, &["--faults", "error-reply"], 0);
    let printed = sweep_mail_outage(&project, 1);
    assert!(printed.contains("and to all calls for 180 s: 2 rows of mails lost"), "{printed}");
}

/// Gives each of the two servers of `impatient.py` an outage. Returns what each sweep has printed.
fn sweep_outages_with_pause(seconds: &str, exit_code: i32) -> [String; 2] {
    let project = worker(seconds, "");
    let program = text_of("tests/applications/processes/programs/impatient.py");
    project.folder.write("receipts.py", program);
    ["POST /mails", "LREM"].map(|step| {
        let printed =
            sweep(&project, &["--faults", "outage", "--step", step, "--limit", "1"], exit_code);
        let mut logs = project.command("sh");
        logs.args(["-c", "cat aftermath-out/runs/*/*/*/worker1.log"]);
        let log = finish(logs).exits(0).stdout;
        let counts = log.lines().filter_map(|line| line.strip_prefix("attempts ")?.parse().ok());
        let most: u32 = counts.max().unwrap();
        assert!((1_500..10_000).contains(&most), "{step}: {most}");
        printed
    })
}

#[test]
#[ignore = "gate"]
fn retries_without_a_pause_are_slowed_down_and_then_prove_nothing() {
    let [at_stand_in, at_server] = sweep_outages_with_pause("0", 3);
    assert!(at_stand_in.contains("a failed call was repeated thousands of times"), "{at_stand_in}");
    assert!(at_server.contains("worker1 reconnected thousands of times"), "{at_server}");
    sweep_outages_with_pause("0.1", 0);
}

#[test]
#[ignore = "gate"]
fn a_retry_after_an_hour_is_late_and_not_lost() {
    let project = worker("hourly", "");
    sweep_mail_outage(&project, 0);
    assert_eq!(anomalies(&project), []);
}

#[test]
#[ignore = "gate"]
fn work_under_a_lease_of_an_hour_is_stuck_only_with_a_short_drain_time() {
    let project = worker("leases", "");
    let options = ["--faults", "process-crash", "--step", "POST /mails", "--limit", "1"];
    assert!(sweep(&project, &options, 3).contains("raise `drain_within` to wait for that"));
    project.edit("app.toml", "drain_within = \"3s\"", "");
    sweep(&project, &options, 0);
}

#[test]
#[ignore = "gate"]
fn work_that_is_deleted_after_an_hour_is_lost() {
    let project = worker("purges", "");
    project.edit("app.toml", "drain_within = \"3s\"", "");
    sweep(&project, &["--faults", "process-crash", "--step", "BLMOVE"], 1);
    assert_eq!(project.records().iter().filter(|it| it.status == Status::Inconclusive).count(), 0);
}

#[test]
#[ignore = "gate"]
fn the_table_of_times_leaves_out_the_long_faults() {
    let options = ["--faults", "process-crash,long-crash", "--step", "POST /mails", "--all"];
    let printed = sweep(&worker("patient", ""), &options, 0);
    let (table, note) = printed.split_once("the times leave out the faults").unwrap();
    assert!(note.contains("their worst downtime was 180 s"), "{printed}");
    let (_, times) = table.split_once("recovery time").unwrap();
    assert!(times.contains(" 1.0") && !times.contains("180 s"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn dead_letters_are_reported_as_given_up_until_an_output_allows_them() {
    let printed = sweep_mail_outage(&worker("dead-letters", ""), 3);
    assert!(printed.contains("work given up (2 items in the list `dead` at queue1)"), "{printed}");
    assert!(printed.contains("given_up = true"), "{printed}");
    for design in ["dead-letters", "dead-tickets"] {
        let project = worker(design, DEAD_LETTERS);
        sweep_mail_outage(&project, 0);
        assert_eq!(anomalies(&project), [("given-up".to_string(), 2)], "{design}");
    }
}

#[test]
#[ignore = "gate"]
fn dead_letters_excuse_no_input_that_they_do_not_account_for() {
    for (design, lost) in [("dead-first", 1), ("one-ticket", 2)] {
        let project = worker(design, DEAD_LETTERS);
        sweep_mail_outage(&project, 1);
        assert!(anomalies(&project).contains(&("lost".to_string(), lost)), "{design}");
    }
}

#[test]
#[ignore = "gate"]
fn dead_letters_hide_no_other_harm() {
    let billed = format!("{DEAD_LETTERS}\noutputs.billed = {{ keys = 'billed' }}");
    for (design, lines, reason) in [
        ("stays-open", DEAD_LETTERS, "lacks rows of the last input"),
        ("bills-attempts", &billed, "each attempt may have added to it"),
        ("three-tickets", DEAD_LETTERS, "does not show which inputs were given up"),
        ("keeps-active", DEAD_LETTERS, "2 items in the list `active`"),
    ] {
        let printed = sweep_mail_outage(&worker(design, lines), 3);
        assert!(printed.contains(reason), "{design}: {printed}");
    }
}

#[test]
#[ignore = "gate"]
fn an_output_of_dead_letters_leaves_the_discovery_on() {
    let project = worker("dead-letters", DEAD_LETTERS);
    project.edit("app.toml", "outputs.mails =", "# outputs.mails =");
    sweep_mail_outage(&project, 0);
    assert_eq!(anomalies(&project), [("given-up".to_string(), 2)]);
}

#[test]
#[ignore = "gate"]
fn a_restart_of_an_idle_server_finds_a_script_that_is_not_loaded_again() {
    let printed = sweep(&worker("keeps-script", ""), &["--faults", "outage"], 3);
    assert!(printed.contains("1 item in the list `active`"), "{printed}");
    sweep(&worker("patient", ""), &["--faults", "outage,long-crash,restart-error"], 0);
}

#[test]
#[ignore = "gate"]
fn a_call_that_fails_in_a_restart_leaves_a_job_behind() {
    let project = worker("skips-recovery", "");
    let printed = sweep(&project, &["--faults", "restart-error"], 3);
    // Only a crash between the delivery and the mail leaves a job that is not done.
    assert!(project.records().iter().any(|run| run.counts.pending == 1), "{printed}");
    assert!(printed.contains("then lost the request LMOVE active"), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_loss_by_the_settings_of_a_server_is_reported_as_that() {
    let project = worker("patient", "");
    project.edit("app.toml", "hz = 1", "hz = 1, appendonly = 'no', save = ''");
    project.edit("app.toml", "count = 3", "count = 3, every = '1ms'");
    let printed = sweep(&project, &["--faults", "outage", "--step", "EVALSHA"], 1);
    assert!(printed.contains("queue1 had saved nothing to its disk"), "{printed}");
}
