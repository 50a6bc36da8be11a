//! The cookies of a flow, with their paths and lifetimes (RFC 6265).
//!
//! Lifetimes pass on the clock of the run, which is virtual if the run is, and which no fault moves.
//! `Expires` counts from the `Date` of its response, so a server's wrong clock does not shorten it.
//!
//! A scenario calls nodes directly, and not through the proxy that gives the application its public
//! name, its TLS and perhaps other paths. So `Domain` and `Secure` are ignored, and `Path` only
//! chooses among the cookies of one name. Released scenarios rely on that.

use cookie::time::OffsetDateTime;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::time::{Duration, Instant};

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Cookie {
    pub name: String,
    /// It is empty if the response removes the cookie.
    pub value: String,
    path: String,
    lifetime: Option<Lifetime>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Lifetime {
    length: Duration,
    /// An `Instant` cannot leave its process, so it is taken again when the reply reaches the
    /// controller.
    #[serde(skip, default = "Instant::now")]
    start: Instant,
}

impl Cookie {
    /// Whether one of two cookies replaces the other: they have the same name and the same path.
    pub fn has_same_place(&self, other: &Cookie) -> bool {
        self.name == other.name && self.path == other.path
    }

    /// Whether its path covers a request. That of `/cart` covers `/cart/7`, but not `/carts`.
    pub(crate) fn goes_to(&self, target: &str) -> bool {
        let path = target.split('?').next().unwrap_or_default();
        let path = path.strip_prefix('/').unwrap_or(path);
        let Some(rest) = path.strip_prefix(&self.path[1..]) else { return false };
        rest.is_empty() || rest.starts_with('/') || self.path.ends_with('/')
    }

    fn is_alive(&self) -> bool {
        let has_expired = self.lifetime.as_ref().is_some_and(|it| it.start.elapsed() >= it.length);
        !self.value.is_empty() && !has_expired
    }
}

/// Adds later cookies to a list, in which they replace those of the same names and paths.
pub fn add_cookies(cookies: &mut Vec<Cookie>, later: impl IntoIterator<Item = Cookie>) {
    for cookie in later {
        cookies.retain(|earlier| !earlier.has_same_place(&cookie));
        cookies.push(cookie);
    }
}

/// What is left now of cookies that were set in this order. Those with longer paths come first.
pub fn living_cookies(set: impl IntoIterator<Item = Cookie>) -> Vec<Cookie> {
    let mut cookies = Vec::new();
    add_cookies(&mut cookies, set);
    cookies.retain(Cookie::is_alive);
    cookies.sort_by_key(|cookie| (Reverse(cookie.path.len()), cookie.name.clone()));
    cookies
}

/// The cookies that a request gets: those whose paths cover it, and for each other name the first one.
pub(crate) fn cookies_for(target: &str, cookies: &[Cookie]) -> Vec<Cookie> {
    let (mut sent, others): (Vec<_>, Vec<_>) =
        cookies.iter().cloned().partition(|cookie| cookie.goes_to(target));
    for cookie in others {
        if sent.iter().all(|known| known.name != cookie.name) {
            sent.push(cookie);
        }
    }
    sent
}

/// The cookies in the headers `Set-Cookie` of a response. `date` is its header `Date`.
pub fn parse_cookies<'a>(
    headers: impl Iterator<Item = &'a str>,
    date: Option<&str>,
) -> Vec<Cookie> {
    let set = headers.filter_map(|header| parse(header, date));
    let mut cookies = Vec::new();
    add_cookies(&mut cookies, set);
    cookies
}

fn parse(header: &str, date: Option<&str>) -> Option<Cookie> {
    let parsed = parse_leniently(header)?;
    let length = parsed.max_age().or_else(|| Some(parsed.expires_datetime()? - sent_at(date)));
    let is_removed = length.is_some_and(|length| !length.is_positive());
    let lifetime = |length| Lifetime { length, start: Instant::now() };
    Some(Cookie {
        name: parsed.name().to_string(),
        value: if is_removed { "" } else { parsed.value() }.to_string(),
        path: parsed.path().filter(|path| path.starts_with('/')).unwrap_or("/").to_string(),
        lifetime: length.filter(|_| !is_removed).map(|length| lifetime(length.unsigned_abs())),
    })
}

/// The library knows only dates that end with `GMT`, while browsers take its other spellings too.
fn parse_leniently(header: &str) -> Option<cookie::Cookie<'static>> {
    let (pair, attributes) = header.split_once(';').unwrap_or((header, ""));
    let mut attributes = attributes.to_string();
    for zone in [" UTC", " +0000", " -0000"] {
        attributes = attributes.replace(zone, " GMT");
    }
    cookie::Cookie::parse(format!("{pair};{attributes}")).ok()
}

/// The time in the header `Date`, or else the present one. The library parses dates only in cookies.
fn sent_at(date: Option<&str>) -> OffsetDateTime {
    let parse = |date| parse_leniently(&format!("date=; Expires={date}"))?.expires_datetime();
    date.and_then(parse).unwrap_or_else(OffsetDateTime::now_utc)
}
