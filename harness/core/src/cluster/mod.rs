//! A cluster of real processes as a scenario describes it. Commands are scripts for `sh -e`, and
//! get every value through their environment.

pub mod readers;

use crate::application::{Application, ApplicationPlan, CLIENT_SCRIPT, Discovered};
use crate::capabilities::Capabilities;
use crate::computing::Computing;
use crate::faults::FaultSettings;
use crate::finding::Archiving;
use crate::image::{Image, Unpacked};
use crate::servers::Server;
use aftermath_units::{Nanos, SECOND};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The most nodes of a cluster, and the most clients.
pub const HOSTS_MAX: u32 = 64;

/// As the target of a fault: the node that leads when the fault starts.
pub const LEADER: &str = "leader";
/// As the target of a fault: a running node that has a leader probe and does not lead.
pub const FOLLOWER: &str = "follower";
/// As one end of a link: all nodes that are not at the other end.
pub const OTHERS: &str = "others";
/// As the target of a fault: a running node that the seed chooses.
pub const RANDOM: &str = "random";
/// As the target of a fault: the smallest majority of [`ClusterSpec::members`], chosen by the seed.
pub const MAJORITY: &str = "majority";
/// The same for the largest minority.
pub const MINORITY: &str = "minority";
/// As the target of a fault: all clients.
pub const CLIENTS: &str = "clients";
/// As the target of a fault at a step: the node that made the step.
pub const STEP_NODE: &str = "step-node";
/// As the target of a fault at a step: the host at the other end of the step's socket.
pub const STEP_PEER: &str = "step-peer";

pub use aftermath_record::history::MERGED_LOG;

/// How long a fault waits for its target, such as a leader.
pub const TARGET_WAIT_NS: Nanos = 5_000_000_000;
/// How long an optional fault waits for its target before it is left out.
pub const OPTIONAL_TARGET_WAIT_NS: Nanos = 500_000_000;

/// The environment variables that aftermath sets, and that `[vars]` therefore cannot.
pub const RESERVED_VARS: &[&str] = &[
    "AFTERMATH",
    "DIR",
    "HERE",
    "I",
    "IP",
    "NAME",
    "NODE",
    "NODES",
    "NODE_IP",
    "ROLE",
    "RUN",
    "SEED",
];

/// The variables that every deterministic run inherits. They name folders, the user and the language.
pub const PLAIN_VARS: &[&str] = &[
    "CLASSPATH",
    "HOME",
    "JAVA_HOME",
    "LANG",
    "LD_LIBRARY_PATH",
    "NODE_PATH",
    "PATH",
    "PYTHONPATH",
    "USER",
];

/// The tables `[[nodes]]`, `[client]`, `[[action]]`, `[vars]` and `[needs]`, with their defaults
/// filled in.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClusterSpec {
    /// The folder of the scenario, `$HERE`.
    pub folder: PathBuf,
    /// What its runs do for the archive of a finding. No scenario sets this.
    pub archiving: Archiving,
    pub roles: Vec<Role>,
    pub client: ClientSpec,
    /// What an operator may do at any time. An action runs only if a fault names it.
    pub actions: Vec<Action>,
    /// Environment variables for all commands.
    pub vars: BTreeMap<String, String>,
    /// Programs, or absolute paths of files, that must exist, each with how to install it.
    pub needs: BTreeMap<String, String>,
    /// The paths of the machine that programs can really change or connect to, as the scenario has them.
    pub pass_through: Vec<String>,
    /// Runs in the first node after `setup`, and prints the version of the system.
    pub version_from: Option<String>,
    /// Whether all processes run in virtual time, so that a seed gives the same run every time.
    pub deterministic: bool,
    /// Set if computing takes time although the cluster is deterministic.
    pub computing: Option<Computing>,
    /// Whether the result must say who led when. In real time that is always observed.
    pub needs_leaders: bool,
    /// Whether its runs are ready for a fault at a step even if they have none. A backend learns that
    /// from the plan.
    #[serde(skip)]
    pub observes_steps: bool,
    /// After which faults the system is not meant to recover by itself.
    pub needs_operator: NeedsOperator,
    /// Set if the cluster has inputs and outputs. Its clients are then aftermath's own.
    pub application: Option<Application>,
}

