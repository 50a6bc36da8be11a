//! An API on axum that reaches its database through deadpool, under tower's timeout.
//!
//! A timeout or a client that hangs up cancels the handler, which returns its connection to the
//! pool. The buggy version reuses such a connection, so the next query gets the previous response.

use crate::support::http::{Client, internal_error, serve};
use crate::support::{DRAIN, Version, aimed, assert_broken, short};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Explored, Scenario, System};
use axum::error_handling::HandleErrorLayer;
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{BoxError, Json, Router};
use deadpool::managed::{Manager, Metrics, Pool, RecycleError, RecycleResult};
use serde_json::{Value as JsonValue, json};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tower::ServiceBuilder;

struct Connection {
    version: Version,
    stream: BufReader<TcpStream>,
    is_reusable: bool,
}

impl Connection {
    async fn query(&mut self, query: &JsonValue) -> io::Result<JsonValue> {
        if self.version == Version::Correct {
            // This future may be dropped before the response has been read.
            self.is_reusable = false;
        }
        let response = self.exchange(query).await;
        self.is_reusable = response.is_ok();
        response
    }

    async fn exchange(&mut self, query: &JsonValue) -> io::Result<JsonValue> {
        self.stream.write_all(format!("{query}\n").as_bytes()).await?;
        let mut line = String::new();
        self.stream.read_line(&mut line).await?;
        Ok(serde_json::from_str(&line)?)
    }
}

struct Connector(Version);

impl Manager for Connector {
    type Type = Connection;
    type Error = io::Error;

    async fn create(&self) -> io::Result<Connection> {
        let stream = BufReader::new(TcpStream::connect("database:5000").await?);
        Ok(Connection { version: self.0, stream, is_reusable: true })
    }

    async fn recycle(&self, connection: &mut Connection, _: &Metrics) -> RecycleResult<io::Error> {
        if connection.is_reusable { Ok(()) } else { Err(RecycleError::message("not reusable")) }
    }
}

async fn handle(
    State(pool): State<Pool<Connector>>,
    Json(query): Json<JsonValue>,
) -> Result<Json<JsonValue>, StatusCode> {
    let mut connection = pool.get().await.map_err(internal_error)?;
    connection.query(&query).await.map(Json).map_err(internal_error)
}

async fn api(version: Version) -> io::Result<()> {
    let pool = Pool::builder(Connector(version)).max_size(2).build().map_err(io::Error::other)?;
    let timeout = ServiceBuilder::new()
        .layer(HandleErrorLayer::new(|_: BoxError| async { StatusCode::GATEWAY_TIMEOUT }))
        .timeout(Duration::from_millis(300));
    serve(Router::new().route("/query", post(handle)).layer(timeout).with_state(pool)).await
}

type Registers = Arc<Mutex<BTreeMap<String, JsonValue>>>;

/// A mock of the database, which answers each line of JSON with one.
async fn database(registers: Registers) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:5000").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(session(stream, registers.clone()));
    }
}

async fn session(mut stream: TcpStream, registers: Registers) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let mut lines = BufReader::new(reader).lines();
    while let Some(line) = lines.next_line().await? {
        let response = execute(&serde_json::from_str(&line)?, &registers);
        writer.write_all(format!("{response}\n").as_bytes()).await?;
    }
    Ok(())
}

fn execute(query: &JsonValue, registers: &Registers) -> JsonValue {
    let mut registers = registers.lock().unwrap();
    let register = registers.entry(query["key"].to_string()).or_default();
    let argument = &query["value"];
    match query["f"].as_str() {
        Some("write") => {
            *register = argument.clone();
            JsonValue::Null
        }
        Some("cas") if *register == argument[0] => {
            *register = argument[1].clone();
            true.into()
        }
        Some("cas") => false.into(),
        _ => register.clone(),
    }
}

async fn perform(client: Client, call: Call) -> Result<Value, ClientError> {
    let query = json!({ "f": call.f, "key": call.key.to_json(), "value": call.value.to_json() });
    Ok(Value::from_json(&client.post("http://api/query", query).await?))
}

fn explore(version: Version) -> Explored {
    let system = move |system: &mut System| {
        system
            .fresh_globals()
            .host("database", |host| database(host.kept()))
            .host("api", move |_| api(version))
            .clients("client", 3, |_| {
                let client = Client::new();
                move |call| perform(client.clone(), call)
            });
    };
    Scenario::service("pool", system)
        .workload(short(Model::CasRegister))
        .drain_within(DRAIN)
        .explore(aimed())
}

#[tokio::test]
async fn buggy_returns_the_response_to_another_query() {
    assert_broken(&explore(Version::Buggy), "not linearizable");
}

#[tokio::test]
async fn correct_holds() {
    explore(Version::Correct).assert_held();
}
