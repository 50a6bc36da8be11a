//! Random sequences of calls give the same results on the simulated disk and on the real one.

use super::seeds;
use crate::disk::{Disk, Handle, Kind, Open, Stat, Target};
use aftermath_core::seed::{Draw, Seed};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{Read, Result, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

const CALLS: usize = 60;

/// A call. Paths are relative, and a `usize` picks one of the open files.
#[derive(Debug)]
enum Call {
    Open(String, Open),
    CreateDir(String),
    RemoveDir(String),
    RemoveFile(String),
    Rename(String, String),
    Link(String, String),
    Symlink(String, String),
    ReadLink(String),
    Canonicalize(String),
    Stat(String, bool),
    List(String),
    Close(usize),
    OnFile(usize, FileCall),
}

#[derive(Debug)]
enum FileCall {
    Read(usize, Option<u64>),
    /// The first byte, the length, and the offset.
    Write(u8, usize, Option<u64>),
    Seek(SeekFrom),
    SetLen(u64),
    SetMode(u32),
    Stat,
    Sync,
}

fn pick<T: Copy>(draw: &mut Draw, choices: &[T]) -> T {
    choices[draw.below(choices.len() as u64) as usize]
}

/// A path that stays within the test's directory. Symlinks only point down, and `..` only follows
/// a name, which is therefore never the test's directory itself.
fn path(draw: &mut Draw) -> String {
    let mut path = target(draw);
    match draw.below(40) {
        0 => path += "/.",
        1 => path += "/..",
        2 | 3 => path = format!("{path}/../{}", target(draw)),
        4 => path = format!("./{path}"),
        5 => path += &"x".repeat(255),
        _ => {}
    }
    path
}

fn target(draw: &mut Draw) -> String {
    let depth = pick(draw, &[1, 1, 1, 1, 2, 2, 3]);
    let names: Vec<&str> = (0..depth).map(|_| pick(draw, &["a", "a", "b", "b", "c"])).collect();
    names.join("/") + if draw.below(15) == 0 { "/" } else { "" }
}

fn size(draw: &mut Draw) -> u64 {
    let bound = pick(draw, &[4, 4, 600, 9000]);
    if draw.below(10) == 0 { 4095 + draw.below(3) } else { draw.below(bound) }
}

fn call(draw: &mut Draw, open_files: usize) -> Call {
    match draw.below(if open_files == 0 { 20 } else { 36 }) {
        0..5 => {
            let (read, write) = pick(draw, &[(true, false), (false, true), (true, true)]);
            let [append, truncate, keeps, exclusive, directory, no_follow] =
                [4, 4, 3, 6, 12, 8].map(|one_in| draw.below(one_in) == 0);
            // Kernels before 6.4 accept `O_CREAT` with `O_DIRECTORY`.
            let create = !keeps && !directory;
            let flags = Open { append, truncate, create, exclusive, directory, ..Open::default() };
            Call::Open(path(draw), Open { read, write, no_follow, mode: 0o600, ..flags })
        }
        5..8 => Call::CreateDir(path(draw)),
        8 => Call::RemoveDir(path(draw)),
        9 | 10 => Call::RemoveFile(path(draw)),
        11..14 => Call::Rename(path(draw), path(draw)),
        14 => Call::Link(path(draw), path(draw)),
        15 => Call::Symlink(target(draw), path(draw)),
        16 if draw.below(2) == 0 => Call::ReadLink(path(draw)),
        16 => Call::Canonicalize(path(draw)),
        17 | 18 => Call::Stat(path(draw), draw.below(2) == 0),
        19 => Call::List(path(draw)),
        20 => Call::Close(draw.below(open_files as u64) as usize),
        _ => Call::OnFile(draw.below(open_files as u64) as usize, file_call(draw)),
    }
}

fn file_call(draw: &mut Draw) -> FileCall {
    let length = size(draw);
    let offset = (draw.below(3) == 0).then(|| size(draw));
    let by = length as i64 * pick(draw, &[1, -1]);
    match draw.below(30) {
        0..7 => FileCall::Read(length as usize, offset),
        7..18 => FileCall::Write(draw.below(256) as u8, length as usize, offset),
        18..22 => FileCall::Seek(pick(
            draw,
            &[SeekFrom::Start(length), SeekFrom::Current(by), SeekFrom::End(by)],
        )),
        22..26 => FileCall::SetLen(length),
        26 => FileCall::SetMode(0o700 | draw.below(0o100) as u32),
        27 | 28 => FileCall::Stat,
        _ => FileCall::Sync,
    }
}

#[derive(PartialEq, Debug)]
enum Value {
    Done,
    Number(u64),
    Bytes(Vec<u8>),
    Path(PathBuf),
    Names(Vec<(PathBuf, Kind)>),
    /// The length, links and mode of a file or symlink. Those of a directory vary by file system.
    Stat(Kind, Option<(u64, u64, u32)>),
}

fn done(_: ()) -> Value {
    Value::Done
}

fn count(bytes: usize) -> Value {
    Value::Number(bytes as u64)
}

fn pattern(first: u8, len: usize) -> Vec<u8> {
    (0..len).map(|index| first.wrapping_add((index % 251) as u8)).collect()
}

fn read(len: usize, read: impl FnOnce(&mut [u8]) -> Result<usize>) -> Result<Value> {
    let mut bytes = vec![1; len];
    read(&mut bytes).map(|len| Value::Bytes(bytes[..len].to_vec()))
}

fn stat(kind: Kind, len: u64, links: u64, mode: u32) -> Value {
    Value::Stat(kind, (kind != Kind::Directory).then_some((len, links, mode & 0o7777)))
}

struct Simulated(Disk, Vec<Handle>);

impl Simulated {
    fn stat(&self, target: Target) -> Result<Value> {
        self.0.stat(target).map(|Stat { kind, len, links, mode, .. }| stat(kind, len, links, mode))
    }

    fn perform(&mut self, call: &Call) -> Result<Value> {
        let Simulated(disk, files) = self;
        match call {
            Call::Open(path, flags) => {
                disk.open(path.into(), *flags).map(|file| files.push(file)).map(done)
            }
            Call::CreateDir(path) => disk.create_dir(path.into(), 0o777).map(done),
            Call::RemoveDir(path) => disk.remove_dir(path.into()).map(done),
            Call::RemoveFile(path) => disk.remove_file(path.into()).map(done),
            Call::Rename(from, to) => disk.rename(from.into(), to.into(), true).map(done),
            Call::Link(from, to) => disk.link(Target::Link(from.into()), to.into()).map(done),
            Call::Symlink(target, at) => disk.symlink(target.as_ref(), at.into()).map(done),
            Call::ReadLink(path) => disk.read_link(path.into()).map(Value::Path),
            Call::Canonicalize(path) => disk.path(super::open(disk, path)?).map(Value::Path),
            Call::Stat(path, true) => self.stat(Target::Path(path.into())),
            Call::Stat(path, false) => self.stat(Target::Link(path.into())),
            Call::List(path) => {
                let entries = disk.list(super::open(disk, path)?)?.into_iter();
                Ok(Value::Names(entries.map(|entry| (entry.name.into(), entry.kind)).collect()))
            }
            Call::Close(file) => {
                disk.close(files.remove(*file));
                Ok(Value::Done)
            }
            Call::OnFile(file, call) => self.on_file(self.1[*file], call),
        }
    }

    fn on_file(&self, file: Handle, call: &FileCall) -> Result<Value> {
        let disk = &self.0;
        match *call {
            FileCall::Read(len, None) => read(len, |bytes| disk.read(file, bytes)),
            FileCall::Read(len, Some(at)) => read(len, |bytes| disk.read_at(file, bytes, at)),
            FileCall::Write(first, len, None) => disk.write(file, &pattern(first, len)).map(count),
            FileCall::Write(first, len, Some(at)) => {
                disk.write_at(file, &pattern(first, len), at).map(count)
            }
            FileCall::Seek(_) if disk.list(file).is_ok() => Ok(Value::Done),
            FileCall::Seek(to) => disk.seek(file, to).map(Value::Number),
            FileCall::SetLen(len) => disk.set_len(file, len).map(done),
            FileCall::SetMode(mode) => disk.set_mode(Target::Handle(file), mode).map(done),
            FileCall::Stat => self.stat(Target::Handle(file)),
            FileCall::Sync => disk.begin_sync(file).map(|fsync| disk.finish_sync(fsync)).map(done),
        }
    }
}

/// A directory of the real file system that stands for the root, and its open files.
struct Real(PathBuf, Vec<File>);

fn kind(of: fs::FileType) -> Kind {
    match (of.is_dir(), of.is_symlink()) {
        (true, _) => Kind::Directory,
        (_, true) => Kind::Symlink,
        _ => Kind::File,
    }
}

fn real_stat(found: fs::Metadata) -> Value {
    stat(kind(found.file_type()), found.len(), found.nlink(), found.mode())
}

fn real_open(path: &Path, options: Open) -> Result<File> {
    let flags = [
        (options.append, libc::O_APPEND),
        (options.truncate, libc::O_TRUNC),
        (options.create, libc::O_CREAT),
        (options.exclusive, libc::O_EXCL),
        (options.directory, libc::O_DIRECTORY),
        (options.no_follow, libc::O_NOFOLLOW),
    ];
    let flags = flags.iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| flag).sum();
    let mut real = File::options();
    real.read(options.read).write(options.write).mode(options.mode).custom_flags(flags).open(path)
}

