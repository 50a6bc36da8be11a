//! What cannot be simulated fails the run by name.

use super::real_dir;
use crate::{alone, fault, on, plan};
use aftermath_core::hosts::{Hosts, HostsPlan};
use rustix::fs::{CWD, FileType, Mode, RenameFlags};
use std::fs::{self, File};
use std::io::{Read, Result, Write};
use std::net::UdpSocket;
use std::os::unix::fs::FileExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// Asserts that a host that makes this call fails the run, even if it ignores the call's error.
fn assert_refused(what: &str, call: impl Fn() -> Result<()> + Clone + Send + Sync + 'static) {
    let service = alone(move || {
        let call = call.clone();
        async move {
            let _ = call();
            std::future::pending().await
        }
    });
    let faults = vec![fault(r#"{"process-crash": {}}"#, on("a"), 50, 10)];
    let error = service.run(&HostsPlan { faults, ..plan(1) }).unwrap_err().to_string();
    assert!(error.starts_with(&format!("host `a` used {what}")), "{error}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_change_of_the_working_directory() {
    assert_refused("chdir", || std::env::set_current_dir("."));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_child_process() {
    assert_refused("a child process", || std::process::Command::new("true").status().map(drop));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_child_process_with_pipes() {
    assert_refused("a child process", || std::process::Command::new("true").output().map(drop));
}

/// Tests that a file from before the run is refused if a host writes a line and then does this.
macro_rules! data_files {
    ($($name:ident: $call:expr,)*) => {$(
        #[test]
        #[cfg_attr(not(interposed), ignore = "needs interposition")]
        fn $name() {
            assert_refused_as_data(stringify!($name), $call);
        }
    )*};
}

fn assert_refused_as_data(name: &str, call: fn(&File, &Path) -> Result<()>) {
    let path = real_dir(name);
    let file = Arc::new(File::options().create(true).read(true).append(true).open(&path).unwrap());
    let same = path.clone();
    assert_refused("a descriptor of the real machine", move || {
        writeln!(&*file, "line")?;
        call(&file, &same)
    });
    assert_eq!(fs::read_to_string(&path).unwrap(), "line\n");
    fs::remove_file(path).unwrap();
}

data_files! {
    a_log_that_is_read_back: |file, _| file.read_at(&mut [0], 0).map(drop),
    a_log_that_is_read_without_libc: |file, _| Ok(rustix::io::pread(file, &mut [0], 0).map(drop)?),
    a_log_that_is_read_by_its_path: |_, path| File::open(path)?.read_exact(&mut [0]),
    a_log_that_is_copied_to_the_disk: |_, path| File::options().append(true).open(path).map(drop),
    a_log_that_is_measured: |_, path| path.metadata().map(drop),
    a_log_that_is_synced: |file, _| file.sync_data(),
    a_log_that_is_overwritten: |file, _| file.write_all_at(b"x", 0),
    a_log_that_is_truncated: |file, _| file.set_len(0),
    a_readable_log_with_binary_records: |mut file, _| file.write_all(&1_u64.to_be_bytes()),
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_write_in_a_directory_that_was_opened_before_the_run() {
    let path = real_dir("directory-before");
    fs::create_dir_all(&path).unwrap();
    let dir = Arc::new(File::open(&path).unwrap());
    assert_refused("a write under", move || Ok(rustix::fs::mkdirat(&*dir, "d", Mode::RWXU)?));
    fs::remove_dir(path).unwrap();
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_write_to_proc() {
    assert_refused("a write under /dev, /proc or /sys", || fs::write("/proc/self/comm", "a"));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_file_that_a_static_keeps_across_a_crash() {
    static LOG: OnceLock<File> = OnceLock::new();
    assert_refused("a file that another process of host `a` opened", || {
        LOG.get_or_init(|| File::create("log").unwrap()).write_all(b"x")
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_rename_of_a_real_directory() {
    let path = real_dir("renamed");
    fs::create_dir_all(path.join("old/content")).unwrap();
    let dir = path.clone();
    assert_refused("rename on a directory of the real machine", move || {
        fs::rename(dir.join("old"), dir.join("new"))
    });
    assert!(path.join("old/content").exists());
    fs::remove_dir_all(path).unwrap();
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_exchange_of_two_names() {
    assert_refused("RENAME_EXCHANGE", || {
        Ok(rustix::fs::renameat_with(CWD, "a", CWD, "b", RenameFlags::EXCHANGE)?)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_fifo() {
    assert_refused("mknod", || Ok(rustix::fs::mknodat(CWD, "f", FileType::Fifo, Mode::RWXU, 0)?));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_unknown_call_on_a_file() {
    assert_refused("`fcntl` on a simulated descriptor", || {
        Ok(rustix::fs::fcntl_get_seals(File::create("f")?).map(drop)?)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_unix_socket_of_the_real_machine() {
    let path = real_dir("real-socket");
    // The process of the run finds the test's socket there.
    let _listener = UnixListener::bind(&path);
    let to = path.clone();
    let what = format!("the Unix socket `{}` of the real machine", path.display());
    assert_refused(&what, move || UnixStream::connect(&to).map(drop));
    fs::remove_file(path).unwrap();
}

/// Asserts that this call is refused on a loopback socket that is connected to itself.
fn assert_refused_on_real_socket(call: fn(&UdpSocket) -> Result<()>) {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket.connect(socket.local_addr().unwrap()).unwrap();
    let socket = Arc::new(socket);
    assert_refused("a socket of the real machine", move || call(&socket));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_send_on_a_socket_that_was_opened_before_the_run() {
    assert_refused_on_real_socket(|socket| socket.send(b"x").map(drop));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_raw_sendmsg_on_a_socket_that_was_opened_before_the_run() {
    assert_refused_on_real_socket(|socket| {
        let bytes = [std::io::IoSlice::new(b"x")];
        let flags = rustix::net::SendFlags::empty();
        Ok(rustix::net::sendmsg(socket, &bytes, &mut Default::default(), flags).map(drop)?)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_connect_of_a_socket_that_was_opened_before_the_run() {
    assert_refused_on_real_socket(|socket| socket.connect(socket.local_addr()?));
}
