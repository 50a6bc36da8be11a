//! Makes the programs of a run trust its stand-ins, and nothing outside the sandbox.
//!
//! Most libraries read the path of their authorities from a variable. Some, such as Stripe's SDK,
//! read a bundle that comes with their package, so a mount covers each such file with the authority
//! of the run. No other server can be reached, so no other authority is missed.

use super::layout;
use crate::error::{Error, Result};
use crate::os::mounts::bind;
use aftermath_connectors::tls::{self, files};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::servers::Protocol;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The variables with which libraries and tools are given a bundle.
const VARIABLES: [&str; 7] = [
    "AWS_CA_BUNDLE",
    "CURL_CA_BUNDLE",
    "DENO_CERT",
    "HTTPLIB2_CA_CERTS",
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
    "SSL_CERT_FILE",
];

/// The ends of the paths of bundles in PEM. A file such as `ca.pem` or `cacert.pem` in any other
/// folder may be the application's own authority, for TLS between its nodes.
const BUNDLES: [&str; 14] = [
    "botocore/cacert.pem",
    "braintree/ssl/api_braintreegateway_com.ca.crt",
    "ca-bundle.crt",
    "ca-bundle.pem",
    "ca-bundle/res/cacert.pem",
    "ca-certificates.crt",
    "certifi/cacert.pem",
    "data/cacert.pem",
    "etc/ssl/cert.pem",
    "httplib2/cacerts.txt",
    "pem/tls-ca-bundle.pem",
    "priv/cacerts.pem",
    "requests/cacert.pem",
    "ssl/cacert.pem",
];

/// The same for the trust stores of Java.
const JAVA_STORES: [&str; 2] = ["java/cacerts", "security/cacerts"];

/// Whether a stand-in of the cluster speaks TLS, so that its runs have an authority.
pub fn is_needed(spec: &ClusterSpec) -> bool {
    spec.roles.iter().filter_map(|role| role.server.as_ref()).any(tls::is_spoken_by)
}

/// Rejects a cluster that needs HTTPS if this build has none. A mail server also works without.
pub fn check(spec: &ClusterSpec) -> Result<()> {
    for role in &spec.roles {
        if let Some(server) = &role.server
            && let Some(host) = server.stand_in.hosts.first()
            && server.protocol == Some(Protocol::StandIn)
            && !tls::IS_BUILT_IN
        {
            return Err(Error::Setup(format!(
                "`hosts` in [servers.{}] needs TLS to answer at https://{host}, but {}",
                role.name,
                tls::HOW_TO_GET
            )));
        }
    }
    Ok(())
}

/// The variables that point the programs of a cluster to its authority; none if it has none.
pub fn variables(spec: &ClusterSpec) -> BTreeMap<String, String> {
    if !is_needed(spec) {
        return BTreeMap::new();
    }
    let path = format!("{}/{}", layout::inside(layout::TRUST), files::AUTHORITY);
    VARIABLES.iter().map(|name| (name.to_string(), path.clone())).collect()
}

/// Whether a file is a bundle of public authorities, judged by its path alone.
pub fn is_bundle(path: &Path) -> bool {
    BUNDLES.iter().any(|end| path.ends_with(end)) || is_java_store(path)
}

/// An application may give its own authority such a name, but a public bundle has dozens of them.
fn is_own_authority(path: &Path) -> bool {
    const PUBLIC_BYTES_MIN: u64 = 20_000;
    let names = ["ca-bundle.crt", "ca-bundle.pem", "data/cacert.pem", "ssl/cacert.pem"];
    names.iter().any(|end| path.ends_with(end))
        && path.metadata().is_ok_and(|about| about.len() < PUBLIC_BYTES_MIN)
}

fn is_java_store(path: &Path) -> bool {
    JAVA_STORES.iter().any(|end| path.ends_with(end))
}

/// Covers bundles with the authority, in the current mount namespace. `folder` is where this process
/// sees [`layout::TRUST`].
pub fn cover(bundles: &[PathBuf], folder: &Path) -> io::Result<()> {
    for bundle in bundles.iter().filter(|bundle| !is_own_authority(bundle)) {
        let own = if is_java_store(bundle) { files::AUTHORITY_FOR_JAVA } else { files::AUTHORITY };
        bind(folder.join(own), bundle)?;
    }
    Ok(())
}

/// Covers bundles of this machine for all hosts, with files that [`issue`] fills later. This comes
/// before virtual time starts, so that a run does not depend on how many bundles the machine has.
pub fn cover_for_all_hosts(bundles: &[PathBuf]) -> io::Result<()> {
    let folder = Path::new(layout::TRUST);
    fs::create_dir(folder)?;
    for file in [files::AUTHORITY, files::AUTHORITY_FOR_JAVA] {
        fs::write(folder.join(file), "")?;
    }
    cover(bundles, folder)
}

/// Makes the authority and the certificate of the stand-ins, and moves them to where hosts see them.
pub fn issue(spec: &ClusterSpec) -> io::Result<()> {
    if !is_needed(spec) {
        return Ok(());
    }
    let mut names = Vec::new();
    for (node, role) in spec.nodes() {
        if let Some(server) = role.server.as_ref().filter(|server| tls::is_spoken_by(server)) {
            names.extend(server.stand_in.hosts.iter().cloned());
            names.extend([role.name.clone(), node]);
        }
    }
    // Some clients refuse the whole certificate if one of its names is no valid host name.
    names.retain(|name| !name.contains('_') && !name.ends_with('-'));
    tls::issue(&names, Path::new(layout::TRUST))?;
    fs::rename(layout::TRUST, layout::outside(layout::TRUST))
}

/// Says so if a program has refused the certificate of a stand-in. Without faults, a stand-in that got
/// only handshakes shows that too.
pub fn refusal(spec: &ClusterSpec, has_faults: bool) -> Option<String> {
    if !is_needed(spec) {
        return None;
    }
    let folder = PathBuf::from(layout::outside(layout::TRUST));
    let is_unused =
        fs::read_dir(folder.join(files::UNUSED)).is_ok_and(|mut marks| marks.next().is_some());
    let what = if folder.join(files::DISTRUSTED).exists() {
        "has refused the certificate of a stand-in, so it reads"
    } else if is_unused && !has_faults {
        "has left a stand-in after the handshake of TLS, so it needs HTTP/2 or reads"
    } else {
        return None;
    };
    Some(format!(
        "a program {what} authorities of its own; let it read the file $SSL_CERT_FILE, or name the \
         folder of its packages in a variable of [vars]"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_bundles_of_systems_and_packages_are_covered() {
        for path in [
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/ssl/cert.pem",
            "usr/local/lib/python3.13/site-packages/certifi/cacert.pem",
            "/app/.venv/lib/python3.11/site-packages/stripe/data/ca-certificates.crt",
            "/opt/java/openjdk/lib/security/cacerts",
        ] {
            assert!(is_bundle(Path::new(path)), "{path}");
        }
        for path in ["/app/certs/ca.pem", "/app/cacert.pem", "/app/tls/cert.pem"] {
            assert!(!is_bundle(Path::new(path)), "{path}");
        }
    }
}
