//! The verdicts of `aftermath compare`.

use super::tamper::{Tamper, for_any_tampering};
use crate::compare::compare;

#[test]
fn one_tampered_row_breaks_exactly_once() {
    let rows: Vec<String> = (0..30).map(|id| format!("{id},{}", id % 7)).collect();
    let file = |rows: &[String]| format!("id,value\n{}\n", rows.join("\n"));
    let claim = ["--claims", "exactly-once"];
    compare(&file(&rows), &file(&rows), &claim).exits(0);
    for_any_tampering(40, rows.len(), |tamper, at| {
        let mut observed = rows.clone();
        match tamper {
            Tamper::Drop => drop(observed.remove(at)),
            Tamper::Repeat => observed.push(rows[at].clone()),
            Tamper::Alter => observed[at].push('1'),
            Tamper::Invent => observed.insert(at, format!("{},0", 30 + at)),
        }
        compare(&file(&rows), &file(&observed), &claim).exits(1);
    });
}

#[test]
fn an_empty_file_is_no_evidence_of_at_most_once() {
    for empty in ["", "id,value\n"] {
        let text = compare("id,value\n1,2\n", empty, &["--claims", "at-most-once"]).exits(3).stdout;
        assert!(text.contains("inconclusive: no output was observed"), "{text}");
        assert!(!text.contains("held"), "{text}");
        compare("id,value\n1,2\n", empty, &["--claims", "at-least-once"]).exits(1);
    }
}
