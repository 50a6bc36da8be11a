//! The process of the embedded engine: a thread for each client.

use super::Placed;
use super::queue::Queue;
use super::request::{Request, Requests};
use crate::queues::engine::PATIENCE;
use std::ffi::OsString;
use std::io::{self, ErrorKind, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::thread;
use std::time::Instant;

struct Broker {
    queue: Mutex<Queue>,
    /// Messages have come.
    filled: Condvar,
}

/// Serves the queue of a folder on a port.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    let folder = arguments.next().unwrap_or_default();
    let port = arguments.next().and_then(|port| port.to_str()?.parse().ok()).unwrap_or(0);
    let queue = Queue::open(Path::new(&folder)).map_err(io::Error::other)?;
    let broker = Arc::new(Broker { queue: Mutex::new(queue), filled: Condvar::new() });
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    for (client, stream) in (0..).zip(listener.incoming()) {
        let broker = Arc::clone(&broker);
        let stream = stream?;
        thread::spawn(move || {
            let served = broker.serve(client, &stream);
            broker.queue().leave(client);
            broker.filled.notify_all();
            // A client that has gone is no mistake of the broker.
            if let Some(error) = served.err().filter(|it| it.kind() == ErrorKind::InvalidData) {
                let _ = reject(&stream, &error);
            }
        });
    }
    Ok(())
}

/// Answers an invalid request with its reason, and ends the connection.
fn reject(mut stream: &TcpStream, error: &io::Error) -> io::Result<()> {
    let answer = serde_json::json!({ "error": error.to_string() });
    stream.write_all(format!("{answer}\n").as_bytes())?;
    stream.shutdown(Shutdown::Write)?;
    // With unread input, closing would reset the connection before the client has the answer.
    io::copy(&mut stream, &mut io::sink()).map(drop)
}

impl Broker {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().expect("no thread panics with the queue")
    }

    fn serve(&self, client: u64, mut stream: &TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let mut requests = Requests::new(stream);
        while let Some(request) = requests.read()? {
            let answer = match request {
                Request::Publish(messages) => {
                    self.queue().publish(messages).map_err(io::Error::other)?;
                    self.filled.notify_all();
                    serde_json::to_string(&true)
                }
                Request::Take(most) => serde_json::to_string(&self.take(client, most)),
                Request::Acknowledge(places) => {
                    let done = self.queue().acknowledge(client, &places);
                    serde_json::to_string(&done.map_err(io::Error::other)?)
                }
                Request::Count => serde_json::to_string(&self.queue().count()),
            };
            stream.write_all(format!("{}\n", answer?).as_bytes())?;
        }
        Ok(())
    }

    fn take(&self, client: u64, most: usize) -> Vec<Placed> {
        let until = Instant::now() + PATIENCE;
        let mut queue = self.queue();
        loop {
            let now = Instant::now();
            let taken = queue.take(client, most, now);
            if !taken.is_empty() || now >= until {
                return taken;
            }
            let waited = self.filled.wait_timeout(queue, until - now);
            queue = waited.expect("no thread panics with the queue").0;
        }
    }
}
