//! The same programs give the same results inside a host and on Linux.

use super::{program, real_dir, result};
use aftermath_core::seed::{Draw, Seed};
use rustix::fs::{AtFlags, CWD, FallocateFlags, FlockOperation, Mode, OFlags, RenameFlags};
use std::fmt::Debug;
use std::fs::{self, File, FileTimes, Metadata, Permissions};
use std::io::{IoSlice, IoSliceMut, Read, Result, Seek, SeekFrom, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

/// Runs a program in an empty directory, simulated and real, and compares the lines it returns.
fn compare<F>(test: &'static str, main: fn(PathBuf) -> F)
where
    F: Future<Output = Result<Vec<String>>> + 'static,
{
    let run = move || async move {
        fs::create_dir(real_dir(test))?;
        Ok(main(real_dir(test)).await?.join(";;"))
    };
    let service = program(run);
    let simulated = result(&service);
    assert!(!real_dir(test).exists(), "the run has written to the real disk");
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let real = format!("{:?}", runtime.block_on(run()).unwrap());
    fs::remove_dir_all(real_dir(test)).unwrap();
    let real = &real[1..real.len() - 1];
    for (simulated, real) in simulated.split(";;").zip(real.split(";;")) {
        assert_eq!(simulated, real);
    }
    assert_eq!(simulated.len(), real.len());
}

fn show<T: Debug>(result: Result<T>) -> String {
    format!("{:?}", result.map_err(|error| (error.raw_os_error(), error.kind())))
}

/// The size and links of a directory depend on the file system.
fn attributes(found: Metadata) -> (u32, Option<(u64, u64)>) {
    (found.mode() >> 12, (!found.is_dir()).then(|| (found.len(), found.nlink())))
}

fn names(dir: &Path) -> Result<Vec<(std::ffi::OsString, bool)>> {
    let entries = fs::read_dir(dir)?.map(|entry| {
        let entry = entry?;
        Ok((entry.file_name(), entry.file_type()?.is_dir()))
    });
    let mut names = entries.collect::<Result<Vec<_>>>()?;
    names.sort();
    Ok(names)
}

fn relative_path(draw: &mut Draw) -> PathBuf {
    (0..1 + draw.below(4) / 3).map(|_| ["a", "b", "c"][draw.below(3) as usize]).collect()
}

fn path_call(draw: &mut Draw, dir: &Path, open: &mut Vec<File>) -> String {
    let path = dir.join(relative_path(draw));
    let other = dir.join(relative_path(draw));
    let number = draw.below(17);
    let outcome = match number {
        0..4 => {
            let [read, write, append, truncate, create, new] =
                [2, 3, 1, 1, 3, 1].map(|quarters| draw.below(4) < quarters);
            let mut options = File::options();
            options.read(read).write(write).append(append).truncate(truncate).create(create);
            let file = options.create_new(new).open(path);
            // What a seek on a directory returns depends on the file system.
            let is_file = |file: &File| file.metadata().is_ok_and(|found| found.is_file());
            show(file.map(|file| open.extend(Some(file).filter(is_file))))
        }
        4 => show(fs::create_dir_all(path)),
        5 => show(fs::remove_dir(path)),
        6 => show(fs::remove_file(path)),
        7 => show(fs::rename(path, other)),
        8 => show(fs::hard_link(path, other)),
        9 => show(symlink(relative_path(draw), path)),
        10 => show(fs::read_link(path)),
        11 => show(fs::metadata(&path).map(attributes)) + &show(names(&path)),
        12 => show(fs::symlink_metadata(path).map(attributes)),
        13 => show(fs::canonicalize(path)),
        14 => show(fs::read(path)),
        15 => show(fs::copy(path, other)),
        _ => show(fs::remove_dir_all(path)),
    };
    format!("path call {number}: {outcome}")
}

fn file_call(draw: &mut Draw, open: &mut Vec<File>) -> String {
    let index = draw.below(open.len() as u64) as usize;
    let mut file = &open[index];
    let at = draw.below(20);
    let mut bytes = vec![draw.below(256) as u8; 1 + draw.below(9) as usize];
    let number = draw.below(14);
    let outcome = match number {
        0 | 1 => show(file.write(&bytes)),
        2 => show(file.write_at(&bytes, at)),
        3 => show(file.write_vectored(&[IoSlice::new(b"xy"), IoSlice::new(&bytes)])),
        4 => show(file.read(&mut bytes)),
        5 => show(file.read_at(&mut bytes, at)),
        6 => {
            let (head, tail) = bytes.split_at_mut(1);
            show(file.read_vectored(&mut [IoSliceMut::new(head), IoSliceMut::new(tail)]))
        }
        7 => show(file.seek(SeekFrom::End(at as i64 - 10))),
        8 => show(file.stream_position()) + &show(file.metadata().map(attributes)),
        9 => show(file.set_len(at)),
        10 => show(file.try_clone().map(|copy| open.push(copy))),
        11 => {
            let lock = [FlockOperation::NonBlockingLockExclusive, FlockOperation::Unlock];
            show(rustix::fs::flock(file, lock[at as usize % 2]).map_err(Into::into))
        }
        12 => show(rustix::fs::fcntl_getfl(file).map(|f| f & OFlags::RWMODE).map_err(Into::into)),
        _ => show(Ok(open.remove(index).metadata().is_ok())),
    };
    format!("file call {number}: {outcome} {bytes:?}")
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn random_calls_through_std_fs() {
    compare("random-calls", |top| async move {
        let mut lines = Vec::new();
        for seed in 0..60 {
            let dir = top.join(seed.to_string());
            let mut open = Vec::new();
            let draw = &mut Seed(seed).stream("calls");
            fs::create_dir(&dir)?;
            for step in 0..60 {
                let outcome = if open.is_empty() || draw.below(2) == 0 {
                    path_call(draw, &dir, &mut open)
                } else {
                    file_call(draw, &mut open)
                };
                lines.push(format!("seed {seed}, step {step}, {outcome}"));
            }
        }
        Ok(lines)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_program_on_tokio_fs() {
    compare("tokio-fs", |dir| async move {
        use tokio::fs;
        let log = dir.join("data/log");
        let moved = dir.join("data/moved");
        fs::create_dir_all(dir.join("data")).await?;
        let mut file = fs::File::options().read(true).append(true).create(true).open(&log).await?;
        file.write_all(b"one ").await?;
        file.sync_all().await?;
        fs::rename(&log, &moved).await?;
        file.write_all(b"two").await?;
        file.rewind().await?;
        let mut text = String::new();
        file.read_to_string(&mut text).await?;
        let entry = fs::read_dir(dir.join("data")).await?.next_entry().await?;
        Ok(vec![
            text,
            show(Ok(entry.map(|entry| entry.file_name()))),
            show(fs::read(&log).await),
            show(fs::copy(&moved, &log).await),
            show(fs::metadata(&log).await.map(attributes)),
            show(fs::remove_dir(dir.join("data")).await),
            show(fs::remove_dir_all(dir.join("data")).await),
            show(fs::try_exists(&moved).await),
        ])
    });
}

/// rustix makes system calls itself, so only the seccomp filter sees them.
#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_program_that_bypasses_libc() {
    compare("rustix", |path| async move {
        let dir = rustix::fs::open(&path, OFlags::DIRECTORY, Mode::empty())?;
        let file = rustix::fs::openat(&dir, ".", OFlags::TMPFILE | OFlags::RDWR, Mode::RWXU)?;
        rustix::io::write(&file, b"unnamed")?;
        rustix::fs::fallocate(&file, FallocateFlags::empty(), 4, 6)?;
        rustix::fs::fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive)?;
        rustix::fs::fdatasync(&file)?;
        let unnamed = format!("/proc/self/fd/{}", file.as_raw_fd());
        rustix::fs::linkat(CWD, unnamed, &dir, "f", AtFlags::SYMLINK_FOLLOW)?;
        rustix::fs::mkdirat(&dir, "d", Mode::RWXU)?;
        let time = UNIX_EPOCH + Duration::new(1_000_000, 0);
        File::from(file).set_times(FileTimes::new().set_modified(time))?;
        fs::set_permissions(path.join("f"), Permissions::from_mode(0o640))?;
        let found = rustix::fs::statat(&dir, "f", AtFlags::empty())?;
        let listed = rustix::fs::Dir::read_from(&dir)?.count();
        let rename = rustix::fs::renameat_with(&dir, "f", &dir, "d", RenameFlags::NOREPLACE);
        Ok(vec![
            format!("{:o} {} {} {listed}", found.st_mode, found.st_size, found.st_mtime),
            format!(
                "{rename:?} {:?}",
                rustix::fs::access(path.join("f"), rustix::fs::Access::EXEC_OK)
            ),
            show(fs::read(path.join("f"))),
            show(Ok(rustix::fs::statvfs(&path)?.f_bavail > 0)),
        ])
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_directory_that_takes_several_reads() {
    compare("large-directory", |dir| async move {
        for number in 0..400 {
            File::create(dir.join(format!("{number:0200}")))?;
        }
        Ok(vec![show(names(&dir))])
    });
}
