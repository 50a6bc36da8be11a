//! The agent is process 1 of a host. It builds the host's file system, starts its script, and runs
//! probes for the controller. When it exits, the kernel kills all processes of the host.
//!
//! If a fault of the node's disk or clock needs a tracer, `traced` runs one as a thread of the agent.
//! `shortcuts` runs aftermath's own programs without a shell, and `container` enters an image. There,
//! `first_process` starts the program, and `resolver` answers for names.

mod container;
mod first_process;
mod resolver;
mod shortcuts;
mod traced;

use super::host::log::Log;
use super::host::protocol::{self, Config, End, Exit, Reply, Request, ScriptResult, reply};
use super::host::syncs;
use super::sandbox::{layout, mounts};
use super::threads::{Lock, exit_on_panic};
use super::virtual_time::orders::Order;
use crate::os::identity::Identity;
use crate::os::user;
use aftermath_core::image::Unpacked;
use aftermath_interpose::trace::container::pretend_changes_of_user;
use first_process::FirstProcess;
use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::{Signal, kill, killpg};
use nix::sys::wait::{WaitPidFlag, WaitStatus, wait, waitpid};
use nix::unistd::{Pid, getpgid, sethostname};
use resolver::Resolver;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, OnceLock};
use std::thread::{self, sleep};
use std::time::Duration;
use traced::Traced;

/// As the target of a signal: all processes of the host but the agent.
const ALL: Pid = Pid::from_raw(-1);

const POLL: Duration = Duration::from_millis(5);

/// How long a failed probe's stderr is waited for, which a background process may keep open.
const STDERR_WITHIN: Duration = Duration::from_millis(50);

struct Agent {
    config: Config,
    /// The probes and other scripts that are running, each with where its exit is awaited.
    scripts: Lock<BTreeMap<Pid, Sender<Exit>>>,
    is_terminating: AtomicBool,
    /// The first process of the node's program.
    program: OnceLock<Pid>,
    /// Set while that is process 1 of a container, which all scripts join.
    container: OnceLock<FirstProcess>,
    /// Set once `prepare` is over, if a fault needs it.
    traced: OnceLock<Traced>,
}

pub fn main() -> io::Result<()> {
    // Anywhere else, its signals and mounts would hit the machine.
    if std::process::id() != 1 {
        return Err(io::Error::other("only aftermath itself can start an agent"));
    }
    exit_on_panic();
    let config = std::env::var(protocol::CONFIG).map_err(io::Error::other)?;
    let agent = Arc::new(Agent {
        config: serde_json::from_str(&config)?,
        scripts: Lock::default(),
        is_terminating: AtomicBool::new(false),
        program: OnceLock::new(),
        container: OnceLock::new(),
        traced: OnceLock::new(),
    });
    if agent.config.is_simulated {
        Order::Enter(agent.config.name.clone()).give();
    }
    if agent.config.is_client {
        unshare(CloneFlags::CLONE_NEWIPC)?;
        agent.enter()?;
        let client = agent.start(agent.shell(&agent.config.start))?;
        std::process::exit(match agent.reap_until(client) {
            Exit::Status(status) => status,
            Exit::Signal(signal) => 128 + signal,
            Exit::TimedOut | Exit::NodeDown => 1,
        });
    }
    reply(&Reply::Ended(agent.run_node().unwrap_or_else(|error| End::Broken(error.to_string()))));
    Ok(())
}

impl Agent {
    fn enter(&self) -> io::Result<()> {
        unshare(CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWUTS)?;
        sethostname(&self.config.name)?;
        mounts::prepare_host(&self.config.name, &self.config.mounts)?;
        std::env::set_current_dir(layout::inside(&self.config.name))
    }

    fn run_node(self: &Arc<Self>) -> io::Result<End> {
        self.enter()?;
        if let Some(prepare) = &self.config.prepare {
            let exit = self.reap_until(self.spawn(&mut self.logged_shell(prepare))?);
            if exit != Exit::SUCCESS {
                return Ok(End::Prepare(exit));
            }
        }
        let done = layout::inside(&layout::done(&self.config.name));
        let is_done = self.config.is_once && Path::new(&done).exists();
        let resolver =
            self.config.image.as_ref().map(|image| self.enter_image(image)).transpose()?;
        if let Some(uid) = self.config.uid.filter(|_| self.config.image.is_none()) {
            user::enter_namespace(uid, CloneFlags::empty())?;
        }
        match self.config.trace {
            Some(trace) if self.config.is_simulated => {
                _ = Order::Watch(syncs::folders(&self.config)?, trace).give()
            }
            Some(trace) => _ = self.traced.set(Traced::start(&self.config, trace)?),
            None => {}
        }
        if is_done {
            return self.stay_idle();
        }
        let start = match (self.start_program(), &self.config.image) {
            (Err(error), Some(image)) => {
                return Ok(End::Start(Exit::Status(first_process::cannot_run(image, &error))));
            }
            (started, _) => started?,
        };
        resolver.into_iter().for_each(Resolver::serve);
        if self.config.is_once {
            return match self.reap_until(start) {
                Exit::SUCCESS => fs::write(done, "").and_then(|()| self.stay_idle()),
                exit => Ok(End::Start(exit)),
            };
        }
        reply(&Reply::Started);
        let agent = Arc::clone(self);
        thread::spawn(move || agent.serve());
        let exit = self.reap_until(start);
        // The shell dies of SIGTERM at once, while the servers that it started shut down.
        while self.is_terminating.load(Ordering::SeqCst) && self.has_servers() {
            sleep(POLL);
            self.reap_finished();
        }
        Ok(End::Start(exit))
    }

