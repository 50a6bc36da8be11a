// A set whose server handles one connection at a time.

use aftermath::builder::{Fault, Link, Workload};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Scenario, ServiceScenario, Status, System};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// The request that adds nothing.
const READ: i64 = -1;

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Waits for the request of each client for as long as `patience`.
async fn serve(patience: Duration) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    let mut values = Vec::new();
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(Ok(request)) = tokio::time::timeout(patience, client.read_i64()).await else { continue };
        if request != READ {
            values.push(request);
        }
        let _ = client.write_all(&serde_json::to_vec(&values)?).await;
    }
}

async fn exchange(call: Call) -> Result<Value, ClientError> {
    let request = if &*call.f == "add" { call.value.as_int().unwrap() } else { READ };
    let mut server = TcpStream::connect("set:7000").await.map_err(ClientError::fail)?;
    server.write_i64(request).await?;
    let mut response = Vec::new();
    server.read_to_end(&mut response).await?;
    let values: Vec<i64> = serde_json::from_slice(&response).map_err(io::Error::from)?;
    Ok(if request == READ { values.into_iter().collect() } else { call.value })
}

fn with_a_vanishing_client(patience: Duration) -> ServiceScenario {
    let system = move |system: &mut System| {
        system.host("set", move |_| serve(patience));
        system.clients("client", 1, |_| async |call: Call| exchange(call).await);
    };
    let load = Workload::of(Model::Set).rate_per_s(20).length(ms(1000)).after(ms(500));
    let fault = Fault::client_vanish(Link::one_way("client", "set")).lasting(ms(200));
    Scenario::service("set", system).workload(load).seeds(0..1).inject(fault, ms(500))
}

#[test]
fn a_vanished_client_blocks_a_server_without_a_timeout() {
    // All services are described before the first of them runs.
    let scenarios = [ms(20), ms(86_400_000)].map(with_a_vanishing_client);
    let [hasty, patient] = scenarios.map(|scenario| scenario.run().records()[0].clone());
    assert_eq!((hasty.status, &*hasty.faults[0].kind), (Status::Held, "client-vanish"), "{hasty:?}");
    assert_ne!(patient.status, Status::Held, "{patient:?}");
    assert!(patient.history.unwrap().ok < hasty.history.unwrap().ok);
}
