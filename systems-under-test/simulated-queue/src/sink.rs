//! Where outputs go: a table that consumers write. It never fails.

use crate::protocol::{Message, PORT};
use aftermath_service::Sink;
use aftermath_service::net::{TcpListener, TcpStream};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;
use std::rc::Rc;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::task::spawn_local;

#[derive(Serialize, Deserialize)]
pub struct Write {
    pub message: Message,
    /// Not if an output with this id is there.
    pub once: bool,
}

/// The ids of all outputs.
type Known = Rc<RefCell<BTreeSet<u64>>>;

pub async fn watch(sink: Sink) -> io::Result<()> {
    let known = Known::default();
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    loop {
        let (consumer, _) = listener.accept().await?;
        spawn_local(write(consumer, sink.clone(), Rc::clone(&known)));
    }
}

async fn write(mut consumer: TcpStream, sink: Sink, known: Known) -> io::Result<()> {
    let (read, mut answers) = consumer.split();
    let mut writes = BufReader::new(read).lines();
    while let Some(line) = writes.next_line().await? {
        let Write { message, once } = serde_json::from_str(&line)?;
        let is_new = known.borrow_mut().insert(message.id);
        if is_new || !once {
            sink.output(message.id, message.value);
        }
        answers.write_all(b"true\n").await?;
    }
    Ok(())
}
