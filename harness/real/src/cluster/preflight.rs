//! What can be checked about a cluster and its plan without a run.

use super::faults::{Family, Needs};
use super::host::topology;
use super::sandbox::{layout, machine_cover};
use crate::error::{Error, Result};
use crate::tracer;
use aftermath_core::cluster::{
    ClusterSpec, FOLLOWER, HOSTS_MAX, LEADER, MAJORITY, MINORITY, OTHERS, RANDOM,
};
use aftermath_core::faults::FaultSettings;
use aftermath_core::hosts::{Feature, HostAt, HostFault, HostPlace};
use aftermath_core::image::VolumeSource;
use aftermath_core::workload::LoadPlan;
use aftermath_interpose::trace::REWRITES;
use std::collections::BTreeSet;
use std::path::Path;

pub fn check_scenario(spec: &ClusterSpec, plan: &LoadPlan) -> Result<()> {
    check_hosts(spec)?;
    if spec.application.is_some() != plan.application().is_some() {
        return Err(Error::Harness("the plan is for another kind of cluster".to_string()));
    }
    plan.faults.iter().try_for_each(|fault| check_fault(spec, fault))?;
    check_bind_mounts(spec)?;
    machine_cover::passed_paths(spec)?;
    check_private(spec)
}

/// Rejects the faults that this kernel or architecture cannot do.
pub fn check_machine(spec: &ClusterSpec, plan: &LoadPlan) -> Result<()> {
    for fault in &plan.faults {
        check_tracer(Family::of(fault).needs(), spec.deterministic).map_err(|error| {
            error.context(format!("`{}` cannot be injected here", fault.settings.entry().name))
        })?;
    }
    Ok(())
}

/// Whether this machine could inject the faults of a plan if the cluster ran in real time.
pub fn fits_real_time(spec: &ClusterSpec, plan: &LoadPlan) -> bool {
    let in_real_time = ClusterSpec { deterministic: false, ..spec.clone() };
    check_scenario(&in_real_time, plan).is_ok() && check_machine(&in_real_time, plan).is_ok()
}

/// Gives the plan of a self-test a power loss for each role, if this machine can inject one. These
/// faults never start. They only make the nodes keep durable copies.
pub fn ready_for_power_loss(spec: &ClusterSpec, plan: LoadPlan) -> LoadPlan {
    let faults = spec.roles.iter().map(|role| HostFault {
        settings: FaultSettings::PowerLoss(Default::default()),
        place: HostPlace::Host(role.name.clone()),
        at: HostAt::After(0),
        for_ns: None,
        is_optional: false,
        draws: None,
    });
    let ready = LoadPlan { faults: faults.collect(), ..plan.clone() };
    if check_machine(spec, &ready).is_ok() { ready } else { plan }
}

fn check_tracer(needs: Needs, is_virtual: bool) -> Result<()> {
    // Virtual time sets clocks and fails syncs by itself, without the tracer of real time.
    if !is_virtual && !REWRITES && (needs.traced_clocks || needs.failing_syncs) {
        return Err(Error::Setup(
            "in real time, it needs x86_64; pass `--deterministic`, or write `deterministic = true`"
                .into(),
        ));
    }
    if needs.traced_syncs {
        tracer::probe(false)?;
    }
    if needs.traced_clocks && !is_virtual {
        tracer::probe(true)?;
    }
    Ok(())
}

fn check_hosts(spec: &ClusterSpec) -> Result<()> {
    let nodes: u64 = spec.roles.iter().map(|role| u64::from(role.count)).sum();
    let counts =
        [spec.roles.first().map_or(0, |role| role.count.into()), nodes, spec.client.count.into()];
    if counts.iter().any(|count| !(1..=HOSTS_MAX.into()).contains(count)) {
        return Err(Error::Setup(format!(
            "a cluster has 1 to {HOSTS_MAX} nodes and as many clients; change `count`"
        )));
    }
    let clients = (0..spec.client.count as usize).map(topology::client_name);
    let mut names = BTreeSet::new();
    match spec.nodes().map(|(name, _)| name).chain(clients).find(|name| !names.insert(name.clone()))
    {
        Some(name) => Err(Error::Setup(format!(
            "two hosts are called {name}; rename the role (clients are called c1, c2, ...)"
        ))),
        None => Ok(()),
    }
}

fn check_fault(spec: &ClusterSpec, fault: &HostFault) -> Result<()> {
    let feature = Feature::fault(&fault.settings);
    let backend = spec.capabilities();
    for feature in [feature].into_iter().chain(fault.at.feature()) {
        backend.require(feature).map_err(|error| Error::Setup(error.to_string()))?;
    }
    let is_link = Family::of(fault).link().is_some();
    let names: Vec<&String> = match &fault.place {
        HostPlace::Host(name) | HostPlace::Marked(name) if !is_link => vec![name],
        HostPlace::Link { from, to, .. } if is_link => from.iter().chain(to).collect(),
        _ if is_link => {
            return Err(Error::Setup(format!(
                "`{}` needs `between`, or `from` and `to`",
                feature.name()
            )));
        }
        _ => return Err(Error::Setup(format!("`{}` needs `node`", feature.name()))),
    };
    names.into_iter().try_for_each(|name| check_name(spec, name, is_link))
}

fn check_name(spec: &ClusterSpec, name: &str, is_link: bool) -> Result<()> {
    if [LEADER, FOLLOWER].contains(&name) {
        let has_probe = spec.roles.iter().any(|role| role.leads.is_some());
        let error =
            format!("a fault targets `{name}`, but no role has a leader probe; add `leads`");
        return if has_probe { Ok(()) } else { Err(Error::Setup(error)) };
    }
    let is_drawn = [RANDOM, MAJORITY, MINORITY].contains(&name);
    let is_named = spec.has_name(name) || spec.is_client(name);
    if is_link && name == OTHERS || is_drawn || is_named || spec.is_relative_to_step(name) {
        return Ok(());
    }
    let nodes: Vec<String> = spec.nodes().map(|(node, _)| node).collect();
    Err(Error::Setup(format!(
        "a fault targets `{name}`, which is no node or role; the nodes are {}",
        nodes.join(", ")
    )))
}

fn check_bind_mounts(spec: &ClusterSpec) -> Result<()> {
    for role in &spec.roles {
        for volume in role.image.iter().flat_map(|image| &image.volumes) {
            let VolumeSource::Bind(source) = &volume.source else { continue };
            let path = spec.folder.join(source);
            if !path.is_file() && !path.is_dir() && spec.archiving.origin.is_none() {
                return Err(Error::Setup(format!(
                    "`{}` mounts {source}, which is no file or folder; create it, or correct that path \
                     in `volumes`",
                    role.name
                )));
            }
        }
    }
    Ok(())
}

fn check_private(spec: &ClusterSpec) -> Result<()> {
    for folder in spec.roles.iter().flat_map(|role| &role.private) {
        let path = Path::new(folder);
        let is_plain = path.is_absolute() && !path.iter().any(|part| part == "..");
        if !is_plain || Path::new(layout::ROOT).starts_with(path) || path.starts_with(layout::ROOT)
        {
            return Err(Error::Setup(format!(
                "`private` cannot have {folder}; name the absolute path of a data folder"
            )));
        }
        if !path.is_dir() && !layout::FRESH.iter().any(|fresh| path.starts_with(fresh)) {
            return Err(Error::Setup(format!(
                "the `private` folder {folder} does not exist on this machine; create it, or name \
                 a parent that exists"
            )));
        }
    }
    Ok(())
}
