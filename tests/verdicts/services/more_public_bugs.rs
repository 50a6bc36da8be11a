//! More pairs that model recovery bugs from public reports.

use super::pair::{Check, pair, written_and_explored};
use super::queue::{Queue, Requests, detach, enqueue};
use super::{backoff, call, deduplicate, impatient, ms, out, relay, retry, retrying, serve};
use aftermath::Guarantee::AtLeastOnce;
use aftermath::Status::Broken;
use aftermath::builder::{Fault, Link};
use aftermath::net::UdpSocket;
use aftermath::{Host, System, fs};
use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use tokio::io::AsyncWriteExt;
use tokio::task::spawn_local;
use tokio::time::{Instant, interval, sleep, timeout};

/// Adds a client of host `a` that retries, and a sink that applies each key once.
fn idempotent(system: &mut System) {
    system.source("client", |input| retry("a", input.id)).sink("out", deduplicate);
}

/// <https://github.com/JasperFx/wolverine/pull/2177>
fn retrying_all_of_a_partly_sent_batch_duplicates_messages(check: Check) {
    async fn send(mut queue: Requests, buggy: bool) -> io::Result<()> {
        let mut sequence = 0;
        loop {
            let mut batch = Vec::from_iter(queue.recv().await);
            while batch.len() < 5
                && let Ok(Some(id)) = timeout(ms(1_000), queue.recv()).await
            {
                batch.push(id);
            }
            let mut sent = 0;
            while let Some(id) = batch.get(sent) {
                if call(["b", "c"][sent % 2], format!("{id} {sequence}")).await.is_ok() {
                    sent += 1;
                    sequence += 1;
                } else {
                    sent = if buggy { 0 } else { sent };
                    sleep(ms(300)).await;
                }
            }
        }
    }
    let pair = pair(Fault::process_crash("c"), |system, buggy| {
        system.host("b", |_| relay()).host("c", |_| relay());
        idempotent(system.host("a", move |host| enqueue(host, move |queue| send(queue, buggy))));
    });
    check.assert(pair, Broken, "1 output is duplicated");
}
written_and_explored!(retrying_all_of_a_partly_sent_batch_duplicates_messages, wide);

/// <https://github.com/kafka-rust/kafka-rust/pull/161>
fn committing_the_last_offset_instead_of_the_next_duplicates_a_message(check: Check) {
    async fn broker(log: Arc<Mutex<Vec<String>>>) -> io::Result<()> {
        serve(async |request| {
            let mut log = log.lock().unwrap();
            let Some(offset) = request.strip_prefix("fetch ") else {
                if !log.contains(&request) {
                    log.push(request);
                }
                return Ok(String::new());
            };
            Ok(log[offset.parse().expect("an offset")..].join(" "))
        })
        .await
    }
    /// Commits an offset together with the number of the next transaction at the sink.
    async fn consume(committed: Arc<Mutex<(u64, u64)>>, buggy: bool) -> io::Result<()> {
        let (mut offset, mut transaction) = *committed.lock().unwrap();
        let mut polls = interval(ms(120));
        loop {
            polls.tick().await;
            for id in retry("a", format!("fetch {offset}")).await?.split_whitespace() {
                retry("out", format!("{id} {transaction}")).await?;
                offset += 1;
                transaction += 1;
                *committed.lock().unwrap() = (if buggy { offset - 1 } else { offset }, transaction);
            }
        }
    }
    let pair = pair(Fault::process_crash("consumer"), |system, buggy| {
        system.host("a", |host| broker(host.kept()));
        idempotent(system.host("consumer", move |host| consume(host.kept(), buggy)));
    });
    check.assert(pair, Broken, "1 output is duplicated");
}
written_and_explored!(committing_the_last_offset_instead_of_the_next_duplicates_a_message, wide);

