//! `aftermath replay --stop-at`: stops a deterministic cluster, and lets the user inspect it.

use super::exit::Exit;
use super::output::{Output, UsageError, complain, harmless, wrong};
use aftermath_core::stopped::{StopOutcome, StoppedHost, StoppedProcess};
use aftermath_judge::record::RunId;
use aftermath_runner::subject::Subject;
use aftermath_runner::subject::generated::of_seed;
use aftermath_runner::subject::recorded::RecordedSubject;
use aftermath_runner::subject::references::ReferenceCache;
use aftermath_scenario::Secrets;
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_systems::protocol::{Nanos, SECOND};
use std::fmt::Write;
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};

/// The most characters that are shown of the command line of a process.
const COMMAND_MAX: usize = 64;

const ADVICE: &str = "\
The processes stand still, and the run cannot go on. The folders include what is not synced yet.
  stacks:      eu-stack -p PID
  of Python:   py-spy dump --nonblocking --pid PID
  a debugger:  gdb -iex 'set sysroot /' /proc/PID/exe PID
  a core:      gcore PID
jstack and jcmd cannot work, because they need the JVM to answer. Use jhsdb.
Press Enter or Ctrl-C to end the processes and remove the folders.
";

/// Makes a run until `at_ns`, and lists its hosts. Then it runs the command `then`, or waits for
/// the user.
pub fn stop_at(
    scenario: &Scenario,
    case: AnyCase,
    id: RunId,
    at_ns: Nanos,
    then: Option<&str>,
) -> Result<Exit, UsageError> {
    let case = match case {
        AnyCase::Service(cluster) if case.is_deterministic_cluster() => cluster,
        _ if case.cluster().is_some() => {
            return Err(wrong("--stop-at is for deterministic clusters; add --deterministic"));
        }
        _ => {
            return Err(wrong(
                "--stop-at is for deterministic clusters, and this scenario has no [[nodes]]; use \
                 --trace=FROM..UNTIL to see what happens around a time",
            ));
        }
    };
    let case = of_seed(scenario, case, id.seed, &ReferenceCache::default());
    let subject = RecordedSubject::of(scenario, &case).expect("real runs are recorded");
    subject.preflight(id).map_err(wrong)?;
    let secrets = subject.secrets();
    let outcome = subject.stop_at(id, at_ns);
    let cluster = match outcome.map_err(|why| wrong(harmless(&secrets.mask(&why.to_string()))))? {
        StopOutcome::Stopped(cluster) => cluster,
        StopOutcome::Ended(length_ns) => {
            return Err(wrong(format!(
                "the run ends at {}, so it cannot stop at {}; choose an earlier time",
                log_time(length_ns),
                log_time(at_ns)
            )));
        }
    };

    let mut output = Output::default();
    output.print_verbatim(&listing(&cluster.hosts, at_ns, &secrets));
    let exit = match then {
        Some(command) => run_command(command, &cluster.hosts)?,
        None => {
            let ending = listen_to_user();
            output.print(ADVICE);
            ending.recv().unwrap_or(Exit::Held)
        }
    };
    Ok(output.exit(exit))
}

/// A time as the merged log shows it, in whole microseconds.
fn log_time(ns: Nanos) -> String {
    format!("{}.{:06} s", ns / SECOND, ns % SECOND / 1_000)
}

fn listing(hosts: &[StoppedHost], at_ns: Nanos, secrets: &Secrets) -> String {
    let mut text =
        format!("stopped at {} of virtual time after the start of the load\n\n", log_time(at_ns));
    for host in hosts {
        let _ = writeln!(text, "{}\n  $DIR     {}", host.name, host.folder.display());
        if let Some(folder) = &host.private_folder {
            let _ = writeln!(text, "  private  {}", folder.display());
        }
        for process in &host.processes {
            let _ = writeln!(text, "  process  {}  {}", process.id, describe(process, secrets));
        }
        if host.processes.is_empty() {
            text += "  no process is running\n";
        }
    }
    harmless(&text) + "\n"
}

fn describe(process: &StoppedProcess, secrets: &Secrets) -> String {
    // A secret that was cut in two would no longer be recognised, so the masking comes first.
    let command = secrets.mask(&process.command).replace('\n', " ");
    let shown: String = command.chars().take(COMMAND_MAX).collect();
    let cut = if shown.len() < command.len() { "…" } else { "" };
    let origin = if process.is_script { " (of a probe or a command)" } else { "" };
    format!("{shown}{cut}{origin}")
}

fn run_command(command: &str, hosts: &[StoppedHost]) -> Result<Exit, UsageError> {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", command]);
    for host in hosts {
        // The name of a variable cannot have a hyphen.
        let name = host.name.replace('-', "_");
        let programs = host.processes.iter().filter(|process| !process.is_script);
        let ids: Vec<String> = programs.map(|process| process.id.to_string()).collect();
        shell.env(format!("DIR_{name}"), &host.folder);
        shell.env(format!("PID_{name}"), ids.first().map_or("", String::as_str));
        shell.env(format!("PIDS_{name}"), ids.join(" "));
    }
    // Ctrl-C is meant for the command, which may be a debugger or an interactive shell.
    let _ = ctrlc::set_handler(|| ());
    let status = shell.status().map_err(|error| wrong(format!("cannot start sh: {error}")))?;
    if status.success() {
        return Ok(Exit::Held);
    }
    complain(&format!("the command of --then failed ({status})\n"));
    Ok(Exit::Broken)
}

/// The channel gets the exit code after a line or the end of stdin, or after Ctrl-C.
fn listen_to_user() -> Receiver<Exit> {
    let (sender, ending) = channel();
    let interrupted = sender.clone();
    // If the handler cannot be set, Ctrl-C ends this program, and the guard of the run cleans up.
    let _ = ctrlc::set_handler(move || _ = interrupted.send(Exit::Interrupted));
    std::thread::spawn(move || {
        let _ = std::io::stdin().read_line(&mut String::new());
        let _ = sender.send(Exit::Held);
    });
    ending
}
