//! The description of a system: hosts, and either a client and a sink, or the clients of a workload.

use crate::client::{ClientError, Group};
use crate::globals::Globals;
use crate::log::{Input, Inputs, Log, Sink};
use crate::process::{HostState, Point, Process};
use crate::signal::Sigterm;
use crate::task::Task;
use aftermath_core::Options;
use aftermath_core::check::{Call, Value};
use aftermath_core::cluster::LEADER;
use aftermath_interpose::globals::Sharing;
use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

pub(crate) type Main = Box<dyn Fn(Host) -> Task>;
pub(crate) type Client = Box<dyn FnOnce(Inputs) -> Task>;
pub(crate) type Watch = Box<dyn FnOnce(Sink) -> Task>;

/// The hosts, clients and sink of one run. The closure that describes them is called once per run,
/// so a value created in the closure belongs to that run alone.
#[derive(Default)]
pub struct System {
    pub(crate) variant: String,
    pub(crate) options: Options,
    pub(crate) globals: Globals,
    pub(crate) sharing: Sharing,
    pub(crate) durable_mocks: Vec<String>,
    pub(crate) must_reach: Vec<String>,
    pub(crate) hosts: Vec<(String, Main)>,
    pub(crate) source: Option<(String, Client)>,
    pub(crate) sink: Option<(String, Watch)>,
    pub(crate) clients: Vec<Group>,
}

impl System {
    /// The variant that runs; empty if the service has none.
    pub fn variant(&self) -> &str {
        &self.variant
    }

    /// The values of the options that the service has declared, with their defaults filled in.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Makes each start of a host a fresh process, with its own statics, thread-locals, C globals
    /// and environment. A crash runs none of its code, and `std::process::exit` ends only that host.
    /// Clients, the source and the sink keep the globals of the test.
    ///
    /// It needs Linux with glibc, and a program that is not stripped. Otherwise the test fails.
    pub fn fresh_globals(&mut self) -> &mut System {
        self.globals = Globals::Fresh;
        self
    }

    /// States that hosts share all globals on purpose. That is the default, but results note it.
    pub fn shared_globals(&mut self) -> &mut System {
        self.globals = Globals::Shared;
        self
    }

    /// Exempts a `static` from [`fresh_globals`](Self::fresh_globals): the test and all hosts see
    /// one value, which survives every fault. Use it for one through which the test observes hosts.
    pub fn share<T: Sync>(&mut self, variable: &'static T) -> &mut System {
        self.sharing.addresses.push(std::ptr::from_ref(variable).expose_provenance());
        self
    }

    /// As [`share`](Self::share), for globals that the test cannot refer to. `name` is the path of a
    /// crate, module or static (`"prometheus::registry"`), a shared library (`"libssl"`), or `"C"`
    /// for all C and C++ code that is linked into the program.
    pub fn share_named(&mut self, name: &str) -> &mut System {
        self.sharing.names.push(name.to_string());
        self
    }

    /// Declares that the values which this host captures are a mock of a durable store, such as a
    /// map that stands for a database. They survive every fault, so the test says nothing about
    /// whether that store keeps its data.
    ///
    /// Without this call, a test is inconclusive if acknowledged data survives the loss of every
    /// host with its disk. To let a mock be lost with its machine, use [`Host::kept`] instead.
    pub fn durable_mock(&mut self, host: &str) -> &mut System {
        self.durable_mocks.push(host.to_string());
        self
    }

    /// Lets the wall clock start at midnight UTC of this day instead of 2026-01-01, for example so
    /// that a certificate is valid. It has no effect in the portable build.
    ///
    /// # Panics
    /// Unless it is a day of the years 2002 to 2099.
    #[track_caller]
    pub fn start_date(&mut self, year: u32, month: u32, day: u32) -> &mut System {
        assert!(
            aftermath_interpose::date::set_start(year, month, day),
            "`start_date({year}, {month}, {day})` is no day of the years 2002 to 2099; give the \
             year, the month and the day, as in `start_date(2027, 3, 31)`"
        );
        self
    }

    /// As [`host`](Self::host), for a `main` that is not async: a `#[tokio::main]` function, or a
    /// server with blocking calls. It needs Linux with glibc.
    pub fn program<E: Debug>(
        &mut self,
        name: &str,
        main: impl Fn(Host) -> Result<(), E> + 'static,
    ) -> &mut System {
        let main = Rc::new(move |host| main(host).map_err(|error| format!("{error:?}")));
        let start = move |host| {
            let main = Rc::clone(&main);
            crate::program::blocking(move || main(host))
        };
        self.hosts.push((name.to_string(), Box::new(start)));
        self
    }

