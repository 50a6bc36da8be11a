//! The tokens and session cookies that an application has issued in this run. The scenario does not
//! know them, so they are masked here, before the result leaves the sandbox.

use super::threads::Lock;
use aftermath_connectors::{Cookie, Reply};
use aftermath_core::application::{Application, Blank};
use aftermath_core::workload::Recorded;
use serde_json::Value;
use std::cmp::Reverse;

const MASK: &str = "***";

/// A shorter value could be an ordinary word of a log.
const LENGTH_MIN: usize = 6;

/// A cookie of this length is a secret under any name.
const LONG_COOKIE: usize = 16;

/// A field or a cookie is a secret if the last part of its name has one of these.
const SECRET_WORDS: [&str; 11] =
    ["access", "auth", "bearer", "csrf", "jwt", "key", "refresh", "secret", "sess", "sid", "token"];

/// The ends of names that only say something about a token, as `token_type` does.
const ABOUT_TOKENS: [&str; 6] = ["_at", "_in", "expires", "level", "method", "type"];

/// Each token with its mask, the longest first, since one may contain another.
#[derive(Default)]
pub struct Tokens(Lock<Vec<(String, String)>>);

impl Tokens {
    /// Adds the secrets in a reply to a login. Other fields, such as the id of the user, stay visible,
    /// because outputs are compared by them.
    pub fn add_issued(&self, application: &Application, login: usize, reply: &Reply) {
        let mut issued: Vec<String> = Vec::new();
        for Cookie { name, value, .. } in &reply.cookies {
            if is_secret_name(name) || value.len() >= LONG_COOKIE {
                let value = value.trim_matches('"');
                issued.extend([value.to_string(), Reply::decoded(value)]);
            }
        }
        for (name, value) in &reply.fields {
            if is_secret_name(name) || is_sent_as_credential(application, login, name) {
                issued.extend(value.as_str().map(String::from));
            }
        }
        // A row that has the session of the wrong user must still differ.
        let has_several = application.logins.len() > 1;
        let mask = if has_several { format!("{MASK}{}", login + 1) } else { MASK.to_string() };
        let mut tokens = self.0.lock();
        for token in issued.into_iter().filter(|token| token.len() >= LENGTH_MIN) {
            if tokens.iter().all(|(known, _)| *known != token) {
                tokens.push((token, mask.clone()));
            }
        }
        tokens.sort_by_key(|(token, _)| Reverse(token.len()));
    }

    /// Masks each string in a text of JSON. Returns `None` if nothing needs a mask.
    pub fn mask_json(&self, text: &str) -> Option<String> {
        if !self.occur_in(text) {
            return None;
        }
        let mut json = serde_json::from_str(text).ok()?;
        self.mask_strings(&mut json);
        Some(json.to_string())
    }

    /// Masks the logs, the rows and the errors of a run.
    pub fn mask_result(&self, recorded: &mut Recorded) -> serde_json::Result<()> {
        if self.0.lock().is_empty() {
            return Ok(());
        }
        let mut logs = std::mem::take(&mut recorded.logs);
        for (_, log) in &mut logs {
            let text = String::from_utf8_lossy(log);
            if self.occur_in(&text) {
                *log = self.masked(&text).into_bytes();
            }
        }
        if let Some(masked) = self.mask_json(&serde_json::to_string(recorded)?) {
            *recorded = serde_json::from_str(&masked)?;
        }
        recorded.logs = logs;
        Ok(())
    }

    fn occur_in(&self, text: &str) -> bool {
        self.0.lock().iter().any(|(token, _)| text.contains(token))
    }

    fn masked(&self, text: &str) -> String {
        let mut masked = text.to_string();
        for (token, mask) in self.0.lock().iter() {
            masked = masked.replace(token, mask);
        }
        masked
    }

    fn mask_strings(&self, json: &mut Value) {
        match json {
            Value::String(text) => *text = self.masked(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.mask_strings(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.mask_strings(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// Whether requests have a field of their login in a header such as `Authorization`.
fn is_sent_as_credential(application: &Application, login: usize, field: &str) -> bool {
    let wanted = Blank::Login(field.to_string());
    application.messages.iter().any(|message| {
        let Some(part) = message.flow.as_ref().filter(|part| part.login == Some(login)) else {
            return false;
        };
        let mut own = part.blanks.iter().enumerate().filter(|(_, blank)| **blank == wanted);
        own.any(|(index, _)| {
            let mut headers = message.headers.iter();
            headers
                .any(|(name, value)| is_secret_name(name) && value.contains(&Blank::marker(index)))
        })
    })
}

fn is_secret_name(name: &str) -> bool {
    let name = name.rsplit('.').next().unwrap_or_default().to_lowercase();
    SECRET_WORDS.iter().any(|word| name.contains(word))
        && !name.starts_with("author_")
        && name != "author"
        && !ABOUT_TOKENS.iter().any(|end| name.ends_with(end))
}
