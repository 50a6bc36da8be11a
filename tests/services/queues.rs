//! The simulated message queue, through the command.

use crate::support::{Scratch, aftermath, text_of};

#[test]
#[ignore = "gate"]
fn a_simulated_queue_repeats_exactly_and_fails_like_real_ones() {
    let scratch = Scratch::new("queues");
    let [all, again] = [("all", "0..4"), ("again", "0..1")].map(|(name, seeds)| {
        let out = scratch.at(name);
        // The scenario says what each queue loses.
        aftermath(&["run", "scenarios/queues.toml", "--seeds", seeds, "--out", &out]).exits(0);
        text_of(&format!("{out}/records.jsonl"))
    });
    assert_eq!((all.lines().count(), again.lines().count()), (4 * 3 * 6, 3 * 6));
    let is_repeated = |record: &str| all.lines().any(|first| first == record);
    assert!(again.lines().all(is_repeated), "two runs of one seed differ");
}
