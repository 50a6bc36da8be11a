//! Finds the replies that a fault may have cut short.
//!
//! A body with neither a length nor chunks ends with its connection. If the program dies between the
//! head and the body, the client gets a whole reply with too little in it. Its status still acknowledges
//! the input, because a resend could hide a loss, but its body accuses nobody.

use aftermath_core::application::Row;
use aftermath_core::application::cells::{LOCATION, PAGE, STATUS, VALUE};
use aftermath_core::workload::Recorded;

/// Why such a reply may be right, although it differs from that of a run without faults.
pub const DOUBT: &str = "it has no Content-Length, so the fault may have cut it short";

pub const REMEDY: &str = "let the program send that header";

/// Which of the replies of a run to a message may be cut, as the reply of the run `right` shows.
pub fn places(run: &Recorded, right: &Recorded, message: usize) -> Vec<usize> {
    let usual = right.application.replies.get(&message).and_then(|replies| replies.first());
    let Some(usual) = usual.filter(|_| run.application.unframed_replies.contains(&message)) else {
        return Vec::new();
    };
    let replies = run.application.replies.get(&message).into_iter().flatten().enumerate();
    replies.filter(|(_, reply)| may_be_beginning(reply, usual)).map(|(place, _)| place).collect()
}

/// Whether a reply could be the beginning of the usual one. Generated values may differ, so only the
/// first character and the length of a text are compared.
fn may_be_beginning(reply: &Row, usual: &Row) -> bool {
    let Some(text) = body_text(reply) else { return false };
    let begins_alike = |start: &str| text.is_empty() || text.chars().next() == start.chars().next();
    reply.get(STATUS) == usual.get(STATUS)
        && match body_text(usual) {
            Some(whole) => text.len() < whole.len() && begins_alike(whole),
            None => begins_alike("{"),
        }
}

/// The body of a reply; `None` if it is a JSON object with fields.
fn body_text(reply: &Row) -> Option<&str> {
    let of_body = reply.iter().filter(|(column, _)| ![STATUS, LOCATION].contains(&column.as_str()));
    match Vec::from_iter(of_body)[..] {
        [] => Some(""),
        [(column, text)] if [VALUE, PAGE].contains(&column.as_str()) => Some(text),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::application::cells::from_text;

    fn reply(status: &str, body: &str) -> Row {
        let mut row = if body.is_empty() { Row::new() } else { from_text(body.as_bytes()) };
        row.insert(STATUS.to_string(), status.to_string());
        row
    }

    #[test]
    fn only_a_shorter_body_with_the_same_status_may_be_cut() {
        for (status, body, usual, may_be_cut) in [
            ("200", "", r#"{"ref":1}"#, true),
            ("200", r#"{"re"#, r#"{"ref":1}"#, true),
            ("200", "stor", "stored", true),
            ("201", "", r#"{"ref":1}"#, false),
            ("200", r#"{"ref":2}"#, r#"{"ref":1,"sum":5}"#, false),
            ("200", "no", "stored", false),
            ("200", "stored twice", "stored", false),
            ("200", "", "", false),
        ] {
            let found = may_be_beginning(&reply(status, body), &reply("200", usual));
            assert_eq!(found, may_be_cut, "{body} and {usual}");
        }
    }
}
