//! Chooses the instants at which a stepped fault hits an application.
//!
//! A recovery takes longest just before a checkpoint takes effect. The program does not say which of its
//! calls make a checkpoint, but they are those that it makes seldom, and close together:
//!
//! ```text
//! rows        | | | | | | | | | | | | | | | | | | | | | | | | | | |
//! checkpoint     ||||                    ||||                    ||||
//!                                       ↑ ↑↑↑ before each of its calls, and after the last
//! ```
//!
//! Further instants are spread evenly over whole cycles, and give the mean. Two more lie at the ends of
//! the window, and show whether recovery gets slower with uptime.

use aftermath_core::points::{Action, FileChange, Message, Point};
use aftermath_record::format::step::WHOLE_WEIGHT;
use aftermath_systems::protocol::Nanos;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

/// A call is seldom if this many inputs have come since the last of its kind.
const INPUTS_BETWEEN: u64 = 3;

/// Seldom calls are one burst if less than one part in so many of their period lies between them.
const BURST_PARTS: u64 = 4;

/// The first so many of [`instants_around`] decide the worst case of a burst.
const NEEDED: usize = 3;

/// Where one run has its fault.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FaultPlacement<'a> {
    At { at_ns: Nanos, weight_ppm: u32 },
    After(&'a Point),
}

pub struct ChosenInstants<'a> {
    /// In the order of their times.
    pub instants: Vec<FaultPlacement<'a>>,
    /// Whether the program has a cycle, and each of its bursts has the instants that it needs.
    pub is_whole: bool,
    /// Whether the window has only the first checkpoint, with less input before it than later ones may have.
    pub lacks_full_cycle: bool,
}

/// Seldom calls that come together, by their indices.
struct Burst {
    calls: Vec<usize>,
    /// The longest time since the last call of the same kind.
    period_ns: Nanos,
    /// Whether all are messages of an unknown protocol. Those are told apart by their size, so many
    /// only seem to be seldom.
    is_opaque: bool,
}

impl FaultPlacement<'_> {
    pub fn at_ns(&self) -> Nanos {
        match self {
            FaultPlacement::At { at_ns, .. } => *at_ns,
            FaultPlacement::After(point) => point.at_ns,
        }
    }
}

/// Chooses `count` instants. `points` are those of the application's own programs in a run without
/// faults, whose inputs came `input_gap_ns` apart.
pub fn choose<'a>(
    points: &[&'a Point],
    window: Range<Nanos>,
    input_gap_ns: Nanos,
    count: usize,
) -> ChosenInstants<'a> {
    let bursts = bursts(points, &window, INPUTS_BETWEEN * input_gap_ns);
    let room = count - 2 - count / 3;
    // Each burst gets its most telling call before any gets a second one.
    let mut ranked = Vec::new();
    for (place, burst) in bursts.iter().enumerate() {
        let around = instants_around(burst, points, input_gap_ns).into_iter().enumerate();
        ranked.extend(around.map(|(rank, instant)| ((burst.is_opaque, rank, place), instant)));
    }
    ranked.sort_by_key(|(order, _)| *order);
    let mut instants = Vec::new();
    let mut is_whole = !bursts.is_empty();
    for ((_, rank, _), instant) in ranked {
        if !window.contains(&instant.at_ns()) || instants.contains(&instant) {
            continue;
        }
        if instants.len() < room {
            instants.push(instant);
        } else if rank < NEEDED {
            is_whole = false;
        }
    }
    let period_ns = bursts.first().map(|burst| burst.period_ns);
    instants.extend(spread(&window, period_ns, (count - 2 - instants.len()) as u64));
    instants.extend(
        [window.start, window.end].map(|at_ns| FaultPlacement::At { at_ns, weight_ppm: 0 }),
    );
    instants.sort_by_key(FaultPlacement::at_ns);
    ChosenInstants { instants, is_whole, lacks_full_cycle: lacks_full_cycle(&bursts, points) }
}

