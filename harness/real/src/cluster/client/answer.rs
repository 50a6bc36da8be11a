//! Parses what a client writes: its greeting, and the answer to each request.

use crate::error::{Error, Result};
use crate::os::text::printable;
use aftermath_core::check::{JsonError, Outcome, Value, json_fields};
use serde::Deserialize;
use serde_json::value::RawValue;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

pub const GREETING: &str = r#"{"protocol":1}"#;
pub const LOG_HINT: &str = "stdout is for the protocol, so write logs to stderr";

/// The deepest nesting of a field. The controller hands the history over as JSON, where a level
/// takes up to four of the 128 that serde_json reads.
const LEVELS_MAX: usize = 25;

/// The most that the answers of a run may take, which all stay in its history.
const TOTAL_MAX_MIB: u64 = 512;

pub fn is_greeting(line: &[u8]) -> bool {
    json_fields(line, ["protocol"], 0, 1 << 10) == Ok([Some(Value::Int(1))])
}

/// Parses the answers of a run. Its clones share the bytes that are left.
#[derive(Clone)]
pub struct Answers(Arc<AtomicU64>);

impl Default for Answers {
    fn default() -> Answers {
        Answers::new(TOTAL_MAX_MIB << 20)
    }
}

impl Answers {
    pub fn new(max_bytes: u64) -> Answers {
        Answers(Arc::new(max_bytes.into()))
    }

    /// The outcome and the pending work in the answer to request `id`, or what is wrong with it.
    pub fn parse(&self, line: &[u8], id: u64) -> Result<(Outcome, u64)> {
        let names = ["id", "type", "value", "error", "pending"];
        let fields = json_fields(line, names, LEVELS_MAX, self.0.load(SeqCst)).map_err(explain)?;
        let [answered, kind, value, error, pending] = fields.map(Option::unwrap_or_default);
        if !answered.is_null() && answered != id.into() {
            return Err(Error::Setup(format!(
                "`id` must be {id}; answer each request exactly once"
            )));
        }
        // Escapes make a text longer when the history is written.
        let bytes = value.memory_bytes().max(line.len()) as u64;
        let left = self.0.try_update(SeqCst, SeqCst, |left| left.checked_sub(bytes));
        left.map_err(|_| explain(JsonError::TooLarge))?;
        let outcome = match kind.as_text() {
            Some("ok") => Outcome::Ok(value),
            Some("fail") => Outcome::Fail(error_text(&error, line)),
            Some("unknown") => Outcome::Unknown(error_text(&error, line)),
            _ => {
                return Err(Error::Setup(
                    r#"`type` must be "ok", "fail" or "unknown""#.to_string(),
                ));
            }
        };
        match pending {
            Value::Null => Ok((outcome, 0)),
            Value::Int(count @ 0..) => Ok((outcome, count.unsigned_abs())),
            _ => Err(Error::Setup("`pending` must be a count".to_string())),
        }
    }
}

fn explain(error: JsonError) -> Error {
    Error::Setup(match error {
        JsonError::Syntax(_) | JsonError::NoObject => format!("that is no JSON object; {LOG_HINT}"),
        JsonError::TooDeep => {
            format!("that is nested more than {LEVELS_MAX} deep; return a flat value")
        }
        JsonError::TooLarge => format!(
            "the answers of this run take more than {TOTAL_MAX_MIB} MiB; return smaller values, or \
             lower `workload.rate_per_s` or `workload.length`"
        ),
    })
}

/// The field `error` of `line`. One that is no string stays JSON, as the client wrote it.
fn error_text(error: &Value, line: &[u8]) -> String {
    #[derive(Deserialize)]
    struct Written<'a> {
        #[serde(borrow)]
        error: &'a RawValue,
    }
    match error {
        Value::Null => String::new(),
        Value::Text(text) => printable(text),
        other => match serde_json::from_slice(line) {
            Ok(Written { error }) => printable(error.get()),
            Err(_) => printable(&other.to_string()),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<(Outcome, u64)> {
        Answers::default().parse(line.as_bytes(), 7)
    }

    #[test]
    fn answers_are_parsed_strictly() {
        let values = Outcome::Ok(Value::List(vec![Value::Int(1)]));
        assert_eq!(parse(r#"{"id":7,"type":"ok","value":[1],"pending":2}"#), Ok((values, 2)));
        assert_eq!(parse(r#"{"type":"fail","error":"no"}"#), Ok((Outcome::Fail("no".into()), 0)));
        let code = Outcome::Unknown(r#"{"code":5}"#.into());
        assert_eq!(parse(r#"{"type":"unknown","error":{"code":5}}"#), Ok((code, 0)));
        for (line, error) in [
            ("[]", "no JSON object"),
            (r#"{"id":6,"type":"ok"}"#, "`id` must be 7"),
            (r#"{"type":"OK"}"#, "`type` must be"),
            (r#"{"type":"ok","pending":-1}"#, "`pending` must be"),
        ] {
            assert!(parse(line).is_err_and(|why| why.to_string().contains(error)), "{line}");
        }
    }

    #[test]
    fn the_deepest_value_survives_the_handover() {
        let nested = |levels| {
            let open = r#"{"a":"#.repeat(levels);
            let close = "}".repeat(levels);
            parse(&format!(r#"{{"type":"ok","value":{open}1{close}}}"#))
        };
        let (outcome, _) = nested(LEVELS_MAX).unwrap();
        // In the response, the outcome lies inside four levels.
        let sent = [[[[outcome]]]];
        let json = serde_json::to_string(&sent).unwrap();
        assert_eq!(serde_json::from_str::<[[[[Outcome; 1]; 1]; 1]; 1]>(&json).unwrap(), sent);
        assert!(
            nested(LEVELS_MAX + 1).unwrap_err().to_string().contains("nested more than 25 deep")
        );
    }

    #[test]
    fn the_clients_of_a_run_share_its_limit() {
        let line = br#"{"type":"ok","value":[1,2,3,4,5,6]}"#;
        let answers = Answers::new(3 * 256 - 1);
        assert!(answers.clone().parse(line, 1).is_ok() && answers.clone().parse(line, 2).is_ok());
        assert!(
            answers
                .parse(line, 3)
                .unwrap_err()
                .to_string()
                .contains("answers of this run take more")
        );
    }
}
