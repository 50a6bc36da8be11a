//! The panics that tokio raises because of the simulation's runtime, and would not in production.
//!
//! Such a panic is located at the caller and has no type of its own, so only its message tells it
//! from a bug of the service. Messages change between releases of tokio. So none is written down
//! here: a subprocess provokes each panic once, and reports what the linked tokio says.

use serde::{Deserialize, Serialize};
use std::any::Any;
use std::os::unix::net::UnixStream;
use std::sync::mpsc::channel;
use std::thread;
use tokio::runtime::{Builder, Handle};

/// A call that the runtime of a host does not allow.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Call {
    /// `block_in_place` on a current-thread runtime.
    BlockInPlace,
    /// `block_on` within a task.
    NestedBlockOn,
    /// A socket or a signal on a runtime without an I/O driver, as in the portable build.
    Io,
}

impl Call {
    const ALL: [Call; 3] = [Call::BlockInPlace, Call::NestedBlockOn, Call::Io];

    /// Makes the call on a runtime that does not allow it.
    fn provoke(self) -> std::io::Result<()> {
        Builder::new_current_thread().build()?.block_on(async {
            match self {
                Call::BlockInPlace => tokio::task::block_in_place(|| ()),
                Call::NestedBlockOn => Handle::current().block_on(async {}),
                Call::Io => {
                    let (socket, _peer) = UnixStream::pair()?;
                    socket.set_nonblocking(true)?;
                    tokio::net::UnixStream::from_std(socket)?;
                }
            }
            Ok(())
        })
    }
}

/// The message with which the linked tokio panics at each [`Call`].
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct TokioPanics(Vec<(Call, String)>);

impl TokioPanics {
    /// Provokes each panic on a thread that never leaves the panic hook, so it also works with
    /// `panic = "abort"`. Call it only in a process that ends afterwards.
    pub fn provoke() -> TokioPanics {
        let (report, reported) = channel();
        let report_panic = report.clone();
        std::panic::set_hook(Box::new(move |panic| {
            let _ = report_panic.send(message(panic.payload()).map(str::to_string));
            loop {
                thread::park();
            }
        }));
        let mut messages = Vec::new();
        for call in Call::ALL {
            let report_return = report.clone();
            thread::spawn(move || {
                let _ = call.provoke();
                let _ = report_return.send(None);
            });
            if let Ok(Some(message)) = reported.recv() {
                messages.push((call, message));
            }
        }
        TokioPanics(messages)
    }

    /// The call whose panic this text quotes, if there is one.
    pub fn call_in(&self, text: &str) -> Option<Call> {
        let found = self.0.iter().find(|(_, message)| text.contains(message));
        found.map(|(call, _)| *call)
    }
}

/// The message of a panic, unless its payload is of another type.
pub(crate) fn message(payload: &(dyn Any + Send)) -> Option<&str> {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    text.or(payload.downcast_ref::<&str>().copied())
}