/// <https://github.com/openark/orchestrator/issues/88>
fn promoting_a_replica_discards_its_relay_log(check: Check) {
    async fn replica(host: Host, buggy: bool) -> io::Result<()> {
        let (log, mut entries) = Queue::open(&host);
        let promoted: Arc<AtomicBool> = host.kept();
        let is_primary = promoted.clone();
        spawn_local(async move {
            while let Some(entry) = entries.recv().await {
                let (origin, id) = entry.split_once(' ').expect("an origin and an id");
                if !(buggy && origin == "primary" && is_primary.load(Relaxed)) {
                    sleep(ms(100)).await;
                    retry("out", id).await?;
                }
            }
            io::Result::Ok(())
        });
        serve(async |entry| {
            if entry.starts_with("client") {
                promoted.store(true, Relaxed);
            } else if promoted.load(Relaxed) {
                return Err(io::Error::other("the primary was replaced"));
            }
            log.push(entry)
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
            .host("b", move |host| replica(host, buggy))
            .source("client", |input| write(input.id))
            .sink("out", out);
    });
    check.assert(pair.claims(AtLeastOnce), Broken, "6 outputs are missing");
}
written_and_explored!(promoting_a_replica_discards_its_relay_log, wide);

/// <https://github.com/nats-io/nats-server/issues/7302>
fn retries_outlast_a_deduplication_window(check: Check) {
    async fn publish(id: String) -> io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:0").await?;
        for attempts in 0.. {
            socket.send_to(id.as_bytes(), "b:7001").await?;
            if let Ok(Ok(_)) = timeout(ms(30) + backoff(attempts), socket.recv_from(&mut [0])).await
            {
                break;
            }
        }
        Ok(())
    }
    /// Each entry is an id and when it was first seen. The sink applies each entry once. A window
    /// that retries extend would still fail in a long partition, so the corrected one has no end.
    async fn stream(log: Arc<Mutex<Vec<(String, Instant)>>>, buggy: bool) -> io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:7001").await?;
        let mut buffer = [0; 20];
        loop {
            let (length, publisher) = socket.recv_from(&mut buffer).await?;
            let id = String::from_utf8_lossy(&buffer[..length]).into_owned();
            let entry = {
                let mut log = log.lock().unwrap();
                let is_known = |(known, at): &(String, Instant)| {
                    *known == id && !(buggy && at.elapsed() > ms(250))
                };
                log.iter().position(is_known).unwrap_or_else(|| {
                    log.push((id.clone(), Instant::now()));
                    log.len() - 1
                })
            };
            retry("out", format!("{id} {entry}")).await?;
            socket.send_to(&[1], publisher).await?;
        }
    }
    let pair = pair(Fault::partition(Link::one_way("b", "a")), |system, buggy| {
        system.host("a", |host| detach(host, publish));
        idempotent(system.host("b", move |host| stream(host.kept(), buggy)));
    });
    check.assert(pair, Broken, "3 outputs are duplicated");
}
written_and_explored!(retries_outlast_a_deduplication_window, wide);

/// <https://github.com/hazelcast/hazelcast/pull/2425>
fn a_cache_that_missed_an_invalidation_gives_stale_values(check: Check) {
    /// The price only rises.
    async fn database(price: Arc<AtomicU64>) -> io::Result<()> {
        serve(async |request| {
            price.fetch_max(request.parse().unwrap_or(0), Relaxed);
            Ok(price.load(Relaxed).to_string())
        })
        .await
    }
    /// Responds with its incarnation, and the invalidations that this one has received.
    async fn bus(starts: Arc<AtomicU64>) -> io::Result<()> {
        let incarnation = starts.fetch_add(1, Relaxed);
        let mut count = 0;
        serve(async |request| {
            count += u64::from(request == "invalidate");
            Ok(format!("{incarnation} {count}"))
        })
        .await
    }
    async fn poll() -> Option<(u64, u64)> {
        let response = call("bus", "poll").await.ok()?;
        let (incarnation, count) = response.split_once(' ')?;
        incarnation.parse().ok().zip(count.parse().ok())
    }
    /// The output is the price that the client set before its order, or a stale one.
    async fn shop(buggy: bool) -> io::Result<()> {
        let mut cached: Option<((u64, u64), u64)> = None;
        serve(async |id| {
            let now = poll().await;
            let valid = cached.zip(now).filter(
                |((then, _), now)| {
                    if buggy { now.1 <= then.1 } else { now == then }
                },
            );
            let price = match valid {
                Some(((_, price), _)) => price,
                None => {
                    let price = retry("database", "get").await?.parse().expect("a price");
                    cached = now.map(|now| (now, price)).or(cached);
                    price
                }
            };
            let least = id.parse::<u64>().expect("an id") / 16 * 16;
            retry("out", format!("{id} {}", price.min(least))).await
        })
        .await
    }
    async fn order(id: u64, published: Arc<tokio::sync::Mutex<Option<u64>>>) -> io::Result<String> {
        let mut published = published.lock().await;
        let price = id / 16 * 16;
        if *published < Some(price) {
            retry("database", price).await?;
            retry("bus", "invalidate").await?;
            *published = Some(price);
        }
        drop(published);
        retry("a", id).await
    }
    let pair = pair(Fault::process_crash("bus"), |system, buggy| {
        let published = Arc::default();
        system.host("database", |host| database(host.kept())).host("bus", |host| bus(host.kept()));
        system.host("a", move |_| shop(buggy));
        system.source("client", move |input| order(input.id, Arc::clone(&published)));
        system.sink("out", out);
    });
    check.assert(pair.may_duplicate(), Broken, "16 outputs are wrong");
}
written_and_explored!(a_cache_that_missed_an_invalidation_gives_stale_values, wide);

