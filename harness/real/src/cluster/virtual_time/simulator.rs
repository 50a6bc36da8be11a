//! Process 1 of a deterministic run. It starts the controller under `aftermath-lockstep`, so the
//! same code drives a cluster in real and in virtual time. It takes the place of the switch and of
//! the nodes' tracers.

pub use aftermath_lockstep::{join, refused_calls};

use super::delays::Delays;
use super::footprint::Footprint;
use super::inspection::Inspection;
use super::machine_sockets::TriedSockets;
use super::orders::{Order, watches_points};
use super::points::Watch;
use super::usage;
use crate::cluster::host::syncs::{Syncs, open_disk};
use crate::cluster::host::topology::Topology;
use crate::cluster::sandbox::exchange::{self, Response};
use crate::cluster::sandbox::stop::{self, ListedProcess};
use crate::cluster::sandbox::{layout, machine_cover, snapshot, start};
use crate::disk::{Device, Layer};
use crate::isolation::{self, Place, Places};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::dependencies::MachineChange;
use aftermath_core::faults::LinkEffect;
use aftermath_core::finding::Access;
use aftermath_core::workload::LoadPlan;
use aftermath_interpose::trace::{Begun, Cut, Edit, SyncCall};
use aftermath_lockstep::{
    Answer, Delay, Ending, Event, Host, HostProcess, Inspector, Network, Reaction, StallOrder,
    StartOrder, Supervisor,
};
use std::cell::RefCell;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::rc::Rc;

pub const EXISTS: bool = true;

/// An application runs in virtual time by default, so the hint names a key to write.
const HINT: &str = "a sweep cannot do without virtual time, but `aftermath run` can run the \
    scenario in real time, with `deterministic = false` and without `--deterministic`";

/// Runs the controller, and adds to its response the hash and what could not be simulated.
/// `link_effects` has, for each fault of the plan, what it does to packets. Only the nodes in
/// `with_copies` get durable copies of their files, which the others cannot notice.
pub fn run(
    controller: &mut Command,
    spec: &ClusterSpec,
    plan: &LoadPlan,
    link_effects: Vec<Option<LinkEffect>>,
    with_copies: &[String],
    makes_snapshot: bool,
) -> io::Result<()> {
    let Topology { nodes, clients } = Topology::new(spec, plan.seed);
    let hosts = nodes.iter().map(|(host, _)| host).chain(clients.iter().map(|(host, _)| host));
    let hosts =
        Vec::from_iter(hosts.map(|it| Host { name: it.name().into(), address: it.address }));
    let disk = |host: &Host| Disk {
        host: host.name.clone(),
        has_copies: with_copies.contains(&host.name),
        has_image: spec.nodes().any(|(name, role)| name == host.name && role.image.is_some()),
        ..Disk::default()
    };
    let delays = Delays::new(spec, plan, &hosts);
    let places = Places::read(layout::COVER.as_ref())?;
    let findings = Rc::new(RefCell::new(Findings::default()));
    let footprint = Footprint::of(spec, &places).map(|footprint| Rc::new(RefCell::new(footprint)));
    let watch = Rc::new(RefCell::new(Watch::new(spec, plan, &hosts, footprint.is_some())));
    let inspection = Inspection::requested(&hosts, nodes.len());
    let is_inspected = inspection.is_some();
    let start_order = start_order(spec, &hosts);
    let is_replay = start_order.as_ref().is_some_and(|order| order.is_replay);
    let faults = Faults {
        start_order,
        inspection,
        footprint: footprint.clone(),
        has_claims: Layer::open(layout::COVER.as_ref(), "")?.is_some(),
        places,
        findings: Rc::clone(&findings),
        watch: Rc::clone(&watch),
        watches_points: watches_points(spec, plan)
            || plan.observes_points
            || makes_snapshot
            || delays.watches_messages(),
        delays,
        link_effects,
        nodes: nodes.len(),
        stop_after_ns: stop::requested_instant()?,
        stop_ns: None,
        start_offset_ns: snapshot::start_offset_ns(spec, makes_snapshot),
        disks: hosts.iter().map(disk).collect(),
    };
    let metering = usage::metering(spec, plan);
    let ending = aftermath_lockstep::run(controller, hosts, plan.seed, Box::new(faults), metering);
    if is_inspected {
        return ending.map(drop);
    }
    let Ending { hash, calls, refusal, notes, has_succeeded, usage, start } = ending.unwrap_or_else(|error| {
        let why = format!(
            "aftermath cannot trace its own children ({error}); `aftermath list machine` says what \
             this machine lacks"
        );
        Ending { refusal: Some(why), ..Ending::default() }
    });
    if is_replay && !start.as_ref().is_some_and(Result::is_ok) {
        return exchange::write_response(Response { start, ..Response::default() });
    }
    let mut response = match refusal {
        _ if has_succeeded => exchange::read_response(Path::new("."))?,
        Some(_) => Response::default(),
        // Its last line is the reason.
        None => std::process::exit(1),
    };
    match refusal {
        Some(why) => response.recorded.impossible = Some(format!("{why}; {HINT}")),
        None => response.recorded.hash = Some(hash),
    }
    let Findings { sockets, failed_edit } = findings.take();
    response.recorded.impossible = failed_edit.or(response.recorded.impossible);
    machine_cover::add_socket_notes(&mut response.recorded, sockets.notes(&spec.folder));
    footprint.map_or(Ok(()), |footprint| footprint.borrow().write())?;
    response.start = start;
    response.recorded.calls = calls;
    response.recorded.notes.extend(notes);
    response.recorded.usage = usage::since_load(usage, watch.borrow().origin_ns());
    response.recorded.points = watch.borrow_mut().take_points(plan, &response.recorded);
    exchange::write_response(response)
}

