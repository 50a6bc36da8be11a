//! Completes a request of a flow with its cookies, and with the values from earlier replies. A value
//! is escaped for its place, as those of a row are.

use super::reply::without_host;
use crate::connector::Reply;
use crate::cookies::{Cookie, cookies_for, living_cookies};
use aftermath_core::application::{Blank, Message};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// What a value cannot have in a URL or a form.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The most names that an error lists.
const LISTED_MAX: usize = 12;

/// What a client knows before a request.
pub struct Known<'a> {
    /// All replies to the login, as one.
    pub login: Option<&'a Reply>,
    /// The replies to the earlier requests of the flow. One that was not acknowledged has none.
    pub replies: Vec<Option<&'a Reply>>,
}

impl Known<'_> {
    /// The message as it is sent. A header that needs a cookie is left out until that is set.
    ///
    /// # Errors
    /// Says which value is missing.
    pub fn complete(&self, message: &Message) -> Result<Message, String> {
        let replies = self.login.iter().chain(self.replies.iter().flatten());
        let mut cookies = living_cookies(replies.flat_map(|reply| reply.cookies.clone()));
        let path = self.path(message, &cookies)?;
        // A placeholder can have the cookie of any path, but prefers one that this request gets.
        cookies.sort_by_key(|cookie| !cookie.goes_to(&path));
        let blanks = message.flow.iter().flat_map(|part| &part.blanks);
        let is_form = message.headers.iter().any(|(name, value)| {
            name.eq_ignore_ascii_case("content-type") && value.contains("x-www-form-urlencoded")
        });
        let mut complete = Message { path, ..message.clone() };
        for (index, blank) in blanks.enumerate() {
            let marker = Blank::marker(index);
            let is_only_in_headers =
                !message.path.contains(&marker) && !message.body.contains(&marker);
            if is_only_in_headers && message.headers.values().all(|value| !value.contains(&marker))
            {
                continue;
            }
            let value = match self.value(blank, &cookies) {
                Err(_) if is_only_in_headers && matches!(blank, Blank::Cookie(_)) => {
                    complete.headers.retain(|_, value| !value.contains(&marker));
                    continue;
                }
                value => value?,
            };
            complete.body = in_body(&complete.body, &marker, &value, is_form);
            for header in complete.headers.values_mut() {
                *header = header.replace(&marker, &text(&value));
            }
        }
        add_cookies(&mut complete.headers, &cookies_for(&complete.path, &cookies));
        Ok(complete)
    }

    fn path(&self, message: &Message, cookies: &[Cookie]) -> Result<String, String> {
        let mut path = message.path.clone();
        for (index, blank) in message.flow.iter().flat_map(|part| &part.blanks).enumerate() {
            let marker = Blank::marker(index);
            if message.path.contains(&marker) {
                path = in_path(&path, &marker, &text(&self.value(blank, cookies)?));
            }
        }
        Ok(path)
    }

    fn value(&self, blank: &Blank, cookies: &[Cookie]) -> Result<Value, String> {
        let (reply, request, field) = match blank {
            Blank::Cookie(name) => {
                let Some(cookie) = cookies.iter().find(|cookie| cookie.name == *name) else {
                    let names: BTreeSet<_> = cookies.iter().map(|cookie| &cookie.name).collect();
                    let others = listed(names.into_iter());
                    return Err(format!("no reply has set the cookie `{name}`{others}"));
                };
                return Ok(Reply::decoded(&cookie.value).into());
            }
            Blank::Login(field) => (self.login, "the login".to_string(), field),
            Blank::Reply { position, field } => {
                (self.replies[*position], format!("request {}", position + 1), field)
            }
        };
        let Some(reply) = reply else {
            return Err(format!("{request} got no reply from which to take `{field}`"));
        };
        reply.fields.get(field).cloned().ok_or_else(|| {
            format!("the reply to {request} has no field `{field}`{}", listed(reply.fields.keys()))
        })
    }
}

/// ", only `a`, `b`"; nothing if there are no names.
fn listed<'a>(names: impl Iterator<Item = &'a String>) -> String {
    let names: Vec<String> = names.take(LISTED_MAX).map(|name| format!("`{name}`")).collect();
    if names.is_empty() { String::new() } else { format!(", only {}", names.join(", ")) }
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_string)
}

fn in_url(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// A value with which the path starts is a URL itself, and is not escaped.
fn in_path(path: &str, marker: &str, text: &str) -> String {
    match path.strip_prefix(marker) {
        Some(rest) => without_host(text).to_string() + &rest.replace(marker, &in_url(text)),
        None => path.replace(marker, &in_url(text)),
    }
}

fn in_body(body: &str, marker: &str, value: &Value, is_form: bool) -> String {
    if is_form {
        return body.replace(marker, &in_url(&text(value)));
    }
    if !body.trim_start().starts_with(['{', '[']) {
        return body.replace(marker, &text(value));
    }
    let quoted = Value::from(text(value)).to_string();
    let mut pieces = body.split(marker);
    let mut filled = pieces.next().unwrap_or_default().to_string();
    for piece in pieces {
        if ends_in_string(&filled) {
            filled += &quoted[1..quoted.len() - 1];
        } else {
            filled += &value.to_string();
        }
        filled += piece;
    }
    filled
}

fn ends_in_string(json: &str) -> bool {
    let mut is_in_string = false;
    let mut is_escaped = false;
    for character in json.chars() {
        is_in_string ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
    }
    is_in_string
}

/// Adds the cookies to those that the scenario has written as a header.
fn add_cookies(headers: &mut BTreeMap<String, String>, cookies: &[Cookie]) {
    let written = headers.keys().find(|name| name.eq_ignore_ascii_case("cookie")).cloned();
    let mut pairs = Vec::from_iter(written.and_then(|name| headers.remove(&name)));
    pairs.extend(cookies.iter().map(|Cookie { name, value, .. }| format!("{name}={value}")));
    if !pairs.is_empty() {
        headers.insert("Cookie".to_string(), pairs.join("; "));
    }
}
