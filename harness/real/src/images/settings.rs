//! Applies a role to the settings of its image, as `docker run` applies its options.

use super::store::Stored;
use super::tree;
use aftermath_core::cluster::Role;
use aftermath_core::image::{
    Image, Unpacked, Volume, VolumeSource, plain_words, script_of_health_check,
};
use nix::sys::signal::Signal;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

pub const SHELL: &str = "/bin/sh";

/// A line of the image's /etc/passwd.
struct Account {
    name: String,
    uid: u32,
    gid: u32,
    home: String,
}

pub fn apply(stored: &Stored, role: &Role, image: &Image) -> io::Result<Unpacked> {
    let has_shell = tree::locate(&stored.root, SHELL)?.is_file();
    let volumes = volumes(stored, image)?;
    let workdir = image.workdir.clone().or(stored.settings.working_dir.clone());
    let workdir = workdir.filter(|folder| !folder.is_empty()).unwrap_or("/".to_string());
    let account = account(stored, role, &volumes, &workdir)?;
    let mut variables = stored.settings.variables();
    variables.entry("HOME".to_string()).or_insert(account.home);
    if !has_shell && role.server.is_none() {
        for (key, script) in
            [("ready", &role.ready), ("leads", &role.leads), ("setup", &role.setup)]
        {
            script.iter().try_for_each(|script| words_of(key, script, false).map(drop))?;
        }
    }
    Ok(Unpacked {
        digest: stored.digest.clone(),
        arguments: arguments(stored, role, image, has_shell)?,
        variables,
        workdir,
        volumes,
        uid: account.uid,
        gid: account.gid,
        may_change_user: role.uid.map_or(is_root(user_and_group(stored).0), |uid| uid == 0),
        has_init: image.has_init,
        stop_signal: stop_signal(
            image.stop_signal.as_ref().or(stored.settings.stop_signal.as_ref()),
        )?,
        has_shell,
        bundles: Vec::new(),
    })
}

/// The script of the image's own health check.
pub fn health_check(stored: &Stored) -> io::Result<String> {
    let test = stored.settings.healthcheck.as_ref().and_then(|check| check.test.as_ref());
    let script = test.and_then(|test| script_of_health_check(test));
    script.ok_or_else(|| io::Error::other("it has no health check; write a script as `ready`"))
}

fn arguments(
    stored: &Stored,
    role: &Role,
    image: &Image,
    has_shell: bool,
) -> io::Result<Vec<String>> {
    let mut arguments = match &image.entrypoint {
        Some(entrypoint) => words_of("entrypoint", entrypoint, has_shell)?,
        None => stored.settings.entrypoint.clone().unwrap_or_default(),
    };
    if !role.start.is_empty() {
        arguments.extend(words_of("start", &role.start, has_shell)?);
    } else if image.entrypoint.is_none() {
        arguments.extend(stored.settings.cmd.iter().flatten().cloned());
    }
    if arguments.is_empty() {
        return Err(io::Error::other("it has no command; write one as `start`"));
    }
    Ok(arguments)
}

/// The words that run a script. Any further ones are its arguments.
fn words_of(key: &str, script: &str, has_shell: bool) -> io::Result<Vec<String>> {
    match plain_words(script) {
        Some(words) => Ok(words),
        None if has_shell => Ok([SHELL, "-ec", script, "sh"].map(String::from).into()),
        None => Err(io::Error::other(format!(
            "it has no {SHELL}, so `{key}` must be one command with plain arguments"
        ))),
    }
}

/// The scenario's volumes replace those of the image at the same path.
fn volumes(stored: &Stored, image: &Image) -> io::Result<Vec<Volume>> {
    let declared = stored.settings.volumes.iter().flatten();
    let declared = declared.map(|(target, _)| (target, &VolumeSource::Own));
    let written = image.volumes.iter().map(|volume| (&volume.target, &volume.source));
    let mut by_target = BTreeMap::new();
    for (target, source) in declared.chain(written) {
        let resolved = Path::new("/").join(tree::resolve(&stored.root, target.as_ref())?);
        // An image declares these as volumes only to make them writable.
        let is_scratch = ["/run", "/tmp"].iter().any(|folder| resolved == Path::new(folder));
        if resolved.parent().is_some() && !(is_scratch && *source == VolumeSource::Own) {
            by_target.insert(resolved, source.clone());
        }
    }
    let volumes = by_target.into_iter();
    Ok(volumes
        .map(|(target, source)| Volume { source, target: target.display().to_string() })
        .collect())
}

/// The one real user of the node. An entrypoint that starts as root only hands its data folder to another
/// user and becomes that user, so the owner of that folder stands in for root.
fn account(stored: &Stored, role: &Role, volumes: &[Volume], workdir: &str) -> io::Result<Account> {
    let passwd = fs::read_to_string(tree::locate(&stored.root, "/etc/passwd")?).unwrap_or_default();
    let mut accounts = passwd.lines().filter_map(parse_account);
    let (user, group) = user_and_group(stored);
    let mut data_folders: Vec<&str> = volumes.iter().map(|volume| volume.target.as_str()).collect();
    if role.server.is_some() {
        data_folders.push(workdir);
    }
    let uid = match (role.uid, user) {
        (Some(uid), _) => uid,
        (None, name) if is_root(name) => {
            let owner = data_folders.iter().find_map(|folder| stored.owners.get(*folder));
            owner.map_or(0, |(uid, _)| *uid)
        }
        (None, name) => match name.parse() {
            Ok(uid) => uid,
            Err(_) => {
                accounts.clone().find(|account| account.name == name).map(|it| it.uid).ok_or_else(
                    || {
                        io::Error::other(format!(
                            "its /etc/passwd lacks its user `{name}`; write a `uid`"
                        ))
                    },
                )?
            }
        },
    };
    let unknown = Account { name: String::new(), uid, gid: uid, home: "/".to_string() };
    let account = accounts.find(|account| account.uid == uid).unwrap_or(unknown);
    Ok(Account { gid: group.parse().unwrap_or(account.gid), ..account })
}

fn user_and_group(stored: &Stored) -> (&str, &str) {
    let user = stored.settings.user.as_deref().unwrap_or_default();
    user.split_once(':').unwrap_or((user, ""))
}

fn is_root(user: &str) -> bool {
    matches!(user, "" | "0" | "root")
}

fn parse_account(line: &str) -> Option<Account> {
    let [name, _, uid, gid, _, home, ..] = line.split(':').collect::<Vec<_>>()[..] else {
        return None;
    };
    Some(Account {
        name: name.into(),
        uid: uid.parse().ok()?,
        gid: gid.parse().ok()?,
        home: home.into(),
    })
}

fn stop_signal(written: Option<&String>) -> io::Result<i32> {
    let Some(written) = written.filter(|it| !it.is_empty()) else {
        return Ok(Signal::SIGTERM as i32);
    };
    let signal = match written.parse::<i32>() {
        Ok(number) => Signal::try_from(number),
        Err(_) => format!("SIG{}", written.to_uppercase().trim_start_matches("SIG")).parse(),
    };
    let unknown = |_| io::Error::other(format!("aftermath cannot send its stop signal {written}"));
    signal.map(|signal| signal as i32).map_err(unknown)
}
