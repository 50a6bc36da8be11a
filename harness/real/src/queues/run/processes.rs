//! The processes of a run and the connections between them.

use super::drain::SECOND;
use super::fault::{Link, Part};
use crate::disk::{self, Durable, Model, Remains};
use crate::os::guard::Guard;
use crate::os::identity::Identity;
use crate::os::process::Process;
use crate::queues::consumer::{self, CustomConsumer, Wiring};
use crate::queues::engine::{Client, ConsumerData, Count, Engine, Site, connect, in_time};
use crate::queues::nobody;
use crate::queues::proxy::{Port, Proxy};
use crate::queues::sink::{Row, Sink};
use crate::tracer;
use aftermath_core::Options;
use aftermath_core::claims::Claims;
use aftermath_core::hosts::Exit;
use aftermath_core::seed::Seed;
use rustix::process::Signal;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Processes are looked at after so long.
pub const TICK: Duration = Duration::from_millis(2);

struct Consumer {
    process: Process,
    /// Connections that the proxy had accepted when the process started.
    connections_before: u64,
}

pub struct Processes<'p, E: Engine> {
    pub engine: Option<Process>,
    /// The last one is at work. Those before it were replaced while they stood still.
    consumers: Vec<Consumer>,
    /// Why the engine last failed to answer the control connection.
    pub last_error: String,
    /// Whether the engine has answered since it was started.
    pub is_ready: bool,
    /// A connection of our own to the engine.
    control: Option<E::Client>,
    port: Port,
    more_ports: [Port; 2],
    proxies: [Proxy; 2],
    options: &'p Options,
    /// The consumer, if it is not our own.
    program: Option<&'p CustomConsumer>,
    claim: Claims,
    /// CPU time of processes that were killed, ns.
    spent_ns: u64,
    /// Set if the engine can lose its power: it decides which unsynced data survives.
    power: Option<Seed>,
    power_losses: usize,
    /// The last one that is dropped.
    guard: Guard,
}

impl<'p, E: Engine> Processes<'p, E> {
    /// Starts the engine and the consumer, and waits until they are connected.
    pub async fn start(
        claim: Claims,
        power: Option<Seed>,
        timeout_ns: u64,
        options: &'p Options,
        program: Option<&'p CustomConsumer>,
        folder: &Path,
    ) -> io::Result<(Self, Sink)> {
        let guard = Guard::start(folder)?;
        let port = Port::draw()?;
        let more_ports = [Port::draw()?, Port::draw()?];
        let proxies = [Proxy::new(port.number)?, Proxy::new(port.number)?];
        let mut all = Processes {
            engine: None,
            consumers: Vec::new(),
            last_error: String::new(),
            is_ready: false,
            control: None,
            port,
            more_ports,
            proxies,
            options,
            program,
            claim,
            spent_ns: 0,
            power,
            power_losses: 0,
            guard,
        };
        let sink = Sink::create(&all.sink()).map_err(io::Error::other)?;
        std::fs::create_dir(all.data())?;
        all.start_engine()?;
        let mut started = Instant::now();
        while !all.has_consumer_connected() {
            if let Some((part, _, end)) = all.attend().await {
                return Err(io::Error::other(format!("during set-up, {} {end}", all.party(part))));
            }
            if all.is_ready && all.consumers.is_empty() {
                E::Client::make_queue(all.port.number, options).await.map_err(|error| {
                    io::Error::other(format!("aftermath's client cannot create the queue: {error}"))
                })?;
                started = Instant::now();
                all.set_open([true, true]).await?;
                all.start_consumer()?;
            }
            if started.elapsed() > Duration::from_nanos(timeout_ns) {
                let part = if all.is_ready { Part::Consumer } else { Part::Engine };
                let party = all.party(part);
                let why = all.not_ready(part, timeout_ns);
                return Err(io::Error::other(format!("during set-up, {party} {why}")));
            }
            sleep(TICK).await;
        }
        // A loss of power must not take what was there before the first message.
        if let Some(engine) = all.engine.as_ref().filter(|_| all.power.is_some()) {
            engine.identity().signal(tracer::FLUSH);
            while !Durable::is_flushed(&all.store()) && !engine.has_ended() {
                sleep(TICK).await;
            }
        }
        Ok((all, sink))
    }

