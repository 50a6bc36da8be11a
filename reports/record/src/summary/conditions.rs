//! Adds up the conditions of several runs.

use crate::format::conditions::{Conditions, NuisanceCost};

impl Conditions {
    /// Adds the conditions of another run, and keeps the worse of each.
    pub fn merge(&mut self, other: &Conditions) {
        for note in &other.notes {
            if !self.notes.contains(note) {
                self.notes.push(note.clone());
            }
        }
        self.deduplicating_reader = self.deduplicating_reader.or(other.deduplicating_reader);
        self.without_fault = self.without_fault.max(other.without_fault);
        if other.overload > self.overload {
            self.overload.clone_from(&other.overload);
        }
        self.held_back = self.held_back.max(other.held_back);
        self.free_replay.extend(other.free_replay.iter().cloned());
        self.free_restore.extend(other.free_restore.iter().cloned());
        self.free_checkpoints.extend(other.free_checkpoints.iter().cloned());
        self.unbounded_memory |= other.unbounded_memory;
        self.checkpoints.extend(&other.checkpoints);
        self.losses.extend(&other.losses);
        self.checkpoint_timeouts = self.checkpoint_timeouts.max(other.checkpoint_timeouts);
        self.scale = self.scale.max(other.scale);
        self.pipelined_regions = self.pipelined_regions.max(other.pipelined_regions);
        self.skipped_checkpoints |= other.skipped_checkpoints;
        self.input_too_short |= other.input_too_short;
        self.latency_rise_ns = self.latency_rise_ns.max(other.latency_rise_ns);
        self.time_error_ppm = self.time_error_ppm.max(other.time_error_ppm);
        self.timeout_in_reach = self.timeout_in_reach.max(other.timeout_in_reach);
        for (name, other) in &other.sinks {
            let own = self.sinks.entry(name.clone()).or_default();
            own.lost = own.lost.max(other.lost);
            own.duplicates = own.duplicates.max(other.duplicates);
            own.wrong = own.wrong.max(other.wrong);
        }
        if let Some(other) = other.nuisances {
            let own = self.nuisances.unwrap_or_default();
            self.nuisances = Some(NuisanceCost {
                lost: own.lost.max(other.lost),
                duplicates: own.duplicates.max(other.duplicates),
                inputs_missing: own.inputs_missing.max(other.inputs_missing),
                inputs_repeated: own.inputs_repeated.max(other.inputs_repeated),
                delay_ns: own.delay_ns.max(other.delay_ns),
            });
        }
    }
}