fn start_order(spec: &ClusterSpec, hosts: &[Host]) -> Option<StartOrder> {
    let start::RequestedStart { file, is_replay, nodes, files_since_ns } = start::requested(spec)?;
    let hosts = (0..hosts.len()).filter(|host| nodes.contains(&hosts[*host].name)).collect();
    Some(StartOrder { file, is_replay, hosts, files_since_ns })
}

/// What the simulator has found out about the machine's files.
#[derive(Default)]
struct Findings {
    sockets: TriedSockets,
    /// Set if a change could not be followed, so that a loss might be aftermath's own.
    failed_edit: Option<String>,
}

struct Faults {
    places: Places,
    /// Whether the run follows which host changes which file of the machine.
    has_claims: bool,
    findings: Rc<RefCell<Findings>>,
    start_order: Option<StartOrder>,
    inspection: Option<Inspection>,
    start_offset_ns: i64,
    footprint: Option<Rc<RefCell<Footprint>>>,
    watch: Rc<RefCell<Watch>>,
    watches_points: bool,
    delays: Delays,
    /// For each fault of the plan, what it does to packets; `None` if it hits no links.
    link_effects: Vec<Option<LinkEffect>>,
    /// The number of hosts that are nodes.
    nodes: usize,
    /// The time after the start of the load at which the run is to stop, if it is.
    stop_after_ns: Option<u64>,
    /// The same in virtual time, once the load has started.
    stop_ns: Option<i64>,
    disks: Vec<Disk>,
}

#[derive(Default)]
struct Disk {
    host: String,
    /// Set if a fault needs it.
    syncs: Option<Syncs>,
    /// Takes the claims of a host that has no `syncs`, or none yet.
    untraced: Option<Device>,
    has_image: bool,
    /// Whether its files are copied. Copying starts with the first flush.
    has_copies: bool,
    /// Whether its store names the write at which a fault has halted the host.
    has_last_write: bool,
    delayed: u64,
    failed: u64,
}

