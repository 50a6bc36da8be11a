//! The unpacked images in the cache. An entry is named after the image's digest, and each layer is
//! checked against that, so no entry is ever stale.

use super::archive::{ARCHITECTURE, Archive, Listed};
use super::byte_code;
use super::layer::{Limits, Unpacker};
use crate::os::cache;
use aftermath_core::cache::{ABOUT_FILE, IMAGES, is_entry};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

const ROOT: &str = "root";
const CONFIGURATION: &str = "configuration.json";
const OWNERS: &str = "owners.json";
const CERTIFICATES: &str = "certificates.json";

/// The path of programs if an image has none, as in Docker.
const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

static UNPACKING: Mutex<()> = Mutex::new(());

pub struct Stored {
    pub digest: String,
    /// When it was built, in ns since 1970.
    pub created: Option<i64>,
    pub root: PathBuf,
    pub settings: Settings,
    /// The user and the group of each folder that does not belong to root.
    pub owners: BTreeMap<String, (u32, u32)>,
    /// The paths in the image of all files whose names say that they have certificates.
    pub certificates: Vec<PathBuf>,
}

#[derive(Deserialize)]
struct Configuration {
    architecture: String,
    os: String,
    created: Option<String>,
    config: Option<Settings>,
    rootfs: Layers,
}

#[derive(Deserialize)]
struct Layers {
    diff_ids: Option<Vec<String>>,
}

/// What a Dockerfile has said about running the image. Docker writes `null` for any of them.
#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Settings {
    pub entrypoint: Option<Vec<String>>,
    pub cmd: Option<Vec<String>>,
    env: Option<Vec<String>>,
    pub user: Option<String>,
    pub working_dir: Option<String>,
    pub volumes: Option<BTreeMap<String, Value>>,
    pub stop_signal: Option<String>,
    pub healthcheck: Option<Healthcheck>,
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Healthcheck {
    pub test: Option<Vec<String>>,
}

impl Settings {
    /// The variables, which always include `PATH`.
    pub fn variables(&self) -> BTreeMap<String, String> {
        let written = self.env.iter().flatten().filter_map(|line| line.split_once('='));
        let all = [("PATH", DEFAULT_PATH)].into_iter().chain(written);
        all.map(|(name, value)| (name.to_string(), value.to_string())).collect()
    }
}

pub fn shelf() -> io::Result<PathBuf> {
    let help = "there is no folder for the cache; set AFTERMATH_CACHE to one that you can write to";
    cache::shelf(IMAGES).ok_or_else(|| io::Error::other(help))
}

/// The root of an image that a run is about to use.
pub fn root_of(digest: &str) -> io::Result<PathBuf> {
    let entry = shelf()?.join(digest);
    cache::mark_as_used(&entry)
        .map_err(|_| io::Error::other("an image has left the cache; run the command again"))?;
    Ok(entry.join(ROOT))
}

impl Stored {
    /// `None` if the cache does not have this image.
    pub fn open(digest: &str) -> Option<Stored> {
        let entry = shelf().ok().filter(|_| is_digest(digest))?.join(digest);
        let read = |name| fs::read(entry.join(name)).ok();
        let configuration: Configuration = serde_json::from_slice(&read(CONFIGURATION)?).ok()?;
        Some(Stored {
            digest: digest.to_string(),
            created: configuration.created.as_deref().and_then(nanoseconds_of),
            root: root_of(digest).ok()?,
            settings: configuration.config.unwrap_or_default(),
            certificates: serde_json::from_slice(&read(CERTIFICATES)?).ok()?,
            owners: serde_json::from_slice(&read(OWNERS)?).ok()?,
        })
    }

    /// The image that Docker or Podman knows by this id, which need not be its digest.
    pub fn with_engine_id(id: &str) -> Option<Stored> {
        let mut entries = fs::read_dir(shelf().ok()?).ok()?.flatten();
        let entry = entries.find(|entry| entry.path().join(format!("{id}.id")).exists())?;
        Stored::open(entry.file_name().to_str()?)
    }

