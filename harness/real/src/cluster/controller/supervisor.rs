//! Notices nodes that exit by themselves, and restarts those whose role has `restart`.

use super::floods::Floods;
use crate::cluster::host::protocol::{End, Exit};
use crate::cluster::node::instance::ENDS;
use crate::cluster::node::{FAILURES_MAX, Node};
use crate::cluster::run::Run;
use crate::cluster::threads::rest_of_period;
use crate::error::Error;
use aftermath_core::hosts::{self, HostEnd};
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// An exit is noticed within this time.
const PERIOD: Duration = Duration::from_millis(10);
/// The period while a run waits out a long outage, where polling would be most of its cost.
const SLOW_PERIOD: Duration = Duration::from_millis(250);

/// The longest such period for an application, which waits in every run.
const SLOWEST_PERIOD: Duration = Duration::from_secs(1);

pub fn supervise(run: &Run) -> ! {
    let slow_period = slow_period(run);
    let mut floods = Floods::new(run);
    loop {
        floods.watch(run);
        for node in &run.nodes {
            match node.supervise() {
                Ok(Some((end, cause))) => report(run, node, &end, cause),
                Ok(None) => {}
                Err(error) => {
                    run.abort(Error::Harness(format!("cannot restart {}: {error}", node.name())))
                }
            }
        }
        await_work(run, slow_period);
    }
}

/// Waits until a node has ended or is due to restart, and at most for the slow period.
fn await_work(run: &Run, slow_period: Duration) {
    let period = || if run.is_waiting_out.load(Ordering::SeqCst) { slow_period } else { PERIOD };
    let timeout = match run.nodes.iter().filter_map(Node::time_to_restart).min() {
        Some(left) if run.spec.application.is_some() => left.min(slow_period),
        Some(_) => period(),
        None => slow_period,
    };
    let begun = Instant::now();
    if ENDS.wait(timeout) {
        // The rest of the period limits how often a node that fails at once is restarted.
        let waited = begun.elapsed();
        sleep(rest_of_period(waited, period()).min(timeout.saturating_sub(waited)));
    }
}

/// An application's restart counts from the exit, so it is on time if the exit is noticed by then.
fn slow_period(run: &Run) -> Duration {
    let delays = run.spec.roles.iter().filter_map(|role| role.restart_ns);
    match delays.min().filter(|_| run.spec.application.is_some()) {
        Some(delay_ns) => Duration::from_nanos(delay_ns).clamp(SLOW_PERIOD, SLOWEST_PERIOD),
        None => SLOW_PERIOD,
    }
}

/// Records that a node has exited. `cause` is the number of the fault that made it exit or gave it
/// a good reason to. An exit without a cause or a restart counts against the system.
fn report(run: &Run, node: &Node, end: &End, cause: Option<usize>) {
    let name = node.name().to_string();
    node.host.log.note(&end.to_string());
    let has_load = run.load_start.get().is_some();
    let restarts = node.role.restart_ns.is_some();
    if has_load {
        record_exit(run, &name, end, cause);
    }
    let is_failed_start = match end {
        End::Start(exit) => exit.is_missing_program() || !(has_load || restarts),
        End::Prepare(_) | End::Broken(_) => true,
    };
    if is_failed_start {
        run.abort(failed_start(node, end));
    } else if never_runs(run, node) {
        run.abort(keeps_failing(node, end));
    } else if has_load && restarts {
        run.report(node, &format!("{end} and was restarted"));
    } else if has_load && cause.is_none() {
        let has_succeeded = matches!(end, End::Start(Exit::SUCCESS));
        let exit = if has_succeeded { hosts::Exit::Success } else { hosts::Exit::Error };
        let ended = HostEnd { at: run.now_ns(), host: name, exit, why: end.to_string() };
        run.recorded.lock().ended.push(ended);
    }
}

/// Whether a node of an application keeps failing although no fault has come. Restarting it until a
/// timeout would take long, and explain less.
fn never_runs(run: &Run, node: &Node) -> bool {
    let is_reference = run.plan.application().is_some_and(|plan| plan.is_reference);
    let is_undisturbed = is_reference || run.load_start.get().is_none();
    let failures_max = if node.role.server.is_some() { 1 } else { FAILURES_MAX };
    run.spec.application.is_some() && is_undisturbed && node.failures_in_a_row() >= failures_max
}

fn keeps_failing(node: &Node, end: &End) -> Error {
    let name = node.name();
    let log = node.host.log.last_start(name);
    if let Some(why) = needs_two_users(node, end) {
        return why;
    }
    if node.role.server.is_some() {
        return Error::Setup(format!("the server {name} {end} without any fault; {log}"));
    }
    Error::Setup(format!(
        "the node {name} {end}, {FAILURES_MAX} times in a row and without any fault; {log}\n  If it \
         failed to connect, use the name of a server or a role as the host: localhost is the node \
         itself, and nothing outside the scenario can be reached. Replace a third party with \
         NAME = \"http\" in [servers]. If it needs another role first, name that in `after`."
    ))
}

/// Counts an exit, and lists it once among the effects of the fault that caused it.
fn record_exit(run: &Run, node: &str, end: &End, cause: Option<usize>) {
    let mut recorded = run.recorded.lock();
    recorded.exits.push(node.to_string());
    if let Some(fault) = cause {
        let effect = format!("{node} {end}");
        let effects = &mut recorded.faults[fault].effects;
        if !effects.contains(&effect) {
            effects.push(effect);
        }
    }
}

/// The error for a node whose server could not start, or exited before the load.
fn failed_start(node: &Node, end: &End) -> Error {
    if let Some(why) = needs_two_users(node, end) {
        return why;
    }
    let has_succeeded = matches!(end, End::Start(Exit::SUCCESS));
    let hint = if has_succeeded {
        "; `start` must stay in the foreground, or have `once = true`"
    } else {
        ""
    };
    let why = format!("the node {} {end}{hint}; {}", node.name(), node.host.log_ending());
    match end {
        End::Start(_) | End::Prepare(_) => Error::Setup(why),
        End::Broken(_) => Error::Harness(why),
    }
}

/// The error for a node from an image whose log says that it could not change a user or an owner.
fn needs_two_users(node: &Node, end: &End) -> Option<Error> {
    const CALLS: [&str; 9] = [
        "chown",
        "gosu",
        "initgroups",
        "setgid",
        "setgroups",
        "setpriv",
        "setuid",
        "su-exec",
        "switching to",
    ];
    const REFUSALS: [&str; 2] = ["invalid argument", "not permitted"];
    let image = node.role.unpacked()?;
    let log = node.host.log.last_start(node.name());
    let is_refusal = |line: &str| {
        CALLS.iter().any(|it| line.contains(it)) && REFUSALS.iter().any(|it| line.contains(it))
    };
    log.to_lowercase().lines().any(is_refusal).then(|| {
        Error::Setup(format!(
            "the node {} {end}, and seems to change its user; {log}\n  It starts as the user {}. Write \
             uid = 0 if it must start as root. In real time a change of user has no effect, so write \
             the id of the user that the program ends up as.",
            node.name(),
            image.uid
        ))
    })
}
