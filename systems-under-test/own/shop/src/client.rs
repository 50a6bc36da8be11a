//! The client of the shop, and the HTTP request that shop and client make.

use aftermath_net::net::TcpStream;
use http_body_util::{BodyExt, Empty};
use hyper::body::Bytes;
use hyper::client::conn::http1::handshake;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use std::time::Duration;
use tokio::time::{sleep, timeout};

pub(crate) type Error = Box<dyn std::error::Error + Send + Sync>;

/// Places an order, and retries if the shop does not respond.
pub async fn buy(order: u64) -> Result<(), Error> {
    for _ in 0..15 {
        let asked = ask(Method::POST, "shop", format!("/orders/{order}"));
        if let Ok(Ok(StatusCode::OK)) = timeout(Duration::from_millis(500), asked).await {
            return Ok(());
        }
        sleep(Duration::from_millis(100)).await;
    }
    Err("the shop does not answer".into())
}

/// Sends a request without a body.
pub(crate) async fn ask(method: Method, host: &str, path: String) -> Result<StatusCode, Error> {
    let stream = TcpStream::connect((host, 80)).await?;
    let (mut server, connection) = handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let request = Request::builder().method(method).uri(path).header("host", host);
    let answer = server.send_request(request.body(Empty::<Bytes>::new())?).await?;
    let status = answer.status();
    answer.into_body().collect().await?;
    Ok(status)
}
