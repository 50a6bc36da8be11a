//! More pairs that model recovery bugs from public reports.

use super::{call, check, impatient, ms, out, pair, relay, retry, retrying, serve};
use aftermath::Guarantee::AtLeastOnce;
use aftermath::Status::Broken;
use aftermath::builder::{Fault, Link};
use aftermath::net::{TcpListener, TcpStream, UdpSocket};
use aftermath::{Host, fs};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::spawn_local;
use tokio::time::{Instant, interval, sleep, timeout};

/// Acknowledges each request at once, and queues it for one background task.
async fn enqueue<F>(worker: impl FnOnce(UnboundedReceiver<String>) -> F) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + 'static,
{
    let (queue, requests) = unbounded_channel();
    spawn_local(worker(requests));
    serve(async |request| queue.send(request).map(|()| String::new()).map_err(io::Error::other))
        .await
}

/// Acknowledges each request at once, and handles it in a task of its own.
async fn detach<F>(handle: impl Fn(String) -> F) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + 'static,
{
    serve(async |request| {
        spawn_local(handle(request));
        Ok(String::new())
    })
    .await
}

/// <https://github.com/JasperFx/wolverine/pull/2177>
#[test]
fn retrying_all_of_a_partly_sent_batch_duplicates_messages() {
    async fn send(mut queue: UnboundedReceiver<String>, buggy: bool) -> io::Result<()> {
        loop {
            let mut batch = Vec::new();
            while batch.len() < 5 {
                batch.push(queue.recv().await.expect("the queue is open"));
            }
            let mut sent = 0;
            while let Some(id) = batch.get(sent) {
                if call(["b", "c"][sent % 2], id).await.is_ok() {
                    sent += 1;
                } else {
                    sent = if buggy { 0 } else { sent };
                    sleep(ms(300)).await;
                }
            }
        }
    }
    let pair = pair(Fault::process_crash("c"), |system, buggy| {
        system.host("b", |_| relay()).host("c", |_| relay());
        retrying(system.host("a", move |_| enqueue(move |queue| send(queue, buggy))));
    });
    check(pair, Broken, "1 output is duplicated");
}

/// <https://github.com/kafka-rust/kafka-rust/pull/161>
#[test]
fn committing_the_last_offset_instead_of_the_next_duplicates_a_message() {
    async fn broker() -> io::Result<()> {
        let mut log = Vec::new();
        serve(async |request| {
            let Some(offset) = request.strip_prefix("fetch ") else {
                log.push(request);
                return Ok(String::new());
            };
            Ok(log[offset.parse().expect("an offset")..].join(" "))
        })
        .await
    }
    async fn consume(host: Host, buggy: bool) -> io::Result<()> {
        let committed: Arc<AtomicU64> = host.kept();
        // No poll is in progress at the crash, which would duplicate a message in both variants.
        let (mut offset, mut polls) = (committed.load(Relaxed), interval(ms(120)));
        loop {
            polls.tick().await;
            for id in retry("a", format!("fetch {offset}")).await?.split_whitespace() {
                retry("out", id).await?;
                committed.store(if buggy { offset } else { offset + 1 }, Relaxed);
                offset += 1;
            }
        }
    }
    let pair = pair(Fault::process_crash("consumer"), |system, buggy| {
        retrying(system.host("a", |_| broker()).host("consumer", move |host| consume(host, buggy)));
    });
    check(pair, Broken, "1 output is duplicated");
}

/// <https://github.com/openark/orchestrator/issues/88>
#[test]
fn promoting_a_replica_discards_its_relay_log() {
    async fn replica(buggy: bool) -> io::Result<()> {
        let (log, mut entries) = unbounded_channel::<String>();
        let promoted = Rc::new(Cell::new(false));
        let is_primary = promoted.clone();
        spawn_local(async move {
            while let Some(entry) = entries.recv().await {
                let (origin, id) = entry.split_once(' ').expect("an origin and an id");
                if !(buggy && origin == "primary" && is_primary.get()) {
                    sleep(ms(100)).await;
                    retry("out", id).await?;
                }
            }
            io::Result::Ok(())
        });
        serve(async |entry| {
            if entry.starts_with("client") {
                promoted.set(true);
            } else if promoted.get() {
                return Err(io::Error::other("the primary was replaced"));
            }
            log.send(entry).map(|()| String::new()).map_err(io::Error::other)
        })
        .await
    }
    async fn write(id: u64) -> io::Result<String> {
        match call("a", id).await {
            Err(_) => retry("b", format!("client {id}")).await,
            accepted => accepted,
        }
    }
    let pair = pair(Fault::machine_loss("a"), |system, buggy| {
        system
            .host("a", |_| serve(async |id| call("b", format!("primary {id}")).await))
            .host("b", move |_| replica(buggy))
            .source("client", |input| write(input.id))
            .sink("out", out);
    });
    check(pair.claims(AtLeastOnce), Broken, "6 outputs are missing");
}

