//! Pairs that model recovery bugs from public reports.

use super::pair::{Check, pair, written_and_explored};
use super::{call, deduplicate, ms, relay, retry, retrying, serve};
use aftermath::builder::{Fault, Link};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Guarantee, Host, Sink, Status, fs};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

/// Retries until a connection to the host's streaming port is open.
async fn connect(host: &str) -> TcpStream {
    loop {
        if let Ok(Ok(peer)) = timeout(ms(200), TcpStream::connect((host, 7001))).await {
            return peer;
        }
        sleep(ms(100)).await;
    }
}

/// Runs one task for each connection to the streaming port.
async fn listen<F>(handle: impl Fn(TcpStream) -> F) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + 'static,
{
    let listener = TcpListener::bind("0.0.0.0:7001").await?;
    loop {
        spawn_local(handle(listener.accept().await?.0));
    }
}

/// Appends requests to a durable log and streams it to subscribers.
async fn broker(host: Host) -> io::Result<()> {
    let log: watch::Sender<Vec<u64>> = host.kept();
    let updates = log.subscribe();
    spawn_local(listen(move |peer| stream_log(peer, updates.clone())));
    serve(async |id| {
        log.send_modify(|log| log.push(id.parse().expect("an id")));
        Ok(String::new())
    })
    .await
}

/// Streams the log from the offset that the subscriber sends.
async fn stream_log(mut peer: TcpStream, mut log: watch::Receiver<Vec<u64>>) -> io::Result<()> {
    let mut offset = peer.read_u64().await? as usize;
    loop {
        let id = log.wait_for(|log| log.len() > offset).await.map_err(io::Error::other)?[offset];
        peer.write_u64(id).await?;
        offset += 1;
    }
}

/// The next number on a connection, which counts as dead after 5 s of silence.
async fn next(peer: &mut TcpStream) -> io::Result<u64> {
    timeout(ms(5_000), peer.read_u64()).await?
}

/// <https://github.com/bytebeamio/rumqtt/issues/250>
fn reconnecting_without_resubscribing_loses_messages(check: Check) {
    async fn consume(buggy: bool) -> io::Result<()> {
        let mut offset = 0;
        let mut subscribed = false;
        loop {
            let mut broker = connect("a").await;
            if !(buggy && subscribed) {
                subscribed = broker.write_u64(offset).await.is_ok();
            }
            while let Ok(id) = next(&mut broker).await {
                retry("out", id).await?;
                offset += 1;
            }
        }
    }
    let pair = pair(Fault::process_crash("a"), |system, buggy| {
        retrying(system.host("a", broker).host("consumer", move |_| consume(buggy)));
    });
    check.assert(pair.claims(Guarantee::AtLeastOnce), Status::Broken, "37 outputs are missing");
}
written_and_explored!(reconnecting_without_resubscribing_loses_messages, wide);

/// <https://github.com/dehora/nakadi-java/issues/21>
fn reading_a_half_open_connection_without_a_timeout_loses_messages(check: Check) {
    async fn next(broker: &mut TcpStream, buggy: bool) -> io::Result<u64> {
        if buggy { broker.read_u64().await } else { timeout(ms(60_000), broker.read_u64()).await? }
    }
    async fn consume(buggy: bool) -> io::Result<()> {
        let mut offset = 0;
        loop {
            let mut broker = connect("a").await;
            broker.write_u64(offset).await?;
            while let Ok(id) = next(&mut broker, buggy).await {
                retry("out", id).await?;
                offset += 1;
            }
        }
    }
    let reset = Fault::connection_reset(Link::between("a", "consumer")).silently();
    let pair = pair(reset, |system, buggy| {
        retrying(system.host("a", broker).host("consumer", move |_| consume(buggy)));
    });
    check.assert(pair.claims(Guarantee::AtLeastOnce), Status::Broken, "37 outputs are missing");
}
written_and_explored!(reading_a_half_open_connection_without_a_timeout_loses_messages, wide);

/// <https://github.com/confluentinc/librdkafka/issues/1122>
fn committing_an_offset_before_processing_loses_a_message(check: Check) {
    async fn consume(offset: Arc<AtomicU64>, buggy: bool) -> io::Result<()> {
        loop {
            let mut broker = connect("a").await;
            broker.write_u64(offset.load(Relaxed)).await?;
            while let Ok(id) = next(&mut broker).await {
                if buggy {
                    offset.fetch_add(1, Relaxed);
                }
                sleep(ms(32)).await;
                retry("out", id).await?;
                if !buggy {
                    offset.fetch_add(1, Relaxed);
                }
            }
        }
    }
    let pair = pair(Fault::process_crash("consumer"), |system, buggy| {
        retrying(
            system.host("a", broker).host("consumer", move |host| consume(host.kept(), buggy)),
        );
    });
    check.assert(pair.claims(Guarantee::AtLeastOnce), Status::Broken, "1 output is missing");
}
written_and_explored!(committing_an_offset_before_processing_loses_a_message, wide);

