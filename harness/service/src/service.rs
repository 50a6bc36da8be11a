//! Runs a service, each time in a new subprocess.

use crate::difference::difference;
use crate::outliving::Controls;
use crate::subprocess::{self, Transferable, Wanted, Way};
use crate::watch::{self, Progress};
use crate::{System, globals, panics, run, test_runtime, tokio_panics};
use aftermath_core::hosts::{
    Capabilities, Hosts, LossControl, Request, Response, RunError, RunResult, Survey,
};
use aftermath_core::{OptionDoc, Options};
use aftermath_interpose::Refusal;
use aftermath_interpose::sockets::REAL_SERVERS;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

/// The timeout, in wall-clock seconds, for a host that does not yield.
const PATIENCE_S: u64 = 10;

/// How often per second the run's thread is checked.
const CHECKS_PER_S: u64 = 4;

const ESCAPED: &str = "a thread outside the simulation tried to change a real file or to use the \
                       real network, where no fault could reach it. Start the thread in a host's \
                       `main`, and open a log before the hosts start";

/// Whether the closure that describes the system has returned, in the process of a run.
static IS_DESCRIBED: AtomicBool = AtomicBool::new(false);

/// Your service, ready to be run in the simulation.
#[derive(Debug)]
pub struct Service {
    way: Way,
    options: &'static [OptionDoc],
    warning: fn(&Options) -> Option<String>,
    controls: Arc<Controls>,
}

impl Service {
    /// Describes a service. `describe` is called for each run, in a new process.
    ///
    /// That subprocess re-executes this program or test. There, this function performs the run and
    /// does not return. So describe services at the beginning of `main`, and all services of a test
    /// before the first of them runs.
    pub fn new(name: &str, describe: impl Fn(&mut System) + Send + Sync + 'static) -> Service {
        Service::configurable(name, &[], describe)
    }

    /// As [`Service::new`], with options that scenarios can set and [`System::options`] returns.
    pub fn configurable(
        name: &str,
        options: &'static [OptionDoc],
        describe: impl Fn(&mut System) + Send + Sync + 'static,
    ) -> Service {
        let way = Way::here(name);
        let Some((given, wanted, request)) = way.asked() else {
            return Service { way, options, warning: |_| None, controls: Arc::default() };
        };
        let describe = move |system: &mut System| {
            system.options = Options::resolve(options, &given);
            describe(system);
            if matches!(wanted, Wanted::Control(control) if control.ignores_sharing) {
                system.fresh_globals().sharing = Default::default();
            }
        };
        let run_of = match &request {
            Request::Inputs(plan) => (plan.variant.clone(), plan.seed),
            Request::Load(plan) => (plan.variant.clone(), plan.seed),
        };
        match (wanted, request) {
            (Wanted::Result, Request::Inputs(plan)) => perform(describe, run_of, plan, run::run),
            (Wanted::Result, Request::Load(plan)) => perform(describe, run_of, plan, run::record),
            (Wanted::Survey, Request::Inputs(plan)) => perform(describe, run_of, plan, run::survey),
            (Wanted::Survey, Request::Load(plan)) => {
                perform(describe, run_of, plan, run::survey_workload)
            }
            (Wanted::Control(control), request) => {
                perform(describe, run_of, (request, control), run::control)
            }
        }
    }

    /// Lets `warning` look at the options of each case when its scenario is read.
    #[must_use]
    pub fn with_warning(self, warning: fn(&Options) -> Option<String>) -> Service {
        Service { warning, ..self }
    }
}

/// Performs the run that this subprocess was started for, and exits.
fn perform<P: Send + 'static, T: Transferable>(
    describe: impl Fn(&mut System) + Send + 'static,
    (variant, seed): (String, u64),
    plan: P,
    run: fn(System, P, &Progress) -> Result<T, String>,
) -> ! {
    let describe = move |system: &mut System| {
        describe(system);
        if let Some(error) = refusal_in_closure() {
            watch::abort(error);
        }
        IS_DESCRIBED.store(true, Relaxed);
        aftermath_interpose::guard_other_threads();
    };
    let run = move |progress: &_| {
        let result = run(described(describe, variant)?, plan, progress);
        globals::finish().and(result)
    };
    test_runtime::await_workers();
    let result = run_here(seed, PATIENCE_S, run);
    let result = if aftermath_interpose::has_escaped() {
        Err(RunError::unsupported(format!("{ESCAPED}. {REAL_SERVERS}")))
    } else if !IS_DESCRIBED.load(Relaxed) {
        // The closure may have panicked on the error of a refused call, or kept retrying it.
        refusal_in_closure().map_or(result, Err)
    } else {
        result
    };
    // Exit handlers may write files, such as a coverage profile.
    aftermath_interpose::unsimulated(|| subprocess::answer(&result))
}

