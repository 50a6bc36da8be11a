//! The shop as a system: its server, a client, and the bank that sees each charge.

use aftermath::net::TcpListener;
use aftermath::{ServiceEntry, Sink, System, service};
use axum::extract::Path;
use axum::http::StatusCode;
use axum::{Router, routing::get};
use shop::{Orders, Settings, buy, serve};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::sleep;

const VARIANTS: [(&str, Settings); 6] = [
    ("forgotten", Settings { orders: Orders::Forgotten, finishes: false, checks: false }),
    ("looked-up", Settings { orders: Orders::LookedUp, finishes: false, checks: false }),
    ("awaited", Settings { orders: Orders::Awaited, finishes: false, checks: false }),
    (
        "looked-up-and-finished",
        Settings { orders: Orders::LookedUp, finishes: true, checks: false },
    ),
    ("awaited-and-finished", Settings { orders: Orders::Awaited, finishes: true, checks: false }),
    ("checked", Settings { orders: Orders::Awaited, finishes: true, checks: true }),
];

/// Reports each charge that the shop requests, and answers whether an order was charged.
async fn bank(sink: Sink) -> std::io::Result<()> {
    let charged: Arc<Mutex<BTreeSet<u64>>> = Arc::default();
    let known = Arc::clone(&charged);
    let check = move |Path(order): Path<u64>| async move {
        let is_charged = known.lock().unwrap().contains(&order);
        if is_charged { StatusCode::OK } else { StatusCode::NOT_FOUND }
    };
    let charge = move |Path(order): Path<u64>| async move {
        charged.lock().unwrap().insert(order);
        // The bank is slow, and completes a charge even if the shop disconnects.
        let charge = async move {
            sleep(Duration::from_millis(200)).await;
            sink.output(order, "charged");
        };
        tokio::spawn(charge).await.unwrap();
    };
    let app = Router::new().route("/charges/{order}", get(check).post(charge));
    axum::serve(TcpListener::bind("0.0.0.0:80").await?, app).await
}

pub fn shop() -> ServiceEntry {
    const NAMES: &[&str] = &{
        let [a, b, c, d, e, f] = VARIANTS;
        [a.0, b.0, c.0, d.0, e.0, f.0]
    };
    let system = |system: &mut System| {
        let variant = VARIANTS.iter().find(|(name, _)| *name == system.variant());
        let settings = variant.expect("the scenario has these variants").1;
        system
            .host("shop", move |_| serve(settings))
            .source("client", |input| buy(input.id))
            .sink("bank", bank);
    };
    ServiceEntry { variants: NAMES, ..service("shop", system) }
}