/// A program's timer starts before its input does, so its first cycle may replay less than the others.
fn lacks_full_cycle(bursts: &[Burst], points: &[&Point]) -> bool {
    let named = Vec::from_iter(bursts.iter().filter(|burst| !burst.is_opaque));
    let is_full = |index: &usize| is_full_cycle(points, *index);
    let saves = |index: &usize| is_save(&points[*index].action);
    let mut calls = named.iter().flat_map(|burst| &burst.calls);
    let saves_regularly = calls.any(|index| saves(index) && is_full(index).is_some());
    named.iter().any(|burst| {
        let recurring = Vec::from_iter(burst.calls.iter().filter_map(is_full));
        if !recurring.is_empty() {
            return !recurring.contains(&true);
        }
        // The burst comes only once. If it is a checkpoint, the next one may be any time away.
        let at_ns = points[burst.calls[0]].at_ns;
        let rest_ns = points[points.len() - 1].at_ns - at_ns;
        let is_early_and_alone = named.len() == 1 && !is_about_as_long(at_ns, rest_ns);
        is_early_and_alone || burst.calls.iter().any(saves) && !saves_regularly
    })
}

/// Whether as much input came before a call as between two of its kind; `None` if it does not recur.
fn is_full_cycle(points: &[&Point], index: usize) -> Option<bool> {
    let call = points[index];
    let is_alike = |other: &&&Point| other.node == call.node && other.name() == call.name();
    if points[..index].iter().any(|other| is_alike(&other)) {
        return Some(true);
    }
    // Calls of one kind may follow each other within a burst.
    let is_in_next_burst = |other: &&&Point| other.at_ns - call.at_ns > call.at_ns / BURST_PARTS;
    let next = points[index..].iter().filter(is_alike).find(is_in_next_burst)?;
    Some(is_about_as_long(call.at_ns, next.at_ns - call.at_ns))
}

/// Whether a call makes state durable, as far as its name tells.
fn is_save(action: &Action) -> bool {
    match action {
        Action::File(change, _) => matches!(change, FileChange::Sync | FileChange::Rename),
        Action::Send(Message::Named(name)) => name.to_lowercase().contains("commit"),
        _ => false,
    }
}

fn is_about_as_long(gap_ns: Nanos, other_ns: Nanos) -> bool {
    gap_ns >= other_ns / 10 * 9
}

/// One burst for each kind of seldom call, the most telling first.
fn bursts(points: &[&Point], window: &Range<Nanos>, least_gap_ns: Nanos) -> Vec<Burst> {
    let mut last_ns: BTreeMap<(&str, String), Nanos> = BTreeMap::new();
    // For each kind, the call with the longest time before it, and that time.
    let mut seldom: BTreeMap<(&str, String), (usize, Nanos)> = BTreeMap::new();
    for (index, point) in points.iter().enumerate().filter(|(_, it)| it.action.has_effect()) {
        let kind = (point.node.as_str(), point.name());
        let gap_ns = point.at_ns - last_ns.insert(kind.clone(), point.at_ns).unwrap_or(0);
        // State grows, so of about equal gaps the last one counts.
        let is_longest =
            seldom.get(&kind).is_none_or(|(_, most_ns)| is_about_as_long(gap_ns, *most_ns));
        if window.contains(&point.at_ns) && gap_ns >= least_gap_ns && is_longest {
            seldom.insert(kind, (index, gap_ns));
        }
    }
    let mut calls = Vec::from_iter(seldom.into_values());
    calls.sort_unstable();
    let mut bursts = Vec::new();
    for is_opaque in [false, true] {
        let of_kind = calls.iter().filter(|(index, _)| is_sized(points[*index]) == is_opaque);
        let own = Vec::from_iter(of_kind.copied());
        let are_close = |(one, one_gap_ns): &(usize, Nanos),
                         (next, next_gap_ns): &(usize, Nanos)| {
            points[*next].at_ns - points[*one].at_ns < one_gap_ns.min(next_gap_ns) / BURST_PARTS
        };
        for together in own.chunk_by(are_close) {
            let period_ns = together.iter().map(|(_, gap_ns)| *gap_ns).max().unwrap_or(0);
            let calls = together.iter().map(|(index, _)| *index).collect();
            bursts.push(Burst { calls, period_ns, is_opaque });
        }
    }
    bursts.sort_by_key(|burst| (burst.is_opaque, Reverse(burst.period_ns)));
    bursts
}

