//! Gives the reader of an `http` output its headers, with the cookies and the tokens of its login.

use super::ask::ask;
use super::flows::Browser;
use super::progress::Progress;
use crate::cluster::builtin::requests::Request;
use crate::error::Result;
use aftermath_connectors::Known;
use aftermath_core::application::{Message, Output, Source};

/// Sends the headers of an output to its reader, if they have changed. They do with each login.
pub fn update(progress: &Progress, number: usize) -> Result<()> {
    let output = &progress.application.outputs[number];
    let (Some(access), Source::Http { path, .. }) = (&output.access, &output.source) else {
        return Ok(());
    };
    let mut sessions = progress.sessions.lock();
    let login = login_of(output).and_then(|login| sessions.logins.get(&login));
    let request = Message { path: path.clone(), ..access.request.clone() };
    // Without a value that it needs, the read is refused, and that error is reported.
    let Ok(Message { headers, .. }) = Known { login, replies: Vec::new() }.complete(&request)
    else {
        return Ok(());
    };
    if sessions.of_outputs.insert(number, headers.clone()).as_ref() != Some(&headers) {
        drop(sessions);
        let run = progress.run;
        if ask::<()>(run, run.readers[number], Request::SetHeaders { output: number, headers })?
            .is_err()
        {
            progress.sessions.lock().of_outputs.remove(&number);
        }
    }
    Ok(())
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
    update(progress, number)?;
    Ok(true)
}

fn login_of(output: &Output) -> Option<usize> {
    output.access.as_ref()?.request.flow.as_ref()?.login
}