impl Disk {
    /// Prepares a call that is about to change a file by its name. The host's files are under `root`.
    fn take_edit(
        &mut self,
        edit: &Edit,
        root: &Path,
        places: &Places,
        has_claims: bool,
    ) -> io::Result<()> {
        if let Edit::Move { from, .. } = edit
            && let Place::Covered { path, reachable } = places.find(root, from, false)
            && isolation::is_immovable(
                &reachable,
                &isolation::changed(layout::COVER.as_ref(), &path),
            )
        {
            self.device()?.replace_folders(&path, || isolation::make_movable(&reachable))?;
        }
        if has_claims { self.device()?.note_edit(edit, root) } else { Ok(()) }
    }

    fn device(&mut self) -> io::Result<&mut Device> {
        if let Some(syncs) = &mut self.syncs {
            return Ok(&mut syncs.disk);
        }
        let opened = match self.untraced.take() {
            Some(device) => device,
            None => Device::new(open_disk(&self.host, layout::outside)?),
        };
        Ok(self.untraced.insert(opened))
    }
}

impl Supervisor for Faults {
    fn answer(
        &mut self,
        host: Option<usize>,
        now_ns: i64,
        message: &[u8],
        network: &mut Network,
    ) -> io::Result<Answer> {
        let own = host.map(|host| &mut self.disks[host]).ok_or(ErrorKind::InvalidInput);
        let bytes = |counts: &dyn Fn(usize, usize) -> bool| {
            let links = network.traffic.iter().filter(|((from, to), _)| counts(*from, *to));
            Answer::Number(links.map(|(_, bytes)| bytes).sum())
        };
        let mut watch = self.watch.borrow_mut();
        match postcard::from_bytes(message).map_err(io::Error::other)? {
            Order::Enter(name) => {
                let host = self.disks.iter().position(|disk| disk.host == name);
                let host = host.ok_or(ErrorKind::NotFound)?;
                // A fault may have changed the store since the last start of this host.
                self.disks[host].syncs = None;
                self.disks[host].untraced = None;
                return Ok(Answer::Enter(host));
            }
            Order::Watch(folders, trace) => {
                let disk = own?;
                disk.syncs = Some(Syncs::open(&disk.host, folders, trace, layout::outside)?);
                return Ok(Answer::SetClock(trace.clock));
            }
            Order::Retrace(trace) => {
                own?.syncs.iter_mut().for_each(|syncs| syncs.trace = trace);
                return Ok(Answer::SetClock(trace.clock));
            }
            Order::Flush => {
                let disk = own?;
                if let (Some(syncs), true) = (&mut disk.syncs, disk.has_copies) {
                    syncs.disk.flush()?;
                }
            }
            Order::Plug(host) => network.plug(host),
            Order::Unplug(host) => network.unplug(host),
            Order::AddRule(fault, links) => {
                let effect = self.link_effects[fault].ok_or(ErrorKind::InvalidInput)?;
                network.add_rule(fault, links, effect);
            }
            Order::RemoveRule(fault) => return Ok(Answer::Number(network.remove_rule(fault))),
            Order::HostBytes(host) => return Ok(bytes(&|from, to| from == host || to == host)),
            Order::PeerBytes => return Ok(bytes(&|from, to| from.max(to) < self.nodes)),
            Order::DelayedSyncs(host) => return Ok(Answer::Number(self.disks[host].delayed)),
            Order::FailedSyncs(host) => return Ok(Answer::Number(self.disks[host].failed)),
            Order::NextProcess { host, after } => return Ok(Answer::NextProcess { host, after }),
            Order::Observer(host) => return Ok(Answer::Observer(host)),
            Order::Activity { host, known } => return Ok(Answer::Activity { host, known }),
            Order::StartDelay { fault, node } => return Ok(self.delays.start(fault, node, now_ns)),
            Order::EndDelay(fault) => return Ok(self.delays.end(fault, now_ns)),
            Order::Stalls(fault) => return Ok(Answer::Stall(StallOrder::Count { fault })),
            Order::HasObstructed(fault) => {
                return Ok(Answer::Stall(StallOrder::HasObstructed { fault }));
            }
            Order::ReceiverOfDelayed(fault) => {
                let receiver = self.delays.receiver(fault);
                return Ok(Answer::Number(receiver.map_or(0, |host| host as u64 + 1)));
            }
            Order::SlowRediallers => return Ok(Answer::Stall(StallOrder::SlowRediallers)),
            Order::ReleaseRediallers => return Ok(Answer::Stall(StallOrder::ReleaseRediallers)),
            Order::EndStart => return Ok(Answer::EndStart),
            Order::AwaitRefusal => return Ok(Answer::AwaitRefusal),
            Order::StartLoad(elapsed_ns) => {
                let origin_ns = now_ns - elapsed_ns as i64;
                watch.start_load(origin_ns);
                if let Some(inspection) = &mut self.inspection {
                    inspection.start_load(origin_ns);
                }
                self.stop_ns = self.stop_after_ns.map(|ns| origin_ns + ns as i64);
            }
            Order::EndLoad(faults) if faults < watch.triggers.started() => {}
            // Holding calls back may take the later ones beyond the load.
            Order::EndLoad(_) if self.inspection.is_some() => return Ok(Answer::AwaitHalt),
            Order::EndLoad(_) => {
                watch.end_load();
                return Ok(Answer::Number(1));
            }
            Order::AwaitStep => {
                let fault = watch.triggers.take_started();
                return Ok(fault.map_or(Answer::AwaitHalt, |fault| Answer::Number(fault as u64)));
            }
            Order::NodeOfStep(fault) => {
                let passed = watch.triggers.passed(fault).ok_or(ErrorKind::InvalidInput)?;
                return Ok(Answer::Number(passed.node as u64));
            }
            Order::PeerOfStep(fault) => {
                let passed = watch.triggers.passed(fault).ok_or(ErrorKind::InvalidInput)?;
                return Ok(Answer::Number(passed.peer.unwrap_or(passed.node) as u64));
            }
            Order::PortOfStep(fault) => {
                let passed = watch.triggers.passed(fault).ok_or(ErrorKind::InvalidInput)?;
                return Ok(Answer::Number(passed.port.into()));
            }
            Order::Resume(fault) => {
                if let Some(host) = watch.triggers.end_halt(fault) {
                    return Ok(Answer::Resume(host));
                }
            }
        }
        Ok(Answer::Number(0))
    }

