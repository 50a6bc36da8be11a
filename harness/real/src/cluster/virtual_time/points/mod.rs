//! Names the points of the nodes, keeps their list, and finds the point that a fault waits for.
//! This runs in the simulator, outside virtual time.
//!
//! A fault at a step takes these turns:
//!
//! ```text
//!  node        simulator                      controller
//!  makes the ─▶ counts the step, and halts ──▶ `AwaitStep` returns the number of the fault
//!  call         the node's program             injects the fault as it does any other
//!               lets the program go on ◀────── `Resume`
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `sockets` | names what a node sends and receives |
//! | `stand_ins` | follows a connection to a stand-in, also through TLS |
//! | `files` | names the files that it changes |
//! | `sqlite` | finds the commits of SQLite among them, with their tables |
//! | `dirty` | says where a power loss can tear a write, or keep a name without its data |
//! | `silence` | finds the points that change nothing |
//! | `triggers` | decides which faults start at a point |

mod dirty;
mod files;
mod silence;
mod sockets;
mod sqlite;
mod stand_ins;
mod triggers;

use aftermath_core::cluster::{CLIENTS, ClusterSpec};
use aftermath_core::log_lines::LogLines;
use aftermath_core::points::{Action, FileChange, Peer, Point, Points, Side};
use aftermath_core::servers::Server;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_lockstep::{Event, Extent, Host, Reaction, Transfer};
use dirty::DirtyFiles;
use silence::Silence;
use sockets::Sockets;
use sqlite::{FilePoint, SqliteCommits};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use triggers::{Socket, Triggers};

/// A run keeps at most this many points, and as many log lines.
const POINTS_MAX: usize = 500_000;

/// A step that comes again after this long may be driven by a timer, ns.
const BREAK_NS: u64 = 2_000_000_000;

/// After the load, a run keeps so many such points of a step. The first may be of the last input.
const BREAKS_MAX: u32 = 2;

/// What a node has done of one step since the load began.
#[derive(Default)]
struct Tally {
    count: u64,
    last_ns: u64,
    /// The number of its points in `after_break`.
    breaks: u32,
}

#[derive(Clone, Copy)]
enum Phase {
    Startup,
    /// The clock of the plan stood at 0 at this time of the simulator, ns.
    Load {
        origin_ns: i64,
    },
    Finish {
        origin_ns: i64,
    },
}

/// The points of one run so far.
pub struct Watch {
    /// The names and addresses of the nodes, and then of the clients.
    hosts: Vec<(String, Ipv4Addr)>,
    nodes: usize,
    /// The role of each node.
    roles: Vec<String>,
    /// For each node, the server that it is.
    servers: Vec<Option<Server>>,
    /// The number of the first client that only reads an output. Such reads are no steps.
    first_reader: usize,
    /// The `private` folders of all roles.
    private: Vec<String>,
    is_application: bool,
    phase: Phase,
    sockets: Sockets,
    /// It is `None` if nothing needs the log lines.
    log_lines: Option<LogLines>,
    /// For each node; empty unless the run lists all its points.
    dirty: Vec<DirtyFiles>,
    /// By node and step.
    tallies: BTreeMap<(usize, String), Tally>,
    /// Whether the last point was the first of its step in the load.
    is_new_step: bool,
    /// For the address of each client's end, the indices of its server's sends since its last read.
    unread: BTreeMap<SocketAddr, Vec<usize>>,
    points: Points,
    /// Only the first run of a sweep looks for them.
    commits: Option<SqliteCommits>,
    pub silence: Silence,
    pub triggers: Triggers,
}

impl Watch {
    /// `hosts` has the nodes of the cluster, and then its clients. Only a run that `lists_files` sees
    /// all side effects.
    pub fn new(spec: &ClusterSpec, plan: &LoadPlan, hosts: &[Host], lists_files: bool) -> Watch {
        let nodes = spec.nodes().count();
        let triggers = Triggers::new(plan);
        let needs_log_lines = plan.observes_points || triggers.has_log_step();
        let mut dirty = Vec::new();
        if plan.observes_points || plan.follows_steps {
            dirty.resize_with(nodes, DirtyFiles::default);
        }
        // The simulator looks only for handlers of SIGTERM. An image names another signal to handle it.
        let mut points = Points::default();
        for (node, role) in spec.nodes() {
            if role.unpacked().is_some_and(|image| image.stop_signal != nix::libc::SIGTERM) {
                points.with_sigterm_handler.insert(node);
            }
        }
        let finds_silence = lists_files && plan.is_survey();
        Watch {
            silence: if finds_silence { Silence::of(spec) } else { Silence::default() },
            commits: plan.is_survey().then(SqliteCommits::default),
            dirty,
            roles: spec.nodes().map(|(_, role)| role.name.clone()).collect(),
            servers: spec.nodes().map(|(_, role)| role.server.clone()).collect(),
            log_lines: needs_log_lines.then(LogLines::default),
            first_reader: if spec.application.is_some() { nodes + 1 } else { hosts.len() },
            hosts: hosts.iter().map(|host| (host.name.clone(), host.address)).collect(),
            nodes,
            private: spec.roles.iter().flat_map(|role| role.private.clone()).collect(),
            is_application: spec.application.is_some(),
            phase: Phase::Startup,
            sockets: Sockets::default(),
            tallies: BTreeMap::new(),
            is_new_step: false,
            unread: BTreeMap::new(),
            points,
            triggers,
        }
    }