/// <https://github.com/eclipse-paho/paho.mqtt.python/issues/24>
fn an_in_flight_window_that_is_not_reset_stops_publishing(check: Check) {
    async fn publish(mut queue: Requests, buggy: bool) -> io::Result<()> {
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
        retrying(system.host("a", move |host| enqueue(host, move |queue| publish(queue, buggy))));
    });
    check.assert(pair.claims(AtLeastOnce), Broken, "37 outputs are missing");
}
written_and_explored!(an_in_flight_window_that_is_not_reset_stops_publishing, wide);

/// <https://github.com/CorfuDB/CorfuDB/issues/433>
fn a_new_segment_without_a_directory_fsync_loses_writes(check: Check) {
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
            let mut segment = fs::File::create("new").await?;
            segment.write_all(id.as_bytes()).await?;
            segment.flush().await?;
            segment.sync_all().await?;
            fs::rename("new", format!("{segments}.log")).await?;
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
    check.assert(pair.claims(AtLeastOnce), Broken, "2 outputs are missing");
}
written_and_explored!(a_new_segment_without_a_directory_fsync_loses_writes, wide);

/// <https://github.com/maxcountryman/underway/pull/111>
fn a_resumed_worker_without_fencing_completes_tasks_twice(check: Check) {
    /// The current token of each task; `None` once it is complete.
    type Leases = Arc<Mutex<BTreeMap<String, Option<u64>>>>;
    async fn dispatch(id: String, leases: Leases) -> Option<()> {
        loop {
            let token = {
                let mut leases = leases.lock().unwrap();
                let token = leases.entry(id.clone()).or_insert(Some(0)).as_mut()?;
                *token += 1;
                *token
            };
            if call("worker", format!("{id} {token}")).await.is_err() {
                sleep(backoff(token) - backoff(0)).await;
            }
        }
    }
    /// The queue holds tasks, "ID", and their completions, "ID TOKEN".
    async fn queue(host: Host, buggy: bool) -> io::Result<()> {
        let (queue, mut entries) = Queue::open(&host);
        let leases = host.kept::<Leases>();
        spawn_local(async move {
            while let Some(entry) = entries.recv().await {
                match entry.split_once(' ') {
                    Some((id, _)) => drop(spawn_local(retry("out", format!("{id} {entry}")))),
                    None => drop(spawn_local(dispatch(entry, host.kept()))),
                }
            }
        });
        serve(async |request| {
            if let Some((id, token)) = request.split_once(' ') {
                let mut leases = leases.lock().unwrap();
                if !buggy && leases[id] != token.parse().ok() {
                    return Err(io::Error::other("the lease has expired"));
                }
                leases.insert(id.to_string(), None);
            }
            queue.push(request)
        })
        .await
    }
    let pair = pair(Fault::pause("worker"), |system, buggy| {
        system.host("worker", |_| serve(async |task| call("a", task).await));
        idempotent(system.host("a", move |host| queue(host, buggy)));
    });
    check.assert(pair, Broken, "3 outputs are duplicated");
}
written_and_explored!(a_resumed_worker_without_fencing_completes_tasks_twice, wide);

/// <https://github.com/apache/shenyu/issues/6413>
fn retrying_with_a_consumed_body_gives_empty_values(check: Check) {
    async fn forward(id: String, buggy: bool) -> io::Result<()> {
        let mut body = format!("body of {id}");
        let mut attempts = 0;
        while call("b", format!("{id} {body}")).await.is_err() {
            if buggy {
                body.clear();
            }
            attempts += 1;
            sleep(backoff(attempts)).await;
        }
        Ok(())
    }
    let pair = pair(Fault::process_crash("b"), |system, buggy| {
        system.host("b", |_| relay());
        retrying(system.host("a", move |host| detach(host, move |id| forward(id, buggy))));
    });
    check.assert(pair.claims(AtLeastOnce), Broken, "8 outputs are wrong");
}
written_and_explored!(retrying_with_a_consumed_body_gives_empty_values, wide);

/// <https://github.com/google/trillian/issues/420>
fn a_cached_statement_fails_forever_after_a_database_restart(check: Check) {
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
    check.assert(pair.may_duplicate(), Broken, "never recovered");
}
written_and_explored!(a_cached_statement_fails_forever_after_a_database_restart, wide);
