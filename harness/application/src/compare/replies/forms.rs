//! Finds the replies of a form that no run without faults has, such as `{"error": "try again"}` with the
//! status 200. Whether such an input has taken effect is not known.
//!
//! The *form* of a reply is the set of the outermost fields of its body. One that only lacks some of the
//! usual fields still acknowledges its input, and so does one that only adds to them. So does any reply
//! to the last input: the faults have healed by then, and its rows are owed. An input that is always
//! refused without faults has no usual form, so its status alone decides.

use crate::expect::expectation::ExpectedOutputs;
use crate::plan::ReferenceVariation;
use crate::plan::references::ReferenceRuns;
use aftermath_core::application::cells::{LOCATION, STATUS};
use aftermath_core::application::masks::Mask;
use aftermath_core::application::{Application, Row};
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;

/// Why such a reply may be right, although it differs from that of a run without faults.
pub const DOUBT: &str = "that reply has a form of its own, and may report a failure";

/// The messages whose replies in a run all have such a form.
pub fn with_unknown_form(
    application: &Application,
    run: &Recorded,
    expectation: &ExpectedOutputs,
    references: ReferenceRuns,
) -> Vec<usize> {
    let replied = expectation.plain.application.replies.keys();
    let with_usual_form = BTreeSet::from_iter(replied.map(|it| application.messages[*it].input));
    let mut known = BTreeSet::new();
    let mut unknown_after = |reference: &Recorded| {
        for (message, replies) in &reference.application.replies {
            let input = application.messages[*message].input;
            known.extend(replies.iter().flat_map(form).map(|field| (input, field)));
        }
        let is_unknown = |(message, replies): &(&usize, &Vec<Row>)| {
            let input = application.messages[**message].input;
            let ignored = &application.inputs[input].ignored_in_reply;
            let is_new =
                |field: String| !ignored.contains(&field) && !known.contains(&(input, field));
            let usual = expectation.plain.application.replies.get(message).map(|it| &it[0]);
            let is_success = |reply: &Row| usual.is_some_and(|usual| has_all_of(reply, usual));
            **message < application.load().len()
                && with_usual_form.contains(&input)
                && !replies.iter().any(is_success)
                && !ignored.iter().any(|field| field == "*")
                && replies.iter().all(|it| form(it).any(is_new))
        };
        Vec::from_iter(
            run.application.replies.iter().filter(is_unknown).map(|(message, _)| *message),
        )
    };
    let unknown = unknown_after(&expectation.plain);
    if unknown.is_empty() {
        return unknown;
    }
    // A repeat may have a form of its own. If that run fails, every reply keeps its usual meaning.
    let twice = references(&ReferenceVariation::Copies(vec![2; application.messages.len()]));
    twice.map(|twice| unknown_after(&twice)).unwrap_or_default()
}

/// A field may be named after an id.
fn form(reply: &Row) -> impl Iterator<Item = String> {
    let of_body = reply.keys().filter(|column| ![STATUS, LOCATION].contains(&column.as_str()));
    let outermost = of_body.filter_map(|column| column.split('.').next());
    outermost.map(|field| Mask::Numbers { kept: BTreeSet::new() }.apply(field).text)
}

/// Whether a reply has all fields of the usual one, apart from their numbers and ids, and that has any.
fn has_all_of(reply: &Row, usual: &Row) -> bool {
    let masked = |cell: &String| Mask::Numbers { kept: BTreeSet::new() }.apply(cell).text;
    let is_kept =
        |(column, cell): (&String, &String)| reply.get(column).map(masked) == Some(masked(cell));
    form(usual).next().is_some() && usual.iter().all(is_kept)
}