    /// Adds a host. `main` is called when its process starts, and again after each crash. Other
    /// hosts reach it by its name: `TcpStream::connect("a:7000")`.
    ///
    /// A process that exits because of a fault is restarted, as by a supervisor. One that returns
    /// or panics without a fault, or after a restart once all faults have healed, breaks the run.
    pub fn host<F, E>(&mut self, name: &str, main: impl Fn(Host) -> F + 'static) -> &mut System
    where
        F: Future<Output = Result<(), E>> + 'static,
        E: Debug,
    {
        self.hosts.push((name.to_string(), Box::new(move |host| boxed(main(host)))));
        self
    }

    /// Declares a [mark](Host::mark) that some run must reach, such as `"cut off a torn record"`.
    /// A case in which no run does is inconclusive, since that code was not tested.
    pub fn must_reach(&mut self, mark: &str) -> &mut System {
        self.must_reach.push(mark.to_string());
        self
    }

    /// Adds the client that sends inputs, on its own host. `send` is called when each input is due,
    /// even while earlier calls are in flight.
    ///
    /// `Ok` means that the service has accepted the input, so its guarantee applies. Return an
    /// error if it has not, after as many attempts as the client makes in production.
    pub fn source<F, T, E>(
        &mut self,
        name: &str,
        send: impl Fn(Input) -> F + 'static,
    ) -> &mut System
    where
        F: Future<Output = Result<T, E>> + 'static,
        E: Debug,
    {
        self.source_stream(name, |mut inputs: Inputs| async move {
            let mut calls = JoinSet::new();
            let send = Rc::new(send);
            while let Some(input) = inputs.next().await {
                // A call that has ended keeps its memory until it is joined.
                while calls.try_join_next().is_some() {}
                let send = Rc::clone(&send);
                let answers = inputs.answers.clone();
                let id = input.id;
                calls.spawn_local(async move {
                    match timeout(answers.patience(), send(input)).await {
                        Ok(Ok(_)) => answers.accepted(id),
                        Ok(Err(why)) => answers.refused(id, format!("{why:?}")),
                        Err(_) => answers.refused(id, "no answer in time"),
                    }
                });
            }
            while calls.join_next().await.is_some() {}
            Ok::<_, E>(())
        })
    }

    /// Adds a client that sends all inputs itself, for example over one long connection.
    ///
    /// ```
    /// # use aftermath_service::{Inputs, System, net::TcpStream};
    /// # use tokio::io::{AsyncReadExt, AsyncWriteExt};
    /// # fn describe(system: &mut System) {
    /// system.source_stream("client", |mut inputs: Inputs| async move {
    ///     let mut queue = TcpStream::connect("queue:7000").await?;
    ///     while let Some(input) = inputs.next().await {
    ///         queue.write_u64(input.id).await?;
    ///         inputs.answers.accepted(queue.read_u64().await?);
    ///     }
    ///     std::io::Result::Ok(())
    /// });
    /// # }
    /// ```
    pub fn source_stream<F, E>(
        &mut self,
        name: &str,
        client: impl FnOnce(Inputs) -> F + 'static,
    ) -> &mut System
    where
        F: Future<Output = Result<(), E>> + 'static,
        E: Debug,
    {
        self.source = Some((name.to_string(), Box::new(move |inputs| boxed(client(inputs)))));
        self
    }

    /// Adds the sink that observes outputs, on its own host: a consumer, a server that the service
    /// calls, or a reader that polls the service.
    pub fn sink<F, E>(&mut self, name: &str, watch: impl FnOnce(Sink) -> F + 'static) -> &mut System
    where
        F: Future<Output = Result<(), E>> + 'static,
        E: Debug,
    {
        self.sink = Some((name.to_string(), Box::new(move |sink| boxed(watch(sink)))));
        self
    }

    /// Adds `count` clients that perform the calls of a workload, in place of a source and a sink.
    /// Each has its own host, named `name` with a number from 1, and one call in flight at a time.
    ///
    /// `create` gets the client's index, from 0, and returns its function, which may own a
    /// connection. After a timeout or another unknown outcome, that function is dropped and
    /// `create` is called again, so a late response is never taken for that of the next call.
    ///
    /// ```
    /// # use aftermath_core::check::Value;
    /// # use aftermath_service::{ClientError, System, net::TcpStream};
    /// # use tokio::io::AsyncReadExt;
    /// # fn describe(system: &mut System) {
    /// system.clients("client", 3, |index| {
    ///     let (node, mut connection) = (["a:7000", "b:7000"][index % 2], None);
    ///     async move |_generate| {
    ///         let stream = match &mut connection {
    ///             Some(stream) => stream,
    ///             none => none.insert(TcpStream::connect(node).await.map_err(ClientError::fail)?),
    ///         };
    ///         Ok(Value::from(stream.read_u64().await?))
    ///     }
    /// });
    /// # }
    /// ```
    pub fn clients<C>(
        &mut self,
        name: &str,
        count: usize,
        create: impl Fn(usize) -> C + 'static,
    ) -> &mut System
    where
        C: AsyncFnMut(Call) -> Result<Value, ClientError> + 'static,
    {
        self.clients.push(Group::new(name, count, create));
        self
    }

    /// Whether the test has said that its hosts share some or all of their globals.
    pub(crate) fn shares_on_purpose(&self) -> bool {
        let Sharing { addresses, names, .. } = &self.sharing;
        self.globals == Globals::Shared || !addresses.is_empty() || !names.is_empty()
    }

    pub(crate) fn check_durable_mocks(&self) -> Result<(), String> {
        let hosts: Vec<&str> = self.hosts.iter().map(|(name, _)| name.as_str()).collect();
        match self.durable_mocks.iter().find(|mock| !hosts.contains(&mock.as_str())) {
            Some(mock) => Err(format!(
                "`durable_mock({mock:?})` names no host of the service; give the host that captures \
                 the mock, which is one of: {}",
                hosts.join(", ")
            )),
            None => Ok(()),
        }
    }
}

fn boxed<E: Debug>(task: impl Future<Output = Result<(), E>> + 'static) -> Task {
    Box::pin(async move { task.await.map_err(|error| format!("{error:?}")) })
}

pub(crate) type Kept = Arc<Mutex<BTreeMap<TypeId, Box<dyn Any + Send>>>>;

/// Whether a process leads; `None` until it says so.
pub(crate) type Leads = Arc<Mutex<Option<Leadership>>>;

#[derive(Clone, Copy)]
pub(crate) enum Leadership {
    Follows,
    /// Since this ms of its local time.
    Leads(u64),
}

/// The machine on which a process runs.
#[derive(Clone)]
pub struct Host {
    pub(crate) state: Arc<HostState>,
    pub(crate) kept: Kept,
    pub(crate) leads: Leads,
    pub(crate) sigterm: Sigterm,
    pub(crate) log: Log,
}

impl Host {
    /// The host's name, as given to [`System::host`].
    pub fn name(&self) -> &str {
        &self.state.name
    }

    /// A value that survives a crash of the process and is lost with the machine, like a disk: for
    /// a service whose store is a value. A machine keeps one value of each type. Services that
    /// write files use [`fs`](crate::fs).
    ///
    /// Keep only data in it. With [`System::fresh_globals`], nothing changes it after a crash, and
    /// nothing unlocks it: hold its lock across no `await`, send or file call.
    ///
    /// Without that, the destructors of a crashed process can change it, and so can other tasks
    /// that were ready. A run is then inconclusive if the host crashes between blocking file calls.
    ///
    /// ```
    /// # use aftermath_service::System;
    /// # use std::sync::{Arc, Mutex};
    /// # async fn serve(store: Arc<Mutex<Vec<String>>>) -> std::io::Result<()> { Ok(()) }
    /// # fn describe(system: &mut System) {
    /// system.host("store", |host| serve(host.kept()));
    /// # }
    /// ```
    pub fn kept<T: Default + Clone + Send + 'static>(&self) -> T {
        self.state.uses_kept.store(true, Relaxed);
        let mut kept = self.kept.lock().expect("no panic while it was locked");
        let value = kept.entry(TypeId::of::<T>()).or_insert_with(|| Box::new(T::default()));
        value.downcast_ref::<T>().expect("values are kept by their type").clone()
    }

    /// Records that the service has reached a named point, such as `"leads"`. A fault can target
    /// the host that set a mark last, or begin when a mark is set.
    pub fn mark(&self, name: &str) {
        if Process::is_dead_here() {
            return;
        }
        self.log.mark(&self.state, name);
        if let Some(process) = Process::here() {
            process.point(Point::Mark, || name.to_string());
        }
    }

    /// Sets the [mark](Self::mark) if `condition` is true, and demands that of some run. Declare it
    /// with [`System::must_reach`] too if this call itself may never be made.
    pub fn sometimes(&self, mark: &str, condition: bool) {
        self.log.lock().must_reach.insert(mark.to_string());
        if condition {
            self.mark(mark);
        }
    }

    /// Books the CPU time that a piece of work would cost. It takes no virtual time. The sum over all
    /// hosts in the reference run is the quantity `overhead.cpu`; a workload has no such run.
    pub fn spend(&self, cpu: Duration) {
        if !Process::is_dead_here() {
            self.log.spend(u64::try_from(cpu.as_nanos()).unwrap_or(u64::MAX));
        }
    }

    /// Completes when the fault `process-stop` sends SIGTERM to this process. Unlike `tokio::signal`,
    /// it works on every platform.
    ///
    /// From this call on, the process catches the signal. It then has the grace period to return
    /// from `main`.
    pub fn terminated(&self) -> impl Future<Output = ()> + Send + use<> {
        self.sigterm.wait()
    }

    /// Reports whether this process leads. Faults can then target `"leader"` and `"follower"`, and
    /// a workload with `single_leader` checks that no two hosts lead at the same time.
    ///
    /// Leadership ends with the process, and does not count while the process is paused. Becoming
    /// the leader also sets the [mark](Self::mark) `"leader"`.
    pub fn set_leader(&self, leads: bool) {
        if Process::is_dead_here() {
            return;
        }
        let mut state = self.leads.lock().expect("no panic while it was locked");
        if !leads {
            *state = Some(Leadership::Follows);
        } else if !matches!(*state, Some(Leadership::Leads(_))) {
            *state = Some(Leadership::Leads(Process::here().map_or(0, |here| here.now_ms())));
            drop(state);
            self.mark(LEADER);
        }
    }
}
