//! Reads what `docker save` and `podman save` write, and the OCI image layout. Each can be a tar file
//! or a folder.

use super::layer::{Limits, Unpacker};
use super::tree;
use aftermath_connectors::compression::Zstd;
use flate2::read::MultiGzDecoder;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::{Component, Path, PathBuf};

const DOCKER_INDEX: &str = "manifest.json";
const OCI_INDEX: &str = "index.json";

const JSON_BYTES_MAX: u64 = 16 << 20;
/// The most indexes that lead to one another.
const DEPTH_MAX: usize = 4;

pub const GZIP: &[u8] = &[0x1f, 0x8b];
const ZSTD: &[u8] = &[0x28, 0xb5, 0x2f, 0xfd];

const SAVE_AGAIN: &str = "save the image again with `docker save` or `podman save`";

/// This processor, as images name it.
pub const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

pub struct Archive {
    path: PathBuf,
    /// The offset and the size of each file of a tar file; `None` for a folder.
    members: Option<BTreeMap<PathBuf, (u64, u64)>>,
}

/// One image of an archive, as the paths of its files in there.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Listed {
    pub repo_tags: Option<Vec<String>>,
    config: String,
    layers: Vec<String>,
}

/// An index or a manifest of OCI.
#[derive(Deserialize)]
struct Document {
    manifests: Option<Vec<Descriptor>>,
    config: Option<Descriptor>,
    layers: Option<Vec<Descriptor>>,
}

#[derive(Deserialize)]
struct Descriptor {
    digest: String,
    platform: Option<Platform>,
    annotations: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
struct Platform {
    architecture: String,
}

impl Descriptor {
    fn path(&self) -> String {
        format!("blobs/{}", self.digest.replace(':', "/"))
    }

    fn names(&self) -> Vec<String> {
        let keys = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];
        keys.iter().filter_map(|key| self.annotations.as_ref()?.get(*key).cloned()).collect()
    }

    fn is_for(&self, architecture: &str) -> bool {
        self.platform.as_ref().is_some_and(|platform| platform.architecture == architecture)
    }
}

impl Archive {
    /// Whether a folder is itself an archive.
    pub fn is_folder_of_one(folder: &Path) -> bool {
        [DOCKER_INDEX, OCI_INDEX].iter().any(|index| folder.join(index).is_file())
    }

    /// Opens a folder, or a tar file without compression.
    pub fn open(path: &Path) -> io::Result<Archive> {
        let members = if path.is_dir() { None } else { Some(list_members(path)?) };
        Ok(Archive { path: path.to_path_buf(), members })
    }

    pub fn images(&self) -> io::Result<Vec<Listed>> {
        if self.member(DOCKER_INDEX).is_ok() {
            return self.json(DOCKER_INDEX);
        }
        if self.member(OCI_INDEX).is_err() {
            return Err(io::Error::other(format!(
                "it has neither {DOCKER_INDEX} nor {OCI_INDEX}; write it with `docker save`, and \
                 not with `docker export`"
            )));
        }
        let mut images = Vec::new();
        let mut entries = self.json::<Document>(OCI_INDEX)?.manifests.unwrap_or_default();
        // Entries with one name may be the builds of one image for several processors.
        entries.sort_by_key(|entry| !entry.is_for(ARCHITECTURE));
        let mut named = Vec::new();
        for entry in entries {
            let is_other_build = entry.platform.is_some() && !entry.is_for(ARCHITECTURE);
            if !(is_other_build && named.contains(&entry.names())) {
                images.push(Listed { repo_tags: Some(entry.names()), ..self.follow(&entry, 0)? });
                named.push(entry.names());
            }
        }
        Ok(images)
    }

    /// The image that a registry knows by this digest. `docker save` keeps no name for it, but may keep
    /// the document that has this digest.
    pub fn pinned(&self, digest: &str) -> Option<Listed> {
        let entry = Descriptor { digest: digest.to_string(), platform: None, annotations: None };
        self.follow(&entry, 0).ok()
    }

    /// The image of a manifest, or of an index the one that fits this processor best.
    fn follow(&self, entry: &Descriptor, depth: usize) -> io::Result<Listed> {
        let Document { manifests, config, layers } = self.json(&entry.path())?;
        if let Some(config) = config {
            let layers = layers.iter().flatten().map(Descriptor::path).collect();
            return Ok(Listed { repo_tags: None, config: config.path(), layers });
        }
        let mut builds = manifests.unwrap_or_default();
        // Docker lists all builds and their attestations, and saves only those that it has.
        builds.retain(|build| !build.is_for("unknown") && self.member(&build.path()).is_ok());
        match builds.iter().find(|build| build.is_for(ARCHITECTURE)).or(builds.first()) {
            Some(build) if depth < DEPTH_MAX => self.follow(build, depth + 1),
            _ => Err(io::Error::other(format!("its index leads to no image; {SAVE_AGAIN}"))),
        }
    }

