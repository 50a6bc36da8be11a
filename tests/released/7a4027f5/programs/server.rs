// A server with blocking calls, and its clients. Each connection carries one call, as a line of JSON.

use super::ms;
use aftermath::builder::Workload;
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::net::TcpStream;
use aftermath::{Host, System};
use std::io::{self, BufRead, BufReader, Write};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Answers calls until the process ends. A call for which `answer` fails gets no response.
pub fn serve(answer: &mut dyn FnMut(&str, Value) -> io::Result<Value>) -> io::Result<()> {
    let listener = std::net::TcpListener::bind("0.0.0.0:7000")?;
    loop {
        let (mut client, _) = listener.accept()?;
        let mut line = String::new();
        client.set_read_timeout(Some(ms(100)))?;
        let _ = BufReader::new(&client).read_line(&mut line);
        let Ok(request) = serde_json::from_str(&line) else { continue };
        let request = Value::from_json(&request);
        let Some([f, value]) = request.as_list() else { continue };
        if let Ok(result) = answer(f.as_text().unwrap(), value.clone()) {
            let _ = client.write_all(result.to_json().to_string().as_bytes());
        }
    }
}

async fn perform(call: Call) -> Result<Value, ClientError> {
    let mut server = TcpStream::connect("server:7000").await.map_err(ClientError::fail)?;
    let request = Value::List(vec![call.f.into(), call.value]);
    server.write_all(format!("{}\n", request.to_json()).as_bytes()).await?;
    let mut response = Vec::new();
    server.read_to_end(&mut response).await?;
    match serde_json::from_slice(&response) {
        Ok(result) => Ok(Value::from_json(&result)),
        Err(_) => Err(ClientError::Unknown("there was no response".to_string())),
    }
}

/// Adds the host `server`, which runs `main`, and two clients.
pub fn add(system: &mut System, main: fn(Host, &str) -> io::Result<()>) {
    let variant = system.variant().to_string();
    system.program("server", move |host| main(host, &variant)).clients("client", 2, |_| perform);
}

/// A load that starts at 500 ms, and lasts for about two seconds.
pub fn short(model: Model) -> Workload {
    Workload::of(model).rate_per_s(10).length(ms(1000)).after(ms(500))
}
