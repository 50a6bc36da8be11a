//! A durable queue for services that acknowledge a request before they have handled it.

use super::serve;
use aftermath::Host;
use std::io;
use std::sync::{Arc, Mutex};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::spawn_local;

pub(super) type Requests = UnboundedReceiver<String>;

#[derive(Clone)]
pub(super) struct Queue {
    log: Arc<Mutex<Vec<String>>>,
    sender: UnboundedSender<String>,
}

impl Queue {
    /// After a restart, all requests come again in the same order.
    pub fn open(host: &Host) -> (Queue, Requests) {
        let (sender, requests) = unbounded_channel();
        let queue = Queue { log: host.kept(), sender };
        for request in queue.log.lock().unwrap().iter() {
            queue.sender.send(request.clone()).expect("the receiver is here");
        }
        (queue, requests)
    }

    /// Adds a request, unless it is a retry. Returns its acknowledgement.
    pub fn push(&self, request: String) -> io::Result<String> {
        let mut log = self.log.lock().unwrap();
        if !log.contains(&request) {
            log.push(request.clone());
            self.sender.send(request).map_err(io::Error::other)?;
        }
        Ok(String::new())
    }
}

/// Acknowledges each request at once, and queues it for one background task.
pub(super) async fn enqueue<F>(host: Host, worker: impl FnOnce(Requests) -> F) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + 'static,
{
    let (queue, requests) = Queue::open(&host);
    spawn_local(worker(requests));
    serve(async |request| queue.push(request)).await
}

/// Acknowledges each request at once, and handles it in a task of its own.
pub(super) async fn detach<F>(host: Host, handle: impl Fn(String) -> F + 'static) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + 'static,
{
    enqueue(host, async move |mut requests| {
        while let Some(request) = requests.recv().await {
            spawn_local(handle(request));
        }
        Ok(())
    })
    .await
}