impl Real {
    fn perform(&mut self, call: &Call) -> Result<Value> {
        let Real(root, files) = self;
        match call {
            Call::Open(path, flags) => {
                real_open(&root.join(path), *flags).map(|file| files.push(file)).map(done)
            }
            Call::CreateDir(path) => fs::create_dir(root.join(path)).map(done),
            Call::RemoveDir(path) => fs::remove_dir(root.join(path)).map(done),
            Call::RemoveFile(path) => fs::remove_file(root.join(path)).map(done),
            Call::Rename(from, to) => fs::rename(root.join(from), root.join(to)).map(done),
            Call::Link(from, to) => fs::hard_link(root.join(from), root.join(to)).map(done),
            Call::Symlink(target, at) => symlink(target, root.join(at)).map(done),
            Call::ReadLink(path) => fs::read_link(root.join(path)).map(Value::Path),
            Call::Canonicalize(path) => {
                let path = fs::canonicalize(root.join(path))?;
                Ok(Value::Path(Path::new("/").join(path.strip_prefix(root).unwrap())))
            }
            Call::Stat(path, true) => fs::metadata(root.join(path)).map(real_stat),
            Call::Stat(path, false) => fs::symlink_metadata(root.join(path)).map(real_stat),
            Call::List(path) => {
                let mut names = Vec::<(PathBuf, Kind)>::new();
                for entry in fs::read_dir(root.join(path))? {
                    let entry = entry?;
                    names.push((entry.file_name().into(), kind(entry.file_type()?)));
                }
                names.sort_by(|a, b| a.0.cmp(&b.0));
                Ok(Value::Names(names))
            }
            Call::Close(file) => {
                files.remove(*file);
                Ok(Value::Done)
            }
            Call::OnFile(file, call) => Real::on_file(&files[*file], call),
        }
    }

