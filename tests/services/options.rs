//! Options of a service, formulas over them, and the CPU time that it books.

use crate::support::{campaign, root};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{
    Exploration, Host, OptionDoc, OptionKind, Registry, Scenario, ServiceEntry, Sink, Status,
    System, service_with_options,
};
use aftermath_scenario as scenario;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

// ANCHOR: options
const OPTIONS: &[OptionDoc] = &[
    OptionDoc { name: "copies", kind: OptionKind::Number(1, 9), default: "1", doc: "Outputs." },
    OptionDoc { name: "cost", kind: OptionKind::Duration, default: "2ms", doc: "CPU time." },
];
// ANCHOR_END: options

async fn relay(host: Host, copies: u64, cost: Duration) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(number) = client.read_u64().await else { continue };
        let _ = client.write_u8(1).await;
        for _ in 0..copies {
            host.spend(cost);
            TcpStream::connect("sink:7000").await?.write_u64(number).await?;
        }
    }
}

fn relays() -> ServiceEntry {
    service_with_options("relay", OPTIONS, |system: &mut System| {
        let copies = system.options().number("copies");
        let cost = Duration::from_nanos(system.options().duration("cost").unwrap());
        system.host("relay", move |host| relay(host, copies, cost));
        system.host("idle", |_| std::future::pending::<io::Result<()>>());
        system.source("client", |input| async move {
            let mut relay = TcpStream::connect("relay:7000").await?;
            relay.write_u64(input.id).await?;
            relay.read_u8().await
        });
        system.sink("sink", async |sink: Sink| -> io::Result<()> {
            let listener = TcpListener::bind("0.0.0.0:7000").await?;
            let mut seen = Vec::new();
            loop {
                let Ok(number) = listener.accept().await?.0.read_u64().await else { continue };
                let copy = seen.iter().filter(|earlier| **earlier == number).count();
                sink.output_as(number, &copy.to_string(), "");
                seen.push(number);
            }
        });
    })
}

const HEAD: &str = r#"
seeds = "0..1"
input = { generated = { tuples = 10, keys = 1 }, rate_per_s = 20 }
service.name = "relay"
"#;

fn parse(service: ServiceEntry, rest: &str) -> Result<scenario::config::Scenario, String> {
    let registry = Registry::built_in().with_service(service);
    scenario::parse(&format!("{HEAD}{rest}"), "relay.toml", root(), &registry)
        .map_err(|why| why.to_string())
}

#[test]
fn options_reach_the_hosts_and_the_record() {
    let results = Scenario::of(relays()).option("copies", 3).inputs(10, 20).seeds(0..1).run();
    let record = &results.records()[0];
    assert_eq!((record.counts.delivered, record.overhead.cpu_ns), (30, 60_000_000));
    assert!(record.setting["service"].iter().any(|line| line.contains("copies = 3")));
}

#[test]
fn a_formula_stands_beside_the_measurement_and_can_fail() {
    let text = r#"
service.options.copies = 2
expect.delivered = { formula = "inputs * copies" }
expect.overhead.cpu = { formula = "inputs * cost", within = "10%" }
"#;
    let mut outcome = campaign(&parse(relays(), text).unwrap());
    let of_case = outcome.cases[0].checks.iter().map(|it| (&*it.what, &*it.measured, it.held));
    assert_eq!(
        of_case.collect::<Vec<_>>(),
        [("each delivered", "20", true), ("each overhead.cpu", "40ms", false)]
    );
    let record = outcome.records.remove(0);
    let checks = record.checks.iter().map(|it| (&*it.expected, &*it.measured, it.held));
    assert_eq!(
        checks.collect::<Vec<_>>(),
        [("inputs * copies = 20 ± 0", "20", true), ("inputs * cost = 20ms ± 2ms", "40ms", false)]
    );
    assert_eq!(record.status, Status::Broken);
}

#[test]
fn wrong_options_and_formulas_are_rejected_with_a_hint() {
    let service = relays();
    for (text, hint) in [
        ("service.options.copise = 2", "`copies`"),
        ("service.options.copies = 10", "9"),
        ("service.options.cost = 5", "ms"),
        ("expect.lost = { formula = \"2 * cots\" }", "`cost`"),
        ("draw.\"service.options.copies\" = [1, 2]\nexpect.lost.formula = \"0\"", "`matrix`"),
        ("expect.lost = { formula = \"fault_for\" }", "no number in this case"),
    ] {
        let error = parse(service.clone(), text).unwrap_err();
        assert!(error.contains(hint) && error.contains("relay.toml:5"), "{text}: {error}");
    }
}

#[test]
fn an_exploration_hits_only_its_targets() {
    let scenario = Scenario::of(relays()).inputs(10, 20);
    let crashes = || Exploration::runs(12).only(&["process-crash"]).shrink_runs(0);
    let status = |targets| scenario.explore(crashes().targets(targets)).cases()[0].status();
    assert_eq!((status(&["relay"]), status(&["idle"])), (Status::Broken, Status::Held));
}

#[test]
fn rejected_inputs_are_downtime_even_if_no_output_ends_it() {
    let crash = |length| {
        let crash =
            format!("fault = [{{ process-crash.node = 'relay', at = '720ms', for = '{length}' }}]");
        format!("service.claims = 'at-most-once'\nexpect.output.stopped.max = '50ms'\n{crash}")
    };
    let service = relays();
    for (length, measured) in [("100ms", "136ms"), ("3s", "nothing")] {
        let record = campaign(&parse(service.clone(), &crash(length)).unwrap()).records.remove(0);
        assert_eq!((record.status, &*record.checks[0].measured), (Status::Broken, measured));
    }
}
