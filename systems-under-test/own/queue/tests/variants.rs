//! The queue with each of its two design decisions made wrongly. Messages are lost when the leader
//! crashes or is paused.

mod system;

use aftermath::{Guarantee, Results, Scenario, Status};
use system::queue;

/// Variants that have lost messages in a seed.
fn broken(results: &Results) -> Vec<&str> {
    let broken = results.records().iter().filter(|record| record.status != Status::Held);
    let mut variants: Vec<&str> = broken.map(|record| &*record.run.strategy).collect();
    variants.dedup();
    variants
}

#[test]
fn under_a_crash_it_must_not_answer_before_the_follower_has_the_message() {
    let queue = Scenario::of(queue()).claims(Guarantee::AtLeastOnce);
    let results = queue.fault("process-crash", "a", "1s..2s", "1s").run();
    assert_eq!(broken(&results), ["answers-early"]);
}

#[test]
fn under_a_pause_the_old_leader_must_step_down() {
    let queue = Scenario::of(queue()).claims(Guarantee::AtLeastOnce);
    let results = queue.fault("pause", "a", "1s..2s", "500ms").run();
    // A leader that acknowledges early loses the messages that the new leader does not have.
    assert_eq!(broken(&results), ["answers-early", "never-steps-down"]);
}
