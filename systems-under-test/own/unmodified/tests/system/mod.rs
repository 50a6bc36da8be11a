//! Four systems of one shape: a client sends orders through a gateway to a backend.

use aftermath::{ServiceEntry, Sink, System, service};
use std::cell::LazyCell;
use unmodified::{grpc, http, postgres, pubsub, retry};

fn record(sink: Sink) -> impl Fn(u64) + Clone + Send + Sync {
    move |id| sink.output(id, "recorded")
}

pub fn axum_and_reqwest() -> ServiceEntry {
    service("http", |system: &mut System| {
        let client = LazyCell::new(http::client);
        system
            .host("gateway", |_| http::gateway())
            .source("client", move |input| {
                let client = client.clone();
                retry(move || http::order(client.clone(), "gateway", input.id))
            })
            .sink("backend", |sink| http::backend(record(sink)));
    })
}

pub fn tonic() -> ServiceEntry {
    service("grpc", |system: &mut System| {
        // A channel starts a task, so it has to be created on its host.
        let channel = LazyCell::new(|| grpc::channel("http://gateway:50051"));
        system
            .host("gateway", |_| grpc::gateway())
            .source("client", move |input| {
                let channel = channel.clone();
                retry(move || grpc::order(channel.clone(), input.id))
            })
            .sink("backend", |sink| grpc::backend(record(sink)));
    })
}

pub fn tokio_postgres() -> ServiceEntry {
    service("postgres", |system: &mut System| {
        system
            .host("gateway", |_| postgres::gateway())
            .source("client", |input| retry(move || postgres::order(input.id)))
            .sink("backend", |sink| postgres::backend(record(sink)));
    })
}

pub fn mini_redis() -> ServiceEntry {
    service("pubsub", |system: &mut System| {
        system
            .host("gateway", |_| pubsub::server())
            .source("client", |input| pubsub::order(input.id))
            .sink("backend", |sink| pubsub::subscriber(record(sink)));
    })
}
