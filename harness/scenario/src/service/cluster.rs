//! Puts the parts of a cluster together: its nodes and servers, then its workload or its inputs and
//! outputs, and its faults.

use super::{
    NO_INPUT, Subject, actions, application, faults, nodes, servers, start_order, workload,
};
use crate::config::{ClusterSource, Kept, Kind, Pace, ServiceConfig};
use crate::faults::cluster_swarm;
use crate::run::Reader;
use crate::sections::Network;
use crate::settings::Settings;
use crate::values::Positive;
use crate::workload_sections::Client;
use crate::workload_sections::Workload;
use crate::{secret_references, system};
use aftermath_core::application::CLIENT_SCRIPT;
use aftermath_core::claims::Claims;
use aftermath_core::cluster::{ClientSpec, ClusterSpec, FinalRead};
use aftermath_tables::diagnostic::Problem;
use serde_json::{Map, Value};
use std::sync::Arc;

/// The configuration of a cluster or an application; `None` if something is wrong.
pub fn read(reader: &Reader, settings: &Settings) -> Option<ServiceConfig> {
    let is_application = Subject::of(settings) == Subject::Application;
    check_tables(settings, is_application);
    let file = secret_references::origin(settings.document, reader.recordings.folder());
    let mut source = ClusterSource { file, ..ClusterSource::default() };
    let spec = spec(reader, settings, is_application, &mut source);
    let source = Arc::new(source);
    let kind_and_claims = if is_application {
        spec.clone().and_then(|spec| {
            let (load, claims) = application::load(settings, spec.application.as_ref()?);
            Some((Kind::Application { spec: Box::new(spec), source, load }, claims))
        })
    } else {
        let clients = spec.as_ref().map_or(1, |spec| spec.client.count);
        let workload = workload::read(settings, Claims::default(), clients);
        spec.clone().zip(workload).map(|(spec, (workload, claims))| {
            (Kind::Cluster { spec: Box::new(spec), source, workload }, claims)
        })
    };
    let faults = faults::read(settings, None, spec.as_ref(), None);
    let system = system::read(settings, true);
    let spec = spec?;
    let (kind, claims) = kind_and_claims?;
    let client: Client = settings.read("client").unwrap_or_default();
    let swarm = cluster_swarm(settings, &spec, kind.load_times()?.length_ns);
    // The instants of faults are drawn on the grid of this rate.
    let rate_per_s = kind.workload().map_or(Workload::default().rate_per_s, |it| it.rate_per_s);
    Some(ServiceConfig {
        service: nodes::entry(settings, reader, &spec, kind.workload())?,
        options: Default::default(),
        variant: None,
        claims,
        filters: false,
        aggregates: false,
        warm_up_ns: 0,
        patience_ns: if is_application { application::TIMEOUT_NS } else { client.timeout.ns() },
        drain_within_ns: settings.read("drain_within").map(Positive::ns),
        latency_ns: Network::default().latency.ns(),
        input: NO_INPUT,
        kept: Kept::default(),
        pace: Pace::per_s(rate_per_s.into()),
        faults,
        swarm,
        kind,
        charges: Arc::default(),
        system,
    })
}

/// Reports the tables that are missing.
fn check_tables(settings: &Settings, is_application: bool) {
    let has_nodes = settings.get("nodes").is_some();
    if is_application && !has_nodes {
        let place = application::first_table(settings);
        let help = "add [[nodes]] with the script that starts it: start = \"python3 $HERE/app.py\"";
        settings
            .key_error(place, Problem::new("an application needs a table [[nodes]]").help(help));
    }
    if is_application {
        return;
    }
    let place = if has_nodes { "nodes" } else { "servers" };
    if !has_nodes && settings.get(place).and_then(Value::as_object).is_some_and(Map::is_empty) {
        let help = "add a server such as db = \"postgres\", or a table [[nodes]] with `start`";
        settings.key_error(place, Problem::new("a cluster needs at least one node").help(help));
    }
    let has_neither = settings.get("client").is_none() && settings.get("workload").is_none();
    let instead =
        if has_neither { "; an application has [inputs] and [outputs] instead" } else { "" };
    for (table, example) in [("client", "run = \"SCRIPT\""), ("workload", "kind = \"set\"")] {
        if settings.get(table).is_none() {
            let error = Problem::new(format!("a cluster needs the table [{table}]"));
            settings.key_error(place, error.help(format!("add [{table}] with {example}{instead}")));
        }
    }
}

/// Reads the processes of the cluster; `None` if their names are not known. Its application is `None`
/// after an error in it.
fn spec(
    reader: &Reader,
    settings: &Settings,
    is_application: bool,
    source: &mut ClusterSource,
) -> Option<ClusterSpec> {
    let folder = nodes::folder(settings, reader);
    let servers = servers::read(settings, reader, &folder);
    let mut spec = nodes::read(settings, folder)?;
    servers::add(servers?, &mut spec, source);
    if spec.roles.is_empty() {
        return None;
    }
    if is_application {
        spec.client = ClientSpec {
            run: CLIENT_SCRIPT.to_string(),
            count: application::clients(settings),
            final_read: FinalRead::One,
        };
        spec.deterministic = settings.read("deterministic").unwrap_or(true);
        for role in &mut spec.roles {
            role.restart_ns.get_or_insert(application::RESTART_NS);
        }
    }
    if !nodes::has_distinct_names(settings, &spec) {
        return None;
    }
    start_order::check(settings, &spec);
    spec.actions = actions::read(settings, &spec);
    actions::check_commands(settings, &spec.actions);
    if is_application {
        spec.application = application::read(settings, reader, &spec, source);
    }
    Some(spec)
}
