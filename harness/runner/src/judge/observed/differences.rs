//! Every difference between two files, for `compare.csv`.

use super::Listed;
use super::file::{Output, shown};
use crate::world::machine::Delivery;
use aftermath_record::difference::Difference;
use aftermath_record::record::Checker;

/// Those of expected outputs in their order, then unexpected outputs, then those that came late.
/// `came` tells of each observed output the place of the expected one.
pub fn differences(due: Listed, observed: Listed, came: &[Delivery]) -> Vec<Difference> {
    let files = [due, observed];
    let (expected, observed) = (due.outputs, observed.outputs);
    let place = |at: &usize| came[*at].semantic.index as usize;
    let mut order: Vec<usize> = (0..came.len()).collect();
    order.sort_by_key(place);
    let mut all = Vec::new();
    let mut add = |what, output: &Output, expected: String, observed: String, line: String| {
        let file = files[usize::from(what != Checker::Lost.name())].file(output);
        all.push(Difference { what, id: shown(&output.id), expected, observed, file, line });
    };
    let mut rest = &order[..];
    for (nth, due) in expected.iter().enumerate() {
        let (copies, others) = rest.split_at(rest.iter().take_while(|at| place(at) == nth).count());
        rest = others;
        let value = || shown(&due.value);
        if copies.is_empty() {
            add(Checker::Lost.name(), due, value(), String::new(), due.line.to_string());
        }
        if copies.len() > 1 {
            let copies: Vec<_> = copies.iter().map(|at| &observed[*at]).collect();
            let lines = files[1].lines(&copies);
            let times = format!("{} times", copies.len());
            add(Checker::Duplicate.name(), copies[0], "once".to_string(), times, lines.join(" "));
        }
        let mut copies = copies.iter().map(|at| &observed[*at]);
        if let Some(wrong) = copies.find(|copy| copy.value != due.value) {
            let line = wrong.line.to_string();
            add(Checker::WrongValue.name(), wrong, value(), shown(&wrong.value), line);
        }
    }
    for output in rest.iter().map(|at| &observed[*at]) {
        let (value, line) = (shown(&output.value), output.line.to_string());
        add(Checker::Unexpected.name(), output, String::new(), value, line);
    }
    let (mut seen, mut newest) = (vec![false; expected.len()], 0);
    for (at, output) in observed.iter().enumerate() {
        let place = place(&at);
        if place >= expected.len() || std::mem::replace(&mut seen[place], true) {
            continue;
        }
        if place < newest {
            let other = shown(&expected[newest].id);
            let (before, after) = (format!("before {other}"), format!("after {other}"));
            add("reordered", output, before, after, output.line.to_string());
        }
        newest = newest.max(place);
    }
    all
}
