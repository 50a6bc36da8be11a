//! Keeps the reference runs of an application, which all runs of its case are compared with.

use super::threads::Lock;
use aftermath_core::hosts::RunError;
use aftermath_core::workload::{LoadPlan, Recorded};
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};

/// The most runs that are kept. Every run asks for the two main ones, so those are never the oldest.
const KEPT_MAX: usize = 64;

type Outcome = Result<Arc<Recorded>, RunError>;

/// The runs with their plans, the most recently used first.
#[derive(Default)]
pub struct ReferenceCache(Lock<VecDeque<(LoadPlan, Arc<OnceLock<Outcome>>)>>);

impl ReferenceCache {
    /// The run of a plan. `make` makes it, unless another thread has, or is about to.
    pub fn get(&self, plan: &LoadPlan, make: impl FnOnce() -> Outcome) -> Outcome {
        let mut known = self.0.lock();
        let position = known.iter().position(|(other, _)| other == plan);
        let entry = position.and_then(|position| known.remove(position));
        let (plan, outcome) = entry.unwrap_or_else(|| (plan.clone(), Arc::default()));
        known.truncate(KEPT_MAX - 1);
        known.push_front((plan, Arc::clone(&outcome)));
        drop(known);
        outcome.get_or_init(make).clone()
    }
}