    /// The configuration of an image as it is stored, and its digest.
    pub fn configuration(&self, image: &Listed) -> io::Result<(Vec<u8>, String)> {
        let bytes = self.small_file(&image.config)?;
        let digest = hexadecimal(&Sha256::digest(&bytes));
        Ok((bytes, digest))
    }

    /// Applies the layers of an image, whose configuration lists these checksums for them.
    pub fn unpack(&self, image: &Listed, sums: &[String], to: &mut Unpacker) -> io::Result<()> {
        if sums.len() != image.layers.len() {
            return Err(io::Error::other(format!("it lacks some of its layers; {SAVE_AGAIN}")));
        }
        for (number, (name, expected)) in image.layers.iter().zip(sums).enumerate() {
            let mut layer = Summed { inner: self.layer(name)?, sum: Sha256::new() };
            to.apply(&mut layer)?;
            // The sum covers the padding after the last file.
            io::copy(&mut (&mut layer).take(Limits::USUAL.bytes), &mut io::sink())?;
            if format!("sha256:{}", hexadecimal(&layer.sum.finalize())) != *expected {
                let number = number + 1;
                return Err(io::Error::other(format!(
                    "its layer {number} is damaged; {SAVE_AGAIN}"
                )));
            }
        }
        Ok(())
    }

    fn layer(&self, name: &str) -> io::Result<Box<dyn Read>> {
        let mut stored = BufReader::with_capacity(1 << 16, self.member(name)?);
        let start = stored.fill_buf()?;
        if start.starts_with(ZSTD) {
            return Ok(Box::new(BufReader::with_capacity(1 << 16, Zstd::new(stored))));
        }
        if start.starts_with(GZIP) {
            return Ok(Box::new(BufReader::with_capacity(1 << 16, MultiGzDecoder::new(stored))));
        }
        Ok(Box::new(stored))
    }

    fn json<T: DeserializeOwned>(&self, name: &str) -> io::Result<T> {
        serde_json::from_slice(&self.small_file(name)?).map_err(|error| {
            io::Error::other(format!("its {name} is damaged ({error}); {SAVE_AGAIN}"))
        })
    }

    fn small_file(&self, name: &str) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.member(name)?.take(JSON_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn member(&self, name: &str) -> io::Result<io::Take<File>> {
        let missing = || io::Error::other(format!("it lacks the file {name}; {SAVE_AGAIN}"));
        let Some(members) = &self.members else {
            let path = tree::locate(&self.path, name)?;
            return if path.is_file() {
                Ok(File::open(path)?.take(u64::MAX))
            } else {
                Err(missing())
            };
        };
        let (offset, size) = *members.get(&normalised(name.as_ref())).ok_or_else(missing)?;
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(offset))?;
        Ok(file.take(size))
    }
}

fn list_members(path: &Path) -> io::Result<BTreeMap<PathBuf, (u64, u64)>> {
    let damaged = |_| io::Error::other(format!("it is not a whole tar file; {SAVE_AGAIN}"));
    let mut members = BTreeMap::new();
    let mut links = Vec::new();
    for entry in tar::Archive::new(File::open(path)?).entries_with_seek()? {
        let entry = entry.map_err(damaged)?;
        let name = normalised(&entry.path()?);
        match entry.link_name()? {
            // Docker writes a layer that occurs twice as a link.
            Some(target) if entry.header().entry_type().is_symlink() => {
                links.push((normalised(&name.with_file_name(&*target)), name));
            }
            Some(target) => links.push((normalised(&target), name)),
            None => _ = members.insert(name, (entry.raw_file_position(), entry.size())),
        }
    }
    for (target, name) in links {
        if let Some(place) = members.get(&target).copied() {
            members.insert(name, place);
        }
    }
    Ok(members)
}

fn normalised(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => plain.push(name),
            Component::ParentDir => _ = plain.pop(),
            _ => {}
        }
    }
    plain
}

pub fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Computes the checksum of what is read through it.
struct Summed {
    inner: Box<dyn Read>,
    sum: Sha256,
}

impl Read for Summed {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.sum.update(&buffer[..count]);
        Ok(count)
    }
}
