// A server of ids that releases its lock between reading the last id and writing the next.

use super::ms;
use aftermath::builder::{Fault, Workload};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::net::TcpStream;
use aftermath::{Exploration, Scenario, ServiceEntry, ServiceScenario, Status, System, service};
use std::io::{self, Write};
use std::sync::{Arc, Mutex};
use tokio::io::AsyncReadExt;

fn next_id(last: &Mutex<i64>, has_race: bool) -> i64 {
    if has_race {
        let id = *last.lock().unwrap() + 1;
        *last.lock().unwrap() = id;
        return id;
    }
    let mut last = last.lock().unwrap();
    *last += 1;
    *last
}

/// Answers each connection on a thread of its own.
fn serve(has_race: bool) -> io::Result<()> {
    let last = Arc::new(Mutex::new(0));
    let listener = std::net::TcpListener::bind("0.0.0.0:7000")?;
    loop {
        let (mut client, _) = listener.accept()?;
        let last = Arc::clone(&last);
        std::thread::spawn(move || client.write_all(&next_id(&last, has_race).to_be_bytes()));
    }
}

async fn generate(_: Call) -> Result<Value, ClientError> {
    let mut server = TcpStream::connect("ids:7000").await.map_err(ClientError::fail)?;
    Ok(server.read_i64().await?.into())
}

fn ids() -> ServiceScenario {
    let system = |system: &mut System| {
        let has_race = system.variant() == "racy";
        system.fresh_globals().program("ids", move |_| serve(has_race)).clients("client", 6, |_| generate);
    };
    let service = ServiceEntry { variants: &["racy", "careful"], ..service("ids", system) };
    let workload = Workload::of(Model::UniqueIds).rate_per_s(500).length(ms(100)).after(ms(20));
    Scenario::of(service).workload(workload).warm_up(ms(50)).drain_within(ms(500)).seeds(0..1)
}

#[test]
#[ignore = "gate"]
fn preemption_breaks_only_the_server_with_the_race() {
    let results = ids().inject(Fault::preemption("ids", 0.5, ms(5)).lasting(ms(100)), ms(50)).run();
    let statuses: Vec<Status> = results.records().iter().map(|record| record.status).collect();
    assert_eq!(statuses, [Status::Broken, Status::Held]);
}

#[test]
#[ignore = "gate"]
fn an_exploration_finds_the_race_only_with_preemption() {
    let racy = ids().variants(&["racy"]);
    let exploration = || Exploration::runs(8).aimed().shrink_runs(2).only(&["slow-link", "preemption"]);
    assert_eq!(racy.clone().explore(exploration()).cases()[0].status(), Status::Broken);
    racy.explore(exploration().without(&["preemption"])).assert_held();
}