/// <https://github.com/nats-io/nats-server/issues/7302>
#[test]
fn retries_outlast_a_deduplication_window_that_they_do_not_extend() {
    async fn publish(id: String) -> io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:0").await?;
        loop {
            socket.send_to(id.as_bytes(), "b:7001").await?;
            if let Ok(Ok(_)) = timeout(ms(100), socket.recv_from(&mut [0])).await {
                return Ok(());
            }
        }
    }
    async fn stream(buggy: bool) -> io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:7001").await?;
        let (mut seen, mut buffer) = (BTreeMap::<String, Instant>::new(), [0; 20]);
        loop {
            let (length, publisher) = socket.recv_from(&mut buffer).await?;
            let id = String::from_utf8_lossy(&buffer[..length]).into_owned();
            let is_new = seen.get(&id).is_none_or(|at| at.elapsed() > ms(250));
            if is_new || !buggy {
                seen.insert(id.clone(), Instant::now());
            }
            if is_new {
                retry("out", id).await?;
            }
            socket.send_to(&[1], publisher).await?;
        }
    }
    let pair = pair(Fault::partition(Link::one_way("b", "a")), |system, buggy| {
        retrying(system.host("a", |_| detach(publish)).host("b", move |_| stream(buggy)));
    });
    check(pair, Broken, "3 outputs are duplicated");
}

/// <https://github.com/hazelcast/hazelcast/pull/2425>
#[test]
fn a_cache_that_missed_an_invalidation_gives_stale_values() {
    async fn database() -> io::Result<()> {
        let mut price = String::new();
        serve(async |request| {
            if request != "get" {
                price = request;
            }
            Ok(price.clone())
        })
        .await
    }
    async fn bus() -> io::Result<()> {
        let (mut subscriber, _) = TcpListener::bind("0.0.0.0:7001").await?.accept().await?;
        serve(async |_| subscriber.write_u8(1).await.map(|()| String::new())).await
    }
    #[derive(Default)]
    struct Cache {
        price: RefCell<Option<String>>,
        is_subscribed: Cell<bool>,
    }
    async fn subscribe(cache: Rc<Cache>, buggy: bool) {
        loop {
            if let Ok(mut bus) = TcpStream::connect("bus:7001").await {
                if !buggy {
                    cache.price.take();
                }
                cache.is_subscribed.set(true);
                while bus.read_u8().await.is_ok() {
                    cache.price.take();
                }
                cache.is_subscribed.set(false);
            }
            sleep(ms(100)).await;
        }
    }
    async fn shop(buggy: bool) -> io::Result<()> {
        let cache = Rc::new(Cache::default());
        spawn_local(subscribe(cache.clone(), buggy));
        serve(async |id| {
            let cached = cache.price.borrow().clone().filter(|_| cache.is_subscribed.get());
            let price = match cached {
                Some(price) => price,
                None => retry("database", "get").await?,
            };
            if cache.is_subscribed.get() {
                cache.price.replace(Some(price.clone()));
            }
            retry("out", format!("{id} {price}")).await
        })
        .await
    }
    async fn order(id: u64) -> io::Result<String> {
        if id.is_multiple_of(16) {
            retry("database", id).await?;
            let _ = call("bus", "invalidate").await;
        }
        retry("a", id).await
    }
    let pair = pair(Fault::process_crash("bus"), |system, buggy| {
        system.host("database", |_| database()).host("bus", |_| bus());
        system.host("a", move |_| shop(buggy)).source("client", |input| order(input.id));
        system.sink("out", out);
    });
    check(pair, Broken, "11 outputs are wrong");
}

/// <https://github.com/eclipse-paho/paho.mqtt.python/issues/24>
#[test]
fn an_in_flight_window_that_is_not_reset_stops_publishing() {
    async fn publish(mut queue: UnboundedReceiver<String>, buggy: bool) -> io::Result<()> {
        let mut in_flight = 0;
        while let Some(id) = queue.recv().await {
            while in_flight < 3 {
                in_flight += 1;
                if call("broker", &id).await.is_ok() {
                    in_flight -= 1;
                    break;
                }
                sleep(ms(70)).await;
                if !buggy {
                    in_flight = 0;
                }
            }
        }
        Ok(())
    }
    let pair = pair(Fault::process_crash("broker"), |system, buggy| {
        system.host("broker", |_| relay());
        retrying(system.host("a", move |_| enqueue(move |queue| publish(queue, buggy))));
    });
    check(pair.claims(AtLeastOnce), Broken, "37 outputs are missing");
}