    pub fn start_load(&mut self, origin_ns: i64) {
        self.phase = Phase::Load { origin_ns };
    }

    /// The time of the simulator at which the clock of the plan stood at 0, once the load has started.
    pub fn origin_ns(&self) -> Option<i64> {
        match self.phase {
            Phase::Startup => None,
            Phase::Load { origin_ns } | Phase::Finish { origin_ns } => Some(origin_ns),
        }
    }

    /// From now on no fault starts. A crash after the load would hit the checks of the final phase,
    /// whose writes are not in the history.
    pub fn end_load(&mut self) {
        if let Phase::Load { origin_ns } = self.phase {
            self.phase = Phase::Finish { origin_ns };
        }
    }

    pub fn points(&self) -> &Points {
        &self.points
    }

    pub fn is_in_load(&self) -> bool {
        matches!(self.phase, Phase::Load { .. })
    }

    /// Whether a line that a node logs now is a point.
    pub fn watches_logs(&self) -> bool {
        self.log_lines.is_some() && self.is_in_load()
    }

    /// Whether it matters now which bytes of a file a node writes.
    pub fn watches_extents(&self) -> bool {
        !self.dirty.is_empty() && self.is_in_load()
    }

    /// Whether a node has made a new step since this was last asked. Looking at its signals only
    /// then is cheap, and still finds a handler that is installed for the length of one job.
    pub fn take_new_step(&mut self) -> bool {
        std::mem::take(&mut self.is_new_step)
    }

    pub fn note_sigterm_handler(&mut self, node: usize) {
        self.points.with_sigterm_handler.insert(self.hosts[node].0.clone());
    }

    pub fn forget_socket(&mut self, socket: u64) {
        self.sockets.forget(socket);
        self.silence.forget(socket);
    }

    /// Takes what the program of a host has just done, and says what becomes of that program.
    pub fn pass(&mut self, host: usize, now_ns: i64, event: Event) -> Reaction {
        match event {
            Event::Transfer { transfer, can_be_lost } => {
                self.pass_transfer(host, now_ns, &transfer, can_be_lost)
            }
            Event::File { change: FileChange::Lock, .. } if !self.watches_locks() => Reaction::GoOn,
            Event::File { change, path, extent, thread } if host < self.nodes => {
                self.pass_file(host, now_ns, change, path.as_deref(), extent, thread)
            }
            Event::Log(bytes) if host < self.nodes => self.pass_log(host, now_ns, &bytes),
            Event::File { .. } | Event::Log(_) => Reaction::GoOn,
        }
    }

    fn watches_locks(&self) -> bool {
        self.is_application && self.is_in_load()
    }

    fn pass_file(
        &mut self,
        node: usize,
        now_ns: i64,
        change: FileChange,
        path: Option<&Path>,
        extent: Option<Extent>,
        thread: i32,
    ) -> Reaction {
        let Some(name) = files::name(&self.hosts[node].0, &self.private, path) else {
            // `/dev/shm` outlives a crash.
            self.silence.note_side_effect(node);
            return Reaction::GoOn;
        };
        // No power loss touches the folder that all nodes share.
        let is_at_risk = !name.general.starts_with("$RUN/");
        let index = self.points.list.len();
        let Some(point) = self.add(node, now_ns, Action::File(change, name.general), None) else {
            return Reaction::GoOn;
        };
        if let Some((commits, path)) = self.commits.as_mut().zip(path.and_then(Path::to_str))
            && change != FileChange::Lock
        {
            commits.pass(&FilePoint { node, thread, at_ns: point.at_ns, change, path, extent });
        }
        if is_at_risk && let Some(dirty) = self.dirty.get_mut(node) {
            let outcomes = dirty.pass(change, path, extent);
            let is_listed = index < self.points.list.len();
            if is_listed && !outcomes.is_empty() {
                self.points.partial_outcomes.insert(index, outcomes);
            }
            if is_listed && extent.and(path).is_some_and(|path| dirty.can_append_overtake(path)) {
                self.points.overtaking_appends.insert(index);
            }
        }
        let alias = name.with_random_words.map(|name| Action::File(change, name).to_string());
        self.triggers.pass_point_with_alias(node, &point, None, alias)
    }

    /// One write may have several lines, and each of them is a point.
    fn pass_log(&mut self, node: usize, now_ns: i64, bytes: &[u8]) -> Reaction {
        let Some(log_lines) = &mut self.log_lines else { return Reaction::GoOn };
        let mut reaction = Reaction::GoOn;
        for kind in log_lines.kinds(node, bytes) {
            if let Some(point) = self.add(node, now_ns, Action::Log(kind), None)
                && self.triggers.pass_point(node, &point, None) == Reaction::Halt
            {
                reaction = Reaction::Halt;
            }
        }
        reaction
    }