    /// Only answers the controller, because the node's task is done.
    fn stay_idle(self: &Arc<Self>) -> io::Result<End> {
        reply(&Reply::Started);
        Arc::clone(self).serve();
        Ok(End::Start(Exit::SUCCESS))
    }

    fn enter_image(&self, image: &Unpacked) -> io::Result<Resolver> {
        container::enter(&self.config.name, image)?;
        if !self.config.is_simulated {
            // Docker lets any user listen on any port.
            let _ = fs::write("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
        }
        let resolver = Resolver::bind()?;
        if !self.is_process_1(image) {
            first_process::become_user(image)?;
        }
        if image.may_change_user {
            pretend_changes_of_user(self.config.is_simulated)?;
        }
        Ok(resolver)
    }

    /// Whether the program gets a PID namespace. The tracer of real time cannot follow it there.
    fn is_process_1(&self, image: &Unpacked) -> bool {
        !image.has_init && (self.config.is_simulated || self.config.trace.is_none())
    }

    /// Starts the node's program, and returns the child whose exit is its end.
    fn start_program(&self) -> io::Result<Pid> {
        let command = self.program_command();
        let Some(image) = self.config.image.as_ref().filter(|image| self.is_process_1(image))
        else {
            return self.start(command).map(|start| *self.program.get_or_init(|| start));
        };
        let (relay, first) = first_process::start(command, image)?;
        self.program.get_or_init(|| first.id);
        if !self.config.is_once {
            self.container.get_or_init(|| first);
        }
        Ok(relay)
    }

    fn shell(&self, script: &str) -> Command {
        let command = match &self.config.image {
            Some(image) => container::script(image, script, &self.config.variables["PATH"]),
            _ => {
                let mut shell = Command::new("/bin/sh");
                shell.args(["-ec", script]);
                shell
            }
        };
        self.with_variables(command)
    }

    fn with_variables(&self, mut command: Command) -> Command {
        command.env_clear().envs(&self.config.variables).process_group(0);
        command
    }

    fn logged_shell(&self, script: &str) -> Command {
        logged(self.shell(script))
    }

    fn program_command(&self) -> Command {
        let Some(image) = &self.config.image else { return self.logged_shell(&self.config.start) };
        logged(
            self.with_variables(container::program(
                &image.arguments,
                &self.config.variables["PATH"],
            )),
        )
    }

    /// Starts the program of the host, for which `shell` would run the script.
    fn start(&self, mut shell: Command) -> io::Result<Pid> {
        // A tracer follows only the commands that it has started.
        if self.traced.get().is_none()
            && let Some(started) = shortcuts::start(&self.config)
        {
            return Ok(started);
        }
        self.spawn(&mut shell)
    }

    fn spawn(&self, command: &mut Command) -> io::Result<Pid> {
        let id = match self.traced.get() {
            Some(traced) => traced.spawn(command)?,
            None => command.spawn()?.id(),
        };
        Ok(Pid::from_raw(id as i32))
    }

    /// Collects the exits of all children, orphans included, until this one has exited.
    fn reap_until(&self, awaited: Pid) -> Exit {
        loop {
            let exit = self.traced.get().and_then(|traced| traced.exits.lock().recv().ok());
            match exit.map_or_else(wait, wait_status) {
                Ok(status) => match self.reaped(status) {
                    Some((pid, exit)) if pid == awaited => return exit,
                    _ => {}
                },
                Err(Errno::ECHILD) => return Exit::NodeDown,
                Err(_) => {}
            }
        }
    }

    fn reap_finished(&self) {
        if let Some(traced) = self.traced.get() {
            let exits = Vec::from_iter(traced.exits.lock().try_iter().flat_map(wait_status));
            return exits.into_iter().for_each(|status| _ = self.reaped(status));
        }
        let flags = Some(WaitPidFlag::WNOHANG);
        while waitpid(ALL, flags).ok().and_then(|s| self.reaped(s)).is_some() {}
    }

    fn reaped(&self, status: WaitStatus) -> Option<(Pid, Exit)> {
        let (pid, exit) = match status {
            WaitStatus::Exited(pid, status) => (pid, Exit::Status(status)),
            WaitStatus::Signaled(pid, signal, _) => (pid, Exit::Signal(signal as i32)),
            _ => return None,
        };
        if let Some(waiting) = self.scripts.lock().remove(&pid) {
            let _ = waiting.send(exit);
        }
        Some((pid, exit))
    }

    fn serve(self: Arc<Self>) {
        let lines = io::stdin().lines().map_while(Result::ok);
        for request in lines.filter_map(|line| serde_json::from_str(&line).ok()) {
            match request {
                Request::Run { id, script, timeout, is_probe } => {
                    let agent = Arc::clone(&self);
                    thread::spawn(move || {
                        let result = agent.run_script(&script, timeout, is_probe);
                        let result = result.unwrap_or_else(|error| ScriptResult {
                            exit: Exit::Status(1),
                            errors: format!("\n    cannot start the script: {error}"),
                        });
                        reply(&Reply::Finished { id, result });
                    });
                }
                Request::Retrace(trace) if self.config.is_simulated => {
                    _ = Order::Retrace(trace).give()
                }
                Request::Retrace(trace) => {
                    self.traced.get().into_iter().for_each(|it| it.change(trace))
                }
                Request::Flush { id } => {
                    if self.config.is_simulated {
                        Order::Flush.give();
                    } else if let Some(Err(error)) = self.traced.get().map(Traced::flush) {
                        reply(&Reply::Untraced(error.to_string()));
                    }
                    let result = ScriptResult { exit: Exit::SUCCESS, errors: String::new() };
                    reply(&Reply::Finished { id, result });
                }
                Request::Pause => self.pause(),
                Request::Resume => _ = kill(ALL, Signal::SIGCONT),
                Request::Terminate if self.config.is_once => return,
                Request::Terminate => self.terminate(),
            }
        }
    }

    fn terminate(&self) {
        if let Some((image, program)) = self.config.image.as_ref().zip(self.program.get()) {
            let _ = kill(*program, Signal::try_from(image.stop_signal).ok());
        } else {
            self.is_terminating.store(true, Ordering::SeqCst);
            let _ = kill(ALL, Signal::SIGTERM);
        }
    }

    fn run_script(
        &self,
        script: &str,
        timeout: Duration,
        is_probe: bool,
    ) -> io::Result<ScriptResult> {
        if let Some(result) = shortcuts::run(&self.config.name, script, timeout, is_probe) {
            return Ok(result);
        }
        let mut command = self.logged_shell(script);
        let container = self.container.get().zip(self.config.image.as_ref());
        if let Some((first, image)) = container {
            first.admit(&mut command, image)?;
        }
        let errors = Log::default();
        let (copied, all_copied) = channel::<()>();
        if is_probe {
            let (mut reader, writer) = io::pipe()?;
            command.stdout(Stdio::null()).stderr(writer);
            let mut errors = errors.clone();
            thread::spawn(move || {
                let _ = io::copy(&mut reader, &mut errors);
                drop(copied);
            });
        }
        let (exited, exit) = channel();
        // With the lock held, the exit cannot be collected before it is awaited.
        let mut scripts = self.scripts.lock();
        let pid = self.spawn(&mut command)?;
        scripts.insert(pid, exited);
        drop((scripts, command));
        let exit = exit.recv_timeout(timeout).unwrap_or_else(|_| {
            if container.is_some() {
                // The relay must outlive the script, and then ends by itself.
                let script = identity(pid).and_then(|relay| relay.family().get(1).copied());
                script.into_iter().for_each(Identity::kill_family);
            } else {
                identity(pid).into_iter().for_each(Identity::kill_family);
                let _ = killpg(pid, Signal::SIGKILL);
            }
            Exit::TimedOut
        });
        if is_probe && exit != Exit::SUCCESS {
            let _ = all_copied.recv_timeout(STDERR_WITHIN);
        }
        Ok(ScriptResult { exit, errors: errors.excerpt() })
    }

    /// Stops all processes at once, and lets the running scripts continue.
    fn pause(&self) {
        let scripts = self.scripts.lock();
        let _ = kill(ALL, Signal::SIGSTOP);
        for pid in scripts.keys() {
            let _ = killpg(*pid, Signal::SIGCONT);
            if let Some(script) = identity(*pid) {
                script.signal_family(rustix::process::Signal::CONT);
            }
        }
    }

    /// Whether any process is alive that is no part of a running script.
    fn has_servers(&self) -> bool {
        let scripts = self.scripts.lock();
        let is_script = |process: &Identity| {
            let group = getpgid(Some(Pid::from_raw(process.number as i32)));
            group.is_ok_and(|group| scripts.contains_key(&group))
        };
        let all = Identity::of(1).map(Identity::family).unwrap_or_default();
        // A zombie counts: its other threads may still run.
        all.iter().any(|process| process.number != 1 && !is_script(process))
    }
}

fn logged(mut command: Command) -> Command {
    command.stdin(Stdio::null()).stdout(io::stderr());
    command
}

fn wait_status((id, status): (u32, ExitStatus)) -> nix::Result<WaitStatus> {
    WaitStatus::from_raw(Pid::from_raw(id as i32), status.into_raw())
}

fn identity(pid: Pid) -> Option<Identity> {
    Identity::of(pid.as_raw() as u32)
}
