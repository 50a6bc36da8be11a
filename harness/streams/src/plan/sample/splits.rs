//! The ways in which a job divides its keys among instances, and the share that each instance has
//! in the whole job.

use aftermath_scenario::config::RunConfig;
use aftermath_systems::dataflow::{OperatorSpec, Partitioning};
use aftermath_systems::operator::mix;
use aftermath_systems::rescale::{owner_of_group, partition};
use std::collections::BTreeSet;
use std::ops::Range;

/// Up to this many keys, the shares of the whole job are counted key by key. More keys are taken to
/// be spread evenly, which is true to about 1 % for 16 instances.
pub(super) const KEYS_COUNTED_MAX: u64 = 1 << 18;

/// The partition of a source that has a key. A shuffle uses another hash.
pub(in crate::plan) fn source_partition(key: u32, partitions: u16) -> u16 {
    let hash = mix(mix(u64::MAX, key.into()), 0) >> 32;
    (hash % u64::from(partitions)) as u16
}

/// How keys are assigned to the instances of an operator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Placement {
    Source {
        partitions: u16,
    },
    /// Each instance has a range of key groups. Without rescaling, it has one group.
    Shuffle {
        groups: u16,
        instances: u16,
    },
}

impl Placement {
    fn instance_of(self, key: u32) -> usize {
        match self {
            Placement::Source { partitions } => source_partition(key, partitions).into(),
            Placement::Shuffle { groups, instances } => {
                owner_of_group(partition(key, groups.into()), groups, instances)
            }
        }
    }

    /// The weight of each instance if the hash spreads keys evenly.
    fn even_weights(self) -> Vec<u64> {
        match self {
            Placement::Source { partitions } => vec![1; partitions.into()],
            Placement::Shuffle { groups, instances } => {
                let mut weights = vec![0; instances.into()];
                for group in 0..groups.into() {
                    weights[owner_of_group(group, groups, instances)] += 1;
                }
                weights
            }
        }
    }
}

/// A division of the keys into *bins*, each of which is to get its share of the sample. A bin is an
/// instance. If a filter tells even keys from odd ones, each instance has a bin for either.
pub(super) struct Split {
    placement: Placement,
    bins_per_instance: usize,
    /// The share of each bin in the whole job is its weight, divided by the sum of all.
    pub(super) weights: Vec<u64>,
}

impl Split {
    fn new(placement: Placement, bins_per_instance: usize, whole_keys: &Range<u64>) -> Split {
        let even = placement.even_weights().into_iter();
        let weights = even.flat_map(|weight| vec![weight; bins_per_instance]).collect();
        let mut split = Split { placement, bins_per_instance, weights };
        if whole_keys.end <= KEYS_COUNTED_MAX {
            split.weights.fill(0);
            for key in whole_keys.clone() {
                let bin = split.bin_of(key as u32);
                split.weights[bin] += 1;
            }
        }
        split
    }

    pub(super) fn bin_of(&self, key: u32) -> usize {
        let parity = if self.bins_per_instance > 1 { key as usize % 2 } else { 0 };
        self.placement.instance_of(key) * self.bins_per_instance + parity
    }
}

/// The splits that concern the tuples of these sources: their partitions, and every shuffle.
pub(super) fn of_sources(
    config: &RunConfig,
    sources: &[&OperatorSpec],
    whole_keys: &Range<u64>,
) -> Vec<Split> {
    let mut placements = BTreeSet::new();
    for source in sources {
        placements.insert(Placement::Source { partitions: config.instances(source.name) });
    }
    for spec in config.graph.operators.iter().filter(|spec| is_shuffled(spec)) {
        let instances = config.parallelism.get(spec.name).copied().unwrap_or(1);
        if let Some(rescale) = config.rescale.as_ref().filter(|plan| plan.operator == spec.name) {
            placements.insert(Placement::Shuffle { groups: rescale.groups, instances });
            placements.insert(Placement::Shuffle { groups: rescale.groups, instances: rescale.to });
        } else {
            placements.insert(Placement::Shuffle { groups: instances, instances });
        }
    }
    let bins_per_instance = if config.graph.operators.iter().any(filters_keys) { 2 } else { 1 };
    placements
        .into_iter()
        .filter(|placement| placement.even_weights().len() * bins_per_instance > 1)
        .map(|placement| Split::new(placement, bins_per_instance, whole_keys))
        .collect()
}

fn is_shuffled(spec: &OperatorSpec) -> bool {
    spec.inputs.iter().any(|(_, partitioning)| matches!(partitioning, Partitioning::Keyed { .. }))
}

fn filters_keys(spec: &OperatorSpec) -> bool {
    spec.kind.name == "filter" && matches!(spec.options.choice("keep"), "even-keys" | "odd-keys")
}
