//! Services with one bug each, beside their corrected versions.

use super::pair::{Check, assert_found, assert_not_accused, pair, written_and_explored};
use super::queue::detach;
use super::{assert_verdict, call, deduplicate, impatient, ms, relay, retry, retrying, serve};
use aftermath::Guarantee::{AtLeastOnce, AtMostOnce};
use aftermath::Status::{Broken, Held, Inconclusive};
use aftermath::builder::{Fault, Link};
use aftermath::fs;
use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex};
use tokio::task::spawn_local;
use tokio::time::sleep;

/// Whether an earlier process of this host has run.
async fn is_restart() -> io::Result<bool> {
    let exists = fs::try_exists("pid").await?;
    fs::write("pid", "1").await?;
    Ok(exists)
}

fn crash() -> Fault {
    Fault::process_crash("a")
}

fn restart_waits_for_a_stale_lock(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        retrying(system.host("a", move |_| async move {
            while is_restart().await? && buggy {
                sleep(ms(100)).await;
            }
            relay().await
        }));
    });
    check.assert_with(pair.may_duplicate(), Broken, "the service never recovered", |buggy| {
        assert_eq!((buggy.refused, buggy.inputs), (Some(37), Some(50)));
    });
}
written_and_explored!(restart_waits_for_a_stale_lock, wide);

/// <https://github.com/rethinkdb/rethinkdb/issues/36>
fn restart_exits_because_of_its_pid_file(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        impatient(system.host("a", move |_| async move {
            if is_restart().await? && buggy {
                return Err(io::Error::other("already running"));
            }
            relay().await
        }));
    });
    check.assert(pair.may_duplicate(), Broken, "host a failed to recover");
}
written_and_explored!(restart_exits_because_of_its_pid_file, wide);

/// <https://github.com/prometheus/prometheus/issues/4058>, on a host that clients do not need.
fn standby_panics_on_metadata_that_was_not_synced(check: Check) {
    let pair = pair(Fault::power_loss("b"), |system, buggy| {
        retrying(system.host("a", |_| relay()).host("b", move |_| async move {
            if !fs::try_exists("meta").await? {
                fs::write("meta.new", "7").await?;
                if !buggy {
                    fs::File::open("meta.new").await?.sync_all().await?;
                }
                fs::rename("meta.new", "meta").await?;
                fs::File::open("/").await?.sync_all().await?;
            }
            fs::read_to_string("meta").await?.parse::<u8>().expect("corrupt metadata");
            relay().await
        }));
    });
    match check {
        Check::Written => {
            // Under some seeds the unsynced data survives.
            let results = pair.written().seeds(0..6).run();
            let (buggy, corrected) = results.records().split_at(6);
            corrected.iter().for_each(|run| assert_verdict(run, Held, ""));
            let failure =
                buggy.iter().find(|run| run.status != Held).expect("one seed loses the data");
            assert_verdict(failure, Broken, "corrupt metadata");
        }
        Check::Explored => {
            let pair = pair.may_duplicate().unwritten();
            assert_found(&pair, &[], Broken);
            assert_not_accused(&pair, &[]);
        }
    }
}
written_and_explored!(standby_panics_on_metadata_that_was_not_synced, wide);

fn restart_hangs_or_outlasts_the_inputs(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        impatient(system.host("a", move |_| async move {
            if is_restart().await? {
                sleep(ms(if buggy { 86_400_000 } else { 45_000 })).await;
            }
            relay().await
        }));
    });
    check.assert(pair.may_duplicate(), Broken, "were rejected");
}
written_and_explored!(restart_hangs_or_outlasts_the_inputs, wide);

fn restart_serves_a_few_requests_and_stops(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        impatient(system.host("a", move |_| async move {
            let mut permits = 0..if is_restart().await? && buggy { 5 } else { u32::MAX };
            serve(async |request| {
                permits.next().ok_or(io::Error::other("pool exhausted"))?;
                call("out", request).await
            })
            .await
        }));
    });
    check.assert(pair.may_duplicate(), Broken, "never recovered");
}
written_and_explored!(restart_serves_a_few_requests_and_stops, wide);

/// At most once allows losses, but not the loss of everything that follows a fault.
fn circuit_breaker_never_closes(check: Check) {
    let pair = pair(Fault::partition(Link::between("a", "out")), |system, buggy| {
        impatient(system.host("a", move |_| {
            let mut is_open = false;
            serve(async move |request| {
                is_open = is_open || (call("out", request).await.is_err() && buggy);
                Ok(String::new())
            })
        }));
    });
    check.assert(pair.claims(AtMostOnce), Broken, "accepted and had no output");
}
written_and_explored!(circuit_breaker_never_closes, wide);

fn drops_inputs_without_a_fault(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        retrying(system.host("a", move |_| {
            serve(
                async move |id| {
                    if buggy && id.ends_with('7') { Ok(id) } else { call("out", id).await }
                },
            )
        }));
    });
    let reason = "5 accepted inputs had no output even without a fault (7, 17, 27, …); if that is \
                  intended, set `filters = true`";
    check.assert(pair.may_duplicate(), Inconclusive, reason);
}
written_and_explored!(drops_inputs_without_a_fault, wide);

fn filter_is_forgotten_after_a_restart(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        retrying(system.host("a", move |_| async move {
            let filters = !(is_restart().await? && buggy);
            serve(
                async |id| {
                    if filters && id.ends_with('9') { Ok(id) } else { call("out", id).await }
                },
            )
            .await
        }));
    });
    check.assert(pair.may_duplicate().filters(), Broken, "4 outputs are unexpected");
}
written_and_explored!(filter_is_forgotten_after_a_restart, wide);

