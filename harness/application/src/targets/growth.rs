//! Decides whether the steps of a fault have seen the longest recovery of an application.

use aftermath_record::summary::noise;
use aftermath_systems::protocol::Nanos;

/// Whether a later fault may take longer than any of these. `times` are the recovery times of the steps
/// in their order, without the time for which the fault lasts.
///
/// | the times | meaning | may grow |
/// |---|---|---|
/// | are all alike | nothing is replayed | no |
/// | rise and drop | a checkpoint has come | no |
/// | rise and never drop | no checkpoint has come | yes |
/// | are clearly longest at the end | the state or the log grows | yes |
pub fn may_grow(times: &[Nanos], resolution_ns: Nanos, is_charged: bool) -> bool {
    let exceeds = |long: Nanos, short: Nanos| {
        let noise_ns = if is_charged { noise::of_time(short) } else { 0 };
        long > short + noise_ns + resolution_ns
    };
    let [first, .., last] = *times else { return false };
    let earlier = &times[..times.len() - 1];
    let mut pairs = earlier.iter().enumerate();
    let drops = pairs.any(|(nth, time)| times[nth..].iter().any(|later| exceeds(*time, *later)));
    (exceeds(last, first) && !drops) || earlier.iter().all(|time| exceeds(last, *time))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_times_that_no_checkpoint_has_ended_may_grow() {
        assert!(!may_grow(&[1_000, 1_050, 1_000, 1_100], 50, true));
        assert!(!may_grow(&[1_000, 1_500, 2_000, 1_000, 1_900], 50, true));
        assert!(may_grow(&[1_000, 1_150, 1_300, 1_250, 1_400], 50, true));
        assert!(may_grow(&[1_000, 1_500, 1_000, 1_400, 2_000], 50, true));
        assert!(may_grow(&[1_000, 1_050, 1_100], 50, false));
    }
}
