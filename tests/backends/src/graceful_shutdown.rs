//! A mailer on axum that queues mails in memory, and promises to send them across a deployment.
//!
//! On SIGTERM both versions finish their open requests. The buggy one then returns from `main`,
//! and drops the queue. Neither claims to survive a crash, so only `process-stop` is explored.

use crate::support::http::{Client, internal_error, receiver};
use crate::support::{DRAIN, Version, aimed, assert_broken};
use aftermath::{Explored, Guarantee, Scenario, System};
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use std::io;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

async fn enqueue(
    State(queue): State<mpsc::Sender<u64>>,
    Json(mail): Json<u64>,
) -> Result<StatusCode, StatusCode> {
    queue.send(mail).await.map_err(internal_error)?;
    Ok(StatusCode::ACCEPTED)
}

/// Sends the mails in turn, until the queue is closed and empty.
async fn work(mut mails: mpsc::Receiver<u64>) {
    let client = Client::new();
    while let Some(mail) = mails.recv().await {
        client.deliver("http://provider/", mail).await;
    }
}

#[tokio::main]
async fn run(version: Version) -> io::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let (queue, mails) = mpsc::channel(100);
    let worker = tokio::spawn(work(mails));
    let app = Router::new().route("/mails", post(enqueue)).with_state(queue);
    axum::serve(TcpListener::bind("0.0.0.0:80").await?, app)
        .with_graceful_shutdown(async move {
            terminate.recv().await;
        })
        .await?;
    if version == Version::Correct {
        worker.await?;
    }
    Ok(())
}

async fn submit(mail: u64) -> io::Result<()> {
    Client::new().deliver("http://mailer/mails", mail).await;
    Ok(())
}

fn explore(version: Version) -> Explored {
    let system = move |system: &mut System| {
        system
            .fresh_globals()
            .program("mailer", move |_| run(version))
            .source("shop", |input| submit(input.id))
            .sink("provider", receiver);
    };
    Scenario::service("mailer", system)
        .claims(Guarantee::AtLeastOnce)
        .inputs(30, 20)
        .drain_within(DRAIN)
        .explore(aimed().only(&["process-stop"]))
}

#[test]
fn buggy_loses_queued_mails() {
    assert_broken(&explore(Version::Buggy), "never arrived");
}

#[test]
fn correct_holds() {
    explore(Version::Correct).assert_held();
}
