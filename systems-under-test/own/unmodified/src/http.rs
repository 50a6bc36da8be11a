//! Orders over HTTP, with axum and reqwest.

use crate::{Result, WORK};
use axum::extract::Path;
use axum::http::StatusCode;
use axum::{Router, routing::post};
use reqwest::Client;
use tokio::net::TcpListener;
use tokio::time::sleep;

/// A client with a connection pool that ignores the proxy settings of the environment.
pub fn client() -> Client {
    Client::builder().no_proxy().build().expect("it needs no certificates")
}

pub async fn order(client: Client, host: &str, id: u64) -> Result<()> {
    client.post(format!("http://{host}/orders/{id}")).send().await?.error_for_status()?;
    Ok(())
}

/// Forwards each order to the backend, and answers when that has.
pub async fn gateway() -> Result<()> {
    let client = client();
    let forward = move |Path(id)| async move {
        order(client, "backend", id).await.map_err(|_| StatusCode::BAD_GATEWAY)
    };
    serve(Router::new().route("/orders/{id}", post(forward))).await
}

pub async fn backend(record: impl Fn(u64) + Clone + Send + Sync + 'static) -> Result<()> {
    let handle = move |Path(id)| async move {
        record(id);
        sleep(WORK).await;
    };
    serve(Router::new().route("/orders/{id}", post(handle))).await
}

async fn serve(app: Router) -> Result<()> {
    Ok(axum::serve(TcpListener::bind("0.0.0.0:80").await?, app).await?)
}