    /// # Errors
    /// [`io::ErrorKind::Unsupported`] if the tracer has missed a sync, so that nothing can be judged.
    pub fn check_tracer(&self) -> io::Result<()> {
        let Ok(why) = std::fs::read_to_string(self.store().join(tracer::FAILURE)) else {
            return Ok(());
        };
        let why = format!("aftermath could not follow the syncs of the engine: {why}");
        Err(io::Error::new(io::ErrorKind::Unsupported, why))
    }

    /// Who is to blame if this part fails.
    pub fn party(&self, part: Part) -> &'static str {
        match part {
            Part::Engine => "the engine",
            Part::Consumer if self.has_custom_consumer() => "the consumer",
            Part::Consumer => "aftermath's built-in consumer",
        }
    }

    /// Describes a part that has not become ready in time.
    pub fn not_ready(&self, part: Part, timeout_ns: u64) -> String {
        let what = match part {
            Part::Engine => format!("answer aftermath's client ({})", self.last_error),
            Part::Consumer => "connect to `AFTERMATH_ENGINE`".to_string(),
        };
        let seconds = timeout_ns / SECOND;
        format!("did not {what} within {seconds} s; if it needs longer, raise `drain_within`")
    }

    pub fn has_custom_consumer(&self) -> bool {
        self.program.is_some()
    }

    pub fn has_consumer(&self) -> bool {
        !self.consumers.is_empty()
    }

    /// Whether a running consumer has connected since it started.
    pub fn has_consumer_connected(&self) -> bool {
        let connections = self.proxy(Link::Consumer).connections();
        self.consumers.iter().any(|consumer| connections > consumer.connections_before)
    }

    pub fn built_in_consumer_error(&self) -> Option<String> {
        self.consumers.last().filter(|_| !self.has_custom_consumer())?.process.last_line()
    }

    fn sink(&self) -> PathBuf {
        self.guard.folder().join("sink.sqlite")
    }

    fn data(&self) -> PathBuf {
        self.guard.folder().join("engine")
    }

    /// The durable copies of the data.
    fn store(&self) -> PathBuf {
        self.guard.folder().join("durable")
    }

    pub fn proxy(&self, link: Link) -> &Proxy {
        &self.proxies[link as usize]
    }

    /// Whether clients can connect, by [`Link`].
    pub async fn set_open(&mut self, open: [bool; 2]) -> io::Result<()> {
        for (proxy, is_open) in self.proxies.iter_mut().zip(open) {
            proxy.set_open(is_open).await?;
        }
        Ok(())
    }

    pub fn start_engine(&mut self) -> io::Result<()> {
        let data = &self.data();
        let port = self.port.number;
        let more_ports = self.more_ports.each_ref().map(|port| port.number);
        let command = E::command(&Site { data, port, more_ports, options: self.options })?;
        let mut command = nobody::unless_ordinary_user(command);
        if self.power.is_some() {
            command = tracer::around(&command, data, &self.store())?;
        }
        self.engine = Some(self.process(&command, "engine.log")?);
        Ok(())
    }

    pub fn kill_engine(&mut self) {
        let engine = self.engine.take();
        self.kill(engine);
        self.control = None;
        self.is_ready = false;
    }

    /// Kills the consumer that is at work.
    pub fn kill_consumer(&mut self) {
        let consumer = self.consumers.pop().map(|consumer| consumer.process);
        self.kill(consumer);
    }

    fn kill(&mut self, process: Option<Process>) {
        if let Some(mut process) = process {
            // Searching for its children blocks the proxies. An engine that ran on meanwhile would
            // flush its buffers, and the crash would lose less than a real one.
            process.identity().signal_family(Signal::STOP);
            self.spent_ns += process.identity().cpu_ns();
            process.kill();
        }
    }

    /// CPU time of the engine and the consumers so far, ns.
    pub fn cpu_ns(&self) -> u64 {
        let all = self.engine.iter().chain(self.consumers.iter().map(|consumer| &consumer.process));
        self.spent_ns + all.map(|process| process.identity().cpu_ns()).sum::<u64>()
    }

    /// Takes the power of the engine.
    pub fn cut_power(&mut self) -> io::Result<()> {
        self.kill_engine();
        let mut durable = Durable::open(vec![self.data()], self.store())?;
        if let Some(seed) = self.power {
            let remains = Remains::of_seed(seed.0, self.power_losses, Model::Ext4);
            let mut draw = seed.stream(&format!("power/{}", self.power_losses));
            self.power_losses += 1;
            disk::lose_power(&mut durable, Model::Ext4, remains, &mut draw)?;
        }
        Ok(())
    }

    pub fn start_consumer(&mut self) -> io::Result<()> {
        let mut command = match self.program {
            Some(CustomConsumer { command: words, folder }) => {
                let mut command = Command::new(&words[0]);
                command.args(&words[1..]).current_dir(folder);
                command
            }
            None => consumer::command(E::NAME, self.options),
        };
        let port = self.proxy(Link::Consumer).port();
        let sink = self.sink();
        Wiring { port, sink, claim: self.claim }.tell(&mut command);
        let process = self.process(&command, "consumer.log")?;
        let connections_before = self.proxy(Link::Consumer).connections();
        self.consumers.push(Consumer { process, connections_before });
        Ok(())
    }

    fn process(&mut self, command: &Command, log: &str) -> io::Result<Process> {
        let log = self.guard.folder().join(log);
        Process::start(command, &log, &mut self.guard)
    }

    /// The process that a fault on this part strikes.
    pub fn process_of(&self, part: Part) -> Option<Identity> {
        let process = match part {
            Part::Engine => self.engine.as_ref(),
            Part::Consumer => self.consumers.last().map(|consumer| &consumer.process),
        };
        let own = process?.identity();
        // A tracer must go on, or a signal would not reach the engine, which is its child.
        if part == Part::Engine && self.power.is_some() {
            own.family().get(1).copied()
        } else {
            Some(own)
        }
    }

    /// Looks whether the engine answers. Tells the first process that has ended by itself, and how.
    pub async fn attend(&mut self) -> Option<(Part, Exit, String)> {
        if let Some(engine) = self.engine.take_if(|engine| engine.has_ended()) {
            return Some(self.reap(Part::Engine, engine));
        }
        if let Some(nth) = self.consumers.iter().position(|consumer| consumer.process.has_ended()) {
            let consumer = self.consumers.remove(nth).process;
            return Some(self.reap(Part::Consumer, consumer));
        }
        if self.engine.is_some() && !self.is_ready {
            self.is_ready = self.count().await.is_some();
        }
        None
    }

    /// Books the CPU time of a process that has ended, and says how it did.
    fn reap(&mut self, part: Part, mut process: Process) -> (Part, Exit, String) {
        self.spent_ns += process.identity().cpu_ns();
        let how = format!("ended: {}", process.end());
        (part, if process.has_succeeded() { Exit::Success } else { Exit::Error }, how)
    }

    /// Sends a request over the control connection, which is opened again after an error.
    async fn ask<T>(
        &mut self,
        request: impl AsyncFnOnce(&mut E::Client) -> io::Result<T>,
    ) -> Option<T> {
        let answer = async {
            let mut control = match self.control.take() {
                Some(control) => control,
                None => connect(self.port.number, self.options).await?,
            };
            let answer = in_time(request(&mut control)).await?;
            self.control = Some(control);
            io::Result::Ok(answer)
        };
        answer.await.inspect_err(|error| self.last_error = error.to_string()).ok()
    }

    /// Outputs that the engine keeps. Some may come again.
    pub async fn outputs(&mut self) -> Vec<Row> {
        if !self.is_ready {
            return Vec::new();
        }
        self.ask(E::Client::outputs).await.unwrap_or_default()
    }

    /// The messages in the engine; `None` if it does not answer.
    pub async fn count(&mut self) -> Option<Count> {
        self.ask(E::Client::count).await
    }

    /// `None` if the engine does not answer.
    pub async fn consumer_data(&mut self) -> Option<ConsumerData> {
        if !self.has_custom_consumer() {
            return Some(ConsumerData::default());
        }
        self.ask(E::Client::consumer_data).await
    }

    /// Kills the consumers, so that the engine takes their messages back, and lists what is left.
    pub async fn unacknowledged(&mut self) -> io::Result<Vec<u64>> {
        while self.has_consumer() {
            self.kill_consumer();
        }
        connect::<E::Client>(self.port.number, self.options).await?.unacknowledged().await
    }
}