/// <https://github.com/redis/redis-py/issues/2624>
fn reusing_a_connection_after_a_cancelled_request_gives_wrong_values(check: Check) {
    async fn cache(mut peer: TcpStream) -> io::Result<()> {
        loop {
            let key = peer.read_u64().await?;
            peer.write_u64(key * 10).await?;
        }
    }
    async fn consume(buggy: bool) -> io::Result<()> {
        let mut offset = 0;
        let mut cache = connect("cache").await;
        loop {
            let mut broker = connect("a").await;
            broker.write_u64(offset).await?;
            while let Ok(id) = next(&mut broker).await {
                let value = loop {
                    let request = async {
                        cache.write_u64(id).await?;
                        cache.read_u64().await
                    };
                    match timeout(ms(200), request).await {
                        Ok(Ok(value)) => break value,
                        Err(_) if buggy => {}
                        _ => cache = connect("cache").await,
                    }
                };
                retry("out", format!("{id} {value}")).await?;
                offset += 1;
            }
        }
    }
    let pair = pair(Fault::pause("cache"), |system, buggy| {
        system.host("a", broker).host("cache", |_| listen(cache));
        retrying(system.host("consumer", move |_| consume(buggy)));
    });
    check.assert_with(pair.may_duplicate(), Status::Broken, "36 outputs", |buggy| {
        assert_eq!(buggy.counts.wrong, 36);
    });
}
written_and_explored!(reusing_a_connection_after_a_cancelled_request_gives_wrong_values, wide);

/// <https://github.com/square/square-mcp-server/issues/31>
fn a_new_idempotency_key_for_each_retry_duplicates_payments(check: Check) {
    async fn pay(id: u64, buggy: bool) -> io::Result<()> {
        for attempt in 0..10 {
            let key = id * 10 + if buggy { attempt } else { 0 };
            if call("a", format!("{id} {key}")).await.is_ok() {
                return Ok(());
            }
        }
        Err(io::Error::other("the payment failed"))
    }
    let pair = pair(Fault::pause("a"), |system, buggy| {
        system
            .host("a", |_| relay())
            .source("client", move |input| pay(input.id, buggy))
            .sink("out", deduplicate);
    });
    check.assert(pair, Status::Broken, "3 outputs are duplicated");
}
written_and_explored!(a_new_idempotency_key_for_each_retry_duplicates_payments, wide);

/// <https://github.com/pathosDev/actor-ts/issues/726>
fn reusing_sequence_numbers_after_a_restart_loses_messages(check: Check) {
    async fn produce(host: Host, buggy: bool) -> io::Result<()> {
        let next: Arc<AtomicU64> = if buggy { Arc::default() } else { host.kept() };
        serve(async |id| retry("out", format!("{id} {}", next.fetch_add(1, Relaxed))).await).await
    }
    let pair = pair(Fault::process_crash("a"), |system, buggy| {
        system
            .host("a", move |host| produce(host, buggy))
            .source("client", |input| retry("a", input.id))
            .sink("out", deduplicate);
    });
    check.assert(pair.claims(Guarantee::AtLeastOnce), Status::Broken, "13 outputs are missing");
}
written_and_explored!(reusing_sequence_numbers_after_a_restart_loses_messages, wide);

/// <https://github.com/nats-io/nats-server/issues/7564>
fn acknowledging_before_fsync_loses_writes(check: Check) {
    async fn store(buggy: bool) -> io::Result<()> {
        let mut log = fs::OpenOptions::new().create(true).append(true).open("log").await?;
        fs::File::open(".").await?.sync_all().await?;
        let mut old = fs::read_to_string("log").await?;
        old.truncate(old.find('\0').unwrap_or(old.len()));
        log.set_len(old.rfind('\n').map_or(0, |last| last as u64 + 1)).await?;
        serve(async |request| {
            if request == "read" {
                return fs::read_to_string("log").await;
            }
            log.write_all(format!("{request}\n").as_bytes()).await.expect("the log is written");
            log.flush().await.expect("the log is written");
            if !buggy {
                log.sync_data().await.expect("the log is synced");
            }
            Ok(String::new())
        })
        .await
    }
    /// Reads once, when the client has given up on all inputs and every fault is over.
    async fn read_back(sink: Sink) -> io::Result<()> {
        sleep(ms(20_000)).await;
        for id in retry("a", "read").await?.lines() {
            sink.output(id.parse().expect("an id"), "");
        }
        Ok(())
    }
    let pair = pair(Fault::power_loss("a"), |system, buggy| {
        system
            .host("a", move |_| store(buggy))
            .source("client", |input| retry("a", input.id))
            .sink("reader", read_back);
    });
    let pair = pair.claims(Guarantee::AtLeastOnce);
    if check == Check::Written {
        // A crash right after the only read tests nothing, and casts no doubt.
        let late = pair.unwritten().variants(&["corrected"]);
        let late = late.fault("process-crash", "a", "{ send = 51 }", "300ms").run();
        assert_eq!(late.records()[0].status, Status::Inconclusive);
        assert!(!late.records()[0].casts_doubt(), "{:?}", late.records()[0].reasons);
    }
    check.assert(pair, Status::Broken, "13 outputs are missing");
}
written_and_explored!(acknowledging_before_fsync_loses_writes, wide);

/// <https://github.com/mikaku/Monitorix/issues/68>
fn a_stale_lock_file_prevents_recovery(check: Check) {
    async fn daemon(buggy: bool) -> io::Result<()> {
        if !buggy && fs::try_exists("lock").await? && TcpStream::connect("a:7000").await.is_err() {
            fs::remove_file("lock").await?;
        }
        fs::OpenOptions::new().write(true).create_new(true).open("lock").await?;
        relay().await
    }
    let pair = pair(Fault::process_crash("a"), |system, buggy| {
        retrying(system.host("a", move |_| daemon(buggy)));
    });
    check.assert(pair.claims(Guarantee::AtLeastOnce), Status::Broken, "host a failed to recover");
}
written_and_explored!(a_stale_lock_file_prevents_recovery, wide);