    pub fn note_engine_id(&self, id: &str) -> io::Result<()> {
        fs::write(self.root.with_file_name(format!("{id}.id")), "")
    }

    /// Unpacks an image of an archive, unless the cache has it. `name` is for people.
    pub fn add(archive: &Archive, image: &Listed, name: &str) -> io::Result<Stored> {
        let (bytes, digest) = archive.configuration(image)?;
        let configuration: Configuration = serde_json::from_slice(&bytes)
            .map_err(|error| io::Error::other(format!("its configuration is damaged: {error}")))?;
        check_platform(&configuration, name)?;
        cache::ensure(&shelf()?.join(&digest), &UNPACKING, |entry| {
            eprintln!("unpacking {name} into the cache");
            fs::create_dir(entry)?;
            fs::write(entry.join(ABOUT_FILE), name)?;
            fs::write(entry.join(CONFIGURATION), &bytes)?;
            fill(entry, archive, image, configuration)
        })?;
        Stored::open(&digest).ok_or_else(|| {
            io::Error::other(
                "its entry in the cache is damaged; run `aftermath list cache --clear`",
            )
        })
    }
}

fn nanoseconds_of(date: &str) -> Option<i64> {
    date.parse::<jiff::Timestamp>().ok()?.as_nanosecond().try_into().ok()
}

pub fn is_digest(text: &str) -> bool {
    text.len() == 64 && !text.contains('.') && is_entry(text)
}

fn check_platform(configuration: &Configuration, name: &str) -> io::Result<()> {
    let Configuration { architecture, os, .. } = configuration;
    if architecture == ARCHITECTURE && os == "linux" {
        return Ok(());
    }
    Err(io::Error::other(format!(
        "it is for {os}/{architecture}, and this machine's processor needs linux/{ARCHITECTURE}\n\
         Pull or build {name} with --platform linux/{ARCHITECTURE}"
    )))
}

fn fill(entry: &Path, archive: &Archive, image: &Listed, about: Configuration) -> io::Result<()> {
    let root = entry.join(ROOT);
    fs::create_dir(&root)?;
    let mut unpacker = Unpacker::new(&root, Limits::USUAL);
    archive.unpack(image, &about.rootfs.diff_ids.unwrap_or_default(), &mut unpacker)?;
    fs::write(entry.join(OWNERS), serde_json::to_vec(&unpacker.owners)?)?;
    // The root was made before any other file, and the layers have given theirs older dates.
    let begun = fs::metadata(entry.join(ABOUT_FILE))?.mtime();
    byte_code::compile(&root, &about.config.unwrap_or_default().variables());
    let mut certificates = Vec::new();
    list_certificates(&root, Path::new("/"), &mut certificates)?;
    certificates.sort();
    fs::write(entry.join(CERTIFICATES), serde_json::to_vec(&certificates)?)?;
    fix_dates(&root, begun)
}

fn list_certificates(folder: &Path, in_image: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = in_image.join(entry.file_name());
        let ends_with = |ending: &&str| path.to_str().is_some_and(|path| path.ends_with(ending));
        if entry.file_type()?.is_dir() {
            list_certificates(&entry.path(), &path, found)?;
        } else if [".crt", ".pem", "cacerts", "cacerts.txt"].iter().any(ends_with) {
            found.push(path);
        }
    }
    Ok(())
}

/// Gives a fixed date to all folders, and to the files that have been written since `begun`.
fn fix_dates(folder: &Path, begun: i64) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let is_byte_code = entry.path().extension().is_some_and(|ending| ending == "pyc");
        if kind.is_dir() {
            fix_dates(&entry.path(), begun)?;
        } else if kind.is_file() && is_byte_code && entry.metadata()?.mtime() >= begun {
            cache::set_fixed_date(&entry.path())?;
        }
    }
    cache::set_fixed_date(folder)
}