/// The error for a call of the closure that the simulation has refused, if there is one.
fn refusal_in_closure() -> Option<RunError> {
    let Refusal { what, hint } = aftermath_interpose::refusal()?;
    Some(RunError::unsupported(format!(
        "the closure that describes the system used {what}. {hint}"
    )))
}

impl Hosts for Service {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        match request {
            Request::Inputs(_) => self.way.run(Wanted::Result, request).map(Response::Inputs),
            Request::Load(_) => self.way.run(Wanted::Result, request).map(Response::Load),
        }
    }

    fn survey(&self, request: &Request) -> Result<Survey, RunError> {
        self.way.run(Wanted::Survey, request)
    }

    fn outliving_state(&self, control: &LossControl) -> Option<String> {
        self.controls.outliving_state(&self.way, control)
    }

    fn options(&self) -> &'static [OptionDoc] {
        self.options
    }

    fn with_options(&self, options: &Options) -> Option<Arc<dyn Hosts>> {
        let mut way = self.way.clone();
        way.options = options.iter().map(|(name, value)| (name.into(), value.into())).collect();
        Some(Arc::new(Service { way, controls: Arc::clone(&self.controls), ..*self }))
    }

    fn warning(&self) -> Option<String> {
        (self.warning)(&Options::resolve(self.options, &self.way.options))
    }

    fn note(&self) -> Option<String> {
        self.controls.note(&self.way)
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::SERVICES
    }

    fn difference(&self, first: &RunResult, second: &RunResult) -> Option<String> {
        difference(first, second)
    }
}

fn described(describe: impl Fn(&mut System), variant: String) -> Result<System, String> {
    let mut system = System { variant, ..System::default() };
    crate::process::with_counter(|| describe(&mut system))?;
    system.check_durable_mocks()?;
    crate::linux::install();
    globals::install(system.globals, &system.sharing)?;
    test_runtime::isolate_signals();
    Ok(system)
}

/// Makes a run in a new thread of this process, and watches it. `run` fails if the simulation does
/// not support the system or the plan.
fn run_here<T: Transferable>(
    seed: u64,
    patience_s: u64,
    run: impl FnOnce(&Progress) -> Result<T, String> + Send + 'static,
) -> Result<T, RunError> {
    panics::listen();
    let progress = Arc::new(Progress::default());
    let (tell, told) = channel();
    let of_run = Arc::clone(&progress);
    let run = move || {
        // First of all: the thread draws the keys of its hash tables once.
        aftermath_interpose::begin(seed);
        let seen = run(&of_run).map_err(RunError::unsupported);
        // Nobody listens any more if it took too long.
        let _ = tell.send(seen);
    };
    let builder = thread::Builder::new().name("run".to_string());
    let run = match builder.spawn(run) {
        Ok(run) => run,
        Err(error) => {
            return T::impossible(format!("cannot spawn the thread of a run: {error}"));
        }
    };
    let mut turns = 0;
    let mut checks = 0;
    loop {
        match told.recv_timeout(Duration::from_millis(1000 / CHECKS_PER_S)) {
            Ok(seen) => return seen,
            Err(RecvTimeoutError::Timeout) => {
                if let Some(error) = watch::aborted() {
                    return Err(error.clone());
                }
                checks = if progress.turns() == turns { checks + 1 } else { 0 };
                turns = progress.turns();
                if checks >= patience_s * CHECKS_PER_S {
                    return Err(progress.stuck(patience_s));
                }
            }
            Err(RecvTimeoutError::Disconnected) => {
                let panic = run.join().expect_err("the thread ended without a result");
                let message = tokio_panics::message(&*panic).unwrap_or("no message");
                return Err(format!("the run panicked: {message}").into());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::hosts::{HostsPlan, Input};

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
        let run = move |progress: &_| run::run(described(describe, String::new())?, plan, progress);
        let told = run_here(7, 1, run).expect_err("the run never ends");
        assert!(
            told.to_string().starts_with("host `a` has run for 1 s without yielding, at 3"),
            "{told}"
        );
    }
}
