//! One run: its processes are started, faults begin and end, and outputs are read until everything
//! is over.

mod drain;
pub mod fault;
mod inject;
mod pending;
mod processes;
mod supervisor;

use crate::os::delays::Delays;
use crate::queues::consumer::CustomConsumer;
use crate::queues::engine::{ConsumerData, Count, Engine};
use crate::queues::sink::Sink;
use crate::queues::source::Source;
use crate::throughput::most_per_s;
use aftermath_core::Options;
use aftermath_core::claims::Claims;
use aftermath_core::hosts::{Computer, HostEnd, HostsPlan, Output, RunResult, Sent};
use aftermath_core::seed::Seed;
use drain::{Drain, Timeouts};
use fault::{Action, Fault, Link, Part, State};
use processes::{Processes, TICK};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::thread::available_parallelism;
use supervisor::Supervisor;
use tokio::time::{Instant, sleep};

/// The names of all parts in scenarios. Source and sink are the last ones, as in every service.
pub const HOSTS: [&str; 4] = ["engine", "consumer", "source", "sink"];

/// The engine is asked for its messages and outputs so often, ns. Each answer takes CPU time, which
/// is measured.
const ENGINE_ASKED: u64 = 10_000_000;

/// The interval while a run waits for late outputs, ns.
const DRAIN_ASKED: u64 = 50_000_000;

/// The normal end of a run, as the reference run of a custom consumer shows it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Baseline {
    /// Accepted inputs without an output.
    filtered: BTreeSet<u64>,
    /// Queues of the consumer that stay filled, such as a list of finished jobs. `None` if unknown.
    queues: Option<BTreeSet<String>>,
}

/// Makes a run, and returns it with the state in which it ended. A run without a `baseline` is a
/// reference run. The files of the run go into `folder`.
///
/// # Errors
/// When a process cannot be started, or is not ready.
pub fn run<E: Engine>(
    plan: &HostsPlan,
    options: &Options,
    program: Option<&CustomConsumer>,
    baseline: Option<Baseline>,
    folder: &Path,
) -> io::Result<(RunResult, Baseline)> {
    let timeouts = Timeouts::new(plan, program.is_some(), baseline.is_none());
    let claim = Claims::ALL.into_iter().find(|claims| claims.name() == plan.variant);
    let claim = claim.unwrap_or_default();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let made: io::Result<_> = runtime.block_on(async {
        let faults = plan.faults.iter().map(Fault::new).collect::<Result<Vec<_>, _>>();
        let faults = faults.map_err(io::Error::other)?;
        let loses_power = faults.iter().any(|fault| fault.action == Action::CutPower);
        let power = loses_power.then_some(Seed(plan.seed));
        let started =
            Processes::<E>::start(claim, power, timeouts.start, options, program, folder).await;
        let (processes, sink) = started?;
        let cpu_before_ns = processes.cpu_ns();
        let mut world = World {
            plan,
            claim,
            processes,
            sink,
            start: Instant::now(),
            faults,
            outputs: Vec::new(),
            last_row: 0,
            engine_rows: BTreeSet::new(),
            written: BTreeSet::new(),
            never_written: 0,
            ended: Vec::new(),
            timeouts,
            drain: Drain::new(timeouts),
            supervisor: Supervisor::default(),
            baseline: baseline.unwrap_or_default(),
            consumer_data: ConsumerData::default(),
            acknowledged: 0,
        };
        let is_exposed = world.faults.iter().any(|fault| {
            fault.action.part() == Some(Part::Engine) || fault.action.link() == Some(Link::Source)
        });
        let source = Source::new(plan, options, claim, is_exposed);
        let port = world.processes.proxy(Link::Source).port();
        let start = world.start;
        let delays = Delays::default();
        tokio::select! {
            biased;
            watched = world.watch(&source) => watched?,
            never = source.send::<E>(port, start) => match never {},
            never = delays.measure() => match never {},
        }
        world.processes.check_tracer()?;
        let computer = Computer {
            engine: E::version(),
            cores: available_parallelism().map_or(1, |cores| cores.get() as u32),
            late_ns: delays.longest(),
            cpu_ns: world.processes.cpu_ns().saturating_sub(cpu_before_ns),
            outputs_per_s: most_per_s(
                &world.outputs.iter().map(|output| output.at).collect::<Vec<_>>(),
            ),
        };
        let mut pending = world.pending(&source).await;
        if world.drain.is_livelocked() && pending.is_none() {
            pending = Some(pending::unknown("the consumer was still busy and made no progress"));
        }
        // The consumer may have written and acknowledged a message since the last look.
        world.read_outputs(true).await?;
        let end = Baseline {
            filtered: source.missing(&world.written).into_iter().collect(),
            queues: Some(std::mem::take(&mut world.consumer_data.queues)),
        };
        Ok((RunResult { computer: Some(computer), pending, ..world.finish(&source) }, end))
    });
    match made {
        Err(error) if error.kind() == io::ErrorKind::Unsupported => {
            let hosts = HOSTS.map(str::to_string).to_vec();
            let impossible = Some(error.to_string());
            Ok((
                RunResult { impossible, hosts, drained: true, ..RunResult::default() },
                Baseline::default(),
            ))
        }
        made => made,
    }
}

