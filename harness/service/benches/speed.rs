//! The processor time of a run with 3 hosts and 2,000 messages, a connection for each, beside that
//! of the same service on plain turmoil: on the facade, and on `tokio::net` with simulated system
//! calls. tokio looks up each name on its blocking pool, so it is also measured with an address.
//! All include the process of each run. `cargo bench -p aftermath-service` prints each figure
//! beside its aim, in the form that `.ci/figures.py` reads. Only Linux reports these times.

use aftermath_core::hosts::{Hosts, HostsPlan, Input};
use aftermath_service::{Service, Sink, System};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::sync::OnceCell;

const MESSAGES: u64 = 2_000;

/// The worlds take turns, so that a busy moment of the computer slows all down.
const ROUNDS: u32 = 60;
/// Runs of one world in a round. Linux counts processor time in steps of 10 ms.
const RUNS: u32 = 5;

/// The aims of a world: processor time relative to turmoil, and runs a second.
struct Aims {
    ratio_max: f64,
    per_s_min: f64,
}

const FACADE: Aims = Aims { ratio_max: 1.15, per_s_min: 15.0 };
const BY_ADDRESS: Aims = Aims { ratio_max: 1.7, per_s_min: 8.0 };
const BY_NAME: Aims = Aims { ratio_max: 2.0, per_s_min: 5.0 };

const FRESH: Aims = Aims { ratio_max: BY_NAME.ratio_max * FRESH_COST_MAX, ..BY_NAME };

/// The processor time with fresh globals, relative to that without.
const FRESH_COST_MAX: f64 = 1.15;

/// The service on the sockets of a crate.
macro_rules! service {
    ($name:ident, $net:path, $relay:expr) => {
        mod $name {
            use std::io::Result;
            use tokio::io::{AsyncReadExt, AsyncWriteExt};
            use $net::{TcpListener, TcpStream};

            /// Passes each number on over one connection, and confirms it.
            pub async fn relay() -> Result<()> {
                let listener = TcpListener::bind("0.0.0.0:1").await?;
                let mut out = TcpStream::connect("sink:1").await?;
                loop {
                    let (mut client, _) = listener.accept().await?;
                    out.write_u64(client.read_u64().await?).await?;
                    client.write_u8(1).await?;
                }
            }

            pub async fn send(number: u64) -> Result<u8> {
                let mut relay = TcpStream::connect($relay).await?;
                relay.write_u64(number).await?;
                relay.read_u8().await
            }

            pub async fn receive(mut output: impl FnMut(u64)) -> Result<()> {
                let listener = TcpListener::bind("0.0.0.0:1").await?;
                let (mut relay, _) = listener.accept().await?;
                loop {
                    output(relay.read_u64().await?);
                }
            }
        }
    };
}

service!(facade, aftermath_service::net, "relay:1");
service!(by_name, tokio::net, "relay:1");
service!(by_address, tokio::net, super::relay_address().await?);
service!(plain, turmoil::net, "relay:1");

/// Looks the relay up once.
async fn relay_address() -> std::io::Result<SocketAddr> {
    static ADDRESS: OnceCell<SocketAddr> = OnceCell::const_new();
    let look_up = async || {
        let mut addresses = tokio::net::lookup_host("relay:1").await?;
        addresses.next().ok_or_else(|| std::io::Error::other("the relay has no address"))
    };
    ADDRESS.get_or_try_init(look_up).await.copied()
}

/// User and system time of this process and its ended children.
fn processor_time() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("Linux has this file");
    let (_, after_name) = stat.rsplit_once(')').expect("the name is in parentheses");
    let fields = after_name.split_whitespace().skip(11).take(4);
    let ticks: u64 = fields.map(|ticks| ticks.parse::<u64>().expect("a number")).sum();
    Duration::from_millis(10 * ticks)
}

fn measure(run: impl Fn()) -> Duration {
    let before = processor_time();
    (0..RUNS).for_each(|_| run());
    processor_time() - before
}

/// Prints the time of one run, and returns the runs a second.
fn report(world: &str, total: Duration) -> f64 {
    let each = total / (ROUNDS * RUNS);
    let per_s = 1.0 / each.as_secs_f64();
    println!("{world}: {each:.1?} a run, {per_s:.1} runs a second and core");
    per_s
}

/// Prints the ratio of the times of two worlds that took turns.
fn print_ratio(name: &str, ratio: f64, aim: f64) {
    println!("figure: {name} = {ratio:.3}; aim <= {aim:.2}; margin 25%");
}

fn on_turmoil() {
    let mut sim = turmoil::Builder::new()
        .simulation_duration(Duration::from_secs(60))
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(1))
        .build();
    sim.host("sink", || async { Ok(plain::receive(drop).await?) });
    sim.host("relay", || async { Ok(plain::relay().await?) });
    sim.client("client", async {
        let start = tokio::time::Instant::now();
        let mut calls = tokio::task::JoinSet::new();
        for number in 0..MESSAGES {
            tokio::time::sleep_until(start + Duration::from_millis(100 + number)).await;
            calls.spawn_local(plain::send(number));
        }
        while let Some(call) = calls.join_next().await {
            call??;
        }
        Ok(())
    });
    sim.run().expect("the client gets all its answers");
}

/// The service of a module as a system.
macro_rules! system {
    ($name:ident $(, $option:ident)?) => {
        Service::new(stringify!($name), |system: &mut System| {
            $(system.$option();)?
            system.host("relay", |_| $name::relay());
            system.source("client", |input| $name::send(input.id));
            system.sink("sink", |sink: Sink| $name::receive(move |number| sink.output(number, "")));
        })
    };
}

fn main() {
    let mut worlds = vec![("aftermath::net", system!(facade), FACADE, Duration::ZERO)];
    if aftermath_interpose::REPLACES {
        worlds.push(("tokio::net, by address", system!(by_address), BY_ADDRESS, Duration::ZERO));
        worlds.push(("tokio::net, by name", system!(by_name), BY_NAME, Duration::ZERO));
        worlds.push(("with fresh globals", system!(by_name, fresh_globals), FRESH, Duration::ZERO));
    }
    let ms = 1_000_000;
    let input = |number| Input { due: (100 + number) * ms, ..Input::default() };
    let plan = HostsPlan {
        variant: String::new(),
        seed: 1,
        inputs: (0..MESSAGES).map(input).collect(),
        latency_ns: ms,
        faults: Vec::new(),
        patience_ns: 10_000 * ms,
        quiet_ns: 10 * ms,
        default_drain: false,
        longest_ns: 60_000 * ms,
    };
    let mut plain = Duration::ZERO;
    for _ in 0..ROUNDS {
        for (_, service, _, total) in &mut worlds {
            *total += measure(|| {
                let seen = service.run(&plan).expect("nothing fails");
                assert_eq!(seen.outputs.len() as u64, MESSAGES);
            });
        }
        plain += measure(on_turmoil);
    }
    let plain = report("turmoil::Sim", plain);
    if let [_, _, (.., shared), (.., fresh)] = &worlds[..] {
        print_ratio("fresh / shared globals", fresh.div_duration_f64(*shared), FRESH_COST_MAX);
    }
    for (name, _, Aims { ratio_max, per_s_min }, total) in worlds {
        let per_s = report(name, total);
        print_ratio(&format!("{name} / turmoil"), plain / per_s, ratio_max);
        println!("figure: {name}, runs/s = {per_s:.1}; aim >= {per_s_min}; margin 50%");
    }
}
