//! A service that needs a real server is refused, and one that only probes for a peer is judged.

use crate::store::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::{Command, Stdio};
use tokio::net::TcpStream;
use tokio::time::sleep;

/// Both a written run and an exploration must name the cause and point to applications.
#[track_caller]
fn assert_refused(scenario: ServiceScenario, cause: &str) {
    let written = scenario.clone().fault("process-crash", "a", "300ms", "50ms");
    let errors = [
        catch_unwind(AssertUnwindSafe(|| written.run())).err(),
        catch_unwind(AssertUnwindSafe(|| scenario.explore(runs(5)))).err(),
    ];
    for error in errors {
        let error = error.expect("the scenario is refused").downcast::<String>().unwrap();
        let text = error.split_whitespace().collect::<Vec<_>>().join(" ");
        for part in [cause, "aftermath init app", "docs/applications.md", "rust-postgres"] {
            assert!(text.contains(part), "no `{part}` in: {text}");
        }
    }
}

async fn needs(database: impl tokio::net::ToSocketAddrs) -> R {
    let _database = TcpStream::connect(database).await?;
    plain(false).await
}

#[test]
fn a_server_that_the_test_has_started() {
    static PORT: OnceLock<u16> = OnceLock::new();
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    PORT.get_or_init(|| server.local_addr().unwrap().port());
    let scenario = set(|system, _| store(system, || needs(("127.0.0.1", *PORT.wait()))));
    assert_refused(scenario, "host `a` connected to localhost:");
    server.set_nonblocking(true).unwrap();
    assert_eq!(server.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
}

#[test]
fn a_name_that_no_host_has() {
    assert_refused(set(|system, _| store(system, || needs("db.invalid:5432"))), "`db.invalid`");
}

/// The host is still waiting when the fault comes.
#[test]
fn an_address_that_no_host_has() {
    assert_refused(set(|system, _| store(system, || needs("192.0.2.1:5432"))), "192.0.2.1:5432");
}

#[test]
fn a_pool_that_retries_for_ever() {
    async fn main() -> R {
        while TcpStream::connect("localhost:5432").await.is_err() {
            sleep(ms(100)).await;
        }
        plain(false).await
    }
    assert_refused(set(|system, _| store(system, main)), "localhost:5432");
}

#[test]
fn a_service_that_connects_only_for_writes() {
    async fn main() -> R {
        let listener = TcpListener::bind("0.0.0.0:7000").await?;
        loop {
            let mut peer = listener.accept().await?.0;
            let is_read = peer.read_i64().await.is_ok_and(|request| request == LIST);
            if is_read || TcpStream::connect("127.0.0.1:5432").await.is_ok() {
                let _ = peer.write_all(&response(Vec::new())).await;
            }
        }
    }
    assert_refused(set(|system, _| store(system, main)), "localhost:5432");
}

#[test]
fn a_client_that_connects_to_the_machine() {
    async fn perform(_: Call) -> Result<Value, ClientError> {
        aftermath::net::TcpStream::connect("127.0.0.1:8080").await?;
        Ok(Value::Null)
    }
    let system = |system: &mut System, _| {
        system.host("a", |_| plain(false)).clients("client", 1, |_| perform);
    };
    assert_refused(set(system), "host `client1` connected to localhost:8080");
}

#[test]
fn a_server_that_the_closure_starts() {
    let system = |system: &mut System, _| {
        let _server = std::net::TcpListener::bind("127.0.0.1:5432").unwrap();
        store(system, || plain(false));
    };
    assert_refused(
        set(system),
        "the closure that describes the system used a socket for 127.0.0.1:5432",
    );
}

/// The subprocess stands for a server: it has the run's output, and ends only when nobody reads that.
#[test]
#[expect(clippy::zombie_processes, reason = "the server outlives the run")]
fn a_subprocess_that_the_closure_starts() {
    let system = |system: &mut System, _| {
        let script = "while echo ready >&2; do sleep 0.2; done";
        Command::new("sh").args(["-c", script]).stdin(Stdio::null()).spawn().unwrap();
        store(system, || needs("127.0.0.1:5432"));
    };
    assert_refused(set(system), "localhost:5432");
}

/// Looks for optional peers for as long as the host runs.
fn probe_for_peers() {
    tokio::spawn(async {
        loop {
            let _ = TcpStream::connect("127.0.0.1:4317").await;
            let _ = aftermath::net::TcpStream::connect("collector.invalid:4317").await;
            sleep(ms(200)).await;
        }
    });
}

#[test]
fn a_service_that_only_probes_is_judged() {
    async fn main(buggy: bool) -> R {
        probe_for_peers();
        plain(buggy).await
    }
    right(set(|system, buggy| store(system, move || main(buggy))), runs(10));
}

/// After a crash, the buggy variant ends on the error of its probe.
#[test]
fn a_service_that_fails_to_recover_stays_broken() {
    async fn main(buggy: bool) -> R {
        let has_crashed = fs::exists("/numbers")?;
        let probed = TcpStream::connect("127.0.0.1:4317").await;
        if buggy && has_crashed {
            probed?;
        }
        plain(false).await
    }
    right(set(|system, buggy| store(system, move || main(buggy))), runs(10));
}

/// The buggy variant closes its own listener too early.
#[test]
fn a_port_of_the_host_itself_is_no_real_server() {
    async fn main(buggy: bool) -> R {
        let admin = TcpListener::bind("127.0.0.1:9000").await?;
        if buggy {
            drop(admin);
        }
        needs("127.0.0.1:9000").await
    }
    right(set(|system, buggy| store(system, move || main(buggy))), runs(3));
}