fn invents_ids_with_and_without_a_fault(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        retrying(system.host("a", move |_| {
            serve(async move |id| {
                if buggy && id.ends_with('0') {
                    call("out", format!("1000{id}")).await?;
                }
                call("out", id).await
            })
        }));
    });
    check.assert_with(pair.may_duplicate(), Broken, "ids that had not been sent", |buggy| {
        assert_eq!((buggy.counts.expected, buggy.counts.unexpected), (50, 5));
    });
}
written_and_explored!(invents_ids_with_and_without_a_fault, wide);

fn outbox_gives_up_or_retries_after_a_long_backoff(check: Check) {
    let pair = pair(Fault::partition(Link::between("a", "out")), |system, buggy| {
        retrying(system.host("a", move |host| {
            detach(host, move |id| async move {
                while call("out", &id).await.is_err() && !buggy {
                    sleep(ms(120_000)).await;
                }
                Ok(())
            })
        }));
    });
    check.assert(pair.claims(AtLeastOnce), Broken, "outputs are missing");
}
written_and_explored!(outbox_gives_up_or_retries_after_a_long_backoff, wide);

/// Every output has arrived long before the retry repeats one.
fn retry_after_a_minute_is_not_deduplicated(check: Check) {
    let pair = pair(Fault::pause("b"), |system, buggy| {
        system.host("a", |host| {
            detach(host, |id| async move {
                while call("b", &id).await.is_err() {
                    sleep(ms(60_000)).await;
                }
                Ok(())
            })
        });
        // The sink applies each entry of the ledger once.
        system.host("b", move |host| {
            let ledger: Arc<Mutex<Vec<String>>> = host.kept();
            serve(async move |id| {
                let entry = {
                    let mut ledger = ledger.lock().unwrap();
                    if buggy || !ledger.contains(&id) {
                        ledger.push(id.clone());
                    }
                    ledger.iter().rposition(|known| *known == id).expect("it was added")
                };
                retry("out", format!("{id} {entry}")).await
            })
        });
        system.source("client", |input| retry("a", input.id)).sink("out", deduplicate);
    });
    check.assert(pair, Broken, " duplicated");
}
written_and_explored!(retry_after_a_minute_is_not_deduplicated, wide);

/// Both exit on a disk error, which is correct. Only one can start afterwards.
fn fail_stop_leaves_a_lock_behind(check: Check) {
    let pair = pair(Fault::storage_refuse("a", 1.0), |system, buggy| {
        retrying(system.host("a", move |_| async move {
            assert!(!(is_restart().await? && buggy), "locked");
            serve(async |id| {
                fs::write("log", &id).await.expect("the log is written");
                fs::File::open("log").await?.sync_all().await.expect("the log is synced");
                call("out", id).await
            })
            .await
        }));
    });
    check.assert(pair.may_duplicate(), Broken, "locked");
}
written_and_explored!(fail_stop_leaves_a_lock_behind, wide);

fn batch_sums_are_kept_in_memory(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        retrying(system.host("a", move |host| {
            let ids: Arc<Mutex<BTreeSet<u64>>> = if buggy { Arc::default() } else { host.kept() };
            serve(async move |request| {
                let id = request.parse::<u64>().expect("an id");
                let first = id / 10 * 10;
                ids.lock().unwrap().insert(id);
                let batch = Vec::from_iter(ids.lock().unwrap().range(first..first + 10).copied());
                if batch.len() == 10 {
                    call("out", format!("{first} {}", batch.iter().sum::<u64>())).await?;
                }
                Ok(request)
            })
        }));
    });
    check.assert(pair.may_duplicate().aggregates(), Broken, "1 output is missing");
}
written_and_explored!(batch_sums_are_kept_in_memory, wide);

fn one_of_two_shards_hangs_on_restart(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        system.host("b", |_| relay()).host("a", move |_| async move {
            if is_restart().await? && buggy {
                std::future::pending::<()>().await;
            }
            relay().await
        });
        system.source("client", |input| call(["a", "b"][input.id as usize % 2], input.id));
        system.sink("out", super::out);
    });
    check.assert(pair.may_duplicate(), Inconclusive, "served only in part (of 10, 5 accepted");
}
written_and_explored!(one_of_two_shards_hangs_on_restart, wide);

/// Both hosts restart in the same millisecond, and both variants exit when they are idle.
fn recovery_task_panics_long_after_the_last_output(check: Check) {
    let pair = pair(Fault::process_crash(["a", "b"]), |system, buggy| {
        retrying(system.host("b", |_| relay()).host("a", move |_| async move {
            let fails = is_restart().await? && buggy;
            spawn_local(async move {
                sleep(ms(10_000)).await;
                assert!(!fails, "index out of date");
            });
            tokio::time::timeout(ms(30_000), relay()).await?
        }));
    });
    check.assert_with(pair.may_duplicate(), Broken, "index out of date", |buggy| {
        assert_eq!(buggy.reasons.len(), 1);
    });
}
written_and_explored!(recovery_task_panics_long_after_the_last_output, wide);

/// Host `b` exits whenever `a` is unreachable, and `a` is slow to start.
fn dependent_host_is_restarted_by_its_supervisor(check: Check) {
    let pair = pair(crash(), |system, buggy| {
        system.host("a", |_| async {
            sleep(ms(400)).await;
            relay().await
        });
        retrying(system.host("b", move |_| async move {
            if !fs::try_exists("pid").await? {
                sleep(ms(450)).await;
                fs::write("pid", "1").await?;
            } else if buggy {
                return Err(io::Error::other("already running"));
            }
            loop {
                aftermath::net::TcpStream::connect("a:7000").await?;
                sleep(ms(200)).await;
            }
        }));
    });
    check.assert(pair.may_duplicate(), Broken, "already running");
}
written_and_explored!(dependent_host_is_restarted_by_its_supervisor, wide);
