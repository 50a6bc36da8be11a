//! A response as a row, and what the later requests of a flow can use of it.
//!
//! | response | fields |
//! |---|---|
//! | `{"cart": {"id": 7}, "items": [{"sku": "a"}]}` | `cart`, `cart.id`, `items.0.sku` and so on |
//! | `<input type="hidden" name="token" value="a1">` | `token` |
//! | `<meta name="csrf-token" content="a1">` | `csrf-token` |
//! | the header `Location` | `location` |

use super::wire::Headers;
use crate::connector::Reply;
use crate::cookies::parse_cookies;
use crate::file_contents::as_a_whole;
use aftermath_core::application::{Row, cells};
use serde_json::Value;
use std::collections::BTreeMap;

const LOCATION: &str = "location";

pub fn of(status: u16, headers: &Headers, body: &[u8]) -> Reply {
    let mut fields = BTreeMap::new();
    match serde_json::from_slice(body) {
        Ok(json) => add_nested(&mut fields, "", &json),
        Err(_) => add_html(&mut fields, &String::from_utf8_lossy(body)),
    }
    let location = headers.get(LOCATION).map(|url| without_host(url).to_string());
    if let Some(location) = &location {
        fields.insert(LOCATION.to_string(), location.as_str().into());
    }
    let cookies = parse_cookies(headers.all("set-cookie"), headers.get("date"));
    let mut row = row_of_body(headers, body);
    row.insert(cells::STATUS.to_string(), status.to_string());
    row.extend(location.clone().map(|location| (cells::LOCATION.to_string(), location)));
    Reply { status, location, fields, cookies, row, is_unframed: false }
}

fn row_of_body(headers: &Headers, body: &[u8]) -> Row {
    let body = body.trim_ascii();
    let is_page = headers.get("content-type").is_some_and(|kind| kind.contains("html"));
    match str::from_utf8(body) {
        Ok("") => Row::new(),
        Ok(page) if is_page && page.starts_with('<') => {
            Row::from([(cells::PAGE.into(), page.into())])
        }
        Ok(_) => cells::from_text(body),
        Err(_) => as_a_whole(body),
    }
}

/// The path and the query of a URL.
pub fn without_host(url: &str) -> &str {
    match url.strip_prefix("http://").or(url.strip_prefix("https://")) {
        Some(address) => address.find('/').map_or("/", |start| &address[start..]),
        None => url,
    }
}

/// Adds what an object or a list contains. A null counts as missing.
fn add_nested(fields: &mut BTreeMap<String, Value>, prefix: &str, json: &Value) {
    let inner: Vec<(String, &Value)> = match json {
        Value::Object(object) => object.iter().map(|(name, value)| (name.clone(), value)).collect(),
        Value::Array(list) => (0_usize..).map(|index| index.to_string()).zip(list).collect(),
        _ => return,
    };
    for (name, value) in inner.into_iter().filter(|(_, value)| !value.is_null()) {
        add_nested(fields, &format!("{prefix}{name}."), value);
        fields.insert(format!("{prefix}{name}"), value.clone());
    }
}

/// Adds the values of a page's forms. Of several with one name, the first counts.
fn add_html(fields: &mut BTreeMap<String, Value>, page: &str) {
    for (start, holder) in [("<input", "value"), ("<meta", "content")] {
        for rest in page.split(start).skip(1) {
            let tag = rest.split('>').next().unwrap_or_default();
            if let Some((name, value)) = attribute(tag, "name").zip(attribute(tag, holder)) {
                fields.entry(name).or_insert(value.into());
            }
        }
    }
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let assignment = format!("{name}=");
    let mut places = tag.match_indices(&assignment).map(|(at, _)| at);
    let at = places.find(|at| tag[..*at].ends_with(char::is_whitespace))?;
    let rest = &tag[at + assignment.len()..];
    let escaped = match rest.chars().next()? {
        quote @ ('"' | '\'') => rest[1..].split(quote).next()?,
        _ => rest.split(char::is_whitespace).next()?,
    };
    Some(unescaped(escaped))
}

fn unescaped(text: &str) -> String {
    let mut pieces = text.split('&');
    let mut plain = pieces.next().unwrap_or_default().to_string();
    for piece in pieces {
        match piece.split_once(';').and_then(|(name, rest)| Some((character(name)?, rest))) {
            Some((character, rest)) => plain += &format!("{character}{rest}"),
            None => plain += &format!("&{piece}"),
        }
    }
    plain
}

/// What an entity such as `amp`, `#43` or `#x2B` stands for.
fn character(entity: &str) -> Option<char> {
    match entity {
        "amp" => Some('&'),
        "apos" => Some('\''),
        "gt" => Some('>'),
        "lt" => Some('<'),
        "quot" => Some('"'),
        _ => {
            let digits = entity.strip_prefix('#')?;
            let code = match digits.strip_prefix(['x', 'X']) {
                Some(digits) => u32::from_str_radix(digits, 16),
                None => digits.parse(),
            };
            char::from_u32(code.ok()?)
        }
    }
}
