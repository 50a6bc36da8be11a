//! Container images: finds them, unpacks each once into the cache, and reads how it is run. Nothing
//! here pulls or builds an image. `cluster/agent/container.rs` runs one.
//!
//! | module | contents |
//! |---|---|
//! | `settings` | applies a role to the settings of its image |
//! | `tuning` | makes MySQL, RabbitMQ and Kafka cheap to run |
//! | `source` | finds an image in a file, a folder, Docker or Podman |
//! | `store` | the unpacked images in the cache |
//! | `byte_code` | compiles the Python modules of an image |
//! | `archive` | reads the formats of `docker save` and of OCI |
//! | `layer` | applies one layer to a folder |
//! | `tree` | follows a path within such a folder |

mod archive;
pub mod byte_code;
mod layer;
mod settings;
mod source;
pub mod store;
#[cfg(test)]
mod tests;
pub mod tree;
mod tuning;

pub use settings::SHELL;

use crate::error::{Error, Result};
use crate::os::text::printable;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::finding::ImageChoice;
use aftermath_core::image::OWN_HEALTH_CHECK;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use store::Stored;

/// The same cluster, in which each role's image is unpacked. `is_bundle` tells by its path whether
/// a file has the public certificate authorities.
pub fn unpack_all(spec: &ClusterSpec, is_bundle: fn(&Path) -> bool) -> Result<ClusterSpec> {
    let mut unpacked = spec.clone();
    let mut found: BTreeMap<String, Stored> = BTreeMap::new();
    for role in &mut unpacked.roles {
        let Some(image) = &role.image else { continue };
        let failed = |error: io::Error| {
            let lines: Vec<String> = error.to_string().lines().map(printable).collect();
            let what = format!("the image `{}` of `{}`", image.reference, role.name);
            Error::Setup(format!("cannot use {what}: {}", lines.join("\n  ")))
        };
        if !found.contains_key(&image.reference) {
            found.insert(image.reference.clone(), find(spec, &image.reference).map_err(failed)?);
        }
        let stored = &found[&image.reference];
        let mut applied = settings::apply(stored, role, image).map_err(failed)?;
        tuning::apply(role, &mut applied);
        applied.bundles.extend(stored.certificates.iter().filter(|path| is_bundle(path)).cloned());
        if role.ready.as_deref() == Some(OWN_HEALTH_CHECK) {
            role.ready = Some(settings::health_check(stored).map_err(failed)?);
        }
        role.image.as_mut().expect("it has one").unpacked = Some(applied);
    }
    Ok(unpacked)
}

/// The replay of an archive needs the very image that its sender had, unless the user chooses another.
fn find(spec: &ClusterSpec, reference: &str) -> io::Result<Stored> {
    let choice = spec.archiving.origin.as_ref().and_then(|origin| origin.images.get(reference));
    let wanted = match choice {
        None => return source::find(reference, &spec.folder),
        Some(ImageChoice::Replaced(other)) => return source::find(other, Path::new(".")),
        Some(ImageChoice::Digest(digest)) => digest.trim_start_matches("sha256:"),
    };
    if let Some(stored) = Stored::open(wanted) {
        return Ok(stored);
    }
    let found = source::find(reference, Path::new("."))?;
    if found.digest == wanted {
        return Ok(found);
    }
    Err(io::Error::other(format!(
        "the archive was made with sha256:{wanted}, and this machine has sha256:{}\nGet the \
         sender's image, or accept yours with --use {reference}={reference}",
        found.digest
    )))
}