    fn on_file(mut file: &File, call: &FileCall) -> Result<Value> {
        match *call {
            FileCall::Read(len, None) => read(len, |bytes| file.read(bytes)),
            FileCall::Read(len, Some(at)) => read(len, |bytes| file.read_at(bytes, at)),
            FileCall::Write(first, len, None) => file.write(&pattern(first, len)).map(count),
            FileCall::Write(first, len, Some(at)) => {
                file.write_at(&pattern(first, len), at).map(count)
            }
            // Positions in a directory vary by file system.
            FileCall::Seek(_) if file.metadata()?.is_dir() => Ok(Value::Done),
            FileCall::Seek(to) => file.seek(to).map(Value::Number),
            FileCall::SetLen(len) => file.set_len(len).map(done),
            FileCall::SetMode(mode) => {
                file.set_permissions(fs::Permissions::from_mode(mode)).map(done)
            }
            FileCall::Stat => file.metadata().map(real_stat),
            FileCall::Sync => file.sync_all().map(done),
        }
    }
}

impl Drop for Real {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Both file systems, and the calls so far.
struct Pair {
    seed: u64,
    simulated: Simulated,
    real: Real,
    calls: Vec<Call>,
}

impl Pair {
    fn perform(&mut self, call: Call) -> std::result::Result<Value, Option<i32>> {
        let [simulated, real] = [self.simulated.perform(&call), self.real.perform(&call)]
            .map(|result| result.map_err(|error| error.raw_os_error()));
        // Renaming a file to `parent/` is wrong twice. Which error comes first varies by kernel.
        let is_wrong_twice = matches!(&call, Call::Rename(a, b) if a.ends_with('/') || b.ends_with('/'))
            && (&simulated, &real) == (&Err(Some(libc::ENOTEMPTY)), &Err(Some(libc::ENOTDIR)));
        self.calls.push(call);
        if !is_wrong_twice {
            assert_eq!(simulated, real, "seed {}, at the last of {:?}", self.seed, self.calls);
        }
        real
    }

    /// Compares every name and every byte below a directory.
    fn compare(&mut self, dir: &str) {
        let Ok(Value::Names(names)) = self.perform(Call::List(dir.into())) else { panic!("{dir}") };
        for (name, kind) in names {
            let path = format!("{dir}/{}", name.display());
            self.perform(Call::Stat(path.clone(), false)).unwrap();
            match kind {
                Kind::Directory => self.compare(&path),
                Kind::Socket => unreachable!("no call creates a socket"),
                Kind::Symlink => drop(self.perform(Call::ReadLink(path)).unwrap()),
                Kind::File => {
                    self.perform(Call::Open(path, Open { read: true, ..Open::default() })).unwrap();
                    let file = self.real.1.len() - 1;
                    let len = self.real.1[file].metadata().unwrap().len() as usize;
                    self.perform(Call::OnFile(file, FileCall::Read(len, None))).unwrap();
                }
            }
        }
    }
}

#[test]
fn random_calls_behave_as_on_linux() {
    let temporary = std::env::temp_dir().canonicalize().unwrap();
    let root = temporary.join(format!("aftermath-disk-{}", std::process::id()));
    let mut errors = BTreeSet::new();
    let mut succeeded = 0;
    for seed in seeds(500) {
        fs::create_dir(&root).unwrap();
        let simulated = Simulated(Disk::new(seed, "a"), vec![]);
        let real = Real(root.clone(), vec![]);
        let mut pair = Pair { seed, simulated, real, calls: Vec::new() };
        let mut draw = Seed(seed).stream("calls");
        for _ in 0..CALLS {
            match pair.perform(call(&mut draw, pair.real.1.len())) {
                Ok(_) => succeeded += 1,
                Err(errno) => errors.extend(errno),
            }
        }
        pair.compare(".");
    }
    println!("{succeeded} calls succeeded; error numbers: {errors:?}");
    assert!(succeeded > 10 * seeds(500).count(), "the calls are too often invalid");
}
