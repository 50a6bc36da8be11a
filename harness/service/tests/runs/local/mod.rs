//! Unix sockets and timers, which stay within a host. Most programs also run on the real kernel.

#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "clocks are simulated")]

mod timers;
mod unix;

use crate::{MS, plan};
use aftermath_core::hosts::{HostFault, Hosts};
use aftermath_interpose::REPLACES;
use aftermath_service::{Host, Service, System};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use std::future::pending;
use std::io::{Error, Result};
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::time::Duration;

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// Hosts `a` and `b`, which both run `main`.
fn hosts<F: Future<Output = Result<()>> + 'static>(
    main: impl Fn(Host) -> F + Copy + Send + Sync + 'static,
) -> Service {
    let main = move |host| async move {
        main(host).await?;
        pending::<Result<()>>().await
    };
    Service::new("local", move |system: &mut System| {
        system
            .host("a", main)
            .host("b", main)
            .source("client", |_| async { Result::Ok(()) })
            .sink("sink", |_| pending::<Result<()>>());
    })
}

/// The marks of host `a`, and their virtual times in ms.
fn marks(service: &Service, faults: &[HostFault]) -> (Vec<String>, Vec<u64>) {
    let mut plan = plan(1);
    plan.faults = faults.to_vec();
    plan.quiet_ns = 1_000 * MS;
    let seen = service.run(&plan).unwrap();
    assert_eq!(seen.ended, []);
    let marks = seen.marks.into_iter().filter(|mark| mark.host == "a");
    marks.map(|mark| (mark.name, mark.at / MS)).unzip()
}

/// A program, which gets an empty directory, passes its assertions on Linux and in a run.
fn on_both<F: Future<Output = Result<()>> + 'static>(
    program: impl Fn(PathBuf) -> F + Copy + Send + Sync + 'static,
) {
    let service = hosts(move |host| async move {
        std::fs::create_dir("/local")?;
        program("/local".into()).await.map(|()| host.mark("done"))
    });
    let name = format!("local-{}-{:?}", std::process::id(), std::thread::current().id());
    let dir = std::env::temp_dir().join(name);
    std::fs::create_dir(&dir).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(program(dir.clone())).expect("on Linux");
    std::fs::remove_dir_all(dir).unwrap();
    if REPLACES {
        assert_eq!(marks(&service, &[]).0, ["done"]);
    }
}

fn blocking_on_both(program: fn(PathBuf) -> Result<()>) {
    on_both(move |dir| async move { tokio::task::spawn_blocking(move || program(dir)).await? });
}

#[track_caller]
fn assert_fails<T>(result: std::result::Result<T, impl Into<Error>>, errno: Errno) {
    assert_eq!(result.err().and_then(|error| Errno::from_io_error(&error.into())), Some(errno));
}

/// The events that hold now.
fn events(fd: &impl AsFd) -> PollFlags {
    let mut fds = [PollFd::new(fd, PollFlags::IN | PollFlags::OUT)];
    poll(&mut fds, Some(&Timespec::default())).unwrap();
    fds[0].revents()
}
