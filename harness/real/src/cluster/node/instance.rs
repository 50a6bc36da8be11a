//! A node from one start to its end: the controller's side of an agent.

use crate::cluster::host::protocol::{self, End, Exit, Reply, Request, ScriptResult, Trace};
use crate::cluster::host::{AgentProcess, Host};
use crate::cluster::threads::{Bell, Lock};
use crate::cluster::virtual_time::orders::Order;
use crate::os::identity::Identity;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::process::{ChildStdin, ChildStdout};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

/// The agent enforces timeouts. The controller gives up this much later.
const REPLY_WITHIN: Duration = Duration::from_secs(10);

pub const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// An exit this soon after an operator's command is its effect: `kill` does not wait for one.
const COMMAND_ACTS_FOR: Duration = Duration::from_secs(1);

/// Rings for the supervisor whenever an instance of any node has ended.
pub static ENDS: Bell = Bell::new();

/// What is kept of an instance after its end.
pub struct Life {
    pub from: Instant,
    pub until: OnceLock<Instant>,
    pub delayed_syncs: AtomicU64,
    pub failed_syncs: AtomicU64,
    /// The first thing that its tracer has missed.
    pub untraced: OnceLock<String>,
}

pub struct Instance {
    pub life: Arc<Life>,
    /// The number of its host, if it runs in virtual time.
    simulated_host: Option<usize>,
    /// The most CPU time that its processes were seen to have, ns.
    cpu_ns: AtomicU64,
    process: Lock<AgentProcess>,
    identity: Option<Identity>,
    requests: Sender<Request>,
    /// The scripts that are running, by id; `None` once the agent is gone.
    waiting: Lock<Option<BTreeMap<u64, Sender<ScriptResult>>>>,
    next_id: AtomicU64,
    has_started: AtomicBool,
    end: OnceLock<End>,
    /// Operators' commands by the number of their fault, each with its end unless it still runs.
    commands: Lock<BTreeMap<usize, Option<Instant>>>,
    ended_by: OnceLock<usize>,
    /// The number of faults that keep it paused.
    pauses: Lock<u32>,
    resumes: AtomicU64,
}

impl Instance {
    pub fn start(
        host: &Host,
        namespaces: &[File],
        trace: Option<Trace>,
    ) -> io::Result<Arc<Instance>> {
        let life = Arc::new(Life {
            from: Instant::now(),
            until: OnceLock::new(),
            delayed_syncs: AtomicU64::new(0),
            failed_syncs: AtomicU64::new(0),
            untraced: OnceLock::new(),
        });
        let mut process = host.spawn(namespaces, trace)?;
        let stdin = process.child.stdin.take().expect("it is piped");
        let stdout = process.child.stdout.take().expect("it is piped");
        let instance = Arc::new(Instance {
            life,
            simulated_host: host.config.is_simulated.then_some(host.number),
            cpu_ns: AtomicU64::new(0),
            identity: Identity::of(process.child.id()),
            process: Lock::new(process),
            requests: start_writer(stdin),
            waiting: Lock::new(Some(BTreeMap::new())),
            next_id: AtomicU64::new(0),
            has_started: AtomicBool::new(false),
            end: OnceLock::new(),
            commands: Lock::default(),
            ended_by: OnceLock::new(),
            pauses: Lock::default(),
            resumes: AtomicU64::new(0),
        });
        let reader = Arc::clone(&instance);
        thread::spawn(move || reader.read_replies(stdout));
        Ok(instance)
    }

    fn read_replies(&self, stdout: ChildStdout) {
        let mut end = End::Start(Exit::Signal(nix::libc::SIGKILL));
        let lines = BufReader::new(stdout).lines().map_while(Result::ok);
        for reply in lines.filter_map(|line| serde_json::from_str(&line).ok()) {
            match reply {
                Reply::Started => self.has_started.store(true, Ordering::SeqCst),
                Reply::Finished { id, result } => {
                    let waiting = self.waiting.lock().as_mut().and_then(|all| all.remove(&id));
                    let _ = waiting.map(|waiting| waiting.send(result));
                }
                Reply::Ended(reported) => end = reported,
                Reply::SyncDelayed => _ = self.life.delayed_syncs.fetch_add(1, Ordering::SeqCst),
                Reply::SyncFailed => _ = self.life.failed_syncs.fetch_add(1, Ordering::SeqCst),
                Reply::Untraced(why) => _ = self.life.untraced.set(why),
            }
        }
        if let Some(fault) = self.acting_command() {
            let _ = self.ended_by.set(fault);
        }
        let status = self.process.lock().wait();
        if let Some(code @ 1..) = status.and_then(|status| status.code()) {
            end = End::Broken(format!("aftermath's agent exited with status {code}"));
        }
        let _ = self.life.until.set(Instant::now());
        let _ = self.end.set(end);
        self.waiting.lock().take();
        ENDS.ring();
    }

