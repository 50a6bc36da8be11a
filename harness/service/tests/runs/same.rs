//! Two runs of one seed are equal, or their first difference is named.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "services draw from the system"
)]

use super::{Service, System, plan};
use aftermath_core::hosts::Hosts;
use aftermath_service::Sink;
use aftermath_service::net::{TcpListener, TcpStream};
use std::io;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A client that sends a drawn text with each input.
fn client(draw: fn() -> String) -> Service {
    Service::new("drawn", move |system: &mut System| {
        system.source("client", move |_| async move {
            let text = draw();
            TcpStream::connect("sink:1").await?.write_all(text.as_bytes()).await
        });
        system.sink("sink", |sink: Sink| async move {
            let listener = TcpListener::bind("0.0.0.0:1").await?;
            for input in 0.. {
                let mut text = String::new();
                listener.accept().await?.0.read_to_string(&mut text).await?;
                sink.output(input, text);
            }
            io::Result::Ok(())
        });
    })
}

/// The first difference between two runs.
fn difference(service: &Service) -> Option<String> {
    let first = service.run(&plan(20)).unwrap();
    let second = service.run(&plan(20)).unwrap();
    assert_eq!(first.outputs.len(), 20);
    service.difference(&first, &second)
}

/// Where the seed decides, the runs are equal; elsewhere the cause is named.
fn is_seeded_or_named(draw: fn() -> String, cause: &str) {
    let difference = difference(&client(draw));
    assert_eq!(difference.is_none(), aftermath_interpose::REPLACES, "{difference:?}");
    if let Some(told) = difference {
        assert!(told.contains("ms, client:49152 -> sink:1, "), "{told}");
        assert!(told.contains(cause), "{told}");
    }
}

#[test]
fn hash_order() {
    let order = || format!("{:?}", (0..20).collect::<std::collections::HashSet<u32>>());
    is_seeded_or_named(order, "`HashSet`");
}

#[test]
fn random_numbers() {
    is_seeded_or_named(|| rand_08::random::<u64>().to_string(), "random numbers");
}

#[test]
fn random_numbers_of_a_later_version() {
    is_seeded_or_named(|| rand_09::random::<u64>().to_string(), "random numbers");
}

#[test]
fn clocks() {
    let times = || format!("{:?} {:?}", std::time::SystemTime::now(), std::time::Instant::now());
    is_seeded_or_named(times, "`SystemTime`");
}

/// Both branches are ready, so tokio draws.
fn chosen() -> char {
    let draw = async {
        tokio::select! { () = async {} => 'a', () = async {} => 'b' }
    };
    let mut cx = Context::from_waker(Waker::noop());
    match pin!(draw).poll(&mut cx) {
        Poll::Ready(chosen) => chosen,
        Poll::Pending => unreachable!("both are ready"),
    }
}

#[test]
fn select() {
    is_seeded_or_named(|| (0..20).map(|_| chosen()).collect(), "`tokio::select!`");
}

#[test]
fn random_numbers_of_a_thread() {
    let draw = || std::thread::spawn(|| rand_09::random::<u64>().to_string()).join().unwrap();
    is_seeded_or_named(draw, "a separate thread");
}

#[test]
fn addresses_are_named_everywhere() {
    let address = client(|| format!("{:p}", Box::leak(Box::new(1))));
    let told = difference(&address).expect("addresses differ between processes");
    assert!(told.contains("a memory address"), "{told}");
}