fn is_sized(point: &Point) -> bool {
    matches!(point.action, Action::Send(Message::Sized(_)))
}

/// The instants at which a fault meets a burst: before it, before its last call, after that call, and
/// before the others.
fn instants_around<'a>(
    burst: &Burst,
    points: &[&'a Point],
    input_gap_ns: Nanos,
) -> Vec<FaultPlacement<'a>> {
    let before = |index: usize| {
        let at_ns = points[index].at_ns;
        match points[..index].last() {
            Some(previous) if at_ns - previous.at_ns <= input_gap_ns => {
                FaultPlacement::After(previous)
            }
            // A job that only reads files makes no call between its checkpoints.
            _ => {
                FaultPlacement::At { at_ns: at_ns.saturating_sub(input_gap_ns / 2), weight_ppm: 0 }
            }
        }
    };
    let last = burst.calls[burst.calls.len() - 1];
    let mut instants =
        vec![before(burst.calls[0]), before(last), FaultPlacement::After(points[last])];
    instants.extend(burst.calls.iter().rev().map(|index| before(*index)));
    instants
}

/// Spreads instants evenly over the end of a window. They cover whole periods, and no two have the
/// same phase.
fn spread(
    window: &Range<Nanos>,
    period_ns: Option<Nanos>,
    count: u64,
) -> Vec<FaultPlacement<'static>> {
    let mut length_ns = window.end - window.start;
    if let Some(period_ns) = period_ns.filter(|ns| (1..=length_ns).contains(ns)) {
        let shares_factor = |cycles: u64| {
            (2..=count).any(|factor| cycles.is_multiple_of(factor) && count.is_multiple_of(factor))
        };
        let cycles = (1..=length_ns / period_ns).rfind(|cycles| !shares_factor(*cycles));
        length_ns = cycles.unwrap_or(1) * period_ns;
    }
    let weight_ppm = WHOLE_WEIGHT / count as u32;
    let at_ns = |nth| window.end - length_ns + length_ns * (2 * nth + 1) / (2 * count);
    (0..count).map(|nth| FaultPlacement::At { at_ns: at_ns(nth), weight_ppm }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_systems::protocol::{MILLISECOND, SECOND};

    const GAP_NS: Nanos = 100 * MILLISECOND;

    /// A job that writes a row every 100 ms for 10 s, and makes these calls once in a period.
    fn job(period_ns: Nanos, checkpoint: &[Action]) -> Vec<Point> {
        let mut calls = Vec::new();
        for at_ns in (1..=100).map(|input| input * GAP_NS) {
            calls.push((at_ns, Action::File(FileChange::Write, "rows".into())));
            if at_ns.is_multiple_of(period_ns) {
                calls.extend((at_ns + 1..).zip(checkpoint.iter().cloned()));
            }
        }
        let point =
            |(at_ns, action)| Point { at_ns, node: "job1".into(), action, peer: None, nth: 1 };
        calls.into_iter().map(point).collect()
    }

    /// The times of the points that get a fault, and whether the choice is whole.
    fn followed(points: &[Point]) -> (Vec<Nanos>, bool) {
        let chosen = choose(&Vec::from_iter(points), SECOND..8 * SECOND, GAP_NS, 16);
        assert_eq!(chosen.instants.len(), 16);
        let at_points = chosen.instants.iter().filter(|it| matches!(it, FaultPlacement::After(_)));
        (at_points.map(FaultPlacement::at_ns).collect(), chosen.is_whole)
    }

    #[test]
    fn every_stage_of_the_last_checkpoint_gets_a_fault() {
        let stages = [FileChange::Truncate, FileChange::Sync, FileChange::Rename];
        let points = job(3 * SECOND, &stages.map(|change| Action::File(change, "state".into())));
        assert_eq!(followed(&points), (Vec::from_iter(6 * SECOND..=6 * SECOND + 3), true));
    }

    #[test]
    fn a_checkpoint_of_one_call_gets_a_fault_on_each_side() {
        let points = job(2 * SECOND, &[Action::Send(Message::Named("OffsetCommit".into()))]);
        assert_eq!(followed(&points), (vec![6 * SECOND, 6 * SECOND + 1], true));
    }

    #[test]
    fn a_job_without_other_calls_gets_a_fault_at_a_time_before_its_checkpoint() {
        let mut points = job(2 * SECOND, &[Action::Send(Message::Named("COMMIT".into()))]);
        points.retain(|point| matches!(point.action, Action::Send(_)));
        let chosen = choose(&Vec::from_iter(&points), SECOND..8 * SECOND, GAP_NS, 16);
        let before = FaultPlacement::At { at_ns: 6 * SECOND + 1 - GAP_NS / 2, weight_ppm: 0 };
        assert!(chosen.instants.contains(&before));
    }

    #[test]
    fn a_job_without_a_checkpoint_in_the_window_has_no_cycle() {
        let points = job(9 * SECOND, &[Action::File(FileChange::Sync, "state".into())]);
        assert_eq!(followed(&points), (Vec::new(), false));
    }

    #[test]
    fn a_first_checkpoint_that_follows_less_input_than_the_next_is_no_full_cycle() {
        let lacks = |checkpoints_s: &[u64], window_end_s: u64| {
            let mut points = job(SECOND, &[Action::File(FileChange::Sync, "state".into())]);
            points.retain(|point| {
                matches!(point.action, Action::File(FileChange::Write, _))
                    || checkpoints_s.contains(&(point.at_ns / SECOND))
            });
            let window = SECOND..window_end_s * SECOND;
            choose(&Vec::from_iter(&points), window, GAP_NS, 16).lacks_full_cycle
        };
        assert!(lacks(&[3, 8], 7) && lacks(&[3], 7));
        assert!(!lacks(&[3, 8], 9) && !lacks(&[4, 8], 7));
        assert!(lacks(&[7], 8), "nothing shows when the second checkpoint would come");
    }

    #[test]
    fn other_seldom_calls_do_not_hide_a_short_first_cycle() {
        let heartbeat = Action::Send(Message::Named("Heartbeat".into()));
        let sync = Action::File(FileChange::Sync, "state".into());
        let folder = Action::File(FileChange::Create, "checkpoints".into());
        let lacks = |calls: &[(Nanos, &Action)]| {
            let mut points = job(2 * SECOND, std::slice::from_ref(&heartbeat));
            for (at_ns, action) in calls {
                points.push(Point {
                    at_ns: *at_ns,
                    action: (*action).clone(),
                    ..points[0].clone()
                });
            }
            points.sort_by_key(|point| point.at_ns);
            choose(&Vec::from_iter(&points), SECOND..7 * SECOND, GAP_NS, 16).lacks_full_cycle
        };
        assert!(lacks(&[(3 * SECOND, &sync)]));
        assert!(lacks(&[(3 * SECOND - 1, &folder), (3 * SECOND, &sync), (9 * SECOND, &sync)]));
        assert!(!lacks(&[(3 * SECOND, &folder)]));
    }

    #[test]
    fn spread_instants_have_different_phases() {
        let instants = spread(&(0..6 * SECOND), Some(SECOND), 6);
        let mut phases = Vec::from_iter(instants.iter().map(|it| it.at_ns() % SECOND / GAP_NS));
        phases.sort_unstable();
        assert_eq!(phases, [0, 2, 4, 5, 7, 9]);
    }
}