    /// The fault whose command is running, or else has just ended.
    fn acting_command(&self) -> Option<usize> {
        let age = |end: &Option<Instant>| end.map_or(Duration::ZERO, |end| end.elapsed());
        let latest = self.commands.lock().iter().map(|(fault, end)| (age(end), *fault)).min();
        latest.filter(|(age, _)| *age <= COMMAND_ACTS_FOR).map(|(_, fault)| fault)
    }

    /// Whether `prepare` has finished and `start` has begun.
    pub fn has_started(&self) -> bool {
        self.has_started.load(Ordering::SeqCst)
    }

    /// How it ended, once all its processes are gone.
    pub fn end(&self) -> Option<&End> {
        self.end.get()
    }

    /// The number of the fault whose command ended it.
    pub fn ended_by(&self) -> Option<usize> {
        self.ended_by.get().copied()
    }

    /// Runs the operator's command of a fault, which may stop the node.
    pub fn run_command(&self, fault: usize, script: &str, timeout: Duration) -> Exit {
        self.commands.lock().insert(fault, None);
        let exit = self.run(script, timeout);
        self.commands.lock().insert(fault, Some(Instant::now()));
        exit
    }

    /// Runs a probe, whose output stays out of the log.
    pub fn probe(&self, script: &str) -> ScriptResult {
        self.execute(script, PROBE_TIMEOUT, true)
    }

    pub fn run(&self, script: &str, timeout: Duration) -> Exit {
        self.execute(script, timeout, false).exit
    }

    /// Makes all its files durable, if it is traced.
    pub fn flush(&self, timeout: Duration) -> Exit {
        self.ask(|id| Request::Flush { id }, timeout).exit
    }

    pub fn retrace(&self, trace: Trace) {
        self.send(Request::Retrace(trace));
    }

    fn execute(&self, script: &str, timeout: Duration, is_probe: bool) -> ScriptResult {
        self.ask(|id| Request::Run { id, script: script.to_string(), timeout, is_probe }, timeout)
    }

    fn ask(&self, request: impl FnOnce(u64) -> Request, timeout: Duration) -> ScriptResult {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let (finished, result) = channel();
        self.waiting.lock().as_mut().map(move |waiting| waiting.insert(id, finished));
        self.send(request(id));
        result.recv_timeout(timeout + REPLY_WITHIN).unwrap_or_else(|error| ScriptResult {
            exit: if error == RecvTimeoutError::Timeout { Exit::TimedOut } else { Exit::NodeDown },
            errors: String::new(),
        })
    }

    fn send(&self, request: Request) {
        // A node that is down needs no requests.
        let _ = self.requests.send(request);
    }

    pub fn pause(&self) {
        let mut pauses = self.pauses.lock();
        *pauses += 1;
        self.send(Request::Pause);
    }

    /// Ends one pause. It runs again when all have ended.
    pub fn resume(&self) {
        let mut pauses = self.pauses.lock();
        *pauses -= 1;
        if *pauses == 0 {
            self.resumes.fetch_add(1, Ordering::SeqCst);
            self.send(Request::Resume);
        }
    }

    pub fn is_paused(&self) -> bool {
        *self.pauses.lock() > 0
    }

    /// How often it has been resumed.
    pub fn resumes(&self) -> u64 {
        self.resumes.load(Ordering::SeqCst)
    }

    pub fn terminate(&self) {
        self.send(Request::Terminate);
    }

    /// Kills all its processes, and waits until they are gone.
    pub fn kill(&self) {
        self.process.lock().kill();
        self.end.wait();
    }

    /// The CPU time of its processes, ns. In virtual time /proc shows none, so it is not read.
    pub fn cpu_ns(&self) -> u64 {
        if self.simulated_host.is_some() {
            return 0;
        }
        let now = self.identity.map_or(0, Identity::cpu_ns);
        self.cpu_ns.fetch_max(now, Ordering::SeqCst).max(now)
    }

    /// Its processes, starting with the agent. In real time each comes after its parent.
    pub fn processes(&self) -> Vec<Identity> {
        let Some(agent) = self.identity else { return Vec::new() };
        let Some(host) = self.simulated_host else { return agent.family() };
        // The host may belong to a later instance by now.
        if self.end().is_some() {
            return Vec::new();
        }
        // Each read of /proc goes through the simulator, so only the host's own processes are read.
        let mut processes = vec![agent];
        let mut after = 0;
        while let id @ 1.. = (Order::NextProcess { host, after }).give() as u32 {
            if id != agent.number {
                processes.extend(Identity::of(id));
            }
            after = id;
        }
        processes
    }
}

/// Writes requests from a thread, because the agent reads none while `prepare` runs.
fn start_writer(stdin: ChildStdin) -> Sender<Request> {
    let (requests, queued) = channel();
    thread::spawn(move || queued.iter().try_for_each(|request| protocol::send(&stdin, &request)));
    requests
}
