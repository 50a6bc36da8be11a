//! Every fault on a service that writes a journal and passes its inputs on.

use super::{MS, accepted, between, fault, on, plan};
use aftermath_core::faults::Place;
use aftermath_core::hosts::{Capabilities, HostFault, HostPlace, Hosts, RunError, RunResult};
use aftermath_service::fs::OpenOptions;
use aftermath_service::net::{TcpListener, TcpStream, UdpSocket};
use aftermath_service::{Input, Inputs, Service, Sink, System};
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

/// Writes each number that it gets, passes it on, and confirms it after the printer has.
async fn relay() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:1").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        tokio::spawn(async move {
            let number = client.read_u64().await?;
            let mut journal = OpenOptions::new().create(true).append(true).open("journal").await?;
            journal.write_u64(number).await?;
            journal.sync_all().await?;
            let mut printer = TcpStream::connect("printer:1").await?;
            printer.write_u64(number).await?;
            client.write_u8(printer.read_u8().await?).await
        });
    }
}

/// Asks until the relay confirms.
async fn send(input: Input) -> io::Result<()> {
    loop {
        let ask = async {
            let mut relay = TcpStream::connect("relay:1").await?;
            relay.write_u64(input.id).await?;
            relay.read_u8().await
        };
        if let Ok(Ok(_)) = timeout(Duration::from_millis(300), ask).await {
            return Ok(());
        }
        sleep(Duration::from_millis(20)).await;
    }
}

async fn print(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:1").await?;
    loop {
        let (mut relay, _) = listener.accept().await?;
        let sink = sink.clone();
        tokio::spawn(async move {
            let number = relay.read_u64().await?;
            sink.output(number, "printed");
            relay.write_u8(1).await
        });
    }
}

fn run(faults: Vec<HostFault>) -> Result<RunResult, RunError> {
    let describe = |system: &mut System| {
        system.host("relay", |_| relay()).source("client", send).sink("printer", print);
    };
    let mut plan = plan(200);
    plan.faults = faults;
    Service::new("relay", describe).run(&plan)
}

#[test]
fn every_fault_has_its_effect_and_no_confirmed_input_is_lost() {
    let service = Service::new("relay", |system: &mut System| {
        system.host("relay", |_| relay()).source("client", send).sink("printer", print);
    });
    let mut told = Vec::new();
    for entry in Capabilities::SERVICES.faults() {
        let place =
            if entry.place == Place::Node { on("relay") } else { between("client", "relay") };
        let mut plan = plan(200);
        let settings = serde_json::json!({ entry.name: {} }).to_string();
        plan.faults = vec![fault(&settings, place, 300, 400)];
        let effects = match service.run(&plan) {
            Err(why) => why.to_string().split(':').next().unwrap_or_default().to_string(),
            Ok(seen) => {
                assert_eq!(seen.ended, [], "{}", entry.name);
                assert!(seen.drained, "{}", entry.name);
                let printed: BTreeSet<u64> = seen.outputs.iter().map(|out| out.input).collect();
                assert_eq!(accepted(&seen).len(), 200, "{}", entry.name);
                assert_eq!(printed.len(), 200, "{}", entry.name);
                let effects = seen.faults[0].effects.iter();
                // Without their counts.
                let kinds = effects.map(|effect| effect.split(':').next().unwrap_or_default());
                kinds.collect::<Vec<_>>().join(", ")
            }
        };
        told.push(format!("{}: {effects}", entry.name));
    }
    // The relay never reads the wall clock, which only interposition can simulate.
    let without_effect = |name| {
        if aftermath_interpose::REPLACES {
            format!("{name}: ")
        } else {
            format!("{name}: `{name}` is not supported in this build")
        }
    };
    let expected = [
        "process-crash: stopped a running process",
        "machine-loss: stopped a running process",
        "power-loss: stopped a running process, files and folders with writes that were not fsynced",
        "pause: kept a running process waiting",
        "slow-node: kept a running process waiting",
        "partition: packets held back",
        "slow-link: packets delayed",
        "message-loss: packets lost and retransmitted",
        "heartbeat-loss: `heartbeat-loss` without `port` is not supported for services",
        "connection-reset: packets held back, connections broken",
        // TCP drops a copy before the service can see it.
        "duplicate: ",
        "reorder: packets delayed",
        "redelivery: inputs redelivered",
        "storage-slow: fsyncs delayed",
        "storage-refuse: writes failed",
        "storage-lose: fsyncs acknowledged and skipped",
        // Only a kill tears.
        "storage-tear: ",
        "process-stop: sent SIGTERM, for which it had no handler, stopped a running process",
        &without_effect("clock-offset"),
        &without_effect("clock-jump"),
        "clock-drift: changed the rate of a running process's clocks",
        // The host has only one thread.
        "preemption: ",
        "client-vanish: requests whose client vanished",
    ];
    assert_eq!(told, expected);
}

