//! Services that must shut down gracefully, beside their corrected versions. These keep
//! acknowledged inputs in memory and survive nothing but a grace period, so they are explored
//! under `process-stop` alone.

use super::pair::{Check, Pair, assert_told_apart, check_written, pair, written_and_explored};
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

/// Asserts that the buggy variant loses its buffer when it is stopped, and the corrected one not.
#[track_caller]
fn assert_only_the_bug_loses(check: Check, pair: Pair) {
    let pair = pair.claims(AtLeastOnce);
    match check {
        Check::Written => _ = check_written(&pair.written(), Broken, "2 outputs are missing"),
        Check::Explored => assert_told_apart(&pair.unwritten(), &["process-stop"]),
    }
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

fn a_buffer_that_is_flushed_only_on_ctrl_c_is_lost_on_sigterm(check: Check) {
    let pair = pair(Fault::process_stop("a", ms(1_000)), |system, buggy| {
        retrying(system.host("a", move |_| async move {
            if buggy {
                return buffer(ctrl_c()).await;
            }
            buffer(signal(SignalKind::terminate())?.recv()).await
        }));
    });
    assert_only_the_bug_loses(check, pair);
}
written_and_explored!(
    #[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
    a_buffer_that_is_flushed_only_on_ctrl_c_is_lost_on_sigterm,
    wide
);

fn a_shutdown_that_outlasts_the_grace_period_is_killed(check: Check) {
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
    assert_only_the_bug_loses(check, pair);
}
written_and_explored!(a_shutdown_that_outlasts_the_grace_period_is_killed, wide);
