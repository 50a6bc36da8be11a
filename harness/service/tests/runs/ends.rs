//! Services that end, panic, or reach for the real world: each is told by name.

#![expect(clippy::disallowed_methods, reason = "services make these mistakes")]

use super::{alone, fault, on, plan};
use aftermath_core::hosts::{HostEnd, Hosts};
use aftermath_service::{Service, System};
use std::io;
use std::time::Duration;
use tokio::time::sleep;

/// Why the host of a service ended.
fn ended(service: &Service) -> String {
    let seen = service.run(&plan(10)).unwrap();
    let HostEnd { host, why, .. } = &seen.ended[0];
    assert_eq!(host, "a");
    why.clone()
}

/// Why a service could not be run.
fn refused(service: &Service) -> String {
    service.run(&plan(10)).unwrap_err().to_string()
}

#[test]
fn a_host_that_returns_is_told() {
    let error = alone(|| async { Err(io::ErrorKind::AddrInUse.into()) });
    let ok = alone(|| async { Ok(()) });
    assert_eq!(ended(&error), "returned Err(Kind(AddrInUse))");
    assert_eq!(ended(&ok), "returned");
}

#[test]
fn panics_are_told_also_those_of_tasks() {
    let main = alone(|| async { panic!("no leader") });
    let task = alone(|| async {
        tokio::spawn(async { panic!("no follower") });
        std::future::pending().await
    });
    let main = ended(&main);
    let task = ended(&task);
    assert!(main.starts_with("panicked at ") && main.ends_with(": no leader"), "{main}");
    assert!(task.starts_with("a task panicked at "), "{task}");
}

#[test]
fn a_fault_excuses_one_exit_but_not_that_of_the_restarted_process() {
    let describe = |system: &mut System| {
        let main = |_| async {
            sleep(Duration::from_millis(200)).await;
            io::Result::Ok(())
        };
        system.host("a", main).source("client", |_| async { io::Result::Ok(()) });
        system.sink("sink", |_| std::future::pending::<io::Result<()>>());
    };
    let mut plan = plan(10);
    plan.faults = vec![fault(r#"{"pause": {}}"#, on("a"), 50, 20)];
    let seen = Service::new("short", describe).run(&plan).unwrap();
    let ends: Vec<_> = seen.ended.iter().map(|end| (end.at / 100_000_000, &*end.why)).collect();
    assert_eq!(ends, [(5, "returned")], "200 ms, a restart after 100 ms, and 200 ms again");
    let effects = ["kept a running process waiting", "later, `a` returned"];
    assert_eq!(seen.faults[0].effects, effects);
}

#[test]
fn a_socket_of_tokio_is_simulated_or_named() {
    let service = alone(|| async {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        Err(io::Error::other(listener.local_addr()?.to_string()))
    });
    if aftermath_interpose::REPLACES {
        assert!(ended(&service).contains("127.0.0.1:49152"));
    } else {
        let told = refused(&service);
        assert!(told.starts_with("host `a` used a socket of tokio"), "{told}");
    }
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn calls_that_block_the_runtime_are_named() {
    let accept = alone(|| async { std::net::TcpListener::bind("0.0.0.0:1")?.accept().map(drop) });
    let sleep = alone(|| async {
        loop {
            std::thread::sleep(Duration::from_secs(1));
        }
    });
    let accept = refused(&accept);
    let sleep = refused(&sleep);
    assert!(accept.starts_with("host `a` used a blocking socket call"), "{accept}");
    assert!(sleep.starts_with("host `a` used std::thread::sleep on its runtime's"), "{sleep}");
}

#[test]
fn a_process_that_exits_is_told_with_its_output() {
    let told = refused(&alone(|| async {
        eprintln!("no configuration");
        std::process::exit(3)
    }));
    assert!(told.contains("exit status: 3") && told.contains("no configuration"), "{told}");
}

#[test]
fn a_service_that_a_run_cannot_reach_is_told() {
    let first = alone(std::future::pending);
    first.run(&plan(1)).unwrap();
    let second = alone(std::future::pending);
    let told = refused(&second);
    assert!(told.starts_with("the process for a run of service `alone` (2) cannot"), "{told}");
}
