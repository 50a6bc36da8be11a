//! The simulated message queue, through the command.

use crate::support::{Scratch, aftermath, text_of};

#[test]
fn a_simulated_queue_repeats_exactly_and_fails_like_real_ones() {
    let scratch = Scratch::new("queues");
    let records = ["once", "again"].map(|name| {
        let out = scratch.at(name);
        // The scenario says what each queue loses.
        aftermath(&["run", "scenarios/queues.toml", "--seeds", "0..1", "--out", &out]).exits(0);
        text_of(&format!("{out}/records.jsonl"))
    });
    assert_eq!(records[0].lines().count(), 3 * 6);
    assert!(records[0] == records[1], "two runs of one seed differ");
}
