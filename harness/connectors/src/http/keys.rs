//! The idempotency keys that a stand-in knows. It treats them as the IETF's draft "The
//! Idempotency-Key HTTP Header Field" says:
//!
//! | a call with a known key | gets |
//! |---|---|
//! | differs from the first call | 422 |
//! | comes before the first call has its reply | 409 |
//! | otherwise | the reply to the first call |

use super::calls::Call;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Keys(BTreeMap<String, First>);

/// The first call with a key.
struct First {
    number: u64,
    request: String,
    only_reads: bool,
    is_in_flight: bool,
}

/// How a call relates to the first one with its key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Repetition {
    Exact,
    InFlight,
    Different,
}

impl Keys {
    /// The number of the first call with the key of this one; `None` if there was none.
    pub fn find(&self, call: &Call) -> Option<(u64, Repetition)> {
        let first = self.0.get(call.idempotency_key.as_ref()?)?;
        // A session may send its key with every request, and one that only reads needs none.
        let repetition = if call.only_reads() {
            Repetition::Exact
        } else if first.only_reads {
            return None;
        } else if first.request != fingerprint(call) {
            Repetition::Different
        } else if first.is_in_flight {
            Repetition::InFlight
        } else {
            Repetition::Exact
        };
        Some((first.number, repetition))
    }

    /// Keeps the key of a call that has had an effect, and that has no reply yet.
    pub fn add(&mut self, call: &Call, number: u64) {
        if let Some(key) = &call.idempotency_key {
            self.0.insert(
                key.clone(),
                First {
                    number,
                    request: fingerprint(call),
                    only_reads: call.only_reads(),
                    is_in_flight: true,
                },
            );
        }
    }

    /// Notes that such a call has its reply.
    pub fn complete(&mut self, call: &Call) {
        if let Some(first) = call.idempotency_key.as_ref().and_then(|key| self.0.get_mut(key)) {
            first.is_in_flight = false;
        }
    }
}

/// What a call asks for, without what libraries choose anew for each attempt: the order of fields,
/// and the boundary between the parts of a body.
fn fingerprint(call: &Call) -> String {
    let (path, query) = call.path_and_query();
    let boundary = call.body.lines().next().filter(|line| line.starts_with("--"));
    let body = if let Ok(mut json) = serde_json::from_str::<Value>(&call.body) {
        json.sort_all_objects();
        json.to_string()
    } else if let Some(boundary) = boundary {
        call.body.replace(boundary, "--")
    } else if call.is_form {
        sorted_fields(&call.body)
    } else {
        call.body.clone()
    };
    format!("{} {path}?{} {body}", call.method, sorted_fields(query))
}

fn sorted_fields(form: &str) -> String {
    let mut fields: Vec<&str> = form.split('&').collect();
    fields.sort_by_key(|field| field.split('=').next());
    fields.join("&")
}