    fn start_order(&mut self) -> Option<StartOrder> {
        self.start_order.take()
    }

    fn start_offset_ns(&self) -> i64 {
        self.start_offset_ns
    }

    fn inspector(&mut self) -> Option<&mut dyn Inspector> {
        Some(self.inspection.as_mut()?)
    }

    fn stop_ns(&self) -> Option<i64> {
        self.stop_ns
    }

    fn stay_stopped(&mut self, processes: io::Result<Vec<HostProcess>>) -> ! {
        let list = |process: HostProcess| ListedProcess {
            host: process.host,
            id: process.id as u32,
            is_script: process.is_script,
        };
        stop::report_and_wait(processes.map(|processes| processes.into_iter().map(list).collect()))
    }

    fn watches_points(&self) -> bool {
        self.watches_points
    }

    fn watches_logs(&self) -> bool {
        self.watch.borrow().watches_logs()
    }

    fn watches_extents(&self) -> bool {
        self.watch.borrow().watches_extents()
    }

    fn pass_point(&mut self, host: usize, now_ns: i64, event: Event) -> Reaction {
        let disk = &mut self.disks[host];
        if let Some(syncs) = &disk.syncs
            && std::mem::take(&mut disk.has_last_write)
        {
            syncs.disk.durable.forget_last_write();
        }
        if let (Some(footprint), Event::Transfer { transfer, .. }) = (&self.footprint, &event)
            && transfer.is_sent
        {
            footprint.borrow_mut().add_sent_bytes(host, &transfer.bytes);
        }
        let mut watch = self.watch.borrow_mut();
        let sent = self.delays.message_of(host, &event);
        if let Some(inspection) = &mut self.inspection {
            inspection.pass_event(host, now_ns, &event);
        }
        let reaction = watch.pass(host, now_ns, event);
        if let Some(inspection) = &mut self.inspection {
            // A point that comes again is no longer wanted.
            let points = watch.points();
            for point in points.list.last().into_iter().chain(points.locks.last()) {
                inspection.pass_point(point, &points.list);
            }
        }
        self.delays.pass_point(host, now_ns, sent, &watch.triggers.take_started_on_call());
        reaction
    }

