//! Turns the responses to an output's `GET` into rows.
//!
//! | response | rows |
//! |---|---|
//! | `[{…}, {…}]`, or one object on each line | the objects |
//! | `{"results": [{…}], "errors": []}` | the objects of the only list that has data |
//! | `{"balance": 7, "entries": [{…}]}` | the objects, and one more row with `$.balance` |
//! | `{"next": "/orders?page=2", …}`, or a header `Link` | also those of the further pages |
//! | `{"next_cursor": "a1", …}` | those of this page, and the output is incomplete |

use crate::connector::SendError;
use crate::limits::{RowTally, TEXT};
use crate::rows;
use aftermath_core::application::cells::{self, BESIDE, add_json, as_strict_json};
use aftermath_core::application::{Reading, Row};
use serde_json::value::RawValue;
use std::collections::BTreeSet;
use std::io;

const PAGES_MAX: usize = 1_000;

// All these names are in small letters, and without `_` and `-`.

/// Lists that stand beside the data of a response.
const SIDE_LISTS: &[&str] = &["errors", "included", "links", "messages", "warnings"];

/// Fields that say where the next page starts.
const NEXT: &[&str] = &[
    "continuationtoken",
    "next",
    "nextcursor",
    "nextlink",
    "nextoffset",
    "nextpage",
    "nextpagetoken",
    "nextpageurl",
    "nexttoken",
    "nexturl",
];

/// Fields that say whether there is a next page.
const HAS_NEXT: &[&str] = &["hasmore", "hasnext", "hasnextpage", "more"];

/// Further fields that change with the division into pages.
const PAGING: &[&str] = &[
    "cursor",
    "endcursor",
    "lastpage",
    "links",
    "numberofelements",
    "pagecount",
    "pages",
    "pagination",
    "paging",
    "totalpages",
];

/// One successful response.
pub struct Page {
    pub body: Vec<u8>,
    /// Its header `Link`.
    pub link: Option<String>,
}

/// Reads the page at a path, and those that follow it.
pub fn read(
    path: &str,
    get: &mut dyn FnMut(&str) -> Result<Page, SendError>,
) -> Result<Reading, SendError> {
    let mut rows = Vec::new();
    let mut first_fields = None;
    let mut bodies = BTreeSet::new();
    let mut tally = RowTally::default();
    let mut bytes = 0;
    let mut path = path.to_string();
    let omission = loop {
        let Page { body, link } = get(&path)?;
        if bodies.contains(&body) || bodies.len() == PAGES_MAX {
            break Some(format!("has pages that never end, as at {path}"));
        }
        bytes += body.len();
        TEXT.check(bytes)?;
        let (own_rows, fields) = split(&rows::decoded(&body))?;
        tally.add(&own_rows)?;
        let next = link.as_deref().and_then(next_in_header).or_else(|| next_in_fields(&fields));
        let goes_on = !own_rows.is_empty() && has_next(&fields).unwrap_or(next.is_some());
        bodies.insert(body);
        rows.extend(own_rows);
        first_fields.get_or_insert(fields);
        match next.and_then(|next| path_of(&next, &path)) {
            _ if !goes_on => break None,
            Some(next_path) => path = next_path,
            None => break Some("is one page of several, and has no link to the next".to_string()),
        }
    };
    let beside = beside(first_fields.unwrap_or_default(), rows.len());
    rows.extend(Some(beside).filter(|row| !row.is_empty()));
    Ok(Reading { rows, omission })
}

/// The rows of a response, and the fields beside their list.
fn split(body: &[u8]) -> io::Result<(Vec<Row>, Row)> {
    let json = as_strict_json(body);
    let mut fields = cells::object(&json).unwrap_or_default();
    let mut lists: Vec<(String, Vec<&RawValue>)> = Vec::new();
    for (name, value) in &fields {
        if let Ok(elements) = serde_json::from_str::<Vec<&RawValue>>(value.get())
            && elements.iter().all(|element| element.get().starts_with('{'))
        {
            lists.push((name.clone(), elements));
        }
    }
    if lists.len() > 1 {
        lists.retain(|(name, _)| !SIDE_LISTS.contains(&plain(name).as_str()));
    }
    let [(name, elements)] = &lists[..] else {
        return Ok((rows::from_document(body)?, Row::new()));
    };
    fields.remove(name);
    let mut others = Row::new();
    for (name, value) in fields {
        add_json(&mut others, &name, value, 0);
    }
    Ok((rows::from_elements(elements)?, others))
}

fn plain(name: &str) -> String {
    name.to_lowercase().replace(['_', '-'], "")
}

/// Whether a part of a column's dotted name is one of these.
fn is_one_of(column: &str, names: &[&str]) -> bool {
    plain(column).split('.').any(|part| names.contains(&part))
}

fn has_next(fields: &Row) -> Option<bool> {
    let (_, text) = fields.iter().find(|(column, _)| is_one_of(column, HAS_NEXT))?;
    text.parse().ok()
}

fn next_in_fields(fields: &Row) -> Option<String> {
    let next = fields.iter().filter(|(column, _)| is_one_of(column, NEXT)).map(|(_, text)| text);
    let next: Vec<&String> = next.filter(|text| !["", "0", "false"].contains(&&text[..])).collect();
    let link = next.iter().find(|text| path_of(text, "").is_some());
    link.or(next.first()).map(ToString::to_string)
}

/// The target in `</orders?page=2>; rel="next", <…>; rel="last"`.
fn next_in_header(header: &str) -> Option<String> {
    let mut links = header.split('<').filter_map(|link| link.split_once('>'));
    let is_next = |parameters: &str| parameters.replace('"', "").contains("rel=next");
    links.find(|(_, parameters)| is_next(parameters)).map(|(target, _)| target.to_string())
}

/// The path and query of a link; `None` if it is only a cursor. Its host is ignored, because an
/// application often names the public one.
fn path_of(link: &str, current: &str) -> Option<String> {
    if let Some((_, address)) = link.split_once("://").filter(|_| link.starts_with("http")) {
        return Some(address.find('/').map_or("/", |start| &address[start..]).to_string());
    }
    let without_query = current.split('?').next().unwrap_or_default();
    match link.as_bytes().first()? {
        b'/' => Some(link.to_string()),
        b'?' => Some(format!("{without_query}{link}")),
        _ => None,
    }
}

/// The row of the fields that say more than the list does. A count that is right only repeats it,
/// and would turn an allowed duplicate into a wrong value.
fn beside(mut fields: Row, rows: usize) -> Row {
    fields.retain(|column, text| {
        let is_right_count = cells::may_be_count(column) && *text == rows.to_string();
        let is_paging = [NEXT, HAS_NEXT, PAGING].iter().any(|names| is_one_of(column, names));
        !is_right_count && (!is_paging || cells::may_be_count(column)) && text != "[]"
    });
    fields.into_iter().map(|(column, text)| (format!("{BESIDE}.{column}"), text)).collect()
}
