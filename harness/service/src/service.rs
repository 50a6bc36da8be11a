//! Runs a service, each time in a new subprocess.

use crate::apart::{self, Way};
use crate::difference::difference;
use crate::watch::Progress;
use crate::{System, panics, run};
use aftermath_core::hosts::{Capabilities, Hosts, HostsPlan, NoRun, Seen};
use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

/// The timeout, in wall-clock seconds, for a host that does not yield.
const PATIENCE_S: u64 = 10;

/// Your service, ready to be run in the simulation.
#[derive(Debug)]
pub struct Service {
    way: Way,
}

impl Service {
    /// Describes a service. `describe` is called for each run, in a new process.
    ///
    /// That subprocess re-executes this program or test. There, this function performs the run and
    /// does not return. So describe services at the beginning of `main`, and all services of a test
    /// before the first of them runs.
    pub fn new(name: &str, describe: impl Fn(&mut System) + Send + Sync + 'static) -> Service {
        let way = Way::here(name);
        if let Some(plan) = way.asked() {
            apart::answer(&run_here(describe, plan, PATIENCE_S));
        }
        Service { way }
    }
}

impl Hosts for Service {
    fn run(&self, plan: &HostsPlan) -> Result<Seen, NoRun> {
        self.way.run(plan)
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::SERVICES
    }

    fn difference(&self, first: &Seen, second: &Seen) -> Option<String> {
        difference(first, second)
    }
}

/// Makes a run in a new thread of this process, and watches it.
fn run_here(
    describe: impl Fn(&mut System) + Send + 'static,
    plan: HostsPlan,
    patience_s: u64,
) -> Result<Seen, NoRun> {
    panics::listen();
    let progress = Arc::new(Progress::default());
    let (tell, told) = channel();
    let of_run = Arc::clone(&progress);
    let run = move || {
        // First of all: the thread draws the keys of its hash tables once.
        aftermath_still::begin(plan.seed);
        let mut system = System { variant: plan.variant.clone(), ..System::default() };
        describe(&mut system);
        let seen = run::run(system, plan, &of_run);
        // Nobody listens any more if it took too long.
        let _ = tell.send(seen);
    };
    let builder = thread::Builder::new().name("run".to_string());
    let run = match builder.spawn(run) {
        Ok(run) => run,
        Err(error) => {
            return Ok(Seen::impossible(format!("cannot spawn the thread of a run: {error}")));
        }
    };
    let mut turns = 0;
    loop {
        match told.recv_timeout(Duration::from_secs(patience_s)) {
            Ok(seen) => return seen,
            Err(RecvTimeoutError::Timeout) if progress.turns() == turns => {
                return Err(progress.stuck(patience_s).into());
            }
            Err(RecvTimeoutError::Timeout) => turns = progress.turns(),
            Err(RecvTimeoutError::Disconnected) => {
                let panic = run.join().expect_err("the thread ended without a result");
                let text = panic.downcast_ref::<String>().map(String::as_str);
                let text = text.or(panic.downcast_ref::<&str>().copied()).unwrap_or("no message");
                return Err(format!("the run panicked: {text}").into());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::hosts::Input;

    #[test]
    fn a_host_that_waits_in_real_time_is_named() {
        let describe = |system: &mut System| {
            system.host("a", |_| async {
                tokio::time::sleep(Duration::from_millis(30)).await;
                let (_held, never) = std::sync::mpsc::channel::<()>();
                never.recv()
            });
            system.source("client", |_| async { Ok::<_, ()>(()) });
            system.sink("sink", |_| std::future::pending::<Result<(), ()>>());
        };
        let plan = HostsPlan {
            variant: String::new(),
            seed: 7,
            inputs: vec![Input::default()],
            latency_ns: 1,
            faults: Vec::new(),
            patience_ns: 1,
            quiet_ns: 500_000_000,
            default_drain: false,
            longest_ns: 1_000_000_000,
        };
        let told = run_here(describe, plan, 1).expect_err("the run never ends");
        assert!(
            told.to_string().starts_with("host `a` has run for 1 s without yielding, at 3"),
            "{told}"
        );
    }
}