    fn asks_for_sigterm(&mut self) -> bool {
        self.watch.borrow_mut().take_new_step()
    }

    fn note_sigterm_handler(&mut self, host: usize) {
        self.watch.borrow_mut().note_sigterm_handler(host);
    }

    fn note_side_effect(&mut self, host: usize) {
        self.watch.borrow_mut().silence.note_side_effect(host);
    }

    fn asks_for_mappings(&self, host: usize) -> bool {
        let watch = self.watch.borrow();
        watch.is_in_load() && watch.silence.asks_for_mappings(host)
    }

    fn note_mappings(&mut self, host: usize, has_any: bool) {
        self.watch.borrow_mut().silence.note_mappings(host, has_any);
    }

    fn take_delays(&mut self) -> Vec<Delay> {
        self.delays.take_due()
    }

    fn watches_files(&self) -> bool {
        self.footprint.is_some() || self.has_claims
    }

    fn edit_file(&mut self, host: usize, root: &Path, edit: &Edit) {
        let disk = &mut self.disks[host];
        if disk.has_image {
            return;
        }
        if let Err(error) = disk.take_edit(edit, root, &self.places, self.has_claims) {
            let why =
                format!("aftermath could not follow a change of a file by {}: {error}", disk.host);
            self.findings.borrow_mut().failed_edit.get_or_insert(why);
        }
    }

    fn note_unix_connection(&mut self, path: PathBuf, is_connected: bool) {
        self.findings.borrow_mut().sockets.add(path, is_connected);
    }

    fn note_given_date(&mut self, host: usize) {
        if let Some(footprint) = &self.footprint {
            footprint.borrow_mut().add_given_date(host);
        }
    }

    fn link_to(&mut self, host: Option<usize>, target: PathBuf) {
        if let Some(footprint) = &self.footprint {
            footprint.borrow_mut().add_link(host, target);
        }
    }

    fn use_file(&mut self, host: Option<usize>, path: PathBuf, access: Access) {
        if let Some(footprint) = &self.footprint {
            footprint.borrow_mut().add(host, path, access);
        }
    }

    fn change_file(&mut self, host: Option<usize>, path: PathBuf, change: MachineChange) {
        if let Some(footprint) = &self.footprint {
            footprint.borrow_mut().add_change(host, path, change);
        }
    }

    fn forget_socket(&mut self, socket: u64) {
        self.watch.borrow_mut().forget_socket(socket);
    }

    fn begin_sync(&mut self, host: usize, root: &Path, sync: &SyncCall) -> io::Result<Begun> {
        let disk = &mut self.disks[host];
        let Some(syncs) = &mut disk.syncs else { return Ok(Begun::default()) };
        let begun = match syncs.begin(sync, root) {
            // A mapped file may have been removed.
            Err(error) if error.kind() == ErrorKind::NotFound => Begun::default(),
            begun => begun?,
        };
        disk.delayed += u64::from(!begun.delay.is_zero());
        disk.failed += u64::from(begun.fails);
        Ok(begun)
    }

    fn end_sync(&mut self, host: usize, ticket: u64) -> io::Result<()> {
        self.disks[host].syncs.as_mut().map_or(Ok(()), |syncs| syncs.disk.end_sync(ticket))
    }

    fn note_cut(&mut self, host: usize, cut: &Cut) -> io::Result<()> {
        self.disks[host].syncs.as_mut().map_or(Ok(()), |syncs| syncs.disk.note_cut(cut))
    }

    fn note_last_write(&mut self, host: usize, file: &Path) {
        let disk = &mut self.disks[host];
        if let Some(syncs) = &mut disk.syncs {
            // A file that has no identity is on no disk of a node.
            disk.has_last_write = syncs.disk.durable.note_last_write(file).is_ok();
        }
    }
}
