//! The crash points of a service: every send, file operation and mark of a run, with each kind of
//! crash. A sweep makes one run for each, from the start.

use crate::subject::activity::Activity;
use aftermath_core::faults::{Effect, FaultEntry};
use aftermath_core::hosts::{HostPoint, PointKind};
use aftermath_core::sorting::sort_by_key;
use aftermath_judge::plan::swarm::hosts::{end, host};
use aftermath_scenario::config::{FaultAt, FaultConfig, PointNodes};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeMap;

/// How long a host stays down by default, ns.
pub const DOWN_NS: Nanos = 300 * MILLISECOND;

/// One fault at one point.
#[derive(Clone, Debug)]
pub struct CrashPoint {
    /// The kind of point: its host and its description without numbers.
    pub kind: String,
    pub fault: FaultConfig,
}

/// Each point while the run is active, with each of the `kinds` that is a crash. Every prefix of
/// the list is a good sample: it has all crashes of a point in a row, one point of each kind before a
/// second of any, and those of a kind spread over the run.
pub fn crash_points(activity: &Activity, kinds: &[&FaultEntry], down_ns: Nanos) -> Vec<CrashPoint> {
    let mut by_kind: BTreeMap<String, Vec<(&str, FaultAt)>> = BTreeMap::new();
    for (point, at) in triggers(activity) {
        let what = if point.kind == PointKind::Mark { "mark " } else { "" };
        let kind = format!("{}: {what}{}", point.host, without_numbers(&point.description));
        by_kind.entry(kind).or_default().push((&point.host, at));
    }
    let mut ranked = Vec::new();
    let settings = kinds.iter().map(|kind| (kind.default)());
    let crashes =
        Vec::from_iter(settings.filter(|fault| matches!(fault.effect(), Effect::Crash { .. })));
    for (kind, points) in &by_kind {
        for (rank, index) in spread(points.len()).enumerate() {
            for settings in &crashes {
                let (name, at) = points[index].clone();
                let settings = settings.clone();
                let place = host(name);
                let for_ns = Some(down_ns);
                let fault = FaultConfig {
                    settings,
                    place,
                    at,
                    for_ns,
                    draws: None,
                    is_optional: false,
                    per_month: None,
                };
                ranked.push((rank, CrashPoint { kind: kind.clone(), fault }));
            }
        }
    }
    sort_by_key(&mut ranked, |(rank, _)| *rank);
    ranked.into_iter().map(|(_, point)| point).collect()
}

/// The points of the nodes while the run is active, each with the start of a fault right after it.
pub(super) fn triggers(activity: &Activity) -> Vec<(&HostPoint, FaultAt)> {
    let mut marks: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let nodes = &activity.hosts[..activity.nodes];
    let mut triggers = Vec::new();
    let active = activity.points.iter().filter(|point| point.at <= activity.active_until);
    for point in active.filter(|point| nodes.contains(&point.host)) {
        let at = match point.kind {
            PointKind::Send => FaultAt::Send { send: point.nth },
            PointKind::File => FaultAt::FileOperation { file_operation: point.nth },
            PointKind::Mark => {
                let nth = marks.entry((&point.host, &point.description)).or_default();
                *nth += 1;
                let mark = point.description.clone();
                let node = PointNodes(vec![end(&point.host)]);
                FaultAt::Mark { mark, node, nth: Some(*nth) }
            }
        };
        triggers.push((point, at));
    }
    triggers
}

/// Replaces each number by `N`.
fn without_numbers(text: &str) -> String {
    let mut plain = String::new();
    let mut in_number = false;
    for c in text.chars() {
        if !c.is_ascii_digit() {
            plain.push(c);
        } else if !in_number {
            plain.push('N');
        }
        in_number = c.is_ascii_digit();
    }
    plain
}

/// The numbers below `count` in bit-reversed order: the first, the middle, the quarters, and so on.
fn spread(count: usize) -> impl Iterator<Item = usize> {
    let size = count.next_power_of_two().max(2);
    let reversed = (0..size).map(move |index| index.reverse_bits() >> (usize::BITS - size.ilog2()));
    reversed.filter(move |index| *index < count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_point_comes_once_and_early_ones_are_far_apart() {
        assert_eq!(Vec::from_iter(spread(7)), [0, 4, 2, 6, 1, 5, 3]);
        for count in 0..40 {
            let mut all = Vec::from_iter(spread(count));
            all.sort_unstable();
            assert_eq!(all, Vec::from_iter(0..count));
        }
    }
}
