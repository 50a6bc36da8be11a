//! Finds an image. A path names an archive. A name is looked for in the archives beside the scenario,
//! and in Docker or Podman. If these have different images under it, the newest counts.

use super::archive::{Archive, GZIP, Listed, hexadecimal};
use super::layer::Limits;
use super::store::{self, Stored};
use crate::os::cache;
use crate::os::guard::Guard;
use crate::os::installed;
use aftermath_core::cache::ABOUT_FILE;
use aftermath_core::image::script_of_words;
use flate2::read::MultiGzDecoder;
use sha2::{Digest, Sha256};
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;

const ENDINGS: [&str; 3] = [".tar", ".tar.gz", ".tgz"];

/// The archive or the folder beside a scenario in which names are looked for.
const SAVED: &str = "images";

const ENGINES: [&str; 2] = ["docker", "podman"];

/// Finds and unpacks an image for a scenario in this folder.
pub fn find(reference: &str, folder: &Path) -> io::Result<Stored> {
    if reference.starts_with(['.', '/']) || is_archive_name(reference) {
        return from_path(reference, &folder.join(reference));
    }
    let pin = reference.split_once('@').map(|(_, digest)| digest);
    let mut found = Vec::new();
    for path in saved_archives(folder) {
        let name = path.strip_prefix(folder).unwrap_or(&path).display().to_string();
        let in_archive = |error| io::Error::other(format!("{name}: {error}"));
        let archive = open(&path).map_err(in_archive)?;
        if let Some(image) = pin.and_then(|digest| archive.pinned(digest)) {
            return Stored::add(&archive, &image, reference);
        }
        let images = archive.images().map_err(in_archive)?;
        if let Some(image) = images.iter().find(|image| is_called(image, reference)) {
            found.push((name, Stored::add(&archive, image, reference)?));
        }
    }
    let mut answers = String::new();
    for engine in ENGINES {
        let Some(program) = installed::find(engine) else { continue };
        match ask(&program, &["image", "inspect", "--format", "{{.Id}}", reference]) {
            Ok(id) => {
                let stored = from_engine(&program, reference, id.trim_start_matches("sha256:"))?;
                if pin.is_some() {
                    return Ok(stored);
                }
                // Of two with the same date, the last one counts.
                found.push((engine.to_string(), stored));
                break;
            }
            Err(answer) => answers += &format!("\n{engine} says: {answer}"),
        }
    }
    newest(reference, found).ok_or_else(|| not_found(reference, &answers))
}

/// Chooses among the images that several places have under one name, and says so if they differ.
fn newest(reference: &str, mut found: Vec<(String, Stored)>) -> Option<Stored> {
    found.sort_by_key(|(_, stored)| stored.created);
    let (place, newest) = found.pop()?;
    for (other, _) in found.iter().filter(|(_, stored)| stored.digest != newest.digest) {
        eprintln!("taking {reference} from {place}; {other} has another build, which is not newer");
    }
    Some(newest)
}

fn not_found(reference: &str, answers: &str) -> io::Error {
    let name = script_of_words(&[reference.to_string()]);
    let mut saving = format!("docker save --output {SAVED}.tar {name} OTHERS…");
    if reference.contains('@') {
        let tag = script_of_words(&[full_name(reference)]);
        saving = format!("docker tag {name} {tag}\n  {}", saving.replace(&name, &tag));
    }
    io::Error::other(format!(
        "it is not on this machine, and aftermath neither pulls nor builds{answers}\n\
         Get it with one of these:\n  docker pull {name}\n  docker compose build\n\
         Without Docker or Podman here, put this file beside the scenario:\n  {saving}"
    ))
}

fn is_archive_name(name: &str) -> bool {
    ENDINGS.iter().any(|ending| name.ends_with(ending))
}

fn from_path(reference: &str, path: &Path) -> io::Result<Stored> {
    let archive = open(path)?;
    match &archive.images()?[..] {
        [only] => Stored::add(&archive, only, reference),
        images => {
            let names = images.iter().flat_map(|image| image.repo_tags.iter().flatten());
            Err(io::Error::other(format!(
                "it has {} images ({}); call it {SAVED}.tar or put it into a folder {SAVED}, and \
                 write the name of one as `image`",
                images.len(),
                names.map(String::as_str).collect::<Vec<_>>().join(", ")
            )))
        }
    }
}