/// Something that a careful operator may do at any time, such as compacting a log. It may fail.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Action {
    pub name: String,
    pub run: String,
    /// Where a search runs it: [`RANDOM`], [`LEADER`], [`FOLLOWER`], a node, or one node of a role.
    pub node: String,
    /// The timeout of `run`, and of each try of `repair`.
    pub timeout_ns: Nanos,
    /// Whether the node is stopped and started again after `run` has succeeded.
    pub restarts: bool,
    /// Finishes or undoes what `run` has begun, once all faults have healed.
    pub repair: Option<String>,
}

impl Action {
    /// A node that an action restarts is killed if it still runs this long after SIGTERM.
    pub const GRACE_NS: Nanos = 10 * SECOND;

    /// The exit status with which a script says that it has changed nothing: `EX_TEMPFAIL`.
    pub const NOTHING_CHANGED: i32 = 75;

    pub fn scripts(&self) -> impl Iterator<Item = &String> {
        [&self.run].into_iter().chain(&self.repair)
    }
}

/// The faults after which a system needs manual intervention to serve again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NeedsOperator {
    // The system recovers by itself from every fault that has healed.
    #[default]
    Never,
    // The system may stay down once half of its members or more were down at the same time.
    AfterMajorityDown,
    // The system may stay down after any fault.
    AfterAnyFault,
    // The system serves again by itself, but a node that has failed may stay out of it.
    ToRejoin,
}

/// Nodes that run the same commands.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Role {
    /// The nodes are called by this name and their number, counted from 1: `n1`, `worker2`.
    pub name: String,
    pub count: u32,
    /// Runs the node in the foreground. The node is down when it exits. If it is empty, the role's
    /// image has the command.
    pub start: String,
    /// Succeeds when the node is ready.
    pub ready: Option<String>,
    /// Succeeds while the node leads, or holds the shared address.
    pub leads: Option<String>,
    /// Runs once, node by node, when all nodes are ready.
    pub setup: Option<String>,
    /// Runs before each start, as root of the node's namespaces.
    pub prepare: Option<String>,
    /// The user id under which the other commands run, for servers that reject root.
    pub uid: Option<u32>,
    /// Absolute paths of folders that are private to each node. Each node sees its own empty folder
    /// at these paths.
    pub private: Vec<String>,
    /// The delay after which a supervisor restarts a node that exited by itself; `None`: never.
    pub restart_ns: Option<Nanos>,
    /// The timeout for becoming ready, and for `setup`.
    pub ready_within_ns: Nanos,
    /// The roles that are ready and set up before this one first starts. They form no cycle.
    pub after: Vec<String>,
    /// Environment variables for the commands of this role only. They replace those of the cluster.
    pub variables: BTreeMap<String, String>,
    /// How the folder of a node is filled before its first start.
    pub data: Option<PreparedData>,
    /// Set if the role was made from a recipe of `[servers]`.
    pub server: Option<Server>,
    /// Set if its nodes run from a container image.
    pub image: Option<Image>,
    /// Whether `start` is a task such as a migration. The node is ready when that has succeeded.
    pub is_once: bool,
    /// Further host names of its first node.
    pub hosts: Vec<String>,
}

impl Role {
    /// How it runs its image, once the backend has found that.
    pub fn unpacked(&self) -> Option<&Unpacked> {
        self.image.as_ref()?.unpacked.as_ref()
    }
}

/// The files with which a server starts, such as those that `initdb` writes. They are made once, and
/// each run gets a copy.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct PreparedData {
    /// Fills the empty `$DIR`. It runs alone, so it can reach no other node.
    pub script: String,
    /// Prints the paths of the programs and files that the result depends on, one on each line. The
    /// files are made again when one of those changes.
    pub depends_on: String,
}

/// The program that speaks JSON lines to aftermath and the system's own protocol to the nodes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClientSpec {
    pub run: String,
    /// The number of clients. They belong to the nodes of the first role in turn, and a partition
    /// takes a client along with its node.
    pub count: u32,
    pub final_read: FinalRead,
}

/// Who makes the final read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FinalRead {
    // Every client whose node is up. They also read before the load.
    #[default]
    Every,
    // One client, and only after the load.
    One,
}

/// One result of a self-test: a failure that a recipe must be able to notice.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Control {
    pub blindness: Option<Blindness>,
    /// What was done and seen, and what follows from it.
    pub text: String,
}

/// What it means that a control did not show.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Blindness {
    /// Runs report the quantity as not measured.
    Reported,
    /// A run may hold although the system fails.
    Misleading,
}

impl ClusterSpec {
    /// Whether both start the same processes in the same way, whatever they observe.
    pub fn starts_like(&self, other: &ClusterSpec) -> bool {
        let ClusterSpec { needs_leaders, observes_steps, needs_operator, .. } = *self;
        *self == ClusterSpec { needs_leaders, observes_steps, needs_operator, ..other.clone() }
    }

