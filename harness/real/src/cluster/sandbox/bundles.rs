//! Finds the bundles of authorities that the programs of a cluster may read on this machine.
//!
//! Each run looks for them, and a walk through all packages would take longer than the run. So only
//! the usual places are tried: below the scenario's folder, the home folder, and each absolute path
//! in a variable or a script. [`trust::refusal`] reports a program whose bundle was missed.

use super::{environment, trust};
use aftermath_core::cluster::ClusterSpec;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

// In all these patterns, a `*` at the end of a name stands for any text.

const OF_SYSTEM: [&str; 6] = [
    "etc/ssl/certs/ca-certificates.crt",
    "etc/ssl/cert.pem",
    "etc/ssl/ca-bundle.pem",
    "etc/pki/tls/certs/ca-bundle.crt",
    "etc/ssl/certs/java/cacerts",
    "usr/lib/jvm/*/lib/security/cacerts",
];

/// The installations that version managers keep in the home folder.
const IN_HOME: [&str; 5] = [
    ".local",
    ".pyenv/versions/*",
    ".rbenv/versions/*",
    ".local/share/virtualenvs/*",
    ".cache/pypoetry/virtualenvs/*",
];

/// The folders of packages in an installation, a virtual environment or a project.
const PACKAGE_FOLDERS: [&str; 7] = [
    ".",
    "lib/python*/site-packages",
    "lib/python*/dist-packages",
    "lib64/python*/site-packages",
    "lib/ruby/gems/*/gems",
    "lib/gems/*/gems",
    "vendor/bundle/ruby/*/gems",
];

/// The bundles in such a folder.
const IN_PACKAGES: [&str; 11] = [
    "botocore/cacert.pem",
    "braintree/ssl/api_braintreegateway_com.ca.crt",
    "certifi/cacert.pem",
    "httplib2/cacerts.txt",
    "stripe/data/ca-certificates.crt",
    "excon-*/data/cacert.pem",
    "stripe-*/lib/data/ca-certificates.crt",
    "vendor/composer/ca-bundle/res/cacert.pem",
    "vendor/stripe/stripe-php/data/ca-certificates.crt",
    "lib/security/cacerts",
    "ssl/cacert.pem",
];

/// The bundles, each once and without symbolic links.
pub fn on_this_machine(spec: &ClusterSpec) -> Vec<PathBuf> {
    let mut found = matching(Path::new("/"), &OF_SYSTEM);
    for installation in installations(spec) {
        for packages in matching(&installation, &PACKAGE_FOLDERS) {
            found.extend(matching(&packages, &IN_PACKAGES));
        }
    }
    let mut bundles = BTreeSet::new();
    for path in found {
        if let Ok(target) = path.canonicalize()
            && target.is_file()
        {
            // A link may lead to a file whose own name does not tell its format.
            bundles.insert(if trust::is_bundle(&target) { target } else { path });
        }
    }
    Vec::from_iter(bundles)
}

/// The folders in which Python, Ruby, PHP or Java, or their packages, may be installed.
fn installations(spec: &ClusterSpec) -> BTreeSet<PathBuf> {
    let variables = environment::common(spec, 0);
    let mut folders = vec![PathBuf::from("/usr"), "/usr/local".into(), "/var".into()];
    folders.extend(matching(&spec.folder, &[".", "*", "*/.venv", "*/venv"]));
    if let Some(home) = variables.get("HOME") {
        folders.extend(matching(Path::new(home), &IN_HOME));
    }
    let here = spec.folder.display().to_string();
    let scripts = spec.roles.iter().filter(|role| role.server.is_none()).map(|role| &role.start);
    for text in variables.values().chain(scripts) {
        let is_separator = |letter: char| letter.is_whitespace() || ":=;\"'".contains(letter);
        let text = text.replace("\"$HERE\"", "$HERE").replace("${HERE}", "$HERE");
        for word in text.split(is_separator) {
            let path = PathBuf::from(word.replace("$HERE", &here));
            if path.is_absolute() {
                // The path of a program, such as `venv/bin/python`, is two below its installation.
                folders.extend(path.ancestors().take(3).map(Path::to_path_buf));
            }
        }
    }
    folders.retain(|folder| folder.is_dir());
    folders.into_iter().filter_map(|folder| folder.canonicalize().ok()).collect()
}

/// The paths below a folder that exist and match one of these patterns.
fn matching(folder: &Path, patterns: &[&str]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for pattern in patterns {
        let mut paths = vec![folder.to_path_buf()];
        for name in pattern.split('/') {
            paths = paths.iter().flat_map(|path| children(path, name)).collect();
        }
        found.extend(paths);
    }
    found
}

fn children(folder: &Path, name: &str) -> Vec<PathBuf> {
    let Some(start) = name.strip_suffix('*') else {
        return Vec::from_iter(Some(folder.join(name)).filter(|path| path.exists()));
    };
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let fitting = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(start));
    fitting.map(|entry| entry.path()).collect()
}
