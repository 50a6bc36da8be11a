//! Makes one request of a client of an application.

use crate::cluster::builtin::requests::{Request, TIMEOUT};
use crate::cluster::client::Client;
use crate::cluster::run::Run;
use crate::cluster::threads::Lock;
use crate::error::{Error, Result};
use aftermath_core::check::{Call, Outcome, Value};
use serde::de::DeserializeOwned;
use std::thread::sleep;
use std::time::Duration;

/// The client that sends the inputs and talks to the servers.
pub const SENDER: usize = 0;

/// One request may wait for several replies, each of which has its own timeout.
const TIMEOUTS_PER_REQUEST: u32 = 6;

const ATTEMPTS: u32 = 4;
const RETRY: Duration = Duration::from_secs(1);
const HELD_RETRY: Duration = Duration::from_millis(10);

/// Returns the answer, or why the request has failed. The outer error is one of aftermath itself.
pub fn ask<T: DeserializeOwned>(
    run: &Run,
    client: usize,
    request: Request,
) -> Result<Result<T, String>> {
    let slot = &run.clients[client];
    while slot.handle.is_held() {
        sleep(HELD_RETRY);
    }
    ask_program(run, &slot.client, request)
}

/// As [`ask`], for the first or the spare program of the client that sends the inputs.
pub fn ask_sender<T: DeserializeOwned>(
    run: &Run,
    is_spare: bool,
    request: Request,
) -> Result<Result<T, String>> {
    if is_spare {
        ask_program(run, &run.clients[SENDER].spare, request)
    } else {
        ask(run, SENDER, request)
    }
}

/// As [`ask`], for the first or the spare program of a client.
pub fn ask_program<T: DeserializeOwned>(
    run: &Run,
    program: &Lock<Client>,
    request: Request,
) -> Result<Result<T, String>> {
    let value = Value::Text(serde_json::to_string(&request).expect("a request is plain data"));
    let call = Call { f: "request".to_string(), key: Value::Null, value };
    let mut process = program.lock();
    process.connect(run.ready_within())?;
    match process.call(&call, TIMEOUT * TIMEOUTS_PER_REQUEST)?.outcome {
        Outcome::Ok(answer) => {
            let text = answer.as_text().unwrap_or_default();
            // Rows are compared with those of other runs, whose tokens are masked too.
            let has_rows = matches!(
                request,
                Request::Poll { .. } | Request::Read { .. } | Request::WithHeaders { .. }
            );
            let masked = if has_rows { run.tokens.mask_json(text) } else { None };
            serde_json::from_str(masked.as_deref().unwrap_or(text)).map(Ok).map_err(|error| {
                Error::Harness(format!("cannot read the answer to {request:?}: {error}"))
            })
        }
        Outcome::Fail(why) | Outcome::Unknown(why) => Ok(Err(why)),
    }
}

/// As [`ask`], for a request that changes nothing. It is repeated after an error, because a connection
/// may have died with a fault long ago.
pub fn ask_patiently<T: DeserializeOwned>(
    run: &Run,
    client: usize,
    request: Request,
) -> Result<Result<T, String>> {
    for _ in 1..ATTEMPTS {
        if let Ok(answer) = ask(run, client, request.clone())? {
            return Ok(Ok(answer));
        }
        sleep(RETRY);
    }
    ask(run, client, request)
}
