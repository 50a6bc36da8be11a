//! Gives the reader of an `http` output its headers, with the cookies and the tokens of its login.

use super::flows::Browser;
use super::progress::Progress;
use crate::cluster::builtin::requests::Request;
use crate::error::Result;
use aftermath_connectors::Known;
use aftermath_core::application::{Message, Output, Source};

/// Adds the present headers of an output to a request for its rows. They change with each login, and
/// a reader that has been restarted knows none.
pub fn with_headers(progress: &Progress, output: usize, request: Request) -> Request {
    match completed(progress, output) {
        Some(Ok(Message { headers, .. })) => {
            Request::WithHeaders { output, headers, request: Box::new(request) }
        }
        // The read is then refused, and that error is reported.
        Some(Err(_)) | None => request,
    }
}

/// The request for an output with all its headers, or the value that one of them lacks.
pub fn completed(progress: &Progress, number: usize) -> Option<Result<Message, String>> {
    let output = &progress.application.outputs[number];
    let (Some(access), Source::Http { path, .. }) = (&output.access, &output.source) else {
        return None;
    };
    let sessions = progress.sessions.lock();
    let login = login_of(output).and_then(|login| sessions.logins.get(&login));
    let request = Message { path: path.clone(), ..access.request.clone() };
    Some(Known { login, replies: Vec::new() }.complete(&request))
}

/// Logs in again if an output was refused with this error, since its session may have ended. Returns
/// whether another read is worth trying.
pub fn renew(progress: &Progress, number: usize, error: &str) -> Result<bool> {
    let is_refused = ["HTTP status 30", "HTTP status 401", "HTTP status 403"]
        .iter()
        .any(|it| error.contains(it));
    let Some(login) = login_of(&progress.application.outputs[number]).filter(|_| is_refused) else {
        return Ok(false);
    };
    progress.run.recorded.lock().application.has_repeated_login = true;
    Browser { progress, is_spare: false }.log_in(login)?;
    Ok(true)
}

fn login_of(output: &Output) -> Option<usize> {
    output.access.as_ref()?.request.flow.as_ref()?.login
}
