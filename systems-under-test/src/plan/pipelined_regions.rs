//! Pipelined regions: the parts of a region that exchange no tuples with each other, and so can be
//! rolled back separately.
//!
//! As in Apache Flink, every channel joins its two ends, also a channel from a source. So a source
//! that shuffles its tuples makes one pipelined region of all its readers. A sink joins nothing,
//! because it stands for an external system into which each instance writes by itself.

use super::{OperatorRole, Plan, RegionPlan};
use crate::protocol::InstanceId;
use std::collections::BTreeSet;

impl Plan {
    /// The instances of `instance`'s region that channels connect with it, including itself.
    #[doc(hidden)]
    pub fn pipelined_region(&self, instance: InstanceId) -> BTreeSet<InstanceId> {
        let mut connected = BTreeSet::new();
        let mut pending = vec![instance];
        while let Some(next) = pending.pop() {
            let role = &self.operator(self.instance(next).operator).role;
            if !matches!(role, OperatorRole::Sink) && connected.insert(next) {
                pending.extend(self.neighbours(next));
            }
        }
        let region = self.instance(instance).region;
        connected.retain(|other| self.instance(*other).region == region);
        connected
    }

    /// The number of pipelined regions into which `region` falls.
    #[doc(hidden)]
    pub fn count_pipelined_regions(&self, region: &RegionPlan) -> u64 {
        let mut seen = BTreeSet::new();
        let mut count = 0;
        for instance in &region.instances {
            if !seen.contains(instance) {
                seen.extend(self.pipelined_region(*instance));
                count += 1;
            }
        }
        count
    }
}
