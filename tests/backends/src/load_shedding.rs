//! A proxy on axum, with a middleware that rejects requests while too many are in flight.
//!
//! hyper drops a handler whose client hangs up. The buggy version frees its slot only after the
//! handler has returned, so each such client leaks one, until the proxy rejects every request.

use crate::support::http::{Client, receiver, serve};
use crate::support::{DRAIN, Version, aimed, assert_broken};
use aftermath::{Explored, Guarantee, Scenario, System};
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::post;
use axum::{Json, Router};
use std::io;
use std::sync::Arc;
use tokio::sync::Semaphore;

const SLOTS: usize = 10;

struct Limit {
    version: Version,
    slots: Semaphore,
}

async fn shed_load(
    State(limit): State<Arc<Limit>>,
    request: Request,
    next: Next,
) -> Result<Response, StatusCode> {
    let slot = limit.slots.try_acquire().map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
    if limit.version == Version::Correct {
        return Ok(next.run(request).await);
    }
    slot.forget();
    let response = next.run(request).await;
    limit.slots.add_permits(1);
    Ok(response)
}

async fn forward(State(client): State<Client>, Json(order): Json<u64>) -> StatusCode {
    match client.try_deliver("http://warehouse/", order).await {
        Ok(()) => StatusCode::OK,
        Err(_) => StatusCode::BAD_GATEWAY,
    }
}

async fn run(version: Version) -> io::Result<()> {
    let limit = Arc::new(Limit { version, slots: Semaphore::new(SLOTS) });
    let app = Router::new()
        .route("/orders", post(forward))
        .layer(from_fn_with_state(limit, shed_load))
        .with_state(Client::new());
    serve(app).await
}

async fn place(order: u64) -> io::Result<()> {
    Client::new().deliver("http://proxy/orders", order).await;
    Ok(())
}

fn explore(version: Version) -> Explored {
    let system = move |system: &mut System| {
        system
            .fresh_globals()
            .host("proxy", move |_| run(version))
            .source("shop", |input| place(input.id))
            .sink("warehouse", receiver);
    };
    Scenario::service("orders", system)
        .claims(Guarantee::AtLeastOnce)
        .inputs(30, 20)
        .drain_within(DRAIN)
        .explore(aimed())
}

#[tokio::test(flavor = "multi_thread")]
async fn buggy_rejects_every_request_in_the_end() {
    assert_broken(&explore(Version::Buggy), "never recovered");
}

#[tokio::test(flavor = "multi_thread")]
async fn correct_holds() {
    explore(Version::Correct).assert_held();
}
