//! The rows in a block of JSON Lines.

use crate::blocks::Blocks;
use crate::head::{COLUMNS_MAX, Head, too_wide};
use crate::header::is_trailer;
use crate::json::{Object, is_torn, not_an_object, objects};
use crate::row::{Scan, Visitor};
use serde_json::Value;

/// Visits the rows. Returns where they end, unless the visitor stopped.
pub fn rows(head: &Head, blocks: &Blocks, scan: &mut Scan, go_on: Visitor) -> Option<usize> {
    let mut object = Object::default();
    let mut end = 0;
    let columns = scan.columns;
    let is_in_head = |key: &str| head.names.binary_search_by(|known| (**known).cmp(key)).is_ok();
    // A row may lack a key with a dot, which is then no path.
    let is_key = Vec::from_iter(columns.iter().map(|name| is_in_head(name)));
    for (line, text) in (blocks.above + 1..).zip(blocks.text.split_inclusive('\n')) {
        let begin = end;
        end += text.len();
        let text = text.trim_end();
        if text.is_empty() {
            continue;
        }
        let is_one = object.parse(text).is_ok();
        let joined = (!is_one && !is_trailer(text)).then(|| objects(text)).into_iter().flatten();
        for (offset, text) in is_one.then_some((0, text)).into_iter().chain(joined) {
            let begin = begin + offset;
            let place = |nth: usize| {
                let key = Value::from(columns[nth]).to_string();
                match text.find(&key) {
                    Some(at) => begin + at..begin + at + key.len(),
                    None => begin..begin + text.len(),
                }
            };
            let goes_on = match if is_one { Ok(()) } else { object.parse(text) } {
                Err(error) if head.may_be_torn && is_torn(blocks, begin + text.len(), &error) => {
                    scan.torn = Some(line);
                    true
                }
                Err(error) => go_on(Err(&|| not_an_object(blocks, begin, &error))),
                Ok(()) if object.len() > COLUMNS_MAX => {
                    go_on(Err(&|| blocks.at(begin..begin, too_wide())))
                }
                Ok(()) => {
                    if head.lists_later_keys && scan.later_keys.len() < COLUMNS_MAX {
                        let later = object.keys().filter(|key| !is_in_head(key));
                        scan.later_keys.extend(later.map(str::to_string));
                    }
                    object.prepare(columns.len());
                    let cell = |nth: usize| match object.cell(columns[nth]) {
                        Err(_) if is_key[nth] => Ok(None),
                        cell => cell,
                    };
                    scan.visit(cell, blocks, line, &place, go_on)
                }
            };
            if !goes_on {
                return None;
            }
        }
    }
    Some(end)
}
