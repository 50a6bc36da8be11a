//! A gateway for webhooks on axum, with governor as its rate limiter.
//!
//! The buggy version acknowledges the events that it drops. The usual load is below the limit, so
//! that shows only in the burst after an outage.

use crate::support::http::{Client, receiver, serve};
use crate::support::{DRAIN, Version, aimed, assert_broken};
use aftermath::{Explored, Guarantee, Scenario, System};
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use std::io;
use std::num::NonZeroU32;
use std::sync::Arc;

const PER_SECOND: NonZeroU32 = NonZeroU32::new(40).unwrap();
const BURST: NonZeroU32 = NonZeroU32::new(5).unwrap();

struct Gateway {
    version: Version,
    limiter: DefaultDirectRateLimiter,
    client: Client,
}

async fn forward(State(gateway): State<Arc<Gateway>>, Json(event): Json<u64>) -> StatusCode {
    if gateway.limiter.check().is_err() {
        return match gateway.version {
            Version::Buggy => StatusCode::ACCEPTED,
            Version::Correct => StatusCode::TOO_MANY_REQUESTS,
        };
    }
    match gateway.client.try_deliver("http://subscriber/", event).await {
        Ok(()) => StatusCode::OK,
        Err(_) => StatusCode::BAD_GATEWAY,
    }
}

async fn run(version: Version) -> io::Result<()> {
    let limiter = RateLimiter::direct(Quota::per_second(PER_SECOND).allow_burst(BURST));
    let gateway = Arc::new(Gateway { version, limiter, client: Client::new() });
    serve(Router::new().route("/events", post(forward)).with_state(gateway)).await
}

async fn publish(event: u64) -> io::Result<()> {
    Client::new().deliver("http://gateway/events", event).await;
    Ok(())
}

fn explore(version: Version) -> Explored {
    let system = move |system: &mut System| {
        system
            .fresh_globals()
            .host("gateway", move |_| run(version))
            .source("publisher", |input| publish(input.id))
            .sink("subscriber", receiver);
    };
    Scenario::service("webhooks", system)
        .claims(Guarantee::AtLeastOnce)
        .inputs(30, 20)
        .drain_within(DRAIN)
        .explore(aimed())
}

#[test]
fn buggy_loses_events() {
    assert_broken(&explore(Version::Buggy), "never arrived");
}

#[test]
fn correct_holds() {
    explore(Version::Correct).assert_held();
}