    fn pass_transfer(
        &mut self,
        host: usize,
        now_ns: i64,
        transfer: &Transfer,
        can_be_lost: bool,
    ) -> Reaction {
        // A crash takes both ends of a connection within a host, so it has no points.
        let peer = self.hosts.iter().position(|(_, address)| transfer.peer.ip() == *address);
        let Some(peer) = peer.filter(|peer| *peer != host) else { return Reaction::GoOn };
        if host.max(peer) >= self.first_reader {
            return Reaction::GoOn;
        }
        let is_node = host < self.nodes;
        let accepting = if transfer.side == Side::Server { host } else { peer };
        let server = self.servers.get(accepting).and_then(Option::as_ref);
        let action = if is_node { self.sockets.name(transfer, server, now_ns) } else { None };
        if transfer.side == Side::Server
            && host.max(peer) < self.nodes
            && let Some(protocol) = self.sockets.server_protocol(transfer.socket)
        {
            let node = self.hosts[host].0.clone();
            self.points.protocols.entry(node).or_insert((protocol, transfer.local.port()));
        }
        let index = self.origin_ns().map(|_| self.points.list.len());
        self.silence.pass([host, peer], transfer, action.as_ref(), index);
        let named_peer = Peer {
            host: self.hosts[peer].0.clone(),
            side: opposite(transfer.side),
            bytes: transfer.bytes.len() as u64,
        };
        let point = action.and_then(|action| self.add(host, now_ns, action, Some(named_peer)));
        if !self.is_in_load() {
            return Reaction::GoOn;
        }
        match (transfer.side, transfer.is_sent) {
            (Side::Server, true) if point.is_some() && !self.points.is_cut => {
                self.unread.entry(transfer.peer).or_default().push(self.points.list.len() - 1);
            }
            (Side::Client, false) => _ = self.unread.remove(&transfer.local),
            _ => {}
        }
        let mut reaction = Reaction::GoOn;
        if let Some(point) = &point {
            let peer_role = self.roles.get(peer).map_or(CLIENTS, String::as_str);
            let socket = Socket { transfer, peer, peer_role, is_of_client: peer >= self.nodes };
            reaction = self.triggers.pass_point(host, point, Some(socket));
        }
        let action = point.as_ref().map(|point| &point.action);
        if can_be_lost && self.triggers.loses(host, transfer, action) {
            return Reaction::ResetAndHalt;
        }
        reaction
    }

    /// Counts and lists a point. Returns it if it belongs to the load.
    fn add(
        &mut self,
        node: usize,
        now_ns: i64,
        action: Action,
        peer: Option<Peer>,
    ) -> Option<Point> {
        let (Phase::Load { origin_ns } | Phase::Finish { origin_ns }) = self.phase else {
            return None;
        };
        let at_ns = (now_ns - origin_ns) as u64;
        let mut point = Point { at_ns, node: self.hosts[node].0.clone(), action, peer, nth: 0 };
        let tally = self.tallies.entry((node, point.name())).or_default();
        tally.count += 1;
        point.nth = tally.count;
        let is_after_break = at_ns - std::mem::replace(&mut tally.last_ns, at_ns) >= BREAK_NS;
        if matches!(self.phase, Phase::Finish { .. }) {
            if point.nth == 1 {
                self.points.after_load.push(point);
            } else if is_after_break && tally.breaks < BREAKS_MAX {
                tally.breaks += 1;
                self.points.after_break.push(point);
            }
            return None;
        }
        self.is_new_step |= point.nth == 1;
        let list = match point.action {
            Action::Log(_) => &mut self.points.log_lines,
            Action::File(FileChange::Lock, _) => &mut self.points.locks,
            _ => &mut self.points.list,
        };
        if list.len() < POINTS_MAX {
            list.push(point.clone());
        } else {
            self.points.is_cut = true;
        }
        Some(point)
    }

    /// The points that the result of a run keeps, given the rest of that result.
    pub fn take_points(&mut self, plan: &LoadPlan, recorded: &Recorded) -> Points {
        let mut points = std::mem::take(&mut self.points);
        if !plan.follows_steps && self.is_in_load() {
            // The controller does not report the end of a load whose points are only observed.
            let is_of_load = |point: &Point| point.at_ns <= recorded.load_end_ns;
            points.list.retain(is_of_load);
            points.log_lines.retain(is_of_load);
            points.is_cut &= points.list.len().max(points.log_lines.len()) == POINTS_MAX;
        }
        if plan.follows_steps {
            points.unread = self.unread.values().flatten().copied().collect();
            points.silent =
                self.silence.points(&points.list, &recorded.application.names_with_effects);
            points.commits = self.commits.take().unwrap_or_default().done;
            points.triggers = self.triggers.points();
            points.step_names = self.triggers.names_of_quoted_lines();
        } else if !plan.observes_points {
            let list = points.before_faults(&recorded.faults);
            points = Points { list, is_cut: points.is_cut, ..Points::default() };
        }
        points
    }
}

fn opposite(side: Side) -> Side {
    match side {
        Side::Client => Side::Server,
        Side::Server => Side::Client,
        Side::Datagrams => Side::Datagrams,
    }
}
