//! The facts about this machine on which the schedule of a deterministic run depends.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const UNKNOWN: &str = "unknown";

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Machine {
    /// What `aftermath --version` prints after the name.
    pub aftermath: String,
    pub aftermath_sha256: String,
    pub distribution: String,
    pub kernel: String,
    pub cpu: String,
    /// The file system of the temporary folder, which holds the disks of the nodes.
    pub file_system: String,
}

impl Machine {
    pub fn this(aftermath_version: &str) -> Machine {
        let checksum = std::env::current_exe().and_then(|program| sha256(&program));
        let kernel = fs::read_to_string("/proc/sys/kernel/osrelease");
        Machine {
            aftermath: aftermath_version.to_string(),
            aftermath_sha256: checksum.unwrap_or_else(|_| UNKNOWN.into()),
            distribution: value_in("/etc/os-release", "PRETTY_NAME"),
            kernel: kernel.as_deref().map_or(UNKNOWN, str::trim).to_string(),
            cpu: cpu(),
            file_system: file_system_of(&std::env::temp_dir()).unwrap_or_else(|| UNKNOWN.into()),
        }
    }

    /// The name and the value of each fact.
    pub fn facts(&self) -> [(&'static str, String); 5] {
        let build = format!("{}, build {}", self.aftermath, abbreviated(&self.aftermath_sha256));
        [
            ("aftermath", build),
            ("distribution", self.distribution.clone()),
            ("kernel", self.kernel.clone()),
            ("CPU", self.cpu.clone()),
            ("file system", self.file_system.clone()),
        ]
    }
}

/// The start of a checksum, which is enough for people to compare.
pub fn abbreviated(checksum: &str) -> String {
    checksum.chars().take(12).collect()
}

/// On aarch64, Linux has only numbers for the maker and the model, and those of all Macs are the same.
fn cpu() -> String {
    let value = |key| value_in("/proc/cpuinfo", key);
    if !cfg!(target_arch = "aarch64") {
        return value("model name");
    }
    format!(
        "aarch64, maker {}, part {}, {} features, pages of {}",
        value("CPU implementer"),
        value("CPU part"),
        value("Features").split(' ').count(),
        value_in("/proc/self/smaps", "KernelPageSize")
    )
}

/// The value of the first line such as `key="value"` or `key : value` in a file.
fn value_in(file: &str, key: &str) -> String {
    let text = fs::read_to_string(file).unwrap_or_default();
    let rest = text.lines().find_map(|line| line.strip_prefix(key));
    rest.map_or(UNKNOWN, |rest| rest.trim_matches([' ', '\t', ':', '=', '"'])).to_string()
}

fn file_system_of(folder: &Path) -> Option<String> {
    let folder = folder.canonicalize().ok()?;
    let table = fs::read_to_string("/proc/self/mounts").ok()?;
    let mounts = table.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(1);
        fields.next().zip(fields.next())
    });
    let innermost =
        mounts.filter(|(point, _)| folder.starts_with(point)).max_by_key(|(point, _)| point.len());
    innermost.map(|(_, kind)| kind.to_string())
}

/// The SHA-256 of a file, as `sha256sum` prints it.
pub fn sha256(path: &Path) -> io::Result<String> {
    let mut file = File::open(path)?;
    let mut hash = Sha256::new();
    let mut block = vec![0; 256 << 10];
    loop {
        match file.read(&mut block)? {
            0 => return Ok(hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect()),
            length => hash.update(&block[..length]),
        }
    }
}

/// The name and the version of the Debian package of each of these files that has one.
pub fn packages(files: &[PathBuf]) -> BTreeMap<PathBuf, String> {
    // A package may list /lib/libc.so.6 although /lib is a link to /usr/lib.
    let mut by_listed_name = BTreeMap::new();
    for file in files {
        let Ok(real) = file.canonicalize() else { continue };
        if let Ok(below_usr) = real.strip_prefix("/usr") {
            by_listed_name.insert(Path::new("/").join(below_usr), file);
            by_listed_name.insert(real, file);
        }
    }
    let owners = dpkg_query("--search", by_listed_name.keys());
    let owners: Vec<(&str, &str)> =
        owners.lines().filter_map(|line| line.split_once(": ")).collect();
    let names = owners.iter().map(|(package, _)| package).filter(|name| !name.contains(' '));
    let versions = dpkg_query("--show", names);
    let versions: BTreeMap<&str, &str> =
        versions.lines().filter_map(|line| line.split_once('\t')).collect();
    let mut packages = BTreeMap::new();
    for (package, listed) in owners {
        if let Some(file) = by_listed_name.get(Path::new(listed))
            && let Some(version) = versions.get(package)
        {
            let name = package.split(':').next().unwrap_or(package);
            packages.insert(file.to_path_buf(), format!("{name} {version}"));
        }
    }
    packages
}

/// What `dpkg-query` prints; nothing on a system without it.
fn dpkg_query(action: &str, arguments: impl Iterator<Item: AsRef<std::ffi::OsStr>>) -> String {
    let mut command = Command::new("dpkg-query");
    command.arg(action).args(arguments).stdin(Stdio::null()).stderr(Stdio::null());
    let output = command.output().map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output).into_owned()
}
