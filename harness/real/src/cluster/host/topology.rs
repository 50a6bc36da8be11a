//! The hosts of a run: their names, addresses and variables, and the files that they share.

use super::Host;
use super::log::Log;
use super::protocol::Config;
use crate::cluster::sandbox::environment::{self, Variables};
use crate::cluster::sandbox::layout::{self, outside};
use crate::cluster::sandbox::mounts::Mounts;
use crate::cluster::sandbox::{images, prepared};
use crate::os::mounts::{bind, make_read_only, mount_memory};
use aftermath_core::cluster::{ClusterSpec, Role};
use std::fs::{self, Permissions};
use std::io;
use std::net::Ipv4Addr;
use std::os::unix::fs::{MetadataExt, PermissionsExt};

const FIRST_NODE: u8 = 1;
const FIRST_CLIENT: u8 = 101;

pub struct Topology {
    pub nodes: Vec<(Host, Role)>,
    /// Each with the number of its node.
    pub clients: Vec<(Host, usize)>,
}

pub fn client_name(client: usize) -> String {
    format!("c{}", client + 1)
}

pub fn node_address(node: usize) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, FIRST_NODE + node as u8)
}

impl Topology {
    pub fn new(spec: &ClusterSpec, seed: u64) -> Topology {
        let template = Config {
            name: String::new(),
            variables: environment::common(spec, seed),
            mounts: Mounts { kept: environment::kept_paths(spec), ..Mounts::default() },
            prepare: None,
            uid: None,
            start: spec.client.run.clone(),
            image: None,
            is_once: false,
            is_client: true,
            is_simulated: spec.deterministic,
            trace: None,
        };
        let mut nodes = Vec::new();
        for (number, (name, role)) in spec.nodes().enumerate() {
            let mut config = Config {
                prepare: role.prepare.clone(),
                uid: role.uid,
                start: prepared::start_script(role),
                image: role.unpacked().cloned(),
                is_once: role.is_once,
                is_client: false,
                name: name.clone(),
                ..template.clone()
            };
            config.mounts.private.clone_from(&role.private);
            config.mounts.has_memory = true;
            config.variables.extend(role.variables.clone());
            set(&mut config.variables, [("ROLE", &role.name), ("I", &name[role.name.len()..])]);
            let mut host = host(number, node_address(number), config);
            if let Some(image) = role.unpacked() {
                let variables = &mut host.config.variables;
                *variables = environment::in_image(spec, role, image, variables);
            }
            nodes.push((host, role.clone()));
        }
        let mut clients = Vec::new();
        for client in 0..spec.client.count as usize {
            let node = client % spec.roles[0].count as usize;
            let (own, _) = &nodes[node];
            let mut config = Config { name: client_name(client), ..template.clone() };
            let i = (client + 1).to_string();
            let node_ip = own.address.to_string();
            let variables =
                [("ROLE", "client"), ("I", &i), ("NODE", own.name()), ("NODE_IP", &node_ip)];
            set(&mut config.variables, variables);
            let address = Ipv4Addr::new(10, 77, 0, FIRST_CLIENT + client as u8);
            clients.push((host(nodes.len() + client, address, config), node));
        }
        Topology { nodes, clients }
    }

    /// For each host, the host on whose side of a link fault it is, and its address. The clients of
    /// an application belong to no node, so a partition cuts them off only if it names them.
    pub fn sides(&self, spec: &ClusterSpec) -> Vec<(usize, Ipv4Addr)> {
        let mut sides: Vec<_> =
            self.nodes.iter().map(|(host, _)| (host.number, host.address)).collect();
        for (host, node) in &self.clients {
            let side = if spec.application.is_some() { host.number } else { *node };
            sides.push((side, host.address));
        }
        sides
    }

