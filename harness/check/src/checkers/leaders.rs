//! At most one node leads at a time.

use crate::history::Tenure;
use crate::verdict::{Anomaly, AnomalyKind};
use aftermath_units::sorting::sort_by_key;
use std::collections::BTreeMap;

/// A time during which several nodes led, with those that did at its start.
struct Overlap<'a> {
    from_ns: u64,
    until_ns: u64,
    nodes: Vec<&'a str>,
}

/// Finds the times at which several nodes provably led. A tenure that begins at the instant at
/// which another ends is a handover. The anomaly has no witness, because no operation is involved.
pub fn check_leaders(tenures: &[Tenure]) -> Option<Anomaly> {
    let overlaps = overlaps(tenures);
    let Overlap { from_ns, nodes, .. } = overlaps.first()?;
    let nodes = nodes.join(" and ");
    let from = seconds(*from_ns);
    let total = seconds(length(&overlaps));
    let text = match overlaps.len() {
        1 => format!("{nodes} led at the same time for {total}, from {from} on"),
        count => format!(
            "several nodes led at the same time for {total} in {count} periods, \
             first {nodes} at {from}"
        ),
    };
    let count = overlaps.len() as u64;
    Some(Anomaly { kind: AnomalyKind::SplitBrain, count, text, witness: Vec::new() })
}

/// The total time during which several nodes provably led, ns.
pub fn split_brain_ns(tenures: &[Tenure]) -> u64 {
    length(&overlaps(tenures))
}

fn length(overlaps: &[Overlap]) -> u64 {
    overlaps.iter().map(|overlap| overlap.until_ns - overlap.from_ns).sum()
}

fn seconds(ns: u64) -> String {
    format!("{}.{:03} s", ns / 1_000_000_000, ns / 1_000_000 % 1000)
}

fn overlaps(tenures: &[Tenure]) -> Vec<Overlap<'_>> {
    let mut sorted: Vec<&Tenure> = tenures.iter().collect();
    sort_by_key(&mut sorted, |tenure| (tenure.from_ns, tenure.until_ns));
    let mut leads_until: BTreeMap<&str, u64> = BTreeMap::new();
    let mut overlaps: Vec<Overlap> = Vec::new();
    for Tenure { node, from_ns, until_ns } in sorted {
        let rivals = leads_until.iter().filter(|(rival, end)| *rival != node && *end > from_ns);
        if let Some((rival, end)) = rivals.max_by_key(|(_, end)| **end) {
            let until_ns = *until_ns.min(end).max(from_ns);
            match overlaps.last_mut() {
                Some(last) if last.until_ns >= *from_ns => {
                    last.until_ns = last.until_ns.max(until_ns);
                }
                _ => {
                    overlaps.push(Overlap { from_ns: *from_ns, until_ns, nodes: vec![rival, node] })
                }
            }
        }
        let end = leads_until.entry(node).or_default();
        *end = *until_ns.max(end);
    }
    overlaps
}
