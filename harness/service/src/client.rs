//! The clients of a workload. Each runs on its own host and performs one call at a time.

use crate::task::Task;
use aftermath_core::check::{Call, Outcome, Value};
use std::fmt::Display;
use std::rc::Rc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::timeout;

/// Why a call of a [client](crate::System::clients) has no result.
///
/// `?` converts every other error to [`ClientError::Unknown`], which is always safe.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum ClientError {
    /// The call certainly had no effect and never will, such as a `cas` that found another value.
    Fail(String),
    /// The call may have taken effect, or may do so later.
    Unknown(String),
}

impl ClientError {
    /// Returns [`ClientError::Fail`]. It fits `map_err`:
    /// `TcpStream::connect("a:7000").await.map_err(ClientError::fail)?`.
    pub fn fail(why: impl Display) -> ClientError {
        ClientError::Fail(why.to_string())
    }
}

impl<E: Display> From<E> for ClientError {
    fn from(why: E) -> ClientError {
        ClientError::Unknown(why.to_string())
    }
}

/// What the run asks of a client.
pub(crate) enum Command {
    Perform(Call),
    /// Drop the client's function with its connections, and create a new one for the next call.
    Replace,
}

/// The client's end of its connection to the run.
pub(crate) struct Calls {
    /// The client's number within its group.
    pub number: usize,
    pub timeout: Duration,
    pub calls: UnboundedReceiver<Command>,
    pub outcomes: Sender<Outcome>,
}

/// The clients that one call of `System::clients` adds.
pub(crate) struct Group {
    pub name: String,
    pub count: usize,
    pub main: Rc<dyn Fn(Calls) -> Task>,
}

impl Group {
    pub fn new<C>(name: &str, count: usize, create: impl Fn(usize) -> C + 'static) -> Group
    where
        C: AsyncFnMut(Call) -> Result<Value, ClientError> + 'static,
    {
        let create = Rc::new(create);
        let main = move |calls| -> Task { Box::pin(perform(calls, Rc::clone(&create))) };
        Group { name: name.to_string(), count, main: Rc::new(main) }
    }

    /// The names of the hosts: `client1`, `client2`, ….
    pub fn hosts(&self) -> Vec<String> {
        (1..=self.count).map(|number| format!("{}{number}", self.name)).collect()
    }
}

async fn perform<C>(mut run: Calls, create: Rc<impl Fn(usize) -> C>) -> Result<(), String>
where
    C: AsyncFnMut(Call) -> Result<Value, ClientError>,
{
    let mut kept = None;
    while let Some(command) = run.calls.recv().await {
        let Command::Perform(call) = command else {
            kept = None;
            continue;
        };
        let client = kept.get_or_insert_with(|| create(run.number));
        let outcome = match timeout(run.timeout, client(call)).await {
            Ok(Ok(value)) => Outcome::Ok(value),
            Ok(Err(ClientError::Fail(why))) => Outcome::Fail(why),
            Ok(Err(ClientError::Unknown(why))) => Outcome::Unknown(why),
            Err(_) => Outcome::Unknown("timeout".to_string()),
        };
        // On a kept connection, the late response would be taken for that of the next call.
        if matches!(outcome, Outcome::Unknown(_)) {
            kept = None;
        }
        run.outcomes.send(outcome).map_err(|error| error.to_string())?;
    }
    Ok(())
}
