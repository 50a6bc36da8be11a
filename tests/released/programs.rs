//! Compiles the Rust examples of the manual of c9289e31, with their tests, and runs those that have none.

use crate::support::{SMALL, Scratch};
use aftermath::{Scenario, Status};

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "c9289e31/programs/mod.rs"]
mod frozen;

#[test]
fn the_bug_of_the_strategy_template_is_found() {
    let scratch = Scratch::new("released-strategy");
    let fault = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '150ms'\n";
    let path = scratch.write("loss.toml", format!("{SMALL}{fault}"));
    let status = |strategy| Scenario::load(&path).with(strategy).run().records()[0].status;
    assert_eq!(status(frozen::resend_all::RESEND_ALL), Status::Held);
    assert_eq!(status(frozen::forgetful::RESEND_AND_FORGET), Status::Broken);
}

#[cfg(unix)]
#[test]
fn the_checker_rejects_an_id_that_decreases() {
    use aftermath::history::{Call, Operation, Outcome, Value, Verdict};
    let generate = |at_ns, id| Operation {
        client: 0,
        call: Call::new("generate", ()),
        invoked_ns: at_ns,
        completed_ns: at_ns + 5,
        outcome: Outcome::Ok(Value::Int(id)),
    };
    let check = |second| frozen::checker::ids_increase(&[generate(10, 2), generate(20, second)]);
    assert!(matches!(check(3), Verdict::Valid));
    assert!(matches!(check(1), Verdict::Invalid(_)));
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "gate"]
fn only_the_variant_that_answers_first_breaks() {
    let results = frozen::variants::under_a_crash();
    let broken = results.records().iter().filter(|record| record.status != Status::Held);
    let variants = std::collections::BTreeSet::from_iter(broken.map(|it| it.run.strategy.as_str()));
    assert_eq!(Vec::from_iter(variants), ["answers-first"]);
}
