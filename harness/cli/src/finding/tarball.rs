//! Writes a folder as a .tar.gz, and unpacks one. A stranger may have made the archive, so only
//! plain files and folders are unpacked, and only below the target.

use super::manifest::{
    ASK_AGAIN, FILES_FOLDER, MANIFEST_FILE, OUTSIDE_FOLDER, RECORD_FILE, SCENARIO_FILE,
};
use aftermath_core::computing::CHARGES_FILE;
use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;
use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::path::{Component, Path, PathBuf};
use tar::{Archive, Builder, Entry, EntryType, HeaderMode};

/// The one folder at the top of an archive.
const TOP: &str = "finding";

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// What a replay needs. The logs and the disks stay in the archive.
const UNPACKED: [&str; 6] =
    [MANIFEST_FILE, SCENARIO_FILE, RECORD_FILE, CHARGES_FILE, FILES_FOLDER, OUTSIDE_FOLDER];

/// A small archive can claim to hold any amount of data, so unpacking ends at these limits.
const BYTES_MAX: u64 = 2 << 30;
const ENTRIES_MAX: usize = 100_000;

/// The same for the whole archive, with the logs and the disks that are only read past.
const STORED_BYTES_MAX: u64 = 64 << 30;
const STORED_ENTRIES_MAX: usize = 5_000_000;

/// The most bytes between the contents of two entries. `tar` keeps a long name or a map of holes in
/// memory.
const HEADER_BYTES_MAX: u64 = 16 << 20;

/// A stream that fails once it has given the bytes that it was last allowed.
struct Metered<'a> {
    stream: Box<dyn Read>,
    allowed: &'a Cell<u64>,
}

impl Read for Metered<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.stream.read(buffer)?;
        let left = self.allowed.get().checked_sub(length as u64).ok_or_else(|| {
            io::Error::other(format!("a header has more than {} MiB", HEADER_BYTES_MAX >> 20))
        })?;
        self.allowed.set(left);
        Ok(length)
    }
}

/// Whether a path is meant as an archive, packed or unpacked, and not as a scenario.
pub fn is_archive(path: &Path) -> bool {
    if path.is_dir() {
        return path.join(MANIFEST_FILE).is_file();
    }
    let name = path.to_string_lossy().to_lowercase();
    if [".gz", ".tgz", ".tar"].iter().any(|ending| name.ends_with(ending)) {
        return true;
    }
    // Reading from a pipe would take the start of a scenario away.
    let mut start = [0; 2];
    path.is_file()
        && File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && start == GZIP_MAGIC
}

/// Whether a file is an archive that aftermath has packed.
pub fn is_packed_finding(path: &Path) -> bool {
    let mut header = tar::Header::new_gnu();
    let read = File::open(path)
        .and_then(|file| MultiGzDecoder::new(file).read_exact(header.as_mut_bytes()));
    read.is_ok() && header.path().is_ok_and(|first| first == Path::new(TOP))
}

/// Packs a folder. The holes of its files stay holes.
pub fn write(folder: &Path, archive: &Path) -> io::Result<()> {
    let file = BufWriter::new(File::create(archive)?);
    let mut builder = Builder::new(GzEncoder::new(file, Compression::default()));
    // Python and others compare the dates of files, so those must be kept.
    builder.mode(HeaderMode::Complete);
    append(&mut builder, folder, Path::new(TOP))?;
    builder.into_inner()?.finish()?.flush()
}

fn append(builder: &mut Builder<impl Write>, path: &Path, name: &Path) -> io::Result<()> {
    builder.append_path_with_name(path, name)?;
    if path.is_dir() {
        let mut entries = fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()?;
        entries.sort_by_key(fs::DirEntry::file_name);
        for entry in entries {
            append(builder, &entry.path(), &name.join(entry.file_name()))?;
        }
    }
    Ok(())
}

