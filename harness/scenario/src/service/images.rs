//! The keys with which a role or a server runs from a container image, and its own `vars`.

use super::plain_values::{is_plain_absolute, var_text};
use crate::recipes::invalid_variable;
use crate::settings::Settings;
use crate::values::Span;
use aftermath_core::image::{Image, Volume, VolumeSource};
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

/// The keys that mean nothing without `image`.
const KEYS: [&str; 8] =
    ["entrypoint", "workdir", "volumes", "tmpfs", "stop_signal", "grace", "init", "ignored"];

/// The kernel's folders, and that of aftermath, which no volume can replace.
const RESERVED: [&str; 4] = ["/dev", "/proc", "/run/aftermath", "/sys"];

/// Reads the image of the table at `path`, if it has one.
pub fn read(settings: &Settings, path: &str) -> Option<Image> {
    let at = |key: &str| format!("{path}.{key}");
    if settings.get(&at("image")).is_none() {
        KEYS.iter().for_each(|key| reject_without_image(settings, path, key));
    }
    let reference = settings.text(&at("image"))?;
    if reference.trim().is_empty() || reference.starts_with('-') || reference.contains('\0') {
        let help = "write a name such as \"postgres:18\", or a path such as \"./shop.tar\"";
        settings.error(&at("image"), Problem::new("this names no image").help(help));
    }
    let workdir = settings.text(&at("workdir"));
    if workdir.is_some_and(|folder| folder != "/" && !is_plain_absolute(folder)) {
        let problem = Problem::new("`workdir` must be an absolute path without `..`");
        settings.error(&at("workdir"), problem.help("write for example \"/app\""));
    }
    let mut volumes = Vec::new();
    let written: Vec<String> = settings.read(&at("volumes")).unwrap_or_default();
    for (index, text) in written.iter().enumerate() {
        match volume(text) {
            Ok(volume) => volumes.push(volume),
            Err(problem) => settings.error(&at(&format!("volumes.{index}")), problem),
        }
    }
    let in_memory: Vec<String> = settings.read(&at("tmpfs")).unwrap_or_default();
    for (index, target) in in_memory.into_iter().enumerate() {
        if !can_be_mounted(&target) {
            let problem = Problem::new(format!("`{target}` cannot be a tmpfs"));
            let help = "write an absolute path such as \"/run/app\"; /dev/shm is one already";
            settings.error(&at(&format!("tmpfs.{index}")), problem.help(help));
        }
        volumes.push(Volume { source: VolumeSource::Memory, target });
    }
    Some(Image {
        reference: reference.to_string(),
        entrypoint: settings.text(&at("entrypoint")).map(str::to_string),
        workdir: workdir.map(str::to_string),
        volumes,
        stop_signal: settings.text(&at("stop_signal")).map(str::to_string),
        grace_ns: settings.read(&at("grace")).map(Span::ns),
        has_init: settings.read(&at("init")).unwrap_or_default(),
        ignored: settings.read(&at("ignored")).unwrap_or_default(),
        unpacked: None,
    })
}

pub fn reject_without_image(settings: &Settings, path: &str, key: &str) {
    if settings.get(&format!("{path}.{key}")).is_some() {
        let problem = Problem::new(format!("`{key}` has no effect without `image`"));
        settings.key_error(&format!("{path}.{key}"), problem.help("add `image`, or remove it"));
    }
}

/// Reads the short syntax of Compose. A mode such as `:ro` changes nothing, since a run writes only to
/// its own copies.
fn volume(text: &str) -> Result<Volume, Problem> {
    let is_name = |name: &str| {
        name.starts_with(|first: char| first.is_ascii_alphanumeric())
            && name.chars().all(|next| next.is_ascii_alphanumeric() || "-_.".contains(next))
    };
    let unmoded = text.strip_suffix(":ro").or(text.strip_suffix(":rw")).unwrap_or(text);
    let (source, target) = match unmoded.rsplit_once(':') {
        None => (Some(VolumeSource::Own), unmoded),
        Some((path, target)) if path.starts_with(['.', '/']) => {
            (Some(VolumeSource::Bind(path.to_string())), target)
        }
        Some((name, target)) => (is_name(name).then(|| VolumeSource::Shared(name.into())), target),
    };
    match source {
        Some(source) if can_be_mounted(target) && !text.contains('\0') => {
            Ok(Volume { source, target: target.to_string() })
        }
        _ => Err(Problem::new(format!("`{text}` cannot be a volume")).help(
            "write \"/data\" for a folder on the node's disk, \"media:/media\" for one that roles \
             share, or \"./conf:/etc/app\" for files of yours",
        )),
    }
}

fn can_be_mounted(target: &str) -> bool {
    is_plain_absolute(target)
        && !RESERVED.iter().any(|folder| Path::new(target).starts_with(folder))
}

/// Reads the key `vars` of the table at `path`. No shell stands between an image and its variables, so
/// they may have names such as `discovery.type`.
pub fn vars(settings: &Settings, path: &str, has_image: bool) -> BTreeMap<String, String> {
    let table = settings.get(&format!("{path}.vars")).and_then(Value::as_object);
    let mut vars = BTreeMap::new();
    for (name, value) in table.into_iter().flatten() {
        let path = format!("{path}.vars.{name}");
        let is_free = has_image && !name.is_empty() && !name.contains(['=', '\0']);
        if let Some(problem) = invalid_variable(name).filter(|_| !is_free) {
            settings.key_error(&path, problem);
        } else {
            vars.extend(var_text(settings, &path, value).map(|text| (name.clone(), text)));
        }
    }
    vars
}

/// Reads the key `hosts` of the table at `path`.
pub fn hosts(settings: &Settings, path: &str) -> Vec<String> {
    let hosts: Vec<String> = settings.read(&format!("{path}.hosts")).unwrap_or_default();
    for (index, name) in hosts.iter().enumerate() {
        let is_plain = |next: char| next.is_ascii_alphanumeric() || "-_.".contains(next);
        if name.is_empty() || !name.chars().all(is_plain) {
            let problem = Problem::new(format!("`{name}` is not a host name"));
            let help = "use letters, digits, dots, hyphens and underscores";
            settings.error(&format!("{path}.hosts.{index}"), problem.help(help));
        }
    }
    hosts
}