#[test]
fn a_fault_that_cannot_be_is_refused_with_the_reason() {
    let refused = |settings, place| run(vec![fault(settings, place, 0, 1)]).unwrap_err();
    let unknown = refused(r#"{"pause": {}}"#, on("relya"));
    assert_eq!(
        unknown.to_string(),
        "`pause` targets `relya`, but the hosts are relay, client, printer"
    );
}

#[test]
fn a_fault_without_an_end_is_over_when_all_else_is() {
    let mut forever = fault(r#"{"partition": {}}"#, between("client", "relay"), 300, 0);
    forever.for_ns = None;
    let seen = run(vec![forever]).unwrap();
    // The last input is due at 1,095 ms.
    assert_eq!(seen.faults[0].until, 1_095 * MS);
    assert_eq!(accepted(&seen).len(), 200);
}

#[test]
fn datagrams_are_lost_and_doubled() {
    let describe = |system: &mut System| {
        system.source("client", |input| async move {
            let socket = UdpSocket::bind("0.0.0.0:0").await?;
            socket.send_to(&input.id.to_be_bytes(), "printer:1").await
        });
        system.sink("printer", |sink: Sink| async move {
            let socket = UdpSocket::bind("0.0.0.0:1").await?;
            let mut bytes = [0; 8];
            loop {
                socket.recv_from(&mut bytes).await?;
                sink.output(u64::from_be_bytes(bytes), "");
            }
            #[expect(unreachable_code, reason = "it tells the type")]
            io::Result::Ok(())
        });
    };
    let service = Service::new("datagrams", describe);
    let outputs = |settings| {
        let mut plan = plan(100);
        plan.faults = vec![fault(settings, between("client", "printer"), 0, 5_000)];
        service.run(&plan).unwrap().outputs.len()
    };
    assert_eq!(outputs(r#"{"partition": {}}"#), 0);
    assert_eq!(outputs(r#"{"duplicate": {"probability": "100%"}}"#), 200);
    assert_eq!(outputs(r#"{"heartbeat-loss": {"probability": "100%", "port": 1}}"#), 0);
    assert_eq!(outputs(r#"{"heartbeat-loss": {"probability": "100%", "port": 2}}"#), 100);
    assert!((60..90).contains(&outputs(r#"{"message-loss": {"probability": "25%"}}"#)));
}

#[test]
fn a_client_with_one_connection_sends_inputs_again() {
    let describe = |system: &mut System| {
        system.source_stream("client", |mut inputs: Inputs| async move {
            let mut printer = TcpStream::connect("printer:1").await?;
            while let Some(input) = inputs.next().await {
                printer.write_u64(input.id).await?;
                inputs.answers.accepted(input.id);
            }
            io::Result::Ok(())
        });
        system.sink("printer", |sink: Sink| async move {
            let (mut client, _) = TcpListener::bind("0.0.0.0:1").await?.accept().await?;
            while let Ok(number) = client.read_u64().await {
                sink.output(number, "");
            }
            io::Result::Ok(())
        });
    };
    let service = Service::new("stream", describe);
    let mut plan = plan(100);
    let always = r#"{"redelivery": {"probability": "100%"}}"#;
    plan.faults = vec![fault(always, between("client", "printer"), 0, 5_000)];
    let seen = service.run(&plan).unwrap();
    assert_eq!(seen.outputs.len(), 200);
    assert_eq!(seen.faults[0].effects, ["inputs redelivered: 100"]);
}

#[test]
fn one_way_is_cut_and_the_other_is_not() {
    let one_way = |from: &str, to: &str| {
        let from = vec![from.to_string()];
        let to = vec![to.to_string()];
        HostPlace::Link { from, to, both_ways: false }
    };
    let seen = run(vec![fault(r#"{"partition": {}}"#, one_way("relay", "client"), 300, 400)]);
    // The relay gets inputs and prints them, but its confirmations are late: they come again.
    let seen = seen.unwrap();
    assert!(seen.outputs.len() > 200, "{}", seen.outputs.len());
    assert_eq!(seen.faults[0].place, "relay -> client");
}
