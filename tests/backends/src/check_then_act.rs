//! A box office on axum and a multi-thread runtime, with its seats behind a `parking_lot` lock.
//!
//! The buggy version finds a free seat under the read lock, and takes it under the write lock. No
//! `await` lies between the two, so only two threads can sell one seat twice.

use crate::support::http::{Client, serve};
use crate::support::{DRAIN, Version, aimed, assert_broken, file, short};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Explored, Scenario, System};
use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use parking_lot::RwLock;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

const FILE: &str = "show.json";

struct BoxOffice {
    version: Version,
    show: u64,
    sold: RwLock<BTreeSet<u64>>,
}

fn first_free(sold: &BTreeSet<u64>) -> u64 {
    sold.last().map_or(0, |last| last + 1)
}

/// Sells a ticket, which is a show and a seat.
async fn sell(State(office): State<Arc<BoxOffice>>) -> Json<[u64; 2]> {
    let seat = match office.version {
        Version::Buggy => {
            let seat = first_free(&office.sold.read());
            office.sold.write().insert(seat);
            seat
        }
        Version::Correct => {
            let mut sold = office.sold.write();
            let seat = first_free(&sold);
            sold.insert(seat);
            seat
        }
    };
    Json([office.show, seat])
}

#[tokio::main]
async fn run(version: Version) -> io::Result<()> {
    // Each process sells a new show, so the sold seats need not be durable.
    let show = file::load::<u64>(FILE)? + 1;
    file::save(FILE, &show)?;
    let office = Arc::new(BoxOffice { version, show, sold: RwLock::default() });
    serve(Router::new().route("/tickets", post(sell)).with_state(office)).await
}

async fn perform(client: Client, _: Call) -> Result<Value, ClientError> {
    Ok(Value::from_json(&client.post("http://office/tickets", ()).await?))
}

fn explore(version: Version) -> Explored {
    let system = move |system: &mut System| {
        system.fresh_globals().program("office", move |_| run(version));
        system.clients("client", 4, |_| {
            let client = Client::new();
            move |call| perform(client.clone(), call)
        });
    };
    Scenario::service("tickets", system)
        .workload(short(Model::UniqueIds))
        .drain_within(DRAIN)
        .explore(aimed())
}

#[test]
fn buggy_sells_a_seat_twice() {
    assert_broken(&explore(Version::Buggy), "got an id that another call got too");
}

#[test]
fn correct_holds() {
    explore(Version::Correct).assert_held();
}
