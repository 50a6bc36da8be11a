//! Services that must shut down gracefully, beside their corrected versions. These keep
//! acknowledged inputs in memory and survive nothing but a grace period, so they are explored
//! under `process-stop` alone.

use super::pair::{assert_told_apart, check_written, pair};
use super::{ms, relay, retry, retrying, serve, under};
use aftermath::Guarantee::AtLeastOnce;
use aftermath::Scenario;
use aftermath::Status::Broken;
use aftermath::builder::Fault;
use std::io;
use tokio::signal::ctrl_c;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc::unbounded_channel;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep_until};

/// Acknowledges at once and sends 70 ms later. After `shutdown`, it sends what it still has.
async fn buffer(shutdown: impl Future) -> io::Result<()> {
    let (queue, mut queued) = unbounded_channel::<(Instant, String)>();
    let sender = spawn_local(async move {
        while let Some((due, id)) = queued.recv().await {
            sleep_until(due).await;
            retry("out", id).await?;
        }
        io::Result::Ok(())
    });
    let accept = serve(async move |id| {
        queue.send((Instant::now() + ms(70), id)).map_err(io::Error::other)?;
        Ok(String::new())
    });
    tokio::select! {
        result = accept => result?,
        _ = shutdown => {}
    }
    sender.await?
}

#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
fn a_server_that_also_waits_for_ctrl_c_holds() {
    let server = Scenario::service("server", |system| {
        retrying(system.host("a", |_| async {
            tokio::select! {
                result = relay() => result,
                result = ctrl_c() => result,
            }
        }));
    });
    under(Fault::process_crash("a"), server).run().assert_held();
}

#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
fn a_buffer_that_is_flushed_only_on_ctrl_c_is_lost_on_sigterm() {
    let pair = pair(Fault::process_stop("a", ms(1_000)), |system, buggy| {
        retrying(system.host("a", move |_| async move {
            if buggy {
                return buffer(ctrl_c()).await;
            }
            buffer(signal(SignalKind::terminate())?.recv()).await
        }));
    });
    let pair = pair.claims(AtLeastOnce);
    check_written(&pair.written(), Broken, "2 outputs are missing");
    assert_told_apart(&pair.unwritten(), &["process-stop"]);
}

#[test]
fn a_shutdown_that_outlasts_the_grace_period_is_killed() {
    let pair = pair(Fault::process_stop("a", ms(1_000)), |system, buggy| {
        retrying(system.host("a", move |host| async move {
            let stopped = host.terminated();
            buffer(async {
                stopped.await;
                // The bug: it goes on accepting until a load balancer has noticed.
                tokio::time::sleep(ms(if buggy { 5_000 } else { 0 })).await;
            })
            .await
        }));
    });
    let pair = pair.claims(AtLeastOnce);
    check_written(&pair.written(), Broken, "2 outputs are missing");
    assert_told_apart(&pair.unwritten(), &["process-stop"]);
}
