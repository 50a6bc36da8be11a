//! The protocol of the test services: one request and one response per connection, as words.

use aftermath::history::{Call, ClientError, Value};
use aftermath::net::{TcpListener, TcpStream};
use std::io;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

pub type Numbers = Arc<Mutex<Vec<i64>>>;

/// Answers requests one after the other. A request is a function with its arguments, and a response
/// is a list of numbers, or `None` for a rejection.
pub async fn serve(
    mut respond: impl AsyncFnMut(&str, &[i64]) -> Option<Vec<i64>>,
) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut stream = BufReader::new(listener.accept().await?.0);
        let Ok(line) = read_line(&mut stream).await else { continue };
        let (function, arguments) = line.split_once(' ').expect("a request has a function");
        let response = match respond(function, &parse(arguments)).await {
            Some(numbers) => words("ok", &numbers),
            None => words("rejected", &[]),
        };
        // The client may have given up.
        let _ = stream.write_all(response.as_bytes()).await;
    }
}

pub async fn request(host: &str, f: &str, arguments: &[i64]) -> Result<Vec<i64>, ClientError> {
    let stream = TcpStream::connect((host, 7000)).await.map_err(ClientError::fail)?;
    let mut stream = BufReader::new(stream);
    stream.write_all(words(f, arguments).as_bytes()).await?;
    let line = read_line(&mut stream).await?;
    line.strip_prefix("ok ").map(parse).ok_or_else(|| ClientError::fail("rejected"))
}

/// Sends a call as it is, and returns the first number of the response, or null.
pub async fn forward(host: &str, call: &Call) -> Result<Value, ClientError> {
    let values = call.value.as_list().unwrap_or(std::slice::from_ref(&call.value));
    let arguments: Vec<i64> =
        [&call.key].into_iter().chain(values).flat_map(Value::as_int).collect();
    Ok(request(host, &call.f, &arguments).await?.first().copied().into())
}

/// A store that appends on `add`, and otherwise returns all its numbers.
pub async fn store(numbers: Numbers) -> io::Result<()> {
    serve(async |function, arguments| {
        let mut numbers = numbers.lock().unwrap();
        numbers.extend(arguments);
        Some(if function == "add" { Vec::new() } else { numbers.clone() })
    })
    .await
}

/// A client of a set that writes to one host and reads from another.
pub async fn use_set(writes: &str, reads: &str, call: Call) -> Result<Value, ClientError> {
    if call.f == "add" {
        return forward(writes, &call).await;
    }
    let numbers = request(reads, "list", &[]).await?;
    Ok(call.value.as_int().map_or(numbers.clone().into(), |n| numbers.contains(&n).into()))
}

fn words(first: &str, numbers: &[i64]) -> String {
    let numbers: Vec<String> = numbers.iter().map(i64::to_string).collect();
    format!("{first} {}\n", numbers.join(" "))
}

fn parse(words: &str) -> Vec<i64> {
    words.split_whitespace().map(|word| word.parse().expect("a number")).collect()
}

async fn read_line(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    if line.ends_with('\n') { Ok(line) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}