    /// The text of /etc/hosts. Applications often come from a Compose file, so there the name of a
    /// role also stands for its first node.
    fn hosts_file(&self, spec: &ClusterSpec) -> String {
        let mut text = "127.0.0.1 localhost\n::1 ip6-localhost\n".to_string();
        for (host, role) in &self.nodes {
            text += &format!("{} {}", host.address, host.name());
            if host.name() == format!("{}1", role.name) {
                let has_own_name = spec.has_built_in_programs() || role.image.is_some();
                for name in has_own_name.then_some(&role.name).into_iter().chain(&role.hosts) {
                    text += &format!(" {name}");
                }
            }
            for name in role.server.iter().flat_map(|server| &server.stand_in.hosts) {
                text += &format!(" {name}");
            }
            text.push('\n');
        }
        for (host, _) in &self.clients {
            text += &format!("{} {}\n", host.address, host.name());
        }
        text
    }

    /// Creates the folders of the hosts, and the files that they all see.
    pub fn create_files(&self, spec: &ClusterSpec, fence_part: &str) -> io::Result<()> {
        fs::create_dir(layout::SOURCE)?;
        fs::set_permissions(layout::SOURCE, Permissions::from_mode(0o700))?;
        for (host, role) in &self.nodes {
            let name = host.name();
            create_or_take(name, role.data.is_some() || role.image.is_some() || role.is_once)?;
        }
        for (host, _) in &self.clients {
            fs::create_dir(outside(host.name()))?;
        }
        fs::write(outside(layout::HOSTS_FILE), self.hosts_file(spec))?;
        let may_share = |role: &Role| role.image.is_some() || role.is_once;
        create_or_take(layout::SHARED, spec.roles.iter().any(may_share))?;
        for folder in [layout::BIN, layout::MEMORY, layout::COVER] {
            fs::create_dir(outside(folder))?;
        }
        mount_memory(outside(layout::MEMORY))?;
        bind(layout::COVER, outside(layout::COVER))?;
        images::provide(spec)?;
        if environment::needs_alias(spec) {
            fs::create_dir(outside(layout::HERE))?;
            bind(&spec.folder, outside(layout::HERE))?;
        }
        // Cluster managers clear the environment of their fence agents, so this uses none.
        let fence =
            format!("#!/bin/sh\nexec {} {fence_part} \"$@\"\n", layout::inside(layout::PROGRAM));
        fs::write(outside(layout::FENCE_PROGRAM), fence)?;
        fs::set_permissions(outside(layout::FENCE_PROGRAM), Permissions::from_mode(0o755))?;
        provide_program(&outside(layout::PROGRAM))
    }
}

/// Creates a folder of the hosts, unless the run has got a prepared one.
fn create_or_take(name: &str, may_be_prepared: bool) -> io::Result<()> {
    if may_be_prepared && fs::rename(layout::prepared(name), outside(name)).is_ok() {
        return Ok(());
    }
    fs::create_dir(outside(name))
}

fn host(number: usize, address: Ipv4Addr, mut config: Config) -> Host {
    let ip = address.to_string();
    let folder = layout::inside(&config.name);
    set(&mut config.variables, [("NAME", &config.name), ("IP", &ip), ("DIR", &folder)]);
    Host { number, address, config, log: Log::default() }
}

fn set<const N: usize>(variables: &mut Variables, values: [(&str, &str); N]) {
    variables.extend(values.map(|(name, value)| (name.to_string(), value.to_string())));
}

/// Makes this program available under a path. It is copied only if its file has been replaced.
fn provide_program(path: &str) -> io::Result<()> {
    const RUNNING: &str = "/proc/self/exe";
    let file_id = |file: fs::Metadata| (file.dev(), file.ino());
    let program = layout::uncovered(&fs::read_link(RUNNING)?);
    if fs::metadata(&program).map(file_id).ok() == Some(file_id(fs::metadata(RUNNING)?)) {
        fs::write(path, "")?;
        bind(program, path)?;
        make_read_only(path.as_ref())
    } else {
        fs::copy(RUNNING, path).map(drop)
    }
}
