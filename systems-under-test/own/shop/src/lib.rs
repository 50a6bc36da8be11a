//! A shop that takes orders over HTTP and charges each through a bank. A client that gets no
//! response retries, so charging must be idempotent.

mod client;

pub use client::buy;

use aftermath_net::fs::{self, File};
use axum::Router;
use axum::extract::{Path, State};
use axum::http::{Method, StatusCode};
use axum::routing::post;
use client::{Error, ask};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use tokio::sync::OnceCell;

/// The design decisions that the shop's guarantee depends on.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    pub orders: Orders,
    /// The charge completes even if the client disconnects. Otherwise axum cancels the handler, and
    /// the shop never records that it called the bank.
    pub finishes: bool,
    /// The shop keeps receipts on its disk, and without one first asks the bank whether the order
    /// was charged. Otherwise a restarted shop charges again for orders that it has forgotten.
    pub checks: bool,
}

/// How the shop handles a retried order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Orders {
    /// The retry is treated as a new order.
    Forgotten,
    /// The retry is not charged if the first charge has succeeded.
    LookedUp,
    /// The retry waits for the first charge.
    Awaited,
}

#[derive(Clone)]
struct Shop {
    settings: Settings,
    charges: Arc<Mutex<BTreeMap<u64, Arc<OnceCell<()>>>>>,
}

/// Runs the shop forever.
pub async fn serve(settings: Settings) -> io::Result<()> {
    let shop = Shop { settings, charges: Arc::default() };
    let app = Router::new().route("/orders/{order}", post(take)).with_state(shop);
    axum::serve(aftermath_net::net::TcpListener::bind("0.0.0.0:80").await?, app).await
}

async fn take(State(shop): State<Shop>, Path(order): Path<u64>) -> StatusCode {
    let finishes = shop.settings.finishes;
    let charge = async move { shop.charge(order).await };
    let charged = if finishes { tokio::spawn(charge).await.unwrap_or(false) } else { charge.await };
    if charged { StatusCode::OK } else { StatusCode::BAD_GATEWAY }
}

impl Shop {
    /// Returns whether the order is charged.
    async fn charge(&self, order: u64) -> bool {
        let charge = Arc::clone(self.charges.lock().unwrap().entry(order).or_default());
        match self.settings.orders {
            Orders::Forgotten => self.settle(order).await.is_ok(),
            Orders::LookedUp => {
                charge.initialized()
                    || self.settle(order).await.is_ok_and(|()| charge.set(()).is_ok())
            }
            Orders::Awaited => charge.get_or_try_init(|| self.settle(order)).await.is_ok(),
        }
    }

    /// Has the bank charge an order. A receipt is written only after the charge, so one that is
    /// lost or incomplete does no harm.
    async fn settle(&self, order: u64) -> Result<(), Error> {
        if !self.settings.checks {
            return request_charge(order).await;
        }
        let receipt = format!("receipt-{order}");
        if fs::try_exists(&receipt).await? {
            return Ok(());
        }
        if ask(Method::GET, "bank", format!("/charges/{order}")).await? != StatusCode::OK {
            request_charge(order).await?;
        }
        fs::write(&receipt, "charged\n").await?;
        File::open(&receipt).await?.sync_all().await?;
        Ok(File::open(".").await?.sync_all().await?)
    }
}

async fn request_charge(order: u64) -> Result<(), Error> {
    match ask(Method::POST, "bank", format!("/charges/{order}")).await? {
        StatusCode::OK => Ok(()),
        status => Err(status.to_string().into()),
    }
}
