//! A to-do list on axum, with its state in an `Arc`.
//!
//! The buggy version never saves the list. Most axum tests build the state themselves and clone it
//! into the server, where it would outlive every crash and hide this bug.

use crate::support::http::{Client, internal_error, serve};
use crate::support::{DRAIN, Version, aimed, assert_broken, file, short};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Exploration, Explored, Scenario, System};
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::get;
use axum::{Json, Router};
use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, RwLock};
use tokio::task::spawn_blocking;

const FILE: &str = "todos.json";

#[derive(Clone)]
struct AppState {
    version: Version,
    todos: Arc<RwLock<BTreeSet<i64>>>,
}

impl AppState {
    fn new(version: Version) -> AppState {
        AppState { version, todos: Arc::default() }
    }

    fn insert(&self, todo: i64) -> io::Result<()> {
        let mut todos = self.todos.write().unwrap();
        if self.version == Version::Correct {
            let with_new: Vec<_> = todos.iter().chain([&todo]).collect();
            file::save(FILE, &with_new)?;
        }
        todos.insert(todo);
        Ok(())
    }
}

async fn create(State(state): State<AppState>, Json(todo): Json<i64>) -> Result<(), StatusCode> {
    let inserted = spawn_blocking(move || state.insert(todo)).await.map_err(internal_error)?;
    inserted.map_err(internal_error)
}

async fn list(State(state): State<AppState>) -> Json<BTreeSet<i64>> {
    Json(state.todos.read().unwrap().clone())
}

async fn run(state: AppState) -> io::Result<()> {
    let saved: Vec<i64> = file::load(FILE)?;
    state.todos.write().unwrap().extend(saved);
    serve(Router::new().route("/todos", get(list).post(create)).with_state(state)).await
}

async fn perform(client: Client, call: Call) -> Result<Value, ClientError> {
    let response = match call.value.as_int() {
        Some(todo) => client.post("http://api/todos", todo).await?,
        None => client.get("http://api/todos").await?,
    };
    Ok(Value::from_json(&response))
}

/// Explores the server, which calls `state` at each start.
fn explore(
    state: impl Fn() -> AppState + Clone + Send + Sync + 'static,
    exploration: Exploration,
) -> Explored {
    let system = move |system: &mut System| {
        let state = state.clone();
        system.fresh_globals().host("api", move |_| run(state())).clients("client", 3, |_| {
            let client = Client::new();
            move |call| perform(client.clone(), call)
        });
    };
    Scenario::service("todos", system)
        .workload(short(Model::Set))
        .drain_within(DRAIN)
        .explore(exploration)
}

#[tokio::test]
#[should_panic(expected = "so it lives in the test")]
async fn buggy_with_state_from_the_test_is_inconclusive() {
    let state = AppState::new(Version::Buggy);
    explore(move || state.clone(), Exploration::runs(4).aimed()).assert_held();
}

#[tokio::test]
#[should_panic(expected = "so it lives in the test")]
async fn correct_with_state_from_the_test_is_inconclusive() {
    let state = AppState::new(Version::Correct);
    explore(move || state.clone(), Exploration::runs(4).aimed()).assert_held();
}

#[tokio::test]
async fn buggy_loses_todos() {
    assert_broken(
        &explore(|| AppState::new(Version::Buggy), aimed()),
        "the final read does not have it",
    );
}

#[tokio::test]
async fn correct_holds() {
    explore(|| AppState::new(Version::Correct), aimed()).assert_held();
}