fn saved_archives(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = ENDINGS.map(|it| folder.join(format!("{SAVED}{it}"))).into();
    let saved = folder.join(SAVED);
    let mut within: Vec<PathBuf> =
        fs::read_dir(&saved).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    within.sort();
    paths.push(saved);
    paths.extend(within);
    paths.retain(|path| {
        path.is_file() && is_archive_name(&path.to_string_lossy())
            || Archive::is_folder_of_one(path)
    });
    paths
}

fn is_called(image: &Listed, reference: &str) -> bool {
    image.repo_tags.iter().flatten().any(|name| full_name(name) == full_name(reference))
}

/// A name with its tag, and without what Docker and Podman add or an archive lacks.
pub(super) fn full_name(reference: &str) -> String {
    let mut name = reference.split('@').next().unwrap_or_default();
    for prefix in ["docker.io/", "library/", "localhost/"] {
        name = name.strip_prefix(prefix).unwrap_or(name);
    }
    let has_tag = name.rsplit('/').next().is_some_and(|last| last.contains(':'));
    if has_tag { name.to_string() } else { format!("{name}:latest") }
}

/// Opens an archive. One that is compressed as a whole is first expanded into the cache.
fn open(path: &Path) -> io::Result<Archive> {
    static EXPANDING: Mutex<()> = Mutex::new(());
    let about = fs::metadata(path).map_err(|error| {
        io::Error::other(format!("{error}; a path is relative to the scenario's folder"))
    })?;
    let mut start = [0; GZIP.len()];
    if about.is_dir() || File::open(path)?.read_exact(&mut start).is_err() || start != GZIP {
        return Archive::open(path);
    }
    let identity = (about.dev(), about.ino(), about.len(), about.ctime(), about.ctime_nsec());
    let entry = store::shelf()?.join(hexadecimal(&Sha256::digest(format!("{identity:?}"))));
    cache::ensure(&entry, &EXPANDING, |draft| {
        fs::create_dir(draft)?;
        fs::write(draft.join(ABOUT_FILE), format!("{}, expanded", path.display()))?;
        let mut expanded = MultiGzDecoder::new(File::open(path)?).take(Limits::USUAL.bytes + 1);
        let size = io::copy(&mut expanded, &mut File::create(draft.join("images.tar"))?)?;
        if size > Limits::USUAL.bytes { Err(Limits::USUAL.exceeded()) } else { Ok(()) }
    })?;
    Archive::open(&entry.join("images.tar"))
}

fn from_engine(program: &Path, reference: &str, id: &str) -> io::Result<Stored> {
    if !store::is_digest(id) {
        return Err(io::Error::other(format!("{} gave `{id}` as its id", program.display())));
    }
    if let Some(stored) = Stored::open(id).or_else(|| Stored::with_engine_id(id)) {
        return Ok(stored);
    }
    // The guard removes the file however this process ends. The id stays with the image even if a
    // build moves its name meanwhile.
    let work = Guard::start(&store::shelf()?)?;
    let file = work.folder().join("image.tar");
    ask(program, &["save", "--output", &file.to_string_lossy(), id])
        .map_err(|why| io::Error::other(format!("`{} save` failed: {why}", program.display())))?;
    let stored = from_path(reference, &file)?;
    stored.note_engine_id(id)?;
    Ok(stored)
}

/// What Docker or Podman prints, or the first line of its error.
fn ask(program: &Path, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(program).args(arguments).stdin(Stdio::null()).output();
    let output = output.map_err(|error| error.to_string())?;
    let first_line = |bytes: &[u8]| {
        String::from_utf8_lossy(bytes).trim().lines().next().unwrap_or_default().to_string()
    };
    if output.status.success() {
        Ok(first_line(&output.stdout))
    } else {
        Err(first_line(&output.stderr))
    }
}
