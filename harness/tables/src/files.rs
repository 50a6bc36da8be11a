//! The files of users' data: one file, a part of a folder, or standard input.

use crate::decode::{self, Chunks, SAVE_AS_UTF8};
use crate::diagnostic::{Diagnostic, Problem, utf8, whole};
use crate::progress::Progress;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// The name of standard input.
pub const STDIN: &str = "-";

/// Why a file gives no text.
pub enum Unread {
    /// It cannot be opened, or is too large.
    File(Diagnostic),
    Content(Diagnostic),
}

impl From<Unread> for Diagnostic {
    fn from((Unread::File(error) | Unread::Content(error)): Unread) -> Diagnostic {
        error
    }
}

pub(super) struct Part {
    pub path: PathBuf,
    /// The columns that a log gives it. Otherwise the names of its folders do.
    pub partitions: Option<Vec<(String, String)>>,
}

/// Whether a path is standard input, or else neither a regular file nor a folder.
pub fn is_pipe(path: &Path) -> bool {
    path == Path::new(STDIN)
        || path.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir())
}

/// The size of a regular file; a pipe has none.
pub(super) fn size(path: &Path) -> Option<u64> {
    let file = path.metadata().ok().filter(|file| file.is_file() && path != Path::new(STDIN));
    file.map(|file| file.len())
}

fn open(path: &Path) -> Result<File, String> {
    match File::open(path) {
        Ok(_) if path.is_dir() => Err("it is a directory".to_string()),
        Ok(file) => Ok(file),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            Err("there is no such file".to_string())
        }
        Err(error) => Err(error.to_string()),
    }
}

struct Watched(Box<dyn Read>, Progress);

impl Read for Watched {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.0.read(out).inspect(|bytes| self.1.add(*bytes as u64))
    }
}

fn content(path: &Path, wrong: Problem) -> Unread {
    let error = whole(&path.display().to_string(), wrong.message);
    Unread::Content(Diagnostic { help: wrong.help, ..error })
}

#[cfg_attr(not(feature = "parquet"), expect(unused_variables))]
pub(super) fn chunks(
    path: &Path,
    progress: &Progress,
    asked: Option<&[String]>,
    has_rows: bool,
) -> Result<Chunks, Unread> {
    let stream: Box<dyn Read> = if path == Path::new(STDIN) {
        Box::new(io::stdin())
    } else {
        let file =
            open(path).map_err(|why| Unread::File(whole(&path.display().to_string(), why)))?;
        #[cfg(feature = "parquet")]
        if let Some(size) = size(path).filter(|_| super::parquet::is_parquet(&file)) {
            let chunks = super::parquet::chunks(file, size, progress.clone(), asked);
            return chunks.map_err(|wrong| content(path, wrong));
        }
        Box::new(file)
    };
    decode::chunks(Watched(stream, progress.clone()), has_rows)
        .map_err(|wrong| content(path, wrong))
}

fn too_large(max: u64) -> String {
    format!("it is larger than {} MiB", max >> 20)
}

/// The bytes of a file, as they are.
pub fn bytes(path: &Path, max: u64) -> Result<Vec<u8>, String> {
    if size(path).is_some_and(|size| size > max) {
        return Err(too_large(max));
    }
    let mut bytes = Vec::new();
    open(path)?.take(max + 1).read_to_end(&mut bytes).map_err(|error| error.to_string())?;
    if bytes.len() as u64 > max { Err(too_large(max)) } else { Ok(bytes) }
}

/// The whole text of one file, with at most `max` bytes.
///
/// # Errors
/// If it cannot be read, or is no text.
pub fn text(path: &Path, max: u64) -> Result<String, Unread> {
    let name = path.display().to_string();
    if size(path).is_some_and(|size| size > max) {
        return Err(Unread::File(whole(&name, too_large(max))));
    }
    let mut chunks = chunks(path, &Progress::start(&name, size(path)), Some(&[]), false)?;
    let mut bytes = Vec::new();
    while chunks(&mut bytes).map_err(|wrong| content(path, wrong))? {
        if bytes.len() as u64 > max {
            return Err(Unread::File(whole(&name, too_large(max))));
        }
    }
    bytes.shrink_to_fit();
    String::from_utf8(bytes).map_err(|error| {
        let first = utf8(&name, error.as_bytes()).expect_err("it is not UTF-8").remove(0);
        Unread::Content(Diagnostic { help: Some(SAVE_AS_UTF8.to_string()), ..first })
    })
}
