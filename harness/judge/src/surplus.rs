//! The curve of a timeline: by how many outputs a run is ahead of its reference run.

use crate::outputs::Delivery;
use aftermath_record::timeline::Micros;
use aftermath_systems::protocol::Nanos;

/// The curve of outputs has at most so many points.
const POINTS_MAX: usize = 240;

/// Outputs received minus outputs of the run without faults. Small changes are left out until few
/// enough points remain.
pub fn surplus(run: &[Delivery], reference: &[Delivery], zero: Nanos) -> Vec<(Micros, i64)> {
    let [received, expected] = [run, reference].map(|outputs| {
        let mut instants: Vec<Nanos> = outputs.iter().map(|output| output.at).collect();
        instants.sort_unstable();
        instants
    });
    let mut ahead = 0;
    let mut behind = 0;
    let mut all = vec![(0, 0)];
    while let Some(at) = received.get(ahead).into_iter().chain(expected.get(behind)).min() {
        ahead += received[ahead..].iter().take_while(|instant| *instant == at).count();
        behind += expected[behind..].iter().take_while(|instant| *instant == at).count();
        all.push((*at, ahead as i64 - behind as i64));
    }
    let highest = all.iter().map(|(_, value)| value.abs()).max().unwrap_or(0);
    let mut least = highest / 100;
    loop {
        let kept = thinned(&all, least);
        if kept.len() <= POINTS_MAX {
            return kept.into_iter().map(|(at, value)| (micros(at, zero), value)).collect();
        }
        least = 2 * least + 1;
    }
}

/// The points at which the value has changed by more than `least`, each with the value before it.
fn thinned(all: &[(Nanos, i64)], least: i64) -> Vec<(Nanos, i64)> {
    let mut kept = vec![all[0]];
    let mut last = all[0];
    for pair in all.windows(2) {
        if (pair[1].1 - last.1).abs() > least {
            // Until this instant the old value holds.
            kept.extend([(pair[1].0, pair[0].1), pair[1]]);
            last = pair[1];
            if kept.len() > POINTS_MAX {
                break;
            }
        }
    }
    if kept.last() != all.last() {
        kept.extend(all.last());
    }
    kept
}

pub fn micros(at: Nanos, zero: Nanos) -> Micros {
    (at as i64 - zero as i64) / 1_000
}