struct World<'p, E: Engine> {
    plan: &'p HostsPlan,
    claim: Claims,
    processes: Processes<'p, E>,
    sink: Sink,
    start: Instant,
    faults: Vec<Fault>,
    outputs: Vec<Output>,
    last_row: i64,
    /// The numbers of outputs that were read from the engine.
    engine_rows: BTreeSet<i64>,
    /// The inputs that have come out.
    written: BTreeSet<u64>,
    /// Messages that a consumer had acknowledged and not written when it was killed.
    never_written: u64,
    /// Processes that have failed for good. They end the run.
    ended: Vec<HostEnd>,
    timeouts: Timeouts,
    drain: Drain,
    supervisor: Supervisor,
    baseline: Baseline,
    consumer_data: ConsumerData,
    /// The highest count of acknowledged messages so far.
    acknowledged: u64,
}

impl<E: Engine> World<'_, E> {
    /// Since the start of the run, ns.
    fn now(&self) -> u64 {
        self.start.elapsed().as_nanos() as u64
    }

    /// Runs until the source is done, all faults are healed and the system has drained.
    async fn watch(&mut self, source: &Source<'_>) -> io::Result<()> {
        let mut engine_due = 0;
        while self.ended.is_empty() && !self.drain.is_livelocked() {
            for number in 0..self.faults.len() {
                self.turn(number, source).await?;
            }
            self.supervise().await?;
            self.connect().await?;
            let now = self.now();
            let known = self.outputs.len();
            let is_engine_due = now >= engine_due;
            if is_engine_due {
                engine_due = now + ENGINE_ASKED;
            }
            self.read_outputs(is_engine_due).await?;
            // The supervisor bounds the wait for a consumer.
            if !source.is_done()
                || self.faults.iter().any(|fault| fault.state != State::Over)
                || !(self.processes.has_consumer_connected() || self.supervisor.is_finished)
            {
                self.drain.progress(self.now());
            } else if is_engine_due && self.outputs.len() == known {
                let outstanding = self.outstanding(source).await;
                if self.drain.is_over(self.now(), outstanding) {
                    break;
                }
                engine_due = self.now() + DRAIN_ASKED;
            }
            sleep(TICK).await;
        }
        Ok(())
    }

    /// Whether the engine is paused, and would not answer.
    fn is_engine_paused(&self) -> bool {
        let mut on = self.faults.iter().filter(|fault| fault.is_on());
        on.any(|fault| fault.action == Action::Pause(Part::Engine))
    }

    /// The messages in the engine.
    async fn count(&mut self) -> Option<Count> {
        if self.is_engine_paused() { None } else { self.processes.count().await }
    }

    /// Reads new outputs from the sink, and with `asks_engine` from an engine that keeps them.
    async fn read_outputs(&mut self, asks_engine: bool) -> io::Result<()> {
        let mut rows = self.sink.after(self.last_row).map_err(|error| {
            io::Error::other(format!("aftermath cannot read the sink: {error}"))
        })?;
        self.last_row = rows.last().map_or(self.last_row, |row| row.number);
        if asks_engine && !self.is_engine_paused() {
            let in_engine = self.processes.outputs().await.into_iter();
            rows.extend(in_engine.filter(|row| self.engine_rows.insert(row.number)));
        }
        let at = self.now();
        for row in rows {
            // No input has a negative number, and none has this one.
            let input = u64::try_from(row.id).unwrap_or(u64::MAX);
            self.drain.activity(at);
            if self.written.insert(input) && input < self.plan.inputs.len() as u64 {
                self.drain.progress(at);
                self.supervisor.progress();
            }
            self.outputs.push(Output { at, input, what: String::new(), value: row.value });
        }
        Ok(())
    }

    fn finish(mut self, source: &Source) -> RunResult {
        // Until the next fault begins, messages have not been confirmed because of this one.
        let begun =
            self.faults.iter().filter_map(|begun| Some((begun.injected.at?, begun.unconfirmed)));
        let mut counts: Vec<(u64, u64)> = begun.chain([(u64::MAX, source.failed())]).collect();
        counts.sort_unstable();
        for fault in &mut self.faults {
            let next =
                counts.iter().find(|(at, _)| fault.injected.at.is_some_and(|start| *at > start));
            let number = next.map_or(0, |(_, failed)| failed - fault.unconfirmed);
            let what = match self.claim {
                Claims::AtMostOnce => "sent once and not retried",
                _ => "resent",
            };
            fault.injected.effects.extend((number > 0).then(|| format!("{number} {what}")));
            let exits = fault.consumer_exits;
            fault.injected.effects.extend((exits > 0).then(|| format!("consumer exits: {exits}")));
        }
        let mut sent = source.sent();
        sent.resize(self.plan.inputs.len(), Sent::Unanswered);
        RunResult {
            hosts: HOSTS.map(str::to_string).to_vec(),
            sent,
            drained: source.is_done(),
            length_ns: self.now(),
            outputs: self.outputs,
            faults: self.faults.into_iter().map(|fault| fault.injected).collect(),
            ended: self.ended,
            ..RunResult::default()
        }
    }
}