/// <https://github.com/CorfuDB/CorfuDB/issues/433>
#[test]
fn a_new_segment_without_a_directory_fsync_loses_writes() {
    async fn deliver(id: String) -> io::Result<String> {
        sleep(ms(200)).await;
        retry("out", id).await
    }
    async fn spool(buggy: bool) -> io::Result<()> {
        let mut segments = 0;
        while let Ok(id) = fs::read_to_string(format!("{segments}.log")).await {
            spawn_local(deliver(id));
            segments += 1;
        }
        serve(async |id| {
            let mut segment = fs::File::create(format!("{segments}.log")).await?;
            segment.write_all(id.as_bytes()).await?;
            segment.sync_all().await?;
            if !buggy {
                fs::File::open(".").await?.sync_all().await?;
            }
            segments += 1;
            spawn_local(deliver(id));
            Ok(String::new())
        })
        .await
    }
    let pair = pair(Fault::power_loss("a"), |system, buggy| {
        retrying(system.host("a", move |_| spool(buggy)));
    });
    check(pair.claims(AtLeastOnce), Broken, "5 outputs are missing");
}

/// <https://github.com/maxcountryman/underway/pull/111>
#[test]
fn a_resumed_worker_without_fencing_completes_tasks_twice() {
    type Leases = Rc<RefCell<BTreeMap<String, u64>>>;
    async fn dispatch(id: String, leases: Leases) {
        for token in 0.. {
            leases.borrow_mut().insert(id.clone(), token);
            let _ = call("worker", format!("{id} {token}")).await;
            if !leases.borrow().contains_key(&id) {
                return;
            }
        }
    }
    async fn queue(buggy: bool) -> io::Result<()> {
        let leases = Leases::default();
        serve(async |request| {
            let Some((id, token)) = request.split_once(' ') else {
                spawn_local(dispatch(request, leases.clone()));
                return Ok(String::new());
            };
            if !buggy && leases.borrow().get(id) != token.parse().ok().as_ref() {
                return Err(io::Error::other("the lease has expired"));
            }
            leases.borrow_mut().remove(id);
            retry("out", id).await
        })
        .await
    }
    let pair = pair(Fault::pause("worker"), |system, buggy| {
        system.host("worker", |_| serve(async |task| call("a", task).await));
        retrying(system.host("a", move |_| queue(buggy)));
    });
    check(pair, Broken, "3 outputs are duplicated");
}

/// <https://github.com/apache/shenyu/issues/6413>
#[test]
fn retrying_with_a_consumed_body_gives_empty_values() {
    async fn forward(id: String, buggy: bool) -> io::Result<()> {
        let mut body = format!("body of {id}");
        while call("b", format!("{id} {body}")).await.is_err() {
            if buggy {
                body.clear();
            }
            sleep(ms(70)).await;
        }
        Ok(())
    }
    let pair = pair(Fault::process_crash("b"), |system, buggy| {
        system.host("b", |_| relay());
        retrying(system.host("a", move |_| detach(move |id| forward(id, buggy))));
    });
    check(pair.claims(AtLeastOnce), Broken, "8 outputs are wrong");
}

/// <https://github.com/google/trillian/issues/420>
#[test]
fn a_cached_statement_fails_forever_after_a_database_restart() {
    async fn database() -> io::Result<()> {
        let mut is_prepared = false;
        serve(async |request| {
            if request == "prepare" {
                is_prepared = true;
                Ok(String::new())
            } else if is_prepared {
                retry("out", request).await
            } else {
                Err(io::Error::other("unknown statement"))
            }
        })
        .await
    }
    async fn server(buggy: bool) -> io::Result<()> {
        let mut is_cached = false;
        serve(async |id| {
            if !is_cached {
                call("database", "prepare").await?;
            }
            let response = call("database", id).await;
            is_cached = buggy || response.is_ok();
            response
        })
        .await
    }
    let pair = pair(Fault::process_crash("database"), |system, buggy| {
        impatient(system.host("database", |_| database()).host("a", move |_| server(buggy)));
    });
    check(pair, Broken, "never recovered");
}