    /// The cluster of a run with this plan, which may bring outputs of its own.
    pub fn for_plan(&self, plan: Option<&ApplicationPlan>) -> Cow<'_, ClusterSpec> {
        let mut spec = Cow::Borrowed(self);
        if let Some(plan) = plan.filter(|plan| plan.discovered != Discovered::default()) {
            let spec = spec.to_mut();
            let application = spec.application.as_mut().expect("it is the plan of an application");
            application.outputs.clone_from(&plan.discovered.outputs);
            application.servers.clone_from(&plan.discovered.servers);
            spec.client.count =
                1 + readers::client_of_each(spec).into_iter().max().unwrap_or(0) as u32;
        }
        spec
    }

    /// What messages call it: "application" or "cluster". Its client tells that even while the inputs
    /// and outputs are still being read.
    pub fn noun(&self) -> &'static str {
        if self.client.run == CLIENT_SCRIPT { "application" } else { "cluster" }
    }

    /// What the cluster can do, in real or in virtual time.
    pub fn capabilities(&self) -> Capabilities {
        match (self.application.is_some(), self.deterministic) {
            (false, false) => Capabilities::CLUSTERS,
            (false, true) => Capabilities::DETERMINISTIC_CLUSTERS,
            (true, false) => Capabilities::APPLICATIONS,
            (true, true) => Capabilities::DETERMINISTIC_APPLICATIONS,
        }
    }

    /// Whether it is an application or has servers, for which aftermath runs programs of its own.
    pub fn has_built_in_programs(&self) -> bool {
        self.application.is_some() || self.roles.iter().any(|role| role.server.is_some())
    }

    /// The server that a node is, if a recipe has made it.
    pub fn server_at(&self, node: &str) -> Option<&Server> {
        self.nodes().find(|(name, _)| name == node).and_then(|(_, role)| role.server.as_ref())
    }

    /// The same, or the server that a discovery has recognised in one of the programs.
    pub fn any_server_at(&self, node: &str) -> Option<&Server> {
        self.server_at(node).or_else(|| self.application.as_ref()?.servers.get(node))
    }

    /// The action with this name.
    pub fn action(&self, name: &str) -> Option<&Action> {
        self.actions.iter().find(|action| action.name == name)
    }

    /// The action that a fault performs; `None` for other faults.
    pub fn action_of(&self, fault: &FaultSettings) -> Option<&Action> {
        self.action(fault.action()?)
    }

    /// Whether a role or a node has this name. It then hides a word such as [`RANDOM`].
    pub fn has_name(&self, name: &str) -> bool {
        self.nodes().any(|(node, role)| node == name || role.name == name)
    }

    /// Whether a target is [`STEP_NODE`] or [`STEP_PEER`], and no role has taken that name.
    pub fn is_relative_to_step(&self, name: &str) -> bool {
        [STEP_NODE, STEP_PEER].contains(&name) && !self.has_name(name)
    }

    /// The names of the clients.
    pub fn clients(&self) -> impl Iterator<Item = String> + use<> {
        (1..=self.client.count).map(|number| format!("c{number}"))
    }

    /// Whether a target is a client, or all of them.
    pub fn is_client(&self, name: &str) -> bool {
        !self.has_name(name) && (name == CLIENTS || self.clients().any(|client| client == name))
    }

    /// The nodes that form majorities: those with a leader probe, or else those of the first role.
    pub fn members(&self) -> Vec<String> {
        let has_probes = self.roles.iter().any(|role| role.leads.is_some());
        let is_member = |role: &Role| {
            if has_probes { role.leads.is_some() } else { Some(role) == self.roles.first() }
        };
        self.nodes().filter(|(_, role)| is_member(role)).map(|(node, _)| node).collect()
    }

    /// All nodes with their roles, in order.
    pub fn nodes(&self) -> impl Iterator<Item = (String, &Role)> {
        self.roles
            .iter()
            .flat_map(|role| (1..=role.count).map(move |i| (format!("{}{i}", role.name), role)))
    }

    /// The nodes of the role `name`; for any other name, that name alone.
    pub fn expand(&self, name: &str) -> Vec<String> {
        let of_role = self.nodes().filter(|(_, role)| role.name == name);
        let nodes: Vec<String> = of_role.map(|(node, _)| node).collect();
        if nodes.is_empty() { vec![name.to_string()] } else { nodes }
    }
}