/// Unpacks what a replay needs into an empty folder, and checks the rest of the archive.
pub fn unpack(archive: &Path, folder: &Path) -> Result<(), String> {
    let cannot_read = |error: io::Error| format!("cannot read it: {error}");
    let mut file = BufReader::new(File::open(archive).map_err(cannot_read)?);
    // Some browsers remove the compression of a download.
    let is_compressed = file.fill_buf().map_err(cannot_read)?.starts_with(&GZIP_MAGIC);
    let stream: Box<dyn Read> =
        if is_compressed { Box::new(MultiGzDecoder::new(file)) } else { Box::new(file) };
    let allowed = &Cell::new(HEADER_BYTES_MAX);
    let mut archive = Archive::new(Metered { stream, allowed });
    let (mut stored_bytes, mut bytes, mut files) = (0_u64, 0_u64, 0);
    for (count, entry) in archive.entries().map_err(damaged)?.enumerate() {
        let entry = entry.map_err(damaged)?;
        let is_sparse = entry.header().entry_type().is_gnu_sparse();
        let stored = if is_sparse { entry.header().entry_size() } else { Ok(entry.size()) };
        let stored = stored.map_err(damaged)?;
        stored_bytes = stored_bytes.saturating_add(stored);
        if stored_bytes > STORED_BYTES_MAX || count >= STORED_ENTRIES_MAX {
            return Err(too_large(STORED_BYTES_MAX, STORED_ENTRIES_MAX));
        }
        allowed.set(stored + HEADER_BYTES_MAX);
        let Some(path) = wanted_path(&entry)? else { continue };
        bytes = bytes.saturating_add(entry.size());
        files += 1;
        if bytes > BYTES_MAX || files > ENTRIES_MAX {
            return Err(too_large(BYTES_MAX, ENTRIES_MAX));
        }
        unpack_entry(entry, &folder.join(path))?;
    }
    // The checksum of gzip comes after the last entry.
    io::copy(&mut archive.into_inner(), &mut io::sink()).map(drop).map_err(damaged)
}

fn too_large(bytes: u64, files: usize) -> String {
    format!(
        "it has more than {} GiB or {files} files; if you trust it, unpack it with `tar -xf` and \
         replay the folder",
        bytes >> 30
    )
}

/// The path of an entry without the folder at the top; `None` if a replay does not need it.
fn wanted_path(entry: &Entry<impl Read>) -> Result<Option<PathBuf>, String> {
    let path = entry.path().map_err(damaged)?;
    let unsafe_entry = |what: &str| {
        let path = path.display();
        format!("its entry `{path}` {what}, which aftermath never writes; do not unpack it")
    };
    match entry.header().entry_type() {
        EntryType::Regular | EntryType::GNUSparse | EntryType::Directory => {}
        EntryType::XGlobalHeader => return Ok(None),
        _ => return Err(unsafe_entry("is a link or a special file")),
    }
    let mut parts = Vec::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => parts.push(name),
            Component::CurDir => {}
            _ => return Err(unsafe_entry("leads out of the folder")),
        }
    }
    let is_wanted = parts.get(1).is_some_and(|name| UNPACKED.iter().any(|wanted| name == wanted));
    Ok(is_wanted.then(|| parts[1..].iter().collect()))
}

fn unpack_entry(mut entry: Entry<impl Read>, target: &Path) -> Result<(), String> {
    let cannot_write = |error: io::Error| format!("cannot write {}: {error}", target.display());
    if entry.header().entry_type().is_dir() {
        return fs::create_dir_all(target).map_err(cannot_write);
    }
    target.parent().map_or(Ok(()), fs::create_dir_all).map_err(cannot_write)?;
    File::create(target).map_err(cannot_write)?;
    // No other user may change a script between the receiver's reading and the run.
    entry.set_mask(0o022);
    entry.unpack(target).map(drop).map_err(damaged)
}

fn damaged(error: io::Error) -> String {
    // The messages of tar can quote a whole header of arbitrary bytes.
    let cause: String = error.to_string().chars().take_while(|letter| *letter != ':').collect();
    format!("it is damaged, cut off or no .tar.gz ({cause}); {ASK_AGAIN}")
}
