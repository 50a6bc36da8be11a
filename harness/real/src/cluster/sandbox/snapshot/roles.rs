//! Decides whose disks a snapshot keeps.
//!
//! | role | it is kept |
//! |---|---|
//! | an SQL database from an image | unless it may have its data in a `tmpfs` |
//! | an installed SQL database | if a task is kept, or its schema is long |
//! | any other server | never, because it may have its data in memory |
//! | a task | if it waits only for servers and for roles that are kept |
//! | a lasting program from an image | the same, if it has `ready` or a kept role waits for it |
//! | an installed lasting program | never, because no run would then test its first restart |
//!
//! Installed programs are kept only for an application in virtual time, where their files are listed.

use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::{Volume, VolumeSource};
use aftermath_core::servers::{Protocol, SETUP_SCRIPT};
use std::path::Path;

/// Applying a shorter schema in each run costs less than making a snapshot.
const LONG_SCHEMA_BYTES: usize = 20_000;

/// A restart changes the effect of statements with these words. Spaces are left out.
const UNTIL_RESTART: [&str; 4] = ["altersystem", "setglobal", "@@global", "engine=memory"];

/// Whether the disks of a role are in the snapshot.
pub fn keeps(spec: &ClusterSpec, role: &Role) -> bool {
    if role.server.is_some() {
        return is_database(role)
            && (has_lasting_image(role) || keeps_installed_database(spec, role));
    }
    // A node's own files might say that it has migrated a database which each run starts anew.
    let databases = || spec.roles.iter().filter(|it| is_database(it));
    if databases().any(|it| it.image.is_some() && !has_lasting_image(it)) {
        return false;
    }
    let has_installed_database = databases().any(|it| it.image.is_none());
    let waits_for_it = |other: &Role| other.after.contains(&role.name) && keeps(spec, other);
    can_start_once(spec, role, has_installed_database)
        && (role.is_once || role.ready.is_some() || spec.roles.iter().any(waits_for_it))
}

/// Whether the snapshot has the results of a program that is installed on this machine.
pub fn has_installed_role(spec: &ClusterSpec) -> bool {
    kept_roles(spec).any(|role| role.image.is_none())
}

pub fn kept_roles(spec: &ClusterSpec) -> impl Iterator<Item = &Role> {
    spec.roles.iter().filter(|role| keeps(spec, role))
}

fn is_database(role: &Role) -> bool {
    let protocol = role.server.as_ref().and_then(|server| server.protocol);
    matches!(protocol, Some(Protocol::Postgres | Protocol::Mysql))
}

/// Whether a role has an image, in which only the usual scratch folders are in memory.
fn has_lasting_image(role: &Role) -> bool {
    let may_have_data = |volume: &Volume| {
        let is_scratch = volume.target == "/tmp"
            || ["/run", "/var/run"].iter().any(|it| Path::new(&volume.target).starts_with(it));
        volume.source == VolumeSource::Memory && !is_scratch
    };
    role.image.as_ref().is_some_and(|image| !image.volumes.iter().any(may_have_data))
}

fn lists_files(spec: &ClusterSpec) -> bool {
    spec.deterministic && spec.application.is_some()
}

/// A recipe's own `setup` may leave its result anywhere, and one without `data` may empty its folder
/// at each start.
fn keeps_installed_database(spec: &ClusterSpec, role: &Role) -> bool {
    let schema = role.server.as_ref().and_then(|it| it.schema.as_deref()).unwrap_or_default();
    let has_task = spec.roles.iter().any(|other| other.is_once && keeps(spec, other));
    lists_files(spec)
        && (has_task || schema.len() >= LONG_SCHEMA_BYTES)
        && role.data.is_some()
        && role.setup.as_deref() == Some(SETUP_SCRIPT)
        && survives_restart(schema)
}

pub fn survives_restart(statements: &str) -> bool {
    let text = statements.to_ascii_lowercase().replace([' ', '\t', '\r', '\n'], "");
    !UNTIL_RESTART.iter().any(|words| text.contains(words))
}

/// Whether the first start of a program and of those before it can stand for all.
fn can_start_once(spec: &ClusterSpec, role: &Role, has_installed_database: bool) -> bool {
    let mut earlier = spec.roles.iter().filter(|other| role.after.contains(&other.name));
    let is_all_images = role.image.is_some() && !has_installed_database;
    // The tracer cannot read the statements that a task sends over TLS.
    let is_listed_task = role.is_once
        && role.private.is_empty()
        && lists_files(spec)
        && survives_restart(&role.start);
    (is_all_images || is_listed_task)
        && !role.start.replace("${", "$").contains("$SEED")
        && role.setup.is_none()
        && role.prepare.is_none()
        && earlier.all(|it| it.server.is_some() || can_start_once(spec, it, has_installed_database))
}
