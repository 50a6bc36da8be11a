//! A JSON client on hyper, and the server that reports a backend's outputs.

use aftermath::Sink;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{Method, Request, Response, StatusCode, header};
use axum::routing::post;
use axum::{Json, Router};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper_util::client::legacy::{self, connect::HttpConnector};
use hyper_util::rt::TokioExecutor;
use serde_json::Value as JsonValue;
use std::io;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

/// A client that keeps its connections open between requests.
#[derive(Clone)]
pub struct Client(legacy::Client<HttpConnector, Full<Bytes>>);

impl Client {
    pub fn new() -> Client {
        Client(legacy::Client::builder(TokioExecutor::new()).build_http())
    }

    pub async fn get(&self, url: &str) -> io::Result<JsonValue> {
        self.send(request(Method::GET, url, JsonValue::Null)).await
    }

    pub async fn post(&self, url: &str, body: impl Into<JsonValue>) -> io::Result<JsonValue> {
        self.send(request(Method::POST, url, body.into())).await
    }

    /// Posts an id once, and gives up after half a second.
    pub async fn try_deliver(&self, url: &str, id: u64) -> io::Result<()> {
        timeout(Duration::from_millis(500), self.post(url, id)).await??;
        Ok(())
    }

    /// Posts an id until the server has accepted it.
    pub async fn deliver(&self, url: &str, id: u64) {
        while self.try_deliver(url, id).await.is_err() {
            sleep(Duration::from_millis(200)).await;
        }
    }

    async fn send(&self, request: Request<Full<Bytes>>) -> io::Result<JsonValue> {
        read_json(self.0.request(request).await.map_err(io::Error::other)?).await
    }
}

pub fn request(method: Method, url: &str, body: JsonValue) -> Request<Full<Bytes>> {
    let bytes = if body.is_null() { Bytes::new() } else { body.to_string().into() };
    Request::builder()
        .method(method)
        .uri(url)
        .header(header::CONTENT_TYPE, "application/json")
        .body(Full::new(bytes))
        .expect("the tests have valid URLs")
}

/// Returns the body of a successful response, or null if it is empty.
pub async fn read_json(response: Response<Incoming>) -> io::Result<JsonValue> {
    let status = response.status();
    let body = response.collect().await.map_err(io::Error::other)?.to_bytes();
    if !status.is_success() {
        return Err(io::Error::other(status.to_string()));
    }
    if body.is_empty() {
        return Ok(JsonValue::Null);
    }
    Ok(serde_json::from_slice(&body)?)
}

pub fn internal_error<E>(_: E) -> StatusCode {
    StatusCode::INTERNAL_SERVER_ERROR
}

pub async fn serve(app: Router) -> io::Result<()> {
    axum::serve(TcpListener::bind("0.0.0.0:80").await?, app).await
}

/// The sink of a backend that calls another server: reports each id that is posted to it.
pub async fn receiver(sink: Sink) -> io::Result<()> {
    async fn receive(State(sink): State<Sink>, Json(id): Json<u64>) {
        sink.output(id, "received");
        sleep(Duration::from_millis(10)).await;
    }
    serve(Router::new().route("/", post(receive)).with_state(sink)).await
}
